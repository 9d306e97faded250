#!/usr/bin/env python3
"""Tokens that read only some keys.

usage: cli_read_prefixes.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import http.client
import itertools
import json
import secrets
import sys
import unittest
from pathlib import Path
from urllib.parse import urlencode

from fixture import OK, PATIENCE, PERMISSION, gossip, wait_until
from set_back import set_back
from sidecar import LINES, READER, SidecarFixture

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "python"))
import gossip_node  # pylint: disable=wrong-import-position

LIMITED = secrets.token_hex(16)
FOREIGN = "hidden"  # Each foreign key, value and event has this word, and no request does.
OPEN = set("get getMany history planUndo keys sum view log watch wait clock relation start status describe health readiness "
           "put delete putMany".split())
TEXTS = ["1", "0", "now", "n1", "b", "b:1..b:3", "n1:1", "b:2", "1h", "", "h", "price/", "price", "cart/", "caught-up"]


class PrefixesTest(SidecarFixture):
    def setUp(self):
        super().setUp()
        self.write_tokens(f"{LINES}{LIMITED} read price/ write cart/\n")

    def call(self, *words, **keywords):
        return gossip(words[0], "--dir", self.url, *words[1:], env={"GOSSIP_API_TOKEN": LIMITED}, **keywords)

    def make_trouble(self):
        """Conflicts, a fork whose put is written again, and an eviction that takes a put back."""
        def at(directory, *words):
            self.check(gossip(words[0], "--dir", directory, *words[1:]), OK)

        def write(directory, text):
            at(directory, "put", f"{FOREIGN}/k", f"{FOREIGN} {text}")
            at(directory, "put", "price/pen", text)
            at(directory, "publish", FOREIGN)

        b, c = (self.init(name, cluster=f"{self.n1}/cluster.key") for name in "bc")
        files = self.tree(b)
        self.up("--period", "100ms")
        write(self.n1, "own")
        for directory in b, c:
            node = self.start(directory, "--alone-after", "1ms")
            write(directory, "first")
            node.end()
            node = self.start(directory, "--join", self.node.address)
            at(directory, "publish", "--received-by", "1", FOREIGN)
            node.end()
        self.do("evict", "--yes", "--after", "c:1", "c")
        self.node.end()
        set_back(b, files)
        node = self.start(b, "--alone-after", "1ms", "--period", "100ms")
        write(b, "second")
        self.up("--period", "100ms", "--join", node.address)
        node.wait_line("event=cut")
        wait_until(lambda: f"{FOREIGN} second" in self.do("view", "--json"), "the fork is mended")

    def see(self, method, target, body):
        """The status, and all that comes before a stream falls silent."""
        connection = self.connect()
        answer = self.begin(LIMITED, method, target, body, connection)
        seen = str(answer.headers).encode()
        try:
            if connection.sock:
                connection.sock.settimeout(0.05)
            while part := answer.read1():
                seen += part
        except (TimeoutError, http.client.IncompleteRead):
            pass
        connection.close()
        return answer.status, seen.decode(errors="replace")

    def test_no_route_shows_a_foreign_key(self):
        self.make_trouble()
        served = set()
        for path, methods in json.loads(self.ask(READER, "GET", "/v1/openapi.json")[1])["paths"].items():
            for method, route in methods.items():
                name = route["operationId"].removesuffix("Array")
                names = [each["name"] for each in route.get("parameters", []) if each.get("in") == "query"]
                usual = {"key": "cart/a" if method in ("put", "delete") else "price/pen", "prefix": "price/", "range": "b:1..b:3",
                         "a": "n1:1", "b": "n1:2", "clock": "n1:1"}
                usual = {argument: text for argument, text in usual.items() if argument in names}
                body = {"getMany": "price/pen\n", "putMany": "cart/a\tv\n", "put": "v"}.get(name)
                tries = [usual, {}, {"key": "price/"}, {"prefix": "price/"}] + [
                    {**usual, argument: text} for argument, text in itertools.product(names, TEXTS)
                    if name in OPEN and argument not in ("timeout_ms", "received_by", "context", "complete")]
                for arguments in tries:
                    if name == "wait":
                        arguments = {"timeout_ms": "1", **arguments}
                    status, seen = self.see(method.upper(), f"{path}?{urlencode(arguments)}", body)
                    self.assertNotIn(FOREIGN, seen, (method, path, arguments))
                    self.assertTrue(name in OPEN or status in (400, 403), (name, status))
                    served |= {name} if status == 200 else set()
        self.assertEqual(served, OPEN)

    def test_a_refusal_is_whole_and_tells_nothing(self):
        self.up()
        self.do("put", "wage/ann", "1")
        self.assertEqual(*(self.ask(LIMITED, "GET", "/v1/value?key=wage/" + name) for name in ("ann", "nobody")))
        self.assertEqual(self.ask(LIMITED, "POST", "/v1/values/get", "price/pen\nwage/ann\n")[0], 403)
        self.assertEqual(self.ask(LIMITED, "PUT", "/v1/value?key=price/pen", "0")[0], 403)

    def test_a_refusal_advises_what_can_be_done(self):
        self.write_tokens(f"{LIMITED} read cart/ price/ write cart/\n")
        self.up()
        self.assertRegex(self.call("get", "wage/ann").err, "name a key or a prefix under cart/ or price/ .*`TOKEN read write cart/`$")
        for words in ("status", "--exit-code"), ("peers",):
            self.assertRegex(self.call(*words).err, "takes no key; .*to read all keys, the token needs")

    def test_a_stream_ends_when_its_token_is_narrowed(self):
        self.up()
        stream = self.begin(READER, "GET", "/v1/watch")
        self.write_tokens(f"{READER} read price/\n")
        wait_until(lambda: self.ask(READER, "GET", "/v1/keys")[0] == 403, "the file is read")
        self.do("put", FOREIGN, FOREIGN)
        try:
            seen = stream.read()
        except http.client.IncompleteRead as end:
            seen = end.partial
        self.assertNotIn(FOREIGN.encode(), seen)

    def test_verbs_work_under_the_prefixes(self):
        self.up()
        self.do("put", "price/pen", "2")
        Path(self.path("rows.csv")).write_text("key,value\ncart/a,1\n")
        for words in (["get", "price/pen"], ["keys", "price/"], ["view", "price/"], ["watch", "--key", "price/", "--count", "1"],
                      ["load", self.path("rows.csv")], ["resolve", "cart/a", "--with", "cat"], ["undo", "--key", "cart/", "--yes", "n1:2"]):
            self.check(self.call(*words), OK)
        for words in ["get", "wage/ann"], ["keys"], ["keys", "price"], ["view"], ["watch"], ["undo", "--yes", "n1:1"], ["peers"]:
            self.check(self.call(*words), PERMISSION, err="under price/ or cart/")

    def test_python_works_under_the_prefixes(self):
        self.up()
        self.do("put", "price/pen", "2")
        with gossip_node.connect(self.url, token=LIMITED, timeout=PATIENCE) as node:
            node.put("cart/a", b"1")
            self.assertEqual((node.get("cart/a").data, node.view("price/")["price/pen"].data), (b"1", b"2"))
            for call in lambda: node.get("wage/ann"), lambda: len(node.view()), node.peers:
                self.assertRaisesRegex(gossip_node.Error, "under price/ or cart/", call)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
