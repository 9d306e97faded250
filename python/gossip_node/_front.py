"""What the plain classes and those of aio share: all but the way to wait."""

import contextlib
import math
import operator
import weakref
from collections.abc import Callable, ItemsView, Iterable, Iterator, KeysView, Mapping, ValuesView
from datetime import timedelta
from typing import Generic, TypeVar
from urllib.parse import urlencode

from ._data import Batch, ConflictKind, Value
from ._driver import AT_ONCE, Listing, Need, Port, Write
from ._errors import Away, Closed, Invalid, TimedOut, advise, again
from ._handover import Copy, Feed
from ._library import encode
from ._system import logger

T = TypeVar("T")
C = TypeVar("C")
Data = bytes | bytearray | memoryview
Items = Mapping[str, Data] | Iterable[tuple[str, Data]]
Seconds = float | timedelta | None

# A node gets so long to answer, even if the caller wants no wait; and so much longer than a write's
# timeout, to say that the write is unconfirmed.
COUNTER_KEY_MAX = 223
ANSWER_S = 1.0
# A write with a timeout gives up on a node that shows no sign of life for so long.
SILENCE_S = 10.0
WAIT_MAX_S = 86400  # The longest limit that a node takes.

# Of one request. Escapes can double the bytes, and a body has at most 1 MiB.
PART_KEYS, PART_BYTES = 1024, 500_000


def write_of(key: bytes | None, data: bytes | None, once: str | None, received_by: int,
             timeout: Seconds, context: str | None = None, ttl: Seconds = None,
             has_condition: bool = False) -> Write:
    """Only converts. The node judges the arguments."""
    if not 0 <= received_by < 2**32 or (timeout is not None and not received_by and not has_condition):
        raise Invalid("received_by counts other members, and timeout is the wait for them; "
                      "give a count above 0, or neither. To limit all calls, set node.timeout")
    return Write(key, data, None if once is None else encode(once, "once") or _refuse("once"),
                 None if context is None else encode(context, "context"), _ms_of(ttl, "ttl"),
                 operator.index(received_by), _ms_of(timeout, "timeout"))


def addition_of(key: str, amount: int, once: str | None, received_by: int, timeout: Seconds) -> Write:
    if not isinstance(amount, int) or not -2**63 <= amount < 2**63:
        raise Invalid(f"{amount!r:.80} is no whole number of 64 bits; count money in cents")
    if not 0 < len(encode(key.removesuffix("/") or key, "key")) <= COUNTER_KEY_MAX:
        raise Invalid(f"the key of a counter has 1 to {COUNTER_KEY_MAX} bytes")
    return write_of(encode(key, "key"), None, once, received_by, timeout)._replace(amount=int(amount))


def listing_of(prefix: str, after: str | None, delimiter: str | None, match: str | None,
               conflicts: bool | ConflictKind, values: bool, limit: int | None) -> Listing:
    if conflicts not in (True, False, "different", "equal", "delete"):
        raise Invalid('conflicts is True, or one of "different", "equal" and "delete"')
    if limit is not None and operator.index(limit) < 1:
        raise Invalid("limit is a number from 1 on, or None")
    texts = {"after": after, "delimiter": delimiter, "match": match}
    first, second, third = (None if text is None else encode(text, name) for name, text in texts.items())
    return Listing(encode(prefix, "prefix"), first, second, third, conflicts, values, limit)


def _in_parts(items: Iterable[T], size_of: Callable[[T], int]) -> Iterator[list[T]]:
    part: list[T] = []
    size = 0
    for item in items:
        size += size_of(item)
        if len(part) == PART_KEYS or (part and size > PART_BYTES):
            yield part
            part, size = [], size_of(item)
        part.append(item)
    if part:
        yield part


def puts_of(items: Items, ttl: Seconds, received_by: int, timeout: Seconds) -> Iterator[list[Write]]:
    terms = write_of(None, None, None, received_by, timeout, None, ttl)[2:]
    pairs = items.items() if isinstance(items, Mapping) else items
    return _in_parts((Write(encode(key, "key"), bytes_of(data), *terms) for key, data in pairs),
                     lambda write: len(write.key or b"") + len(write.data or b""))


def deletes_of(keys: Iterable[str], received_by: int, timeout: Seconds) -> Iterator[list[Write]]:
    terms = write_of(None, None, None, received_by, timeout, has_condition=True)
    return ([terms._replace(key=key) for key in part] for part in gets_of(keys, "delete"))


