"""What events.jsonl tells a picture, and `gossip lab report` as a command. tests/browser/ has the page.

    lab_report.py GOSSIP EXAMPLES [TEST...]
"""

import json
import pathlib
import shutil

import labs
from labs import DAMAGED, NO, USAGE

OLD_RESULTS = pathlib.Path(__file__).parent / "../released/c4533f6/lab"

RELAYED = """nodes 3
period 100ms
cut n1 <-> n3
publish n1 "by way of n2"
expect converged within 60s
partition n2 | *
pause n3
resume n3
heal
stop n3
backup n3
restore n3
"""


class ReportTest(labs.LabTest):
    def path(self, name):
        return pathlib.Path(self.place, name)

    def report(self, *arguments, code=labs.OK):
        return "".join(self.finish(self.start("report", *arguments), code))

    def play(self, *arguments):
        """The lines of events.jsonl by kind. Also makes their page."""
        self.lab("run", *arguments)
        self.report()
        kinds = {}
        for line in map(json.loads, self.path("gossip-lab/latest/events.jsonl").read_bytes().splitlines()):
            kinds.setdefault(line["what"], []).append(line)
        return kinds

    def test_senders_sides_and_pauses(self):
        self.path("relayed.lab").write_text(RELAYED)
        for place in "sim", "local":
            with self.subTest(place):
                lines = self.play("relayed.lab", "--on", place)
                written = lines["published"][0]["hash"]
                cuts = [["n1", "n3"], ["n3", "n1"]]
                self.assertEqual(lines["nodes"][0]["nodes"], ["n1", "n2", "n3"])
                self.assertCountEqual([(line["node"], line["from"], line["hash"]) for line in lines["delivered"]],
                                      [("n2", "n1", written), ("n3", "n2", written)])
                self.assertEqual([(line["sides"], line["cuts"]) for line in lines["network"]],
                                 [([], cuts), ([["n2"], ["n1", "n3"]], cuts), ([], [])])
                self.assertEqual([line["node"] for line in lines["paused"] + lines["resumed"]], ["n3", "n3"])
                self.assertEqual(lines["restored"][0]["clock"], {"n1": 1})

    def test_what_replaces_what(self):
        events = {line["hash"]: line for line in self.play("forked")["published"]}
        self.assertCountEqual([(events[line["replaces"]]["event"], events[line["replaces"]]["data"], line["data"])
                               for line in events.values() if "replaces" in line],
                              [("n1:6", "6", "6"), ("n1:7", "7", "7"),
                               ("n1:6", "8", "8"), ("n1:7", "9", "9"), ("n1:8", "10", "10")])
        self.assertEqual([line["event"] for line in events.values() if line.get("internal")], ["n1'2:1"])

    def test_where_the_page_goes(self):
        self.lab("run", "split-crash", "--out", "my runs")
        self.assertIn("'my runs/latest/report.html' is written", self.report("--out", "my runs"))
        usual = self.path("my runs/split-crash-1/report.html")
        page = usual.read_text(encoding="utf-8")
        usual.write_text("stale")
        self.assertEqual(json.loads(self.report("my runs/split-crash-1/", "--json")),
                         {"file": "my runs/split-crash-1/report.html"})
        self.assertEqual(usual.read_text(encoding="utf-8"), page)
        self.assertEqual(self.report("my runs", "-"), page)
        self.report("my runs", "mine.html")
        self.assertIn("exists already", self.report("my runs", "mine.html", code=NO))
        self.assertEqual(self.path("mine.html").read_text(encoding="utf-8"), page)

    def test_no_run(self):
        self.assertIn("gossip-lab has no events.jsonl", self.report(code=NO))
        self.lab("run", "split-crash", "--seeds", "1..2")
        self.assertIn("--seed N", self.report(code=NO))
        self.lab("run", self.write("nodes $n"), "--set", "n=1,2")
        self.assertIn("figure.svg", self.report(code=NO))
        self.assertIn("report takes", self.report("a", "b", "c", code=USAGE))

    def test_files_that_an_editor_has_saved(self):
        shutil.copytree(OLD_RESULTS, self.path("old"))
        page = self.report("old", "-")
        events = self.path("old/events.jsonl")
        events.write_bytes(b"\xef\xbb\xbf" + events.read_bytes().replace(b"\n", b"\r\n")
                           + b'\r\n{"time_ms":1,"what":"of a later release"}')
        self.assertEqual(self.report("old", "-"), page)

    def test_events_cut_off_between_lines(self):
        self.lab("run", "split-crash")
        events = self.path("gossip-lab/latest/events.jsonl")
        text = events.read_text()
        events.write_text(text[:text.rindex("\n", 0, text.rindex('"delivered"')) + 1])
        self.assertIn("cut off: it has 9 publications and deliveries", self.report(code=DAMAGED))

    def test_damaged_exchanges(self):
        self.lab("run", "split-crash")
        good = {"time_ms": 5, "what": "exchange", "node": "n1", "peer": "n2", "answered_ms": 7}
        for key, value in ("time_ms", 4), ("node", "x"), ("peer", None), ("answered_ms", 4):
            self.path("gossip-lab/latest/exchanges.jsonl").write_text(json.dumps(good) + "\n" + json.dumps({**good, key: value}))
            self.assertIn(f'exchanges.jsonl:2: "{key}" is missing', self.report(code=DAMAGED))

    def test_damaged_results(self):
        shutil.copytree(OLD_RESULTS, self.path("bad"))
        start = '{"time_ms":0,"what":"nodes","nodes":["a"]}\n'
        good = {"time_ms": 1, "what": "published", "node": "a", "event": "a:1", "data": "",
                "clock": {"a": 1}, "hash": "00" * 32, "sides": [], "cuts": []}
        for key, value in (("time_ms", -1), ("what", 1), ("node", "b"), ("event", "a:x"), ("event", "b:1"),
                           ("data", 1), ("data_hex", "0"), ("clock", {"b": 1}), ("clock", {"a": 2**60}),
                           ("hash", "00"), ("hash", None), ("sides", [["b"]]), ("cuts", [["a"]])):
            line = {**good, "what": "network" if key in ("sides", "cuts") else "published", key: value}
            self.path("bad/events.jsonl").write_text(start + json.dumps(line))
            self.assertIn(f'bad/events.jsonl:2: "{key}" is missing', self.report("bad", code=DAMAGED))
        self.path("bad/events.jsonl").write_text(start + json.dumps(good)[:40])
        self.assertIn("events.jsonl:2: this is no JSON", self.report("bad", code=DAMAGED))
        self.path("bad/events.jsonl").write_text(json.dumps({"what": "nodes", "nodes": list(map(str, range(1001)))}))
        self.assertIn("more than 1000 nodes", self.report("bad", code=DAMAGED))
        for verdict in "", "[]", '{"checks":[1]}':
            self.path("bad/verdict.json").write_text(verdict)
            self.assertIn("is not the verdict", self.report("bad", code=DAMAGED))
        self.assertFalse(self.path("bad/report.html").exists())


if __name__ == "__main__":
    labs.main()
