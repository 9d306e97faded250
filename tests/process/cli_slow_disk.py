#!/usr/bin/env python3
"""Gets beside writers, while each sync of the node is slow. strace delays the syncs, and no other call.

usage: cli_slow_disk.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests

The simulator reads during syncs too, also in forks and with a full disk: world_read_during_sync().
"""

import concurrent.futures
import contextlib
import http.client
import os
import shutil
import socket
import sqlite3
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

from fixture import INPUT_OUTPUT, OK, PATIENCE, Connection, gossip, wait_until
from sidecar import LINES, READER, WRITER, WRONG, SidecarFixture

SYNCS = "fsync,fdatasync"


def ask(connection, method, target, body=None):
    connection.request(method, target, body, {"Accept": "text/plain"})
    answer = connection.getresponse()
    return answer.status, answer.read()


class Fixture(SidecarFixture):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("writers"), 0o2750)
        self.up("--keep", "20", "--writers", self.path("writers"))
        self.connection = self.connect()
        self.assertEqual(ask(self.connection, "PUT", "/v1/value?key=k", b"0")[0], 200)
        self.trace = Path(self.path("trace"))

    def connect(self, directory=None):
        connection = Connection(directory or self.n1)
        self.addCleanup(connection.close)
        return connection

    def do(self, *words):
        result = gossip(*words, "--dir", self.n1)
        self.check(result, OK)
        return result.out

    def slow_down(self, injection, calls="", *more):
        """Returns a function that lets the disk be quick again."""
        tracer = subprocess.Popen(["strace", "-f", "-p", str(self.node.process.pid), "-o", self.trace, "-e", "trace=" + SYNCS + calls, *more,
                                   "-e", f"inject={SYNCS}:{injection}"], stderr=subprocess.PIPE, text=True)

        def end():
            if tracer.poll() is None:
                tracer.terminate()
                tracer.wait(PATIENCE)
            tracer.stderr.close()

        self.addCleanup(end)
        if "attached" not in tracer.stderr.readline():
            self.skipTest("strace cannot attach here")
        return end

    def syncs(self):
        """How many have begun, and how many have ended."""
        text = self.trace.read_text(encoding="utf-8")
        return text.count("sync("), text.count(" = ")

    @contextlib.contextmanager
    def held_put(self, injection):
        """While a put waits for its sync. Yields its future answer, and a function that ends the delay."""
        end = self.slow_down("delay_enter=10000")
        self.do("put", "warm", "up")  # The node learns that its disk is slow.
        end()
        end = self.slow_down(injection)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            answer = pool.submit(gossip, "put", "k", "1", "--dir", self.n1)
            wait_until(lambda: self.syncs() == (1, 0), "the sync begins")
            try:
                yield answer, end
            finally:
                end()


