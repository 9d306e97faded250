"""Reading, changing and writing a value without a loss. Both kinds of Node use this."""

from collections.abc import Callable

from ._driver import Reading, Write
from ._errors import Conflict, Error, Exists, Invalid, Stale, TimedOut, advise
from ._front import ANSWER_S, Data, Seconds, bytes_of, with_wait, write_of
from ._library import encode

Change = Callable[[bytes | None], Data | None]
Merge = Callable[[list[bytes]], Data]

NOT_GIVEN = "(not given)"  # The default of if_match. None may come of `value and value.context`.


def has_condition(if_match: str | None, if_absent: bool = False) -> bool:
    return if_match is not NOT_GIVEN or if_absent


def with_condition(write: Write, if_match: str | None, if_absent: bool, complete: bool) -> Write:
    if if_match is None and not if_absent:
        raise Invalid("if_match is None; for a key without a value, put with if_absent=True, or use update()")
    if not has_condition(if_match, if_absent):
        if complete and not write.acts_on_values:
            raise Invalid("complete is for a write with if_match or if_absent, or a delete without a context")
        return write._replace(complete=complete)
    if if_match is NOT_GIVEN:
        if_match = None
    if write.context is not None or (if_match is not None and if_absent):
        raise Invalid("give only one of context, if_match and if_absent")
    return write._replace(is_conditional=True, complete=complete,
                          context=None if if_match is None else encode(if_match, "if_match"))


class Update:
    """One call of update(). It says what to write after each read.

    With a once key, or at a node that lacks its values, the first write has a condition that never
    holds. Its answer tells whether the call is a repeat, and comes when the node judges conditions.
    """

    def __init__(self, key: str, change: Change | None, merge: Merge | None, ttl: Seconds,
                 once: str | None, complete: bool, limit_s: float, now: Callable[[], float],
                 note_read: Callable[[bool], None]) -> None:
        self.key = encode(key, "key")
        self.result: bytes | None = None
        self._doing = f"update {key!r:.80}"
        self._write = with_condition(write_of(self.key, None, once, 0, None, None, ttl), None, True, complete)
        self._change, self._merge, self._note_read = change, merge, note_read
        self._has_asked = self._is_repeat = False
        self._now, self._end = now, now() + limit_s

    @property
    def left_s(self) -> float:
        """For the next read or write. To give up on a write early would leave its outcome unknown."""
        return max(self._end - self._now(), 0) + ANSWER_S

    def plan(self, reading: Reading) -> Write | None:
        """Sets result. Returns None if there is nothing to write."""
        write = with_wait(self._write, self._end - self._now())
        if not self._has_asked and (write.once is not None or not reading.is_complete):
            return write._replace(never_holds=True, ttl_ms=0)
        self._note_read(reading.is_complete)
        values = reading.value.all if reading.value else []
        if self._is_repeat:
            self.result = values[0] if values else None
            return None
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
        return write._replace(data=self.result, context=reading.value.context.encode() if reading.value else None,
                              ttl_ms=0 if new is None else write.ttl_ms or longest_ms)

    def is_done_after(self, write: Write) -> bool:
        """Call it when a write has succeeded."""
        self._has_asked = self._is_repeat = write.never_holds
        return not write.never_holds

    def note_refusal(self, write: Write, error: Error) -> None:
        """Raises unless another try follows."""
        if write.never_holds:
            self._has_asked = isinstance(error, Stale)
            if not self._has_asked:
                raise error
        elif isinstance(error, Exists):  # Another call has used the once key meanwhile.
            self._has_asked = False
        elif not isinstance(error, Stale):
            raise error
        elif self._now() >= self._end:
            raise TimedOut(f"cannot {self._doing}: others have changed the key first, until the timeout. "
                           "Nothing was written; try again") from None
