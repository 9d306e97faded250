sources = files('joins.c', 'lan.c', 'log.c', 'messages.c', 'options.c', 'pruner.c', 'troubles.c',
  'turns.c', 'ways.c')
