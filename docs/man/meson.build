# Pages of the manual, by scdoc: those of verbs are made of the table of verbs, that of the library
# of the public headers. Where there is no scdoc there are none.
scdoc = find_program('scdoc', required: false)
awk = find_program('awk', required: scdoc.found())

man_pages = []
if scdoc.found()
  make_page = [find_program('page.sh'), scdoc, awk, files('tidy.awk')]
  pages_of_verbs = {
    'gossip.1': ['man'],
    'gossip-nodes.1': ['man', '0'],
    'gossip-events.1': ['man', '1'],
    'gossip-values.1': ['man', '2'],
    'gossip-state.1': ['man', '3'],
    'gossip-files.1': ['man', '4'],
    'gossip-lab.1': ['man', '5'],
  }
  foreach name, arguments : with_pages ? pages_of_verbs : {}
    man_pages += custom_target(name, output: name, command: [make_page, pages, arguments],
      capture: true, install: true, install_dir: get_option('mandir') / 'man1')
  endforeach
  foreach name : with_command ? ['gossip-api.7', 'gossip-protocol.7'] : []
    man_pages += custom_target(name, output: name, capture: true,
      command: [make_page, 'cat', files(name + '.scd')],
      install: true, install_dir: get_option('mandir') / 'man7')
  endforeach
  headers = with_command ? server_header + public_headers + sim_header : public_headers
  man_pages += custom_target('libgossip.3', output: 'libgossip.3', capture: true,
    command: [make_page, find_program('library.py'), meson.project_version(),
              files('libgossip.scd'), headers],
    install: true, install_dir: get_option('mandir') / 'man3')
  # So that `man gossip_server_open` finds the page.
  foreach name : run_command(find_program('library.py'), '--names', headers, check: true).stdout().split()
    install_symlink(name + '.3', pointing_to: 'libgossip.3', install_dir: get_option('mandir') / 'man3')
  endforeach
endif

if with_pages
  run_target('reference', command: [find_program('renew.sh'), pages,
    files('../reference/cli.md', '../explanation/concepts.md')])
endif
