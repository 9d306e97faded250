#!/usr/bin/env python3
"""A catch-up and TCP on one shaped link, with real processes: first each alone, then both at once.

A router between the sender and the receiver limits each direction with `tc tbf`. The link has no
delay but its queue. The three are network namespaces that end with this script. TCP uses CUBIC.
The exit status is 77 if the link cannot be made here. No figure is judged.
"""

import argparse
import base64
import contextlib
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import run
from place import (CLONE_NEWNET, LIBC, PATIENCE_SECONDS, CannotRun, Failure, clean_up_at_signals,
                   end_with_parent, running)

QUEUES_MS = 20, 500
SKIPPED = 77
SENDER, RECEIVER = "192.0.2.2", "198.51.100.2"
EVENT_SIZE = 60000
WARM_UP_SECONDS = 1  # For TCP before the catch-up begins, and for the catch-up before we count.
SLOWEST = 10  # Alone, a catch-up may take so many times the time that the link needs.
BESIDE = 3  # Beside TCP, we watch it for at most so many times that time.
TIMED_OUT = 4  # The exit status of `gossip wait`.


class Network:
    """A network namespace. It lasts as long as this process."""

    def __init__(self) -> None:
        with self.leaving_again():
            if LIBC.unshare(CLONE_NEWNET) != 0:
                raise CannotRun("this user may make no network namespace")
            self.file = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.path = f"/proc/{os.getpid()}/fd/{self.file}"

    @staticmethod
    def enter(file: int) -> None:
        if LIBC.setns(file, CLONE_NEWNET) != 0:
            raise CannotRun("this user may enter no network namespace")

    @contextlib.contextmanager
    def leaving_again(self) -> Iterator[None]:
        with open("/proc/thread-self/ns/net", "rb") as before:
            try:
                yield
            finally:
                self.enter(before.fileno())

    @contextlib.contextmanager
    def inside(self) -> Iterator[None]:
        """Sockets and processes that are made meanwhile stay in this namespace."""
        with self.leaving_again():
            self.enter(self.file)
            yield

    def set_up(self, *commands: str) -> None:
        with self.inside():
            for command in commands:
                try:
                    run(*command.split())
                except Failure as failure:
                    raise CannotRun(f"`{command}` fails: {failure}") from failure


class Link:
    """Two hosts and their router. The queue is at the router, where no sender can see it."""

    def __init__(self, mbit: float, queue_ms: int) -> None:
        self.bytes_per_second = mbit * 1e6 / 8
        self.sender, self.receiver, self.router = Network(), Network(), Network()
        for name, host, address in ("up", self.sender, SENDER), ("down", self.receiver, RECEIVER):
            gateway = address.rpartition(".")[0] + ".1"
            self.router.set_up(
                f"ip link add name to-{name} type veth peer name eth netns {host.path}",
                f"ip address add {gateway}/24 dev to-{name}", f"ip link set to-{name} up",
                f"tc qdisc add dev to-{name} root tbf rate {mbit}mbit burst 4000 latency {queue_ms}ms")
            host.set_up("ip link set lo up", f"ip address add {address}/24 dev eth",
                        "ip link set eth up", f"ip route add default via {gateway}")
        try:
            with self.router.inside():
                Path("/proc/sys/net/ipv4/ip_forward").write_text("1", encoding="ascii")
        except OSError as failure:
            raise CannotRun(f"the router may not forward: {failure}") from failure


class Transfer(contextlib.ExitStack):
    """One TCP flow over the link. It sends until the end, and the receiver counts."""

    def __init__(self, link: Link) -> None:
        super().__init__()
        self.received = 0
        self.is_over = False
        with link.receiver.inside(), socket.create_server((RECEIVER, 0)) as server:
            with link.sender.inside():
                sender = socket.socket()
            try:
                sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")
            except OSError as failure:
                raise CannotRun(f"the kernel offers no CUBIC: {failure}") from failure
            sender.settimeout(PATIENCE_SECONDS)
            sender.connect(server.getsockname())
            self.sockets = self.enter_context(sender), self.enter_context(server.accept()[0])
        threads = self.enter_context(ThreadPoolExecutor(2))
        self.ends = threads.submit(self.send), threads.submit(self.receive)
        self.callback(self.hang_up)

    def send(self) -> None:
        while not self.is_over:
            self.sockets[0].send(bytes(65536))

    def receive(self) -> None:
        while not self.is_over and (block := self.sockets[1].recv(65536)):
            self.received += len(block)

    def hang_up(self) -> None:
        self.is_over = True
        for end in self.sockets:
            with contextlib.suppress(OSError):  # The other end was first.
                end.shutdown(socket.SHUT_RDWR)

    def count(self) -> int:
        """The bytes that have arrived."""
        for end in self.ends:
            if end.done():
                raise Failure(f"the TCP flow has ended: {end.exception()}")
        return self.received


