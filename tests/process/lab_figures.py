#!/usr/bin/env python3
"""Recomputes the figures of drawn runs from events.jsonl, by the manual's definitions.

usage: lab_figures.py GOSSIP EXAMPLES [NAME]...
"""

import csv
import json
import math
import random

import labs

NODES = ["n1", "n2", "n3", "n4", "n5"]


def draw(seed):
    """Kills, pauses and partitions that overlap, while n1 and n2 write."""
    chance = random.Random(seed)
    times = iter(chance.sample(range(5001, 60000, 7), 40))
    steps = [(next(times), f"publish {chance.choice(NODES[:2])}") for _ in range(12)]
    for node in NODES[2:]:
        faults = chance.choices([("kill", "start"), ("stop", "start"), ("pause", "resume")], k=2)
        steps += zip(sorted(next(times) for _ in range(4)), (f"{word} {node}" for pair in faults for word in pair))
    cuts = [f"partition {' '.join(chance.sample(NODES, chance.randint(1, 2)))} | *" for _ in range(2)]
    steps += zip(sorted(next(times) for _ in range(4)), (cuts[0], "heal", cuts[1], "heal"))
    return ("nodes 5\nlink latency 3ms\n" + "".join(f"at {at}ms {step}\n" for at, step in sorted(steps))
            + "expect converged within 2m\n")


def latency(times):
    ranks = {"p50_ms": 50, "p95_ms": 95, "max_ms": 100}
    return {"count": len(times), **{name: sorted(times)[math.ceil(len(times) * rank / 100) - 1] if times else 0
                                    for name, rank in ranks.items()}}


class Run:
    """Each question looks at the records anew; the lab keeps running counts instead."""

    def __init__(self, text):
        self.records = [{**json.loads(line), "at": at} for at, line in enumerate(text.splitlines())]

    def find(self, *kinds, **fields):
        return [each for each in self.records if each["what"] in kinds and fields.items() <= each.items()]

    def last(self, now, *kinds, **fields):
        return ([{"what": None}] + [each for each in self.find(*kinds, **fields) if each["at"] <= now["at"]])[-1]

    def next(self, now, *kinds, **fields):
        return next((each for each in self.find(*kinds, **fields) if each["at"] > now["at"]), self.records[-1])

    def lacks(self, node, now):
        shown = [each for each in self.find("published", "delivered") if each["at"] <= now["at"]]
        return (self.last(now, "started", "ended", node=node)["what"] == "started"
                and {each["event"] for each in shown} != {each["event"] for each in shown if each["node"] == node})

    def agreement(self, now):
        return next(each for each in self.records[now["at"]:] if not any(self.lacks(node, each) for node in NODES))

    def deliveries(self):
        """Whether both were on one side, and the time without the receiver's downtime."""
        for got in self.find("delivered"):
            sent, = self.find("published", event=got["event"])
            down = sum(max(0, min(self.next(end, "started", node=got["node"])["time_ms"], got["time_ms"])
                           - max(end["time_ms"], sent["time_ms"])) for end in self.find("ended", node=got["node"]))
            sides = self.last(sent, "network").get("sides") or [NODES]
            yield any({sent["node"], got["node"]} <= set(side) for side in sides), got["time_ms"] - sent["time_ms"] - down

    def heals(self):
        for heal in self.find("network", sides=[]):
            agreed = self.agreement(heal)
            yield agreed["time_ms"] - heal["time_ms"] if agreed["at"] <= self.next(heal, "network")["at"] else None

    def arrears(self):
        """For each heal: the time until the nodes that ran then had the events from before it."""
        for heal in self.find("network", sides=[]):
            earlier = {each["event"] for each in self.find("published") if each["at"] < heal["at"]}
            yield max([0] + [each["time_ms"] - heal["time_ms"] for each in self.find("delivered")
                             if each["event"] in earlier and self.lacks(each["node"], heal)])

    def gap(self):
        return max(self.next(now, "delivered", "ended", node=node)["time_ms"] - now["time_ms"]
                   for now in self.find("published", "delivered", "started") for node in NODES if self.lacks(node, now))

    def convergence(self):
        stirs = self.find("published", "started", "resumed") + self.find("network", sides=[])
        last = max(stirs, key=lambda each: each["at"])
        return self.agreement(last)["time_ms"] - last["time_ms"]

    def detections(self):
        """For each end that was noticed: the time until the first node did, and until none was left to, or None."""
        for end in self.find("ended"):
            back = self.next(end, "started", node=end["node"])["at"]
            outcomes = []
            for node in NODES:
                verdict = self.last(end, "silent", "heard", node=node, peer=end["node"])
                if self.last(end, "started", "resumed", "ended", "paused", node=node)["what"] in ("ended", "paused"):
                    continue
                if verdict["what"] != "silent" or verdict["at"] < self.last(end, "started", node=node)["at"]:
                    outcomes.append(min(self.next(end, "silent", node=node, peer=end["node"]),
                                        self.next(end, "ended", "paused", node=node), key=lambda each: each["at"]))
            noticed = [each["time_ms"] - end["time_ms"] for each in outcomes if each["what"] == "silent" and each["at"] < back]
            if noticed:
                is_whole = all(each["at"] < back for each in outcomes)
                yield min(noticed), max(each["time_ms"] for each in outcomes) - end["time_ms"] if is_whole else None


