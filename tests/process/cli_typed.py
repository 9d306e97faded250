#!/usr/bin/env python3
"""Text files as people and their editors save them: each is read as what it says.

usage: cli_typed.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import sys
import unittest


from fixture import CONFIGURATION, DAMAGED, NO, OK, USAGE, CommandFixture, gossip

MARK = b"\xef\xbb\xbf"
# What an editor makes of lines that end with a newline.
SAVED = {
    "CRLF": lambda text: text.replace(b"\n", b"\r\n"),
    "a mark": lambda text: MARK + text,
    "a mark and CRLF": lambda text: MARK + text.replace(b"\n", b"\r\n"),
    "blanks at the ends": lambda text: text.replace(b"\n", b" \t\n"),
    "blank lines": lambda text: b"\n" + text + b"\r\n  \n",
    "no last newline": lambda text: text.rstrip(b"\n"),
}
UTF16 = ("utf-16", "utf-16-le", "utf-16-be")


class TypedTest(CommandFixture):
    def saved(self, text, form):
        """The path of a file that holds text in this form."""
        path = self.path("saved")
        with open(path, "wb") as file:
            file.write(SAVED[form](text) if form in SAVED else text.decode().encode(form))
        os.chmod(path, 0o600)
        return path

    def read(self, path):
        with open(path, "rb") as file:
            return file.read()

    def try_all(self, text, read, code):
        """read is given a path, and fails with code where the file is UTF-16."""
        for form in SAVED:
            with self.subTest(form=form):
                read(self.saved(text, form), OK, None)
        for form in UTF16:
            with self.subTest(form=form):
                path = self.saved(text, form)
                read(path, code, path + " is saved as UTF-16; save it as UTF-8")

    def test_cluster_key(self):
        made = []

        def init(path, code, err):
            made.append(self.path("made%d" % len(made)))
            self.check(gossip("init", "--dir", made[-1], "--name", "n2", "--cluster", path), code,
                       err=err)
        self.try_all(self.read(os.path.join(self.init(), "cluster.key")), init, CONFIGURATION)

    def test_node_key(self):
        directory = self.init()
        key = os.path.join(directory, "node.key")
        shown = gossip("key", "--dir", directory).out

        def show(path, code, err):
            os.replace(path, key)
            self.check(gossip("key", "--dir", directory), code, out=b"" if code else shown,
                       err=err and err.replace(path, key))
        self.try_all(self.read(key), show, CONFIGURATION)

    def test_cursor(self):
        directory = self.init()
        self.start(directory, "--alone-after", "1ms")
        for data in "one", "two":
            self.check(gossip("publish", "--dir", directory, data), OK)
        cursor = self.path("cursor")
        watch = ["watch", "--dir", directory, "--count", "1", "--cursor"]
        self.check(gossip(*watch, cursor), OK)

        def go_on(path, code, err):
            result = gossip(*watch, path)
            self.check(result, code, err=err)
            self.assertEqual(b"two" in result.out, code == OK)
        self.try_all(self.read(cursor), go_on, DAMAGED)

    def test_faults(self):
        directory = self.init()

        def node(path, code, err):
            arguments = ["--allow-faults", "--faults", path]
            if code == OK:
                self.start(directory, *arguments).end()
            else:
                self.check(gossip("node", "--dir", directory, "--listen", "127.0.0.1:0",
                                  *arguments), code, err=err)
        self.try_all(b"# From here on\nin 127.0.0.1:7002 cut\n", node, DAMAGED)

    def test_script(self):
        def run(path, code, err):
            result = gossip("lab", "run", path, "--out", self.path("results"))
            self.assertEqual(result.code, code, result)
            self.assertIn(err or "", result.err)
        self.try_all(b"nodes 2\nat 1s publish n1 \"x\"\nexpect converged within 10s\n", run,
                     DAMAGED)

    def test_token(self):
        directory = self.init()
        self.start(directory, "--alone-after", "1ms")
        self.check(gossip("publish", "--dir", directory, "one"), OK)
        token = gossip("clock", "--dir", directory, "--token").out.split()[-1].decode()
        for form in token + "\r", " " + token + " ", "\ufeff" + token, token + "\r\n":
            with self.subTest(form=form):
                self.check(gossip("wait", "--dir", directory, "--timeout", "10s", "clock", form),
                           OK)
        self.check(gossip("wait", "--dir", directory, "clock", token + "\r" + token), USAGE)

    def publish_lines(self, data):
        """What is published of an input, each as bytes."""
        directory = self.init("n%d" % len(self.nodes))
        self.start(directory, "--alone-after", "1ms")
        self.check(gossip("publish", "--dir", directory, "--lines", stdin=data), OK)
        shown = gossip("log", "--dir", directory, "--json").out.splitlines()
        return [json.loads(line)["data"].encode() for line in shown]

    def test_lines(self):
        cases = [
            (MARK + b"one\r\ntwo\r\n", [b"one", b"two"]),
            (b"one\r\n\r\ntwo", [b"one", b"", b"two"]),
            # These are what the lines say.
            (b" one \t\na\rb\n" + MARK + b"two\n", [b" one \t", b"a\rb", MARK + b"two"]),
            (b"one\r", [b"one\r"]),
            (MARK, []),
            (b"x" * 60000 + b"\r\n", [b"x" * 60000]),
            (b"\r\n" * 5000, [b""] * 5000),
        ]
        for data, expected in cases:
            with self.subTest(data=data[:20]):
                self.assertEqual(self.publish_lines(data), expected)

    def test_lines_in_utf16(self):
        directory = self.init()
        self.start(directory, "--alone-after", "1ms")
        self.check(gossip("publish", "--dir", directory, "--lines",
                          stdin="one\ntwo\n".encode("utf-16")), NO, out=b"",
                   err=["UTF-16", "nothing was written"])
        self.assertEqual(gossip("log", "--dir", directory).out, b"")

    def test_a_prefix_must_fit_only_one_option(self):
        directory = self.init()
        self.assertIn(b"digraph", gossip("log", "--di=" + directory, "--do").out)
        self.check(gossip("log", "--d", directory), USAGE, err=["--d is short for several options", "--dir", "--dot"])
        self.check(gossip("log", "--d=" + directory), USAGE, err="--d is short for several options")

    def test_usage_in_one_line(self):
        self.check(gossip("wait"), USAGE, err="[--json] up | caught-up | in-step")
        self.check(gossip("lab"), USAGE, err="[--json | --csv]; see")

    def test_payload_as_it_is(self):
        """What is published as a whole stays as it is, byte for byte."""
        directory = self.init()
        self.start(directory, "--alone-after", "1ms")
        data = MARK + b"one\r\n\r\n"
        self.check(gossip("publish", "--dir", directory, "-", stdin=data), OK)
        shown = gossip("log", "--dir", directory, "--json").out
        self.assertEqual(json.loads(shown)["data"].encode(), data)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *("TypedTest." + name for name in sys.argv[2:])])
