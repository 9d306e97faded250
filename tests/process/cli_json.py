#!/usr/bin/env python3
"""The contracts of --json: which fields each verb prints, in which order, and that docs/reference/cli.md tells of
each of them.

usage: cli_json.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import GOSSIP, OK, PATIENCE, CommandFixture, environment, gossip, wait_until

TREE = Path(__file__).resolve().parents[2]
EVENT = "dot author seq clock time hlc hash id data"
INVITATION = "id state uses used rights until"

# A verb, what follows it, and the fields of each line that it prints. n1 and n2 run and are in step;
# what is DIR is stopped.
RUNNING = [
    ("publish", "x", ["dot"]),
    ("publish", "--once key x", ["dot"]),
    ("publish", "--once key x", ["dot repeated"]),
    ("log", "--limit 2", [EVENT] * 2),
    ("watch", "--count 1", [EVENT + " delivery cursor"]),
    ("clock", "", ["node clock"]),
    ("clock", "--token", ["node clock token"]),
    ("relation", "n1:1 n1:2", ["a b relation"]),
    ("put", "--once id k v", ["dot"]),
    ("put", "--once id k v", ["dot repeated"]),
    ("get", "k", ["key count values context"]),
    ("get", "--history k", ["dot time hlc data present"]),
    ("undo", "n1:3", ["key action now old context", "keys planned written skipped refused"]),
    ("keys", "", ["key count"]),
    ("view", "none/", ["reset", "current"]),
    ("load", "-", ["keys written skipped rows"]),
    ("resolve", "k --with cat", ["dot unchanged"]),
    ("add", "n 1", ["dot"]),
    ("sum", "n", ["key sum"]),
    ("put", "--received-by 1 k v", ["dot received_by"]),
    ("delete", "k", ["dot"]),
    ("log", "--limit 2", [EVENT.replace("data", "key data"), EVENT.replace("data", "key deleted data")]),
    ("publish", "--received-by 1 x", ["dot received_by"]),
    ("peers", "", ["name key address state standing in_step heard_ms exchanges answered author "
                   "lacks lacks_since version progress lacks_revocation removed stopped round_trip_ms"]),
    ("members", "", ["name key state self absent removed rights issuer expire_after_ms writes"] * 2),
    ("wait", "received n1:1", ["dot received_by indirect"]),
    ("prune", "--older-than 30d", ["pruned bytes kept why waits_for floor used_before used"]),
    ("status", "", ["node version cluster key author author_id epoch address boot clock read_only start "
                    "standing epochs cuts held peers progress outruns_budget alarms keys conflicts count_age_ms "
                    "strangers restorable leaving datagrams counters budgets disk floor pruning renewals "
                    "renewals_held transport joins verdict running_ms push_limit holds_cluster_key volume"]),
    ("top", "", ["node version started_ms time_ms summary problems warnings verdict kept keys conflicts files limit rates members authors clock next sample events"]),
    ("key", "", ["node key cluster rights issuer certificate"]),
    ("wait", "--timeout 10s in-step", ["in_step"]),
    ("backup", "COPY", ["backup done"]),
    ("invite", "", ["invitation address " + INVITATION]),
    ("invite", "--list", [INVITATION]),
    ("renew", "cluster", ["renewals cluster_key lacking"]),
    ("remove", "n2", ["removed too_old repeated lacking"]),
    ("wait", "revocations", ["confirmed_by"]),
    ("dismiss", "", ["dismissed everywhere"]),
    ("evict", "n2", ["evicted key from admitted unheard repeated lacking"]),
    ("bootstrap", "", ["bootstrapped"]),
    ("page", "", ["url"]),
    ("stop", "", ["stopping only_copies"]),
]
STOPPED = [
    ("log", "--limit 1", [EVENT]),
    ("clock", "", ["node clock"]),
    ("verify", "", ["events faults forks"]),
    ("compact", "", ["before after"]),
    ("import", "ARCHIVE", ["cluster authors events records new waiting refused signer signer_key all_authors"]),
    ("import", "--check ARCHIVE", ["cluster authors events records signer signer_key all_authors"]),
    ("restore", "COPY", ["restored kept"]),
    ("recover", "--force", ["recovered found events unreadable kept cloned waiting archive"]),
]
# Within a line, what has fields of its own.
INSIDE = {
    "start": "state evidence asked answered left_ms",
    "peers": "known alive in_step",
}


def section_of(verb):
    """The part of docs/reference/cli.md that tells of a verb."""
    text = (TREE / "docs/reference/cli.md").read_text(encoding="utf-8")
    part = re.search(r"(?ms)^## %s$(.*?)(?=^## |\Z)" % verb, text)
    return part[1]


def named_in(section):
    names = set(re.findall(r'"([a-z_]+)":', section))
    for words in re.findall(r"`([^`\n]+)`", section):
        names.update(re.findall(r"[a-z_]+", words))
    for words in re.findall(r"(?m)^- `--json`: (.*)", section):
        names.update(re.findall(r"[a-z_]+", words))
    return names


class JsonTest(CommandFixture):
    def hold(self, verb, lines, fields):
        self.assertEqual([" ".join(line) for line in lines], fields, verb)
        # What watch prints is what log prints, and more.
        named = named_in(section_of(verb)) | (named_in(section_of("log")) if verb == "watch" else set())
        for line in lines:
            self.assertLessEqual(set(line), named, "%s: docs/reference/cli.md does not tell of it" % verb)
            for name in set(line) & set(INSIDE):
                if isinstance(line[name], dict):
                    self.assertEqual(" ".join(line[name]), INSIDE[name])
                    self.assertLessEqual(set(line[name]), named)

    def run_all(self, rows, directory):
        tried = set()
        for verb, arguments, fields in rows:
            words = [{"COPY": self.path("copy.db"), "ARCHIVE": self.path("archive")}.get(word, word)
                     for word in arguments.split()]
            place = [] if "--check" in words else ["--dir", directory]
            result = gossip(verb, *place, "--json", *words)
            self.assertEqual(result.code, OK, (verb, result))
            self.hold(verb, [json.loads(line) for line in result.out.splitlines()], fields)
            tried.add(verb)
        return tried

    def test_fields(self):
        first = self.path("n1")
        made = gossip("init", "--dir", first, "--name", "n1", "--json")
        self.hold("init", [json.loads(made.out)], ["node key cluster dir cluster_key"])
        second = self.init("n2", cluster=os.path.join(first, "cluster.key"))
        one, two = self.start(first, "--page", "0"), None
        two = self.start(second, "--join", one.address)
        wait_until(lambda: gossip("wait", "--dir", first, "--timeout", "1s", "in-step").code == OK,
                   "the two are in step")
        tried = self.run_all(RUNNING, first)
        one.end()
        self.check(gossip("export", "--dir", first, self.path("archive")), OK)
        tried |= self.run_all(STOPPED, first)
        two.end()
        third = self.start(self.init("n3")).directory
        joined = gossip("join", "-", "--dir", self.path("n4"), "--name", "n4", "--json",
                        stdin=gossip("invite", "--dir", third).out)
        self.hold("init", [json.loads(joined.out)], ["node key cluster dir cluster_key"])
        tried |= self.run_all([("leave", "", ["dot received_by indirect"])], self.start(self.init("n5")).directory)
        # The verbs that have --json and are tried elsewhere: what runs on, and what needs a fork or an editor.
        with_json = {verb for verb in re.findall(r"(?m)^## ([a-z-]+)$", (TREE / "docs/reference/cli.md").read_text(
            encoding="utf-8")) if "- `--json`: " in section_of(verb)}
        self.assertEqual(with_json - tried, {"init", "join", "dev", "edit", "proof", "lab", "admit", "take-floor"})

    def test_dev(self):
        process = subprocess.Popen([GOSSIP, "dev", "--json", "2"], stdout=subprocess.PIPE,
                                   stderr=subprocess.DEVNULL, env=environment())
        lines = [json.loads(process.stdout.readline()) for _ in range(2)]
        self.hold("dev", lines, ["node dir address pid"] * 2)
        os.kill(lines[1]["pid"], signal.SIGKILL)
        self.hold("dev", [json.loads(process.stdout.readline())], ["node ended"])
        process.terminate()
        self.assertEqual(process.wait(PATIENCE), OK)
        process.stdout.close()

    def test_lab(self):
        verdict = ("passed script on seed end_ms checks latency latency_same_part latency_other_part "
                   "heals longest_gap convergence_ms events deliveries datagrams bytes by_push "
                   "by_exchange reused_names false_alarms")
        for words, fields in (
                ("run carts", [verdict + " results again"]),
                ("report", ["file"]),
                ("run carts --seeds 1..2", [verdict + " again"] * 2 + ["seeds passed failed"])):
            result = gossip("lab", *words.split(), "--json", "--out", self.path("results"))
            self.check(result, OK)
            self.hold("lab", [json.loads(line) for line in result.out.splitlines()], fields)
        listed = gossip("lab", "list", "--json")
        lines = [json.loads(line) for line in listed.out.splitlines()]
        self.hold("lab", lines, ["name title"] * len(lines))
        check = "passed line check time_ms took_ms reached witness"
        node = "node state code address dir pid events part cut_to clock"
        for words, fields in (
                ("up 2", [node] * 2), ("publish n1", ["time_ms line text"]), ("wait", [check]),
                ("status", [node] * 2), ("down", [verdict + " results again"])):
            result = gossip("lab", *words.split(), "--json", "--out", self.path("results"))
            self.check(result, OK)
            self.hold("lab", [json.loads(line) for line in result.out.splitlines()], fields)

    def test_proof(self):
        """Of the golden bytes."""
        text = (TREE / "tests/vectors/proof.txt").read_text(encoding="ascii")
        values = dict(re.findall(r"(?m)^(\S+) = ([0-9a-f]+)$", text))
        name = next(key for key in values if key.endswith("record"))
        path = self.path("proof")
        Path(path).write_bytes(bytes.fromhex(values[name]))
        result = gossip("proof", "--json", "check", path, "--cluster", values["cluster.key"])
        self.assertEqual(result.code, OK, result)
        self.hold("proof", [json.loads(result.out)], ["proof key epoch author_id seq cut a b"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + ["JsonTest." + name for name in sys.argv[2:]], verbosity=2)
