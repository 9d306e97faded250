sources = files('admit.c', 'evict.c', 'health.c', 'joins.c', 'member_expiry.c', 'member_lag.c',
  'member_status.c', 'membership.c', 'own_records.c', 'ways.c')