def gets_of(keys: Iterable[str], single: str = "get") -> Iterator[list[bytes]]:
    if isinstance(keys, str):
        raise TypeError(f"keys must be a list of str, not one str; use {single}() for one key")
    return _in_parts((encode(key, "key") for key in keys), len)


def invitation_of(uses: int, valid_for: Seconds, rights: str | None, address: str | None,
                  writes: str | None) -> str:
    given = {"uses": uses, "for_ms": _ms_of(valid_for, "valid_for") or None, "rights": rights,
             "address": address, "writes": writes}
    return "POST /v1/invitations?" + urlencode({name: one for name, one in given.items() if one is not None})


def _ms_of(seconds: Seconds, what: str) -> int:
    if seconds is None:
        return 0
    seconds = seconds.total_seconds() if isinstance(seconds, timedelta) else seconds
    if not seconds > 0:
        raise Invalid(f"{what} is {seconds}; give seconds above 0, or None")
    return math.ceil(min(seconds * 1000, 2**63))


def _refuse(what: str) -> bytes:
    raise Invalid(f"{what} is empty; give None to leave it out")


def bytes_of(data: Data) -> bytes:
    if not isinstance(data, (bytes, bytearray, memoryview)):
        raise TypeError(f"data must be bytes, not {type(data).__name__}; encode it")
    return bytes(data)


def seconds_of(timeout: Seconds) -> float:
    timeout = timeout.total_seconds() if isinstance(timeout, timedelta) else timeout
    if timeout is not None and not timeout >= 0:
        raise Invalid(f"timeout is {timeout}; give seconds from 0, or None to wait without end")
    return math.inf if timeout is None else timeout


def late(seconds: float) -> TimedOut:
    return TimedOut(f"the node has not answered in {seconds:g} s; try again. A write may still "
                    "happen: repeat it with a once key")


@contextlib.contextmanager
def awaiting_values(need: Need) -> Iterator[None]:
    """Put it around a read. If that waits for the node's values, TimedOut says so."""
    try:
        yield
    except TimedOut as error:
        if not need or isinstance(error, Away):
            raise
        raise TimedOut("the time is over, and the node still lacks its values, or does not answer; try again "
                       "with a longer timeout. `gossip status` says what the node waits for, and partial=True "
                       "reads what it has") from None


def with_wait(write: Write, seconds: float) -> Write:
    """Tells the node how long a condition may wait, so that the outcome is known after that time."""
    return write._replace(wait_ms=max(math.ceil(seconds * 1000), 1)) if seconds <= WAIT_MAX_S else write


def read_events(port: Port, after: str | None, accept_loss: bool, follows: bool, prefix: str | None,
                partial: bool = False) -> Feed[Batch]:
    feed: Feed[Batch] = Feed()
    cursor = None if after is None else encode(after, "after") or _refuse("after")
    cursor = AT_ONCE if cursor == b"now" and partial else cursor
    with port.waited():
        port.submit(port.driver.read, feed, cursor, accept_loss, follows,
                    None if prefix is None else encode(prefix, "prefix"))
    return feed


def when_dropped(owner: object, end: Callable[[], object], wake: Callable[[], None]) -> None:
    """Ends what nobody can use any more. A forgotten reader would hold pruning for good."""
    def finish() -> None:
        end()
        wake()

    weakref.finalize(owner, finish).atexit = False


class BaseNode:
    timeout: Seconds = None
    """For writes, and for each call that has no timeout of its own; None: without end. It is not
    for the calls that wait for events (wait(), wait_caught_up() and iterators), for close(), or for
    a Node's start."""

    _has_warned = False

    def _note_read(self, is_complete: bool) -> None:
        """Warns once each time that the node lacks its values."""
        has_warned, self._has_warned = self._has_warned, not is_complete
        if not is_complete and not has_warned:
            logger.warning("this node has not caught up, so keys may be missing or old; "
                           "read with complete=True to wait for them")

    def _limit(self, timeout: Seconds) -> float:
        return seconds_of(self.timeout if timeout is None else timeout)

    def _limit_of_connect(self, wait: Seconds) -> float:
        return min(self._limit(None), ANSWER_S) + seconds_of(wait) if wait != 0 else self._limit(None)

    def _timed(self, write: Write) -> Write:
        return with_wait(write, self._limit(None)) if write.acts_on_values else write

    def _limit_of(self, write: Write) -> float:
        """The node counts the timeout of a write itself, from the moment when the write is saved."""
        waits = write.acts_on_values + bool(write.received_by)
        return max(waits * write.limit_ms / 1000 + ANSWER_S if write.limit_ms else 0, self._limit(None))

    def _waits_of(self, write: Write, port: Port, now: Callable[[], float]) -> Iterator[float]:
        """Yields how long to wait for a write with a timeout, again and again, and then raises."""
        began, limit_s = now(), self._limit_of(write)
        while True:
            spent_s = now() - began
            left_s = min(limit_s - spent_s, SILENCE_S - min(port.silent_s(), spent_s))
            if left_s <= 1e-6:
                raise late(round(spent_s, 1))
            yield left_s


