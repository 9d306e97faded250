sources = files('allocate.c', 'counts.c', 'event_set.c')
