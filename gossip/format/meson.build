sources = files('ack.c', 'archive.c', 'canonical.c', 'certificate.c', 'copy_list.c', 'datagram.c',
  'event.c', 'eviction.c', 'excerpt.c', 'fingerprint.c', 'frame.c', 'identity.c', 'keyring.c',
  'opening.c', 'packing.c', 'page.c', 'proof.c', 'proven.c', 'renewal.c', 'roster.c', 'salvaged.c',
  'token.c', 'wire.c')
