#!/usr/bin/env python3
"""No answer sounds better than the facts.

usage: cli_answers.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import re
import sys
import unittest

from fixture import OK, wait_until
from members import MembersFixture


class AnswersTest(MembersFixture):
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


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
