sources = files('delete_prefix.c', 'export_file.c', 'kept_members.c', 'lab_report.c', 'merge_tool.c',
  'merging.c', 'node_log.c', 'pipe_copy.c', 'publish_lines.c', 'resolve_prefix.c')
