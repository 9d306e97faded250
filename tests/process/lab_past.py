#!/usr/bin/env python3
"""No line of a script changes what happened before it, apart from the 15 s before a prune.

usage: lab_past.py GOSSIP EXAMPLES [NAME]...
"""

import json
import random

import labs

AHEAD_MS = 15000
HEADS = ["", "link latency 40ms", "keep 7d\naccess n2..n4 lte", "access n2..n4 2g", "keep 1m\nlink latency 40ms\nnat n2 n3"]
OLD_WORDS = ["publish {a}", "publish {a} 3 of 2KiB", 'put {a} "k" "{b}"', "kill {a} for 9s", "partition {a} | * for 20s",
             "expect converged within 8s", "expect events {a} >= 1"]
LATER_WORDS = ["prune {a}", "prune * keep 2", "every 20s for 1m prune {a}", "expect healthy within 3s",
               "expect member {a} alive within 2s", 'put {a} "t" "v" ttl 30s', "pause {a} for 5s", "config {a} period = 2s",
               "access {a} lte for 30s", 'put {a} "r" "v" received-by 1', "expect sent {a} >= 1"]


def draw(chance):
    """The head, the steps with their times, and the time of the cut. Some scripts have only old words before it."""
    cut_ms = chance.randrange(340000, 460000)
    before = chance.choice([OLD_WORDS, OLD_WORDS + LATER_WORDS])
    steps = []
    for at in sorted(chance.sample(range(310000, 520000, 8191), 16)):
        a, b = chance.sample(["n1", "n2", "n3", "n4"], 2)
        steps.append((at, chance.choice(before if at <= cut_ms else LATER_WORDS).format(a=a, b=b)))
    return f"nodes 4\n{chance.choice(HEADS)}\nat 5m every 7s for 30s publish n1\n", steps, cut_ms


class PastTest(labs.LabTest):
    def trace(self, head, steps, seed):
        """Failed expectations belong to it."""
        script = head + "".join(f"at {at}ms {step}\n" for at, step in steps) + "at 10m expect causal\n"
        run = self.start("run", self.write(script), "--seed", str(seed))
        said = run.communicate(timeout=labs.PATIENCE)
        self.assertIn(run.returncode, (labs.OK, labs.NO), said)
        return [json.loads(line) for name in ("events.jsonl", "samples.jsonl") for line in self.read(name).splitlines()]

    def test_a_cut_script_has_the_same_past(self):
        for seed in range(1, 41):
            head, steps, cut_ms = draw(random.Random(seed))
            end_ms = min([cut_ms] + [at - AHEAD_MS for at, step in steps if at > cut_ms and "prune" in step])
            whole, cut = ([each for each in self.trace(head, part, seed) if each["time_ms"] < end_ms]
                          for part in (steps, [step for step in steps if step[0] <= cut_ms]))
            with self.subTest(seed=seed):
                self.assertGreater(len(whole), 300)
                self.assertEqual(next((pair for pair in zip(whole, cut) if pair[0] != pair[1]), len(whole)), len(cut))

    def test_a_wait_for_copies_hides_the_time_of_a_prune(self):
        head = "nodes 4\nkeep 7d\nlink latency 40ms\nat 6m every 7s for 50s publish n2\nat 400s kill n4\n"
        plain, pruned = ([each for each in self.trace(head + "at 7m publish n1 received-by 3\n" + last, [], 1)
                          if each["time_ms"] < 430000] for last in ("", "prune n1\n"))
        self.assertEqual(plain, pruned)


if __name__ == "__main__":
    labs.main()
