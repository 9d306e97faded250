"""Work on many values: batches, views and pruning. And the bytes that a small value costs."""

import contextlib
import http.client
import json
import os
import re
import socket
import statistics
import subprocess
import time
from pathlib import Path

from cluster import MANY, Cluster, Gossip, run
from place import LOOPBACK, CannotRun, Failure, end_with_parent, free_port

PAUSE_SECONDS = 0.01
PERIOD_MS = 50  # In place of a second, so that two puts a period take less time.


def put(nodes: Gossip, key: str) -> float:
    """Writes 13 bytes at the first node. Returns how many seconds that took."""
    with contextlib.closing(http.client.HTTPConnection("node")) as connection:
        place = os.open(nodes.directory, os.O_PATH)
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(f"/proc/self/fd/{place}/{nodes.address(0)}")
        os.close(place)
        began = time.monotonic()
        connection.request("PUT", f"/v1/value?key={key}", b"10.0.0.7:8080")
        if (answer := connection.getresponse()).status != 200:
            raise Failure(answer.read().decode())
        return time.monotonic() - began


def batches(nodes: Gossip, keys: int, time_ms: int) -> tuple[float, float]:
    """The rates of one client's puts and gets in batches, over those of many single clients."""
    singly = nodes.load("put", MANY, 0, keys // 2, 0)["per_second"]
    batched = nodes.load("fill", 1, keys // 2, keys // 2, 0)["per_second"]
    gets = nodes.gets(keys, time_ms)
    return batched / singly, nodes.load("gets", 1, 0, keys, time_ms)["per_second"] / gets


def gets_by_port(node: Gossip, keys: int, time_ms: int) -> list[float]:
    """Starts the node. Returns the gets a second over its socket and over --api, and the median of
    their ratios. The two take short turns, so that a busy machine slows both alike."""
    port, tokens = free_port(), node.directory / "tokens"
    tokens.touch(0o600)
    tokens.write_text("benchmark" * 4 + " read\n", encoding="ascii")
    node.node_options = "--api", f"{LOOPBACK}:{port}", "--api-tokens", str(tokens)
    node.start()
    node.load("fill", 1, 0, keys, 0)
    node.gets(keys, time_ms)
    turns = [[json.loads(run(node.programs / "benchmark_load", "gossip", address, "get", MANY, 0, keys, time_ms // 2,
                             directory=node.directory))["per_second"] for address in (node.address(0), port)]
             for _ in range(7)]
    return [*map(statistics.median, zip(*turns)), statistics.median(tcp / unix for unix, tcp in turns)]


def view_ms(nodes: Cluster, keys: int, work: str = "list") -> float:
    """The second of two, so that the files are in the kernel's cache."""
    return [nodes.load(work, 1, 0, keys, 0) for _ in range(2)][1]["p50_ms"]


def pruning(node: Gossip) -> tuple[float, float]:
    """Events pruned a second beside a light writer, and the p99 of its puts in milliseconds."""
    times, began = [put(node, "probe")], time.monotonic()
    with subprocess.Popen(node.verb(0, "prune", "--keep", "1", "--json"), stdout=subprocess.PIPE,
                          preexec_fn=end_with_parent) as prune:
        while prune.poll() is None:
            times.append(put(node, "probe"))
            time.sleep(max(0, began + len(times) * PAUSE_SECONDS - time.monotonic()))
        seconds, answer = time.monotonic() - began, prune.communicate()[0]
    if prune.returncode != 0:
        raise Failure(f"prune has ended with {prune.returncode}")
    return json.loads(answer)["pruned"] / seconds, 1000 * sorted(times)[len(times) * 99 // 100]


def written_kb(pairs: list[Gossip], count: int) -> list[float]:
    """What the second node of each pair writes to its disk for a put at the first."""
    def renew(times: int) -> list[int]:
        for number in range(times):
            for pair in pairs:
                put(pair, f"service/{number % 10}")
            time.sleep(PERIOD_MS / 2000)
        return [int(re.findall(r"\nwrite_bytes: (\d+)",
                               Path(f"/proc/{pair.processes[1].pid}/io").read_text(encoding="ascii"))[0])
                for pair in pairs]

    if not Path("/proc/self/io").exists():
        raise CannotRun("this kernel does not count written bytes")
    for pair in pairs:
        pair.node_options += "--period", f"{PERIOD_MS}ms"
        pair.start()
    before = renew(count // 4)
    if 0 in before:
        raise CannotRun("writes to this file system are not counted; set TMPDIR to a disk")
    return [(after - start) / count / 1000 for start, after in zip(before, renew(count))]
