#!/usr/bin/env python3
"""Tests that are made from the command's own tables: its routes, and the options in its help.

usage: cli_tables.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import re
import socket
import subprocess
import sys
import unittest
import urllib.parse

from fixture import DAMAGED, OK, PATIENCE, USAGE, VERBS, CommandFixture, Connection, environment, gossip

try:
    import jsonschema
    import requests_unixsocket
except ImportError as missing:
    print("skipped: %s; scripts/setup test installs it" % missing)
    sys.exit(77)

ON, OFF = ("1", "true", "True", "yes", "ON"), ("0", "false", "FALSE", "no", "off")
ODD = 'q"b\\n\nü€'
# Arguments with which a request has an answer, where it needs some.
NEEDED = {**dict.fromkeys(["/v1/history", "/v1/history.json"], "key=gone"),
          **dict.fromkeys(["/v1/undo", "/v1/undo.json"], "range=n1:1..n1:2"),
          "/v1/value": "key=k", "/v1/sum": "key=n", "/v1/add": "key=n&amount=1", "/v1/relation": "a=n1:1&b=n1:2", "/v1/watch": "count=1", "/v1/view": "dump=1",
          "/v1/wait": "for=in-step", "/v1/proof": "id=ab", "/v1/proof/record": "id=ab"}

# The route of each verb whose help lists the fields of --json, and the fields that only the route has.
ANSWERS = {"publish": ("post", "events"), "put": ("put", "value"), "delete": ("delete", "value"), "add": ("post", "add"), "sum": ("get", "sum"),
           "get": ("get", "value", "base", "base_pruned"), "invite": ("post", "invitations"),
           "log": ("get", "log", "delivery", "cursor", "from", "via"),
           "evict": ("post", "evict", "alive", "taken_back", "unlisted", "keys"),
           "wait": ("get", "wait", "node", "token"),
           **{verb: ("get", verb) for verb in ("keys", "clock", "relation", "peers", "members", "proof", "backup")},
           **{verb: ("post", verb) for verb in ("remove", "admit", "dismiss", "take-floor", "prune", "stop")}}


def closed(schema):
    """The schema, without the room that it leaves for the fields of later versions."""
    if isinstance(schema, list):
        return [closed(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    return {**{key: closed(part) for key, part in schema.items()},
            **({"additionalProperties": False} if "required" in schema else {})}


class TablesTest(CommandFixture):
    def setUp(self):
        super().setUp()
        self.n1 = self.init()
        self.node = self.start(self.n1, "--allow-faults", "--page", "0")
        self.check(gossip("put", "--dir", self.n1, "k", "v"), OK)
        self.check(gossip("publish", "--dir", self.n1, "two"), OK)
        self.description = json.loads(self.ask("GET", "/v1/openapi.json")[2])

    def ask(self, method, target, body=None, headers=None):
        connection = Connection(self.n1)
        try:
            connection.request(method, target, body, headers or {})
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read()
        finally:
            connection.close()

    def member(self, name):
        directory = self.init(name, cluster=self.n1 + "/cluster.key")
        node = self.start(directory, "--join", self.node.address)
        self.check(gossip("wait", "--dir", directory, "in-step", "--json"), OK)
        return node

    def resolved(self, part):
        for name in part.get("$ref", "#").split("/")[1:]:
            part = (self.description if "$ref" in part else part)[name]
        return part

    def routes(self):
        for path, methods in self.description["paths"].items():
            for method, route in methods.items():
                parameters = [self.resolved(one) for one in route.get("parameters", [])]
                yield method.upper(), path, {one["name"]: one["schema"] for one in parameters}

    def state(self):
        return [self.ask("GET", path)[2] for path in ("/v1/clock", "/v1/invitations", "/v1/backup")]

    def refusal(self, method, target, **keywords):
        status, _, body = self.ask(method, target, **keywords)
        self.assertEqual(status, 400, (method, target, body))
        return json.loads(body)["error"]

    def test_writes_are_refused_by_name(self):
        before = self.state()
        writes = [route for route in self.routes() if route[0] != "GET"]
        self.assertGreater(len(writes), 12)
        for method, path, parameters in writes:
            with self.subTest(method=method, path=path):
                self.assertIn("argument ctx is not known", self.refusal(method, path + "?_=1&ctx=1"))
                for header in "If-Match", "If-None-Match", "If-Unmodified-Since":
                    self.assertIn(header, self.refusal(method, path, headers={header: "*"}))
                self.assertLessEqual({"full", "colour"}, set(parameters))
                for name, schema in parameters.items():
                    if schema.get("type") != "string":
                        self.assertIn("argument %s " % name,
                                      self.refusal(method, "%s?%s=maybe" % (path, name)))
                    # Arguments are checked in their order, so the flag has passed.
                    for word in ON + OFF if schema.get("type") == "boolean" else ():
                        self.assertIn("argument last ",
                                      self.refusal(method, "%s?%s=%s&last" % (path, name, word)))
        self.assertEqual(self.state(), before)

    def test_no_part_of_a_request_is_ignored(self):
        before = self.state()
        for method, path, parameters in self.routes():
            if not path.startswith("/v1/"):
                continue
            base = "%s?%s&" % (path, NEEDED.get(path, "_=1"))
            with self.subTest(method=method, path=path):
                self.assertIn("argument ctx is not known", self.refusal(method, base + "full&colour=0&_=7&ctx=1"))
                for name in set(parameters) - {"full", "colour", "former", "short", "a", "b"}:
                    hint = json.loads(self.ask(method, f"{path}?{name}x=1")[2])["hint"]
                    self.assertTrue(hint.startswith(f"the nearest is {name};"), hint)
                    if parameters[name].get("type") != "string":
                        self.assertIn(f"argument {name} ", self.refusal(method, f"{path}?{name}=maybe"))
                self.assertIn("second time", self.refusal(method, base + "full=0&full=1"))
                self.assertEqual(self.ask(method, base, b"\x1f\x8b", {"Content-Encoding": "gzip"})[0], 415)
                if "requestBody" not in self.description["paths"][path][method.lower()]:
                    self.refusal(method, base, body=b"prefix=cart/")
        self.assertEqual(self.state(), before)
        self.refusal("GET", "/v1/watch?after=n1:1", body=b"key=cart/")
        self.refusal("GET", "/v1/wait?clock=n1:1&dot=n1:9&by=3")
        for target, nearest in ("/v1/keys?color", "colour"), ("/v1/keys?key=a", "prefix"), ("/v1/log?prefix=a", "key"):
            self.assertIn(f"the nearest is {nearest};", json.loads(self.ask("GET", target)[2])["hint"])
        self.assertEqual(self.ask("PUT", "/v1/value?key=k", b"", {"Content-Encoding": "identity"})[0], 200)
        self.assertEqual(self.ask("GET", "/healthz?t=1")[0], 200)  # A balancer may add that, and it selects nothing.

    def test_reads_take_all_spellings(self):
        self.member("n2")
        for method, path, parameters in self.routes():
            if method != "GET" or not path.startswith("/v1/"):
                continue
            base = "%s?%s&" % (path, NEEDED.get(path, "_=1"))
            with self.subTest(path=path):
                for name in (name for name in parameters if parameters[name].get("type") == "boolean"
                             and name + "=" not in base):
                    for words in ON, OFF:
                        answers = [self.ask("GET", "%s%s=%s" % (base, name, word)) for word in words]
                        seen = {(status, headers["Gossip-Notice"]) for status, headers, _ in answers}
                        self.assertEqual(seen, {(answers[0][0], None)}, name)
                        if path in ("/v1/value", "/v1/keys", "/v1/log", "/v1/clock", "/v1/export"):
                            self.assertEqual(len({body for _, _, body in answers}), 1, name)

    def test_flags_mean_what_they_say(self):
        self.member("n2")
        with open(self.n1 + "/cluster.key", "rb") as file:
            self.assertEqual(self.ask("POST", "/v1/evict?name=n2&check=true", file.read())[0], 200)
        self.assertNotIn(b"evicted", self.ask("GET", "/v1/members")[2])
        self.ask("POST", "/v1/events?lines=true", b"a\nb\n")
        self.assertEqual(self.payloads(self.n1)[-2:], ["a", "b"])
        self.assertRegex(self.ask("GET", "/v1/log?full=yes")[2], rb'"dot":"n1#[0-9a-f]{48}:1"')

    def test_accept(self):
        for accept, is_text in (("text/plain", True), ("text/plain, */*", True), ("text/*", True),
                                ("application/json;q=0.5, text/plain", True), ("*/*", False),
                                ("application/json, text/plain, */*", False),
                                ("text/plain;q=0", False), ("text/plain; q=0.4, */*;q=0.5", False),
                                ("TEXT/Plain;charset=utf-8", True), ("text/html", False)):
            body = self.ask("GET", "/v1/clock", headers={"Accept": accept})[2]
            self.assertEqual(body == b"{n1:2}\n", is_text, accept)
        types = self.description["paths"]["/v1/view"]["get"]["responses"]["200"]["content"]
        for accept, is_events in (("text/event-stream", True), ("text/event-stream, */*", True),
                                  ("text/event-stream;q=0", False), ("*/*", False),
                                  ("application/x-ndjson, text/event-stream;q=0.5", False)):
            kind = self.ask("GET", "/v1/view?dump", headers={"Accept": accept})[1]["Content-Type"]
            self.assertEqual(kind, "text/event-stream" if is_events else "application/x-ndjson", accept)
            self.assertIn(kind, types)

    def test_lists_as_arrays(self):
        self.member("n2")
        self.ask("PUT", "/v1/value?key=a%0Ab", b"\n")
        for path, query, count in (("keys", "", 2), ("keys", "prefix=none", 0), ("log", "", 3), ("log", "limit=1", 1),
                                   ("members", "", 2), ("proofs", "", 0), ("invitations", "", 0)):
            lines = [json.loads(line) for line in self.ask("GET", f"/v1/{path}?{query}")[2].splitlines()]
            _, headers, body = self.ask("GET", f"/v1/{path}.json?{query}", headers={"Accept": "text/plain"})
            self.assertEqual((headers["Content-Type"], json.loads(body), len(lines)),
                             ("application/json", lines, count), path)
        for path in "watch.json", "status.json", "keys.jsonl":
            self.assertEqual(self.ask("GET", "/v1/" + path)[0], 404)

    def test_advice_can_be_pasted(self):
        directory = self.path("it's a \\ $(node)")

        def paste(result):
            command = re.search(r"`(.*?)`", result.err)[1]
            subprocess.run(["sh", "-c", 'gossip() { "$0" "$@"; }; ' + command, sys.argv[1]], check=True,
                           capture_output=True, env=environment())

        paste(gossip("clock", "--dir", directory))
        os.chmod(directory + "/node.key", 0o644)
        paste(gossip("clock", "--dir", directory))
        self.check(gossip("clock", "--dir", directory), OK)

    def test_wrapped_input(self):
        answer = self.ask("POST", "/v1/invitations?uses=3")[2].decode()
        line = json.loads(answer)["invitation"]
        self.check(gossip("join", "--dir", self.path("two"), "--name", "two", answer + answer), USAGE)
        for name, text in ("a", answer), ("b", f'"{line}"'), ("c", f"'{line}'"):
            self.check(gossip("join", "--dir", self.path(name), "--name", name, text), OK)
        for verb, reading in ("export", ["import", "--check"]), ("backup", ["restore", "--dir", self.path("a")]):
            self.check(gossip(verb, "--dir", self.n1, self.path(verb)), OK)
            subprocess.run(["gzip", self.path(verb)], check=True)
            self.check(gossip(*reading, self.path(verb + ".gz")), DAMAGED, err="compressed with gzip")

    def test_large_body_is_refused_unread(self):
        for expect, status in ("100-continue", b"413"), ("miracles", b"417"):
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(self.n1 + "/api.sock")
                client.settimeout(PATIENCE)
                client.sendall(b"POST /v1/events HTTP/1.1\r\nHost: n\r\nExpect: %s\r\nContent-Length: %d"
                               b"\r\n\r\n" % (expect.encode(), 300000000 if status == b"413" else 5))
                self.assertEqual(client.recv(4096).split()[1], status)

    def test_answers_fit_the_description(self):
        self.member("n2")
        for name in "n3", "n4":
            self.member(name).end()
        with open(self.n1 + "/cluster.key", "rb") as file:
            key = file.read()
        tried = set()

        def hold(method, target, body=None, status=200):
            path = target.split("?")[0]
            got, headers, answer = self.ask(method, target, body)
            self.assertEqual(got, status, (target, answer))
            responses = self.description["paths"][path][method.lower()]["responses"]
            kind = headers["Content-Type"].split(";")[0]
            content = self.resolved(responses.get(str(got)) or responses["default"])["content"][kind]
            texts = [answer] if kind == "application/json" else answer.splitlines() if "json" in kind else []
            lines = [json.loads(text) for text in texts]
            for line in lines:
                jsonschema.validate(line, closed({**content["schema"],
                                                  "components": self.description["components"]}))
            tried.add((method, path))
            return lines

        hold("POST", "/v1/events", b"\xff")
        hold("POST", "/v1/events?lines=1", b"a\nb")
        hold("PUT", "/v1/value?key=gone", b"v")
        hold("DELETE", "/v1/value?key=gone")
        hold("GET", "/v1/undo?range=n1:1.." + hold("PUT", "/v1/values", b"many\tv")[0]["dot"])
        hold("PUT", "/v1/values.json", b"many\tv\nmore\tv")
        hold("PUT", "/v1/values.json?check=1", b"many\tv")
        hold("PUT", "/v1/values.json?received_by=99&timeout_ms=1", b"many\tv\nmore\tv", 504)
        hold("DELETE", "/v1/invitations.json?id=" + hold("POST", "/v1/invitations")[0]["id"])
        hold("POST", "/v1/add?key=n&amount=1")
        hold("POST", "/v1/values/get", b"many\ngone")
        hold("POST", "/v1/values/get.json", b"many\ngone")
        hold("POST", "/v1/backup?file=" + self.path("copy"))
        hold("DELETE", "/v1/invitations?id=" + hold("POST", "/v1/invitations?for_ms=10min")[0]["id"])
        hold("POST", "/v1/faults", b"")
        hold("POST", "/v1/remove?name=n3", key)
        hold("POST", "/v1/evict?name=n4&check=1", key)
        hold("POST", "/v1/evict?name=n4", key)
        hold("POST", "/v1/admit?key=abcdef12", key, 404)
        hold("POST", "/v1/take-floor?name=n2", status=409)
        hold("POST", "/v1/renew", b"none", 400)
        hold("POST", "/v1/dismiss", key)
        hold("POST", "/v1/bootstrap")
        for method, path, _ in self.routes():
            if method == "GET":
                hold(method, "%s?%s" % (path, NEEDED.get(path, "")),
                     status=404 if "id=" in NEEDED.get(path, "") else 200)
        hold("POST", "/v1/prune?keep_events=1")
        hold("POST", "/v1/leave")
        hold("POST", "/v1/stop")
        self.assertEqual(tried, {route[:2] for route in self.routes()})

    def test_help_names_all_fields(self):
        for verb, (method, path, *others) in ANSWERS.items():
            content, *rest = self.description["paths"]["/v1/" + path][method]["responses"]["200"]["content"].values()
            self.assertEqual(rest, [content] * len(rest))
            schema = self.resolved(content["schema"])
            fields = {name for choice in schema.get("anyOf", [schema])
                      for name in self.resolved(choice)["properties"]}
            text = re.search(r"(?ms)^  --json (.*?)^$", gossip(verb, "--help").out.decode())[1]
            self.assertEqual(fields - set(re.findall(r"\w+", text)), set(others), verb)

    def test_requests(self):
        session = requests_unixsocket.Session()
        session.trust_env = False
        url = "http+unix://%s/v1/" % urllib.parse.quote(self.n1 + "/api.sock", safe="")
        context = session.get(url + "value", params={"key": "k"}).json()["context"]
        session.put(url + "value", params={"key": "k", "context": context}, data="new").raise_for_status()
        self.assertEqual(session.get(url + "value", params={"key": "k"}).json()["values"][0]["data"], "new")
        with session.get(url + "watch", params={"after": "n1:3", "all": True}, stream=True) as watch:
            session.post(url + "events", params={"lines": True}, data="a\nb\n").raise_for_status()
            self.assertEqual(json.loads(next(watch.iter_lines(chunk_size=None)))["data"], "a")
        session.close()

    def test_axios(self):
        script = """
            const node = require('axios').create(
                {socketPath: process.argv[1], baseURL: 'http://node/v1', proxy: false});
            (async () => {
                const {context} = (await node.get('/value', {params: {key: 'k'}})).data;
                await node.put('/value', 'new', {params: {key: 'k', context}});
                console.log((await node.get('/value', {params: {key: 'k'}})).data.values[0].data);
                const watch = await node.get('/watch',
                    {params: {after: 'n1:3', count: 1}, responseType: 'stream'});
                await node.post('/events', 'a\\nb\\n', {params: {lines: true}});
                for await (const line of watch.data) console.log(JSON.parse(line).data);
            })();"""
        done = subprocess.run(["node", "-e", script, self.n1 + "/api.sock"], capture_output=True,
                              env=environment(NODE_PATH="/usr/share/nodejs"), timeout=PATIENCE)
        self.assertEqual(done.stdout, b"new\na\n", done.stderr)

    def test_times_and_sizes(self):
        forms = {"TIME": ("1min", "1m", "60s", "0h1m", "60000ms", "1 minute", "0.5MIN", "30sec"),
                 "SIZE": ("64KiB", "64Ki", "0.5MB", "64kb", "65536", "64 kB"),
                 "--store-max": ("64MiB", "64Mi", "0.5GB", "64mb", "65536000", "64 MB")}
        tried = 0
        for verb in VERBS:
            text = gossip(verb, "-h").out.decode()
            self.assertEqual(text.encode(), gossip(verb, "--help").out)
            for option, kind in re.findall(r"(?m)^  (--[a-z-]+) (TIME|SIZE)\b", text):
                tried += 1
                with self.subTest(verb=verb, option=option):
                    self.check(gossip(verb, option, "1 parsec", "--last"), USAGE, err="1 parsec")
                    # Options are read in their order, so the value has passed.
                    for form in forms.get(option, forms[kind]):
                        self.check(gossip(verb, option, form, "--last"), USAGE, err="--last is not")
        self.assertGreater(tried, 15)

    def test_json_with_odd_characters(self):
        odd, copy = self.path(ODD), self.path(ODD + ".db")
        tried = set()

        def lines(verb, *words, directory=odd, has=ODD):
            result = gossip(verb, "--dir", directory, "--json", *words)
            self.assertEqual(result.code, OK, result)
            found = [json.loads(line) for line in result.out.decode("ascii").splitlines()]
            if has:
                self.assertIn(json.dumps(has)[1:-1], json.dumps(found), verb)
            tried.add(verb)
            return found

        lines("init", "--name", "odd")
        node = self.start(odd)
        lines("publish", ODD, has=None)
        lines("put", ODD, ODD, has=None)
        for verb, *words in (["get", ODD], ["keys"], ["view"], ["log"], ["watch", "--count", "2"],
                             ["undo", "odd:2"], ["get", "--history", ODD], ["backup", copy]):
            lines(verb, *words)
        lines("join", lines("invite", has=None)[0]["invitation"], "--name", "guest", directory=odd + "2")
        for verb, *words in (["resolve", ODD, "--with", "cat"], ["delete", ODD], ["clock"], ["peers"],
                             ["relation", "odd:1", "odd:2"], ["members"], ["status"], ["key"],
                             ["top", "--once"], ["wait", "up"], ["proof", "list"], ["remove", "guest"],
                             ["evict", "guest"], ["prune", "--older-than", "1d"]):
            lines(verb, *words, has=None)
        lines("renew", "cluster")
        self.check(gossip("export", "--dir", odd, copy + "x"), OK)
        lines("stop", has=None)
        node.end()
        lines("import", copy + "x", has=None)
        lines("restore", copy)
        lines("recover", "--force")
        os.chown(odd + "/store.db.lock", 1 if os.getuid() == 0 else -1, -1)
        lines("compact", has=None)
        lines("verify", has=ODD if os.getuid() == 0 else None)
        self.start(odd, "--alone-after", "1ms")
        lines("leave", has=None)
        with subprocess.Popen([sys.argv[1], "dev", "--json"], stdout=subprocess.PIPE,
                              env=environment(TMPDIR=odd)) as dev:
            try:
                self.assertIn(json.dumps(ODD)[1:-1], json.dumps(json.loads(dev.stdout.readline())))
            finally:
                dev.terminate()
        # The first two have no --json, and the last two print only names of members.
        self.assertEqual(set(VERBS) - tried, {"node", "export", "dev", "admit", "take-floor"})


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
