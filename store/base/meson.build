sources = files('file_identity.c', 'files.c', 'lock.c', 'new_file.c', 'node_files.c', 'owner.c',
  'process.c', 'record.c', 'twin_file.c')
