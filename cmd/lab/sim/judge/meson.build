sources = files('detection.c', 'figures.c', 'journal.c', 'judge.c', 'late_writes.c', 'omissions.c',
  'reading.c')
