sources = files('faults.c', 'virtual_flights.c')