class Pair(contextlib.ExitStack):
    """A running node with events, and a new one behind the link that has yet to start."""

    def __init__(self, gossip: Path, place: Path, link: Link, size: int) -> None:
        super().__init__()
        self.gossip, self.link, self.size = gossip, link, size
        self.directory = Path(tempfile.mkdtemp(dir=place))

    def verb(self, node: str, *words: object) -> list[str]:
        return [str(word) for word in (self.gossip, *words, "--dir", self.directory / node)]

    def start(self, node: str, network: Network, *options: str) -> None:
        with network.inside():
            self.enter_context(running(self.verb(node, "node", *options), self.directory / f"{node}.log"))
        run(*self.verb(node, "wait", "up"))

    def fill(self) -> None:
        run(*self.verb("a", "init", "--name", "a"))
        run(*self.verb("b", "init", "--name", "b", "--cluster", self.directory / "a/cluster.key"))
        self.start("a", self.link.sender, "--listen", f"{SENDER}:7001")
        lines = b"".join(base64.b64encode(os.urandom(EVENT_SIZE * 3 // 4)) + b"\n"
                         for _ in range(self.size // EVENT_SIZE))
        done = subprocess.run(self.verb("a", "publish", "--lines"), input=lines, check=False,
                              capture_output=True, preexec_fn=end_with_parent)
        if done.returncode != 0:
            raise Failure(done.stderr.decode(errors="replace").strip())
        self.token = run(*self.verb("a", "clock", "--token"))

    def join(self) -> None:
        self.start("b", self.link.receiver, "--listen", f"{RECEIVER}:7001", "--join", f"{SENDER}:7001")

    def wait(self, times: int) -> bool:
        """Whether the new node has all events within so many times the time that the link needs."""
        timeout = f"{times * self.size / self.link.bytes_per_second:.0f}s"
        done = subprocess.run(self.verb("b", "wait", "clock", self.token, "--timeout", timeout),
                              capture_output=True, text=True, check=False, preexec_fn=end_with_parent)
        if done.returncode not in (0, TIMED_OUT):
            raise Failure(done.stderr.strip())
        return done.returncode == 0


def tcp_alone(link: Link, size: int) -> float:
    """The seconds from connecting until so many bytes have arrived."""
    began = time.monotonic()
    with Transfer(link) as transfer:
        while transfer.count() < size:
            time.sleep(0.005)
        return time.monotonic() - began


def catch_up_alone(pair: Pair) -> float:
    """The seconds from the start of the new node until it has saved all events."""
    began = time.monotonic()
    pair.join()
    if not pair.wait(SLOWEST):
        raise Failure(f"a catch-up takes over {SLOWEST} times as long as the link needs")
    return time.monotonic() - began


def tcp_beside(pair: Pair) -> float:
    """The bytes a second of a TCP flow that was there first, while the catch-up runs."""
    with Transfer(pair.link) as transfer:
        time.sleep(WARM_UP_SECONDS)
        pair.join()
        time.sleep(WARM_UP_SECONDS)
        began, before = time.monotonic(), transfer.count()
        pair.wait(BESIDE)
        return (transfer.count() - before) / (time.monotonic() - began)


def measure(gossip: Path, place: Path, mbit: float, queue_ms: int, seconds: float) -> dict[str, float]:
    """Each run gets a new link, so that nothing of the last one is in its queue."""
    size = max(1, round(seconds * mbit * 1e6 / 8 / EVENT_SIZE)) * EVENT_SIZE
    figures = {"queue_ms": queue_ms, "bytes": size, "tcp_s": tcp_alone(Link(mbit, queue_ms), size)}
    for name, work in ("catch_up_s", catch_up_alone), ("tcp_beside", tcp_beside):
        with Pair(gossip, place, Link(mbit, queue_ms), size) as pair:
            pair.fill()
            figures[name] = work(pair)
    figures["tcp_keeps"] = figures.pop("tcp_beside") / (size / figures["tcp_s"])
    return figures


def become_root() -> None:
    """ip and tc need root's rights over the namespaces. A user namespace gives them."""
    for program, package in ("ip", "iproute2"), ("tc", "iproute2"), ("unshare", "util-linux"):
        if shutil.which(program) is None:
            raise CannotRun(f"{program} is not installed: apt-get install {package}")
    if os.geteuid() != 0:
        unshare = ["unshare", "--map-root-user", "--net"]
        if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
            raise CannotRun("this user may make no network namespace")
        os.execvp(unshare[0], [*unshare, sys.executable, "-B", *sys.argv])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gossip", type=Path, metavar="GOSSIP", help="the path of the command")
    parser.add_argument("--mbit", type=float, default=10, help="the rate of each direction (10)")
    parser.add_argument("--queue", type=int, action="append", metavar="MS",
                        help="the length of the queue; may be repeated (20 and 500)")
    parser.add_argument("--seconds", type=float, default=8,
                        help="the data is as much as the link carries in this time (8)")
    parser.add_argument("--json", action="store_true", help="print a line of JSON for each queue")
    options = parser.parse_args()
    if min(options.mbit, *(options.queue or QUEUES_MS)) <= 0 or options.seconds < 2 * WARM_UP_SECONDS:
        parser.error(f"rate and queue must be above 0, and --seconds at least {2 * WARM_UP_SECONDS}")
    gossip = options.gossip.resolve(strict=True)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    become_root()
    with tempfile.TemporaryDirectory(prefix="gossip-shaped-") as place:
        clean_up_at_signals(Path(place))
        for queue_ms in options.queue or QUEUES_MS:
            row = measure(gossip, Path(place), options.mbit, queue_ms, options.seconds)
            print(json.dumps(row) if options.json else
                  f"{options.mbit:g} Mbit/s, queue of {queue_ms} ms, {row['bytes'] / 1e6:.1f} MB: "
                  f"TCP {row['tcp_s']:.1f} s, catch-up {row['catch_up_s']:.1f} s "
                  f"({row['catch_up_s'] / row['tcp_s']:.2f} times); "
                  f"beside a catch-up, TCP keeps {row['tcp_keeps']:.0%} of its rate", flush=True)


if __name__ == "__main__":
    try:
        main()
    except CannotRun as reason:
        print(reason, file=sys.stderr)
        sys.exit(SKIPPED)
    except (Failure, OSError) as failed:
        sys.exit(f"shaped.py: {failed}")
