#!/usr/bin/env python3
"""A disk that one can leave alone: the limit, a full volume, and room that comes back.

usage: cli_disk.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests

With GOSSIP_DISK_MINUTES=N, test_left_alone takes so long, on volumes of 64 MiB. Start it with
`unshare -rm` then.
"""

import contextlib
import fcntl
import json
import os
import pty
import random
import re
import select
import shutil
import signal
import sqlite3
import subprocess
import sys
import termios
import time
import types
import unittest

import strace_faults
from cli_retention import ALL, RetentionFixture
from clients import Clients, request
from fixture import GOSSIP, INPUT_OUTPUT, NO, OK, PATIENCE, USAGE, Connection, environment, in_namespaces, wait_until
from set_back import set_back

MIB = 1 << 20
PAGE = 4096
EVERY_CASE = os.environ.get("GOSSIP_CRASH_ALL") == "1"
LIMIT = ("--store-max", "4MiB")


with_mounts = in_namespaces("-m")


class DiskTest(RetentionFixture):
    def size(self, name):
        total = 0
        for entry in os.scandir(self.path(name)):
            with contextlib.suppress(FileNotFoundError):
                total += entry.stat().st_blocks * 512
        return total

    def send(self, name, requests):
        with contextlib.closing(Clients([self.path(name)], 32)) as clients:
            clients.run(iter(requests))
        return clients.statuses

    def follow(self, name, other):
        self.do(name, "wait", "clock", self.do(other, "clock", "--token").strip(), "--timeout", "5min")

    def write_all(self, name, count, size):
        """At the limit a write is refused if the member takes seconds to confirm older ones."""
        for _ in range(count // 20):
            lines = (b"x" * size + b"\n") * 20
            wait_until(lambda lines=lines: self.call(name, "publish", "--lines", stdin=lines).code == 0, "is written")
            self.assertLessEqual(self.size(name), 4 * MIB)

    def test_limit_overtakes_member_and_reader(self):
        a, _ = self.pair(*LIMIT, "--keep", "30d")
        self.up("c", *LIMIT, join=a)
        self.follow("c", "a")
        self.do("a", "wait", "received", "a:1", "--by", "2")
        self.do("c", "stop")
        reader = self.request("a", "/v1/watch")
        self.write_all("a", 100, 5000)
        status = self.one("a", "status")
        self.assertEqual((status["floor"]["events"], status["disk"]["limit"]), (0, 4 * MIB))
        (holder,) = (member for member in status["pruning"]["waits_for"] if member["name"] == "c")
        self.assertAlmostEqual(holder["bytes"], 500000, delta=50000)
        self.write_all("a", 1500, 5000)
        self.assertLess(a.lines.index(a.wait_line("event=limit-near")), a.lines.index(a.wait_line("event=limit-prunes")))
        self.assertEqual(self.one("a", "status")["disk"]["overtaken"], ["c"])
        self.assertIn("c lacks events that the limit has pruned", self.do("a", "status"))
        self.assertIn("gossip_members_overtaken 1", self.metrics("a"))
        self.assertIn(b'{"error":"pruned"', reader.read().splitlines()[-1])
        self.up("c", *LIMIT, join=a).wait_line("event=floor")
        self.follow("c", "a")
        self.assertEqual(self.do("c", "get", "key"), "value")

    def test_limit_keeps_the_only_copy(self):
        a, b = self.pair(*LIMIT)
        b.end()
        refused = self.call("a", "publish", "--lines", stdin=(b"x" * 5000 + b"\n") * 1000)
        self.assertEqual(refused.code, NO)
        self.assertIn("no other member has its oldest event", self.call("a", "put", "k", "v").err)
        a.wait_line("event=limit-reached")
        status = self.one("a", "status")
        self.assertTrue(status["read_only"])
        self.assertLessEqual(status["floor"]["events"], 1)
        self.assertLessEqual(self.size("a"), 4 * MIB)
        self.up("b", *LIMIT, join=a)
        wait_until(lambda: self.call("a", "put", "k", "v").code == 0, "writes again")

    def test_a_stray_file_costs_no_history(self):
        self.pair(*LIMIT)
        self.write_all("a", 100, 10)
        self.do("a", "put", "--received-by", "1", "k", "v")
        stray = os.path.join(self.path("a"), "copy")
        with open(self.path("copy"), "wb") as file:
            file.write(os.urandom(5_000_000))
        os.rename(file.name, stray)  # The node must not measure a part of it.
        status = self.status_with("move other files out")
        self.assertEqual(("other files take 5 MB" in status, "delete values" in status), (True, False), status)
        self.assertIn("move other files out", self.call("a", "put", "k", "w").err)
        os.remove(stray)
        self.wait_for_writes()
        self.assertEqual(self.one("a", "status")["floor"]["events"], 0)

    def test_advice_asks_for_no_member_that_runs(self):
        a, b = self.pair()
        a.end()
        b.end()
        for name in "a", "b":
            node = self.up(name)
            self.do(name, "publish", "--lines", stdin=(b"x" * 5000 + b"\n") * 1000)
            node.end()
        a = self.up("a", *LIMIT)
        self.assertIn("bring another member back, or raise the limit", self.status_with("no other member has"))
        self.up("b", *LIMIT, join=a)
        self.assertNotIn("bring another member back", self.status_with("all members run"))
        self.assertIn("raise the limit", self.call("a", "put", "k", "v").err)

    def test_limit_keeps_values(self):
        a, _ = self.pair(*LIMIT)
        taken = []

        def fill():
            while (result := self.call("a", "put", f"k{len(taken)}", "v" * 30000)).code == 0:
                taken.append(len(taken))
                self.assertLessEqual(self.size("a"), 4 * MIB)
            return "values fill it" in result.err

        wait_until(fill, "values fill the store")
        self.assertGreater(len(taken), 50)
        self.assertIn("a floor may not fit", self.do("a", "status"))
        self.assertLess(*(a.lines.index(line) for line in (a.wait_line("kind=store-max"), a.wait_line("event=limit-reached"))))
        self.assertEqual(len(self.do("a", "keys", "k").split()), len(taken) + 1)
        for number in taken[:40]:
            wait_until(lambda number=number: self.call("a", "delete", f"k{number}").code == 0, "deletes")
        wait_until(lambda: self.call("a", "put", "k", "v").code == 0, "writes again")

    def test_the_limit_that_a_warning_names_would_do(self):
        node = self.up("a", *LIMIT)
        rounds = (b"key,value\n" + b"".join(b"k%d,%0200d\n" % (key, i) for key in range(1500)) for i in range(99))
        self.do("a", "load", "-", stdin=next(rounds))
        node.wait_line("kind=store-max")
        wait_until(lambda: self.one("a", "status")["disk"]["values"] > 1500 * 690, "all values are counted")
        needed = int(re.search(r"a limit of (\d+)MiB would do", self.do("a", "status", "--exit-code"))[1])
        self.assertIn(f"gossip_store_limit_needed_bytes {needed * MIB}", self.metrics("a"))
        self.assertEqual(self.request("a", "/readyz").status, 200)
        node.end()
        self.up("a", "--store-max", f"{needed}MiB")
        while self.one("a", "status")["floor"]["events"] < 3000:
            self.do("a", "load", "-", stdin=next(rounds))
        self.assertNotIn("values take", self.do("a", "status"))

    def fall_behind_deleted_load(self):
        """The shop b is stopped. It is full of values that a has deleted, and has an event that a lacks."""
        a, b = self.pair()
        b.end()
        b = self.up("b", *LIMIT, join=a)
        self.do("a", "load", "--no-header", "-", stdin=b"".join(b"p/%d,%s\n" % (i, b"v" * 30000) for i in range(150)))
        for i in range(150):
            self.do("a", "delete", f"p/{i}")
        self.do("a", "put", "price", "new")
        wait_until(lambda: "present-values.md" in self.do("b", "status"), "the shop advises")
        self.assertIn("raise the limit and restart", self.do("b", "status"))
        wait_until(lambda: 'gossip_problem{problem="stuck"} 1' in self.metrics("a"), "the office tells")
        self.assertEqual([self.request("a", path).status for path in ("/healthz", "/readyz")], [200, 200])
        b.end()
        a.end()
        b = self.up("b")
        self.do("b", "put", "sale", "unsent")
        b.end()
        return self.up("a")

    def require_present_values(self, name):
        self.follow(name, "a")
        self.follow("a", name)
        for node in name, "a":
            self.assertEqual(self.do(node, "keys").split(), ["key", "price", "sale"])
        wait_until(lambda: self.call(name, "publish", "again").code == OK, "writes again")
        self.assertEqual(self.one("a", "status")["floor"]["events"], 0)

    def test_higher_limit_gets_past_deleted_load(self):
        a = self.fall_behind_deleted_load()
        for limit in "64MiB", "4MiB":
            b = self.up("b", "--store-max", limit, join=a)
            self.require_present_values("b")
            b.end()

    def test_file_of_values_gets_past_deleted_load(self):
        a = self.fall_behind_deleted_load()
        self.up("helper", "--absent-after", "5s", join=a)
        self.follow("helper", "a")
        wait_until(lambda: self.prune("helper", "--older-than", "0s")[1] == 0, "all is pruned")
        self.do("helper", "export", self.path("values"))
        self.do("helper", "leave")
        self.do("b", "import", "--drop-values", self.path("values"))
        self.init("new", cluster=self.path("a/cluster.key"))
        self.do("new", "import", self.path("values"))
        for name in "b", "new":
            self.up(name, *LIMIT, join=a)
            self.require_present_values(name)

    def test_status_shows_transfer_of_values(self):
        a = self.up("a", "--rate-max", "100kB/s")
        self.do("a", "load", "--no-header", "-", stdin=b"".join(b"p/%d,%s\n" % (i, b"v" * 30000) for i in range(300)))
        self.prune("a", "--keep", "1")
        self.up("b", join=a)
        wait_until(lambda: self.one("b", "status")["floor"].get("transfer_values", 0) > 0, "values arrive")
        self.assertRegex(self.do("b", "status"), r"\ntransfer +[0-9.]+ [kM]B so far, with [1-9][0-9]* values\n")

    def test_fork_waits_for_its_author(self):
        """b holds a large branch of a, which is off. Its room is free once a has written it again."""
        a, b = self.pair(*LIMIT)
        c = self.up("c", join=a)
        self.do("a", "wait", "received", "a:1", "--by", "2")
        c.end()
        a.end()
        files = self.tree(self.path("a"))
        a = self.up("a", *LIMIT, join=b)
        self.write("a", 70, 20000)
        self.do("a", "wait", "received", "a:71")
        a.end()
        b.end()
        set_back(self.path("a"), files)
        a = self.up("a", *LIMIT)
        self.do("a", "publish", "another branch")
        c = self.up("c", join=a)
        self.do("a", "wait", "received", "a:2")
        a.end()
        b = self.up("b", *LIMIT, join=c)
        wait_until(lambda: self.one("b", "status")["disk"]["forks"] > 70 * 20000, "the branch counts")
        self.assertRegex(self.do("b", "status"), "and the events of forks .*; start the node that has forked")
        self.up("a", *LIMIT, join=b)
        wait_until(lambda: len(self.lines("c", "log")) == 72, "all events are written again")
        self.write("a", 20, 20000)
        wait_until(lambda: self.one("b", "status")["disk"]["forks"] < 3 * 20000, "the branch is gone")
        self.assertNotIn("events of forks", self.do("b", "status"))
        self.assertEqual(self.do("b", "log", "--contested"), "")
        b.end()
        self.do("b", "verify")

    def test_limit_is_checked(self):
        self.refuse_node(self.init(), USAGE, "--store-max", "--store-max", "1MB")
        for share in "0%", "101%", "%", "1.5%":
            self.check(self.call("a", "node", "--store-max", share), USAGE)

    def test_first_start_tells_of_no_limit(self):
        for is_first in True, False:
            a = self.up("a")
            self.assertEqual("has no limit" in a.wait_line("event=ready"), is_first)
            a.end()

    def test_slowest_reader_is_named(self):
        self.up("a")
        reader = self.request("a", "/v1/watch")
        self.write("a", 400, 5000)
        self.assertIn(f"of process {os.getpid()}\n", self.do("a", "prune", *ALL))
        reader.close()

    def test_room_comes_back(self):
        self.up("a")
        keys = [f"/v1/value?key=k{i}" for i in range(300)]
        self.send("a", (request("PUT", key, b"secret" * 5000) for key in keys))
        self.send("a", (request("DELETE", key) for key in keys[1:]))
        self.do("a", "put", "k0", "kept")
        self.assertGreater(self.size("a"), 9000000)
        self.assertEqual(self.prune("a", *ALL)[1], 0)
        self.do("a", "backup", self.path("copy"))
        with open(self.path("copy"), "rb") as file:
            copy = file.read()
        self.assertLess(len(copy), 200000)
        self.assertNotIn(b"secret", copy)
        wait_until(lambda: self.size("a") < 3 * MIB, "the files shrink")
        self.do("a", "stop")
        self.assertLess(self.one("a", "compact")["after"], MIB)
        self.do("a", "verify")
        self.do("a", "restore", self.path("copy"))
        self.assertEqual(self.do("a", "keys"), "k0\n")

    def test_size_counts_pages(self):
        self.up("a")
        self.write("a", 2000, 2100)
        self.prune("a", "--keep", "4MB")
        self.assertAlmostEqual(self.one("a", "status")["disk"]["used"], 4000000, delta=400000)

    def test_progress_on_a_terminal(self):
        self.pair()[1].end()
        self.write("a", 1)
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        with subprocess.Popen([GOSSIP, "prune", "--dir", self.path("a"), *ALL, "--timeout", "1h"], stderr=theirs,
                              env=environment(TERM="xterm"), start_new_session=True,
                              preexec_fn=lambda: fcntl.ioctl(2, termios.TIOCSCTTY, 0)) as process:
            shown = os.read(ours, 100) if select.select([ours], [], [], PATIENCE)[0] else b""
            process.kill()
        os.close(theirs)
        self.assertRegex(shown, rb"^\rprune: [0-9.]+ s")

    def mount(self, name, size):
        os.mkdir(self.path(name + "-volume"))
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "volume", self.path(name + "-volume")], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.path(name + "-volume")], check=True)
        self.init(name, self.path(name + "-volume/node"), None if name == "a" else self.path("a/cluster.key"))
        os.symlink(name + "-volume/node", self.path(name))

    def load(self, prefix, keys, size, turn=0):
        return self.call("a", "load", "-", stdin=b"key,value\n" + b"".join(b"%s%d,%0*d\n" % (prefix, key, size, turn) for key in range(keys)))

    def status_with(self, words):
        wait_until(lambda: words in self.do("a", "status"), f"status says {words}")
        return self.do("a", "status")

    def restart(self, node, *options):
        node.end()
        return self.up("a", *options)

    def resize(self, size):
        subprocess.run(["mount", "-o", f"remount,size={size}", self.path("a-volume")], check=True)

    def wait_for_writes(self):
        wait_until(lambda: self.call("a", "put", "k", "v").code == OK, "writes again")

    @with_mounts
    def test_a_limit_is_advised_only_if_the_volume_holds_it(self):
        self.mount("a", 8 * MIB)
        node = self.up("a", *LIMIT)
        self.check(self.load(b"k", 40, 40000), OK)
        wait_until(lambda: self.one("a", "status")["disk"]["values"] > 40 * 40000, "all values are counted")
        said = self.status_with("the volume has no room for a limit that would do")
        self.resize(8 * MIB + int(float(re.search(r"enlarge the volume by ([\d.]+) MB", said)[1]) * 1e6))
        whole = int(re.search(r"a limit of (\d+)MiB would do", self.do("a", "status"))[1])
        self.resize(whole * MIB * 3 // 4)
        less = int(re.search(r"a limit of (\d+)MiB would do", self.do("a", "status"))[1])
        self.assertLessEqual(less, whole * 3 // 4)
        self.restart(node, "--store-max", f"{less}MiB")
        for turn in range(2 * less):
            self.check(self.load(b"k", 40, 40000, turn), OK)
        self.assertNotIn("warning", self.do("a", "status"))

    @with_mounts
    def test_a_reached_limit_is_no_full_disk(self):
        self.mount("a", 64 * MIB)
        node = self.up("a")
        self.check(self.load(b"k", 9000, 200), OK)
        self.restart(node, *LIMIT)
        self.assertIn("delete values, or raise the limit", self.status_with("values fill it"))
        for words in ["put", "k", "v"], ["delete", "absent"], ["prune", *ALL]:
            result = self.call("a", *words)
            self.assertEqual((result.code, "--store-max" in result.err, "disk is full" in result.err), (NO, True, False), result)
        self.resize(8 * MIB)
        self.assertIn("delete values, or enlarge the volume, then raise the limit", self.do("a", "status"))
        self.resize(64 * MIB)
        self.do("a", "delete", "--prefix", "k")
        self.wait_for_writes()
        wait_until(lambda: self.size("a") <= 4 * MIB, "the files are within the limit")

    def test_deleting_is_a_way_out_while_a_peer_writes(self):
        a, b = self.pair()
        self.check(self.load(b"k/", 600, 8000), OK)
        self.follow("b", "a")
        a.end()
        self.do("b", "put", "other", "value")
        self.up("a", *LIMIT, join=b)
        self.assertIn("delete values, or raise", self.status_with("values fill it"))
        self.do("a", "delete", "--prefix", "k/")
        self.wait_for_writes()
        self.follow("a", "b")

    @with_mounts
    def test_a_late_limit_names_the_room_that_it_needs(self):
        self.mount("a", 64 * MIB)
        node = self.up("a")
        self.check(self.load(b"setting", 2500, 2), OK)
        self.write("a", 400, 10000)
        node.end()
        with self.only_free("a-volume", 100000):
            self.up("a", *LIMIT)
            said = self.status_with("its volume lacks the room to prune it")
            self.resize(64 * MIB + int(float(re.search(r"free ([\d.]+) MB on the node's volume", said)[1]) * 1e6))
            self.wait_for_writes()
        self.assertEqual(len(self.do("a", "keys", "setting").split()), 2500)

    def fill(self, write, words="the disk is full"):
        """A full node tries again now and then, and has to index its keys before it can advise."""
        for turn in range(9999):
            if write(turn).code != OK and self.call("a", "keys").code == OK and words in (said := self.do("a", "status")):
                return said
        self.fail(f"status never says {words}")

    @with_mounts
    def test_the_prune_that_a_full_disk_advises_frees_room(self):
        self.mount("a", 12 * MIB)
        self.up("a", "--keep", "30d")
        said = self.fill(lambda turn: self.load(b"k", 20, 5000, turn), "gossip prune")
        self.do("a", "prune", "--keep", re.search(r"`gossip prune --keep (\d+)", said)[1])
        self.wait_for_writes()
        self.check(self.load(b"k", 200, 5000), OK)

    @with_mounts
    def test_no_pruning_is_advised_for_a_store_of_values(self):
        self.mount("a", 16 * MIB)
        self.up("a")
        said = self.fill(lambda turn: self.load(b"k%d/" % turn, 20, 5000))
        self.assertNotRegex(said, "gossip prune|--store-max 30%")

    @with_mounts
    def test_no_prune_is_advised_while_a_member_lacks_all(self):
        self.mount("a", 12 * MIB)
        _, b = self.pair()
        b.end()
        self.status_with("unheard")
        self.assertNotIn("gossip prune", self.fill(lambda turn: self.load(b"k", 20, 5000, turn)))

    @with_mounts
    def test_the_share_that_a_low_disk_advises_is_reached(self):
        self.mount("a", 20 * MIB)
        node = self.up("a")
        self.check(self.load(b"setting", 500, 2), OK)
        while "--store-max 30%" not in self.do("a", "status"):
            self.check(self.load(b"k", 20, 10000), OK)
        self.resize(40 * MIB)
        with self.only_free("a-volume", MIB):
            self.assertIn("free some space", self.do("a", "status"))
            self.resize(100 * MIB)
            with open(self.path("a-volume/more"), "wb") as file:
                os.posix_fallocate(file.fileno(), 0, 60 * MIB)
            self.assertNotIn("30%", self.status_with("the disk runs low"))
            os.unlink(file.name)
        self.resize(20 * MIB)
        self.restart(node, "--store-max", "30%")
        self.wait_for_writes()
        wait_until(lambda: self.size("a") <= 6 * MIB, "the files are within the limit")
        self.assertNotIn("warning", self.do("a", "status"))
        with self.only_free("a-volume", 100000):
            self.assertNotIn("30%", self.status_with("the disk runs low"))

    def test_an_old_store_that_cannot_shrink_says_so(self):
        node = self.up("a")
        self.write("a", 900, 10000)
        node.end()
        with contextlib.closing(sqlite3.connect(self.path("a/store.db"))) as store:
            store.executescript("PRAGMA auto_vacuum = NONE; VACUUM")
        limit = "--store-max", "10MiB"
        node = self.up("a", *limit)
        self.status_with("run `gossip compact")
        node.end()
        self.do("a", "compact")
        self.up("a", *limit)
        self.wait_for_writes()
        self.assertLessEqual(self.size("a"), 10 * MIB)
        self.assertNotIn("warning", self.do("a", "status"))

    @with_mounts
    def test_repairs_with_little_room(self):
        """Each either fails and changes nothing, or leaves a whole store."""
        self.mount("a", 16 * MIB)
        self.up("a")
        self.write("a", 60, 10000)
        self.do("a", "stop")
        self.do("a", "backup", self.path("copy"))
        before, clock = self.tree(self.path("a")), self.do("a", "clock")
        size = os.path.getsize(self.path("copy"))
        for verb in ["recover", "--force"], ["restore", self.path("copy")]:
            codes = set()
            for room in range(0, 4 * size, PAGE) if EVERY_CASE else [0, *range(size - 4 * PAGE, size + 24 * PAGE, PAGE), *range(size, 4 * size, size // 4)]:
                with self.subTest(verb=verb[0], room=room):
                    with self.only_free("a-volume", room):
                        result = self.call("a", *verb)
                    codes.add(result.code)
                    if result.code == OK:
                        self.do("a", "verify")
                        self.assertEqual(self.do("a", "clock"), clock)
                        with contextlib.closing(sqlite3.connect(self.path("a/store.db"))) as store:
                            self.assertEqual(store.execute("SELECT value FROM meta WHERE name = 'backup'").fetchall(), [(1,)])
                    else:
                        self.check(result, INPUT_OUTPUT)
                        self.assertEqual(self.tree(self.path("a")), before)
                for name in os.listdir(self.path("a")):
                    os.unlink(self.path("a/" + name))
                for name, content in before.items():
                    with open(os.open(self.path("a/" + name), os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                        file.write(content)
            self.assertEqual(codes, {OK, INPUT_OUTPUT})

    def check_sound(self, result, clock):
        """The verb has worked or said why not. The store, and a backup that has a name, are whole."""
        if result.code != OK:
            self.assertRegex(result.err, "^gossip: .+")
            self.assertGreater(result.code, 0)
        if not os.path.exists(self.path("a/store.db")):
            self.assertNotEqual(result.code, OK)
            self.do("a", "recover")  # It completes the switch.
        self.do("a", "verify")
        self.assertEqual(self.do("a", "clock"), clock)
        self.assertEqual(self.do("a", "get", "key"), "value")
        if os.path.exists(self.path("a/copy")):
            self.assertEqual(subprocess.run([GOSSIP, "verify", self.path("a/copy")], capture_output=True, check=False).returncode, OK)

    def prepare_repairs(self):
        """Makes a store with a floor, a value and events. Returns its clock."""
        self.up("a")
        self.do("a", "put", "key", "value")
        self.write("a", 30, 3000)
        self.prune("a", "--keep", "20")
        self.do("a", "stop")
        self.do("a", "backup", self.path("copy"))
        shutil.copytree(self.path("a"), self.path("before"))
        return self.do("a", "clock")

    def put_back(self):
        for name in os.listdir(self.path("a")):
            os.unlink(self.path("a/" + name))
        shutil.copytree(self.path("before"), self.path("a"), dirs_exist_ok=True)

    @with_mounts
    def test_copies_with_little_room(self):
        self.mount("a", 2 * MIB)
        clock = self.prepare_repairs()
        for verb in ["compact"], ["backup", self.path("a/copy")]:
            for room in range(0, MIB, PAGE if EVERY_CASE else 5 * PAGE):
                self.put_back()
                with self.only_free("a-volume", room):
                    result = self.call("a", *verb)
                self.check_sound(result, clock)
                if result.code == OK:
                    break
            self.assertEqual((result.code, room > 0), (OK, True))

    @with_mounts
    def test_renewal_with_little_room(self):
        """The old key is evicted only if the new one has room."""
        self.mount("a", 2 * MIB)
        self.up("a")
        self.do("a", "put", "key", "value")
        self.do("a", "stop")
        for room in range(0, MIB, PAGE):
            with self.only_free("a-volume", room):
                result = self.call("a", "renew", "node")
                if result.code == OK:
                    self.up("a")
                    break
            self.assertEqual(result.code, INPUT_OUTPUT, result)
            self.assertNotIn("evicted", self.do("a", "members"))
        wait_until(lambda: self.call("a", "put", "k", "v").code == OK, "writes with the new key")

    def test_repairs_with_a_failed_write(self):
        if reason := strace_faults.can_inject():
            self.skipTest(reason)
        clock = self.prepare_repairs()

        def run(verb, call, *more):
            self.put_back()
            done = subprocess.run(["strace", "-qq", "-o", self.path("trace"), "-e", "trace=" + call, *more, GOSSIP, *verb,
                                   "--dir", self.path("a")], capture_output=True, text=True, check=False,
                                  env=environment(ASAN_OPTIONS="detect_leaks=0"))
            self.check_sound(types.SimpleNamespace(code=done.returncode, err=done.stderr), clock)
            with open(self.path("trace"), encoding="utf-8") as trace:
                return len(trace.readlines())

        for number in range(2, 20, 3):  # Among them is the start of the node that fills the new store.
            run(["recover", "--force"], "pwrite64", "-P", self.path("a/store.db.recovering-wal"),
                "-e", f"inject=pwrite64:error=ENOSPC:when={number}")
        for verb in ["recover", "--force"], ["restore", self.path("copy")], ["compact"], ["backup", self.path("a/copy")]:
            for call in "pwrite64", "write", "fdatasync", "fsync", "ftruncate":
                count = run(verb, call)
                for number in range(count, 0, -1 if EVERY_CASE else -1 - count // 3):
                    with self.subTest(verb=verb[0], call=call, number=number):
                        run(verb, call, "-e", f"inject={call}:error={'EIO' if number % 3 == 0 else 'ENOSPC'}:when={number}")
        # The newest events of a killed node are only in its log.
        self.put_back()
        a = self.up("a", "--alone-after", "100ms")
        self.write("a", 5)
        clock = self.do("a", "clock")
        a.end(signal.SIGKILL)
        shutil.copytree(self.path("a"), self.path("before"), dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock"))
        for call, ending, error in ("pwrite64", "", "ENOSPC"), ("openat", "-wal", "ENFILE"), ("pread64", "-wal", "EIO"):
            with self.subTest(call=call):
                self.assertGreater(run(["recover", "--force"], call, "-P", self.path("a/store.db.salvage" + ending),
                                       "-e", f"inject={call}:error={error}"), 0)

    @with_mounts
    def test_log_gives_back_what_a_failed_write_took(self):
        """The node was killed while its reserve was in use. compact then fills the volume with the log."""
        self.mount("a", 4 * MIB)
        self.up("a")
        self.write("a", 100, 10000)
        self.do("a", "stop")
        a = self.up("a")
        self.write("a", 20, 10000)
        a.end(signal.SIGKILL)
        os.truncate(self.path("a/store.db.reserve"), 0)
        with self.only_free("a-volume", MIB):
            self.check(self.call("a", "compact"), INPUT_OUTPUT)
            self.up("a")
            self.do("a", "put", "key", "value")
        self.assertEqual(len(self.do("a", "log").splitlines()), 121)

    @with_mounts
    def test_volume_by_the_manual(self):
        self.mount("a", 20 * MIB)
        self.assertIn("less than 4MiB", self.call("a", "node", "--listen", "127.0.0.1:0", "--store-max", "10%").err)
        self.up("a", "--store-max", "30%")
        self.write("a", 1000, 5000)
        disk = self.one("a", "status")["disk"]
        self.assertAlmostEqual(disk["limit"], 6 * MIB, delta=MIB)
        self.do("a", "stop")
        self.do("a", "backup", self.path("copy"))
        for verb in ["compact"], ["restore", self.path("copy")], ["recover", "--force"]:
            self.do("a", *verb)
        for left in "salvage", "recovering":  # As after a repair that was killed.
            with open(self.path("a/store.db." + left), "wb") as file:
                file.write(bytes(MIB))
        self.up("a", "--store-max", "30%", "--alone-after", "100ms")
        self.assertGreater(self.one("a", "status")["disk"]["prunes_at"], disk["prunes_at"] * 0.9)  # The old files take nothing of the limit.

    @with_mounts
    def test_nightly_backups_leave_room(self):
        self.mount("a", 16 * MIB)
        self.up("a", *LIMIT)
        self.write("a", 100, 5000)
        folder = self.path("a-volume/backups")
        os.mkdir(folder)
        old = [f"2020010{day}T000000Z.db" for day in range(1, 7)]
        for name in old:
            with open(f"{folder}/{name}", "wb") as file:
                file.write(bytes(2 * MIB))

        def back_up():
            script = os.path.join(os.path.dirname(__file__), "../../deploy/systemd/backup")
            return subprocess.run(["sh", script, self.path("a"), folder, "7"], capture_output=True, check=False,
                                  env=environment(PATH=os.path.dirname(GOSSIP) + ":" + os.environ["PATH"])).returncode

        self.assertEqual(back_up(), OK)
        self.assertIn(old[-1], os.listdir(folder))
        self.assertGreater(shutil.disk_usage(folder).free, 4 * MIB)
        for name in set(old) & set(os.listdir(folder)):
            os.unlink(f"{folder}/{name}")
        with self.only_free("a-volume", 4 * MIB):
            self.assertEqual(back_up(), INPUT_OUTPUT)
        self.assertEqual(len(os.listdir(folder)), 1)
        # On a volume of their own, the room for one copy is too little for a pruned store.
        self.write("a", 100, 5000)
        self.prune("a", "--keep", "199")
        self.do("a", "stop")
        self.mount("b", 8 * MIB)
        folder = self.path("b-volume")
        for name in old[:2]:
            shutil.copy(self.path("a/store.db"), f"{folder}/{name}")
        with self.only_free("b-volume", os.path.getsize(self.path("a/store.db")) * 3 // 2):
            self.assertEqual(back_up(), OK)

    @contextlib.contextmanager
    def only_free(self, volume, room):
        with open(self.path(volume + "/other"), "wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(self.path(volume)).free - room)
        yield
        os.unlink(file.name)

    @with_mounts
    def test_full_volume(self):
        self.mount("a", 8 * MIB)
        a, b = self.pair()
        b.end()
        self.assertEqual(self.call("a", "publish", "--lines", stdin=(b"x" * 1000 + b"\n") * 10000).code, NO)
        a.wait_line("event=disk-full")
        a.end(signal.SIGKILL)
        self.up("a")
        self.do("a", "delete", "key")
        self.do("a", "remove", "b", "--cluster", self.path("a/cluster.key"))
        self.assertGreater(self.prune("a", "--keep", "10")[0], 1000)
        wait_until(lambda: self.call("a", "put", "k", "v").code == 0, "writes again")

    @with_mounts
    def test_full_volume_names_the_limit_as_a_way_out(self):
        self.mount("a", 6 * MIB)
        a, _ = self.pair("--keep", "10")
        self.up("c", join=a)
        self.do("a", "wait", "received", "a:1", "--by", "2")
        self.do("c", "stop")
        lines = (b"x" * 5000 + b"\n") * 200
        wait_until(lambda: "--store-max" in self.call("a", "publish", "--lines", stdin=lines).err, "names the step")
        a.end()
        self.up("a", "--store-max", "90%")
        wait_until(lambda: self.call("a", "publish", "--lines", stdin=lines).code == OK, "writes again")
        self.assertRegex(self.do("a", "top"), r"; disk .* of 5.2 MB")

    def test_left_alone(self):
        """128 clients write as fast as they can, c is down for half of the time, and nodes are killed."""
        seconds = 60 * float(os.environ.get("GOSSIP_DISK_MINUTES", 0))
        limit, keys = (64 * MIB, 20000) if seconds else (4 * MIB, 200)
        lots = random.Random(int(os.environ.get("GOSSIP_TEST_SEED", 1)))
        nodes = {}

        def start(name):
            if seconds and name not in nodes:
                self.mount(name, limit)
            nodes[name] = self.up(name, "--store-max", str(limit),
                                  join=next((node for other, node in nodes.items() if other != name), None))

        def requests():
            while True:
                key = f"/v1/value?key=k{lots.randrange(keys)}"
                yield lots.choice([request("PUT", key, b"v" * 200), request("PUT", key, b"w" * 200),
                                   request("DELETE", key), request("POST", "/v1/events", b"e" * 2100)])

        for name in "abc":
            start(name)
        rounds, load = max(int(2 * seconds), 24), requests()
        with contextlib.closing(Clients([self.path(name) for name in nodes], 128)) as clients:
            for turn in range(rounds):
                clients.run(load, 0.5)
                for name in nodes:
                    self.assertLessEqual(self.size(name), limit, name)
                if turn == rounds // 4:
                    nodes["c"].end()
                elif turn == rounds * 3 // 4:
                    start("c")
                elif turn % max(rounds // 12, 8) == 7:
                    name = lots.choice("ab")
                    nodes[name].end(signal.SIGKILL)
                    start(name)
        began = time.monotonic()
        for name in nodes:
            wait_until(lambda name=name: self.call(name, "put", name, "last").code == 0, "writes")
        for name, other in "ab", "ac", "ba", "ca", "bc", "cb":
            self.follow(name, other)
        # A delete beside a put is no longer listed once it is pruned, so the kinds of conflict may differ.
        wait_until(lambda: len({self.do(name, "keys", "--values") for name in nodes}) == 1, "all have the same keys")
        connections = [Connection(self.path(name)) for name in nodes]
        for number in range(keys):
            values = []
            for connection in connections:
                connection.request("GET", f"/v1/value?key=k{number}&full=1")
                values.append(json.load(connection.getresponse())["values"])
            self.assertEqual(values, values[:1] * 3, number)
        for connection in connections:
            connection.close()
        print(clients.statuses, f"in step after {time.monotonic() - began:.1f} s", file=sys.stderr)
        self.assertLessEqual(set(clients.statuses), {200, 201, 404, 503, 507})
        for name, node in nodes.items():
            node.end()
            self.do(name, "verify")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
