#!/usr/bin/env python3
"""Former authors and members in answers and tokens.

usage: cli_former.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import signal
import sys
import unittest

from cli_retention import AT_ONCE, PATIENTLY, RetentionFixture
from fixture import TIMED_OUT, USAGE


class FormerTest(RetentionFixture):
    def epochs(self, count):
        """a knows no member, so each start opens an epoch."""
        for _ in range(count):
            a = self.up("a", "--restorable=start")
            self.assertEqual(self.request("a", "/v1/value?key=k", "PUT", b"old").status, 200)
            a.end(signal.SIGKILL)

    def test_authors(self):
        self.epochs(17)
        self.assertEqual(self.do("a", "clock").count(":"), 17)
        self.assertEqual(len(self.one("a", "clock", "--short")["clock"]), 1)
        self.epochs(1)
        clock = self.do("a", "clock").strip()
        b = self.up("b")
        self.assertEqual(self.call("b", "wait", "clock", clock, *AT_ONCE).code, TIMED_OUT)
        self.up("a", join=b)
        self.do("b", "wait", "clock", clock, *PATIENTLY)
        self.do("b", "wait", "clock", self.do("a", "clock", "--former").strip(), *PATIENTLY)
        self.assertEqual(self.do("b", "clock"), self.do("a", "clock"))
        folded = self.call("b", "wait", "clock", self.do("a", "clock", "--short").strip())
        self.assertEqual(folded.code, USAGE)
        self.assertIn("print it with --former", folded.err)
        for words in ["clock"], ["status"], ["log"], ["watch", "--count", "18"]:
            self.assertRegex(self.do("a", *words), r"\{a#\w+:2\} and 17 former authors")
            self.assertNotIn("former", self.do("a", *words, "--former"))
            self.assertEqual(len(self.lines("a", *words)[-1]["clock"]), 18)
            self.assertEqual(len(self.lines("a", *words, "--short")[-1]["clock"]), 1)
        self.assertEqual(self.do("a", "status").count(", epoch "), 1)
        self.assertEqual(self.call("a", "log", "--short", "--svg").code, USAGE)
        self.do("b", "put", "k", "new", "--seen", clock)
        self.assertEqual(self.do("b", "get", "k"), "new")

    def test_failover_without_the_base(self):
        """Only the base could tell that the cursor covers the value of a former author."""
        self.epochs(17)
        self.up("b").end()
        self.do("a", "export", self.path("early"))
        self.do("b", "import", self.path("early"))
        self.epochs(2)
        clock = self.do("a", "clock").strip()
        self.up("b")
        self.assertEqual(self.call("b", "delete", "k", "--seen", clock, "--failover", *AT_ONCE).code, TIMED_OUT)
        self.up("c")
        self.do("c", "put", "k", "new", "--seen", clock, "--failover")

    def test_members(self):
        self.up("a")
        line = self.do("a", "invite", "--uses", "18").strip()
        names = ["pod%d" % i for i in range(18)]
        for name in names:
            self.do(name, "join", line, "--name", name)
        self.do("a", "remove", *names[1:])
        for words in ["members"], ["peers"], ["top", "--once"]:
            self.assertRegex(self.do("a", *words), r"(?s)pod0.*\nand 17 ")
            self.assertNotIn("pod1", self.do("a", *words))
        for verb, own in ("members", 1), ("peers", 0):
            self.assertIn("pod17", self.do("a", verb, "--former"))
            self.assertEqual(len(self.lines("a", verb)), 18 + own)
            self.assertEqual(len(self.lines("a", verb, "--short")), 1 + own)

    def test_tokens(self):
        self.epochs(256)
        self.assertRegex(self.do("a", "clock", "--token"), "^c1")
        self.epochs(1)
        token = self.do("a", "clock", "--token").strip()
        self.assertRegex(token, "^c2.{,100}$")

        b = self.up("b")
        self.do("b", "put", "k", "unseen")
        self.assertEqual(self.call("b", "wait", "clock", token, *AT_ONCE).code, TIMED_OUT)
        self.assertEqual(self.call("b", "put", "k", "new", "--seen", token, *AT_ONCE).code, TIMED_OUT)
        early = self.call("b", "watch", "--after", token, "--count", "1")
        self.assertIn("former authors are shown again", early.err)

        self.up("a", join=b)
        self.do("b", "wait", "clock", token, *PATIENTLY)
        self.do("b", "put", "k", "new", "--seen", token)
        self.assertEqual([value["data"] for value in json.loads(self.call("b", "get", "k", "--json").out)["values"]], ["new", "unseen"])
        for data in "unseen", "new":
            event = self.one("a", "watch", "--after", token, "--count", "1", "--strict")
            token = event["cursor"]
            self.assertEqual((event["data"], token[:2]), (data, "c2"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
