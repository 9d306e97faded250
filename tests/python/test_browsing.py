"""keys(), events() with a prefix, and counters."""

import pytest

from gossip_node import Conflict, Invalid, Limit


def make_conflict(node, key, *values):
    node.put(key, b"old")
    context = node.get(key).context
    for value in values:
        node.delete(key, context=context) if value is None else node.put(key, value, context=context)


def test_keys(node):
    node.put_many({"app/db/host": b"h", "app/db/port": b"1", "app/name": b"shop", "bär": b"", "gone/x": b""})
    node.delete("gone/x")
    assert node.keys() == ["app/db/host", "app/db/port", "app/name", "bär"]
    assert [(key, key.is_folder) for key in node.keys("app/", delimiter="/")] == [("app/db/", True), ("app/name", False)]
    assert node.keys(delimiter="/", limit=1) + node.keys(delimiter="/", after="app/") == ["app/", "bär"]
    assert (node.keys(match="*db*t"), node.keys(match="b?r")) == (["app/db/host", "app/db/port"], ["bär"])
    assert {key: key.value for key in node.keys(values=True)} == node.get_many(node.keys())
    for wrong in {"limit": 0}, {"conflicts": "other"}, {"delimiter": ""}:
        with pytest.raises(Invalid):
            node.keys(**wrong)


def test_a_long_listing(node):
    keys = [f"k/{number:05}" for number in range(9000)]
    node.put_many(dict.fromkeys(keys, b"v"))
    assert (node.keys(), node.keys(match="*8999")) == (keys, keys[-1:])


def test_kinds_of_conflict(node):
    node.put("plain", b"v")
    for key, *values in ("a", b"1", b"2"), ("b", b"1", b"1"), ("c", None, b"1"):
        make_conflict(node, key, *values)
    assert [(key, key.conflict) for key in node.keys()] == [("a", "different"), ("b", "equal"), ("c", "delete"), ("plain", None)]
    assert (node.keys(conflicts=True), node.keys(conflicts="equal")) == (["a", "b", "c"], ["b"])


def test_events_with_a_prefix(node):
    node.put_many({"cart/a": b"1", "other": b"2"})
    node.delete("cart/a")
    node.publish(b"no key")
    batches = list(node.events(prefix="cart/", follow=False))
    assert [(event.key, event.data) for batch in batches for event in batch] == [("cart/a", b"1"), ("cart/a", None)]
    assert not [event for batch in node.events(batches[-1].cursor, follow=False) for event in batch]


def test_counters(node):
    assert node.sum("visits") == 0
    node.add("visits")
    assert node.add("visits", -5, once="first") == node.add("visits", -5, once="first")
    node.add("visits/deeper", 100)
    assert node.sum("visits") == -4
    with pytest.raises(Limit, match="64 bits"):
        node.add("visits", -2**63)
    for key, amount in ("visits", 1.5), ("visits", 2**63), ("k" * 224, 1):
        with pytest.raises(Invalid):
            node.add(key, amount)
    (total,) = node.keys(match="visits/" + "?" * 32)
    for values, kind in ([b"1", b"2"], Conflict), ([b"many"], Invalid):
        make_conflict(node, total, *values)
        with pytest.raises(kind, match=total):
            node.sum("visits")
        with pytest.raises(kind, match="total"):
            node.add("visits")
