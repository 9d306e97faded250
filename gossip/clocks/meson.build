sources = files('author_name.c', 'hlc.c', 'vclock.c', 'vclock_text.c')
