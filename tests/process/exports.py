#!/usr/bin/env python3
"""Exports of runs and of logs, read back and compared with the events' clocks and payloads.

usage: exports.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs, such as LogTest, choose tests
"""

import base64
import collections
import json
import os
import shutil
import socketserver
import subprocess
import sys
import threading
import unicodedata
import unittest
from pathlib import Path

from fixture import GOSSIP, INPUT_OUTPUT, NO, OK, PATIENCE, USAGE, CommandFixture, gossip, wait_until
from export_readers import READERS, Figure, close, read_clock, read_csv, unescape
from set_back import set_back

GRAPHS = [name for name in READERS if name != "dot" or shutil.which("dot")]
PAYLOADS = [b"</title><script>x</script>]]>", b"&amp; &#0; &", b'"]; a -> b; \\N \\l \\', b"=1+1", b" @A1",
            b"-2", b"'+3", b'a;=1;"=2,=3', b"\t=1", "＝1".encode(), b'x\r\nn9 {"n9":7} 0 y', b"\x1b[2J\x00\x7f",
            b"\xff\xc0\x80\xed\xa0\x80\xe2\x82", "\u202e\u2028\x85\uffff".encode(), "é 日本 🙂 %s".encode()]


class ExportFixture(CommandFixture):
    def do(self, *words, **keywords):
        """The output, which must be UTF-8 and safe for a terminal."""
        result = gossip(*words, **keywords)
        self.assertEqual(result.code, OK, result)
        text = result.out.decode()
        if "--json" not in words:
            self.assertFalse([c for c in set(text) - {"\n"} if unicodedata.category(c) in ("Cc", "Cf", "Zl")])
        return text

    def check_texts(self, words, expected):
        for name in GRAPHS:
            with self.subTest(format=name):
                texts, _ = READERS[name](self.do(*words, "--" + name))
                self.assertEqual([unescape(text) for text in texts.values()], expected)
        self.assertEqual([unescape(row["data"]) for row in read_csv(self.do(*words, "--csv"))], expected)


