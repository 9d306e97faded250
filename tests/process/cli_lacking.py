#!/usr/bin/env python3
"""A node that lacks the values does not answer as if it had them: the table of values.md, by the command.

usage: cli_lacking.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import os
import sqlite3
import subprocess
import sys
import unittest

from cli_retention import PATIENTLY, RetentionFixture
from fixture import GOSSIP, NO, NO_NODE, OK, PERMISSION, TIMED_OUT, USAGE, Connection, environment, wait_until

BRIEFLY = ("--timeout", "50ms")
READS = ["get", "key"], ["get", "key", "--history"], ["keys"], ["view"]


class LackingTest(RetentionFixture):
    def stranded(self):
        """b is new, and a, which has a value, is off."""
        a = self.up("a")
        self.do("a", "put", "key", "value")
        a.end()
        return self.up("b")

    def begin(self, name, verb, *words, **keywords):
        process = subprocess.Popen([GOSSIP, verb, "--dir", self.path(name), *words], env=environment(),
                                   stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, **keywords)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def test_new_node_refuses_and_names_the_ways_out(self):
        b = self.stranded()
        for words in READS:
            self.check(self.call("b", *words, *BRIEFLY), TIMED_OUT, b"", ["never had", "bootstrap", "--partial"])
            self.assertIn("may be missing", self.call("b", *words, "--partial").err)
        for words in (["delete", "key"], ["put", "key", "x", "--if-absent"], ["delete", "--prefix", "k"],
                      ["resolve", "key", "--with", "cat"], ["wait", "caught-up"]):
            self.assertEqual(self.call("b", *words, *BRIEFLY).code, TIMED_OUT, words)
        for words in ["delete", "key"], ["put", "key", "x", "--if-absent"], ["view", "--follow", "--complete"]:
            self.check(self.call("b", *words, *BRIEFLY), TIMED_OUT, err=["bootstrap", "--partial"])
        self.check(self.call("b", "get", "key", "--complete", "--partial"), USAGE, err="only one")
        for words in ["put", "own", "x"], ["publish", "x"], ["log"], ["status"], ["clock"]:
            self.do("b", *words)
        self.assertEqual([self.request("b", target).status for target in ("/readyz", "/metrics")], [503, 200])
        b.end()
        self.check(self.call("b", "get", "own"), NO_NODE, b"", "--partial")
        self.assertEqual(self.do("b", "get", "own", "--partial"), "x")

    def test_waiting_verbs_go_on_when_the_values_come(self):
        b = self.stranded()
        get, watch = self.begin("b", "get", "key"), self.begin("b", "watch", "--after", "now", "--count", "1")
        wait_until(lambda: "gossip_api_watchers 2" in self.metrics("b"), "both wait")
        self.up("a", join=b)
        self.assertEqual(get.stdout.read(), "value")
        wait_until(lambda: self.do("a", "publish", "later") and watch.poll() is not None, "an event")
        self.assertIn("later", watch.stdout.read())

    def test_a_waiting_watch_skips_no_own_event(self):
        b = self.stranded()
        self.do("b", "publish", "earlier")
        watch = self.begin("b", "watch", "--after", "now", "--count", "1")
        with contextlib.closing(Connection(self.path("b"))) as route:
            route.request("GET", "/v1/watch?after=now&count=1")
            wait_until(lambda: "gossip_api_watchers 2" in self.metrics("b"), "both wait")
            self.do("b", "publish", "meanwhile")
            self.up("a", join=b)
            self.do("b", "wait", "caught-up")
            wait_until(lambda: self.do("b", "publish", "later") and watch.poll() is not None, "an event")
            self.assertIn("meanwhile", watch.stdout.read())
            self.assertIn(b"meanwhile", route.getresponse().read())

    def test_restarted_node_stays_readable(self):
        a, b = self.pair()
        a.end()
        b.end()
        self.up("b", "--alone-after", "1m")
        for words in [], BRIEFLY:
            result = self.call("b", "get", "key", *words)
            self.assertEqual((result.code, result.out, "may be missing" in result.err), (OK, b"value", True))
        self.assertEqual(self.call("b", "get", "key", "--complete", *BRIEFLY).code, TIMED_OUT)

    def test_node_that_is_out(self):
        a, b = self.pair()
        self.up("c", join=a)
        self.do("c", "get", "key")
        follower = self.begin("b", "view", "--follow")
        follower.stdout.readline()
        self.do("a", "remove", "b")
        self.do("c", "leave", *PATIENTLY)
        b.wait_line("event=evicted")
        self.assertNotEqual(follower.wait(), OK)
        for name in "bc":
            for words in READS:
                self.check(self.call(name, *words), PERMISSION, b"", "--partial")
            result = self.call(name, "get", "key", "--partial")
            self.assertEqual((result.out, "is out of its cluster" in result.err), (b"value", True))
            self.do(name, "log", "--complete")

    def test_bootstrap(self):
        b = self.stranded()
        self.assertEqual([self.one("b", "bootstrap") for _ in range(2)], [{"bootstrapped": True}, {"bootstrapped": False}])
        self.check(self.call("b", "keys"), OK, b"")
        b.end()
        self.up("b")
        self.check(self.call("b", "wait", "caught-up"), OK)
        self.init("c", cluster=self.path("a/cluster.key"))
        self.do("c", "bootstrap")
        self.check(self.call("c", "keys"), OK, b"")

    def test_only_a_whole_export_gives_the_values(self):
        self.stranded().end()
        self.init("c", cluster=self.path("a/cluster.key"))
        for exporter, *words in ("a", "--author", "a"), ("c",):
            self.do(exporter, "export", self.path("part-" + exporter), *words)
            self.do("b", "import", self.path("part-" + exporter))
            self.assertEqual(self.call("b", "get", "key").code, NO_NODE)
        self.do("a", "export", self.path("whole"))
        self.do("b", "import", self.path("whole"))
        self.up("b")
        self.check(self.call("b", "get", "key"), OK, b"value")

    def test_founder_is_complete_whatever_it_joins(self):
        for _ in range(2):
            a = self.up("a", "--alone-after", "1m", "--restorable=start", "--join", "127.0.0.1:9")
            self.check(self.call("a", "keys", "--complete", "--timeout", "0"), OK, b"")
            a.end()

    def test_recover_keeps_what_the_node_is(self):
        self.stranded().end()
        os.rename(self.path("a/cluster.key"), self.path("cluster.key"))
        for name in "ab":
            self.do(name, "recover", "--force")
        self.up("a", "--join", "127.0.0.1:9", "--alone-after", "1ms")
        self.assertEqual(self.do("a", "get", "key"), "value")
        self.assertEqual(self.call("b", "get", "key").code, NO_NODE)

    def test_a_joiner_whose_store_does_not_say_so(self):
        """As after 0.13.0, or after the loss of the store."""
        a = self.up("a")
        self.do("a", "put", "key", "value")
        self.do("invited", "join", self.do("a", "invite").strip(), "--name", "invited")
        self.init("keyed", cluster=self.path("a/cluster.key"))
        for name in "invited", "keyed":
            with contextlib.closing(sqlite3.connect(self.path(name + "/store.db"))) as store, store:
                self.assertEqual(store.execute("DELETE FROM meta WHERE name = 'joiner'").rowcount, 1)
            self.do(name, "backup", self.path(name + ".db"))
            self.assertEqual(self.call(name, "get", "key").code, NO_NODE)
        self.up("keyed", join=a)
        self.assertEqual(self.do("keyed", "get", "key"), "value")
        self.end_all()
        self.do("keyed", "restore", self.path("keyed.db"))
        for _ in range(2):
            node = self.up("keyed", "--alone-after", "1ms")
            self.do("keyed", "put", "own", "x")
            self.assertEqual(self.call("keyed", "get", "key", *BRIEFLY).code, TIMED_OUT)
            node.end()

    def test_a_full_store_deletes_a_prefix_at_once(self):
        a, b = self.pair()
        self.do("a", "load", "--no-header", "-", stdin="".join(f"big/{i},{'x' * 60000}\n" for i in range(100)).encode())
        self.do("b", "wait", "in-step", *PATIENTLY)
        b.end()
        self.do("a", "load", "--no-header", "-", stdin="".join(f"later/{i},{'x' * 800}\n" for i in range(200)).encode())
        b = self.up("b", "--store-max", "4MiB", "--alone-after", "1ms", join=a)
        wait_until(lambda: "alive" in self.do("b", "peers"), "b hears a")
        self.assertNotEqual(self.call("b", "wait", "caught-up", "--timeout", "1s").code, OK)
        self.do("b", "delete", "--prefix", "big/9", "--timeout", "5s")
        self.assertEqual(self.do("b", "keys", "big/9"), "")

    def test_load_at_a_new_node(self):
        """A row replaces the load's own earlier ones, and after a pause also what has come by then."""
        a = self.up("a", "--payload-max", "1MB")
        self.do("a", "put", "key", "value")
        a.end()
        b = self.up("b", "--payload-max", "1MB", "--alone-after", "1ms")
        load = self.begin("b", "load", "--no-header", "--take-last", "-", stdin=subprocess.PIPE)
        print(*(f"large,{letter * 700000}" for letter in "ab"), "mark,x", sep="\n", file=load.stdin, flush=True)
        wait_until(lambda: self.call("b", "get", "mark", "--partial").code == OK, "the first rows")
        self.up("a", "--payload-max", "1MB", join=b)
        self.assertEqual(self.do("b", "get", "key"), "value")
        load.communicate("key,new\n")
        self.assertEqual((load.returncode, self.do("b", "keys", "--conflicts"), self.do("b", "get", "key")), (OK, "", "new"))

    def test_restore_brings_no_leaver_back(self):
        a = self.up("a")
        self.do("a", "backup", self.path("early.db"))
        self.up("b", join=a)
        self.do("b", "leave", *PATIENTLY)
        self.end_all()
        self.do("a", "restore", self.path("early.db"))
        self.up("a")
        self.assertEqual(list(self.states("a")), ["a"])

    def test_restore_keeps_the_members(self):
        a = self.up("a")
        self.do("a", "backup", self.path("early.db"))
        for name in "bc":
            self.up(name, join=a)
            self.do(name, "put", name, "x", "--received-by", "1", *PATIENTLY)
        self.do("a", "remove", "c")
        address = self.nodes[1].address
        self.end_all()
        self.do("a", "restore", self.path("early.db"))
        self.do("a", "verify")
        self.up("a")
        self.assertEqual(self.states("a")["c"], "evicted")
        self.assertEqual(self.call("a", "wait", "caught-up", *BRIEFLY).code, TIMED_OUT)
        self.assertEqual(self.call("a", "get", "b").code, NO)
        self.assertIn(address, self.do("a", "peers"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
