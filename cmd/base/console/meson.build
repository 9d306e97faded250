sources = files('child.c', 'complain.c', 'input.c', 'output.c', 'screen.c', 'signals.c', 'ticker.c')
