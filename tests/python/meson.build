# The Python package, by pytest. Python cannot load a library that needs a sanitizer.
if not is_sanitized
  libraries = [libgossip_server, libgossip_sim]
  foreach name : ['browsing', 'calls', 'clock', 'ends', 'guest', 'hosts', 'page', 'port', 'present', 'sim', 'start', 'structs', 'update']
    scripts += {'python_' + name: {'file': 'run.py', 'args': [gossip_command, 'test_' + name + '.py'],
      'depends': libraries, 'quick': name not in ['ends', 'guest', 'hosts'], 'timeout': 1200}}
  endforeach
  scripts += {'python_recipes': {'file': 'run.py', 'args': [gossip_command, 'test_recipes.py'],
    'depends': libraries, 'timeout': 1200, 'less': {'GOSSIP_TEST_SEEDS': '5'}}}
  scripts += {'python_memory': {'file': 'run.py', 'args': [gossip_command, 'test_memory.py'],
    'depends': libraries, 'timeout': 1200, 'priority': 10, 'less': {'GOSSIP_TEST_EVENTS': '300000'}}}

  scripts += {'python_servers': {'file': 'run.py', 'args': [gossip_command, 'test_servers.py'],
    'depends': libraries, 'timeout': 1200, 'release': true,
    'less': {'PYTEST_ADDOPTS': '-k "uwsgi-master or uvicorn"'}}}

  # With the options of this build, so that ccache has all objects.
  setup_args = []
  foreach option : ['optimization', 'debug']
    setup_args += '-D@0@=@1@'.format(option, get_option(option))
  endforeach
  for_pip = {'CC': compiler, 'PIP_CONFIG_SETTINGS': 'setup-args=' + ' '.join(setup_args)}
  scripts += {'python_install': {'file': 'run.py', 'args': [gossip_command, 'test_install.py'],
    'depends': libraries, 'env': for_pip, 'timeout': 1800, 'priority': 10, 'release': true,
    'less': {'PYTEST_ADDOPTS': '-k "not (installed and (git or wheel)) and not minimal"'}}}
endif
