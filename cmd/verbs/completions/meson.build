share = get_option('datadir')

completion_bash = custom_target('gossip', output: 'gossip', command: [pages, 'bash'],
  capture: true, install: true, install_dir: share / 'bash-completion' / 'completions')
completion_zsh = custom_target('_gossip', output: '_gossip', command: [pages, 'zsh'],
  capture: true, install: true, install_dir: share / 'zsh' / 'site-functions')
completion_fish = custom_target('gossip.fish', output: 'gossip.fish', command: [pages, 'fish'],
  capture: true, install: true, install_dir: share / 'fish' / 'vendor_completions.d')
