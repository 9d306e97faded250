sources = files('lines.c', 'play.c', 'play_asks.c', 'play_commands.c', 'play_deeds.c',
  'play_members.c', 'play_nodes.c', 'play_prune.c', 'play_strict.c', 'report.c', 'results.c',
  'run_record.c', 'sim_program.c', 'sim_watch.c', 'stage.c', 'stage_sim.c')

# Runs at each build, but its output is replaced only if it differs.
commit_command = [find_program('sh'), files('commit.sh'), meson.project_source_root()]
commit_source = custom_target('commit.c', output: 'commit.c', command: commit_command,
  capture: true, build_always_stale: true)
meson.add_dist_script(commit_command, 'dist')
