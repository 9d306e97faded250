#!/usr/bin/env python3
"""Topologies, limits, random faults, faults that end, upgrades and typed forms in scripts.

usage: lab_language.py GOSSIP EXAMPLES [NAME]...
"""

import json
import os
import shlex

import labs
from labs import DAMAGED, NO, OK, USAGE


class LanguageTest(labs.LabTest):
    def play(self, script, *options, code=OK):
        return json.loads(self.lab("run", self.write(script), "--json", *options, code=code)[0])

    def lines(self, what):
        lines = map(json.loads, self.read("events.jsonl").splitlines())
        return [line for line in lines if line["what"] == what]

    def latencies(self):
        written = {line["event"]: line["time_ms"] for line in self.lines("published")}
        return [line["time_ms"] - written[line["event"]] for line in self.lines("delivered")]

    def refusal(self, script, *options):
        return self.lab("check", self.write(script), *options, code=DAMAGED)[1]

    def test_access_is_shared(self):
        """Three peers send 20 kB each. That takes 2 s on a link for each pair, and 6 s on one line."""
        for line, least, most in ("link * -> n1 bandwidth 10kB/s", 2000, 4500), ("access n1 down 10kB/s", 6000, 60000):
            with self.subTest(line=line):
                self.play(f"nodes 4\n{line}\nat 20s publish n2..n4 of 20kB\nexpect no-loss within 60s\n")
                self.assertTrue(least <= max(self.latencies()) <= most, self.latencies())

    def test_access_ends(self):
        """`for` brings the earlier line back, and `off` removes it."""
        self.play("""nodes 2
            access n1 latency 100ms
            at 10s publish n1
            at 15s access n1 latency 300ms for 10s
            at 20s publish n1
            at 30s publish n1
            at 35s access n1 off
            at 40s publish n1
            expect no-loss within 10s
            """)
        self.assertEqual([ms // 100 for ms in self.latencies()], [1, 3, 1, 0])

    def test_access_of_a_clone(self):
        """It gets the line of its original, and loses it at the same time."""
        self.play("""nodes a b
            access a latency 300ms for 30s
            at 5s stop a
            clone a as c
            start c
            at 20s publish b
            at 40s publish b
            expect events c 2 within 10s
            """)
        self.assertEqual([ms // 100 for ms in self.latencies()], [3, 0])

    def test_access_needs_machines(self):
        error = self.lab("run", self.write("nodes 2\naccess n1 lte\n"), "--on", "local", code=DAMAGED)[1]
        self.assertIn("x.lab:2: found access, which needs a machine for each node", error)
        self.assertIn("play it with --on sim or netns", error)

    def test_topologies(self):
        """An event takes as many hops as its path has, also after a heal."""
        for shape, hops in {"line": "123456", "ring": "123321", "grid": "121232",
                            "tree 2": "112222", "full": "111111"}.items():
            with self.subTest(shape=shape):
                self.play(f"nodes 7\ntopology {shape}\nlink latency 100ms\nheal\n"
                          "at 40s publish n1\nexpect no-loss within 10s\n")
                found = sorted((line["node"], (line["time_ms"] - 40000) // 100)
                               for line in self.lines("delivered"))
                self.assertEqual("".join(str(count) for _, count in found), hops)
                self.assertEqual([to for start, to in self.lines("network")[0]["cuts"]
                                  if start == "n1"], [node for node, count in found if count > 1])

    def test_limits(self):
        """Each limit holds at its value, and fails just beside it."""
        script = ("nodes 3\nlink latency 9ms\nlink n1 -> n3 latency 29ms\nat 5s publish n1 2\n"
                  "at 5.5s expect no-loss\n")
        sent = self.play(script)["datagrams"]
        cases = {"latency median <= 10ms": True, "latency p50 <= 9ms": False,
                 "latency p51 <= 29ms": False, "latency max <= 30ms": True,
                 "latency p95 >= 30ms": True, "latency p95 >= 31ms": False}
        for per, count in ("", 1), ("per event", 2), ("per delivery", 4):
            for sign, beside in ("<=", -0.001), (">=", 0.001):
                cases[f"datagrams {sign} {sent / count} {per}"] = True
                cases[f"datagrams {sign} {sent / count + beside:.3f} {per}"] = False
        checks = self.play(script + "".join(f"expect {case}\n" for case in cases), code=NO)["checks"]
        self.assertEqual(dict(zip(cases, (check["passed"] for check in checks[1:]))), cases)
        self.assertEqual(checks[3]["witness"], ["deliveries took up to 0.030 s at p51"])
        checks = self.play("nodes 1\nexpect latency max <= 1s\nexpect datagrams <= 9 per event\n",
                           code=NO)["checks"]
        self.assertEqual([check["witness"] for check in checks[:2]],
                         [["no event was delivered yet"], ["no events to divide by yet"]])

    def test_random_victims(self):
        def victims(seed):
            self.play("nodes 6\nkill n1\nkill any 2 of n1 n2 n3 n4 n5\n", "--seed", seed)
            names = [line["node"] for line in self.lines("ended")[1:]]
            self.assertEqual(len(set(names) - {"n1", "n6"}), 2)
            self.assertEqual(self.lines("done")[1]["text"].split(": ")[1].split(), names)
            return tuple(names)

        self.assertEqual(victims("1"), victims("1"))
        self.assertGreater(len({victims(seed) for seed in "1234"}), 1)

    def test_random_splits(self):
        """The sides that are named are those that do not hear each other, until the end."""
        for words, sizes in ("random", (1, 2)), ("any 3 | *", (3,)):
            verdict = self.play(f"nodes 5\nat 5s partition {words} for 3s\npublish *\n"
                                "expect no-loss within 1m\n")
            side = self.lines("done")[0]["text"].split(": ")[1].split()[:-2]
            self.assertIn(len(side), sizes)
            self.assertEqual([(line["time_ms"], line["sides"][:1]) for line in self.lines("network")],
                             [(5000, [side]), (8000, [])])
            for line in self.lines("delivered"):
                self.assertEqual(line["time_ms"] < 8000,
                                 (line["node"] in side) == (line["event"][:2] in side))
            self.assertEqual(verdict["latency_other_part"]["count"], 2 * len(side) * (5 - len(side)))
            self.assertEqual([(heal["time_ms"], heal["took_ms"]) for heal in verdict["heals"]],
                             [(8000, verdict["convergence_ms"])])

    def test_processes_come_back(self):
        """Only those that the fault has hit, and that no later statement has taken over."""
        verdict = self.play("nodes 4\nat 1s stop n1\nkill * for 2.5s\nat 2s kill n2\npublish n3\n"
                            "at 4s pause n3 for 1s\nat 5s expect converged n3 n4\n"
                            "every 1s for 1s stop n4 for 1s\n")
        self.assertEqual([(line["node"], line["time_ms"]) for line in self.lines("started")[4:]],
                         [("n3", 3500), ("n4", 3500), ("n4", 6000), ("n4", 7000)])
        self.assertEqual(verdict["end_ms"], 7000)
        self.assertEqual([line["time_ms"] for line in self.lines("resumed")], [5000])
        self.assertIn("over after 7.000 s", self.lab("check", "x.lab")[0])
        self.assertIn("n3 notices: it writes nothing", self.read("summary.txt"))

    def test_overlapping_faults(self):
        self.play("nodes 2\nlink latency 9ms\nat 5s every 1s for 5s publish n1\n"
                  "at 5.5s link latency 19ms for 2s\nat 6.5s link latency 29ms for 2s\n"
                  "at 9.5s link latency 99ms for 0.2s\nlink latency 39ms\nat 11s expect no-loss\n")
        self.assertEqual(self.latencies(), [10, 20, 30, 30, 10, 40])
        self.play("nodes 1\nat 5s disk n1 slow 1s\ndisk n1 full for 1s\nat 10s publish n1\n"
                  "at 10.5s expect events n1 0\nexpect events n1 1 within 5s\n")

    def test_power_loss(self):
        """It strikes during saves: some events survive, and none that a node has shown is lost."""
        script = ("nodes 2\nat 5s load 1/s on n1 for 29s\nevery 1s for 29s %s for 10ms\n"
                  "at 40s expect no-loss within 1m\nexpect no-duplicates\n")
        self.assertEqual(self.play(script % "kill n1")["events"], 0)
        for damage in "", "torn", "shuffled":
            self.assertIn(self.play(script % ("power-loss n1 " + damage))["events"], range(1, 30))

    def test_own_writes_end_no_gap(self):
        verdict = self.play("nodes 2\nat 4s partition n1 | * for 3s\nload 10/s for 5s\n")
        self.assertGreaterEqual(verdict["longest_gap"]["ms"], 3000)

    def test_timeline_has_its_end(self):
        """Nodes that start together count as one line."""
        out, _ = self.lab("run", self.write("nodes 30\n" + "heal\n" * 30 + "kill n30\n"))
        self.assertIn("  kill n30\n", out)

    def test_reorder_and_bandwidth(self):
        script = "nodes 2\nat 5s link %s\nload 1/s of 500B for 9s\nat 20s expect no-loss\n"
        latency = self.play(script % "reorder 50% by 40ms")["latency"]
        self.assertEqual(min(self.latencies()), 1)
        self.assertIn(latency["max_ms"], range(2, 42))
        self.assertIn(self.play(script % "bandwidth 80kbit/s")["latency"]["p50_ms"], range(50, 100))

    def test_drift(self):
        """Nodes whose timers run fast talk more often."""
        sent = [self.play(f"nodes 2\ndrift * {drift}\nat 5m heal\n")["datagrams"]
                for drift in ("-50%", "0ppm", "+90% for 2m", "+90%")]
        self.assertEqual(sent, sorted(set(sent)))

    def test_many_nodes(self):
        """Few of the 300 run, which keeps it cheap."""
        verdict = self.play("nodes 300 down *\nstart n1 n65 n300\nat 5s partition n300 | *\n"
                            "publish n65\nat 6s expect no-loss\n", code=NO)
        self.assertIn("is not at n300; it is at n1 n65", verdict["checks"][0]["witness"][0])

    def test_places(self):
        for place in "local", "netns":
            for line, word in (("power-loss n1", "power-loss"), ("drift n1 1%", "drift"),
                               ("link reorder 1%", "reorder"), ("link bandwidth 1B/s", "bandwidth"),
                               ("clone n2 as c", "more than 64")):
                self.assertRegex(self.refusal(f"nodes 64 down n2\n{line}\n", "--on", place),
                                 f":2: found .*{word}.*--on sim")
            self.assertIn("more than 64 nodes", self.refusal("nodes 65\n", "--on", place))
        script = "nodes 1 down *\nstart n1 with %s\n"
        self.assertIn("--on local", self.refusal(script % "old"))
        for path in "old", ".", "x.lab":
            self.assertIn("path of a gossip program", self.refusal(script % path, "--on", "local"))

    def test_refused(self):
        for line, error in {
                "topology star": "ring, line, grid", "topology tree": "how many children",
                "kill any 4": "from 1 to 3", "kill any 2 of n1": "at most the 1",
                "partition any 3 | *": "two parts", "heal n1 -> n2 for 1s": "only after a fault",
                "at 1h kill n1 for 400d": "at most 400d", "drift n1 91%": "at most 90%",
                "every 1ms for 1s cut n1 -> n2 for 1s": "100 of its turns",
                "expect latency p0 <= 1s": "p1 to p100", "expect latency max < 1s": "<= or >=",
                "expect latency max <= 400": "with its unit", "link bandwidth 5": "64KiB/s",
                "expect datagrams <= 4 per node": "event or delivery",
                "for 5s kill n1": "kill n1 for 5s", "link reordering 5%": "reorder or bandwidth",
                "link n9 -> n1 loss 5%": "expected a node",
                "link bandwidth 1MBps": "64KiB/s", "set a\u00a0=5": ":2: found U+00A0",
                "set\u00a0a=5\nlink loss $a": ":2: found U+00A0", "publish n1 \u201c$5\u201d": "U+201C",
                'publish n1 "\u2013" # \u2013\nkill $a\n\u2013': ":3: found $a",
                "publish n1 1.000": "found 1.000", "at 1,5s heal": "found 1,5s",
                "publish n1 \u201ca\u201d": 'U+201C (left double quotation mark), expected "',
                'publish n1 "a\u201d': 'U+201D (right double quotation mark), expected "',
                "expect no\u2013loss": "U+2013 (en dash), expected -",
                "at 10\u00a0s heal": "U+00A0 (no-break space), expected a plain space"}.items():
            self.assertIn(error, self.refusal(f"nodes 3\n{line}\n"))

    def test_typed_forms(self):
        plain = ('nodes 2\nlink loss 5% latency 20ms\nat 1500ms publish n1 of 1536B\n'
                 'at 10s publish n2 "\u201cA $b\u201d"\nat 1m expect events * >= 2\n')
        self.play(plain)
        expected = self.lines("published"), self.read("samples.jsonl")
        self.play('\ufeffNodes 2 # \u2013 $c\r\nLINK Loss 5 % latency 20 MS\r\n'
                  'At 1.5s publish N1 of 1.5 kib\r\nat 10 s publish n2 "\u201cA $b\u201d"\r\n'
                  'at 1 minute Expect events * >=2')
        self.assertEqual((self.lines("published"), self.read("samples.jsonl")), expected)
        with open(os.path.join(self.place, "x.lab"), "w", encoding="utf-16") as file:
            file.write(plain)
        self.assertIn("UTF-16; save it as UTF-8", self.lab("check", "x.lab", code=DAMAGED)[1])

    def test_words_as_names(self):
        self.play("nodes any random for reorder Down Loss a A\nlink reorder -> * loss 1%\n"
                  "link Loss -> a loss 1%\npartition random | *\nkill any for A\n")
        self.assertEqual([line["node"] for line in self.lines("ended")], ["any", "for", "A"])

    def test_processes(self):
        """The same victims as on sim, and a line whose far end cannot reach the first nodes."""
        script = ("nodes 4\nperiod 100ms\ntopology line\nat 0s kill any 2 for 100ms\n"
                  "at 100ms publish *\nexpect events * 4 within 2m\nexpect latency max <= 2m\n"
                  "expect datagrams >= 3 per event\n")
        done = []
        for place in "sim", "local":
            self.assertIn("--seed 7", self.play(script, "--on", place, "--seed", "7")["again"])
            done.append([line["text"] for line in self.lines("done")])
        self.assertEqual(*done)

    def test_upgrade(self):
        other = self.write('#!/bin/sh\necho "$1 ${3##*/}" >> calls\n'
                           f'exec {shlex.quote(labs.GOSSIP)} "$@"\n', "old one")
        os.chmod(os.path.join(self.place, other), 0o700)
        self.play('nodes 2 down *\nperiod 100ms\nstart * with "old one"\npublish n1\n'
                  'expect no-loss within 1m\nstop *\nstart n1 with this\nstart n2\n'
                  'expect converged within 1m\n', "--on", "local")
        self.assertEqual(self.read("calls", ".").splitlines(),
                         ["init n1", "init n2", "node n1", "node n2", "node n2", "verify n2"])

    def test_by_hand(self):
        def status():
            return [json.loads(line) for line in self.lab("status", "--json")[0].splitlines()]

        self.lab("up", "3", "--period", "100ms")
        try:
            self.lab("Topology", "line")
            self.assertEqual([node["cut_to"] for node in status()], [["n3"], [], ["n1"]])
            chosen = json.loads(self.lab("kill any 2 for 100ms", "--json")[0])["chosen"]
            self.lab("expect converged n1 n2 n3 within 1m")
            self.assertIn("found drift", self.lab("drift n1 1%", code=USAGE)[1])
        finally:
            self.lab("down")
        self.play(self.read("script.lab"))
        self.assertEqual([line["node"] for line in self.lines("ended")], chosen)


if __name__ == "__main__":
    labs.main()
