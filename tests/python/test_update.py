"""Conditional writes and update()."""

import asyncio
import contextlib
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import gossip_node
import gossip_node.aio
import pytest
from support import OWN_ADDRESS, PATIENCE, QUICK, Awaited, gossip, program, until

plain = pytest.mark.parametrize("place", ["node", "connect"], indirect=True)


def add_one(old):
    return b"%d" % (int(old or 0) + 1)


def make_conflict(node, *values, ttls=(None, None), key="k"):
    node.put(key, b"")
    context = node.get(key).context
    for value, ttl in zip(values, ttls):
        node.put(key, value, context=context, ttl=ttl)


def test_conditions(node):
    dot = node.put("k", b"1", if_absent=True, once="first")
    old = node.get("k").context
    node.put("k", b"2", if_match=old)
    token = node.token()
    for call in (lambda: node.put("k", b"", if_absent=True), lambda: node.put("k", b"", if_match=old),
                 lambda: node.delete("k", if_match=old)):
        with pytest.raises(gossip_node.Stale):
            call()
    for terms in ({"if_match": ""}, {"if_match": None}, {"if_match": old}, {"if_match": old, "if_absent": True},
                  {"context": old, "if_absent": True}):
        with pytest.raises(gossip_node.Invalid):
            node.put("other", b"", **terms)
    assert node.put("k", b"1", if_absent=True, once="first") == dot and node.token() == token
    node.delete("k", if_match=node.get("k").context)
    node.put("k", b"3", if_absent=True)


@plain
def test_threads_lose_no_change(node):
    with ThreadPoolExecutor(8) as pool:
        results = list(pool.map(lambda _: int(node.update("k", add_one)), range(400)))
    assert node.get("k").all == [b"400"] and sorted(results) == list(range(1, 401))


@pytest.mark.parametrize("place", ["connect"], indirect=True)
def test_processes_lose_no_change(place, node):
    with contextlib.ExitStack() as undo:
        children = [undo.enter_context(program("""
            node = gossip_node.connect(sys.argv[1])
            for _ in range(50):
                node.update("k", lambda old: b"%d" % (int(old or 0) + 1))
            """, place.folder / "n1")) for _ in range(8)]
        assert [child.wait(PATIENCE) for child in children] == [0] * 8
    assert node.get("k").all == [b"400"]


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_tasks_take_turns(node):
    tries = []

    async def main():
        await asyncio.gather(*(node.inner.update("k", lambda old: tries.append(old) or add_one(old), timeout=PATIENCE)
                               for _ in range(50)))

    node.loop.run_until_complete(main())
    assert node.get("k").all == [b"50"] and len(tries) == 50


@plain
def test_one_of_twenty_creates(node):
    def create(number):
        with contextlib.suppress(gossip_node.Stale):
            return node.put("k", b"%d" % number, if_absent=True) and b"%d" % number

    with ThreadPoolExecutor(20) as pool:
        (winner,) = filter(None, pool.map(create, range(20)))
    assert node.get("k").all == [winner]


def test_conflicts_need_a_merge(node):
    make_conflict(node, b"6", b"6")
    token = node.token()
    with pytest.raises(gossip_node.Conflict):
        node.update("k", add_one)
    with pytest.raises(TypeError):
        node.update("k", None, lambda values: None)
    assert node.update("k", None, max) == b"6" and node.update("none", lambda old: old) is None
    assert node.token() == token
    assert node.update("k", None, b"".join) == b"66" and node.get("k").all == [b"66"]
    assert node.update("k", lambda old: None, ttl=5) is None and node.get("k") is None


def test_both_sides_of_a_partition_stay(place, node):
    other = place.start("n2", node)
    assert other.wait_caught_up(PATIENCE)
    gossip("stop", "--dir", place.folder / "n2")
    node.update("k", lambda old: b"a")
    gossip("stop", "--dir", place.folder / "n1")
    other = place.start("n2")
    other.update("k", lambda old: b"b")
    node = place.start("n1", join=other.status()["address"])
    assert node.wait(other.token(), PATIENCE)
    with pytest.raises(gossip_node.Conflict):
        node.update("k", lambda old: old + b"c")
    assert node.update("k", lambda old: old + b"c", lambda values: b"".join(sorted(values))) == b"abc"


