#!/usr/bin/env python3
"""Services in other languages: the two examples, and a client that is generated from the description.

usage: examples.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import concurrent.futures
import http.client
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from fixture import GOSSIP, PATIENCE, environment, wait_until
from sidecar import FLAGS, LINES, READER, WRITER, SidecarFixture

ROOT = Path(__file__).resolve().parents[2]
SETTINGS = str(ROOT / "examples/settings-folder/settings")
TYPESCRIPT = ROOT / "tests/typescript"
KILLS = 20
needs_node = unittest.skipUnless(
    shutil.which("node") and int(subprocess.check_output(["node", "--version"])[1:].split(b".")[0]) >= 26,
    "the PATH has no Node.js 26")


@needs_node
class FlagServiceTest(SidecarFixture):
    def serve(self):
        service = self.spawn("node", ROOT / "examples/flag-service/service.mjs", self.url, "0",
                             env={"GOSSIP_API_TOKEN": FLAGS}, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        return int(service.stdout.readline().split()[-1])

    def flag(self, port, method, target):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=2 * PATIENCE)
        try:
            connection.request(method, target)
            answer = connection.getresponse()
            body = json.load(answer)
        finally:
            connection.close()
        self.assertEqual(answer.status, 200, body)
        return body

    def test_kills(self):
        """changes counts each update, so one that is lost or made twice shows."""
        self.up()
        ports, added, is_over = [self.serve(), self.serve()], [], threading.Event()

        def add(number):
            for i in itertools.takewhile(lambda _: not is_over.is_set(), itertools.count()):
                user, port = f"{number}-{i}", ports[number % 2]
                self.flag(port, "PUT", "/pay/" + user)
                self.assertIn(user, self.flag(port, "GET", "/pay")["users"])
                added.append(user)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = [pool.submit(add, number) for number in range(4)]
            try:
                for _ in range(KILLS):
                    goal = len(added) + 5
                    wait_until(lambda: len(added) >= goal or any(one.done() for one in clients), "more updates")
                    self.node.end(signal.SIGKILL)
                    self.assertIn("users", self.flag(ports[0], "GET", "/pay"))
                    self.up()
            finally:
                is_over.set()
            for client in clients:
                client.result()
        stored = json.loads(self.do("get", "flag/pay"))
        self.assertEqual((sorted(stored["users"]), stored["changes"]), (sorted(added), len(added)))
        self.assertGreaterEqual(len(added), 5 * KILLS)

    def test_a_dead_connection_is_not_used_again(self):
        self.up()
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem "
                       "-subj /CN=front -addext subjectAltName=IP:127.0.0.1".split(), cwd=self.root, check=True,
                       capture_output=True)
        done = subprocess.run(["node", Path(__file__).with_name("dead_connection.mjs"), self.url], cwd=self.root,
                              env=environment(GOSSIP_API_TOKEN=FLAGS, NODE_EXTRA_CA_CERTS="cert.pem"),
                              capture_output=True, text=True, timeout=5 * PATIENCE, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "2 the node is silent\n"), done.stderr)

    def test_malformed_token_is_not_shown(self):
        self.up()
        service = self.spawn("node", ROOT / "examples/flag-service/service.mjs", self.url, "0",
                             env={"GOSSIP_API_TOKEN": LINES}, stderr=subprocess.PIPE)
        for line in service.stderr:
            self.assertNotIn(READER, line)
        self.assertEqual(service.wait(PATIENCE), 1)

    def test_conflicts_and_deletes(self):
        self.up()
        context = json.loads(self.ask(READER, "GET", "/v1/value?key=flag/a")[1])["context"]
        for user in "ann", "bøb":
            self.do("put", "flag/a", json.dumps({"users": [user], "changes": 1}, ensure_ascii=False), "--context", context)
        port = self.serve()
        self.assertEqual(self.flag(port, "GET", "/a")["users"], ["ann", "bøb"])
        self.assertEqual(self.flag(port, "DELETE", "/a/ann"), {"users": ["bøb"], "changes": 2})
        self.assertEqual(json.loads(self.do("get", "flag/a", "--json"))["count"], 1)
        self.do("delete", "flag/a")
        wait_until(lambda: self.flag(port, "GET", "/a")["users"] == [], "the flag is gone")

    def test_a_ttl_stays_and_a_query_is_no_name(self):
        self.up()
        self.do("put", "flag/a", '{"users":["ann"],"changes":0}', "--ttl", "1h")
        self.do("put", "flag/foreign", "on")
        port = self.serve()
        self.assertEqual(self.flag(port, "PUT", "/a/bob?why=new")["users"], ["ann", "bob"])
        self.assertEqual(self.flag(port, "GET", "/a?t=1")["users"], ["ann", "bob"])
        self.assertEqual(json.loads(self.do("get", "flag/a", "--json"))["values"][0]["ttl_ms"], 3_600_000)
        for method, target, error in ("PUT", "/foreign/ann", "another program"), ("PUT", "/a/bob/more", "ask GET"):
            with self.assertRaisesRegex(AssertionError, error):
                self.flag(port, method, target)


class SettingsFolderTest(SidecarFixture):
    PATH = os.path.dirname(GOSSIP) + os.pathsep + os.environ["PATH"]
    # A line for each reload, with the first lines of all files.
    RELOAD = "sh", "-c", "echo $(find live/ -type f | sort | xargs head -qn 1) >>reloads"

    def push(self, version, count=6):
        shutil.rmtree(self.path("source"), ignore_errors=True)
        os.makedirs(self.path("source/sub dir"))
        for i in range(count):
            Path(self.path(f"source/{i}")).write_bytes(b"%b\n%d\n" % (version.encode(), i) + os.urandom(220_000 * (i == 0)))
        return subprocess.run([SETTINGS, "push", "site/", self.path("source")], check=True, stdout=subprocess.PIPE, text=True,
                              env=environment(PATH=self.PATH, GOSSIP_DIR=self.url, GOSSIP_API_TOKEN=WRITER)).stdout.strip()

    def follow(self, directory):
        return self.spawn(GOSSIP, "view", "--dir", directory, "site/manifest", "--follow", "--reconnect", "--json", "--pause",
                          "100ms", "--", SETTINGS, "apply", "live", *self.RELOAD, env={"PATH": self.PATH},
                          stderr=subprocess.PIPE)

    def await_reload(self, version, count=6):
        wait_until(lambda: self.lines("reloads")[-1:] == [" ".join([version] * count)], "a reload of " + version)

    def test_no_reload_sees_mixed_files(self):
        self.up()
        self.push("v0")
        self.do("prune", "--older-than", "0s")
        n2 = self.init("n2", cluster=self.n1 + "/cluster.key")
        node = self.start(n2, "--join", self.node.address)
        self.follow(n2)
        self.await_reload("v0")
        for i in range(1, KILLS + 1):
            self.push(f"v{i}")
            if i % 4 == 0:
                self.await_reload(f"v{i}")
            node.end(signal.SIGKILL)
            node = self.start(n2, "--join", self.node.address)
        self.assertEqual(Path(self.path("live/0")).read_bytes(), Path(self.path("source/0")).read_bytes())
        last = self.push("less", 2)
        self.await_reload("less", 2)
        self.do("undo", last, "--yes")
        self.await_reload(f"v{KILLS}")
        for line in self.lines("reloads"):
            self.assertEqual(line.split(), line.split()[:1] * (2 if "less" in line else 6))
        self.assertEqual(len(os.listdir(self.path("live.versions"))), 2)

    def test_undo_after_a_crash_brings_a_whole_folder_back(self):
        def apply(*words):
            return subprocess.run([sys.executable, *words, SETTINGS, "apply", "live"], cwd=self.root, check=False, text=True,
                                  input=self.do("view", "site/manifest", "--json"),
                                  env=environment(PATH=self.PATH, GOSSIP_DIR=self.n1, GOSSIP_PREFIX="site/manifest")).returncode

        # It ends when it has removed the files of the oldest folder, but not the folder.
        crash = "import os, runpy, sys; os.rmdir = lambda *_, **__: os._exit(9); runpy.run_path(sys.argv.pop(1), run_name='__main__')"
        self.up()
        dots = []
        for version, words, code in ("a", [], 0), ("b", [], 0), ("c", ["-c", crash], 9):
            dots.append(self.push(version, 2))
            self.assertEqual(apply(*words), code)
        self.do("undo", f"{dots[1]}..{dots[2]}", "--key", "site/manifest", "--yes")
        self.assertEqual(apply(), 0)
        self.assertEqual([Path(self.path("live/" + name)).read_bytes()[:2] for name in "01"], [b"a\n"] * 2)

    def test_undo_brings_no_local_edit_back(self):
        self.up()
        self.follow(self.n1)
        self.push("a", 2)
        for edit in (lambda: Path(self.path("live/1")).write_text("edited\n", encoding="ascii"),
                     lambda: Path(self.path("live/more")).write_text("added\n", encoding="ascii"),
                     lambda: os.unlink(self.path("live/1"))):
            self.await_reload("a", 2)
            edit()
            dot = self.push("b", 2)
            self.await_reload("b", 2)
            self.do("undo", dot, "--yes")
        self.await_reload("a", 2)

    def test_private_files_stay_private_and_git_stays_at_home(self):
        self.up()
        self.addCleanup(os.umask, os.umask(0o022))
        modes = {"open": 0o644, "key": 0o600, "group": 0o640, "run": 0o700, "closed/file": 0o644, "sub/open": 0o644}
        for name, mode in (modes | dict.fromkeys([".git/config", "sub/.git", "../outside/key"], 0o644)).items():
            path = Path(self.path("source/" + name))
            os.makedirs(path.parent, exist_ok=True)
            path.write_text("text of " + name, encoding="ascii")
            path.chmod(mode)
        for name in "source/closed", "outside":
            os.chmod(self.path(name), 0o700)
        os.symlink("../outside/key", self.path("source/link"))
        env = environment(PATH=self.PATH, GOSSIP_DIR=self.n1)
        subprocess.run([SETTINGS, "push", "site/", self.path("source")], check=True, stdout=subprocess.DEVNULL, env=env)
        self.follow(self.n1)
        wait_until(lambda: self.lines("reloads"), "a reload")
        live = Path(self.path("live")).resolve()
        self.assertEqual({str(path.relative_to(live)): path.stat().st_mode & 0o777 for path in live.rglob("*") if path.is_file()},
                         modes | dict.fromkeys(["group", "closed/file", "link"], 0o600))
        self.assertNotIn(".git", self.do("view"))

    def test_bad_manifest_changes_nothing(self):
        self.up()
        self.push("good")
        view = self.follow(self.n1)
        self.await_reload("good")
        self.do("put", "site/piece/00", "other")
        for name, pieces, error in ("../../out", [], "outside the folder"), ("a", ["00"], "does not fit its hash"):
            self.do("put", "site/manifest", json.dumps({name: {"pieces": pieces, "runs": False}}))
            self.assertTrue(any(error in line for line in view.stderr))
        self.assertEqual((len(self.lines("reloads")), len(os.listdir(self.path("live")))), (1, 6))


class GeneratedClientTest(SidecarFixture):
    def test_description_has_what_generators_need(self):
        def objects(part):
            if isinstance(part, dict):
                yield part
            for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
                yield from objects(inner)

        self.up()
        parts = list(objects(json.loads(self.ask(READER, "GET", "/v1/openapi.json")[1])))
        self.assertEqual({part.get("format") for part in parts if part.get("type") == "integer"}, {"int64"})
        self.assertEqual({bool(form.get("schema")) for part in parts for form in part.get("content", {}).values()}, {True})
        self.assertNotIn("_", [part.get("name") for part in parts])

    @needs_node
    @unittest.skipUnless((TYPESCRIPT / "node_modules/.installed").exists(),
                         "there is no generator for TypeScript: run scripts/setup test")
    def test_typescript(self):
        self.up("--store-max", "10GB")
        Path(self.path("openapi.json")).write_text(self.ask(READER, "GET", "/v1/openapi.json")[1], encoding="utf-8")
        os.symlink(TYPESCRIPT / "node_modules", self.path("node_modules"))
        shutil.copy(TYPESCRIPT / "client.mts", self.root)
        for words in (["node_modules/.bin/openapi-typescript", "openapi.json", "--output", "gossip.d.mts"],
                      # The generator needs TypeScript 5 as a library. Node.js drops the types by itself.
                      ["node_modules/typescript-7/bin/tsc", "--noEmit", "--strict", "--module", "nodenext", "client.mts"],
                      ["node", "client.mts", self.url]):
            done = subprocess.run(words, cwd=self.root, env=environment(GOSSIP_API_TOKEN=FLAGS), capture_output=True,
                                  text=True, timeout=5 * PATIENCE, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual((self.do("get", "flag/pay"), self.do("keys")), ("off", "flag/b\nflag/pay"))


if __name__ == "__main__":
    sys.exit(not (result := unittest.main(argv=sys.argv[:1] + sys.argv[2:], exit=False).result).wasSuccessful()
             or (77 if result.skipped else 0))
