#!/usr/bin/env python3
"""What the verbs refuse so that nothing is lost. Most tests give them a node with set answers.

usage: cli_refusals.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import fcntl
import http.server
import json
import os
import pty
import shutil
import signal
import socketserver
import sqlite3
import subprocess
import sys
import threading
import unittest
import urllib.parse

from fixture import (CONFIGURATION, DAMAGED, GOSSIP, INPUT_OUTPUT, LOCKED, NO, OK, PATIENCE, TIMED_OUT,
                     USAGE, CommandFixture, environment, gossip)

HANG_UP = None


def answer(body="", status=200, code=OK, missing=0):
    """The node ends before the last so many bytes."""
    return "HTTP/1.1 %d X\r\nGossip-Exit: %d\r\nContent-Length: %d\r\n\r\n%s" % (
        status, code, len(body) + missing, body)


def refusal(status, code):
    return answer('{"error":"no","hint":"none"}', status, code)


class Handler(http.server.BaseHTTPRequestHandler):
    def serve(self):
        path, _, query = self.path.partition("?")
        if path == "/v1/start":  # A write asks this on the side if its answer takes a second.
            self.wfile.write(answer().encode())
            return
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.asked.append(dict(urllib.parse.parse_qsl(query), line=self.command + " " + path, body=body))
        text = self.server.answers.pop(0) if self.server.answers else answer()
        if callable(text):
            text = text()
        with contextlib.suppress(OSError):
            self.wfile.write((text or "").encode())

    do_GET = do_PUT = do_POST = do_DELETE = do_OPTIONS = serve


class SetAnswersTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.server = socketserver.UnixStreamServer(self.path("api.sock"), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.cursor = self.path("cursor")

    def command(self, line, *answers):
        self.server.asked, self.server.answers = [], list(answers)
        verb, *words = line.split(" ")
        return [verb, "--dir", self.root, *words]

    def asked(self, line, code, *answers):
        """The requests of a command."""
        result = gossip(*self.command(line, *answers))
        self.assertEqual(result.code, code, (line, result))
        return self.server.asked

    def saved(self):
        with contextlib.suppress(FileNotFoundError), open(self.cursor, encoding="ascii") as file:
            return file.read().strip()
        return None

    def run_unread(self, line, text, is_full):
        """The output goes to a full disk, or to a reader that has gone."""
        gone, closed = os.pipe()
        os.close(gone)
        with open(closed, "wb") as nobody, open("/dev/full", "wb") as full:
            done = subprocess.run([GOSSIP, *self.command(line, answer(text))], stdout=full if is_full else nobody,
                                  stderr=subprocess.DEVNULL, env=environment(), timeout=PATIENCE, check=False)
        self.assertEqual(done.returncode != OK, is_full)

    def test_unclear_command_asks_nothing(self):
        for line in ("delete --prefix=", "delete --all --prefix a", "delete --prefix a k", "delete --all k",
                     "delete --all --context c", "delete --all --seen s", "delete --all --once o",
                     "put --ttl 0s k v", "put --received-by 0 k v", "remove", "remove --silent-for 0s",
                     "remove --silent-for 1d n2", "remove --silent-for soon", "invite --expire-after 0s",
                     "wait in-step --direct", "wait in-step --by 2", "view --cursor -", "view --cursor="):
            self.assertEqual(self.asked(line, USAGE), [])

    def test_key_that_cannot_be_read_asks_nothing(self):
        for line in "evict n2", "remove n2", "admit 0123456789abcdef", "dismiss", "invite":
            self.assertEqual(self.asked(line + " --cluster " + self.path("none"), CONFIGURATION), [])

    def test_risky_arguments_are_sent_only_when_given(self):
        for line, name, value in (
                ("remove n2", "force", None), ("remove --force n2", "force", "1"),
                ("remove --silent-for 1d", "silent_for_ms", "86400000"), ("evict n2", "force", "0"),
                ("put k v", "failover", None), ("put k v", "ttl_ms", None),
                ("put --failover k v", "failover", "1"), ("put --ttl 1h k v", "ttl_ms", "3600000"),
                ("put --received-by 2 k v", "received_by", "2"),
                ("wait received n1:1", "direct", None),
                ("wait received n1:1 --direct", "direct", "1"), ("wait received n1:1 --by 2", "by", "2"),
                ("invite --expire-after 1h", "expire_after_ms", "3600000")):
            self.assertEqual(self.asked(line, OK)[-1].get(name), value, line)

    def test_write_is_repeated_only_if_nothing_was_written(self):
        for first, code, count in ((HANG_UP, INPUT_OUTPUT, 1), (refusal(504, TIMED_OUT), TIMED_OUT, 1),
                                   (refusal(503, NO), NO, 1), (refusal(503, TIMED_OUT), OK, 2)):
            self.assertEqual(len(self.asked("publish x", code, first)), count)
        self.assertEqual(len(self.asked("log", INPUT_OUTPUT, answer("half\n", missing=1))), 1)

    def test_prefix_deletes_only_what_was_listed(self):
        listed = "\tcursor\na\nb\n"
        written = answer('{"dot":"n1:1"}\n')
        batch, last = self.asked("delete --all --received-by 1", OK, answer(listed), written, written)[1:]
        self.assertEqual((batch["body"], batch["seen"], batch["seen_deletes"]), (b"a\t\\N\n", "cursor", "1"))
        self.assertEqual((last["key"], last["seen"], last.get("seen_own"), last["received_by"]), ("b", "cursor", None, "1"))
        stale = answer('{"error":"the condition does not hold"}\n', 412, 5)
        result = gossip(*self.command("delete --all", answer(listed), stale, written))
        self.assertEqual((result.code, result.out, "a was written many times" in result.err), (OK, b"n1:1\n", True))
        self.assertEqual(len(self.asked("delete --all", NO, answer("a\nb\n"))), 1, "without a cursor, it deletes nothing")
        self.assertEqual(len(self.asked("delete --all", NO, answer(listed), refusal(507, NO))), 2)
        self.assertEqual(len(self.asked("delete --all", INPUT_OUTPUT, answer(listed, missing=1))), 1)
        self.assertNotEqual(gossip(*self.command("delete --all", answer(listed + "no\\ key\n"))).code, OK)
        self.assertEqual(len(self.server.asked), 1)

    def test_undo_writes_only_a_whole_plan_and_with_conditions(self):
        plan = "".join('{"key":"%s","action":"delete","old":[],"context":"c%s"}\n' % (key, key) for key in "ab")
        for broken in answer(plan, missing=1), answer(plan + "nonsense\n"):
            self.assertEqual(len(self.asked("undo n1:1 --yes", INPUT_OUTPUT, broken)), 1)
        stale = answer('{"error":"the condition does not hold"}\n', 412, 5)
        result = gossip(*self.command("undo n1:1 --yes", answer(plan), stale, answer('{"dot":"n1:9"}\n')))
        self.check(result, 5)
        self.assertRegex(result.out, rb"^stale +a .*\n2 keys: 1 written, 0 skipped, 1 refused\n$")
        self.assertEqual([each["body"] for each in self.server.asked[1:]],
                         [b"a\t\\N\t\tif-match=ca\n", b"b\t\\N\t\tif-match=cb\n"])

    def test_undo_prints_each_old_value_that_it_gives_up(self):
        old = [{"dot": "n1:1", "time": "", "data": "v" * 200}]
        plan = answer(json.dumps({"key": "a", "action": "put", "old": old, "absent": True, "context": "c"}) + "\n")
        stale = answer('{"error":"the condition does not hold"}\n', 412, 5)
        for later, code, is_printed in (([stale, answer('{"dot":"n1:9"}\n')], OK, False), ([stale, stale], 5, True),
                                        ([refusal(507, NO), refusal(410, NO)], NO, True),
                                        ([refusal(507, NO), plan], NO, False)):
            result = gossip(*self.command("undo n1:2 --yes", plan, *later))
            self.assertEqual((result.code, b"v" * 200 in result.out), (code, is_printed), result)
            if later[0] == stale:
                self.assertTrue(self.server.asked[2]["body"].endswith(b"\tif-absent\n"))

    def two_old_values(self):
        return answer("".join(json.dumps({"key": key, "action": "put", "context": "c",
                                          "old": [{"dot": "n1:1", "time": "", "data": "old-" + key}]}) + "\n"
                              for key in "ab"))

    def test_undo_that_has_written_does_not_count_on_a_second_plan(self):
        plan = self.two_old_values()
        result = gossip(*self.command("undo n1:2 --yes", plan, answer('{"dot":"n1:9"}\n'), refusal(507, NO), plan))
        self.assertEqual(result.code, NO)
        self.assertRegex(result.out, rb"^stopped +b .*; before old-b\n$")

    def test_undo_gives_up_nothing_at_a_signal(self):
        """The signal comes while the node has not answered the second write."""
        written, printed = answer('{"dot":"n1:9"}\n'), rb"^stopped +b .*; before old-b\n$"
        done = rb"^2 keys: 2 written, 0 skipped, 0 refused\n$"
        for number, start, ends in ((signal.SIGINT, "--default-signal", True), (signal.SIGTERM, "--default-signal", True),
                                    (signal.SIGHUP, "--default-signal", False), (signal.SIGINT, "--ignore-signal", False)):
            is_asked, may_answer = threading.Event(), threading.Event()

            def held(is_asked=is_asked, may_answer=may_answer):
                is_asked.set()
                may_answer.wait(PATIENCE)
                return written

            words = self.command("undo n1:2 --yes", self.two_old_values(), written, held)
            with subprocess.Popen(["env", start + "=INT,TERM,HUP", GOSSIP, *words], stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE, env=environment()) as undo:
                self.assertTrue(is_asked.wait(PATIENCE))
                undo.send_signal(number)
                undo.send_signal(number)  # As timeout(1) does.
                if not ends:
                    may_answer.set()
                out, err = undo.communicate(timeout=PATIENCE)
            may_answer.set()
            self.assertEqual((undo.returncode, b"at least 1 of 2 written" in err), (-number if ends else OK, ends), err)
            self.assertRegex(out, printed if ends else done)

    def test_batches_with_conditions_get_the_limit(self):
        for option, limit in ("", None), (" --timeout 30s", "30000"):
            asked = self.asked("undo n1:2 --yes" + option, NO, self.two_old_values(), refusal(507, NO))
            self.assertEqual(asked[1].get("timeout_ms"), limit)

    def test_eviction_fetches_first(self):
        asked = self.asked("evict n2", OK, answer("1\n"), answer(), answer("1\n"))
        self.assertEqual([each.get("check", each["line"]) for each in asked], ["1", "GET /v1/wait", "1", "0"])
        self.assertEqual(len(self.asked("evict n2", NO, refusal(409, NO))), 1)

    def test_eviction_asks_at_a_terminal(self):
        for option, typed, count in ("", b"n\n", 1), ("", b"y\n", 2), (" --yes", b"n\n", 2):
            ours, terminal = pty.openpty()
            os.write(ours, typed)
            subprocess.run([GOSSIP, *self.command("evict n2" + option, answer("0\nwarning\n"))],
                           stdin=terminal, stderr=terminal, env=environment(), timeout=PATIENCE, check=False)
            os.close(ours)
            os.close(terminal)
            self.assertEqual(len(self.server.asked), count)

    def test_renewal_is_checked_before_a_key_is_written(self):
        key = os.path.join(self.init(), "cluster.key")
        before = self.tree(os.path.dirname(key))
        asked = self.asked("renew cluster --cluster " + key, NO, refusal(409, NO))
        self.assertEqual([(each["check"], each["force"]) for each in asked], [("1", "0")])
        self.assertEqual(self.tree(os.path.dirname(key)), before)

    def test_leave_stops_only_when_another_member_knows(self):
        self.assertEqual(len(self.asked("leave", TIMED_OUT, answer(), refusal(504, TIMED_OUT))), 2)

    def test_view_keeps_a_cursor_only_for_a_whole_copy(self):
        line = "view --cursor " + self.cursor
        self.asked(line, OK, answer("reset\ncurrent\tw1\n"))
        self.assertEqual(self.saved(), "w1")
        asked = self.asked(line, INPUT_OUTPUT, answer("put\tk\tv\ncurrent\tw2\nput\tk\tw\n", missing=1))
        self.assertEqual((asked[0]["after"], self.saved()), ("w1", None))
        for is_full in False, True:
            self.asked(line, OK, answer("current\tw1\n"))
            self.run_unread(line, "put\tk\tv\ncurrent\tw2\n", is_full)
            self.assertIsNone(self.saved())
        with open(self.cursor + ".lock", "wb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertEqual(self.asked(line, LOCKED), [])

    def test_watch_passes_no_event_that_it_could_not_print(self):
        for option, text in ("", "c1a one\n"), (" --json", '{"dot":"n1:1","cursor":"c1a"}\n'):
            line = "watch --count 1 --cursor " + self.cursor + option
            self.run_unread(line, text, True)
            self.assertIsNone(self.saved())
            self.asked(line, OK, answer(text))
            self.assertEqual(self.saved(), "c1a")
            os.remove(self.cursor)

    def test_watch_goes_on_where_it_was_overtaken(self):
        changed = '{"error":"pruned","hint":"values have changed without an event"}\n'
        result = gossip(*self.command("watch --count 2", answer("c1a one\n" + changed), answer("c1b two\n")))
        self.assertEqual((result.code, result.out, self.server.asked[1]["after"]), (OK, b"one\ntwo\n", "c1a"))
        self.assertIn("have changed", result.err)

    def test_watch_passes_no_unconfirmed_event(self):
        for text, confirmed, cursor in (('c1a one\n{"passed":"c1b"}\n', b"", None),
                                        ('c1a one\nc1b two\n{"passed":"c1c"}\n', b"\n", "c1a"),
                                        ('{"passed":"c1b"}\n', b"", "c1b")):
            words = self.command("watch --strict --confirm --cursor " + self.cursor, answer(text))
            with subprocess.Popen([GOSSIP, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, env=environment()) as watch:
                watch.stdout.read()
                watch.communicate(confirmed, PATIENCE)
            self.assertEqual((self.server.asked[0]["strict"], self.saved()), ("1", cursor))


class RealNodeTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.directory = self.init()
        self.node = self.start(self.directory, "--alone-after", "1ms")

    def call(self, verb, *words, **keywords):
        return gossip(verb, "--dir", self.directory, *words, **keywords)

    def test_conflict_whose_base_is_pruned(self):
        self.check(self.call("put", "k", "base"), OK)
        context = json.loads(self.call("get", "--json", "k").out)["context"]
        for value in "one", "two":
            self.check(self.call("put", "--context", context, "k", value), OK)
        self.check(self.call("prune", "--older-than", "0s"), OK)
        self.check(self.call("resolve", "k", "--with", "cat", "--base"), NO, err="is pruned")
        result = self.call("get", "k")
        self.assertTrue(result.code != OK and b"one" in result.out and b"two" in result.out, result)

    def test_value_that_begins_another_is_a_conflict(self):
        context = json.loads(self.call("get", "--json", "k").out)["context"]
        for value in "one", "on":
            self.check(self.call("put", "--context", context, "k", value), OK)
        self.assertNotEqual(self.call("get", "k").code, OK)

    def test_restore_keeps_the_store_of_an_interrupted_switch(self):
        self.check(self.call("backup", self.path("copy")), OK)
        self.check(self.call("publish", "later"), OK)
        self.node.end()
        store = os.path.join(self.directory, "store.db")
        newer = self.tree(self.directory)["store.db"]
        os.rename(store, store + ".recovered")
        self.check(self.call("restore", self.path("copy")), OK)
        self.assertTrue(newer in self.tree(self.directory).values())

    def test_restore_warns_of_a_backup_from_before_the_first_write(self):
        self.check(self.call("backup", self.path("early")), OK)
        self.check(self.call("publish", "first"), OK)
        self.check(self.call("backup", self.path("late")), OK)
        self.node.end()
        for backup, warns in ("early", True), ("late", False):
            self.assertEqual(b"`gossip wait in-step`" in self.call("restore", self.path(backup)).out, warns)
            self.assertEqual(json.loads(self.call("restore", "--json", self.path(backup)).out).get("names_may_repeat", False), warns)

    def test_backup_of_another_member_is_not_restored(self):
        other = self.init("n2", cluster=os.path.join(self.directory, "cluster.key"))
        self.check(self.call("backup", self.path("copy")), OK)
        before = self.tree(other)
        self.check(gossip("restore", "--dir", other, self.path("copy")), CONFIGURATION, err="another node, called n1")
        self.assertEqual(self.tree(other), before)

    def test_only_a_whole_backup_is_restored(self):
        for text in "one", "two":
            self.check(self.call("publish", text), OK)
        copy = self.path("copy")
        self.check(self.call("backup", copy), OK)
        self.check(self.call("compact"), LOCKED)
        self.node.end()
        with contextlib.closing(sqlite3.connect(copy)) as database, database:
            database.execute("DELETE FROM events WHERE seq = 1")
        before = self.tree(self.directory)
        self.check(self.call("restore", copy), DAMAGED, err="use another backup")
        self.assertEqual(self.tree(self.directory), before)

        # A copy of a stopped node's store is marked as a backup, so that a new epoch begins.
        store = os.path.join(self.directory, "store.db")
        shutil.copy(store, self.path("stopped"))
        self.check(self.call("restore", self.path("stopped")), OK)
        with contextlib.closing(sqlite3.connect(store)) as database:
            self.assertEqual(database.execute("SELECT value FROM meta WHERE name = 'backup'").fetchall(), [(1,)])

    def test_backup_is_not_shown_on_a_terminal(self):
        ours, terminal = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, terminal)
        done = subprocess.run([GOSSIP, "backup", "--dir", self.directory, "-"], stdout=terminal,
                              stderr=subprocess.DEVNULL, env=environment(), timeout=PATIENCE, check=False)
        self.assertEqual(done.returncode, USAGE)

    def test_import_names_a_renewal(self):
        other = self.init("n2", cluster=os.path.join(self.directory, "cluster.key"))
        self.check(self.call("renew", "cluster"), OK)
        self.assertIn("import: taken", gossip("import", "--dir", other, "-", stdin=self.call("export").out).err)

    def test_renewed_key_needs_a_file(self):
        with open(os.path.join(self.directory, "cluster.key"), "rb") as file:
            self.check(self.call("renew", "cluster", "--cluster", "/dev/stdin", stdin=file.read()), USAGE)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
