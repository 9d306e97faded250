#!/usr/bin/env python3
"""The life of a chain of shops. GOSSIP_TEST_SEASON=N plays only seasons of N days, in the virtual world.

usage: lab_shops.py GOSSIP EXAMPLES [NAME]...
"""

import os
import unittest

import labs

SEASON = os.environ.get("GOSSIP_TEST_SEASON")
SEEDS = min(2 if SEASON else 20, int(os.environ.get("GOSSIP_TEST_SEEDS", 20)))


class ShopsTest(labs.LabTest):
    def test_year(self):
        labs.PATIENCE = 1200
        for seed in range(1, SEEDS + 1):
            with self.subTest(seed=seed):
                self.lab("run", "shops", "--seed", str(seed), *(["--set", "season=" + SEASON] if SEASON else []))

    def test_write_is_confirmed_through_nats_that_have_closed(self):
        self.write('nodes 10\naccess n2..n10 lte\nnat n2..n10\nat 60s publish * "hi"\n'
                   'at 10m put n3 "k" "v" received-by 5\nexpect refused n3 0\n')
        self.lab("run", "x.lab", "--seeds", "1..5")

    def test_office_serves_all_of_its_near_shops(self):
        """Near nodes gauge no lines. The shops' own lines need 11 s."""
        self.write("nodes 6\naccess n2..n6 down 4Mbit/s up 1Mbit/s latency 0ms queue 100ms\n"
                   "at 15s publish n1 80 of 60000B\nexpect converged within 14s\n")
        self.lab("run", "x.lab", "--seeds", "1..3")

    @unittest.skipIf(SEASON, "it takes minutes")
    def test_real_days(self):
        labs.PATIENCE = 3600
        self.lab("run", "shops", "--set", "day=24h", "--set", "season=2")


if __name__ == "__main__":
    labs.main()
