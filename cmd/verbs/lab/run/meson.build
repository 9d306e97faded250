sources = files('failure_signature.c', 'formula.c', 'junit.c', 'load.c', 'reduce.c', 'run.c',
  'run_many.c', 'run_shrink.c', 'run_suite.c', 'run_sweep.c', 'series.c', 'sweep.c', 'workers.c')

# Scripts that come with the command, in the order of `gossip lab list`.
ready_scripts = []
foreach name : ['restart', 'rolling-restart', 'split', 'split-crash', 'one-way', 'flapping',
  'loss-sweep', 'lost-delta', 'late-joiner', 'restored-backup', 'restored-alone', 'forked', 'clone',
  'flood', 'carts', 'order-states', 'scale', 'bad-disks', 'chat', 'delay-cascade', 'delivery-round',
  'fifty-one-editors', 'five-regions', 'four-services', 'later-first', 'post-comment', 'read-apart',
  'same-twice', 'skewed-clocks', 'two-users', 'add-remove', 'two-devices', 'three-versions',
  'put-twice', 'stays-removed', 'pruned', 'leavers', 'shops', 'fleet', 'broadcast', 'convergence',
  'random-faults', 'forgotten-clock', 'rounds', 'fan-out', 'detection']
  ready_scripts += files('../../../../examples/lab' / name + '.lab')
endforeach
sources += custom_target('ready.c', output: 'ready.c', input: ready_scripts,
  command: [embed, '--lab', '@INPUT@'], capture: true)
