#!/usr/bin/env python3
"""Somebody deletes, shortens, moves or replaces the files of a running node.

usage: cli_lost_files.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

from fixture import (CONFIGURATION, INPUT_OUTPUT, NO, OK, PATIENCE, TIMED_OUT, CommandFixture, Connection, gossip,
                     in_namespaces, is_sanitized, wait_until)

DATABASE = "store.db"
LOG = "store.db-wal"


def delete(path, _old):
    os.unlink(path)


def move_away(path, _old):
    os.rename(path, f"{path.parent}.{path.name}")


def replace(path, old):
    """As rsync does it."""
    os.rename(old, path)


class Writer(threading.Thread):
    """Puts keys as fast as it can, until the node refuses one or ends."""

    def __init__(self, directory, most=float("inf")):
        super().__init__(daemon=True)
        self.connection = Connection(directory)
        self.acknowledged, self.most = [], most
        self.start()

    def run(self):
        with contextlib.closing(self.connection), contextlib.suppress(OSError, http.client.HTTPException):
            while len(self.acknowledged) < self.most:
                key = f"k{len(self.acknowledged)}"
                self.connection.request("PUT", f"/v1/value?key={key}", b"v")
                answer = self.connection.getresponse()
                answer.read()
                if answer.status != 200:
                    return
                self.acknowledged.append(key)

    def await_more(self):
        enough = len(self.acknowledged) + 20
        wait_until(lambda: len(self.acknowledged) >= enough, "puts are acknowledged")


class Fixture(CommandFixture):
    def follow_step(self, node):
        """Does what the node's last words say. Returns whether that was a restore."""
        step = re.search(r"`gossip (restore [^`]*)`", "".join(node.lines[-2:]))
        if step:
            self.assertEqual(gossip(*shlex.split(step.group(1))).code, OK)
        return step is not None

    def keys_after_start(self, directory):
        node = self.start(directory)
        keys = gossip("keys", "--dir", directory).out.decode().split()
        self.assertEqual(node.end()[0], OK)
        self.assertEqual(gossip("verify", "--dir", directory).code, OK)
        return set(keys)

    def started_with_key(self, name="n1", directory=None):
        directory = self.init(name, directory)
        node = self.start(directory)
        self.check(gossip("put", "--dir", directory, "first", "1"), OK)
        return Path(directory), node

    def status(self, directory):
        return json.loads(gossip("status", "--dir", directory, "--json").out)["verdict"]


