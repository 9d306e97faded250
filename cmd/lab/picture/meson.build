sources = files('folder.c', 'old_statements.c', 'packing.c', 'page.c', 'picture.c', 'sightings.c',
  'spans.c')
