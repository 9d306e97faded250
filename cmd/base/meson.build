sources = files('colour.c', 'directory.c', 'exit.c', 'journal.c', 'json_fields.c', 'json_writer.c',
  'kernel.c', 'loopback.c', 'obstacle.c', 'resolver.c', 'secrets.c', 'text.c', 'text_file.c',
  'units.c', 'warning.c')
