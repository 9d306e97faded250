"""What the skipped tests of releases have promised, in a form that allows additions.

scripts/abi.exceptions names those tests. scripts/abi runs this file beside a release's other tests.
"""

import runpy
import typing

import pytest
from support import QUICK, ROOT

import gossip_node
from gossip_node import Node, connect

RELEASED_OPTIONS = ROOT / "python.released/gossip_node/_options.py"


def assert_has(answer, fields):
    assert {name: answer[name] for name in fields} == fields


def choices(hint):
    """The types that a keyword takes, and the words of a Literal."""
    parts = typing.get_args(hint) if typing.get_origin(hint) is not typing.Literal else [hint]
    return {one for part in parts
            for one in (typing.get_args(part) if typing.get_origin(part) is typing.Literal else [part])}


@pytest.mark.skipif(not RELEASED_OPTIONS.exists(), reason="there are no typed options of a release to compare with")
def test_the_typed_options_stay():
    released = runpy.run_path(str(RELEASED_OPTIONS))
    for name in {"Options", "AllOptions"} & set(released):
        hints = typing.get_type_hints(getattr(gossip_node, name))
        for keyword, hint in released[name].__annotations__.items():
            assert choices(hint) <= choices(hints[keyword]), keyword


@pytest.mark.skipif(not RELEASED_OPTIONS.exists(), reason="0.3.0 did not promise it, or its package is in use")
@pytest.mark.parametrize("options", [{"join": ["a:1", "b:port"]}, {"advertise": "c:port"}], ids=str)
def test_a_wrong_address_makes_nothing(tmp_path, options):
    with pytest.raises(gossip_node.Invalid, match=next(iter(options))):
        Node(tmp_path / "n1", name="n1", founds=True, **QUICK | options)
    assert not list(tmp_path.iterdir())


def test_connect_asks_what_streams(tmp_path):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK) as node, connect(tmp_path / "n1") as remote:
        node.put("k", b"")
        [line] = remote.ask("GET /v1/keys")
        assert_has(line, {"key": "k", "count": 1})
        with pytest.raises(gossip_node.Invalid, match=r"through connect\(\)"):
            node.ask("GET /v1/keys")


def test_ask(node):
    assert_has(node.ask("GET /v1/clock"), {"node": "n1", "clock": {}})
    assert node.ask("GET /v1/peers") == []
    assert [member["name"] for member in node.ask("GET /v1/members")] == ["n1"]
    assert "\ngossip_events_published_total 0\n" in node.ask("GET /metrics")
    with pytest.raises(gossip_node.Invalid, match="uses"):
        node.ask("POST /v1/invitations?uses=many")
