picture_sources = files(
  'picture.c',
)
