"""The thread of a driver, and what becomes of it at fork() and at the interpreter's exit."""

import atexit
import contextlib
import math
import os
import sys
import time
import weakref
from abc import abstractmethod
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any

from . import _system
from ._driver import Driver
from ._errors import Child, Closed, Error, NoMemory, Stopped, advise, again
from ._handover import Feed, Receiver, Reply

CALLS_AT_ONCE = 4096

# At the exit, a node that still starts is left behind after so long. That is as safe as a kill.
PATIENCE_S = 1.0
CATCH_UP_S = 1.0  # A view that may be old makes its reader wait so long at most.
STALL_S = 3.0  # A node that does not answer for so long stalls.


class Threaded(Driver):
    """A driver that waits for the system."""

    directory: bytes
    fresh_until = math.inf  # After that its copies may be old, because its thread has not run.
    is_read = False  # One of them has been read in this process.
    is_stalled = False
    probed_since = math.inf  # Since then it waits for a sign of life from a node in another process.

    @abstractmethod
    def open(self, reply: Reply[None]) -> None: ...

    @abstractmethod
    def sleep(self, bell: int, at_most_s: float) -> bool:
        """Waits until there is work, or the descriptor bell is readable. Returns whether it is."""

    @abstractmethod
    def turn(self) -> None:
        """Does the work. An exception ends the driver."""

    @abstractmethod
    def close(self) -> None: ...

    @abstractmethod
    def disown(self, is_paused: bool) -> bool:
        """Its thread is gone, as in a child of fork(): gives up descriptors. Without is_paused the
        thread may have been at work. Returns whether the driver can go on in another."""


def poll_timeout_ms(seconds: float) -> int:
    return math.ceil(min(max(seconds, 0), 3600) * 1000)


class _Bell:
    """Closed with this object, so that no late caller writes to a number that is used again."""

    def __init__(self) -> None:
        try:
            self.descriptor, self.rope = ends = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
        except OSError as error:
            raise NoMemory(f"cannot use the node: {error}; check the limits of this process") from None
        self.close = weakref.finalize(self, lambda: list(map(os.close, ends)))
        self.close.atexit = False


class Worker:
    """Runs a driver in a thread of its own. Callers take no lock: see _handover.

    A child of fork() has no such thread, and starts one when it first needs it.
    """

    _bell: _Bell
    _thread: Any = None

    def __init__(self, driver: Threaded, opened: Reply[None]) -> None:
        self.driver, self._opened = driver, opened
        self._calls: deque[tuple[Callable[..., None], Receiver, tuple[object, ...]]] = deque()
        self._has_work = self._sleeps = self._stops = self._rests = self._is_open = False
        self._error: Exception | None = None  # Why it has ended.
        self._ended: Feed[None] = Feed()
        self._pid = 0  # Of the process in which its thread runs; 0: none.
        self._waiters: list[None] = []
        self._busy = _system.Lock()  # Held while the driver works.
        self._busy_since = math.inf

    def submit(self, call: Callable[..., None], receiver: Receiver, *arguments: object) -> None:
        self._resume()
        if self._error is not None:
            raise again(self._error)
        self._calls.append((call, receiver, arguments))
        if self._error is not None:
            self._refuse_calls(self._error)
        self.wake()

    @contextlib.contextmanager
    def waited(self) -> Iterator[None]:
        self._waiters.append(None)
        try:
            self._resume()
            yield
        finally:
            self._waiters.pop()
            if _system.is_uwsgi_master() and _system.may_wait():
                self._rest()

    def refresh(self) -> bool:
        driver, now = self.driver, time.monotonic()
        if now > driver.fresh_until or self._pid != os.getpid():
            end = now + CATCH_UP_S + PATIENCE_S
            with self.waited():
                driver.is_read = True  # Only now: noticing a fork clears it.
                self.wake()
                while self._error is None and _system.may_wait() and driver.fresh_until < now < end:
                    _system.sleep(0.0005)
                    now = time.monotonic()
                return now <= driver.fresh_until and not driver.is_stalled
        return not driver.is_stalled and now < self._busy_since + STALL_S

    def silent_s(self) -> float:
        return max(0, time.monotonic() - min(self._busy_since, self.driver.probed_since))

    def wake(self) -> None:
        self._has_work = True
        if self._sleeps:
            bell = self._bell
            with contextlib.suppress(BlockingIOError):  # A full pipe wakes it too.
                os.write(bell.rope, b"!")

    def stop(self) -> Feed[None]:
        self._stops = True
        self._resume()
        self.wake()
        return self._ended

    def _resume(self) -> None:
        """Starts the thread, unless it runs."""
        if self._pid == os.getpid():
            return
        with _changing() as may_change:
            if not may_change or self._pid or self._error is not None:
                return
            if self._stops or sys.is_finalizing():
                return self._end(advise(Closed, "use the node"))
            _system.refuse_eventlet()
            self._bell, self._rests, self._pid = _Bell(), False, os.getpid()
            _workers.add(self)
            try:
                self._thread = _system.spawn(self._run, is_inside=True)
            except NoMemory:
                _workers.discard(self)
                self._pid = 0
                raise

    def _rest(self) -> None:
        """Ends the thread, unless a caller waits for it."""
        with _changing():
            pid, self._pid = self._pid, 0  # First: a caller counts itself, and then looks at this.
            if not pid or self._waiters:
                self._pid = pid
                return
            self._rests = True
            self.wake()
            _system.join(self._thread)
            _workers.discard(self)
            if self._error is None:
                self.driver.disown(True)

    def _run(self) -> None:
        self._begin_work()
        try:
            if not self._is_open:
                self.driver.open(self._opened)
                self._is_open = True
            while self._turn():
                pass
            if self._stops:
                raise advise(Closed, "use the node")
        except Error as failure:
            self._end(failure.with_traceback(None))
        except Exception as failure:
            error = Stopped(f"the node's thread has failed with {failure!r}; start the node again")
            error.__cause__ = failure
            self._end(error)
        finally:
            self._busy.release()

    def _end(self, error: Exception) -> None:
        try:
            self._error = error
            self.driver.give_up(error)
            self._refuse_calls(error)
            self.driver.close()
        finally:
            _workers.discard(self)
            self._opened.fail(error)
            self._ended.close()

    def _begin_work(self) -> None:
        with _gate:
            self._busy.acquire()
        self._busy_since = time.monotonic()

    def _turn(self) -> bool:
        """Returns False after the last."""
        self._busy_since = math.inf
        self._busy.release()
        try:
            self._sleeps = True
            has_work = self._has_work or self._calls
            is_rung = self.driver.sleep(self._bell.descriptor, 0 if has_work else math.inf)
        finally:
            self._sleeps = self._has_work = False
            self._begin_work()
        if is_rung:
            os.read(self._bell.descriptor, 65536)
        is_last = self._stops or self._rests
        for _ in range(min(len(self._calls), CALLS_AT_ONCE)):
            call, receiver, arguments = self._calls.popleft()
            try:
                call(receiver, *arguments)
            except Exception as error:
                receiver.fail(error)
        self.driver.turn()
        return not is_last

    def _refuse_calls(self, error: Exception) -> None:
        while True:
            try:
                _, receiver, _ = self._calls.popleft()
            except IndexError:
                return
            receiver.fail(error)

    def _orphan(self, is_paused: bool) -> None:
        """In a child of fork(), which has no such thread. The parent makes the calls that wait."""
        error = advise(Child, "use the node")
        self._pid, self._sleeps, self._busy, self._busy_since = 0, False, _system.Lock(), math.inf
        self._bell.close()
        feeds = [call for call in self._calls if isinstance(call[1], Feed)]
        if self.driver.disown(is_paused) and self._error is None:
            self._calls = deque(feeds)
        else:
            self._error = error
            self.driver.give_up(error)
            self._refuse_calls(error)
            self._ended.close()


