#!/usr/bin/env python3
"""Reads that take short cuts, and the room for many clients.

usage: cli_reads.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import random
import socket
import sys
import unittest

from cli_browsing import BrowsingFixture
from cli_retention import ALL, PATIENTLY
from fixture import GOSSIP, NO, PATIENCE, wait_until
from sidecar import FLAGS, READER, WRITER, SidecarFixture


class RememberedTest(BrowsingFixture):
    def test_each_write_is_seen(self):
        for value, prunes in ("1", False), ("2", True), ("3", True), ("4", False):
            self.do("a", "put", "k", value)
            self.assertEqual([self.values("k"), self.values("k")], [[value]] * 2)
            if prunes:
                self.do("a", "prune", *ALL)
                self.assertEqual([self.values("k"), self.values("k")], [[value]] * 2)

    def test_a_floor_brings_a_value(self):
        self.do("a", "put", "k", "theirs")
        self.do("a", "prune", *ALL)
        self.a.end()
        b = self.up("b")
        self.do("b", "put", "k", "ours")
        self.do("b", "bootstrap")

        def values():
            return [value["data"] for value in json.loads(self.call("b", "get", "k", "--json", "--partial").out)["values"]]

        self.assertEqual([values(), values()], [["ours"]] * 2)
        self.up("a", join=b)
        wait_until(lambda: "a:1" in self.do("b", "clock"), "b takes the floor")
        self.assertEqual(values(), ["ours", "theirs"])

    def test_a_cut_brings_a_value_back(self):
        self.do("a", "put", "k", "spared")
        self.up("b", join=self.a)
        self.do("b", "wait", "in-step", *PATIENTLY)
        self.do("b", "put", "k", "taken back", "--received-by", "1")
        self.assertEqual([self.values("k"), self.values("k")], [["taken back"]] * 2)
        self.do("a", "evict", "b", "--after", "none", "--yes")
        self.assertEqual(self.values("k"), ["spared"])


class NarrowTest(BrowsingFixture):
    def test_one_version(self):
        for value in "kept", "old", "new":
            self.do("a", "put", "k", value)
            self.do("a", "put", "other", "x")
            if value == "kept":
                self.do("a", "prune", *ALL)
        self.assertEqual([self.do("a", "get", "k", "--event", f"a:{seq}") for seq in (1, 3, 5)], ["kept", "old", "new"])
        for seq in 2, 4, 7:
            result = self.call("a", "get", "k", "--event", f"a:{seq}")
            self.assertTrue(result.code == NO and "no stored write of this key" in result.err, result)
        self.assertEqual([len(self.request("a", f"/v1/history?key=k&event=a:{seq}").readlines()) for seq in (1, 4, 5)], [1, 0, 1])

    def test_the_last_events_of_a_prefix(self):
        def write(name):
            for prefix in "p", "q":
                self.load(name, {f"{prefix}/{number}": name for number in random.sample(range(10**6), 1500)})

        self.partition(lambda: write("a"), lambda: write("b"))
        self.load("a", {"p/last": ""} | {f"q/{number}": "" for number in range(3000)})
        dots = [line["dot"] for line in self.lines("a", "log") if line["key"].startswith("p/")]
        for limit in 1, 3, 1502, 5000:
            self.assertEqual([line["dot"] for line in self.lines("a", "log", "--key", "p/", "--limit", str(limit))], dots[-limit:])

    def test_deletes_spare_what_comes_after_the_listing(self):
        keys = ["p/a\tb\\", "p/late", "p/\u202e"]
        self.load("a", dict.fromkeys(keys, "old"))
        cursor = self.do("a", "clock", "--token").strip()
        self.do("a", "put", "p/late", "new")
        answer = self.request("a", "/v1/values?deletes=1&seen_deletes=1&seen=" + cursor, "PUT", "p/late\t\\N\n")
        self.assertEqual((answer.status, self.values("p/late")), (200, ["new"]))
        self.do("a", "delete", "--prefix", "p/")
        self.assertEqual(self.keys(), [])


class CrowdTest(SidecarFixture):
    def send(self, token, line, rest=b"\r\n"):
        host, port = self.api.rsplit(":", 1)
        client = socket.create_connection((host, int(port)), timeout=PATIENCE)
        self.addCleanup(client.close)
        client.sendall(f"{line} HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer {token}\r\n".encode() + rest)
        return client

    def read_until(self, client, end):
        read = b""
        while end not in read:
            part = client.recv(65536)
            self.assertTrue(part, read)
            read += part
        return read

    def metric(self, name):
        return next(int(line.split()[-1]) for line in self.ask(WRITER, "GET", "/metrics")[1].splitlines() if line.startswith(name))

    def test_a_thousand_followers(self):
        self.allow_many_connections()
        self.up()
        self.do("put", "flag/a", "first")
        followers = [self.send(READER, "GET /v1/view?prefix=flag/") for _ in range(1024)]
        for follower in followers:
            self.read_until(follower, b"first")
        self.assertEqual(self.ask(READER, "GET", "/v1/view")[0], 503)
        self.assertIn("too many watch or wait", self.do("status"))
        with open(self.path("errors"), "w", encoding="utf-8") as errors:
            self.spawn(GOSSIP, "view", "--dir", self.url, "--follow", "--reconnect", env={"GOSSIP_API_TOKEN": READER}, stderr=errors)
        wait_until(lambda: "too many requests watch" in "".join(self.lines("errors")), "it is told why")

        for _ in range(128):
            self.send(READER, "GET /v1/wait?clock=n1:99&timeout_ms=60000")
        wait_until(lambda: self.metric("gossip_api_watchers") == 1024 + 128, "they wait")
        self.assertEqual([self.ask(token, "GET", "/v1/wait?for=caught-up")[0] for token in (READER, WRITER)], [503, 200])
        self.assertEqual(self.ask(FLAGS, "PUT", "/v1/value?key=flag/a", "second")[0], 200)
        for follower in followers:
            self.read_until(follower, b"second")

    def test_readers_leave_room_for_writers(self):
        self.up()
        for _ in range(70):
            self.send(READER, "POST /v1/values/get", b"Content-Length: 1000000\r\n\r\n" + b"a" * 100000)
        wait_until(lambda: self.metric('gossip_api_unread_bytes{socket="api"}') == 33 * 1000000, "they have half")
        self.assertEqual(self.ask(WRITER, "PUT", "/v1/values", f"k\t{'v' * 1000}\n" * 200)[0], 200)

    def test_unfinished_uploads(self):
        def stall(token, count):
            return [self.send(token, "PUT /v1/values", b"Content-Length: 1000000\r\n\r\n" + b"a" * 100000) for _ in range(count)]

        self.up()
        held = 'gossip_api_unread_bytes{socket="api"}'
        refused = stall(READER, 70)[0]
        writers = stall(WRITER, 67)
        wait_until(lambda: self.metric(held) == 67 * 1000000, "only the writer's uploads count")
        refused.sendall(b"a" * 900000)
        self.assertIn(b" 403 ", self.read_until(refused, b"\r\n"))
        batch = "".join(f"k{number}\t{'v' * 1000}\n" for number in range(200))
        self.assertEqual(self.ask(WRITER, "PUT", "/v1/values", batch)[0], 503)
        self.assertEqual((self.ask(WRITER, "PUT", "/v1/value?key=small", "v")[0], self.do("keys")), (200, "small"))
        writers[0].close()
        wait_until(lambda: self.ask(WRITER, "PUT", "/v1/values", batch)[0] == 200, "there is room again")
        self.assertEqual(self.metric(held), 66 * 1000000)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
