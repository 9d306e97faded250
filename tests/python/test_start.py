"""Starting a node, and what is said if that fails."""

import asyncio
import gc
import logging
import os
import re
import threading
from datetime import timedelta

import pytest
from support import OWN_ADDRESS, PATIENCE, QUICK, gossip, program, service, until

import gossip_node
from gossip_node import Node, aio, connect

OWN_HOST = OWN_ADDRESS.removesuffix(":0")


@pytest.mark.parametrize("kind, options", [
    (gossip_node.NotFound, {}),
    (gossip_node.Invalid, {"name": "n1", "invitation": None}),
    (gossip_node.Invalid, {"founds": True}),
    (gossip_node.Invalid, {"name": "n 1", "founds": True}),
    (gossip_node.Invalid, {"name": "n1", "invitation": "nonsense"}),
    (gossip_node.Invalid, {"name": "n1", "founds": True, "keep": ["1d", "lots"]}),
    (gossip_node.Invalid, {"name": "n1", "founds": True, "keep": "1d\0"}),
])
def test_a_start_fails(tmp_path, kind, options):
    with pytest.raises(kind):
        Node(tmp_path / "n1", **QUICK, **options)


@pytest.mark.parametrize("options", [{"keep": "lots"}, {"listen": "nowhere:port"}, {"listen": True}, {"kep": 1},
                                     {"join": ["a:1", "b:port"]}, {"advertise": "c:port"}, {"period": "soon"},
                                     {"store_max": timedelta(days=1)}, {"timeout": -1}], ids=str)
def test_a_wrong_option_makes_nothing(tmp_path, options):
    with pytest.raises(gossip_node.Invalid, match=next(iter(options)).replace("_", "-")):
        Node(tmp_path / "n1", name="n1", founds=True, **QUICK | options)
    assert not list(tmp_path.iterdir())


def test_join_and_advertise_take_the_default_port(tmp_path):
    with Node(tmp_path / "n1", name="n1", founds=True, join=OWN_HOST, advertise=OWN_HOST, **QUICK) as node:
        assert node.ask("POST /v1/invitations")["address"] == OWN_HOST + ":7001"
        until(lambda: OWN_HOST + ":7001" in gossip("peers", "--dir", tmp_path / "n1"))


def test_the_version():
    assert gossip("--version").split()[1] == gossip_node.__version__


def test_the_log_goes_to_logging(tmp_path, caplog, capfd):
    caplog.set_level(logging.INFO, "gossip_node")
    Node(tmp_path / "n1", name="n1", founds=True, listen="127.0.0.1:0", keep=timedelta(days=2)).close()
    until(lambda: caplog.records and caplog.records[-1].gossip["event"] == "stopped")
    assert any(re.match('ready .*"127.0.0.1:', text) for text in caplog.messages)
    assert capfd.readouterr().err == ""
    Node(tmp_path / "n1", listen="127.0.0.1:0", log_format="json").close()
    assert '"event":"ready"' in capfd.readouterr().err


def test_connect_waits_for_a_node_that_starts(tmp_path, patient):
    async def main():
        start = asyncio.ensure_future(aio.connect(tmp_path / "n1", wait=PATIENCE))
        with pytest.raises(gossip_node.Away):
            connect(tmp_path / "n1", wait=timedelta(milliseconds=50))
        with Node(tmp_path / "n1", name="n1", founds=True, **QUICK):
            async with await start as node:
                await node.token()

    asyncio.run(main())


def test_one_node_to_a_directory(tmp_path):
    with pytest.raises(gossip_node.Stopped, match="no node runs on .*n1; start one"):
        connect(tmp_path / "n1")
    with Node(tmp_path / "n1", name="n1", founds=True, restorable=True, page=None, **QUICK):
        with pytest.raises(gossip_node.Locked, match=r"connect\(\)"):
            Node(tmp_path / "n1", **QUICK)


def test_keywords_win_over_a_configuration_file(tmp_path):
    (tmp_path / "n1.conf").write_text("store-max = 10MB\nperiod = 1min\nhttp-open = yes\n")
    with Node(tmp_path / "n1", name="n1", founds=True, config=tmp_path / "n1.conf", http_open=False, **QUICK) as node:
        assert node.ask("GET /v1/status")["disk"]["limit"] == 10**7


def test_connect_asks_what_streams(tmp_path):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK) as node:
        node.put("k", b"")
        assert [(line["key"], line["count"]) for line in connect(tmp_path / "n1").ask("GET /v1/keys")] == [("k", 1)]


def test_a_socket_for_readers(tmp_path):
    (tmp_path / "shared").mkdir()
    with Node(tmp_path / "n1", name="n1", founds=True, readers=tmp_path / "shared", **QUICK) as node:
        node.put("k", b"v")
        with connect(tmp_path / "shared") as reader:
            assert reader.view()["k"].data == b"v"
            with pytest.raises(gossip_node.Permission):
                reader.put("k", b"")


def test_an_aio_node_must_be_awaited(tmp_path):
    with pytest.raises(gossip_node.Invalid, match="async with"):
        asyncio.run(aio.Node(tmp_path / "n1", name="n1", founds=True, **QUICK).token())


def test_a_dropped_node_leaves_no_thread_and_no_descriptor(tmp_path):
    def count():
        gc.collect()
        return threading.active_count(), len(os.listdir("/proc/self/fd"))

    until(lambda: count()[0] == 1)
    before = count()
    views = [Node(tmp_path / "n1", name="n1", founds=True, **QUICK).view(),
             connect(tmp_path / "n1").view()]
    gc.collect()
    gossip("put", "--dir", tmp_path / "n1", "k", "v")
    until(lambda: all("k" in view for view in views))
    views.clear()
    until(lambda: count() == before)


def test_connect_needs_no_library_and_node_names_the_missing_one(tmp_path):
    gossip("init", "--dir", tmp_path / "n1", "--name", "n1")
    with service(tmp_path / "n1"), program("""
        import ctypes
        load = ctypes.CDLL
        ctypes.CDLL = lambda path: load("/nowhere/" + path)
        node = gossip_node.connect(sys.argv[1])
        print(node.put("k", b"v"), node.view()["k"].data, dict(next(node.events())[0].clock))
        gossip_node.Node(sys.argv[1])
        """, tmp_path / "n1") as child:
        said, complaint = child.communicate(timeout=60)
    assert said == "n1:1 b'v' {'n1': 1}\n"
    assert "gossip_node.NotFound: cannot load" in complaint and "libgossip-server0" in complaint


@pytest.mark.parametrize("is_remote", [False, True])
def test_a_view_says_whether_it_is_complete(tmp_path, is_remote):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK | {"listen": OWN_ADDRESS}) as first:
        first.put("flag", b"on")
        address = first.ask("GET /v1/status")["address"]
        gossip("join", first.invite(), "--dir", tmp_path / "n2", "--name", "n2")
    with Node(tmp_path / "n2", **QUICK | {"alone_after": "1ms"}) as new, connect(tmp_path / "n2") as remote:
        node = remote if is_remote else new
        early = node.view(partial=True)
        assert not early.is_complete and not early
        with pytest.raises(gossip_node.TimedOut):
            node.view(complete=True, timeout=0.1)
        with Node(tmp_path / "n1", **QUICK | {"listen": address}):
            flags = node.view(complete=True, renewals=False, timeout=PATIENCE)
            context = flags["flag"].context
            node.put("flag", b"on")
            assert early.is_complete and early["flag"].context != context == flags["flag"].context
