#!/usr/bin/env python3
"""Nodes that are new or have been away, with real processes.

usage: cli_return.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import concurrent.futures
import pathlib
import sys
import time
import unittest

from fixture import NO, OK, PATIENCE, USAGE, wait_until
from members import MembersFixture


class ReturnTest(MembersFixture):
    def put_out(self, verb):
        """b has an event that a has, and one that it has not sent; and hears that it is out."""
        self.add("b")
        self.do("b", "publish", "sent", "--received-by", "1")
        self.down("a")
        self.do("b", "publish", "unsent")
        self.down("b")
        self.up("a", "--alone-after", "1ms")
        line = self.do("a", "invite")
        self.check(self.join("b", line), NO, err="only once it has heard")
        self.do("a", verb, "b")
        self.up("b").wait_line("event=evicted")
        self.assertNotIn("start or remove", self.do("b", "status"))
        self.check(self.join("b", line), NO, err="a stopped node")
        self.down("b")
        return line

    def test_removed_node_joins_again(self):
        self.assertIn("save node.key again", self.do("b", "join", self.put_out("remove"), "--name", "b"))
        self.up("b")
        self.do("b", "publish", "back")
        self.all_have("ab", ["sent", "unsent", "back"])
        for name in "ab":
            wait_until(lambda name=name: self.call(name, "status", "--exit-code").code == OK, "it is healthy")

    def test_evicted_node_does_not(self):
        self.check(self.join("b", self.put_out("evict")), NO, err="not evicted")

    def test_another_hub_in_the_place_of_one_that_has_left(self):
        self.add("b")
        self.do("a", "leave")
        self.assertEqual(self.running["a"].process.wait(PATIENCE), OK)
        self.down("b")
        self.up("b")
        self.do("c", "init", "--name", "c", "--cluster", self.key)
        self.running["c"] = self.running["a"]
        self.up("c").wait_line("event=peer-alive")

    def test_last_member_does_not_miss_its_inviter(self):
        self.add("b")
        self.down("a")
        self.do("b", "remove", "a", "--cluster", self.key)
        self.down("b")
        self.up("b", "--alone-after", "1ms")
        wait_until(lambda: self.call("b", "status", "--exit-code").code == OK, "it is healthy")

    def test_newcomer_takes_the_name_of_an_expired_member(self):
        self.check(self.call("a", "invite", "--may-return"), USAGE, err="--expire-after")
        self.add("witness", "--rights", "admit")
        self.do("a", "wait", "in-step")
        self.add("b", "--expire-after", "1s", "--may-return", inviter="witness")
        self.assertTrue(self.lines("witness", "invite", "--list")[0]["may_return"])
        self.running["a"].wait_line("event=peer-alive node=b")
        self.down("b")
        line = self.do("a", "invite")
        self.check(self.call("c", "join", line, "--name", "witness"), NO, err="has this name")
        wait_until(lambda: self.call("c", "join", line, "--name", "b").code == OK, "the name is free")
        self.running["a"].wait_line("event=expired")

    def test_newcomer_takes_the_name_of_the_last_worker(self):
        self.add("b", "--expire-after", "1s")
        self.down("b")
        line = self.do("a", "invite")
        wait_until(lambda: self.call("c", "join", line, "--name", "b").code == OK, "the name is free")

    def test_view_waits_until_it_is_complete(self):
        self.do("a", "put", "k", "v")
        self.check(self.join("b", self.do("a", "invite")), OK)
        self.down("a")
        self.up("b", "--alone-after", "500ms")
        self.assertTrue(self.lines("b", "view", "--partial")[-1]["incomplete"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            lines = pool.submit(self.lines, "b", "view", "--complete")
            self.up("a")
            self.assertEqual([line.get("key", list(line)) for line in lines.result()],
                             [["reset"], "k", ["current"]])

    def test_view_leaves_out_renewals(self):
        for text, count in ("x", 1), ("x", 0), ("y", 1):
            self.do("a", "put", "k", text, "--ttl", "1h")
            self.assertEqual(self.do("a", "view", "--no-renewals", "--cursor", self.path("at")).count("put\t"), count)

    def test_wait_gives_a_node_time_to_start(self):
        self.down("a")
        begun = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(lambda: (self.call("a", "wait", "caught-up"), time.monotonic()))
            self.do("a", "log")
            self.up("a")
            result, ended = waiting.result()
        self.assertTrue(result.code == OK or ended - begun >= 5, result)

    def test_damaged_value_with_a_ttl(self):
        self.do("a", "put", "first", "x")
        for ttl in "2s", "8s", "30s":  # Until the node has stopped in time.
            self.do("a", "put", "k", "NEEDLE", "--ttl", ttl)
            self.do("a", "put", "other", "x")
            self.down("a")
            if self.call("a", "get", "k").code == OK:
                break
            self.up("a")
        store = pathlib.Path(self.path("a/store.db"))
        store.write_bytes(store.read_bytes().replace(b"NEEDLE", b"NEEDLF"))
        self.up("a").wait_line("event=ttl-damaged")
        self.do("a", "clock")
        self.down("a")

    def test_address_that_names_no_machine(self):
        for address in "0.0.0.0:7001", "[::]:7001":
            self.down("a")
            self.up("a", "--advertise", address).wait_line("event=advertise-ignored")
            self.assertEqual(self.lines("a", "invite")[0]["address"], self.running["a"].address)
            self.assertIn("names no machine", self.call("a", "invite", "--address", address).err)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