class LossTest(Fixture):
    def lose(self, harm, name, is_stopped):
        directory, node = self.started_with_key(directory=self.path(f"{harm.__name__} {name} {is_stopped}"))
        old = shutil.copy(directory / name, f"{directory}.old")
        before = Path(old).read_bytes()
        writer = Writer(str(directory))
        writer.await_more()
        harm(directory / name, old)
        if not is_stopped:
            node.wait_line("event=failed")
        code, _ = node.end(signal.SIGTERM if is_stopped else signal.SIGKILL)
        writer.join(PATIENCE)
        is_copied = name == DATABASE or harm is replace
        if harm is replace:
            self.assertEqual((directory / name).read_bytes(), before, "the other's file is left alone")
        if is_copied:
            self.assertIn(code, (INPUT_OUTPUT, -signal.SIGKILL))
            self.refuse_node(str(directory), CONFIGURATION, "gossip restore --dir")
        self.assertEqual(self.follow_step(node), is_copied, node.lines)
        self.assertLessEqual({"first", *writer.acknowledged}, self.keys_after_start(str(directory)))

    def test_every_acknowledged_write_is_there_after_the_named_step(self):
        cases = [(harm, name, is_stopped) for harm in (delete, move_away, replace) for name in (DATABASE, LOG)
                 for is_stopped in (True, False)]
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for case, future in [(case, pool.submit(self.lose, *case)) for case in cases]:
                with self.subTest(case=case):
                    future.result()

    def test_an_idle_node_notices(self):
        directory, node = self.started_with_key()
        os.unlink(directory / LOG)
        self.assertIn("start the node again", node.wait_line("event=failed"))
        self.assertEqual(node.process.wait(PATIENCE), INPUT_OUTPUT)
        self.assertEqual(self.keys_after_start(str(directory)), {"first"})

    def test_a_stop_right_after_the_log_is_deleted_loses_nothing(self):
        directory, node = self.started_with_key()
        node.process.send_signal(signal.SIGSTOP)
        os.unlink(directory / LOG)
        node.process.send_signal(signal.SIGTERM)
        self.assertIn(node.end(signal.SIGCONT)[0], (OK, INPUT_OUTPUT))
        self.assertEqual(self.keys_after_start(str(directory)), {"first"})

    def test_a_name_that_returns_soon_is_no_loss(self):
        directory, node = self.started_with_key()
        writer = Writer(str(directory))
        for name in (DATABASE, LOG):
            os.rename(directory / name, self.path("away"))
            time.sleep(0.3)
            os.rename(self.path("away"), directory / name)
            writer.await_more()
        node.end(signal.SIGKILL)
        writer.join(PATIENCE)
        self.assertLessEqual(set(writer.acknowledged), self.keys_after_start(str(directory)))

    def test_nothing_passes_over_a_rescued_copy_until_it_is_moved_away(self):
        directory, node = self.started_with_key()
        os.rename(shutil.copy(directory / DATABASE, self.path("old")), directory / DATABASE)
        node.end()
        for words in (["node", "--check"], ["recover", "--force"], ["keys"]):
            result = gossip(*words, "--dir", directory)
            self.assertEqual(result.code, CONFIGURATION, result)
            self.assertIn("move that copy away", result.err)
        os.rename(directory / "store.db.rescued", self.path("kept"))
        self.start(str(directory))

    def test_the_rescue_needs_neither_the_reserve_nor_the_old_path(self):
        os.mkdir(self.path("above"))
        directory, node = self.started_with_key(directory=self.path("above/n1"))
        os.rename(self.path("above"), self.path("moved"))
        os.mkdir(self.path("above"))
        self.init("other", str(directory))
        moved = Path(self.path("moved/n1"))
        os.unlink(moved / "store.db.reserve")
        os.mkdir(moved / "store.db.reserve")
        os.unlink(moved / DATABASE)
        node.wait_line("event=failed")
        node.end()
        os.rmdir(moved / "store.db.reserve")
        self.assertFalse((directory / "store.db.rescued").exists())
        self.assertTrue(self.follow_step(node))
        self.assertEqual(self.keys_after_start(str(moved)), {"first"})

    def test_a_stop_that_finds_the_loss_names_the_step(self):
        for attempt in range(10):  # The node may find the loss by itself, just before the request.
            directory, node = self.started_with_key(directory=self.path(f"n{attempt}"))
            os.unlink(directory / DATABASE)
            result = gossip("stop", "--dir", directory)
            node.end()
            if result.code == OK or "gossip restore" in result.err:
                break
        self.check(result, INPUT_OUTPUT, err="gossip restore")

    def test_a_link_to_the_database_is_watched_too(self):
        for is_link_replaced in (True, False):
            directory = Path(self.init(directory=self.path(f"n{is_link_replaced}")))
            target = Path(self.path(f"target{is_link_replaced}.db"))
            os.rename(directory / DATABASE, target)
            os.symlink(target, directory / DATABASE)
            old = shutil.copy(target, self.path("old"))
            node = self.start(str(directory))
            self.assertEqual(gossip("put", "--dir", directory, "first", "1").code, OK)
            os.rename(old, directory / DATABASE if is_link_replaced else target)
            node.wait_line("event=failed")
            node.end()
            self.assertTrue(self.follow_step(node))
            self.assertEqual(self.keys_after_start(str(directory)), {"first"})


