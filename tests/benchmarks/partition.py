"""Cuts three real nodes of gossip, etcd or Serf apart, and measures how soon they are together again."""

import random
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, Etcd, Gossip, run
from crowd import SerfCrowd
from place import LOOPBACK, Failure

PATIENCE_SECONDS = 180


class Parted(Cluster):
    def peer_ports(self) -> list[int]:
        return self.ports

    def write_apart(self) -> None:
        """Writes while the nodes are apart, if the system takes that."""

    def is_together(self) -> bool:
        """It must not make the nodes seek each other."""
        raise NotImplementedError

    def wait_together(self) -> float:
        began = time.monotonic()
        while time.monotonic() - began < PATIENCE_SECONDS:
            try:
                if self.is_together():
                    return time.monotonic() - began
            except Failure:
                pass  # The clients fail while their servers lack the value or a leader.
            time.sleep(0.05)
        raise Failure("the nodes do not come together")

    def heal_seconds(self, apart_seconds: int) -> float:
        """The network must be our own."""
        self.start()
        time.sleep(2)
        ports = ", ".join(map(str, self.peer_ports()))
        run("nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
            + "".join(f"add rule inet cut in th {end} {{ {ports} }} drop; " for end in ("sport", "dport")))
        try:
            self.write_apart()
            time.sleep(apart_seconds * random.uniform(5 / 8, 11 / 8))  # Serf retries every 30 s.
        finally:
            run("nft", "delete table inet cut")
        return self.wait_together()


class PartedGossip(Parted, Gossip):
    def write_apart(self) -> None:
        for node in self.nodes:
            run(*self.verb(node, "put", f"k{node}", "v"))

    def is_together(self) -> bool:
        return all(run(*self.verb(node, "clock")).count(":") == len(self.nodes) for node in self.nodes)


class PartedEtcd(Parted, Etcd):
    def peer_ports(self) -> list[int]:
        return self.raft_ports

    def is_together(self) -> bool:
        with ThreadPoolExecutor(len(self.nodes)) as pool:
            return all(pool.map(lambda node: run(*self.control(node, "--command-timeout", "200ms", "put", f"k{node}", "v")),
                                self.nodes))


class PartedSerf(Parted, SerfCrowd):
    def peer_ports(self) -> list[int]:
        return [21000 + node for node in self.nodes]

    def is_together(self) -> bool:
        return all(run("serf", "members", f"-rpc-addr={LOOPBACK}:{port}").count("alive") == len(self.nodes) for port in self.ports)
