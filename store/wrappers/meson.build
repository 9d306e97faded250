sources = files('logging.c', 'metrics.c', 'retry.c', 'wrapper.c')
