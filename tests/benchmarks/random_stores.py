"""What a put writes in the steady state of random stores: with uneven keys, queues, small limits and `--keep`."""

import contextlib
import http.client
import itertools
import json
import os
import random
import re
import socket
import statistics
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from cluster import Gossip

PATTERNS = "even", "zipf", "lasting", "queue"
RULES = "limit", "limit and keep", "keep", "limit", "keep"
VALUES_MOST = {8: 2427000, 16: 4868000, 32: 11846000}  # Half of the room, for a limit in MiB.
HOT_KEYS = 50


class Store(NamedTuple):
    seed: int
    pattern: str
    options: tuple[str, ...]
    size: int
    keys: int
    batch: int
    warm: int  # After so many puts the store is full,
    total: int  # and after so many the measurement ends.


def draw(seed: int) -> Store:
    """Patterns and rules take turns, so any 20 seeds in a row have each pair."""
    chance, pattern, rule = random.Random(seed), PATTERNS[seed % len(PATTERNS)], RULES[seed % len(RULES)]
    size, fill = round(20 * 200 ** chance.random()), chance.uniform(0.05, 1)
    limit = chance.choice([8] if size < 400 else [8, 16] if size < 2000 else [16, 32])
    keys, fits = round(fill * VALUES_MOST[limit] / (size + 400)), round(1.6 * VALUES_MOST[limit] / (size * 1.25 + 180))
    total = keys + fits * (5 if pattern == "lasting" else 3)
    batch = min(max(round(500 ** chance.random()), total // 500), fits // 30)
    options = {"limit": ("--store-max", f"{limit}MiB"), "limit and keep": ("--store-max", f"{limit}MiB", "--keep", "7d"),
               "keep": ("--keep", str(chance.choice([100, fits // 20, fits // 4])))}[rule]
    return Store(seed, pattern, options, size, keys, batch, keys + fits, total)


def rows(store: Store) -> Iterator[bytes]:
    """Lasting keys come one by one among hot ones. A queue deletes its oldest key for each new one."""
    chance, gap = random.Random(store.seed), max(2, store.total // store.keys)
    weights = list(itertools.accumulate(1 / n for n in range(1, store.keys + 1)))
    for i in itertools.count():
        if store.pattern == "queue":
            yield from [b"job/%012d\t\\N\n" % (i - store.keys)] * (i >= store.keys) + [b"job/%012d\t%0*d\n" % (i, store.size, i)]
            continue
        if store.pattern == "lasting":
            key = HOT_KEYS + i // gap if i % gap == 0 and HOT_KEYS + i // gap < store.keys else chance.randrange(HOT_KEYS)
        elif i < store.keys:
            key = i
        else:
            key = chance.choices(range(store.keys), cum_weights=weights if store.pattern == "zipf" else None)[0]
        yield b"k/%014x\t%0*d\n" % (key * 0x9e3779b97f4a7c15 % 2 ** 56, store.size, i)


def play(nodes: Gossip, store: Store) -> tuple[float, bool]:
    """The kB for a put at the first node, and whether it warns. A store whose values do not fit ends early."""
    def written() -> int:
        return int(re.findall(r"wchar: (\d+)", Path(f"/proc/{nodes.processes[0].pid}/io").read_text(encoding="ascii"))[0])

    def ask(method: str, path: str, body: bytes | None = None) -> bytes:
        connection.request(method, path, body)
        return connection.getresponse().read()

    def is_taken(body: bytes, looks: bool) -> bool:
        for _ in range(30):
            if b'"error"' not in ask("PUT", "/v1/values?deletes=1" + "&received_by=1" * looks, body):
                return True
            time.sleep(0.1)
        return False

    with contextlib.closing(http.client.HTTPConnection("node")) as connection:
        place = os.open(nodes.directory, os.O_PATH)
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(f"/proc/self/fd/{place}/{nodes.address(0)}")
        os.close(place)
        work, start = rows(store), (0, written())
        for turn, done in enumerate(range(store.batch, store.total, store.batch)):
            if not is_taken(b"".join(itertools.islice(work, store.batch)), turn % 4 == 0):  # So the peer lags little.
                break
            start = (done, written()) if done <= store.warm else start
        disk = json.loads(ask("GET", "/v1/status"))["disk"]
        return (written() - start[1]) / 1000 / (done - start[0]), disk["values"] > disk["values_most"] * 4 / 5


def measure(programs: Path, directory: Path, seeds: Iterable[int]) -> list[float | None]:
    """The median and the worst of all stores, and of those that draw no warning."""
    results = []
    for store in map(draw, seeds):
        with tempfile.TemporaryDirectory(dir=directory) as place, Gossip(programs, Path(place), 2) as nodes:
            nodes.node_options = ("--period", "50ms", *store.options)  # It stands for a writer that is 20 times slower.
            nodes.start()
            results.append(play(nodes, store))
    groups = [kb for kb, _ in results], [kb for kb, is_warned in results if not is_warned]
    return [summary(group) if group else None for group in groups for summary in (statistics.median, max)]
