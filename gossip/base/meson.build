sources = files('arena.c', 'array.c', 'base64.c', 'bucket.c', 'builtin_store.c', 'bytes.c',
  'crypto.c', 'deadlines.c', 'error.c', 'explanation.c', 'glob.c', 'hex.c', 'options.c', 'random.c',
  'typed.c', 'utf8.c')
