#!/usr/bin/env python3
"""Values by key, with real processes: put, get, delete, keys, resolve, and their requests.

usage: cli_values.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import base64
import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import (CONFIGURATION, GOSSIP, NO, NO_NODE, OK, PATIENCE, TIMED_OUT, USAGE, CommandFixture,
                     Connection, environment, gossip)
from cli_colour import on_terminal
from cli_watch import token_of_many

CONFLICT = 5
BYTES = b"\xef\xbb\xbf" + bytes(range(256)) + b"\r\n"
ODD_KEYS = ["a b+c&key=d#e%41?", "-x", "it's $(touch hit) `touch hit` \\", "line\n'\x1b[2J\u202e",
            "../\u00e4\U0001f600", "k" * 256]


class ValuesTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.first = self.init("n1", self.path("n 1"))
        self.node = self.run_node(self.first)
        self.temporary = self.path("t m p")
        os.mkdir(self.temporary)

    def run_node(self, directory, *options):
        return self.start(directory, "--alone-after", "1ms", "--period", "50", *options)

    def second(self):
        return self.init("n2", cluster=os.path.join(self.first, "cluster.key"))

    def call(self, *words, at=None, stdin=b"", **variables):
        return gossip(*words, stdin=stdin, cwd=self.root, env=environment(
            GOSSIP_DIR=at or self.first, TMPDIR=self.temporary, **variables))

    def do(self, *words, **keywords):
        result = self.call(*words, **keywords)
        self.assertEqual(result.code, OK, result)
        return result.out

    def lines(self, *words, at=None):
        return [json.loads(line) for line in self.do(*words, "--json", at=at).splitlines()]

    def read(self, key, at=None):
        result = self.call("get", "--json", "--", key, at=at)
        answer = json.loads(result.out)
        self.check(result, {0: NO, 1: OK}.get(answer["count"], CONFLICT))
        return answer

    def values(self, key, at=None):
        return [value["data"] for value in self.read(key, at)["values"]]

    def conflict(self, key, *values):
        context = self.read(key)["context"]
        for value in values:
            self.do("put", "--context", context, "--", key, value)
        return context

    def token(self, at=None):
        return self.do("clock", "--token", at=at).decode().strip()

    def in_step(self, second):
        self.do("wait", "clock", self.token(second))
        self.do("wait", "clock", self.token(), at=second)

    def http(self, method, target, body=None, **headers):
        with contextlib.closing(Connection(self.first)) as connection:
            connection.request(method, "/v1/" + target, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers

    def background(self, *words):
        process = subprocess.Popen([GOSSIP, *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   env=environment(GOSSIP_DIR=self.first, TMPDIR=self.temporary))
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_bytes(self):
        Path(self.path("file")).write_bytes(BYTES)
        self.check(self.call("put", "file", "--file", "file"), OK, out=b"n1:1\n")
        self.check(self.call("get", "file"), OK, out=BYTES)
        self.assertEqual(base64.b64decode(self.read("file")["values"][0]["data_base64"]), BYTES)
        for value in b"", b"a\0b", b"x" * 65536, BYTES:
            self.do("put", "k", "-" if value else "", stdin=value)
            self.check(self.call("get", "k"), OK, out=value)
            self.assertEqual(self.http("GET", "value?key=k", Accept="text/plain")[:2], (200, value))
        self.check(self.call("put", "k", "-", stdin=bytes(65537)), NO, err="larger than 65536")
        shown, code = on_terminal("get", "--dir", self.first, "k")
        self.assertEqual(code, OK)
        self.assertIn(b"\\x1a\\x1b\\x1c", shown)
        self.do("delete", "k")
        self.check(self.call("get", "k"), NO, out=b"", err="k has no value")

    def test_odd_keys(self):
        """The command that get suggests can be pasted into a shell."""
        for key in ODD_KEYS:
            self.conflict(key, "a", "b\n\x1b")
            result = self.call("get", "--", key)
            self.assertEqual(result.code, CONFLICT)
            self.assertRegex(result.out, rb"\A\S+  n1:\d+ +b\\n\\x1b\n\S+  n1:\d+ +a\n\Z")
            self.assertNotIn("\x1b", result.err)
            _, put, _ = result.err.splitlines()
            subprocess.run(["bash", "-c", put.replace("gossip", shlex.quote(GOSSIP), 1)],
                           cwd=self.root, check=True, capture_output=True, timeout=PATIENCE)
            self.assertEqual(self.values(key), ["VALUE"])
        self.assertFalse(os.path.exists(self.path("hit")))
        self.assertEqual([line["key"] for line in self.lines("keys")], sorted(ODD_KEYS))
        self.assertEqual(self.do("keys").count(b"\n"), len(ODD_KEYS))
        self.assertNotIn(b"\x1b", self.do("keys") + self.do("log"))

    def test_two_nodes(self):
        second = self.second()
        other = self.run_node(second)
        self.do("put", "cart", "pen\n")
        self.do("put", "cart", "lamp\n", at=second)
        self.do("put", "kept", "yes")
        self.do("bootstrap", at=second)
        self.do("delete", "kept", at=second)
        other.end()
        self.run_node(second, "--join", self.node.address)
        self.in_step(second)
        self.assertEqual(self.read("cart"), self.read("cart", second))
        self.assertEqual(self.values("cart"), ["lamp\n", "pen\n"])
        self.assertEqual(self.values("kept", second), ["yes"])
        self.check(self.call("get", "--newest", "cart"), OK, out=b"lamp\n")
        self.do("resolve", "cart", "--with", "sort -r", at=second)
        self.in_step(second)
        self.assertEqual(self.values("cart"), ["pen\nlamp\n"])

    def test_restart_between_read_and_write(self):
        self.do("put", "k", "old")
        context = self.conflict("k", "ann")
        self.node.end(signal.SIGKILL)
        self.run_node(self.first)
        self.do("put", "--context", context, "k", "bob")
        self.do("delete", "--context", context, "k")
        self.assertEqual(self.values("k"), ["bob", "ann"])

    def test_not_here_yet(self):
        second = self.second()
        other = self.run_node(second)
        self.do("put", "k", "old", at=second)
        self.do("bootstrap", at=second)
        other.end()
        put = ["put", "k", "new", "--context", self.read("k", second)["context"]]
        seen = ["publish", "--timeout", "0", "--seen", self.token(second)]
        self.check(self.call(*put, "--timeout", "100ms"), TIMED_OUT, err="not here yet; nothing")
        self.check(self.call(*seen, "x"), TIMED_OUT, err="not here yet")
        self.check(self.call(*seen, "--lines", stdin=b"x\n"), TIMED_OUT, err="does not cover")
        process = self.background(*put, "--timeout", "1m")
        self.assertIn(b"not here yet; this waits up to 60 s", process.stderr.readline())
        self.run_node(second, "--join", self.node.address)
        self.assertEqual((process.wait(PATIENCE), process.stdout.read()), (OK, b"n1:1\n"))
        self.assertEqual(self.values("k"), ["new"])

    def test_seen(self):
        second = self.second()
        self.run_node(second, "--join", self.node.address)
        self.do("put", "k", "shown", at=second)
        self.do("watch", "--count", "1", "--cursor", "cursor")
        cursor = self.token()
        self.do("put", "k", "not shown", at=second)
        self.in_step(second)
        long = cursor + "\n" * 70000
        for seen in cursor, "@cursor", long:
            self.do("publish", "--seen", seen, "x")
            self.do("publish", "--seen", seen, "--lines", stdin=b"x\n" * 70)
        self.do("put", "--seen", cursor, "k", "x")
        self.assertEqual([(event["clock"]["n2"], event["data"])
                          for event in self.lines("log", "--author", "n1")], [(1, "x")] * 214)
        self.assertEqual(self.values("k"), ["x", "not shown"])
        self.do("put", "--seen", long, "--context", self.read("k")["context"] + " " * 70000, "k", "y")
        self.assertEqual(self.values("k"), ["y"])
        Path(self.path("many")).write_text(token_of_many(cursor, 20000), encoding="ascii")
        self.check(self.call("publish", "--timeout", "0", "--seen", "@many", "x"), TIMED_OUT,
                   err="not here yet")

    def test_stale(self):
        context = self.read("k")["context"]
        for _ in range(65):
            self.http("PUT", "value?key=k", "other")
        self.check(self.call("put", "--context", context, "k", "mine"), NO, err="read it again")
        self.assertEqual(self.values("k"), ["other"])

    def test_once(self):
        self.do("put", "--once", "1", "k", "")
        self.do("delete", "--once", "2", "k")
        self.do("put", "k", "later")
        self.check(self.call("put", "--once", "1", "k", ""), OK, out=b"n1:1\n")
        self.check(self.call("delete", "--once", "2", "k"), OK, out=b"n1:2\n")
        for words in ["put", "k", "b"], ["put", "other", ""], ["delete", "k"]:
            self.check(self.call(*words, "--once", "1"), NO, err="another event, n1:1")
        self.assertEqual(self.values("k"), ["later"])

    def test_keys_log_and_watch(self):
        self.do("publish", "a/plain")
        for key in "a/3", "b", "a/1", "a/2", "a":
            self.do("put", key, "-", stdin=b"v\0")
        self.do("delete", "a/2")
        self.conflict("a/4", "x", "y")
        self.assertEqual([(event["key"], event.get("deleted"), event["data"])
                          for event in self.lines("watch", "--key", "a/2", "--count", "2")],
                         [("a/2", None, "v\0"), ("a/2", True, None)])
        self.assertEqual(self.lines("watch", "--key", "", "--count", "1")[0]["dot"], "n1:2")
        for text in self.do("log"), self.do("watch", "--count", "7"):
            self.assertRegex(text, rb"  <put a> v\\x00\n.*  <delete a/2>\n")
        for _ in "running", "stopped":
            self.assertEqual(self.do("keys"), b"a\na/1\na/3\na/4\nb\n")
            self.assertEqual(self.do("keys", "a/", "--limit", "2"), b"a/1\na/3\n")
            self.assertEqual(self.do("keys", "a/", "--limit", "2", "--after", "a/3"), b"a/4\n")
            self.assertEqual(self.do("keys", "c"), b"")
            self.assertEqual(self.lines("keys", "--conflicts"), [{"key": "a/4", "count": 2, "conflict": "different"}])
            self.node.end()

    def test_copies_keep_values(self):
        self.conflict("k", "a", "b")
        self.do("put", "gone", "x")
        self.do("delete", "gone")
        expected = self.read("k"), b"k\n"
        second = self.second()
        self.do("backup", "copy.db")
        self.do("export", "archive")
        self.node.end()
        self.do("import", "archive", at=second)
        self.assertEqual((self.read("k", second), self.do("keys", at=second)), expected)
        self.do("recover", "--force")
        self.assertEqual((self.read("k"), self.do("keys")), expected)
        for name in "store.db", "store.db-wal", "store.db-shm":
            Path(self.first, name).unlink(missing_ok=True)
        shutil.copy(self.path("copy.db"), os.path.join(self.first, "store.db"))
        self.run_node(self.first)
        self.assertEqual((self.read("k"), self.do("keys")), expected)
        self.do("put", "--context", expected[0]["context"], "k", "c")
        self.assertEqual(self.values("k"), ["c"])

    def test_resolve(self):
        for words, merged in (
                (["--with", "cat;\n"], "ba"),
                (["--with", "sed -i s/b/c/"], "c"),
                (["--with", 'f() { echo $GOSSIP_KEY $(stat -c %a "${1%/*}" "$@"); }; f'],
                 "k 700 600 600\n"),
                (["--edit"], "typed"),
                (["--with", "tee"], "typed"),
                (["--edit", "--with", "touch"], "b")):
            self.conflict("k", "a", "b")
            self.do("resolve", "k", *words, stdin=b"typed", VISUAL="tee")
            self.assertEqual(self.values("k"), [merged])
        self.assertTrue(self.lines("resolve", "k", "--with", "false")[0]["unchanged"])
        self.conflict("k", "a", "b")
        self.do("resolve", "k", "--with", '"$G" put k meanwhile >/dev/null; cat', G=GOSSIP)
        self.assertEqual(self.values("k"), ["ba", "meanwhile"])
        self.assertEqual(os.listdir(self.temporary), [])

    def test_resolve_keeps_a_ttl(self):
        for key, ttls, merged in ("both", ("2h", "1h"), 7200000), ("one", ("1h", None), None):
            context = self.read(key)["context"]
            for ttl in ttls:
                self.do("put", "--context", context, *(["--ttl", ttl] if ttl else []), key, "v")
            self.do("resolve", key, "--with", "cat")
            self.assertEqual([value.get("ttl_ms") for value in self.read(key)["values"]], [merged])

    def test_resolve_three_way(self):
        """The ancestor is what all writers had read, not the last value in all their clocks."""
        self.do("put", "k", "older")
        self.do("put", "k", "a\n-\nb\n-\nc\n")
        context = self.conflict("k", "A\n-\nb\n-\nc\n")
        self.do("put", "k", "A\nA\n-\nb\n-\nc\n")
        for value in "a\n-\nB\n-\nc\n", "a\n-\nb\n-\nC\n":
            self.do("put", "--context", context, "k", value)
        self.do("resolve", "k", "--with", "diff3")
        self.assertEqual(self.values("k"), ["A\nA\n-\nB\n-\nC\n"])
        self.conflict("new", "a", "b")
        self.do("resolve", "new", "--base", "--with", "paste -d,")
        self.assertEqual(self.values("new"), ["b,,a\n"])

    def test_resolve_fails(self):
        self.conflict("k", "a", "b")
        for words, why in ((["echo half; false"], "exit code 1"), (["true"], "neither printed"),
                           (["echo x; touch"], "both printed"), (["true", "--edit"], "not saved"),
                           (["head -c 1000001 /dev/zero; :"], "larger than")):
            self.check(self.call("resolve", "k", "--with", *words), NO, out=b"", err=why)
        self.check(self.call("resolve", "none", "--with", "cat"), NO, err="has no value")
        process = self.background("resolve", "k", "--with", "echo runs >&2; exec tail -f")
        self.assertEqual(process.stderr.readline(), b"runs\n")
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), NO)
        result = self.call("resolve", "k", "--edit", "--with", 'exec >/dev/null; "$G" stop; tee',
                           stdin=b"my work", G=GOSSIP)
        self.assertEqual((result.code, result.out), (NO_NODE, b"my work"))
        self.assertEqual(self.values("k"), ["b", "a"])
        self.assertEqual(os.listdir(self.temporary), [])

    def test_refusals(self):
        self.do("put", "k", "v")
        context = self.read("k")["context"]
        foreign = self.read("k", self.init("stranger"))["context"]
        put = ["put", "k", "w"]
        for words, why in (
                (["put", "k"], "missing"), ([*put, "--file", "f"], "too many"),
                (["get", ""], "empty"), (["delete", b"\xff"], "not UTF-8"),
                (["get", "k" * 257], "has 257"), (["watch", "--key", "k" * 257], "has 257"),
                (["keys", "--limit", "0"], "--limit"), (["get", "k", "--timeout", "x"], ": --timeout"),
                (["key", "k"], "gossip keys"), (["resolve", "k", "--with", " "], "how to merge"),
                ([*put, "--once", ""], "--once"), ([*put, "--context", ""], "the context"),
                ([*put, "--context", "@/dev/null"], "the context"),
                ([*put, "--context", context[:-2]], "cut short"),
                ([*put, "--context", foreign], "another cluster"),
                ([*put, "--seen", context], "the cursor"),
                (["put", "other", "w", "--context", context], "another key")):
            self.check(self.call(*words), USAGE, out=b"", err=why)
        self.check(self.call("put", "k", "--file", "none"), CONFIGURATION, err="cannot open none")
        for method, target, body in (
                ("GET", "value", None), ("PUT", "value?key=%ff", "v"), ("PUT", "value?key=k%00", "v"),
                ("DELETE", "value?key=k", "v"), ("PUT", "value?key=k&lines=1", "v"),
                ("PUT", "value?key=k&context", "v"), ("PUT", "value?key=k&once", "v"),
                ("PUT", "value?key=k&seen_size=2", "v"), ("POST", "events?context=" + context, "v"),
                ("GET", "keys?limit=-1", None), ("GET", "keys?after=" + "k" * 257, None)):
            self.assertEqual(self.http(method, target, body)[0], 400, target)
        self.assertEqual(self.http("PUT", "value?key=k&seen_size=2", bytes(2 << 20))[0], 413)
        self.assertEqual(self.http("POST", "value?key=k")[2]["Allow"], "GET, PUT, DELETE")
        self.assertEqual(self.do("clock"), b"{n1:1}\n")
        self.conflict("k", "a", "b")
        for key, status, code in ("none", 404, "1"), ("k", 409, "5"):
            self.assertEqual(self.http("GET", "value?key=" + key, Accept="text/plain")[0], status)
            self.assertEqual(self.http("GET", "value?key=" + key)[2]["Gossip-Exit"], code)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
