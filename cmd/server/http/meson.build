sources = files('accept.c', 'connections.c', 'hangups.c', 'http.c', 'http_bearer.c', 'http_body.c',
  'http_saving.c', 'http_stream.c', 'http_tcp.c', 'http_waiting.c', 'listener.c', 'lobby.c')
sources += files(get_option('microhttpd') == 'load' ? 'microhttpd.c' : 'microhttpd_linked.c')
