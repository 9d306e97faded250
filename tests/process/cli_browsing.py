#!/usr/bin/env python3
"""Browsing values, settling many conflicts, and counting.

usage: cli_browsing.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import fcntl
import json
import os
import pty
import select
import signal
import subprocess
import sys
import termios
import unittest

from cli_retention import PATIENTLY, RetentionFixture
from fixture import GOSSIP, NO, OK, PERMISSION, USAGE, environment, gossip, wait_until
from sidecar import FLAGS, READER, SidecarFixture

CONFLICT = 5


class BrowsingFixture(RetentionFixture):
    def setUp(self):
        super().setUp()
        self.a = self.up("a")

    def load(self, name, values):
        self.do(name, "load", "--format", "object", "--encoding", "text", "-", stdin=json.dumps(values).encode())

    def keys(self, *words):
        return self.do("a", "keys", *words).splitlines()

    def values(self, key):
        return [value["data"] for value in json.loads(self.call("a", "get", key, "--json").out)["values"]]

    def conflict(self, key, *values, ttl=()):
        self.do("a", "put", key, "old")
        context = self.one("a", "get", key)["context"]
        for value in values:
            self.do("a", *(["delete", key] if value is None else ["put", key, value, *ttl]), "--context", context)

    def partition(self, at_a, at_b):
        b = self.up("b", join=self.a)
        self.do("b", "wait", "in-step", *PATIENTLY)
        b.end()
        at_a()
        self.a.end()
        b = self.up("b")
        at_b()
        self.a = self.up("a", join=b)
        self.do("a", "wait", "in-step", *PATIENTLY)


class KeysTest(BrowsingFixture):
    def test_levels_patterns_and_pages(self):
        self.load("a", {"app/": "", "app/db/host": "h", "app/db/port": "1\t2", "app/name": "shop", "app0": "", "bär": "b",
                        "gone/x": "", "x" * 255 + "/": ""})
        self.do("a", "delete", "gone/x")
        top = ["app/", "app0", "bär", "x" * 255 + "/"]
        for state in "stored", "pruned", "stopped":
            with self.subTest(state):
                self.assertEqual(self.keys("--delimiter", "/"), top)
                self.assertEqual([self.keys("--delimiter", "/", "--limit", "1", "--after", last) for last in top],
                                 [[name] for name in top[1:]] + [[]])
                self.assertEqual(self.lines("a", "keys", "app/", "--delimiter", "/"),
                                 [{"key": "app/", "count": 1}, {"folder": "app/db/"}, {"key": "app/name", "count": 1}])
                self.assertEqual(self.keys("--delimiter", "db/", "app/d"), ["app/db/host", "app/db/port"])
                self.assertEqual((self.keys("--count"), self.keys("--count", "--delimiter", "/"), self.keys("--count", "no")),
                                 (["7"], ["4"], ["0"]))
                self.assertEqual(self.one("a", "keys", "--count", "--match", "*db*"), {"count": 2})
                self.assertEqual((self.keys("--match", "b?r"), self.keys("--match", "app/n*", "b")), (["bär"], []))
                self.assertEqual(self.keys("--match", "app/*t", "--delimiter", "/"), ["app/"])
                self.assertEqual(self.keys("--values", "app/db/"), ["app/db/host\th", "app/db/port\t1\\t2"])
                self.assertEqual(self.one("a", "keys", "--values", "bär"), self.one("a", "get", "bär"))
            if state == "stored":
                self.prune("a", "--older-than", "0s")
            elif state == "pruned":
                self.a.end()

    def test_hints(self):
        self.do("a", "put", "app/port", "443")
        self.assertIn("--match", self.call("a", "keys", "*port").err)
        self.assertIn("get --history", gossip("history", "pool").err)
        for verb in "log", "watch":
            self.check(self.call("a", verb, "pool"), USAGE, err="--key pool")
        self.check(self.call("a", "get", "app/"), NO, err="keys --values app/")
        for words in ["--delimiter", ""], ["--match", ""], ["--count", "--values"], ["--kind", "other"]:
            self.check(self.call("a", "keys", *words), USAGE)

    def test_kinds_of_conflict(self):
        self.do("a", "put", "plain", "v")
        self.assertEqual(self.one("a", "status")["conflicts"], 0)
        for key, *values in ("a", "1", "2"), ("b", "1", "1"), ("c", None, "1"):
            self.conflict(key, *values)
        for prefix in [], ["a"], []:  # With and without the census.
            self.assertEqual([line["conflict"] for line in self.lines("a", "keys", "--conflicts", *prefix)],
                             ["different"] if prefix else ["different", "equal", "delete"])
        self.assertEqual((self.keys("--conflicts"), self.keys("--kind", "delete")), (["a", "b", "c"], ["c"]))
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        subprocess.run([GOSSIP, "keys", "--dir", self.path("a"), "--conflicts", "b"], stdout=terminal, check=True)
        self.assertEqual(os.read(screen, 100).split(), [b"equal", b"b"])
        self.assertEqual([self.one("a", verb)["conflicts"] for verb in ("status", "top")], [2, 2])
        self.assertIn("4, 2 in conflict", self.do("a", "top", "--once"))
        self.assertIn("gossip_conflicts 2", self.metrics("a"))
        self.do("a", "delete", "a")
        self.assertEqual(([self.one("a", "status")[name] for name in ("keys", "conflicts")], self.keys("--conflicts")),
                         ([3, 1], ["b", "c"]))


class EditTest(BrowsingFixture):
    def edit(self, key, script):
        return gossip("edit", "--dir", self.path("a"), key, env=environment(VISUAL=script, GOSSIP_DIR=self.path("a"), TMPDIR=self.root))

    def test_a_value(self):
        self.check(self.edit("port", 'echo 443 >"$1"'), OK, b"a:1\n")
        self.assertEqual(self.values("port"), ["443"])
        self.check(self.edit("port", 'echo 443 >"$1"'), OK, b"a:1 is unchanged; nothing was written\n")
        self.do("a", "put", "text", "one\n", "--ttl", "1h")
        self.check(self.edit("text", 'echo two >>"$1"'), OK)
        self.assertEqual([(one["data"], one["ttl_ms"]) for one in self.one("a", "get", "text")["values"]], [("one\ntwo\n", 3600000)])
        for script in "true", "false", ': >"$1"':
            self.check(self.edit("port", script), NO, err="nothing was written")

    def test_a_saved_file_outlasts_a_failure(self):
        result = self.edit("k", 'echo my work >"$1"; false')
        with open(result.err.split("stays in ")[1].strip(), encoding="utf-8") as file:
            self.assertEqual((result.code, file.read()), (NO, "my work\n"))

    def test_nothing_is_lost(self):
        self.do("a", "put", "k", "old")
        result = self.edit("k", f'{GOSSIP} put k theirs >/dev/null; echo mine >"$1"')
        self.check(result, CONFLICT, err="beside the other value")
        self.assertEqual(self.values("k"), ["mine", "theirs"])
        self.check(self.edit("k", 'cat "$2" >>"$1"'), OK)
        self.assertEqual(self.values("k"), ["minetheirs"])
        result = self.edit("k", f'{GOSSIP} stop >/dev/null; echo my work >"$1"')
        self.assertTrue(result.code != OK and result.out == b"my work", result)


class ResolveTest(BrowsingFixture):
    def test_a_partition_and_its_undo(self):
        def config(side):
            return {f"config/{number:04}": "same" if number % 4 else side for number in range(2500)} | {"other": side}

        self.partition(lambda: self.load("a", config("a")), lambda: self.load("b", config("b")))
        wait_until(lambda: self.one("a", "status")["conflicts"] == 2501, "they are counted")
        before, clock = self.do("a", "keys", "--values"), self.do("a", "clock")
        plan = self.do("a", "resolve", "--prefix", "config/", "--newest", "--check").splitlines()
        self.assertRegex(plan[0], r"^put +config/0000 .*b.*a.* -> b$")
        self.assertEqual((plan[-1], self.do("a", "clock")), ("2500 keys: 2500 to write, 0 skipped, 0 failed", clock))
        ranges = []
        for how, written, left in ("--equal", 1875, 626), ("--newest", 625, 1):
            answer = self.one("a", "resolve", "--prefix", "config/", how)
            self.assertEqual((answer["written"], self.keys("--conflicts", "--count")), (written, [str(left)]))
            ranges.append(answer["range"])
        self.assertEqual(self.values("config/0000"), ["b"])
        for one in ranges:
            self.assertIn(" 0 skipped, 0 refused", self.do("a", "undo", one, "--yes"))
            self.assertIn(": 0 written", self.do("a", "undo", one, "--yes"))
        self.assertEqual(self.do("a", "keys", "--values"), before)

    def test_a_command(self):
        for key, *values in ("p/a", "1", "2"), ("p/bad", "1", "2"), ("p/late", "1", "2"), ("p/revoked", None, "1"):
            self.conflict(key, *values, ttl=["--ttl", "1h"])
        script = f'case $GOSSIP_KEY in *bad) exit 3;; *late) {GOSSIP} put --dir {self.path("a")} p/late late >&2;; esac; cat "$@"'
        result = self.call("a", "resolve", "--prefix", "p/", "--with", script)
        self.assertEqual((result.code, result.out), (NO, b"4 keys: 1 written, 2 skipped, 1 failed\n"), result)
        self.assertIn("p/bad stays in conflict", result.err)
        self.assertEqual([self.values("p/" + name) for name in ("a", "bad", "late")], [["21"], ["2", "1"], ["late"]])
        self.assertIn("p/late was written meanwhile", result.err)
        self.assertEqual(self.one("a", "get", "p/a")["values"][0]["ttl_ms"], 3600000)
        self.assertEqual(self.keys("--kind", "delete"), ["p/revoked"])

    def test_long_work_shows_a_bar(self):
        for key in "p/a", "p/b":
            self.conflict(key, "1", "2")
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        script = 'test $GOSSIP_KEY = p/a || read -r line <"$GATE"; cat'
        os.mkfifo(self.path("gate"))
        gate = os.open(self.path("gate"), os.O_RDWR)
        self.addCleanup(os.close, gate)
        with subprocess.Popen([GOSSIP, "resolve", "--dir", self.path("a"), "--prefix", "p/", "--with", script],
                              stdout=subprocess.DEVNULL, stderr=theirs, start_new_session=True,
                              env=environment(TERM="xterm", GATE=self.path("gate")),
                              preexec_fn=lambda: fcntl.ioctl(2, termios.TIOCSCTTY, 0)) as process:
            def look():
                nonlocal shown
                shown += os.read(ours, 200) if select.select([ours], [], [], 0)[0] else b""
                return b"1 of 2" in shown  # On a slow machine, "0 of 2" comes first.

            shown = b""
            try:
                wait_until(look, "the bar counts the first key")
            finally:
                os.write(gate, b"go\n")
        self.assertRegex(shown, rb"\rresolve: [^\r]*1 of 2")
        self.assertEqual(process.returncode, OK)

    def test_what_it_leaves_alone(self):
        total = "n/" + self.one("a", "status")["author_id"]
        for key, *values in (total, "117", "16"), ("revoked", None, "rw", "rw"), ("score/" + "0" * 32, "1", "2"):
            self.conflict(key, *values)
        self.assertEqual((self.keys("--kind", "delete"), self.keys("--kind", "equal")), (["revoked"], []))
        self.check(self.call("a", "resolve", "revoked", "--equal"), CONFLICT, err="a delete stands beside")
        self.assertEqual(self.do("a", "resolve", "--prefix", "", "--newest"), "3 keys: 1 written, 2 skipped, 0 failed\n")

    def test_undo_writes_all_values_or_none(self):
        self.conflict("k", "loser", "w" * 2000)
        dot = self.one("a", "resolve", "k", "--with", "echo merged #")["dot"]
        self.a.end()
        self.a = self.up("a", "--payload-max", "1000")
        self.assertNotEqual(self.call("a", "undo", dot, "--yes").code, OK)
        self.assertEqual(self.values("k"), ["merged\n"])
        context = self.one("a", "get", "k")["context"]
        rows = f"k\t1\t\tif-match={context}\nk\t2\t\tbeside={context}\n"
        for status in 200, 412:
            self.assertEqual((self.request("a", "/v1/values?conditions=1", "PUT", rows).status, self.values("k")), (status, ["2", "1"]))
        self.assertEqual(self.request("a", "/v1/values?conditions=1", "PUT", rows.split("\n")[1]).status, 400)

    def test_undo_refuses_too_many_values(self):
        line = {"key": "k", "values": [{"dot": f"x:{number + 1}", "data": str(number)} for number in range(65)]}
        self.do("a", "load", "-", stdin=json.dumps(line).encode() + b"\n")
        self.assertIn("more than 64 values", self.do("a", "undo", self.do("a", "delete", "k").strip()))

    def test_load_drops_no_value_in_silence(self):
        line = {"key": "k", "values": [{"dot": f"x:{number + 1}", "data": str(number)} for number in range(66)]}
        result = self.call("a", "load", "-", stdin=json.dumps(line).encode() + b"\n")
        self.assertEqual(result.code == OK, len(self.values("k")) == 66, result)

    def test_one_key(self):
        self.conflict("k", "1", "2")
        self.check(self.call("a", "resolve", "k", "--equal"), CONFLICT, err="differ")
        for words in ["k"], ["k", "--newest", "--equal"], ["k", "--newest", "--check"], ["k", "--prefix", "k", "--newest"]:
            self.check(self.call("a", "resolve", *words), USAGE)
        self.do("a", "resolve", "k", "--newest")
        self.assertEqual(self.values("k"), ["2"])


class CounterTest(BrowsingFixture):
    def sum(self, key, name="a"):
        return int(self.do(name, "sum", key))

    def test_a_partition_a_crash_a_restore_and_pruning(self):
        self.partition(lambda: self.do("a", "add", "n", "1"), lambda: self.do("b", "add", "n", "20"))
        self.do("a", "backup", self.path("early.db"))
        self.do("a", "add", "n", "300", "--received-by", "1")
        self.a.end(signal.SIGKILL)
        self.a = self.up("a")
        self.do("a", "add", "n", "4000", "--received-by", "1", *PATIENTLY)
        self.a.end()
        self.do("a", "restore", self.path("early.db"))
        self.up("a")
        self.do("a", "add", "n", "50000", "--received-by", "1", *PATIENTLY)
        self.do("a", "wait", "in-step", *PATIENTLY)
        wait_until(lambda: self.prune("a", "--older-than", "0s")[1] == 0, "all is pruned")
        self.do("a", "add", "n/", "-600000", "--received-by", "1")
        self.assertEqual([self.sum("n", name) for name in "ab"], [-545679] * 2)
        self.assertEqual(self.keys("--conflicts"), [])

    def test_once(self):
        for _ in range(2):
            self.assertEqual([self.do("a", "add", "n", amount, "--once", amount) for amount in ("5", "+7")], ["a:1\n", "a:2\n"])
        for words in ["add", "n", "6"], ["add", "m", "5"], ["put", "n", "5"]:
            self.check(self.call("a", *words, "--once", "5"), NO, err="another event")
        self.assertEqual(self.one("a", "sum", "n"), {"key": "n", "sum": 12})

    def test_errors(self):
        for amount in "1.5", "", "1e3", "-", "+-1", str(2**63):
            self.check(self.call("a", "add", "n", amount), USAGE, err="whole number")
        self.check(self.call("a", "add", "n" * 224, "1"), USAGE, err="223")
        self.do("a", "add", "n" * 223, str(-2**63))
        self.do("a", "add", "n", str(2**63 - 1))
        self.check(self.call("a", "add", "n", "1"), NO, err="64 bits")
        self.do("a", "put", "n/deeper/note", "text")
        self.do("a", "put", "n/" + "0" * 32, "1")
        self.check(self.call("a", "sum", "n"), NO, err="64 bits")
        self.do("a", "put", "n/" + "f" * 32, "--", "-2")
        self.assertEqual(self.sum("n"), 2**63 - 2)
        self.do("a", "put", "n/apples", "5")
        self.check(self.call("a", "sum", "n"), NO, err="n/apples is no total")
        self.do("a", "add", "m", "1")
        (total,) = self.keys("m/")
        for values, code in (["1", "1"], CONFLICT), (["many"], NO):
            self.conflict(total, *values)
            self.check(self.call("a", "sum", "m"), code, err=total)
            self.check(self.call("a", "add", "m", "1"), code, err="nothing was added")

    def test_a_limited_member(self):
        self.do("b", "join", self.do("a", "invite", "--writes", "shop/").strip(), "--name", "b")
        self.up("b", join=self.a)
        self.do("b", "add", "shop/sold", "2", "--received-by", "1", *PATIENTLY)
        self.check(self.call("b", "add", "shopping", "2"), PERMISSION)
        self.assertEqual(self.sum("shop/sold"), 2)

    def test_undo_and_a_changed_repeat_are_refused(self):
        self.check(self.call("a", "undo", self.do("a", "add", "n", "5").strip(), "--yes"), CONFLICT)
        self.do("a", "prune", "--older-than", "0s")
        self.do("a", "add", "fresh", "5", "--once", "z")
        self.check(self.call("a", "add", "fresh", "500", "--once", "z"), NO)
        self.assertEqual((self.sum("n"), self.sum("fresh")), (5, 5))

    def test_the_lab(self):
        script = """nodes 3
            expect converged within 10s
            at 11s partition n1 | *
            add n1 "stock" 10
            add n2 n3 "stock" -3 received-by 1
            expect sum n1 "stock" 10
            heal
            expect sum * "stock" %d within %s
            """
        for place in "sim", "local":
            result = gossip("lab", "run", "-", "--strict", "--on", place, stdin=(script % (4, "60s")).encode(), cwd=self.root)
            self.assertEqual(result.code, OK, result)
        result = gossip("lab", "run", "-", stdin=(script % (5, "20s")).encode(), cwd=self.root)
        self.assertTrue(result.code == NO and b'n1 has "4" for "stock"' in result.out, result)


class TokenTest(SidecarFixture):
    def test_prefixes_hold(self):
        self.up()
        self.do("add", "secret/n", "1")
        requests = (("POST", "/v1/add?key=flag/n&amount=2"), ("POST", "/v1/add?key=flag&amount=2"), ("GET", "/v1/sum?key=flag"),
                    ("GET", "/v1/keys?prefix=flag/&values&match=*"), ("POST", "/v1/add?key=secret/n&amount=2"),
                    ("GET", "/v1/sum?key=secret/n"), ("GET", "/v1/keys?delimiter=/"), ("GET", "/v1/keys?match=flag/*&count"))
        self.assertEqual([self.ask(FLAGS, *request)[0] for request in requests], [200] * 4 + [403] * 4)
        self.assertEqual(self.ask(FLAGS, "GET", "/v1/keys?prefix=flag/&match=secret/*")[1], "")
        self.assertEqual(self.ask(READER, *requests[0])[0], 403)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
