#!/usr/bin/env python3
"""What the command does if nobody names a directory, a name or a verb that exists.

usage: cli_defaults.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import subprocess
import sys
import unittest

from fixture import DAMAGED, GOSSIP, OK, USAGE, CommandFixture, gossip


class DefaultsTest(CommandFixture):
    def call(self, *words, **variables):
        return gossip(*words, env={"HOME": self.root} | variables)

    def test_directory(self):
        for variables, place in (({"XDG_DATA_HOME": "relative"}, ".local/share/gossip"),
                                 ({"XDG_DATA_HOME": self.path("a b/c")}, "a b/c/gossip"),
                                 ({"GOSSIP_DIR": self.path("named")}, "named")):
            self.assertIn(self.path(place), self.call("init", **variables).out.decode())
            self.assertEqual(os.stat(self.path(place)).st_mode & 0o777, 0o700)
            self.check(self.call("clock", **variables), OK, out=b"{}\n")
        self.assertRegex(self.call("node", "--check").out.decode(),
                         r"share/gossip +# default\n(.*\n)*listen = :7001 +# default")

    def test_root_leaves_the_folders_of_a_home_to_its_user(self):
        if os.geteuid() != 0:
            self.skipTest("only root can use the home of another user")
        home = self.path("home")
        os.mkdir(home)
        os.chown(home, 4242, 4243)
        self.check(self.call("init", HOME=home + "/"), OK)
        made = [os.stat(os.path.join(home, name)) for name in (".local", ".local/share", ".local/share/gossip")]
        self.assertEqual([(each.st_uid, each.st_gid) for each in made], [(4242, 4243)] * 2 + [(0, os.getegid())])

    def test_a_home_that_the_user_may_not_write(self):
        home = self.path("home")
        os.mkdir(home)
        if os.geteuid() == 0:
            os.chown(home, 4242, 4243)  # Root makes the folders as that user.
        os.chmod(home, 0o555)
        self.assertRegex(self.call("init", HOME=home).err, r"home/\.local: Permission denied")

    def test_the_advice_to_a_new_user_works(self):
        advice = self.call("node").err.split("`")[1]
        self.check(self.call(*advice.split()[1:]), OK)
        self.check(self.call("clock"), OK, out=b"{}\n")

    def test_a_proof_is_checked_against_the_cluster_of_the_user(self):
        self.check(self.call("proof", "check", os.devnull), USAGE, err="--cluster KEY")
        self.check(self.call("init"), OK)
        self.check(self.call("proof", "check", os.devnull), DAMAGED, err="is no proof")

    def test_no_guess(self):
        self.check(self.call("init"), OK)
        self.check(self.call("clock", GOSSIP_DIR=""), USAGE, err="empty")
        self.check(self.call("clock", "--dir", ""), USAGE, err="empty")
        self.check(self.call("clock", HOME=""), USAGE, err="--dir")
        for line in ("leave", "evict x", "remove x", "renew node", "renew cluster", "prune --keep 1", "take-floor x",
                     "restore x", "recover", "import x", "delete --all"):
            self.check(self.call(*line.split()), USAGE, err="--dir " + self.path(".local/share/gossip"))

    def test_name(self):
        alone = ["unshare", "--map-root-user", "--uts"]
        if subprocess.run([*alone, "true"], check=False).returncode != 0:
            self.skipTest("this system does not let us make namespaces")
        rename = "import os, socket, sys; socket.sethostname(sys.argv[1]); os.execv(sys.argv[2], sys.argv[2:])"
        for host, name in ("till.example.org", "till"), ("a" * 40 + "-7", "a" * 30 + "-7"), ("a b", "a-b"), ("", "node"):
            made = subprocess.check_output([*alone, sys.executable, "-c", rename, host,
                                            GOSSIP, "init", "--json", "--dir", self.path(name)])
            self.assertEqual(json.loads(made)["node"], name)

    def test_machines_with_one_host_name(self):
        first = json.loads(self.call("init", "--json").out)
        self.start(first["dir"])
        line = self.call("invite", "--uses", "2").out.decode().strip()
        for number in "23":
            made = self.call("join", line, "--json", HOME=self.path(number))
            self.check(made, OK)
            self.assertEqual(json.loads(made.out)["node"], first["node"][:29] + "-" + number)

    def test_help(self):
        for typed, meant in ("set", "put"), ("ls", "keys"), ("del", "delete"), ("rm", "delete"):
            self.check(self.call(typed, "k"), USAGE, err=f"`gossip {meant}`")
        screen = [line.split()[0] for line in self.call("--help").out.decode().splitlines()[:24] if line]
        self.assertLessEqual({"init", "node", "invite", "join", "put", "get", "status"}, set(screen))
        self.assertFalse({"admit", "dismiss", "evict"} & set(screen))
        self.assertNotRegex(self.call("lab", "list").out.decode(), r"\(S\d")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
