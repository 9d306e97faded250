"""One exception for each value of enum gossip_error. Its docstring is the advice in its message."""

import copy
import json
from typing import ClassVar


class Error(Exception):
    """The node could not do it; look at its log."""

    code: ClassVar[int | None] = None


class Temporary(Error):
    """The base of errors that may pass by themselves; try again, a write with a once key."""


class NoMemory(Temporary):
    """There is no memory or no descriptor left; free some, and try again."""

    code = -1


class Invalid(Error, ValueError):
    """An argument does not fit. Check the sizes of keys and of once, and the ttl. Copy a context
    whole from a value of the same key, and a token or cursor from token() or a batch."""

    code = -2


class Limit(Error):
    """A limit was reached; write less at once, or start the node with a greater payload_max."""

    code = -3


class NotFound(Error):
    """It needs an event that is not here yet; try again later, or read again at this node."""

    code = -4


class Exists(Error):
    """This once key stands for another event; use a new one for each event."""

    code = -5


class Full(Error):
    """The disk is full, or the store is at store_max. Make room.

    Nothing was written, except that put_many() and delete_many() may have written some items.
    """

    code = -6


class Io(Error):
    """Reading or writing failed, and a write may have happened; look at the disk, and start the
    node again."""

    code = -7


class Damaged(Error):
    """What is stored contradicts itself; stop the node and run `gossip verify`."""

    code = -8


class Foreign(Invalid):
    """It is of another cluster or of a newer version; take one from a node of this cluster."""

    code = -9


class Locked(Error):
    """Another node uses the directory; use connect() to talk to that one."""

    code = -10


class Permission(Error):
    """It is not allowed. A limited node writes only what `gossip members` shows; otherwise check the
    owner and the mode of the node's directory."""

    code = -11


class InUse(Error):
    """The address is taken; listen on another."""

    code = -12


class Forged(Error):
    """A signature does not fit; run `gossip verify`."""

    code = -13


class Pruned(Error):
    """Events that you have not read are pruned, or lost in a fork; rebuild what depends on them, and go
    on once with accept_loss=True."""

    code = -14


class Cloned(Error):
    """Another process writes under this node's key; end one of the two."""

    code = -15


class Evicted(Error):
    """The cluster has evicted this node; ask whoever looks after the cluster."""

    code = -16


class Observer(Error):
    """An observer keeps no events; use a node that does."""

    code = -17


class Stopped(Error):
    """The node has stopped; start it again. A write that was under way may have happened: repeat
    it with a once key."""

    code = -18


class SetBack(Error):
    """The store was set back or replaced; read again from a cursor."""

    code = -19


class Child(Error):
    """A Node belongs to the process that has started it; in the workers of a server, use connect()."""

    code = -20


class Indexing(Temporary):
    """The node still lists its keys; try again in a moment."""

    code = -21


class Stale(Error):
    """Nothing was written, because a condition does not hold, or the key was written over 64 times since
    you read it; read it again, or use update()."""

    code = -22


class Left(Error):
    """This node has left its cluster; write at another."""

    code = -23


class Renewed(Error):
    """The cluster has a newer key; use that one."""

    code = -24


class Old(Error):
    """A member runs a version that cannot do it; upgrade that member."""

    code = -25


class Unconfirmed(Temporary):
    """It is written and still spreads, but too few members have confirmed it in time. To wait again,
    repeat a write that has a once key."""

    code = -26
    dot: str  # The event's name.


class Conflict(Error):
    """The key has several values, whose writers did not know of each other, and nothing was written;
    give update() a function merge that makes one of them."""


class Closed(Stopped):
    """This was closed; open it again. A write that was under way may have happened: repeat it with
    a once key."""


class TimedOut(Temporary, TimeoutError):
    """The time is over; wait again."""


class Away(Stopped, Temporary):
    """The node of connect() does not run; try again when it is back."""


class Busy(Limit, Temporary):
    """Too many requests wait at the node; try again in a moment."""


class NotYet(NotFound, Temporary):
    """It needs an event that is not here yet; try again later, or read again at this node."""


