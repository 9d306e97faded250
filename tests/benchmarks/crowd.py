"""Many real nodes of gossip or Serf on one machine, measured in the same way."""

import random
import re
import signal
import socket
import statistics
import time
from collections.abc import Callable
from pathlib import Path

import serf
from cluster import Cluster, Gossip, run
from place import LOOPBACK, Failure, connect, traffic

PATIENCE_SECONDS = 300
EVENTS = 5


class Crowd(Cluster):
    """Its servers tell in their logs whom they meet and lose."""

    met = ""  # Patterns, with the member's number as their group.
    lost = ""
    stopped = ""

    def listen(self, node: int) -> socket.socket:
        """A connection on which the node shows new events."""
        raise NotImplementedError

    def publish(self, text: str) -> None:
        raise NotImplementedError

    def logged(self, node: int, pattern: str) -> list[int]:
        log = (self.directory / f"{node}.log").read_text(encoding="utf-8")
        return [int(number) for number in re.findall(pattern, log)]

    def wait(self, what: str, nodes: range, is_so: Callable[[int], bool]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        for node in nodes:
            while not is_so(node):
                if time.monotonic() > deadline or self.processes[node].poll() is not None:
                    raise Failure(f"n{node} does not {what}")
                time.sleep(0.05)

    def spread_ms(self, readers: list[socket.socket], text: str) -> float:
        time.sleep(1)
        began = time.monotonic()
        self.publish(text)
        for reader in readers:
            seen = b""
            while text.encode() not in seen:
                if not (data := reader.recv(65536)):
                    raise Failure("a node has closed its stream")
                seen += data
        return 1000 * (time.monotonic() - began)

    def notice_seconds(self, ended: int, how: signal.Signals, pattern: str) -> float:
        """Ends a node, and waits until all nodes before it have logged that."""
        others = self.nodes[:ended]
        before = [self.logged(node, pattern).count(ended) for node in others]
        began = time.monotonic()
        self.processes[ended].send_signal(how)
        self.wait(f"notice {how.name}", others,
                  lambda node: self.logged(node, pattern).count(ended) > before[node])
        return time.monotonic() - began

    def figures(self, idle_seconds: int) -> list[float | None]:
        """Seconds to form, milliseconds of an event, seconds of a death, idle bytes, MiB, and
        seconds of a stop."""
        began = time.monotonic()
        self.start()
        self.wait("meet all", self.nodes,
                  lambda node: {node, *self.logged(node, self.met)} == set(self.nodes))
        formed = time.monotonic() - began
        readers = [self.enter_context(self.listen(node)) for node in self.nodes]
        time.sleep(idle_seconds)
        event = statistics.median(self.spread_ms(readers, f"event-{i}") for i in range(EVENTS))
        time.sleep(2 * idle_seconds)
        before = traffic()[1]
        time.sleep(idle_seconds)
        idle = (traffic()[1] - before) / idle_seconds / len(self.nodes)
        time.sleep(4 * idle_seconds / 3 * random.random())  # At any point between two probes.
        if any(self.logged(node, self.lost) for node in self.nodes):
            raise Failure("nodes that run take each other for dead, so the machine is too busy")
        figures: list[float | None] = [
            formed, event, self.notice_seconds(self.nodes[-1], signal.SIGKILL, self.lost), idle,
            self.memory_mib(), self.notice_seconds(self.nodes[-2], signal.SIGINT, self.stopped)]
        for process in self.processes:
            process.kill()  # To stop them one after the other would take long.
        return figures


class GossipCrowd(Crowd, Gossip):
    met = r"event=peer-alive.* node=n(\d+)"
    lost = r"event=peer-silent.* node=n(\d+)"
    stopped = r"event=peer-(?:stopped|silent).* node=n(\d+)"  # Builds before 0.6.0 say no goodbye.
    node_options: tuple[str, ...] = ()

    def __init__(self, programs: Path, directory: Path, count: int) -> None:
        super().__init__(programs, directory, count)
        for node in self.nodes:
            run(*self.verb(node, "init", "--name", f"n{node}"),
                *(["--cluster", directory / "n0/cluster.key"] if node > 0 else []))

    def listen_at(self, node: int) -> int:
        """The port of a node other than the first."""
        return 0

    def start(self) -> None:
        first = f"{LOOPBACK}:{self.ports[0]}"
        self.spawn(*self.verb(0, "node", "--listen", first, *self.node_options))
        run(*self.verb(0, "wait", "up"))
        for node in self.nodes[1:]:
            self.spawn(*self.verb(node, "node", "--listen", f"{LOOPBACK}:{self.listen_at(node)}", "--join", first,
                                  *self.node_options))

    def request(self, node: int, line: str, body: str = "") -> socket.socket:
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(PATIENCE_SECONDS)
        connection.connect(str(self.directory / self.address(node)))
        connection.sendall(
            f"{line} HTTP/1.1\r\nHost: node\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        return connection

    def listen(self, node: int) -> socket.socket:
        return self.request(node, "GET /v1/watch")

    def publish(self, text: str) -> None:
        self.enter_context(self.request(0, "POST /v1/events", text))


class ProbingCrowd(GossipCrowd):
    node_options = ("--probe-period", "2s")


class SerfCrowd(Crowd):
    met = r"EventMemberJoin: n(\d+)"
    lost = r"EventMemberFailed: n(\d+)"
    stopped = r"EventMemberLeave: n(\d+)"
    profile = "lan"
    writer: serf.Agent

    def start(self) -> None:
        # The network is our own. These ports lie below those that connections take.
        self.ports = [20000 + node for node in self.nodes]
        for node in self.nodes:
            self.spawn("serf", "agent", f"-node=n{node}", f"-bind={LOOPBACK}:{21000 + node}",
                       f"-rpc-addr={LOOPBACK}:{self.ports[node]}", f"-profile={self.profile}",
                       *([f"-retry-join={LOOPBACK}:21000"] if node > 0 else []))
            if node == 0:
                self.writer = self.agent(0)

    def agent(self, node: int) -> serf.Agent:
        return serf.Agent(self.enter_context(
            connect(self.ports[node], self.processes[node], self.directory / f"{node}.log")))

    def listen(self, node: int) -> socket.socket:
        connection = self.agent(node).connection
        connection.settimeout(PATIENCE_SECONDS)
        return connection

    def publish(self, text: str) -> None:
        self.writer.ask("event", {"Name": "e", "Coalesce": False, "Payload": text})
