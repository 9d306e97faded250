sources = files('library.c')

libgossip_sim = shared_library('gossip-sim', sources, commit_source,
  link_whole: [gossip_static, faults_static, node_static, sim_static],
  include_directories: root, dependencies: [library_dependencies, libm], link_args: whole_link_args,
  link_depends: library_map, version: meson.project_version(), soversion: '0', install: true)
gossip_sim_public = declare_dependency(link_with: libgossip_sim, include_directories: root)
meson.override_dependency('gossip-sim', gossip_sim_public)
install_headers(sim_header, subdir: 'gossip')
import('pkgconfig').generate(name: 'gossip-sim', filebase: 'gossip-sim',
  description: 'Your program at the nodes of a virtual world, for tests',
  libraries: '-L${libdir} -lgossip-sim')
