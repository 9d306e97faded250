#!/usr/bin/env python3
"""Who has what, leaving, pruning and floors, with real processes.

usage: cli_retention.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import http.client
import json
import os
import signal
import subprocess
import sys
import unittest

from fixture import (GOSSIP, NO, NO_NODE, OK, PATIENCE, TIMED_OUT, USAGE, CommandFixture, Connection,
                     environment, gossip, wait_until)

ALL = ("--older-than", "0s")
PATIENTLY = ("--timeout", "50s")
AT_ONCE = ("--timeout", "0")


class RetentionFixture(CommandFixture):
    def up(self, name, *options, join=None):
        """Starts a node, and makes it first if it is new."""
        if not os.path.exists(self.path(name)):
            self.init(name, cluster=None if name == "a" else self.path("a/cluster.key"))
        return self.start(self.path(name), "--period", "50", "--alone-after", "1ms", *options,
                          *(["--join", join.address] if join else []))

    def call(self, name, verb, *words, stdin=b""):
        return gossip(verb, "--dir", self.path(name), *words, stdin=stdin)

    def do(self, *words, **keywords):
        result = self.call(*words, **keywords)
        self.assertEqual(result.code, OK, result)
        return result.out.decode()

    def lines(self, *words):
        return [json.loads(line) for line in self.do(*words, "--json").splitlines()]

    def one(self, *words):
        (answer,) = self.lines(*words)
        return answer

    def write(self, name, count, size=1):
        self.do(name, "publish", "--lines", stdin=(b"x" * size + b"\n") * count)

    def prune(self, name, *words):
        answer = self.one(name, "prune", *words)
        return answer["pruned"], answer["kept"], answer["why"]

    def request(self, name, target, method="GET", body=None):
        connection = Connection(self.path(name))
        self.addCleanup(connection.close)
        connection.request(method, target, body)
        return connection.getresponse()

    def metrics(self, name):
        return self.request(name, "/metrics").read().decode().splitlines()

    def states(self, name):
        return {member["name"]: member["state"] for member in self.lines(name, "members")}

    def pair(self, *options):
        """Two nodes, and a knows that b has a:1."""
        a = self.up("a", *options)
        b = self.up("b", *options, join=a)
        self.do("a", "put", "key", "value")
        self.assertEqual(self.one("a", "wait", "received", "a:1"), {"dot": "a:1", "received_by": 1, "indirect": 0})
        return a, b


class RetentionTest(RetentionFixture):
    def test_member_holds_back(self):
        a, b = self.pair()
        self.assertEqual(self.one("a", "peers")["lacks"], 0)
        b.end()
        self.write("a", 3)
        since = self.lines("a", "log")[1]["time"]
        peer = self.one("a", "peers")
        self.assertEqual((peer["lacks"], peer["lacks_since"]), (3, since))
        self.assertIn("  3 since %s  " % since, self.do("a", "peers"))
        self.assertIn("b has not confirmed 3 events", self.do("a", "status"))
        self.assertIn('gossip_pruning_holder_lacks_events{member="b",why="lacks"} 3', self.metrics("a"))
        self.check(self.call("a", "wait", "received", "a:2", *AT_ONCE), TIMED_OUT, err="no receipt from b")
        self.check(self.call("a", "wait", "received", "a:1", "--by", "2", *AT_ONCE), TIMED_OUT,
                   err="knows of only 1")
        self.check(self.call("a", "wait", "received", "a:9"), NO, err="a:9 is not here")
        self.assertEqual(self.prune("a", *ALL, *AT_ONCE), (1, 3, "member"))
        self.assertIn("b has not confirmed 3 events", self.do("a", "prune", *ALL, *AT_ONCE))
        a.end()
        a = self.up("a")
        self.assertIsNone(self.one("a", "peers")["lacks"])
        self.assertEqual(self.one("a", "status")["pruning"]["waits_for"][0]["why"], "unknown")
        self.up("b", join=a)
        self.assertEqual(self.prune("a", *ALL, *PATIENTLY), (3, 0, "nothing"))

    def test_only_who_prunes_is_advised_to_keep_a_hub(self):
        for node in self.pair():
            node.end()
        a = self.up("a")
        self.assertIn("b has not told which events it has", self.do("a", "status"))
        self.assertNotIn("keep a hub running", self.do("a", "status"))
        self.assertIn("keep a hub running", self.do("a", "prune", *ALL, *AT_ONCE))
        a.end()
        self.up("a", "--keep", "1d")
        self.assertIn("keep a hub running", self.do("a", "status"))

    def test_one_request_at_a_time(self):
        self.pair()[1].end()
        self.write("a", 1)
        first = Connection(self.path("a"))
        first.request("POST", "/v1/prune?all=1&timeout_ms=600000")
        wait_until(lambda: "gossip_floor_events 1" in self.metrics("a"), "the first request runs")
        self.check(self.call("a", "prune", *ALL), NO, err="pruning already")
        first.close()
        wait_until(lambda: self.call("a", "prune", *ALL, *AT_ONCE).code == OK, "it has ended")
        with open(self.path("a/cluster.key"), "rb") as key:
            self.assertEqual(self.request("a", "/v1/evict?name=b", "POST", key.read()).status, 200)
        self.assertEqual(self.states("a"), {"a": "active", "b": "evicted"})
        self.assertEqual(self.prune("a", *ALL, *PATIENTLY), (1, 0, "nothing"))

    def test_leave(self):
        a, b = self.pair()
        b.end()
        for _ in range(2):
            result = self.call("a", "leave", *AT_ONCE)
            self.check(result, TIMED_OUT, err=["a:2 was received by 0", "repeat `gossip leave`"])
        for words in ["publish", "x"], ["put", "k", "v"]:
            self.check(self.call("a", *words), NO, err="has left the cluster")
        self.assertEqual(self.request("a", "/readyz").read()[:5], b"left:")
        b = self.up("b", join=a)
        self.assertEqual(self.one("a", "leave"), {"dot": "a:2", "received_by": 1, "indirect": 0})
        self.assertEqual(a.process.wait(PATIENCE), OK)
        self.check(self.call("a", "leave"), NO_NODE, err="has left already")
        b.wait_line("event=left node=a dot=a:2")
        for name in "ab":
            self.assertEqual(self.states(name), {"a": "left", "b": "active"})
        self.assertEqual([event.get("kind") for event in self.lines("b", "log", "--all")], [None, "leave"])
        self.assertEqual(len(self.lines("b", "log")), 1)
        self.write("b", 1)
        self.assertEqual(self.prune("b", *ALL, *PATIENTLY), (3, 0, "nothing"))
        b.end()
        self.up("b", join=a)
        self.write("b", 1)
        peer = self.one("b", "peers")
        self.assertEqual((peer["state"], peer["standing"], peer["lacks"]), ("left", "left", None))
        self.check(self.call("b", "status", "--exit-code"), OK)
        self.assertIn('gossip_peers{state="left"} 1', self.metrics("b"))
        self.assertIn("as the last member", self.do("b", "leave"))

    def test_rules_and_answers(self):
        a = self.up("a")
        self.do("a", "put", "key", "value")
        self.do("a", "publish", "--once", "k", "x")
        cursor = self.do("a", "clock", "--token").strip()
        self.write("a", 1998, 100)
        self.assertEqual(self.prune("a", "--older-than", "30d", "--keep", "1"), (0, 2000, "retained"))
        self.assertEqual(self.prune("a", "--keep", "1e3"), (1000, 1000, "retained"))
        self.assertIn(self.prune("a", "--keep", "20kB")[1], range(50, 200))
        self.assertIn("you asked to keep the newest 2 events", self.do("a", "prune", "--keep", "2"))
        result = self.call("a", "watch", "--after", cursor, "--count", "1", "--json", "--accept-loss")
        self.assertIn("events of a up to 1998 are pruned", result.err)
        self.assertEqual(json.loads(result.out)["dot"], "a:1999")
        self.check(self.call("a", "watch", "--after", "a:5"), NO, err="a:5 is pruned")
        self.assertEqual(self.do("a", "publish", "--once", "k", "x"), "a:2001\n")
        for _ in "running", "stopped":
            result = self.call("a", "log")
            self.assertEqual((result.out.count(b"\n"), result.err),
                             (3, "gossip: 1998 older events are pruned, and not shown\n"))
            self.check(self.call("a", "log", "--limit", "2"), OK)
            self.check(self.call("a", "log", "--before", "a:5"), NO, err="a:5 is pruned")
            self.assertIn("a:5 before a:2000", self.do("a", "relation", "a:5", "a:2000"))
            self.assertEqual(self.do("a", "get", "key"), "value")
            a.end()
        self.do("a", "verify")

    def test_all_pruned(self):
        self.pair()
        self.write("b", 2)
        self.do("b", "wait", "received", "b:2")
        self.assertEqual(self.prune("a", *ALL, *PATIENTLY), (3, 0, "nothing"))
        self.assertIn("a:1 pruned b:1", self.do("a", "relation", "a:1", "b:1"))
        self.do("a", "relation", "b:1", "b:2")
        token = self.do("a", "clock", "--token").strip()
        self.do("b", "publish", "--seen", token, "next")
        for name in "ab":
            result = self.call(name, "watch", "--after", token, "--count", "1", "--json")
            self.check(result, OK)
            self.assertEqual(json.loads(result.out)["dot"], "b:3")

    def test_keep(self):
        self.pair("--keep", "10")
        self.write("b", 1200)
        for name in "ab":
            wait_until(lambda: "gossip_floor_events 1191" in self.metrics(name), name + " has pruned")
            self.assertEqual(len(self.lines(name, "log")), 10)
            self.assertIn("keeps the newest 10 events", self.do(name, "status"))

    def test_keep_waits_for_forgotten_members(self):
        self.up("a", "--keep", "1")
        self.write("a", 10)
        wait_until(lambda: 'gossip_pruning_state{why="busy"} 1' in self.metrics("a"), "a waits")
        self.assertEqual(self.prune("a", "--keep", "1"), (9, 1, "retained"))

    def test_slow_readers_miss_nothing(self):
        self.up("a")
        for target in "/v1/watch?count=100", "/v1/log":
            self.write("a", 100, 30000)  # More than a socket holds.
            stream = self.request("a", target)
            self.assertEqual(self.prune("a", *ALL, *AT_ONCE)[2], "unread")
            self.assertEqual(stream.read().count(b'{"dot"'), 100)
            self.assertEqual(self.prune("a", *ALL, *PATIENTLY)[1:], (0, "nothing"))

    def test_absent_member(self):
        self.pair("--absent-after", "200ms")[1].end(signal.SIGKILL)
        self.write("a", 1)
        wait_until(lambda: self.lines("a", "members")[0]["absent"], "b is absent")
        self.assertEqual(self.prune("a", *ALL, *AT_ONCE)[1:], (1, "only-copy"))
        self.assertIn("gossip_members_absent 1", self.metrics("a"))

    def test_floor_overtakes_readers(self):
        a = self.up("a")
        self.do("a", "put", "key", "value")
        self.write("a", 9)
        self.assertEqual(self.prune("a", "--keep", "1"), (9, 1, "retained"))
        a.end()
        b = self.up("b")
        self.write("b", 100, 30000)
        now = self.do("b", "clock", "--token").strip()
        log = self.request("b", "/v1/log")
        raw = self.request("b", "/v1/watch?after=" + now)
        with subprocess.Popen([GOSSIP, "watch", "--dir", b.directory, "--after", now, "--count", "1", "--accept-loss"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment()) as watch:
            try:
                wait_until(lambda: "gossip_api_watchers 2" in self.metrics("b"), "both watch")
                self.up("a", join=b)
                out, err = watch.communicate(timeout=PATIENCE)
            finally:
                watch.kill()
        self.assertIn(b" a:10 ", out)
        self.assertRegex(err, rb"\A.* has not caught up.*\ngossip: events of a up to 9 are pruned.*\n\Z")
        self.assertEqual(json.loads(raw.read())["error"], "pruned")
        self.assertRaises(http.client.IncompleteRead, log.read)
        self.assertIn("count=9", b.wait_line("event=floor node=a"))
        self.assertEqual(self.do("b", "get", "key"), "value")
        self.assertEqual(self.one("b", "status")["floor"],
                         {"events": 9, "clock": {"a": 9}, "kept": 1, "taken": 1, "gap": "none", "gap_peer": None})

    def test_gap(self):
        """a gives b up long before b expects it, so b does not trust the floor."""
        a = self.up("a", "--absent-after", "1ms")
        self.up("b", "--allow-faults", join=a)
        self.up("c", join=a)
        self.write("a", 1)
        self.do("a", "wait", "received", "a:1", "--by", "2")
        wait_until(lambda: [peer["lacks"] for peer in self.lines("b", "peers") if peer["in_step"]] == [0, 0],
                   "b has compared its events with both")
        self.request("b", "/v1/faults", "POST", "both * cut\n").read()
        self.write("a", 2)
        self.assertEqual(self.prune("a", *ALL, *PATIENTLY), (3, 0, "nothing"))
        self.do("c", "stop")
        self.request("b", "/v1/faults", "POST").read()
        wait_until(lambda: 'gossip_gap{state="ignored"} 1' in self.metrics("b"), "b ignores the floor")
        wait_until(lambda: "ignored: a has pruned events" in self.do("b", "status"), "status says so")
        wait_until(lambda: "gossip: gap: " in self.call("b", "status", "--exit-code").err, "a problem")
        self.up("c", join=a)
        self.do("b", "wait", "clock", self.do("a", "clock", "--token").strip())
        self.assertEqual(self.one("b", "status")["floor"]["gap"], "none")

    def test_full_node_names_a_receipt_that_it_cannot_check(self):
        a, b = self.pair("--absent-after", "200ms")
        b.end()
        c = self.up("c", join=a)
        self.write("a", 3)
        self.do("a", "wait", "received", "a:4")
        c.end()
        wait_until(lambda: self.prune("a", *ALL, *AT_ONCE)[1] == 0, "a has pruned all its events")
        with open(self.path("b/other"), "wb") as other:
            other.write(bytes(5 << 20))
        self.up("b", "--store-max", "4MiB", join=a)
        briefly = ("wait", "received", "a:1", "--timeout", "200ms")
        wait_until(lambda: "cannot check" in self.call("b", *briefly).err, "b has the receipt of a")
        self.check(self.call("b", *briefly), TIMED_OUT, err=["no receipt from a", "ask at another node"])
        os.remove(self.path("b/other"))
        self.do("b", "wait", "received", "a:1", *PATIENTLY)

    def test_refusals(self):
        self.up("a")
        self.write("a", 2)
        for words, why in (
                ("prune", "say which events stay"), ("prune --keep 10m", "minutes, months"),
                ("node --keep 10M", "megabytes or millions"),
                ("prune --keep 10G", "bytes or events"), ("prune --keep 10Gx", "unknown unit"),
                ("prune --keep 1,5GB", "could mean thousands"), ("prune --keep -1", "begin with a number"),
                ("prune --keep 1e99999999999999999999", "too large"), ("prune --keep 1e9d", "too large"),
                ("prune --keep 18446744073709551617", "too large"), ("prune --keep 1\x1b", "1\\x1b"),
                ("node --keep 0", "nothing or everything"), ("prune --older-than 30", "without a unit"),
                ("prune --keep 1d --older-than 0s", "second rule"), ("node --keep 1 --keep 2", "second rule"),
                ("node --absent-after 0s", "from 1ms on"), ("wait up --by 2", "--by goes with"),
                ("wait received a:1 --by 0", "--by"), ("leave b", "too many")):
            self.check(self.call("a", *words.split()), USAGE, out=b"", err=why)
        for query in "", "keep=1", "keep_ms=30x", "keep_events=0", "all=1&keep_ms=1", "all=1&timeout_ms=x":
            self.assertEqual(self.request("a", "/v1/prune?" + query, "POST").status, 400, query)
        self.assertEqual(self.request("a", "/v1/wait?for=received").status, 400)
        self.assertEqual(self.request("a", "/v1/wait?for=left").status, 409)
        self.assertEqual(len(self.lines("a", "log", "--all")), 2)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
