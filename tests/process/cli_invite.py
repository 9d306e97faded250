#!/usr/bin/env python3
"""Invitations, with real processes.

usage: cli_invite.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import base64
import concurrent.futures
import hashlib
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import unittest

from fixture import (DAMAGED, GOSSIP, NO, OK, PATIENCE, PERMISSION, TIMED_OUT, USAGE, environment, gossip, wait_until)
from members import MembersFixture

PREFIX = "gossip1_"
BRIEFLY = ("--timeout", "300ms")


def unpack(line):
    """The bytes of a line, without its checksum."""
    return base64.urlsafe_b64decode(line[len(PREFIX):] + "==")[:-4]


def pack(body):
    check = hashlib.blake2b(body, digest_size=32).digest()[:4]
    return PREFIX + base64.urlsafe_b64encode(body + check).decode().rstrip("=")


def flip(data, at):
    return data[:at] + bytes([data[at] ^ 1]) + data[at + 1:]


class InviteTest(MembersFixture):
    def states(self):
        return [(one["state"], one["used"]) for one in self.lines("a", "invite", "--list")]

    def restart(self):
        self.running["a"].end(signal.SIGKILL)
        self.up("a")

    def test_two_commands(self):
        line = self.do("a", "invite")
        self.assertRegex(line, r"\Agossip1_[\w-]+\Z")
        self.check(self.call("b", "join", "-", "--name", "b",
                             stdin=b"\xef\xbb\xbf" + line.encode() + b"\r\n"), OK)
        self.assertNotIn("cluster.key", os.listdir(self.path("b")))
        self.up("b")
        self.do("a", "publish", "of a")
        self.do("b", "publish", "of b")
        self.all_have("ab", ["of a", "of b"])

    def test_used_up(self):
        line = self.do("a", "invite", "--uses", "2")
        self.check(self.join("b", line), OK)
        self.restart()
        self.check(self.join("c", line), OK)
        for _ in range(2):
            self.refuse("d", line, PERMISSION, "used up")
            self.restart()
        self.assertEqual(self.states(), [("used-up", 2)])
        self.assertEqual({one["name"] for one in self.lines("a", "members")}, set("abc"))

    def test_many_at_once(self):
        line = self.do("a", "invite", "--uses", "3")
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            codes = pool.map(lambda i: self.join("n%d" % i, line, "--timeout", "50s").code, range(10))
        self.assertEqual(sorted(codes), [OK] * 3 + [PERMISSION] * 7)
        self.assertEqual(len(self.lines("a", "members")), 4)

    def test_late(self):
        line = self.do("a", "invite", "--for", "1ms")
        wait_until(lambda: self.states() == [("expired", 0)], "the invitation has expired")
        self.refuse("b", line, PERMISSION, "time is over")
        self.restart()
        self.refuse("b", line, PERMISSION, "time is over")
        self.running["a"].wait_line("reason=expired")

    def test_revoked(self):
        (first,) = self.lines("a", "invite")
        second, kept = self.do("a", "invite"), self.do("a", "invite")
        self.do("a", "invite", "--revoke", first["id"])
        self.do("a", "invite", "--revoke", second)
        self.refuse("b", first["invitation"], PERMISSION, "taken back")
        self.restart()
        self.refuse("b", second, PERMISSION, "taken back")
        self.check(self.join("b", kept), OK)
        self.check(self.call("a", "invite", "--revoke", "0" * 16), NO, err="no such invitation")

    def test_altered(self):
        line = self.do("a", "invite")
        for at in range(0, len(line), 7):
            other = "A" if line[at] != "A" else "B"
            self.refuse("b", line[:at] + other + line[at + 1:], USAGE, "copy the whole line")
        self.refuse("b", line[:-1], USAGE, "cut off")
        body = unpack(line)
        self.assertEqual(pack(body), line)
        other_key = bytes.fromhex(self.lines("a", "key")[0]["cluster"])
        # With a right checksum: another cluster, another inviter, another secret.
        for altered in flip(body, 0), body[:8] + other_key + body[40:], flip(body, 40):
            self.refuse("b", pack(altered), TIMED_OUT, "no answer", *BRIEFLY)
        self.assertEqual(self.states(), [("open", 0)])

    def test_on_the_wire(self):
        """The test carries the datagrams. It damages some, loses an answer, and reads them all."""
        host, port = self.running["a"].address.split(":")
        with socket.socket(type=socket.SOCK_DGRAM) as front, \
                socket.socket(type=socket.SOCK_DGRAM) as back, \
                concurrent.futures.ThreadPoolExecutor(1) as pool:
            front.bind(("127.0.0.1", 0))
            back.connect((host, int(port)))
            front.settimeout(PATIENCE)
            back.settimeout(PATIENCE)
            line = self.do("a", "invite", "--address", "127.0.0.1:%d" % front.getsockname()[1])
            joined = pool.submit(self.join, "b", line, "--timeout", "50s")
            request, guest = front.recvfrom(2000)
            for at in range(0, len(request), 31):
                back.send(flip(request, at))
            self.assertEqual(self.states(), [("open", 0)])
            back.send(request)
            lost = back.recv(2000)
            self.restart()
            back.send(request)
            answer = back.recv(2000)
            for at in range(0, len(answer), 31):
                front.sendto(flip(answer, at), guest)
            front.sendto(answer, guest)
            self.check(joined.result(), OK)
        self.assertEqual(self.states(), [("used-up", 1)])
        self.assertEqual({len(request), len(lost), len(answer)}, {896})
        with open(self.key, encoding="ascii") as file:
            cluster_key = file.read()
        with open(self.path("b/node.key"), encoding="ascii") as file:
            node_key = file.read()
        secrets = re.findall(r"(?m)^\S+ (\S{32,})$", cluster_key)
        self.assertTrue([one for one in secrets if one not in node_key], "b has no signing key")
        for secret in secrets:
            self.assertNotIn(bytes.fromhex(secret)[:16], request + answer)

    def test_repeated_after_no_answer(self):
        """The inviter wakes up and admits the node after `join` has given up."""
        line = self.do("a", "invite")
        self.running["a"].process.send_signal(signal.SIGSTOP)
        self.check(self.join("b", line, *BRIEFLY), TIMED_OUT, err="repeat this command")
        self.running["a"].process.send_signal(signal.SIGCONT)
        self.running["a"].wait_line("event=invited")
        self.check(self.join("b", line), OK)
        self.assertEqual(self.states(), [("used-up", 1)])
        self.assertNotIn("node.key.next", os.listdir(self.path("b")))

    def test_the_list_of_processes_has_no_invitation(self):
        self.add("b")
        self.down("b")
        line = self.do("a", "invite", "--uses", "2")
        self.running["a"].process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.running["a"].process.send_signal, signal.SIGCONT)
        processes = [subprocess.Popen([GOSSIP, *words, "--dir", self.path(name)], env=environment(), stdout=subprocess.DEVNULL)
                     for name, words in (("c", ["join", line, "--name", "c"]), ("b", ["renew", "node", "--yes", "--invitation=" + line]))]
        for process in processes:
            self.addCleanup(process.kill)
            shown = pathlib.Path(f"/proc/{process.pid}/cmdline")
            wait_until(lambda shown=shown: PREFIX + "." * (len(line) - len(PREFIX)) in shown.read_text(), "the line is hidden")
        self.running["a"].process.send_signal(signal.SIGCONT)
        self.assertEqual([process.wait(PATIENCE) for process in processes], [OK, OK])

    def test_rights(self):
        self.add("plain")
        self.check(self.call("plain", "invite"), PERMISSION, err="may not admit")
        self.add("admits", "--rights", "admit")
        self.check(self.call("admits", "invite", "--rights", "admit"), PERMISSION, err="--rights")
        self.add("c", inviter="admits")
        self.do("c", "publish", "of c")
        self.all_have(["a", "plain"], ["of c"])

    def test_inviter_loses_its_right(self):
        line = self.do("a", "invite")
        os.rename(self.key, self.path("safe.key"))
        self.refuse("b", line, NO, "cannot admit")
        os.rename(self.path("safe.key"), self.key)
        self.check(self.join("b", line), OK)

    def test_inviter_is_evicted(self):
        self.add("admits", "--rights", "admit")
        line = self.do("admits", "invite")
        self.do("a", "evict", "admits")
        self.running["admits"].wait_line("event=evicted")
        self.refuse("b", line, NO, "cannot admit")

    def test_name_is_taken(self):
        line = self.do("a", "invite")
        self.check(self.call("b", "join", line, "--name", "a"), NO, err="a member has this name")
        self.check(self.join("b", line), OK)

    def test_restored_store(self):
        """A backup from before the use does not give the use back."""
        line = self.do("a", "invite")
        self.do("a", "backup", self.path("backup"))
        self.check(self.join("b", line), OK)
        self.down("a")
        os.replace(self.path("backup"), self.path("a/store.db"))
        self.up("a")
        self.refuse("c", line, PERMISSION, "used up")

    def test_damaged_file(self):
        self.do("a", "invite")
        self.down("a")
        with open(self.path("a/invitations"), "a", encoding="ascii") as file:
            file.write("nonsense\n")
        result = gossip("node", "--dir", self.path("a"), "--listen", "127.0.0.1:0")
        self.check(result, DAMAGED, err=["line 3", "remove it"])

    def test_usage(self):
        for option in "--for", "--expire-after":
            self.assertIn(option, self.call("a", "invite", option, "367d").err)
        for words in (["--uses", "0"], ["--uses", "10001"], ["--for", "367d"], ["--for", "0s"],
                      ["--address", ":7001"], ["--rights", "all"], ["--list", "--uses", "2"]):
            with self.subTest(words=words):
                self.check(self.call("a", "invite", *words), USAGE)
        self.assertEqual(self.states(), [])


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