class FiguresTest(labs.LabTest):
    def compare(self, seed):
        words = "run", self.write(draw(seed)), "--seed", str(seed)
        self.lab(*words)
        run, verdict = Run(self.read("events.jsonl")), json.loads(self.read("verdict.json"))
        traffic = json.loads(self.read("samples.jsonl").splitlines()[-1])
        deliveries, detections = list(run.deliveries()), list(run.detections())
        expected = {
            "latency": latency([ms for _, ms in deliveries]),
            "latency_same_part": latency([ms for is_same, ms in deliveries if is_same]),
            "latency_other_part": latency([ms for is_same, ms in deliveries if not is_same]),
            "convergence_ms": run.convergence(),
            "events": len(run.find("published")),
            "reused_names": len(run.find("published")) - len({each["event"] for each in run.find("published")}),
            "deliveries": len(deliveries),
            "by_push": len(run.find("delivered", via="push")),
            "by_exchange": len(run.find("delivered", via="exchange")),
            "datagrams": traffic["datagrams"],
            "bytes": traffic["bytes"],
            "first_detection_ms": max((first for first, _ in detections), default=None),
            "detection_ms": max((whole for _, whole in detections if whole is not None), default=None),
            "false_alarms": 0,  # No link loses a datagram by chance.
        }
        self.assertEqual({name: verdict.get(name) for name in expected}, expected)
        self.assertEqual([heal["took_ms"] if heal["agreed"] else None for heal in verdict["heals"]], list(run.heals()))
        self.assertEqual([heal["caught_up_ms"] for heal in verdict["heals"]], list(run.arrears()))
        self.assertEqual(verdict["longest_gap"]["ms"], run.gap())
        row, = csv.DictReader(self.lab(*words, "--csv")[0].splitlines())
        self.assertEqual(float(row["rounds"]), run.convergence() / 1000)
        self.assertEqual(float(row["coverage_percent"]), 100 * (1 + len(deliveries) / expected["events"]) / len(NODES))
        self.assertAlmostEqual(float(row["datagrams_per_event"]), traffic["datagrams"] / expected["events"], delta=0.1)

    def test_a_heal_under_load_does_not_count_the_rest_of_the_load(self):
        name = self.write("nodes 4\nlink latency 150ms\nat 5s load 10/s for 45s\nat 10s partition n1 n2 | n3 n4 for 10s\n"
                          "at 51s expect converged within 1m\n")
        out = self.lab("run", name)[0]
        heal, = json.loads(self.read("verdict.json"))["heals"]
        self.assertLess(heal["caught_up_ms"], 5000)
        self.assertGreater(heal["took_ms"], 25000)
        told = f"{heal['caught_up_ms'] / 1000:.3f} s"
        self.assertIn(f"all had the earlier events after {told}", out)
        self.assertRegex(self.lab("run", name, "--seeds", "1..2")[0], r"after a heal: \d\.\d+ s")

    def test_a_heal_that_leaves_a_node_behind_has_no_time(self):
        heal, = self.verdict("nodes 2\nat 5s partition n1 | n2\npublish n1\nat 9s kill n1\nheal\nwait 9s\n", "sim")["heals"]
        self.assertNotIn("caught_up_ms", heal)

    def test_a_node_that_starts_after_the_heal_and_stays_behind_counts(self):
        heal, = self.verdict("nodes 3\nat 5s partition n1 | n2 | n3\npublish n1\nkill n3\nlink n3 <-> * loss 100%\n"
                             "at 8s heal\nstart n3\nwait 20s\n", "sim")["heals"]
        self.assertNotIn("caught_up_ms", heal)

    def test_a_node_that_ends_has_been_behind_until_then(self):
        heal, = self.verdict("nodes 2\nlink latency 500ms\nat 9s partition n1 | n2\npublish n1\nat 20s heal\n"
                             "at 20100ms kill n2\nwait 9s\n", "sim")["heals"]
        self.assertEqual(heal["caught_up_ms"], 100)

    def test_drawn_runs(self):
        self.maxDiff = None
        for seed in range(1, 21):
            with self.subTest(seed=seed):
                self.compare(seed)


if __name__ == "__main__":
    labs.main()
