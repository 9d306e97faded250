"""What a node pays after many members have written in turns.

`scripts/bench histories` draws a history for each seed, and lets a new or returning node catch up on
loopback. `bytes` is all traffic over the size of the export of what it lacked. `peak` and `after` are its
memory in MiB. It exits with 1 if a catch-up does not end, or takes more than twice the bytes.
"""

import argparse
import contextlib
import dataclasses
import json
import random
import re
import shutil
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from history import Node
from place import Failure, clean_up_at_signals, enter_own_network, traffic
from signed_history import SEAL_EVERY, SHAPES, Author, History, write_archive, write_events

USUAL_WRITERS = 20


@dataclasses.dataclass
class Join(History):
    seals: int = SEAL_EVERY  # The peers have a seal on every so many events.
    peers: int = 1
    had: int = 0  # The percentage of the events that the node has already,
    pruned: int = 0  # and that the peers have pruned.


def draw(seed: int) -> Join:
    lots = random.Random(seed)
    size = lots.choice([20, 100, 100, 1000, 8000])
    return Join(writers=lots.choice([2, 10, 20, 24, 30, 40, 50, 80, 100, 150, 200, 300]), shape=list(SHAPES)[seed % len(SHAPES)],
                size=size, events=min(40000, 80_000_000 // size), seals=lots.choice([1, 64, 64]),
                peers=lots.choice([1, 1, 3]), had=lots.choice([0, 0, 30, 60]))


def prune(node: Node, events: int, keep: int) -> float:
    """The writers have never run, so they must go first. Returns the seconds of the pruning."""
    node.ask("remove", "--force", *re.findall(r"^w\d+", node.ask("members"), re.M))
    node.ask("prune", "--keep", events - 1, "--timeout", "1m")  # A node that has just started prunes nothing for a while.
    began = time.monotonic()
    answer = json.loads(node.ask("prune", "--keep", keep, "--json"))
    if answer["kept"] != keep:
        raise Failure(f"pruning has kept {answer['kept']} events instead of {keep}: {answer['why']}")
    return time.monotonic() - began


def make_nodes(gossip: Path, place: Path, join: Join, seed: int) -> tuple[list[Node], Node]:
    """The peers with their events, and the node that is behind."""
    cluster, archive = ("--cluster", place / "p0/cluster.key"), place / "archive"
    peers = [Node(gossip, place / f"p{number}", *cluster * (number > 0)) for number in range(join.peers)]
    late, authors = Node(gossip, place / "late", *cluster), []
    while len(authors) < join.writers:
        writer = Node(gossip, place / f"w{len(authors)}", *cluster)
        authors += [Author(writer.directory / "node.key") for _ in range(join.writers if join.shape == "epochs" else 1)]
        shutil.rmtree(writer.directory)
    write_events(join, authors, random.Random(seed))
    for nodes, count, seals in (peers, join.events, join.seals), ([late] * (join.had > 0), join.events * join.had // 100, SEAL_EVERY):
        write_archive(archive, authors, count, seals)
        for node in nodes:
            node.ask("import", archive)
    if join.pruned:
        with peers[0].up():
            prune(peers[0], join.events, join.events * (100 - join.pruned) // 100)
    return peers, late


def export_size(node: Node) -> int:
    node.ask("export", path := node.directory.with_suffix(".export"))
    return path.stat().st_size


def catch_up(peers: list[Node], late: Node) -> list[float]:
    """Seconds, bytes, and the memory at its peak and afterwards."""
    lacks = export_size(peers[0]) - export_size(late)
    with contextlib.ExitStack() as running:
        joins: list[str] = []
        for peer in peers:
            running.enter_context(peer.up(*joins))
            joins += "--join", peer.address
        token = peers[0].ask("clock", "--token").strip()
        sent, began = traffic()[1], time.monotonic()
        running.enter_context(late.up(*joins))
        late.ask("wait clock", token, "--timeout", "2m")
        figures = [time.monotonic() - began, (traffic()[1] - sent) / lacks]
        pid = re.findall(r" pid=(\d+)", late.directory.with_suffix(".log").read_text("utf-8"))[-1]
        return figures + [int(kib) / 1024 for kib in re.findall(r"Vm(?:HWM|RSS):\s*(\d+)", Path(f"/proc/{pid}/status").read_text("utf-8"))]


def daily_work(gossip: Path, place: Path, writers: int, events: int) -> list[float]:
    """The seconds and bytes of a join, and the seconds of `keys`, `view` and pruning. Each key is put five times."""
    peers, late = make_nodes(gossip, place, Join(writers, events, keys=events // 5, seals=8), 1)
    figures = catch_up(peers, late)[:2]
    with peers[0].up():
        peers[0].ask("remove", "--force", "late")
        return [*figures, peers[0].seconds_of("keys"), peers[0].seconds_of("view", "--json"), prune(peers[0], events, events // 200)]


def main(arguments: list[str], build: Callable[[], Path]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench histories", description=__doc__,
                                     epilog="shapes: " + "; ".join(f"{name} ({text})" for name, text in SHAPES.items()))
    parser.add_argument("--seeds", default="1..16", metavar="A..B")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE",
                        help="fix one of " + ", ".join(vars(draw(0))))
    parser.add_argument("--build", type=Path, metavar="DIR", help="measure what is built there")
    parser.add_argument("--peers", type=Path, metavar="DIR", help="the peers run what is built there")
    options = parser.parse_args(arguments)
    try:
        ends = list(map(int, options.seeds.split("..")))
        fixed = {name: value if value in SHAPES else int(value) for name, value in (word.split("=") for word in options.set)}
        joins = {seed: dataclasses.replace(draw(seed), **fixed) for seed in range(ends[0], ends[-1] + 1)}
    except (TypeError, ValueError) as error:
        parser.error(f"cannot read --seeds or --set: {error}")
    own, failed = (options.build or build()).resolve(), 0
    if not enter_own_network():
        print("the bytes can be counted only in a network namespace, and none can be made here")
        return 77
    print(*(f"{name:>7}" for name in ("seed", *vars(draw(0)), "seconds", "bytes", "peak", "after")))
    for seed, join in joins.items():
        print(*(f"{value:>7}" for value in (seed, *vars(join).values())), end=" ", flush=True)
        with tempfile.TemporaryDirectory(prefix="gossip-bench-") as place:
            clean_up_at_signals(Path(place))
            try:
                peers, late = make_nodes((options.peers or own).resolve() / "cmd/gossip", Path(place), join, seed)
                late.gossip = own / "cmd/gossip"
                figures = catch_up(peers, late)
                print(*(f"{figure:7.2f}" for figure in figures))
                failed += figures[1] > 2
            except Failure as failure:
                print(str(failure)[-300:])
                failed += 1
    print(f"{failed} of {len(joins)} catch-ups did not end, or took more than twice the bytes")
    return int(failed > 0)
