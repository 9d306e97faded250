"""The C libraries, by ctypes. tests/python/test_structs.py compares all this with the headers."""

import ctypes
import functools
import os
import re
from ctypes import (CFUNCTYPE, POINTER, Structure, c_bool, c_char_p, c_int, c_size_t, c_uint,
                    c_uint32, c_uint64, c_void_p)
from types import SimpleNamespace
from typing import Any

from ._errors import Invalid, NotFound

GOSSIP_CHANGE_RESET = 0
GOSSIP_CHANGE_KEY = 1
GOSSIP_CHANGE_CURRENT = 2
GOSSIP_IF_UNCHANGED, GOSSIP_IF_ABSENT, GOSSIP_NEVER = 1, 2, 3
GOSSIP_CONFLICT_DIFFERENT, GOSSIP_CONFLICT_EQUAL, GOSSIP_CONFLICT_DELETE, GOSSIP_CONFLICT_ANY = 1, 2, 4, 7
GOSSIP_VALUE_KEY_MAX = 256
GOSSIP_VCLOCK_NAME_MAX = 96
GOSSIP_COUNTER_MAX = 2**62

EXPLANATION_SIZE = 2048


class gossip_new_node(Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("founds", c_bool), ("cluster", c_void_p),
                ("invitation", c_char_p), ("rights", c_uint), ("timeout_ms", c_uint32)]


class gossip_vclock(Structure):
    _fields_ = [("authors", POINTER(c_uint32)), ("counters", POINTER(c_uint64)),
                ("count", c_size_t), ("capacity", c_size_t)]


class gossip_dot(Structure):
    _fields_ = [("author", c_uint32), ("seq", c_uint64)]


class gossip_publication(Structure):
    _fields_ = [("size", c_size_t), ("data", c_char_p), ("data_size", c_size_t),
                ("once", c_char_p), ("once_size", c_size_t), ("seen", c_char_p), ("key", c_char_p),
                ("deletes", c_bool), ("context", c_char_p), ("ttl_ms", c_uint64),
                ("fails_over", c_bool), ("received_by", c_uint64), ("timeout_ms", c_uint64),
                ("condition", c_uint64), ("complete", c_uint64), ("client", c_uint64),
                ("adds", c_uint64), ("amount", ctypes.c_int64)]


class gossip_health(Structure):
    _fields_ = [("size", c_size_t), ("progress", c_int), ("for_ms", c_uint64), ("author", ctypes.c_uint8 * 16),
                ("seq", c_uint64), ("holder", c_size_t), ("lacks_values", c_bool), ("has_caught_up", c_bool)]


class gossip_result(Structure):
    _fields_ = [("ticket", c_uint64), ("error", c_int), ("dot", gossip_dot), ("repeated", c_bool)]


class gossip_event(Structure):
    _fields_ = [("delivery", c_uint64), ("dot", gossip_dot), ("kind", c_uint64), ("hlc", c_uint64),
                ("time_ms", c_uint64), ("data", c_void_p), ("size", c_size_t),
                ("clock", POINTER(gossip_vclock)), ("hash", c_void_p), ("contested", c_bool),
                ("supersedes", c_void_p)]


class gossip_query(Structure):
    _fields_ = [("size", c_size_t), ("key", c_char_p), ("match", c_int), ("with_deletes", c_bool),
                ("after", c_char_p), ("partial", c_uint64)]


class gossip_value(Structure):
    _fields_ = [("size", c_size_t), ("key", c_char_p), ("dot", gossip_dot), ("hlc", c_uint64),
                ("time_ms", c_uint64), ("data", c_void_p), ("data_size", c_size_t),
                ("index", c_size_t), ("count", c_size_t), ("ttl_ms", c_uint64)]


class gossip_listing_query(Structure):
    _fields_ = [("size", c_size_t), ("prefix", c_char_p), ("after", c_char_p), ("delimiter", c_char_p),
                ("match", c_char_p), ("conflicts", c_uint64), ("with_values", c_uint64), ("partial", c_uint64)]


class gossip_listed(Structure):
    _fields_ = [("size", c_size_t), ("key", c_char_p), ("is_folder", c_bool), ("conflict", c_int),
                ("count", c_size_t), ("values", c_void_p)]


