sources = files('admit.c', 'announce.c', 'backup.c', 'bootstrap.c', 'clock.c', 'commands.c',
  'compact.c', 'counter.c', 'dev.c', 'dismiss.c', 'edit.c', 'evict.c', 'export.c', 'get.c',
  'help.c', 'import.c', 'init.c', 'invite.c', 'key.c', 'keys.c', 'lab.c', 'leave.c', 'load.c',
  'log.c', 'members.c', 'node.c', 'page.c', 'peers.c', 'proof.c', 'prune.c', 'publish.c', 'put.c',
  'recover.c', 'relation.c', 'remove.c', 'renew.c', 'resolve.c', 'restore.c', 'status.c', 'stop.c',
  'take_floor.c', 'top.c', 'undo.c', 'verify.c', 'view.c', 'wait.c', 'watch.c')
