"""How results get from a driver's thread to its callers.

Nothing here takes a lock. A caller may be interrupted at any line, and a signal handler or a
finalizer may call in at any line. Each step is one operation on a built-in container.
"""

import contextlib
from collections import deque
from collections.abc import Iterator
from typing import Generic, Protocol, TypeVar

from ._data import Keys, Value
from ._errors import Closed, again

T = TypeVar("T")
T_contra = TypeVar("T_contra", contravariant=True)


class Receiver(Protocol):
    def fail(self, error: Exception) -> None: ...


class Reply(Receiver, Protocol[T_contra]):
    """Where the result of one call goes. Only the first result counts."""

    is_abandoned: bool  # The caller no longer waits.

    def set(self, result: T_contra) -> None: ...


class Feed(Generic[T]):
    """Holds an item until a caller takes it. So a caller that gives up its wait loses none."""

    def __init__(self) -> None:
        self.items: deque[T] = deque()
        self.error: Exception | None = None
        self.is_closed = False
        self.asked, self.answered = 1, 0  # While they differ, the driver still looks what there is.
        self._waiters: list[Reply[None]] = []

    @property
    def is_ready(self) -> bool:
        return bool(self.items) or self.is_over

    @property
    def is_over(self) -> bool:
        return self.is_closed or self.error is not None

    @property
    def is_wanted(self) -> bool:
        # In this order: a caller stops waiting before it takes the item.
        return not self.is_ready and bool(self._waiters)

    @contextlib.contextmanager
    def ringing(self, bell: Reply[None]) -> Iterator[None]:
        """Sets bell as soon as the feed is ready."""
        try:
            self._waiters.append(bell)
            if self.is_ready:
                bell.set(None)
            yield
        finally:
            with contextlib.suppress(ValueError):
                self._waiters.remove(bell)

    def take(self) -> T | None:
        """None: there is no item now."""
        with contextlib.suppress(IndexError):
            if not self.is_closed:
                return self.items.popleft()
        if self.error is not None:
            raise again(self.error)
        return None

    def put(self, item: T) -> None:
        self.items.append(item)
        self._ring()

    def answer(self, asked: int) -> None:
        """All that was there when a caller asked has been put."""
        if self.answered != asked:
            self.answered = asked
            self._ring()

    def close(self) -> None:
        self.error, self.is_closed = None, True
        self._ring()

    def fail(self, error: Exception) -> None:
        if isinstance(error, Closed):
            self.close()
        elif not self.is_over:
            self.error = error
            self._ring()

    def _ring(self) -> None:
        for bell in self._waiters.copy():
            bell.set(None)


class Copy:
    """The values of a view. A driver collects a round of changes aside, and commits it whole."""

    def __init__(self, prefix: bytes, renewals: bool = True, complete: bool = False, alive: bool = False,
                 partial: bool = False) -> None:
        self.prefix, self.shows_renewals, self.wants_complete = prefix, renewals, complete
        self.only_alive, self.is_partial = alive, partial
        self.is_complete = False
        self.values: dict[str, Value | None] = {}  # None only for a moment: the key is deleted.
        self.count = 0
        self.error: Exception | None = None
        self.is_closed = False
        self.is_live = False
        self.shown = -1  # It shows all that the node held at this moment of the driver; -1: nothing.
        self.awaited = -1  # A caller waits until it shows this moment.
        self.cursor: bytes | None = None  # From where the node of connect() can go on.
        self._followers: list[Feed[set[str]]] = []
        self._round: dict[str, Value | None] = {}
        self._is_listing = False

    @property
    def is_over(self) -> bool:
        return self.is_closed or self.error is not None

    def follow(self, feed: Feed[set[str]]) -> None:
        """Tells feed the keys that there are, and then those that change. In the driver's thread."""
        self._followers = [other for other in self._followers if not other.is_over] + [feed]
        feed.put(Keys(self.values))
        feed.answer(feed.asked)
        self._end_followers()

    def begin(self, is_listing: bool) -> None:
        self._round, self._is_listing = {}, is_listing

    def note(self, key: str, value: Value | None) -> None:
        self._round[key] = value

    def commit(self, moment: int, is_complete: bool) -> None:
        values = self.values
        found = dict.fromkeys(values) | self._round if self._is_listing else self._round
        changes = {key: value for key, value in found.items() if values.get(key) != value}
        deleted = [key for key, value in changes.items() if value is None]
        values.update(changes)  # One step, for those who read.
        self.count = len(values) - len(deleted)
        for key in deleted:
            del values[key]
        self.begin(False)
        self.is_complete, self.wants_complete = is_complete, self.wants_complete and not is_complete
        self.shown, self.is_live = max(self.shown, moment), True
        for feed in self._followers if changes else []:
            try:
                keys = feed.items.popleft()
            except IndexError:
                keys = Keys()
            keys.update(changes)
            if not feed.is_over:
                feed.put(keys)

    def close(self) -> None:
        self.error, self.is_closed = None, True
        self._end_followers()

    def fail(self, error: Exception) -> None:
        if isinstance(error, Closed):
            self.close()
        elif not self.is_over:
            self.error = error
            self._end_followers()

    def _end_followers(self) -> None:
        for feed in self._followers:
            if self.error is not None:
                feed.fail(self.error)
            elif self.is_closed:
                feed.close()