class gossip_change(Structure):
    _fields_ = [("size", c_size_t), ("kind", c_int), ("key", c_char_p), ("data", c_void_p),
                ("data_size", c_size_t), ("count", c_size_t), ("values", c_void_p),
                ("cursor", c_char_p), ("is_complete", c_bool)]


Now = CFUNCTYPE(c_uint64, c_void_p)
Random = CFUNCTYPE(c_int, c_void_p, c_void_p, c_size_t)


class gossip_time_ops(Structure):
    _fields_ = [("monotonic_ms", Now), ("wall_ms", Now), ("random", Random)]


class gossip_time(Structure):
    _fields_ = [("ops", POINTER(gossip_time_ops))]


class gossip_sim_machine(Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("node", c_void_p),
                ("time", POINTER(gossip_time)), ("vfs", c_char_p)]


Start = CFUNCTYPE(c_int, c_void_p, POINTER(gossip_sim_machine), POINTER(c_void_p))
Turn = CFUNCTYPE(c_int, c_void_p)
Command = CFUNCTYPE(c_int, c_void_p, c_char_p, c_void_p, c_size_t)
End = CFUNCTYPE(None, c_void_p)


class gossip_sim_program(Structure):
    _fields_ = [("size", c_size_t), ("context", c_void_p), ("start", Start), ("turn", Turn),
                ("command", Command), ("end", End)]


_CLOCK = POINTER(gossip_vclock)
_RET = POINTER(c_void_p)

# Each function with its result and its arguments. A QUICK one keeps the GIL, because taking it back
# from a busy thread costs 5 ms. A SLOW one may wait for the disk, so it lets other threads run.
# One that calls back must be SLOW: in a subinterpreter, the callback would wait for its own GIL.
QUICK, SLOW = True, False
Functions = dict[str, tuple[Any, ...]]

CORE: Functions = {
    "free": (QUICK, None, c_void_p),
    "author_name": (SLOW, c_int, c_void_p, c_uint32, c_char_p, c_size_t),
    "has": (QUICK, c_int, c_void_p, c_char_p),
    "health": (QUICK, c_int, c_void_p, c_size_t, POINTER(gossip_health)),
    "history_close": (QUICK, None, c_void_p),
    "history_next": (SLOW, c_int, c_void_p, POINTER(gossip_value), POINTER(c_bool)),
    "history_open_with": (SLOW, c_int, c_void_p, POINTER(gossip_query), _RET),
    "last_delivery": (QUICK, c_uint64, c_void_p),
    "listing_close": (QUICK, None, c_void_p),
    "listing_next": (SLOW, c_int, c_void_p, POINTER(gossip_listed)),
    "listing_open": (SLOW, c_int, c_void_p, POINTER(gossip_listing_query), _RET),
    "sum": (SLOW, c_int, c_void_p, POINTER(gossip_query), POINTER(ctypes.c_int64), c_char_p),
    "peer_count": (QUICK, c_size_t, c_void_p),
    "publish_with": (QUICK, c_int, c_void_p, POINTER(gossip_publication), POINTER(c_uint64)),
    "reader_accept_loss": (SLOW, c_int, c_void_p),
    "reader_close": (QUICK, None, c_void_p),
    "reader_cursor": (QUICK, c_char_p, c_void_p),
    "reader_id": (QUICK, c_char_p, c_void_p),
    "reader_key": (QUICK, c_char_p, c_void_p),
    "reader_next": (SLOW, c_int, c_void_p, POINTER(gossip_event)),
    "reader_open": (SLOW, c_int, c_void_p, c_char_p, _RET),
    "relation_name": (QUICK, c_char_p, c_int),
    "result_pop": (QUICK, c_int, c_void_p, POINTER(gossip_result)),
    "token": (SLOW, c_int, c_void_p, _RET),
    "values_close": (QUICK, None, c_void_p),
    "values_context": (QUICK, c_char_p, c_void_p),
    "values_next": (SLOW, c_int, c_void_p, POINTER(gossip_value)),
    "values_open": (SLOW, c_int, c_void_p, POINTER(gossip_query), _RET),
    "values_ready": (QUICK, c_int, c_void_p, c_int, c_uint64),
    "vclock_clear": (QUICK, None, _CLOCK),
    "vclock_compare": (QUICK, c_int, _CLOCK, _CLOCK),
    "vclock_meet": (QUICK, None, _CLOCK, _CLOCK),
    "vclock_merge": (QUICK, c_int, _CLOCK, _CLOCK),
    "vclock_set": (QUICK, c_int, _CLOCK, c_uint32, c_uint64),
    "view_close": (QUICK, None, c_void_p),
    "view_next": (SLOW, c_int, c_void_p, POINTER(gossip_change)),
    "view_only_alive": (QUICK, c_int, c_void_p),
    "view_partial": (QUICK, None, c_void_p),
    "view_open": (SLOW, c_int, c_void_p, c_char_p, c_char_p, _RET),
    "view_skip_renewals": (QUICK, None, c_void_p),
    "withdraw": (QUICK, c_bool, c_void_p, c_uint64),
}

