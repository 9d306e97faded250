#!/usr/bin/env python3
"""`gossip watch -- COMMAND`, with real processes.

usage: cli_watch_command.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import signal
import subprocess
import sys
import unittest

from fixture import CONFIGURATION, GOSSIP, NO, OK, PATIENCE, USAGE, environment, gossip
from members import MembersFixture


class WatchCommandTest(MembersFixture):
    def words(self, script, *options):
        return ["watch", "--dir", "a", "--cursor", self.path("seen"), *options,
                "--", "sh", "-c", script]

    def watch(self, *words):
        return gossip(*self.words(*words), cwd=self.root, env=environment(GOSSIP_KEY="stale"))

    def publish(self, *texts):
        for text in texts:
            self.do("a", "publish", text)

    def test_payload_and_environment(self):
        payload = b"$(touch run) \x00\xff'\n" * 3000
        self.do("a", "publish", "-", stdin=payload)
        self.do("a", "put", "a key; $x", "value")
        result = self.watch("cat >$GOSSIP_SEQ.in; env -0 >$GOSSIP_SEQ.env", "--count", "2")
        self.check(result, OK, out=b"")
        self.assertFalse(os.path.exists(self.path("run")))
        events = [json.loads(line) for line in
                  self.do("a", "watch", "--count", "2", "--json").splitlines()]
        for seq, data, more in (1, payload, {"KIND": "event"}), \
                               (2, b"value", {"KIND": "put", "KEY": "a key; $x"}):
            with open(self.path("%d.in" % seq), "rb") as file:
                self.assertEqual(file.read(), data)
            with open(self.path("%d.env" % seq), encoding="utf-8", errors="replace") as file:
                told = dict(one[7:].split("=", 1) for one in file.read().split("\0")
                            if one.startswith("GOSSIP_"))
            event = events[seq - 1]
            wanted = {"DIR": os.path.realpath(self.path("a")), "DOT": "a:%d" % seq, "AUTHOR": "a", "SEQ": str(seq),
                      "CLOCK": '{"a":%d}' % seq, "TIME": event["time"], "HASH": event["hash"],
                      "CURSOR": event["cursor"], "TRY": "1", "KEY": None, **more}
            self.assertEqual({name: told.get(name) for name in wanted}, wanted)

    def test_tries_again(self):
        self.publish("one", "two")
        result = self.watch('echo "$(cat) $GOSSIP_TRY"; [ $GOSSIP_SEQ = 2 -o $GOSSIP_TRY = 3 ]',
                            "--count", "2", "--pause", "1ms")
        self.assertEqual((result.code, result.out), (OK, b"one 1\none 2\none 3\ntwo 1\n"), result)
        self.assertEqual(result.err.count("exit code 1 for a:1; it runs again"), 2, result)

    def test_cursor_stays_before_a_failure(self):
        self.publish("one", "two", "three")
        self.check(self.watch("cat; [ $GOSSIP_SEQ != 2 ]", "--tries", "1"), NO, out=b"onetwo",
                   err="a:2")
        self.check(self.watch("cat", "--count", "2"), OK, out=b"twothree")

    def test_ended_while_it_runs(self):
        """The program ends too, and its event runs again."""
        self.publish("one")
        self.check(self.watch("true", "--count", "1"), OK)
        self.publish("two")
        for number, code, script in ((signal.SIGTERM, OK, "(cat; exec sleep 100); true"),
                                     (signal.SIGKILL, -signal.SIGKILL, "cat; exec sleep 100")):
            with subprocess.Popen([GOSSIP, *self.words(script)],
                                  cwd=self.root, stdout=subprocess.PIPE, env=environment()) as process:
                self.assertEqual(process.stdout.read(3), b"two")
                process.send_signal(number)
                self.assertEqual(process.communicate(timeout=PATIENCE)[0], b"")
            self.assertEqual(process.returncode, code)
        self.check(self.watch("cat", "--count", "1"), OK, out=b"two")

    def test_mistakes(self):
        self.publish("one")
        self.check(self.call("a", "watch", "--", "no-such-program"), CONFIGURATION,
                   err="cannot start no-such-program")
        for words in ["--tries", "2"], ["--json", "--", "true"], ["--"]:
            self.check(self.call("a", "watch", *words), USAGE)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
