#!/usr/bin/env python3
"""Who has which rights, limited members, and taking a thief's writes back.

usage: cli_rights.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import re
import sys
import unittest

from fixture import NO, OK, PERMISSION, USAGE, Connection, wait_until
from members import MembersFixture


class RightsTest(MembersFixture):
    def member(self, at, name):
        return wait_until(lambda: [one for one in self.lines(at, "members") if one["name"] == name],
                          "it is known")[-1]

    def request(self, name, method, path, body=b""):
        connection = Connection(self.path(name))
        self.addCleanup(connection.close)
        connection.request(method, path, body)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())

    def shows(self, name, key, value):
        wait_until(lambda: self.call(name, "get", key).out.strip() == value, "%s has %r" % (name, value))

    def test_members(self):
        self.assertIn("dangerous for ever", self.call("a", "invite", "--rights", "evict").err)
        self.add("door", "--rights", "admit,remove", "--expire-after", "2h")
        for name, terms, hours in ("g1", [], 2), ("g2", ["--expire-after=1h"], 1), ("g3", ["--expire-after=3h"], 2):
            self.check(self.join(name, self.do("door", "invite", *terms)), OK)
            self.assertEqual(self.member("a", name)["expire_after_ms"], hours * 3600000)
        self.assertEqual(self.member("a", "g1")["issuer"], self.member("a", "door")["key"])
        self.assertIn("`gossip remove door`", self.call("door", "leave").err)
        self.do("a", "remove", "door", "g1")
        self.do("a", "evict", "g1", "--yes")
        self.assertRegex(self.do("a", "members"), r"door +\w+ +removed +all +admit,remove +2h +\(cluster\)")
        self.assertRegex(self.do("a", "members"), r"g1 +\w+ +evicted +all +none +2h +door")
        self.assertRegex(self.do("a", "peers"), r"door .* removed ")
        self.assertEqual([(self.member("a", name)["state"], self.member("a", name)["removed"])
                          for name in ("door", "g1")], [("evicted", True), ("evicted", False)])

    def test_evict_after(self):
        self.add("laptop")
        self.do("a", "put", "pay", "on")
        self.shows("laptop", "pay", b"on")
        for key, value in ("note", "good"), ("pay", "of"), ("pay", "off"), ("new", "\x1b"):
            self.do("laptop", "put", key, value)
        self.shows("a", "new", b"\x1b")
        self.check(self.call("a", "evict", "laptop", "--after", "a:1"), NO, err="another key")
        self.check(self.call("a", "evict", "laptop", "--after", "laptop:5"), NO, err="laptop:5")
        self.assertNotEqual(self.call("a", "evict", "laptop", "--after", "2h").code, OK)
        with open(self.key, "rb") as file:
            _, answer = self.request("a", "POST", "/v1/evict?name=laptop&check=1&after=laptop:1", file.read())
        self.assertEqual(answer["keys"], [{"key": "pay", "values": ["a:1"]}, {"key": "new", "values": []}])
        self.assertEqual(self.member("a", "laptop")["state"], "active")
        self.assertRegex(self.do("a", "evict", "laptop"),
                         r'(?s)laptop:4  put new "\\x1b".*laptop:3  put pay "off".*--after EVENT laptop')
        self.assertRegex(self.call("a", "evict", "laptop", "--after", "laptop:1", "--yes").err,
                         r'takes back 3 .*\n.*pay will have "on"\n.*new will have no value\n$')
        self.assertEqual([self.do("a", "get", key) for key in ("pay", "note")], ["on", "good"])
        self.assertTrue(self.lines("a", "evict", "laptop", "--after", "laptop:1", "--yes")[0]["repeated"])
        self.do("a", "evict", "laptop", "--after", "none", "--yes")
        self.assertEqual(self.do("a", "keys"), "pay")

    def test_limits(self):
        for writes in "", "shop1", "münchen", "shops/*", "x" * 45 + "/":
            self.check(self.call("a", "invite", "--writes", writes), USAGE)
        self.check(self.call("a", "invite", "--writes", "none", "--rights", "admit"), USAGE, err="no rights")
        lines = [self.do("a", "invite", "--writes", writes) for writes in ("shops/number 7/", "none")]
        self.assertRegex(lines[0], "^gossip2_")
        self.assertNotIn(lines[0][8:32], self.call("a", "evict", lines[0]).err)
        self.down("a")
        self.up("a")
        self.refuse("n" * 32, lines[0], NO, "46 bytes")
        for name, line in zip(("shop", "screen"), lines):
            self.check(self.join(name, '"%s"' % line), OK)
            self.up(name)
        self.check(self.call("a", "invite"), USAGE, err="--writes all")
        self.assertRegex(self.do("a", "invite", "--writes", "all"), "^gossip1_")
        self.do("shop", "put", "shops/number 7/till", "9")
        self.do("shop", "publish", "sold")
        self.shows("screen", "shops/number 7/till", b"9")
        for words in ["shop", "put", "pay", "off"], ["shop", "delete", "pay"], ["screen", "publish", "x"]:
            self.assertEqual(self.call(*words).code, PERMISSION)
        self.assertEqual(self.request("shop", "PUT", "/v1/value?key=pay", b"off")[0], 403)
        self.assertEqual(self.member("a", "shop")["state"], "active")
        wait_until(lambda: re.search(r"shop +\w+ +alive +shops/number 7/ +none", self.do("a", "members")),
                   "the shop is shown as alive, with its limit")
        self.check(self.call("a", "take-floor", "shop"), NO, err="--force")
        self.check(self.call("a", "take-floor", "shop", "--force"), NO, err="ignores no floor")
        self.do("screen", "leave")

    def test_limit_of_many_values(self):
        self.add("shop", "--writes", "s/")
        rows = b"key,value\ns/a,1\ns/b,2\nsale,3\ns/c,4\n"
        with open(self.path("rows"), "wb") as file:
            file.write(rows)
        for words in ["--check"], []:
            self.check(self.call("shop", "load", *words, self.path("rows")), PERMISSION, err="line 4: this node is limited")
        status, answer = self.request("shop", "PUT", "/v1/values?check=1", b"s/a\t1\npay\t2\ns/b\t3\n")
        self.assertEqual((status, answer["line"]), (403, 2))
        self.assertEqual(self.do("shop", "keys"), "")
        with open(self.path("rows"), "wb") as file:
            file.write(rows.replace(b"sale", b"s/d"))
        self.assertIn("4 written", self.do("shop", "load", self.path("rows")))

    def test_limit_outlasts_a_lost_key(self):
        self.add("shop", "--writes", "shop/")
        self.do("shop", "put", "shop/till", "9")
        os.mkdir(self.path("new"), 0o700)
        self.do("shop", "backup", self.path("backup"))
        os.rename(self.path("backup"), self.path("new/store.db"))
        self.do("new", "recover", "--new-key", "--name", "new", "--cluster", self.key)
        self.assertEqual([one["writes"] for one in self.lines("new", "members") if one["name"] == "new"], ["shop/"])
        self.assertEqual(self.do("new", "keys"), "shop/till")

    def test_limit_outlasts_new_keys(self):
        self.add("shop", "--writes", "shop/")
        self.do("shop", "put", "shop/till", "9")
        wait_until(lambda: self.call("shop", "prune", "--older-than", "1ms") and not self.do("shop", "log"), "pruned")
        self.do("shop", "export", self.path("file"))
        self.init("new", cluster=self.key)
        self.assertIn("no member without a limit", self.call("new", "import", self.path("file")).err)
        self.do("a", "renew", "cluster")
        self.assertEqual(self.member("a", "shop")["writes"], "shop/")
        self.do("a", "wait", "revocations")
        self.down("shop")
        self.do("shop", "renew", "node", "--invitation", self.do("a", "invite", "--writes", "other/"))
        self.do("shop", "renew", "node", "--cluster", self.key)
        self.assertEqual(self.lines("shop", "members")[-1]["writes"], "other/")
        self.do("shop", "recover", "--new-key", "--name", "shop2", "--cluster", self.key)
        self.assertEqual(self.lines("shop", "members")[-1]["writes"], "other/")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