_workers: set[Worker] = set()  # Those with a thread.
_pid = os.getpid()  # The process that they belong to.
_locks: dict[int, Any] = {}  # By process, since a child may find its parent's held for good.

# fork() waits until no driver works. A child would find SQLite's mutexes locked for good.
_gate = _system.RLock()
_paused = contextlib.ExitStack()


@contextlib.contextmanager
def _changing(is_paused: bool = False) -> Iterator[bool]:
    """Put it around the start and end of a thread. It notices a fork that Python was not told of.
    False: the caller is a destructor, which must not wait for its turn."""
    global _gate, _paused, _pid
    lock, may_wait = _locks.setdefault(os.getpid(), _system.Lock()), _system.may_wait()
    with _system.inside():
        if not lock.acquire(may_wait):
            yield False
            return
        try:
            if _pid != os.getpid():
                _system.forget_threads()
                _gate, _paused, _pid = _system.RLock(), contextlib.ExitStack(), os.getpid()
                while _workers:
                    _workers.pop()._orphan(is_paused)
            yield True
        finally:
            lock.release()


def _adopt(is_paused: bool = False) -> None:
    if _pid != os.getpid():
        with _changing(is_paused):
            pass


def _pause() -> None:
    _adopt()
    with contextlib.ExitStack() as undo:
        undo.enter_context(_system.inside())
        undo.enter_context(_gate)
        # A node that joins may wait for another one of this process, which must go on meanwhile.
        while opening := [worker for worker in _workers.copy() if not worker._is_open]:
            _gate.release()
            with opening[0]._busy:
                pass
            _gate.acquire()
        for worker in _workers.copy():
            undo.enter_context(worker._busy)
        _paused.push(undo.pop_all())


def _stop_all() -> None:
    _adopt()
    workers = _workers.copy()
    for worker in workers:
        worker.stop()
    for worker in workers:
        if worker._thread and not _system.join(worker._thread, PATIENCE_S) and worker._is_open:
            _system.join(worker._thread)
    for thread in _system.threads - {worker._thread for worker in workers}:
        _system.join(thread, PATIENCE_S)  # It still writes to the log.


os.register_at_fork(before=_pause, after_in_parent=lambda: _paused.pop_all().close(),
                    after_in_child=lambda: _adopt(True))
atexit.register(_stop_all)
