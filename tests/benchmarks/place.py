"""Where benchmarks run: a loopback interface of their own, and processes that end with them."""

import contextlib
import ctypes
import fcntl
import os
import shutil
import signal
import socket
import struct
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

LOOPBACK = "127.0.0.1"
PATIENCE_SECONDS = 30
PAYLOAD_SIZE = 200  # Of an event, as in tests/benchmarks/node.h.

CLONE_NEWUSER = 0x10000000
CLONE_NEWNET = 0x40000000
SIOCGIFFLAGS = 0x8913
SIOCSIFFLAGS = 0x8914
IFF_UP = 1
PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36

LIBC = ctypes.CDLL(None, use_errno=True)
given_ports: set[int] = set()


class CannotRun(Exception):
    """Why something cannot be measured here."""


class Failure(Exception):
    """What went wrong in a measurement."""


def enter_own_network() -> bool:
    """Gives this process, and those it starts, a network with nothing but loopback. Whether it could."""
    user, group = os.getuid(), os.getgid()
    if LIBC.unshare(CLONE_NEWNET) != 0:
        if LIBC.unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0:
            return False
        Path("/proc/self/setgroups").write_text("deny", encoding="ascii")
        Path("/proc/self/uid_map").write_text(f"{user} {user} 1", encoding="ascii")
        Path("/proc/self/gid_map").write_text(f"{group} {group} 1", encoding="ascii")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        request = fcntl.ioctl(any_socket, SIOCGIFFLAGS, struct.pack("16sH14x", b"lo", 0))
        flags = struct.unpack("16sH14x", request)[1] | IFF_UP
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH14x", b"lo", flags))
    return True


def traffic() -> tuple[int, int]:
    """Datagrams of UDP sent in this network, and bytes of all packets, with their headers of IP."""
    snmp = Path("/proc/net/snmp").read_text(encoding="ascii").splitlines()
    names, values = (line.split() for line in snmp if line.startswith("Udp:"))
    datagrams = int(values[names.index("OutDatagrams")])
    for line in Path("/proc/net/dev").read_text(encoding="ascii").splitlines():
        name, _, counts = line.partition(":")
        if name.strip() == "lo":
            return datagrams, int(counts.split()[8])
    raise Failure("there is no loopback interface")


def free_port() -> int:
    """A port that neither TCP nor UDP uses, and that no server was given which has yet to start."""
    while True:
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            stream.bind((LOOPBACK, 0))
            port = int(stream.getsockname()[1])
            with contextlib.suppress(OSError):
                datagrams.bind((LOOPBACK, port))
                if port not in given_ports:
                    given_ports.add(port)
                    return port


def end_with_parent() -> None:
    """For a new process: it ends when this one does, however that comes."""
    LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def children() -> Iterator[int]:
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # It has just ended.
            if int(Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                yield int(pid)


def clean_up_at_signals(directory: Path) -> None:
    """Makes Ctrl-C and its like end all descendants, remove the directory, and exit with 130.

    An exception would not do: inside Popen() it leaves a child that nobody waits for.
    """
    def end(*_: object) -> None:
        LIBC.prctl(PR_SET_CHILD_SUBREAPER, 1)
        while left := list(children()):
            for pid in left:
                with contextlib.suppress(ProcessLookupError, ChildProcessError):  # A thread was first.
                    os.kill(pid, signal.SIGKILL)
                    os.waitpid(pid, 0)
        shutil.rmtree(directory, ignore_errors=True)
        os._exit(130)

    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:  # As nohup has it.
            signal.signal(number, end)


@contextlib.contextmanager
def running(command: list[str], log: Path) -> Iterator[subprocess.Popen[bytes]]:
    """A server, ended at the end."""
    def prepare() -> None:
        end_with_parent()
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # It stops servers, but a job of a script ignores it.

    with log.open("ab") as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=output, cwd=log.parent, preexec_fn=prepare)
    try:
        yield process
    finally:
        process.terminate()
        try:
            process.wait(PATIENCE_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def connect(port: int, process: subprocess.Popen[bytes], log: Path) -> socket.socket:
    """A connection to a server that is just starting."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            connection = socket.create_connection((LOOPBACK, port), timeout=PATIENCE_SECONDS)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return connection
        except ConnectionRefusedError:
            if process.poll() is not None or time.monotonic() > deadline:
                last = log.read_text(errors="replace").splitlines()[-1:]
                raise Failure(f"{process.args!r} does not answer: {' '.join(last)}") from None
            time.sleep(0.01)
