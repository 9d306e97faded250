"""Your own code under faults: a coroutine at each node of the lab's virtual world.

In pytest, use the fixture `sim`. It runs a test once for each seed, and finishes the run for you.
"""

from __future__ import annotations

import contextlib
import ctypes
import gc
import itertools
import random
import signal
import sqlite3
import threading
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

from . import _library as c
from ._errors import BY_CODE, Closed, Error, Invalid, Locked, Stopped, advise
from ._machine import Machine, Process
from ._options import Path
from ._server import encode_path
from ._system import logger

__all__ = ["Machine", "Sim"]

__tracebackhide__ = True  # pytest shows the line of the test.

Main = Callable[[Machine], Coroutine[Any, Any, object]]

# What a broken disk may cause. The lab judges whether the script has broken it.
_OF_FAULTS = (Error, sqlite3.Error)
_MISTAKES = (Invalid, sqlite3.IntegrityError, sqlite3.ProgrammingError, sqlite3.InterfaceError)

# Cycles are collected after so many turns. Python's own moments depend on all that ran before.
COLLECT_EVERY = 5000


def _is_mistake(error: BaseException) -> bool:
    """Whether no disk can cause it. SQLite's code 1 is for wrong SQL, which includes a ROLLBACK
    after an error that has ended the transaction."""
    return isinstance(error, _MISTAKES) or (
        getattr(error, "sqlite_errorcode", 0) == 1 and error.__context__ is None)


def _failure(error: BaseException) -> AssertionError:
    failure = AssertionError(f"nothing has caught {error!r}, and no fault of the disk explains it")
    failure.__cause__ = error
    return failure


async def _nothing(machine: Machine) -> None:
    pass


