"""What this version does, and a later one may change: exact lists, limits and private names.

These tests become no promise at a release, unlike those that scripts/abi runs.
"""

import re
import sqlite3
import typing
from datetime import timedelta

import pytest
from support import PATIENCE, QUICK, ROOT, gossip, until

import gossip_node
from gossip_node import Node, connect
from gossip_node.sim import Sim


@pytest.mark.parametrize("kind, said, options", [
    (gossip_node.NotFound, "gossip init", {}),
    (gossip_node.Invalid, "exactly one of", {"name": "n1", "invitation": None}),
    (gossip_node.Invalid, "needs a name", {"founds": True}),
    (gossip_node.Invalid, "a name has", {"name": "n 1", "founds": True}),
    (gossip_node.Invalid, "invitation", {"name": "n1", "invitation": "nonsense"}),
    (gossip_node.Invalid, "--keep-all is not known", {"name": "n1", "founds": True, "keep_all": 1}),
    (gossip_node.Invalid, "--keep", {"name": "n1", "founds": True, "keep": ["1d", "lots"]}),
    (gossip_node.Invalid, "NUL", {"name": "n1", "founds": True, "keep": "1d\0"}),
    (gossip_node.Invalid, "--period", {"name": "n1", "founds": True, "period": timedelta(hours=1)}),
    (gossip_node.Invalid, "--listen", {"name": "n1", "founds": True, "listen": "nowhere"}),
])
def test_a_failed_start_says_why(tmp_path, kind, said, options):
    with pytest.raises(kind, match=said):
        Node(tmp_path / "n1", **QUICK | options)


def test_the_typed_options_are_the_rows_of_the_node():
    table = (ROOT / "cmd/server/node/options.c").read_text().partition("node_option_table[] = {")[2]
    rows = {row.partition('"')[0].replace("-", "_"): row for row in table.split('.name = "')[1:]}
    hints = typing.get_type_hints(gossip_node.Options)
    assert set(hints) == set(rows) - {"check"}
    for name, hint in hints.items():
        row, hint = rows[name], str(hint)
        assert ("Sequence" in hint) == (".repeats" in row), name
        assert ("bool" in hint) == (".value" not in row), name
        assert ("timedelta" in hint) == ('"TIME"' in row or name == "keep"), name
        if "Literal" in hint:
            assert re.findall(r"'(.*?)'", hint) == re.search(r'\.words = "(.*?)"', row)[1].split()


@pytest.mark.parametrize("file, package", [("libsqlite3.so.0", "libsqlite3-0"), ("libprotobuf-c.so.1", "libprotobuf-c1")])
def test_a_missing_library_is_named_by_its_package(monkeypatch, file, package):
    def load(path):
        raise OSError(f"{file}: cannot open shared object file: No such file or directory")

    monkeypatch.setattr("ctypes.CDLL", load)
    with pytest.raises(gossip_node.NotFound, match=f"apt-get install {package}$"):
        gossip_node._library._load("server", {})


def test_the_limits_of_arguments(node):
    for kind, call in [
        (TypeError, lambda: node.put("k", "text")),
        (gossip_node.Invalid, lambda: node.put("k" * 257, b"")),
        (gossip_node.Invalid, lambda: node.put("k", b"", once="o" * 65)),
        (gossip_node.Invalid, lambda: node.delete("k", timeout=10**6)),
        (gossip_node.Invalid, lambda: node.publish(b"", received_by=1, timeout=10**6)),
        (gossip_node.Limit, lambda: node.put("k", b"x" * 65537)),
        (gossip_node.Invalid, lambda: node.view("p" * 257)),
    ]:
        with pytest.raises(kind):
            call()
    assert node.publish(b"") == "n1:1"


def test_a_member_that_is_off_causes_no_timeout(place, node, monkeypatch):
    others = [place.start(name, node) for name in ("n2", "n3")]
    assert all(other.wait_caught_up(PATIENCE) for other in others)
    others[1].ask("POST /v1/stop")
    # The node waits for n3 until the time is over, so its answer comes a moment later.
    for module in gossip_node._plain, gossip_node.aio:
        monkeypatch.setattr(module, "ANSWER_S", 0.5)
    until(lambda: node.wait_caught_up(0.5))


def test_popping_all_changed_keys_sorts_them_once():
    compared = []

    class Key(str):
        def __lt__(self, other):
            compared.append(None)
            return super().__lt__(other)

    names = [f"{i:03}" for i in range(300)]
    keys = gossip_node._data.Keys(map(Key, names))
    assert keys.pop() == "000"
    keys.remove("001")
    keys.add("later")
    assert [keys.pop() for _ in range(299)] == [*names[2:], "later"] and len(compared) < 300 * 10
    with pytest.raises(KeyError):
        keys.pop()


def test_an_old_sqlite_is_named(monkeypatch):
    library = gossip_node._library.sim()
    assert library.sqlite_version() // 1000 == 3000 + sqlite3.sqlite_version_info[1]
    monkeypatch.setattr(library, "sqlite_version", lambda: 3_037_002)
    with pytest.raises(gossip_node.Invalid, match="needs SQLite 3.40.*loaded 3.37"):
        Sim(1)


def test_the_fields_of_answers(tmp_path):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK) as node:
        assert node.ask("GET /v1/clock") == {"node": "n1", "clock": {}}
        dot = node.put("k", b"")
        assert node.history("k") == [gossip_node.Version(dot, b"", True)]
        assert connect(tmp_path / "n1").ask("GET /v1/keys") == [{"key": "k", "count": 1}]
        with pytest.raises(gossip_node.Invalid, match=r"through connect\(\)"):
            node.ask("GET /v1/keys")


@pytest.mark.parametrize("options, expected", [({}, True), ({"restorable": False}, False)])
def test_a_node_expects_restores_unless_it_opts_out(tmp_path, options, expected):
    with Node(tmp_path / "n1", name="n1", founds=True, **options, **QUICK) as node:
        assert node.status()["restorable"] is expected


@pytest.mark.parametrize("is_remote", [False, True])
def test_a_new_node_does_not_call_keys_missing(tmp_path, is_remote):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK) as first:
        first.put("key", b"value")
        gossip("join", first.invite(), "--dir", tmp_path / "n2", "--name", "n2")
    with Node(tmp_path / "n2", **QUICK) as second:
        node = connect(tmp_path / "n2") if is_remote else second
        for read in node.get, node.history, node.view, lambda key, **options: node.get_many([key], **options):
            with pytest.raises(gossip_node.TimedOut, match="partial=True"):
                read("key", timeout=0.05)
            assert not read("key", partial=True)
        with pytest.raises(gossip_node.TimedOut):
            node.delete("key", timeout=0.05)
        node.timeout = 0.05
        for delete in lambda: node.delete("key", complete=True), lambda: node.delete_many(["key", "other"]):
            with pytest.raises(gossip_node.Temporary, match="[Nn]othing was written|lacks its values"):
                delete()
        node.timeout = None
        assert not list(node.events("now", follow=False, partial=True))
        with Node(tmp_path / "n1", join=second.status()["address"], **QUICK):
            assert node.get("key", timeout=PATIENCE).data == b"value"
