sources = files('file.c', 'file_clock.c', 'file_state.c')
