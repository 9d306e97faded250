#!/usr/bin/env python3
"""The port of --api where people deploy it: with secrets, behind proxies, and in containers.

usage: cli_deployed.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import http.client
import http.server
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
import unittest.mock
from pathlib import Path

from fixture import (CONFIGURATION, GOSSIP, INPUT_OUTPUT, LOCKED, NO, NO_NODE, OK, OWN_ADDRESS, PATIENCE, PERMISSION,
                     TIMED_OUT, environment, gossip, in_namespaces, wait_until)
from sidecar import LINES, READER, WRITER, SidecarFixture

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "python"))
import gossip_node  # pylint: disable=wrong-import-position

KEPT = f"{READER} read\n"


def call(token, url, verb, *words, **keywords):
    return gossip(verb, "--dir", url, *words, env=environment(GOSSIP_API_TOKEN=token), **keywords)


class Fixture(SidecarFixture):
    def follow(self, url, *words):
        """Its lines go to the file that is named after its verb."""
        with open(self.path(words[0]), "w", encoding="utf-8") as out:
            return self.spawn(GOSSIP, *words, "--dir", url, env={"GOSSIP_API_TOKEN": READER}, stdout=out,
                              stderr=subprocess.PIPE)

    def await_shown(self, value, *verbs):
        for verb in verbs:
            wait_until(lambda verb=verb: any(value in line for line in self.lines(verb)), f"{verb} shows {value}")


class SecretTest(Fixture):
    def save(self, name, lines):
        path = Path(self.path(name))
        path.parent.mkdir(exist_ok=True)
        path.touch(0o600)
        path.write_text(lines, "utf-8")

    def link(self, name, target):
        os.symlink(target, self.path("link.new"))
        os.replace(self.path("link.new"), self.path(name))

    def by_cp(self, lines, number):
        self.save(f"source{number}", lines)
        subprocess.run(["cp", self.path(f"source{number}"), self.path("tokens")], check=True)

    def by_editor(self, lines, _):
        os.rename(self.path("tokens"), self.path("tokens~"))
        self.save("tokens", lines)
        os.unlink(self.path("tokens~"))

    def by_link(self, lines, number):
        self.save(f"version{number}", lines)
        self.link("tokens", f"version{number}")

    def by_kubelet(self, lines, number):
        self.save(f"..{number}/tokens", lines)
        self.link("..data", f"..{number}")
        self.link("tokens", "..data/tokens") if number == 0 else shutil.rmtree(self.path(f"..{number - 1}"))

    def test_five_ways_to_replace_the_file(self):
        for replace in (lambda lines, _: self.write_tokens(lines), self.by_cp, self.by_editor, self.by_link, self.by_kubelet):
            replace(LINES, 0)
            self.up()
            stream, statuses, is_over = self.begin(READER, "GET", "/v1/view"), set(), threading.Event()

            def keep_asking(statuses=statuses, is_over=is_over):
                with contextlib.closing(self.connect()) as connection:
                    while not is_over.is_set():
                        answer = self.begin(READER, "GET", "/v1/clock", connection=connection)
                        statuses.add(answer.status if answer.read() else 0)
                statuses.add("done")

            asker = threading.Thread(target=keep_asking)
            asker.start()
            try:
                for number in range(1, 11):
                    replace(KEPT if number % 2 else LINES, number)
                    # The node looks at the file once in a millisecond, so one request may be too early.
                    answers = [self.ask(WRITER, "GET", "/v1/clock")[0] for _ in range(8)]
                    self.assertEqual(answers[-1], 401 if number % 2 else 200, (replace, number))
            finally:
                is_over.set()
                asker.join()
            self.assertEqual(statuses, {200, "done"}, replace)
            self.do("put", "k", "still")
            self.assertTrue(any(b"still" in line for line in stream))
            self.node.end()

    def test_nothing_is_served_after_the_file_is_removed(self):
        self.up()
        stream = self.begin(READER, "GET", "/v1/watch")
        os.unlink(self.path("tokens"))
        self.do("put", "k", "secret")
        self.assertEqual(self.ask(WRITER, "PUT", "/v1/value?key=k", "v")[0], 401)
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)) as ended:
            stream.read()
        self.assertNotIn(b"secret", getattr(ended.exception, "partial", b""))

    def test_a_request_waits_while_the_file_is_empty(self):
        self.up()
        self.save("tokens", "")
        connection = self.connect()
        connection.request("GET", "/v1/clock", headers={"Authorization": "Bearer " + READER})
        self.do("clock")  # The node has had a turn.
        self.save("tokens", LINES)
        self.assertEqual(connection.getresponse().status, 200)

    def test_followers_outlast_a_refusal_of_their_token_only_for_a_while(self):
        self.up()
        followers = [self.follow(self.url, *words, "--reconnect") for words in (["watch"], ["view", "--follow"])]
        self.do("put", "k", "first")
        self.await_shown("first", "watch", "view")
        self.save("tokens", "")
        self.assertEqual(self.ask(READER, "GET", "/v1/clock")[0], 401)
        self.save("tokens", LINES)
        self.do("put", "k", "second")
        self.await_shown("second", "watch", "view")
        self.save("tokens", f"{WRITER} write\n")
        self.assertEqual([follower.wait(PATIENCE) for follower in followers], [PERMISSION] * 2)

    @in_namespaces("-m")
    def test_a_mount_that_has_lost_its_file(self):
        for keeps_old in (True, False):
            self.save("outside", LINES)
            subprocess.run(["mount", "--bind", self.path("outside"), self.path("tokens")], check=True)
            self.up()
            self.save("new", KEPT)
            subprocess.run(["mv", *["-b"] * keeps_old, self.path("new"), self.path("outside")], check=True)
            self.node.wait_line("event=tokens-refused")
            self.assertEqual(self.ask(READER, "GET", "/v1/clock")[0], 401)
            self.check(gossip("status", "--dir", self.n1, "--exit-code"), NO, err="api-tokens")
            self.node.end()
            if not keeps_old:
                self.up()
                self.assertIn("mount its folder", self.do("status"))
                self.assertEqual(self.ask(READER, "GET", "/v1/clock")[0], 401)
            subprocess.run(["umount", self.path("tokens")], check=True)

    def test_a_descriptor_stands_for_the_name_of_its_file(self):
        with open(self.path("tokens"), "rb") as file:
            self.node = self.start(self.n1, "--api", self.api, "--api-tokens", f"/proc/{os.getpid()}/fd/{file.fileno()}")
            self.api = self.node.wait_line("event=ready").split(" api=")[1].split()[0]
            self.write_tokens(KEPT)
            wait_until(lambda: self.ask(WRITER, "GET", "/v1/clock")[0] == 401, "the token is revoked")

    def test_status_judges_the_file_right_after_a_change(self):
        self.up()
        for lines, code in ("faulty\n", NO), (LINES, OK):
            self.write_tokens(lines)
            self.assertEqual(gossip("status", "--dir", self.n1, "--exit-code").code, code)

    def test_a_write_that_waits_is_not_committed_while_the_file_is_missing(self):
        self.up("--join", "127.0.0.1:9", "--alone-after", "2s")
        began = time.monotonic()
        connection = self.connect()
        connection.request("PUT", "/v1/value?key=k", "v", headers={"Authorization": "Bearer " + WRITER})
        time.sleep(max(0, began + 1.3 - time.monotonic()))  # The wait ends in the second of doubt.
        os.unlink(self.path("tokens"))
        if gossip("get", "--dir", self.n1, "k").code == OK:
            self.skipTest("this machine is too slow")
        with self.assertRaises(ConnectionError):
            connection.getresponse()
        self.assertEqual(gossip("get", "--dir", self.n1, "k").code, NO)

    def test_a_descriptor_of_a_removed_file_is_no_such_mount(self):
        with open(self.path("tokens"), "rb") as file:
            os.unlink(self.path("tokens"))
            self.node = self.start(self.n1, "--api", self.api, "--api-tokens", f"/proc/{os.getpid()}/fd/{file.fileno()}")
            self.do("status", "--exit-code")


class ProxyTest(Fixture):
    def serve_error(self, status, version="HTTP/1.1", port=0):
        """A proxy that has only this answer. Returns its URL."""
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = version

            def answer(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_error(status)

            do_GET = do_PUT = do_POST = do_DELETE = do_OPTIONS = answer

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer((OWN_ADDRESS.split(":")[0], port), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return "http://%s:%d" % server.server_address

    def test_errors_of_a_proxy_are_not_the_word_of_the_node(self):
        for status, version in (502, "HTTP/1.1"), (503, "HTTP/1.0"), *((other, "HTTP/1.1") for other in (504, 404, 500, 200)):
            url, is_away = self.serve_error(status, version), status > 500
            with self.subTest(status=status):
                for words in "get k", "keys", "status", "view --follow", "watch", "wait caught-up --timeout 0", "load -":  # That reads first.
                    self.check(call(READER, url, *words.split(), stdin=b"key,value\nk,v\n"), NO_NODE if is_away else INPUT_OUTPUT)
                for words in "put k v", "delete k", "publish x", "publish --lines":
                    self.check(call(WRITER, url, *words.split(), stdin=b"x\n"), INPUT_OUTPUT, b"", ["proxy", "may"])
                self.check(call(READER, url, "wait", "up", "--timeout", "0"), TIMED_OUT)
                with self.assertRaisesRegex(gossip_node.Error, "proxy") as raised:
                    gossip_node.connect(url, token=READER)
                self.assertEqual(isinstance(raised.exception, gossip_node.Away), is_away)
                self.assertEqual(isinstance(raised.exception, gossip_node.TimedOut), status == 504)

    def test_the_error_names_the_header_that_a_proxy_may_have_dropped(self):
        url = self.serve_error(200)
        self.check(call(READER, url, "get", "k"), INPUT_OUTPUT, err="Gossip-Exit")
        with self.assertRaisesRegex(gossip_node.Error, "Gossip-Exit"):
            gossip_node.connect(url, token=READER)

    def test_python_takes_a_late_504_for_no_end_of_its_wait(self):
        self.up()
        with gossip_node.connect(self.url, token=READER) as node:
            self.node.end()
            self.serve_error(504, port=int(self.api.rpartition(":")[2]))
            for ask in (lambda: node.wait_caught_up(30), lambda: node.get("k", complete=True)):
                self.assertRaisesRegex(gossip_node.Away, "proxy|ended", ask)

    def test_the_port_of_the_probes_is_no_proxy(self):
        node = self.start(self.n1, "--http", "127.0.0.1:0")
        address = node.wait_line("event=ready").split(" http=")[1].split()[0]
        self.check(call(READER, f"http://{address}", "wait", "up", "--timeout", "0"), OK)

    def test_only_reconnect_outlasts_a_busy_node(self):
        self.allow_many_connections()
        self.up()
        self.do("put", "k", "v1")
        connections = [self.connect() for _ in range(1024)]
        streams = [self.begin(READER, "GET", "/v1/watch", connection=one) for one in connections]
        self.assertEqual({stream.status for stream in streams}, {200})
        for words in ["watch"], ["view", "--follow"]:
            self.check(call(READER, self.url, *words), NO, err="too many")
            self.assertIn("is busy", self.follow(self.url, *words, "--reconnect").stderr.readline())
        for stream in streams + connections:
            stream.close()
        self.await_shown("v1", "watch", "view")

    @unittest.skipUnless(shutil.which("nginx", path="/usr/sbin"), "there is no nginx")
    def test_twenty_kills_behind_nginx(self):
        self.up()
        address = self.api.split(":")[0] + ":7444"
        url = "http://" + address
        os.mkdir(self.path("front"))
        self.start_nginx(f"server {{ listen {address}; listen unix:{self.path('front/api.sock')}; "
                         f"location / {{ proxy_pass {self.url}; proxy_http_version 1.1; "
                         f"proxy_set_header Authorization $token; }} }} "
                         f"map $http_authorization $token {{ default $http_authorization; '' 'Bearer {READER}'; }}")
        self.follow(url, "view", "--follow", "--reconnect")
        self.follow(self.path("front"), "watch", "--reconnect", "--json")
        python = gossip_node.connect(url, token=WRITER)
        self.addCleanup(python.close)
        view, events, lots = python.view(), python.events(timeout=PATIENCE), random.Random(1)

        def by_command(key):
            result = call(WRITER, url, "put", key, "v", "--once", key)
            self.assertIn(result.code, (OK, INPUT_OUTPUT), result)
            return result.code == OK

        def by_python(key):
            with contextlib.suppress(gossip_node.Away):
                return python.put(key, b"v", once=key)

        # Only a stream that has begun outlasts its node.
        keys = ["first"]
        self.assertTrue(by_command(keys[0]))
        seen = [event.key for event in next(events)]
        self.await_shown(keys[0], "view", "watch")
        for number in range(20):
            put = (by_command, by_python)[number % 2]
            killer = threading.Timer(lots.random() * 0.05, self.node.process.kill)
            killer.start()
            while True:
                keys.append(f"key{len(keys):05}")
                if not put(keys[-1]):
                    break
            killer.join()
            self.node.end(signal.SIGKILL)
            self.check(call(READER, url, "get", keys[0]), NO_NODE)
            self.check(call(READER, url, "wait", "up", "--timeout", "0"), TIMED_OUT)
            self.up()
            wait_until(lambda put=put: put(keys[-1]), "the repeat")
        self.assertEqual([json.loads(line)["key"] for line in self.do("log", "--json").splitlines()], keys)
        self.await_shown(keys[-1], "view", "watch")
        self.assertEqual([json.loads(line)["key"] for line in self.lines("watch")], keys)
        self.assertEqual(sorted({line.split("\t")[1] for line in self.lines("view") if line.startswith("put")}), keys)
        wait_until(lambda: list(view) == keys, "the view of Python")
        while len(seen) < len(keys):
            seen += [event.key for event in next(events)]
        self.assertEqual(seen, keys)


class MachineTest(Fixture):
    @in_namespaces("-n")
    def test_addresses_that_come_late(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        tokens = "--api-open", "--api-tokens", self.path("tokens")
        for number, (option, *more) in enumerate((("--api", *tokens), ("--http", "--http-open"), ("--page", "--page-host", "n")), 1):
            words = "node", "--dir", self.n1, option, f"192.0.2.{number}:7080", *more
            self.assertEqual(gossip(*words, "--check").code, CONFIGURATION)
            node = self.spawn(GOSSIP, *words, stderr=subprocess.PIPE)
            self.assertIn("may come late", node.stderr.readline())
            subprocess.run(["ip", "address", "add", f"192.0.2.{number}/32", "dev", "lo"], check=True)
            self.assertIn("event=ready", node.stderr.readline())
            self.do("stop")
        self.assertEqual(gossip("node", "--dir", self.n1, "--api", "192.0.2.9:7080", *tokens).code, LOCKED)

    @in_namespaces("-nm")
    def test_wait_ends_in_spite_of_a_silent_name_server(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        Path(self.path("resolv.conf")).write_text("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n", "utf-8")
        subprocess.run(["mount", "--bind", self.path("resolv.conf"), "/etc/resolv.conf"], check=True)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 53))
            for what, code in ("up", TIMED_OUT), ("caught-up", NO_NODE):  # The resolver would outlast our patience.
                for timeout in ("0", "1s"):
                    self.check(call(READER, "http://node.invalid:7080", "wait", what, "--timeout", timeout), code)

    def test_wait_does_not_take_a_stalled_node_for_absent(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(PATIENCE)
            wait = self.follow("http://%s:%d" % server.getsockname(), "wait", "caught-up", "--timeout", "0")
            with server.accept()[0], server.accept()[0] as second:  # The first question gets no answer.
                self.assertIn(b"/v1/wait", second.recv(4096))
                second.sendall(b"HTTP/1.1 200 OK\r\nGossip-Exit: 0\r\nContent-Length: 0\r\n\r\n")
                self.assertEqual(wait.wait(PATIENCE), OK)

    def test_a_query_with_any_number_of_arguments_is_answered(self):
        self.up()
        answers = [self.ask(READER, "GET", "/v1/clock?" + "_=1&" * count) for count in range(100, 3001, 20)]
        self.assertEqual({status for status, _ in answers}, {200, 414})
        self.assertEqual(answers[18][0], 200, "0.7.0 serves 460 arguments")
        self.assertIn("too many arguments", json.loads(answers[-1][1])["error"])

    def test_the_kernel_holds_little_for_a_stream_that_is_not_read(self):
        self.up("--alone-after", "1ms")
        self.do("publish", "--lines", stdin=(b"x" * 50000 + b"\n") * 200)
        connection = self.connect()
        self.begin(READER, "GET", "/v1/watch", connection=connection)
        ends = ":%04X" % int(self.api.split(":")[1]), ":%04X" % connection.sock.getsockname()[1]

        def unsent():
            self.do("clock")  # The node has had turns.
            rows = (line.split() for line in Path("/proc/net/tcp").read_text("utf-8").splitlines())
            return next(int(row[4].split(":")[0], 16) for row in rows if (row[1][-5:], row[2][-5:]) == ends)

        wait_until(unsent, "the socket is full")
        self.assertLess(max(unsent() for _ in range(20)), 256 << 10)

    def first_process(self, *words):
        """Returns unshare, and the id of the command that runs under it."""
        container = ["unshare", "-Ur", "--pid", "--fork", "--kill-child"]
        if subprocess.run([*container, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("no namespace of processes of our own")
        process = self.spawn(*container, GOSSIP, *words, stdout=subprocess.PIPE)
        self.addCleanup(process.kill)
        process.stdout.readline()
        return process, children(process.pid)[0]

    def test_first_process_clears_orphans_away_and_ends(self):
        self.up()
        self.do("put", "k", "v")
        os.mkfifo(self.path("gate"))
        for verb in ["view", "k", "--follow"], ["watch", "--cursor", "cursor"]:
            container, pid = self.first_process(verb[0], "--dir", self.n1, *verb[1:], "--", "sh", "-c", "cat gate & echo")
            Path(self.path("gate")).write_text("", "utf-8")
            wait_until(lambda pid=pid: not children(pid), "the orphan is gone")
            os.kill(pid, signal.SIGTERM)
            self.assertEqual(container.wait(PATIENCE), OK)
        container, pid = self.first_process("view", "--dir", self.n1, "--follow")
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(container.wait(PATIENCE), 128 + signal.SIGTERM)

    def test_first_process_cleans_up_at_a_signal(self):
        self.up()
        self.assertEqual(gossip("load", "--dir", self.n1, "-", stdin=b"key,value\n" + b"".join(
            b"k%d,%s\n" % (i, b"v" * 500) for i in range(1000))).code, OK)
        self.do("backup", self.path("copy.db"))
        os.mkdir(self.path("tmp"))
        with unittest.mock.patch.dict(os.environ, TMPDIR=self.path("tmp")):
            container, pid = self.first_process("view", "--backup", self.path("copy.db"))  # It blocks at its pipe.
        self.assertTrue(os.listdir(self.path("tmp")))
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(container.wait(PATIENCE), 128 + signal.SIGTERM)
        self.assertFalse(os.listdir(self.path("tmp")))


def children(pid):
    found = []
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(path.read_bytes().rpartition(b")")[2].split()[1]) == pid:
                found.append(int(path.parent.name))
    return found


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(part for name in sys.argv[2:] for part in ("-k", name))])
