report_scripts = files('unpack.js', 'verdict.js', 'checks.js', 'overview.js', 'address.js',
  'main.js')
report_template = custom_target('report-template.html', output: 'report-template.html',
  input: ['assemble.py', 'report.html', diagram_style, 'report.css',
          diagram_scripts, report_scripts],
  command: [find_program('python3'), '@INPUT@'], capture: true)
sources = custom_target('report-template.c', output: 'report-template.c',
  input: report_template, command: [embed, 'page_template', '@INPUT@'], capture: true)
