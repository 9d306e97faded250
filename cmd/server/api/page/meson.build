# The live page. It draws with the diagram of cmd/lab/picture/page/.
sources = []
foreach name, parts : {
  'live_html': files('live.html'),
  'live_icon': files('icon.svg'),
  'live_style': diagram_style + files('live.css'),
  'live_script': diagram_scripts + files('timeline.js', 'panels.js', 'browser.js', 'live.js'),
}
  sources += custom_target(name + '.c', output: name + '.c', input: parts, capture: true,
    command: [embed, name, '@INPUT@'])
endforeach
