#!/usr/bin/env python3
"""Recovery: what becomes of doubles, of recoveries that were cut off, and of events whose causes are
gone. What it does to damaged files as such: cli_files.py.

usage: cli_recover.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import unittest

from fixture import (CONFIGURATION, DAMAGED, GOSSIP, LOCKED, NO, OK, PATIENCE, CommandFixture, environment,
                     gossip, wait_until)


class RecoverTest(CommandFixture):
    def doubles(self):
        """A node that runs, and a copy that has met it and stopped."""
        original = self.written()
        copy = self.path("copy")
        shutil.copytree(original, copy)
        node = self.start(original)
        self.assertEqual(self.run_node(copy, "--join", node.address).returncode, CONFIGURATION)
        return original, copy, node

    def run_node(self, directory, *arguments):
        """Runs a node that ends by itself."""
        return subprocess.run([GOSSIP, "node", "--dir", directory, "--listen", "127.0.0.1:0",
                               *arguments], capture_output=True, timeout=PATIENCE,
                              env=environment())

    def refuse_start(self, directory, double):
        """It stops again while its double runs, and tells where that is."""
        done = self.run_node(directory, "--join", double.address)
        self.assertEqual(done.returncode, CONFIGURATION, done)
        self.assertIn(b" event=cloned address=" + double.address.encode(), done.stderr)
        self.assertIn(b"recover --new-key", done.stderr.splitlines()[-2])

    # ---- Doubles. ----

    def test_mark_of_a_double(self):
        """A store that is built anew does not forget that its node has a double."""
        original, copy, node = self.doubles()
        result = gossip("recover", "--dir", copy, "--force")
        self.check(result, OK)
        self.assertIn(b"while that one runs", result.out)
        self.assertIn(b"--new-key", result.out)
        self.refuse_start(copy, node)
        self.assertIs(json.loads(gossip("recover", "--dir", copy, "--force", "--json").out)["cloned"], True)
        self.refuse_start(copy, node)
        self.assertIsNone(node.process.poll())
        # With a key of its own it starts beside the other.
        cluster = os.path.join(original, "cluster.key")
        told = gossip("recover", "--dir", copy, "--new-key", "--name", "n7", "--cluster", cluster,
                      "--json")
        self.check(told, OK)
        self.assertIs(json.loads(told.out)["cloned"], False)
        self.start(copy)
        self.check(gossip("publish", "--dir", copy, "x"), OK, out=b"n7:1\n")

    def test_mark_of_the_original(self):
        """Whichever it is starts again when the other has ended, and keeps its key."""
        _, copy, node = self.doubles()
        node.end()
        told = self.path("told")
        shutil.copytree(copy, told)
        self.check(gossip("recover", "--dir", told, "--keep-key"), OK)
        for directory in copy, told:
            node = self.start(directory, "--alone-after", "1s")
            self.publish_anew(directory, "x", r"n1#[0-9a-f]{4}:2")
            self.assertNotIn(b"another process", gossip("verify", "--dir", directory).out)
            node.end()

    def test_verify_tells_of_a_double(self):
        """It is no fault of what is stored, but the node does not start."""
        original, copy, node = self.doubles()
        result = gossip("verify", "--dir", copy)
        self.check(result, OK)
        notes = [line for line in result.out.splitlines()
                 if line.startswith(b"note: ") and b"another process" in line]
        self.assertEqual(len(notes), 1, result)
        self.assertIn(b"--new-key", notes[0])
        self.check(gossip("recover", "--dir", copy, "--force"), OK)
        self.assertIn(notes[0], gossip("verify", "--dir", copy).out)
        self.assertIn("--new-key",
                      json.loads(gossip("verify", "--dir", copy, "--json").out.splitlines()[0])["note"])
        node.end()
        self.check(gossip("recover", "--dir", copy, "--keep-key"), OK)
        self.assertNotIn(notes[0], gossip("verify", "--dir", copy).out)
        self.assertNotIn(b"note: ", gossip("verify", "--dir", original).out)

    def test_keep_key_of_a_sound_node(self):
        """Who has no double is not put into a new epoch."""
        directory = self.written()
        before = self.tree(directory)
        for _ in range(2):
            self.check(gossip("recover", "--dir", directory, "--keep-key"), NO, out=b"",
                       err=["has not stopped because of a double", "nothing was changed"])
        self.assertEqual(self.tree(directory), before)
        self.start(directory)
        self.check(gossip("publish", "--dir", directory, "x"), OK, out=b"n1:4\n")

    def test_store_of_a_newer_version(self):
        """It would be written in the old form, and what only the newer version knows be lost."""
        directory = self.written()
        store = os.path.join(directory, "store.db")
        cluster = os.path.join(directory, "cluster.key")
        with contextlib.closing(sqlite3.connect(store)) as database:
            database.execute("PRAGMA user_version = 99")
        self.check(gossip("recover", "--dir", directory), OK)  # A flipped bit would do the same.
        with contextlib.closing(sqlite3.connect(store)) as database:
            database.executescript("CREATE TABLE later (x); PRAGMA user_version = 99")
        before = self.tree(directory)
        for arguments in ([], ["--force"], ["--empty"], ["--keep-key"],
                          ["--new-key", "--name", "n7", "--cluster", cluster]):
            self.check(gossip("recover", "--dir", directory, *arguments), CONFIGURATION, out=b"",
                       err=["newer version", "use that version"])
            self.assertEqual(self.tree(directory), before)

    def test_store_that_is_read(self):
        """Another program has the database open, and would take the new log away with the old."""
        directory = self.written()
        before = self.tree(directory)
        with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as reader:
            reader.execute("SELECT count(*) FROM log").fetchone()
            self.check(gossip("recover", "--dir", directory, "--force"), LOCKED, out=b"",
                       err=["another process has the database open"])
        self.assertEqual(self.tree(directory), before)
        self.check(gossip("recover", "--dir", directory, "--force"), OK)

    def test_store_that_does_not_open(self):
        """A flipped bit in the file's header or in the text of a table is a fault, and costs no
        event."""
        sound = self.written()
        for place in b"SQLite format 3", b"CREATE TABLE events", b"CREATE VIEW log":
            directory = self.path(place.decode()[-3:])
            shutil.copytree(sound, directory)
            store = os.path.join(directory, "store.db")
            with open(store, "r+b") as file:
                content = file.read()
                file.seek(content.index(place) + 7)
                file.write(bytes([content[content.index(place) + 7] ^ 1]))
            self.assertNotEqual(gossip("verify", "--dir", directory).code, OK)
            result = gossip("recover", "--dir", directory)
            self.check(result, OK)
            self.assertIn(b"3 of 3 events", result.out)
            self.check(gossip("verify", "--dir", directory), OK)

    def test_sound_node(self):
        """Nothing is wrong, so no epoch is opened for nothing, unless that is what is asked for."""
        directory = self.written()
        before = self.tree(directory)
        for arguments in [], ["--json"], ["--empty"]:
            self.check(gossip("recover", "--dir", directory, *arguments), NO, out=b"",
                       err=["has no fault", "nothing was changed", "start the node",
                            "`gossip recover --dir %s --force`" % directory])
            self.assertEqual(self.tree(directory), before)
        result = gossip("recover", "--dir", directory, "--force")
        self.check(result, OK)
        self.assertIn(b"3 of 3 events", result.out)
        # Also with what a killed node leaves: a log that is to be replayed.
        node = self.start(directory, "--alone-after", "1ms")
        self.publish_anew(directory, "x", r"n1#[0-9a-f]{4}:2")
        node.end(signal.SIGKILL)
        before = self.tree(directory)
        self.assertIn("store.db-wal", before)
        self.check(gossip("recover", "--dir", directory), NO, out=b"", err="has no fault")
        self.assertEqual(self.tree(directory), before)

    def test_sound_double(self):
        """A new store would help neither the copy nor the original."""
        _, copy, _ = self.doubles()
        before = self.tree(copy)
        self.check(gossip("recover", "--dir", copy), NO, out=b"",
                   err=["has no fault", "nothing was changed", "--new-key", "end the copy"])
        self.assertEqual(self.tree(copy), before)

    def test_store_of_another_cluster(self):
        """None of its events can be verified, but nothing says that it is damaged."""
        directory, other = self.written(), self.init("n9")
        shutil.copy(os.path.join(directory, "node.key"), self.path("old.key"))
        shutil.copy(os.path.join(other, "node.key"), os.path.join(directory, "node.key"))
        before = self.tree(directory)
        self.check(gossip("recover", "--dir", directory), CONFIGURATION, out=b"",
                   err=["the store of another key", "another cluster", "nothing was changed"])
        self.assertEqual(self.tree(directory), before)
        shutil.copy(self.path("old.key"), os.path.join(directory, "node.key"))
        before = self.tree(directory)
        self.check(gossip("recover", "--dir", directory, "--new-key", "--name", "n7", "--cluster",
                          os.path.join(other, "cluster.key")), DAMAGED, out=b"",
                   err=["none of the 3 events", "--cluster", "nothing was changed"])
        self.assertEqual(self.tree(directory), before)

    # ---- Cut off. ----

    def cut_off(self, *arguments, with_key=False):
        """A node whose recovery was cut off before the new store was put in its place; with_key,
        after the new key was. Returns the directory, and one where it was not cut off."""
        self.count = getattr(self, "count", 0) + 1
        directory = self.path("cut%d" % self.count)
        done = self.path("done%d" % self.count)
        shutil.copytree(self.sound, directory)
        shutil.copytree(self.sound, done)
        self.check(gossip("recover", "--dir", done, *(arguments or ["--force"])), OK)

        def put(source, name):
            shutil.copy(os.path.join(source, name.split(".recovered")[0]),
                        os.path.join(directory, name))

        def put_aside(name):
            os.rename(os.path.join(directory, name),
                      os.path.join(directory, name + ".20260102T030405Z"))

        put_aside("store.db")
        put(done, "store.db.recovered")
        if with_key:
            put_aside("node.key")
            put(done, "node.key")
        elif "--new-key" in arguments:
            put(done, "node.key.recovered")
        return directory, done

    def new_key(self, name):
        return ["--new-key", "--name", name, "--cluster", os.path.join(self.sound, "cluster.key")]

    def check_node(self, directory, dot):
        """It is whole, and a node of its own, or what it was, in a new epoch."""
        self.check(gossip("verify", "--dir", directory), OK)
        self.assertEqual(self.payloads(directory), ["text 1", "text 2", "text 3"])
        self.assertEqual([name for name in self.tree(directory) if "recover" in name], [])
        node = self.start(directory, "--alone-after", "1ms")
        self.publish_anew(directory, "x", dot)
        node.end()

    def test_cut_off_and_asked_for_the_same(self):
        self.sound = self.written()
        for with_key in False, True:
            directory, done = self.cut_off(*self.new_key("n7"), with_key=with_key)
            result = gossip("recover", "--dir", directory, *self.new_key("n7"))
            self.check(result, OK)
            self.assertIn(b"interrupted", result.out)
            self.assertIn(b"a node of its own now", result.out)
            self.assertEqual(self.tree(directory)["node.key"], self.tree(done)["node.key"])
            self.check_node(directory, "n7:1")
        directory, _ = self.cut_off()
        result = gossip("recover", "--dir", directory, "--json")
        self.check(result, OK)
        self.assertEqual(json.loads(result.out), {
            "recovered": directory, "found": 0, "events": 0, "unreadable": 0, "kept": None,
            "cloned": False, "waiting": 0, "archive": None})
        self.check_node(directory, r"n1#[0-9a-f]{4,}:\d+")

    def test_cut_off_and_asked_for_a_new_key(self):
        """What was cut off is ended, and then the key is made that was asked for."""
        self.sound = self.written()
        for before in [], self.new_key("n6"):
            directory, _ = self.cut_off(*before)
            result = gossip("recover", "--dir", directory, *self.new_key("n7"))
            self.check(result, OK)
            self.assertIn(b"interrupted", result.out)
            self.assertIn(b"3 of 3 events", result.out)
            self.assertIn(b"a node of its own now", result.out)
            self.assertNotIn(b"At its next start", result.out)
            self.check_node(directory, "n7:1")

    def test_cut_off_and_asked_for_nothing(self):
        """What is said is what the one that was cut off has done."""
        self.sound = self.written()
        for with_key in False, True:
            directory, _ = self.cut_off(*self.new_key("n7"), with_key=with_key)
            result = gossip("recover", "--dir", directory)
            self.check(result, OK)
            self.assertIn(b"interrupted", result.out)
            self.assertIn(b"a node of its own now", result.out)
            self.assertNotIn(b"At its next start", result.out)
            self.check_node(directory, "n7:1")

    def test_cut_off_and_keep_key(self):
        """The original is told to be one when its store is there; a copy is none."""
        _, self.sound, node = self.doubles()
        directory, _ = self.cut_off()
        result = gossip("recover", "--dir", directory)
        self.check(result, OK)
        self.assertIn(b"while that one runs", result.out)
        self.refuse_start(directory, node)
        node.end()
        directory, _ = self.cut_off()
        result = gossip("recover", "--dir", directory, "--keep-key")
        self.check(result, OK)
        self.assertIn(b"interrupted", result.out)
        self.assertIn(b"keeps its key", result.out)
        self.check_node(directory, r"n1#[0-9a-f]{4,}:\d+")
        for with_key in False, True:
            directory, _ = self.cut_off(*self.new_key("n7"), with_key=with_key)
            before = self.tree(directory)
            self.check(gossip("recover", "--dir", directory, "--keep-key"), CONFIGURATION, out=b"",
                       err=["--new-key", "interrupted", "gossip recover --dir " + directory])
            self.assertEqual(self.tree(directory), before)

    def test_keep_key_without_a_store(self):
        directory = self.written()
        os.rename(os.path.join(directory, "store.db"), self.path("gone"))
        self.check(gossip("recover", "--dir", directory, "--keep-key"), CONFIGURATION,
                   err=["no store.db", "backup", "`gossip recover --dir %s`" % directory])

    # ---- Events whose causes are gone. ----

    def effects(self, lines, others=()):
        """x1, which has lost x2:1 and holds what it has written since and nobody else does; x2, which
        has x2:1. Both are stopped."""
        second = self.init("x2")
        cluster = os.path.join(second, "cluster.key")
        first = self.init("x1", cluster=cluster)
        two = self.start(second)
        self.check(gossip("publish", "--dir", second, "a cause"), OK, out=b"x2:1\n")
        one = self.start(first, "--join", two.address)
        self.wait_writing(first)
        clock = {"x2": 1}
        for name in others:
            directory = self.init(name, cluster=cluster)
            node = self.start(directory)
            self.check(gossip("publish", "--dir", directory, "of " + name), OK)
            node.end() # What it has written has seen nothing of the others.
            self.start(directory, "--join", one.address)
            clock[name] = 1
        wait_until(lambda: json.loads(gossip("clock", "--dir", first, "--json").out)["clock"] == clock,
                   "x1 has them")
        for node in self.nodes:
            if node is not one:
                node.end()
        self.check(gossip("publish", "--dir", first, "--lines", stdin=lines.encode("ascii")), OK)
        one.end()
        with contextlib.closing(sqlite3.connect(os.path.join(first, "store.db"))) as store:
            changed = store.execute("UPDATE events SET body = CAST(replace(body, 'a cause', 'A cause')"
                                    " AS BLOB) WHERE instr(body, CAST('a cause' AS BLOB)) > 0")
            self.assertEqual(changed.rowcount, 1)
            store.commit()
        self.check(gossip("verify", "--dir", first), DAMAGED)
        return first, second

    def meet(self, first, second):
        """x1 meets x2, and gets x2:1 of it."""
        two = self.start(second)
        one = self.start(first, "--join", two.address)
        wait_until(lambda: b"a cause" in gossip("log", "--dir", first).out, "x1 has x2:1")
        return one, two

    def bring_back(self, first, second, archive, count):
        one, two = self.meet(first, second)
        one.end()
        result = gossip("import", "--dir", first, archive, "--json")
        self.check(result, OK)
        told = json.loads(result.out)
        self.assertEqual((told["new"], told["waiting"], told["refused"]), (count, 0, 0))
        self.check(gossip("verify", "--dir", first), OK)
        self.start(first, "--join", two.address)
        self.publish_anew(first, "in a new epoch", r"x1#[0-9a-f]{4}:\d+")
        wait_until(lambda: b"in a new epoch" in gossip("log", "--dir", second).out,
                   "x2 has the new one")
        for directory in first, second:
            lines = [json.loads(line)
                     for line in gossip("log", "--dir", directory, "--json").out.splitlines()]
            self.assertEqual(len({line["dot"] for line in lines}), len(lines))
            texts = [line["data"] for line in lines]
            for i in range(1, count + 1):
                self.assertEqual(texts.count("effect %d" % i), 1)
            self.assertEqual(texts[-1], "in a new epoch")
            self.check(gossip("proof", "list", "--dir", directory), OK, out=b"no forks are proven\n")

    def test_effects_of_a_damaged_event(self):
        """Nothing can be delivered, and yet not all is lost: what can be verified waits in a file."""
        first, second = self.effects("effect 1\neffect 2\n")
        result = gossip("recover", "--dir", first)
        self.check(result, OK)
        self.assertIn(b"0 of 3 events", result.out)
        self.assertIn(b"\n2 more are valid", result.out)
        (archive,) = [name for name in os.listdir(first) if name.endswith(".waiting")]
        archive = os.path.join(first, archive)
        self.assertIn(("`gossip import --dir %s %s`" % (first, archive)).encode(), result.out)
        self.assertEqual(os.stat(archive).st_mode & 0o777, 0o600)
        result = gossip("import", "--check", "--json", archive)
        self.check(result, OK)
        self.assertEqual(json.loads(result.out)["events"], 2)
        # Before the cause is there, they go on waiting.
        self.check(gossip("import", "--dir", first, archive), NO, err=["2 events", "wait"])
        self.bring_back(first, second, archive, 2)

    def test_effects_and_others(self):
        """What is kept, what waits and what cannot be verified are told apart; of long chains too."""
        lines = "".join("effect %d\n" % i for i in range(1, 301))
        first, second = self.effects(lines, others=["x3"])
        result = gossip("recover", "--dir", first, "--json")
        self.check(result, OK)
        told = json.loads(result.out)
        self.assertEqual((told["found"], told["events"], told["waiting"]), (302, 1, 300))
        self.assertTrue(os.path.exists(told["archive"]))
        self.assertEqual(self.payloads(first), ["of x3"])
        self.bring_back(first, second, told["archive"], 300)

    def test_effects_cut_off(self):
        """The archive has its part in a recovery that is cut off and ended later."""
        self.sound, second = self.effects("effect 1\neffect 2\n")
        directory, done = self.cut_off()
        (archive,) = [name for name in os.listdir(done) if name.endswith(".waiting")]
        shutil.copy(os.path.join(done, archive), os.path.join(directory, "store.db.recovered.waiting"))
        result = gossip("recover", "--dir", directory, "--json")
        self.check(result, OK)
        self.bring_back(directory, second, json.loads(result.out)["archive"], 2)

    # ---- Pruned stores. ----

    def test_pruned_store(self):
        """Values that only the floor has go through export, import, backup and recover."""
        first = self.init("n1")
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        early, late, backup = self.path("early"), self.path("late"), self.path("backup.db")
        odd = "b\x1b[2J"
        node = self.start(first)
        self.check(gossip("put", "--dir", first, "a", "old"), OK)
        self.check(gossip("export", "--dir", first, early), OK)
        for key in "a", odd:
            self.check(gossip("put", "--dir", first, key, "new"), OK)
        self.check(gossip("prune", "--dir", first, "--older-than", "0s"), OK)
        result = gossip("export", "--dir", first, late)
        self.assertEqual(result.code, OK, result)
        self.assertIn("3 older events are pruned; the archive carries the floor, with 2", result.err)
        self.check(gossip("backup", "--dir", first, backup), OK)
        node.end()
        self.assertIn(b"3 older events are pruned; 2 kept", gossip("verify", "--dir", first).out)
        self.check(gossip("recover", "--dir", first), NO, err="no fault")

        told = json.loads(gossip("import", "--check", late, "--json").out)
        self.assertEqual((told["events"], told["pruned"], told["values"]), (0, 3, 2))
        self.check(gossip("import", "--dir", second, early), OK)
        self.check(gossip("import", "--dir", second, late), NO, err=["lacks 1", "--drop-values"])
        self.assertEqual(gossip("get", "--dir", second, "a").out.strip(), b"old")
        self.assertIn(b"2 events skipped, 1 pruned here, 1 values dropped",
                      gossip("import", "--dir", second, late, "--drop-values").out)
        self.assertEqual(gossip("get", "--dir", second, "a").out.strip(), b"new")
        self.assertIn(b"nothing was pruned here", gossip("import", "--dir", second, late).out)

        with contextlib.closing(sqlite3.connect(os.path.join(first, "store.db"))) as store:
            store.execute("UPDATE entries SET value = x'00' WHERE space = 8 AND key > x'62'")
            store.commit()
        self.check(gossip("verify", "--dir", first), DAMAGED)
        result = gossip("recover", "--dir", first)
        self.check(result, OK)
        self.assertIn(b"1 of 2 values", result.out)
        self.assertIn(b"lost a value: b\\x1b[2J\n", result.out)
        self.check(gossip("verify", "--dir", first), OK)
        self.assertEqual(gossip("get", "--dir", first, odd).code, NO)
        node = self.start(first, "--join", self.start(second).address)
        wait_until(lambda: gossip("get", "--dir", first, odd).out.strip() == b"new", "n2 brings it")
        node.end()

        for name in os.listdir(first):
            if name.startswith("store.db"):
                os.remove(os.path.join(first, name))
        shutil.copy(backup, os.path.join(first, "store.db"))
        self.check(gossip("verify", "--dir", first), OK)
        self.assertEqual(gossip("get", "--dir", first, odd).out.strip(), b"new")
        told = json.loads(gossip("recover", "--dir", first, "--json", "--new-key", "--name", "n7",
                                 "--cluster", os.path.join(first, "cluster.key")).out)
        self.assertEqual((told["pruned"], told["values"], told["lost_values"]), (3, 2, 0))

    # ---- Whose store it is. ----

    def test_store_of_another_node(self):
        """It is not taken for one's own, by whatever is said of it; damage is told apart from it."""
        first = self.init("n1")
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        one = self.start(first)
        two = self.start(second, "--join", one.address)
        for i in range(1, 4):
            self.check(gossip("publish", "--dir", first, "text %d" % i), OK)
        wait_until(lambda: gossip("clock", "--dir", second).out == b"{n1:3}\n", "n2 has them")
        one.end()
        two.end()
        mixed = self.path("mixed")
        os.mkdir(mixed, 0o700)
        shutil.copy(os.path.join(first, "node.key"), mixed)
        shutil.copy(os.path.join(second, "store.db"), mixed)
        parts = ["another node", "or is damaged", "`gossip recover --dir %s`" % mixed]
        for verb in "verify", "log":
            self.check(gossip(verb, "--dir", mixed), CONFIGURATION, err=parts)
        self.assertIn("or is damaged", self.run_node(mixed).stderr.decode("ascii"))
        before = self.tree(mixed)
        for arguments in [], ["--empty"]:
            self.check(gossip("recover", "--dir", mixed, *arguments), CONFIGURATION, out=b"",
                       err=["the store of n2", "the key of n1", "nothing was changed", "right one"])
            self.assertEqual(self.tree(mixed), before)

    def test_store_that_names_nobody(self):
        """A bit of the key that the store names has flipped: nobody has that key, so it is damage."""
        directory = self.written()
        with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as store:
            (key,) = store.execute("SELECT value FROM meta WHERE name = 'key'").fetchone()
            store.execute("UPDATE meta SET value = ? WHERE name = 'key'",
                          (bytes([key[0] ^ 1]) + key[1:],))
            store.commit()
        result = gossip("verify", "--dir", directory)
        self.assertIn(result.code, (DAMAGED, CONFIGURATION))
        self.assertIn("damaged", result.err)
        self.assertIn("`gossip recover --dir %s`" % directory, result.err)
        result = gossip("recover", "--dir", directory)
        self.check(result, OK)
        self.assertIn(b"3 of 3 events", result.out)
        self.check(gossip("verify", "--dir", directory), OK)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *("RecoverTest." + name for name in sys.argv[2:])])
