#!/usr/bin/env python3
"""scripts/bench works, and writes what README.md beside this file says. No figure is judged.

    bench.py ROOT BUILD
"""

import contextlib
import json
import os
import re
import runpy
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path
from xml.etree import ElementTree

ROOT, BUILD = (Path(argument).resolve() for argument in sys.argv[1:3])


def fields(value: object, name: str = "") -> set[str]:
    """The names of all fields, those of inner objects after a dot."""
    if isinstance(value, list):
        return set().union(*(fields(item, name) for item in value))
    if not isinstance(value, dict):
        return set()
    names = set()
    for key, item in value.items():
        names |= {name + key} | fields(item, f"{name}{key}.")
    return names


def processes_in(place: Path) -> list[int]:
    """Those whose present directory is in it, also where that has been removed."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # It has just ended, or is another user's.
            if os.readlink(f"/proc/{pid}/cwd").startswith(str(place)):
                found.append(int(pid))
    return found


class Bench(unittest.TestCase):
    def setUp(self) -> None:
        self.place = tempfile.TemporaryDirectory(prefix="gossip-test-")
        self.addCleanup(self.place.cleanup)
        self.files = Path(self.place.name, "files")
        self.files.mkdir()

    def start(self, *arguments: str | Path) -> subprocess.Popen[str]:
        """The command, with what is built here, and files in a place of the test's."""
        return subprocess.Popen([sys.executable, ROOT / "scripts/bench", "--build", BUILD,
                                 "--quick", *arguments], stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True,
                                env={**os.environ, "TMPDIR": str(self.files)})

    def assert_nothing_is_left(self) -> None:
        self.assertEqual(list(self.files.iterdir()), [])
        self.assertEqual(processes_in(self.files), [])

    def test_json_is_as_documented(self) -> None:
        out = Path(self.place.name, "figures.json")
        with self.start("--markdown", "--json", out, "publish") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertIn("### Publishing", tables)
        page = (ROOT / "tests/benchmarks/README.md").read_text(encoding="utf-8")
        page = page.partition("\n## The JSON\n")[2].partition("\n## ")[0]
        documented = set(re.findall(r"^\| `([a-z_.]+)` \|", page, re.M))
        figures = json.loads(out.read_text(encoding="utf-8"))
        # Whether something was skipped depends on what is installed.
        optional = {name for name in documented if name.startswith("skipped.")}
        self.assertEqual(fields(figures) | optional, documented)
        systems = {figure["system"] for figure in figures["figures"]}
        self.assertLessEqual({"gossip", "SQLite alone"}, systems)
        self.assert_nothing_is_left()

    def test_an_old_peer_is_named(self) -> None:
        """In a copy of the module, beside which nothing is fetched."""
        copy = Path(self.place.name, "tests/benchmarks")
        copy.mkdir(parents=True)
        peers = runpy.run_path(shutil.copy(ROOT / "tests/benchmarks/peers.py", copy))
        for name, said in ("etcd", "etcd Version: 3.4.23"), ("nats-server", "nats-server: v2.100.1"), ("serf", "0.10.1"):
            (self.files / name).write_text(f"#!/bin/sh\necho {said}\n", encoding="ascii")
            (self.files / name).chmod(0o755)
        with unittest.mock.patch.dict(os.environ, PATH=str(self.files)):
            self.assertEqual(peers["versions"](), ["etcd 3.4.23", "nats-server 2.100.1", "serf 0.10.1"])
            self.assertEqual([warning.partition(",")[0] for warning in peers["warnings"]()],
                             ["etcd 3.4.23 is older than 3.5.16"])

    def test_a_choice_of_nothing_is_refused(self) -> None:
        with self.start("heal", "--systems", "NATS") as process:
            _, errors = process.communicate()
        self.assertEqual(process.returncode, 2, errors)
        self.assertIn("none of these systems", errors)

    def test_cluster(self) -> None:
        """Of the systems that are installed; the node always is."""
        out = Path(self.place.name, "figures.json")
        with self.start("--json", out, "cluster") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertIn("gossip: without one order", tables)
        own = [figure for figure in json.loads(out.read_bytes())["figures"]
               if figure["system"] == "gossip" and figure["median"] > 0]
        self.assertEqual(len(own), 10)
        chart = ElementTree.fromstring(subprocess.check_output(
            [sys.executable, "-B", ROOT / "tests/benchmarks/chart.py", out]))
        self.assertLessEqual({figure["figure"] for figure in own}, set(chart.itertext()))
        self.assert_nothing_is_left()

    def test_a_late_last_answer_does_not_lower_a_rate(self) -> None:
        """Redis confirms the last synced puts of a load only after a second."""
        with socket.create_server(("127.0.0.1", 0)) as server, subprocess.Popen(
                [BUILD / "tests/benchmarks/benchmark_load", "redis", str(server.getsockname()[1]), "put", "2", "0", "1000000000", "500"],
                stdout=subprocess.PIPE) as load:
            server.settimeout(60)
            with server.accept()[0] as quick, server.accept()[0] as late:
                while select.select([quick], [], [], 3)[0] and quick.recv(4096):  # The last pause is the delay under test.
                    quick.sendall(b"+OK\r\n")
                late.sendall(b"+OK\r\n")
                figures = json.loads(load.communicate()[0])
        seconds = (figures["count"] - 1) / figures["per_second"]
        self.assertGreater(seconds, 0.49)
        self.assertLess(seconds, figures["max_ms"] / 1000 - 1)

    def test_many_values(self) -> None:
        with self.start("bulk", "port", "wear", "heal") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertRegex(tables, r"when pruned, ms +\d")
        self.assertRegex(tables, r"(?s)over --api.*\d")
        self.assert_nothing_is_left()

    def test_every_program_that_is_measured_is_built(self) -> None:
        used = re.findall(r'"benchmark_(\w+)"', (ROOT / "tests/benchmarks/measures.py").read_text(encoding="utf-8"))
        self.assertIn("access", used)
        self.assertLessEqual(set(used), set(runpy.run_path(str(ROOT / "scripts/bench"))["PROGRAMS"]))

    def test_many_writers(self) -> None:
        with self.start("writers") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        drawn = subprocess.run([sys.executable, ROOT / "scripts/bench", "histories", "--build", BUILD, "--seeds", "8",
                                "--set", "events=500", "--set", "writers=30"], capture_output=True, text=True, check=False)
        if drawn.returncode == 77:
            self.skipTest(drawn.stdout)
        self.assertRegex(tables, r"\d of one writer")
        self.assertRegex(drawn.stdout, r"(?m)^ +8 +30 +500 .*( +\d+\.\d\d){4}$")
        self.assert_nothing_is_left()

    def test_everyday_work_against_another_build(self) -> None:
        with self.start("--against", BUILD, "everyday") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        for row in "100 views show", "during a catch-up", "by prefix", "verify":
            self.assertRegex(tables, row + r".*\d of the other build")
        self.assert_nothing_is_left()

    def test_random_stores(self) -> None:
        with self.start("--against", BUILD, "steady") as process:
            output, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertRegex(output, r"written for a put in random stores: median\D+\d")

    def test_fleet(self) -> None:
        with self.start("fleet") as process:
            output, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        self.assertRegex(output, r"a restart of all\D+[1-9]")

    def test_slow_disk(self) -> None:
        with self.start("slow-disk") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        if reason := re.search(r"- gossip: (.*strace.*)", tables):
            self.skipTest(reason[1])
        self.assertRegex(tables, r"a get: p50, ms +\d")
        self.assert_nothing_is_left()

    def test_upkeep(self) -> None:
        with self.start("upkeep") as process:
            tables, errors = process.communicate()
        self.assertEqual(process.returncode, 0, errors)
        if reason := re.search(r"- gossip: (.*(strace|does not count).*)", tables):
            self.skipTest(reason[1])
        self.assertRegex(tables, r"\ngossip( +\d[\d.]*){4}\s")
        self.assert_nothing_is_left()

    def test_shaped_link(self) -> None:
        done = subprocess.run([sys.executable, "-B", ROOT / "tests/benchmarks/shaped.py", "--seconds", "2",
                               "--queue", "20", BUILD / "cmd/gossip"], capture_output=True, text=True,
                              check=False, env={**os.environ, "TMPDIR": str(self.files)})
        if done.returncode == 77:
            self.skipTest(done.stderr.strip())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"catch-up \d.*TCP keeps \d+%")
        self.assert_nothing_is_left()

    def test_long_history(self) -> None:
        done = subprocess.run([sys.executable, ROOT / "tests/benchmarks/history.py", BUILD, "1000",
                               "--tries", "1"], capture_output=True, text=True, check=False,
                              env={**os.environ, "TMPDIR": str(self.files)})
        self.assertEqual(done.returncode, 0, done.stderr)
        for part in "status, large", "slices: ", "publish meanwhile", '"taken": 1':
            self.assertIn(part, done.stdout)
        self.assert_nothing_is_left()

    def test_interrupted(self) -> None:
        server = "Redis" if shutil.which("redis-server") else "SQLite"
        for number, system in (signal.SIGINT, "gossip"), (signal.SIGTERM, server):
            with self.subTest(signal=number), self.start("publish") as process:
                assert process.stderr is not None
                while system not in process.stderr.readline():
                    self.assertIsNone(process.poll())
                process.send_signal(number)
                process.communicate()
                self.assertEqual(process.returncode, 130)
                self.assert_nothing_is_left()

    def test_a_server_hears_sigint_although_a_job_of_a_script_does_not(self) -> None:
        running = runpy.run_path(str(ROOT / "tests/benchmarks/place.py"))["running"]
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.SIG_IGN))
        with running(["sleep", "600"], self.files / "log") as server:
            server.send_signal(signal.SIGINT)
            server.terminate()
            self.assertEqual(server.wait(), -signal.SIGINT)


