#!/usr/bin/env python3
"""The port of --api, its tokens, and the command as its client.

usage: cli_api.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import http.client
import json
import os
import re
import resource
import select
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import (CONFIGURATION, GOSSIP, NO, NO_NODE, OK, PATIENCE, PERMISSION, TIMED_OUT, USAGE, environment, gossip,
                     wait_until)
from sidecar import FLAGS, LINES, READER, WRITER, WRONG, SidecarFixture

# The right that each route needs, by its name in the description. "keys" is a write that a token's
# prefixes can cover, and "events" one that they cannot.
RIGHTS = {name: right for right, names in {
    "read": "get getMany history planUndo keys sum view log watch wait clock relation peers members status live start "
            "problems describe health readiness metrics",
    "keys": "put delete putMany add",
    "events": "publish",
    "operator": "proofs proof proofRecord export beginBackup backup invitations invite revoke renew evict remove "
                "admit dismiss bootstrap page takeFloor leave prune stop faults"}.items() for name in names.split()}


class RightsTest(SidecarFixture):
    def test_every_route(self):
        self.write_tokens(LINES.replace("write flag/", "read write flag/"))
        self.up()
        seen = set()
        for path, methods in json.loads(self.ask(READER, "GET", "/v1/openapi.json")[1])["paths"].items():
            for method, route in methods.items():
                name = route["operationId"].removesuffix("Array")
                self.assertIn(name, RIGHTS, "state the right that this route needs")
                seen.add(name)
                for token, key, allowed in ((None, "flag/a", ""), (WRONG, "flag/a", ""), (READER, "flag/a", "read"),
                                            (FLAGS, "flag/a", "read keys"), (FLAGS, "flag", "read"),
                                            (WRITER, "other", "read keys events")):
                    query = {"/v1/value": f"?key={key}", "/v1/add": f"?key={key}x&amount=1"}.get(path, "")
                    body = f"{key}\tv\n" if "requestBody" in route else None
                    for verb in [method.upper()] + ["HEAD"] * (method == "get"):
                        with self.subTest(verb=verb, path=path, allowed=allowed):
                            connection = self.connect()
                            status = self.begin(token, verb, path + query, body, connection).status
                            connection.close()
                            if not allowed:
                                self.assertEqual(status, 401)
                            elif RIGHTS[name] not in allowed:
                                self.assertEqual(status, 403)
                            else:
                                self.assertIn(status, (200, 400) if RIGHTS[name] == "read" else (200,))
        self.assertEqual(seen, set(RIGHTS))
        self.assertEqual({json.loads(line).get("key", "")[:6] for line in self.do("log", "--json").splitlines()},
                         {"flag/a", "other", "otherx", ""})
        self.assertEqual(self.ask(None, "GET", "/no/such/path")[0], 401)

    def test_one_key_outside_refuses_a_batch(self):
        self.up()
        for query, last in ("", "price/a\t1"), ("?check", "price/a\t1"), ("?deletes", "price/a\t\\N"), ("", "fla\\x67\t1"):
            status, body = self.ask(FLAGS, "PUT", "/v1/values" + query, f"flag/a\t1\nuser/a\t1\n{last}\n")
            self.assertEqual((status, json.loads(body)["line"]), (403, 3))
        self.assertEqual(self.ask(FLAGS, "POST", "/v1/events?lines", "a\nb\n")[0], 403)
        self.assertEqual(self.do("clock"), "{}")

    def test_each_request_shows_its_token(self):
        self.up()
        connection = self.connect()
        for token, status in (WRITER, 200), (READER, 403), (WRITER, 200), (None, 401):
            answer = self.begin(token, "PUT", "/v1/value?key=k", "v", connection)
            self.assertEqual((answer.status, bool(answer.read())), (status, True))
        self.assertEqual((answer.headers["WWW-Authenticate"], answer.headers["Connection"]), ('Bearer realm="gossip"', "close"))
        for token in READER[:-1], READER + "0", READER + " read":
            answer = self.begin(token, "GET", "/v1/clock")
            self.assertEqual((answer.status, answer.headers["WWW-Authenticate"]),
                             (401, 'Bearer realm="gossip", error="invalid_token"'))

    def test_once_keys_belong_to_their_token(self):
        self.up()
        self.do("put", "flag/a", "v", "--once", "same")
        for repeated in None, True:
            for token, dot in (FLAGS, "n1:2"), (WRITER, "n1:3"):
                answer = json.loads(self.ask(token, "PUT", "/v1/value?key=flag/a&once=same", "v")[1])
                self.assertEqual((answer["dot"], answer.get("repeated")), (dot, repeated))
            self.node.end()
            self.up()
        self.assertEqual(self.ask(FLAGS, "PUT", "/v1/value?key=flag/a&once=same", "other")[0], 409)
        self.assertEqual(self.ask(FLAGS, "PUT", "/v1/value?key=flag/a&once=" + "x" * 65, "v")[0], 400)

    def test_head_is_a_get_without_its_body(self):
        self.up()
        self.do("put", "k", "v")
        connection = self.connect()
        for target in "/v1/value?key=k", "/v1/keys", "/v1/view", "/v1/value?key=k":
            answer = self.begin(READER, "HEAD", target, connection=connection)
            self.assertEqual((answer.status, answer.headers["Gossip-Complete"], answer.read()), (200, "yes", b""))


class FileTest(SidecarFixture):
    def test_start_is_refused(self):
        tokens = "--api-tokens", self.path("tokens")
        self.refuse_node(self.n1, USAGE, "add --api-tokens", "--api", "127.0.0.1:0")
        self.refuse_node(self.n1, USAGE, "needs --api ", *tokens)
        self.refuse_node(self.n1, USAGE, "needs --api ", "--api-open")
        for address in "0.0.0.0:0", ":0":
            self.refuse_node(self.n1, USAGE, "--api-open", "--api", address, *tokens)
        self.refuse_node(self.n1, CONFIGURATION, "make it", "--api", "127.0.0.1:0", "--api-tokens", self.path("none"))
        for text in READER, LINES, "/a/" + READER[:15] + "/" + READER[15:]:
            result = gossip("node", "--dir", self.n1, "--check", "--api", "127.0.0.1:0", "--api-tokens", text)
            self.check(result, CONFIGURATION, err="no token itself")
            self.assertNotIn(READER[15:], result.err + result.out.decode())
        result = gossip("node", "--dir", self.n1, "--config", self.path("tokens"))
        self.assertTrue("--api-tokens" in result.err and READER[:8] not in result.err, result)
        self.refuse_node(self.n1, CONFIGURATION, "regular", "--api", "127.0.0.1:0", "--api-tokens", self.root)
        for lines, mode, code, error in (
                *((LINES, mode, PERMISSION, "600 or 640") for mode in (0o644, 0o602, 0o660)),
                (LINES.encode("utf-16"), 0o600, CONFIGURATION, "UTF-8"),
                *((f"{LINES}{line}\n", 0o600, CONFIGURATION, ["line 4", error]) for line, error in (
                    (WRONG[1:] + " read", "32 to 512"), ("read " + WRONG, "32 to 512"), (WRONG, "read or write"),
                    (f"{WRONG} {WRONG}", "read or write"), (WRONG + " write read flag/", "in this order"),
                    (WRONG + " read flag/ write", "after the word write"), (WRONG + " write flag/ read user/", "in this order"),
                    (WRONG + " write flag/*", "wildcard"), (WRONG + " write flag", "separator"),
                    (WRONG + " write none", "separator"), (WRONG + " write #billing", "separator"),
                    (f"{WRONG} write {WRONG}", "separator"), (WRONG + "é read", "ASCII"), (READER + " write", "same token"),
                    (WRONG + " write flag/,user/", "commas"), (WRONG + " write flag/, user/", "commas"),
                    (WRONG + ' write "flag/"', "quotes")))):
            self.write_tokens(lines, mode)
            for check in [], ["--check"]:
                result = gossip("node", "--dir", self.n1, "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", *tokens, *check)
                self.check(result, code, err=error)
                for token in READER, WRONG[1:]:
                    self.assertNotIn(token, result.err + result.out.decode())

    def test_file_as_people_save_it(self):
        self.write_tokens(f"\ufeff# ours\r\n\r\n# of an old Mac\r  {READER}\tread # shop\r\n{FLAGS} write #news/ # flag/", 0o640)
        self.up()
        self.assertEqual(self.ask(READER, "GET", "/v1/clock")[0], 200)
        self.assertEqual([self.ask(FLAGS, "PUT", "/v1/value?key=" + key)[0] for key in ("%23news/a", "flag/a")], [200, 403])

    def test_changes_take_effect(self):
        self.up()
        kept, view, watch = (self.begin(token, "GET", path) for token, path in (
            (READER, "/v1/view"), (FLAGS, "/v1/view?prefix=flag/"), (FLAGS, "/v1/watch?key=flag/")))
        waiting, writing = self.connect(), self.connect()
        waiting.request("GET", "/v1/wait?clock=n1:9", headers={"Authorization": "Bearer " + FLAGS})
        writing.request("PUT", "/v1/value?key=late", headers={"Authorization": "Bearer " + WRITER, "Content-Length": "1"})
        self.write_tokens(f"{READER} read\n{WRITER} read\n{WRONG} write\n")
        for stream in view, watch:  # Nothing else wakes the node.
            self.assertRaises((http.client.IncompleteRead, ConnectionError), stream.read)
        try:
            self.assertEqual(waiting.getresponse().status, 401)  # If the node has read it only after the change.
        except ConnectionError:
            pass
        writing.send(b"v")
        self.assertEqual(writing.getresponse().status, 403)
        self.assertEqual([self.ask(token, "PUT", "/v1/value?key=flag/a", "new")[0] for token in (FLAGS, WRITER, WRONG)],
                         [401, 403, 200])
        self.assertTrue(any(b"new" in line for line in kept))

    def test_waiting_writes_lose_their_right(self):
        """A new node whose only peer is stopped holds conditions back, and what follows them in a batch."""
        tokens = {name: name.ljust(32, "0") for name in ("kept", "revoked", "reader", "narrowed")}
        self.write_tokens("".join(f"{token} write\n" for token in tokens.values()))
        peer = self.start(self.n1)
        self.do("put", "old", "v")
        peer.process.send_signal(signal.SIGSTOP)
        self.addCleanup(peer.process.send_signal, signal.SIGCONT)
        self.n1 = self.init("n2", cluster=self.n1 + "/cluster.key")
        self.up("--join", peer.address)
        writers = {name: self.connect() for name in tokens}
        for name, connection in writers.items():
            self.begin(tokens[name], "GET", "/v1/clock", connection=connection).read()
            connection.request("PUT", "/v1/values?conditions&complete", f"{name}/a\t1\t\tif-absent\n{name}/b\t1\n",
                               {"Authorization": "Bearer " + tokens[name]})
        for _ in range(3):  # Each takes a turn of the node, which reads the batches meanwhile.
            self.assertEqual(self.ask(tokens["kept"], "GET", "/v1/clock")[0], 200)
        self.write_tokens("{kept} read write kept/\n{reader} read\n{narrowed} write other/\n".format(**tokens))
        self.node.wait_line("event=tokens-read")
        peer.process.send_signal(signal.SIGCONT)
        self.assertEqual(writers.pop("kept").getresponse().status, 200)
        self.do("put", "last", "v")
        self.assertEqual(self.do("keys").split(), ["kept/a", "kept/b", "last", "old"])
        for connection in writers.values():
            self.assertRaises(ConnectionError, connection.getresponse)

    def test_empty_or_missing_file_revokes_all(self):
        self.up()
        for change in (lambda: self.write_tokens("", 0o644), lambda: os.unlink(self.path("tokens")),
                       lambda: os.truncate(self.path("tokens"), 0)):
            stream = self.begin(READER, "GET", "/v1/watch")
            self.assertEqual(stream.status, 200)
            change()
            self.assertRaises((http.client.IncompleteRead, ConnectionError), stream.read)
            self.assertEqual(self.ask(READER, "GET", "/v1/clock")[0], 401)
            self.check(gossip("status", "--dir", self.n1, "--exit-code"), OK)
            self.write_tokens(LINES)
            wait_until(lambda: self.ask(READER, "GET", "/v1/clock")[0] == 200, "the token is back")

    def test_a_fault_keeps_no_token_in_force(self):
        self.up()
        stream = self.begin(FLAGS, "GET", "/v1/view?prefix=flag/")
        for lines, mode, reason, statuses in (
                (f"{READER} raed\n{WRONG} read\n{WRITER} write a/ b\n", 0o600, "line 1", [401, 200]),
                (f"{READER} read\n{WRONG} raed\n", 0o644, "600 or 640", [401, 401]),
                (f"{READER} read\n{WRONG}\n", 0o600, "line 2", [200, 401]),
                (f"{WRONG} read\n\n{READER} write\n  cart/\n", 0o600, "line 4", [401, 200]),
                (f"{READER} read\n{WRONG} write\n{WRONG} read cart/\n", 0o600, "line 3", [200, 401]),
                (LINES.encode("utf-16"), 0o600, "UTF-8", [401, 401]),
                (f"{WRONG} read\n", 0o644, "600 or 640", [401, 401])):
            self.write_tokens(lines, mode)
            self.assertIn("event=tokens-refused", self.node.wait_line(reason))
            self.node.wait_line("event=tokens-read")
            self.assertEqual([self.ask(token, "GET", "/v1/clock")[0] for token in (READER, WRONG, FLAGS, WRITER)],
                             statuses + [401, 401])
            self.check(gossip("status", "--dir", self.n1, "--exit-code"), NO, err="api-tokens")
            status = self.do("status")
            self.assertRegex(status, "api-tokens: .*\n.*" + reason)
            self.assertNotIn(READER, status)
        self.assertRaises((http.client.IncompleteRead, ConnectionError), stream.read)
        os.chmod(self.path("tokens"), 0o600)
        self.assertIn("count=1", self.node.wait_line("event=tokens-read"))
        self.assertEqual([self.ask(token, "GET", "/v1/clock")[0] for token in (READER, WRONG)], [401, 200])
        shown = self.do("status", "--exit-code") + self.do("status", "--json") + self.ask(WRONG, "GET", "/metrics")[1]
        self.node.end()
        for token in READER, WRONG:
            self.assertNotIn(token, shown + "".join(self.node.lines))

    def test_a_lack_of_descriptors_revokes_nothing(self):
        self.up()
        pid, connections = self.node.process.pid, {token: self.connect() for token in (READER, WRITER)}
        for token, connection in connections.items():
            self.begin(token, "GET", "/v1/clock", connection=connection).read()
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        first_free = next(number for number in range(limits[0]) if not os.path.islink(f"/proc/{pid}/fd/{number}"))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (first_free, limits[1]))
        self.write_tokens(f"{READER} read\n")
        self.assertIn("keeps its tokens", self.node.wait_line("event=tokens-refused"))
        self.assertEqual(self.begin(WRITER, "GET", "/v1/clock", connection=connections[WRITER]).status, 200)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        self.assertIn("count=1", self.node.wait_line("event=tokens-read"))
        self.assertEqual([self.ask(token, "GET", "/v1/clock")[0] for token in (READER, WRITER)], [200, 401])

    def test_a_writer_of_prefixes_reads_only_those(self):
        self.write_tokens(f"{FLAGS} write cart/ user/\n{WRITER} read write cart/\n{WRONG} read write\n")
        self.up()
        self.do("put", "secret/db", "sesame")
        requests = ("PUT", "/v1/value?key=cart/a"), ("GET", "/v1/value?key=cart/a"), ("GET", "/v1/value?key=secret/db"), \
            ("GET", "/v1/live"), ("GET", "/v1/log"), ("PUT", "/v1/value?key=other")
        for token, statuses in ((FLAGS, [200, 200, 403, 403, 403, 403]), (WRITER, [200] * 5 + [403]), (WRONG, [200] * 6)):
            self.assertEqual([self.ask(token, *request)[0] for request in requests], statuses)
        for request in requests[2:5]:
            refusal = self.ask(FLAGS, *request)[1]
            self.assertIn("`TOKEN read write cart/ user/`", refusal)
            self.assertNotIn(FLAGS, refusal)
        stream = self.begin(WRITER, "GET", "/v1/watch")
        self.write_tokens(f"{WRITER} write cart/\n")
        self.assertRaises((http.client.IncompleteRead, ConnectionError), stream.read)


class ConnectionsTest(SidecarFixture):
    def dial(self, data=b""):
        host, port = self.api.split(":")
        connection = socket.create_connection((host, int(port)), PATIENCE)
        self.addCleanup(connection.close)
        connection.sendall(data)
        return connection

    def metric(self, start):
        return next(float(line.split()[-1]) for line in self.ask(READER, "GET", "/metrics")[1].splitlines()
                    if line.startswith(start))

    def test_port_brings_descriptors_for_its_connections(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(1024, hard), hard))
        self.up()
        self.assertEqual(self.metric("process_max_fds"), min(8192, hard))

    def test_connections_without_a_token_give_way(self):
        self.up()
        stream = self.begin(READER, "GET", "/v1/view")
        silent = [self.dial(b"GET /v1/clock HTTP/1.1\r\n" * (i % 2)) for i in range(400)]
        self.assertEqual(self.ask(WRITER, "PUT", "/v1/value?key=k", "served")[0], 200)
        self.assertLessEqual(self.metric('gossip_api_connections{socket="api"}'), 164)
        for connection in silent:  # The oldest have given way, and the time of the others ends.
            try:
                self.assertEqual(connection.recv(1), b"")
            except ConnectionResetError:
                pass
        self.do("put", "k", "later")
        self.assertTrue(any(b"later" in line for line in stream))

    def trickle(self, connections, until):
        """Sends bodies byte by byte, so that no connection is idle, until the node answers or closes until."""
        def has_ended():
            for connection in connections:
                with contextlib.suppress(ConnectionError):
                    connection.send(b"x")
            return select.select([until], [], [], 0.5)[0]

        wait_until(has_ended, "the end of a connection")

    def test_nobody_waits_for_a_place_without_a_limit(self):
        self.up()
        head = f"PUT /v1/value?key=k HTTP/1.1\r\nHost: n\r\nAuthorization: Bearer {WRITER}\r\nContent-Length: 60000\r\n\r\n"
        busy = [self.dial(head.encode()) for _ in range(160)]
        silent = self.dial()
        self.trickle(busy, silent)
        self.assertRegex(silent.recv(99), rb"^HTTP/1.1 503")

    def test_revoked_token_keeps_no_place_by_a_request_without_it(self):
        self.up()
        connection = self.connect()
        self.begin(READER, "GET", "/v1/clock", connection=connection).read()
        connection.sock.sendall(b"PUT /v1/value?key=k HTTP/1.1\r\nHost: n\r\nContent-Length: 60000\r\n\r\n")
        for _ in range(3):  # Each takes a turn of the node, which reads that head meanwhile.
            self.assertEqual(self.ask(WRITER, "GET", "/v1/clock")[0], 200)
        self.write_tokens("")
        self.trickle([connection.sock], connection.sock)

    def test_large_request_without_a_token_is_not_read(self):
        self.up()
        for header in b"Content-Length: 65537", b"Transfer-Encoding: chunked", b"Content-Length: 1\r\nExpect: 100-continue":
            connection = self.dial(b"PUT /v1/value?key=k HTTP/1.1\r\nHost: n\r\n%b\r\n\r\n" % header)
            self.assertRegex(connection.makefile("rb").read(), rb"^HTTP/1.1 401")
        self.assertRegex(self.dial(b"GET / HTTP/1.1\r\nX: " + b"x" * 33000).recv(99), rb"^HTTP/1.1 431")

    def test_client_that_goes_frees_its_place(self):
        self.up()
        for target in "/v1/watch", "/v1/wait?clock=n1:9":
            connection = self.dial(f"GET {target} HTTP/1.1\r\nHost: n\r\nAuthorization: bearer  {READER}\r\n\r\n".encode())
            wait_until(lambda: self.metric("gossip_api_watchers") == 1, "it waits")
            if "watch" in target:
                connection.recv(9999)  # With unread bytes, the end would be a reset.
            connection.close()
            wait_until(lambda: self.metric("gossip_api_watchers") == 0, "the node notices")


class ProxyTest(SidecarFixture):
    @unittest.skipUnless(shutil.which("nginx", path="/usr/sbin") and shutil.which("openssl"), "there is no nginx or openssl")
    def test_tls_as_in_the_manual(self):
        self.up()
        host = self.api.split(":")[0]
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=node", "-addext",
                        "subjectAltName=IP:" + host, "-keyout", "api.key", "-out", "api.crt"],
                       cwd=self.root, check=True, capture_output=True)
        page = Path(__file__).resolve().parents[2].joinpath("docs/how-to/api-port.md").read_text(encoding="utf-8")
        server = re.search(r"(?s)\nserver \{.*?\n\}", page)[0].replace("7443", host + ":7443")
        server = server.replace("/etc/gossip", self.root).replace("127.0.0.1:7080", self.api)
        self.start_nginx(server)

        def begin(token, method, target, body=None):
            context = ssl.create_default_context(cafile=self.path("api.crt"))
            connection = http.client.HTTPSConnection(host, 7443, timeout=PATIENCE, context=context)
            self.addCleanup(connection.close)
            return self.begin(token, method, target, body, connection)

        stream = begin(READER, "GET", "/v1/view")
        self.assertEqual([begin(token, "PUT", "/v1/value?key=k", "through").status for token in (None, READER, WRITER)],
                         [401, 403, 200])
        self.assertTrue(any(b"through" in line for line in stream))


class ViewTest(SidecarFixture):
    def test_clock_tells_when_the_view_has_a_write(self):
        self.up()
        lines = map(json.loads, self.begin(READER, "GET", "/v1/view?prefix=flag/&clock&full"))
        copy = {}
        for i, key in enumerate(["flag/a", "flag/b", "flag/a", "user/outside", "flag/a"]):
            author, number = json.loads(self.ask(FLAGS, "PUT", f"/v1/value?key={key}&full", str(i))[1])["dot"].split(":")
            for line in lines:
                if "key" in line:
                    copy[line["key"]] = line["values"][0]["data"]
                elif line.get("clock", {}).get(author, 0) >= int(number):
                    break
            self.assertEqual(copy.get(key), str(i) if key.startswith("flag/") else None)
        self.do("prune", "--older-than", "0s")
        for _ in range(2):
            self.assertRegex(self.do("view", "--clock", "--cursor", self.path("cursor")), r"current\tw1\w+\t\{n1:5\}$")
        self.assertNotIn("clock", self.do("view", "--json"))


class CommandTest(SidecarFixture):
    def call(self, token, verb, *words, url=None, **keywords):
        return gossip(verb, "--dir", url or self.url, *words, env=environment(GOSSIP_API_TOKEN=token), **keywords)

    def test_verbs(self):
        self.up()
        self.check(self.call(FLAGS, "put", "flag/a", "on", "--if-absent"), OK, out=b"n1:1\n")
        self.check(self.call(FLAGS, "load", "-", stdin=b"key,value\nflag/b,1\nflag/c,2\n"), OK)
        self.check(self.call(WRITER, "publish", "--lines", stdin=b"a\nb\n"), OK)
        for words in ("get flag/a", "keys", "view flag/", "log", "watch --count 2", "clock", "members", "peers",
                      "get flag/a --history", "wait clock n1:2"):
            self.check(self.call(READER, *words.split()), OK, out=gossip(*words.split(), "--dir", self.n1).out)
        for words in "status --exit-code", "top --once", "wait up":
            self.check(self.call(READER, *words.split(), url=self.url + "/"), OK)
        self.assertEqual(self.call(FLAGS, "undo", "n1:2..n1:3", "--key", "flag/", "--yes").code, OK)
        self.assertEqual(self.do("keys"), "flag/a")
        self.check(self.call(READER, "put", "k", "v"), PERMISSION, err="only for reading")
        self.check(self.call(FLAGS, "put", "k", "v"), PERMISSION, err="its prefixes")
        for words in ["stop"], ["backup", self.path("copy")]:
            self.check(self.call(WRITER, *words), PERMISSION, err="operator")
        for words in ["verify"], ["invite", "--cluster", self.n1 + "/cluster.key"]:
            result = self.call(WRITER, *words)
            self.assertTrue(result.code != OK and "needs the node's directory" in result.err, result)

    def test_token_and_url(self):
        self.up()
        with open(self.path("token"), "w", encoding="utf-8") as file:
            file.write(f"\ufeff{READER}\r\n")
        self.check(gossip("clock", env=environment(GOSSIP_DIR=self.url, GOSSIP_API_TOKEN_FILE=self.path("token"))), OK)
        for result, code, error in (
                (self.call(WRONG, "clock"), PERMISSION, "not known"), (self.call(WRONG, "watch"), PERMISSION, "not known"),
                (self.call(WRONG, "view", "--follow", "--reconnect"), PERMISSION, "not known"),
                (self.call("", "clock"), CONFIGURATION, "GOSSIP_API_TOKEN"),
                (self.call(WRONG + "\r\nX: y", "clock"), CONFIGURATION, "nothing else"),
                (self.call(READER, "clock", url=f"http://{WRONG}@{self.api}"), USAGE, "GOSSIP_API_TOKEN"),
                *((self.call(READER, verb, url=url), USAGE, "GOSSIP_API_TOKEN") for verb in ("verify", "init", "node", "key")
                  for url in (f"http://{WRONG}@{self.api}", f"{self.url}?token={WRONG}")),
                (gossip("clock", "--dir", self.url, env=environment(GOSSIP_API_TOKEN_FILE=WRONG)), CONFIGURATION, "cannot find"),
                (self.call(READER, "clock", url=self.url + "/v1"), USAGE, "path"),
                (self.call(READER, "clock", url="http://127.0.0.1"), USAGE, "HOST:PORT"),
                (self.call(READER, "clock", url="https://" + self.api), USAGE, "TLS")):
            self.check(result, code, err=error)
            self.assertNotIn(WRONG, result.err)
        self.node.end()
        for words in "get k", "put k v", "view", "watch", "view --follow":
            self.check(self.call(READER, *words.split()), NO_NODE, err="--api")
        self.check(self.call(READER, "wait", "up", "--timeout", "0"), TIMED_OUT, err="--api")

    def test_streams_wait_for_the_node(self):
        self.up()
        streams = [self.spawn(GOSSIP, *words, "--dir", self.url, "--reconnect", env={"GOSSIP_API_TOKEN": READER},
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) for words in (["watch"], ["view", "--follow"])]
        for value, number in ("first", signal.SIGKILL), ("second", signal.SIGTERM), ("third", signal.SIGTERM):
            self.do("put", "k", value)
            for stream in streams:
                self.assertTrue(any(value in line for line in stream.stdout))
            self.node.end(number)
            self.up()


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
