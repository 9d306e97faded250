#!/usr/bin/env python3
"""Pruning beside putting, a floor beside its events, and listing after deletes: ratios of one run.

usage: disk.py GOSSIP
"""

import contextlib
import os
import random
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../process"))

from cli_retention import ALL, RetentionFixture
from clients import Clients, request
from fixture import GOSSIP


class Disk(RetentionFixture):
    def send(self, method, keys, size=0):
        began = time.monotonic()
        with contextlib.closing(Clients([self.path("a")], 32)) as clients:
            clients.run(request(method, f"/v1/value?key=key/{key:012}", b"v" * size) for key in keys)
        self.assertLessEqual(set(clients.statuses), {200, 201})
        return time.monotonic() - began

    def join(self, name, a, *options):
        token, began = self.do("a", "clock", "--token").strip(), time.monotonic()
        self.up(name, *options, join=a)
        self.do(name, "wait", "clock", token, "--timeout", "5min")
        seconds = time.monotonic() - began
        self.do(name, "leave")
        return seconds

    def test_near(self):
        a = self.up("a")
        put = self.send("PUT", random.Random(1).sample(range(10 ** 9), 100000), 200)
        events = self.join("b", a)
        began, probe = time.monotonic(), Clients([self.path("a")], 1)
        with subprocess.Popen([GOSSIP, "prune", "--dir", self.path("a"), *ALL], stdout=subprocess.DEVNULL) as prune:
            probe.run(iter(lambda: request("PUT", "/v1/value?key=probe") if prune.poll() is None else None, None))
        pruned = time.monotonic() - began
        probe.close()
        self.prune("a", *ALL)
        floor = self.join("c", a)
        print(f"100,000 values: put in {put:.1f} s, pruned in {pruned:.1f} s ({put / pruned:.2f} of the rate), "
              f"p99 of a put meanwhile {1000 * sorted(probe.seconds)[len(probe.seconds) * 99 // 100]:.1f} ms; "
              f"as events {events:.1f} s, as a floor {floor:.1f} s ({floor / events:.1f} times)")

    def test_far(self):
        a = self.up("a")
        with open(self.path("slow"), "w", encoding="ascii") as file:
            file.write("both * latency 100ms\n")
        slow = ("--allow-faults", "--faults", self.path("slow"))
        self.send("PUT", range(3000), 500)
        events = self.join("b", a, *slow)
        self.prune("a", *ALL)
        floor = self.join("c", a, *slow)
        print(f"3,000 values at 200 ms: as events {events:.1f} s, as a floor {floor:.1f} s ({floor / events:.1f} times)")

    def first_key(self):
        began = time.monotonic()
        for _ in range(20):
            self.request("a", "/v1/keys?limit=1").read()
        return (time.monotonic() - began) / 20

    def test_listing(self):
        self.up("a")
        self.send("PUT", range(30001))
        before = self.first_key()
        self.send("DELETE", range(30000))
        print(f"the first key after 30,000 deletes: {self.first_key() / before:.1f} times as long as before")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
