#!/usr/bin/env python3
"""Experiments with the command, as a user runs them.

usage: lab.py GOSSIP EXAMPLES [NAME]...    EXAMPLES is the directory of scripts; NAMEs choose tests
"""

import json
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import unittest

GOSSIP = None
EXAMPLES = None
PATIENCE = 300
OK, NO, USAGE, DAMAGED, NO_MEMORY, INPUT_OUTPUT, CONFIGURATION = 0, 1, 2, 65, 71, 74, 78


class LabTest(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory(prefix="gossip-lab-")
        self.addCleanup(place.cleanup)
        self.place = place.name

    def lab(self, *arguments, code=OK, **keywords):
        """Runs it to its end; what it has printed."""
        keywords = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, **keywords}
        done = subprocess.run([GOSSIP, "lab", *arguments], cwd=self.place, timeout=PATIENCE,
                              stderr=subprocess.PIPE, check=False, **keywords)
        text = (done.stdout or b"").decode() + done.stderr.decode()
        self.assertEqual(done.returncode, code, text)
        self.err = done.stderr.decode()
        return (done.stdout or b"").decode()

    def write(self, text, name="x.lab"):
        with open(os.path.join(self.place, name), "w", encoding="utf-8") as file:
            file.write(text)
        return name

    def test_split_crash(self):
        """The experiment that others lose events in, by a hundred seeds."""
        script = os.path.join(EXAMPLES, "split-crash.lab")
        out = self.lab("run", script, "--seeds", "1..100", "--json")
        verdicts = [json.loads(line) for line in out.splitlines()]
        self.assertEqual(verdicts.pop(), {"seeds": [1, 100], "passed": 100, "failed": 0})
        self.assertEqual([verdict["seed"] for verdict in verdicts], list(range(1, 101)))
        for verdict in verdicts:
            passed = [check["check"] for check in verdict["checks"] if check["passed"]]
            self.assertEqual(len(passed), 10)
            self.assertIn("expect deliveries * 10", passed)

    def test_same_seed(self):
        """The same seed does the same, and another does something else."""
        script = os.path.join(EXAMPLES, "split-crash.lab")
        first = self.lab("run", script, "--seed", "3")
        again = self.lab("run", script, "--seed", "3")
        self.assertEqual(first.replace("crash-1", "crash-2"), again)
        for name in "events.jsonl", "samples.jsonl":
            self.assertEqual(self.read("gossip-lab/split-crash-1", name),
                             self.read("gossip-lab/split-crash-2", name))
        other = self.lab("run", script, "--seed", "4")
        self.assertNotEqual(first.splitlines()[1:-3], other.splitlines()[1:-3])

    def test_failing(self):
        """What does not hold is shown with what was seen where, and exits with 1."""
        out = self.lab("run", self.write(
            "nodes 3\nat 5s partition n1 | *\n  publish n1 \"lost\"\nat 9s\nexpect no-loss\n"
            "expect converged\nexpect clock n2 {n2:1}\nexpect relation n1:1 n2:1 before\n"
            "expect exit n3 0\nexpect deliveries * 3\nexpect concurrent 1\nkill n3\n"
            "expect exit n3 137\nexpect causal\n"), code=NO)
        for line in (
                "  FAILED  expect no-loss ",
                "n1:1 \"lost\", published by n1 at 5.000 s, is not at n2 n3; it is at n1",
                "n1 has {n1:1}", "n2 has {}", "n2:1 was never shown", "n3 runs still",
                "there were 1 deliveries", "0 of 0 pairs are concurrent",
                "  ok      expect exit n3 137", "  ok      expect causal",
                "FAILED: 7 of 11 checks did not pass"):
            self.assertIn(line, out)

    def test_no_memory(self):
        """Wherever the memory runs out, the lab says so, and does not abort."""
        with open(GOSSIP, "rb") as program:
            if b"__asan_init" in program.read():
                self.skipTest("AddressSanitizer needs the whole address space")
        script = self.write("nodes 4\npublish * 20\nat 2s stop n1\nbackup n1\nrestore n1\nclone n1 as n5\n")
        told = 0
        for limit in range(4 << 20, 256 << 20, 64 << 10):
            done = subprocess.run(["prlimit", f"--as={limit}", GOSSIP, "lab", "run", script, "--seed", "1"],
                                  cwd=self.place, capture_output=True, timeout=PATIENCE, check=False)
            self.assertNotEqual(done.returncode, -signal.SIGABRT, (limit, done.stderr))
            self.assertNotRegex(done.stdout, rb"I8, bounds.*: out of memory", limit)
            self.assertFalse(told and done.returncode < 0, (limit, done.returncode))  # Before, the loader may fail.
            told += done.returncode == NO_MEMORY and b"no memory is left" in done.stderr
            if done.returncode == OK:
                break
        self.assertEqual(done.returncode, OK, done.stderr)
        self.assertGreater(told, 0)

    def test_bad_script(self):
        """A fault is one line, by file and line; nothing is played."""
        out = self.lab("run", self.write("nodes 3\nkill n9\n"), code=DAMAGED)
        self.assertEqual(out, "")
        self.assertEqual(self.err, "gossip: lab: x.lab:2: found n9, expected a node: n1 n2 n3\n")
        self.lab("run", "none.lab", code=CONFIGURATION)
        self.assertRegex(self.err, r"^gossip: cannot open none.lab: .{20,}\n$")
        self.lab("run", "nothing", code=CONFIGURATION)
        self.assertIn("`gossip lab list` shows", self.err)
        self.lab("run", ".", code=INPUT_OUTPUT)
        self.assertEqual(len(self.err.splitlines()), 1)

    def names(self):
        return [json.loads(line)["name"] for line in self.lab("list", "--json").splitlines()]

    def read(self, *path):
        with open(os.path.join(self.place, *path), encoding="utf-8") as file:
            return file.read()

    def test_ready(self):
        """Each script that comes with the command is one of the examples, and holds."""
        names = self.names()
        self.assertEqual(sorted(name + ".lab" for name in names), sorted(set(os.listdir(EXAMPLES)) - {"shops.md", "fleet.md"}))
        names = [name for name in names if name not in ("shops", "fleet")]  # They have tests of their own.
        for name in names:
            for seed in ("1",) if name in ("scale", "broadcast") else ("1", "2", "10"):
                with self.subTest(name=name, seed=seed):
                    self.lab("run", name, "--seed", seed)

    def test_slow_disk(self):
        """Who waits for its disk has told nobody; killed then, it has the event after its next start, as
        a process whose log the system had taken already."""
        out = self.lab("run", self.write(
            "nodes 3\nat 5s disk n3 slow 5s\nat 10s publish n3 \"x\"\nat 11s expect events * 0\n"
            "at 14s expect events * 0\nat 16s expect events * 1\npublish n3 \"y\"\nat 17s kill n3\n"
            "at 20s disk n3 ok\nexpect events n1 n2 1\nstart n3\nexpect events * 2 within 10s\n"))
        self.assertIn("\nok: all ", out)

    def test_list(self):
        """By name, with a sentence on each that fits a line."""
        lines = self.lab("list").splitlines()
        self.assertEqual(len(lines), len(self.names()))
        for line in lines:
            self.assertRegex(line, r"^[a-z-]+ +[A-Z].*\.$")
            self.assertLessEqual(len(line), 120)

    def test_new(self):
        """A ready script is written once, and played from there."""
        self.assertEqual(self.lab("new", "carts"),
                         "carts.lab is written; play it with: gossip lab run carts.lab\n")
        with open(os.path.join(EXAMPLES, "carts.lab"), encoding="utf-8") as file:
            self.assertEqual(self.read("carts.lab"), file.read())
        self.lab("run", "carts.lab")
        self.lab("new", "carts", code=NO)
        self.assertIn("carts.lab exists already", self.err)
        self.lab("new", "carts", "my own.lab")
        self.lab("run", "my own.lab")
        self.assertEqual(self.lab("new", "carts", "-"), self.read("carts.lab"))
        self.lab("new", "cartz", code=USAGE)
        self.lab("new", "carts", "none/x.lab", code=CONFIGURATION)
        # A file stands before a ready script of the same name.
        self.write("nodes 1\nexpect events n1 1\n", "split")
        self.lab("run", "split", code=NO)

    def test_check(self):
        self.assertEqual(self.lab("check", "split-crash"), "split-crash: 5 nodes, 16 statements, "
                         "over after 60.000 s at the latest\n")
        self.lab("check", self.write("nodes 2\nkill n3\n"), code=DAMAGED)
        for place in ("local", "netns"):
            self.lab("check", "split-crash", "--on", place)
            self.lab("check", "bad-disks", "--on", place, code=DAMAGED)
            self.assertIn("--on sim", self.err)
        self.assertEqual(os.listdir(self.place), ["x.lab"])

    def test_results(self):
        """Every run has a directory of its own, and latest points to the newest."""
        self.lab("run", "split-crash", "--seed", "10")
        self.lab("run", "split-crash", "--seed", "3")
        out = self.lab("run", "carts", "--out", "there")
        self.assertIn("\nresults: there/carts-1\nagain:   gossip lab run "
                      "there/carts-1/script.lab --on sim --seed 1\n", out)
        self.assertEqual(os.readlink(os.path.join(self.place, "gossip-lab/latest")), "split-crash-2")
        self.assertEqual(sorted(os.listdir(os.path.join(self.place, "gossip-lab/latest"))),
                         ["events.jsonl", "exchanges.jsonl", "samples.jsonl", "script.lab", "summary.txt",
                          "verdict.json", "versions.json"])
        latest = "gossip-lab/latest"
        verdict = json.loads(self.read(latest, "verdict.json"))
        self.assertTrue(verdict["passed"])
        self.assertEqual((verdict["seed"], verdict["events"], verdict["deliveries"]), (3, 2, 8))
        self.assertEqual(verdict["latency"]["count"], 8)
        self.assertEqual(verdict["latency_same_part"]["count"], 3)
        self.assertEqual(verdict["latency_other_part"]["count"], 5)
        self.assertGreater(verdict["latency_other_part"]["p50_ms"], 15000)
        self.assertTrue(verdict["heals"][0]["agreed"])
        self.assertGreater(verdict["longest_gap"]["ms"], 15000)
        events = [json.loads(line) for line in self.read(latest, "events.jsonl").splitlines()]
        self.assertEqual([event["time_ms"] for event in events],
                         sorted(event["time_ms"] for event in events))
        shown = {(event["node"], event["event"]) for event in events
                 if event["what"] in ("published", "delivered")}
        self.assertEqual(shown, {(node, dot) for node in ("n1", "n2", "n3", "n4", "n5")
                                 for dot in ("n1:1", "n3:1")})
        self.assertEqual([event["code"] for event in events if event["what"] == "ended"], [137])
        samples = [json.loads(line) for line in self.read(latest, "samples.jsonl").splitlines()]
        self.assertEqual([sample["clock"] for sample in samples if sample.get("node") == "n5"][-1],
                         {"n1": 1, "n3": 1})
        self.assertEqual([sample for sample in samples if sample["what"] == "traffic"][-1]["bytes"],
                         verdict["bytes"])
        self.assertIn("ok: all 10 checks passed", self.read(latest, "summary.txt"))
        self.assertEqual(self.read(latest, "script.lab"), self.lab("new", "split-crash", "-"))
        self.assertEqual(json.loads(self.read(latest, "versions.json"))["on"], "sim")

    def test_no_place(self):
        """Where results cannot be written that is said, and they are shown all the same."""
        self.write("", "file")
        for place in "file", "none/there":
            for many in (), ("--seeds", "1..2"):
                out = self.lab("run", "carts", "--out", place, *many, code=CONFIGURATION)
                self.assertIn("passed", out)
                self.assertNotIn("results:", out)
        os.makedirs(os.path.join(self.place, "out/latest"))
        self.assertIn("results: out/carts-1\n",
                      self.lab("run", "carts", "--out", "out", code=INPUT_OUTPUT))
        self.assertIn("latest", self.err)
        self.assertEqual(sorted(os.listdir(os.path.join(self.place, "out"))), ["carts-1", "latest"])

    def test_full_disk(self):
        """What there is room for is kept, the rest is named, and the verdict is shown."""
        def limit():
            resource.setrlimit(resource.RLIMIT_FSIZE, (2000, 2000))

        for number, arguments in enumerate(((), ("--json",), ("--seeds", "1..3")), 1):
            with self.subTest(arguments=arguments):
                out = self.lab("run", "split-crash", *arguments, code=INPUT_OUTPUT,
                               preexec_fn=limit)
                self.assertIn("ed\":true" if arguments == ("--json",) else "passed", out)
                directory = "gossip-lab/split-crash-%d" % number
                self.assertIn(directory, out)
                self.assertEqual(os.readlink(os.path.join(self.place, "gossip-lab/latest")),
                                 os.path.basename(directory))
                self.assertEqual(self.read(directory, "script.lab"),
                                 self.lab("new", "split-crash", "-"))
                lost = "seeds.jsonl" if "--seeds" in arguments else "events.jsonl"
                self.assertFalse(os.path.exists(os.path.join(self.place, directory, lost)))
                self.assertTrue(os.path.exists(os.path.join(self.place, directory, "versions.json")))

    def test_json(self):
        verdict = json.loads(self.lab("run", self.write(
            "nodes 2\nat 5s publish n1 \"\\x00\\\\ \u00e4 \U0001f600\"\nexpect deliveries * 2 within 20s\n"
            "expect deliveries * 3\n"), "--json", code=NO))
        self.assertFalse(verdict["passed"])
        self.assertEqual([check["passed"] for check in verdict["checks"]],
                         [True, False, True, True])
        self.assertEqual(verdict["checks"][1]["line"], 4)
        self.assertEqual(verdict["checks"][1]["witness"][0], "there were 2 deliveries")
        published = [event for event in map(json.loads,
                                            self.read("gossip-lab/latest/events.jsonl").splitlines())
                     if event["what"] == "published"]
        self.assertEqual(published[0]["data"], "\0\\ \u00e4 \U0001f600")
        self.assertTrue(self.read("gossip-lab/latest/events.jsonl").isascii())

    LOSSY = ("nodes 4\nlink latency 5ms\nat 5s partition n1 n2 | n3 n4\nat 6s\n  publish n1 \"a\"\n"
             "load 3/s until 20s\nat 8s kill n4\nat 9s start n4\nat 21s heal\n"
             "at 22s partition n1 | n2 n3 n4\nat 23s publish n1 2\nat 24s expect no-loss # not so\n")

    def test_seeds(self):
        out = self.lab("run", "split-crash", "--seeds", "1..5")
        self.assertIn("split-crash on sim, seeds 1 to 5: 5 passed, 0 failed\n", out)
        self.assertEqual(self.err, "")
        self.assertEqual(len(self.read("gossip-lab/latest/seeds.jsonl").splitlines()), 5)
        out = self.lab("run", self.write(self.LOSSY), "--seeds", "7..8", code=NO)
        self.assertIn("seeds 7 to 8: 0 passed, 2 failed\n  seed 7        expect no-loss, line 12\n", out)
        self.assertIn("again:   gossip lab run gossip-lab/x-1/script.lab --on sim --seed 7\n", out)
        self.assertEqual(json.loads(self.read("gossip-lab/latest/verdict.json"))["seed"], 7)
        lines = self.lab("run", "x.lab", "--seeds", "7..8", "--json", code=NO).splitlines()
        self.assertEqual([json.loads(line).get("seed") for line in lines], [7, 8, None])
        self.assertEqual(json.loads(lines[2]), {"seeds": [7, 8], "passed": 0, "failed": 2})

    def test_shrink(self):
        """What is not needed for a failure is left out, and what is left fails in the same way."""
        out = self.lab("run", self.write(self.LOSSY), "--shrink", code=NO)
        less = out[out.index("nodes 4\n", out.index("# The least of it")):]
        self.assertLessEqual(len(less.splitlines()), 5)
        self.assertIn("at 24s expect no-loss\n", less)
        self.assertIn("  FAILED  expect no-loss",
                      self.lab("run", self.write(less, "less.lab"), code=NO))

    CONFLICT = ('nodes 3\nat 5s put n1 "other" "x"\nget n1 "k" as r\nget n2 "k" as unused\n'
                'put n1 "k" "a"\nput n1 "k" "b" after r\nat 9s kill n3\n')

    def test_values(self):
        """Only exactly the values that are there pass."""
        seen = ['n2 has "b" "a" for "k"']
        cases = {'n2 "k" "a" "b"': [], '* "k" "b" "a"': [], '* "k" newest "b"': [],
                 '* "K" none': [], 'n2 "k" "a"': seen, 'n2 "k" "a" "a"': seen,
                 'n2 "k" "a" "b" "c"': seen, 'n2 "k" "a" "b\\x00"': seen,
                 'n2 "k" none within 2s': seen, 'n2 "k" newest "a"': seen,
                 'n2 "K" newest ""': ['n2 has none for "K"'], 'n2 "K" ""': ['n2 has none for "K"'],
                 'n2 n3 "K" none': ["n3 does not run"]}
        script = self.CONFLICT + "".join(f"expect values {case}\n" for case in cases)
        checks = json.loads(self.lab("run", self.write(script), "--json", code=NO))["checks"]
        self.assertEqual([(check["passed"], check["witness"]) for check in checks[:-2]],
                         [(not witness, witness) for witness in cases.values()])

    def test_same_values(self):
        """Each key is compared, at the nodes that are named."""
        out = self.lab("run", self.write(
            'nodes put get values\nat 5s put put "a" "1"\nat 6s partition values | *\n'
            'put get "b" "2"\nput values "b" "3"\nat 9s expect same-values put get\n'
            'expect same-values\nheal\nexpect same-values within 1m\n'), "--json", code=NO)
        self.assertEqual([check["witness"] for check in json.loads(out)["checks"]],
                         [[], ['put has "2" for "b"', 'values has "3" for "b"'], [], [], []])

    def test_values_shrink(self):
        """The puts that make the conflict are kept, with the read that one of them uses."""
        out = self.lab("run", self.write(self.CONFLICT + 'expect values n2 "k" "b"\n'), "--shrink",
                       code=NO)
        self.assertEqual(out[out.index("nodes 3\n", out.index("# The least of it")):],
                         'nodes 3\nat 5s get n1 "k" as r\nat 5s put n1 "k" "a"\n'
                         'at 5s put n1 "k" "b" after r\nat 9s expect values n2 "k" "b"\n')

    def test_values_unanswered(self):
        """A node that waits for its disk shows nothing, which is not `none`. A get waits for it."""
        script = ('nodes 2\nat 5s disk n1 slow %s\nput n1 "k" "a"\n'
                  'at 6s expect values n1 "j" none\nat 7s get n1 "k" as r\ndelete n1 "k" after r\n'
                  'expect values n1 "k" none within 1m\n')
        out = self.lab("run", self.write(script % "4s"), code=NO)
        self.assertIn('n1 cannot show "j": it waits for its disk', out)
        self.assertIn(' s  n1 has "a"\n', out)
        self.assertIn("FAILED: 1 of 4 checks", out)
        out = self.lab("run", self.write(script % "60s"), code=NO)
        self.assertIn("n1 cannot show the key: it waits for its disk", out)
        self.assertIn("within 1m: not reached", out)

    def test_long_key(self):
        """The longest key works. A title that is cut short stays text, and controls no terminal."""
        key = "\x9b" + "é" * 127
        script = f'nodes 1\nput n1 "{key}" "a"\nexpect values n1 "{key}" none\n'
        out = self.lab("run", self.write(script), code=NO)
        self.assertIn('n1 has "a" for ', out)
        self.assertNotIn("\x9b", out)
        check = json.loads(self.read("gossip-lab/latest/verdict.json"))["checks"][0]
        self.assertIn(check["check"], script)
        self.lab("check", self.write(f'nodes 1\nget n1 "{key}x"\n'), code=DAMAGED)
        self.assertIn("expected a key: 1 to 256 bytes", self.err)

    def test_values_page(self):
        """The script in docs/reference/lab.md holds."""
        part = self.read(EXAMPLES, "../../docs/reference/lab.md").split("\n## Values\n")[1].split("\n## ")[0]
        out = self.lab("run", self.write("".join(re.findall(r"(?m)^    .*\n", part))))
        self.assertIn("ok: all 4 checks", out)

    def test_interrupted(self):
        """Ctrl-C leaves nothing behind."""
        with subprocess.Popen([GOSSIP, "lab", "run", "split-crash", "--seeds", "1..10000", "--json"],
                              cwd=self.place, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              start_new_session=True) as process:
            process.stdout.read(1) # One seed is done.
            os.killpg(process.pid, signal.SIGINT)
            process.communicate(timeout=PATIENCE)
            self.assertEqual(process.returncode, -signal.SIGINT)
        self.assertEqual(os.listdir(self.place), [])

    def test_grammar(self):
        """The grammar that help shows is that of docs/reference/lab.md, a page of it."""
        shown = subprocess.run([GOSSIP, "help", "experiments"], capture_output=True, text=True,
                               check=True).stdout
        grammar = [line for line in shown.splitlines() if line.startswith("    ")]
        with open(os.path.join(EXAMPLES, "../../docs/reference/lab.md"), encoding="utf-8") as file:
            self.assertIn("\n".join(grammar), file.read())
        self.assertLessEqual(len(grammar), 50)
        self.assertLessEqual(max(map(len, shown.splitlines())), 90)

    def test_clone_links(self):
        """A clone is in the part of the node that it is of, and its links are as slow."""
        out = self.lab("run", self.write(
            "nodes 3\nlink latency 500ms\nat 20s expect converged\npartition n1 | n2 n3\nstop n1\n"
            "clone n1 as copy\nstart copy\npublish n2\nat 60s expect events copy 0\nheal\n"
            "expect events copy 1 within 2m\nat +30s publish n2\n"
            "expect events copy 2 within 30s\n"))
        self.assertIn("ok: all 6 checks passed", out)
        verdict = json.loads(self.read("gossip-lab/latest/verdict.json"))
        self.assertGreaterEqual(verdict["latency_same_part"]["p50_ms"], 500)
        self.assertEqual(verdict["latency_other_part"]["count"], 1)

    def test_usage(self):
        for arguments in ([], ["run"], ["dance"], ["run", "a", "b", "--csv"], ["run", "a", "--on", "mars"],
                          ["list", "x"], ["new"], ["new", "a", "b", "c"], ["check"],
                          ["list", "--seed", "1"], ["run", "a", "--seeds", "1"],
                          ["run", "a", "--seeds", "2..1"], ["run", "a", "--seeds", "1..2..3"],
                          ["run", "a", "--seed", "x"], ["run", "a", "--seed", "-1"],
                          ["run", "a", "--seed", "99999999999999999999999"]):
            with self.subTest(arguments=arguments):
                self.lab(*arguments, code=USAGE)
                self.assertRegex(self.err, r"^gossip: lab: .{10,}\n$")

    def test_full_output(self):
        script = os.path.join(EXAMPLES, "split-crash.lab")
        with open("/dev/full", "wb") as full:
            self.lab("run", script, code=INPUT_OUTPUT, stdout=full)


def main():
    global GOSSIP, EXAMPLES
    GOSSIP, EXAMPLES = map(os.path.abspath, sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2)


if __name__ == "__main__":
    main()
