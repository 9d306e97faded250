sources = files('virtual_disk.c', 'virtual_files.c', 'virtual_operations.c', 'virtual_vfs.c')
