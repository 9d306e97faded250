# The bytes that are hashed, signed and sent, also against the golden bytes of tests/vectors/.
vectors = files('../support/vectors.c')
programs = {
  'archive': {'joined': 'library'},
  'certificate': {'sources': vectors},
  'crypto': {},
  'crypto_lenient': {},
  'datagram': {'sources': vectors},
  'digest': {'sources': vectors},
  'encoding': {'joined': 'library'},
  'event': {'sources': vectors},
  'eviction': {'joined': 'library'},
  'flow': {'sources': vectors},
  'frame': {'sources': vectors},
  'golden': {'sources': [vectors, files('golden.c')]},
  'golden_floors': {'sources': [vectors, files('golden.c')], 'wrap': ['random_bytes']},
  'identity': {'joined': 'library'},
  'opening': {},
  'proof': {'joined': 'library'},
  'wire': {'sources': vectors},
}

# The golden bytes are what their encoder makes of docs/reference/protocol.md.
scripts = {
  'vectors': {'file': '../vectors/encoder.py', 'args': '--check', 'suites': ['unit', 'processes'],
    'quick': true},
}
