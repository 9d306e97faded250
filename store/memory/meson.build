sources = files('memory.c', 'memory_table.c')