class Figures(unittest.TestCase):
    def compare(self, build: Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run([sys.executable, ROOT / "scripts/bench", "figures", "--build", build, "--against", BUILD,
                               "--seeds", "4,9"], capture_output=True, text=True, check=False)

    def test_a_build_is_as_good_as_itself(self) -> None:
        done = self.compare(BUILD)
        self.assertEqual((done.returncode, done.stdout[:7]), (0, "0 of 2 "), done.stderr)

    def test_a_loss_is_named_with_its_script(self) -> None:
        with tempfile.TemporaryDirectory() as place:
            eager = Path(place, "cmd/gossip")
            eager.parent.mkdir()
            eager.write_text(f"#!/bin/sh\nsed '1a config * probe-period = 500ms' | '{BUILD}/cmd/gossip' \"$@\"\n")
            eager.chmod(0o755)
            done = self.compare(Path(place))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stdout, r"(?s)seed \d+: idle bytes a second and node: \d+ -> \d+\n.*    nodes \d")

    def test_a_loss_is_accepted_only_as_it_is_described(self) -> None:
        sys.path.insert(0, str(ROOT / "tests/benchmarks"))
        import figures

        loss = figures.Loss(1, "false alarms", 0, 9)
        for line, reason in (("0.8.0 0.9.0 | false alarms | 9 | ^nodes | why", "why"), ("0.8.0 | false alarms | 9 | ^nodes | why", None),
                             ("0.9.0 | events pruned | 9 | ^nodes | why", None), ("0.9.0 | false alarms | 9 | ^nods | why", None),
                             ("0.9.0 | false alarms | 8 | ^nodes | why", None)):
            self.assertEqual(figures.reason_to_accept(line, "0.9.0", loss), reason)

    def test_only_a_lapse_counts_as_time_in_which_a_member_is_missed(self) -> None:
        sys.path.insert(0, str(ROOT / "tests/benchmarks"))
        import figures

        for fault, missed_s in ("", 0), ("partition n1 | *\n", 4 * figures.SAMPLE_S / 3):
            script = f"nodes 3\nat 60s publish n1\n{fault}at 400s expect member n1 n2 n3 heard on n1 n2 n3\nat 500s expect ready running\n"
            self.assertEqual(figures.figures(BUILD / "cmd/gossip", script, 1)["s for which a node misses a living member"], missed_s)

    def test_a_difference_counts_only_if_chance_hardly_makes_it(self) -> None:
        sys.path.insert(0, str(ROOT / "tests/benchmarks"))
        import figures

        for old, new, is_chance in (0, 10, False), (6, 9, True), (10, 0, True):  # Runs of 15 with an unconfirmed write.
            self.assertEqual(figures.is_chance(*([1] * count + [0] * (15 - count) for count in (old, new))), is_chance)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
