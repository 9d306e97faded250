#!/usr/bin/env python3
"""The lab as a gate and an instrument: --strict, restart and wait, and what sweeps count.

usage: lab_strict.py GOSSIP EXAMPLES [NAME]...    EXAMPLES is the directory of scripts; NAMEs choose tests
"""

import csv
import json
import os
import re
import shutil
import subprocess
import textwrap
from pathlib import Path

import labs
from labs import DAMAGED, NO, OK

STRICT = "the script checks all that it does (--strict)"
EARLY, WRITES, CHANGES, NODES = "did not wait for", "no check of its writes", "other changes", "left out"
LAX = "nodes 3\nexchange off\nat 5s load 10/s for 20s\nexpect converged within 1m\nexpect no-loss\n"
AGREE = "expect converged within 1m"

# A sound script, then changes that each give it one fault, and what --strict says of that.
TWINS = [
    (f"load 5/s for 9s;wait 9s;{AGREE}",
     [("wait 9s;", "", EARLY), ("wait 9s", "wait 2s", WRITES), (AGREE, "expect causal", WRITES),
      (AGREE, "expect latency max <= 1s", WRITES), (AGREE, "expect healthy", WRITES),
      (AGREE, "expect events * <= 99", WRITES), (AGREE, "expect not events * >= 99", WRITES)]),
    # This check first holds when the load is over, but another seed could let it hold earlier.
    (f"link latency 2s;load 5/s for 3s;wait 3s;{AGREE}", [("wait 3s;", "", EARLY)]),
    (r'put * "a/\@/b" "1";expect values * "a/n2/b" "1" within 9s',
     [('"a/n2/b" "1"', f'"{key}" none', WRITES) for key in ("c/n2/b", "a/n2/c", "a/b")]),
    (f'kill n3;put n1 "a" "1";{AGREE};start n3;expect values * "a" "1" within 1m',
     [('* "a" "1"', '* "b" none', NODES)]),
    (f"every 1s for 5s publish n1;at +0s expect events n1 <= 1;at 20s {AGREE}", [("at +0s ", "", EARLY)]),
    (f"every 4s for 20s kill any 1 for 2s;publish any 1;wait 20s;{AGREE}", [("wait 20s;", "", EARLY)]),
    (f"publish n1;{AGREE};expect causal", [(f"publish n1;{AGREE}", f"{AGREE};publish n1", WRITES)]),
    ('put n1 "a" "1";expect values * "a" "1" within 9s',
     [(";expect", ';put n2 "b" "2";expect', WRITES), (";expect", ";publish n2;expect", WRITES)]),
    (f"disk n1 slow 3s;publish n1;{AGREE}", [(";expect", ";at +0s expect", WRITES)]),
    (f"publish n1;restart n1;{AGREE}", [(AGREE, f"{AGREE};restart n2", CHANGES)]),
    (f"kill n3;publish n1;{AGREE};start n3;{AGREE}",
     [("start n3;", "", NODES), (f"n3;{AGREE}", "n3;expect member n3 alive within 1m", NODES)]),
    (f"kill n3 for 20s;publish n1;{AGREE}", [("1m", "5s", NODES)]),
    ("pause n3;publish n1;expect converged n1 n2 within 9s", [(" n1 n2", "", NODES)]),
    ('kill any 1;put any 1 "k" "v";expect values running "k" "v" within 9s', [("running", "*", NODES)]),
    ("kill n3;expect member n3 silent within 5m", [("5m", "5m;expect converged", NODES)]),
    (f"leave n3;expect member n3 left within 1m;stop n3;publish n1;{AGREE}", []),
]


