sources = files('announcement.c', 'check.c', 'program.c', 'view_command.c', 'view_follow.c',
  'watch_command.c', 'watch_follow.c')
