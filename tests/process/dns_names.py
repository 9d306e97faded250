#!/usr/bin/env python3
"""The recipe for services by DNS name in docs/how-to/registry.md, with a real dnsmasq on loopback.

usage: dns_names.py GOSSIP [NAME]...    GOSSIP is the command; NAMEs choose tests
"""

import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import GOSSIP, OK, OWN_ADDRESS, gossip, wait_until
from sidecar import SidecarFixture

PAGE = (Path(__file__).resolve().parents[2] / "docs/how-to/registry.md").read_text(encoding="utf-8")
PATH = f"{os.path.dirname(GOSSIP)}:{os.environ['PATH']}:/usr/sbin"
HOST, PORT = OWN_ADDRESS.partition(":")[0], 7053
QUICK = "--period", "100ms", "--probe-period", "200ms", "--alone-after", "1ms"
NO_SUCH_NAME = 3


def resolve(name):
    """The addresses that our dnsmasq gives for a name, sorted; None if it does not answer."""
    labels = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
    question = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(1)
        client.connect((HOST, PORT))
        try:
            client.send(question)
            answer = client.recv(512)
        except (ConnectionRefusedError, TimeoutError):
            return None
    assert answer[3] & 15 in (0, NO_SUCH_NAME), answer
    records = list(struct.iter_unpack("!6xI2x4s", answer[len(question):]))
    assert all(ttl == 0 for ttl, _ in records), "a cache would keep a dead service"
    return sorted(socket.inet_ntoa(address) for _, address in records)


class DnsTest(SidecarFixture):
    def setUp(self):
        super().setUp()
        self.node = self.start(self.n1, *QUICK)
        os.chmod(self.root, 0o755)  # dnsmasq gives up the rights of root.
        recipe = re.search(r"(?s)# checked by tests/process/dns_names.py\n(.*?)```", PAGE)[1]
        # Our dnsmasq has an address of its own, reads no file of the machine, and asks no other server.
        apart = f"--listen-address={HOST} --port={PORT} --conf-file=/dev/null --pid-file= --no-hosts --no-resolv --log-facility=-"
        recipe, count = re.subn(r"--listen-address=\S+", apart, recipe.replace("/run/", self.root + "/"))
        self.assertEqual(count, 1)
        self.spawn("bash", "-c", f"umask 022; trap 'kill $(jobs -p); wait' TERM\n{recipe}wait",
                   env={"PATH": PATH, "GOSSIP_DIR": self.n1})
        wait_until(lambda: os.path.exists(self.path("gossip-dns/services")), "the first run of the script")

    def await_name(self, service, *addresses):
        wait_until(lambda: resolve(service + ".svc.internal") == list(addresses), f"{service} has {addresses}")

    def test_a_name_follows_its_services_and_their_nodes(self):
        n2 = self.init("n2", cluster=f"{self.n1}/cluster.key")
        other = self.start(n2, "--join", self.node.address, *QUICK)
        self.await_name("web")
        Path(self.path("healthy")).touch()
        self.spawn(GOSSIP, "announce", "--dir", self.n1, "--interval", "200ms", "svc/web/n1", "10.0.0.1:8080",
                   "--", "test", "-e", "healthy", stderr=subprocess.DEVNULL)
        self.assertEqual(gossip("put", "--dir", n2, "svc/web/n2", "10.0.0.2:8080").code, OK)
        self.await_name("web", "10.0.0.1", "10.0.0.2")
        os.remove(self.path("healthy"))
        self.await_name("web", "10.0.0.2")
        other.end(signal.SIGKILL)
        self.await_name("web")
        self.start(n2, "--join", self.node.address, *QUICK)
        self.await_name("web", "10.0.0.2")

    def test_only_names_and_addresses_reach_the_file(self):
        for number, value in enumerate([
                "", "web", "10.0.0", "10.0.0.256", "010.0.0.1", "10.0.0.1.5", "10.0.0.1:", " 10.0.0.1", "10.0.0.1 bank.example",
                "10.0.0.1:80 bank.example", "10.0.0.1\tbank.example", "10.0.0.1\n", "x\nput\tsvc/web/x\t10.0.0.1",
                "10.0.0.1:$(touch run)", "::1", "１0.0.0.1", b"10.0.0.1\xff"]):
            self.do("put", f"svc/web/{number}", value)
        for key in "svc/bank.example #/a", "svc/a.b/c", "svc//a", "svc/web", f"svc/{'x' * 64}/a":
            self.do("put", key, "10.0.0.1")
        context = json.loads(gossip("get", "--dir", self.n1, "--json", "svc/db/a").out)["context"]
        for value in "10.0.0.8:5432", "10.0.0.9:5432":  # Of a conflict, the newest value counts.
            self.do("put", "--context", context, "svc/db/a", value)
        self.do("put", "svc/last/a", "192.168.0.255")
        self.await_name("last", "192.168.0.255")
        self.assertEqual(self.lines("gossip-dns/services"), ["10.0.0.9 db.svc.internal", "192.168.0.255 last.svc.internal"])
        self.assertEqual(resolve("web.svc.internal"), [])
        self.assertFalse(os.path.exists(self.path("run")))


if __name__ == "__main__":
    if not shutil.which("dnsmasq", path=PATH):
        print("skipped: there is no dnsmasq; install dnsmasq-base")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
