sources = files('node.c', 'start.c')

public_headers = files('directory.h', 'gossip.h', 'limits.h', 'mailbox.h', 'membership.h',
  'reader.h', 'renewal.h', 'retention.h', 'store.h', 'transport.h', 'values.h', 'vclock.h',
  'view.h')
server_header = files('server.h')
sim_header = files('sim.h')
