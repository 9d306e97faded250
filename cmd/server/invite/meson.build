sources = files('book.c', 'datagrams.c', 'guest.c', 'line.c', 'new_node.c')
