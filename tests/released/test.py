#!/usr/bin/env python3
"""What releases have stored opens, whole, and what they printed is still understood.

usage: test.py GOSSIP FOLLOW [NAME]...    FOLLOW is follow.c with the library; NAMEs choose tests

Each folder beside this file is named after the commit of a release, and make-stores has written it
with that release's command.
"""

import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
FOLLOW = os.path.abspath(sys.argv.pop(2))
sys.path.insert(0, os.path.join(HERE, "../process"))

from fixture import NO, OK, PATIENCE, CommandFixture, gossip  # pylint: disable=wrong-import-position

RELEASES = sorted(name for name in os.listdir(HERE) if os.path.isdir(os.path.join(HERE, name, "n1")))


def read_lines(data):
    return [json.loads(line) for line in data.splitlines()]


class StoredFixture(CommandFixture):
    folder = None

    def setUp(self):
        super().setUp()
        self.place = self.path("stored")
        shutil.copytree(self.folder, self.place)
        for folder, _, names in os.walk(self.place): # git keeps no modes.
            os.chmod(folder, 0o700)
            for name in names:
                os.chmod(os.path.join(folder, name), 0o600)
        self.node = os.path.join(self.place, "n1")

    def stored(self, name):
        with open(os.path.join(self.place, name), "rb") as file:
            return file.read()

    def log(self, *arguments):
        result = gossip("log", "--dir", self.node, "--json", *arguments)
        self.check(result, OK)
        return read_lines(result.out)

    def check_events(self, new, old):
        """The same events in the same order, and each field of which the release knew."""
        self.assertEqual([event["hash"] for event in new], [event["hash"] for event in old])
        for event, before in zip(new, old):
            for field in set(before) - {"dot", "author", "clock"}: # Names may have got shorter.
                self.assertEqual(event[field], before[field], before)
            self.assertEqual(sorted(event["clock"].values()), sorted(before["clock"].values()))

    def restore_backup(self):
        for name in os.listdir(self.node):
            if name.startswith("store.db"):
                os.remove(os.path.join(self.node, name))
        shutil.copy(os.path.join(self.place, "backup.db"), os.path.join(self.node, "store.db"))

    def import_archive(self):
        other = self.init("n3", cluster=os.path.join(self.node, "cluster.key"))
        result = gossip("import", "--dir", other, "--json", os.path.join(self.place, "archive"))
        self.assertEqual(result.code, OK, result)
        self.assertRegex(result.err, r"\A(gossip: import: taken: .*\n)*\Z")
        if not json.loads(result.out).get("all_authors"):  # Nobody has signed that it is whole.
            self.assertEqual(gossip("bootstrap", "--dir", other).code, OK)
        self.node = other


class PrunedTest(StoredFixture):
    """A store with values, a floor, former members and a renewed key."""

    def check_whole(self):
        self.check(gossip("verify", "--dir", self.node), OK)
        result = gossip("log", "--dir", self.node, "--json", "--all")
        self.assertRegex(result.err, r"\Agossip: \d+ older events are pruned, and not shown\n\Z")
        self.check_events(read_lines(result.out), read_lines(self.stored("log.json")))
        old = read_lines(self.stored("values.json"))
        self.assertGreater(len(old), 100)
        keys = read_lines(gossip("keys", "--dir", self.node, "--json").out)
        self.assertEqual([each["key"] for each in keys], [each["key"] for each in old])
        for before in old:
            (read,) = read_lines(gossip("get", "--dir", self.node, "--json", before["key"]).out)
            self.assertEqual(read["context"], before["context"])
            self.assertEqual([value["data"] for value in read["values"]],
                             [value["data"] for value in before["values"]])
        members = read_lines(gossip("members", "--dir", self.node, "--json").out)
        self.assertLessEqual({(each["key"], each["state"]) for each in read_lines(self.stored("members.json"))},
                             {(each["key"], each["state"]) for each in members})

    def test_store(self):
        self.check_whole()
        node = self.start(self.node, "--alone-after", "1ms")
        self.assertEqual(json.loads(gossip("status", "--dir", self.node, "--json").out)["renewals"], 1)
        node.end()
        self.check_whole()

    def test_reading_does_not_migrate(self):
        """Byte 63 is the version of the tables. Closing a store copies its log there."""
        key = read_lines(self.stored("values.json"))[-1]["key"]
        version = self.stored("backup.db")[63]
        for words in (["clock"], ["log"], ["keys"], ["get", key], ["members"], ["verify"],
                      ["export"], ["backup", self.path("copy")]):
            self.assertEqual(gossip(*words, "--dir", self.node).code, OK, words)
            self.assertEqual(self.stored("n1/store.db")[63], version, words)
        self.start(self.node).end()
        self.assertEqual(self.stored("n1/store.db")[63], 6)

    def test_backup(self):
        self.restore_backup()
        self.check_whole()

    def test_archive(self):
        self.import_archive()
        self.check_whole()


