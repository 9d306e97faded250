sources = files('frames.c', 'link.c', 'port.c', 'proxy.c', 'stream.c', 'upgrade.c', 'websocket.c')
sources += files(libcurl.found() ? 'call.c' : 'call_missing.c')
