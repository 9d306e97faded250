"""Reading, changing and writing a value without a loss. Both kinds of Node use this."""

import logging
import sys
from collections.abc import Callable

from . import _system
from ._data import partly_read
from ._driver import Reading, Write
from ._errors import Conflict, Invalid, TimedOut, advise
from ._front import ANSWER_S, Data, Seconds, bytes_of, write_of
from ._library import encode

Change = Callable[[bytes | None], Data | None]
Merge = Callable[[list[bytes]], Data]

NOT_GIVEN = "(not given)"  # The default of if_match. None may come of `value and value.context`.
WARNINGS_MAX = 1000

_warned_lines: set[str] = set()


def with_condition(write: Write, if_match: str | None, if_absent: bool = False) -> Write:
    if if_match is None and not if_absent:
        raise Invalid("if_match is None; for a key without a value, put with if_absent=True, or use update()")
    if if_match is NOT_GIVEN:
        if not if_absent:
            return write
        if_match = None
    if write.context is not None or (if_match is not None and if_absent):
        raise Invalid("give only one of context, if_match and if_absent")
    return write._replace(is_conditional=True,
                          context=None if if_match is None else encode(if_match, "if_match"))


def warn_of_loss(key: str, context: str | None) -> None:
    """For put(). Warns once for each line that calls it after reading only a part of a conflict."""
    if context not in partly_read:
        return
    caller = sys._getframe(1).f_back or sys._getframe(1)
    line = f"{caller.f_code.co_filename}:{caller.f_lineno}"
    if caller.f_globals.get("__package__") in ("asyncio", "concurrent.futures", __package__):
        line = f"a task for {key!r}"  # Its calling line is not known, so the key tells such puts apart.
    if line not in _warned_lines and len(_warned_lines) < WARNINGS_MAX:
        _warned_lines.add(line)
        log: Callable[[int, str], None] = _system.log
        if _system.may_wait():
            log = _system.logger.log
        log(logging.WARNING, f"{line}: this put drops values of {key!r}: the key had several, "
                             "and .data is only the newest. Use update() with merge, or .all[0] if you "
                             "mean to drop the others")


class Update:
    """One call of update(). It says what to write after each read."""

    def __init__(self, key: str, change: Change | None, merge: Merge | None, ttl: Seconds,
                 limit_s: float, now: Callable[[], float]) -> None:
        self.key = encode(key, "key")
        self.result: bytes | None = None
        self._doing = f"update {key!r:.80}"
        self._write = write_of(self.key, None, None, 0, None, None, ttl)._replace(is_conditional=True)
        self._change, self._merge = change, merge
        self._now, self._end = now, now() + limit_s

    @property
    def left_s(self) -> float:
        """For the next read or write. To give up on a write early would leave its outcome unknown."""
        return max(self._end - self._now(), ANSWER_S)

    def plan(self, reading: Reading) -> Write | None:
        """Sets result. Returns None if there is nothing to write."""
        values = reading.value.all if reading.value else []
        if len(values) <= 1:
            old = values[0] if values else None
        elif self._merge is None:  # Also for equal values: two concurrent "+1" on 5 both give 6.
            raise advise(Conflict, self._doing)
        else:
            old = bytes_of(self._merge(list(values)))
        new = old if self._change is None else self._change(old)
        self.result = None if new is None else bytes_of(new)
        if (self._change is None or new is None) and all(value == self.result for value in values):
            return None
        longest_ms = max(reading.ttls_ms, default=0) if all(reading.ttls_ms) else 0
        return self._write._replace(data=self.result,
                                    context=reading.value.context.encode() if reading.value else None,
                                    ttl_ms=0 if new is None else self._write.ttl_ms or longest_ms)

    def check_time(self) -> None:
        """Call it before another try."""
        if self._now() >= self._end:
            raise TimedOut(f"cannot {self._doing}: others have changed the key first, until the timeout. "
                           "Nothing was written; try again") from None
