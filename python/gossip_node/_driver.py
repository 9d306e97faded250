"""A driver carries out the calls of a Node: by the C library, or over a socket.

All its methods run in one thread. A call may answer at once, answer in a later turn, or raise.
"""

import enum
import json
import logging
import re
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any, NamedTuple, Protocol
from urllib.parse import quote

from . import _system
from ._data import Batch, ConflictKind, Key, Value, Version
from ._errors import Error, Invalid, NotYet, TimedOut, Unconfirmed, of_answer
from ._handover import Copy, Feed, Receiver, Reply


class Write(NamedTuple):
    key: bytes | None
    data: bytes | None  # None: a delete.
    once: bytes | None
    context: bytes | None
    ttl_ms: int
    received_by: int
    timeout_ms: int
    is_conditional: bool = False  # The key must still have the context; or, without one, no value.
    complete: bool = False  # The condition is never judged while the node lacks its values.
    never_holds: bool = False  # The condition is GOSSIP_NEVER.
    wait_ms: int = 0  # How long the condition waits for those values without a timeout_ms; 0: no limit.
    amount: int | None = None  # It adds this to the counter key, and has no data.

    @property
    def acts_on_values(self) -> bool:
        """Whether it waits at a node that lacks its values."""
        return self.is_conditional or (self.key is not None and self.data is None and self.context is None
                                       and self.amount is None)

    @property
    def limit_ms(self) -> int:
        """What the node is told. It has one limit for both waits."""
        return self.timeout_ms or (0 if self.received_by else self.wait_ms)

    def unjudged(self) -> Error:
        """The error for a write that has waited for the values in vain."""
        return (TimedOut if self.limit_ms else NotYet)(
            f"cannot {self}: the node still lacks its values, which a condition or a delete needs. "
            "Nothing was written; try again. If a new node has no member to wait for, run `gossip bootstrap`")

    def __str__(self) -> str:
        if self.key is None:
            return "publish"
        verb = ("add to" if self.amount is not None else "update" if self.never_holds else
                "delete" if self.data is None else "put")
        return f"{verb} {self.key.decode()!r:.80}"


AT_ONCE = b"now\0"  # In place of a cursor: "now", also if the node lacks its values.


class Need(enum.IntEnum):
    """What a read waits for. The numbers are those of enum gossip_use."""

    PARTIAL = 0
    READ = 1
    COMPLETE = 2

    @staticmethod
    def of(complete: bool, partial: bool) -> "Need":
        if complete and partial:
            raise Invalid("give only one of complete and partial")
        return Need.COMPLETE if complete else Need.PARTIAL if partial else Need.READ


class Reading(NamedTuple):
    """What a node has answered about one key."""

    value: Value | None
    ttls_ms: list[int]  # Of each value; 0: it has none.
    is_complete: bool = True  # False: the node says that it lacks its values.


class Listing(NamedTuple):
    """What keys() asks for."""

    prefix: bytes
    after: bytes | None
    delimiter: bytes | None
    match: bytes | None
    conflicts: bool | ConflictKind
    values: bool
    limit: int | None


class Request(NamedTuple):
    """One of ask()."""

    method: str
    target: str

    @classmethod
    def parse(cls, text: str) -> "Request":
        match = re.fullmatch(r"([A-Z]+) (/.*)", text, re.S)
        if not match:
            raise Invalid(f"{text!r:.80} is no request; write one as 'GET /v1/status'")
        return cls(match[1], quote(match[2], safe="%/?&=+,:"))

    def __str__(self) -> str:
        return f"{self.method} {self.target}"

    def decode(self, status: int, body: bytes, description: Any) -> Any:
        """The node's description tells a list of one line from a single object."""
        if status >= 300:
            raise of_answer(f"ask {self}", status, body)
        route = description["paths"].get(self.target.partition("?")[0], {}).get(self.method.lower())
        forms = route["responses"]["200"]["content"] if route else {}
        if "application/x-ndjson" in forms and ("application/json" not in forms or "lines=" in self.target):
            return [json.loads(line) for line in body.splitlines()]
        if "application/json" in forms:
            return json.loads(body)
        return body.decode() if "text/plain" in forms else body


DESCRIBE = Request("GET", "/v1/openapi.json")


class _Held(NamedTuple):
    moment: int
    copies: list[Copy]
    reply: Reply[Any]
    result: Any


class _Part:
    """The reply to one call of several. The whole gets all results, or the first error."""

    def __init__(self, whole: Reply[list[Any]], results: dict[int, Any], index: int, count: int) -> None:
        self._whole, self._results, self._index, self._count = whole, results, index, count

    @property
    def is_abandoned(self) -> bool:
        return self._whole.is_abandoned

    def set(self, result: Any) -> None:
        self._results[self._index] = result
        if len(self._results) == self._count:
            results = [self._results[index] for index in range(self._count)]
            errors = [one for one in results if isinstance(one, Exception)]
            errors.sort(key=lambda error: isinstance(error, Unconfirmed))
            self._whole.fail(errors[0]) if errors else self._whole.set(results)

    def fail(self, error: Exception) -> None:
        self.set(error)


