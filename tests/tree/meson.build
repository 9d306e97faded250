# The rules of the source tree, what is installed, and the pages against the product.

# Where ccache is installed, meson puts it before the compiler.
compiler = cc.cmd_array()[cc.cmd_array()[0].endswith('ccache') ? 1 : 0]

# Against the shared library, as a program of somebody else.
test('symbols_linked',
  executable('test_symbols', 'test_symbols.c',
    dependencies: [gossip_public, cmocka, cc.find_library('dl', required: false)]),
  suite: ['tree', 'unit', 'linked', 'quick'], timeout: 60)

scripts = {
  'api_page': {'args': [tree / 'cmd/server/api/routes.c', tree / 'docs/reference/api.md',
    tree / 'docs/man/gossip-api.7.scd'], 'suites': ['structure'], 'quick': true},
  'build_cache': {'args': [], 'suites': ['structure'], 'timeout': 300},
  'completion': {'args': [gossip_command, completion_bash], 'depends': [completion_zsh, completion_fish],
    'quick': true},
  'deploy': {'args': [tree, gossip_command, meson.project_version()], 'quick': true},
  'manual': {'args': [gossip_command, man_pages], 'quick': true},
  'pages': {'args': [gossip_command, pages, 'Texts'], 'quick': true},
  'pages_sessions': {'file': 'pages.py', 'args': [gossip_command, pages, 'Sessions'], 'alone': true,
    'quick': true},
  'prerequisites': {'args': [], 'suites': ['structure']},
  'readme_to_service': {'args': [gossip_command, tree], 'timeout': 600, 'sanitized': false, 'release': true,
    'suites': ['process', 'services']},
  'shown_names': {'args': [], 'suites': ['structure'], 'quick': true},
  'two_machines': {'args': [gossip_command, tree / 'README.md'],
    'quick': true},
  'tools': {'file': 'test_tools.py', 'args': [], 'suites': ['structure']},
}

# The checks of structure.py, and what they look at beside the tree.
rules = {
  'arrows': [],
  'border': [],
  'listed': [],
  'core_symbols': [gossip_static],
  'layers': [meson.project_build_root()],
  'circles': [meson.project_build_root()],
  'described': [],
  'documented': [],
  'fields': [],
  'headers': [compiler],
  'layout': [],
  'limits': [],
  'nodiscard': [],
  'links': [],
  'mapped': [],
  'museum': [gossip_static, gossip_command],
  'owners': [],
  'said': [],
  'printed_json': [],
  'symbols': [libgossip],
  'tests': [],
}

# A program of somebody else would need the sanitizer too.
if not is_sanitized
  rules += {'cplusplus': [libgossip], 'server_symbols': [libgossip_server], 'sim_symbols': [libgossip_sim]}
  scripts += {
    'first_program': {'args': [tree, libgossip, compiler], 'quick': true},
    'install': {'args': [tree, meson.project_build_root(), compiler], 'timeout': 600, 'release': true},
    'parent': {'args': tree, 'timeout': 600, 'release': true},
  }
endif

foreach name, arguments : rules
  scripts += {name: {'file': 'structure.py', 'args': [name, tree, arguments],
    'depends': name in ['layers', 'circles'] ? gossip_command : [], 'suites': ['structure'], 'quick': name != 'headers'}}
endforeach

# Every command that a page shows, with the output that it shows.
foreach name, page : {
  'readme': 'README.md',
  'api_examples': 'docs/reference/api.md',
}
  scripts += {name: {'file': 'readme.py', 'args': [tree / page, gossip_command], 'alone': true,
    'quick': true}}
endforeach

foreach name : ['api_examples', 'manual', 'pages', 'pages_sessions', 'readme', 'two_machines']
  scripts += {name: scripts[name] + {'sanitized': false}}
endforeach
