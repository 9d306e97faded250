sources = files('folder.c', 'old_statements.c', 'packing.c', 'page.c', 'picture.c', 'sightings.c',
  'spans.c')
embed_page = executable('embed-page', 'embed.c', native: meson.is_cross_build())
