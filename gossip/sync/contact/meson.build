sources = files('addresses.c', 'authentication.c', 'beacons.c', 'clone.c', 'dialer.c', 'greet.c',
  'liveness.c', 'refuse.c', 'skew.c', 'suspicion.c')
