# Pages in a real browser.
with_node = find_program('with-node')
test('browser_report', with_node, args: [files('report.js'), gossip_command],
  suite: 'browser', timeout: 600)