SERVER: Functions = {
    "directory_create": (SLOW, c_int, c_char_p, POINTER(gossip_new_node), c_char_p, c_size_t),
    "server_ask": (SLOW, c_int, c_void_p, c_char_p, c_bool, POINTER(c_char_p)),
    "server_check": (SLOW, c_int, POINTER(c_char_p), c_char_p, c_size_t),
    "server_close": (SLOW, None, c_void_p),
    "server_disown": (QUICK, None, c_void_p),
    "server_node": (QUICK, c_void_p, c_void_p),
    "server_open": (SLOW, c_int, POINTER(c_char_p), c_char_p, c_size_t, _RET),
    "server_poll_fd": (QUICK, c_int, c_void_p),
    "server_run": (SLOW, c_int, c_void_p, c_int),
    "server_timeout_ms": (QUICK, c_int, c_void_p),
}

SIM: Functions = {
    "sim_close": (SLOW, None, c_void_p),
    "sim_do": (SLOW, c_int, c_void_p, c_char_p),
    "sim_explain": (QUICK, c_char_p, c_void_p),
    "sim_finish": (SLOW, c_int, c_void_p, c_char_p),
    "sim_warnings": (QUICK, c_char_p, c_void_p),
    "sim_is_disk_broken": (QUICK, c_bool, POINTER(gossip_sim_machine)),
    "sim_open": (SLOW, c_int, c_uint64, POINTER(gossip_sim_program), _RET),
    "sim_wake": (QUICK, None, POINTER(gossip_sim_machine), c_uint32),
}


def _load(name: str, functions: Functions) -> SimpleNamespace:
    """A wheel has its libraries beside this file. Otherwise the system finds them."""
    file = f"libgossip-{name}.so.0"
    own = os.path.join(os.path.dirname(__file__), file)
    path = own if os.path.exists(own) else file
    try:
        handles = {SLOW: ctypes.CDLL(path), QUICK: ctypes.PyDLL(path)}
        library = SimpleNamespace(handle=handles[QUICK])
        for function, (speed, result, *arguments) in functions.items():
            call = handles[speed][f"gossip_{function}"]
            call.restype, call.argtypes = result, arguments
            setattr(library, function, call)
    except (OSError, AttributeError) as error:
        if match := re.match(r"(lib(?!gossip)[\w-]*?(\d?))\.so\.(\d+): cannot open", str(error)):
            package = match[1] + "-" * len(match[2]) + match[3]
            raise NotFound(f"cannot load {file}: {error}. On Debian or Ubuntu: "
                           f"sudo apt-get install {package}") from None
        raise NotFound(f"cannot load {file}: {error}. Build the package on this machine with "
                       f"`pip install .`, or install libgossip-{name}0 of the same version") from None
    return library


@functools.cache
def server() -> SimpleNamespace:
    return _load("server", CORE | SERVER)


@functools.cache
def sim() -> SimpleNamespace:
    library = _load("sim", CORE | SIM)
    library.sqlite_version = library.handle.sqlite3_libversion_number  # Of the one that it is bound to.
    return library


def take_text(library: SimpleNamespace, text: c_void_p) -> str:
    """Reads and frees a text that the library has allocated."""
    try:
        return ctypes.string_at(text).decode()
    finally:
        library.free(text)


def encode(text: str, what: str) -> bytes:
    """For a C string, which would end at a NUL."""
    if not isinstance(text, str):
        raise TypeError(f"{what} must be a str, not {type(text).__name__}")
    try:
        if "\0" not in text:
            return text.encode()
    except UnicodeEncodeError:
        pass
    raise Invalid(f"{what} has a NUL or a lone surrogate; leave that out of {text[:80]!r}")