class ReleasedTest(StoredFixture):
    def test_events(self):
        old = read_lines(self.stored("log.json"))
        self.assertGreater(len(old), 80)
        self.check(gossip("verify", "--dir", self.node), OK)
        self.check_events(self.log("--all"), old)
        contested = read_lines(self.stored("contested.json"))
        self.assertGreater(len(contested), 0)
        self.check_events(self.log("--contested"), contested)

    def test_names(self):
        """Applications keep what `publish` has printed."""
        hashes = {event["hash"]: event["dot"] for event in self.log("--all")}
        for event in read_lines(self.stored("log.json")):
            name = event["dot"]
            result = gossip("relation", "--dir", self.node, "--json", name, hashes[event["hash"]])
            self.check(result, OK)
            self.assertEqual(json.loads(result.out)["relation"], "equal", name)

    def test_goes_on(self):
        """The node runs on what was stored, and loses nothing; tokens and cursors still lead on."""
        old = read_lines(self.stored("log.json"))
        self.start(self.node, "--alone-after", "1ms")
        self.check(gossip("publish", "--dir", self.node, "by the new version"), OK)
        self.check(gossip("publish", "--dir", self.node, "--once", "order-17", "order 17"), OK)
        events = self.log("--all")
        self.check_events([event for event in events if event["hash"] in
                           {before["hash"] for before in old}], old)
        self.assertEqual([event.get("data") for event in events].count("by the new version"), 1)
        self.assertEqual([event.get("data") for event in events].count("order 17"), 1)
        token = self.stored("token").decode("ascii").split()[-1]
        self.check(gossip("wait", "--dir", self.node, "--timeout", "0", "clock", token), OK)
        # 40 events had been watched.
        cursor = os.path.join(self.place, "cursor")
        result = gossip("watch", "--dir", self.node, "--json", "--cursor", cursor, "--count", "1")
        self.check(result, OK)
        after = read_lines(gossip("watch", "--dir", self.node, "--json", "--count", "41").out)
        self.assertEqual(read_lines(result.out)[0]["hash"], after[40]["hash"])

    def test_backup(self):
        self.restore_backup()
        self.start(self.node, "--alone-after", "1ms")
        self.check(gossip("publish", "--dir", self.node, "after the restore"), OK)
        old = read_lines(self.stored("log.json"))[:-1] # The last was written after the backup.
        self.check_events(self.log("--all")[:len(old)], old)

    def test_backup_without_a_log(self):
        """VACUUM INTO writes a database with a rollback journal."""
        backup = os.path.join(self.place, "vacuumed.db")
        with contextlib.closing(sqlite3.connect(os.path.join(self.place, "backup.db"))) as database:
            database.execute("VACUUM INTO ?", [backup])
        self.assertEqual(gossip("restore", "--dir", self.node, backup).code, OK)
        old = read_lines(self.stored("log.json"))[:-1]
        self.check_events(self.log("--all")[:len(old)], old)

    def test_archive(self):
        self.import_archive()
        self.check_events(self.log("--all"), read_lines(self.stored("log.json"))[:-1])

    def test_observer(self):
        observer = os.path.join(self.place, "observer")
        result = subprocess.run([FOLLOW, os.path.join(observer, "node.key"),
                                 os.path.join(observer, "clock.json")],
                                capture_output=True, timeout=PATIENCE, check=False)
        self.assertEqual((result.returncode, result.stderr), (0, b""))
        new, old = json.loads(result.stdout), json.loads(self.stored("followed.json"))
        self.assertEqual(sorted(new.values()), sorted(old.values()))

    def test_saved_run(self):
        """Each event that the run has published is in its report."""
        run = os.path.join(self.place, "lab")
        published = [line for line in read_lines(self.stored("lab/events.jsonl")) if line["what"] == "published"]
        self.check(gossip("lab", "report", run, self.path("report.html")), OK)
        dot = gossip("lab", "report", run, "-", "--dot")
        self.check(dot, OK)
        self.assertGreaterEqual(len(published), 4)
        for line in published:
            self.assertIn(line["event"], dot.out.decode())

    def test_recover(self):
        """There is nothing to mend."""
        self.check(gossip("recover", "--dir", self.node), NO, err="has no fault")


def load_tests(loader, _tests, _pattern):
    suite = unittest.TestSuite()
    for release in RELEASES:
        for kind, below in (ReleasedTest, "."), (PrunedTest, "pruned"):
            folder = os.path.join(HERE, release, below)
            if os.path.isdir(folder):
                suite.addTests(loader.loadTestsFromTestCase(
                    type(f"{kind.__name__}_{release}", (kind,), {"folder": folder})))
    return suite


if __name__ == "__main__":
    if not RELEASES:
        sys.exit("no folder of a release is beside " + __file__)
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