class ShorteningTest(Fixture):
    def started_again(self, name):
        """The database has the key `first`. The log is too short for a checkpoint."""
        directory, node = self.started_with_key(directory=self.path(name))
        node.end()
        return directory, self.start(str(directory))

    def shorten(self, name, part, is_stopped):
        directory, node = self.started_again(f"{name} {part} {is_stopped}")
        writer = Writer(str(directory), most=120)
        wait_until(lambda: len(writer.acknowledged) >= 20, "puts are acknowledged")
        os.truncate(directory / name, int((directory / name).stat().st_size * part))
        acknowledged, database = len(writer.acknowledged), (directory / DATABASE).read_bytes()
        if is_stopped:
            node.process.terminate()
        else:
            self.assertNotEqual(gossip("put", "--dir", directory, "late", "1").code, OK)
        self.assertIn(f"{name}: was emptied or shortened", node.wait_line("event=failed"))
        self.assertEqual(node.process.wait(PATIENCE), INPUT_OUTPUT)
        writer.join(PATIENCE)
        self.assertLessEqual(len(writer.acknowledged), acknowledged + 1, "only one answer was on its way")
        self.assertEqual((directory / DATABASE).read_bytes(), database)
        if name == LOG:
            self.assertIn("first", self.keys_after_start(str(directory)))
            self.start(str(directory), "--alone-after", "1s")
            self.publish_anew(directory, "next", r"n1#\w+:2")  # The first event of a new epoch says why.

    def test_nothing_is_acknowledged_or_copied_afterwards(self):
        for case in [(name, part, is_stopped) for name in (DATABASE, LOG) for part in (0, 0.5) for is_stopped in (True, False)]:
            with self.subTest(case=case):
                self.shorten(*case)

    def test_a_deleted_database_is_rescued_without_its_emptied_log(self):
        directory, node = self.started_again("n1")
        node.process.send_signal(signal.SIGSTOP)
        os.truncate(directory / LOG, 0)
        os.unlink(directory / DATABASE)
        node.process.send_signal(signal.SIGCONT)
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertIn("gossip restore", gossip("node", "--dir", directory).err)
        self.assertEqual(gossip("restore", "--dir", directory, directory / "store.db.rescued").code, OK)
        self.assertIn("first", self.keys_after_start(str(directory)))

    def test_the_own_truncations_raise_no_alarm(self):
        directory = self.init()
        node = self.start(directory, "--store-max", "4MiB")
        for _ in range(3):
            self.check(gossip("publish", "--dir", directory, "--lines", stdin=(b"x" * 20000 + b"\n") * 30), OK)
            self.assertEqual(gossip("prune", "--dir", directory, "--keep", "1").code, OK)
        self.assertEqual(node.end()[0], OK)
        self.assertEqual(gossip("compact", "--dir", directory).code, OK)

    @in_namespaces("-m")
    def test_a_rescue_without_room_leaves_the_database_as_it_was(self):
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", self.root], check=True)
        directory, node = self.started_again("n1")
        self.check(gossip("put", "--dir", directory, "large", "-", stdin=bytes(60000)), OK)
        database = (directory / DATABASE).read_bytes()
        os.rename(directory / "store.db.reserve", self.path("reserve"))
        with contextlib.suppress(OSError):
            Path(self.path("filler")).write_bytes(bytes(40 << 20))
        os.unlink(directory / LOG)
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertEqual((directory / DATABASE).read_bytes(), database)

    def test_a_deleted_log_is_rescued_although_its_sync_fails(self):
        directory, node = self.started_with_key()
        if not shutil.which("strace") or is_sanitized():
            self.skipTest("needs strace, beside which a sanitizer cannot check for leaks")
        with subprocess.Popen(["strace", "-f", "-p", str(node.process.pid), "-o", os.devnull, "-P", directory.parent / "gone",
                               "-e", "inject=fsync,fdatasync:error=ENOENT"], stderr=subprocess.PIPE, text=True) as tracer:
            if "attached" not in tracer.stderr.readline():
                self.skipTest("strace cannot attach here")
            os.rename(directory / LOG, directory.parent / "gone")
            self.assertNotEqual(gossip("put", "--dir", directory, "late", "1").code, OK)
            self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertTrue(self.follow_step(node))
        self.assertIn("first", self.keys_after_start(str(directory)))


