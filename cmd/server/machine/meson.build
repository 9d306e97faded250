sources = files('inviter.c', 'lan_sockets.c', 'notify.c', 'own_addresses.c', 'process.c',
  'surroundings.c', 'syncer.c', 'verbose.c')
