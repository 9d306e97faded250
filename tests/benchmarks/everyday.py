"""Everyday work at three nodes: many readers, a catch-up, deleting and pruning. Each function gets a
new cluster, and names its figures."""

import json
import re
import signal
import time
from collections.abc import Callable
from pathlib import Path

from bulk import view_ms
from cluster import Cluster, Etcd, Gossip, run, until
from place import Failure

WRITERS = 16

Named = dict[str, float | None]


def cost(nodes: Cluster, work: Callable[[], object]) -> tuple[float, float | None]:
    """The seconds that some work takes, and the leader's MB written, if the system counts them."""
    def written() -> int:
        path = Path(f"/proc/{nodes.processes[nodes.leader].pid}/io")
        return int(re.findall(r"\nwrite_bytes: (\d+)", path.read_text(encoding="ascii"))[0]) if path.exists() else 0

    before, began = written(), time.monotonic()
    work()
    return time.monotonic() - began, (written() - before) / 1e6 or None


def prune(nodes: Cluster) -> None:
    if isinstance(nodes, Gossip):
        command = nodes.verb(0, "prune", "--keep", 1, "--json")
        until("pruning", lambda: json.loads(run(*command))["why"] == "retained")
    elif isinstance(nodes, Etcd):
        status = json.loads(run(*nodes.control(nodes.leader, "endpoint", "status", "-w", "json")))
        for words in ["compact", "--physical", str(status[0]["Status"]["header"]["revision"])], ["defrag"]:
            run(*nodes.control(nodes.leader, "--command-timeout", "60s", *words))


def readers(nodes: Cluster, keys: int) -> Named:
    """etcd has no views, so its watchers stand for both."""
    figures: Named = {}
    puts = keys * 3 // 100
    for index, work in enumerate(["beside-views", "beside-watches", "to-views", "to-watches"]):
        figures[work] = nodes.load(work, WRITERS, index * puts, puts, 0)["per_second"]
    return figures


def verify_seconds(nodes: Gossip, node: int) -> float:
    run(*nodes.verb(node, "stop"))
    nodes.processes[node].wait()
    began = time.monotonic()
    run(*nodes.verb(node, "verify"))
    return time.monotonic() - began


def large_store(nodes: Cluster, keys: int) -> Named:
    """One node is paused while the values are loaded."""
    away = (nodes.leader + 1) % len(nodes.nodes)
    nodes.processes[away].send_signal(signal.SIGSTOP)
    try:
        nodes.load_at(nodes.leader, "fill", 1, 0, keys, 0)
    finally:
        nodes.processes[away].send_signal(signal.SIGCONT)
    figures: Named = {"wait": nodes.load_at(away, "probe", 1, 0, keys, 0)["max_ms"]}
    nodes.settle()
    figures["sorted"] = view_ms(nodes, keys, "sorted")
    nodes.load("to-views", WRITERS, 0, keys // 100, 0)
    status = Path(f"/proc/{nodes.processes[nodes.leader].pid}/status").read_text(encoding="utf-8")
    figures["memory"] = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
    if isinstance(nodes, Gossip):
        prune(nodes)
        figures["verify"] = verify_seconds(nodes, 0) / verify_seconds(nodes, away)
    return figures


def deleting(nodes: Cluster, keys: int) -> Named:
    """The command ends when two nodes have synced all deletes."""
    keys //= 5
    if isinstance(nodes, Etcd):
        nodes.load("fill", 1, 0, keys, 0)
        command = nodes.control(nodes.leader, "del", "--prefix", "k/")
        seconds, written = cost(nodes, lambda: run(*command))
        return {"delete": seconds, "delete written": written}
    assert isinstance(nodes, Gossip)
    rows = nodes.directory / "rows.csv"
    rows.write_text("".join(f"k/{number * 0x9e3779b97f4a7c15 % 2**56:014x},{number:0200}\n"
                            for number in range(keys)), encoding="ascii")
    command = nodes.verb(0, "load", "--no-header", rows)
    loading = cost(nodes, lambda: (run(*command), nodes.settle()))[0]
    command = nodes.verb(0, "delete", "--received-by", 1, "--prefix", "k/")
    seconds, written = cost(nodes, lambda: run(*command))
    spreading = cost(nodes, nodes.settle)[0]
    if run(*nodes.verb(0, "keys", "k/")):
        raise Failure("keys are left")
    return {"delete": seconds, "delete written": written, "delete to load": (seconds + spreading) / loading}


def pruning(nodes: Cluster, keys: int) -> Named:
    for _ in range(10):
        nodes.load_at(nodes.leader, "fill", 1, 0, keys // 10, 0)
    nodes.settle()
    return {"prune written": cost(nodes, lambda: prune(nodes))[1]}


WORKS = readers, large_store, deleting, pruning
