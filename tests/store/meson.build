# Stores and directories, also on disks that crash, fail and fill up.
environment = worlds
sqlite_fixture = files('sqlite_fixture.c', 'sqlite_shim.c')
programs = {
  'checksum': {'with': fast_lab, 'joined': 'worlds'},
  'child': {'suites': ['processes']},
  'crash': {'with': fast_lab, 'sources': files('crash.c'), 'suites': ['long'], 'quick': false,
    'less': {'GOSSIP_CRASH_PART': '0/5'}},
  'crash_node': {'with': fast_lab, 'suites': ['long']},
  'damage': {'with': fast_lab, 'suites': ['long'], 'quick': false},
  'directory': {'wrap': allocations, 'args': gossip_command, 'suites': ['processes']},
  'memory_faults': {'with': fast_lab, 'wrap': allocations, 'suites': ['long'], 'quick': false},
  'migration': {'with': fast_lab},
  'owner': {},
  'restarts': {'with': fast_lab, 'suites': ['long'], 'less': {'GOSSIP_TEST_RESTARTS': '20000'}},
  'room': {'with': fast_lab},
  'salvage': {'joined': 'library'},
  'sqlite': {'sources': sqlite_fixture, 'suites': ['processes'], 'timeout': 300},
  'sqlite_damage': {'sources': sqlite_fixture, 'suites': ['processes'], 'timeout': 300},
  'sqlite_faults': {'sources': sqlite_fixture, 'suites': ['processes'], 'timeout': 300},
  'store': {'with': fast_lab, 'sources': files('store_contract.c')},
  'store_edges': {'with': fast_lab, 'suites': ['processes']},
  'store_file': {'with': fast_lab, 'suites': ['long']},
  'store_guards': {'with': fast_lab, 'wrap': ['fsync'], 'suites': ['processes']},
  'store_wrapped': {'with': fast_lab, 'sources': files('store_contract.c', '../../examples/store_custom.c'),
    'c_args': '-DCUSTOM_STORE_ALONE', 'suites': ['long'], 'quick': false},
  'store_wrappers': {'joined': 'library'},
  'virtual_disk': {'with': fast_lab},
}
