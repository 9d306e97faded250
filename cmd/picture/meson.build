embed_page = executable('embed-page', 'embed.c')

# The diagram, for the page of a run and the live page. Scripts are joined in this order.
diagram_style = files('page/diagram.css')
diagram_scripts = files(
  'page/words.js',
  'page/lists.js',
  'page/picture.js',
  'page/lacking.js',
  'page/scale.js',
  'page/view.js',
  'page/pen.js',
  'page/lanes.js',
  'page/arrows.js',
  'page/dots.js',
  'page/statements.js',
  'page/curves.js',
  'page/cone.js',
  'page/narrator.js',
  'page/pointer.js',
  'page/keyboard.js',
  'page/toolbar.js',
  'page/diagram.js',
)

picture_sources = files(
  'picture.c',
)
