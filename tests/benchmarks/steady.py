"""The steady state: three servers overwrite a fixed set of keys on a bounded disk, for minutes."""

import os
import re
from pathlib import Path

import cluster

KEYS = 10000


class Keeping(cluster.Gossip):
    node_options = ("--keep", str(KEYS))


class Limited(cluster.Gossip):
    node_options = ("--store-max", "64MiB")


class Compacting(cluster.Etcd):
    server_options = ("--auto-compaction-retention", "10s")


def spent(nodes: cluster.Cluster) -> list[tuple[float, int]]:
    """For each server, its processor time in seconds and the bytes that it has written."""
    def of_process(folder: Path) -> tuple[float, int]:
        ticks = (folder / "stat").read_text(encoding="utf-8").rsplit(")", 1)[1].split()[11:15]  # Also of its children.
        written = re.findall(r"\nwrite_bytes: (\d+)", (folder / "io").read_text(encoding="ascii"))[0]
        return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"), int(written)

    return [of_process(Path(f"/proc/{process.pid}")) for process in nodes.processes]


def measure(nodes: cluster.Cluster, warm_seconds: int) -> list[float | None]:
    """Puts a second, µs of all servers and the most kB of one for each put, and the longest wait in ms.

    The first burst of the default budgets is over after the warm-up, and the store is full."""
    nodes.load("overwrite", cluster.MANY, 0, KEYS, 1000 * warm_seconds)
    before = spent(nodes)
    done = nodes.load("overwrite", cluster.MANY, 0, KEYS, 1000 * warm_seconds // 6)
    used = [(after[0] - first[0], after[1] - first[1]) for first, after in zip(before, spent(nodes))]
    return [done["per_second"], 1e6 * sum(seconds for seconds, _ in used) / done["count"],
            max(written for _, written in used) / 1e3 / done["count"] or None, done["max_ms"]]
