"""Experiments with real processes, as a user runs them: what their tests share."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

GOSSIP = None
EXAMPLES = None
PATIENCE = 240
OK, NO, USAGE, DAMAGED = 0, 1, 2, 65

# After this n1 and n2 agree, n3 has written apart, n4 has stopped, and n5 has never heard anybody.
# With its long period n1 does not call n2 silent if that stalls.
STORY = """nodes 5 down n5
    period 100ms
    config n1 period = 2s
    config n1 keep = 1ms
    config n2 payload-max = 1KiB
    config n3 unheard-after = 1s
    expect member n2..n4 alive on n1 within 60s
    put n1 "k" "old"
    expect no-loss within 60s
    expect ready within 60s
    expect pruned n1 1 within 60s
    stop n4
    partition n3 | n5 | *
    start n5
    put n1 "k" "new"
    publish n3 "apart"
    publish n2 of 2KiB
    expect converged n1 n2 within 60s
    expect not healthy n3 within 60s
    expect member n4 silent on n1 within 120s
    expect member n2 alive on n1 within 60s
    """
# What is true then, and what is false.
EXPECTATIONS = {
    "converged n1 n2": "converged n1 n3",
    "same-values n1 n2": "same-values n1 n3",
    "clock n1 {n1:2}": "clock n3 {n1:2}",
    "clock n3:1 {n1:1 n3:1}": "clock n3:1 {n1:2 n3:1}",
    "relation n1:2 n3:1 concurrent": "relation n1:2 n3:1 before",
    "events n1..n3 2": "events n1 >= 3",
    "deliveries n1..n3 6": "deliveries n1..n3 <= 5",
    "concurrent 1": "concurrent 0",
    'values n1 n2 "k" "new"': 'values n3 "k" "new"',
    'sum n1 "none" 0': 'sum n1 "none" 1',
    "pruned n1 1": "pruned n2 1",
    "member n4 active on n1": "member n4 left on n1",
    "member n3 n4 unknown on n5": "member n4 unknown on n1",
    "member n2 alive on n1": "member n4 alive on n1",
    "member n2 heard on n1": "member n4 heard on n1",
    "latency max <= 1h": "latency max >= 1h",
    "datagrams >= 1": "datagrams <= 1",
    "exit n4 0": "exit n4 137",
    "ready n1..n3": "ready n5",
    "healthy n1": "healthy n3",
    "store n1 <= 100MiB": "store n1 <= 1KiB",
    "sent n1 >= 1": "sent n1 0",
    "refused n2 1": "refused n1 1",
}
# These are true before anything goes wrong, and false after a node has lost its past.
OF_HISTORY = ["no-loss", "no-duplicates", "causal", "monotonic"]
FORGOTTEN = """nodes 2
    persistence off
    publish *
    at 3s expect clock n1 {n1:1 n2:1}
    kill n1
    partition n1 | n2
    start n1
    publish n1
    at 6s """
SET_BACK_UNSEEN = """nodes 2
    period 100ms
    publish *
    expect events * 2 within 60s
    stop n2
    run n1 "cp -a $GOSSIP_DIR/../n2 old"
    start n2
    publish *
    expect clock * {n1:2 n2:2} within 60s
    stop n2
    run n1 "rm -r $GOSSIP_DIR/../n2 && mv old $GOSSIP_DIR/../n2"
    partition n1 | n2
    start n2
    publish n2
    expect clock n2 {n1:1 n2:1 n2'2:2} within 60s
    """


def processes_of(place):
    """Those that have a word of it in their command line."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open("/proc/%s/cmdline" % pid, "rb") as file:
                if os.fsencode(place) in file.read():
                    found.append(int(pid))
        except (FileNotFoundError, ProcessLookupError):
            pass  # It has just ended.
    return found


def wait_until(condition, what):
    """Asks again and again, because what another process does cannot be waited for otherwise."""
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            raise AssertionError("has not come about: " + what)
        time.sleep(0.01)


class LabTest(unittest.TestCase):
    # What is published by count ends in the same clocks, wherever it is played.
    SAME = ("nodes 3\nperiod 100ms\nlink loss 10% duplicate 10% latency 5ms jitter 20ms\n"
            "publish n1 3\npublish n2 \"x\\n\\x00\\xff\"\nat 500ms publish * 2\n"
            "at 1s partition n1 | *\npublish * 5 of 2KiB\nexpect monotonic\n"
            "at 2s kill n3\nat 2500ms start n3\n"
            "publish n3 1\nat 3s heal\nexpect converged within 60s\nexpect no-loss\n"
            "expect causal\nexpect monotonic\nexpect no-duplicates\n"
            "expect clock * {n1:10 n2:8 n3:8}\n")

    def setUp(self):
        place = tempfile.TemporaryDirectory(prefix="gossip-lab-test-")
        self.addCleanup(place.cleanup)
        self.place = place.name
        self.temporary = os.path.join(self.place, "tmp")
        os.mkdir(self.temporary)

    def tearDown(self):
        self.assert_nothing_is_left()

    def assert_nothing_is_left(self):
        self.assertEqual(os.listdir(self.temporary), [])
        self.assertEqual(processes_of(self.temporary), [])

    def start(self, *arguments, before=()):
        return subprocess.Popen(
            [*before, GOSSIP, "lab", *arguments], cwd=self.place, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            env={**os.environ, "TMPDIR": self.temporary})

    def finish(self, process, code=OK):
        out, err = process.communicate(timeout=PATIENCE)
        self.assertEqual(process.returncode, code, out + err)
        return out, err

    def lab(self, *arguments, code=OK, before=()):
        return self.finish(self.start(*arguments, before=before), code)

    def write(self, text, name="x.lab"):
        with open(os.path.join(self.place, name), "w", encoding="utf-8") as file:
            file.write(text)
        return name

    def read(self, name, directory="gossip-lab/latest"):
        with open(os.path.join(self.place, directory, name), encoding="utf-8") as file:
            return file.read()

    def last_clocks(self, out):
        """Of each node that has one, as the last sample has it."""
        path = os.path.join(self.place, out, "latest", "samples.jsonl")
        with open(path, encoding="utf-8") as file:
            samples = [json.loads(line) for line in file]
        clocks = {}
        for sample in samples:
            if "clock" in sample:
                clocks[sample["node"]] = sample["clock"]
        self.assertTrue(clocks)
        return clocks

    def assert_split_crash(self, out):
        """What the experiment shows that others lose events in."""
        self.assertIn("  ok      expect deliveries * 10", out)
        self.assertIn("  ok      gossip verify finds no fault", out)
        self.assertIn("ok: all 10 checks passed", out)

    def assert_same_clocks(self, place):
        script = self.write(self.SAME)
        self.lab("run", script, "--on", "sim", "--out", "sim")
        self.lab("run", script, "--on", place, "--out", place)
        self.assertEqual(self.last_clocks("sim"), self.last_clocks(place))

    def assert_renewals_and_floors_raise_no_alarm(self, place):
        for count in 2, 3:
            self.verdict("nodes 3\nperiod 100ms\npublish n2\nexpect converged within 1m\nkill n2\n"
                         + count * "gossip renew node n2\n"
                         + 'start n2\nput n2 "k" "v"\nexpect converged within 1m\nexpect no-loss\n', place)
        script = """nodes a b down b
            period 100ms
            config * alone-after = 100ms
            {}put a "k" "old"
            put a "k" "new"
            prune a
            {}
            expect values b "k" "new" within 1m
            expect no-loss within 1m
            stop b
            {}
            start b
            expect no-loss
            """
        for verb in "", "gossip ":
            self.verdict(script.format("", "start b", f"{verb}backup b\n{verb}restore b\npartition a | b"), place)
        # This backup is from before the floor, so the node is really behind.
        behind = self.verdict(script.format("partition a | b\nstart b\nstop b\nbackup b\nheal\n", "start b",
                                            "restore b\npartition a | b"), place, code=NO)
        self.assertEqual([check["line"] for check in behind["checks"] if not check["passed"]], [19])

    def assert_program(self, place):
        """The ledger runs in place of the nodes, and commands fill and read its own file."""
        ledger = os.path.join(os.path.dirname(GOSSIP), "../examples/ledger")
        self.write("import os, sqlite3, sys\n"
                   "db = sqlite3.connect(os.environ['GOSSIP_DIR'] + '/ledger.db', timeout=60, isolation_level=None)\n"
                   "print(*db.execute(sys.argv[1]).fetchone() or ())\n", "sql.py")
        script = r"""nodes 3
            period 100ms
            program "'LEDGER' $GOSSIP_DIR/ledger.db $GOSSIP_NAME new"
            expect output * "SQL 'SELECT count(*) FROM inbox'" "0" within 60s
            run n2 "mkdir $GOSSIP_DIR/own && echo old >$GOSSIP_DIR/own/note && ln -s own/note $GOSSIP_DIR/link && seq 99999"
            stop n2
            backup n2
            start n2
            run n2 "echo new >$GOSSIP_DIR/own/note"
            partition n1 | *
            run * "SQL 'INSERT INTO outbox VALUES (\#)'"
            expect output n1 "SQL 'SELECT count(*) FROM inbox'" "1" within 60s
            expect output n2 n3 "SQL 'SELECT count(*) FROM inbox'" "2" within 60s
            expect output * "SQL 'SELECT sum(text) FROM inbox'" same
            kill n2
            restore n2
            start n2
            heal
            expect output n2 "cat $GOSSIP_DIR/link" "old"
            expect output * "SQL 'SELECT sum(text) FROM inbox'" "6" within 60s
            expect converged within 60s
            expect no-loss
            run n3 "sleep 999 & echo no such account >&2; exit 7"
            """.replace("LEDGER", ledger).replace("SQL", sys.executable + " -S sql.py")
        out, _ = self.lab("run", self.write(script), "--on", place, code=NO)
        checks = json.loads(self.read("verdict.json"))["checks"]
        self.assertEqual([(check["line"], len(check["witness"])) for check in checks if not check["passed"]],
                         [(14, 3), (23, 1)], out)
        self.assertIn('n3 prints "5" for', out)
        self.assertIn('it has ended with 7: "no such account"', out)
        self.assertEqual(len(checks), 11)

    def assert_values(self, place):
        """Any key and any value arrive as written, and wrong expectations fail with what is there."""
        script = r"""nodes 2
            period 100ms
            get n2 KEY as nothing
            publish n1 2
            put n1 KEY "old"
            publish n1
            publish n1 ""
            get n1 KEY as ann
            expect values * KEY "old" within 60s
            put n1 KEY "\x00\xff\n" after ann
            put n1 KEY "" after ann
            put n2 KEY "late" after nothing
            expect values * KEY "" "late" "\x00\xff\n" within 60s
            expect same-values
            get n2 KEY as all
            partition n1 | n2
            put n1 KEY "new"
            get n1 KEY as ahead
            delete n2 KEY after all
            put n2 KEY "too early" after ahead
            expect values n2 KEY none
            expect values * KEY none
            expect same-values
            heal
            expect converged within 60s
            expect values * KEY "new"
            expect events * 10
            expect causal
            """
        quoted, key = r'"a&context=%41 +#/\"é\x1b"', 'a&context=%41 +#/"é\x1b'
        out, _ = self.lab("run", self.write(script.replace("KEY", quoted)), "--on", place, "--json",
                          code=NO)
        new, none = 'n1 has "new" for ' + quoted, "n2 has none for " + quoted
        self.assertEqual([(check.get("line"), check["witness"])
                          for check in json.loads(out)["checks"] if not check["passed"]],
                         [(22, [new]), (23, [new, none])])
        path = os.path.join(self.place, "gossip-lab/latest/events.jsonl")
        with open(path, encoding="utf-8") as file:
            lines = [json.loads(line) for line in file]
        reads = [line["values"] for line in lines if line["what"] == "read" and line["key"] == key]
        self.assertEqual(reads[:2], [[], [{"data": "old"}]])
        self.assertCountEqual(reads[2], [{"data": ""}, {"data": "late"}, {"data_hex": "00ff0a"}])
        self.assertCountEqual([line.get("data", line.get("data_hex")) for line in lines
                               if line["what"] == "published"],
                              ["1", "2", "3", "", "old", "00ff0a", "", "late", "new", None])
        self.assertEqual([line.get("key") for line in lines if line["what"] == "asked"],
                         [None, None, key, None, None] + [key] * 6)
        self.assertEqual([line["node"] for line in lines
                          if line["what"] == "notice" and "refused" in line["text"]], ["n2"])

    def verdict(self, script, place, *options, code=OK):
        return json.loads(self.lab("run", self.write(script), "--on", place, "--json", *options, code=code)[0])

    def warnings(self):
        """Of the last run."""
        verdict = json.loads(self.read("verdict.json"))
        return {warning["what"]: warning["count"] for warning in verdict.get("warnings", [])}

    def assert_judged(self, place, story, true, false):
        """After the story, each of these is judged as said, and its `not` the other way."""
        def lines(plain, negated):
            return ["expect " + line for line in plain] + ["expect not " + line for line in negated]

        self.verdict(story + "\n".join(lines(true, false)), place)
        checks = self.verdict(story + "\n".join(lines(false, true)), place, code=NO)["checks"]
        self.assertEqual([check["check"] for check in checks if not check["passed"]], lines(false, true))

    def assert_expectations(self, place):
        """Each kind of expectation can pass, and can fail."""
        pairs = dict(EXPECTATIONS)
        if place != "sim":  # There `output` needs a program: test_sim.c.
            pairs['output n1 "echo a" "a"'] = 'output n1 "echo a" "b"'
        self.assert_judged(place, STORY, pairs, pairs.values())
        self.assert_judged(place, "nodes 2\npublish *\nexpect events * 2 within 60s\n", OF_HISTORY, [])
        story = FORGOTTEN if place == "sim" else SET_BACK_UNSEEN
        checks = self.verdict(story + "".join(f"expect {kind}\nexpect not {kind}\n" for kind in OF_HISTORY),
                              place, code=NO)["checks"]
        self.assertEqual([check["check"] for check in checks if not check["passed"]],
                         ["expect " + kind for kind in OF_HISTORY])
        error = self.lab("check", self.write("nodes 1\nexpect luck\n"), code=DAMAGED)[1]
        self.assertCountEqual(re.split(", | or ", error.strip().split("expected ")[-1]),
                              {line.split()[0] for line in [*pairs, *OF_HISTORY, "output"]})

    def assert_restarts(self, place):
        """A write outlives the end of its node, the clock counts on, and a check waits for a return."""
        verdict = self.verdict("""nodes 2
            period 100ms
            put n1 "k" "v"
            kill n1
            start n1
            expect values n1 "k" "v"
            publish n1
            stop n1
            start n1
            publish n1
            expect clock n1 {n1:3}
            kill n2 for 300ms
            put n1 "k" "w"
            expect values n1 "k" "w" for 100ms
            expect converged within 60s
            expect clock n2 {n1:4}
            """, place)
        self.assertNotIn("warnings", verdict)

    def assert_writes(self, place):
        """A ttl, copies, and settings that hold for one node and from its next start."""
        self.verdict(r"""nodes 3
            period 100ms
            config n1 payload-max = 1KiB
            put n1..n2 "up/\@" "\@" ttl 1s received-by 2
            expect events * >= 2
            expect values n1..n3 "up/n2" none within 60s
            put n1 "kept" "v" ttl 1h received-by 2
            expect values * "kept" "v"
            config n2 payload-max = 1KiB
            publish n1 n2 of 2KiB
            expect refused n1 1
            expect refused n2 0
            stop n2
            start n2
            publish n2 3
            publish n2 of 2KiB
            publish n2 3
            expect refused n2 1
            """, place)
        self.assertEqual(self.warnings(), {"refused": 2})

    def assert_operations(self, place):
        """Invitations, and the verbs for backups and keys."""
        self.verdict("""nodes hub desk pod1..pod3 down desk pod1..pod3
            period 100ms
            publish hub
            invite desk by hub rights admit,remove
            invite any 1 of pod1 by desk expire-after 5s
            invite pod2 by desk
            expect events desk pod1 pod2 1 within 60s
            expect member pod1 pod2 alive on desk within 60s
            expect member pod3 unknown
            kill pod1 pod2
            expect not member pod1 active on hub desk within 120s
            expect member pod2 active
            stop desk
            gossip renew node desk
            start desk
            expect member desk alive on hub within 60s
            gossip backup desk
            publish desk
            expect events hub 2 within 60s
            stop desk
            cut desk <-> hub
            gossip restore desk
            start desk
            expect events desk 1
            heal
            expect converged within 60s
            expect no-loss
            """, place)
        self.assertEqual(self.warnings(), {"active-but-down": 1})

    def assert_hosts(self, place):
        """Nobody calls a node behind a NAT first; names are looked up; a reboot begins an epoch."""
        self.verdict("""nodes a b c d down b d
            period 100ms
            config a c join =
            config b join = a
            config d join = c
            nat a
            start b
            at 2s expect member b unknown on a
            nat a off
            expect member b alive on a within 120s
            nat b
            publish b
            expect events a 1 within 60s
            nat b
            publish a
            expect events b 2 within 120s
            name c -> a
            start d
            expect member d alive on a within 60s
            expect member d unknown on c
            stop d
            move a
            publish a
            expect events b 3 within 120s
            """, place)
        # A member that b knows is down, so that no race with its answer decides about an epoch.
        self.verdict("""nodes a b gone
            period 100ms
            publish gone
            expect events * 1 within 60s
            publish b
            expect events * 2 within 60s
            kill gone
            config b restorable
            reboot b
            publish b
            expect clock a {gone:1 b:1 b'2:2} within 60s
            stop b
            start b
            publish b
            expect clock a {gone:1 b:1 b'2:3} within 60s
            reboot b
            publish b
            expect clock a {gone:1 b:1 b'2:3 b'3:2} within 60s
            """, place)

    def assert_ends(self, place, phases):
        """Ctrl-C in any phase leaves no process and no file behind, and no results."""
        script = self.write("nodes 3\npublish n1 1\npause n2\nat 1h expect converged\n")
        for number, phase in enumerate(phases):
            for signal_number in (2, 15):
                with self.subTest(phase=number, signal=signal_number):
                    run = self.start("run", script, "--on", place)
                    wait_until(lambda: phase(run.pid), "phase %d" % number)
                    run.send_signal(signal_number)
                    self.finish(run, -signal_number)
                    self.assert_nothing_is_left()
                    self.assertFalse(os.path.exists(os.path.join(self.place, "gossip-lab")))

    def assert_killed(self, place):
        """Processes do not outlive a run that cannot clear away; its files are the next one's."""
        run = self.start("run", self.write("nodes 2\nat 1h expect converged\n"), "--on", place)
        wait_until(lambda: self.nodes() == 2, "two nodes")
        run.kill()
        self.finish(run, -9)
        wait_until(lambda: not processes_of(self.temporary), "the end of the nodes")
        for name in os.listdir(self.temporary):
            shutil.rmtree(os.path.join(self.temporary, name))

    def nodes(self):
        """How many processes work in what a run has made."""
        return len(processes_of(os.path.join(self.temporary, "gossip-lab-")))


def main():
    """The command line of each of these tests."""
    global GOSSIP, EXAMPLES
    GOSSIP, EXAMPLES = map(os.path.abspath, sys.argv[1:3])
    if "GOSSIP_TEST_SHIFT" in os.environ:  # By scripts/shake.
        GOSSIP = os.path.join(os.path.dirname(GOSSIP), "../tests/gossip-shifted")
    chosen = ["-k", os.environ["GOSSIP_TEST_CASES"]] if "GOSSIP_TEST_CASES" in os.environ else []
    unittest.main(module="__main__", argv=[sys.argv[0], *chosen, *sys.argv[3:]], verbosity=2)
