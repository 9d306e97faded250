"""One suite for Node and connect(), plain and with asyncio."""

import asyncio
import dataclasses
import gc
import os
import threading
from datetime import datetime, timedelta, timezone

import pytest
from support import LIMITS, PATIENCE, QUICK, gossip, take, until

import gossip_node
from gossip_node import Clock

ODD_KEY = "a b/+%41&key=x#?\r\n\"é\U0001f600"
only_remote = pytest.mark.parametrize("place", ["connect", "connect-aio"], indirect=True)


@pytest.mark.parametrize("data", [b"on", b"", bytes(range(256)), "é\n\0\u2028".encode(), b"x" * 65536],
                         ids=["text", "empty", "binary", "unicode", "largest"])
def test_bytes_come_back_as_they_went(node, data):
    view, events = node.view("a b/+"), node.events(timeout=PATIENCE)
    assert node.put(ODD_KEY, bytearray(data), once=ODD_KEY) == "n1:1"
    assert node.publish(memoryview(data)) == "n1:2"
    assert node.get(ODD_KEY).all == [data]
    assert view.copy() == {ODD_KEY: node.get(ODD_KEY)}
    assert [(event.key, event.data) for event in take(events, 2)[0]] == [(ODD_KEY, data), (None, data)]


def test_the_command_sees_what_was_written(place, node):
    node.put("k", b"from python")
    assert gossip("get", "--dir", place.folder / "n1", "k") == "from python"
    assert node.delete("k") == "n1:2"
    assert node.get("k") is None


def test_a_context_keeps_what_was_not_read(node):
    view = node.view()
    node.put("cart", b"book")
    read = node.get("cart")
    node.put("cart", b"pen", context=read.context)
    node.put("cart", b"lamp", context=read.context)
    node.delete("cart", context=read.context)
    both = node.get("cart")
    assert (both.newest, both.all) == (b"lamp", [b"lamp", b"pen"])
    assert view["cart"] == both
    node.put("cart", b"both", context=both.context)
    assert view["cart"].all == [b"both"]


def test_many_at_once(node):
    view = node.view("k/1")
    items = {"\ufeffk": b"\r", ODD_KEY: bytes(range(256)), "\\t\t": b"", **{f"k/{i}": b"%d" % i for i in range(1100)},
             **{f"large/{i}": b"\n" * 65536 for i in range(9)}}
    assert node.put_many(items) == [f"n1:{i + 1}" for i in range(len(items))]
    assert view["k/1099"].data == b"1099"
    found = node.get_many([*items, "none"])
    assert {key: value.data for key, value in found.items()} == items
    assert found["\ufeffk"] == node.get("\ufeffk") and found[ODD_KEY] == node.get(ODD_KEY)
    node.put_many(("k/1", data) for data in (b"first", b"last"))
    assert view["k/1"].all == [b"last"]
    node.put_many({"k/1": b"", "k/10": b""}, ttl=0.001)
    until(lambda: not node.get_many(["k/1", "k/10"]))
    assert (node.put_many({}), node.get_many([]), len(node.put_many({"one": b""}))) == ([], {}, 1)


def test_history(node):
    first, _, gone, last = node.put(ODD_KEY, b"\xff"), node.put("k", b""), node.delete(ODD_KEY), node.put(ODD_KEY, b"")
    assert [(one.dot, one.data, one.is_present) for one in node.history(ODD_KEY)] == [
        (last, b"", True), (gone, None, False), (first, b"\xff", False)]
    assert (node.history(ODD_KEY)[0].time, node.history("none")) == (node.get(ODD_KEY).time, [])
    with pytest.raises(gossip_node.Invalid):
        node.history("")


def test_delete_many(node):
    keys = [ODD_KEY, *(f"k/{i}" for i in range(1030))]
    node.put_many(dict.fromkeys([*keys, "stays"], b"\\N"))
    view = node.view("")
    assert node.delete_many(iter(keys)) == [f"n1:{1033 + i}" for i in range(1031)]
    assert {key: value.data for key, value in view.items()} == {"stays": b"\\N"}
    assert (node.delete_many([]), len(node.delete_many(["none"]))) == ([], 1)
    with pytest.raises(TypeError, match="delete"):
        node.delete_many("stays")
    with pytest.raises(gossip_node.Invalid, match="delete ''"):
        node.delete_many(["a", ""])


def test_errors_of_many_name_the_key(place):
    node = place.start("n1", payload_max=65536)
    with pytest.raises(gossip_node.Limit, match="'big'"):
        node.put_many({"a": b"", "big": b"x" * 65537})
    with pytest.raises(gossip_node.Invalid, match="get ''"):
        node.get_many(["a", ""])
    with pytest.raises(TypeError):
        node.get_many("ab")


