#!/usr/bin/env python3
"""Conditional writes by the command and over HTTP, and resolvers that race.

usage: cli_updates.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import shlex
import sys
import unittest

from fixture import GOSSIP, OK, USAGE, Connection, gossip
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
                      "if=absent&context=" + none):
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