class SlowDiskTest(Fixture):
    def test_get_shows_the_old_value_until_the_sync_has_ended(self):
        with self.held_put(f"delay_enter={PATIENCE}s") as (answer, end):
            others = [self.connect() for _ in range(3)]
            for other, target in zip(others, ("/v1/value?key=k&base=1", "/v1/keys", "/v1/clock")):
                other.request("GET", target)
            self.assertEqual(self.do("get", "k"), b"0")
            self.assertEqual(ask(self.connection, "GET", "/v1/value?key=k"), (200, b"0"))
            self.assertEqual(self.syncs(), (1, 0))
            end()
            self.check(answer.result(), OK)
        self.assertEqual([other.getresponse().status for other in others], [200] * 3)
        self.assertEqual(ask(self.connection, "GET", "/v1/value?key=k"), (200, b"1"))

    def test_clients_may_go_during_a_sync(self):
        leaving = [self.connect() for _ in range(4)]
        leaving[0].request("GET", "/v1/watch")
        leaving[0].getresponse()
        leaving[1].request("GET", "/v1/view")
        leaving[2].request("PUT", "/v1/value?key=copied&received_by=1", b"v")
        with self.held_put(f"delay_enter={PATIENCE}s") as (answer, end):
            leaving[3].request("PUT", "/v1/value?key=late", b"v")
            for connection in leaving:
                connection.close()
            end()
            self.check(answer.result(), OK)
        self.assertEqual(self.do("get", "k"), b"1")
        self.assertEqual(self.node.end()[0], OK)

    def test_requests_outlast_a_sync_that_is_longer_than_their_idle_time(self):
        late = self.connect()
        with self.held_put("delay_enter=33s:when=1") as (answer, _):
            late.request("PUT", "/v1/value?key=late", b"v")
            wait_until(lambda: ask(self.connection, "GET", "/v1/value?key=k")[1] == b"1", "the sync ends")
            self.check(answer.result(), OK)
        self.assertEqual(late.getresponse().status, 200)

    def test_node_does_without_its_thread(self):
        self.slow_down("delay_enter=10000", ",clone,clone3", "-e", "inject=clone,clone3:error=EAGAIN")
        for value in "123":
            self.do("put", "k", value)
        self.assertEqual(self.do("get", "k"), b"3")

    def test_failed_sync_ends_the_node_and_never_shows(self):
        shown = set()
        with self.held_put("error=EIO:delay_enter=2s") as (answer, _):
            with contextlib.suppress(OSError, http.client.HTTPException):
                while (got := ask(self.connection, "GET", "/v1/value?key=k"))[0] == 200:
                    shown.add(got[1])
            self.assertEqual(answer.result().code, INPUT_OUTPUT)
            self.assertEqual(self.node.process.wait(PATIENCE), INPUT_OUTPUT)
        self.assertLessEqual(shown, {b"0"})

    def test_gets_never_go_back_beside_all_kinds_of_work(self):
        n2 = self.init("n2", cluster=os.path.join(self.n1, "cluster.key"))
        self.start(n2, "--join", self.node.address)
        self.check(gossip("put", "theirs", "v", "--received-by", "1", "--dir", n2), OK)
        self.slow_down("delay_enter=5000")
        is_over = threading.Event()

        def read(connection):
            last = 0
            while not is_over.is_set():
                status, body = ask(connection, "GET", "/v1/value?key=k")
                self.assertEqual(status, 200)
                self.assertGreaterEqual(int(body), last)
                last = int(body)

        def churn(connection):
            while not is_over.is_set():
                for method, more, status in ("PUT", "", 200), ("DELETE", "", 404), ("PUT", "&ttl_ms=1000", None):
                    self.assertEqual(ask(connection, method, "/v1/value?key=other" + more, b"v" if method == "PUT" else None)[0], 200)
                    self.assertIn(status, (None, ask(connection, "GET", "/v1/value?key=other")[0]))

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            others = [pool.submit(work, self.connect()) for work in (read, read, churn)]
            try:
                for number in range(1, 120):
                    self.assertEqual(ask(self.connection, "PUT", "/v1/value?key=k", b"%d" % number)[0], 200)
                    self.assertEqual(ask(self.connection, "GET", "/v1/value?key=k"), (200, b"%d" % number))
                    if number == 40:
                        self.do("prune", "--keep", "5")
                    if number == 80:
                        self.assertEqual(gossip("evict", "n2", "--yes", "--dir", self.n1).code, OK)
            finally:
                is_over.set()
            for other in others:
                other.result()


