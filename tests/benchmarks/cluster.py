"""Clusters of gossip, etcd, NATS and Redis, all measured by one client (load.c) through the
interface that programs use. Writers and readers ask the leader, where there is one."""

import contextlib
import json
import os
import re
import shutil
import statistics
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import jetstream
import peers
from place import LOOPBACK, PATIENCE_SECONDS, CannotRun, Failure, connect, end_with_parent, free_port, running

MANY = 128
CLIENTS = 1, 16, MANY
WATCH_PAUSE_MS = 10
WORK_SECONDS = 600


def run(*words: object, directory: Path | None = None) -> str:
    """What a command prints."""
    command = [str(word) for word in words]
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=directory,
                              timeout=WORK_SECONDS, preexec_fn=end_with_parent)
    except subprocess.TimeoutExpired as late:
        raise Failure(f"{command[0]} has taken more than {WORK_SECONDS} s") from late
    if done.returncode != 0:
        raise Failure(done.stderr.strip() or f"{command[0]} has ended with {done.returncode}")
    return done.stdout.strip()


def until(what: str, is_so: Callable[[], object]) -> None:
    """Waits for servers that are just starting."""
    deadline, reason = time.monotonic() + PATIENCE_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if is_so():
                return
        except (Failure, OSError) as failure:
            reason = f": {failure}"
        time.sleep(0.05)
    raise Failure(f"waited in vain for {what}{reason}")


def need_current(program: str) -> None:
    if peers.is_old(program):
        raise CannotRun(f"this {program} may be too old to promise a sync at two nodes: run scripts/peers")


