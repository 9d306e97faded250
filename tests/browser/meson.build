# Pages in a real browser.
with_node = find_program('with-node')
test('browser_report', with_node, args: [files('report.js'), gossip_command],
  suite: ['browser', 'process', 'slow-sanitized', 'release'], timeout: 600)
test('browser_live', with_node, args: [files('live.js'), gossip_command],
  env: {'GOSSIP_PLAYERS': benchmark_page.full_path()}, depends: benchmark_page,
  suite: ['browser', 'process', 'slow-sanitized'], timeout: 600)