def test_once(node):
    def never(old):
        raise AssertionError("a repeat calls change")

    assert node.update("k", add_one, once="first") == b"1"
    assert node.update("k", add_one, once="second") == b"2"
    assert node.update("k", never, once="first") == b"2"
    with pytest.raises(gossip_node.Exists):
        node.update("other", never, once="first")
    assert node.update("k", lambda old: None, once="third") is None
    make_conflict(node, b"7", b"7")
    assert node.update("k", never, once="third") == b"7" and node.get("other") is None


@plain
def test_two_calls_with_one_once_key(node):
    def overtaken(old):
        node.update("k", add_one, once="same")
        return b"late"

    assert node.update("k", overtaken, once="same") == b"1" and len(node.history("k")) == 1


@pytest.mark.parametrize("place", ["connect"], indirect=True)
def test_additions_count_once_through_kills(place, node):
    """The node dies just before a write is sent, or a moment later, when it may have saved it."""
    lots, kills = random.Random(1), []

    def add(old):
        if number % 50 == 0 and len(kills) == number // 50:
            kills.append(threading.Timer(lots.random() * 0.003, place.services["n1"].kill))
            kills[-1].start()
        return add_one(old)

    for number in range(1000):
        while True:
            try:
                node.update("k", add, once=f"visit-{number}")
                if number % 50 == 49:  # So that each kill is over before the next.
                    kills[-1].join()
                    node.token()
                break
            except gossip_node.Away:
                place.services["n1"].wait()
                place.serve("n1")
    assert len(kills) == 20 and node.get("k").all == [b"1000"]


def test_a_new_node_that_is_cut_off(place, caplog, monkeypatch):
    monkeypatch.setattr(gossip_node._update, "ANSWER_S", PATIENCE)
    with gossip_node.Node(place.folder / "n1", name="n1", founds=True, **QUICK | {"listen": OWN_ADDRESS}) as first:
        first.put("k", b"400")
        gossip("join", first.invite(), "--dir", place.folder / "n2", "--name", "n2")
        address = first.status()["address"]
    module = gossip_node.aio if place.is_aio else gossip_node
    if place.is_remote:
        place.serve("n2", alone_after="100ms")
        node = module.connect(place.folder / "n2")
    else:
        node = module.Node(place.folder / "n2", **QUICK | {"alone_after": "100ms"})
    node = Awaited(place.loop, place.loop.run_until_complete(node)) if place.is_aio else node
    place.undo.callback(node.close)
    for call in (lambda: node.put("k", b"0", if_absent=True, complete=True, timeout=0.05),
                 lambda: node.update("k", int, complete=True, timeout=0.05),
                 lambda: node.get("k", complete=True, timeout=0.05),
                 lambda: node.view(complete=True, timeout=0.05)):
        with pytest.raises(gossip_node.TimedOut, match="lacks its values"):
            call()
    with pytest.raises(gossip_node.TimedOut, match="lacks its values"):
        node.put("alone", b"", if_absent=True, timeout=0.3)
    list(node.events(follow=False))
    until(lambda: "not caught up, so " in caplog.text)
    with gossip_node.Node(place.folder / "n1", **QUICK | {"listen": address}):
        assert node.update("k", lambda old: b"%d" % (int(old) + 1), complete=True, timeout=PATIENCE) == b"401"


def test_the_longest_ttl_stays(node):
    for ttls, given, expected in ((900, 800), None, 900000), ((900, None), None, None), ((900, None), 700, 700000):
        make_conflict(node, b"1", b"2", ttls=ttls)
        node.update("k", add_one, max, ttl=given)
        assert [value.get("ttl_ms") for value in node.ask("GET /v1/value?key=k")["values"]] == [expected]


@plain
def test_the_timeout_ends_the_tries(node, monkeypatch):
    monkeypatch.setattr(gossip_node._update, "ANSWER_S", PATIENCE)
    with pytest.raises(gossip_node.TimedOut, match="Nothing was written"):
        node.update("k", lambda old: node.put("k", b"other") and b"mine", timeout=0.01)
    assert node.get("k").all == [b"other"]


def test_data_hides_no_conflict(node):
    make_conflict(node, b"1", b"1")
    assert node.get("k").data == b"1"
    make_conflict(node, b"1", b"2")
    value = node.get("k")
    with pytest.raises(gossip_node.Conflict, match="newest"):
        add_one(value.data)
    assert value.newest == value.all[0] == b"2"


