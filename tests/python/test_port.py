"""connect() to the port of --api."""

import asyncio
import os
import secrets

import pytest
from support import OWN_ADDRESS, PATIENCE, QUICK, service, until

import gossip_node
from gossip_node import aio, connect

READER, FLAGS, WRONG = (secrets.token_hex(16) for _ in range(3))
ADDRESS = OWN_ADDRESS[:-1] + "7080"
URL = "http://" + ADDRESS


@pytest.fixture
def options(tmp_path, patient, monkeypatch):
    for name in "GOSSIP_API_TOKEN", "GOSSIP_API_TOKEN_FILE":
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "tokens").touch(0o600)
    (tmp_path / "tokens").write_text(f"{READER} read\n{FLAGS} read write flag/\n")
    gossip_node.Node(tmp_path / "n1", name="n1", founds=True, **QUICK).close()
    return {"api": ADDRESS, "api_tokens": tmp_path / "tokens"}


def test_calls_and_rights(tmp_path, options):
    async def read():
        async with aio.connect(URL + "/", token=READER) as reader:
            with pytest.raises(gossip_node.Permission, match="only for reading"):
                await reader.put("flag/a", b"")
            return await reader.get("flag/a")

    with gossip_node.Node(tmp_path / "n1", **QUICK | options), connect(URL, token=FLAGS) as node:
        view = node.view("flag/")
        node.put_many({"flag/a": b"1", "flag/b": b"2"})
        node.update("flag/a", lambda value: value + b"0")
        assert (view["flag/a"].data, asyncio.run(read()).data) == (b"10", b"10")
        assert [event.key for batch in node.events(follow=False) for event in batch] == ["flag/a", "flag/b", "flag/a"]
        assert node.ask("GET /v1/status")["node"] == "n1"
        with pytest.raises(gossip_node.Permission, match="its prefixes"):
            node.put("price/pen", b"1")
        with pytest.raises(gossip_node.Permission, match="not known"):
            connect(URL, token=WRONG)


def test_view_outlasts_the_node_and_its_token(tmp_path, options, monkeypatch):
    (tmp_path / "token").write_text(f"\ufeff{FLAGS}\r\n")
    monkeypatch.setenv("GOSSIP_API_TOKEN_FILE", str(tmp_path / "token"))
    with pytest.raises(gossip_node.Away, match="--api"):
        connect(URL)
    with service(tmp_path / "n1", **options):
        node = connect(URL, wait=PATIENCE)
        view = node.view("flag/")
        node.put("flag/a", b"1")
    with node:
        until(lambda: not view.is_live)
        with service(tmp_path / "n1", **options):
            until(lambda: view.is_live)
            (tmp_path / "tokens").write_text(f"{WRONG} write\n")
            until(lambda: not view.is_live)
            assert view["flag/a"].data == b"1"
            (tmp_path / "next").write_text(WRONG)
            os.replace(tmp_path / "next", tmp_path / "token")
            node.put("flag/a", b"2")
            until(lambda: view["flag/a"].data == b"2")


def test_token_in_place_of_its_file_is_not_shown(options, monkeypatch):
    monkeypatch.setenv("GOSSIP_API_TOKEN_FILE", WRONG)
    with pytest.raises(gossip_node.Invalid, match="GOSSIP_API_TOKEN_FILE") as refusal:
        connect(URL)
    assert WRONG not in str(refusal.value)


@pytest.mark.parametrize("where, token, error", [
    (URL, None, "needs a token"), (URL, WRONG + "\r\nX: y", "nothing else"), (URL, WRONG.encode(), "needs a token"),
    ("https://" + ADDRESS, WRONG, "TLS"), (f"http://{WRONG}@{ADDRESS}", None, "HOST:PORT"), (URL + "/v1", WRONG, "HOST:PORT"),
    ("http://127.0.0.1", WRONG, "HOST:PORT"), (f"http://a:{WRONG}", None, "HOST:PORT"), ("n1", WRONG, "for a URL")])
def test_refusals_show_no_token(options, where, token, error):
    with pytest.raises(gossip_node.Invalid, match=error) as refusal:
        connect(where, token=token)
    assert WRONG not in str(refusal.value)
