# Against what is installed, as a program of somebody else would be. Each checks its own outcome.
example_dependencies = {
  'cart': [],
  'chat': [],
  'editors': [],
  'embed': [],
  'embed_thread': [threads],
  'merges': [],
  'order_states': [],
  'presence': [],
  'seats': [],
  'store_custom': [],
  'transport_serial': [],
  'update': [],
}
uv = dependency('libuv', required: false)
if uv.found()
  example_dependencies += {'embed_uv': [uv]}
endif

# People copy them into programs that have an older compiler than gossip needs.
c11 = ['c_std=c11']

example_programs = []
foreach name, dependencies : example_dependencies
  example_programs += executable(name, name + '.c', dependencies: [gossip_public, dependencies],
    override_options: c11)
  test(name, example_programs[-1], suite: ['example', 'quick'], timeout: 60)
endforeach

# These are services, which tests/process/cli_programs.py runs and checks.
service_programs = []
foreach name, dependency : {'flags': jansson, 'ledger': sqlite, 'workers': threads}
  service_programs += executable(name, name + '.c', dependencies: [gossip_server_public, dependency],
    override_options: c11)
endforeach
example_programs += service_programs

example_programs += executable('ledger_test', 'ledger_test.c', dependencies: [gossip_sim_public, sqlite],
  override_options: c11)
test('ledger_test', example_programs[-1], suite: ['example', 'quick'], timeout: 300)
