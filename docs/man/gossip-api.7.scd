gossip-api(7) "gossip" "gossip"

# NAME

gossip-api - the HTTP API of a running node

# SYNOPSIS

```
curl --unix-socket D/api.sock http://node/v1/clock
```

# DESCRIPTION

A running node answers HTTP/1.1 on the Unix socket api.sock in its directory, for its own user and root. With *--api*, it also serves reads and writes on a TCP port, to requests with "Authorization: Bearer TOKEN"; others get a 401 there. Arguments are in the query, percent-encoded. A payload is the body, byte for byte, at most 1 MiB.

Answers are JSON, one object a line, with the fields of the verbs' --json. With .json after its path, a list is one array. With "Accept: text/plain" they are the text that the verbs print. The header Gossip-Exit is the exit code that the verb would have. An error is

```
{"error":"what is wrong","hint":"what to do next"}
```

# REQUESTS

*POST /v1/events*
	Writes an event with the body as payload, and answers with its name once it is on disk. *?once=KEY*: only if none has this key yet.
	*?lines=1*: each line of the body is an event.
	*?seen=CURSOR*: what the writer had been shown. A long cursor may begin the body, with its length as *seen\_size*.
	*?received\_by=K*: answers only when K other members have saved it too. After *timeout\_ms* (10000) the answer is a 504 with *dot* and *received\_by*: the event is written.

*GET /v1/value*
	The values of *key*, the newest first, and its context. *newest=1*: only the first. *base=1*: also their common ancestor. With "Accept: text/plain": the value byte for byte, 404 if there is none, 409 if there are several.

*PUT /v1/value*
	Writes the body as the value of *key*. With *context* it replaces only the values that were shown with it. *ttl\_ms* and *failover* work as the options of *gossip put*. *once*, *seen* and *received\_by* work as for events, *context\_size* like *seen\_size*.

*DELETE /v1/value*
	Deletes the values of *key*. The arguments are those of PUT.

*PUT /v1/values*
	Writes many values: lines of a key, a tab and a value. With *deletes=1* it can delete too. Not atomic.

*POST /v1/values/get*
	The values of many keys, one a line.

*GET /v1/history*
	The stored puts and deletes of *key*, the last first.

*GET /v1/undo*
	The plan of *gossip undo* for *range*, and for the keys that begin with *key*. It changes nothing.

*GET /v1/keys*
	The keys that begin with *prefix* and have a value, streamed. *after*, *limit*, *delimiter*, *match*, *conflicts*, *kind*, *values* and *count* work as the options of *gossip keys*.

*POST /v1/add*
	Adds *amount* to the counter *key*. *once* and *received_by* work as for a put.

*GET /v1/sum*
	The sum of the counter *key*.

*GET /v1/view*
	The values under *prefix*, and then each change, as *gossip view --follow* shows them; also as server-sent events. *after*: a cursor; *dump=1*: end when the copy is current. *complete*, *clock* and *no\_renewals* work as the options of *gossip view*.

*GET /v1/log*
	All events, each after its causes, streamed. *since*, *author*, *before*, *after*, *concurrent-with*, *key*, *limit*, *all* and *contested* work as the options of *gossip log*.

*GET /v1/watch*
	Events as they are delivered, streamed. *after*: a cursor, an event or now; *strict=0*: no 410 if later events are pruned; *heartbeat=1*: a line every 15 s, for proxies; *count*: how many; *key*: only puts and deletes of keys that begin with this. If the node takes a floor, the last line is the error "pruned".

*GET /v1/wait*
	Waits *for=caught-up*, *for=in-step* (with *all=1*, of every member), *for=received* (the event *dot*, *by* so many other members), *for=left*, or for *clock=TOKEN*; answers 504 after *timeout\_ms*. A long token may be the body.

*GET /v1/clock*
	The node's clock. *token=1*: also as a token, for wait and watch.

*GET /v1/relation*
	How event *a* relates to event *b*.

*GET /v1/peers*
	The other nodes that this one knows, a line each.

*GET /v1/members*
	Who takes part, has left or was evicted, a line each.

*GET /v1/status*
	Who the node is, and its counters.

*GET /v1/start*
	Whether the node can write, or what it waits for after a start.

*GET /v1/page*
	The URL of the live page, with its secret.

*GET /v1/live*
	Who lags and why, rates and the last events, as *gossip top* shows them.

*GET /v1/problems*
	What is wrong with the node.

*GET /v1/openapi.json*
	All routes, described in OpenAPI.

*GET /healthz*
	Whether the node runs. This and the next two also over TCP, with --http.

*GET /readyz*
	Whether the node can write events.

*GET /metrics*
	Figures for Prometheus.

*GET /v1/proofs*
	The proofs of forks, a line each.

*GET /v1/proof*
	The proof whose id begins with *id*.

*GET /v1/proof/record*
	The same, byte for byte.

*GET /v1/export*
	All events as an archive, streamed. *author*: only those of one author.

*POST /v1/backup*
	Starts a backup to the absolute path *file*.

*GET /v1/backup*
	The state of the last backup.

*POST /v1/faults*
	For experiments, with *--allow-faults*: loses, delays and duplicates datagrams. The body has a line for each fault, such as *in 127.0.0.1:7002 cut* (docs/reference/api.md).

*POST /v1/invitations*
	Makes an invitation, with *uses*, *for\_ms*, *rights* and *address*.

*GET /v1/invitations*
	Lists the node's invitations.

*DELETE /v1/invitations*
	Takes the invitation *id* back.

*POST /v1/renew*
	Makes the renewed key in the body the cluster's current one.

*POST /v1/evict*
	Evicts the member *name*. The body is the cluster's secret key, or empty if the node has the right to evict.

*POST /v1/remove*
	Removes the members in *name*, with commas between them, and takes nothing back. The body is as for an eviction.

*POST /v1/dismiss*
	Ends the alarms about revoked keys. The body is as for an eviction.

*POST /v1/admit*
	Admits the refused node with this *key*. The body is the cluster's secret key, or empty if the node has the right to admit.

*POST /v1/bootstrap*
	As *gossip bootstrap*.

*POST /v1/take-floor*
	Takes the floor of the member *name*, although the node ignores it.

*POST /v1/prune*
	Removes old events, except those that *keep\_ms*, *keep\_bytes* or *keep\_events* keep; *all=1*: there is no such rule. Waits up to *timeout\_ms* while it is held back.

*POST /v1/leave*
	Writes the node's last event. Then wait *for=left*, and stop the node.

*POST /v1/stop*
	Ends the node.

# ERRORS

400 an argument is missing or not understood; 403 the cluster has evicted this node; 404 there is no such path, author or event; 405 wrong method; 409 the key of *once* stands for another event, a context is too old, or the backup's file exists; 413 too large; 500 the store failed, and a publication may or may not be written; 501 the store cannot do
that; 503 too many requests wait, the node is stopping or still indexing its keys, or an event of *context* or *seen* is not here yet; 504 timeout; 507 the disk is full, and nothing was written.

# EXAMPLES

Publish an event, and watch events:

```
curl --unix-socket n1/api.sock --data-binary 'add book' http://node/v1/events
curl -N --unix-socket n1/api.sock 'http://node/v1/watch?after=n1:3'
```

docs/reference/api.md of the sources shows each request with its answer.

# SEE ALSO

*gossip*(1), *gossip-events*(1), *gossip-values*(1), *gossip-state*(1), *gossip-protocol*(7)
