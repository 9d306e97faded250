#!/usr/bin/env python3
"""The commands that scripts/static has made, beside the command of a usual build.

    static.py BUILD [TEST]...

It needs root and qemu-user. Commands for other processors than this machine's run under the emulator.
"""

import json
import os
import platform
import shutil
import statistics
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

DIST = Path(__file__).resolve().parents[2] / "build-static/dist"
BUILD = Path(sys.argv[1]).resolve()
USUAL = [BUILD / "cmd/gossip"]
EMULATORS = {"x86-64": "qemu-x86_64", "arm64": "qemu-aarch64", "armhf": "qemu-arm"}
OWN = {"x86_64": "x86-64", "aarch64": "arm64", "armv7l": "armhf"}[platform.machine()]


def run(*words, **options):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=900, check=False,
                          **options)
    if done.returncode != 0:
        raise AssertionError(f"{done.args} exits with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def static(processor):
    [file] = DIST.glob(f"gossip-*-{processor}")
    return [file] if processor == OWN else [EMULATORS[processor], file]


class Node:
    def __init__(self, test, command, name, inviter=None):
        self.test, self.command, self.name = test, command, name
        self.process, self.address = None, "127.0.0.1:0"
        self(*(["join", inviter("invite")] if inviter else ["init"]), "--name", name)

    def __call__(self, verb, *words):
        return run(*self.command, verb, "--dir", self.name, *words)

    def start(self, *options):
        self.process = subprocess.Popen([*self.command, "node", "--dir", self.name, "--listen", self.address,
                                         *options])
        self.test.addCleanup(self.process.wait)
        self.test.addCleanup(self.process.kill)
        self("wait", "up")
        self.address = json.loads(self("status", "--json"))["address"]
        return self

    def stop(self):
        self.process.terminate()
        self.test.assertEqual(self.process.wait(60), 0)

    def processor_seconds(self):
        return sum(int(path.read_text().split()[0])
                   for path in Path(f"/proc/{self.process.pid}/task").glob("*/schedstat")) / 1e9


class Static(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory(prefix="gossip-")))

    def exchange(self, nodes, count):
        """Each node writes its event of this number, in its first epoch, and all others get it."""
        for node in nodes:
            self.assertEqual(node("put", node.name, f"värde {count}"), f"{node.name}:{count}")
            token = node("clock", "--token")
            for other in nodes:
                other("wait", "clock", token)
                self.assertEqual(other("get", node.name), f"värde {count}")

    def test_files(self):
        checked = {line.removesuffix(": OK") for line in run("sha256sum", "-c", "SHA256SUMS", cwd=DIST).split("\n")}
        self.assertEqual(checked | {"SHA256SUMS"}, set(os.listdir(DIST)))
        for processor in EMULATORS:
            headers = run("readelf", "--wide", "--program-headers", "--dynamic", static(processor)[-1])
            self.assertNotRegex(headers, "INTERP|NEEDED|RWE")
            self.assertIn("file type is DYN", headers)  # The kernel loads it at a random address.
        licences = (DIST / "LICENSES.txt").read_text(encoding="utf-8")
        self.assertRegex(licences, r"GNU LESSER GENERAL PUBLIC LICENSE\s+Version 2\.1")
        with tarfile.open(*DIST.glob("*-sources.tar")) as archive:
            sources = "\n".join(archive.getnames())
            [ours] = (name for name in archive.getnames() if name.startswith("gossip"))
            with tarfile.open(fileobj=archive.extractfile(ours)) as tree:
                files = {name.partition("/")[2] for name in tree.getnames()}
        # The LGPL asks for the means to link the command again.
        self.assertEqual({"scripts/static", "scripts/mirrors", "docs/how-to/install.md"} - files, set())
        for name in "gossip", "musl", "mimalloc", "libsodium", "protobuf-c", "sqlite3", "jansson", "libmicrohttpd":
            self.assertIn(f"== {name} ", licences)
            self.assertRegex(sources, name + r"_.*\.tar")

    def test_in_an_empty_root(self):
        for folder in "proc", "dev", "etc":
            Path("root", folder).mkdir(parents=True)
        shutil.copy(*static(OWN), "root/gossip")
        Path("root/etc/hosts").write_text("127.0.0.1 office.test\n")
        inside = ["unshare", "--mount", "sh", "-ec", "mount --rbind /proc root/proc; mount --rbind /dev root/dev; "
                  'exec chroot root /gossip "$@"', "sh"]
        office = Node(self, USUAL, "office")
        office.address = "127.0.0.2:0"
        shop = Node(self, inside, "shop", office.start())
        # The office moves away from the address in its invitation, so only the name leads to it.
        office.stop()
        office.address = "127.0.0.1:0"
        by_name = office.start().address.replace("127.0.0.1", "office.test")
        for count in 1, 2:
            self.exchange([office, shop.start("--join", by_name)], count)
            self.assertTrue(Path(f"/proc/{shop.process.pid}/exe").samefile("root/gossip"))
            shop.process.kill()
            shop.process.wait()
        shop("verify")
        run(*inside, "lab", "run", "split-crash", "--out", "lab")

    def test_one_cluster_that_swaps_its_stores(self):
        commands = [USUAL, *map(static, EMULATORS)]
        nodes = [Node(self, USUAL, "usual").start()]
        nodes += [Node(self, static(processor), processor, nodes[0]).start() for processor in EMULATORS]
        self.exchange(nodes, 1)
        for shift in range(1, len(nodes)):
            for index, node in enumerate(nodes):
                node.stop()
                node.command = commands[index - shift]
                node("verify")
                node.start()
            self.exchange(nodes, 1 + shift)

    def test_a_seed_gives_the_same_events(self):
        def events(command, script):
            out = tempfile.mkdtemp(dir=".")
            run(*command, "lab", "run", script, "--seed", 7, "--out", out)
            [file] = Path(out).rglob("events.jsonl")
            return file.read_bytes()

        for script in "split-crash", "carts", "bad-disks", "pruned":
            usual = events(USUAL, script)
            self.assertGreater(usual.count(b"\n"), 10)
            for processor in EMULATORS:
                with self.subTest(script=script, processor=processor):
                    self.assertTrue(events(static(processor), script) == usual)

    def test_speed(self):
        """Judges requests per second of the node's processor time, which other work hardly changes."""
        nodes = [Node(self, static(OWN), "static").start(), Node(self, USUAL, "usual").start()]

        def rates(node, *work):
            before = node.processor_seconds()
            done = json.loads(run(BUILD / "tests/benchmarks/benchmark_load", "gossip",
                                  *Path(node.name).glob("*.sock"), *work))
            return done["per_second"], done["count"] / (node.processor_seconds() - before)

        for verb in "put", "get":
            ratios = []
            for turn in range(15):
                work = [verb, 16, turn * 2000, 2000, 0 if verb == "put" else 200]
                got = {node.name: rates(node, *work) for node in nodes}
                ratios.append([a / b for a, b in zip(got["static"], got["usual"])])
                nodes.reverse()
            by_clock, by_processor = map(statistics.median, zip(*ratios))
            print(f"{verb}s: {by_clock:.2f} of the usual build's by the clock, {by_processor:.2f} by processor time",
                  flush=True)
            with self.subTest(verb):
                self.assertGreaterEqual(by_processor, 0.8)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
