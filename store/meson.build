sources = files('create.c', 'directory.c', 'inviter_file.c', 'new_directory.c', 'remove.c',
  'saver.c')
