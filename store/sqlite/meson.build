sources = files('checksum.c', 'migration.c', 'schema.c', 'side.c', 'sqlite.c', 'sqlite_backup.c',
  'sqlite_database.c', 'sqlite_entries.c', 'sqlite_file.c', 'sqlite_lengths.c', 'sqlite_names.c',
  'sqlite_pack.c', 'sqlite_room.c', 'sqlite_rows.c', 'sqlite_salvage.c', 'sqlite_tree.c')
