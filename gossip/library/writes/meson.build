sources = files('completion.c', 'conditions.c', 'queue.c', 'ttl.c', 'unconfirmed.c',
  'waiting_puts.c')
