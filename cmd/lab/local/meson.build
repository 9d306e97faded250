sources = files('local_files.c', 'local_loopback.c', 'local_members.c', 'local_namespaces.c',
  'local_place.c', 'local_process.c', 'local_programs.c', 'local_watch.c', 'stage_local.c')