def test_unconfirmed_means_that_all_of_many_are_written(place, patient):
    node = place.start("n1", payload_max=65536)
    items = {f"k/{i}": b"x" * 65536 for i in range(9)}
    node.put("first", b"")
    with pytest.raises(gossip_node.Unconfirmed):
        node.put_many(items, received_by=1, timeout=0.001)
    assert node.get_many(items).keys() == items.keys()
    with pytest.raises(gossip_node.Limit, match="'big'"):
        node.put_many({"a": b"", "big": b"x" * 65537}, received_by=1, timeout=0.001)


def test_once(node):
    assert node.publish(b"pay", once="17") == node.publish(b"pay", once="17") == "n1:1"
    with pytest.raises(gossip_node.Exists, match="use a new"):
        node.publish(b"other", once="17")


def test_a_value_expires(node):
    view = node.view()
    node.put("stays", b"", ttl=3600)
    value = node.get("stays")
    assert (value.ttl.total_seconds(), len(dataclasses.astuple(value))) == (3600, 4)
    assert value == gossip_node.Value(value.all, value.context) and gossip_node.Value([b""], "").ttl is None
    node.put("goes", b"", ttl=0.0001)
    until(lambda: list(view) == ["stays"])


def test_bad_arguments_write_nothing(node):
    node.put("other", b"")
    for kind, call in [
        (TypeError, lambda: node.put("k", 5)),
        (TypeError, lambda: node.put("k", None)),
        (TypeError, lambda: node.put(None, b"")),
        (gossip_node.Invalid, lambda: node.put("", b"")),
        (gossip_node.Invalid, lambda: node.put("k\0ey", b"")),
        (gossip_node.Invalid, lambda: node.put("\udc80", b"")),
        (gossip_node.Invalid, lambda: node.put("k" * 1000000, b"")),
        (gossip_node.Invalid, lambda: node.put("k", b"", once="")),
        (gossip_node.Invalid, lambda: node.put("k", b"", ttl=0)),
        (gossip_node.Invalid, lambda: node.put("k", b"", ttl=float("nan"))),
        (gossip_node.Invalid, lambda: node.put("k", b"", ttl=float("inf"))),
        (gossip_node.Invalid, lambda: node.put("k", b"", context="")),
        (gossip_node.Invalid, lambda: node.put("k", b"", context="v1" * 2000)),
        (gossip_node.Invalid, lambda: node.put("k", b"", context=node.get("other").context)),
        (gossip_node.Invalid, lambda: node.publish(b"", received_by=-1)),
        (gossip_node.Limit, lambda: node.publish(b"x" * 5000000)),
        (gossip_node.Invalid, lambda: node.get("")),
        (gossip_node.Invalid, lambda: next(node.events("v1nonsense"))),
        (gossip_node.Invalid, lambda: next(node.events(""))),
        (gossip_node.Invalid, lambda: node.wait("nonsense", 1)),
        (gossip_node.Invalid, lambda: node.wait(node.token(), -1)),
        (gossip_node.Invalid, lambda: node.ask("status")),
        (gossip_node.NotFound, lambda: node.ask("GET /nothing HTTP/1.1\r\n\r\nPOST /v1/stop")),
    ]:
        with pytest.raises(kind):
            call()
    assert node.publish(b"") == "n1:2"


def test_errors_with_one_status_are_told_apart(place, node):
    node.put("k", b"")
    old = node.get("k").context
    with pytest.raises(gossip_node.Stale, match="read it again"):
        for _ in range(5000):
            node.put("k", b"", context=old)
    with gossip_node.connect(place.folder / "n1") as operator:
        operator.ask("POST /v1/leave")
    with pytest.raises(gossip_node.Left, match="write at another"):
        node.publish(b"")


def test_what_is_of_another_cluster_is_refused(place, node):
    with pytest.raises(gossip_node.Invalid, match="cluster"):
        node.wait(place.start("stranger").token(), 0)


def test_a_view_shows_own_writes_at_once(node, patient):
    node.put("flag/before", b"1")
    node.put("other", b"1")
    view = node.view("flag/")
    assert list(view) == ["flag/before"] and view.is_live
    for i in range(50):
        node.put("flag/pay", b"%d" % i)
        assert view["flag/pay"].data == b"%d" % i
    node.delete("flag/before")
    assert "flag/before" not in view and len(view) == 1 and view.get("other") is None


