#!/usr/bin/env python3
"""With the defaults, no restore, renewal or stop takes back a confirmed write in silence.

usage: cli_restores.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import glob
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from cli_retention import PATIENTLY, RetentionFixture
from fixture import GOSSIP, NO, OK, in_namespaces, wait_until


class RestoresTest(RetentionFixture):
    def twins(self, name):
        key = self.one(name, "status")["key"]
        return glob.glob(f"/dev/shm/gossip-{os.geteuid()}-{key[:16]}-*")

    def reboot(self, node):
        (twin,) = self.twins(os.path.basename(node.directory))
        node.end()
        os.unlink(twin)

    def snapshot(self, name):
        """Links keep the inodes, as a snapshot does."""
        kept = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        files = [path for path in pathlib.Path(self.path(name)).iterdir() if path.is_file()]
        for path in files:
            os.link(path, kept / path.name)
        return {kept / path.name: path.read_bytes() for path in files}

    def put_back(self, name, snapshot):
        for path in pathlib.Path(self.path(name)).iterdir():
            path.unlink()
        for path, content in snapshot.items():
            path.write_bytes(content)
            os.link(path, self.path(f"{name}/{path.name}"))

    def test_kill_in_a_partition_keeps_the_name(self):
        a, b = self.pair()
        b.end()
        for seq in 2, 3:
            a.end(signal.SIGKILL)
            a = self.up("a")
            self.assertEqual(self.do("a", "publish", "x"), f"a:{seq}\n")

    def test_reboot_names_the_silent_member(self):
        a, b = self.pair()
        b.end()
        self.reboot(a)
        a = self.up("a")
        self.assertRegex(self.do("a", "publish", "x"), r"^a#\w+:2\n")
        self.assertRegex(a.wait_line("event=new-epoch"), "node=b .*reason=.a reboot")
        self.assertEqual(len(self.twins("a")), 1)

    def test_reboot_among_all_members_keeps_the_name(self):
        a, b = self.pair()
        self.reboot(a)
        self.up("a", "--alone-after", "1m", "--period", "5s", join=b)
        self.assertEqual(self.do("a", "publish", "x"), "a:2\n")

    def test_opting_out(self):
        a, b = self.pair("--restorable=no")
        b.end()
        self.reboot(a)
        self.up("a", "--restorable=no")
        self.assertFalse(self.one("a", "status")["restorable"])
        self.assertEqual(self.do("a", "publish", "x"), "a:2\n")

    def roll_back(self):
        """b has the write of a that a has forgotten. Neither runs."""
        a, b = self.pair()
        a.end()
        files = self.snapshot("a")
        a = self.up("a", join=b)
        self.do("a", "put", "confirmed", "yes", "--received-by", "1", *PATIENTLY)
        b.end()
        a.end()
        self.put_back("a", files)

    def test_rollback_without_a_reboot(self):
        self.roll_back()
        a = self.up("a")
        self.assertRegex(self.do("a", "put", "later", "yes"), r"^a#\w+:2\n")
        self.assertIn("the store was restored", a.wait_line("event=new-epoch"))
        self.up("b", join=a)
        self.do("a", "wait", "in-step", "--all", *PATIENTLY)
        self.assertEqual(self.do("a", "get", "confirmed"), self.do("b", "get", "later"))

    def test_renewal_waits_for_the_member(self):
        self.roll_back()
        refused = self.call("a", "renew", "node")
        self.assertEqual(refused.code, NO, refused)
        self.assertRegex(refused.err, "(?s)may hold some: b\n.*wait in-step --all.*--yes")
        a = self.up("a")
        self.up("b", join=a)
        self.do("a", "wait", "in-step", "--all", *PATIENTLY)
        self.do("a", "stop")
        a.end()
        self.check(self.call("a", "renew", "node"), OK)
        self.assertEqual(self.do("a", "get", "confirmed").strip(), "yes")

    def test_rollback_that_is_undone(self):
        a, b = self.pair()
        b.end()
        a.end()
        early = self.snapshot("a")
        a = self.up("a")
        self.do("a", "publish", "x")
        a.end()
        late = self.snapshot("a")
        self.put_back("a", early)
        a = self.up("a")
        self.do("a", "publish", "in a new epoch")
        a.end()
        self.put_back("a", late)
        self.up("a")
        self.assertRegex(self.do("a", "publish", "x"), r"^a#\w+:2\n")

    def test_renewal_after_a_rollback_that_forgets_all_members(self):
        a = self.up("a")
        self.do("a", "publish", "x")
        a.end()
        files = self.snapshot("a")
        self.up("b", join=self.up("a"))
        self.do("a", "put", "confirmed", "yes", "--received-by", "1", *PATIENTLY)
        self.end_all()
        self.put_back("a", files)
        a = self.up("a")
        self.do("a", "publish", "in a new epoch")
        a.end()
        refused = self.call("a", "renew", "node")
        self.assertEqual(refused.code, NO, refused)
        self.assertRegex(refused.err, "(?s)no longer knows.*--join.*--yes")

    def test_removed_twin_comes_back(self):
        _, b = self.pair()
        b.end()
        os.unlink(*self.twins("a"))
        wait_until(lambda: self.twins("a"), "a new twin")

    def test_load_spares_what_arrives(self):
        a, b = self.pair()
        b.end()
        for key in "k0001", "k2900":
            self.do("a", "put", key, "unseen")
        a.end()
        b = self.up("b", "--alone-after", "1m", "--restorable=start")
        rows = "".join(f"k{number:04},loaded\n" for number in range(3000)) + "key,first\n" + "key,last\n"
        with subprocess.Popen([GOSSIP, "load", "--dir", self.path("b"), "--no-header", "--take-last", "-"], stdin=subprocess.PIPE,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as load:
            load.stdin.write(rows.encode())
            load.stdin.close()
            self.assertIn(b"waits", load.stderr.readline())
            self.up("a", join=b)
        self.assertEqual(load.returncode, OK)
        self.do("b", "wait", "in-step", *PATIENTLY)
        self.assertEqual(self.do("b", "keys", "--conflicts").split(), ["k0001", "k2900"])
        self.assertEqual(self.do("b", "get", "key"), "last")

    def test_renewal_after_a_reboot_goes_on_with_yes(self):
        a, _ = self.pair()
        self.reboot(a)
        refused = self.call("a", "renew", "node")
        self.assertEqual(refused.code, NO)
        self.assertIn("in another container, add --yes", refused.err)
        self.assertIn("may hold some: b", self.call("a", "renew", "node", "--yes").err)
        self.up("a")
        self.assertRegex(self.do("a", "publish", "x"), r"^a#\w+:2\n")

    def test_once_outlives_renewals(self):
        for _ in range(3):
            a = self.up("a")
            self.do("a", "publish", "--once", "payment", "pay 100")
            self.assertEqual(self.do("a", "log").count("pay 100"), 1)
            a.end()
            self.do("a", "renew", "node")

    def test_stop_counts_the_only_copies(self):
        a, b = self.pair()
        b.end()
        self.write("a", 3)
        stopped = self.call("a", "stop", "--json")
        self.assertEqual(json.loads(stopped.out), {"stopping": True, "only_copies": 3})
        self.assertIn("3 acknowledged events are only on this disk", stopped.err)
        self.assertIn("count=3", a.wait_line("event=only-copies"))

    def test_stop_counts_the_writes_of_earlier_runs(self):
        a, b = self.pair()
        b.end(signal.SIGKILL)
        a.wait_line("event=peer-silent")
        self.write("a", 3)
        self.do("a", "status")
        for count in 3, 4:
            a.end(signal.SIGKILL)
            a = self.up("a")
            for _ in range(count - 3):
                self.do("a", "publish", "x")
            self.assertEqual(json.loads(self.call("a", "stop", "--json").out)["only_copies"], count)

    def test_stop_marks_what_a_peer_that_seems_alive_lacks(self):
        a, b = self.pair()
        b.end(signal.SIGKILL)
        self.do("a", "publish", "x")
        a.end()
        self.up("a", "--alone-after", "1ms")
        self.assertEqual(json.loads(self.call("a", "stop", "--json").out)["only_copies"], 1)

    def test_stop_lets_the_peers_fetch(self):
        self.pair()
        self.write("a", 200, 1000)
        self.check(self.call("a", "stop"), OK, b"stopping\n")
        self.assertEqual(self.one("b", "clock")["clock"], {"a": 201})

    def test_lone_node_stops_in_silence(self):
        self.up("a")
        self.write("a", 3)
        self.check(self.call("a", "stop"), OK, b"stopping\n")

    def test_lines_that_outrun_the_budget(self):
        self.pair("--budget", "bytes=100000")
        self.check(self.call("a", "publish", "--lines", stdin=b"x\n"), OK)
        self.assertIn("more than the budget", self.call("a", "publish", "--lines", stdin=(b"x" * 10000 + b"\n") * 500).err)

    def test_copy_opens_an_epoch_and_the_original_none(self):
        a, b = self.pair()
        b.end()
        a.end()
        shutil.copytree(self.path("a"), self.path("copy"), ignore=shutil.ignore_patterns("*.sock"))
        copy = self.up("copy")
        self.assertRegex(self.do("copy", "publish", "x"), r"^a#\w+:2\n")
        copy.end()
        self.up("a")
        self.assertEqual(self.do("a", "publish", "x"), "a:2\n")

    @in_namespaces("-m")
    def test_twin_that_cannot_be_written(self):
        subprocess.run(["mount", "-t", "tmpfs", "-o", "ro", "shm", "/dev/shm"], check=True)
        a = self.up("a")
        self.do("a", "publish", "x")
        self.assertIn("no member is known", a.wait_line("event=new-epoch"))
        self.assertIn("tmpfs", a.wait_line("event=no-twin"))
        self.assertIn("cannot keep its twin", self.do("a", "status"))
        a.end()
        self.up("a", "--restorable=no")
        self.do("a", "publish", "x")
        self.assertNotIn("twin", self.do("a", "status"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
