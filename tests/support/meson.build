# What tests of several folders share.

# An allocator for SQLite, and its test. Only AddressSanitizer needs them. Other builds compile them
# so that clang-tidy checks them.
has_asan = get_option('b_sanitize').contains('address')
if has_asan or cc.has_header('sanitizer/asan_interface.h')
  sqlite_pool = static_library('sqlite-pool', 'sqlite_pool.c', dependencies: sqlite)
  test_sqlite_pool = executable('test_sqlite_pool', 'test_sqlite_pool.c', link_whole: sqlite_pool,
    dependencies: [sqlite, cmocka])
endif
if has_asan
  test('sqlite_pool', test_sqlite_pool, suite: ['support', 'unit', 'processes'])
endif

# What only tests do to a world and ask of its checker (worlds.h, checks.h).
tested_lab = declare_dependency(dependencies: lab_internal,
  link_with: static_library('tested-lab', 'checker_forks.c', 'checker_liar.c', 'checker_log.c',
    'world_calls.c', 'world_cursors.c', 'world_links.c', 'world_machines.c', 'world_records.c',
    dependencies: lab_internal))

# Virtual worlds for tests. They are faster: they cache signature checks and use that allocator.
# Benchmarks do not use this.
fast_lab = declare_dependency(dependencies: [shifted_lab, tested_lab],
  link_with: static_library('remembered-signatures', 'remembered_signatures.c', dependencies: sodium),
  link_whole: has_asan ? sqlite_pool : [],
  link_args: '-Wl,--wrap=crypto_sign_verify_detached,--wrap=crypto_core_ed25519_is_valid_point')

# Stories, and members that break the rules.
support = declare_dependency(dependencies: [fast_lab, cmocka],
  link_with: static_library('support', 'evil.c', 'story.c', 'story_branches.c', 'story_values.c', 'town.c',
    '../core/halted.c', dependencies: [lab_internal, dependency('cmocka')]))