def test_a_view_of_living_writers(place, node, patient):
    invitation = node.ask("POST /v1/invitations")["invitation"]
    node.put("svc/n1", b"1")
    with gossip_node.Node(place.folder / "n2", name="n2", invitation=invitation, **QUICK) as other:
        other.put("svc/n2", b"2")
        living, every = node.view("svc/", alive=True), node.view("svc/")
        until(lambda: node.get("svc/n2") and set(living) == {"svc/n1", "svc/n2"})
    until(lambda: node.get("svc/n2") and set(living) == {"svc/n1"})
    assert set(every) == {"svc/n1", "svc/n2"}


@pytest.mark.parametrize("place", ["node-aio", "connect-aio"], indirect=True)
def test_a_view_of_many_keys_is_whole_while_they_change(place, node):
    """Each writer puts its keys in order. So in a state of the node, its new values have no gap."""
    async def write(writer, data):
        for i in range(30):
            await node.inner.put(f"{29 - i:02}/{writer}", data)

    async def fill(data):
        await asyncio.gather(*(write(writer, data) for writer in range(50)))

    async def main():
        await fill(b"1")
        writers = asyncio.create_task(fill(b"2"))
        view = await node.inner.view()
        while not writers.done():
            now = view.copy()
            for writer in range(50):
                own = [now[f"{i:02}/{writer}"].data for i in range(30)]
                assert own == sorted(own)
            await asyncio.sleep(0.001)
        await writers
        return {value.data for value in view.values()}, len(view)

    assert place.loop.run_until_complete(main()) == ({b"2"}, 1500)


def test_a_full_store_refuses_writes_and_goes_on(place):
    node = place.start("n1", store_max="4MiB")
    with pytest.raises(gossip_node.Full):
        for i in range(100):
            node.put(str(i), os.urandom(60000))
    assert len(node.view()) == i > 0


def test_changes_begin_with_all_keys_and_gather_until_asked(node, patient):
    node.put("a", b"")
    view = node.view()
    changes = view.changes(timeout=PATIENCE)
    assert next(changes) == {"a"}
    node.put("b", b"")
    node.delete("a")
    node.delete("never there")
    assert next(changes) == {"a", "b"}
    view.close()
    assert list(changes) == [] and list(view) == ["b"] and not view.is_live


def test_events_go_on_from_a_cursor(node):
    node.publish(b"one")
    node.put("k", b"two")
    [one, two], cursor = take(node.events(timeout=PATIENCE), 2)
    assert (one.dot, two.dot, two.clock) == ("n1:1", "n1:2", Clock(n1=2))
    assert one.clock < two.clock and one.id != two.id and len(one.id) == 32
    later = node.events("now", timeout=PATIENCE)
    node.delete("k")
    [deleted], _ = take(node.events(cursor, timeout=PATIENCE), 1)
    assert (deleted.key, deleted.data) == ("k", None)
    assert take(later, 1)[0] == [deleted]


def test_an_iterator_goes_on_after_its_timeout(node):
    events = node.events(timeout=0.02)
    with pytest.raises(TimeoutError):
        next(events)
    node.publish(b"late")

    def step():
        try:
            return next(events)
        except gossip_node.TimedOut:
            return None

    assert [event.data for event in until(step)] == [b"late"]


def test_pruned_events_are_not_skipped_silently(place, node):
    node.publish(b"gone")
    with gossip_node.connect(place.folder / "n1") as operator:
        operator.ask("POST /v1/prune?all=1")
    node.publish(b"kept")
    with pytest.raises(gossip_node.Pruned):
        next(node.events())
    assert take(node.events(accept_loss=True, timeout=PATIENCE), 1)[0][0].data == b"kept"


@pytest.mark.parametrize("place", ["node", "node-aio"], indirect=True)
def test_a_batch_stays_until_the_next_is_asked_for_or_the_iterator_is_dropped(place, node):
    node.publish(b"")
    events = node.events(timeout=PATIENCE)
    take(events, 1)
    with gossip_node.connect(place.folder / "n1") as operator:
        assert operator.ask("POST /v1/prune?all=1&timeout_ms=100")["pruned"] == 0
        del events
        gc.collect()
        assert operator.ask("POST /v1/prune?all=1&timeout_ms=50000")["pruned"] == 1


def test_a_token_gives_own_writes_at_another_node(place, node):
    other = place.start("n2", node)
    view = other.view()
    for i in range(10):
        node.put("k", b"%d" % i)
        assert other.wait(node.token(), PATIENCE)
        assert view["k"].data == other.get("k").data == b"%d" % i
    assert take(node.events(timeout=PATIENCE), 10)[0] == take(other.events(timeout=PATIENCE), 10)[0]


