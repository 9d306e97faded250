#!/usr/bin/env python3
"""What a newcomer sees: --verbose, clocks, help, and warnings that name their cause.

usage: cli_visible.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from fixture import (GOSSIP, OK, PATIENCE, USAGE, CommandFixture, Connection, environment, gossip, in_namespaces,
                     is_sanitized, wait_until)
from set_back import set_back


def address_of(node):
    host, port = node.address.split(":")
    return host, int(port)


class Fixture(CommandFixture):
    def do(self, name, verb, *words, **options):
        result = gossip(verb, "--dir", self.path(name), *words, **options)
        self.assertEqual(result.code, OK, result)
        return result.out.decode()

    def start_two(self, first=(), second=(), join=None):
        a = self.start(self.init("a"), "--period", "100ms", *first)
        b = self.start(self.init("b", cluster=self.path("a/cluster.key")), "--period", "100ms",
                       "--join", join(a) if join else a.address, *second)
        self.do("b", "publish", "first")
        self.do("a", "wait", "clock", "b:1")
        return a, b


class VerboseTest(Fixture):
    def set_faults(self, text):
        with contextlib.closing(Connection(self.path("b"))) as connection:
            connection.request("POST", "/v1/faults", text)
            self.assertEqual(connection.getresponse().status, 200)

    def test_the_repair_of_a_lost_push_shows(self):
        a, b = self.start_two(["-v"], ["--allow-faults"])
        self.set_faults(b"out * cut")
        self.do("b", "put", "private-key", "private-value")
        a.wait_line("event=exchange node=b by=self outcome=unanswered")
        self.set_faults(b"")
        a.wait_line("raised=b:2")
        self.assertRegex("\n".join(a.lines), r"(?s)unanswered.*event=exchange node=b by=\w+ outcome=differs"
                         r".*event=pull node=b events=b:2.*event=clock-saved raised=b:2 clock=\{b:2\}")
        self.assertNotIn("private", "".join(a.lines))
        self.assertNotRegex("".join(b.lines), "event=(exchange|pull|clock-saved|datagram-refused)")

    def test_round_trips_show(self):
        self.start_two([], ["--allow-faults"])
        self.set_faults(b"both * latency 150ms")
        wait_until(lambda: (json.loads(self.do("a", "peers", "--json"))["round_trip_ms"] or 0) >= 300, "the round trip shows")
        members = json.loads(self.do("a", "top", "--once", "--json"))["members"]
        self.assertEqual({each["name"]: (each["round_trip_ms"] or 0) >= 300 for each in members}, {"a": False, "b": True})
        with contextlib.closing(Connection(self.path("a"))) as connection:
            connection.request("GET", "/metrics")
            self.assertRegex(connection.getresponse().read().decode(), r'gossip_peer_round_trip_seconds\{member="b",key="\w+"\} \d+\.\d')

    def test_a_node_says_why_it_pushes_to_only_some(self):
        a, _ = self.start_two(["-v", "--single-copy"])
        for name in "c", "d":
            self.start(self.init(name, cluster=self.path("a/cluster.key")), "--period", "100ms", "--join", a.address)
        self.assertEqual(json.loads(self.do("a", "status", "--json"))["push_limit"], "none")
        wait_until(lambda: self.do("a", "publish", "x") and "--single-copy is set" in self.do("a", "status"), "a has a forwarder")
        a.wait_line("event=push-limit reason=single-copy")
        self.assertEqual(json.loads(self.do("a", "status", "--json"))["verdict"]["level"], "ok")

    def test_a_flood_is_counted(self):
        node = self.start(self.init("a"), "--verbose")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
            for count in range(50, 1001, 50):
                for _ in range(50):
                    stranger.sendto(bytes(200), address_of(node))
                wait_until(lambda count=count: f'"not-gossip":{count}' in self.do("a", "status", "--json"), "all have come")
        node.end()
        lost = sum(map(int, re.findall(r"kind=datagram-refused count=(\d+)", "\n".join(node.lines))))
        self.assertGreater(lost, 0)
        self.assertEqual(lost + sum("reason=not-gossip" in line for line in node.lines), 1000)

    def test_dev_shows_the_lines_of_its_nodes(self):
        with subprocess.Popen(["timeout", str(PATIENCE), GOSSIP, "dev", "-v", "2"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True, env=environment(TMPDIR=self.root)) as dev:
            self.assertIn("event=", dev.stderr.readline())
            self.assertTrue(any(" n2 event=exchange node=n1 " in line for line in dev.stderr))
            dev.stderr.close()
            self.assertEqual(dev.wait(), OK, "it ends with its reader")


class ClockTest(Fixture):
    def test_top_shows_clocks_and_shortens_long_ones(self):
        a, _ = self.start_two()
        self.do("a", "publish", "second")
        self.assertRegex(self.do("a", "top"), r"(?s)\nclock +\{a:1 b:1\}\n.*a:1 +\{a:1 b:1\} +second\n.*b:1 +\{b:1\} +first")
        self.assertEqual(json.loads(self.do("a", "top", "--json"))["clock"], [1, 1])
        name = "c" * 30
        self.start(self.init(name, cluster=self.path("a/cluster.key")), "--join", a.address)
        self.do(name, "wait", "clock", "a:1")
        self.do(name, "publish", "third")
        wait_until(lambda: "third" in self.do("a", "top"), "top shows it")
        self.assertRegex(self.do("a", "top"), r"\{c+:1 \+2\} +third")


class HelpTest(Fixture):
    @in_namespaces("-n")
    def test_the_example_can_be_pasted(self):
        example = gossip("--help").out.decode().split("Examples:")[1]
        path = f"{Path(GOSSIP).resolve().parent}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-ec", "ip link set lo up; trap 'kill $!; wait' EXIT" + example], check=True, text=True,
                              capture_output=True, timeout=PATIENCE, env=environment(XDG_DATA_HOME=self.root, PATH=path))
        self.assertEqual(done.stdout.splitlines()[-1], "hello")

    def test_a_wrong_word_gets_ours(self):
        for typed, meant in [("stauts", "`gossip status`"), ("gte", "`gossip get`"), ("agent", "`gossip node`"),
                             ("node --lisen x", "is --listen"), ("node -bind=x", "is --listen"),
                             ("node --log-level debug", "is --verbose"), ("get --data-dir x k", "is --dir"),
                             ("kv get k", "`gossip get`"), ("agent -dev", "`gossip dev`"), ("reload", "lists them"),
                             ("get k --prefix", "`gossip view`"), ("restart", "`gossip stop`"), ("keyring", "`gossip key`"),
                             ("monitor", "`gossip top`"), ("kv list", "`gossip keys`"), ("view --prefix k", "its argument"),
                             ("delete -recurse k", "is --prefix"), ("watch --prefix k", "is --key"), ("log --prefix k", "is --key"),
                             ("undo --prefix k", "is --key"), ("invite --prefix k", "is --writes"), ("keys -recurse k", "its argument"),
                             ("watch k/", "--key k/"), ("publish deploy v1", "quotes"),
                             ("leader", "lists them"), ("laeve", "`gossip help leave`"), ("force-leave", "`gossip help remove`"),
                             ("evcit", "`gossip help evict`"), ("frobnicate", "lists them"), ("put k -d", "put `--`"), ("status --json=1", "needs no value"),
                             ("x" * 5000, "there is no verb")]:
            self.check(gossip(*typed.split()), USAGE, err=meant)


class CauseTest(Fixture):
    def test_a_receiver_says_that_its_budget_holds_events_back(self):
        self.start_two(["--budget", "events=10"])
        self.do("b", "publish", "--lines", stdin=b"x\n" * 2000)
        wait_until(lambda: "b writes more than the budget" in self.do("a", "status"), "a warns")
        self.do("a", "status", "--exit-code")

    def test_status_says_that_writes_wait_after_a_fork(self):
        """b is set back. It learns of its fork from a, which goes while b still waits for the silent c."""
        a, b = self.start_two()
        c = self.start(self.init("c", cluster=self.path("a/cluster.key")), "--join", b.address)
        self.do("b", "put", "k", "old", "--received-by", "2")
        c.end()
        b.end()
        files = self.tree(b.directory)
        b = self.start(b.directory, "--join", a.address)
        self.do("b", "put", "k", "forgotten", "--received-by", "1")
        a.end()
        b.end()
        set_back(b.directory, files)
        b = self.start(b.directory, "--alone-after", "1ms", "--period", "4s")
        self.do("b", "put", "k", "new")
        a = self.start(a.directory, "--join", b.address)
        b.wait_line("event=cut")
        a.end()
        wait_until(lambda: re.search("wait to be written again.*`gossip remove`", self.do("b", "status")), "b warns")
        self.do("b", "remove", "--cluster", self.path("a/cluster.key"), "a", "c")
        wait_until(lambda: b"new" in gossip("get", "--dir", b.directory, "k").out, "the put is back")
        self.assertNotIn("written again", self.do("b", "status"))

    def start_through_relay(self):
        """Returns both nodes, the relay's address, and an event. While that is set, b's datagrams are damaged."""
        relay, is_flipping = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), threading.Event()
        self.addCleanup(relay.close)
        relay.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{relay.getsockname()[1]}"

        def carry(first):
            with contextlib.suppress(OSError):
                second = relay.recvfrom(2000)[1]
                while True:
                    data, sender = relay.recvfrom(2000)
                    second = second if sender == first else sender
                    last = data[-1] ^ (sender == second and is_flipping.is_set())
                    relay.sendto(data[:-1] + bytes([last]), first if sender == second else second)

        def through_relay(a):
            threading.Thread(target=carry, args=[address_of(a)], daemon=True).start()
            return address

        return *self.start_two(join=through_relay), address, is_flipping

    def test_damaged_datagrams_are_not_taken_for_another_cluster(self):
        a, _, _, is_flipping = self.start_through_relay()
        is_flipping.set()
        self.do("b", "publish", "second")
        self.assertIn("damaged or forged", a.wait_line("kind=other-cluster"))

    def test_damage_that_has_passed_does_not_hide_another_cluster(self):
        a, b, relay, is_flipping = self.start_through_relay()
        is_flipping.set()
        self.do("b", "publish", "second")
        wait_until(lambda: json.loads(self.do("a", "status", "--json"))["datagrams"]["forged"], "a refuses one")
        is_flipping.clear()
        self.do("b", "publish", "third", "--received-by", "1")
        b.end()
        self.start(self.init("stranger"), "--join", relay)
        self.assertIn("nodes of another cluster call", a.wait_line("kind=other-cluster"))

    def test_an_older_container_runtime(self):
        if not shutil.which("strace") or is_sanitized() or subprocess.run(["strace", "-o", os.devnull, "true"], check=False).returncode:
            self.skipTest("needs strace, beside which a sanitizer cannot check for leaks")
        old = ["strace", "-D", "-f", "-o", os.devnull, "-e", "inject=faccessat2,clone3:error=EPERM", GOSSIP]
        name = f"localhost:{address_of(self.start(self.init('a')))[1]}"
        subprocess.run([*old, "join", self.do("a", "invite", "--address", name).strip(), "--dir", self.path("b"), "--name", "b"],
                       check=True, capture_output=True, timeout=PATIENCE)
        self.do("a", "publish", "first")
        with subprocess.Popen([*old, "node", "--dir", self.path("b"), "--listen", "127.0.0.1:0", "--join", name],
                              stderr=subprocess.DEVNULL) as node:
            try:
                self.do("b", "wait", "up")
                self.do("b", "wait", "clock", "a:1")
            finally:
                node.terminate()


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(part for name in sys.argv[2:] for part in ("-k", name))])
