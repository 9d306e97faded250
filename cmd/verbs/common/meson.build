sources = files('ask.c', 'batcher.c', 'command_help.c', 'invitation.c', 'keyed.c', 'preview.c',
  'recover_files.c', 'request.c', 'undo_hint.c')
