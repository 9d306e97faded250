"""One start of the user's program in a simulation: its node, its event loop and its files."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes
import gc
import heapq
import inspect
import itertools
import math
import random
import sqlite3
import weakref
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any
from urllib.parse import quote

from . import _library as c
from . import aio
from ._engine import Engine
from ._errors import Closed, Invalid, NotFound, advise
from ._handover import Feed, Receiver

# A task that only yields is always ready. After so many steps, time goes on all the same.
STEPS_MAX = 200
ROUNDING_S = 1e-6  # A machine's clock counts milliseconds, and a float holds them only nearly.

Handler = Callable[[str], Awaitable[object] | object]


class Machine:
    """Where your program runs, from one start of a node to its end."""

    name: str
    """The node's, such as "n1"."""
    node: aio.Node
    """Its node. It has no ask()."""
    random: random.Random
    """Random numbers that the seed decides."""
    on_command: Handler | None = None
    """Set it to answer `run n1 "TEXT"` and `expect output n1 "TEXT" "RESULT"`. It gets the text,
    and may be async. One that waits, as for a write, goes on later: its result is "(waits)"."""

    def __init__(self, process: Process, name: str) -> None:
        self.name, self._process = name, process
        self.node = aio.Node.__new__(aio.Node)
        self.node._started = process
        self.random = random.Random(process.draw())

    def time(self) -> float:
        """As time.time(), by this machine's clock. The event loop has its monotonic one."""
        return self._process.read_clock("wall_ms")

    def connect(self, file: str, **options: Any) -> sqlite3.Connection:
        """A database on the virtual disk, which fills up and loses power with the node. It is
        closed at the end. options are those of sqlite3.connect().

        As on a real disk, the last commit outlasts a power loss only with PRAGMA synchronous=EXTRA.
        WAL needs PRAGMA locking_mode=EXCLUSIVE.
        """
        return self._process.connect(file, options)


