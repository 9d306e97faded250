#!/usr/bin/env python3
"""The command where services run: as users of their own, with root at hand, and in containers.

usage: cli_service.py GOSSIP [CLASS.NAME]...    GOSSIP is the command; the others choose tests

Exit status 77: only root can try this.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest

import fixture
from fixture import (LOCKED, OK, PATIENCE, PERMISSION, CommandFixture, environment, gossip,
                     wait_until)

SERVICE = 65534


def as_service(*arguments):
    """Runs the command as the service's user."""
    done = subprocess.run([fixture.GOSSIP, *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                          timeout=PATIENCE, env=environment(), user=SERVICE, group=SERVICE,
                          extra_groups=[], check=False)
    return fixture.Result(done.returncode, done.stdout, done.stderr.decode("utf-8"))


class ContainerTest(CommandFixture):
    """Containers that share a volume: each has processes of its own, counted from 1."""

    def test_two_containers(self):
        """The second is not told to end a process of its own."""
        container = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
        node = ["node", "--dir", self.init(), "--listen", "127.0.0.1:0"]
        with subprocess.Popen([*container, fixture.GOSSIP, *node], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                              env=environment()) as first:
            try:
                self.assertIn(b"event=ready", first.stderr.readline())
                # A shell that waits for its child is process 1, as in many containers.
                second = subprocess.run([*container, "sh", "-c", '"$@"; exit $?', "sh", fixture.GOSSIP,
                                         *node], stdin=subprocess.DEVNULL, capture_output=True,
                                        timeout=PATIENCE, env=environment(), check=False)
                self.check(fixture.Result(second.returncode, second.stdout, second.stderr.decode()),
                           LOCKED, err=["another container", "(process 1 there)"])
                # From outside the first one can be seen, under its number there.
                outside = gossip(*node)
                self.check(outside, LOCKED, err="in use by process ")
                pid = re.search("by process ([0-9]+):", outside.err).group(1)
                with open("/proc/%s/comm" % pid, encoding="ascii") as file:
                    self.assertEqual(file.read(), "gossip\n")
            finally:
                first.kill()
                first.communicate(timeout=PATIENCE)


# Started in namespaces of its own: a new host name, and an /etc with nothing but the machine id.
CONTAINER = """
hostname "$1" && mount -t tmpfs etc /etc || exit
[ "$2" = missing ] || printf %s "$2" >/etc/machine-id
shift 2; exec "$@"
"""


class MadeAnewTest(CommandFixture):
    """Twenty containers, one after the other, on one volume: ordinary restarts, which open no
    epoch."""

    def try_restarts(self, machine_ids, *arguments):
        directory = self.path("n1")
        for number, machine_id in enumerate(machine_ids, 1):
            container = ["unshare", "--mount", "--uts", "sh", "-c", CONTAINER, "sh",
                         "container%d" % number, machine_id]
            node = [fixture.GOSSIP, "node", "--dir", directory, "--listen", "127.0.0.1:0",
                    "--alone-after", "200ms", *arguments]
            with subprocess.Popen([*container, *node], stdin=subprocess.DEVNULL,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                  env=environment()) as process:
                try:
                    first = process.stderr.readline().decode()
                    self.assertIn("event=ready", first)
                    self.publish_anew(directory, "event", "n1:%d" % number)
                finally:
                    process.send_signal(signal.SIGTERM)
                    log = process.communicate(timeout=PATIENCE)[1].decode()
                self.assertNotIn("event=new-epoch", log)
        self.check(gossip("clock", "--dir", directory), OK, out=b"{n1:%d}\n" % len(machine_ids))

    def test_alone(self):
        for machine_id in "missing", "", "0123456789abcdef" * 2 + "\n":
            with self.subTest(machine_id=machine_id):
                self.init()
                self.try_restarts([machine_id] * 20)
                shutil.rmtree(self.path("n1"))

    def test_with_a_peer(self):
        """There the machine id may change each time, too: the peer tells that nothing is lost."""
        changing = ["%032x\n" % number for number in range(1, 21)]
        for machine_ids in ["missing"] * 20, [""] * 20, ["0123456789abcdef" * 2] * 20, changing:
            with self.subTest(machine_ids=machine_ids[:2]):
                self.init()
                peer = self.start(self.init("n2", cluster=self.path("n1/cluster.key")))
                self.try_restarts(machine_ids, "--join", peer.address)
                wait_until(lambda: gossip("clock", "--dir", peer.directory).out == b"{n1:20}\n",
                           "the peer's clock is {n1:20}")
                peer.end()
                shutil.rmtree(self.path("n1"))
                shutil.rmtree(self.path("n2"))


class ServiceTest(CommandFixture):
    def setUp(self):
        super().setUp()
        os.chmod(self.root, 0o755)
        os.mkdir(self.path("service"))
        os.chown(self.path("service"), SERVICE, SERVICE)
        self.node = self.path("service/n1")
        self.check(as_service("init", "--dir", self.node, "--name", "n1"), OK)

    def owned_by_others(self):
        """What the service's directory holds that is not the service's."""
        found = {}
        for directory, _, names in os.walk(self.path("service")):
            for name in [".", *names]:
                path = os.path.join(directory, name)
                with contextlib.suppress(FileNotFoundError): # The log of a node that has stopped.
                    status = os.lstat(path)
                    if (status.st_uid, status.st_gid) != (SERVICE, SERVICE):
                        found[name] = (status.st_uid, status.st_gid)
        return found

    @contextlib.contextmanager
    def running(self, **user):
        """A node that runs as root, or as the user given."""
        with subprocess.Popen([fixture.GOSSIP, "node", "--dir", self.node, "--listen", "127.0.0.1:0",
                               "--alone-after", "1ms"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, env=environment(),
                              **user) as process:
            try:
                first = process.stderr.readline().decode()
                self.assertIn("event=ready", first, first)
                yield process
            finally:
                if process.poll() is None:
                    process.send_signal(signal.SIGTERM)
                process.communicate(timeout=PATIENCE)

    def require_service(self):
        """It starts, writes, and ends."""
        self.assertEqual(self.owned_by_others(), {})
        with self.running(user=SERVICE, group=SERVICE, extra_groups=[]):
            self.check(as_service("publish", "--dir", self.node, "by the service"), OK)
        self.check(as_service("verify", "--dir", self.node), OK)

    def test_node_as_root(self):
        """Also while it runs: the service's user asks it, and keeps what a killed one leaves."""
        with self.running() as process:
            self.check(gossip("publish", "--dir", self.node, "by root"), OK)
            self.assertEqual(self.owned_by_others(), {})
            self.check(as_service("publish", "--dir", self.node, "to root's node"), OK)
            process.kill()
        self.require_service()

    def test_verbs_as_root(self):
        with self.running(user=SERVICE, group=SERVICE, extra_groups=[]):
            self.check(as_service("publish", "--dir", self.node, "one"), OK)
        for name in os.listdir(self.node):
            if name not in ("node.key", "cluster.key", "store.db"):
                os.unlink(os.path.join(self.node, name))
        archive = self.path("service/archive")
        for arguments in (["log"], ["verify"], ["backup", self.path("service/copy")],
                          ["recover", "--force"]):
            with self.subTest(verb=arguments[0]):
                self.check(gossip(arguments[0], "--dir", self.node, *arguments[1:]), OK)
                self.assertEqual(self.owned_by_others(), {})
        self.assertFalse(os.path.exists(archive))
        self.require_service()

    def test_recover_without_store(self):
        """No store tells whose its files are; the key does."""
        for name in os.listdir(self.node):
            if name.startswith("store.db"):
                os.unlink(os.path.join(self.node, name))
        self.check(gossip("recover", "--dir", self.node), OK)
        self.require_service()

    def test_recover_with_new_key(self):
        self.check(gossip("recover", "--dir", self.node, "--new-key", "--name", "n2", "--cluster",
                          os.path.join(self.node, "cluster.key")), OK)
        self.require_service()

    def test_init_in_directory(self):
        """A directory that was made for the service holds a node of the service."""
        self.node = self.path("service/n2")
        os.mkdir(self.node, 0o700)
        os.chown(self.node, SERVICE, SERVICE)
        self.check(gossip("init", "--dir", self.node, "--name", "n2"), OK)
        self.require_service()

    def test_cursor(self):
        """Whoever had the cursor has it still."""
        cursor = self.path("service/cursor")
        with self.running(user=SERVICE, group=SERVICE, extra_groups=[]):
            self.check(as_service("publish", "--dir", self.node, "one"), OK)
            self.check(as_service("publish", "--dir", self.node, "two"), OK)
            watch = ["watch", "--dir", self.node, "--cursor", cursor, "--count", "1"]
            self.check(as_service(*watch), OK)
            self.check(gossip(*watch), OK)
            self.check(as_service("publish", "--dir", self.node, "three"), OK)
            self.check(as_service(*watch), OK)

    def test_refusals(self):
        """What root has taken all the same: who has it, and what gives it back."""
        self.check(as_service("log", "--dir", self.node), OK)
        for name in "store.db", "store.db.lock", "store.db.side", "node.key", ".":
            with self.subTest(name=name):
                path = os.path.join(self.node, name) if name != "." else self.node
                os.chown(path, 0, 0)
                for verb in ["node", "--listen", "127.0.0.1:0", "--check"], ["log"], ["node", "--listen", "127.0.0.1:0"]:
                    result = as_service(verb[0], "--dir", self.node, *verb[1:])
                    self.check(result, PERMISSION,
                               err=[path + " belongs to root, and this process to user 65534; `chown "])
                command = result.err.split("`")[1]
                subprocess.run(["sh", "-c", command], check=True)
                self.check(as_service("log", "--dir", self.node), OK)

    def test_foreign_directory(self):
        """Nobody is told to give away a directory that is no node's."""
        os.mkdir(self.path("home"), 0o700)
        with self.running(user=SERVICE, group=SERVICE, extra_groups=[]):
            results = [gossip("backup", "--dir", self.node, self.path("home/copy.db")),
                       as_service("init", "--dir", self.path("home/n2"), "--name", "n2")]
        for result in results:
            self.check(result, PERMISSION, err=self.path("home") + " belongs to root")
            self.assertNotIn("chown", result.err)

    def test_verify(self):
        """It names what the node cannot use, to root too, and says what repairs it."""
        self.check(as_service("log", "--dir", self.node), OK)
        os.chown(os.path.join(self.node, "store.db.side"), 0, 0)
        result = gossip("verify", "--dir", self.node)
        self.check(result, OK)
        notes = [line for line in result.out.decode().splitlines() if line.startswith("note: ")]
        self.assertEqual(len(notes), 1, result)
        self.assertIn("store.db.side belongs to user 0, and node.key to user 65534", notes[0])
        subprocess.run(["sh", "-c", notes[0].split("`")[1]], check=True)
        self.assertNotIn(b"note: ", gossip("verify", "--dir", self.node).out)

    def test_anothers_node(self):
        """Of a node that is not this user's the first advice is not to take it."""
        os.chown(self.path("service"), 0, 0)
        os.chown(self.node, 1234, 1234)
        self.check(as_service("log", "--dir", self.node), PERMISSION,
                   err=["belongs to user 1234", "run it as user 1234 too, or "])


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("not tried: only root can run a service as another user")
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]])