class _Closing:
    def close(self) -> None: ...

    def __enter__(self: C) -> C:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    async def __aenter__(self: C) -> C:
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.close()


class BaseSteps(_Closing, Generic[T]):
    def __init__(self, owner: object, port: Port, feed: Feed[T], timeout_s: float) -> None:
        self._owner, self._port, self._feed, self._timeout_s = owner, port, feed, timeout_s
        when_dropped(self, feed.close, port.wake)

    def close(self) -> None:
        """Ends the iteration, also in another thread or task. Dropping the iterator does so too."""
        self._feed.close()
        self._port.wake()

    def _begin_step(self) -> None:
        if self._timeout_s == 0 and not isinstance(self._owner, BaseView) and not self._feed.is_ready:
            self._feed.asked += 1

    def _left_s(self, spent_s: float) -> float:
        """How long a step may still wait. Events that are stored already get time to come."""
        is_looking = self._feed.asked > self._feed.answered
        left_s = max(self._timeout_s, ANSWER_S * is_looking) - spent_s
        if left_s <= 1e-6 and not self._feed.is_ready:
            raise TimedOut(f"nothing has come for {self._timeout_s} s; ask again to wait on")
        return left_s


class BaseView(_Closing, Mapping[str, Value]):
    def __init__(self, node: object, port: Port, prefix: str, renewals: bool, need: Need,
                 alive: bool = False) -> None:
        self._node, self._port = node, port
        self._copy = Copy(encode(prefix, "prefix"), renewals, need == Need.COMPLETE, alive, need == Need.PARTIAL)
        when_dropped(self, self._copy.close, port.wake)

    @property
    def is_live(self) -> bool:
        """False once it is closed, and while its node is away or stalls. It keeps its values."""
        copy = self._copy
        return not copy.is_over and self._port.refresh() and copy.is_live and not copy.is_over

    @property
    def is_complete(self) -> bool:
        """False while its node catches up, and keys may be missing or old."""
        return self._copy.is_complete

    def copy(self) -> dict[str, Value]:
        """All values of one moment, sorted by key. Two look-ups, or dict(view), may see two."""
        values = self._values().copy()
        return {key: value for key in sorted(values) if (value := values[key]) is not None}

    def close(self) -> None:
        """Stops following the node. Dropping the view does so too."""
        self._copy.close()
        self._port.wake()

    def keys(self) -> KeysView[str]:
        """The keys of this moment."""
        return self.copy().keys()

    def items(self) -> ItemsView[str, Value]:
        """The keys and values of this moment."""
        return self.copy().items()

    def values(self) -> ValuesView[Value]:
        """The values of this moment."""
        return self.copy().values()

    def __getitem__(self, key: str) -> Value:
        value = self._values().get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __iter__(self) -> Iterator[str]:
        return iter(self.copy())

    def __len__(self) -> int:
        self._values()
        return self._copy.count

    def __repr__(self) -> str:
        return f"<View of {self._copy.prefix.decode()!r}: {self._copy.count} keys>"

    def _values(self) -> dict[str, Value | None]:
        if not self._copy.is_over:
            self._port.refresh()
        return self._unless_failed()

    def _unless_failed(self) -> dict[str, Value | None]:
        if (error := self._copy.error) is not None:
            raise again(error)
        return self._copy.values

    def _check_filled(self) -> None:
        self._unless_failed()
        if self._copy.shown < 0:
            raise advise(Closed, "open a view")

    def _follow(self) -> Feed[set[str]]:
        feed: Feed[set[str]] = Feed()
        with self._port.waited():
            self._port.submit(self._copy.follow, feed)
        return feed
