# For the stage valgrind of scripts/test.
executable('outside-valgrind', 'outside_valgrind.c', include_directories: root, dependencies: sodium)
shared_module('outside-valgrind-calls', 'outside_valgrind_calls.c', include_directories: root,
  dependencies: [sodium, threads, cc.find_library('dl', required: false)])

# The tests of the suite `joined`, in a few programs (joined.h).
foreach group, sources : joined
  members = static_library('joined-' + group, sources, dependencies: [cmd_internal, cmocka],
    c_args: [test_paths, '-DJOINED_TEST', '-include', 'tests/valgrind/joined.h'])
  test('joined_' + group,
    executable('joined_' + group, 'joined.c', link_whole: members,
      dependencies: [support, campaign, cmd_internal]),
    suite: 'valgrind', timeout: 600, priority: 10)
endforeach
