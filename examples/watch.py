#!/usr/bin/env python3
"""Publishes to a running node and shows what it delivers, with Python's standard library alone.

    watch.py DIR [TEXT...]

DIR is the node's directory. Publishes each TEXT as an event; then shows all events that the node
has, with their clocks, and goes on to show new ones until it is interrupted or, with GOSSIP_COUNT=N
in the environment, until N were shown.
"""

import http.client
import json
import os
import socket
import sys


class Node(http.client.HTTPConnection):
    """HTTP over the Unix socket in a node's directory."""

    def __init__(self, directory):
        super().__init__("localhost", timeout=None)
        self.path = os.path.join(directory, "api.sock")

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)

    def ask(self, method, path, body=None):
        """The lines of the answer as they come, each a JSON object."""
        self.request(method, path, body)
        response = self.getresponse()
        if response.status >= 300:
            sys.exit(f"watch: {method} {path}: {response.status} {response.read().decode().strip()}")
        with response:
            yield from (json.loads(line) for line in response)


def text_of(event):
    """The payload; one that is no UTF-8 comes as base64."""
    return event["data"] if "data" in event else f"(base64) {event.get('data_base64', '')}"


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    node = Node(sys.argv[1])
    count = os.environ.get("GOSSIP_COUNT")
    for text in sys.argv[2:]:
        [answer] = node.ask("POST", "/v1/events", text.encode())
        print(f"published {answer['dot']}", flush=True)
    for event in node.ask("GET", f"/v1/watch?count={count}" if count else "/v1/watch"):
        if "error" in event:
            sys.exit(f"watch: {event['hint']}")
        clock = " ".join(f"{name}:{seq}" for name, seq in event["clock"].items())
        # Escaped: what others have written does not command this terminal.
        print(f"{event['dot']} {{{clock}}} {text_of(event)!r}", flush=True)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        pass
    except OSError as error:
        sys.exit(f"watch: {sys.argv[1]}: {error}; is a node running there?")
