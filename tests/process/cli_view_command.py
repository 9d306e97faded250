#!/usr/bin/env python3
"""`gossip view PREFIX --follow -- COMMAND`, with real processes.

usage: cli_view_command.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import select
import signal
import subprocess
import sys
import unittest

from fixture import CONFIGURATION, GOSSIP, NO, NO_NODE, OK, PATIENCE, USAGE, gossip, wait_until
from sidecar import READER, WRITER, SidecarFixture

# Adds a line with its try and the values that it has got.
NOTE = 'echo $GOSSIP_TRY $(grep ^put | cut -f 3) >>runs'


class ViewCommandTest(SidecarFixture):
    def follow(self, script, *options, where=None):
        return self.spawn(GOSSIP, "view", "--dir", where or self.n1, "conf/", "--follow", *options, "--", "sh", "-c", script,
                          env={"GOSSIP_API_TOKEN": READER}, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def await_runs(self, *runs):
        wait_until(lambda: len(self.lines("runs")) >= len(runs), "%d runs" % len(runs))
        self.assertEqual(self.lines("runs"), list(runs))

    def test_input_and_environment(self):
        self.up()
        self.do("put", "conf/$(touch run); a", "`touch run`\n\t'")
        for options in [], ["--json"]:
            view = self.follow('cat >input; echo "$GOSSIP_DIR $GOSSIP_PREFIX $GOSSIP_TRY"', *options)
            self.assertEqual(view.stdout.readline(), os.path.realpath(self.n1) + " conf/ 1\n")
            self.assertEqual(self.lines("input"), self.do("view", "conf/", *options).splitlines())
            view.terminate()
            self.assertEqual((view.communicate(timeout=PATIENCE), view.returncode), (("", ""), OK))
        self.assertFalse(os.path.exists(self.path("run")))

    def test_a_run_does_not_wait_for_a_heartbeat(self):
        self.up()
        self.do("put", "conf/a", "1")
        other = self.begin(READER, "GET", "/v1/view?prefix=conf/")
        while b"current" not in other.readline():
            pass
        self.follow(NOTE)
        self.await_runs("1 1")
        self.assertEqual(select.select([other], [], [], 0)[0], [], "an older view has had its heartbeat")

    def test_one_run_for_each_change_of_its_values(self):
        self.up()
        view = self.follow(NOTE, "--reconnect", where=self.url)
        self.await_runs("1")
        self.do("put", "other", "x")
        self.ask(WRITER, "PUT", "/v1/values", "conf/a\t1\nconf/b\t2\n")
        self.await_runs("1", "1 1 2")
        self.do("prune", "--older-than", "0s")
        self.node.end(signal.SIGKILL)
        self.assertIn("this waits for it to start", view.stderr.readline())
        self.up()
        self.do("delete", "conf/a")
        self.await_runs("1", "1 1 2", "1 2")

    def test_changes_during_a_run_give_one_more(self):
        self.up()
        os.mkfifo(self.path("gate"))
        self.follow(NOTE + "; cat gate")
        self.await_runs("1")
        for value in "abc":
            self.do("put", "conf/a", value)
        self.assertEqual(self.lines("runs"), ["1"])
        open(self.path("gate"), "w", encoding="ascii").close()
        self.await_runs("1", "1 c")

    def test_endless_changes_do_not_hold_it_back(self):
        self.up()
        self.follow(NOTE)
        self.await_runs("1")
        wait_until(lambda: self.ask(WRITER, "PUT", "/v1/value?key=conf/a", "v") and len(self.lines("runs")) > 1, "a run")

    def test_failures(self):
        self.up()
        self.do("put", "conf/a", "bad")
        view = self.follow(NOTE + "; exit 7", "--pause", "10ms", "--tries", "3")
        self.assertRegex(view.communicate(timeout=PATIENCE)[1], r"code 7 .* in 0.01 s\n.* in 0.02 s\n.*try 3 of 3")
        self.assertEqual((view.returncode, self.lines("runs")), (NO, ["1 bad", "2 bad", "3 bad"]))
        os.unlink(self.path("runs"))
        self.follow(NOTE + "; ! tail -n 1 runs | grep -q bad", "--pause", "1h")
        self.await_runs("1 bad")
        self.do("put", "conf/a", "good")  # A change ends the pause.
        self.await_runs("1 bad", "2 good")
        self.do("put", "conf/a", "better")
        self.await_runs("1 bad", "2 good", "1 better")
        self.check(gossip("view", "--dir", self.n1, "", "--follow", "--", self.path("none")), CONFIGURATION, err="cannot start")

    def test_signal_reaches_the_program(self):
        self.up()
        # The child says that it runs, or it could start after the signal and keep the pipe open.
        view = self.follow("trap 'echo ended; exit' TERM; sh -c 'echo runs; exec sleep 600' & wait")
        self.assertEqual(view.stdout.readline(), "runs\n")
        view.terminate()
        self.assertEqual((view.communicate(timeout=PATIENCE)[0], view.returncode), ("ended\n", OK))

    def test_it_waits_for_the_node_and_its_values(self):
        self.up()
        self.do("put", "conf/a", "v")
        self.do("prune", "--older-than", "0s")
        address = self.node.address
        self.node.process.send_signal(signal.SIGSTOP)
        n2 = self.init("n2", cluster=self.n1 + "/cluster.key")
        self.assertEqual(self.follow(NOTE, where=n2).wait(PATIENCE), NO_NODE)
        view = self.follow(NOTE, "--reconnect", where=n2)
        self.assertIn("this waits for it to start", view.stderr.readline())
        self.start(n2, "--join", address)
        self.assertTrue(any("lacks its values" in line for line in view.stderr))
        self.node.process.send_signal(signal.SIGCONT)
        self.await_runs("1 v")

    def test_it_ends_with_its_node(self):
        self.up()
        view = self.follow(NOTE)
        self.await_runs("1")
        self.node.end()
        self.assertIn("--reconnect", view.communicate(timeout=PATIENCE)[1])
        self.assertEqual(view.returncode, NO_NODE)

    def test_only_living_writers(self):
        self.up("--period", "100ms", "--probe-period", "200ms")
        other = self.init("n2", cluster=f"{self.n1}/cluster.key")
        node = self.start(other, "--join", self.node.address, "--period", "100ms")
        self.check(gossip("put", "--dir", other, "--received-by", "1", "conf/n2", "theirs"), OK)
        self.do("put", "conf/n1", "ours")
        self.follow(NOTE, "--alive", where=self.url)
        self.await_runs("1 ours theirs")
        node.end(signal.SIGKILL)
        self.await_runs("1 ours theirs", "1 ours")
        self.assertNotIn("theirs", self.do("view", "--alive"))
        self.assertEqual((self.do("get", "conf/n2"), self.do("view").count("put\t")), ("theirs", 2))
        self.start(other, "--join", self.node.address)
        self.await_runs("1 ours theirs", "1 ours", "1 ours theirs")
        self.node.end()
        self.check(gossip("view", "--dir", self.n1, "--alive"), NO_NODE, out=b"")
        self.check(gossip("view", "--backup", "file", "--alive"), USAGE, err="leave out --alive")

    def test_command_line(self):
        self.up()
        self.do("put", "--", "-a/b", "v")
        self.do("put", "c", "v")
        for words, keys in (["--", "-a/"], ["-a/b"]), (["c", "--"], ["c"]), (["--"], ["-a/b", "c"]):
            lines = map(json.loads, self.do("view", "--json", *words).splitlines())
            self.assertEqual([line["key"] for line in lines if "key" in line], keys)
        result = gossip("view", "--dir", self.n1, "--follow", "--tries", "1", "--", "-a/", "--",
                        "sh", "-c", 'echo "$GOSSIP_PREFIX" "$@"; false', "sh", "--json", "--")
        self.check(result, NO, out=b"-a/ --json --\n")
        for words, error in (("c -- true", "needs --follow"), ("--reconnect", "needs --follow"),
                             ("--follow --tries 1 -- true", "PREFIX -- COMMAND"),
                             ("c --follow --cursor f -- true", "leave out --cursor")):
            self.check(gossip("view", "--dir", self.n1, *words.split()), USAGE, err=error)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