class _Connection(sqlite3.Connection):
    """Closes its cursors with itself. One in the middle of its rows would keep the file open."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._cursors: weakref.WeakSet[sqlite3.Cursor] = weakref.WeakSet()

    def cursor(self, *arguments: Any, **options: Any) -> Any:
        cursor = super().cursor(*arguments, **options)
        self._cursors.add(cursor)
        return cursor

    def execute(self, *arguments: Any) -> Any:
        return self.cursor().execute(*arguments)

    def executemany(self, *arguments: Any) -> Any:
        return self.cursor().executemany(*arguments)

    def close(self) -> None:
        while self._cursors:
            self._cursors.pop().close()
        super().close()


class _Numbered:
    """A future that has its number as its hash. So sets of them, as those of asyncio.wait(), have
    the same order in each run."""

    _number: int

    def __new__(cls, *arguments: Any, loop: _Loop, **options: Any) -> Any:
        self = super().__new__(cls)
        self._number = next(loop.numbers)
        return self

    def __hash__(self) -> int:
        return self._number


class _Future(_Numbered, asyncio.Future[Any]):
    pass


class _Task(_Numbered, asyncio.Task[Any]):
    def cancel(self, msg: Any = None) -> bool:
        return not self.done() and super().cancel(msg)  # asyncio would forget that it has failed.


class _Loop(asyncio.SelectorEventLoop):
    """Has a machine's time, never sleeps, and knows whether it has work."""

    def __init__(self, now: Callable[[], float], note: Callable[[BaseException], None],
                 weigh: Callable[[BaseException], None]) -> None:
        self._now, self._note, self._weigh, self._has_calls = now, note, weigh, False
        self.due: list[float] = []
        self.numbers = itertools.count(1)
        self.tasks: dict[asyncio.Future[Any], None] = {}  # In order, unlike all_tasks().
        super().__init__()
        # asyncio adds this to the time. The system's nanosecond is lost in so large a float.
        self._clock_resolution = 2 * ROUNDING_S
        self.set_task_factory(self._make_task)

    def time(self) -> float:
        return self._now()

    def call_soon(self, *arguments: Any, **options: Any) -> Any:
        self._has_calls = True
        return super().call_soon(*arguments, **options)

    def call_soon_threadsafe(self, *arguments: Any, **options: Any) -> Any:
        return self.call_soon(*arguments, **options)

    def call_at(self, when: float, *arguments: Any, **options: Any) -> Any:
        heapq.heappush(self.due, when)
        return super().call_at(when, *arguments, **options)

    def create_future(self) -> Any:
        return _Future(loop=self)

    @staticmethod
    def _make_task(loop: Any, coroutine: Any, **options: Any) -> Any:
        task = _Task(coroutine, loop=loop, **options)
        task.set_name(options.get("name") or f"Task-{hash(task)}")
        return task

    def create_task(self, *arguments: Any, **options: Any) -> Any:
        task = super().create_task(*arguments, **options)
        self.tasks[task] = None
        task.add_done_callback(self._forget)
        return task

    def _forget(self, task: Any) -> None:
        del self.tasks[task]
        if task._exception is not None:  # exception() would count as catching it.
            self._weigh(task._exception)

    def uncaught(self) -> list[BaseException]:
        """Of futures that the program keeps. asyncio tells of them only when they are dropped."""
        kept: list[Any] = [one for one in gc.get_objects() if issubclass(type(one), asyncio.Future)]
        return [one.exception() for one in kept if one._loop is self and one._log_traceback]

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """A handler of the program may catch anything but a failed assertion."""
        error = context.get("exception") or RuntimeError(context["message"])
        if self.get_exception_handler() is not None:
            super().call_exception_handler(context)
            if isinstance(error, Exception) and not isinstance(error, AssertionError):
                return
        self._note(error)

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        self._note(context.get("exception") or RuntimeError(context["message"]))

    def run_in_executor(self, *arguments: Any) -> Any:
        raise Invalid("a simulation has one thread; call the function directly")

    def step(self) -> bool:
        """Runs what is ready. Returns whether there was something."""
        while self.due and self.due[0] <= self.time() + ROUNDING_S:
            heapq.heappop(self.due)
            self._has_calls = True
        if not self._has_calls:
            return False
        self.call_soon(self.stop)
        self._has_calls = False
        self.run_forever()
        return True


