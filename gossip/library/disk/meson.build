sources = files('floor_export.c', 'floor_retry.c', 'garbage.c', 'live_size.c', 'lost_files.c',
  'overdraft.c', 'quota.c', 'read_only.c', 'rebuild.c', 'retention.c', 'retry.c', 'room.c',
  'side_file.c', 'stats.c', 'thresholds.c', 'volume.c')