class RunTest(ExportFixture):
    def play(self, script):
        """Plays a ready script or a text, and returns the words that report on it."""
        if "\n" in script:
            Path(self.path("a&<b>.lab")).write_text(script, encoding="utf-8")
            script = self.path("a&<b>.lab")
        shutil.rmtree(self.path("run"), ignore_errors=True)
        self.do("lab", "run", script, "--seed", "1", "--out", self.path("run"))
        return "lab", "report", self.path("run")

    def shown(self):
        """The run's own record of publications and deliveries, each with the event's name in exports."""
        lines = map(json.loads, Path(self.path("run/latest/events.jsonl")).read_bytes().splitlines())
        shown = [line for line in lines if line["what"] in ("published", "delivered")]
        uses = collections.Counter(line["event"] for line in shown if line["what"] == "published")
        for line in shown:
            line["name"] = line["event"] + ("~" + line["hash"][:8] if uses[line["event"]] > 1 else "")
        return shown

    def true_pasts(self):
        parents, meant, latest = {}, {}, {}
        for line in self.shown():
            if line["what"] == "published":
                dots = {f"{author}:{seq + 1}" for author, count in line["clock"].items() for seq in range(count)}
                parents[line["name"]] = [meant.get((line["node"], dot), latest[dot])
                                         for dot in dots - {line["event"]} if dot in latest]
                latest[line["event"]] = line["name"]
            meant[line["node"], line["event"]] = line["name"]
        return close(parents)

    def check_run(self, script):
        words = self.play(script)
        truth = self.true_pasts()
        for name in {"shiviz", "dot"}.intersection(GRAPHS):
            self.assertEqual(READERS[name](self.do(*words, "--" + name))[1], truth, name)
        self.assertEqual(set(READERS["perfetto"](self.do(*words, "--perfetto"))[0]), set(truth))
        self.assertIn(f" {len(truth)} events", Figure(self.do(*words, "--svg")).description)
        self.assertEqual(
            [(int(row["time_ms"]), row["node"], row["what"], row["event"], row["from"], read_clock(row["clock"]))
             for row in read_csv(self.do(*words, "--csv"))],
            [(line["time_ms"], line["node"], line["what"], line["name"], line.get("from", ""),
              line.get("clock", {})) for line in self.shown()])
        return words, truth

    def lacking(self, words):
        """The counts that each node's counter goes through."""
        entries = json.loads(self.do(*words, "--perfetto"))["traceEvents"]
        names = {entry["pid"]: entry["args"]["name"] for entry in entries if entry["name"] == "process_name"}
        counts = collections.defaultdict(list)
        for entry in entries:
            if entry["name"] == "lacks":
                counts[names[entry["pid"]]].append(entry["args"]["events"])
        return counts

    def test_partition_and_restart(self):
        words, truth = self.check_run(
            'nodes 3\nlink latency 9ms\nat 5s publish n1 "a"\nat 6s partition n1 | n2 n3\nkill n3\n'
            'at 7s publish n1 "b"\nat 8s publish n2 "c"\nat 9s start n3\nat 15s publish n3 "d"\n'
            'at 16s heal\nat 30s publish n2 "e"\nexpect converged within 30s\n')
        self.assertEqual(truth["n3:1"], {"n1:1", "n2:1"})
        for name in ("svg", "perfetto"):
            self.assertEqual(READERS[name](self.do(*words, "--" + name))[1], truth, name)
        self.assertLessEqual({"n3", "kill n3", "heal", "partition", "not running", "n1:1", "a"},
                             set(Figure(self.do(*words, "--svg")).labels))
        self.assertEqual(self.lacking(words)["n3"], [1, 0, 1, 2, 1, 0, 1, 0])
        entries = json.loads(self.do(*words, "--perfetto"))["traceEvents"]
        self.assertEqual(sorted((entry["ph"], entry["ts"] / 1e6) for entry in entries if entry["ph"] in "be"),
                         [("b", 6)] * 4 + [("e", 9)] + [("e", 16)] * 3)

    def test_faults(self):
        """Each stands in its place among the events of its millisecond, and changes no order."""
        words, truth = self.check_run('nodes 2\nat 5s publish n1 "a"\nexpect events n2 1 within 1s\npartition n1 | n2\n'
                                      'kill n2\npublish n1 "b"\nat 7s start n2\nheal\nexpect converged within 1m\n')
        rows = read_csv(self.do(*words, "--csv", "--faults"))
        self.assertEqual([f"{row['node']} {row['what']} {row['data']}".strip() for row in rows], [
            "n1 started", "n2 started", "n1 published a", "n2 delivered", "statement partition n1 | n2",
            "statement kill n2", "n2 killed", "n1 published b", "statement start n2", "n2 started",
            "statement heal", "n2 delivered"])
        self.assertEqual([row for row in rows if row["event"]], read_csv(self.do(*words, "--csv")))
        log = self.do(*words, "--shiviz", "--faults")
        self.assertEqual(READERS["shiviz"](log, has_faults=True)[1], truth)
        self.assertEqual([line.split(" ", 3)[3] for line in log.splitlines() if line.startswith("n2 ")],
                         ["started", "delivered n1:1", "partition n1 | n2", "killed", "started", "heal", "delivered n1:2"])
        self.check(gossip(*words, "--dot", "--faults"), USAGE, b"", "--faults is for")

    def test_keys(self):
        words = self.play('nodes 2\nat 5s put n1 "=a<\\x1b" "1"\nat 6s delete n2 "b"\nat 7s publish n1 "1"\nat 9s expect causal\n')
        for name in GRAPHS:
            self.assertEqual([unescape(text) for text in READERS[name](self.do(*words, "--" + name))[0].values()],
                             [b"(put =a<\x1b) 1", b"(delete b)", b"1"], name)
        self.assertEqual([(row["kind"], row["key"]) for row in read_csv(self.do(*words, "--csv"))],
                         [("put", "=a<\\x1b")] * 2 + [("delete", "b")] * 2 + [("event", "")] * 2)

    def test_exchanges(self):
        words, truth = self.check_run("nodes 2\npush off\nat 5s publish n1 2\nat 9s kill n2\n"
                                      "expect member n2 silent within 1m\n")
        lines = list(map(json.loads, Path(self.path("run/latest/exchanges.jsonl")).read_bytes().splitlines()))
        answers = {None: "no answer", True: "in step", False: "not in step"}
        expected = [(line["time_ms"], line["node"], line["peer"], answers[line.get("in_step")]) for line in lines]
        self.assertEqual({row[3] for row in expected}, set(answers.values()))
        rows = read_csv(self.do(*words, "--csv", "--exchanges", "--faults"))
        self.assertEqual([(int(row["time_ms"]), row["node"], row["peer"], row["data"])
                          for row in rows if row["what"] == "exchange"], expected)
        self.assertEqual(rows, sorted(rows, key=lambda row: int(row["time_ms"])))
        self.assertEqual([(row["node"], row["via"], row["peer"]) for row in rows if row["what"] in ("delivered", "silent")],
                         [("n2", "exchange", "")] * 2 + [("n1", "", "n2")])
        log = self.do(*words, "--shiviz", "--exchanges")
        self.assertEqual(READERS["shiviz"](log, has_faults=True)[1], truth)
        self.assertIn("delivered n1:1 by exchange", log)
        for form, mark in ("--shiviz", " exchange with "), ("--perfetto", '"cat":"exchange"'), ("--svg", '" stroke-opacity=".'):
            self.assertEqual([self.do(*words, form, *more).count(mark) for more in ((), ("--exchanges",))], [0, len(lines)])
        self.assertIn("calls a peer silent", Figure(self.do(*words, "--svg", "--exchanges")).labels)

    def test_arrow_waits_for_its_exchange(self):
        words = self.play("nodes 2\npush off\nat 5s link loss 100% for 3s\npublish n1\nexpect converged within 1m\n")
        (early, _), (late, _) = (Figure(self.do(*words, "--svg", *more)).arrows[0] for more in ((), ("--exchanges",)))
        self.assertGreater(late[0], early[0] + 100)

    def test_campaign(self):
        """Routine and a long wait leave room for the one restore."""
        figure = Figure(self.do(*self.play(
            "nodes 3\nat 1s load 1/s for 2m\nevery 2s for 2m prune any 1 keep 9\nat 30s stop n2\nbackup n2\nstart n2\n"
            "at 60s stop n2\nrestore n2\nstart n2\nat 90s leave n3\nat 8m expect converged\n"), "--svg"))
        self.assertLessEqual({"restore n2", "restored", "left", "prune (61 times)"}, set(figure.labels))
        self.assertGreater(max(figure.dots)[0], 750)

    def test_fork(self):
        words, truth = self.check_run("forked")
        self.assertEqual(truth["n2:1"] & truth["n3:1"], {f"n1:{seq}" for seq in range(1, 6)})
        self.assertEqual(sum("~" in name for name in truth), 4)
        self.assertEqual(sum(row["replaces"] in truth for row in read_csv(self.do(*words, "--csv"))), 5)
        self.assertEqual({counts[-1] for counts in self.lacking(words).values()}, {0})

    def test_epoch_that_has_forgotten(self):
        _, truth = self.check_run(
            "nodes 2\nat 5s publish n1\nat 6s stop n1\nbackup n1\nstart n1\nat 9s publish n1\n"
            "at 12s kill n1 n2\nrestore n1\nstart n1\nat 40s publish n1\nat 60s start n2\n"
            "expect converged within 2m\n")
        self.assertEqual(truth["n1'2:2"], {"n1:1", "n1'2:1"})

    def test_relays_and_cuts(self):
        words = self.play("nodes 3\ntopology line\nat 20s publish n1\nexpect converged within 30s\n")
        figure = Figure(self.do(*words, "--svg"))
        first, second = figure.arrows
        self.assertEqual(first[1], second[0])
        self.assertNotIn("cut link", figure.labels)
        self.assertIn("cut link", Figure(self.do(*self.play("one-way"), "--svg")).labels)

    def test_arrows_wait_for_an_open_way(self):
        """n3 is in nobody's way. Its event marks the moment at which the fault ends."""
        for fault, waits in (("partition n1 | *", True), ("cut n1 -> n2", True), ("kill n2", True),
                             ("partition n3 | *", False), ("cut n2 -> n1", False)):
            words = self.play(f"nodes 3\nat 5s cut n3 <-> *\nlink latency 200ms\n{fault} for 1s\n"
                              f"at {5100 if waits else 5900}ms publish n1\nat 6s publish n3\n"
                              "expect events n2 1 within 1m\n")
            figure = Figure(self.do(*words, "--svg"))
            written, opened = sorted(figure.dots)
            self.assertEqual([start for start, _ in figure.arrows],
                             [(opened[0], written[1]) if waits else written], fault)

    def test_ending_names_the_format(self):
        words = self.play("nodes 1\npublish n1\n")
        for name, options, form in ("a.SVG", (), "--svg"), ("a.csv", (), "--csv"), ("b.csv", ("--dot",), "--dot"):
            self.do(*words, self.path(name), *options)
            self.assertEqual(Path(self.path(name)).read_text(encoding="utf-8"), self.do(*words, form))
        self.check(gossip("lab", "report", "--svg", self.path("c.svg")), USAGE, b"", "the directory first")
        self.check(gossip(*words, self.path("a.pdf")), USAGE, b"", "rsvg-convert")

    def test_clone(self):
        self.check_run("clone")

    def test_floors_and_leavers(self):
        for script in ("pruned", "leavers"):
            words, _ = self.check_run(script)
            self.assertEqual({counts[-1] for counts in self.lacking(words).values()}, {0}, script)

    def test_file_and_refusals(self):
        words, file = self.play("split"), self.path("figure.svg")
        self.assertEqual(json.loads(self.do(*words, file, "--svg", "--json")), {"file": file})
        self.check(gossip(*words, file, "--csv"), NO, b"", "exists already")
        self.assertEqual(Path(file).read_text(encoding="utf-8"), self.do(*words, "--svg"))
        self.check(gossip(*words, "--svg", "--csv", "--dot"), USAGE, b"", "two formats")
        self.check(gossip(*words, "--svg", "--json"), USAGE, b"", "two formats")
        self.check(gossip("lab", "list", "--dot"), USAGE, b"", "list does not take --dot")

    def test_no_events(self):
        self.check_run("nodes 1\n")

    def test_text_stays_text(self):
        quoted = ["".join(f"\\x{byte:02x}" for byte in payload) for payload in PAYLOADS]
        words = self.play("nodes constructor\nat 20s\nheal\n" +
                          "".join(f'at +1s publish * "{text}"\n' for text in quoted) + "expect causal\n")
        self.check_texts(words, PAYLOADS)


