#!/usr/bin/env python3
"""No answer sounds better than the facts.

usage: cli_answers.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import re
import sys
import unittest
from pathlib import Path

from fixture import CONFIGURATION, OK, TIMED_OUT, wait_until
from members import MembersFixture
from set_back import set_back

MISSED = 6


class AnswersTest(MembersFixture):
    def test_a_wait_for_all_leaves_out_nobody(self):
        self.add("b")
        self.add("c")
        wait_until(lambda: self.lines("a", "wait", "in-step") == [{"in_step": 2}], "both answer")
        self.assertEqual(self.lines("a", "wait", "in-step", "--all"), [{"in_step": 2}])
        self.down("c")
        self.assertEqual(self.call("a", "wait", "in-step").code, OK)
        result = self.call("a", "wait", "in-step", "--all", "--timeout", "500ms")
        self.assertEqual(result.code, TIMED_OUT)
        self.assertIn("do not answer this node: c", result.err)
        self.assertIn("--all goes with in-step", self.call("a", "wait", "caught-up", "--all").err)

    def test_waits_name_the_members_that_they_leave_out(self):
        self.add("b")
        self.add("c")
        wait_until(lambda: self.lines("a", "wait", "in-step") == [{"in_step": 2}], "both answer")
        self.down("c")
        result = self.call("a", "wait", "in-step")
        self.assertEqual((result.code, result.out), (OK, b"in step with 1 node\n"))
        self.assertRegex(result.err, "leaves out .*: c\n")
        # The time is over before c has had all of its time to answer.
        wait_until(lambda: self.call("a", "wait", "caught-up", "--json", "--timeout", "300ms").out ==
                   b'{"caught_up":1,"without":["c"]}\n', "a success")

    def test_the_figures_of_the_disk_add_up(self):
        self.do("a", "publish", "x" * 60000)
        line = re.search(r"(?m)^disk .*", self.do("a", "status"))[0]
        whole, *parts = (float(number) * {"k": 1e3, "M": 1e6, "": 1}[unit]
                         for number, unit in re.findall(r"([\d.]+) ([kM]?)B", line))
        self.assertAlmostEqual(whole, sum(parts), delta=1e5 if whole >= 1e6 else 3e3, msg=line)

    def test_a_list_of_prefixes_is_warned_of(self):
        for writes, is_list in ("a/,b/", True), ("a/", False):
            result = self.call("a", "invite", "--writes", writes)
            self.assertEqual((result.code, "one prefix" in result.err), (OK, is_list), result)

    def test_a_load_and_the_next_write_name_the_budget(self):
        self.add("b")
        for name in "ab":
            self.down(name)
            self.up(name, "--budget", "events=10")
        self.wait_writing(self.path("a"))
        for count in 1, 500:
            rows = b"key,value\n" + b"".join(b"k%d,v\n" % i for i in range(count))
            result = self.call("a", "load", "-", stdin=rows)
            self.assertEqual((result.code, "budget" in result.err), (OK, count > 1), result)
        self.down("b")
        self.check(self.call("a", "put", "k", "v", "--received-by", "1", "--timeout", "1ms"), TIMED_OUT, err="budget")

    def test_recover_knows_a_directory_of_writers(self):
        os.mkdir(self.path("shared"))
        self.down("a")
        self.up("a", "--writers", self.path("shared"))
        before = os.listdir(self.path("shared"))
        self.check(self.call("shared", "recover"), CONFIGURATION, err=self.call("shared", "compact").err)
        self.assertEqual(os.listdir(self.path("shared")), before)

    def test_errors_escape_the_paths_of_a_configuration(self):
        self.down("a")
        for setting in "readers", "writers":
            Path(self.path("conf")).write_text(f"listen = 127.0.0.1:0\n{setting} = {self.root}/\x1b[2J\n", "utf-8")
            result = self.call("a", "node", "--config", self.path("conf"))
            self.assertIn("/\\x1b[2J", result.err)
            self.assertNotIn("\x1b", result.err)

    def test_a_watch_names_a_put_that_a_fork_has_cut_off(self):
        self.add("b")
        self.do("b", "put", "open", "yes", "--received-by", "1")
        self.down("b")
        files = self.tree(self.path("b"))
        self.up("b")
        self.do("b", "put", "order/1", "tea", "--received-by", "1")
        self.do("a", "delete", "order/1")
        has_read = self.lines("a", "watch", "--count", "3")[-1]["cursor"]
        self.do("a", "publish", "--lines", stdin=b"more than a watch looks ahead\n" * 300)
        self.down("a")
        self.down("b")
        set_back(self.path("b"), files)
        self.up("b", "--alone-after", "1ms")
        self.do("b", "put", "order/2", "milk")
        self.up("a")
        wait_until(lambda: self.do("a", "log", "--all", "--json").count('"supersedes"') == 2, "both copies")
        self.do("a", "put", "order/3", "last")
        for words, code in ((["--count", "304"], OK), (["--count", "3", "--key", "order/"], OK), (["--strict"], MISSED),
                            (["--strict", "--key", "none/"], MISSED)):
            result = self.call("a", "watch", *words)
            self.assertEqual((result.code, result.err.count("a fork has cut off a put")), (code, 1), (words, result))
        result = self.call("a", "watch", "--strict", "--after", has_read, "--count", "302", "--json")
        self.check(result, OK)
        self.assertEqual(json.loads(result.out.splitlines()[-1])["data"], "last")

    def test_a_watch_of_keys_names_a_put_at_the_end_of_a_long_fork(self):
        self.add("b")
        self.do("b", "put", "open", "yes", "--received-by", "1")
        self.down("b")
        files = self.tree(self.path("b"))
        self.up("b")
        self.do("b", "publish", "--lines", stdin=b"more than a watch looks ahead\n" * 300)
        self.do("b", "put", "order/1", "tea", "--received-by", "1")
        self.do("a", "delete", "order/1")
        self.down("a")
        self.down("b")
        set_back(self.path("b"), files)
        self.up("b", "--alone-after", "1ms")
        self.do("b", "publish", "the other branch")
        self.up("a")
        wait_until(lambda: self.do("a", "log", "--all", "--json").count('"supersedes"') == 302, "all copies")
        self.do("a", "put", "order/3", "last")
        result = self.call("a", "watch", "--key", "order/3", "--count", "1")
        self.assertEqual((result.code, result.err.count("a fork has cut off a put")), (OK, 1), result)

    def test_a_new_node_of_the_same_name_does_not_hide_an_eviction(self):
        for name, how in ("b", ["--after", "b:1"]), ("c", []):
            self.add(name)
            for text in "own", "of a thief":
                self.do(name, "publish", text, "--received-by", "1")
            self.down(name)
            self.do("a", "evict", name, *how, "--yes")
            self.do("new-" + name, "join", self.do("a", "invite"), "--name", name)
        self.assertRegex(self.do("a", "members"), r"(?m)^b\b.* evicted ")
        self.assertRegex(self.do("a", "peers", "--former"), r"(?m)^c\b.* replaced .*evicted")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
