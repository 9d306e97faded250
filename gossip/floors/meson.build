sources = files('anchor.c', 'arrivals.c', 'compaction.c', 'diverged.c', 'floor_store.c', 'give.c',
  'old_links.c', 'proving.c', 'prune.c', 'raise.c', 'reclaimable.c', 'refund.c', 'repack.c',
  'revived.c', 'take.c', 'taken_links.c')
