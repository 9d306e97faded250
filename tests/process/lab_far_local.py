#!/usr/bin/env python3
"""Real processes with far links send what simulated ones do. This needs minutes on a quiet machine.

usage: lab_far_local.py GOSSIP EXAMPLES [NAME]...
"""

import json

import labs


class FarTest(labs.LabTest):
    def sent(self, place):
        self.verdict("nodes 6\nlink latency 40ms\nat 5s publish *\nat 25s load 20/m of 20B for 2m\nat 150s expect converged\n", place)
        samples = [each for each in map(json.loads, self.read("samples.jsonl").splitlines()) if each["what"] == "traffic"]
        return samples[-1]["bytes"] - [each for each in samples if each["time_ms"] <= 30500][-1]["bytes"]

    def test_sampling_costs_no_datagrams(self):
        self.assertAlmostEqual(self.sent("local") / self.sent("sim"), 1, delta=0.15)


if __name__ == "__main__":
    labs.main()
