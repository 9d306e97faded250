#!/usr/bin/env python3
"""`peers`, `members`, `top`, the page and the metrics say the same of each member.

usage: cli_agreement.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import re
import signal
import sys
import unittest

from fixture import OK, Connection, wait_until
from members import MembersFixture

OPTIONS = "--allow-faults", "--probe-period", "1s"


class Agreement(MembersFixture):
    def up(self, name, *options):
        return super().up(name, *OPTIONS, *options)

    def request(self, name, path, body=None):
        connection = Connection(self.path(name))
        connection.request("GET" if body is None else "POST", path, body)
        response = connection.getresponse()
        self.assertEqual(response.status, 200)
        return response.read().decode()

    def column(self, name, verb):
        heading, *rows = self.do(name, verb).splitlines()
        start = heading.index("STATE")
        return {row.split()[0]: row[start:].split()[0] for row in rows if row.split()[0] in set(self.running) - {name} and len(row) > start}

    def outputs(self, name):
        """For each output, the states of the other members, and what they lack."""
        states = {verb: self.column(name, verb) for verb in ("peers", "members")}
        lacks = {"peers": {peer["name"]: peer["lacks"] for peer in self.lines(name, "peers")}}
        for output, live in ("top", self.lines(name, "top")[0]), ("page", json.loads(self.request(name, "/v1/live"))):
            others = [member for member in live["members"] if not member["self"]]
            states[output] = {member["name"]: member["shown_as"] for member in others}
            lacks[output] = {member["name"]: member["lacks"] for member in others}
        metrics = self.request(name, "/metrics")
        lacks["metrics"] = dict.fromkeys(lacks["peers"]) | {member: int(count) for member, count in
                            re.findall(r'gossip_member_lacks_events\{member="(\w+)".*\} (\d+)', metrics)}
        return states, lacks, int(re.search(r'gossip_members\{state="unheard"\} (\d+)', metrics)[1])

    def expect(self, name, **members):
        """Each member is given as its state and what it lacks."""
        states, lacks = ({member: pair[part] for member, pair in members.items()} for part in (0, 1))
        wanted = (dict.fromkeys(("peers", "members", "top", "page"), states), dict.fromkeys(("peers", "top", "page", "metrics"), lacks),
                  list(states.values()).count("unheard"))
        try:
            wait_until(lambda: self.outputs(name) == wanted, "all outputs agree")
        except AssertionError:
            self.assertEqual(self.outputs(name), wanted)

    def test_through_a_partition_a_death_and_a_return(self):
        well = "alive", 0
        for name in "bcde":
            self.add(name)
        for name in "ade":
            self.do(name, "wait", "in-step", "--all")
        self.expect("a", b=well, c=well, d=well, e=well)

        for name in "de":
            self.request(name, "/v1/faults", "".join(f"both {self.running[other].address} cut\n" for other in "abc"))
        self.do("a", "publish", "x")
        for text in "yz":
            self.do("d", "publish", text)
        self.expect("a", b=well, c=well, d=("unheard", 1), e=("unheard", 1))
        self.expect("d", a=("unheard", 2), b=("unheard", 2), c=("unheard", 2), e=well)
        wait_until(lambda: "3 of 5 members do not answer, so this node may be the one that is cut off" in self.do("d", "status"),
                   "the minority doubts itself")
        self.assertNotIn("remove", self.do("d", "status"))
        wait_until(lambda: "if it is gone, run `gossip remove" in self.do("a", "status"), "the majority advises as ever")

        for name in "de":
            self.request(name, "/v1/faults", "")
        self.expect("a", b=well, c=well, d=well, e=well)
        self.running["e"].end(signal.SIGKILL)
        self.do("a", "publish", "after its death")
        self.expect("a", b=well, c=well, d=well, e=("unheard", 1))
        self.up("e")
        self.expect("a", b=well, c=well, d=well, e=well)

    def test_a_writer_has_its_own_events_and_their_causes(self):
        self.add("b")
        self.do("a", "wait", "in-step", "--all")
        self.request("a", "/v1/faults", "out * cut")  # So no exchange ends, and b confirms nothing.
        self.check(self.call("b", "publish", "x"), OK)
        self.all_have("a", ["x"])
        self.running["b"].end(signal.SIGKILL)
        self.expect("a", b=("unheard", 0))

    def test_after_a_restart_of_all(self):
        for name in "bc":
            self.add(name)
        self.do("b", "publish", "x", "--received-by", "2")
        self.do("a", "publish", "y", "--received-by", "2")
        for name in "bca":
            self.down(name)
        self.up("a")
        self.expect("a", b=("unheard", 1), c=("unheard", None))
        heading, *rows = self.do("a", "peers").splitlines()[:3]
        self.assertEqual([row.rindex(" ") + 1 for row in rows], [heading.index("VERSION")] * 2)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