def test_peers_tell_their_round_trip(place, node):
    assert node.peers() == []
    place.start("n2", node)
    until(lambda: [peer["name"] for peer in node.peers() if peer["round_trip_ms"] is not None] == ["n2"])


def test_a_write_waits_for_copies(place, node, patient):
    with pytest.raises(gossip_node.Unconfirmed, match="It is written") as raised:
        node.put("k", b"v", once="a", received_by=1, timeout=0.02)
    other = place.start("n2", node)
    assert node.put("k", b"v", once="a", received_by=1, timeout=PATIENCE) == raised.value.dot == "n1:1"
    assert other.get("k").data == b"v"


def test_a_wait_ends_without_the_events(place, node):
    line = node.ask("POST /v1/invitations")["invitation"]
    with gossip_node.Node(place.folder / "n2", name="n2", invitation=line, join="127.0.0.1:9",
                          **QUICK) as apart:
        apart.put("k", b"")
        assert node.wait(apart.token(), 0) is False
        assert node.wait(apart.token(), 0.03) is False
        with pytest.raises(gossip_node.NotFound, match="not here yet") as raised:
            node.put("k", b"", context=apart.get("k", partial=True).context)
        assert isinstance(raised.value, gossip_node.Temporary)


def test_a_reader_skips_what_its_cursor_covers_at_a_node_that_lags(place, node):
    with gossip_node.Node(place.folder / "n2", name="n2", invitation=node.invite(), **QUICK) as ahead:
        ahead.publish(b"old")
        assert node.wait(ahead.token(), PATIENCE)
    (place.folder / "cut").write_text("both * cut\n")
    with gossip_node.Node(place.folder / "n2", **QUICK, allow_faults=True, faults=place.folder / "cut") as ahead:
        ahead.publish(b"covered")
        token = ahead.token()
        ahead.publish(b"new")
    assert [event for batch in node.events(token, follow=False) for event in batch] == []
    events = node.events(token, timeout=PATIENCE)
    with gossip_node.Node(place.folder / "n2", **QUICK, join=node.status()["address"]):
        assert [event.data for event in take(events, 1)[0]] == [b"new"]


def test_reading_up_to_now(node):
    assert list(node.events(follow=False)) == []
    node.publish(b"one")
    node.put("k", b"two")
    batches = list(node.events(follow=False))
    assert [event.data for batch in batches for event in batch] == [b"one", b"two"]
    assert list(node.events(batches[-1].cursor, follow=False)) == []


def test_a_step_without_a_wait_gives_what_is_stored(node, monkeypatch):
    for name in LIMITS:
        monkeypatch.setattr(name, PATIENCE * 10)
    node.put("k", b"")
    events = node.events(timeout=0)
    assert next(node.view().changes(timeout=0)) == {"k"}
    for i in range(1, 4):
        assert take(events, 1)[0][0].dot == f"n1:{i}"
        with pytest.raises(gossip_node.TimedOut):
            next(events)
        node.publish(b"")


def test_authors_and_times(place, node):
    began = datetime.now(timezone.utc) - timedelta(seconds=1)
    other, view = place.start("n2", node), node.view()
    node.put("k", b"first", ttl=timedelta(days=1))
    context = node.get("k").context
    assert other.wait_caught_up(timedelta(seconds=PATIENCE)) and other.get("k").author == "n1"
    node.put("k", b"n1", context=context)
    other.put("k", b"n2", context=context)
    assert node.wait_caught_up(PATIENCE)
    written = {event.data: (event.author, event.time) for event in take(node.events(), 3)[0]}
    for value in view["k"], node.get("k"):
        assert list(zip(value.authors, value.times)) == [written[data] for data in value.all]
        assert value.author == value.newest.decode() and began < value.time <= datetime.now(timezone.utc)
        assert value == gossip_node.Value(value.all, value.context)


def test_a_node_alone_in_its_cluster_does_not_catch_up(place, node):
    other = place.start("n2", node)
    assert node.wait_caught_up(PATIENCE) and node.status()["node"] == "n1"
    other.ask("POST /v1/stop")
    until(lambda: node.wait_caught_up(0.05) is False)


def test_a_member_that_is_off_is_named(place, node, caplog):
    others = [place.start(name, node) for name in ("n2", "n3")]
    assert all(other.wait_caught_up(PATIENCE) for other in others)
    others[1].ask("POST /v1/stop")
    until(lambda: node.wait_caught_up(PATIENCE) and "do not answer this node: n3" in caplog.text)


