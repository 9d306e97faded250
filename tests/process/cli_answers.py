#!/usr/bin/env python3
"""No answer sounds better than the facts.

usage: cli_answers.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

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


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
