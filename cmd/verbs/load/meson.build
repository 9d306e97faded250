sources = files('blanks.c', 'csv.c', 'env.c', 'file.c', 'form.c', 'input.c', 'json.c', 'likeness.c',
  'object.c', 'repeats.c', 'rows.c', 'settings.c')
