#!/usr/bin/env python3
"""No verb reports success and has done something else.

usage: cli_successes.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import fcntl
import json
import os
import pathlib
import resource
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import termios
import time
import unittest

from cli_retention import RetentionFixture
from fixture import CONFIGURATION, DAMAGED, GOSSIP, NO, OK, PATIENCE, USAGE, Connection, gossip, is_sanitized, wait_until

MISSED = 6


class SuccessesFixture(RetentionFixture):
    def setUp(self):
        super().setUp()
        self.a = self.up("a")

    def begin(self, verb, *words, **keywords):
        process = subprocess.Popen([GOSSIP, verb, "--dir", self.path("a"), *words], **keywords)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process


class SlipsTest(SuccessesFixture):
    def test_an_option_as_a_value_needs_the_equals_sign(self):
        self.check(self.call("a", "put", "--once", "--", "k", "v"), USAGE, err="with =")
        self.do("a", "put", "--once=--if-absent", "k", "v")
        self.do("a", "put", "--once", "--no-option", "--once=--no-option", "k", "1")
        self.assertEqual(self.do("a", "get", "k"), "1")

    def test_since_needs_a_unit(self):
        for number in "0", "10", "1.5", "1799999999":
            self.check(self.call("a", "log", "--since", number), USAGE, err=["Unix time", "10m"])
            self.assertEqual(self.request("a", "/v1/log?since=" + number).status, 400)
        self.do("a", "log", "--since", "10s")

    def test_delete_of_a_folder(self):
        self.do("a", "put", "app/port", "443")
        for words in [], ["--once", "first"]:
            self.check(self.call("a", "delete", "app/", *words), NO, b"", "--prefix")
        self.assertEqual(self.do("a", "clock"), "{a:1}\n")
        self.do("a", "put", "app/", "has a value")
        for _ in range(2):
            self.assertTrue(self.do("a", "delete", "app/", "--once", "second").startswith("a:3"))
        for key in "app", "empty/":
            self.do("a", "delete", key)
        self.assertEqual(self.request("a", "/v1/value?key=app/", "DELETE").status, 200)
        self.assertEqual(self.do("a", "keys"), "app/port\n")

    def test_empty_input_is_no_data(self):
        for words in ["put", "k", "-"], ["put", "k", "--file", "-"], ["publish", "-"]:
            self.check(self.call("a", *words), NO, b"", ["standard input is empty", "''"])
        self.check(self.call("a", "put", "k", "--file", "/dev/stdin"), NO, b"", "is empty")
        self.assertIn("is empty", self.call("a", "load", "-").err)
        self.assertEqual(self.do("a", "clock"), "{}\n")
        for words in ["put", "k", ""], ["put", "k", "--file", "/dev/null"], ["publish", ""]:
            self.do("a", *words)

    def test_an_emptied_file_resolves_nothing(self):
        context = json.loads(self.call("a", "get", "k", "--json").out)["context"]
        for value in "ab":
            self.do("a", "put", "k", value, "--context", context)
        self.check(self.call("a", "resolve", "k", "--with", ': >"$1"'), NO, err="become empty")
        self.assertEqual(self.do("a", "keys", "--conflicts"), "k\n")

    def test_a_stream_that_is_no_archive(self):
        self.a.end()
        with open("/dev/zero", "rb") as zeros:
            self.assertEqual(self.begin("import", "-", stdin=zeros, stderr=subprocess.DEVNULL).wait(PATIENCE), DAMAGED)


class LoadTest(SuccessesFixture):
    def both(self, data, *options):
        """Loads from a file, and from a pipe."""
        pathlib.Path(self.path("in")).write_bytes(data)
        return self.call("a", "load", self.path("in"), *options), self.call("a", "load", "-", *options, stdin=data)

    def test_a_table_has_one_value_for_a_key(self):
        many = b"".join(b"k%d,v\n" % number for number in range(5000))
        for table in (b"key,value\nann,book\n" + many + b"ann,pen\n", b'{"ann":"book",\n"ann":"pen"}',
                      b'{"key":"ann","value":"book"}\n{"key":"ann","value":"pen"}\n'):
            self.do("a", "delete", "ann")
            for options in [], ["--check"]:
                for result in self.both(table, *options):
                    self.check(result, NO, err=["ann has another value in line", "--take-last"])
            self.assertEqual(self.do("a", "get", "ann"), "book")  # A pipe is loaded up to its fault.
            for result in self.both(table, "--take-last"):
                self.check(result, OK)
            self.assertEqual(self.do("a", "get", "ann"), "pen")
        for result in self.both(b"key,value\nbob,tea\nbob,tea\n"):
            self.check(result, OK)

    def test_in_changes_the_last_value_counts(self):
        views = b""
        for value in "old", "new":
            self.do("a", "put", "k", value)
            views += self.call("a", "view", "--json").out.splitlines(True)[1]
        log = self.call("a", "log", "--json").out
        for data, *options in (views,), (log, "--value-column", "data"), (b"k=old\nk=new\n", "--format", "env"):
            self.assertEqual([result.code for result in self.both(data, "--prefix", "copy/", *options)], [OK, OK])
            self.assertEqual(self.do("a", "get", "copy/k"), "new")
            self.do("a", "delete", "copy/k")

    def test_a_cut_dump(self):
        for key in "ab":
            self.do("a", "put", key, "v")
        lines = self.call("a", "view", "--json").out.splitlines(True)
        for cut in 1, 2, 3:
            for result in self.both(b"".join(lines[:cut])):
                self.check(result, NO, err="cut short")
        for kept in lines, lines[1:2], lines[:2] + lines[3:], lines[1:]:
            for result in self.both(b"".join(kept)):
                self.check(result, OK)

    def test_a_dump_of_redis(self):
        dump = {"name": {"type": "string", "value": "Corner"}, "tags": {"type": "set", "value": ["a"], "ttl": 6}}
        from_file, from_pipe = self.both(json.dumps(dump).encode())
        self.check(from_file, NO, err=["Redis", "--encoding text"])
        self.assertIn("Redis", from_pipe.err)
        for result in self.both(json.dumps(dump).encode(), "--encoding", "text") + self.both(json.dumps(dump | {"n": 1}).encode()):
            self.check(result, OK)


class CursorTest(SuccessesFixture):
    def watch(self, *words):
        return self.call("a", "watch", "--cursor", self.path("cursor"), *words)

    def test_pruned_events(self):
        self.write("a", 2)
        self.prune("a", "--keep", "1")
        self.assertEqual(self.watch("--count", "1").code, OK)  # Nothing is owed to a new reader.
        cursor = pathlib.Path(self.path("cursor")).read_text(encoding="ascii").strip()
        self.write("a", 3)
        self.prune("a", "--keep", "1")
        for result in (self.watch("--count", "1"), self.watch("--count", "1", "--", "true"),
                       self.call("a", "watch", "--after", cursor, "--count", "1")):
            self.check(result, MISSED, b"", "--accept-loss")
        self.assertEqual([self.request("a", f"/v1/watch?count=1{more}").status
                          for more in (f"&after={cursor}", f"&after={cursor}&strict=0", "")], [410, 200, 200])
        accepted = self.watch("--count", "1", "--accept-loss")
        self.assertTrue(accepted.code == OK and b"a:5" in accepted.out and "pruned" in accepted.err, accepted)
        self.write("a", 1)
        self.check(self.watch("--count", "1"), OK)

    def test_pruned_events_of_other_keys_are_no_loss(self):
        watch = self.begin("watch", "--cursor", self.path("cursor"), "--key", "mine/", stdout=subprocess.PIPE)
        self.do("a", "put", "mine/1", "v")
        watch.stdout.readline()
        self.write("a", 5)
        wait_until(lambda: self.prune("a", "--keep", "1")[1] == 1, "the others are pruned")
        self.a.end()
        watch.wait(PATIENCE)
        self.up("a")
        self.do("a", "put", "mine/2", "v")
        self.check(self.watch("--key", "mine/", "--count", "1"), OK)

    def test_lines_in_a_pipe(self):
        self.write("a", 40)
        for done, words in (0, []), (10, ["--json"]), (20, ["--count", "15"]):
            reading, writing = os.pipe()
            watch = self.begin("watch", "--cursor", self.path("cursor"), *words, stdout=writing)
            os.close(writing)
            with open(reading, "rb", buffering=0) as pipe:  # It reads a line byte by byte, as a shell does.
                self.assertIn(b"a:%d" % (done + 1), [pipe.readline() for _ in range(10)][0])
                wait_until(lambda: struct.unpack("i", fcntl.ioctl(pipe, termios.FIONREAD, b"    "))[0], "unread lines")
                self.assertIsNone(watch.poll())
            self.assertEqual(watch.wait(PATIENCE), OK)
        self.assertIn(b"a:31", self.watch("--count", "9").out.splitlines()[0])
        self.assertIn(b"a:40", self.watch("--count", "1").out)

    def test_a_reader_that_takes_nothing(self):
        self.do("a", "put", "k", "v")
        for verb, *words in ["view"], ["watch", "--count", "1"]:
            for reading, writing in os.pipe(), [end.detach() for end in socket.socketpair()]:
                file = self.path(f"{verb}{reading}")
                process = self.begin(verb, "--cursor", file, *words, stdout=writing)
                os.close(writing)
                select.select([reading], [], [], PATIENCE)
                os.close(reading)
                process.wait(PATIENCE)
                self.assertFalse(os.path.exists(file), verb)

    def test_a_reader_that_has_had_no_event_yet(self):
        self.do("a", "put", "other", "v")
        watch = self.begin("watch", "--cursor", self.path("cursor"), "--key", "mine/", "--reconnect", stderr=subprocess.DEVNULL)
        wait_until(lambda: os.path.exists(self.path("cursor")), "a cursor")
        watch.send_signal(signal.SIGSTOP)
        self.a.end()
        self.up("a")
        for key in "mine/1", "mine/2":
            self.do("a", "put", key, "v")
        self.prune("a", "--keep", "1")
        watch.send_signal(signal.SIGCONT)
        self.assertEqual(watch.wait(PATIENCE), MISSED)

    def test_endless_input_is_no_confirmation(self):
        self.write("a", 1)
        with open("/dev/zero", "rb") as zeros:
            watch = self.begin("watch", "--cursor", self.path("cursor"), "--confirm", stdin=zeros,
                               stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.assertIn(b"without the end of a line", watch.communicate(timeout=PATIENCE)[1])
        self.assertEqual(watch.returncode, NO)


class FilesTest(SuccessesFixture):
    def test_a_lost_directory_needs_its_key(self):
        self.do("a", "backup", self.path("early.db"))
        os.mkdir(self.path("empty"))
        for name in "empty", "missing":
            self.check(self.call(name, "restore", self.path("early.db")), CONFIGURATION, err="put your copy of it back")

    def test_the_store_of_a_crashed_node(self):
        self.do("a", "backup", self.path("early.db"))
        self.do("a", "put", "order", "paid")
        os.symlink("a/store.db", self.path("running.db"))
        self.check(gossip("get", "--backup", self.path("running.db"), "order"), CONFIGURATION, err="running node")
        self.a.end(signal.SIGKILL)
        self.assertGreater(os.path.getsize(self.path("a/store.db-wal")), 0)
        shutil.copytree(self.path("a"), self.path("copy"), ignore=shutil.ignore_patterns("api.sock"))
        os.symlink("copy/store.db", self.path("latest.db"))
        before = {path: path.read_bytes() for path in pathlib.Path(self.path("copy")).iterdir()}
        kept = self.one("a", "restore", self.path("early.db"))["kept"]
        self.assertEqual(gossip("get", "--backup", self.path("a/store.db." + kept), "order").out, b"paid")
        with open(self.path("latest.db"), "rb") as file:
            self.assertEqual(subprocess.run([GOSSIP, "get", "--backup", "-", "order"], stdin=file, capture_output=True,
                                            check=False).stdout, b"paid")
        self.assertIn("store.db-wal", self.call("a", "restore", self.path("latest.db")).err)
        self.assertEqual(self.do("a", "get", "order"), "paid")
        self.assertEqual({path: path.read_bytes() for path in pathlib.Path(self.path("copy")).iterdir()}, before)


class MemoryTest(SuccessesFixture):
    @unittest.skipIf(is_sanitized(), "the sanitizers need their address space")
    def test_a_wait_ends_while_memory_runs_out(self):
        b = self.up("b", join=self.a)
        for _ in range(8):  # Where the memory ends varies.
            self.do("a", "put", "k", "v", "--received-by", "1")
            waiting = Connection(self.path("a"))
            self.addCleanup(waiting.close)
            waiting.request("GET", "/v1/wait?for=received&dot=a:1&by=2&timeout_ms=300")
            self.do("a", "clock")
            late = time.monotonic() + 0.3
            self.do("b", "wait", "in-step")
            self.a.process.send_signal(signal.SIGSTOP)
            for number in range(3):
                self.do("b", "put", f"big{number}", "x" * 60000)
            resource.prlimit(self.a.process.pid, resource.RLIMIT_AS, (1 << 20, -1))
            wait_until(lambda: time.monotonic() > late, "the wait is late")  # pylint: disable=cell-var-from-loop
            self.a.process.send_signal(signal.SIGCONT)
            with contextlib.suppress(ConnectionError):
                waiting.getresponse()
            self.assertNotEqual(self.a.end(signal.SIGKILL)[0], -signal.SIGABRT, self.a.lines)
            self.assertNotIn("Assertion", "".join(self.a.lines))
            self.a = self.start(self.path("a"), "--join", b.address)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
