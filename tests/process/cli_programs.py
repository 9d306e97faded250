#!/usr/bin/env python3
"""What programs use: views, strict watches, expiry, sockets for other users, and the examples
that contain a whole node. tests/stories/test_services.c has the campaigns.

usage: cli_programs.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import contextlib
import json
import os
import random
import re
import shutil
import socket
import sqlite3
import stat
import subprocess
import sys
import time
import unittest

from fixture import (CONFIGURATION, GOSSIP, LOCKED, NO, NO_NODE, OK, PATIENCE, PERMISSION, TIMED_OUT,
                     USAGE, Connection, environment, gossip, is_sanitized, wait_until)
from members import MembersFixture

CONFLICT, MISSED = 5, 6
EXAMPLES = os.path.join(os.path.dirname(GOSSIP), "../examples")


class Fixture(MembersFixture):
    def spawn(self, *words):
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, env=environment(), text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def request(self, name, method, path, **headers):
        connection = Connection(self.path(name))
        self.addCleanup(connection.close)
        connection.request(method, path, headers=headers)
        return connection.getresponse()

    def take_back(self):
        """Leaves b with a value that its next meeting with a takes back."""
        self.add("b")
        self.add("c")
        self.do("a", "put", "flag/pay", "on")
        self.do("a", "wait", "received", "a:1", "--by", "2")
        self.running["c"].wait_line("event=peer-alive node=b")
        self.down("a")
        self.do("c", "put", "flag/pay", "off")
        self.do("b", "wait", "clock", "c:1")
        self.down("c")
        self.down("b")
        self.up("a")
        self.do("a", "evict", "c", "--force", "--yes")
        self.down("a")


class ValuesTest(Fixture):
    def test_view(self):
        for key, value in ("f/a", "1"), ("f/b\t", "x\ny"), ("g", "3"):
            self.do("a", "put", key, value)
        cursor = self.path("cursor")
        self.assertRegex(self.do("a", "view", "f/", "--cursor", cursor),
                         r"^reset\nput\tf/a\t1\nput\tf/b\\t\tx\\ny\ncurrent\tw1\w+$")
        self.do("a", "delete", "f/a")
        follower = self.spawn(GOSSIP, "view", "--dir", self.path("a"), "--follow", "--json", "f/")
        self.assertEqual([list(json.loads(follower.stdout.readline()))[0] for _ in range(3)],
                         ["reset", "key", "current"])
        self.do("a", "put", "f/c", "4")
        self.assertEqual(json.loads(follower.stdout.readline()), self.lines("a", "get", "f/c")[0])
        self.down("a")
        self.assertEqual(follower.wait(PATIENCE), NO_NODE)
        self.assertRegex(self.do("a", "view", "f/", "--cursor", cursor),
                         r"^delete\tf/a\nput\tf/c\t4\ncurrent\tw1\w+$")
        self.assertRegex(self.do("a", "view", "g", "--cursor", cursor), r"^reset\nput\tg\t3\n")

    def test_server_sent_events(self):
        self.do("a", "put", "k", "1")
        answer = self.request("a", "GET", "/v1/view?dump=1", Accept="text/event-stream")
        self.assertEqual(answer.getheader("Content-Type"), "text/event-stream")
        found = re.fullmatch(r'id: \ndata: {"reset":true}\n\ndata: {"key":"k".*}\n\n'
                             r'id: (\w+)\ndata: {"current":"\1"}\n\n', answer.read().decode())
        answer = self.request("a", "GET", "/v1/view?after=old", **{"Last-Event-ID": found[1]})
        self.assertEqual(json.loads(answer.readline()), {"current": found[1]})
        self.do("a", "publish", "no value")
        self.assertNotEqual(json.loads(answer.readline())["current"], found[1])
        self.do("a", "put", "k", "2")
        answer = self.request("a", "GET", f"/v1/view?dump=1&after={found[1]}", Accept="text/event-stream")
        self.assertRegex(answer.read(), b'^id: \ndata: {"key"')
        self.assertEqual(self.request("a", "GET", "/v1/view?after=old").status, 400)

    def test_watch_tells_of_a_cut(self):
        self.take_back()
        self.up("b")
        watch = self.spawn(GOSSIP, "watch", "--dir", self.path("b"), "--key", "flag/", "--strict")
        self.assertIn("off", watch.stdout.readline() + watch.stdout.readline())
        self.up("a")
        self.assertEqual(watch.wait(PATIENCE), MISSED)
        self.assertIn("changed without an event", watch.stderr.read())

    def test_strict_watch_and_ids(self):
        cursor = self.path("cursor")
        self.do("a", "publish", "--once", "bill-1", "pay")
        first = self.do("a", "watch", "--count", "1", "--cursor", cursor, "--", "printenv", "GOSSIP_ID")
        self.assertEqual([first], [event["id"] for event in self.lines("a", "log")])
        self.do("a", "publish", "lost")
        self.do("a", "prune", "--older-than", "0s")
        self.check(self.call("a", "watch", "--cursor", cursor, "--strict"), MISSED, err="up to 2 are pruned")
        answer = self.request("a", "GET", "/v1/watch?after=now&strict=1")
        self.do("a", "publish", "--once", "bill-1", "pay")
        event = json.loads(answer.readline())
        self.assertEqual((event["dot"], event["id"]), ("a:3", first))

    def test_other_keys_are_no_loss(self):
        cursor = self.path("cursor")
        watch = self.spawn(GOSSIP, "watch", "--dir", self.path("a"), "--key", "flag/", "--strict", "--cursor",
                           cursor, "--reconnect", "--count", "2")
        self.do("a", "put", "flag/a", "first")
        self.assertIn("first", watch.stdout.readline())
        self.do("a", "put", "other", "x")
        self.do("a", "prune", "--older-than", "0s")
        self.down("a")
        self.up("a")
        self.do("a", "put", "flag/a", "second")
        self.assertIn("second", watch.stdout.read())
        self.assertEqual(watch.wait(PATIENCE), OK)

    def test_named_causes(self):
        self.add("b")
        for text in "question", "other":
            self.do("a", "publish", text)
        self.do("b", "wait", "clock", "{a:2}")
        self.do("b", "publish", "--seen", "a:1", "reply")
        self.assertEqual(self.lines("b", "log", "--author", "b")[0]["clock"], {"a": 1, "b": 1})
        self.do("b", "wait", "clock", '{"a": 2, "b": 1}')
        self.check(self.call("b", "wait", "clock", "a:3", "--timeout", "50ms"), TIMED_OUT, err="needs 3")
        self.check(self.call("b", "publish", "--seen", "a:x", "no"), USAGE, err="looks like n1:3")
        self.check(self.call("b", "wait", "clock", "a:1 " * 5000), USAGE, err="at most 16384 bytes")
        waiting = self.spawn(GOSSIP, "wait", "--dir", self.path("b"), "clock", "c:1")
        self.add("c")
        self.do("c", "publish", "late")
        self.assertEqual(waiting.wait(PATIENCE), OK)

    def test_expiry(self):
        begin = time.monotonic()
        self.do("a", "put", "--ttl", "300ms", "here", "x")
        self.do("a", "put", "--ttl", "1h", "stays", "x")
        self.do("a", "publish", "no key")
        wait_until(lambda: self.call("a", "get", "here").code == NO, "it has expired")
        self.assertGreater(time.monotonic() - begin, 0.3)
        self.assertEqual([(event.get("ttl_ms"), event.get("expired"))
                          for event in self.lines("a", "log", "--key", "h")], [(300, None), (None, True)])
        self.assertEqual(self.lines("a", "get", "stays")[0]["values"][0]["ttl_ms"], 3600000)
        self.check(self.call("a", "put", "--ttl", "0s", "k", "x"), USAGE)
        self.down("a")
        self.do("a", "verify")

    def test_equal_siblings_and_prefixes(self):
        context = json.loads(self.call("a", "get", "--json", "p/same").out)["context"]
        for _ in range(2):
            self.do("a", "put", "--context", context, "p/same", "on")
        self.assertEqual(self.do("a", "get", "p/same"), "on")
        self.assertEqual(self.request("a", "GET", "/v1/value?key=p/same", Accept="text/plain").read(), b"on")
        self.check(self.call("a", "get", "--json", "p/same"), CONFLICT)
        for key in "p/back\\slash", "p/\u0645\u06cc\u200c\u0631", "q":
            self.do("a", "put", key, "x")
        self.check(self.call("a", "delete", "--prefix", ""), USAGE, err="--all")
        self.assertEqual(len(self.do("a", "delete", "--prefix", "p/").splitlines()), 3)
        self.assertEqual(self.do("a", "keys"), "q")
        self.do("a", "delete", "--all")
        self.assertEqual(self.do("a", "keys"), "")


class UsersTest(Fixture):
    def share(self):
        for name in "r", "w":
            os.mkdir(self.path(name))
        self.down("a")
        self.up("a", "--readers", self.path("r"), "--writers", self.path("w"))

    def test_every_route(self):
        self.share()
        reading = {"value", "keys", "sum", "view", "log", "watch", "wait", "clock", "relation", "peers", "members", "history", "undo",
                   "status", "live", "start", "problems", "openapi.json", "/healthz", "/readyz", "/metrics"}
        writing = {("post", "/v1/events"), ("put", "/v1/value"), ("put", "/v1/values"), ("put", "/v1/values.json"),
                   ("delete", "/v1/value"), ("post", "/v1/add")}
        for path, methods in json.load(self.request("a", "GET", "/v1/openapi.json"))["paths"].items():
            for method in methods:
                reads = method == "get" and (path.removeprefix("/v1/") in reading or
                                             path.removeprefix("/v1/").removesuffix(".json") in reading)
                reads = reads or path.startswith("/v1/values/get")
                for name, may in ("r", reads), ("w", reads or (method, path) in writing):
                    self.assertEqual(self.request(name, method.upper(), path).status != 403, may,
                                     (name, method, path))
        self.do("w", "put", "k", "v")
        self.assertEqual(self.do("r", "get", "k"), "v")
        self.check(self.call("r", "put", "k", "x"), PERMISSION, err="only for reading")
        self.check(self.call("w", "stop"), PERMISSION)

    def test_each_socket_has_its_own_watchers(self):
        self.allow_many_connections()
        self.share()
        views = [self.request("r", "GET", "/v1/view") for _ in range(1025)]
        self.assertEqual([view.status for view in views], [200] * 1024 + [503])
        self.assertEqual(self.request("a", "GET", "/v1/watch").status, 200)

    def test_directories_that_do_not_fit(self):
        self.share()
        other = self.init("b")
        self.refuse_node(other, LOCKED, "another node serves", "--readers", self.path("r"))
        self.refuse_node(other, CONFIGURATION, "named twice", "--writers", other)
        self.refuse_node(other, CONFIGURATION, "install -d", "--writers", self.path("none"))
        self.assertEqual(stat.S_IMODE(os.stat(self.path("r/api.sock")).st_mode), 0o660)

    @unittest.skipUnless(os.geteuid() == 0, "only root can ask as another user")
    def test_another_user(self):
        os.chmod(self.path(""), 0o755)
        os.mkdir(self.path("w"))
        os.chown(self.path("w"), 0, 65534)
        os.chmod(self.path("w"), 0o750)
        command = shutil.copy(GOSSIP, self.path("gossip"))
        self.down("a")
        self.up("a", "--writers", self.path("w"))

        def put(name, group):
            return subprocess.run([command, "put", "--dir", self.path(name), "k", "v"], user=65534,
                                  group=group, extra_groups=[], capture_output=True, text=True, check=False,
                                  env=environment())

        self.assertEqual(put("w", 65534).returncode, OK)
        self.assertEqual([put("w", 65533).returncode, put("a", 65534).returncode], [PERMISSION] * 2)
        os.chmod(self.path("a"), 0o755)
        os.chmod(self.path("a/api.sock"), 0o666)
        self.assertIn("--readers or --writers", put("a", 65534).stderr)

    @unittest.skipUnless(os.geteuid() == 0, "only root can run a node as another user")
    def test_group_that_cannot_be_admitted(self):
        os.chmod(self.path(""), 0o755)
        command = shutil.copy(GOSSIP, self.path("gossip"))
        self.down("a")
        subprocess.run(["chown", "-R", "65534", self.path("a")], check=True)
        for name, mode in ("w", 0o750), ("r", 0o2750):
            os.mkdir(self.path(name))
            os.chown(self.path(name), 65534, 65533)
            os.chmod(self.path(name), mode)
        with subprocess.Popen([command, "node", "--dir", self.path("a"), "--listen", "127.0.0.1:0", "--writers",
                               self.path("w"), "--readers", self.path("r")], user=65534, group=65534,
                              extra_groups=[], stderr=subprocess.PIPE, text=True, env=environment()) as node:
            self.assertIn("event=ready", node.stderr.readline())
            node.terminate()
            (warning,) = [line for line in node.stderr if "level=warn" in line]
        self.assertRegex(warning, r"event=group-locked-out dir=\S+/w .*setgid")

    def test_stopped_node(self):
        self.share()
        self.down("a")
        for words in ["get", "k"], ["keys"], ["view"], ["log"], ["clock"], ["members"], ["watch"], ["put", "k", "v"]:
            self.check(self.call("r", *words), NO_NODE, err="; wait for it")
        self.check(self.call("r", "verify"), CONFIGURATION, err="name the node's own directory")


class ProxyTest(Fixture):
    @unittest.skipUnless(shutil.which("nginx", path="/usr/sbin"), "there is no nginx")
    def test_streams_pass_nginx(self):
        place = self.path("front")
        os.mkdir(place)
        paths = "".join(f"{kind}_temp_path {place}/{kind};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        with open(place + "/nginx.conf", "w", encoding="utf-8") as file:
            file.write(f"daemon off; master_process off; pid {place}/pid; events {{}} http {{ access_log off; "
                       f"{paths} server {{ listen unix:{place}/api.sock; "
                       f"location / {{ proxy_pass http://unix:{self.path('a')}/api.sock; }} }} }}")
        self.spawn("/usr/sbin/nginx", "-e", "stderr", "-c", place + "/nginx.conf")
        wait_until(lambda: os.path.exists(place + "/pid"), "nginx")
        streams = [self.request("front", "GET", "/v1/view", Accept="text/event-stream"),
                   self.request("front", "GET", "/v1/view"), self.request("front", "GET", "/v1/watch")]
        for value in "first", "second":
            self.do("a", "put", "k", value)
            for stream in streams:
                self.assertTrue(any(value.encode() in line for line in stream))
        self.assertEqual(json.load(self.request("front", "GET", "/v1/keys.json")), [{"key": "k", "count": 1}])


class ExamplesTest(Fixture):
    def test_lengths(self):
        for names, most in (["flags.c"], 30), (["ledger.c", "ledger.h"], 75):
            count = 0
            for name in names:
                with open(os.path.join(os.path.dirname(__file__), "../../examples", name), encoding="utf-8") as file:
                    count += len(file.readlines())
            self.assertLessEqual(count, most)

    def test_flags(self):
        self.take_back()
        flags = self.spawn(os.path.join(EXAMPLES, "flags"), "--dir", self.path("b"), "--listen",
                           self.running["b"].address, "--period", "50", "--log-fd", "none")

        def shows(wanted):
            while json.loads(flags.stdout.readline()) != wanted:
                pass

        shows({"flag/pay": "off"})
        self.up("a")
        shows({"flag/pay": "on"})
        self.do("b", "put", "flag/new", "1")
        self.do("b", "delete", "flag/pay")
        shows({"flag/new": "1"})
        self.do("b", "stop")
        self.assertEqual(flags.wait(PATIENCE), OK)

    def test_workers(self):
        self.down("a")
        workers = self.spawn(os.path.join(EXAMPLES, "workers"), "--dir", self.path("a"), "--listen",
                             "127.0.0.1:0", "--log-fd", "none")
        self.assertEqual((workers.wait(PATIENCE), workers.stderr.read()), (OK, ""))
        self.assertEqual(self.do("a", "get", "count/3"), "25")

    def sql(self, name, statement, *values):
        with contextlib.closing(sqlite3.connect(self.path(name + ".db"), timeout=PATIENCE)) as database:
            with database:
                return [row[0] for row in database.execute(statement, values)]

    def test_ledger(self):
        self.down("a")
        names, ledgers, ports, paid = ["l1", "l2", "l3"], {}, {}, []
        lots = random.Random(1)

        def start(name, invitation="new"):
            if name not in ports:
                with socket.socket(type=socket.SOCK_DGRAM) as probe:
                    probe.bind(("127.38.0.1", 0))
                    ports[name] = probe.getsockname()[1]
                self.sql(name, "CREATE TABLE outbox(text)")
                self.sql(name, "CREATE TABLE inbox(id UNIQUE, text)")
            ledgers[name] = self.spawn(
                os.path.join(EXAMPLES, "ledger"), self.path(name + ".db"), name, invitation, "--dir",
                self.path(name), "--listen", f"127.38.0.1:{ports[name]}", "--period", "50", "--keep", "10",
                "--log-fd", "none")

        def kill(name):
            ledgers[name].kill()
            self.assertEqual((ledgers[name].communicate()[1], ledgers[name].returncode), ("", -9))

        def pay(name):
            paid.append(f"payment {len(paid)}")
            self.sql(name, "INSERT INTO outbox VALUES (?)", paid[-1])

        def settle():
            for name in names:
                wait_until(lambda name=name: set(self.sql(name, "SELECT text FROM inbox")) == set(paid)
                           and not self.sql(name, "SELECT text FROM outbox"), name + " has all")

        start("l1")
        invitation = ledgers["l1"].stdout.readline().strip()
        for name in names[1:]:
            start(name, invitation)
        for name in names:
            pay(name)
        settle()
        self.do("l2", "backup", self.path("backup"))
        kills = 40 if is_sanitized() else 200
        for number in range(kills):
            for name in names:
                pay(name)
            time.sleep(lots.random() * 0.06)  # Only so that kills come at different moments.
            name = lots.choice(names)
            kill(name)
            start(name)
            if number == kills // 2:
                settle()
                kill("l2")
                self.do("l2", "restore", self.path("backup"))
                self.sql("l2", "INSERT INTO outbox VALUES (?)", paid[-2])
                start("l2")
                settle()
        settle()
        for name in names:
            self.assertEqual(sorted(self.sql(name, "SELECT text FROM inbox")), sorted(paid))
            wait_until(lambda name=name: gossip("status", "--dir", self.path(name)).code == OK, "it is up")
            self.assertGreater(self.lines(name, "status")[0]["floor"]["events"], 0)
        self.assertIn("l3", self.do("l1", "top", "--once"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *(f"-k{name}" for name in sys.argv[2:])])
