#!/usr/bin/env python3
"""The command where the file system or the container's runtime lacks a system call.

usage: cli_file_systems.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests

strace makes the calls fail as such systems do. Exit status 77: it cannot do that here.
"""

import os
import signal
import subprocess
import sys
import unittest

import fixture
import strace_faults
from fixture import INPUT_OUTPUT, NO, OK, PATIENCE, CommandFixture, environment

# What fails, how, and for which calls it stands in.
NO_RENAME = "renameat2:error=EINVAL"       # NFS, FUSE, OpenZFS before 2.2.
NO_LINK = "linkat:error=EPERM"             # FAT.
NO_SYNC = "fsync:error=EINVAL"             # Of directories: CIFS, 9p, shared folders.
REFUSED = "statx:error=EPERM"              # Runtimes that are older than the call.


class FileSystemsTest(CommandFixture):
    def under(self, *faults, path=None):
        """What to put before a command, so that these calls fail; of path alone, if it is given."""
        self.trace = self.path("trace")
        names = ",".join(fault.split(":")[0] for fault in faults)
        only = ["-P", path] if path else []
        return ["strace", "-D", "-f", "-qq", "-o", self.trace, "-e", "signal=none", *only,
                "-e", "trace=" + names, *(part for fault in faults
                                          for part in ("-e", "inject=" + fault))]

    def gossip(self, tracer, *arguments):
        done = subprocess.run([*tracer, fixture.GOSSIP, *arguments], stdin=subprocess.DEVNULL,
                              capture_output=True, timeout=PATIENCE, env=environment(), check=False)
        return fixture.Result(done.returncode, done.stdout, done.stderr.decode())

    def injected(self):
        """Whether any call was made to fail."""
        with open(self.trace, encoding="utf-8") as file:
            return "(INJECTED)" in file.read()

    def live(self, tracer, directory):
        """A whole life: made, run, asked, copied, mended."""
        self.check(self.gossip(tracer, "init", "--dir", directory, "--name", "n1"), OK)
        injected = self.injected()
        self.assertEqual([name for name in os.listdir(directory) if name.endswith(".new")], [])
        with subprocess.Popen([*tracer, fixture.GOSSIP, "node", "--dir", directory, "--listen",
                               "127.0.0.1:0", "--alone-after", "1ms"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                              env=environment()) as process:
            try:
                first = process.stderr.readline()
                self.assertIn(b"event=ready", first)
                self.check(self.gossip([], "publish", "--dir", directory, "one"), OK)
                self.check(self.gossip(tracer, "watch", "--dir", directory, "--count", "1",
                                       "--cursor", self.path("cursor")), OK)
            finally:
                process.send_signal(signal.SIGTERM)
                process.communicate(timeout=PATIENCE)
        self.assertEqual(process.returncode, 0)
        injected |= self.injected()
        for verb in (["log"], ["verify"], ["backup", self.path("copy")], ["recover", "--force"]):
            with self.subTest(verb=verb[0]):
                self.check(self.gossip(tracer, verb[0], "--dir", directory, *verb[1:]), OK)
                injected |= self.injected()
        os.unlink(self.path("copy"))
        self.assertTrue(injected, "no call was made to fail")
        self.assertEqual(self.payloads(directory), ["one"])
        self.check(self.gossip([], "verify", "--dir", directory), OK)

    def test_no_rename_without_replacing(self):
        self.live(self.under(NO_RENAME), self.path("n1"))

    def test_no_links_either(self):
        self.live(self.under(NO_RENAME, NO_LINK), self.path("n1"))

    def test_nothing_is_replaced(self):
        """An `init` where there is a node leaves it as it is, there too."""
        directory = self.init()
        before = self.tree(directory)
        for faults in [NO_RENAME], [NO_RENAME, NO_LINK]:
            self.check(self.gossip(self.under(*faults), "init", "--dir", directory, "--name", "n2"),
                       NO)
            self.assertEqual(self.tree(directory), before)

    def test_init_leaves_nothing(self):
        """One that cannot write its keys takes away what it has made, and can be run again."""
        directory = self.path("n1")
        self.check(self.gossip(self.under("renameat2:error=EIO"), "init", "--dir", directory,
                               "--name", "n1"), INPUT_OUTPUT)
        self.assertFalse(os.path.exists(directory))
        self.init()

    def test_no_sync_of_directories(self):
        directory = self.path("n1")
        os.mkdir(directory)
        self.live(self.under(NO_SYNC, path=directory), directory)

    def test_no_statx(self):
        self.live(self.under(REFUSED), self.path("n1"))


if __name__ == "__main__":
    reason = strace_faults.can_inject()
    if reason is not None:
        print("skipped: " + reason)
        sys.exit(77)
    # Where a process is traced, nothing else can look into it for leaks.
    os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0"
    unittest.main(argv=[sys.argv[0], "-v", *("FileSystemsTest." + name for name in sys.argv[2:])])
