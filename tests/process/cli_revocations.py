#!/usr/bin/env python3
"""Taking rights away, with real processes. tests/stories/test_revocations.c has the campaigns.

usage: cli_revocations.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import pty
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import GOSSIP, NO, OK, PATIENCE, PERMISSION, TIMED_OUT, wait_until
from members import MembersFixture


class RevocationsTest(MembersFixture):
    def state(self, at, name):
        return [one["state"] for one in self.lines(at, "members") if one["name"] == name]

    def lose(self):
        """Evicts lost while it and off are down."""
        self.add("lost", "--rights", "evict")
        for name in "off", "b", "victim":
            self.add(name)
        for name in "lost", "off", "b", "a":
            wait_until(lambda name=name: len(self.lines(name, "members")) == 5, "all are known")
        self.do("a", "wait", "in-step")
        self.down("lost")
        self.down("off")
        result = self.call("a", "evict", "lost", "--json", "--yes")
        self.assertEqual(json.loads(result.out)["lacking"], ["off"], result)
        self.assertIn("off has not confirmed", result.err)

    def test_warned_before_and_alarmed_after(self):
        self.lose()
        self.check(self.call("a", "wait", "revocations", "--timeout", "200ms"), TIMED_OUT,
                   err="off has not confirmed")
        self.assertRegex(self.do("a", "status"), "warning +off has not confirmed")
        self.assertEqual([one["name"] for one in self.lines("a", "peers") if one["lacks_revocation"]],
                         ["off"])
        for name in "a", "b", "victim":
            self.down(name)
        self.up("off")
        self.up("lost", "--join", self.running["off"].address).wait_line("event=peer-alive")
        self.do("lost", "remove", "victim")
        wait_until(lambda: self.state("off", "victim") == ["evicted"], "off has the removal")
        self.down("lost")
        self.up("a").wait_line("event=revoked-key")
        self.up("b").wait_line("event=revoked-key")
        self.assertIn("see `gossip status`", self.call("a", "wait", "revocations").err)
        status = self.call("b", "status", "--exit-code")
        self.assertEqual(status.code, NO)
        self.assertIn("revoked-key", status.err)
        self.assertRegex(status.out.decode(), r"lost \(\w+\) removes victim .*partition.*stolen")
        self.assertIn("1 alarm is dismissed at all members", self.do("a", "dismiss"))
        wait_until(lambda: self.lines("b", "status")[0]["alarms"] == [], "b has the dismissal")
        self.assertEqual(self.lines("b", "dismiss"), [{"dismissed": [], "everywhere": False}])

    def import_on_terminal(self, typed, *options):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, typed)
        return subprocess.run([GOSSIP, "import", "--dir", self.path("a"), self.path("file"), *options],
                              stdin=terminal, stderr=terminal, stdout=subprocess.DEVNULL,
                              timeout=PATIENCE, check=False).returncode

    def test_import(self):
        self.lose()
        for name in "a", "b", "victim":
            self.down(name)
        self.up("lost")
        self.do("lost", "evict", "victim", "--yes")
        self.do("lost", "export", self.path("file"))
        self.assertEqual(self.import_on_terminal(b"\n"), NO)
        self.assertEqual(self.state("a", "victim"), ["active"])
        self.assertEqual(self.import_on_terminal(b"y\n"), OK)
        self.up("a").wait_line("event=revoked-key")
        self.assertRegex(self.call("b", "import", self.path("file"), "--yes").err,
                         r"(?s)is out or replaced has signed: lost .*taken: lost \(\w+\) evicts victim")
        self.assertRegex(self.call("off", "import", self.path("file")).err,
                         r"^gossip: import: taken: lost \(\w+\) evicts victim \(\w+\)\n$")

    def test_old_key_admits_through_a_member_that_was_off(self):
        self.add("off")
        old_key = shutil.copy(self.key, self.path("old.key"))
        wait_until(lambda: self.lines("a", "peers")[0]["version"], "its version is known")
        self.down("off")
        self.assertEqual(self.lines("a", "renew", "cluster")[0]["lacking"], ["off"])
        self.down("a")
        self.init("stranger", cluster=old_key)
        self.up("off")
        self.up("stranger", "--join", self.running["off"].address)
        wait_until(lambda: self.state("off", "stranger"), "the stranger is a member")
        self.up("a").wait_line("first key admits stranger")

    def test_small_right(self):
        self.add("small", "--rights", "remove")
        self.add("b")
        self.add("guest", "--expire-after", "1h")
        self.assertEqual(self.lines("small", "key")[0]["rights"], ["remove"])
        self.do("a", "wait", "in-step")
        self.down("guest")
        self.do("guest", "renew", "node", "--invitation", self.do("a", "invite"))
        wait_until(lambda: sorted(self.state("small", "guest")) == ["active", "evicted"], "it is renewed")
        self.check(self.call("small", "remove", "b"), PERMISSION)
        self.check(self.call("small", "evict", "guest"), PERMISSION)
        self.do("small", "remove", "guest")  # So its new key expires too.
        wait_until(lambda: self.state("a", "guest") == ["evicted"] * 2, "a obeys")

    def test_many_guests_stay(self):
        self.add("door", "--rights", "admit")
        self.add("judge", "--rights", "evict")
        line = self.do("door", "invite", "--uses", "70")
        for i in range(70):
            self.check(self.join("g%d" % i, line), OK)
        wait_until(lambda: len(self.lines("judge", "members")) == 73, "all guests are known")
        self.assertEqual(len(self.lines("judge", "evict", "door", "--yes")[0]["admitted"]), 70)
        wait_until(lambda: self.state("a", "door") == ["evicted"], "a has the eviction")
        self.assertEqual([one["state"] for one in self.lines("a", "members")].count("active"), 72)

    def test_name_that_looks_like_a_key(self):
        self.add("b")
        key = self.lines("b", "key")[0]["key"]
        self.check(self.join(key[:16], self.do("a", "invite")), OK)
        for verb in "evict", "remove":
            self.check(self.call("a", verb, key[:16]), NO, err=["more than one member", key])
        self.assertEqual(self.lines("a", "remove", key)[0]["removed"][0]["name"], "b")

    def test_revoke_that_could_not_be_saved(self):
        line = self.do("a", "invite")
        (invitation,) = self.lines("a", "invite", "--list")
        os.mkdir(self.path("a/invitations.new"))
        self.assertNotEqual(self.call("a", "invite", "--revoke", invitation["id"]).code, OK)
        self.assertIn("not saved", self.call("a", "invite", "--list").err)
        os.rmdir(self.path("a/invitations.new"))
        wait_until(lambda: b"revoked" in Path(self.path("a/invitations")).read_bytes(), "it is saved")
        self.down("a")
        self.up("a")
        self.refuse("b", line, PERMISSION, "taken back")

    def test_inviter_killed_during_a_join(self):
        """The use is counted, and the certificate is not saved."""
        line = self.do("a", "invite")
        self.down("a")
        shutil.copytree(self.path("a"), self.path("before"))
        self.check(self.join("b", line, "--timeout", "100ms"), TIMED_OUT)
        shutil.copytree(self.path("b"), self.path("again"))
        self.up("a")
        self.check(self.join("b", line), OK)
        self.down("a")
        shutil.copy(self.path("before/store.db"), self.path("a/store.db"))
        self.up("a")
        self.refuse("other", line, PERMISSION, "used up")
        self.check(self.call("again", "join", line, "--name", "b"), OK)
        self.assertEqual(self.state("a", "b"), ["active"])

    def test_no_secret_in_errors_or_dumps(self):
        line = self.do("a", "invite")
        for words in ["renew", "node", line], ["renew", line], ["evict", line], ["wait", line, line, line]:
            result = self.call("a", *words)
            self.assertNotEqual(result.code, OK)
            self.assertNotIn(line[8:32], result.err)
        with open("/proc/%d/coredump_filter" % self.running["a"].process.pid, encoding="ascii") as file:
            self.assertEqual(int(file.read(), 16), 0)

    @unittest.skipUnless(os.geteuid() == 0, "only root can read the files of others")
    def test_root_follows_no_link_of_a_user(self):
        for name, words in [("store.db", ["backup", self.path("copy.db")]), ("cluster.key", ["evict", "x"]),
                            ("node.key", ["key"]), ("api.sock", ["status"]),
                            ("inviter", ["node", "--listen", "127.0.0.1:0"]), ("inviter.id", ["key"])]:
            with self.subTest(name=name):
                directory = self.init("of-" + name)
                link = os.path.join(directory, name)
                if os.path.exists(link):
                    os.remove(link)
                os.symlink(self.path("a/" + ("node.key" if "inviter" in name else name)), link)
                os.lchown(link, 54025, 54025)
                self.check(self.call("of-" + name, *words), PERMISSION, err=[link, "does not follow"])
        self.assertFalse(os.path.exists(self.path("copy.db")))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
