sources = files('virtual.c', 'virtual_links.c')
