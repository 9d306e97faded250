sources = files('audit.c', 'claims.c', 'forks.c', 'horizon.c', 'pruned_branch.c', 'pull.c',
  'receive.c', 'records_first.c', 'repair.c', 'sharing.c')
