#!/usr/bin/env python3
"""Who lags and why, the port of the live page, and `gossip top` on a terminal.

usage: cli_live.py GOSSIP BENCHMARK [NAME]...    BENCHMARK is benchmark_page, which plays 50 peers
"""

import contextlib
import fcntl
import http.client
import json
import os
import pathlib
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import (CONFIGURATION, GOSSIP, NO, NO_NODE, OK, PATIENCE, PERMISSION, USAGE, CommandFixture, Connection,
                     environment, gossip, wait_until)

BENCHMARK = os.path.abspath(sys.argv[2])
ENTER, LEAVE = b"\x1b[?1049h", b"\x1b[?7h\x1b[?25h\x1b[?1049l"

# Runs a command as a shell runs a job, in a process group that has the terminal.
SHELL = """
import fcntl, os, signal, sys, termios
fcntl.ioctl(0, termios.TIOCSCTTY, 0)
job = os.fork()
if job == 0:
    os.setpgid(0, 0)
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)
    os.tcsetpgrp(0, os.getpid())
    for number in signal.SIGTTOU, signal.SIGINT, signal.SIGTSTP, signal.SIGHUP:
        signal.signal(number, signal.SIG_DFL)
    os.execv(sys.argv[1], sys.argv[1:])
while os.WIFSTOPPED(status := os.waitpid(job, os.WUNTRACED)[1]):
    os.write(1, b"[stopped]")
sys.exit(os.waitstatus_to_exitcode(status))
"""


def request(connection, path, method="GET", **more):
    with contextlib.closing(connection):
        connection.request(method, path, **more)
        answer = connection.getresponse()
        answer.body = answer.read()
        return answer


COOKIES = {}  # By port, as a browser would have them after its first visit.


def fetch(port, path="/", method="GET", **headers):
    headers = {"Cookie": COOKIES.get(port, "")} | headers
    return request(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE), path, method, headers=headers)


def live(directory, holds, query=""):
    """The first answer for which something holds."""
    def look():
        answer = json.loads(request(Connection(directory), "/v1/live" + query).body)
        return holds(answer) and answer
    return wait_until(look, "the answer")


def member(directory, name, **fields):
    def find(answer):
        return [told for told in answer["members"] if told["name"] == name and fields.items() <= told.items()]
    return find(live(directory, find))[0]


class Terminal:
    """`gossip top` on a pseudo-terminal."""

    def __init__(self, directory, *arguments, rows=24, columns=80, term="xterm"):
        self.master, self.slave = os.openpty()
        self.settings = termios.tcgetattr(self.slave)
        self.resize(rows, columns)
        self.shell = subprocess.Popen([sys.executable, "-S", "-c", SHELL, GOSSIP, "top", "--dir", directory, *arguments],
                                      stdin=self.slave, stdout=self.slave, stderr=self.slave, start_new_session=True,
                                      env=environment(TERM=term, NO_COLOR=""))

    def close(self):
        # After a hangup alone, LeakSanitizer can spin for ever while the program exits.
        job = os.tcgetpgrp(self.master) if self.shell.poll() is None else 0
        if job > 0:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(job, signal.SIGKILL)
        os.close(self.master)
        os.close(self.slave)
        self.shell.kill()
        self.shell.wait(PATIENCE)

    def resize(self, rows, columns):
        self.rows, self.output = rows, b""
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def read(self):
        while select.select([self.master], [], [], 0)[0]:
            self.output += os.read(self.master, 65536)
        return self.output

    def lines(self):
        """The last frame, without colours."""
        frame = self.read().split(b"\x1b[1H\x1b[K")[-1].decode(errors="replace")
        return re.split(r"\x1b\[\d+H\x1b\[K", re.sub(r"\x1b\[\d+m", "", frame))

    def shows(self, pattern):
        def look():
            lines = self.lines()
            return len(lines) == self.rows and re.search(pattern, "\n".join(lines), re.M) and lines
        return wait_until(look, pattern)

    def type(self, keys):
        os.write(self.master, keys)

    def signal(self, number):
        os.killpg(os.tcgetpgrp(self.master), number)

    def end(self):
        wait_until(lambda: self.read() and self.shell.poll() is not None, "the end")
        return self.shell.returncode

    def is_restored(self):
        return termios.tcgetattr(self.slave) == self.settings and self.read().rfind(LEAVE) > self.output.rfind(ENTER)


