"""As much HTTP as a node speaks, over its socket or port. Nothing blocks: a step yields its wait."""

import _socket
import errno
import math
import os
import select
import socket
import time
from collections.abc import Callable, Generator
from typing import NamedTuple, TypeVar

from ._place import Place

T = TypeVar("T")

READ_SIZE = 1 << 18
BACKLOG_WAIT_S = 0.01
CONNECT_S = 5.0
KEEPALIVE_S = 10  # A reader has no time limit, so TCP must notice that the node's machine has gone.


def never() -> bool:
    return False


class Wait(NamedTuple):
    """Until the descriptor is ready, the time has come, or the condition holds."""

    descriptor: int = -1
    events: int = select.POLLIN
    until: float = math.inf
    condition: Callable[[], bool] = never


Steps = Generator[Wait, None, T]


class Link:
    """One connection. Its calls raise OSError if it breaks."""

    def __init__(self) -> None:
        # Not socket.socket, which gevent replaces by one that waits.
        self._socket = _socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self._head = ""
        self.made = time.monotonic()
        self._buffer = bytearray()
        self._left: int | None = 0  # Bytes of the body that are still to come; None: chunks.
        self.status = 0
        self.headers: dict[str, str] = {}

    def close(self) -> None:
        self._socket.close()

    def connect(self, place: Place) -> Steps[None]:
        self._head = place.headers()
        yield from self._connect_to_port(place) if place.host else self._connect_to_socket(place.directory)

    def _connect_to_port(self, place: Place) -> Steps[None]:
        """Only the look-up of a name blocks. A name that is not known counts as an absent node."""
        try:
            found = _socket.getaddrinfo(place.host, place.port, 0, socket.SOCK_STREAM)
        except socket.gaierror as error:
            raise ConnectionError(error.strerror) from None
        for family, _, _, _, address in found:
            self._socket.close()
            try:
                self._socket = _socket.socket(family, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
            except OSError as error:
                if error.errno != errno.EAFNOSUPPORT:
                    raise
                number = errno.EAFNOSUPPORT
                continue
            self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in ((socket.TCP_NODELAY, 1), (socket.TCP_KEEPIDLE, KEEPALIVE_S),
                                  (socket.TCP_KEEPINTVL, KEEPALIVE_S)):
                self._socket.setsockopt(socket.IPPROTO_TCP, option, value)
            end = time.monotonic() + CONNECT_S
            while (number := self._socket.connect_ex(address)) in (errno.EINPROGRESS, errno.EALREADY):
                if time.monotonic() >= end:
                    number = errno.ETIMEDOUT
                    break
                yield Wait(self._socket.fileno(), select.POLLOUT, until=end)
            if number in (0, errno.EISCONN):
                return
        raise ConnectionError(os.strerror(number))

    def _connect_to_socket(self, directory: bytes) -> Steps[None]:
        while True:
            # The address of a socket has room for a short path only.
            place = os.open(directory, os.O_PATH | os.O_DIRECTORY)
            path = directory if len(directory) < 90 else b"/proc/self/fd/%d" % place
            try:
                return self._socket.connect(path + b"/api.sock")
            except BlockingIOError:
                pass
            finally:
                os.close(place)
            yield Wait(until=time.monotonic() + BACKLOG_WAIT_S)

    def is_usable(self) -> bool:
        """Whether the last answer was read, and the node has not hung up."""
        if self._left != 0 or self.headers.get("connection", "").lower() == "close":
            return False
        try:
            self._socket.recv(1, socket.MSG_PEEK)
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def request(self, method: str, target: str, body: bytes = b"") -> Steps[None]:
        """Sends a request, and reads the head of its answer."""
        head = f"{method} {target} HTTP/1.1\r\n{self._head}Content-Length: {len(body)}\r\n\r\n"
        rest = memoryview(head.encode() + body)
        while rest:
            try:
                rest = rest[self._socket.send(rest, socket.MSG_NOSIGNAL):]
            except BlockingIOError:
                yield Wait(self._socket.fileno(), select.POLLOUT)
            except ConnectionError:
                break  # The node refuses a large body unread, and its answer says so.
        while (end := self._buffer.find(b"\r\n\r\n")) < 0:
            yield from self._receive(never)
        first, *lines = self._take(end + 4).decode("latin-1").rstrip().split("\r\n")
        self.status = int(first.split()[1])
        self.headers = {name.lower(): value.strip()
                        for name, _, value in (line.partition(":") for line in lines)}
        length = "0" if method == "HEAD" else self.headers.get("content-length")
        self._left = None if length is None else int(length)

    def read(self, condition: Callable[[], bool] = never) -> Steps[bytes | None]:
        """The next piece of the body. Empty: condition holds. None: the body has ended."""
        while not (piece := self._decode()):
            if self._left == 0:
                return None
            if condition():
                break
            yield from self._receive(condition)
        return piece

    def read_all(self) -> Steps[bytes]:
        pieces = []
        while piece := (yield from self.read()):
            pieces.append(piece)
        return b"".join(pieces)

    def _receive(self, condition: Callable[[], bool]) -> Steps[None]:
        yield Wait(self._socket.fileno(), condition=condition)
        try:
            data = self._socket.recv(READ_SIZE)
        except BlockingIOError:
            return
        if not data:
            raise ConnectionResetError("the node has closed the connection")
        self._buffer += data

    def _take(self, size: int) -> bytes:
        taken = bytes(self._buffer[:size])
        del self._buffer[:size]
        return taken

    def _decode(self) -> bytes:
        if self._left is not None:
            piece = self._take(self._left)
            self._left -= len(piece)
            return piece
        pieces = []
        while self._left is None and (end := self._buffer.find(b"\r\n")) >= 0:
            size = int(self._buffer[:end], 16)
            if len(self._buffer) < end + size + 4:
                break
            pieces.append(self._take(end + size + 4)[end + 2:-2])
            self._left = None if size else 0
        return b"".join(pieces)
