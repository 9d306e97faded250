#!/usr/bin/env python3
"""What all verbs share: standard streams, keys from pipes, backups, signed archives, locks.

usage: cli_conventions.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import hashlib
import json
import os
import pty
import select
import shutil
import signal
import subprocess
import sys
import unittest

from fixture import (CONFIGURATION, DAMAGED, GOSSIP, LOCKED, NO, OK, OWN_ADDRESS, PATIENCE, PERMISSION,
                     TIMED_OUT, USAGE, CommandFixture, gossip, wait_until)


def contents(path):
    with open(path, "rb") as file:
        return file.read()


def without_last_run(archive, signature):
    """The archive without its last run of events, with checksums that fit."""
    def checksum(*parts):
        return hashlib.blake2b(b"gossip/archive/1\0" + b"".join(parts), digest_size=32).digest()

    at, blocks = 40, []
    while at < len(archive):
        size = int.from_bytes(archive[at + 1:at + 5], "big")
        blocks.append((archive[at], archive[at + 5:at + 5 + size]))
        at += 37 + size
    blocks[-2:] = [(4, bytes(8) + (blocks[-1][1][8:] if signature else b""))]
    made, last = archive[:40], checksum(bytes(32), archive[:40])
    for kind, payload in blocks:
        block = bytes([kind]) + len(payload).to_bytes(4, "big") + payload
        last = checksum(last, block)
        made += block + last
    return made


class ConventionsTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.root)
        self.init(directory="n1")
        self.node = self.start("n1", listen=OWN_ADDRESS)
        self.do("publish", "one")

    def do(self, verb, *words, directory="n1", **keywords):
        result = gossip(verb, "--dir", directory, *words, **keywords)
        self.check(result, OK)
        return result.out

    def test_dash(self):
        archive, backup = self.do("export", "-"), self.do("backup", "-")
        self.assertIn(b"1 events", self.do("import", "--check", "-", stdin=archive))
        self.assertIn(b"0 faults", self.do("verify", "-", stdin=backup))
        self.check(gossip("proof", "--dir", "n1", "check", "-", stdin=b"x"), DAMAGED, err="no proof")
        self.check(gossip("lab", "run", "-", stdin=b"nodes 2\npublish n1\n"), OK)
        self.check(gossip("watch", "--dir", "n1", "--cursor", "-"), USAGE)
        self.check(gossip("put", "--dir", "n1", "k", "-5"), USAGE, err="put `--`")
        self.assertEqual(sorted(os.listdir(".")), ["gossip-lab", "n1"])
        self.assertEqual([name for name in os.listdir("n1") if "print" in name], [])

    def test_key_from_elsewhere(self):
        os.rename("n1/cluster.key", "key")
        key = contents("key")
        self.check(gossip("invite", "--dir", "n1"), PERMISSION, err="--cluster")
        line = self.do("invite", "--cluster", "-", stdin=key.replace(b"\n", b"\r"))
        self.do("join", "-", "--name", "n2", directory="n2", stdin=line)
        self.check(gossip("invite", "--dir", "n1"), PERMISSION)
        self.do("remove", "--cluster", "/dev/stdin", "n2", stdin=key)
        self.check(gossip("renew", "--dir", "n1", "cluster", "--cluster", "-", stdin=key), USAGE)
        for mode, code in (0o440, OK), (0o640, PERMISSION), (0o444, PERMISSION):
            os.chmod("key", mode)
            self.check(gossip("init", "--dir", str(mode), "--name", "x", "--cluster", "key"), code)

    def test_interrupted_join(self):
        line = self.do("invite")
        self.node.end()
        self.check(gossip("join", "-", "--dir", "n2", "--name", "n2", "--timeout", "300ms", stdin=line),
                   TIMED_OUT)
        self.refuse_node("n2", CONFIGURATION, "repeat that command")
        self.check(gossip("init", "--dir", "n2", "--name", "n2"), NO, err="gossip join")
        self.start("n1", listen=self.node.address)
        self.do("join", "-", "--name", "n2", directory="n2", stdin=line)

    def test_interrupted_renewals(self):
        self.node.end()
        shutil.copy("n1/cluster.key", "n1/cluster.key.next")
        os.mkdir("n1/node.key.new")  # So the new key cannot be written.
        self.assertNotEqual(gossip("renew", "--dir", "n1", "node").code, OK)
        os.rmdir("n1/node.key.new")
        node = self.start("n1")
        node.wait_line("repeat `gossip renew node`")
        node.wait_line("repeat `gossip renew cluster`")
        node.end()
        os.remove("n1/cluster.key.next")
        self.do("renew", "node")
        self.assertNotIn("interrupted", "".join(self.start("n1").lines))

    def test_leave_names_the_key(self):
        self.assertIn("n1/cluster.key", gossip("leave", "--dir", "n1").err)

    def test_namesake(self):
        for text in "old", "new":
            self.do("join", "-", "--name", "n4", directory=text, stdin=self.do("invite"))
            self.start(text)
            self.do("wait", "in-step", directory=text)
            self.wait_writing(text)
            dot = self.do("publish", text, directory=text)
            self.assertRegex(dot, rb"n4:1\n" if text == "old" else rb"n4#[0-9a-f]{4}:1\n")
            self.do("leave", directory=text)
        self.assertIn(b" before ", self.do("relation", "n4:1", dot.strip()))
        self.assertEqual(json.loads(self.do("clock", "--json"))["clock"]["n4"], 2)

    def test_restore(self):
        self.do("backup", "copy")
        self.do("publish", "two")
        self.check(gossip("restore", "--dir", "n1", "copy"), LOCKED)
        self.node.end()
        self.do("backup", "foreign", directory=self.init("n2", cluster="n1/cluster.key"))
        self.do("export", "archive")
        copy = contents("copy")
        for name, data in ("flipped", copy.replace(b"one", b"eno")), ("short", copy[:8192]), ("empty", b""):
            with open(name, "wb") as file:
                file.write(data)
        before = self.tree("n1")
        for name, code in (("flipped", DAMAGED), ("short", DAMAGED), ("empty", DAMAGED),
                           ("archive", DAMAGED), ("foreign", CONFIGURATION), ("none", CONFIGURATION)):
            self.check(gossip("restore", "--dir", "n1", name), code, err=name)
            self.assertEqual(self.tree("n1"), before)
            self.assertEqual(gossip("verify", name).code, OK if name == "foreign" else code)
        self.check(gossip("import", "--check", "copy"), CONFIGURATION, err="is a backup")
        kept = json.loads(self.do("restore", "--json", "copy"))["kept"]
        self.assertEqual(contents("n1/store.db." + kept), before["store.db"])
        self.assertEqual(contents("copy"), copy)
        self.assertEqual(self.payloads("n1"), ["one"])
        self.start("n1", "--alone-after", "1ms")
        self.publish_anew("n1", "three", "n1#[0-9a-f]{4}:2")

    def test_verify_a_renewed_and_pruned_backup(self):
        self.do("put", "k", "v")
        self.do("renew", "cluster")
        self.do("prune", "--older-than", "0s")
        self.do("backup", "copy")
        self.assertRegex(gossip("verify", "copy").out, rb"backup of n1\n.*pruned.*\n.* 0 faults")

    def test_signed_archive(self):
        archive = self.do("export")
        self.assertRegex(self.do("import", "--check", "-", stdin=archive), rb"n1 \(key \w+\) has signed")
        self.assertIn(b"for the authors", self.do("import", "--check", "-",
                                                  stdin=self.do("export", "--author", "n1")))
        self.check(gossip("import", "--check", "-", stdin=without_last_run(archive, True)), DAMAGED,
                   err="not what its exporter has signed")
        self.assertIn(b"nobody has signed", self.do("import", "--check", "-", stdin=without_last_run(archive, False)))

    def test_resolve_with_numbered_files(self):
        context = json.loads(gossip("get", "--dir", "n1", "--json", "k").out)["context"]
        for count, command, value in ((2, 'cat "$2" "$1"', b"01"), (2, 'cat "$@"', b"10"),
                                      (2, "awk '{printf $1}'", b"10"), (3, 'cat "$1" "$2"', None)):
            self.do("delete", "k")
            for i in range(count):
                self.do("put", "--context", context, "k", str(i))
            self.check(gossip("resolve", "--dir", "n1", "k", "--with", command), OK if value else NO)
            if value:
                self.assertEqual(self.do("get", "k").strip(), value)

    def watch(self, script, **keywords):
        process = subprocess.Popen([GOSSIP, "watch", "--dir", "n1", "--cursor", "seen", "--count", "1",
                                    "--", "sh", "-c", script], stderr=subprocess.PIPE, **keywords)
        self.addCleanup(process.stderr.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_runs_do_not_overlap(self):
        first = self.watch("sh -c 'touch began; while [ -e began ]; do sleep 0.02; done'; true")
        wait_until(lambda: os.path.exists("began"), "the first run")
        self.check(gossip("watch", "--dir", "n1", "--cursor", "seen"), LOCKED, err="seen is in use")
        first.kill()
        first.wait()
        # What a run that has ended leaves behind holds nothing up.
        second = self.watch("test ! -e began && touch daemon && { while [ -e daemon ]; do sleep 0.02; done & }")
        self.assertIn(b"still run", second.stderr.readline())
        os.remove("began")
        self.assertEqual(second.wait(PATIENCE), OK)
        self.do("publish", "two")
        self.assertEqual(self.watch("rm daemon").wait(PATIENCE), OK)

    def test_command_asks_at_the_terminal(self):
        for keys, answer in (b"yes\n", b"yes\n"), (b"\x03", b""):
            pid, terminal = pty.fork()
            if pid == 0:
                os.execv(GOSSIP, [GOSSIP, "watch", "--dir", "n1", "--count", "1", "--", "sh", "-c",
                                  "exec >answer; read x </dev/tty; echo ready >&2; read x </dev/tty; echo $x"])
            os.write(terminal, b"\n")
            shown = b""
            while b"ready" not in shown:
                self.assertTrue(select.select([terminal], [], [], PATIENCE)[0], shown)
                shown += os.read(terminal, 4096)
            os.write(terminal, keys)
            try:
                wait_until(lambda: os.waitpid(pid, os.WNOHANG)[0], "the end of watch")
            except AssertionError:
                os.kill(pid, signal.SIGKILL)
                raise
            os.close(terminal)
            self.assertEqual(contents("answer"), answer)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