class Fixture(CommandFixture):
    def setUp(self):
        super().setUp()
        self.n1 = self.init()

    def publish(self, directory, data, query=""):
        self.assertEqual(request(Connection(directory), "/v1/events" + query, "POST", body=data).status, 200)

    def join(self, name, node, *arguments):
        return self.start(self.init(name, cluster=self.n1 + "/cluster.key"), "--join", node.address, *arguments)

    def play_fifty_peers(self):
        players = subprocess.Popen([BENCHMARK, GOSSIP, "200", "20"], cwd=self.root)
        self.addCleanup(players.wait)
        self.addCleanup(players.kill)
        log = pathlib.Path(self.path("node.log"))
        wait_until(lambda: log.exists() and b"event=ready" in log.read_bytes(), "the node")
        return self.path("node")


class Answers(Fixture):
    def assert_called(self, word, **released):
        member(self.n1, "n2", shown_as=word, **released)
        for verb, between in ("top", ""), ("members", r"\w+ +"), ("peers", r"\w+ +\S+ +"), ("status", None):
            if between is not None or word != "removed":
                pattern = rf"\npeers .* 1 {word}," if between is None else rf"\nn2 +{between}{word} "
                if (verb, word) == ("top", "removed"):
                    pattern = r"\nn1 +self .*\nand 1 former member;"
                wait_until(lambda: re.search(pattern, gossip(verb, "--dir", self.n1).out.decode()), verb + pattern)

    def test_all_verbs_have_one_word_for_a_member(self):
        first = self.start(self.n1, "--period", "20")
        second = self.join("n2", first)
        self.assert_called("alive")
        second.end()
        self.assert_called("unheard", state="silent")
        first.end()
        self.assertRegex(gossip("members", "--dir", self.n1).out.decode(), r"\nn2 +\w+ +unknown .*\nn1 +\w+ +self ")
        first = self.start(self.n1)
        self.assert_called("unheard", state="unreached")
        first.end()
        self.start(self.n1, "--period", "20", "--absent-after", "1s")
        self.assert_called("unheard", state="absent")
        self.assertEqual(gossip("remove", "--dir", self.n1, "n2").code, OK)
        self.assert_called("removed", state="evicted")

    def test_a_peer_stops_and_catches_up_and_leaves(self):
        first = self.start(self.n1, "--period", "20")
        second = self.join("n2", first)
        self.publish(self.n1, b"one")
        self.check(gossip("wait", "--dir", self.n1, "received", "n1:1"), OK)
        member(self.n1, "n2", state="in-step", lacks=0, behind_ms=None, level="good", address=second.address)
        second.end()
        self.publish(self.n1, b"two")
        self.publish(self.n1, b"three")
        member(self.n1, "n2", state="silent", lacks=2, level="bad")
        answer = live(self.n1, bool)
        silent = answer["members"][0]
        self.assertEqual(silent["behind_ms"], answer["time_ms"] - answer["events"][1]["time_ms"])
        self.assertEqual(answer["summary"], "its peer lags or does not answer")
        self.assertRegex(answer["problems"][0], "^alone: ")
        self.assertRegex(gossip("top", "--dir", self.n1).out.decode(), r"\nn2 +unheard +2 .*  " + silent["why"])
        self.start(second.directory, "--join", first.address)
        member(self.n1, "n2", state="in-step", lacks=0)
        self.assertEqual(gossip("leave", "--dir", second.directory).code, OK)
        member(self.n1, "n2", state="left", lacks=None, level="gone")

    def test_a_peer_that_answers_and_takes_no_more_events(self):
        # A peer is behind after 2 s and a few periods, and stuck after 30 periods. This period leaves 9 s between.
        first = self.start(self.n1, "--period", "500")
        self.join("n2", first, "--budget", "events=10")
        member(self.n1, "n2", state="in-step")
        self.publish(self.n1, b"x\n" * 1000, "?lines=1")
        self.join("never-in-step", first, "--budget", "events=10")
        for name in "n2", "never-in-step":
            self.assertGreater(member(self.n1, name, state="behind", level="unsure")["lacks"], 100)

    def test_a_peer_that_only_others_hear(self):
        first = self.start(self.n1, "--period", "50", "--allow-faults")
        self.join("n2", first, "--period", "50")
        third = self.join("n3", first, "--period", "50")
        member(third.directory, "n2", state="in-step")
        member(self.n1, "n3", state="in-step")
        request(Connection(self.n1), "/v1/faults", "POST", body=f"both {third.address} cut")
        self.publish(self.n1, b"question")
        member(self.n1, "n3", state="indirect")
        live(third.directory, lambda answer: answer["kept"] == 1)
        self.publish(third.directory, b"its clock confirms the question")
        member(self.n1, "n3", state="indirect", lacks=0)

    def test_events_come_once_and_short(self):
        self.start(self.n1)
        self.publish(self.n1, ("x" + "ä" * 500).encode())
        self.publish(self.n1, b"")
        first = live(self.n1, lambda answer: answer["kept"] == 2)
        self.assertEqual([event["text"] for event in first["events"]], ["x" + "ä" * 59 + "...", ""])
        self.check(gossip("put", "--dir", self.n1, 'k"\n', "v"), OK)
        self.check(gossip("delete", "--dir", self.n1, 'k"\n'), OK)
        query = "?from=%d&started_ms=%d" % (first["next"], first["started_ms"])
        events = live(self.n1, lambda answer: answer["kept"] == 4, query)["events"]
        self.assertEqual([(event["clock"], event["text"]) for event in events],
                         [([3], r'put k"\n = v'), ([4], r'delete k"\n')])
        self.assertGreaterEqual(events[0]["arrived_ms"], events[0]["time_ms"])
        self.assertEqual(len(live(self.n1, bool, query + "0")["events"]), 4)  # Of another start.
        for query in "from=x", "limit=0", "started_ms=-1", "full=1":
            self.assertEqual(request(Connection(self.n1), "/v1/live?" + query).status, 400)

    def test_a_flood_is_sampled_and_readers_share_a_look(self):
        node = self.play_fifty_peers()
        answer = live(node, lambda answer: answer["sample"] and len(answer["events"]) == 512
                      and answer["rates"]["delivered"] > 0)
        self.assertEqual(answer["rates"]["published"], 0)
        self.assertGreater(len({event["author"] for event in answer["events"]}), 25)
        times = sorted({live(node, bool, "?limit=1")["time_ms"] for _ in range(20)})
        self.assertEqual([(a, b) for a, b in zip(times, times[1:]) if b - a < 249], [])

    def test_a_reader_is_told_what_the_look_of_another_has_skipped(self):
        self.start(self.n1)
        self.publish(self.n1, b"first")
        query = "?from=2&started_ms=%d" % live(self.n1, bool)["started_ms"]
        self.publish(self.n1, b"x\n" * 1000, "?lines=1")
        other = live(self.n1, lambda answer: answer["kept"] == 1001)
        answer = live(self.n1, lambda answer: answer["time_ms"] > other["time_ms"], query)
        self.assertEqual((answer["sample"], len(answer["events"]), answer["events"][-1]["seq"]), (True, 100, 1001))
        self.assertFalse(live(self.n1, bool, query.replace("=2&", "=1002&"))["sample"])

    def test_the_benchmark_gives_a_figure(self):
        result = gossip(GOSSIP, "4", "20", command=BENCHMARK, cwd=self.root)
        self.check(result, OK)
        self.assertGreater(json.loads(result.out)["answer_bytes"], 5000)


