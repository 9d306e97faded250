"""The threads of the package, and the hosts that change what a thread is.

Our threads are those of the system, also under gevent. So they can mask signals, and wait for the
disk, without touching the program.
"""

import contextlib
import gc
import importlib
import logging
import signal
import sys
import threading
from _thread import get_native_id
from collections.abc import Callable, Iterator
from typing import Any

from ._errors import Invalid, NoMemory

logger = logging.getLogger("gossip_node")

_FAULTS = {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGABRT}


def _original(module: str, name: str) -> Any:
    if monkey := sys.modules.get("gevent.monkey"):
        return monkey.get_original(module, name)
    return getattr(importlib.import_module(module), name, None)  # eventlet deletes select.poll.


def _is_patched() -> bool:
    return "gevent.monkey" in sys.modules and bool(sys.modules["gevent.monkey"].is_anything_patched())


Lock, RLock = _original("_thread", "allocate_lock"), _original("_thread", "RLock")
poll, sleep = _original("select", "poll"), _original("time", "sleep")
_start_thread = _original("_thread", "start_new_thread")

threads: set[Any] = set()  # For each that runs, a lock that it releases at its end.
_inside: list[int] = []


def spawn(function: Callable[..., object], *arguments: object, is_inside: bool = False) -> Any:
    """Starts a thread that takes no signal of the program's. Returns its lock, for join()."""
    def run() -> None:
        with inside() if is_inside else contextlib.nullcontext():
            signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals() - _FAULTS)
            threads.add(done)
            begun.release()
            try:
                function(*arguments)
            finally:
                threads.discard(done)
                done.release()

    begun, done, collects = Lock(), Lock(), gc.isenabled()
    try:
        gc.disable()  # A destructor in the new thread would not know yet that it must not wait.
        begun.acquire(), done.acquire()
        if _is_patched():
            _start_thread(run, ())
        else:
            threading.Thread(target=run, name="gossip", daemon=True).start()
        begun.acquire()
    except RuntimeError as error:
        raise NoMemory(f"cannot start a thread: {error}; check the limits of this process") from None
    finally:
        if collects:
            gc.enable()
    return done


def join(done: Any, seconds: float = -1) -> bool:
    has_ended: bool = done.acquire(timeout=seconds)
    if has_ended:
        done.release()
    return has_ended


def log(level: int, text: str) -> None:
    """For a driver. It must not wait for a handler, which may be calling the node."""
    with contextlib.suppress(NoMemory):
        spawn(logger.log, level, "%s", text)


@contextlib.contextmanager
def inside() -> Iterator[None]:
    """Marks work that a node waits for. A destructor that runs meanwhile must not wait for one."""
    _inside.append(thread := get_native_id())
    try:
        yield
    finally:
        with contextlib.suppress(ValueError):
            _inside.remove(thread)


def may_wait() -> bool:
    return get_native_id() not in _inside and not sys.is_finalizing()


def forget_threads() -> None:
    """In a child of fork()."""
    threads.clear()
    _inside[:] = [get_native_id()] * _inside.count(get_native_id())


def green() -> Any:
    """gevent, if this caller must let other greenlets run while it waits."""
    gevent: Any = sys.modules.get("gevent")
    return gevent if _is_patched() and gevent.getcurrent() is not gevent.get_hub() else None


def refuse_eventlet() -> None:
    patcher = sys.modules.get("eventlet.patcher")
    if patcher is not None and any(map(patcher.is_monkey_patched, ["os", "select", "thread"])):
        raise Invalid("eventlet is not supported; use gevent, threads or asyncio")


def is_uwsgi_master() -> bool:
    """Whether uWSGI will fork this process. It does not tell Python, so a child hangs for good if
    another thread was waiting for the GIL."""
    uwsgi: Any = sys.modules.get("uwsgi")
    return hasattr(uwsgi, "numproc") and uwsgi.worker_id() == uwsgi.mule_id() == 0 and (
        uwsgi.numproc > 1 or uwsgi.masterpid() > 0)


def refuse_uwsgi() -> None:
    """Without threads, uWSGI lets a node run only during requests."""
    if is_uwsgi_master() or not getattr(sys.modules.get("uwsgi"), "has_threads", True):
        raise Invalid("under uWSGI a Node needs --lazy-apps, --enable-threads and a directory for "
                      "each worker; rather run `gossip node` as a service, and use connect()")
