"""What is measured: of each system, the functions that give figures of one run."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import bulk
import cluster
import crowd
import everyday
import fleet
import jetstream
import links
import random_stores
import redis_streams
import large_store
import serf
import shaped
import slow_disk
import steady
import partition
import registry
import writers
from place import CannotRun, Failure, end_with_parent

NODES = 10
MANY_NODES = 100
BATCH = 256
AUTHORS = 16
PATIENCE_SECONDS = 600
# The rows of benchmark_access behind each figure of the part links.
ACCESS_WORK = {"a writer on half its uplink": "writer, (1 Mbit/s|lte), .* 50 %", "a catch-up on 2G": "catch-up, 2g"}
ACCESS_NODES = (2, 10, 30)


@dataclass(frozen=True)
class Sizes:
    """How much of everything is done in one run."""

    singly: int = 1000  # Events published one at a time,
    batched: int = 100000  # and with BATCH in flight.
    stored: int = 100000  # Events that a late node lacks.
    calm: int = 200  # Events at 20 a second, and a fifth as many at 2,
    busy: int = 20000  # at 4,000 a second,
    burst: int = 500  # and at once: what Serf's agents remember.
    idle_seconds: int = 30  # In which Serf's agents exchange their state once.
    crowd: int = MANY_NODES
    fleet_part: int = 1  # The simulated clusters have this part of their nodes.
    ends: int = 3  # How often a node of a registry dies, and stops.
    apart_seconds: int = 40
    keys: int = 1000000
    shared_keys: int = 100000  # Of a cluster,
    work_ms: int = 1000  # which does each kind of work for so long.
    renewals: int = 300
    steady_seconds: int = 180  # Of writing, before the steady state is measured.
    random_stores: range = range(1, 41)  # Their seeds.
    shaped_seconds: int = 8  # What a shaped link needs for the data.
    links: str = "^(?!.* 100000 )"  # The rows of links.py: up to 10 Mbit/s.
    access_nodes: int = 30  # The largest cluster with access links.


QUICK = Sizes(singly=100, batched=5000, stored=5000, calm=20, busy=4000, burst=100, idle_seconds=5,
              crowd=5, fleet_part=10, ends=1, apart_seconds=2, keys=20000, shared_keys=2000, work_ms=200, renewals=20,
              shaped_seconds=2, steady_seconds=2, random_stores=range(15, 16),
              access_nodes=2, links=" 64 kbit/s  50 ms (1 %$|0 %, load  50)")


@dataclass(frozen=True)
class Column:
    """A figure of a part."""

    name: str
    unit: str
    rival: str = ""  # The system that the node's figure is divided by.


@dataclass(frozen=True)
class Part:
    """What is compared in one table."""

    title: str
    columns: list[Column]


GOSSIP = "gossip"
OTHER_BUILD = "the other build"
ONE_WRITER = "one writer"

# By the names that cluster.py gives them.
CLUSTER_COLUMNS = {
    **{f"copied {clients}": Column(f"put on two nodes, {clients} client{'s' * (clients > 1)}",
                                   "puts/s", "etcd") for clients in cluster.CLIENTS},
    "put": Column(f"put, {cluster.MANY} clients", "puts/s", "NATS"),
    "get": Column(f"get, {cluster.MANY} clients", "gets/s", "etcd"),
    "pruned": Column("the same with pruned keys", "gets/s", "etcd"),
    "many keys": Column("get, a million keys", "gets/s", "etcd"),
    "watch": Column("put until another node shows it", "ms", "etcd"),
    "command": Column("get as a process", "ms", "Redis"),
    "memory": Column("memory just after writing", "MiB", "etcd"),
}

# By the names that everyday.py gives them.
EVERYDAY_COLUMNS = {
    "beside-watches": Column("puts beside 100 watches of another prefix", "puts/s", "etcd"),
    "beside-views": Column("puts beside 100 views of another prefix", "puts/s", "etcd"),
    "to-watches": Column("puts that 100 watches show", "puts/s", "etcd"),
    "to-views": Column("puts that 100 views show", "puts/s", "etcd"),
    "wait": Column("longest wait of a get during a catch-up", "ms", "etcd"),
    "sorted": Column("sorted view of 100,000 values", "ms", "etcd"),
    "memory": Column("most memory with these values and 100 views", "MiB", "etcd"),
    "delete": Column("deleting 20,000 keys by prefix", "s", "etcd"),
    "delete to load": Column("the same", "times the time of loading them"),
    "delete written": Column("written for that", "MB", "etcd"),
    "prune written": Column("written to prune 100,000 puts of 10,000 keys", "MB", "etcd"),
    "verify": Column("verify of a pruned store", "times that of the unpruned one"),
}

PARTS = {
    "cluster": Part("Clusters of three", list(CLUSTER_COLUMNS.values())),
    "steady": Part(f"Overwriting {steady.KEYS:,} keys for ever", [
        Column(f"put on two nodes, {cluster.MANY} clients", "puts/s", "etcd"),
        Column("processor time of all nodes for a put", "µs", "etcd"),
        Column("written for a put at one node", "kB", "etcd"),
        Column("longest wait of a put", "ms", "etcd"),
        *(Column(f"written for a put in {stores}: {figure}", "kB")
          for stores in ("random stores", "those without a warning") for figure in ("median", "worst")),
    ]),
    "fleet": Part("What one node sends where all nodes write, simulated", [Column(deed, "kB") for deed in fleet.DEEDS]),
    "everyday": Part("Everyday work", list(EVERYDAY_COLUMNS.values())),
    "bulk": Part("Many values", [
        Column("view of 100,000 values, unsorted", "ms", "etcd"),
        Column("the same when pruned", "ms"),
        Column("view of a million", "times that of 100,000"),
        Column("batches of one client: puts", f"times those of {cluster.MANY} clients"),
        Column("batches of one client: gets", f"times those of {cluster.MANY} clients"),
        Column("pruning beside 100 puts/s", "% of the rate of putting"),
        Column("a put meanwhile: p99", "ms"),
    ]),
    "writers": Part(f"200,000 puts by {writers.USUAL_WRITERS} writers in turns", [
        Column("a join", "s", ONE_WRITER),
        Column("its bytes", "times those of an export"),
        Column("keys", "s", ONE_WRITER),
        Column("a sorted view", "s", ONE_WRITER),
        Column("pruning", "s", ONE_WRITER),
    ]),
    "port": Part(f"Gets of {cluster.MANY} clients", [
        Column("over the socket", "gets/s"),
        Column("over --api", "gets/s"),
        Column("their ratio", "times"),
    ]),
    "wear": Part("Written for a put of 13 bytes", [
        Column("usually", "kB"),
        Column("with --keep", "kB"),
        Column("and with small pages", "kB"),
    ]),
    "slow-disk": Part(f"Syncs of {slow_disk.SYNC_MS} ms", [
        Column("a get: p50", "ms", "etcd"),
        Column("a get: p99", "ms", "etcd"),
        Column("a put: p50", "ms", "etcd"),
        Column(f"{slow_disk.WRITERS} writers, a get: p50", "ms", "etcd"),
        Column(f"{slow_disk.WRITERS} writers, a get: p99", "ms", "etcd"),
        Column(f"{slow_disk.WRITERS} writers, a put: p50", "ms", "etcd"),
        Column("a put on two nodes: p50", "ms", "etcd"),
    ]),
    "upkeep": Part("A large store", [
        Column("written to prune 200,000 keys that were put five times", "GB"),
        Column("read by keys, at a million values", "times the store"),
        Column("read by the count of status", "times the store"),
        Column("the most that one sync of a backup writes", "MB"),
    ]),
    "publish": Part("Publishing", [
        Column("one at a time", "events/s"),
        Column(f"{BATCH} in flight", "events/s"),
    ]),
    "catchup": Part("Catching up", [
        Column("1 author", "events/s"),
        Column(f"{AUTHORS} authors", "events/s"),
        Column("memory at most", "MiB"),
    ]),
    "latency": Part(f"Until all of {NODES} nodes have an event", [
        Column("2/s: p50", "ms"),
        Column("20/s: p50", "ms"),
        Column("20/s: p99", "ms"),
        Column("4,000/s: p99", "ms"),
        Column("a burst", "events/s"),
        Column("20/s: an event", "datagrams"),
    ]),
    "idle": Part("Idle traffic of a node", [
        Column(f"{NODES} nodes", "bytes/s"),
        Column(f"{MANY_NODES} nodes", "bytes/s"),
    ]),
    "heal": Part("Three real nodes after a partition", [Column("until they are together", "s", "etcd")]),
    "crowd": Part(f"{MANY_NODES} real nodes; {QUICK.crowd} in a short run", [
        Column("until all have met", "s"),
        Column("until all have an event", "ms"),
        Column("until all know of a death", "s"),
        Column("idle traffic of a node", "bytes/s"),
        Column("memory of a node", "MiB"),
        Column("until all know of a stop", "s"),
    ]),
    "alive": Part(f"Who is up, among {NODES} real nodes", [
        Column("until all views are right after a death", "s", "Serf"),
        Column("after a stop", "s", "Serf"),
        Column("after a return", "s", "Serf"),
        Column("a node sends in an idle minute", "kB", "Serf"),
        Column("and writes", "kB"),
    ]),
    "values": Part("Values", [
        Column("a put, one at a time", "events"),
        Column(f"a put, {BATCH} in flight", "events"),
        Column("a get: p99", "ms"),
        Column("disk: a value", "bytes"),
        Column("disk: an event", "bytes"),
        Column("memory at most", "MiB"),
    ]),
    "shaped": Part("Beside TCP on a shaped link of 10 Mbit/s", [
        column for queue_ms in shaped.QUEUES_MS for column in (
            Column(f"queue of {queue_ms} ms: a catch-up", "times TCP's time"),
            Column(f"queue of {queue_ms} ms: TCP keeps", "% of its rate"))
    ]),
    "links": Part("Slow and long links", [
        Column("catching up: at least", "% of the link"),
        Column("its bytes: at most", "% of the needed"),
        Column("a steady writer: at least", "% arrive in time"),
        *(Column(f"{work}, {nodes} nodes: at most", "% of the needed")
          for work in ACCESS_WORK for nodes in ACCESS_NODES),
    ]),
}

# One for each column of the part. None: there is none such; infinity: it never came so far.
Figures = list[float | None]


class Kept(contextlib.ExitStack):
    """Nodes with many keys, which take long to fill and to start. They stay for all rounds."""

    def __init__(self, directory: Path) -> None:
        super().__init__()
        self.directory = directory
        self.nodes: dict[str, cluster.Cluster] = {}

    def node(self, kind: type[cluster.Cluster], programs: Path, sizes: Sizes) -> cluster.Cluster:
        """One node is enough, since a get asks no other."""
        if kind.protocol not in self.nodes:
            directory = self.directory / f"{kind.protocol}-{sizes.keys}"
            directory.mkdir(parents=True, exist_ok=True)
            node = self.enter_context(kind(programs, directory, 1))
            node.start()
            if not (directory / "filled").exists():
                node.load("fill", 4 if kind is cluster.Gossip else cluster.MANY, 0, sizes.keys, 0)
                (directory / "filled").touch()
                os.sync()
            node.load("get", cluster.MANY, 0, sizes.keys, 3 * sizes.work_ms)  # For the caches.
            self.nodes[kind.protocol] = node
        return self.nodes[kind.protocol]


@dataclass(frozen=True)
class Context:
    """What a measurement needs to know."""

    programs: Path  # Where the benchmarks in C are.
    directory: Path  # For this run alone.
    kept: Kept
    sizes: Sizes
    has_own_network: bool

    def run(self, name: str, *arguments: int) -> dict[str, float]:
        """Runs a benchmark in C, in a directory of its own."""
        directory = self.directory / "-".join(map(str, (name, *arguments)))
        directory.mkdir()
        command = [str(self.programs / f"benchmark_{name}"), *map(str, arguments)]
        try:
            done = subprocess.run(command, capture_output=True, text=True, check=False,
                                  timeout=PATIENCE_SECONDS, cwd=directory,
                                  preexec_fn=end_with_parent)
        except subprocess.TimeoutExpired as late:
            raise Failure(f"{name} has taken more than {PATIENCE_SECONDS} s") from late
        shutil.rmtree(directory)
        if done.returncode != 0:
            raise Failure(done.stderr.strip() or f"{name} has ended with {done.returncode}")
        figures: dict[str, float] = json.loads(done.stdout)
        return figures

    def place(self, name: str) -> Path:
        """A new directory."""
        directory = self.directory / name
        directory.mkdir()
        return directory


def need(program: str, package: str) -> None:
    """Refuses to go on without a program."""
    if shutil.which(program) is None:
        is_peer = package not in ("strace", "nftables")
        raise CannotRun("it is not here: " + ("run scripts/peers" if is_peer else f"apt-get install {package}"))


def of_cluster(kind: type[cluster.Cluster], **packages: str) -> Callable[[Context], Figures]:
    """packages: for each program that it needs, with _ for -."""
    def measure(context: Context) -> Figures:
        for program, package in packages.items():
            need(program.replace("_", "-"), package)
        os.sync()  # What the system before has left unwritten.
        with kind(context.programs, context.directory) as servers:
            servers.start()
            figures = servers.measure(context.sizes.shared_keys, context.sizes.work_ms)
            if kind in (cluster.Gossip, cluster.Etcd):
                everyday.prune(servers)
                figures["pruned"] = servers.gets(context.sizes.shared_keys, 5 * context.sizes.work_ms)
        if kind in (cluster.Gossip, cluster.Etcd):
            node = context.kept.node(kind, context.programs, context.sizes)
            figures["many keys"] = node.gets(context.sizes.keys, context.sizes.work_ms)
        return [figures.get(name) for name in CLUSTER_COLUMNS]
    return measure


def of_everyday(kind: type[cluster.Cluster], **packages: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        figures: everyday.Named = {}
        for program, package in packages.items():
            need(program, package)
        for work in everyday.WORKS:
            with kind(context.programs, context.place(work.__name__)) as nodes:
                nodes.start()
                figures |= work(nodes, context.sizes.shared_keys)
        return [figures.get(name) for name in EVERYDAY_COLUMNS]
    return measure


def of_steady(kind: type[cluster.Cluster], **packages: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        for program, package in packages.items():
            need(program.replace("_", "-"), package)
        os.sync()
        with kind(context.programs, context.directory) as nodes:
            nodes.start()
            figures = steady.measure(nodes, context.sizes.steady_seconds)
        seeds = context.sizes.random_stores if kind is steady.Keeping else ()
        return figures + random_stores.measure(context.programs, context.directory, seeds)
    return measure


def of_fleet(count: int) -> Callable[[Context], Figures]:
    return lambda context: [*fleet.measure(context.programs.parent.parent / "cmd/gossip", count // context.sizes.fleet_part)]


def gossip_port(context: Context) -> Figures:
    with cluster.Gossip(context.programs, context.place("one"), 1) as node:
        return [*bulk.gets_by_port(node, context.sizes.shared_keys, context.sizes.work_ms)]


def gossip_bulk(context: Context) -> Figures:
    keys = context.sizes.shared_keys
    many = context.kept.node(cluster.Gossip, context.programs, context.sizes)
    with cluster.Gossip(context.programs, context.place("three")) as nodes:
        nodes.start()
        puts, gets = bulk.batches(nodes, keys, context.sizes.work_ms)
    with cluster.Gossip(context.programs, context.place("one"), 1) as node:
        node.start()
        rate = node.load("put", cluster.MANY, 0, keys, 0)["per_second"]
        view, long_view = bulk.view_ms(node, keys), bulk.view_ms(many, context.sizes.keys)
        pruned, p99_ms = bulk.pruning(node)
        return [view, bulk.view_ms(node, keys), long_view / view, puts, gets, 100 * pruned / rate, p99_ms]


def of_writers(count: int) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        need_own_network(context)
        return [*writers.daily_work(context.programs.parent.parent / "cmd/gossip", context.directory, count,
                                    2 * context.sizes.stored)]
    return measure


def etcd_bulk(context: Context) -> Figures:
    need("etcd", "etcd-server")
    need("etcdctl", "etcd-client")
    with cluster.Etcd(context.programs, context.directory, 1) as node:
        node.start()
        node.load("fill", cluster.MANY, 0, context.sizes.shared_keys, 0)
        view = bulk.view_ms(node, context.sizes.shared_keys)
    return [view, None, None, None, None, None, None]


def gossip_wear(context: Context) -> Figures:
    with contextlib.ExitStack() as stack:
        pairs = [stack.enter_context(cluster.Gossip(context.programs, context.place(name), 2))
                 for name in ("usual", "keep", "small")]
        pairs[1].node_options = pairs[2].node_options = "--keep", "30"
        pairs[2].init_options = ("--small-pages",)
        return [*bulk.written_kb(pairs, context.sizes.renewals)]


def of_slow_disk(kind: type[cluster.Cluster], **packages: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        for program, package in {"strace": "strace", **packages}.items():
            need(program, package)
        with kind(context.programs, context.directory) as nodes:
            return slow_disk.measure(nodes, 5 * context.sizes.work_ms)
    return measure


def gossip_upkeep(context: Context) -> Figures:
    need("strace", "strace")
    with cluster.Gossip(context.programs, context.place("pruned"), 2) as nodes:
        written = large_store.pruning_gb(nodes, context.sizes.keys // 5)
    with cluster.Gossip(context.programs, context.place("large"), 1) as nodes:
        nodes.start()
        nodes.load_at(0, "fill", 1, 0, context.sizes.keys, 0)
        return [written, *large_store.reading_times(nodes, context.sizes.keys), large_store.backup_sync_mb(nodes)]


def gossip_publish(context: Context) -> Figures:
    sizes = context.sizes
    return [context.run("publish", 1, sizes.singly)["events_per_second"],
            context.run("publish", BATCH, sizes.batched)["events_per_second"]]


def sqlite_publish(context: Context) -> Figures:
    sizes = context.sizes
    return [context.run("sqlite", 1, sizes.singly)["events_per_second"],
            context.run("sqlite", BATCH, sizes.batched)["events_per_second"]]


def redis_publish(sync: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        need("redis-server", "redis-server")
        sizes = context.sizes
        return [redis_streams.publish(context.place("one"), sync, sizes.singly, 1),
                redis_streams.publish(context.place("many"), sync, sizes.batched, BATCH)]
    return measure


def nats_publish(context: Context) -> Figures:
    need("nats-server", "nats-server")
    sizes = context.sizes
    return [jetstream.run(context.place("one"), sizes.singly, 1)[0],
            jetstream.run(context.place("many"), sizes.batched, BATCH)[0]]


def gossip_catch_up(context: Context) -> Figures:
    one = context.run("catchup", 1, context.sizes.stored)
    many = context.run("catchup", AUTHORS, context.sizes.stored)
    return [one["events_per_second"], many["events_per_second"],
            max(one["peak_mib"], many["peak_mib"])]


def sqlite_catch_up(context: Context) -> Figures:
    rate = context.run("sqlite", BATCH, context.sizes.stored)["events_per_second"]
    return [rate, rate, None]


def redis_catch_up(context: Context) -> Figures:
    need("redis-server", "redis-server")
    return [redis_streams.catch_up(context.place("redis"), context.sizes.stored), None, None]


def nats_catch_up(context: Context) -> Figures:
    need("nats-server", "nats-server")
    return [jetstream.run(context.place("nats"), context.sizes.stored, BATCH)[1], None, None]


def gossip_latency(context: Context) -> Figures:
    sizes = context.sizes
    rare = context.run("spread", NODES, 2, sizes.calm // 5)
    calm = context.run("spread", NODES, 20, sizes.calm)
    busy = context.run("spread", NODES, 4000, sizes.busy)
    burst = context.run("spread", NODES, 1000000, sizes.burst)
    return [rare["p50_ms"], calm["p50_ms"], calm["p99_ms"], busy["p99_ms"], burst["events_per_second"],
            calm["datagrams_per_event"]]


def need_own_network(context: Context) -> None:
    if not context.has_own_network:
        raise CannotRun("its traffic can be counted in a network namespace only, and this user may "
                        "make none")


def need_serf(context: Context) -> None:
    need("serf", "serf")
    need_own_network(context)


def of_heal(kind: type[partition.Parted], **packages: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        need_own_network(context)
        for program, package in {"nft": "nftables", **packages}.items():
            need(program, package)
        with kind(context.programs, context.directory) as servers:
            return [servers.heal_seconds(context.sizes.apart_seconds)]
    return measure


def of_crowd(kind: type[crowd.Crowd], check: Callable[[Context], None]) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        check(context)
        with kind(context.programs, context.directory, context.sizes.crowd) as servers:
            return servers.figures(context.sizes.idle_seconds)
    return measure


def of_registry(kind: type[registry.Registry], nodes: int, **packages: str) -> Callable[[Context], Figures]:
    def measure(context: Context) -> Figures:
        need_own_network(context)
        for program, package in packages.items():
            need(program, package)
        with kind(context.programs, context.directory, nodes) as servers:
            return servers.registry_figures(context.sizes.idle_seconds, context.sizes.ends)
    return measure


def serf_latency(context: Context, profile: str = "lan") -> Figures:
    need_serf(context)
    sizes = context.sizes
    # What its agents have not sent each other for good they exchange every half a minute.
    rare = serf.spread(context.place("rare"), NODES, 2, sizes.calm // 5, 35, profile)
    calm = serf.spread(context.place("calm"), NODES, 20, sizes.calm, 35, profile)
    busy = serf.spread(context.place("busy"), NODES, 4000, sizes.busy, 5, profile)
    burst = serf.spread(context.place("burst"), NODES, 1000000, sizes.burst, 35, profile)
    return [rare.within(0.5, sizes.calm // 5), calm.within(0.5, sizes.calm), calm.within(0.99, sizes.calm),
            busy.within(0.99, sizes.busy), burst.rate, calm.datagrams]


def gossip_idle(context: Context) -> Figures:
    return [context.run("idle", NODES)["bytes_per_second"],
            context.run("idle", MANY_NODES)["bytes_per_second"]]


def serf_idle(context: Context) -> Figures:
    need_serf(context)
    # A hundred agents keep two cores so busy that they take each other for dead.
    return [serf.idle(context.directory, NODES, context.sizes.idle_seconds), None]


def gossip_values(context: Context) -> Figures:
    singly = context.run("values", 1, context.sizes.singly)
    many = context.run("values", BATCH, context.sizes.keys)
    return [singly["put_in_events"], many["put_in_events"], many["get_p99_ms"], many["value_bytes"],
            many["event_bytes"], many["peak_mib"]]


def gossip_shaped(context: Context) -> Figures:
    """In a process of its own, which may have to become root in a user namespace."""
    done = subprocess.run([sys.executable, "-B", shaped.__file__, "--json", "--seconds",
                           str(context.sizes.shaped_seconds), context.programs.parent.parent / "cmd/gossip"],
                          capture_output=True, text=True, check=False, preexec_fn=end_with_parent,
                          env={**os.environ, "TMPDIR": str(context.directory)})
    if done.returncode != 0:
        raise (CannotRun if done.returncode == shaped.SKIPPED else Failure)(done.stderr.strip())
    return [figure for row in map(json.loads, done.stdout.splitlines())
            for figure in (row["catch_up_s"] / row["tcp_s"], 100 * row["tcp_keeps"])]


def access_bytes(context: Context, rows: str, nodes: int) -> float | None:
    """The most bytes on the access link, both ways, of the rows that match."""
    if nodes > context.sizes.access_nodes:
        return None
    printed = subprocess.run([context.programs / "benchmark_access", f"^{rows}.*, {nodes} nodes"],
                             capture_output=True, text=True, check=False)
    if printed.returncode != 0:
        raise Failure(printed.stderr)
    return float(max(row["up"] + row["down"] for row in map(json.loads, printed.stdout.splitlines())))


def gossip_links(context: Context) -> Figures:
    rows = list(links.rows(context.programs.parent.parent / "cmd/gossip", context.sizes.links))
    late = [row for row in rows if row[0].startswith("catch-up")]
    return [100 * min(row[1] for row in late), 100 * max(row[2] for row in late),
            100 * min(row[1] for row in rows if row not in late),
            *(access_bytes(context, work, nodes) for work in ACCESS_WORK.values() for nodes in ACCESS_NODES)]


@dataclass(frozen=True)
class Measure:
    """One system in one part."""

    part: str
    system: str
    run: Callable[[Context], Figures]
    lacks: str = ""  # What it does not do.


LIMIT = "SQLite alone"
SYNCED_NATS = "synced NATS"
SYNCED_REDIS = "synced Redis"
LOCAL_SERF = "Serf, -profile=local"
UNSTORED = "signatures, encryption, storage, causal order"
UNPROMISED = "signatures; a promise that the replica has synced"
UNSYNCED = "signatures; a sync before the answer"

MEASURES = [
    Measure("cluster", GOSSIP, of_cluster(cluster.Gossip), "one order of all writes"),
    Measure("cluster", "etcd", of_cluster(cluster.Etcd, etcd="etcd-server", etcdctl="etcd-client"),
            "signatures"),
    Measure("cluster", "NATS", of_cluster(cluster.Nats, nats_server="nats-server"), UNSYNCED),
    Measure("cluster", SYNCED_NATS, of_cluster(cluster.SyncedNats, nats_server="nats-server"), "signatures"),
    Measure("cluster", "Redis",
            of_cluster(cluster.Redis, redis_server="redis-server", redis_cli="redis-tools"), UNPROMISED),
    Measure("cluster", SYNCED_REDIS,
            of_cluster(cluster.SyncedRedis, redis_server="redis-server", redis_cli="redis-tools"), "signatures, failover"),
    Measure("steady", GOSSIP, of_steady(steady.Keeping), "one order of all writes"),
    Measure("steady", "gossip, --store-max 64MiB", of_steady(steady.Limited), "one order of all writes"),
    Measure("steady", "etcd", of_steady(steady.Compacting, etcd="etcd-server", etcdctl="etcd-client"), "signatures"),
    Measure("steady", "NATS", of_steady(cluster.Nats, nats_server="nats-server"), UNSYNCED),
    Measure("steady", SYNCED_NATS, of_steady(cluster.SyncedNats, nats_server="nats-server"), "signatures"),
    Measure("steady", "Redis", of_steady(cluster.Redis, redis_server="redis-server", redis_cli="redis-tools"), UNPROMISED),
    Measure("steady", SYNCED_REDIS,
            of_steady(cluster.SyncedRedis, redis_server="redis-server", redis_cli="redis-tools"), "signatures, failover"),
    *(Measure("fleet", f"gossip, {count} nodes", of_fleet(count)) for count in (50, 100, 200)),
    Measure("everyday", GOSSIP, of_everyday(cluster.Gossip), "one order of all writes"),
    Measure("everyday", "etcd", of_everyday(cluster.Etcd, etcd="etcd-server", etcdctl="etcd-client"),
            "signatures"),
    Measure("bulk", GOSSIP, gossip_bulk, "one order of all writes"),
    Measure("bulk", "etcd", etcd_bulk, "signatures"),
    Measure("writers", GOSSIP, of_writers(writers.USUAL_WRITERS)),
    Measure("writers", ONE_WRITER, of_writers(1)),
    Measure("port", GOSSIP, gossip_port),
    Measure("wear", GOSSIP, gossip_wear),
    Measure("slow-disk", GOSSIP, of_slow_disk(cluster.Gossip), "one order of all writes"),
    Measure("slow-disk", "etcd", of_slow_disk(cluster.Etcd, etcd="etcd-server", etcdctl="etcd-client"),
            "signatures"),
    Measure("upkeep", GOSSIP, gossip_upkeep),
    Measure("publish", GOSSIP, gossip_publish),
    Measure("publish", LIMIT, sqlite_publish, "hashes, signatures"),
    Measure("publish", "Redis Streams, appendfsync always", redis_publish("always"), "signatures"),
    Measure("publish", "Redis Streams, appendfsync everysec", redis_publish("everysec"), UNSYNCED),
    Measure("publish", "NATS JetStream", nats_publish, UNSYNCED),
    Measure("catchup", GOSSIP, gossip_catch_up),
    Measure("catchup", LIMIT, sqlite_catch_up, "a network, checks"),
    Measure("catchup", "Redis Streams", redis_catch_up, "checks; the reader stores nothing"),
    Measure("catchup", "NATS JetStream", nats_catch_up, "checks; the reader stores nothing"),
    Measure("latency", GOSSIP, gossip_latency),
    Measure("latency", "Serf", serf_latency, UNSTORED),
    Measure("latency", LOCAL_SERF, lambda context: serf_latency(context, "local"), UNSTORED),
    Measure("idle", GOSSIP, gossip_idle, "word of a failed node within seconds; it takes half a minute"),
    Measure("idle", "Serf", serf_idle, UNSTORED),
    Measure("heal", GOSSIP, of_heal(partition.PartedGossip)),
    Measure("heal", "etcd", of_heal(partition.PartedEtcd, etcd="etcd-server", etcdctl="etcd-client"), "writes while apart"),
    Measure("heal", "Serf", of_heal(partition.PartedSerf, serf="serf"), UNSTORED),
    Measure("crowd", GOSSIP, of_crowd(crowd.GossipCrowd, need_own_network)),
    Measure("crowd", "gossip, probes of 2 s", of_crowd(crowd.ProbingCrowd, need_own_network)),
    Measure("crowd", "Serf", of_crowd(crowd.SerfCrowd, need_serf), UNSTORED),
    Measure("alive", GOSSIP, of_registry(registry.GossipRegistry, NODES)),
    Measure("alive", "gossip, a star of six", of_registry(registry.StarRegistry, 6, nft="nftables")),
    Measure("alive", "Serf", of_registry(registry.SerfRegistry, NODES, serf="serf"), UNSTORED),
    Measure("alive", LOCAL_SERF, of_registry(registry.LocalSerfRegistry, NODES, serf="serf"), UNSTORED),
    Measure("values", GOSSIP, gossip_values),
    Measure("shaped", GOSSIP, gossip_shaped),
    Measure("links", GOSSIP, gossip_links),
]
