embed_page = executable('embed-page', 'embed.c', native: meson.is_cross_build())

# The diagram, for the page of a run and the live page. Scripts are joined in this order.
diagram_style = files('page/diagram.css')
diagram_scripts = files(
  'page/words.js',
  'page/lists.js',
  'page/picture.js',
  'page/departures.js',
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

report_scripts = files(
  'report/unpack.js',
  'report/verdict.js',
  'report/checks.js',
  'report/overview.js',
  'report/address.js',
  'report/main.js',
)
report_template = custom_target('report-template.html', output: 'report-template.html',
  input: ['report/assemble.py', 'report/report.html', diagram_style, 'report/report.css',
          diagram_scripts, report_scripts],
  command: [find_program('python3'), '@INPUT@'], capture: true)
report_source = custom_target('report-template.c', output: 'report-template.c',
  input: report_template, command: [embed_page, 'page_template', '@INPUT@'], capture: true)

picture_sources = files(
  'folder.c',
  'old_statements.c',
  'packing.c',
  'page.c',
  'picture.c',
  'sightings.c',
  'spans.c',
)