class Port(Fixture):
    def serve(self, *arguments, page="0"):
        self.ready = self.start(self.n1, "--page", page, *arguments).wait_line("event=ready")
        port = int(re.search(r" page=http://127\.0\.0\.1:(\d+)/ ", self.ready)[1])
        self.url = gossip("page", "--dir", self.n1).out.decode().strip()
        self.secret = re.fullmatch(rf"http://127\.0\.0\.1:{port}/\?secret=([0-9a-f]{{32}})", self.url)[1]
        COOKIES[port] = fetch(port, "/?secret=" + self.secret).headers["Set-Cookie"].partition(";")[0]
        return port

    def test_it_needs_its_secret(self):
        port = self.serve()
        self.publish(self.n1, b"sesame")
        name, wrong = COOKIES[port].partition("=")[0], self.secret[:-1] + "x"
        for cookie in "", name, name + "=", f"{name}={wrong}", COOKIES[port][:-1], COOKIES[port] + "0", "x" + COOKIES[port]:
            for path in "/", "/v1/live", "/live.js", "/?secret", "/?secret=", "/?secret=" + wrong, "/v1/live?secret=" + wrong:
                answer = fetch(port, path, Cookie=cookie)
                self.assertEqual((answer.status, answer.headers["Set-Cookie"]), (403, None), (cookie, path))
                self.assertIn(b"gossip page", answer.body)
        first = fetch(port, "/?secret=" + self.secret, Cookie="")
        self.assertEqual((first.status, first.headers["Location"]), (303, "./"))
        self.assertIn("; HttpOnly; SameSite=Lax", first.headers["Set-Cookie"])
        self.assertIn(b"sesame", fetch(port, "/v1/live", Cookie=f"a=b; {name}=old; {COOKIES[port]}; c=d").body)
        self.assertEqual(fetch(port, "/v1/page").status, 404)

    def test_the_secret_is_the_nodes_own_and_lasts(self):
        secrets, names = [], []
        os.mkdir(self.path("w"))
        for directory in self.n1, self.n1, self.init("n2"):
            self.n1 = directory
            port = self.serve("--verbose", "--writers", self.path("w"))
            secrets.append(self.secret)
            names.append(COOKIES[port].partition("=")[0])
            self.check(gossip("page", "--dir", self.path("w")), PERMISSION)
            shown = b"".join(gossip(*words, "--dir", directory).out for words in (["status"], ["status", "--json"], ["top", "--json"]))
            node = self.nodes.pop()
            node.end()
            self.assertNotIn(self.secret, shown.decode() + "".join(node.lines))
        self.assertEqual([len(set(secrets[:2])), len(set(secrets)), len(set(names))], [1, 2, 2])
        self.start(self.n1)
        self.check(gossip("page", "--dir", self.n1), NO, err="--page PORT")

    def test_it_is_on_loopback_unless_told_otherwise(self):
        for page in "0", ":0", "localhost:0", "127.0.0.1:0":
            self.assertEqual(fetch(self.serve(page=page)).status, 200)
            self.assertEqual(self.nodes.pop().end()[0], OK)
        # There is no such directory, so nothing listens even if the options pass.
        for options, code, words in [("--page 0.0.0.0:0", USAGE, "--page-host NAME"),
                                     ("--page [::]:0", USAGE, "no TLS"),
                                     ("--page n1.test:80", USAGE, "in digits"),
                                     ("--page 65536", USAGE, "port"),
                                     ("--page-host n1.test", USAGE, "needs --page"),
                                     ("--page 0 --page-host n1.test:80", USAGE, "without a port"),
                                     ("--page 0" + " --page-host a" * 17, USAGE, "more than 16"),
                                     ("--page 0.0.0.0:0 --page-host n1.test", CONFIGURATION, "missing")]:
            self.check(gossip("node", "--dir", self.path("missing"), "--listen", "127.0.0.1:0", *options.split()),
                       code, err=words)

    def test_a_port_that_is_taken(self):
        port = self.serve()
        self.check(gossip("node", "--dir", self.init("n2"), "--listen", "127.0.0.1:0", "--page", str(port)),
                   CONFIGURATION, err=f"--page 127.0.0.1:{port}: another process")

    def test_foreign_hosts_are_refused(self):
        port = self.serve("--page-host", "n1.test")
        for status, hosts in [(200, ["localhost:1", "[::1]", "n1.test", "N1.test:80"]),
                              (403, ["other.test", "n1.test.other.test", "n1.tes", "n1.test:x", "localhost.test", ""])]:
            for host in hosts:
                self.assertEqual([fetch(port, path, Host=host).status for path in ("/", "/v1/live")], [status] * 2, host)

    def test_each_port_serves_only_its_own(self):
        port = self.serve("--http", "127.0.0.1:0", "--page-host", "n1.test")
        probes = int(re.search(r" http=127\.0\.0\.1:(\d+)", self.ready)[1])
        for method in "POST", "PUT", "DELETE", "OPTIONS":
            for path in "/", "/v1/live", "/v1/events", "/v1/stop":
                answer = fetch(port, path, method)
                self.assertEqual((answer.status, answer.headers["Allow"]), (405, "GET, HEAD"))
        for path in "/v1/log", "/v1/status", "/metrics", "/../node.key":
            self.assertEqual(fetch(port, path).status, 404)
        for path in "/", "/live.js", "/live.css", "/icon.svg", "/v1/live":
            answer = fetch(port, path, "HEAD", Cookie="a" * 16000 + "; " + COOKIES[port])
            self.assertEqual((answer.status, answer.headers["X-Content-Type-Options"]), (200, "nosniff"))
            self.assertRegex(answer.headers["Content-Security-Policy"],
                             r"^default-src 'none'(; [a-z-]+ '(self|none|script)')+$")
            self.assertEqual(fetch(probes, path).status, 404)
        self.assertEqual(fetch(probes, "/healthz", Host="n1.test").status, 403)

    def test_slow_readers_hold_up_nobody(self):
        port = self.serve()
        for number in range(40):
            slow = socket.socket()
            self.addCleanup(slow.close)
            slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
            slow.connect(("127.0.0.1", port))
            slow.sendall(f"GET /live.js HTTP/1.1\r\nHost: localhost\r\nCookie: {COOKIES[port]}\r\n".encode() + b"\r\n" * (number % 2))
        self.publish(self.n1, b"meanwhile")
        self.assertEqual(json.loads(fetch(port, "/v1/live").body)["kept"], 1)
        self.assertEqual(self.nodes.pop().end()[0], OK)


