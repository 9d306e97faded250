sources = files('comparison.c', 'exchange.c', 'leaving.c', 'record_search.c', 'review.c', 'round.c',
  'walk.c', 'watch.c')
