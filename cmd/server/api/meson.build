sources = files('api.c', 'arguments.c', 'backup.c', 'batch.c', 'completeness.c', 'counter.c',
  'counting.c', 'create.c', 'dispatch.c', 'export.c', 'exposition.c', 'faults.c', 'health.c',
  'history.c', 'invitations.c', 'keys.c', 'lag.c', 'lines.c', 'live.c', 'live_json.c',
  'live_plain.c', 'log.c', 'membership.c', 'metrics.c', 'named.c', 'openapi.c', 'page.c', 'proof.c',
  'prune.c', 'publish.c', 'read.c', 'received.c', 'recent.c', 'renew.c', 'revocations.c',
  'routes.c', 'shared_lines.c', 'shares.c', 'show.c', 'stop.c', 'stream.c', 'tokens.c', 'undo.c',
  'value.c', 'view.c', 'wait.c', 'watch.c', 'watchers.c')