class MoveTest(Fixture):
    def move(self, is_written, is_removed):
        """Copies the directory, and puts a link in its place. A program keeps its connection."""
        directory, node = self.started_with_key()
        with contextlib.closing(Connection(str(directory))) as program:
            program.connect()
            shutil.copytree(directory, self.path("copy"), ignore=shutil.ignore_patterns("api.sock"))
            if is_written:
                self.check(gossip("put", "--dir", directory, "second", "2"), OK)
            os.rename(directory, self.path("original"))
            if is_removed:
                shutil.rmtree(self.path("original"))
            os.symlink("copy", directory)
            with contextlib.suppress(OSError, http.client.HTTPException):
                program.request("PUT", "/v1/value?key=late", b"v")
                self.assertNotEqual(program.getresponse().status, 200)
        self.assertEqual(node.process.wait(PATIENCE), INPUT_OUTPUT)
        node.end()
        self.assertEqual((directory / "store.db.rescued").exists(), is_written and is_removed)
        return str(directory), node

    def test_a_whole_copy_needs_only_a_start(self):
        directory, _ = self.move(is_written=False, is_removed=True)
        self.assertEqual(self.keys_after_start(directory), {"first"})

    def test_writes_that_the_copy_lacks_are_rescued(self):
        directory, node = self.move(is_written=True, is_removed=True)
        self.assertTrue(self.follow_step(node))
        self.assertIn("second", self.keys_after_start(directory))

    def test_an_original_that_is_left_is_named_and_hinders_no_start(self):
        directory, node = self.move(is_written=True, is_removed=False)
        self.assertIn(f"put the directory of {self.path('original')}/store.db in its place", "".join(node.lines))
        self.assertEqual(self.keys_after_start(directory), {"first"})
        self.assertIn("second", self.keys_after_start(self.path("original")))

    def test_a_checkpoint_between_the_copies_of_the_two_files(self):
        directory, node = self.started_with_key()
        copy = Path(self.path("copy"))
        copy.mkdir(0o700)
        Writer(str(directory), 500).join(PATIENCE)
        before = Path(shutil.copy2(directory / DATABASE, copy)).read_bytes()
        writer = Writer(str(directory), 600)
        writer.join(PATIENCE)
        self.assertNotEqual((directory / DATABASE).read_bytes(), before)
        shutil.copytree(directory, copy, ignore=shutil.ignore_patterns("api.sock", DATABASE), dirs_exist_ok=True)
        shutil.rmtree(directory)
        os.symlink("copy", directory)
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertTrue(self.follow_step(node), node.lines)
        self.assertEqual(self.keys_after_start(str(directory)), {"first", *writer.acknowledged})

    def test_another_node_at_the_old_path_is_not_read_for_each_commit(self):
        directory, node = self.started_with_key()
        os.rename(directory, self.path("renamed"))
        self.started_with_key("n2", str(directory))
        trace = self.path("trace")
        with subprocess.Popen(["strace", "-p", str(node.process.pid), "-o", trace, "-e", "trace=openat"],
                              stderr=subprocess.PIPE, text=True) as tracer:
            self.assertIn("attached", tracer.stderr.readline())
            begun = time.monotonic()
            Writer(self.path("renamed"), 300).join(PATIENCE)
            tracer.terminate()
        looks = 2 + 4 * (time.monotonic() - begun)  # A thorough look is due four times a second.
        self.assertLessEqual(Path(trace).read_text(encoding="utf-8").count(f'{directory}/{DATABASE}"'), looks)


