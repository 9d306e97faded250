#!/usr/bin/env python3
"""Conditional writes by the command and over HTTP, and resolvers that race.

usage: cli_updates.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import shlex
import sys
import unittest

from fixture import GOSSIP, OK, TIMED_OUT, USAGE, Connection, gossip, wait_until
from members import MembersFixture

CONFLICT = 5


class UpdatesTest(MembersFixture):
    def context(self, key):
        return json.loads(self.call("a", "get", "--json", key).out)["context"]

    def ask(self, method, target, body=""):
        with contextlib.closing(Connection(self.path("a"))) as connection:
            connection.request(method, target, body)
            answer = connection.getresponse()
            return answer.status, [json.loads(line) for line in answer.read().splitlines()]

    def test_command(self):
        none = self.context("k")
        self.do("a", "put", "--if-match", none, "k", "1")
        for words in ("put", "--if-absent", "k", "2"), ("put", "--if-match", none, "k", "2"), ("delete", "--if-match", none, "k"):
            self.check(self.call("a", *words), CONFLICT, out=b"", err="nothing was written")
        for words in ["--if-match", ""], ["--if-absent", "--context", none], ["--if-absent", "--failover"]:
            self.check(self.call("a", "put", *words, "k", "2"), USAGE)
        self.check(self.call("a", "delete", "--all", "--if-match", none), USAGE)
        self.assertEqual(self.do("a", "delete", "--if-match", self.context("k"), "k"), "a:2")

    def test_arguments_that_do_not_fit(self):
        none = self.context("k")
        for query in ("if", "if=", "if=yes", "if=unchanged", "if=unchanged&context=", "if=absent&failover=1",
                      "if=absent&context=" + none, "if=never", "complete=1", "timeout_ms=5"):
            self.assertEqual(self.ask("PUT", "/v1/value?key=k&" + query)[0], 400, query)
        self.assertEqual(self.ask("DELETE", "/v1/value?key=k&if=absent")[0], 400)
        self.assertEqual(self.ask("PUT", "/v1/values", "k\tv\t\tif-absent")[0], 400)
        for field in "", "absent", "if-match=", "if-match=" + none[:-1]:
            self.assertEqual(self.ask("PUT", "/v1/values?conditions=1", "a\tv\nk\tv\t\t" + field)[0], 400, field)
        self.assertEqual(self.lines("a", "log"), [])

    def test_lines_see_earlier_lines(self):
        match = "if-match=" + self.context("m")
        status, lines = self.ask("PUT", "/v1/values?conditions=1",
                                 f"k\t1\t\tif-absent\nk\t2\t\tif-absent\nm\t3\t1h\t{match}\nm\t4\t\t{match}\nn\t5")
        self.assertEqual((status, [line.get("dot", line.get("line")) for line in lines]),
                         (412, ["a:1", 2, "a:2", 4, "a:3"]))
        self.assertEqual(self.texts("a"), ["1", "3", "5"])

    def start_cut_off(self, *options):
        """Starts a new node b, while a, which has k, is down."""
        self.do("a", "put", "k", "on")
        self.check(self.join("b", self.do("a", "invite")), OK)
        self.down("a")
        self.up("b", *options)

    def test_a_condition_waits_for_the_values(self):
        self.start_cut_off("--alone-after", "1s")
        words = "put", "--if-absent", "--complete"
        self.check(self.call("b", *words, "--timeout", "50ms", "k", "off"), TIMED_OUT, out=b"", err="lacks its values")
        with contextlib.closing(Connection(self.path("b"))) as batch:
            batch.request("PUT", "/v1/values?conditions=1&complete=1", "before\t\nk\toff\t\tif-absent\nafter\t\n")
            wait_until(lambda: self.call("b", "get", "before", "--partial").code == OK, "the first line is written")
            self.assertEqual(self.do("b", "put", "other", ""), "b:2")
            self.up("a")
            lines = [json.loads(line) for line in batch.getresponse().read().splitlines()]
        self.assertEqual([line.get("dot", line.get("line")) for line in lines], ["b:1", 2, "b:3"])
        self.check(self.call("b", *words, "k", "off"), CONFLICT)
        self.assertEqual(self.do("b", "get", "k"), "on")

    def test_a_node_that_is_cut_off_says_that_it_lacks_values(self):
        self.start_cut_off("--alone-after", "100ms")
        self.do("b", "put", "k", "off")
        for words in (["log", "--key", "k"], ["watch", "--count", "1"], ["keys", "--partial"], ["view", "--partial"],
                      ["undo", "b:1", "--partial"], ["export", self.path("export")], ["backup", self.path("backup")]):
            result = self.call("b", *words)
            self.assertEqual((result.code, result.err.count("has not caught up")), (OK, 1), (words, result))
        self.check(self.call("b", "log", "--complete", "--timeout", "50ms"), TIMED_OUT, out=b"")
        self.check(self.call("b", "put", "--complete", "k", "v"), USAGE)
        self.assertEqual(self.do("b", "put", "k", "plain"), "b:2")
        self.down("b")
        for name, count in ("a", 0), ("b", 1):
            result = self.call(name, "backup", self.path(name + ".db"))
            self.assertEqual((result.code, result.err.count("has not caught up")), (OK, count), result)

    def test_a_write_whose_client_has_gone_is_dropped(self):
        self.start_cut_off("--alone-after", "100ms")
        with contextlib.closing(Connection(self.path("b"))) as batch:
            batch.request("PUT", "/v1/values?conditions=1&complete=1", "before\t\nnew\toff\t\tif-absent\nafter\t\n")
            wait_until(lambda: self.call("b", "get", "before", "--partial").code == OK, "the first line is written")
        wait_until(lambda: self.call("b", "get", "after", "--partial").code == OK, "the last line is written")
        self.up("a")
        self.assertEqual(self.do("b", "keys", "--complete").split(), ["after", "before", "k"])

    def test_lab(self):
        script = b'''nodes 1
            put n1 "k" "1" if-absent
            get n1 "k" as one
            put n1 "k" "2" if-match one
            put n1 "k" "3" if-absent
            delete n1 "k" if-match one
            expect refused n1 2 within 60s
            expect values n1 "k" "2"
            '''
        for place in "sim", "local":
            result = gossip("lab", "run", "--on", place, "-", stdin=script, cwd=self.root)
            self.assertEqual(result.code, OK, result)

    def test_lab_complete(self):
        """n2 is new and cut off, so it judges its conditions only when n1 is back."""
        script = b'''nodes 2 down n2
            config * alone-after = 100ms
            put n1 "k" "on"
            expect values n1 "k" "on" within 60s
            stop n1
            start n2
            put n2 "judged" "off" if-absent
            put n2 "k" "off" if-absent complete
            expect events n2 0 for 1s
            start n1
            expect values n2 "judged" "off" within 60s
            expect refused n2 1 within 60s
            expect values * "k" "on" within 60s
            '''
        for place in "sim", "local":
            result = gossip("lab", "run", "--on", place, "-", stdin=script, cwd=self.root)
            self.assertEqual(result.code, OK, result)

    def test_resolve_lets_another_node_go_first(self):
        self.add("b")
        none = self.context("k")
        for _ in range(2):
            self.do("a", "put", "--context", none, "--received-by", "1", "k", "tea\n")
        at_a = shlex.join([GOSSIP, "put", "--dir", self.path("a"), "--received-by", "1", "k", "tea\n"])
        self.assertEqual(self.lines("b", "resolve", "k", "--with", at_a + " >&2; sort -u"),
                         [{"dot": "a:3", "unchanged": True}])

    def test_resolve_ends_equal_values(self):
        none = self.context("k")
        for _ in range(2):
            self.do("a", "put", "--context", none, "k", "tea\n")
        self.assertEqual(self.do("a", "resolve", "k", "--with", "sort -u"), "a:3")
        self.assertEqual(self.lines("a", "get", "k")[0]["count"], 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
