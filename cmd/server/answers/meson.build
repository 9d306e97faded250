sources = files('fields.c', 'json.c', 'json_files.c', 'log_filter.c', 'log_search.c', 'plain.c',
  'plain_retention.c')