def call_each(call: Callable[[Any, Any], None], reply: Reply[list[Any]], arguments: list[Any]) -> None:
    results: dict[int, Any] = {}
    for index, argument in enumerate(arguments):
        call(_Part(reply, results, index, len(arguments)), argument)


class Driver(ABC):
    def __init__(self) -> None:
        self.copies: list[Copy] = []
        self.moment = 0  # Grows whenever the node may hold more than before.
        self._held: list[_Held] = []
        self._has_warned = False

    @abstractmethod
    def write(self, reply: Reply[str], write: Write) -> None: ...

    @abstractmethod
    def get(self, reply: Reply[Reading], key: bytes, need: Need) -> None: ...

    @abstractmethod
    def history(self, reply: Reply[tuple[list[Version], bool]], key: bytes, need: Need) -> None:
        """The answer also says whether the node has its values."""

    @abstractmethod
    def keys(self, reply: Reply[tuple[list[Key], bool]], listing: Listing, need: Need) -> None: ...

    @abstractmethod
    def sum(self, reply: Reply[tuple[int, bool]], key: bytes, need: Need) -> None: ...

    @abstractmethod
    def token(self, reply: Reply[str], need: Need = Need.PARTIAL) -> None: ...

    @abstractmethod
    def wait(self, reply: Reply[bool], token: bytes, timeout: float) -> None: ...

    @abstractmethod
    def ask(self, reply: Reply[Any], request: Request) -> None: ...

    @abstractmethod
    def read(self, feed: Feed[Batch], after: bytes | None, accept_loss: bool, follows: bool,
             prefix: bytes | None) -> None: ...

    @abstractmethod
    def keep(self, copy: Copy) -> None:
        """Keeps copy right from now on."""

    def write_many(self, reply: Reply[list[str]], writes: list[Write]) -> None:
        """writes is one list of puts_of() or deletes_of()."""
        call_each(self.write, reply, writes)

    def get_many(self, reply: Reply[list[Reading]], keys: list[bytes], need: Need) -> None:
        call_each(lambda part, key: self.get(part, key, need), reply, keys)

    def view(self, reply: Reply[None], copy: Copy) -> None:
        self.keep(copy)
        self.copies.append(copy)
        self._held.append(_Held(0, [copy], reply, None))

    def note_judged(self, write: Write, is_complete: bool) -> None:
        """Warns once each time that the node judges conditions while it lacks its values."""
        if not write.is_conditional or write.never_holds:
            return
        has_warned, self._has_warned = self._has_warned, not is_complete
        if not is_complete and not has_warned:
            _system.log(logging.WARNING, f"{write}: this node is cut off or full and has not caught up, so it "
                                         "has judged the condition by what it has")

    def answer_once_shown(self, reply: Reply[Any], result: Any, key: bytes | None) -> None:
        """Answers once the views of key (None: all) have caught up, so they show own writes."""
        copies = [copy for copy in self.copies
                  if 0 <= copy.shown < self.moment and not copy.wants_complete
                  and (key is None or key.startswith(copy.prefix))]
        for copy in copies:
            copy.awaited = self.moment
        if copies:
            self._held.append(_Held(self.moment, copies, reply, result))
        else:
            reply.set(result)

    def release(self) -> None:
        """Gives the answers that no longer wait for a view."""
        self.copies = [copy for copy in self.copies if not copy.is_over]
        waiting, self._held = self._held, []
        for held in waiting:
            if all(copy.is_over or (copy.shown >= held.moment and not copy.wants_complete)
                   for copy in held.copies):
                held.reply.set(held.result)
            else:
                self._held.append(held)

    def give_up(self, error: Exception) -> None:
        """Ends all that waits. A write that is on disk still gets its answer. Views end first, so
        that no caller who has heard of the end finds one that seems right."""
        for copy in self.copies:
            copy.fail(error)
        self.release()


class Port(Protocol):
    """The way to a driver, from any thread."""

    @property
    def driver(self) -> Driver: ...

    def submit(self, call: Callable[..., None], receiver: Receiver, *arguments: object) -> None:
        """Has the driver's thread run call(receiver, *arguments). Raises if the driver has ended."""

    def waited(self) -> AbstractContextManager[None]:
        """Put it around each wait for the driver, which may not run otherwise."""

    def refresh(self) -> bool:
        """Call it before a copy is read. Returns False if the node stalls."""

    def silent_s(self) -> float:
        """For how long the node has given no sign of life, while a write with a timeout waits."""

    def wake(self) -> None:
        """Has the driver look at its feeds, copies and replies."""

    def stop(self) -> Feed[None]:
        """Ends the driver. The feed is closed when that is done."""
