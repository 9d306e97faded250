"""What the tests of the command share. The command is the first argument of each.

Nodes listen on ports of loopback that the system chooses. Nothing is waited for by the clock: where
a test waits, it waits for something to happen, and gives up after a minute.
"""

import functools
import http.client
import json
import os
import re
import resource
import select
import shutil
import signal
import socket
import stat
import subprocess
import sys
import tempfile
import threading
import time
import unittest

GOSSIP = os.path.abspath(sys.argv[1])
PATIENCE = 60
# For a node that starts again on its port: no other test takes ports of this address.
OWN_ADDRESS = "127.%d.%d.%d:0" % tuple((1 << 23 | os.getpid()).to_bytes(3, "big"))

OK, NO, USAGE, NO_NODE, TIMED_OUT = range(5)
DAMAGED, INPUT_OUTPUT, LOCKED, PERMISSION, CONFIGURATION = 65, 74, 75, 77, 78

VERBS = ("init node dev publish log watch wait clock relation peers status evict key stop verify backup restore recover "
         "export import proof put get delete keys resolve members leave prune top invite join renew "
         "remove admit take-floor compact view undo").split()


VECTORS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../vectors")


def read_vectors(name):
    """Golden bytes, by their names."""
    with open(os.path.join(VECTORS, name), encoding="ascii") as file:
        pairs = [line.split(" = ", 1) for line in file if " = " in line and line[0] != "#"]
    return {key: bytes.fromhex(value) for key, value in pairs}


class Result:
    def __init__(self, code, out, err):
        self.code, self.out, self.err = code, out, err

    def __repr__(self):
        return "code %d\nstdout: %r\nstderr: %r" % (self.code, self.out[-2000:], self.err[-2000:])


def is_sanitized():
    with open(GOSSIP, "rb") as file:
        return b"__asan_init" in file.read()


def environment(**extra):
    kept = {name: value for name, value in os.environ.items() if name != "GOSSIP_DIR"}
    kept["XDG_DATA_HOME"] = "/dev/null"  # No test may reach the node of the person who runs it.
    kept.update(extra)
    return kept


def gossip(*arguments, stdin=b"", env=None, cwd=None, command=GOSSIP):
    """Runs the command to its end."""
    done = subprocess.run([command, *arguments], input=stdin, capture_output=True, timeout=PATIENCE,
                          env=env or environment(), cwd=cwd)
    return Result(done.returncode, done.stdout, done.stderr.decode("utf-8", "backslashreplace"))


class Connection(http.client.HTTPConnection):
    """Speaks HTTP with the socket in a node's directory."""

    def __init__(self, directory):
        super().__init__("node", timeout=PATIENCE)
        self.path = os.path.join(directory, "api.sock")

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        # With a timeout it would fail at once where many are ahead in the queue.
        self.sock.connect(self.path)
        self.sock.settimeout(PATIENCE)


class Node:
    """A running node; its log is read on the side, so that it never fills up."""

    def __init__(self, directory, *arguments, listen="127.0.0.1:0", command=GOSSIP):
        self.directory = directory
        self.process = subprocess.Popen(
            [command, "node", "--dir", directory, "--listen", listen, *arguments],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
            env=environment())
        self.lines = []
        self.change = threading.Condition()
        self.ended = False
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        ready = self.wait_line("event=ready")
        self.address = re.search(r" address=(\S+)", ready).group(1)

    def read(self):
        for line in self.process.stderr:
            with self.change:
                self.lines.append(line.decode("utf-8", "backslashreplace"))
                self.change.notify_all()
        with self.change:
            self.ended = True
            self.change.notify_all()

    def wait_line(self, part):
        def found():
            return [line for line in self.lines if part in line]

        with self.change:
            self.change.wait_for(lambda: found() or self.ended, PATIENCE)
            if not found():
                raise AssertionError("no line with %r in %r" % (part, self.lines))
            return found()[0]

    def end(self, number=signal.SIGTERM):
        """Sends a signal and waits for the end: (exit code, seconds it took)."""
        begin = time.monotonic()
        if self.process.poll() is None:
            self.process.send_signal(number)
        code = self.process.wait(PATIENCE)
        took = time.monotonic() - begin
        self.reader.join(PATIENCE)
        self.process.stderr.close()
        return code, took


