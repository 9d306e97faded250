sources = files('child.c', 'colour.c', 'directory.c', 'exit.c', 'input.c', 'journal.c',
  'json_fields.c', 'json_writer.c', 'kernel.c', 'loopback.c', 'obstacle.c', 'output.c',
  'resolver.c', 'screen.c', 'secrets.c', 'signals.c', 'text.c', 'text_file.c', 'ticker.c',
  'units.c')
