"""Nodes by name, for the tests of invitations and renewals."""

import json
import os

from fixture import OK, OWN_ADDRESS, TIMED_OUT, CommandFixture, gossip, wait_until


class MembersFixture(CommandFixture):
    """Begins with one running node, a, which has the cluster's key."""

    def setUp(self):
        super().setUp()
        self.running = {}
        self.init("a")
        self.key = self.path("a/cluster.key")
        self.up("a")

    def up(self, name, *options):
        """Starts a node, on its old address if it has run before."""
        old = self.running.get(name)
        self.running[name] = self.start(self.path(name), "--period", "50", *options,
                                        listen=old.address if old else OWN_ADDRESS)
        return self.running[name]

    def down(self, name):
        self.assertEqual(self.running[name].end()[0], OK)

    def call(self, name, verb, *words, stdin=b""):
        return gossip(verb, "--dir", self.path(name), *words, stdin=stdin)

    def do(self, *words, **keywords):
        result = self.call(*words, **keywords)
        self.assertEqual(result.code, OK, result)
        return result.out.decode().strip()

    def lines(self, *words):
        return [json.loads(line) for line in self.do(*words, "--json").splitlines()]

    def join(self, name, line, *options):
        return self.call(name, "join", line, "--name", name, *options)

    def add(self, name, *terms, inviter="a"):
        """Invites a node, and starts it."""
        self.check(self.join(name, self.do(inviter, "invite", *terms)), OK)
        self.up(name).wait_line("event=peer-alive")

    def refuse(self, name, line, code, err, *options):
        """The line admits nobody, and leaves no node."""
        before = self.lines("a", "members")
        self.check(self.join(name, line, *options), code, out=b"", err=err)
        self.assertEqual(self.lines("a", "members"), before)
        if code == TIMED_OUT:
            os.remove(self.path(name + "/node.key.next"))
            os.rmdir(self.path(name))
        self.assertFalse(os.path.exists(self.path(name)))

    def texts(self, name):
        return sorted(event["data"] for event in self.lines(name, "log"))

    def all_have(self, names, texts):
        for name in names:
            wait_until(lambda name=name: self.texts(name) == sorted(texts),
                       "%s has %r" % (name, texts))
