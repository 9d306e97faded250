sources = files('branch_fetch.c', 'epoch.c', 'lineage.c', 'originals.c', 'publish.c', 'reissue.c',
  'seen.c', 'stored_branches.c')
