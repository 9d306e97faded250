"""The driver of a whole node in this process: gossip/server.h."""

import _socket
import contextlib
import ctypes
import json
import logging
import math
import os
import select
import time
from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from . import _library as c
from . import _system
from ._driver import DESCRIBE, Request
from ._engine import Engine
from ._errors import BY_CODE, Error, Invalid, Locked, Stopped, advise, check
from ._handover import Reply
from ._options import Path
from ._worker import PATIENCE_S, Threaded, poll_timeout_ms

LEVELS = {"info": logging.INFO, "warn": logging.WARNING, "error": logging.ERROR}


def _start_error(code: int, text: str) -> Error:
    kind = BY_CODE.get(code, Error)
    if kind is Locked:
        text += ". Several processes can share a node by connect()"
    return kind(text)


def _words_of(options: Mapping[str, object]) -> list[bytes]:
    words = []
    for name, given in options.items():
        option = "--" + name.replace("_", "-")
        for value in given if isinstance(given, (list, tuple)) else [given]:
            if isinstance(value, timedelta):
                value = f"{math.ceil(value / timedelta(milliseconds=1))}ms"
            if value is False and (options.get("config") or name == "restorable"):  # It wins over the file and the default.
                words.append(encode_path(option + "=no"))
            elif value is not None and value is not False:
                words.append(encode_path(f"{option}={'yes' if value is True else value}"))
    return words


def encode_path(path: Path | bytes) -> bytes:
    encoded = os.fsencode(path)
    if not encoded:
        raise Invalid('the path is empty; write "." for the current folder')
    if b"\0" in encoded:
        raise Invalid(f"{path!r:.80} has a NUL; leave that out")
    return encoded


def _pass_log_on(source: _socket.socket) -> None:
    """In a thread of its own, so that no handler holds the node up."""
    with contextlib.closing(source), open(source.fileno(), "rb", closefd=False) as lines:
        for line in lines:
            if not line.endswith(b"\n"):
                break
            fields = json.loads(line)
            rest = "".join(f" {name}={json.dumps(value, ensure_ascii=False)}"
                           for name, value in fields.items() if name not in ("time", "level", "event"))
            _system.logger.log(LEVELS[fields["level"]], "%s%s", fields["event"], rest,
                               extra={"gossip": fields})


class Server(Engine, Threaded):
    def __init__(self, directory: Path, name: str | None, founds: bool, invitation: str | None,
                 options: Mapping[str, object]) -> None:
        super().__init__(time.monotonic)
        _system.refuse_uwsgi()
        self.directory = os.path.abspath(encode_path(directory))
        self._words = [b"--dir", self.directory, *_words_of(options)]
        self._logs = all(options.get(name) is None for name in ("log_fd", "log_format", "config"))
        if options.get("log_fd") == "logging":
            self._words.remove(b"--log-fd=logging")
            self._logs = True
        self._log: tuple[_socket.socket, Any] | None = None  # Its socket, and the thread that reads it.
        self._new_node = None
        if name is not None:
            self._new_node = c.gossip_new_node(
                ctypes.sizeof(c.gossip_new_node), c.encode(name, "name"), founds, None,
                None if invitation is None else c.encode(invitation, "invitation"))
        elif founds or invitation is not None:
            raise Invalid("a new node needs a name; add one, such as name='n1'")
        self._server = ctypes.c_void_p()
        self._description: Any = None

    def open(self, reply: Reply[None]) -> None:
        self.library = c.server()
        why = ctypes.create_string_buffer(c.EXPLANATION_SIZE)
        if self._logs:
            sink, source = _socket.socketpair()
            source.setblocking(True)
            sink.setblocking(False)
            self._log = sink, _system.spawn(_pass_log_on, source)
            self._words += [b"--log-format=json", b"--log-fd=%d" % sink.fileno()]
        words = (ctypes.c_char_p * (len(self._words) + 1))(*self._words)
        result = 0
        if self._new_node is not None:
            if (result := self.library.server_check(words, why, len(why))) < 0:
                raise _start_error(result, os.fsdecode(why.value))
            result = self.library.directory_create(self.directory, self._new_node, why, len(why))
        if result >= 0:
            result = self.library.server_open(words, why, len(why), self._server)
        if result < 0:
            raise _start_error(result, os.fsdecode(why.value))
        if why.value:
            _system.join(_system.spawn(_system.logger.warning, "%s", os.fsdecode(why.value)), PATIENCE_S)
        self.node = self.library.server_node(self._server)
        self._descriptor = check(self.library.server_poll_fd(self._server), "start the node")
        reply.set(None)

    def sleep(self, bell: int, at_most_s: float) -> bool:
        timeout_ms = poll_timeout_ms(min(at_most_s, self.deadline - self.now()))
        own_ms = self.library.server_timeout_ms(self._server)
        if self.is_behind or timeout_ms == 0 or own_ms == 0:
            return False
        poll = _system.poll()
        poll.register(bell, select.POLLIN)
        poll.register(self._descriptor, select.POLLIN)
        return bell in dict(poll.poll(timeout_ms if own_ms < 0 else min(timeout_ms, own_ms)))

    def turn(self) -> None:
        goes_on = check(self.library.server_run(self._server, 0), "run the node")
        self.settle()
        if not goes_on:
            raise advise(Stopped, "go on after `gossip stop`")

    def close(self) -> None:
        if self._server:
            self.close_handles()
            self.library.server_close(self._server)
        if self._log is not None:
            self._log[0].shutdown(_socket.SHUT_WR)
            self._log[0].close()
            _system.join(self._log[1], PATIENCE_S)

    def disown(self, is_paused: bool) -> bool:
        if self._server and is_paused:
            self.library.server_disown(self._server)
        if self._log is not None and is_paused:
            self._log[0].close()
        return False

    def ask(self, reply: Reply[Any], request: Request) -> None:
        if self._description is None:
            self._description = json.loads(self._ask(DESCRIBE)[1])
        reply.set(request.decode(*self._ask(request), self._description))

    def _ask(self, request: Request) -> tuple[int, bytes]:
        answer = ctypes.c_char_p()
        status = self.library.server_ask(self._server, str(request).encode(), True, answer)
        if status == Invalid.code:
            raise Invalid(f"cannot ask {request}: it streams, waits or writes; ask it through "
                          "connect(), which also works in this process")
        return check(status, f"ask {request}"), answer.value or b""
