sources = files('archive_check.c', 'archive_export.c', 'archive_floor.c', 'archive_import.c',
  'author_names.c', 'close.c', 'event_copy.c', 'floor_install.c', 'handle.c', 'indexing.c',
  'lifecycle.c', 'node_status.c', 'notices.c', 'order.c', 'poison.c', 'read.c', 'recover.c',
  'recover_floor.c', 'renew.c', 'service.c', 'verify.c', 'verify_floor.c')
