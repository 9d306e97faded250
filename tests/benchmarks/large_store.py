"""What a node reads and writes for the upkeep of a large store. On a memory card, those bytes are
time and wear. They are counted at the system calls, so the page cache does not hide them."""

import json
import re
from pathlib import Path

from cluster import Gossip, run, until
from everyday import prune
from place import CannotRun, Failure

PUTS_OF_KEY = 5
STRACE = ("strace", "-D", "-f", "--seccomp-bpf", "-y", "-s", "0", "-e", "trace=pwrite64,fsync,fdatasync")


def moved(nodes: Gossip, counter: str) -> int:
    path = Path(f"/proc/{nodes.processes[0].pid}/io")
    if not path.exists():
        raise CannotRun("this system does not count the bytes of a process")
    return int(re.findall(counter + r": (\d+)", path.read_text(encoding="ascii"))[0])


def pruning_gb(nodes: Gossip, keys: int) -> float:
    nodes.start()
    for _ in range(PUTS_OF_KEY):
        nodes.load_at(0, "fill", 1, 0, keys, 0)
    nodes.settle()
    before = moved(nodes, "wchar")
    prune(nodes)
    return (moved(nodes, "wchar") - before) / 1e9


def restart(nodes: Gossip) -> None:
    """So that the node remembers nothing of the work before."""
    run(*nodes.verb(0, "stop"))
    nodes.processes.pop().wait()
    nodes.start()


def reading_times(nodes: Gossip, keys: int) -> list[float]:
    """What `keys` reads, and what the count of `status` does, in sizes of the store."""
    def count() -> None:
        until("the count", lambda: f'"keys": {keys},' in json.dumps(json.loads(run(*nodes.verb(0, "status", "--json")))))

    figures = []
    for work in (lambda: run(*nodes.verb(0, "keys"))), count:
        restart(nodes)
        before = moved(nodes, "rchar")
        work()
        figures.append((moved(nodes, "rchar") - before) / (nodes.directory / "n0/store.db").stat().st_size)
    return figures


def backup_sync_mb(nodes: Gossip) -> float:
    """The most that the node writes to a backup between two syncs."""
    trace = nodes.directory / "trace"
    try:
        run(*STRACE, "-o", trace, "true")
    except Failure as failure:
        raise CannotRun(f"strace cannot trace here: {failure}") from failure
    nodes.wrapper = (*STRACE, "-o", str(trace))
    restart(nodes)
    run(*nodes.verb(0, "backup", nodes.directory / "copy.db"))
    unsynced = most = 0
    for call, size in re.findall(r"(\w+)\(\d+<[^>]*copy\.db[^>]*>(?:, \"\"\.*, (\d+))?", trace.read_text(encoding="utf-8")):
        unsynced = unsynced + int(size) if call == "pwrite64" else 0
        most = max(most, unsynced)
    return most / 1e6