def test_pruned_names_the_argument_of_python(place, node):
    node.publish(b"")
    token = node.token()
    node.publish(b"")
    gossip("prune", "--dir", place.folder / "n1", "--older-than", "0s")
    with pytest.raises(gossip_node.Pruned, match="accept_loss=True"):
        next(node.events(token))


@contextlib.asynccontextmanager
async def node_without_values(place, **options):
    """n2 of aio, which may write but never gets its values."""
    with gossip_node.Node(place.folder / "n1", name="n1", founds=True, **QUICK) as first:
        gossip("join", first.invite(), "--dir", place.folder / "n2", "--name", "n2")
    if place.is_remote:
        (place.folder / "shared").mkdir()
        place.serve("n2", writers=place.folder / "shared")
    async with (await gossip_node.aio.connect(place.folder / "shared") if place.is_remote
                else gossip_node.aio.Node(place.folder / "n2", **QUICK | options)) as node:
        if not options:
            await node.publish(b"")
        yield node


async def begun(call):
    task = asyncio.ensure_future(call)
    await asyncio.sleep(0)
    return task


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_a_condition_holds_back_only_its_key(place):
    async def main():
        async with node_without_values(place) as node:
            waiting = await begun(node.put("k", b"default", if_absent=True, complete=True))
            same_key = await begun(node.put_many({"k": b"1", "marker": b"1"}))
            same_marker = await begun(node.put("marker", b"2"))
            assert [await node.publish(b""), await node.put("other", b"")] == ["n2:2", "n2:3"]
            with pytest.raises(gossip_node.TimedOut, match="Nothing was written"):
                await node.put("k", b"", if_absent=True, timeout=0.01)
            assert not (waiting.done() or same_key.done() or same_marker.done())
            waiting.cancel()
            assert (await same_key, await same_marker) == (["n2:4", "n2:5"], "n2:6")

    place.loop.run_until_complete(asyncio.wait_for(main(), PATIENCE / 2))


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_a_cancelled_update_holds_nothing_back(place):
    async def main():
        async with node_without_values(place) as node:
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(node.update("k", add_one, complete=True), 0.2)
            assert await node.put("k", b"") == "n2:2"

    place.loop.run_until_complete(asyncio.wait_for(main(), PATIENCE / 2))


@pytest.mark.parametrize("place", ["node-aio", "connect-aio"], indirect=True)
def test_reads_and_writes_pass_many_conditions(place):
    async def main():
        async with node_without_values(place) as node:
            waiting = [await begun(node.put(f"seat/{i}", b"", if_absent=True, complete=True)) for i in range(400)]
            for _ in range(3):
                await node.put("k", b"v")
                assert (await node.get("k", partial=True)).data == b"v"
            assert not any(task.done() for task in waiting)
            for task in waiting:
                task.cancel()

    place.loop.run_until_complete(asyncio.wait_for(main(), PATIENCE / 2))


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_a_repeat_and_a_leaving_beside_a_waiting_condition(place):
    async def main():
        async with node_without_values(place) as node, await gossip_node.aio.connect(place.folder / "n2") as operator:
            dot = await node.put("k", b"1", once="first")
            waiting = await begun(node.put("k", b"", if_absent=True, complete=True))
            assert await node.put("k", b"1", if_absent=True, once="first", timeout=0.01) == dot
            behind = await begun(node.put("k", b"2"))
            await node.token()
            leaving = await begun(operator.ask("POST /v1/leave"))
            while not (await node.status()).get("leaving"):
                await asyncio.sleep(0.01)
            waiting.cancel()
            assert (await behind, (await leaving)["dot"]) == ("n2:3", "n2:4")

    place.loop.run_until_complete(asyncio.wait_for(main(), PATIENCE / 2))


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_the_timeout_of_a_node_tells_the_outcome_during_its_start(place, patient):
    async def main():
        async with node_without_values(place, alone_after="10min", timeout=0.05) as node:
            with pytest.raises(gossip_node.TimedOut, match="Nothing was written"):
                await node.put("k", b"", if_absent=True)

    place.loop.run_until_complete(asyncio.wait_for(main(), PATIENCE / 2))
