"""Vector clocks as values. The C library does the arithmetic.

This file reads and writes the text itself, because the C functions call back for each name. With
the GIL held, such a call hangs in a subinterpreter. Without it, each name waits for a busy thread.
"""

from __future__ import annotations

import contextlib
import operator
import re
from collections.abc import Iterable, Iterator, Mapping

from . import _library as c
from ._errors import BY_CODE, Error, Invalid, Limit, check

_NAME = rb"[^\0- \x7f,:{}]{1,%d}" % (c.GOSSIP_VCLOCK_NAME_MAX - 1)


class Clock(Mapping[str, int]):
    """How many events of each author have been seen. A clock never changes.

    Make one as Clock(n1=2), Clock({"n1": 2}) or Clock("{n1:2}"). As with sets, `a < b` means that a
    is before b, `a | b` merges, and `a & b` is what both have seen. Two clocks can be concurrent,
    so do not sort them. An author that was not seen counts as 0.
    """

    __slots__ = ("_counters",)
    _counters: dict[str, int]

    def __init__(self, source: Mapping[str, int] | str = "", /, **counters: int) -> None:
        given = {**(_parse(source) if isinstance(source, str) else source), **counters}
        with _structs(given) as (names, [struct]):
            self._counters = _counters_of(struct, names)
        for name in names:
            if not re.fullmatch(_NAME, c.encode(name, "an author")) and name in self._counters:
                raise Invalid(f"{name!r:.200} is no author's name; use names such as n1")

    @classmethod
    def _of(cls, counters: dict[str, int]) -> Clock:
        """For counters that come from a node."""
        clock = cls.__new__(cls)
        clock._counters = counters
        return clock

    def relation(self, other: Clock) -> str:
        """How this clock relates to other: "equal", "before", "after" or "concurrent"."""
        with _structs(self, other) as (_, structs):
            name: bytes = c.server().relation_name(c.server().vclock_compare(*structs))
        return name.decode()

    def __or__(self, other: Clock) -> Clock:
        return self._combine(other, "vclock_merge") if isinstance(other, Clock) else NotImplemented

    def __and__(self, other: Clock) -> Clock:
        return self._combine(other, "vclock_meet") if isinstance(other, Clock) else NotImplemented

    def _combine(self, other: Clock, function: str) -> Clock:
        with _structs(self, other) as (names, structs):
            check(getattr(c.server(), function)(*structs) or 0, "combine clocks")
            return Clock._of(_counters_of(structs[0], names))

    def __lt__(self, other: Clock) -> bool:
        return self.relation(other) == "before" if isinstance(other, Clock) else NotImplemented

    def __le__(self, other: Clock) -> bool:
        if not isinstance(other, Clock):
            return NotImplemented
        return self.relation(other) in ("before", "equal")

    def __hash__(self) -> int:
        return hash(frozenset(self._counters.items()))

    def __getitem__(self, author: str) -> int:
        return self._counters.get(author, 0)

    def __contains__(self, author: object) -> bool:
        return author in self._counters

    def __iter__(self) -> Iterator[str]:
        return iter(sorted(self._counters))

    def __len__(self) -> int:
        return len(self._counters)

    def __str__(self) -> str:
        return "{" + " ".join(name + f":{self[name]}" for name in self if self[name]) + "}"

    def __repr__(self) -> str:
        return f"Clock({dict(self)})"


@contextlib.contextmanager
def _structs(*clocks: Mapping[str, int]) -> Iterator[tuple[list[str], list[c.gossip_vclock]]]:
    """The clocks for C, which knows authors by their place in one list of names."""
    library = c.server()
    numbers = {name: i for i, name in enumerate(sorted({name for one in clocks for name in one}))}
    structs = [c.gossip_vclock() for _ in clocks]
    try:
        for struct, clock in zip(structs, clocks):
            for name, counter in sorted(clock.items()):
                if operator.index(counter) < 0:
                    raise Invalid(f"the counter of {name} is negative; count events from 0")
                result = library.vclock_set(struct, numbers[name], min(counter, 2**64 - 1))
                if result < 0:
                    raise BY_CODE[result](f"a clock cannot hold {name}:{counter}; count less")
        yield list(numbers), structs
    finally:
        for struct in structs:
            library.vclock_clear(struct)


def _counters_of(struct: c.gossip_vclock, names: list[str]) -> dict[str, int]:
    authors: Iterable[int] = struct.authors[:struct.count]
    return dict(zip((names[author] for author in authors), struct.counters[:struct.count]))


def _parse(text: str) -> dict[str, int]:
    data = c.encode(text, "a clock")
    counters: dict[str, int] = {}

    def refusal(where: int, kind: type[Error] = Invalid) -> Error:
        return kind(f"{text[:200]!r} is no clock, from byte {where} on; write one as {{n1:3 n2:1}}")

    def match(pattern: bytes, start: int) -> re.Match[bytes]:
        found = re.compile(pattern).match(data, start)
        assert found  # Each part of each pattern is optional.
        return found

    opening = match(rb" *(\{)? *", 0)
    at, has_comma = opening.end(), False
    while has_comma or data[at:at + 1] not in (b"", b"}"):
        entry = match(rb"(?:(%s)(?::(?:(0(?!\d)|[1-9]\d{0,19})|0)?)?)?" % _NAME, at)
        after = match(rb" *(,)? *", entry.end())
        if entry[2] is None:
            raise refusal(entry.end())
        if int(entry[2]) > c.GOSSIP_COUNTER_MAX:
            raise refusal(entry.start(2), Limit)
        if entry[1].decode() in counters:
            raise refusal(at)
        counters[entry[1].decode()] = int(entry[2])
        at, has_comma = after.end(), bool(after[1])
        if not after[0] and data[at:at + 1] not in (b"", b"}"):
            raise refusal(at)
    closing = match(rb"(\} *)?" if opening[1] else b"", at)
    if closing.end() < len(data) or (opening[1] and not closing[1]):
        raise refusal(closing.end())
    return counters
