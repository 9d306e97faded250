sources = files('amnesia.c', 'branch_relay.c', 'forgotten.c', 'gap.c', 'reboot.c')
