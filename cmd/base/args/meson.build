sources = files('amount.c', 'command.c', 'defaults.c', 'fault_lines.c', 'nearest.c', 'option.c',
  'rights.c', 'service.c', 'settings.c', 'token.c', 'url.c', 'when.c')
