sources = files('access.c', 'remembering.c', 'standin.c', 'trace.c', 'world.c', 'world_age.c',
  'world_agreement.c', 'world_clock.c', 'world_evictions.c', 'world_faults.c', 'world_flips.c',
  'world_forget.c', 'world_keys.c', 'world_process.c', 'world_program.c', 'world_retention.c',
  'world_server.c', 'world_twin.c', 'world_values.c', 'world_watch.c')
