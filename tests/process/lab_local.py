#!/usr/bin/env python3
"""Experiments with real processes, as a user runs them.

usage: lab_local.py GOSSIP EXAMPLES [NAME]...    EXAMPLES is the directory of scripts; NAMEs choose
                                                 tests
"""

import json
import os
import subprocess

import labs
from labs import DAMAGED, NO, USAGE, LabTest


class LocalTest(LabTest):
    def test_split_crash(self):
        """The experiment that others lose events in, twice at once."""
        script = os.path.join(labs.EXAMPLES, "split-crash.lab")
        runs = [self.start("run", script, "--on", "local", "--out", "out%d" % i)
                for i in range(2)]
        for run in runs:
            out, _ = self.finish(run)
            self.assert_split_crash(out)

    def test_same_clocks(self):
        self.assert_same_clocks("local")

    def test_program(self):
        self.assert_program("local")

    def test_program_that_ends(self):
        out, _ = self.lab("run", self.write('nodes 1\nprogram "./no-such-program"\n'), "--on", "local", code=NO)
        self.assertIn("n1 has ended by itself", out)
        self.assertIn("no-such-program", self.read("n1.log"))

    def test_program_behind_a_wrapper(self):
        """The wrapper's child ends with it. A fault that is due ends before the next statement."""
        self.write('"%s" node "$@"\ntrue\n' % labs.GOSSIP, "wrapper")
        self.lab("run", self.write('nodes 2\nperiod 100ms\nprogram "sh wrapper"\n' + "kill n1\nstart n1\nstop n2\nstart n2\n" * 5
                                   + 'kill n2 for 1ms\nrun n1 "sleep 0.01"\nexpect converged n1 n2\n'), "--on", "local")

    def test_renewals_and_floors_raise_no_alarm(self):
        self.assert_renewals_and_floors_raise_no_alarm("local")

    def test_signals_of_its_parent(self):
        """It needs exit codes, and its commands end at a closed pipe. Other ignored signals stay so."""
        self.write("mask=$(sed -n 's/^SigIgn:\\t//p' /proc/$$/status); echo $((0x$mask & 0x1011003))\n", "ignored")
        before = "env", "--ignore-signal=CHLD,HUP,INT,PIPE"
        self.lab("run", self.write('nodes 2\nrestart n2\nexpect output n1 "sh ignored" "3"\nrun n1 "test $(sh ignored) = 3"\n'),
                 "--on", "local", before=before)
        self.lab("up", "1", before=before)
        try:
            self.assertIn("it has ended with 3", self.lab('run n1 "exit 3"', code=NO)[1])
        finally:
            self.lab("down")
        with subprocess.Popen([*before, labs.GOSSIP, "dev", "1"], stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "TMPDIR": self.temporary}) as dev:
            is_up = any("Ctrl-C" in line for line in dev.stdout)
            dev.terminate()
        self.assertEqual((is_up, dev.returncode), (True, 0))

    def test_failed_command_by_hand(self):
        self.lab("up", "1")
        try:
            self.assertIn("it has ended with 3", self.lab('run n1 "exit 3"', code=NO)[1])
        finally:
            self.lab("down")

    def test_settings(self):
        """Both places deliver without pushes, prune by keep, tell equal texts apart and notice an end."""
        script = self.write(r"""nodes 3
            period 100ms
            push off
            fanout 2
            choice round-robin
            keep 2
            publish n1 6
            expect converged within 60s
            expect pruned n1 >= 3 within 60s
            partition n1 | *
            put n1 n2 "k" "x"
            expect same-values n1 n2
            heal
            expect same-values within 60s
            kill n3
            expect member n3 silent within 60s""")
        for place in "sim", "local":
            out, _ = self.lab("run", script, "--on", place, code=NO)
            verdict = json.loads(self.read("verdict.json"))
            self.assertEqual([check["line"] for check in verdict["checks"] if not check["passed"]], [12], out)
            self.assertEqual((verdict["by_push"], verdict["by_exchange"] > 0), (0, True))
            self.assertGreater(verdict["detection_ms"], 0)

    def test_datagrams_into_a_cut_count(self):
        script = self.write("nodes 2\nperiod 1m\npublish n1\nexpect converged within 60s\npartition n1 | n2\n"
                            "load 100/s on n1 for 2s\n")
        for place in "sim", "local":
            self.lab("run", script, "--on", place)
            samples = [json.loads(line) for line in self.read("samples.jsonl").splitlines()]
            counts = [sample["datagrams"] for sample in samples if "datagrams" in sample]
            self.assertGreater(counts[-1], counts[0] + 5, place)

    def test_expectations(self):
        self.assert_expectations("local")

    def test_writes(self):
        self.assert_writes("local")
        self.assert_restarts("local")

    def test_unconfirmed(self):
        """Such a write is not refused: its event is there."""
        self.verdict("nodes 2\nkill n2\npublish n1 received-by 1\nexpect events n1 1\n", "local")
        self.assertEqual(self.warnings(), {"unconfirmed": 1})

    def test_operations(self):
        self.assert_operations("local")

    def test_values(self):
        for place in "sim", "local":
            with self.subTest(place=place):
                self.assert_values(place)

    def test_figures_leave_out_who_is_out(self):
        self.assertIn("all had everything after", self.lab("run", "leavers")[0])

    def test_members_and_floors(self):
        """A floor or an eviction excuses only the events that it covers."""
        script = self.write("""nodes a b c down b c
            period 100ms
            absent-after 1h
            put a "k" "v"
            publish a 4
            prune a older-than 1h
            expect pruned a 0
            prune a keep 1
            start b c
            expect converged within 60s
            expect pruned * 4
            expect values * "k" "v" within 60s
            expect no-loss within 60s
            expect events b c 1
            partition c | *
            publish c "void"
            evict c by a
            expect member c evicted within 60s
            partition a | b | c
            publish a "missing"
            expect no-loss
            expect pruned b 5
            leave b
            expect member b left
            expect member b left on b within 60s
            partition c | *
            expect member b left within 60s
            stop b
            publish *
            prune a
            expect pruned * 8
            expect causal
            expect monotonic
            expect no-duplicates
            """)
        for place in "sim", "local":
            with self.subTest(place=place):
                out, _ = self.lab("run", script, "--on", place, "--json", code=NO)
                failed = {check.get("line"): "\n".join(check["witness"])
                          for check in json.loads(out)["checks"] if not check["passed"]}
                self.assertRegex(failed.pop(21), r'\Aa:6 "missing", .* is not at b; it is at a\Z')
                self.assertEqual(failed, {22: "b has 4 events below its floor", 24: "a shows b as active"})

    def test_processes(self):
        """What can be done to a process is done, and told."""
        out, _ = self.lab("run", self.write(
            "nodes 3\nperiod 100ms\npublish n1 2\nexpect converged within 30s\npause n3\n"
            "publish n1 1\nat +500ms expect events n3 2\nresume n3\nexpect events n3 3 within 30s\n"
            "stop n2\nexpect exit n2 0\nbackup n2\nstart n2\npublish n2 1\n"
            "expect converged within 30s\nkill n2\nexpect exit n2 137\nrestore n2\nstart n2\n"
            "publish n2 1\nexpect converged within 60s\nexpect no-loss\nexpect causal\n"
            "expect no-duplicates\nexpect clock * {n1:3 n2:1 n2'2:2}\n"), "--on", "local")
        self.assertIn("\nok: all ", out)

    def test_turns(self):
        """What repeats has the same turns everywhere, the last one too."""
        script = self.write(
            "nodes 2\nperiod 100ms\nevery 500ms until 2s publish n1\n"
            "at 1s every 500ms until 2s partition n1 | *\nat 1250ms every 500ms until 2250ms heal\n"
            "at 2300ms expect converged within 60s\nexpect events n1 5\n")
        for place in "sim", "local":
            out, _ = self.lab("run", script, "--on", place)
            self.assertEqual(out.count(" heal\n"), 3, out)

    def test_clone(self):
        """A copy has been shown what its original had, and goes on from there."""
        script = self.write(
            "nodes 2\nperiod 100ms\npublish n1 2\nexpect converged within 60s\nkill n1\n"
            "clone n1 as n3\nstart n3\nexpect events n3 2 within 30s\npublish n3 1\n"
            "expect events n2 n3 3 within 60s\nexpect causal\nexpect no-duplicates\n")
        for place in "sim", "local":
            self.lab("run", script, "--on", place)

    def test_copy_that_stops(self):
        """A copy ends as soon as it knows what it is, while its clock is asked for all the time."""
        script = self.write(
            "nodes 2\nperiod 100ms\nat 1s stop n1\nclone n1 as copy\nload 200/s on n2 until 3s\n"
            "start n1\nstart copy\nexpect clock n1 {n2:1000000} within 1s\n"
            "expect exit copy 78 within 20s\n")
        for _ in range(5):
            out, _ = self.lab("run", script, "--on", "local", code=NO)
            self.assertIn("n1 has {", out)
            self.assertIn("  ok      expect exit copy 78", out)

    def test_failing(self):
        """A cut is one: nothing passes, also not to a node that starts inside it."""
        out, _ = self.lab("run", self.write(
            "nodes 3\nperiod 100ms\npartition n1 | *\npublish n1 \"lost\"\nat 500ms kill n3\n"
            "at 1s start n3\nat 2s expect no-loss\nexpect events n2 0\n"), "--on", "local", code=NO)
        self.assertIn("n1:1 \"lost\", published by n1", out)
        self.assertIn("is not at n2 n3; it is at n1", out)
        self.assertIn("  ok      expect events n2 0", out)
        self.assertIn("again:   gossip lab run gossip-lab/x-1/script.lab --on local\n", out)
        with open(os.path.join(self.place, "gossip-lab/latest/n3.log"), encoding="utf-8") as file:
            log = file.read()
        self.assertEqual(log.count(" event=ready "), 2)
        self.assertEqual(log.count(" event=faults-allowed "), 2)

    def test_refused(self):
        """What needs a virtual disk or clock is refused before anything starts."""
        for statement in ("skew n1 +1s", "disk n1 full", "kill n1\nbackup n1\nrestore n1 machine"):
            _, err = self.lab("run", self.write("nodes 2\n" + statement + "\n"), "--on", "local",
                              code=DAMAGED)
            self.assertRegex(err, r"^gossip: lab: x.lab:\d: found .*--on sim\n$")
        self.lab("run", "split", "--on", "local", "--shrink", code=USAGE)
        self.assertFalse(os.path.exists(os.path.join(self.place, "gossip-lab")))

    def test_too_few_descriptors(self):
        """The stage leaves its failure to the verdict, and prints nothing itself."""
        script = self.write("nodes 6\npublish * 2\nexpect converged within 10s\n")
        for limit in range(24, 64):
            process = self.start("run", script, "--on", "local", before=["prlimit", f"--nofile={limit}:{limit}"])
            out, err = process.communicate(timeout=labs.PATIENCE)
            self.assertNotIn("cannot make a socket", err)
            if process.returncode == labs.OK:
                return
        self.fail(out + err)

    def test_interrupted(self):
        """Ctrl-C in any phase leaves no process and no file behind."""
        self.assert_ends("local", [lambda pid: os.listdir(self.temporary),
                                   lambda pid: self.nodes() >= 1, lambda pid: self.nodes() >= 3])

    def test_killed(self):
        """Processes do not outlive the run, even where it cannot clear away."""
        self.assert_killed("local")


if __name__ == "__main__":
    labs.main()
