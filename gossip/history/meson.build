sources = files('branch.c', 'coverage.c', 'deliver.c', 'departure.c', 'first_epoch.c', 'issued.c',
  'once.c', 'rewind.c', 'witness.c')
