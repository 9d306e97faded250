gossip-protocol(7) "gossip" "gossip"

# NAME

gossip-protocol - how nodes exchange events

# DESCRIPTION

This page is for people who look at traffic, firewalls or logs. docs/reference/protocol.md in the sources describes every byte.

## Events

An event is signed bytes: the payload, its number, and which events of other authors its author had newly seen. Each event contains the hash of the author's event before, so an author's events are a chain. A *seal* signs the chain up to one event. Nodes store and forward events byte for byte.

An author is a key and an *epoch*, 8 random bytes made with the store. A node whose store was set back opens another epoch, so it uses no event's name twice.

A node delivers an event when it has everything that the event's author had seen. Until then the event waits.

## Datagrams

Everything is UDP, at most 1,200 bytes a datagram, from the port on which the node listens. There is no TCP, and only --lan sends to more than one address at once. Firewalls must let UDP through in both directions. A node behind NAT must contact others first (--join). A cluster has a public key; each node has a certificate that the cluster's key, or a node with the right to admit, has signed.

*hello*, *welcome*
	Say who speaks, signed. A welcome repeats the hello's random number, which proves the address. Nodes send nothing larger than they received to an address that is not proven.

*box*
	Everything else: encrypted and authenticated for one receiver (X25519, XChaCha20-Poly1305), with a counter that is accepted once.

Once a period (--period, a second by default) a node sends a *digest* to a peer: the differences between their clocks, and hashes of the last events. A node that misses events *pulls* them; new events are also pushed. When all nodes have the same events, they send less and less.

*datagrams* in *gossip status --json* counts received datagrams by result.

## Forks

If an author has signed two events with one name, the two signatures are a proof. Each node keeps one proof for each such author and passes it on before events. From the *cut* on, the author's events count nowhere. Its owner writes the lost events again in another epoch.

# SEE ALSO

*gossip*(1), *gossip-nodes*(1), *gossip-api*(7), *libgossip*(3)
