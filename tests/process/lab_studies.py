#!/usr/bin/env python3
"""What the lab shows of the exchange loop, the stored clock and failure detection; and its verdicts after forks.

usage: lab_studies.py GOSSIP EXAMPLES [NAME]...    EXAMPLES is the directory of scripts; NAMEs choose tests
"""

import json
import math
import re
import statistics

import labs
from labs import DAMAGED, NO, OK, LabTest

SET_BACK = """nodes 3
    at 2s put n2 "k" "zero"
    at 5s stop n2
    backup n2
    start n2
    at 10s publish n2 3
    %s
    at 70s kill n2
    restore n2 machine
    partition n2 | *
    start n2
    at 85s publish n2
    at 90s heal
    expect converged within 10m
    expect no-loss
    expect same-values
    """


class StudiesTest(LabTest):
    def lines(self, name):
        return [json.loads(line) for line in self.read(name).splitlines()]

    def play(self, text, *options, code=OK):
        out, _ = self.lab("run", self.write(text), *options, code=code)
        return out

    def medians(self, script, name, values, field, *options, seeds="1..7"):
        self.lab("run", script, "--set", name + "=" + ",".join(values), "--seeds", seeds, *options)
        runs = self.lines("seeds.jsonl")
        return [statistics.median(run[field] for run in runs if run["set"][name] == value) for value in values]

    def test_deliveries_say_how_they_came(self):
        for setting, via in ("push off", "exchange"), ("exchange off", "push"), ("push on", "push"):
            self.play("nodes 4\n%s\nat 5s publish * 2\nexpect converged within 1m\n" % setting)
            ways = [line["via"] for line in self.lines("events.jsonl") if line["what"] == "delivered"]
            self.assertEqual(ways, [via] * 24)

    def test_only_an_exchange_mends_a_partition(self):
        script = "nodes 2\nexchange %s\nat 5s partition n1 | n2 for 30s\npublish n1\nexpect converged within 5m\n"
        self.play(script % "off", code=NO)
        self.play(script % "on")
        exchanges = self.lines("exchanges.jsonl")
        self.assertEqual({line.get("in_step") for line in exchanges}, {None, False, True})
        self.assertEqual({(line["node"], line["peer"]) for line in exchanges}, {("n1", "n2"), ("n2", "n1")})
        self.assertFalse([line for line in exchanges if 5000 < line.get("answered_ms", 0) < 35000])

    def test_rounds_grow_with_the_logarithm(self):
        sizes = 4, 12, 36
        rounds = [ms / 1000 for ms in self.medians("rounds", "n", list(map(str, sizes)), "convergence_ms",
                                                   "--set", "rest=5m", seeds="1..21")]
        tripling = math.log2(3) + math.log(3)
        for less, more in zip(rounds, rounds[1:]):
            self.assertLess(abs(more - less - tripling), 1.5, rounds)

    def test_fan_out_and_choice(self):
        one, three = self.medians("fan-out", "fanout", ["1", "3"], "convergence_ms")
        self.assertLess(three, one * 0.75)
        self.play("nodes 4\nchoice round-robin\npush off\nload 5/s for 30s\n")
        turns = [line["peer"] for line in self.lines("exchanges.jsonl")]
        self.play("nodes 4\npush off\nload 5/s for 30s\n")
        self.assertNotEqual(turns, [line["peer"] for line in self.lines("exchanges.jsonl")])

    def test_forgotten_clock(self):
        out, _ = self.lab("run", "forgotten-clock", "--set", "persistence=off", code=NO)
        self.assertIn("n1 has {}", out)
        self.assertIn('n1:1 "cancel", published by n1 at 11.020 s, has the number of another event', out)
        self.assertEqual(json.loads(self.read("verdict.json"))["reused_names"], 2)
        _, err = self.lab("run", "forgotten-clock", "--set", "persistence=off", "--on", "local", code=DAMAGED)
        self.assertIn("play it with --on sim", err)

    def test_all_notice_a_dead_node_within_half_a_minute(self):
        self.lab("run", "detection", "--set", "loss=0", "--seeds", "1..30")
        for run in self.lines("seeds.jsonl"):
            self.assertLess(0, run["first_detection_ms"])
            self.assertLess(run["first_detection_ms"], run["detection_ms"])
            self.assertLess(run["detection_ms"], 30000)
            self.assertEqual(run["false_alarms"], 0)

    def test_the_seed_draws_a_moment(self):
        ends = set()
        for seed in "1", "2", "3", "1":
            self.play("nodes 1\nat 5s publish n1\nat any +20s\nkill n1\n", "--seed", seed)
            ends |= {line["time_ms"] for line in self.lines("events.jsonl") if line.get("text") == "kill n1"}
        self.assertEqual(len(ends), 3)
        self.assertTrue(5000 <= min(ends) and max(ends) <= 25000, ends)

    def test_false_alarms_come_of_loss_and_not_of_a_partition(self):
        self.assertGreater(self.medians("detection", "loss", ["0", "40"], "false_alarms")[1], 0)
        out = self.play("nodes 3\nat 9s expect member n3 silent\npartition n3 | *\nexpect member n3 silent within 2m\n"
                        "expect member n3 active\n", code=NO)
        self.assertIn("FAILED: 1 of", out)
        self.assertIn("  0 false alarms\n", out)

    def test_each_turn_has_its_own_text(self):
        self.play('nodes 2\nevery 1s for 29s put any 1 "k\\{3}" "v\\#=\\#" # no mark\nat 40s expect same-values\n')
        puts = [line for line in self.lines("events.jsonl") if line["what"] == "published"]
        self.assertEqual({line["key"] for line in puts}, {"k1", "k2", "k3"})
        # What a seed draws stays the same when the language gets a new statement.
        self.assertEqual("".join(line["key"][1] for line in puts), "332123133331332322322231322211")
        self.assertEqual([line["data"] for line in puts], ["v%d=%d" % (i, i) for i in range(1, 31)])

    def test_converged_after_forks_and_floors(self):
        for pruning in "", "at 60s prune *\nexpect pruned * >= 4":
            self.play(SET_BACK % pruning, "--seeds", "1..20")

    def test_the_last_member_does_not_wait_for_what_a_forgotten_put_had_seen(self):
        """The spare goes while it sends the newcomer's events, which the put of "note" had seen."""
        self.play("""nodes office shop spare late down late
            config shop restorable = no
            put shop "price" "old"
            at 12s stop shop
            backup shop
            start shop
            at 13s put shop "first" "forgotten"
            at 19s stop office
            config late join = spare
            start late
            at 35s publish late 40 of 60KiB
            expect converged within 5s
            at 41s put shop "note" "forgotten"
            at 50s stop shop spare late
            restore shop machine
            start shop
            at 65s put shop "price" "new"
            at 70s start office
            expect values shop "price" "old" within 2m
            stop office
            link spare -> shop bandwidth 10KiB/s
            start spare
            wait 5s
            stop spare
            wait 5m
            remove office spare late by shop
            expect values shop "price" "new" within 1s
            """, "--seeds", "1..4")

    def test_a_write_that_is_cut_short_is_told(self):
        self.assertIn("n1 notices: it ends before 1 write is acknowledged", self.play("nodes 1\nat 3s publish n1\nat 3s kill n1\n"))
        self.assertNotIn("notices", self.play("nodes 1\nat 3s publish n1\nat +1s kill n1\n"))

    def test_a_seed_draws_as_in_the_release(self):
        out = self.play("nodes 9\nat 1s kill any 1\npartition random\npower-loss any 2\nprune any 1\n", "--seed", "3")
        self.assertEqual(re.findall(r"(?:any \d|random): (.*)", out), ["n7", "n2 n6 n8 | *", "n4 n8", "n3"])

    def test_new_words_are_names(self):
        names = "push exchange persistence fanout choice keep program run output silent same off"
        self.play("nodes %s\npush off\nkeep all\npublish push keep\nat 9s kill silent\n"
                  "expect member silent silent on run output within 5m\n" % names)

    def test_the_checker_works_in_proportion_to_the_events(self):
        small, large = (int(re.search(r"(\d+) comparisons", self.play("nodes 5\nload 100/s for %ds\n" % seconds))[1])
                        for seconds in (10, 100))
        self.assertLess(large, 15 * small)


if __name__ == "__main__":
    labs.main()
