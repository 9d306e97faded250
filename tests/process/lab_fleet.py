#!/usr/bin/env python3
"""The life of a fleet, with ten seeds. GOSSIP_TEST_PODS=N plays one seed with N pods.

usage: lab_fleet.py GOSSIP EXAMPLES [NAME]...
"""

import os

import labs

PODS = os.environ.get("GOSSIP_TEST_PODS")
SEEDS = min(1 if PODS else 10, int(os.environ.get("GOSSIP_TEST_SEEDS", 10)))


class FleetTest(labs.LabTest):
    def test_life(self):
        labs.PATIENCE = 1200
        for seed in range(1, SEEDS + 1):
            with self.subTest(seed=seed):
                self.lab("run", "fleet", "--seed", str(seed), *(["--set", "pods=" + PODS] if PODS else []))


if __name__ == "__main__":
    labs.main()