class Cluster(contextlib.ExitStack):
    """Servers in a directory, which may have their files already. They end with the cluster."""

    protocol = ""
    has_plain_put = True  # One that does not wait for a second node's disk.
    has_copied_put = True
    wrapper: tuple[str, ...] = ()  # A command that runs each server.

    def __init__(self, programs: Path, directory: Path, count: int = 3) -> None:
        super().__init__()
        self.programs, self.directory, self.nodes = programs, directory, range(count)
        self.ports = [free_port() for _ in self.nodes]
        self.processes: list[subprocess.Popen[bytes]] = []
        self.leader = 0

    def spawn(self, *words: object) -> None:
        log = self.directory / f"{len(self.processes)}.log"
        command = [*self.wrapper, *map(str, words)]
        self.processes.append(self.enter_context(running(command, log)))

    def start(self) -> None:
        """Returns when the cluster takes writes."""
        raise NotImplementedError

    def settle(self) -> None:
        """Returns when the others have what the leader has."""
        time.sleep(0.3)

    def address(self, node: int) -> str:
        return str(self.ports[node])

    def get_command(self, key: str) -> list[str]:
        """The system's own command that prints a value; empty if it has none."""
        return []

    def load_at(self, node: int, *words: object) -> dict[str, float]:
        figures: dict[str, float] = json.loads(run(
            self.programs / "benchmark_load", self.protocol, self.address(node), *words,
            directory=self.directory))
        return figures

    def load(self, work: str, clients: int, first: int, count: int, time_ms: int,
             *more: str) -> dict[str, float]:
        figures = self.load_at(self.leader, work, clients, first, count, time_ms, *more)
        if work not in ("get", "gets", "list", "sorted"):
            self.settle()
        return figures

    def gets(self, keys: int, time_ms: int) -> float:
        """Gets a second, once the caches are warm. The kernel may have dropped idle files."""
        for path in filter(Path.is_file, (self.directory / f"n{self.leader}").rglob("*")):
            with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
                while file.read(1 << 20):
                    pass
        self.load("get", MANY, 0, keys, time_ms // 2)
        return self.load("get", MANY, 0, keys, time_ms)["per_second"]

    def memory_mib(self) -> float:
        """Without any mapped file or code. etcd maps its database, where gossip leaves its own to the page cache."""
        status = Path(f"/proc/{self.processes[self.leader].pid}/status").read_text(encoding="utf-8")
        return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) / 1024

    def command_ms(self, tries: int) -> float | None:
        """From the start of a process that gets a value to its end."""
        command, times = self.get_command("k/3779b97f4a7c15"), []  # The first key of load.c.
        if not command:
            return None
        if len(run(*command)) < 200:
            raise Failure(f"{command[0]} does not print the value")
        path = shutil.which(command[0]) or command[0]
        for _ in range(tries):
            began = time.perf_counter()
            process = os.posix_spawn(path, command, os.environ, file_actions=[
                (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0)])
            if os.waitpid(process, 0)[1] != 0:
                raise Failure(f"{command[0]} has failed")
            times.append(1000 * (time.perf_counter() - began))
        return statistics.median(times)

    def measure(self, keys: int, time_ms: int) -> dict[str, float | None]:
        """All figures of a new cluster."""
        figures: dict[str, float | None] = {}
        rate = self.load("put", MANY, 0, keys, 0)["per_second"]
        figures["put" if self.has_plain_put else f"copied {MANY}"] = rate
        figures["memory"] = self.memory_mib()
        figures["get"] = self.gets(keys, 5 * time_ms)
        figures["command"] = self.command_ms(time_ms // 40)
        figures["watch"] = self.load("watch", 1, 0, time_ms // WATCH_PAUSE_MS, WATCH_PAUSE_MS,
                                     self.address((self.leader + 1) % len(self.nodes)))["p50_ms"]
        for clients in CLIENTS:
            if self.has_copied_put and f"copied {clients}" not in figures:
                done = self.load("copied", clients, keys, 10**9, time_ms * (5 if clients == 1 else 1))
                figures[f"copied {clients}"] = done["per_second"]
                keys += int(done["count"])
        return figures


class Gossip(Cluster):
    protocol = "gossip"
    init_options: tuple[str, ...] = ()
    node_options: tuple[str, ...] = ()

    def verb(self, node: int, *words: object) -> list[str]:
        return [str(word) for word in (self.programs.parent.parent / "cmd/gossip", *words,
                                       "--dir", self.directory / f"n{node}")]

    def start(self) -> None:
        for node in self.nodes:
            if not (self.directory / f"n{node}").exists():
                run(*self.verb(node, "init", "--name", f"n{node}", *self.init_options),
                    *(["--cluster", self.directory / "n0/cluster.key"] if node > 0 else []))
            self.spawn(*self.verb(node, "node", "--listen", f"{LOOPBACK}:{self.ports[node]}"),
                       *self.node_options,
                       *(["--join", f"{LOOPBACK}:{self.ports[0]}"] if node > 0 else []))
            run(*self.verb(node, "wait", "up"))
        for node in self.nodes[1:]:
            until("all nodes", lambda node=node: json.loads(run(*self.verb(
                node, "wait", "in-step", "--json")))["in_step"] == len(self.nodes) - 1)

    def settle(self) -> None:
        token = run(*self.verb(0, "clock", "--token"))
        for node in self.nodes[1:]:
            run(*self.verb(node, "wait", "clock", token))

    def address(self, node: int) -> str:
        return f"n{node}/api.sock"  # A whole path may be too long for a socket.

    def get_command(self, key: str) -> list[str]:
        return self.verb(0, "get", key)


class Etcd(Cluster):
    protocol = "etcd"
    has_plain_put = False
    server_options: tuple[str, ...] = ()

    def control(self, node: int, *words: str) -> list[str]:
        return ["etcdctl", "--endpoints", f"{LOOPBACK}:{self.ports[node]}", *words]

    def find_leader(self) -> bool:
        for self.leader in self.nodes:
            status = json.loads(run(*self.control(self.leader, "endpoint", "status", "-w", "json")))
            if status[0]["Status"].get("leader") == status[0]["Status"]["header"]["member_id"]:
                return True
        return False

    def start(self) -> None:
        self.raft_ports = [free_port() for _ in self.nodes]
        urls = [f"http://{LOOPBACK}:{port}" for port in self.raft_ports]
        for node in self.nodes:
            client = f"http://{LOOPBACK}:{self.ports[node]}"
            self.spawn("etcd", "--name", f"n{node}", "--data-dir", f"n{node}",
                       "--logger", "zap", "--log-level", "error", *self.server_options,
                       "--snapshot-count", 10000,  # Its manual advises that for less memory, and 3.6 does it.
                       "--listen-peer-urls", urls[node],
                       "--initial-advertise-peer-urls", urls[node],
                       "--listen-client-urls", client, "--advertise-client-urls", client,
                       "--initial-cluster", ",".join(f"n{i}={urls[i]}" for i in self.nodes))
        until("a leader", self.find_leader)

    def get_command(self, key: str) -> list[str]:
        return self.control(self.leader, "get", "--consistency", "s", key)


class Nats(Cluster):
    protocol = "nats"
    has_copied_put = False
    settings = ""

    def has_bucket(self) -> bool:
        """Makes the stream that `nats kv add b --replicas 3` makes."""
        with connect(self.ports[0], self.processes[0], self.directory / "0.log") as connection:
            stream = jetstream.request(connection, "$JS.API.STREAM.CREATE.KV_b", {
                "name": "KV_b", "subjects": ["$KV.b.>"], "max_msgs_per_subject": 1,
                "storage": "file", "num_replicas": 3, "discard": "new", "allow_rollup_hdrs": True,
                "deny_delete": True, "allow_direct": True})
        group = stream.get("cluster", {})
        if "leader" not in group:
            raise Failure(str(stream.get("error", "it has no leader")))
        self.leader = int(group["leader"][1:])
        return True

    def start(self) -> None:
        routes = [f"nats://{LOOPBACK}:{free_port()}" for _ in self.nodes]
        (self.directory / "nats.conf").write_text(f"jetstream {{ {self.settings} }}\n", encoding="ascii")
        for node in self.nodes:
            self.spawn("nats-server", "--config", "nats.conf", "--name", f"n{node}", "--addr", LOOPBACK,
                       "--port", self.ports[node], "--jetstream", "--store_dir", f"n{node}",
                       "--cluster_name", "c", "--cluster", routes[node], "--routes", ",".join(routes))
        until("the bucket", self.has_bucket)
        self.settle()


class SyncedNats(Nats):
    """It answers a put when two nodes have synced it, as etcd does."""

    has_plain_put = False
    has_copied_put = True
    settings = "sync_interval: always"

    def start(self) -> None:
        need_current("nats-server")
        super().start()


class Redis(Cluster):
    protocol = "redis"

    def control(self, *words: str) -> list[str]:
        return ["redis-cli", "-h", LOOPBACK, "-p", str(self.ports[0]), *words]

    def start(self) -> None:
        for node in self.nodes:
            (self.directory / f"n{node}").mkdir()
            self.spawn("redis-server", "--bind", LOOPBACK, "--port", self.ports[node],
                       "--dir", f"n{node}", "--save", "", "--appendonly", "yes",
                       "--appendfsync", "always", "--repl-diskless-sync-delay", 0,
                       *(["--replicaof", LOOPBACK, self.ports[0], "--notify-keyspace-events", "K$"]
                         if node > 0 else []))
            until("the primary", lambda: run(*self.control("ping")))
        until("the replicas", lambda: run(*self.control("info")).count("state=online") == 2)
        time.sleep(1)  # They rewrite their logs.

    def get_command(self, key: str) -> list[str]:
        return self.control("get", key)


class SyncedRedis(Redis):
    """With WAITAOF. A replica tells of its sync when it is next asked, or after a second, so a lone client waits long."""

    protocol = "synced-redis"

    def start(self) -> None:
        need_current("redis-server")
        super().start()

    def measure(self, keys: int, time_ms: int) -> dict[str, float | None]:
        return {**super().measure(keys, time_ms), "put": None}  # Its plain put is not synced.