class Process:
    """The port of its machine's node: it runs each call at once."""

    def __init__(self, machine: c.gossip_sim_machine,
                 main: Callable[[Machine], Coroutine[Any, Any, object]]) -> None:
        self._struct, self._time, self._vfs = machine, machine.time, machine.vfs.decode()
        self.driver = Engine(lambda: self.read_clock("monotonic_ms"))
        self.driver.library, self.driver.node = c.sim(), machine.node
        self.errors: list[BaseException] = []  # That nothing has caught.
        self.told = 0  # The lab has heard of so many of them.
        self.main = main
        self.has_begun = self._has_work = self._is_ending = self._has_ended = False
        self._connections: list[sqlite3.Connection] = []
        self._loop = _Loop(self.driver.now, self._note, self._weigh)
        self.machine = Machine(self, machine.name.decode())
        self._loop.call_soon(self._spawn, main, self.machine)

    def submit(self, call: Callable[..., None], receiver: Receiver, *arguments: object) -> None:
        self._check_alive()
        try:
            call(receiver, *arguments)
        except Exception as error:
            receiver.fail(error)
        self.wake()

    def waited(self) -> contextlib.AbstractContextManager[None]:
        return contextlib.nullcontext()

    def refresh(self) -> bool:
        return True

    def silent_s(self) -> float:
        return 0

    def wake(self) -> None:
        self._has_work = True

    def stop(self) -> Feed[None]:
        """Only the script ends a node."""
        done: Feed[None] = Feed()
        done.close()
        return done

    def _check_alive(self) -> None:
        if self._has_ended:
            raise advise(Closed, "use a machine after its end")

    def read_clock(self, name: str) -> float:
        self._check_alive()
        return int(getattr(self._time[0].ops[0], name)(self._time)) / 1000

    def draw(self) -> int:
        bits = ctypes.c_uint64()
        self._time[0].ops[0].random(self._time, ctypes.byref(bits), ctypes.sizeof(bits))
        return bits.value

    def connect(self, file: str, options: dict[str, Any]) -> sqlite3.Connection:
        self._check_alive()
        options.setdefault("timeout", 0)  # In one thread, no wait can end a lock.
        try:
            connection = sqlite3.connect(f"file:{quote(file)}?vfs={quote(self._vfs)}", uri=True,
                                         factory=_Connection, **options)
        except sqlite3.OperationalError as error:
            if "no such vfs" not in str(error):
                raise
            raise NotFound("this Python has a SQLite of its own, which cannot reach the virtual "
                           "disk; use one that links the system's, such as Debian's") from None
        self._connections.append(connection)
        connection.execute("PRAGMA temp_store=MEMORY")
        return connection

    def _weigh(self, error: BaseException) -> None:
        """Marks whether a fault can explain error. Only the moment when it is raised can tell."""
        vars(error).setdefault("_met_fault", self._is_ending or c.sim().sim_is_disk_broken(self._struct))

    def _note(self, error: BaseException) -> None:
        self._weigh(error)
        self.errors.append(error)

    def _spawn(self, function: Callable[[Any], object], argument: object) -> asyncio.Task[object]:
        async def run() -> object:
            self.has_begun = True
            try:
                result = function(argument)
                if inspect.isasyncgen(result) or inspect.isgenerator(result):
                    raise TypeError(f"{function!r} has a yield, so it never runs; take that out")
                return await result if isinstance(result, Awaitable) else result
            except asyncio.CancelledError as error:
                # Python 3.10 does not say whether this task was cancelled, or one that it awaited.
                if not getattr(asyncio.current_task(), "cancelling", lambda: 1)() and not self._is_ending:
                    self._note(error)
                raise
            except GeneratorExit:
                raise
            except BaseException as error:  # Also those of pytest.fail().
                self._note(error)
                return None

        task: asyncio.Task[object] = self._loop.create_task(run())
        return task

    def turn(self) -> None:
        """Runs the tasks until all wait for the node or for time."""
        self._has_work = True
        for _ in range(STEPS_MAX):
            if self._has_work or self.driver.is_behind:
                self._has_work = False
                self.driver.settle()
            if not self._loop.step() and not self.driver.is_behind:
                break
        left_s = min([self.driver.deadline, *self._loop.due[:1]]) - self.driver.now() - ROUNDING_S
        c.sim().sim_wake(self._struct, math.ceil(min(max(left_s, 0), 3600) * 1000))

    def command(self, text: str) -> str | None:
        """None: there is no handler."""
        self.turn()
        if self.machine.on_command is None:
            return None
        task = self._spawn(self.machine.on_command, text)
        self.turn()
        result = task.result() if task.done() and not task.cancelled() else "(waits)"
        return "" if result is None else str(result)

    def end(self) -> None:
        """Cancels the tasks, and gives them no time."""
        self._is_ending = True
        with contextlib.ExitStack() as last:
            last.callback(setattr, self, "_has_ended", True)
            last.callback(self._loop.close)
            last.callback(self.driver.close_handles)
            last.callback(self.driver.give_up, advise(Closed, "use a machine after its end"))
            last.callback(self._close_files)
            last.callback(lambda: self.errors.extend(self._loop.uncaught()))
            for _ in range(STEPS_MAX):
                for task in self._loop.tasks | dict.fromkeys(asyncio.all_tasks(self._loop)):
                    task.cancel()
                if not self._loop.step():
                    return
            self.errors.append(RuntimeError("a task goes on although it is cancelled; let "
                                            "asyncio.CancelledError end it"))

    def _close_files(self) -> None:
        for connection in self._connections:
            connection.close()
