sources = files('address.c', 'bind.c', 'clock.c', 'lookup.c', 'mailbox.c', 'sources.c', 'spares.c',
  'system.c', 'udp.c')
