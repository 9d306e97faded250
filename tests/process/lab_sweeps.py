#!/usr/bin/env python3
"""Parameters, figures, and what a run leaves for an artefact.

usage: lab_sweeps.py GOSSIP EXAMPLES [NAME]...
"""

import csv
import json
import os
import re
import shlex
import shutil
import subprocess
from xml.etree import ElementTree

import labs
from labs import DAMAGED, NO, OK, USAGE


class SweepTest(labs.LabTest):
    DELAYED = ("set delay=4 # ms\nnodes 2\nlink latency ${delay}ms\nat 5s publish n1\n"
               "at 6s expect latency max <= 50ms\n")

    def again(self, command, *options, code=OK):
        return self.lab(*shlex.split(command)[2:], *options, code=code)[0]

    def rows(self):
        return list(csv.DictReader(self.read("runs.csv").splitlines()))

    def labels(self):
        return "\n".join(ElementTree.fromstring(self.read("figure.svg")).itertext())

    def test_convergence_by_loss(self):
        out, err = self.lab("run", "convergence", "--set", "loss=0,50", "--seeds", "1..2", "--csv")
        self.assertEqual(out, self.read("runs.csv"))
        self.assertEqual([(row["loss"], row["seed"], int(row["convergence_ms"]) <= 21)
                          for row in self.rows()],
                         [("0", "1", True), ("0", "2", True), ("50", "1", False), ("50", "2", False)])
        self.assertIn("figure:  gossip-lab/convergence-1/figure.svg\n", err)
        self.assertIn("Convergence time by loss", self.labels())
        self.assertEqual(self.again(err.split("again:")[1]), out)

    def test_combinations(self):
        """Values stay text in the table, the figure and the commands."""
        text = '"<b>,\'$x\' #"'
        out, _ = self.lab("run", self.write(self.DELAYED + "publish n2 $what\n"), "--plot", "max_ms",
                          "--set", "delay=9, 99", "--set", "what=1," + text, code=NO)
        self.assertEqual([(row["what"], row["passed"], row["max_ms"]) for row in self.rows()],
                         [("1", "true", "10"), (text, "true", "10"),
                          ("1", "false", "100"), (text, "false", "100")])
        self.assertRegex(out, r"100 +100 +100 +1 +delay=99 what=1\n")
        self.assertIn("what=" + text, self.labels())
        last = json.loads(self.read("seeds.jsonl").splitlines()[-1])
        os.remove(os.path.join(self.place, "x.lab"))
        self.assertEqual(json.loads(self.again(last["again"], "--json", code=NO))["set"],
                         {"delay": "99", "what": text})
        self.assertIn("link latency 99ms", self.again(re.search("alone:(.*)", out)[1], code=NO))

    def test_figure_for_a_paper(self):
        self.write("nodes 2\nat 5s link latency ${delay}ms\npublish n1\nat 9s expect no-loss\n", "secret.lab")
        sweep = "run", "secret.lab", "--set", "delay=1000,2100", "--plot", "max_ms"
        self.lab(*sweep)
        self.assertIn("Longest latency (s)", self.labels())
        self.assertNotIn("secret", self.read("figure.svg"))
        out, _ = self.lab(*sweep, "--title", "<a> it's", "--x-label", "d", "--y-label", "t", "--x-scale", "log",
                          "--curve", "ideal: delay + 1")
        for label in "<a> it's", "d, logarithmic", "t (s)", "ideal":
            self.assertIn(label, self.labels().splitlines())
        figure = self.read("figure.svg")
        curve, median = (re.findall(r"[ML]([\d.]+ [\d.]+)", re.search(f'd="([^"]*)" class="{name}"', figure)[1])
                         for name in ("curve", "median"))
        self.assertEqual([curve[0], curve[-1]], median)
        self.again(out.split("again:")[1])
        self.assertEqual(self.read("figure.svg"), figure)
        self.lab(*sweep, "--title", "", "--x-label", "", "--y-label", "")
        self.assertNotRegex(self.labels(), "Longest|delay|sim")

    def test_logarithmic_y_axis(self):
        script = self.write("nodes 2\nat 5s link latency ${delay}ms\npublish n1\nat 9s expect no-loss\n")
        out, _ = self.lab("run", script, "--set", "delay=0,9,99,999", "--plot", "max_ms", "--y-scale", "log",
                          "--curve", "delay")
        self.assertIn("--y-scale log", out)
        self.assertLessEqual({"0", "1", "10", "100", "1000", "Longest latency (ms), logarithmic"},
                             set(self.labels().splitlines()))
        _, ten, hundred, thousand = map(float, re.findall(r'class="run" \S+ cy="(.*?)"', self.read("figure.svg")))
        self.assertAlmostEqual((ten - hundred) / (hundred - thousand), 1, delta=0.01)
        self.lab("run", script, "--set", "delay=1,2", "--plot", "passed", "--y-scale", "log")
        self.assertNotRegex(self.read("figure.svg"), "nan|inf")

    def test_real_processes_repeat(self):
        script = self.write("nodes $n\nperiod 100ms\npublish n1\nexpect converged within 30s\n")
        self.lab("run", script, "--on", "local", "--set", "n=2,3", "--seeds", "1..2")
        self.assertEqual([(row["seed"], row["deliveries"]) for row in self.rows()],
                         [("1", "1"), ("2", "1"), ("1", "2"), ("2", "2")])
        self.assertIn("2 passed", self.lab("run", script, "--on", "local", "--set", "n=2", "--seeds", "1..2")[0])

    def test_share_of_failures(self):
        out, _ = self.lab("run", self.write("nodes $n\nkill any 1\nexpect converged n1\n"), "--set", "n=1,2",
                          "--seeds", "1..4", "--plot", "passed", code=NO)
        failed = sum(row["passed"] == "false" for row in self.rows()[4:])
        self.assertIn(failed, (1, 2, 3))
        self.assertRegex(out, rf"4 +100.0 % +4 +n=1\n +4 +{25 * failed}.0 % +{failed} +n=2\n")
        self.assertIn("Failed runs (%)", self.labels())

    def test_figure_lines(self):
        """They count only with --figure, and what is typed wins without changing the axes."""
        self.write("# figure: --set delay=1,2\r\n#figure:  --set n=2,3\n# figure: --seeds 1..2\n"
                   "# figure: --title It's # mine \r\nset n=2\n" + self.DELAYED.replace("nodes 2", "nodes $n"))
        self.assertNotIn("figure", self.lab("run", "x.lab")[0])
        self.lab("run", "x.lab", "--figure")
        self.assertEqual(len(self.rows()), 8)
        self.assertIn("It's # mine", self.labels().splitlines())
        self.lab("run", "x.lab", "--figure", "--set", "n=4,2", "--seed", "7", "--title", "other")
        self.assertEqual([list(row.values())[:3] for row in self.rows()[:2]], [["1", "4", "7"], ["1", "2", "7"]])
        self.assertNotIn("mine", self.labels())
        for line in "--out /", "--plot x", "--set", "title", "", "--seeds 2":
            self.assertRegex(self.lab("run", self.write("nodes 1\n# figure: " + line), "--figure", code=DAMAGED)[1],
                             "^gossip: lab: x.lab:2: .*--")

    def test_columns_of_the_exchange_loop(self):
        """They come after the released ones, and say what the verdict says."""
        self.write("nodes 3\npush off\nat 9s publish n1\nexpect converged within 1m\nkill n3\n"
                   "expect member n3 silent within 5m\n")
        for column in "rounds", "detection_ms":
            out, _ = self.lab("run", "x.lab", "--plot", column)
            row, = self.rows()
            self.assertRegex(out, f"{column}\n.*\n +{row[column]} ")
        self.assertEqual(list(row)[11:], ["datagrams_per_event", "rounds", "first_detection_ms", "detection_ms",
                                          "false_alarms", "by_push", "by_exchange", "reused_names",
                                          "coverage_percent", "datagrams_since_first_event"])
        self.assertEqual(float(row["rounds"]), int(row["convergence_ms"]) / 1000)
        self.assertLessEqual(int(row["first_detection_ms"]), int(row["detection_ms"]))
        self.assertEqual(list(row.values())[-6:-2], ["0", "0", "2", "0"])

    def test_ready_figures_can_be_drawn(self):
        names = [name[:-4] for name in os.listdir(labs.EXAMPLES)
                 if name.endswith(".lab") and "# figure:" in self.read(name, labs.EXAMPLES)]
        self.assertIn("rounds", names)
        for name in names:
            self.assertGreater(len(self.lab("check", name, "--figure")[0].splitlines()), 1, name)
        self.lab("run", "rounds", "--figure", "--set", "n=2,4", "--seed", "1")
        self.assertIn("log2 n + ln n", self.labels().splitlines())

    def test_curve_refused(self):
        self.write("nodes 1\nlink latency $x\n")
        for values, options, error in (("1s,2s", ("--curve", "log(x)"), "from 'log(x)'"),
                                       ("1s,2s", ("--curve", "(x"), "ends too early"),
                                       ("1s,1000ms", ("--curve", "x"), "different numbers"),
                                       ("0,2s", ("--x-scale", "log"), "above 0"),
                                       ("1s,2s", ("--curve", "x") * 5, "at most 4")):
            self.assertIn(error, self.lab("run", "x.lab", "--set", "x=" + values, *options, code=USAGE)[1])
        self.assertNotIn("gossip-lab", os.listdir(self.place))

    def test_mixed_units(self):
        """The axis and the runs are those of the same values in one unit."""
        def drawn(values):
            self.lab("run", "x.lab", "--set", "x=" + values)
            return re.findall("<(?:path|circle)[^>]*>", self.read("figure.svg"))

        for quality, mixed, plain in (("latency", "1s,0,250ms", "1000ms,0ms,250ms"),
                                      ("bandwidth", "1 Mbps,56kbps,1Gbit/s", "125000B/s,7000B/s,125000000B/s")):
            self.write(f"nodes 2\nat 5s link {quality} $x\npublish n1\nexpect converged within 9s\n")
            self.assertEqual(drawn(mixed), drawn(plain))

    def test_again_of_seeds_that_pass(self):
        out, _ = self.lab("run", self.write(self.DELAYED), "--seeds", "3..4", "--set", "delay=19")
        self.write("")
        self.assertRegex(self.again(out.split("again:")[1]), "seeds 3 to 4: 2 passed.*\n.* 0.020 s")

    def test_results_named_like_their_script(self):
        for number in 1, 2:
            self.assertIn(f"results: carts/carts-{number}\n", self.lab("run", "carts", "--out", "carts/")[0])

    def test_no_value(self):
        self.lab("run", self.write("nodes 2\nat 5s cut * -> *\npublish n1\nat 6s heal\n"), "--csv")
        self.assertEqual([(row["convergence_ms"], row["p50_ms"]) for row in self.rows()], [("", "")])

    def test_refused(self):
        """Nothing is played if any case is wrong."""
        many = ",".join(map(str, range(1001)))
        self.write(self.DELAYED)
        for value in "delay", "delay=", "delay=1,", "=1", "dely=1", "delay=1\nheal", "delay=" + many:
            self.assertIn("--set", self.lab("run", "x.lab", "--set", value, code=USAGE)[1])
        for options in ("--csv", "--json"), ("--plot", "x"), ("--set", "delay=1") * 2:
            self.lab("run", "x.lab", *options, code=USAGE)
        self.assertRegex(self.lab("run", "x.lab", "--set", "delay=1,x", code=DAMAGED)[1],
                         "x.lab:3: found xms, .* --set delay=x\n")
        for line, error in {"kill $a": "--set a=VALUE", "kill ${a": "such as $loss",
                            "set a=1,2": "one value", "set a 1": "NAME=VALUE"}.items():
            self.assertRegex(self.lab("run", self.write("nodes 1\n" + line), code=DAMAGED)[1],
                             "x.lab:2: .*" + re.escape(error))
        self.assertNotIn("gossip-lab", os.listdir(self.place))

    def test_again(self):
        """The saved script needs neither the original nor its parameters."""
        for options, latency in ((), 5), (("--set", "delay=19"), 20):
            out, _ = self.lab("run", self.write(self.DELAYED), "--out=-it's", "--json", *options)
            self.write("")
            verdict = json.loads(self.again(json.loads(out)["again"], "--json"))
            self.assertEqual(verdict["latency"]["max_ms"], latency)

    def test_shrunk(self):
        """The saved script still misses the limit, rather than having nothing to measure."""
        self.write("nodes 2\ntopology $shape\nat 5s partition random for 2s\npublish any 1\n"
                   "at 20s kill any 1 for 1s\nexpect latency max <= 1s\n")
        for options in ("shape=line",), ("shape=line", "--seeds", "2..3"), ("shape=line,ring",):
            out, _ = self.lab("run", "x.lab", "--shrink", "--json", "--set", *options, code=NO)
            last = [json.loads(line) for line in out.splitlines()][-1]
            self.assertEqual(last["shrunk"].splitlines()[1:],
                             ["nodes 2", "at 5s partition random for 2s", "at 5s publish any 1",
                              "at 20s expect latency max <= 1s"])
            self.assertIn("deliveries took up to", self.again(last["shrunk_again"], code=NO))
            self.assertEqual(self.read("script.lab"), last["shrunk"])

    def shrunk(self, script):
        """The statements that are left, without their times."""
        self.lab("run", self.write(script), "--shrink", code=NO)
        return [re.sub(r"^at \S+ ", "", line) for line in self.read("shrunk.lab").splitlines()[1:]]

    def test_shrunk_event_stays_lost(self):
        """It is not merely behind a partition, on a stopped node, or on its way."""
        lost = ('nodes 3\nat 2s stop n2\nbackup n2\nstart n2\nat 5s partition n2 | *\n'
                'at 20s publish n2 "only copy"\nat 25s kill n2\nrestore n2\n')
        for rest in "start n2\nat 30s heal\n", "":
            left = self.shrunk(lost + rest + "at 1m skew n1 1s\nexpect no-loss\n")
            self.assertIn("restore n2", left)
            self.assertNotIn("skew n1 1s", left)
            self.assertIn("it is at no node", self.lab("run", "gossip-lab/latest/shrunk.lab", code=NO)[0])

    def test_shrunk_has_no_new_fault(self):
        """Each fault below is over, and would fail the check as well if its end were removed."""
        for fault, end in (("partition n1 | n2", "heal"), ("link loss 100%", "link loss 0%"), ("kill n2", "start n2"),
                           ("disk n2 full\npublish n1 40 of 60000", "disk n2 ok")):
            cause = "link loss 100%" if end == "heal" else "cut n1 -> n2"
            self.assertIn(cause, self.shrunk(
                f"nodes 2\nat 2s {fault}\npublish n1\nat 3s {cause}\n{end}\nat 9s expect no-loss n1 n2\n"), fault)

    def test_shrunk_failure_lasts(self):
        """Without the cut the check would still fail, but only because the event is on its way."""
        self.assertIn("cut n1 -> n2", self.shrunk(
            "nodes 2\nlink latency 100ms\nat 4s cut n1 -> n2\npublish n1\nexpect converged\n"))

    def test_shrunk_sees_the_same_amount(self):
        for check in "events n1 1", "events n1 >= 3", "clock n1 {n1:1}", "relation n1:1 n1:2 after":
            self.assertEqual(self.shrunk(f"nodes 2\nat 2s publish n1 2\nkill n2\nexpect {check}\n"),
                             ["nodes 2", "publish n1 2", "expect " + check])

    def test_shrunk_clone(self):
        """A clone stays while another line names it."""
        self.lab("run", self.write("nodes 1\nstop n1\nclone n1 as c\nexpect events c 1\n"),
                 "--shrink", code=NO)
        self.lab("run", "gossip-lab/latest/shrunk.lab", code=NO)

    def test_commit_is_written(self):
        self.lab("run", self.write("nodes 1\n"))
        built = re.search('= "(.*)"', self.read("lab/sim/play/commit.c", os.path.dirname(labs.GOSSIP)))[1]
        self.assertEqual(json.loads(self.read("versions.json"))["commit"], built or None)

    def test_commit_is_our_own(self):
        if not shutil.which("git"):
            self.skipTest("there is no git")
        inner = os.path.join(self.place, "inner")
        os.mkdir(inner)
        script = os.path.join(labs.EXAMPLES, "../../cmd/lab/sim/play/commit.sh")

        def run(*command):
            return subprocess.check_output(command, cwd=self.place, text=True, env={
                "PATH": os.environ["PATH"], "MESON_PROJECT_DIST_ROOT": inner})

        def found(root):
            return re.findall('= "?([^";]*)', run("sh", script, root))

        run("git", "init", "-q")
        run("git", "add", self.write("a"))
        run("git", "-c", "user.name=t", "-c", "user.email=t@example.org", "commit", "-qm", "a")
        commit = run("git", "rev-parse", "HEAD").strip()
        self.assertEqual(found(self.place), [commit, "false"])
        self.write("changed")
        self.assertEqual(found(self.place), [commit, "true"])
        self.assertEqual(found(inner), ["", "false"])
        run("sh", script, self.place, "dist")
        self.assertEqual(found(inner), [commit, "false"])


if __name__ == "__main__":
    labs.main()
