#!/usr/bin/env python3
"""A node in trouble says so first, and the step that it advises works as it is printed.

usage: cli_verdict.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import fcntl
import os
import re
import shlex
import shutil
import struct
import subprocess
import sys
import termios
import unittest

from fixture import GOSSIP, NO, NO_NODE, OK, PERMISSION, CommandFixture, gossip, wait_until
from members import MembersFixture


def run_with_mounts(test: unittest.TestCase, script: str, home: str) -> str:
    """Runs a shell script that may mount file systems. $G is the command."""
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
        test.skipTest("only root can mount here")
    result = subprocess.run(
        ["unshare", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-eu"], input=script, cwd=home, text=True,
        env={"PATH": os.environ["PATH"], "HOME": home, "G": GOSSIP}, check=False,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    test.assertEqual(result.returncode, 0, result.stdout)
    return result.stdout


class Verdict(MembersFixture):
    def head(self, name: str, verb: str = "status") -> list[str]:
        return [" ".join(line.split()) for line in self.do(name, verb).splitlines()
                if line.startswith(("health ", "next "))]

    def test_a_sound_node(self) -> None:
        self.add("b")
        for name, key in ("a", "with"), ("b", "without"):
            wait_until(lambda: self.do(name, "status").startswith("health       ok\nnode "), "it is well")
            self.assertRegex(self.do(name, "status"), rf"\nrunning +version [\d.]+, for .*\n(.*\n)*"
                             rf"directory +/.*, {key} cluster.key\nvolume +[\d.]+ .B free of ")
            status, = self.lines(name, "status")
            self.assertEqual(status["verdict"], {"level": "ok", "cause": None, "step": None})
            self.assertEqual(status["holds_cluster_key"], key == "with")

    def test_all_views_share_the_verdict(self) -> None:
        self.add("b")
        self.all_have("ab", [])
        self.down("b")
        expected = ["health problem: alone: no other member answers, and b has stopped", "next start the node b"]
        for verb in "status", "top":
            wait_until(lambda: self.head("a", verb) == expected, verb + " says so")
            self.assertEqual(self.lines("a", verb)[0]["verdict"]["step"], "start the node b")
        self.check(self.call("a", "status", "--exit-code"), NO, err="alone: ")
        self.assertRegex(self.do("a", "top"), r"\nproblem +alone: ")
        self.assertRegex(self.do("a", "status"), r"\nrarely +if addresses .*\n.*\n +if a restore .*`gossip renew cluster`")

    def test_a_removal_works_as_printed(self) -> None:
        self.add("b")
        self.add("c")
        self.all_have("abc", [])
        self.down("c")
        wait_until(lambda: "c is unheard" in self.head("b")[0], "b misses it")
        self.assertIn("remove it at the node that holds cluster.key", self.head("b")[1])
        wait_until(lambda: self.head("a")[0].startswith("health warning: c is unheard"), "a misses it")
        self.check(self.call("a", "status", "--exit-code"), OK)
        advised, = re.findall(r"`gossip (.*)`", self.head("a")[1])
        self.check(gossip(*shlex.split(advised), cwd="/"), OK)
        wait_until(lambda: self.head("a") == ["health ok"], "all is well")

    def test_peers_fits_a_terminal(self) -> None:
        self.add("b")
        self.all_have("ab", [])
        whole = "NAME KEY ADDRESS STATE STANDING IN STEP HEARD ANSWERED LACKS VERSION"
        for width, words in (80, "NAME ADDRESS STATE HEARD LACKS VERSION"), (200, whole), (0, whole):
            master, slave = os.openpty()
            with open(master, encoding="utf-8") as screen, open(slave, "wb") as terminal:
                fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 24, width, 0, 0))
                subprocess.run([GOSSIP, "peers", "--dir", self.path("a")], stdout=terminal, env={}, check=True)
                self.assertEqual(screen.readline().split(), words.split())
                self.assertLessEqual(len(screen.readline().rstrip()), width or 200)

    def advised(self, text: str, verb: str) -> list[str]:
        """The words of the command that text advises, with its placeholders filled in."""
        command, = re.findall(rf"`gossip ({verb} [^`]*)`", text)
        return [{"NAME": "own", "KEYFILE": self.key}.get(word, word) for word in shlex.split(command)]

    def test_the_advice_for_a_copy_works_as_printed(self) -> None:
        self.down("a")
        for name in "a copy", "started":
            shutil.copytree(self.path("a"), self.path(name))
        self.check(gossip(*self.advised(self.do("a copy", "verify"), "recover"), cwd="/"), OK)
        self.up("started")
        command = self.advised(self.do("started", "status"), "recover")
        self.down("started")
        self.check(gossip(*command, cwd="/"), OK)

    def test_the_advice_after_an_eviction_works_as_printed(self) -> None:
        self.add("b")
        self.do("b", "put", "k", "bad")
        wait_until(lambda: self.call("a", "get", "k").code == OK, "a has the write")
        self.down("b")
        text = self.call("a", "evict", "b").out.decode()
        self.assertIn(b"b:1", gossip(*self.advised(text, "log"), cwd="/").out)
        command = ["none" if word == "EVENT" else word for word in self.advised(text, "evict")]
        self.assertEqual(gossip(*command, "--yes", cwd="/").code, OK)
        self.assertEqual(self.call("a", "get", "k").code, NO)

    def test_leave_and_renew_name_the_directory(self) -> None:
        self.add("b")
        self.down("b")
        self.assertEqual(self.advised(self.call("b", "leave").err, "node"), ["node", "--dir", self.path("b")])
        command = self.advised(self.do("b", "renew", "node", "--cluster", self.key), "wait")
        self.up("b")
        self.check(gossip(*command, cwd="/"), OK)

    def test_invite_misses_the_key(self) -> None:
        os.unlink(self.key)
        self.check(self.call("a", "invite"), PERMISSION, err="cluster.key is missing")

    def test_join_after_init(self) -> None:
        self.init("b")
        self.check(self.call("b", "join", self.do("a", "invite")), NO, err="of another cluster")

    def test_join_says_why_it_numbers_a_name(self) -> None:
        line = self.do("a", "invite", "--uses", "2")
        self.check(self.call("b", "join", line), OK)
        self.assertRegex(self.do("c", "join", line), r"^made node \S+-2 .*\na member is called \S+ already;")

    def test_join_points_to_an_earlier_try(self) -> None:
        line = self.do("a", "invite", "--uses", "2")
        self.down("a")
        self.assertNotEqual(self.call("b", "join", line, "--name", "till", "--timeout", "100ms").code, OK)
        shutil.copytree(self.path("b"), self.path("lost"))
        self.up("a")
        self.do("lost", "join", line, "--name", "till")  # As if this answer had not reached b.
        self.check(self.call("b", "join", line, "--name", "shop"), NO, err="under another name")
        self.do("b", "join", line, "--name", "till")


class Machine(CommandFixture):
    def test_a_low_disk_is_only_a_warning(self) -> None:
        said = run_with_mounts(self, """mkdir v; mount -t tmpfs -o size=32m none v; export GOSSIP_DIR=v/n
            $G init --name n; $G node --listen 127.0.0.1:0 2>log & $G wait up
            $G status; head -c 28000000 /dev/zero >v/other; $G status --exit-code
            until grep kind=disk-low log; do $G clock; sleep 0.1; done
            curl -s --unix-socket v/n/api.sock http://node/metrics
            rm v/other; until grep trouble-over log; do $G clock; sleep 0.1; done""", self.root)
        self.assertRegex(said, r"(?s)health +ok\n.*health +warning: the disk runs low: only [\d.]+ MB of 33 MB"
                               r".*\nnext +free some space.*gossip_warning\{warning=\"disk-low\"\} 1")

    def test_beside_a_service(self) -> None:
        said = run_with_mounts(self, """mount -t tmpfs -o mode=755 none /var/lib; mkdir -m 700 /var/lib/gossip
            try() { "$@" 2>&1 && echo "= 0" || echo "= $?"; }
            $G init --dir /var/lib/gossip/office --name office >/dev/null
            $G node --dir /var/lib/gossip/office --listen 127.0.0.1:0 2>log & $G wait up >/dev/null
            $G put --dir /var/lib/gossip/office price 2.50 >/dev/null
            try $G get price; try $G put price 3; try $G stop; try $G prune --keep 1; try $G node
            cp $G /var/lib/g; wants=/etc/systemd/system/multi-user.target.wants
            mount -t tmpfs -o mode=755 none /etc; mkdir -p $wants; touch $wants/gossip@office.service
            try setpriv --reuid 4242 /var/lib/g status
            try $G init --name home; try $G clock
            $G stop --dir /var/lib/gossip/office >/dev/null; try $G status --dir /var/lib/gossip/office""", self.root)
        answers = re.findall(r"(?s)(.*?)= (\d+)\n", said)
        self.assertEqual([int(code) for _, code in answers], [OK] + [NO_NODE] * 5 + [OK] * 2 + [NO_NODE], said)
        self.assertEqual(answers[0][0].strip(), "2.50")
        for text, _ in answers[1:]:
            self.assertIn("/var/lib/gossip/office", text)
            self.assertNotIn("gossip init", text)
        for text, _ in answers[4], answers[8]:
            self.assertIn("`sudo systemctl start gossip@office`", text)
        self.assertIn("sudo", answers[5][0])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
