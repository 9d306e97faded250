sources = files('catch_up.c', 'readiness.c', 'receipts.c', 'reports.c', 'uncopied.c')
