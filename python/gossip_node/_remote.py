"""The driver for a node in another process: docs/reference/api.md, with the standard library alone.

Each call is a job: a generator that yields what it waits for.
"""

import base64
import contextlib
import json
import os
import select
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from ._clock import Clock
from ._data import Batch, Event, Value
from ._driver import DESCRIBE, Request, Write
from ._errors import (Error, Indexing, Io, Limit, NoMemory, Old, Permission, Stopped, TimedOut,
                      of_answer, unconfirmed)
from ._handover import Copy, Feed, Receiver, Reply
from ._http import Link, Steps, Wait, never
from ._server import Path, encode_path
from ._worker import Threaded, poll_timeout_ms

# For short requests, and as many for writes that wait for copies. A node serves 512 in all.
CONNECTIONS_MAX = 128
IDLE_S = 5.0  # Far below the node's limit, so that no write meets a connection that is closing.
RETRY_S = 0.2  # Views and readers look so often for a node that has stopped.
BREAKS_MAX = 5  # A stream that a running node breaks off so often, without a step, cannot be read.
WAIT_SLICE_S = 3600.0
ARGUMENT_MAX = 1024  # A longer context goes into the body.


@dataclass
class _Job:
    receiver: Receiver
    steps: Steps[None]
    is_over: Callable[[], bool]
    queue: "deque[_Job] | None" = None  # Where it has waited for a connection.
    wait: Wait = Wait(until=0)


def _target(path: str, **arguments: bytes | int | None) -> str:
    given = {name: value for name, value in arguments.items() if value is not None}
    return f"{path}?{urlencode(given)}"


def _data_of(line: dict[str, Any]) -> bytes | None:
    if "data_base64" in line:
        return base64.b64decode(line["data_base64"])
    return None if line["data"] is None else str(line["data"]).encode()


def _value_of(line: dict[str, Any]) -> Value | None:
    found = [_data_of(value) or b"" for value in line["values"]]
    return Value(found, line["context"]) if found else None


class _Stream:
    """Lines of JSON, over one connection after another."""

    def __init__(self, doing: str, directory: bytes) -> None:
        self.doing = doing
        self._socket = directory + b"/api.sock"
        self._start = 0  # When the node that broke off last had made its socket.
        self.breaks = 0
        self.link: Link | None = None
        self._rest = bytearray()

    def lines(self, condition: Callable[[], bool]) -> Steps[list[dict[str, Any]]]:
        """Those that have come; perhaps none."""
        assert self.link is not None
        try:
            piece = yield from self.link.read(condition)
        except OSError:
            with contextlib.suppress(OSError):
                start = os.stat(self._socket).st_ctime_ns
                self.breaks, self._start = self.breaks + 1 if start == self._start else 1, start
            if self.breaks == BREAKS_MAX:
                raise Io(f"cannot {self.doing}: the node breaks its answer off each time; look at "
                         "its log, and run `gossip verify`") from None
            piece = None
        if piece is None:
            raise Stopped()
        self._rest += piece
        if b"\n" not in piece:
            return []
        whole, _, self._rest = self._rest.rpartition(b"\n")
        return [json.loads(line) for line in whole.split(b"\n")]

    def close(self) -> None:
        if self.link is not None:
            self.link.close()
        self.link, self._rest = None, bytearray()


