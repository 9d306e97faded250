sources = files('ahead.c', 'blobs.c', 'block_filter.c', 'counter.c', 'deferred.c', 'deleted.c',
  'kept.c', 'key_index.c', 'manifest.c', 'plain_puts.c', 'prefetch.c', 'segment.c', 'siblings.c',
  'sole.c', 'sorted_set.c', 'stretches.c')
