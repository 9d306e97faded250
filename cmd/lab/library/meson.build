# libgossip and the virtual world.
libgossip_sim = shared_library('gossip-sim', 'library.c', commit_source,
  objects: cmd_static.extract_objects(sim_sources), link_whole: [gossip_static, lab_static, node_static],
  include_directories: root, dependencies: [library_dependencies, libm],
  link_args: ['-Wl,--version-script,' + library_map, '-Wl,-Bsymbolic', '-Wl,--gc-sections'],
  link_depends: library_map, version: meson.project_version(), soversion: '0', install: true)
gossip_sim_public = declare_dependency(link_with: libgossip_sim, include_directories: root)
meson.override_dependency('gossip-sim', gossip_sim_public)
sim_header = files('../../../gossip/sim.h')
install_headers(sim_header, subdir: 'gossip')
import('pkgconfig').generate(name: 'gossip-sim', filebase: 'gossip-sim',
  description: 'Your program at the nodes of a virtual world, for tests',
  libraries: '-L${libdir} -lgossip-sim')