class _ProxyTimedOut(Away, TimedOut):
    """A proxy's 504. It means that the node is away, but programs catch it as TimedOut too."""


def _by_code(base: type[Error]) -> dict[int, type[Error]]:
    found = {vars(base)["code"]: base} if vars(base).get("code") else {}
    for kind in base.__subclasses__():
        found = _by_code(kind) | found
    return found


BY_CODE = _by_code(Error)

# For an answer without Gossip-Error: by its status and Gossip-Exit, or else by its status.
_BY_EXIT: dict[tuple[int, int], type[Error]] = {
    (500, 65): Damaged, (503, 1): Busy, (503, 3): Away, (503, 4): Indexing, (503, 71): NoMemory}
_AT_503: dict[type[Error], type[Error]] = {Limit: Busy, NotFound: NotYet, Stopped: Away}
_BY_STATUS: dict[int, type[Error]] = {
    400: Invalid, 401: Permission, 403: Permission, 404: NotFound, 405: Invalid, 409: Exists,
    410: Pruned, 413: Limit, 414: Invalid, 500: Io, 501: Observer, 503: Temporary, 504: TimedOut, 507: Full}


def advise(kind: type[Error], doing: str) -> Error:
    """An error that says what failed, and what to do."""
    return kind(f"cannot {doing}. {' '.join((kind.__doc__ or kind.__name__).split())}")


def check(result: int, doing: str) -> int:
    """Returns the result of a C function, unless it is an error."""
    if result < 0:
        raise of_code(result, doing)
    return result


def of_code(code: int, doing: str) -> Error:
    kind: type[Error] = BY_CODE.get(code, Error)
    if kind is NotFound:
        kind = NotYet
    return advise(kind, doing)


def of_counter(code: int, doing: str, key: str = "") -> Error:
    """For add() and sum(). key is the one at fault, if that is known."""
    total = repr(key) if key else "this node's total"
    if code == Limit.code:
        return Limit(f"cannot {doing}: the result does not fit into 64 bits; go on with a new counter")
    if code == Stale.code:
        return Conflict(f"cannot {doing}: {total} has several values; put the right one in their place")
    if code in (Invalid.code, Foreign.code):
        return Invalid(f"cannot {doing}: {total} is no whole number that add() has written; undo or delete it")
    return of_code(code, doing)


def of_stranger(doing: str, status: int) -> Error:
    """The error for an answer without Gossip-Exit, which is not the word of the node's API."""
    if status in (502, 503, 504):
        return (_ProxyTimedOut if status == 504 else Away)(
            f"cannot {doing}: the proxy gets no answer from the node (HTTP status {status}). A write may "
            "have happened: repeat it with a once key")
    return _BY_STATUS.get(status, Error)(
        f"cannot {doing}: the request is too large, or a proxy or another server has answered it (HTTP "
        f"status {status}), and not the node's API, or a proxy has dropped the header Gossip-Exit. "
        "A write may have happened: repeat it with a once key")


def of_answer(doing: str, status: int, body: bytes, code: int = 0, exit_code: int = 0) -> Error:
    """The error in an answer of the API, in the node's words."""
    kind = BY_CODE.get(code, _BY_EXIT.get((status, exit_code), _BY_STATUS.get(status, Error)))
    kind = _AT_503.get(kind, kind) if status == 503 else kind
    try:
        answer = json.loads(body)
        reason = f"{answer['error']}; {answer['hint']}"
    except (ValueError, KeyError, TypeError):
        return kind(f"cannot {doing}: {body.decode(errors='replace').strip() or status}")
    if kind is Pruned:
        reason = reason.replace("with --accept-loss, or strict=0", "with accept_loss=True")
    return unconfirmed(answer["dot"]) if kind is Unconfirmed else kind(f"cannot {doing}: {reason}")


def unconfirmed(dot: str) -> Unconfirmed:
    error = Unconfirmed(*advise(Unconfirmed, f"confirm {dot}").args)
    error.dot = dot
    return error


def again(error: Exception) -> Exception:
    """A copy to raise. An exception that is raised many times collects all their tracebacks."""
    fresh = copy.copy(error)
    fresh.__cause__ = error.__cause__
    return fresh