class Remote(Threaded):
    def __init__(self, directory: Path) -> None:
        super().__init__()
        self._directory = os.path.abspath(encode_path(directory))
        self._jobs: list[_Job] = []
        self._queues: tuple[deque[_Job], deque[_Job]] = deque(), deque()
        self._idle: deque[tuple[float, Link]] = deque()
        self._ready: dict[int, int] = {}
        self._placing = 0  # Readers that ask what "now" is. Later writes wait for them.
        self._description: Any = None
        self._checks_arguments = False  # The node refuses a write that it does not understand.

    # Jobs.

    def _queue(self, reply: Reply[Any], steps: Steps[None], is_slow: bool = False) -> None:
        queue = self._queues[is_slow]
        queue.append(_Job(reply, steps, lambda: reply.is_abandoned, queue))

    def sleep(self, bell: int, at_most_s: float) -> bool:
        now, poll = time.monotonic(), select.poll()
        until = self._idle[0][0] + IDLE_S if self._idle else now + at_most_s
        poll.register(bell, select.POLLIN)
        for job in self._jobs:
            until = min(until, 0 if job.wait.condition() else job.wait.until)
            if job.wait.descriptor >= 0:
                poll.register(job.wait.descriptor, job.wait.events)
        self._ready = dict(poll.poll(poll_timeout_ms(min(at_most_s, until - now))))
        return bell in self._ready

    def turn(self) -> None:
        now = time.monotonic()
        while self._idle and self._idle[0][0] + IDLE_S <= now:
            self._idle.popleft()[1].close()
        self._jobs = [job for job in self._jobs if self._step(job, now)]
        for queue in self._queues:
            room = CONNECTIONS_MAX - sum(job.queue is queue for job in self._jobs)
            while queue and room > 0 and not self._placing:
                job = queue.popleft()
                if self._step(job, now):
                    self._jobs.append(job)
                    room -= 1
        self.release()

    def _step(self, job: _Job, now: float) -> bool:
        """False: the job has ended."""
        try:
            if job.is_over():
                job.steps.close()
                return False
            if job.wait.descriptor in self._ready or job.wait.until <= now or job.wait.condition():
                job.wait = next(job.steps)
            return True
        except StopIteration:
            pass
        except Exception as error:
            job.receiver.fail(error)
        return False

    def give_up(self, error: Exception) -> None:
        super().give_up(error)
        for job in [*self._jobs, *self._queues[0], *self._queues[1]]:
            job.receiver.fail(error)
            job.steps.close()
        self._jobs.clear()
        for queue in self._queues:
            queue.clear()

    def close(self) -> None:
        while self._idle:
            self._idle.pop()[1].close()

    def disown(self) -> None:
        self.close()

    # Requests.

    def _begin(self, doing: str, method: str, target: str, body: bytes = b"") -> Steps[Link]:
        """Returns a link that has the head of the answer."""
        while self._idle and not self._idle[-1][1].is_usable():
            self._idle.pop()[1].close()
        place = os.fsdecode(self._directory)
        with contextlib.ExitStack() as undo:
            try:
                is_new = not self._idle
                link = Link() if is_new else self._idle.pop()[1]
                undo.callback(link.close)
                if is_new:
                    yield from link.connect(self._directory)
            except PermissionError:
                raise Permission(f"cannot {doing}: this user may not use {place}/api.sock; start "
                                 "the node with --readers or --writers") from None
            except (FileNotFoundError, NotADirectoryError, ConnectionError):
                raise Stopped(f"cannot {doing}: no node runs on {place}; start one with "
                              "`gossip node`, or use Node()") from None
            except OSError as error:
                raise NoMemory(f"cannot {doing}: {error}; check the limits of this process") from None
            try:
                yield from link.request(method, target, body)
            except OSError:
                raise self._broken(doing) from None
            undo.pop_all()
        return link

    @staticmethod
    def _broken(doing: str) -> Error:
        return Stopped(f"cannot {doing}: the node has ended before its answer. A write may have "
                       "happened: repeat it with a once key")

    def _finish(self, doing: str, link: Link) -> Steps[bytes]:
        with contextlib.ExitStack() as undo:
            undo.callback(link.close)
            try:
                body = yield from link.read_all()
            except OSError:
                raise self._broken(doing) from None
            undo.pop_all()
        self._idle.append((time.monotonic(), link))
        return body

    def _accept(self, doing: str, method: str, target: str, body: bytes = b"") -> Steps[Link]:
        """As _begin, but raises if the answer is an error."""
        link = yield from self._begin(doing, method, target, body)
        if link.status >= 300:
            raise of_answer(doing, link.status, (yield from self._finish(doing, link)),
                            int(link.headers.get("gossip-error", 0)),
                            int(link.headers.get("gossip-exit", 0)))
        return link

    def _fetch(self, doing: str, method: str, target: str, body: bytes = b"") -> Steps[Any]:
        link = yield from self._accept(doing, method, target, body)
        return json.loads((yield from self._finish(doing, link)))

    def _fetch_token(self, doing: str) -> Steps[str]:
        return str((yield from self._fetch(doing, "GET", "/v1/clock?token=1"))["token"])

    def _require(self, doing: str, argument: str) -> Steps[None]:
        """A node before 0.3.0 would ignore the argument, and write all the same. It lacks the path
        of the description: a later one answers 405 to another method than GET, and not 404."""
        if self._checks_arguments:
            return
        link = yield from self._begin(doing, "OPTIONS", DESCRIBE.target)
        body = yield from self._finish(doing, link)
        if link.status == 404:
            raise Old(f"cannot {doing}: the node is too old for {argument}, and nothing was "
                      "written; start it with this version")
        if link.status != 405:
            raise of_answer(doing, link.status, body, 0, int(link.headers.get("gossip-exit", 0)))
        self._checks_arguments = True

    # Calls.

    def open(self, reply: Reply[None]) -> None:
        def steps() -> Steps[None]:
            yield from self._fetch("connect", "GET", "/v1/start")
            reply.set(None)

        self._jobs.append(_Job(reply, steps(), lambda: False))

    def write(self, reply: Reply[str], write: Write) -> None:
        def steps() -> Steps[None]:
            method = "POST" if write.key is None else "DELETE" if write.data is None else "PUT"
            front = write.context if len(write.context or b"") > ARGUMENT_MAX else None
            target = _target("/v1/events" if write.key is None else "/v1/value", key=write.key,
                             once=write.once, context=None if front else write.context,
                             context_size=len(front) if front else None, ttl_ms=write.ttl_ms or None,
                             received_by=write.received_by or None,
                             timeout_ms=write.timeout_ms or None)
            body = (front or b"") + (write.data or b"")
            if write.ttl_ms:
                yield from self._require(str(write), "ttl_ms")
            if write.received_by:
                yield from self._require(str(write), "received_by")
            answer = yield from self._fetch(str(write), method, target, body)
            dot = answer["dot"]
            self.moment += 1
            if write.received_by and "received_by" not in answer:
                raise unconfirmed(dot)  # An older node has taken the place of the one that we asked.
            if write.key is None:
                reply.set(dot)
            else:
                self.answer_once_shown(reply, dot, write.key)

        self._queue(reply, steps(), write.received_by > 0)

    def get(self, reply: Reply[Value | None], key: bytes) -> None:
        def steps() -> Steps[None]:
            doing = f"get {key.decode()!r:.80}"
            reply.set(_value_of((yield from self._fetch(doing, "GET", _target("/v1/value", key=key)))))

        self._queue(reply, steps())

    def token(self, reply: Reply[str]) -> None:
        def steps() -> Steps[None]:
            reply.set((yield from self._fetch_token("make a token")))

        self._queue(reply, steps())

    def wait(self, reply: Reply[bool], token: bytes, timeout: float) -> None:
        def steps(end: float) -> Steps[None]:
            while True:
                left = end - time.monotonic()
                target = _target("/v1/wait", timeout_ms=poll_timeout_ms(min(left, WAIT_SLICE_S)))
                try:
                    yield from self._fetch("wait for a token", "GET", target, token)
                except TimedOut:
                    if left <= WAIT_SLICE_S:
                        return reply.set(False)
                else:
                    self.moment += 1
                    return self.answer_once_shown(reply, True, None)

        self._jobs.append(_Job(reply, steps(time.monotonic() + timeout), lambda: reply.is_abandoned))

    def ask(self, reply: Reply[Any], request: Request) -> None:
        def steps() -> Steps[None]:
            doing = f"ask {request}"
            if self._description is None:
                self._description = yield from self._fetch(doing, *DESCRIBE)
            link = yield from self._begin(doing, *request)
            body = yield from self._finish(doing, link)
            reply.set(request.decode(link.status, body, self._description))

        self._queue(reply, steps())

    # Streams. Once one has begun, it outlasts a restart of the node.

    def keep(self, copy: Copy) -> None:
        self._jobs.append(_Job(copy, self._follow_values(copy), lambda: copy.is_over))

    def _follow_values(self, copy: Copy) -> Steps[None]:
        """Nothing in a stream says whether it has a certain write yet. But the first round of a new
        stream has all earlier ones. So this asks again, from its cursor, when a caller waits."""
        cursor = None

        def is_awaited() -> bool:
            return copy.awaited > copy.shown >= moment

        with contextlib.closing(_Stream("read a view", self._directory)) as stream:
            while True:
                moment = self.moment
                copy.begin(False)
                try:
                    target = _target("/v1/view", prefix=copy.prefix, after=cursor)
                    stream.link = yield from self._accept(stream.doing, "GET", target)
                    while not is_awaited():
                        for line in (yield from stream.lines(is_awaited)):
                            if "current" in line:
                                copy.commit(moment)
                                cursor, stream.breaks = line["current"].encode(), 0
                            elif "reset" in line:
                                copy.begin(True)
                            elif "key" in line:
                                copy.note(line["key"], _value_of(line))
                    stream.close()
                except (Stopped, Indexing, Limit) as error:
                    if cursor is None and stream.link is None and not isinstance(error, Indexing):
                        raise
                    if stream.link is None:
                        stream.breaks = 0
                    stream.close()
                    copy.is_live = False
                    if cursor is not None:
                        copy.shown = moment  # No caller waits for a node that is away.
                    yield Wait(until=time.monotonic() + RETRY_S, condition=is_awaited)

    def read(self, feed: Feed[Batch], after: bytes | None, accept_loss: bool) -> None:
        job = _Job(feed, self._follow_events(feed, after, accept_loss), lambda: feed.is_over)
        self._jobs.append(job)

    def _follow_events(self, feed: Feed[Batch], cursor: bytes | None,
                       accept_loss: bool) -> Steps[None]:
        with contextlib.closing(_Stream("read events", self._directory)) as stream:
            if cursor == b"now":
                self._placing += 1
                try:
                    cursor = (yield from self._fetch_token(stream.doing)).encode()
                finally:
                    self._placing -= 1
            target, has_begun = _target("/v1/watch", strict=int(not accept_loss)), False
            while True:
                try:
                    stream.link = yield from self._accept(stream.doing, "GET", target, cursor or b"")
                    has_begun = True
                    while True:
                        if not feed.is_wanted:
                            yield Wait(condition=lambda: feed.is_wanted)
                        if (batch := self._batch_of((yield from stream.lines(never)))) is not None:
                            cursor, stream.breaks = batch.cursor.encode(), 0
                            feed.put(batch)
                except Stopped:
                    if not has_begun:
                        raise
                    if stream.link is None:
                        stream.breaks = 0
                    stream.close()
                    yield Wait(until=time.monotonic() + RETRY_S)

    @staticmethod
    def _batch_of(lines: list[dict[str, Any]]) -> Batch | None:
        """A line "error" has no cursor. It ends the stream, and the next request judges the loss."""
        cursors = [cursor for line in lines if (cursor := line.get("cursor", line.get("passed")))]
        events = [Event(line["id"], line["dot"], line.get("key"), _data_of(line),
                        Clock._of(line["clock"])) for line in lines if "dot" in line]
        return Batch(events, cursors[-1]) if cursors else None
