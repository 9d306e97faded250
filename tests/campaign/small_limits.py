#!/usr/bin/env python3
"""A build with small limits is never installed and meets only its own kind, but its stores are the usual ones.

    small_limits.py SMALL SHIPPED    The directories of two builds; each has cmd/gossip.
"""

import contextlib
import re
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

SMALL, SHIPPED = (Path(word).resolve() for word in sys.argv[1:3])
PATIENCE_SECONDS = 120


class SmallLimits(unittest.TestCase):
    def setUp(self):
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.run_verb(SHIPPED, "n1", "init", "--name", "n1")
        for name in "n2", "n3", "n4", "n5":
            self.run_verb(SHIPPED, name, "init", "--name", name, "--cluster", "n1/cluster.key")
        with socket.socket(type=socket.SOCK_DGRAM) as probe:
            probe.bind(("127.0.0.1", 0))
            self.hub = "127.0.0.1:%d" % probe.getsockname()[1]

    def run_verb(self, build, name, *words, given=None):
        done = subprocess.run([build / "cmd/gossip", *words, "--dir", name], cwd=self.place, input=given,
                              capture_output=True, text=True, check=False, timeout=PATIENCE_SECONDS)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @contextlib.contextmanager
    def node(self, build, name):
        where = ["--listen", self.hub] if name == "n1" else ["--listen", "127.0.0.1:0", "--join", self.hub]
        with subprocess.Popen([build / "cmd/gossip", "node", "--dir", name, "--period", "100ms", *where], cwd=self.place,
                              stderr=subprocess.DEVNULL) as process:
            try:
                self.run_verb(build, name, "wait", "up")
                yield
            finally:
                process.terminate()

    def test_it_is_not_installed(self):
        done = subprocess.run(["meson", "install", "-C", SMALL, "--no-rebuild", "--destdir", self.place / "root"],
                              capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("small-limits-is-never-installed", done.stdout + done.stderr)
        self.assertEqual([path for path in (self.place / "root").rglob("*") if not path.is_dir()], [])

    def test_it_meets_no_shipped_node(self):
        deadline = time.monotonic() + PATIENCE_SECONDS
        with self.node(SHIPPED, "n1"), self.node(SMALL, "n2"):
            while not re.search(r'"version":[1-9]', self.run_verb(SHIPPED, "n1", "status", "--json")):  # So many were refused.
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.05)
            self.assertNotIn("n2", self.run_verb(SHIPPED, "n1", "members"))

    def check_stores(self, writer, reader):
        """Several authors overwrite keys, n1 prunes, and n5 takes its floor."""
        with contextlib.ExitStack() as nodes:
            for name in "n1", "n2", "n3", "n4":
                nodes.enter_context(self.node(writer, name))
                self.run_verb(writer, name, "wait", "caught-up")
                for turn in range(3):
                    self.run_verb(writer, name, "load", "-", given="key,value\n" + "".join(
                        f"{name}/{key},{turn}\n" for key in range(40)))
            for name in "n1", "n2", "n3", "n4":
                self.run_verb(writer, name, "wait", "in-step")
            for name in "n1", "n2", "n3", "n4":
                self.run_verb(writer, name, "prune", "--keep", "1")
            nodes.enter_context(self.node(writer, "n5"))
            self.run_verb(writer, "n5", "wait", "caught-up")
            values = self.run_verb(writer, "n1", "view").partition("current")[0]
        self.assertEqual(values.count("\t2\n"), 160, values)
        for name in "n1", "n5":
            self.assertIn("pruned", self.run_verb(reader, name, "verify"))
            self.assertEqual(self.run_verb(reader, name, "view").partition("current")[0], values)

    def test_the_shipped_build_reads_its_stores(self):
        self.check_stores(SMALL, SHIPPED)

    def test_it_reads_the_stores_of_the_shipped_build(self):
        self.check_stores(SHIPPED, SMALL)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