class AfterTheSyncTest(Fixture):
    """A request that comes during a sync fares as if it had come just after it."""

    def send(self, token, method, body=None):
        connection = SidecarFixture.connect(self)
        connection.request(method, "/v1/value?key=k", body, headers={"Authorization": "Bearer " + token})
        return connection

    def keep_reading(self, seconds):
        """Each get lets the node look at all its sockets and timers."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertEqual(ask(self.connection, "GET", "/v1/value?key=k"), (200, b"0"))

    def test_the_lobby_turns_no_writer_away(self):
        writers = [self.connect(self.path("writers")) for _ in range(250)]
        with self.held_put(f"delay_enter={PATIENCE}s"):
            for number, writer in enumerate(writers):
                writer.request("PUT", f"/v1/value?key=k{number}", headers={"Connection": "close"})
            self.keep_reading(4)  # Twice the lobby's patience.
        self.assertEqual({writer.getresponse().status for writer in writers}, {200})

    def test_the_new_file_of_tokens_judges(self):
        with self.held_put(f"delay_enter={PATIENCE}s"):
            sent = [self.send(WRONG, "PUT"), self.send(READER, "PUT")]
            self.keep_reading(0.02)
            self.write_tokens(LINES.replace(f"{READER} read", f"{WRONG} write"))
            sent += [self.send(token, method) for method in ("GET", "PUT") for token in (WRONG, READER)]
            self.keep_reading(0.02)
        self.assertEqual([connection.getresponse().status for connection in sent], [200, 401] * 3)

    def test_it_also_judges_a_late_body_and_a_chunked_one(self):
        head = "PUT /v1/value?key=k HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer %s\r\n%s"
        late, chunked = SidecarFixture.connect(self), SidecarFixture.connect(self)
        with self.held_put(f"delay_enter={PATIENCE}s") as (answer, end):
            self.write_tokens(LINES.replace(f"{READER} read", f"{WRONG} write"))
            late.send((head % (READER, "Content-Length: 1\r\n\r\n")).encode())
            chunked.connect()
            chunked.sock.send((head % (WRONG, "Transfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n")).encode(), socket.MSG_MORE)
            chunked.sock.shutdown(socket.SHUT_WR)
            self.keep_reading(0.02)
            end()
            self.check(answer.result(), OK)
        late.send(b"v")
        self.assertEqual([each.sock.recv(12) for each in (late, chunked)], [b"HTTP/1.1 401", b"HTTP/1.1 200"])

    def test_a_client_may_close_its_half(self):
        def put(_):
            sent = self.send(WRITER, "PUT", b"1")
            sent.sock.shutdown(socket.SHUT_WR)
            return sent.getresponse().status

        self.slow_down("delay_enter=30000")
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            self.assertEqual(set(pool.map(put, range(150))), {200})

    def test_the_time_to_show_a_token_begins_after_it(self):
        late = SidecarFixture.connect(self)
        with self.held_put(f"delay_enter={PATIENCE}s") as (answer, end):
            late.connect()
            self.keep_reading(5.5)
            end()
            self.check(answer.result(), OK)
        self.assertEqual(self.begin(WRITER, "GET", "/v1/value?key=k", connection=late).status, 200)


class UpkeepTest(Fixture):
    def load(self, count, size):
        rows = "".join(f"k/{number * 618034 % 1000003:07},{'v' * size}\n" for number in range(count))
        self.check(gossip("load", "--no-header", "-", "--dir", self.n1, stdin=rows.encode()), OK)

    def read_bytes(self):
        return int(Path(f"/proc/{self.node.process.pid}/io").read_text(encoding="ascii").split()[1])

    def test_keys_reads_the_store_only_a_few_times(self):
        self.node.end()
        self.node = self.start(self.n1)
        self.load(40000, 200)
        self.do("delete", "k/0618034")
        before = self.read_bytes()
        self.assertEqual(len(self.do("keys", "k/").splitlines()), 39999)
        self.assertLess(self.read_bytes() - before, 5 * os.stat(os.path.join(self.n1, "store.db")).st_size)

    def test_damaged_neighbour_does_not_hinder_keys(self):
        self.node.end()
        self.node = self.start(self.n1)
        self.do("put", "k", "1")
        self.load(20000, 1)  # So many that the index is saved.
        self.node.end()
        with contextlib.closing(sqlite3.connect(os.path.join(self.n1, "store.db"))) as store, store:
            store.execute("UPDATE events SET author = author | 64 WHERE delivery = 1")
        self.start(self.n1)
        self.assertEqual(len(self.do("keys").splitlines()), 20001)

    def test_backup_is_synced_in_parts(self):
        self.load(800, 30000)
        self.slow_down("delay_enter=1")
        self.do("backup", self.path("copy.db"))
        self.assertGreater(self.syncs()[0], 10)


if __name__ == "__main__":
    if not shutil.which("strace"):
        print("there is no strace")
        sys.exit(77)
    # The leak check of a sanitizer cannot run beside a tracer.
    os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0"
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
