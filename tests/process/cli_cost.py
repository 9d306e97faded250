#!/usr/bin/env python3
"""What pruning does to the store of a real node. No time is judged.

usage: cli_cost.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import sys
import unittest

from fixture import OK, CommandFixture, Connection, gossip


class CostTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.directory = self.init()
        self.node = self.start(self.directory, "--alone-after", "1ms")

    def http(self, method, target, body=None):
        with contextlib.closing(Connection(self.directory)) as connection:
            connection.request(method, target, body)
            answer = connection.getresponse()
            self.assertEqual(answer.status, 200)
            return answer.read().decode()

    def fill(self, value):
        self.http("PUT", "/v1/values", "".join(f"k/{i * 7919 % 1000}\t{value}\n" for i in range(1000)))

    def test_prune_says_that_present_values_have_grown(self):
        self.fill("a")
        self.assertIn(b" used, grown by ", gossip("prune", "--dir", self.directory, "--keep", "1").out)

    def test_replaced_puts_are_pruned_and_the_values_stay(self):
        for value in range(8):
            self.fill(f"{value:050}")
        before = self.http("GET", "/v1/view?dump=1")
        answer = json.loads(self.http("POST", "/v1/prune?keep_events=500"))
        self.assertEqual((answer["pruned"], answer["floor"]["kept"]), (7500, 1000))
        self.assertLess(answer["used"], answer["used_before"])
        self.assertEqual(self.http("GET", "/v1/view?dump=1"), before)
        self.assertRegex(self.http("GET", "/metrics"), r"\ngossip_turn_longest_seconds [0.]*[1-9]")
        self.node.end()
        self.assertEqual(gossip("verify", "--dir", self.directory).code, OK)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
