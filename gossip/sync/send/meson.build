sources = files('candidates.c', 'congestion.c', 'fitness.c', 'flow.c', 'forward.c', 'forwarder.c',
  'gauge.c', 'light.c', 'neighbours.c', 'pages.c', 'relay.c', 'serve.c', 'slots.c', 'spread.c',
  'uplink.c', 'window.c')