class StrictTest(labs.LabTest):
    def rows(self, *arguments, code=OK):
        self.out = self.lab("run", *arguments, code=code)[0]
        return list(csv.DictReader(self.read("runs.csv").splitlines()))

    def lines(self, name):
        return [json.loads(line) for line in self.read(name).splitlines()]

    def test_sound_scripts_pass_and_their_twins_fail(self):
        for lines, faults in TWINS:
            with self.subTest(lines=lines):
                self.verdict(f"nodes 3;at 5s;{lines};".replace(";", "\n"), "sim", "--strict")
            for old, new, said in faults:
                twin = f"nodes 3;at 5s;{lines.replace(old, new)};".replace(";", "\n")
                with self.subTest(twin=twin):
                    self.assertIn("--strict fails this", self.lab("run", self.write(twin))[0])
                    failed, = (check for check in self.verdict(twin, "sim", "--strict", code=NO)["checks"]
                               if not check["passed"])
                    self.assertEqual(failed["check"], STRICT)
                    self.assertIn(said, " ".join(failed["witness"]))

    def test_an_unchecked_write_is_told_with_its_time(self):
        verdict = self.verdict(f"nodes 3\nat 5s load 1/s for 9s\nwait 2s\n{AGREE}\n", "sim", "--strict", code=NO)
        self.assertRegex(" ".join(verdict["checks"][-1]["witness"]), "line 2: .* at 14.000 s .*`wait TIME`")

    def test_shrink_says_why_it_leaves_a_lax_script_whole(self):
        out = self.lab("run", self.write(LAX), "--strict", "--shrink", code=NO)[0]
        self.assertIn("# Only --strict fails it", out)
        out = self.lab("run", self.write(LAX + "expect events n1 999\n"), "--strict", "--shrink", code=NO)[0]
        self.assertIn("# The least of it", out)

    def test_wait_by_hand_is_no_pause(self):
        self.lab("up", "1")
        try:
            for words in ["wait", "9s"], ["wait 9s"], [" WAIT 9s"]:
                self.assertIn("expect converged within 9s", self.lab(*words)[0])
        finally:
            self.lab("down")

    def test_every_output_shows_the_failure(self):
        name = self.write(LAX)
        self.assertRegex(self.lab("check", name)[0], "warning: the check in line 4 .* --strict")
        for options in (), ("--seeds", "1..2"), ("--plot", "rounds"), (name,), ("--shrink",):
            out = self.lab("run", name, "--strict", *options, code=NO)[0]
            self.assertIn("FAILED  " + STRICT, out)
            self.assertRegex(out, "again: .* --strict")
        self.lab("run", name, "--strict", "--junit", "lab.xml", code=NO)
        self.assertIn('<failure message="' + STRICT, Path(self.place, "lab.xml").read_text(encoding="utf-8"))
        self.assertFalse(json.loads(self.read("verdict.json"))["passed"])
        self.assertEqual(self.rows(name, "--strict", "--csv", code=NO)[0]["passed"], "false")
        self.assertEqual(self.rows(name, "--csv")[0]["passed"], "true")
        self.assertNotIn("warning", self.lab("check", self.write(LAX.replace("expect", "wait 20s\nexpect", 1)))[0])

    def test_the_ready_scripts_and_that_of_the_reference_are_strict(self):
        page = Path(labs.EXAMPLES, "../../docs/reference/lab.md").read_text(encoding="utf-8")
        self.verdict(textwrap.dedent(page.split("passes with `--strict`:\n\n")[1].split("\n\n")[0]), "sim", "--strict")
        names = {path.stem for path in Path(labs.EXAMPLES).glob("*.lab")}
        self.lab("run", "--strict", *sorted(names - {"fleet", "shops"}))
        self.lab("run", "--strict", "fleet", "--set", "pods=4")

    def test_restart_and_wait_are_short_forms(self):
        def story(lines):
            self.verdict(f"nodes 3\nat 2s publish n1\n{lines}publish n1\n{AGREE}\n", "sim")
            return [(line["time_ms"], line["what"], line.get("node")) for line in self.lines("events.jsonl")
                    if line["what"] != "done"]

        self.assertEqual(story("restart n1\n"), story("stop n1\nstart n1\n"))
        self.assertEqual(story("wait 5s\n"), story("at +5s\n"))
        self.assertEqual(story("restart n1 for 3s\nwait 3s\n"), story("stop n1 for 3s\nat +3s\n"))
        self.verdict("nodes wait restart running\nrestart restart wait\nwait 1s\nkill running\n"
                     "expect exit running 137\n", "sim")
        for lines, said in (("wait 9s\nat 5s kill n1", "from 9s on"), ("wait", "how long to pause"),
                            ("kill n1\nrestart n1", "start or resume it first"), ("every 1s for 2s wait 1s", "once")):
            self.assertIn(said, self.lab("check", self.write(f"nodes 2\n{lines}\n"), code=DAMAGED)[1])

    def test_restart_and_wait_with_processes(self):
        verdict = self.verdict("nodes 2\nperiod 100ms\npublish n1\nrestart n1\nwait 1s\npublish n1\n"
                               "expect clock * {n1:2} within 1m\n", "local", "--strict")
        self.assertGreaterEqual(verdict["end_ms"], 1000)
        self.assertEqual([line["node"] for line in self.lines("events.jsonl") if line["what"] == "started"],
                         ["n1", "n2", "n1"])

    def test_a_run_that_never_converged_is_infinite(self):
        name = self.write("nodes 4\nexchange off\nat 20s link * -> n4 loss $loss\npublish n1\nwait 5s\n")
        rows = self.rows(name, "--set", "loss=0,100", "--seeds", "1..2")
        self.assertEqual([(row["convergence_ms"] == "", row["rounds"] == "", row["coverage_percent"]) for row in rows],
                         [(False, False, "100")] * 2 + [(True, True, "75")] * 2)
        self.assertRegex(self.out, r"never +never +never +0 +loss=100 \(2 never converged\)")
        median, = re.findall(r'd="M[\d.]+ ([\d.]+)L[\d.]+ ([\d.]+)h[^"]*" class="median"', self.read("figure.svg"))
        self.assertGreater(float(median[0]), float(median[1]))
        self.assertIn(">never<", self.read("figure.svg"))

    def test_an_end_that_nobody_noticed_is_infinite(self):
        name = self.write("nodes 3\nat 20s $fault n3\nwait $time\n")
        for column in "first_detection_ms", "detection_ms":
            rows = self.rows(name, "--set", "fault=kill,restart", "--set", "time=1s,2m", "--plot", column)
            self.assertEqual([row[column] == "" for row in rows], [True, False, True, True])
            self.assertRegex(self.out, r"never +0 +fault=kill.*time=1s \(1 never noticed\)")
            self.assertEqual(self.out.count("(1 without a value)"), 2, self.out)

    def test_the_cost_of_events_leaves_out_the_time_before_them(self):
        row, = self.rows(self.write("nodes 4\nat 9.5s expect datagrams >= 1\n"), "--csv")
        self.assertEqual((row["coverage_percent"], row["datagrams_since_first_event"]), ("", ""))
        written, = self.rows(self.write(f"nodes 4\nat 9.5s publish n1\n{AGREE}\n"), "--csv")
        self.assertEqual(int(written["datagrams_since_first_event"]), int(written["datagrams"]) - int(row["datagrams"]))

    def test_the_axis_is_the_one_that_makes_the_law_straight(self):
        for lines, values, plot, is_log in (("nodes 2\nlink latency ${x}ms\nat 30s", "10,20,40,80,160,1280", "max_ms", False),
                                            ("nodes $x\npush off\nat 3m", "2,4,8,16", "rounds", True)):
            self.rows(self.write(f"{lines} publish n1\n{AGREE}\n"), "--set", "x=" + values, "--plot", plot,
                      "--seeds", "1..25")
            self.assertEqual("logarithmic" in self.read("figure.svg"), is_log, self.out)

    def test_a_fixed_period_has_one_exchange_a_node(self):
        def exchanges(slowdown):
            self.verdict(f"nodes 16\npush off\nslowdown {slowdown}\nat 3m publish n1\n{AGREE}\nwait 1s\n", "sim")
            begun = [line["time_ms"] for line in self.lines("exchanges.jsonl")]
            return sum(120000 <= ms < 180000 for ms in begun) / 16 / 60, sum(180000 <= ms < 180050 for ms in begun)

        idle, at_once = exchanges("off")
        self.assertAlmostEqual(idle, 1, delta=0.06)
        self.assertLess(at_once, 5)
        self.assertLess(exchanges("on")[0], 0.2)

    def test_failures_say_what_differs(self):
        checks = self.verdict("nodes 10\nat 20s partition n10 | *\npublish n1\nexpect converged within 5s\n"
                              "expect member n2 silent on n1\n", "sim", code=NO)["checks"]
        self.assertEqual([check["witness"] for check in checks[:2]],
                         [["n10 has {}", "n1 n2 n3 n4 n5 n6 n7 n8 n9 have {n1:1}"], ["n1 shows n2 as alive"]])

    def test_results_follow_the_umask(self):
        for mask in 0o022, 0o077:
            self.addCleanup(os.umask, os.umask(mask))
            self.lab("run", "restart")
            self.lab("report")
            self.assertEqual({path.stat().st_mode & 0o777 for path in Path(self.place, "gossip-lab/latest").iterdir()},
                             {0o666 & ~mask})

    def test_the_campaigns_run(self):
        if not shutil.which("jq"):
            self.skipTest("the campaigns need jq")
        for words, said in ((["loss-curve", "1"], " 50 %"), (["split-crash", "2", "0", "0"], "2 passed"),
                            (["same-clocks", "2", "sim"], "run 2 of 2: the same"),
                            (["scenarios", "2", "sim"], "all have passed")):
            with self.subTest(words=words):
                done = subprocess.run([Path(labs.EXAMPLES, "../../scripts/experiments", words[0]), *words[1:]],
                                      cwd=self.place, capture_output=True, text=True, check=False,
                                      env={**os.environ, "GOSSIP": labs.GOSSIP, "NAMES": "carts restart"})
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertIn(said, done.stdout)


if __name__ == "__main__":
    labs.main()