def wait_until(condition, what):
    """Asks again and again, because what another process does cannot be waited for otherwise."""
    end = time.monotonic() + PATIENCE
    while True:
        last = condition()
        if last:
            return last
        if time.monotonic() > end:
            raise AssertionError("has not come about: " + what)
        select.select([], [], [], 0.02)


def in_namespaces(options):
    """Runs a test in a new process, which has the namespaces that these options of unshare name."""
    def decorate(test):
        @functools.wraps(test)
        def outside(self):
            unshare = ["unshare", "-Ur", options]
            if "GOSSIP_IN_NAMESPACES" in os.environ:
                test(self)
                return
            if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
                self.skipTest("no namespaces of our own")
            done = subprocess.run([*unshare, sys.executable, sys.argv[0], GOSSIP, test.__name__],
                                  env={**os.environ, "GOSSIP_IN_NAMESPACES": "1", "PATH": os.environ["PATH"] + ":/usr/sbin"},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        return outside
    return decorate


class CommandFixture(unittest.TestCase):
    """Directories and nodes, and what is expected of every call."""

    def setUp(self):
        self.root = tempfile.mkdtemp(prefix="gossip-cli-")
        self.addCleanup(shutil.rmtree, self.root, ignore_errors=True)
        self.nodes = []
        self.addCleanup(self.end_all)

    def end_all(self):
        for node in self.nodes:
            node.end(signal.SIGKILL)

    def path(self, name):
        return os.path.join(self.root, name)

    def init(self, name="n1", directory=None, cluster=None):
        directory = directory or self.path(name)
        arguments = ["--cluster", cluster] if cluster else []
        result = gossip("init", "--dir", directory, "--name", name, *arguments)
        self.check(result, OK)
        return directory

    def start(self, directory, *arguments, **keywords):
        node = Node(directory, *arguments, **keywords)
        self.nodes.append(node)
        return node

    def allow_many_connections(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if 0 <= hard < 4096:
            self.skipTest("the system allows fewer than 4096 descriptors")
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        resource.setrlimit(resource.RLIMIT_NOFILE, (4096, hard))

    def check(self, result, code, out=None, err=None):
        """Results on stdout alone; an error is one line on stderr, and all of err stand in it."""
        self.assertEqual(result.code, code, result)
        if out is not None:
            self.assertEqual(result.out, out, result)
        if code == OK:
            self.assertEqual(result.err, "", result)
            return
        self.assertEqual(result.err.count("\n"), 1, result)
        self.assertTrue(result.err.startswith("gossip: "), result)
        for part in [err] if isinstance(err, str) else err or []:
            self.assertIn(part, result.err, result)

    def wait_writing(self, directory):
        """Until peers have answered a node that starts, a write may say on stderr that it waits."""
        def state():
            return json.loads(gossip("status", "--dir", directory, "--json").out)["start"]["state"]

        wait_until(lambda: state() == "ready", directory + " writes")

    def publish_anew(self, directory, text, dot):
        """Publishes at a node that may still be asking whether its store was set back; dot is a
        pattern."""
        result = gossip("publish", "--dir", directory, text)
        self.assertEqual(result.code, OK, result)
        self.assertRegex(result.out.decode("ascii"), "^%s\n$" % dot)
        self.assertRegex(result.err, r"\A(gossip: the write waits, [^\n]+\n)?\Z")

    def tree(self, directory):
        """All files of a directory with their bytes, but for the lock."""
        found = {}
        for name in sorted(os.listdir(directory)):
            path = os.path.join(directory, name)
            if not name.endswith(".lock") and stat.S_ISREG(os.lstat(path).st_mode):
                with open(path, "rb") as file:
                    found[name] = file.read()
        return found

    def written(self, count=3, size=0):
        """A stopped node that has written some events."""
        directory = self.init()
        node = self.start(directory)
        for i in range(1, count + 1):
            self.check(gossip("publish", "--dir", directory, "text %d %s" % (i, "x" * size)), OK)
        node.end()
        return directory

    def payloads(self, directory):
        result = gossip("log", "--dir", directory, "--json")
        self.check(result, OK)
        return [json.loads(line)["data"].strip() for line in result.out.splitlines()]

    def refuse_node(self, directory, code, err, *arguments, listen="127.0.0.1:0"):
        before = self.tree(directory)
        result = gossip("node", "--dir", directory, "--listen", listen, *arguments)
        self.check(result, code, out=b"", err=err)
        self.assertEqual(self.tree(directory), before)
