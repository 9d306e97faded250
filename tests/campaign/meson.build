# Many nodes under random faults, from one seed.
campaign_sources = files(
  'campaign.c',
  'campaign_access.c',
  'campaign_coverage.c',
  'campaign_health.c',
  'campaign_lasting.c',
  'campaign_limits.c',
  'campaign_living.c',
  'campaign_operator.c',
  'campaign_programs.c',
  'campaign_ready.c',
  'campaign_outage.c',
  'campaign_return.c',
  'campaign_traffic.c',
  'campaign_writers.c',
  'layout.c',
  'plan.c',
  'plan_access.c',
  'plan_joint.c',
  'plan_retention.c',
  'plan_swarm.c',
  'plan_writers.c',
  'rogue.c',
  'rogue_floors.c',
  'rogue_forward.c',
  'rogue_speech.c',
  'rogue_values.c',
  'shrink.c',
  'site.c',
  'spreading.c',
  'times.c',
)
campaign = declare_dependency(dependencies: tested_lab,
  link_with: static_library('campaign', campaign_sources, dependencies: lab_internal))

links = [campaign, fast_lab]
simulate = executable('simulate', 'simulate.c', '../support/remembered_checksums.c',
  dependencies: links)

programs = {
  'plan': {},
  'shrink': {'suites': ['processes'], 'timeout': 300, 'quick': false, 'dear': true},
}

known_faults = executable('known_faults', 'known_faults.c', dependencies: [support, campaign, cmocka])
scripts = {'known_failures': {'args': [simulate, known_faults], 'timeout': 300, 'sanitized': false}}

test('fixed_period', simulate, suite: 'campaign', timeout: 300, args: ['--fixed-period', '6', '12'])

# The checker has once taken these sound runs for faults.
foreach name, words : {'restored_after_leaving': ['--restorable', '131002000225'],
                       'paused_at_the_start': ['--joint', '--limited', '131006000370'],
                       'stamps_between_runs': ['--access', '131007000093'],
                       'delete_above_the_limit': ['--small-disks', '--swarm', '557019537766'],
                       'copies_are_not_removed': ['--access', '--swarm', '372003860049'],
                       'floor_before_a_delete': ['--small-disks', '495691645672'],
                       'rebuilt_in_an_aged_world': ['--small-disks', '--swarm', '774139890288'],
                       'reserve_is_made_again': ['--small-disks', '--swarm', '708180994709'],
                       'all_full_without_receipts': ['--small-disks', '--swarm', '850500339623'],
                       'pieces_are_lost': ['--joint', '--swarm', '560280453709'],
                       'word_of_a_floor_is_lost': ['--joint', '--swarm', '797707863516'],
                       'full_node_on_an_old_branch': ['--small-disks', '--swarm', '621459021360'],
                       'disk_fills_slowly': ['--access', '--swarm', '765370203521'],
                       'values_along_a_line': ['--layouts', '--swarm', '368750411105'],
                       'last_holder_is_evicted': ['--layouts', '--swarm', '497889946617'],
                       'guest_has_heard_a_copy': ['--joint', '--swarm', '357902556168'],
                       'learns_late_that_it_has_left': ['--joint', '--swarm', '143433934177'],
                       'absent_between_runs': ['--small-disks', '--swarm', '231620292127'],
                       'liar_confirms_a_branch': ['--joint', '--limited', '--swarm', '329379301899'],
                       'one_node_has_short_rounds': ['--joint', '--swarm', '563207879180'],
                       'expired_guest_refuses_its_peer': ['--joint', '--swarm', '--nodes', '2', '--until',
                         '419438', '--alone', '--keep', '10-11,14-15,20-21,29', '948404431993'],
                       'renewal_before_an_eviction': ['--joint', '--limited', '--swarm', '523143043975'],
                       'newer_write_is_evicted': ['--small-disks', '--swarm', '271769375012'],
                       'first_root_is_restored': ['--layouts', '119763669785'],
                       'stranger_has_a_later_branch': ['--restorable', '--swarm', '593977253198']}
  test(name, simulate, suite: 'campaign', timeout: 300,
    args: '--restorable' in words ? words : ['--never-restored', words])
endforeach

# These have found faults of the product.
foreach name, words : {'log_after_an_overdraft': ['--small-disks', '258136435005'],
                       'reports_after_their_loss': ['--swarm', '--joint', '--nodes', '3', '--until',
                         '1000000', '--calm', '--alone', '--keep', '119,154-155', '695137290969']}
  test(name, simulate, suite: 'campaign', timeout: 300, args: ['--never-restored', words])
endforeach

# A false alarm that needs nodes with the default for restores.
test('stranger_leaves', simulate, suite: 'campaign', timeout: 300,
  args: ['--joint', '--limited', '233905251450'])

# Campaigns reach the deepest calls of a node, such as those for forks, evictions and floors.
if not is_sanitized
  test('small_stack', find_program('sh'), suite: 'campaign', timeout: 300, args: ['-c',
    'exec env -i sh -c \'ulimit -s 128 && "$0" --never-restored --retention 1 25 && "$0" --joint 1 8\' "$0"', simulate])
endif
