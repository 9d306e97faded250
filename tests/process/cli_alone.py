#!/usr/bin/env python3
"""Nodes that start while no other member runs.

usage: cli_alone.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import os
import select
import shutil
import sys
import unittest

from fixture import NO, NO_NODE, OK, OWN_ADDRESS, PATIENCE, TIMED_OUT, Connection, wait_until
from members import MembersFixture

ALONE = "--join", OWN_ADDRESS.replace(":0", ":9"), "--alone-after", "1ms"


class AloneTest(MembersFixture):
    def readiness(self, name):
        with contextlib.closing(Connection(self.path(name))) as connection:
            connection.request("GET", "/readyz")
            return connection.getresponse().read().decode().partition(":")[0].strip()

    def start_alone(self, name):
        self.up(name, *ALONE)
        self.wait_writing(self.path(name))
        return self.readiness(name)

    def test_founder_is_ready(self):
        for _ in range(2):
            self.down("a")
            self.assertEqual(self.start_alone("a"), "ready")
        self.add("b")
        for name in "ab":
            wait_until(lambda name=name: self.readiness(name) == "ready", name + " is ready")

    def test_only_a_joiner_lacks_values_alone(self):
        self.down("a")
        self.assertEqual(self.start_alone("a"), "ready")
        self.do("a", "backup", self.path("backup"))
        self.down("a")
        shutil.copytree(self.path("a"), self.path("copy"))
        self.do("a", "restore", self.path("backup"))
        shutil.copy(self.key, self.init("keyed", cluster=self.key))
        for name in "a", "copy", "keyed":
            for _ in range(2):  # The write ends the evidence of a restore.
                self.assertEqual(self.start_alone(name), "no-values" if name == "keyed" else "ready", name)
                self.do(name, "put", "k", "v")
                self.down(name)

    def test_reads_without_values(self):
        self.do("a", "put", "k", "v")
        self.down("a")
        self.init("b", cluster=self.key)
        for verb in "get", "keys", "view":
            self.check(self.call("b", verb, "--complete", "k"), NO_NODE, out=b"", err="never had all values")
            self.assertIn("has not caught up", self.call("b", verb, "k", "--partial").err)
        self.up("b", "--join", self.running["a"].address, "--alone-after", "1ms")
        for verb, code in ("get", NO), ("keys", OK), ("view", OK):
            result = self.call("b", verb, "k", "--partial")
            self.assertEqual((result.code, result.err.count("has not caught up")), (code, 1), result)
        for verb in "get", "keys":
            self.check(self.call("b", verb, "--complete", "--timeout", "1ms", "k"), TIMED_OUT, out=b"", err="lacks")
        clients = [Connection(self.path("b")) for _ in range(5)]
        for client, target in zip(clients, ["value?key=k&", "value?key=k&", "keys?", "keys.json?", "values/get?"]):
            self.addCleanup(client.close)
            client.request("POST" if "get" in target else "GET", f"/v1/{target}complete=1", "k" if "get" in target else None)
        self.assertEqual(self.readiness("b"), "no-values")
        clients.pop(0).close()
        self.up("a")
        for client in clients:
            with client.getresponse() as response:
                self.assertEqual(response.headers["Gossip-Complete"], "yes")
                self.assertIn(b'"key":"k","count":1', response.read())
        self.assertEqual(self.call("b", "get", "k").err, "")

    def test_waiting_reads_have_a_share(self):
        self.init("b", cluster=self.key)
        self.start_alone("b")
        clients = [Connection(self.path("b")) for _ in range(129)]
        for client in clients:
            self.addCleanup(client.close)
            client.request("GET", "/v1/keys?complete=1")
        (refused,) = select.select([client.sock for client in clients], [], [], PATIENCE)[0]
        self.assertIn(b"503", refused.recv(16))

    def stop_both(self):
        self.add("b")
        self.do("b", "put", "k", "1", "--received-by", "1")
        self.down("a")
        self.down("b")

    def test_leave_that_waits(self):
        self.stop_both()
        self.up("b", "--alone-after", "1ms")
        dot = self.do("b", "put", "k", "2", "--once", "x")
        for _ in range(2):
            self.check(self.call("b", "leave", "--timeout", "1ms"), TIMED_OUT, err="has not left yet")
            self.check(self.call("b", "put", "k", "3"), NO, err="is leaving")
        self.assertEqual(self.do("b", "put", "k", "2", "--once", "x"), dot)
        self.assertRegex(self.do("b", "status"), "writing +no; leaving")
        self.assertTrue(self.lines("b", "status")[0]["leaving"])
        self.assertEqual(self.readiness("b"), "leaving")
        self.up("a")
        self.do("b", "leave")
        self.assertEqual(self.do("a", "get", "k"), "2")

    def test_leave_during_the_start(self):
        self.stop_both()
        self.up("b", "--alone-after", "1h")
        self.check(self.call("b", "leave", "--timeout", "1ms"), TIMED_OUT, err="has not left yet")

    def test_crowd_waits_for_the_start(self):
        self.stop_both()
        os.mkdir(self.path("shared"), 0o750)
        self.up("a", "--alone-after", "4s", "--writers", self.path("shared"))
        clients = [Connection(self.path("shared")) for _ in range(250)]
        for i, client in enumerate(clients):
            self.addCleanup(client.close)
            client.request("PUT", "/v1/value?key=k%d" % i, headers={"Connection": "close"})
        for client in clients:
            with client.getresponse() as response:
                self.assertEqual(response.status, 200)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