class DirectoryTest(Fixture):
    def test_a_start_and_init_name_the_copy_that_a_wipe_has_left(self):
        node = self.start(self.written())
        for path in Path(node.directory).iterdir():
            path.unlink()
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.refuse_node(node.directory, CONFIGURATION, "saved its data in store.db.rescued")
        result = gossip("init", "--dir", node.directory)
        self.assertEqual(result.code, OK)
        self.assertIn("store.db.rescued.earlier has all data of an earlier node", result.err)

    def test_a_new_node_in_an_emptied_directory_is_left_alone(self):
        directory, node = self.started_with_key()
        node.process.send_signal(signal.SIGSTOP)
        for path in directory.iterdir():
            path.unlink()
        self.init("n2", str(directory))
        node.process.send_signal(signal.SIGCONT)
        node.wait_line("event=directory-gone")
        self.assertEqual(node.end()[0], OK)
        self.assertEqual(self.keys_after_start(str(directory)), set())

    @in_namespaces("-m")
    def test_a_mounted_directory_is_removed_outside(self):
        outside = self.init()
        os.mkdir(self.path("volume"))
        subprocess.run(["mount", "--bind", outside, self.path("volume")], check=True)
        node = self.start(self.path("volume"))
        shutil.rmtree(outside)
        node.wait_line("event=directory-gone")
        self.assertEqual(node.end()[0], OK)

    def test_a_node_whose_directory_is_removed_takes_writes_only_beside_a_member(self):
        directory, node = self.started_with_key()
        other = self.init("other", cluster=str(directory / "cluster.key"))
        with contextlib.closing(Connection(str(directory))) as connection:
            def put(key):
                connection.request("PUT", "/v1/value?key=" + key, "v")
                answer = connection.getresponse()
                return answer.status, answer.read().decode()

            self.assertEqual(put("before")[0], 200)
            shutil.rmtree(directory)
            status, said = put("nowhere")
            self.assertEqual(status, 507)
            self.assertIn("directory was removed", said)
            connection.request("GET", "/readyz")
            answer = connection.getresponse()
            self.assertEqual((answer.status, b"directory was removed" in answer.read()), (503, True))
            self.start(other, "--join", node.address)
            wait_until(lambda: put("beside")[0] == 200, "a member is heard")
        wait_until(lambda: gossip("keys", "--dir", other).out.split() == [b"before", b"beside", b"first"], "the member has all")
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertFalse(directory.exists())

    def test_a_member_fetches_all_from_a_node_that_has_only_started(self):
        for lose in shutil.rmtree, lambda path: os.rename(path, f"{path}.new"):
            name = "removed" if lose is shutil.rmtree else "renamed"
            directory = self.init(name)
            other = self.init(name + "-peer", cluster=directory + "/cluster.key")
            node = self.start(directory)
            self.check(gossip("put", "--dir", directory, "k", "v"), OK)
            node.end()
            node = self.start(directory)
            lose(directory)
            self.start(other, "--join", node.address)
            wait_until(lambda: gossip("get", "--dir", other, "k").code == OK, "the member has the value")
            self.check(gossip("put", "--dir", other, "--received-by", "1", "more", "v"), OK)
            self.assertEqual(node.end()[0], OK)

    def test_a_node_whose_directory_is_renamed_warns_and_keeps_its_writes(self):
        directory, node = self.started_with_key()
        new = self.path("new")
        os.rename(directory, new)
        node.wait_line("event=directory-gone")
        self.check(gossip("put", "--dir", new, "second", "2"), OK)
        self.assertIn("removed or renamed", self.status(new)["cause"])
        os.unlink(f"{new}/{LOG}")
        node.end()
        self.assertEqual(self.keys_after_start(new), {"first", "second"})


class FullDiskTest(Fixture):
    @in_namespaces("-m")
    def test_without_room_the_node_stays_up_and_tries_again(self):
        self.strand(comes_back=False)

    @in_namespaces("-m")
    def test_a_file_that_returns_late_needs_no_copy(self):
        self.strand(comes_back=True)

    def strand(self, comes_back):
        disk = Path(self.path("disk"))
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=56m", "tmpfs", disk], check=True)
        directory = self.init(directory=str(disk / "n1"))
        node = self.start(directory)
        peer = self.init("n2", cluster=f"{directory}/cluster.key")
        self.start(peer, "--join", node.address)
        for i in range(200):
            self.assertEqual(gossip("put", "--dir", directory, f"big{i}", "-", stdin=os.urandom(50000)).code, OK)
        volume = os.statvfs(disk)
        (disk / "filler").write_bytes(bytes(volume.f_bavail * volume.f_frsize - 200000))
        writer = Writer(directory)
        wait_until(lambda: writer.acknowledged, "a put is acknowledged")
        os.rename(f"{directory}/{DATABASE}", disk / "away")
        self.assertIn("do not stop the node", node.wait_line("event=disk-full"))
        writer.join(PATIENCE)
        self.check(gossip("put", "--dir", directory, "late", "1"), NO, err="deleted or replaced")
        self.check(gossip("delete", "--dir", directory, "big1"), NO, err="deleted or replaced")
        self.assertEqual(gossip("get", "--dir", directory, "k0").code, OK)
        self.assertIn("deleted or replaced", self.status(directory)["cause"])
        self.assertEqual(gossip("put", "--dir", peer, "theirs", "1", "--received-by", "1", "--timeout", "2s").code,
                         TIMED_OUT)
        self.check(gossip("stop", "--dir", directory), NO, err="would lose writes")

        if comes_back:
            os.rename(disk / "away", f"{directory}/{DATABASE}")
            node.wait_line("event=failed")
        os.unlink(disk / "filler")
        node.wait_line("event=failed")
        self.assertEqual(node.end()[0], INPUT_OUTPUT)
        self.assertEqual(self.follow_step(node), not comes_back)
        keys = self.keys_after_start(directory)
        self.assertLessEqual({"big1", *writer.acknowledged}, keys)
        self.assertNotIn("late", keys)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(part for name in sys.argv[2:] for part in ("-k", name))])
