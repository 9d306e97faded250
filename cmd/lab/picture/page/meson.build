# The diagram, for the page of a run and the live page. Scripts are joined in this order.
diagram_style = files('diagram.css')
diagram_scripts = files('words.js', 'lists.js', 'picture.js', 'departures.js', 'lacking.js',
  'scale.js', 'view.js', 'pen.js', 'lanes.js', 'arrows.js', 'dots.js', 'statements.js', 'curves.js',
  'cone.js', 'narrator.js', 'pointer.js', 'keyboard.js', 'toolbar.js', 'diagram.js')
