#!/usr/bin/env python3
"""Taking mistakes back: `undo`, `get --history`, and reading a backup.

usage: cli_undo.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import pty
import random
import shlex
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import (DAMAGED, GOSSIP, NO, OK, PATIENCE, PERMISSION, TIMED_OUT, USAGE, environment, gossip, is_sanitized,
                     wait_until)
from members import MembersFixture

CONFLICT = 5


class UndoTest(MembersFixture):
    def load(self, name, values):
        """Returns the range."""
        rows = "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in values.items())
        return json.loads(self.do(name, "load", "--json", "-", stdin=rows.encode()))["range"]

    def held(self, name):
        rows = (line.split("\t") for line in self.do(name, "view").splitlines())
        return {row[1]: " ".join(row[2:]) for row in rows if row[0] in ("put", "conflict")}

    def follow(self, name, leader):
        clock = self.lines(leader, "clock")[0]["clock"].items()
        wait_until(lambda: self.lines(name, "clock")[0]["clock"].items() >= clock, name + " has all events")

    def prune(self, name, keep):
        wait_until(lambda: self.lines(name, "prune", "--keep", str(keep))[0]["kept"] <= keep, name + " has pruned")

    def spread(self, leader, names="abc"):
        for name in names:
            self.follow(name, leader)

    def test_mistakes_are_undone_from_the_newest_to_the_oldest(self):
        """Each seed has keys of its own. Few values are drawn, so mistakes often repeat each other."""
        self.add("b")
        self.add("c")
        for seed in range(int(os.environ.get("GOSSIP_TEST_SEEDS", 8))):
            lots, prefix = random.Random(seed), f"{seed}/"
            keys = [f"{prefix}{group}/{number}" for group in "xy" for number in range(8)]
            self.load("a", {key: lots.choice("12") for key in lots.sample(keys, 12)})
            self.spread("a")
            mistakes = []
            for _ in range(lots.randint(2, 5)):
                name = lots.choice("abc")
                before = self.held(name)
                if lots.random() < 0.3:
                    events = (self.lines(name, "delete", "--prefix", prefix + lots.choice("xy")) or [{}])[-1].get("range")
                else:
                    events = self.load(name, {key: lots.choice("123") for key in lots.sample(keys, 10)})
                mistakes += [(events, before)] * bool(events)
                self.spread(name)
            for events, before in reversed(mistakes):
                name = lots.choice("abc")
                self.do(name, "undo", "--yes", events)
                self.assertEqual(self.held(name), before, f"seed {seed}")
                self.spread(name)

    def test_the_same_bytes_are_named_and_other_bytes_stay(self):
        self.load("a", {"pen": "2.50", "lamp": "19"})
        wrong = self.load("a", {"pen": "250", "lamp": "1900"})
        self.load("a", {"pen": "250", "lamp": "21"})
        self.assertEqual([line.get("same_as") for line in self.lines("a", "undo", wrong)], ["a:5", None, None])
        self.assertIn("a:5 did the same later", self.do("a", "undo", wrong, "--yes"))
        self.assertEqual(self.held("a"), {"pen": "2.50", "lamp": "21"})

    def test_concurrent_mistakes_need_a_person(self):
        self.add("b")
        self.load("a", {"p/same": "good", "p/other": "good", "d/both": "good"})
        self.follow("b", "a")
        ranges = []
        self.down("b")
        for name, other in ("a", "1"), ("b", "2"):
            if name == "b":
                self.down("a")
                self.up("b", "--alone-after", "100ms")
            ranges += [self.load(name, {"p/same": "bad", "p/other": other}), self.do(name, "delete", "d/both")]
        self.up("a")
        self.do("a", "wait", "clock", self.do("b", "clock", "--token"))
        for events in ranges:
            self.check(self.call("a", "undo", "--yes", events), CONFLICT, err="not undone")

    def test_one_old_version(self):
        old = bytes(range(256)) + b"\n"
        self.do("a", "put", "k", "-", stdin=old)
        self.do("a", "delete", "k")
        self.do("a", "put", "k", "")
        self.do("a", "put", "other", "x")
        self.check(self.call("a", "get", "--event", "a:1", "k"), OK, out=old)
        self.check(self.call("a", "get", "--event", "a:3", "k"), OK, out=b"")
        self.check(self.call("a", "get", "--event", "a:2", "k"), NO, out=b"", err="is a delete")
        self.check(self.call("a", "get", "--event", "a:4", "k"), NO, out=b"", err="no stored write")
        self.check(self.call("a", "get", "--event", "a:1", "--history", "k"), USAGE)

    def test_a_signal_leaves_no_copy_of_a_backup(self):
        self.load("a", {f"k{i}": "v" * 1000 for i in range(1000)})
        self.do("a", "backup", self.path("old.db"))
        os.mkdir(self.path("tmp"))
        env = environment(TMPDIR=self.path("tmp"))
        with subprocess.Popen([GOSSIP, "view", "--backup", self.path("old.db")], stdout=subprocess.PIPE, env=env) as view:
            view.stdout.read(1)
            view.terminate()
            view.wait()
        self.assertEqual((view.returncode, os.listdir(self.path("tmp"))), (-signal.SIGTERM, []))
        with subprocess.Popen([GOSSIP, "get", "--backup", "-", "k"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              env=env, bufsize=0) as get:
            get.stdin.write(bytes(4096))  # The input has no end, so only its start can refuse it.
            self.assertEqual(get.wait(PATIENCE), DAMAGED)

    def test_a_wrong_price_list_on_nodes_that_prune(self):
        count = 2000 if is_sanitized() else 10000
        prices = {f"price/{i}": f"{i}.50" for i in range(count)}
        self.add("b")
        self.add("c")
        self.load("a", prices)
        wrong = self.load("a", {f"price/{i}": f"{i}50" for i in range(count + 100)})
        for name in "abc":
            self.follow(name, "a")
            self.prune(name, count + 100)
        self.do("b", "put", "price/7", "corrected")
        self.follow("c", "b")
        with subprocess.Popen([GOSSIP, "undo", "--dir", self.path("c"), wrong, "--yes"], stdout=subprocess.DEVNULL) as first:
            wait_until(lambda: "c" in self.lines("c", "clock")[0]["clock"], "the first undo writes")
            first.kill()
        self.do("c", "publish", "comes after the last batch of the killed one")
        self.do("c", "undo", wrong, "--yes")
        self.assertEqual(self.lines("c", "undo", wrong, "--yes")[0]["skipped"], count + 100)
        self.assertEqual(self.lines("c", "clock")[0]["clock"]["c"], count + 100)
        for name in "abc":
            self.follow(name, "c")
            self.assertTrue(self.held(name) == {**prices, "price/7": "corrected"}, name)

    def test_each_verdict(self):
        none = json.loads(self.call("a", "get", "--json", "k").out)["context"]
        self.load("a", dict.fromkeys(["put", "replaced", "conflict", "changed"], "\x1b[2J") | {"same": "wrong"})
        self.do("a", "put", "--context", none, "conflict", "other")
        self.do("a", "put", "--ttl", "1h", "ttl", "old")
        wrong = self.load("a", dict.fromkeys(["put", "delete", "replaced", "same", "conflict", "changed", "ttl"], "wrong"))
        self.do("a", "put", "replaced", "later")
        self.do("a", "put", "--context", none, "changed", "beside")
        before = self.held("a")
        *steps, summary = self.lines("a", "undo", wrong)
        self.assertEqual([step.get("reason", step["action"]) for step in steps],
                         [step["key"].replace("conflict", "put") for step in steps])
        self.assertEqual(summary, {"keys": 7, "planned": 3, "written": 0, "skipped": 2, "refused": 2})
        self.assertRegex(self.do("a", "undo", wrong, "--key", "p"), r"^put +put +wrong -> \\x1b\[2J \(a:1\)\n1 key")
        self.assertEqual(self.held("a"), before)
        result = self.call("a", "undo", wrong, "--yes")
        self.check(result, CONFLICT)
        self.assertRegex(result.out, rb"^refuse +changed .*\nrefuse +ttl .*\n7 keys: 3 written")
        self.assertEqual([value["data"] for value in json.loads(self.call("a", "get", "--json", "conflict").out)["values"]],
                         ["other", "\x1b[2J"])
        self.do("a", "put", "conflict", "wrong")
        del before["delete"]
        self.assertEqual(self.held("a"), before | {"put": "\\x1b[2J"})

    def test_a_wrong_ttl_is_taken_back(self):
        self.do("a", "put", "k", "v")
        self.do("a", "undo", "--yes", self.do("a", "put", "--ttl", "1h", "k", "v"))
        self.assertNotIn("ttl_ms", self.lines("a", "get", "k")[0]["values"][0])

    def test_ranges_that_are_refused(self):
        self.add("b")
        self.do("b", "put", "--received-by", "1", "k", "v")
        self.load("a", {"x": "1", "y": "2"})
        self.prune("a", 1)
        for bad in "a", "a:2..", "a:2..a:1", "b:1..a:2", "a:0", "a:1..a:2..a:3":
            self.check(self.call("a", "undo", "--yes", bad), USAGE, b"")
        self.check(self.call("a", "undo", "--yes", "a:2..a:3"), NO, b"", "not here")
        self.check(self.call("a", "undo", "--yes", "a:1..a:2"), NO, b"", ["pruned", "--backup"])

    def test_a_terminal_is_told_how_to_undo(self):
        values = {"p/1": "1", "p/2": "2"}
        self.load("a", values)
        for words, code in ((["load", "-"], OK), (["delete", "--prefix", "p/"], OK),
                            (["delete", "--all", "--received-by", "1", "--timeout", "1ms"], TIMED_OUT)):
            ours, theirs = pty.openpty()
            with open(ours, encoding="utf-8") as terminal:
                done = subprocess.run([GOSSIP, *words, "--json", "--dir", self.path("a")], input=b"key,value\np/1,9\n",
                                      stdout=subprocess.PIPE, stderr=theirs, timeout=PATIENCE, check=False)
                os.close(theirs)
                command = shlex.split(next(line for line in terminal if "undo" in line).partition("back: gossip")[2])
            self.assertEqual((done.returncode, json.loads(done.stdout.splitlines()[-1])["range"]), (code, command[-1]))
            self.assertNotEqual(self.held("a"), values)
            self.check(gossip(*command, "--yes"), OK)
            self.assertEqual(self.held("a"), values)

    def test_nobody_gains_a_right(self):
        os.mkdir(self.path("r"))
        self.down("a")
        self.up("a", "--readers", self.path("r"))
        self.add("shop", "--writes", "s/")
        values = {"price": "1", "s/a": "2", "s/b": "3"}
        wrong = self.load("a", values)
        self.follow("shop", "a")
        for name in "r", "shop":
            self.assertIn("3 to write", self.do(name, "undo", wrong))
            self.assertEqual(self.call(name, "undo", wrong, "--yes").code, PERMISSION)
            self.assertEqual(self.call(name, "delete", "--all").code, PERMISSION)
            self.assertEqual(self.held(name), values)
        self.do("shop", "undo", wrong, "--yes", "--key", "s/")
        self.assertEqual(self.held("shop"), {"price": "1"})

    def test_history_and_backup_have_the_value_below_the_floor(self):
        backup = self.path("monday.db")
        self.load("a", {"k": "old\x07", "k2": "other"})
        self.prune("a", 1)
        self.do("a", "backup", backup)
        saved = Path(backup).read_bytes()
        self.do("a", "delete", "k")
        self.do("a", "put", "k", "new")
        running = self.call("a", "get", "--history", "k")
        self.assertEqual([line.split(None, 1)[1] for line in running.out.decode().splitlines()],
                         ["a:4  present   put new", "a:3  replaced  delete", "a:1  replaced  put old\\x07"])
        self.assertIn("older versions may be missing", running.err)
        self.assertEqual(self.call("a", "get", "--history", "none").code, NO)
        self.down("a")
        self.assertEqual(self.call("a", "get", "--history", "k").out, running.out)
        self.check(gossip("get", "--backup", backup, "k"), OK, b"old\x07")
        self.check(gossip("get", "--backup", backup, "none"), NO, b"", "in this backup")
        self.assertIn(b"a:1  present", gossip("get", "--backup", backup, "--history", "k").out)
        self.assertIn(b"put\tk2\tother\n", gossip("view", "--backup", "-", stdin=saved).out)
        self.check(gossip("view", "--backup", backup, "--follow"), USAGE)
        self.check(gossip("view", "--backup", self.key), DAMAGED, b"", "as a backup")
        self.assertEqual(Path(backup).read_bytes(), saved)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
