"""Many clients of the local API in one thread, each with one request in flight."""

import os
import re
import selectors
import socket
import time

LENGTH = re.compile(rb"content-length: *(\d+)", re.I)


def request(method, target, body=b""):
    return f"{method} {target} HTTP/1.1\r\nHost: node\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body


class Clients:
    """The clients of a node that ends connect again at the next run()."""

    def __init__(self, directories, count):
        self.selector = selectors.DefaultSelector()
        self.idle = [directories[i % len(directories)] for i in range(count)]
        self.statuses = {}
        self.seconds = []  # Of each answer.

    def drop(self, link):
        self.idle.append(self.selector.unregister(link).data["directory"])
        link.close()

    def ask(self, link, state, requests):
        data = next(requests, None)
        state.update(answer=b"", since=time.monotonic())
        try:
            if data is not None:
                link.sendall(data)
                return
        except OSError:
            pass
        self.drop(link)

    def connect(self, requests):
        directories, self.idle = self.idle, []
        for directory in directories:
            link, state = socket.socket(socket.AF_UNIX), {"directory": directory}
            self.selector.register(link, selectors.EVENT_READ, state)
            if link.connect_ex(os.path.join(directory, "api.sock")) == 0:
                self.ask(link, state, requests)
            else:
                self.drop(link)

    def read(self, link, state, requests):
        try:
            data = link.recv(65536)
        except OSError:
            data = b""
        state["answer"] += data
        head, end, body = state["answer"].partition(b"\r\n\r\n")
        if not data:
            self.drop(link)
        elif end and len(body) >= int(LENGTH.search(head)[1]):
            self.statuses[int(head[9:12])] = self.statuses.get(int(head[9:12]), 0) + 1
            self.seconds.append(time.monotonic() - state["since"])
            self.ask(link, state, requests)

    def run(self, requests, seconds=float("inf")):
        """Sends requests from an iterator, until they are all answered or the time is over."""
        end = time.monotonic() + seconds
        self.connect(requests)
        while self.selector.get_map() and time.monotonic() < end:
            for key, _ in self.selector.select(0.1):
                self.read(key.fileobj, key.data, requests)

    def close(self):
        for key in list(self.selector.get_map().values()):
            self.drop(key.fileobj)
        self.selector.close()
