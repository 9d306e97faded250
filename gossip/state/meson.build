sources = files('assembly.c', 'authors.c', 'batch.c', 'budget.c', 'contexts.c', 'digest.c',
  'held.c', 'keepalive.c', 'mentions.c', 'outbox.c', 'pace.c', 'path.c', 'peers.c', 'references.c',
  'replay.c', 'rtt.c', 'runs.c', 'senders.c', 'signed_records.c', 'targets.c', 'trie.c')
