sources = files('node_set.c', 'parameters.c', 'script.c', 'script_characters.c', 'script_check.c',
  'script_config.c', 'script_expect.c', 'script_keys.c', 'script_running.c', 'script_statements.c',
  'script_tokens.c', 'script_values.c', 'topology.c', 'wiring.c')