class Top(Fixture):
    def top(self, *arguments, **keywords):
        terminal = Terminal(*arguments, **keywords)
        self.addCleanup(terminal.close)
        return terminal

    def test_every_end_restores_the_terminal(self):
        self.start(self.n1)
        for way in b"q", b"\x03", b"\x1c", signal.SIGTERM:
            top = self.top(self.n1)
            top.shows("^health +ok")
            self.assertNotEqual(termios.tcgetattr(top.slave), top.settings)
            (top.type if isinstance(way, bytes) else top.signal)(way)
            self.assertEqual((top.end(), top.is_restored()), (OK, True), way)

    def test_advice_is_whole_at_80_columns_and_stands_once(self):
        self.start(self.n1, "--join", "127.0.0.1:9")
        lines = self.top(self.n1).shows("^health +problem")
        head = lines[:lines.index("")]
        self.assertFalse([line for line in head if len(line) > 80 or line.endswith(">")], lines)
        verdict = json.loads(gossip("status", "--dir", self.n1, "--json").out)["verdict"]
        self.assertEqual(" ".join(" ".join(head).split()).count(verdict["step"]), 1, lines)

    def test_ctrl_z_restores_it_until_top_goes_on(self):
        self.start(self.n1)
        top = self.top(self.n1)
        for _ in range(2):
            top.shows("^health")
            top.type(b"\x1a")
            wait_until(lambda: b"[stopped]" in top.read(), "the stop")
            self.assertTrue(top.is_restored())
            top.output = b""
            top.signal(signal.SIGCONT)
            wait_until(lambda: top.read().startswith(ENTER), "the screen")
        top.type(b"q")
        self.assertEqual((top.end(), top.is_restored()), (OK, True))

    def test_without_a_screen_it_prints_once(self):
        self.check(gossip("top", "--dir", self.n1), NO_NODE, err="no node is running")
        self.start(self.n1)
        self.assertRegex(gossip("top", "--dir", self.n1).out.decode(), r"\An1 at \S+: no peers\n[^\x1b]+\Z")
        self.assertEqual(json.loads(gossip("top", "--dir", self.n1, "--json").out)["node"], "n1")
        for top in self.top(self.n1, "--once"), self.top(self.n1, "--json"), self.top(self.n1, term="dumb"):
            self.assertEqual(top.end(), OK)
            self.assertIn(b"no peers", top.read())
            self.assertNotIn(ENTER, top.read())

    def test_the_node_stops_and_comes_back_and_hangs(self):
        node = self.start(self.n1)
        top = self.top(self.n1)
        top.shows("^health")
        node.end(signal.SIGKILL)
        top.shows("^no node is running.*last answer:\nn1 at")
        node = self.start(self.n1)
        top.shows(r"\An1 at")
        node.process.send_signal(signal.SIGSTOP)
        top.shows("^the node does not answer")
        top.type(b"q")
        self.assertEqual(top.end(), OK)

    def test_text_stays_text_and_fits(self):
        self.start(self.n1)
        self.publish(self.n1, b"\x1b]0;title\x07\n\n\xff" + "\u009b\u202e".encode())
        self.publish(self.n1, ("漢" * 30).encode())
        top = self.top(self.n1)
        top.shows(re.escape(r"n1:1   {n1:1}  \x1b]0;title\x07\n\n\xff\xc2\x9b\xe2\x80\xae") + "$")
        top.resize(20, 31)
        self.assertLessEqual(max(map(len, top.shows("BEHIND$"))), 31)
        top.shows(r"n1:2   \{n1:2\}  漢{7}>$")
        top.resize(1, 1)
        top.shows("^>$")

    def test_fifty_peers_scroll(self):
        top = self.top(self.play_fifty_peers())
        top.shows(r"(?s)all 50 peers answer.*^p10 .* order \d+.*members 1-11 of 51")
        top.type(b"\x1b[B\x1b[6~")
        top.shows("(?s)WHY\np12 .*members 13-23 of 51")
        top.type(b"     ")
        top.shows("(?s)^p50 .*members 41-51 of 51")
        top.resize(70, 100)
        top.shows("(?s)^p1 .*^p50 .*^q quits$")


def load_tests(loader, classes, pattern):
    """The tests share nothing and mostly wait, so four run at a time."""
    def run(result):
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda test: test(result), [test for tests in classes for test in tests]))
    return run


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