class LogTest(ExportFixture):
    def up(self, place, join=None, name=None):
        if not os.path.exists(self.path(place)):
            self.init(name or place, self.path(place), None if place == "a" else self.path("a/cluster.key"))
        return self.start(self.path(place), "--period", "50", "--alone-after", "1ms",
                          *(["--join", join.address] if join else []))

    def at(self, place, verb, *words, **keywords):
        return self.do(verb, "--dir", self.path(place), *words, **keywords)

    def tell(self, writer, reader, text):
        self.at(writer, "publish", text)
        self.at(reader, "wait", "clock", self.at(writer, "clock", "--token").strip(), "--timeout", "50s")

    def check_log(self, place, *filters):
        """Returns the rows of the CSV."""
        events = [json.loads(line) for line in self.at(place, "log", "--json", *filters).splitlines()]
        truth = {b["dot"]: {a["dot"] for a in events if a is not b and b["clock"].get(a["author"], 0) >= a["seq"]}
                 for b in events}
        for name in GRAPHS:
            pasts = READERS[name](self.at(place, "log", "--" + name, *filters))[1]
            if not any("…" in event for event in pasts):  # Else two events share a dot in the SVG.
                self.assertEqual(pasts, truth, (name, filters))
        rows = read_csv(self.at(place, "log", "--csv", *filters))
        self.assertEqual(
            [(row["event"], row["time"], read_clock(row["clock"]), row["hash"], row["supersedes"]) for row in rows],
            [(line["dot"], line["time"], line["clock"], line["hash"], line.get("supersedes", "")) for line in events])
        return rows

    def test_restart_filters_and_floor(self):
        a = self.up("a")
        b = self.up("b", a)
        self.tell("a", "b", "one")
        self.tell("b", "a", "two")
        b.end()
        self.at("a", "put", "=key", "three")
        a.end()
        b = self.up("b")
        self.at("b", "delete", "=key")
        a = self.up("a", b)
        self.tell("b", "a", "five")
        self.tell("a", "b", "six")
        self.assertEqual([(row["kind"], row["key"]) for row in self.check_log("a")[1:4]],
                         [("event", ""), ("put", "=key"), ("delete", "=key")])
        self.assertIn("(put =key) three", self.at("a", "log", "--shiviz"))
        for count, *filters in [(3, "--limit", "3"), (3, "--author", "b"), (0, "--since", "9999-01-01"),
                                (1, "--after", "a:1", "--before", "b:2")]:
            self.assertEqual(len(self.check_log("a", *filters)), count)
        self.at("a", "prune", "--older-than", "0s", "--timeout", "50s")
        self.tell("b", "a", "seven")
        self.tell("a", "b", "eight")
        running = self.check_log("a")
        self.assertEqual([row["event"] for row in running], ["b:4", "a:4"])
        self.assertIn("6 older events are pruned", gossip("log", "--dir", self.path("a"), "--dot").err)
        a.end()
        self.assertEqual(self.check_log("a"), running)

    def test_two_nodes_of_one_name(self):
        self.up("other", self.up("a"), name="a")
        self.tell("a", "other", "one")
        self.tell("other", "a", "two")
        self.assertEqual(len({row["author"] for row in self.check_log("a")}), 2)

    def test_fork_and_epoch(self):
        b = self.up("b", a := self.up("a"))
        self.tell("a", "b", "common")
        a.end()
        files = {path.name: path.read_bytes() for path in Path(self.path("a")).iterdir() if path.is_file()}
        a = self.up("a", b)
        self.tell("a", "b", "one side")
        self.at("b", "publish", "has seen one side")
        a.end()
        b.end()
        set_back(self.path("a"), files)
        a = self.up("a")
        self.assertEqual(self.at("a", "publish", "other side"), "a:2\n")
        b = self.up("b", a)
        wait_until(lambda: "other side" in self.at("b", "log"), "a has written it again")
        b.end()
        self.assertTrue(any(row["supersedes"] for row in self.check_log("b")))
        self.assertIn("epoch-open", [row["kind"] for row in self.check_log("b", "--all")])
        self.assertEqual([row["data"] for row in self.check_log("b", "--contested")], ["one side"])

    def answer(self, events):
        """Plays a node whose log has these (author, clock, second, payload). Returns the words for it."""
        body = "".join(json.dumps({
            "author": author, "seq": clock[author], "clock": clock, "hash": "ab" * 32,
            "time": f"2026-01-02T03:{second // 60:02}:{second % 60:02}Z",
            "data_base64": base64.b64encode(payload).decode()}) + "\n" for author, clock, second, payload in events)

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                while self.rfile.readline().strip():
                    pass
                try:
                    self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
                except ConnectionError:
                    pass  # The command has read enough.

        server = socketserver.UnixStreamServer(os.path.join(self.init("a"), "api.sock"), Handler)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return "log", "--dir", self.path("a")

    def test_text_stays_text(self):
        words = self.answer(("-a", {"-a": i + 1}, i, payload) for i, payload in enumerate(PAYLOADS + [b""]))
        self.check_texts(words, PAYLOADS + [b""])

    def test_long_payload(self):
        self.up("a")
        payload = "日".encode() * 20000 + b"\xff"
        self.at("a", "publish", "-", stdin=payload)
        self.assertEqual(unescape(read_csv(self.at("a", "log", "--csv"))[0]["data"]), payload)
        for name in GRAPHS:
            self.assertRegex(READERS[name](self.at("a", "log", "--" + name))[0]["a:1"], "^日{10,333}…$")

    def test_wall_clocks_that_disagree(self):
        words = self.answer([("a", {"a": 1}, 50, b""), ("b", {"a": 1, "b": 1}, 0, b""), ("a", {"a": 2}, 51, b"")])
        for name in GRAPHS:
            self.assertEqual(READERS[name](self.do(*words, "--" + name))[1],
                             {"a:1": set(), "b:1": {"a:1"}, "a:2": {"a:1"}})

    def test_many_events(self):
        words = self.answer(("ab"[i % 2], {"a": i // 2 + 1, "b": (i + 1) // 2}, i, b"x") for i in range(3000))
        text = self.do(*words, "--svg")
        self.assertIn("3000 events in 50 min; the 2999 arrows are too many", Figure(text).description)
        self.assertLess(len(text), 50000)
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer, "wb") as closed, open("/dev/full", "wb") as full:
            for option in ("--csv", "--shiviz"):
                for out, code, complaints in ((closed, OK, 0), (full, INPUT_OUTPUT, 1)):
                    done = subprocess.run([GOSSIP, *words, option], stdout=out, stderr=subprocess.PIPE,
                                          timeout=PATIENCE, check=False)
                    self.assertEqual((done.returncode, done.stderr.count(b"\n")), (code, complaints))

    def test_too_many_events(self):
        words = self.answer([("a", {"a": i + 1}, 0, b"") for i in range(2500)] +
                            [("n0", {f"n{i}": 1 for i in range(4999)}, 0, b"")])
        self.check(gossip(*words, "--dot"), NO, b"", ["at most 2500 events", "--limit"])
        self.assertEqual(self.do(*words, "--csv").count("\n"), 2502)

    def test_refusals(self):
        words = "log", "--dir", self.init("a")
        self.check(gossip(*words, "--svg", "--dot"), USAGE, b"", "--svg and --dot are two formats")
        self.check(gossip(*words, "--json", "--csv"), USAGE, b"", "--csv and --json are two formats")
        self.check(gossip(*words, "--csv", "--after", "a:9"), NO, b"", "a:9")


if __name__ == "__main__":
    if not unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]], exit=False).result.wasSuccessful():
        sys.exit(1)
    if "dot" not in GRAPHS:
        print("skipped: without Graphviz, --dot was not read back")
        sys.exit(77)
