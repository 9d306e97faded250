#!/usr/bin/env python3
"""ccache only ever helps: the build scripts and pip's backend, on a project of two files."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
USER = {} if os.geteuid() else {"user": 65534, "group": 65534, "extra_groups": []}  # Root can write everywhere.
PATH = subprocess.check_output([ROOT / "scripts/setup", "path"], text=True).strip().removeprefix("/usr/lib/ccache:")
LIKE_PIP = """import backend
backend.avoid_broken_cache()
backend.run("meson", "setup", "build-wheel")
backend.run("ninja", "-C", "build-wheel")"""


@unittest.skipUnless(os.path.exists("/usr/lib/ccache/gcc"), "no ccache")
class BuildCache(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory(prefix="gossip-")
        self.addCleanup(place.cleanup)
        self.place = Path(place.name)
        self.home = self.place / "home"
        self.home.mkdir()
        self.environment = {"HOME": str(self.home), "CCACHE_STATSLOG": str(self.place / "stats"),
                            "PATH": PATH, "PYTHONPATH": "python", "CDPATH": "."}

    def checkout(self, name="a checkout", second="int b;\n"):
        root = self.place / name
        for file in "scripts/build", "scripts/compile", "scripts/setup", "python/backend.py", "meson_options.txt":
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / file, root / file)
        setup = root / "scripts/setup"  # It must install nothing here.
        setup.write_text(setup.read_text("utf-8").replace("\n", '\n[[ $1 == @(cache|path|compiler) ]] || exit 0\n', 1), "utf-8")
        (root / "docs/how-to").mkdir(parents=True)
        for file, text in {"meson.build": "project('p', 'c',\n  version: '1',\n)\n"
                                          "static_library('a', 'a.c')\nstatic_library('b', 'b.c')\n",
                           "a.c": "int a;\n", "b.c": second, "docs/how-to/python.md": ""}.items():
            (root / file).write_text(text, "utf-8")
        return root

    def compiled(self, root, *command):
        """Returns the exit code, and how many files ccache has not had."""
        (self.place / "stats").write_text("", "utf-8")
        if USER:
            subprocess.run(["chown", "-R", "65534:65534", self.place], check=True)
        done = subprocess.run(command, cwd=root, env=self.environment, capture_output=True, check=False, **USER)
        return done.returncode, (self.place / "stats").read_text("utf-8").split().count("cache_miss")

    def test_only_a_file_with_a_warning_is_compiled_again(self):
        root = self.checkout(second="static int unused;\n")
        self.assertEqual(self.compiled(root, "scripts/build"), (0, 2))
        self.assertEqual(self.compiled(root, "scripts/compile", "build-gcc", "liba.a"), (0, 0))
        for _ in range(2):  # The failure leaves no object that a later build would take.
            self.assertEqual(self.compiled(root, "scripts/compile", "build-gcc")[0], 1)
        (root / "b.c").write_text("int used;\n", "utf-8")
        self.assertEqual(self.compiled(root, "scripts/compile", "build-gcc"), (0, 1))

    def test_a_build_starts_afresh_with_another_compiler(self):
        root, other = self.checkout(), self.place / "other-cc"
        other.write_text(f'#!/bin/sh\necho "$@" >>{self.place}/calls\nPATH={PATH} exec gcc "$@"\n', "utf-8")
        other.chmod(0o755)
        self.assertEqual(self.compiled(root, "scripts/build"), (0, 2))
        self.assertEqual(self.compiled(root, "env", f"CC={other}", "scripts/build")[0], 0)
        self.assertIn("../a.c", (self.place / "calls").read_text("utf-8"))

    def test_a_cache_that_works_is_shared(self):
        cache = self.home / ".cache/ccache"
        (cache / "lost+found").mkdir(parents=True, mode=0o500)  # The cache has a volume of its own.
        self.assertEqual(self.compiled(self.checkout("first"), "scripts/build"), (0, 2))
        self.assertEqual(self.compiled(self.checkout("second"), "scripts/build"), (0, 0))
        self.assertEqual(self.compiled(self.checkout("pip"), "python3", "-c", LIKE_PIP), (0, 2))
        self.environment |= {"CCACHE_READONLY": "1"}
        subprocess.run(["chmod", "-R", "a-w", cache], check=True)
        self.assertEqual(self.compiled(self.checkout("reader"), "scripts/build"), (0, 0))

    def test_a_cache_that_cannot_be_written_is_avoided(self):
        inner = [f".cache/ccache/{digit:x}" for digit in range(16)]
        for number, closed in enumerate([["."], [".cache"], [".cache/ccache/tmp"], inner,
                                         [f"{folder}/{digit:x}" for folder in inner for digit in range(16)]]):
            with self.subTest(closed=closed[0]):
                home = self.home / str(number)
                self.environment["HOME"] = str(home)
                for folder in closed:
                    (home / folder).mkdir(parents=True, mode=0o500)
                root = self.checkout(str(number))
                self.assertEqual(self.compiled(root, "scripts/build"), (0, 2))
                self.assertEqual(self.compiled(root, "scripts/compile", "build-gcc"), (0, 0))
                self.assertEqual(self.compiled(root, "python3", "-c", LIKE_PIP)[0], 0)

    def test_the_build_does_without_a_cache_if_none_can_be_written(self):
        self.environment["HOME"] = "/nonexistent"
        root = self.checkout()
        (root / f"build-cache-{USER.get('user', os.geteuid())}").mkdir(mode=0o500)
        self.assertEqual(self.compiled(root, "scripts/build"), (0, 0))


if __name__ == "__main__":
    outcome = unittest.main(exit=False).result
    print(*(f"skipped: {reason}" for _, reason in outcome.skipped), sep="\n")
    sys.exit(1 if not outcome.wasSuccessful() else 77 if outcome.skipped else 0)
