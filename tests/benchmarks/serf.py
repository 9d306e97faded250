"""Serf: agents that tell each other user events over UDP, by the library memberlist."""

import contextlib
import math
import os
import re
import selectors
import socket
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from place import LOOPBACK, PAYLOAD_SIZE, Failure, connect, free_port, running, traffic

MARK = os.urandom(16)
PATIENCE_SECONDS = 60
SETTLING_SECONDS = 5


def pack(value: object) -> bytes:
    """MessagePack, as far as Serf's agents are asked in it."""
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return b"\xce" + value.to_bytes(4, "big")
    if isinstance(value, str):
        value = value.encode()
    if isinstance(value, bytes):
        return b"\xda" + len(value).to_bytes(2, "big") + value
    assert isinstance(value, dict) and len(value) < 16
    return bytes([0x80 + len(value)]) + b"".join(pack(key) + pack(item)
                                                 for key, item in value.items())


class Agent:
    """A connection to an agent, on which it tells of all user events."""

    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.rest = b""
        self.asked = 0
        self.ask("handshake", {"Version": 1})
        self.ask("stream", {"Type": "user"})

    def ask(self, command: str, question: dict[str, object] | None = None) -> None:
        """Asks for something. Answers tell of no more than errors, and come with the events."""
        self.asked += 1
        self.connection.sendall(pack({"Command": command, "Seq": self.asked}) +
                                (pack(question) if question is not None else b""))

    def publish(self, number: int) -> None:
        """Sends an event that bears a number."""
        payload = MARK + number.to_bytes(8, "big")
        self.ask("event", {"Name": "e", "Coalesce": False,
                           "Payload": payload + os.urandom(PAYLOAD_SIZE - len(payload))})

    def arrived(self) -> list[int]:
        """The numbers of the events that the agent tells of now."""
        data = self.rest + self.connection.recv(1 << 20)
        numbers = []
        end = 0
        for match in re.finditer(re.escape(MARK) + b"(.{8})", data, re.S):
            numbers.append(int.from_bytes(match[1], "big"))
            end = match.end()
        self.rest = data[max(end, len(data) - len(MARK) - 7):]
        return numbers


@contextlib.contextmanager
def cluster(directory: Path, count: int, profile: str = "lan") -> Iterator[list[Agent]]:
    """So many agents that know each other."""
    with contextlib.ExitStack() as stack:
        agents = []
        controls = []
        first = free_port()
        for number in range(count):
            log = directory / f"log{number}"
            bind, control = first if number == 0 else free_port(), free_port()
            command = ["serf", "agent", f"-node=n{number}", f"-bind={LOOPBACK}:{bind}",
                       f"-rpc-addr={LOOPBACK}:{control}", "-log-level=warn", f"-profile={profile}"]
            if number > 0:
                command.append(f"-retry-join={LOOPBACK}:{first}")
            process = stack.enter_context(running(command, log))
            agents.append(Agent(stack.enter_context(connect(control, process, log))))
            controls.append(control)
        for control in controls:
            wait_for_members(control, count)
        time.sleep(SETTLING_SECONDS)  # Until the joins are told, they would delay the events.
        yield agents


def wait_for_members(control: int, count: int) -> None:
    """Waits until the agent knows so many."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        members = subprocess.run(["serf", "members", f"-rpc-addr={LOOPBACK}:{control}",
                                  "-status=alive"], capture_output=True, check=False).stdout
        if len(members.splitlines()) == count:
            return
        time.sleep(0.1)
    raise Failure("Serf's agents do not all know each other after a minute")


@dataclass
class Spread:
    """What became of events."""

    latencies: list[float]  # Seconds until all had it, sorted; without those that never came so far.
    rate: float  # Events a second that came to all, from the first on to the last.
    datagrams: float  # Sent for each event, while events were published.

    def within(self, share: float, events: int) -> float:
        """Milliseconds in which that share of the events came to all; infinite if so many never did.
        """
        place = int(events * share)
        return self.latencies[place] * 1000 if place < len(self.latencies) else math.inf


def spread(directory: Path, nodes: int, rate: int, events: int, patience: float, profile: str) -> Spread:
    """Has the agents publish events in turn, rate a second, and waits for those that still come, so
    many seconds from one to the next."""
    missing = [nodes] * events
    latencies: list[float] = []
    with cluster(directory, nodes, profile) as agents, selectors.DefaultSelector() as selector:
        for agent in agents:
            selector.register(agent.connection, selectors.EVENT_READ, agent)
        before, _ = traffic()
        began = last = time.monotonic()
        sent = 0
        while len(latencies) < events and time.monotonic() - last < patience:
            while sent < events and (now := time.monotonic()) >= began + sent / rate:
                agents[sent % nodes].publish(sent)
                sent += 1
                last = now
                if sent == events:
                    datagrams = traffic()[0] - before
            due = began + sent / rate if sent < events else last + patience
            for key, _ in selector.select(max(0, due - time.monotonic())):
                numbers = key.data.arrived()
                now = time.monotonic()
                for number in numbers:
                    missing[number] -= 1
                    if missing[number] == 0:
                        latencies.append(now - began - number / rate)
                        last = now
        return Spread(sorted(latencies), len(latencies) / (last - began), datagrams / events)


def idle(directory: Path, nodes: int, seconds: int) -> float:
    """Bytes a second that an agent sends while nothing happens."""
    with cluster(directory, nodes):
        _, before = traffic()
        time.sleep(seconds)
        return (traffic()[1] - before) / seconds / nodes
