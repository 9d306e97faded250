sources = files('checker.c', 'checker_counters.c', 'checker_finality.c', 'checker_floors.c',
  'checker_lacking.c', 'checker_limits.c', 'checker_members.c', 'checker_seen.c', 'checker_start.c',
  'checker_values.c', 'checker_written.c', 'history.c', 'overheard.c', 'shown.c')