def test_invite(node):
    assert node.invite(uses=3, valid_for=timedelta(minutes=1), rights="admit").startswith("gossip1_")
    [made] = node.ask("GET /v1/invitations")
    assert (made["uses"], made["rights"]) == (3, "admit")


def test_a_limited_node(place, node):
    with gossip_node.Node(place.folder / "n2", name="n2", invitation=node.invite(writes="n2/"), **QUICK) as shop:
        shop.put("n2/till", b"9")
        with pytest.raises(gossip_node.Permission, match="limited"):
            shop.put("pay", b"off")


def test_with_closes_views_and_iterators(node, patient):
    view, events = node.view(), node.events()
    with getattr(view, "inner", view) as entered, getattr(events, "inner", events):
        assert entered.is_live
    assert not view.is_live and list(events) == []


def test_ask(node):
    clock = node.ask("GET /v1/clock")
    assert (clock["node"], clock["clock"]) == ("n1", {})
    assert node.ask("GET /v1/peers") == []
    assert [member["name"] for member in node.ask("GET /v1/members")] == ["n1"]
    assert "\ngossip_events_published_total 0\n" in node.ask("GET /metrics")
    with pytest.raises(gossip_node.Invalid, match="uses"):
        node.ask("POST /v1/invitations?uses=many")


def test_after_the_close(node):
    node.put("k", b"v")
    view, events = node.view(), node.events("now")
    node.close()
    node.close()
    assert list(events) == [] and view["k"].data == b"v"
    for call in lambda: node.put("k", b""), node.view, node.events, view.changes:
        with pytest.raises(gossip_node.Closed) as raised:
            call()
        assert not isinstance(raised.value, gossip_node.Temporary)


@pytest.mark.parametrize("place", ["node", "node-aio"], indirect=True)
def test_gossip_stop_ends_a_node_and_its_views_say_so(place, node):
    view, events = node.view(), node.events()
    node.ask("POST /v1/stop")
    for call in lambda: next(events), lambda: view.get("k"), lambda: len(view), node.token:
        with pytest.raises(gossip_node.Stopped, match="gossip stop"):
            call()


@only_remote
@pytest.mark.parametrize("end", ["kill", "terminate"])
def test_views_and_events_outlast_the_service(place, node, end, patient):
    node.put("old", b"")
    view, events = node.view(), node.events("now", timeout=PATIENCE)
    node.put("kept", b"")
    assert take(events, 1)[0][0].key == "kept"
    getattr(place.services["n1"], end)()
    place.services["n1"].wait()
    until(lambda: not view.is_live)
    assert list(view) == ["kept", "old"]
    with pytest.raises(gossip_node.Stopped, match="no node runs") as raised:
        node.put("lost", b"")
    assert isinstance(raised.value, gossip_node.Temporary)
    with gossip_node.Node(place.folder / "n1", **QUICK) as meanwhile:
        meanwhile.delete("old")
    place.serve("n1")
    node.put("new", b"")
    assert list(view) == ["kept", "new"] and view.is_live
    assert [event.key for event in take(events, 2)[0]] == ["old", "new"]


@only_remote
def test_a_view_starts_anew_when_the_node_cannot_go_on_from_its_cursor(place, node):
    for key in "goes", "stays":
        node.put(key, b"")
    view = node.view()
    changes = view.changes(timeout=PATIENCE)
    next(changes)
    gossip("stop", "--dir", place.folder / "n1")
    aside = (place.folder / "n1").rename(place.folder / "aside")
    with gossip_node.Node(aside, **QUICK), gossip_node.connect(aside) as meanwhile:
        meanwhile.delete("goes")
        meanwhile.put("comes", b"")
        assert meanwhile.ask("POST /v1/prune?all=1")["kept"] == 0
    aside.rename(place.folder / "n1")
    place.serve("n1")
    assert next(changes) == {"goes", "comes"} and list(view) == ["comes", "stays"]


@pytest.mark.parametrize("place", ["node", "connect"], indirect=True)
def test_threads_share_a_node_and_a_view(node):
    view, faults = node.view(), []

    def write(number):
        for i in range(40):
            node.put(f"{number}/{i + 1}", b"")
            node.delete(f"{number}/{i}")
            own = [key for key in view if key.startswith(f"{number}/")]
            if own != [f"{number}/{i + 1}"]:
                faults.append(own)

    threads = [threading.Thread(target=write, args=[number]) for number in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert not faults and list(view) == [f"{number}/40" for number in range(8)]


def test_a_directory_with_a_long_name(place):
    place.folder /= "long " * 30
    place.folder.mkdir()
    assert place.start("n1").publish(b"") == "n1:1"
