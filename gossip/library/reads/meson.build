sources = files('alive.c', 'ancestor.c', 'census.c', 'consumer.c', 'cursor.c', 'key_history.c',
  'key_log.c', 'lacking.c', 'listing.c', 'log_tail.c', 'lost_writes.c', 'prefix_cache.c',
  'prefix_seek.c', 'reader.c', 'sum.c', 'undo.c', 'undo_forks.c', 'values.c', 'view.c')
