#!/usr/bin/env python3
"""Answers that could sound better than the facts, or send the user the wrong way.

usage: cli_honest.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import GOSSIP, NO_NODE, OK, PATIENCE, CommandFixture, environment, gossip, in_namespaces, wait_until

SOURCES = Path(__file__).resolve().parents[2]
INSTALL_SERVICE = SOURCES / "deploy/systemd/install-service"


def run(*words):
    subprocess.run(words, check=True)


class Fixture(CommandFixture):
    def pair(self, *options, listen="127.0.0.1:0"):
        office = self.init("office")
        first = self.start(office, "--period", "50", "--probe-period", "200ms", *options, listen=listen)
        shop = self.init("shop", cluster=f"{office}/cluster.key")
        second = self.start(shop, "--period", "50", "--join", first.address)
        self.assertEqual(gossip("put", "--dir", office, "price", "1", "--received-by", "1").code, OK)
        self.assertEqual(gossip("wait", "--dir", shop, "caught-up").code, OK)
        return first, second

    def shown(self, verb, node, part):
        def look():
            text = gossip(verb, "--dir", node.directory).out.decode()
            return part in text and text
        return wait_until(look, f"{verb} shows {part}")


class NodeTest(Fixture):
    def test_a_complete_read_at_a_stopped_node_says_so(self):
        _, shop = self.pair()
        shop.end()
        for words in (["get", "price"], ["view"], ["keys"]):
            result = gossip(*words, "--dir", shop.directory, "--complete")
            self.assertEqual((result.code, result.out), (OK, gossip(*words, "--dir", shop.directory).out))
            self.assertIn("stopped, and other members may have newer values", result.err)
        self.check(gossip("get", "price", "--dir", shop.directory), OK, b"1")

    def test_a_stopped_node_without_members_has_all_values(self):
        self.check(gossip("keys", "--complete", "--dir", self.written()), OK)

    def test_removed_sockets_come_back(self):
        directory, readers = self.init(), self.path("readers")
        os.mkdir(readers, 0o2750)
        self.start(directory, "--readers", readers)
        for _ in range(2):
            for place in (directory, readers):
                os.unlink(f"{place}/api.sock")
            self.check(gossip("status", "--dir", directory), NO_NODE, err="socket was removed")
            for place in (directory, readers):
                self.check(gossip("wait", "--dir", place, "up"), OK)
        self.assertEqual(os.stat(f"{readers}/api.sock").st_mode & 0o777, 0o660)
        self.assertEqual(gossip("stop", "--dir", directory).code, OK)

    def test_status_at_a_frozen_node_says_what_it_waits_for(self):
        node = self.start(self.init())
        node.process.send_signal(signal.SIGSTOP)
        with subprocess.Popen([GOSSIP, "status", "--dir", node.directory], env=environment(), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as status:
            said = status.stderr.readline()
            node.process.send_signal(signal.SIGCONT)
            self.assertIn("has not answered for 4 s", said)
            self.assertEqual(status.wait(PATIENCE), OK)

    def test_an_evicted_node_does_not_deny_that_it_has_heard_a_member(self):
        office, shop = self.pair()
        self.assertEqual(gossip("evict", "--dir", office.directory, "--yes", "shop").code, OK)
        # Until the first exchange with it is overdue, the office counts as alive.
        text = self.shown("top", shop, "is not asked")
        self.assertRegex(text, r"(?m)^health +problem: evicted")
        self.assertRegex(text, r"(?m)^office .*this node is out of the cluster")

    def test_all_views_give_one_advice(self):
        office, shop = self.pair()
        shop.end()
        self.shown("status", office, "shop has stopped")
        verdict = json.loads(gossip("status", "--dir", office.directory, "--json").out)["verdict"]
        whole = f"{verdict['cause']}; {verdict['step']}"
        self.assertEqual(gossip("status", "--dir", office.directory, "--exit-code").err, f"gossip: {whole}\n")
        self.assertEqual(json.loads(gossip("top", "--dir", office.directory, "--json").out)["problems"], [whole])

    @in_namespaces("-n")
    def test_the_verdict_names_a_lost_address_and_the_port_of_lan(self):
        run("ip", "link", "set", "lo", "up")
        run("ip", "address", "add", "10.9.0.1/32", "dev", "lo")
        office, _ = self.pair("--lan", listen="10.9.0.1:7001")
        run("ip", "address", "del", "10.9.0.1/32", "dev", "lo")
        text = self.shown("status", office, "no longer has the address of --listen 10.9.0.1:7001")
        self.assertIn("UDP port 17001", text)
        self.assertNotIn("use --lan", text)

    def test_load_names_the_keys_whose_quoting_it_keeps(self):
        directory = self.start(self.init()).directory
        lines = ["A=x\\ y", "B=it`s`", "C=${HOME}/c", 'D="${HOME}"', "E='${HOME}\\'", 'F="\\${HOME}"', "G=$5"]
        result = gossip("load", "--dir", directory, "--format", "env", "-", stdin="\n".join(lines).encode())
        self.assertEqual(result.code, OK, result)
        self.assertRegex(result.err, r'backticks stay in the values of "A", "B";.*\n.*values of "C", "D";')
        self.check(gossip("get", "--dir", directory, "A"), OK, b"x\\ y")


class LabTest(CommandFixture):
    def lab(self, script, *options):
        Path(self.path("s.lab")).write_text(script, "utf-8")
        return gossip("lab", "run", "s.lab", *options, cwd=self.root)

    def test_downtime_is_no_convergence(self):
        for away, back in (("kill", "start"), ("pause", "resume")):
            result = self.lab(f"nodes 3\nat 10s {away} n3\npublish n1\nat 10m {back} n3\n"
                              "expect converged within 30s\n", "--json")
            self.assertIn(json.loads(result.out)["convergence_ms"], range(30000), result)

    def test_a_node_without_persistence_survives_any_number_of_ends(self):
        script = (SOURCES / "examples/lab/forgotten-clock.lab").read_text("utf-8").replace(
            "       expect converged within 2m", "load 1/s for 40s\nevery 5s for 40s kill any 1 for 2s\n"
            "at +45s expect converged within 5m")
        self.assertIn("kill any", script)
        runs = [json.loads(line) for line in
                self.lab(script, "--set", "persistence=off", "--seeds", "1..10", "--json").out.splitlines()]
        self.assertEqual([check["passed"] for run in runs for check in run.get("checks", [])
                          if check["check"] == "no node ended by itself"], [True] * 10)

    def test_a_failed_check_of_hearing_names_a_state_of_hearing(self):
        result = self.lab("nodes 3\nat 5s cut n1 <-> n3\nexpect member n1 heard on n3 for 2m\n")
        self.assertIn("shows n1 as neither heard nor silent", result.out.decode() + result.err)


class InstallServiceTest(CommandFixture):
    """systemd is a mock here. The test readme_to_service has the real one."""

    def mock(self, name, script):
        path = Path("/usr/local/bin", name)
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n", "utf-8")
        path.chmod(0o755)

    def install(self, *words):
        return subprocess.run([INSTALL_SERVICE, *words], env={"PATH": "/usr/local/bin:/usr/bin:/bin"}, text=True,
                              capture_output=True, check=False)

    @in_namespaces("-m")
    def test_it_checks_the_user_yields_to_a_package_and_can_be_undone(self):
        for folder in ("/usr/local", "/usr/libexec", "/run", "/etc"):
            run("mount", "-t", "tmpfs", "tmpfs", folder)
        os.makedirs("/run/systemd/system")
        for name in ("systemctl", "systemd-sysusers", "systemd-tmpfiles", "gossip"):
            self.mock(name, "exit 0")
        self.mock("setpriv", "exit 126")
        self.assertIn("the user gossip cannot run", self.install().stderr)
        self.assertFalse(os.path.exists("/usr/local/lib/systemd"))
        self.mock("setpriv", "exit 0")
        os.rename("/usr/local/bin/gossip", "/usr/local/gossip@1")
        os.symlink("../gossip@1", "/usr/local/bin/gossip")
        self.assertIn("plain absolute path", self.install("/usr/local/gossip@1").stderr)
        self.assertEqual(self.install().returncode, 0)

        os.makedirs("/etc/systemd/system/multi-user.target.wants")
        os.symlink("unit", "/etc/systemd/system/multi-user.target.wants/gossip@n1.service")
        self.assertIn("systemctl disable --now gossip@n1.service", self.install("--remove").stderr)
        os.mkdir("/usr/libexec/gossip")
        os.symlink("/bin/echo", "/usr/libexec/gossip/node")
        self.assertEqual(subprocess.check_output(["/usr/local/libexec/gossip/node", "n1"]), b"n1\n")
        self.assertEqual(self.install("--remove").returncode, 0)
        self.assertEqual([path for path in Path("/usr/local").glob("lib*/**/*") if path.is_file()], [])
        self.assertTrue(os.path.exists("/etc/gossip/gossip.conf"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(part for name in sys.argv[2:] for part in ("-k", name))])