class Sim:
    """A virtual world, in this thread. A process can have one at a time.

    The seed decides everything, also the module random, if your code reads no other clock, random
    number or file, and does not depend on the order of a set of its own. as_completed() makes such
    a set of coroutines: give it tasks. `with` finishes the run and closes it.
    """

    def __init__(self, seed: int) -> None:
        if not 0 <= seed < 2**64:
            raise Invalid(f"{seed} is no seed; give a number from 0 below 2**64")
        if (found := c.sim().sqlite_version()) < 3_040_000:
            raise Invalid(f"Sim needs SQLite 3.40, and must share it with Python, which has loaded "
                          f"3.{found // 1000 % 1000}; use a Python with a newer one, or put a newer "
                          "libsqlite3.so.0 on LD_LIBRARY_PATH")
        self.seed = seed
        self._main: Main = _nothing
        self._processes: dict[int, Process] = {}
        self._numbers, self._turns = itertools.count(1), itertools.count(1)
        self._unused: list[Main] = []  # Programs that no node has begun.
        self._failed = 0  # Checks that were reported.
        self._bug: BaseException | None = None  # Of the program: it fails the run in any case.
        self._cause: BaseException | None = None  # The last error that has ended a process.
        self._is_playing = self._is_in_program = self._has_played = False
        self._program = c.gossip_sim_program(
            ctypes.sizeof(c.gossip_sim_program), None, c.Start(self._start), c.Turn(self._turn),
            c.Command(self._command), c.End(self._end))
        self._sim = ctypes.c_void_p()
        if c.sim().sim_open(seed, self._program, self._sim) < 0:
            raise Locked("another Sim is open in this process; close that one first")
        _open.add(self)
        self._undo = contextlib.ExitStack()
        self._undo.callback(random.setstate, random.getstate())
        self._undo.callback(gc.enable if gc.isenabled() else gc.disable)
        self._undo.callback(gc.unfreeze)
        random.seed(seed)
        gc.disable()
        gc.freeze()  # Older objects are no part of the run, and would make each search slow.

    def program(self, main: Main) -> Main:
        """Runs the async function main as a task at each later start of a node. At the node's end
        all its tasks are cancelled. It can be used as a decorator.

        An exception that nothing catches fails the run. One of gossip_node or sqlite3 does so only
        if a broken disk does not explain it. In a task that you keep, it counts at the node's end.
        """
        self._main = main
        self._unused = [main]
        return main

    def do(self, lines: str) -> None:
        """Plays lines of the lab's language, and lets their time pass. The first is `nodes N`.

        Raises AssertionError, with what was seen, if a check fails.
        """
        self._play(c.sim().sim_do, c.encode(lines, "lines"))

    def machine(self, name: str) -> Machine | None:
        """To look at between calls of do(). None while the node is down."""
        machines = [process.machine for process in self._processes.values()]
        return next((machine for machine in machines if machine.name == name), None)

    def finish(self, out: Path | None = None) -> None:
        """Ends the run with the checks that every run has, and raises as do() does. Writes results
        for `gossip lab report` into the directory out, also after a failure. Logs the lab's
        warnings, and the nodes that checks have left out."""
        if self._has_played:
            self._play(c.sim().sim_finish, None if out is None else encode_path(out))
            for line in c.sim().sim_warnings(self._sim).decode().splitlines():
                logger.warning("seed %d: %s", self.seed, line)
        if self._unused:
            raise AssertionError(f"no node has run {self._unused.pop()!r}; call program() before "
                                 "the do() that starts nodes, and let time pass")

    def close(self) -> None:
        """Ends all processes, without a check."""
        if self._sim:
            with self._playing():
                c.sim().sim_close(self._sim)
                self._sim = ctypes.c_void_p()
                _open.discard(self)
                self._undo.close()

    def __enter__(self) -> Sim:
        return self

    def __exit__(self, kind: type[BaseException] | None, *exception: object) -> None:
        with contextlib.closing(self):
            if kind is None:
                self.finish()

    def _play(self, function: Callable[..., int], text: bytes | None) -> None:
        if not self._sim:
            raise advise(Closed, "use the simulation")
        with self._playing():
            result = function(self._sim, text)
        self._has_played |= result != Invalid.code
        explanation = c.sim().sim_explain(self._sim).decode(errors="replace").strip()
        bug, self._bug = self._bug, None
        is_new, self._failed = result > self._failed, max(result, self._failed)
        if bug is not None:
            raise bug
        if is_new or result == Stopped.code:
            raise AssertionError(explanation) from self._cause
        if result < 0:
            raise BY_CODE.get(result, Error)(explanation)

    @contextlib.contextmanager
    def _playing(self) -> Iterator[None]:
        """An exception cannot pass through C. So Ctrl-C is raised only inside the program."""
        def interrupt(*_: object) -> None:
            self._bug = KeyboardInterrupt()
            if self._is_in_program:
                raise self._bug

        if self._is_playing:
            raise Invalid("a program must not call its Sim; do that in the test")
        with contextlib.ExitStack() as undo:
            if (threading.current_thread() is threading.main_thread()
                    and signal.getsignal(signal.SIGINT) is signal.default_int_handler):
                undo.callback(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, interrupt))
            undo.callback(setattr, self, "_is_playing", False)
            self._is_playing = True
            yield

    # What C calls.

    def _guard(self, errors: list[BaseException], work: Callable[[], object]) -> None:
        """Sorts what work raises or adds to errors. An error of a fault stays there."""
        try:
            self._is_in_program = True
            work()
            self._is_in_program = False
        except BaseException as error:
            self._is_in_program = False
            errors.append(error)
        for found in errors:
            if self._bug is None and not isinstance(found, _OF_FAULTS):
                self._bug = found
            elif self._bug is None and _is_mistake(found) and vars(found).get("_met_fault"):
                self._bug = _failure(found)  # The lab would excuse it.

    def _result(self, errors: list[BaseException]) -> int:
        self._cause = errors[0] if errors else self._cause
        return Stopped.code if errors or self._bug is not None else 0

    def _start(self, _: None, machine: Any, ret_state: Any) -> int:
        number, errors = next(self._numbers), list[BaseException]()
        self._guard(errors, lambda: self._processes.update({number: Process(machine[0], self._main)}))
        ret_state[0] = number
        return self._result(errors) if errors else 0

    def _turn(self, number: int) -> int:
        process = self._processes[number]
        if self._bug is None:
            self._guard(process.errors, process.turn)
        if next(self._turns) % COLLECT_EVERY == 0:
            self._guard(process.errors, gc.collect)
        process.told = len(process.errors)
        return self._result(process.errors)

    def _command(self, number: int, text: bytes, ret_output: int, size: int) -> int:
        process, outputs = self._processes[number], list[str | None]()
        self._guard(process.errors, lambda: outputs.append(process.command(text.decode())))
        process.told = len(process.errors)
        has_failed = bool(process.errors) or outputs[0] is None
        output = (repr(process.errors[0]) if process.errors else
                  "the program has not set machine.on_command yet" if has_failed else str(outputs[0]))
        cut = output.encode(errors="replace")[:size - 1] + b"\0"
        ctypes.memmove(ret_output, cut, len(cut))
        return int(has_failed)

    def _end(self, number: int) -> None:
        process = self._processes.pop(number)
        del process.errors[:process.told]
        self._guard(process.errors, process.end)
        if process.has_begun and process.main in self._unused:
            self._unused.clear()
        for error in process.errors:  # The lab does not hear of these any more.
            if self._bug is None and not vars(error).get("_met_fault", isinstance(error, Closed)):
                self._bug = _failure(error)


_open: set[Sim] = set()  # C has its callbacks, so it must not be collected.
