#!/usr/bin/env python3
"""Many values at once: batches, `gossip load`, long views, and small pages.

usage: cli_load.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import base64
import contextlib
import gzip
import itertools
import json
import random
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import GOSSIP, NO, NO_NODE, OK, CommandFixture, Connection, gossip, is_sanitized, wait_until


def line_of(key, *values, **more):
    values = [{"data_base64": base64.b64encode(value).decode(), **more} for value in values]
    return json.dumps({"key": key, "values": values}).encode() + b"\n"


def b64(data):
    return base64.b64encode(data).decode()


def etcd_rows(pairs):
    return [{"key": b64(key), "mod_revision": 2, "value": b64(value)} for key, value in pairs]


class LoadTest(CommandFixture):
    def begin(self, *options, name="n1"):
        self.directory = self.init(name)
        return self.start(self.directory, "--alone-after", "1ms", *options)

    def http(self, method, target, body=None):
        with contextlib.closing(Connection(self.directory)) as connection:
            connection.request(method, "/v1/" + target, body)
            answer = connection.getresponse()
            lines = [answer.read()] if target.endswith(".json") else answer.read().splitlines()
            return answer.status, [json.loads(line) for line in lines]

    def held(self):
        return {line["key"]: [value["data"].encode() if "data" in value else base64.b64decode(value["data_base64"])
                              for value in line["values"]]
                for line in self.http("GET", "view?dump=1")[1] if "key" in line}

    def load(self, data, *options):
        Path(self.path("in")).write_bytes(data)
        cap = "" if is_sanitized() else "ulimit -d 100000; "
        return gossip("-c", cap + 'exec "$@"', "sh", GOSSIP, "load", "--dir", self.directory, *options,
                      self.path("in"), command="sh")

    def warned(self, result, *parts, out=None):
        """The load has succeeded, and has said each of these once."""
        self.assertEqual((result.code, result.out), (OK, out or result.out), result)
        for part in parts:
            self.assertEqual(result.err.count(part), 1, result)

    def loads(self, data, expected, *options, pipe=False):
        """The data gives just these values, under a prefix of its own. Returns the result."""
        self.loaded = getattr(self, "loaded", 0) + 1
        prefix = f"{self.loaded}/"
        options = (*options, "--prefix", prefix)
        result = gossip("load", "--dir", self.directory, *options, "-", stdin=data) if pipe else self.load(data, *options)
        self.assertEqual(result.code, OK, (data[:200], result))
        self.assertEqual({key[len(prefix):]: values for key, values in self.held().items() if key.startswith(prefix)},
                         {key: [value] for key, value in expected.items()}, data[:200])
        return result

    def test_advice_works(self):
        self.begin()
        texts, binary = {"app/host": b"db.internal", "app/port": b"5432"}, {"app/rules": gzip.compress(b"x", mtime=0)}
        consul = [{"key": key, "value": b64(value)} for key, value in (texts | binary).items()]
        etcd = [{"key": b64(key.encode()), "value": b64(value)} for key, value in texts.items()]
        columns, flat = "--key-column id --value-column price", "--format object"
        for data, given, advice, expected in (
                (consul, "", "--encoding base64", texts | binary), (etcd, "", "--encoding base64-all", texts),
                ([{"key": "a", "value": "Mi41MA=="}], "", "--encoding text", {"a": b"Mi41MA=="}),
                ([{"key": "a", "flags": 0, "value": "test"}], "", "--encoding text", {"a": b"test"}),
                ([{"key": "YQ==", "mod_revision": 2, "value": "MQ=="}], "", "--encoding base64", {"a": b"1"}),
                ({"header": {}, "kvs": [{"key": "YQ=="}]}, "", "--encoding base64", {"a": b""}),
                ([{"key": "a", "value": "x y"}], "--encoding base64", "--encoding text", {"a": b"x y"}),
                ([{"id": 2**53 + 1, "price": 2}, {"id": -7, "price": 3}], "", columns, {str(2**53 + 1): b"2", "-7": b"3"}),
                ({"current": "v2", "host": "h"}, "", flat, {"current": b"v2", "host": b"h"}),
                ({"reset": False}, "", flat, {"reset": b"false"}), ({"header": {"a": 1}}, "", flat, {"header": b'{"a": 1}'}),
                ({"key": "k", "host": "h"}, "", flat, {"key": b"k", "host": b"h"}),
                ({"hosts": [{"a": 1}]}, "", flat, {"hosts": b'[{"a": 1}]'}),
                ({"host": "h"}, "--key-column id", flat, {"host": b"h"}),
                (b'{"a":1}\n{"b":2}\n', "", flat, {"a": b"1", "b": b"2"}),
                (b"# It's a comment.\n" * 30 + b"export A=1,2\n", "", "--format env", {"A": b"1,2"}),
                (b"A=1\n", "--no-header", "--format env", {"A": b"1"}), (b"a;1\nb;2\n", "", "--no-header", {"a": b"1", "b": b"2"}),
                (b"id,n,price\na,1,2\n", "", columns, {"a": b"2"}), (b"key,price\na,2\n", "", "--value-column price", {"a": b"2"}),
                (b"a,1\n", columns, "--no-header", {"a": b"1"}), (b"A=1\n", columns, "--format env", {"A": b"1"}),
                (b"# Lines have a key, value\nA=1\n", "", "--format env", {"A": b"1"}),
                (b"SORT=name,value\n", "", "--format env", {"SORT": b"name,value"}),
                ({row["key"]: row["value"] for row in consul}, "", "--encoding base64", texts | binary),
                ({row["key"]: row["value"] for row in etcd}, "", "--encoding base64-all", texts),
                ({"a": "Mi41MA=="}, "", "--encoding text", {"a": b"Mi41MA=="}),
                (b"Prices, new\nid;price\na;2\n", "--key-column di --value-column price", "--key-column id", {"a": b"2"})):
            data = data if isinstance(data, bytes) else json.dumps(data).encode()
            result = self.load(data, *given.split())
            self.check(result, NO, b"", "nothing was written")
            for option, value in re.findall(r"(--\S+) ?([^-\s]\S*)?", advice):
                self.assertRegex(result.err, f'(?s)"{value}".*{option}' if "column" in option else f"{option} ?{value}")
            self.loads(data, expected, *(columns if advice == "--key-column id" else advice).split())
        self.warned(self.load(json.dumps(etcd).encode(), "--encoding", "base64", "--check"), "all keys", "base64-all")
        self.assertEqual(self.loads(json.dumps(consul).encode(), texts | binary, "--encoding", "base64").err, "")
        plain = "eth0", "a1b2c3d4", "/var/log", "9f86d081" * 8, "9F86D081" * 4
        for values in ("true", "8080", "dGVzdA=="), ("", b64(bytes(range(200, 232)))), *(("dGVzdA==", text) for text in plain):
            self.loads(json.dumps([{"key": f"k{i}", "value": value} for i, value in enumerate(values)]).encode(),
                       {f"k{i}": value.encode() for i, value in enumerate(values)})

    def test_checksums_load_whatever_they_decode_to(self):
        self.begin()
        binary = [b"\xff\xfe\x01%c" % i for i in range(3)]
        for values, is_loaded in (([b"text", *binary], True), ([b"text", binary[0]], True),
                                  ([b"longer!", *binary], False)):
            table = {f"crc/{i}": b64(value) for i, value in enumerate(values)}
            data = json.dumps([{"key": key, "value": value} for key, value in table.items()]).encode()
            expected = {key: value.encode() for key, value in table.items()}
            if is_loaded:
                self.warned(self.loads(data, expected), "checksums in base64", "--encoding text")
            else:
                self.check(self.load(data), NO, b"", "all values look like base64")
            self.assertEqual(self.loads(data, expected, "--encoding", "text").err, "")

    def test_text_beside_a_binary_value_is_no_table_of_checksums(self):
        self.begin()
        self.check(self.load(b'{"key":"a","value":"dGV4dA=="}\n{"key":"b","value":"bW9yZQ=="}\n{"key":"c","value":"//4BAg=="}\n'),
                   NO, b"", "all values look like base64")

    def test_keys_that_stay_in_base64_get_a_warning(self):
        self.begin()
        for key, value in ("/app/port", b"123456"), ("/logo", b"\xff\xfe\x01\x02"):
            data = json.dumps([{"key": b64(key.encode()), "value": b64(value)}]).encode()
            self.warned(self.loads(data, {b64(key.encode()): b64(value).encode()}), "--encoding base64-all")
            self.assertEqual(self.loads(data, {key: value}, "--encoding", "base64-all").err, "")
        self.assertEqual(self.loads(b'{"L2FwcC9wb3J0":"a b"}', {"L2FwcC9wb3J0": b"a b"}).err, "")
        self.warned(gossip("load", "--dir", self.directory, "-", stdin=b'{"L2E=":"MQ=="}'), "--encoding base64-all")

    def test_advice_to_leave_out_an_option_works(self):
        self.begin()
        for data, given, header, kept in (
                (b"key,value\na,1\n", "--format object", b"", ""), (b'{"a":1}', "--format env", b"", ""),
                (b"key,value\na,1\n", "--encoding base64", b"", ""), (b"a=1\n", "--encoding base64-all", b"", "--format env"),
                (b'{"a":1}', "--no-header", b"", ""), (b"a;1;x,y\n", "--no-header", b"key;value;note\n", ""),
                (b"a,1,x\n", "--no-header", b"key,value,note\n", "")):
            self.check(self.load(data, *given.split(), *kept.split()), NO, b"", "leave out " + given.split()[0])
            self.loads(header + data, {"a": b"1"}, *kept.split())

    def test_advice_to_raise_the_limit_works(self):
        node = self.begin()
        values = {"a": b"x" * 65537, "b": b"y" * 1000000}
        data = json.dumps({"header": {}, "kvs": etcd_rows((key.encode(), value) for key, value in values.items())}).encode()
        self.check(self.load(data), NO, b"", ['key "b"', "--payload-max", "2 rows"])
        node.end()
        self.start(self.directory, "--alone-after", "1ms", "--payload-max", "1MB")
        self.loads(data, values)

    def follow_command(self, data, advice, command, expected):
        if not shutil.which(command[0]):
            self.skipTest(f"{command[0]} is not installed")
        self.begin()
        self.check(self.load(data), NO, b"", advice)
        self.loads(subprocess.check_output([*command, self.path("in")]), expected, pipe=True)

    def test_advice_to_use_jq_works(self):
        self.follow_command(b'{"total":2,"rows":[{"key":"a","value":"1"},{"key":"b","value":"2"}]}', "`jq .NAME`",
                            ["jq", ".rows"], {"a": b"1", "b": b"2"})

    def test_advice_to_use_yq_works(self):
        is_of_go = shutil.which("yq") and b"mikefarah" in subprocess.check_output(["yq", "--version"])
        self.follow_command(b"# Shop\nhost: h\nport: 80\n", "`yq . FILE`", ["yq", *["-o", "json"] * bool(is_of_go), "."],
                            {"host": b"h", "port": b"80"})

    def test_advice_fits_the_file(self):
        self.begin()
        consul = b'[{"Key":"app/","Value":null}]'
        for data, options, words, wrong in (
                (consul, "", "--key-column", "--format"),
                (consul, "--key-column Key --value-column Value", "remove the row", '"values"'),
                (b"set -a\nA=1\n", "", "--format env", "CSV"), (b"Unit=kg\nname,value\na,1\n", "", "--key-column", "--format"),
                (b'[["a","1"]]', "", "array of objects", "CSV"), (b'[\n"a"\n]', "", "array of objects", "CSV"),
                (b"{a:1}", "", "double quotes", "correct it"), (b"{'a':1}", "", "double quotes", "correct it"),
                (b'{"a":"C:\\dir"}', "", "backslash", "correct it"), (b'{"a":1 "b":2}', "", "comma", "correct it"),
                (b'{"a":\x1b}', "", "bad JSON", "\x1b")):
            result = self.load(data, *options.split())
            self.check(result, NO, b"", words)
            self.assertNotIn(wrong, result.err)

    def test_a_table_of_three_columns_needs_a_header(self):
        self.begin()
        for options in [], ["--no-header"]:
            result = self.load(b"a,1,x\nb,2,y\n", *options)
            self.check(result, NO, b"", "needs a header")
            self.assertNotRegex(result.err, "quotes|give --no-header")
        self.loads(b"key,value,note\na,1,x\nb,2,y\n", {"a": b"1", "b": b"2"})
        self.check(self.load(b"a,1\nb,2,5\n", "--no-header"), NO, b"", "put quotes")
        self.check(self.load(b"---\n# Shop\nhost: h\ntags:\n  - a, b\n"), NO, b"", ["YAML", "yq . FILE"])

    def test_flat_objects(self):
        self.begin()
        text = '\ufeff{\r\n "gr\\u00f6\\u00dfe": 2.50 ,"a,}": "$x\\n", "values": [1, 2], "db": {"key": "k"}, "header": true}\r\n'
        for pipe in False, True:
            self.loads(text.encode(), {"größe": b"2.50", "a,}": b"$x\n", "values": b"[1, 2]", "db": b'{"key": "k"}',
                                       "header": b"true"}, pipe=pipe)
        self.loads(b'{"header":"Hello","count":3}', {"header": b"Hello", "count": b"3"})
        self.loads(b'{"key":"a","value":"b","host":"h"}', {"a": b"b"})
        self.loads(b'{"kvs":[{"mod_revision":1}],"header":{},"key":"a","value":"b"}', {"a": b"b"})
        self.check(self.load(b'{"a":1,\n"a":2}'), NO, err=["line 2", "another value in line 1"])
        self.warned(self.loads(b'{"key":"a","value":1}\n{"current":"v2","host":"h"}', {"a": b"1"}), "line 2: left out 1")
        self.assertEqual(self.loads(b'{"current":"w1"}', {}).err, "")
        self.warned(self.load(json.dumps({f"k{i}": "" for i in range(34000)}).encode(), "--check"), "34000 new")
        for text, words in ((b'{"a":1,\n"b":null}', 'line 2: row 2, key "b": the value is null'), (b'{"a":1,}', "comma"),
                            (b'{"a":1,\n\n"b":NaN}', "line 3:"), (b'{"a":1', "ends inside"), (b'{"":1}', "empty"),
                            (b'// Shop\n{"a":1}', "no comments"), (b'{// Shop\n"a":1}', "remove comments")):
            self.check(self.load(text), NO, b"", [words, "nothing was written"])

    def test_settings_in_lines(self):
        self.begin()
        text = ("\ufeff# Shop\n\nexport A=1\n  B = two words  # Why\nC=#fff\nD=\nE= # None\nF='$A \\n \" # x' # y\n"
                'G="a\\"b\\\\ ${A}\\n"\nH="one\n# two"\nexport=u?a=b#c\nI=it\'s')
        for end in "\n", "\r\n", "\r":
            result = self.loads(text.replace("\n", end).encode(), {
                "A": b"1", "B": b"two words", "C": b"#fff", "D": b"", "E": b"", "F": b'$A \\n " # x', "G": b'a"b\\ ${A}\\n',
                "H": b"one\n# two", "export": b"u?a=b#c", "I": b"it's"}, "--format", "env", pipe=end == "\r")
            self.warned(result, "line 9: nothing is expanded")
        for bad, words in (b"B", "no setting"), (b'B="x\nC=1', "not closed"), (b'B="x"y', "text follows"), (b"B=\xe4", "UTF-8"):
            self.check(self.load(b"A=1\n" + bad, "--format", "env"), NO, b"", ["line 2:", words, "nothing was written"])

    def test_settings_that_programs_read_differently_are_refused(self):
        self.begin()
        for bad, words in ((b"B=-Xmx1g \\\n  -Dport=80", "backslash"), (b'B="-Xmx1g \\\n  -Dport=80"', "backslash"),
                           (b"B=`one\nx=1`", "backtick"), (b'B={"title": "No #1"}', "comment"),
                           (b"export B=1 C=2", "line of its own"), (b"export B=1;", "line of its own"),
                           (b"//B=1", "no setting"), (b"B:=1", "no setting"), (b"B?=1", "no setting"),
                           (b'B="x\nC=1\nD="y"', "in line 4"), (b'B="C:\\dir\\"\nC="y"', "in line 3")):
            self.check(self.load(b"A=1\n" + bad + b"\n", "--format", "env"), NO, b"", ["line 2:", words, "nothing was written"])
        values = {"A": b"C:\\dir\\", "B": b"`date`", "C": b'{"title": "No #1"}', "D": b"host=h port=80", "E": b"$(id -u)",
                  "F": b'say "a"', "G": b"1 C=2;", "H": b"a\\\nb", "db:url": b"a=1;"}
        self.loads(b"A='%b'\nB=%b\nC='%b'\nD=%b\nexport E=%b # x=1\nF=%b # Why\nexport G='%b'\nH='%b'\ndb:url=%b" %
                   tuple(values.values()), values, "--format", "env")

    def test_blanks_around_keys(self):
        self.begin()
        for pipe in False, True:
            self.warned(self.loads(b'key,value\na,0\nb ,1\n" c",2\nb ,1\n', {"a": b"0", "b": b"1", "c": b"2"}, pipe=pipe),
                        "blanks around 3 keys, first in line 3")
        rows = b"".join(b"k%d,1\n" % i for i in range(200))
        for text in b"key,value\na,1\n" + rows + b"a ,2\n", b"key,value\n a,1\n" + rows + b"a,2\n":
            for result in self.load(text), gossip("load", "--dir", self.directory, "--check", "-", stdin=text):
                self.check(result, NO, b"", ["line 203:", "line 2;", "nothing was written"])

    def test_refusals_name_and_count_rows(self):
        self.begin()
        for key, value, words in ((b"/logo", b"x" * 65537, "--payload-max"), (b"/logo", b"x" * 1000001, "no node takes"),
                                  (b"/logo" * 60, b"", "too long"), (b"/logo\xff", b"", "no text")):
            rows = etcd_rows([(b"a", b"x" * 65536), (key, value), (b"b", b""), (key + b"2", value)])
            self.check(self.load(json.dumps({"header": {}, "kvs": rows}).encode()), NO, b"",
                       ['line 1: row 2, key "/logo', words, "; 2 rows have this fault"])
        self.check(self.load(b"key,value\na,1\nb,1,2\nc\nd,1,2,3\ne,1,2\n"), NO, b"", ["line 3:", "; 3 rows have"])
        self.check(self.load(b"key,value\n" + b"k" * 250 + b",1\n", "--prefix", "1234567"), NO, b"", "with the prefix")
        for value, words in (("5,", "last comma"), ("NaN", "'NaN'"), ("1e400", "overflow"), ('{"a":1,"a":2}', "duplicate"),
                             ('5,"n":"\\ud83d"', "surrogate"), (str([1] * 110000), "100000 parts")):
            for row in '{"key":"k","value":%s}', '{"key":"k","values":[],"x":%s}':
                self.check(self.load((row % value).encode()), NO, b"", ["row 1", words])
        self.assertEqual(self.held(), {})
        piped = json.dumps([{"key": "a", "value": 1}, {"key": "b", "value": "x" * 65537}]).encode()
        self.check(gossip("load", "--dir", self.directory, "-", stdin=piped), NO, b"", 'row 2, key "b"')
        self.loads(b'{"key":"a","gr\\u00f6\\u00dfe":42}', {"a": b"42"}, "--value-column", "größe")

    def test_an_export_of_etcd_in_any_order(self):
        self.begin()
        members = {"header": {"revision": 2}, "kvs": etcd_rows([(b"a", b"1"), (b"b", b"2")]), "more": True}
        for order in itertools.permutations(members):
            text = json.dumps({name: members[name] for name in order}, indent=1).encode()
            self.warned(self.loads(text, {"a": b"1", "b": b"2"}, pipe=order[0] == "kvs"), "keys may be missing")
        large = {"kvs": etcd_rows((b"%d" % i, b"x" * 60000) for i in range(220)), "header": {}}
        self.warned(self.load(json.dumps(large).encode(), "--check"), "220 new")

    def test_short_rows_are_named(self):
        self.begin()
        for text, line, count in ((b"key,value,note\npen,2.50,x\nlamp,19", 3, 1), (b"key,value,note\nink;10,5\nTotal,1\n", 2, 2),
                                  (b"key,value,note\npen,2,first\nsecond, third\n", 3, 1),
                                  (b"key,value,note,\nlamp,19,\nink,3,new,\n", 2, 1),
                                  (b"key,value,note,\nink,3,new,\nlamp,19,\n", 3, 1)):
            self.warned(self.load(text), f"line {line}: the row has fewer cells than the header ({count} in all)")
        self.loads(b'"Prices\n' + b"words\n" * 30 + b"key,value\na,1\n", {"a": b"1"})

    def test_rows_must_fit_the_header(self):
        self.begin()
        for line, text in ((2, b"key,value,note\npen,2,50,\nink,3,sale\n"), (2, b"key,value,note\npen,2,50,\n"),
                           (2, b"key,value,note\npen,red, large,\n"), (3, b"key,value,note\nink,3,\npen,a,b,\n"),
                           (3, b"key,value,note\nink,3,-,\npen,2,50,\n"), (2, b'key,value,note\n"pen",2,50,\n'),
                           (3, b"key,value,note\nink,3.5,\npen,2,50,\n"),
                           (3, b"key,name,value,stock\nbolt,Bolt,1.20,40\nnut,0.30,700\n"),
                           (3, b"key,name,value,stock,\nbolt,Bolt,1.20,40,\nnut,0.30,700,\n")):
            self.check(self.load(text), NO, b"", [f"line {line}:", "cells", "nothing was written"])
        self.check(self.load(line_of("k", *(b"%d" % i for i in range(66)))), NO, b"", "66 values")
        self.assertEqual(self.held(), {})
        for text in (b"key,value\na1,2.5,\nb,3\n", b"key,value,note\na1,2.5,40,\nb,3,sale,\n",
                     b"key,value,note,\na1,2.5,,\nb,3,50,\n", b'key;value;"two\r\nlines"\r\na1;2.5;\r\nb;3;\r\n',
                     b"[Prices]\nkey,value\na1,2.5\nb,3\n", b'"Prices\nkey,value\na1,2.5\nb,3\n',
                     b"key,value,stock\na1,2.5,40,\nb,3,40,\n", b'key,value,stock\n"b","3","40",\n"a1","2.5","",\n'):
            self.warned(self.load(text), out=b"2 keys: 2 written, 0 skipped\n")
            self.assertEqual(self.held(), {"a1": [b"2.5"], "b": [b"3"]})
        self.check(self.load(line_of("k", *(b"%d" % i for i in range(65)))), OK)

    def test_short_rows(self):
        self.begin()
        for line, text in ((3, b"key,value,note\nlamp,19\nink,10,5,\n"), (3, b"key,value,note\nlamp,19\npen,a,b,\n"),
                           (3, b"key,value,note\npen,a,b,\nlamp,19\n"), (2, b"key,value,note\nlamp\n"),
                           (2, b"n,key,value,note\n1,lamp,19\n"), (2, b"key,name,value,note\nlamp,19,new\n"),
                           (4, b"key,value,note,\nlamp,19\nink,3,\npen,a,b,\n")):
            self.check(self.load(text), NO, b"", [f"line {line}:", "cells", "nothing was written"])
        self.assertEqual(self.held(), {})
        for number, text in enumerate(("key,value,note\na,N.5\nb,3,50\n", "key\tvalue\tx\ty\na\tN.5\t1\nb\t3",
                                       "value;key;note\r\nN.5;a;new\r\n3;b\r\n", "key,value,note,\na,N.5,x,\nb,3\n")):
            result = self.load(text.replace("N", str(number)).encode())
            self.warned(result, out=b"2 keys: 2 written, 0 skipped\n")
            self.assertNotIn("may be cut", result.err)
            self.assertEqual(self.held(), {"a": [b"%d.5" % number], "b": [b"3"]})
        self.warned(self.load(b"key,value,note\na,2,50\nb,3\n"), "line 2: the key or value may be cut")

    def test_headers_and_titles_with_open_quotes(self):
        self.begin()
        for text in (b'"a\n""b""\nc";key;"d\ne";value\n1;k;2;v\n', b'"z\n";key;value\n1;k;v\n',
                     b'"Prices\nof the key shop\nKEY|value\nk|v\n'):
            self.warned(self.load(text), out=b"1 key: 1 written, 0 skipped\n")
            self.assertEqual(self.held(), {"k": [b"v"]})
        self.check(self.load(b'"' + (b"words " * 20000 + b"\n") * 100), NO, b"", "no header")

    def test_rows_are_counted_alike_in_a_file_and_a_pipe(self):
        self.begin()
        rows = b"key,value\na,1\nb,2\na,3\n"
        for options in (["--json", "--take-last", *more] for more in ([], ["--check"], ["--skip-same"])):
            for result in self.load(rows, *options), gossip("load", "--dir", self.directory, *options, "-", stdin=rows):
                self.assertEqual(json.loads(result.out)["rows"], 3, result)

    def test_doubtful_rows_are_named(self):
        self.begin()
        self.warned(self.load(b"key,value,ttl\na,1,\n#tea,2,1h\na,2,\na,3,\n", "--json", "--take-last"), '"ttl"',
                    "do not expire", "line 3: CSV has no comments",
                    out=b'{"keys":2,"written":2,"skipped":0,"repeated":2,"range":"n1:1..n1:2","rows":4}\n')
        self.warned(self.load(b"".join(b"b=%d\n" % i for i in range(30)), "--format", "env"), "29 rows",
                    "line 1: the key b comes again at line 2;")
        self.assertEqual(self.held(), {"#tea": [b"2"], "a": [b"3"], "b": [b"29"]})

    def test_json_as_people_have_it(self):
        self.begin()
        plain = [{"key": "ä", "value": '}"\\'}, {"value": "", "key": "b"}]
        consul = [{"key": "ä", "flags": 0, "value": "fSJc"}, {"key": "b", "flags": 0, "value": ""}]
        kvs = [{"key": "w6Q=", "mod_revision": 2, "version": 1, "value": "fSJc"}, {"key": "Yg==", "mod_revision": 3}]
        etcd = {"header": {"cluster_id": 2**64 - 1}, "kvs": kvs, "count": 2}
        self.check(self.load("\n".join(map(json.dumps, plain)).encode()), OK)
        self.assertEqual(self.held(), {"ä": [b'}"\\'], "b": [b""]})
        for rows, *options in [plain], [consul], [etcd], [kvs, "--encoding", "base64"]:
            for text in json.dumps(rows), "\ufeff" + json.dumps(rows, indent="\t").replace("\n", "\r\n"):
                self.warned(self.load(text.encode(), "--skip-same", *options), out=b"2 keys: 0 written, 2 skipped\n")
        self.warned(self.load(json.dumps({**etcd, "more": True}).encode()), "keys may be missing")
        for empty in b"[]", b'{"header":{"revision":1}}':
            self.check(self.load(empty), OK, b"0 keys: 0 written, 0 skipped\n")
        either = [{"key": "c", "flags": 0, "value": "test"}]
        for rows, words in ((either, "--encoding"), (kvs, "--encoding"), (consul + plain, "--encoding"),
                            ([{"key": "c", "value": "Mi41MA=="}], "--encoding"), ({**etcd, "kvs": kvs[1:]}, "--keys-only"),
                            ([{"key": "c", "value": None}], "null"), ([{"key": 1.5, "value": ""}], "no string"),
                            ([{"key": "c"}], "--value-column"), ({**etcd, "kvs": [{"key": "YQBi"}]}, "zero byte")):
            self.check(self.load(json.dumps(rows).encode()), NO, b"", [words, "nothing was written"])
        self.check(self.load(json.dumps(plain, indent=1).encode()[:-1]), NO, b"", ["line 10:", "cut short"])
        self.warned(self.load(json.dumps(either).encode(), "--encoding", "text"))
        self.warned(self.load(b'{"key":"b","value": 2.50 ,"n":1}\n{"n":2,"key":"\\u00e4","value":{"value":[1, 2]}}'), '"n"')
        self.assertEqual(self.held(), {"ä": [b'{"value":[1, 2]}'], "b": [b"2.50"], "c": [b"test"]})

    def test_other_json_is_not_taken_for_a_view_or_an_export(self):
        self.begin()
        self.verb("put", "k", "v")
        for row in ({"header": {}, "items": [{"key": "k", "value": "1"}]}, {"name": "k", "value": "1", "current": True},
                    {"key": "k", "value": "1", "values": []}):
            self.check(self.load(json.dumps(row).encode()), NO, b"", "nothing was written")
        self.assertEqual(self.held(), {"k": [b"v"]})

    def test_a_pipe_with_only_the_keys_of_etcd_empties_no_value(self):
        self.begin()
        self.verb("put", "b", "v")
        keys = b'{"header":{"revision":6},"kvs":[{"key":"Yg==","create_revision":2,"mod_revision":2,"version":1}],"count":1}'
        self.check(gossip("load", "--dir", self.directory, "-", stdin=keys), NO, b"", "--keys-only")
        self.assertEqual(self.held(), {"b": [b"v"]})
        self.check(gossip("load", "--dir", self.directory, "--encoding", "base64", "-", stdin=keys), OK)
        self.assertEqual(self.held(), {"b": [b""]})

    def test_previews(self):
        self.begin()
        self.load(b"key,value\np/a,1\np/b,\x1b[2J\nq,3\n")
        rows, before = b"key,value\np/a,1\np/b,2\nnew,\x07\n", self.held()
        piped = gossip("load", "--dir", self.directory, "--check", "--json", "-", stdin=rows)
        for result in self.load(rows, "--check", "--json"), piped:
            self.warned(result, "\\x1b[2J -> 2\n", "\\x07\n", "1 new, 1 changed, 0 deleted, 1 equal",
                        out=b'{"keys":3,"written":0,"skipped":0,"new":1,"changed":1,"deleted":0,"equal":1,"rows":3}\n')
        self.warned(gossip("delete", "--dir", self.directory, "--prefix", "p/", "--check", "--json"), "\\x1b[2J\n",
                    out=b'{"new":0,"changed":0,"deleted":2,"equal":0}\n')
        self.assertNotEqual(gossip("delete", "--dir", self.directory, "--check", "q").code, OK)
        self.assertEqual(self.held(), before)

    def test_a_slow_pipe_does_not_wait_for_a_full_batch(self):
        self.begin()
        with subprocess.Popen([GOSSIP, "load", "--dir", self.directory, "-"], stdin=subprocess.PIPE, bufsize=0) as load:
            load.stdin.write(line_of("k", b"v"))
            wait_until(self.held, "the put is written")
            load.stdin.write(line_of("k"))
            wait_until(lambda: not self.held(), "the delete is written")
        self.assertEqual(load.returncode, OK)

    def test_a_batch_is_written_and_read_in_order(self):
        self.begin()
        body = b"\xef\xbb\xbfa\told\r\na\tnew\t1h\nb\\t\t\\xFF\\xfe\0\\\\n\\n\\r\nc\t"
        self.assertEqual(self.http("PUT", "values?check=1", body), (200, []))
        self.assertEqual(self.http("PUT", "values?ttl_ms=2h", body), (200, [{"dot": f"n1:{i}"} for i in (1, 2, 3, 4)]))
        self.assertEqual(self.held(), {"a": [b"new"], "b\t": [b"\xff\xfe\0\\n\n\r"], "c": [b""]})
        singles = [self.http("GET", "value?key=" + key)[1][0] for key in ("c", "a", "none", "b%09")]
        self.assertEqual([one["values"][0]["ttl_ms"] for one in singles[:2]], [7200000, 3600000])
        self.assertEqual(self.http("POST", "values/get", b"c\na\nnone\nb\\t\n"), (200, singles))
        self.assertEqual(self.http("POST", "values/get.json", b"c\na"), (200, [singles[:2]]))
        status, lines = self.http("PUT", "values?received_by=1&timeout_ms=1", b"a\t1\nb\t2")
        self.assertEqual((status, [line["dot"] for line in lines]), (504, ["n1:5", "n1:6"]))

    def test_a_bad_batch_writes_nothing(self):
        self.begin("--payload-max", "100")
        for bad in (b"\n", b"k", b"\tv", b"k\\x00\tv", b"\xff\tv", b"k" * 257 + b"\tv", b"k\tv\\", b"k\t\\x1",
                    b"k\t\\xzz", b"k\t\\q", b"k\tv\t5", b"k\tv\t0s", b"k\tv\t", b"k\tv\t1s\t", b"k\t" + b"v" * 101):
            status, lines = self.http("PUT", "values", b"good\tv\n" + bad)
            self.assertEqual((status, lines[0]["line"]), (413 if b"vv" in bad else 400, 2), bad)
        self.assertEqual(self.http("POST", "values/get", b"k\tv")[0], 400)
        for method, target in ("PUT", "values"), ("POST", "values/get"):
            self.assertEqual(self.http(method, target), (200, []))
            for body in b"k\tv\n" * 4097, b"k" * (2**20 + 1):
                self.assertEqual(self.http(method, target, body)[0], 413)
        self.assertEqual(self.held(), {})

    def test_a_batch_deletes(self):
        self.begin()
        self.http("PUT", "values", b"a\t1\nb\t2\nc\t3")
        old = self.http("GET", "value?key=b")[1][0]["context"].encode()
        self.assertEqual(self.http("PUT", "values", b"a\t\\N")[0], 400)
        target = "values?deletes=1&conditions=1&ttl_ms=1h"
        for bad in b"a", b"a\t\\Nx", b"\\N\t1", b"a\t\\N\t1s", b"a\t\\N\t\tif-absent":
            self.assertEqual(self.http("PUT", target, b"c\t\\N\n" + bad)[0], 400, bad)
        status, lines = self.http("PUT", target, b"a\t\\N\r\nb\t\\\\N\nb\t\\N\t\tif-match=" + old)
        self.assertEqual((status, ["dot" in line for line in lines]), (412, [True, True, False]))
        self.assertEqual(self.held(), {"b": [b"\\N"], "c": [b"3"]})

    def test_deletes_share_commits(self):
        node = self.begin()

        def written():
            return int(Path(f"/proc/{node.process.pid}/io").read_text().split()[3])

        self.check(self.load(b"".join(line_of(f"{kind}/{i}", b"v") for kind in "ab" for i in range(1100))), OK)
        before = written()
        self.assertEqual(self.verb("delete", "--prefix", "a/").split(), [b"n1:%d" % (2201 + i) for i in range(1100)])
        self.check(self.load(b"".join(line_of(f"b/{i}") for i in range(1100))), OK)
        self.assertLess(written() - before, 2200 * 2000)
        self.assertEqual(self.held(), {})

    def test_unread_batch_gets_count_in_the_share(self):
        self.begin()
        body, answers = (b"k" * 255 + b"\n") * 4096, []
        with contextlib.ExitStack() as stack:
            for _ in range(66):
                connection = stack.enter_context(contextlib.closing(Connection(self.directory)))
                connection.request("POST", "/v1/values/get", body)
                answers.append(connection.getresponse())
            self.assertEqual((answers[0].status, answers[-1].status), (200, 503))
            self.assertEqual(self.http("POST", "values/get", b"k")[0], 200)
            self.assertEqual(answers[62].read().count(b"\n"), 4096)
        wait_until(lambda: self.http("POST", "values/get", body)[0] == 200, "the share is free again")

    def test_a_view_is_loaded_whole(self):
        self.begin("--payload-max", "1000000")
        values = {"\ufeff\t\\\n": [bytes(range(256))], "empty": [b""], "large": [b"\n" * 1000000],
                  "conflict": [b"new", b"old", b"oldest"], **{f"k{i}": [b"%d" % i] for i in range(1100)}}
        data = b"".join(line_of(key, *held, ttl_ms=3600000) for key, held in values.items())
        self.check(self.load(data + line_of("gone", b"") + line_of("gone")), OK)
        view = gossip("view", "--dir", self.directory, "--json", "--complete").out
        self.begin("--payload-max", "1000000", name="n2")
        self.warned(self.load(view, "--check"), "1104 new", "and 1094 more", out=b"1104 keys: 0 written, 0 skipped\n")
        self.check(self.load(view, "--skip-same"), OK, b"1104 keys: 1104 written, 0 skipped\n")
        self.assertEqual(self.held(), values)
        self.check(self.load(data, "--skip-same", "--json"), OK, b'{"keys":1104,"written":0,"skipped":1104,"rows":1104}\n')
        self.check(self.load(line_of("empty", b""), "--skip-same"), OK, b"1 key: 1 written, 0 skipped\n")
        self.check(self.load(b"\n".join(view.split(b"\n")[:3])), NO, b"", "cut short")
        self.assertIn("keys may be missing", self.load(b'{"current":"w1","incomplete":true}').err)

    def test_csv_as_it_is_saved(self):
        self.begin()
        self.check(self.load(line_of("ä", b'1,5 "x"\ny') + line_of("b", b"")), OK)
        cell = '"1,5 ""x""\ny"'
        for text, *options in (
                [f"key,value\nä,{cell}\nb,"], [f"key\tvalue\rä\t{cell}\rb\t\r"],
                [f'\ufeffsep=;\r\n"Key";"Value";\r\nä;{cell};\r\n;;\r\n\r\n"b";"";\r\n'],
                [f"Prices\n\nn, value , key\n1, {cell} , ä \nn, value, key\n2, , b\n"],
                [f"ä;{cell}\nb;\n", "--no-header"],
                [f"id,price\nä,{cell}\nb,\n", "--key-column", "id", "--value-column", "price"]):
            result = self.load(text.encode(), "--skip-same", *options)
            self.assertEqual(result.out, b"2 keys: 0 written, 2 skipped\n", (text, result))
            self.assertEqual("1 line above" in result.err, "Prices" in text)

    def test_a_bad_line_is_named_before_anything_is_written(self):
        node = self.begin()
        csv, view = b"key,value\n" + b"k,v\n" * 1999, line_of("k", b"v") * 2000
        for start, bad, words in (
                (csv, b"k,1,5", "too many"), (csv, b"k", "too few"), (csv, b",v", "empty"), (csv, b"k ,v", "blanks"),
                (csv, b'k,"v\nk,v\n', "quote"), (csv, b'k,"v"v', "quote"), (csv, b"k,\xe4", "UTF-8"),
                (csv, b"l," + b"v" * 65537, "--payload-max"), (csv, b"k," + b"v" * 1000001, "no node takes"),
                (csv, b"k" * (17 << 20), "16 MiB"), (view, b'{"key":"k"', "no whole line"),
                (view, b'{"key":"k","values":[' + b"{}," * 200000 + b"{}]}", "100000 parts"),
                (view, b'{"key":"k","values":[{"data":null}]}', "no data"), (view, line_of("k\0", b""), "zero"),
                (view, line_of("k", b"", ttl_ms=-1), "ttl_ms"), (b"", b"a,1\nb,2\n", "--no-header"),
                (b"", b"key,value,Value\n", "same name"), (b"", "key,value".encode("utf-16"), "UTF-16"),
                (b"", gzip.compress(csv, mtime=0), "compressed")):
            self.check(self.load(start + bad), NO, b"", [f"line {2001 if start else 1}:", words, "nothing was written"])
        self.check(self.load(b"a;1,5\n", "--no-header"), NO, b"", "not clear")
        self.assertEqual(self.held(), {})
        node.end()
        self.check(self.load(csv), NO_NODE, b"", "no node is running")

    def test_a_pipe_is_loaded_up_to_its_fault_and_can_be_repeated(self):
        self.begin("--payload-max", "5")
        for bad in b"c", b"c,too large", b"c,too large\nd,still larger":
            result = gossip("load", "--dir", self.directory, "-", stdin=b"key,value\na,1\nb,2\n" + bad + b"\ne,5\n")
            self.check(result, NO, b"", ["line 4:", "--skip-same"])
            self.assertEqual(self.held(), {"a": [b"1"], "b": [b"2"]})
        result = gossip("load", "--dir", self.directory, "--skip-same", "--take-last", "-", stdin=b"key,value\na,1\nb,0\nb,2\nc,3\n")
        self.check(result, OK, b"4 keys: 3 written, 1 skipped\n")
        self.assertEqual(self.held(), {"a": [b"1"], "b": [b"2"], "c": [b"3"]})

    def verb(self, *words):
        result = gossip(*words, "--dir", self.directory)
        self.assertEqual(result.code, OK, result)
        return result.out

    def test_all_ways_to_read_agree(self):
        """Above the floor, below it and across it; also for values that fill a read ahead."""
        self.begin()
        lots, values = random.Random(1), {}
        for keep in "400", "1", None:
            rows = [(f"k{lots.randrange(900)}", [lots.randbytes(lots.choice([9] * 60 + [30000, 65536]))
                                                 for _ in range(lots.choice([1] * 60 + [0, 2]))]) for _ in range(600)]
            self.check(self.load(b"".join(line_of(key, *held) for key, held in rows)), OK)
            values = {key: held for key, held in (values | dict(rows)).items() if held}
            if keep:
                self.assertGreater(json.loads(self.verb("prune", "--json", "--keep", keep))["pruned"], 0)
            self.assertEqual(list(self.held().items()), sorted(values.items()))
            self.assertEqual(self.verb("keys").decode().split(), sorted(values))
            for prefix in "k1", "":
                usual, unsorted = (self.verb("view", "--json", *more, prefix).splitlines() for more in ([], ["--unsorted"]))
                self.assertEqual(sorted(unsorted), sorted(usual))
        self.assertNotEqual(unsorted, usual)

    def test_small_pages_stay_small(self):
        self.directory = self.path("n1")
        self.verb("init", "--name", "n1", "--small-pages")
        node = self.start(self.directory, "--alone-after", "1ms", "--store-max", "4MiB")
        self.check(self.load(b"".join(line_of(str(i), b"v" * 8000) for i in range(100))), OK)
        self.verb("prune", "--keep", "50")
        self.verb("backup", self.path("copy"))
        self.check(self.load(b"".join(line_of(str(i), b"v" * 8000) for i in range(600))), NO, b"", "--store-max")
        self.assertLessEqual(sum(Path(self.directory, "store.db" + end).stat().st_size for end in ("", "-wal")), 4 << 20)
        node.end()
        for words in ["compact"], ["restore", self.path("copy")], ["recover", "--force"], ["verify"]:
            self.verb(*words)
            self.assertEqual(Path(self.directory, "store.db").read_bytes()[16:18], b"\4\0", words)
        self.assertEqual(len(self.verb("keys").split()), 100)

    def test_recover_finds_the_size_of_pages(self):
        for name, *options in ["usual"], ["small", "--small-pages"]:
            self.directory = self.path(name)
            self.verb("init", "--name", name, *options)
            node = self.start(self.directory, "--alone-after", "1ms")
            self.verb("put", "k", "v")
            node.end()
            with open(Path(self.directory, "store.db"), "r+b") as store:
                store.write(bytes(24))
            self.verb("recover")
            self.assertEqual(self.verb("keys"), b"k\n")

    def test_only_layout_is_taken_for_layout(self):
        self.begin()
        self.warned(self.load(b'key,value,"size, in cm"\na, 1 ,5\n'), 'ignored columns: "size, in cm"')
        self.check(self.load(b"sep=;\nb;2\n", "--no-header"), OK)
        self.assertEqual(self.held(), {"a": [b" 1 "], "b": [b"2"]})

    def test_a_view_that_begins_anew_is_told(self):
        self.begin()
        reset, current = b'{"reset":true}\n', b'{"current":"w1"}\n'
        self.assertEqual(self.load(reset + reset + line_of("k", b"v") + current).err, "")
        self.assertIn("anew at line 3", self.load(reset + line_of("gone", b"v") + reset + current).err)

    def begin_limited(self):
        self.begin()
        line = self.verb("invite", "--writes", "a/").decode().strip()
        self.directory = self.path("n2")
        self.verb("join", line, "--name", "n2")
        self.start(self.directory)
        self.verb("put", "a/1", "v", "--timeout", "60s")

    def test_a_refused_line_is_named(self):
        self.begin_limited()
        result = gossip("load", "--dir", self.directory, "--skip-same", "-", stdin=b"key,value\na/1,v\na/2,v\nb,v\na/3,v\n")
        self.assertRegex(result.err, "line 4:.*the lines before it are loaded")
        self.assertNotIn("nothing was written", result.err)
        self.assertEqual(list(self.held()), ["a/1", "a/2"])

    def test_a_refused_line_outranks_unconfirmed_ones(self):
        self.begin_limited()
        status, lines = self.http("PUT", "values?received_by=2&timeout_ms=1", b"a/1\t1\nb\t2")
        self.assertEqual((status, ["dot" in line for line in lines]), (403, [True, False]))

    def test_a_full_store_ends_it(self):
        self.begin("--store-max", "4MiB")
        result = self.load(b"key,value\n" + b"".join(b"%d,%b\n" % (i, b"v" * 20000) for i in range(300)))
        self.check(result, NO, b"", ["--store-max", "--skip-same"])
        line = int(result.err.split("line ")[1].split(":")[0])
        self.assertLessEqual({str(i) for i in range(line - 2)}, set(self.held()))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *(part for name in sys.argv[2:] for part in ("-k", name))])
