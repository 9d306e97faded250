sources = files('client.c', 'cursor_file.c', 'files.c', 'http_reader.c', 'json_read.c',
  'node_directory.c', 'reconnect.c', 'remote.c')
