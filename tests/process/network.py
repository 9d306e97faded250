#!/usr/bin/env python3
"""Real nodes that find each other by names and addresses that come late, move, or are wrong.

usage: network.py GOSSIP [NAME]...    NAMEs choose tests

Runs in a mount and a network namespace of its own, with its own /etc/hosts: nobody outside is asked
anything. Exits with 77, skipped, where this system makes no such namespaces.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

GOSSIP = None
SKIPPED = 77
INSIDE = "GOSSIP_NETWORK_TEST_IS_INSIDE"
PATIENCE = 60


def system(*words):
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def until(condition, what, seconds=PATIENCE):
    """Asks again and again, because what other processes do cannot be waited for otherwise."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise AssertionError("has not come about within %d s: %s" % (seconds, what))
        time.sleep(0.02)


class Node:
    def __init__(self, place, name, cluster=None):
        self.name = name
        self.directory = os.path.join(place, name)
        self.log_path = self.directory + ".log"
        self.process = None
        self.gossip("init", "--name", name, *(["--cluster", cluster] if cluster else []))

    def gossip(self, verb, *arguments, codes=(0,)):
        done = subprocess.run([GOSSIP, verb, "--dir", self.directory, *arguments], text=True,
                              capture_output=True, timeout=PATIENCE, check=False)
        if done.returncode not in codes:
            raise AssertionError("%s %s: %d\n%s%s" % (self.name, verb, done.returncode, done.stdout,
                                                      done.stderr))
        return done.stdout

    def start(self, *arguments):
        before = len(self.lines("ready")) if os.path.exists(self.log_path) else 0
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [GOSSIP, "node", "--dir", self.directory, *arguments], stderr=log)
        until(lambda: len(self.lines("ready")) > before, self.name + " is ready")

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def log(self):
        with open(self.log_path, encoding="ascii") as file:
            return file.read()

    def lines(self, event):
        return [line for line in self.log().splitlines() if " event=%s " % event in line]

    def peers(self):
        return [json.loads(line) for line in self.gossip("peers", "--json").splitlines()]


class NetworkTest(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory(prefix="gossip-network-test-")
        self.addCleanup(place.cleanup)
        self.place = place.name
        self.names({})
        self.addresses([])

    def node(self, name, cluster=None):
        node = Node(self.place, name, cluster and os.path.join(self.place, cluster, "cluster.key"))
        self.addCleanup(node.stop)
        return node

    def trio(self):
        return [self.node("n1"), self.node("n2", "n1"), self.node("n3", "n1")]

    @staticmethod
    def names(hosts):
        """Has the resolver know these names, and no others."""
        text = "".join("%s %s\n" % (address, name) for name, address in hosts.items())
        # One write of always the same size: nobody reads a file that is empty for a moment.
        with open("/etc/hosts", "r+b", buffering=0) as file:
            file.write(text.encode("ascii").ljust(1024, b"\n"))

    @staticmethod
    def addresses(addresses):
        """Gives this machine these addresses, beside 127.0.0.1, and no others."""
        system("ip", "address", "flush", "dev", "lo")
        for address in ["127.0.0.1/8", *(address + "/32" for address in addresses)]:
            system("ip", "address", "add", address, "dev", "lo")

    def await_agreement(self, nodes, addresses, seconds):
        """All are in step with all others, at these addresses."""
        def agree():
            return all(peer["state"] == "alive" and peer["in_step"] and
                       peer["address"].rsplit(":", 1)[0] in addresses
                       for node in nodes for peer in node.peers()) and all(
                           len(node.peers()) == len(nodes) - 1 for node in nodes)
        try:
            until(agree, "agreement", seconds)
        except AssertionError as error:
            raise AssertionError("%s\n%s" % (error, "\n".join(
                "%s: %s\n%s" % (node.name, node.peers(), node.log()) for node in nodes))) from None

    def test_names_come_late_and_move(self):
        """Three that name each other start before the names are there; then all move at once."""
        nodes = self.trio()
        old = ["10.1.0.1", "10.1.0.2", "10.1.0.3"]
        new = ["10.2.0.1", "10.2.0.2", "10.2.0.3"]
        self.addresses(old)
        start = time.monotonic()
        for number, node in enumerate(nodes):
            joins = ["n%d.svc:%d" % (i + 1, 7001 + i) for i in range(3) if i != number]
            node.start("--listen", ":%d" % (7001 + number), "--join", joins[0], "--join", joins[1])
        for node in nodes:
            until(lambda: len(node.lines("join-unresolved")) == 2, "two warnings")
        until(lambda: time.monotonic() - start > 5, "five seconds")
        self.names({"n%d.svc" % (i + 1): address for i, address in enumerate(old)})
        self.await_agreement(nodes, old, 10)
        nodes[0].gossip("publish", "before")
        self.await_agreement(nodes, old, 10)

        self.addresses(new)
        until(lambda: any(peer["state"] != "alive" for node in nodes for peer in node.peers()),
              "somebody is missed")
        self.names({"n%d.svc" % (i + 1): address for i, address in enumerate(new)})
        self.await_agreement(nodes, new, 10)
        for node in nodes:
            node.gossip("publish", "after")
        for node in nodes:
            # "In step" tells of the last exchange, which may lie before these events.
            until(lambda: len(node.gossip("log").splitlines()) == 4, "all events", 10)
            self.assertEqual(len(node.lines("join-unresolved")), 2)

    def test_moved_at_once(self):
        """Names that are right when the addresses change: nobody has to fall silent first."""
        nodes = self.trio()
        self.addresses(["10.1.0.1"])
        self.names({"all.svc": "10.1.0.1"})
        nodes[0].start("--listen", ":7001")
        for number, node in enumerate(nodes[1:]):
            node.start("--listen", ":%d" % (7002 + number), "--join", "all.svc:7001")
        self.await_agreement(nodes, ["10.1.0.1"], 20)
        self.names({"all.svc": "10.2.0.1"})
        self.addresses(["10.2.0.1"])
        self.await_agreement(nodes, ["10.2.0.1"], 10)

    def guest(self, name, line):
        node = self.node(name)
        shutil.rmtree(node.directory)
        node.gossip("join", "--name", name, line.strip())
        return node

    @staticmethod
    def ways(node):
        with open(os.path.join(node.directory, "inviter"), encoding="ascii") as file:
            return file.read().splitlines()

    @staticmethod
    def invite(node, *words):
        """Returns the addresses of an invitation, and the warning."""
        done = subprocess.run([GOSSIP, "invite", "--dir", node.directory, "--json", *words], text=True,
                              capture_output=True, timeout=PATIENCE, check=True)
        return json.loads(done.stdout)["address"], done.stderr

    def test_guest_follows_the_host_name(self):
        socket.sethostname("office")
        self.addresses(["10.1.0.1", "10.3.0.1"])
        self.names({"office": "10.1.0.1"})
        office = self.node("n1")
        office.start()
        shop = self.guest("n2", office.gossip("invite"))
        self.assertEqual(sorted(self.ways(shop)[:2]) + self.ways(shop)[2:],
                         ["10.1.0.1:7001", "10.3.0.1:7001", "office:7001"])
        shop.start("--listen", ":7002")
        self.await_agreement([office, shop], ["10.1.0.1", "10.3.0.1"], PATIENCE)
        self.names({})
        self.addresses(["10.2.0.1"])
        until(lambda: shop.lines("peer-silent"), "the office is missed")
        self.names({"office": "10.2.0.1"})
        self.await_agreement([office, shop], ["10.2.0.1"], PATIENCE)
        self.assertEqual(shop.lines("join-unresolved") + shop.lines("join-unanswered"), [])

        shop.gossip("stop")
        shop.gossip("renew", "node", "--invitation", office.gossip("invite", "--address", "office").strip())
        self.assertEqual(self.ways(shop), ["office:7001"])

    def test_name_that_leads_to_loopback_is_no_way(self):
        self.addresses(["10.1.0.1"])
        self.names({"raspberrypi": "127.0.1.1"})
        socket.sethostname("raspberrypi")
        office = self.node("n1")
        office.start()
        shop = self.guest("n2", office.gossip("invite"))
        self.assertEqual(self.ways(shop), ["10.1.0.1:7001", "raspberrypi:7001"])
        office.stop()
        with socket.socket(type=socket.SOCK_DGRAM) as here, socket.socket(type=socket.SOCK_DGRAM) as other:
            here.bind(("127.0.1.1", 7001))
            other.bind(("127.0.2.2", 7001))
            with open(os.path.join(shop.directory, "inviter"), "a", encoding="ascii") as file:
                file.write("no address\r\n127.0.2.2:7001\r\n")
            shop.start("--listen", ":7002")
            other.settimeout(PATIENCE)
            for _ in range(2):  # By the second hello there, the name has had its turn.
                other.recv(2000)
            self.assertRaises(BlockingIOError, here.recv, 2000, socket.MSG_DONTWAIT)
        self.assertIn('"no address", which is no address', shop.log())

    def test_what_an_invitation_holds(self):
        self.addresses(["10.1.0.1"])
        office = self.node("n1")
        office.start()
        for name, more in (("office.example", ",office.example:7001"), ("localhost", ""), ("(none)", ""),
                           ("123456789012", ""), ("a,b", ""), ("a:1", ""), ("", "")):
            socket.sethostname(name)
            self.assertEqual(self.invite(office), ("10.1.0.1:7001" + more, ""), name)
        self.assertEqual(self.invite(office, "--address", "a,[::1]", "--address", "10.0.0.1:9,10.0.0.2")[0],
                         "a:7001,[::1]:7001,10.0.0.1:9,10.0.0.2:7001")
        office.stop()
        self.names({"office": "127.0.1.1"})
        office.start("--listen", "office:7001")
        self.assertIn("no other machine can use this line", self.invite(office)[1])
        office.stop()
        office.start("--advertise", "office")
        self.assertEqual(self.invite(office)[0], "office:7001")
        other = self.node("n2", "n1")
        other.start("--listen", ":7002", "--join", "10.1.0.1")
        other.gossip("wait", "in-step")

    def plug_in(self, address):
        """A broadcast on this interface reaches only the sockets of this namespace."""
        system("ip", "link", "add", "lan", "type", "veth", "peer", "name", "wall")
        self.addCleanup(system, "ip", "link", "delete", "lan")
        for name in "lan", "wall":
            system("ip", "link", "set", name, "addrgenmode", "none", "up")
        system("ip", "address", "add", address, "dev", "lan", *(["nodad"] if ":" in address else []))

    def find_on_lan(self, address, shown):
        nodes = self.trio()
        stranger = self.node("other")
        for number, node in enumerate([stranger, *nodes]):
            node.start("--listen", ":%d" % (7001 + number), "--lan")
        self.plug_in(address)
        self.await_agreement(nodes, [shown], PATIENCE)
        self.assertEqual(stranger.peers(), [])
        self.assertEqual(set(json.loads(stranger.gossip("status", "--json"))["datagrams"].values()), {0})

    def test_lan_over_ipv4(self):
        self.find_on_lan("192.168.1.10/24", "192.168.1.10")

    def test_lan_over_ipv6(self):
        if not os.path.exists("/proc/net/if_inet6"):
            self.skipTest("this system has no IPv6")
        self.find_on_lan("fe80::10/64", "[fe80::10%lan]")

    def test_lan_says_what_is_wrong(self):
        node = self.node("n1")
        node.gossip("node", "--listen", "127.0.0.1:7001", "--lan", codes=(78,))
        with socket.socket(type=socket.SOCK_DGRAM) as taken:
            taken.bind(("", 17001))
            node.gossip("node", "--lan", codes=(78,))
        self.plug_in("192.168.1.10/24")
        self.rules("chain f { type filter hook output priority 0; udp dport 17001 drop; }")
        node.start("--lan")
        until(lambda: node.lines("lan-failed"), "the log tells")

    def test_goodbye(self):
        one, two = self.node("n1"), self.node("n2", "n1")
        one.start("--listen", "127.0.0.1:7001", "--period", "200ms")
        two.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7001")
        self.await_agreement([one, two], ["127.0.0.1"], PATIENCE)
        two.gossip("stop")
        until(lambda: one.lines("peer-stopped"), "the log tells")
        self.assertEqual([(peer["state"], peer["stopped"]) for peer in one.peers()], [("silent", True)])
        self.assertRegex(one.gossip("peers"), r"(?s)n2 .* unheard .*\nn2 has stopped\n")
        self.assertEqual(one.lines("peer-silent"), [])
        two.stop()
        two.start("--listen", "127.0.0.1:7002")
        self.await_agreement([one, two], ["127.0.0.1"], PATIENCE)
        two.stop()
        until(lambda: "--join, or use --lan" in one.gossip("status", codes=(0, 1)), "the warning")
        self.assertEqual([(peer["state"], peer["stopped"]) for peer in one.peers()], [("silent", False)])

    def test_dir_that_is_none(self):
        mounted = os.path.join(self.place, "mounted")
        os.mkdir(mounted)
        with socket.socket(socket.AF_UNIX) as old:
            old.bind(mounted + "/api.sock")
        for verb in ["status"], ["put", "k", "v"], ["get", "k"]:
            for path, advice in (mounted, "mount its directory"), ("http://127.0.0.1:9", "needs a token"), \
                                ("tcp://127.0.0.1:9", "http://HOST:PORT"):
                said = subprocess.run([GOSSIP, *verb, "--dir", path], text=True, capture_output=True,
                                      timeout=PATIENCE, check=False).stderr
                self.assertIn(advice, said)
                self.assertNotIn("gossip init", said)

    def test_join_answers_and_falls_silent(self):
        one, two = self.node("n1"), self.node("n2", "n1")
        one.start("--listen", "127.0.0.1:7001", "--period", "300")
        two.start("--listen", "127.0.0.1:7002", "--period", "300", "--join", "127.0.0.1:7001")
        two.gossip("wait", "in-step")
        self.assertNotIn("--join", two.gossip("peers"))
        one.stop()
        until(lambda: "--join" in two.gossip("peers"), "n1 is missed")
        self.assertIn("\n--join 127.0.0.1:7001: the node there no longer answers\n",
                      two.gossip("peers"))

    def test_joined_nobody(self):
        """The key of the cluster was forgotten: the log, peers and status tell."""
        one, two = self.node("n1"), self.node("n2")
        one.start("--listen", "127.0.0.1:7001")
        two.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7001")
        self.assertIn("\n--join 127.0.0.1:7001: nobody has answered there yet\n",
                      two.gossip("peers"))
        two.gossip("status", "--exit-code", codes=(1,))
        until(lambda: two.lines("join-unanswered"), "a warning")
        line, = two.lines("join-unanswered")
        self.assertIn(" join=127.0.0.1:7001 ", line)
        self.assertIn("did you forget --cluster?", line)
        self.assertIn("it has never met another member", two.gossip("peers"))
        # Now each knows where the other is, and hears from there what is of another cluster.
        one.stop()
        one.start("--listen", "127.0.0.1:7001", "--join", "127.0.0.1:7002")
        until(lambda: one.lines("join-unanswered"), "the other's warning")
        self.assertIn("a node of another cluster is there", one.lines("join-unanswered")[0])
        # Whoever is told to join itself alone lacks nobody.
        two.stop()
        two.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7002")
        until(lambda: two.gossip("peers") == "no peers are known\n", "it has found itself")
        two.gossip("status", "--exit-code")

    def test_two_of_a_name(self):
        """A node is made anew in place of another: which of them is silent can be told."""
        one, old = self.node("n1"), self.node("n2", "n1")
        one.start("--listen", "127.0.0.1:7001")
        old.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7001")
        old.gossip("publish", "one")
        old.gossip("wait", "--timeout", "20", "in-step")
        old_key = one.peers()[0]["key"]
        old.stop()
        shutil.rmtree(old.directory)
        new = self.node("n2", "n1")
        new.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7001")
        new.gossip("publish", "two")
        until(lambda: one.lines("peer-silent"), "the old one is missed")
        new_key, = {peer["key"] for peer in one.peers()} - {old_key}
        self.assertIn(" key=" + old_key[:16], one.lines("peer-silent")[0])
        self.assertIn(" node=n2 ", one.lines("namesake")[0])
        self.assertIn(" key=" + new_key[:16], one.lines("namesake")[0])
        until(lambda: len(json.loads(one.gossip("clock", "--json"))["clock"]) == 2, "both events")
        clock = json.loads(one.gossip("clock", "--json"))["clock"]
        self.assertEqual({peer["author"] for peer in one.peers()}, set(clock))
        for author in clock:
            self.assertIn("\n%s " % author, one.gossip("peers"))

    def test_asked_at_one_of_several(self):
        """A firewall lets in only answers from where was asked; the node listens everywhere."""
        if not shutil.which("nft"):
            self.skipTest("there is no nft")
        self.addresses(["10.1.0.1", "10.1.0.2"])
        one, two = self.node("n1"), self.node("n2", "n1")
        subprocess.run(["nft", "-f", "-"], check=True, text=True, input=(
            "table inet wall { chain in { type filter hook input priority 0; policy accept;\n"
            "udp dport 7002 ct state != established drop\n}\n}\n"))
        self.addCleanup(subprocess.run, ["nft", "delete", "table", "inet", "wall"], check=True)
        one.start("--listen", ":7001")
        two.start("--listen", "10.1.0.1:7002", "--join", "10.1.0.2:7001")
        two.gossip("wait", "--timeout", "20", "in-step")

    def test_good_beside_bad(self):
        """A name that never comes keeps nobody from the other; what can never be one is refused."""
        one, two, _ = self.trio()
        one.start("--listen", "127.0.0.1:7001")
        two.start("--listen", "127.0.0.1:7002", "--join", "nobody.svc:7001",
                  "--join", "127.0.0.1:7001")
        two.gossip("wait", "--timeout", "20", "in-step")
        until(lambda: two.lines("join-unresolved"), "a warning")
        self.assertIn("join=nobody.svc:7001", two.lines("join-unresolved")[0])
        two.stop()
        for never in ("127.0.0.300:1", "name:", "name:0", "a..b:1", "[fe80::1]:1"):
            two.gossip("node", "--listen", "127.0.0.1:7002", "--join", never, codes=(78,))

    def test_name_lists_only_this_node(self):
        one, two, _ = self.trio()
        for node, address in (one, "127.0.1.1"), (two, "127.0.1.2"):
            self.names({"ring": address})
            node.start("--listen", address + ":7001", "--join", "ring:7001")
            until(lambda node=node: "--join" not in node.gossip("peers"), "it finds itself")
        self.await_agreement([one, two], ["127.0.1.1", "127.0.1.2"], 20)

    def test_address_comes_late(self):
        one = self.node("n1")
        with open(one.log_path, "wb") as log:
            one.process = subprocess.Popen([GOSSIP, "node", "--dir", one.directory, "--listen",
                                            "10.9.0.1:7001"], stderr=log)
        until(lambda: "this waits" in one.log(), "it says that it waits")
        self.addresses(["10.9.0.1"])
        one.gossip("wait", "up")
        self.node("n2").gossip("node", "--listen", "10.9.0.2:7001", codes=(75,))

    def test_only_a_cable(self):
        system("ip", "link", "add", "cable1", "type", "veth", "peer", "name", "cable2")
        self.addCleanup(system, "ip", "link", "delete", "cable1")
        for end in "12":
            system("ip", "link", "set", "cable" + end, "up")
            system("ip", "address", "add", "fe80::%s/64" % end, "dev", "cable" + end, "nodad")
        one, two, _ = self.trio()
        one.start("--listen", ":7001")
        two.start("--listen", "[fe80::2%cable2]:7002", "--join", "[fe80::1%cable2]:7001")
        self.await_agreement([one, two], ["[fe80::1%cable2]", "[fe80::2%cable1]"], 20)
        done = subprocess.run([GOSSIP, "invite", "--dir", one.directory], capture_output=True,
                              text=True, check=True)
        self.assertIn("no other machine can use this line", done.stderr)

    def rules(self, *rules):
        """Filters datagrams between the addresses of this machine."""
        if not shutil.which("nft"):
            self.skipTest("nft is not installed")
        subprocess.run(["nft", "-f", "-"], text=True, check=True, input="table ip t {\n%s\n}\n" % "\n".join(rules))
        self.addCleanup(system, "nft", "delete", "table", "ip", "t")

    def test_published_port(self):
        """n1 sees n2 at an address that n3 cannot reach. n2 cannot begin a talk with n3."""
        self.rules("chain d { type nat hook output priority -100;",
                   "  ip daddr 127.0.9.9 udp dport 8001 dnat to 127.0.1.2:7001; }",
                   "chain f { type filter hook output priority -150;",
                   "  ip saddr 127.0.1.3 ip daddr 127.0.1.2 drop",
                   "  ip saddr 127.0.1.2 ip daddr 127.0.1.3 ct state new drop; }")
        one, two, three = self.trio()
        one.start("--listen", "127.0.1.1:7001")
        two.start("--listen", "127.0.1.2:7001", "--join", "127.0.1.1:7001", "--advertise", "127.0.9.9:8001")
        three.start("--listen", "127.0.1.3:7001", "--join", "127.0.1.1:7001")
        until(lambda: ("n2", "127.0.9.9:8001", "alive") in
              [(peer["name"], peer["address"], peer["state"]) for peer in three.peers()], "n3 meets n2")

    def test_behind_a_hub(self):
        self.rules("chain f { type filter hook output priority 0;",
                   "  ip saddr . ip daddr { 127.0.1.2 . 127.0.1.3, 127.0.1.3 . 127.0.1.2 } drop; }")
        one, two, three = self.trio()
        key = os.path.join(one.directory, "cluster.key")
        for number, node in enumerate((one, two, three), 1):
            node.start("--listen", "127.0.1.%d:7001" % number, "--join", "127.0.1.1:7001", "--period", "100ms")
        dot = two.gossip("publish", "x").strip()
        self.assertEqual(json.loads(two.gossip("wait", "received", dot, "--by", "2", "--json")),
                         {"dot": dot, "received_by": 2, "indirect": 1})
        two.gossip("wait", "received", dot, "--by", "2", "--direct", "--timeout", "0", codes=(4,))
        self.assertIn("1 indirect", two.gossip("status"))
        self.assertIn("no member", two.gossip("remove", "--cluster", key, "--silent-for", "1ms"))
        two.stop()
        two.gossip("renew", "node", "--cluster", key)
        two.start("--listen", "127.0.1.2:7001", "--join", "127.0.1.1:7001", "--period", "100ms")
        two.gossip("wait", "received", two.gossip("publish", "y").strip(), "--by", "2")
        two.gossip("renew", "cluster", "--cluster", key)
        three.stop()
        until(lambda: "n3 is out" in two.gossip("remove", "--cluster", key, "--silent-for", "1s"), "n3 is removed")
        one.stop()
        until(lambda: all(peer["state"] != "alive" for peer in two.peers()), "n2 is alone")
        two.gossip("remove", "--cluster", key, "--silent-for", "1ms", codes=(1,))

    def test_keys_and_conflicts_are_counted(self):
        one, two, _ = self.trio()
        one.start("--listen", "127.0.0.1:7001")
        two.start("--listen", "127.0.0.1:7002")
        two.gossip("bootstrap")
        for node, words in ((one, "put both 1"), (two, "put both 2"), (one, "put kept 1"), (two, "put kept 2"),
                            (two, "delete kept"), (one, "put gone 1"), (one, "delete gone")):
            node.gossip(*words.split())
        two.stop()
        two.start("--listen", "127.0.0.1:7002", "--join", "127.0.0.1:7001")
        two.gossip("wait", "caught-up")
        status = json.loads(two.gossip("status", "--json"))
        self.assertEqual((status["keys"], status["conflicts"]), (2, 1))
        self.assertTrue(json.loads(two.gossip("get", "kept", "--json"))["concurrent_delete"])
        self.assertNotIn("concurrent_delete", two.gossip("get", "both", "--json", codes=(5,)))

    def test_guest_expires(self):
        one = self.node("n1")
        one.start("--listen", "127.0.0.1:7001", "--period", "100ms")
        line = one.gossip("invite", "--expire-after", "6s").strip()
        self.assertEqual(json.loads(one.gossip("invite", "--list", "--json"))["expire_after_ms"], 6000)
        guest = self.node("n2")
        shutil.rmtree(guest.directory)
        guest.gossip("join", "--name", "n2", line)
        guest.start("--listen", "127.0.0.1:7002", "--period", "100ms")
        guest.gossip("wait", "received", guest.gossip("publish", "kept").strip())
        # A node that hears nobody removes nobody.
        self.node("n3", "n1").start("--listen", "127.0.0.1:7003", "--join", "127.0.0.1:7001", "--period", "100ms")
        one.gossip("wait", "received", one.gossip("publish", "all").strip(), "--by", "2")
        guest.stop()
        until(lambda: one.lines("expired"), "the guest is removed")
        self.assertIn('"state":"evicted"', one.gossip("members", "--json"))
        self.assertIn("kept", one.gossip("log"))

    def watch(self, targets):
        """Starts Prometheus with the shipped rules, a minute made half a second. Returns who fires."""
        if not shutil.which("prometheus"):
            self.skipTest("prometheus is not installed")
        with open(os.path.join(os.path.dirname(__file__), "../../deploy/prometheus/gossip.rules.yml"),
                  encoding="utf-8") as file:
            rules = re.sub(r"for: (\d+)m", lambda match: "for: %dms" % (500 * int(match[1])), file.read())
        settings = {"global": {"scrape_interval": "250ms", "evaluation_interval": "250ms"},
                    "rule_files": ["rules.yml"],
                    "scrape_configs": [{"job_name": "gossip", "static_configs": [{"targets": targets}]}]}
        for name, text in ("rules.yml", rules), ("prometheus.yml", json.dumps(settings)):
            with open(os.path.join(self.place, name), "w", encoding="utf-8") as file:
                file.write(text)
        server = subprocess.Popen(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
                                   "--web.listen-address=127.0.0.1:9090"], cwd=self.place,
                                  stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def ask(query):
            try:
                with opener.open("http://127.0.0.1:9090/api/v1/query?query=" + query, timeout=PATIENCE) as answer:
                    return [one["metric"] for one in json.load(answer)["data"]["result"]]
            except OSError:
                return []
        until(lambda: len(ask("gossip_ready")) == len(targets), "Prometheus scrapes all")
        return lambda over="": {(one["alertname"], one["instance"].split(":")[0])
                                for one in ask("ALERTS" + over) if one["alertstate"] == "firing"}

    def test_alerts(self):
        self.rules("chain f { type filter hook output priority 0; }")
        self.addresses(["10.8.0.1", "10.8.0.2", "10.8.0.3"])
        small = os.path.join(self.place, "small")
        os.mkdir(small)
        system("mount", "-t", "tmpfs", "-o", "size=64m", "none", small)
        self.addCleanup(system, "umount", small)
        nodes = [self.node("n1"), self.node("n2", "n1"), Node(small, "n3", self.place + "/n1/cluster.key")]
        self.addCleanup(nodes[2].stop)

        def start(number):
            nodes[number - 1].start("--listen", "10.8.0.%d:7001" % number, "--join", "10.8.0.1:7001", "--period",
                                    "100ms", "--unheard-after", "8s", "--http", "10.8.0.%d:9464" % number,
                                    "--http-open")
            if number > 1 or nodes[1].process:
                nodes[number - 1].gossip("wait", "caught-up")

        def fires(alert, number):
            until(lambda: (alert, "10.8.0.%d" % number) in firing(), alert)

        def ends(*alerts):
            until(lambda: not any(alert in alerts for alert, _ in firing()), "the end of " + alerts[0])

        for number in 1, 2, 3:
            start(number)
        firing = self.watch(["10.8.0.%d:9464" % number for number in (1, 2, 3)])
        for number in 3, 2, 1:
            writer = subprocess.Popen("while echo x; do sleep 0.01; done | %s publish --dir %s --lines" % (
                GOSSIP, nodes[number % 3].directory), shell=True, stdout=subprocess.DEVNULL, start_new_session=True)
            nodes[number - 1].gossip("stop")
            nodes[number - 1].stop()
            start(number)
            os.killpg(writer.pid, 9)
            writer.wait()
        # A busy machine may take longer for a start than the shortened rules allow. The small disk
        # does fill under such a load.
        self.assertEqual({alert for alert, _ in firing("[5m]")} - {"GossipDown", "GossipDiskFills"}, set())

        system("nft", "add rule ip t f ip saddr 10.8.0.3 udp dport 7001 drop")
        fires("GossipMemberUnheard", 1)
        self.assertIn("n3 is unheard", nodes[0].gossip("status", "--exit-code", codes=(1,)))
        system("nft", "flush chain ip t f")
        for node in nodes:
            node.gossip("wait", "received", node.gossip("publish", "back").strip(), "--by", "2")
        ends("GossipMemberUnheard", "GossipAlone")

        system("nft", "add rule ip t f ip daddr 10.8.0.2 udp length > 420 drop")
        nodes[0].gossip("publish", "x" * 5000)
        fires("GossipStuck", 2)
        fires("GossipStuck", 1)
        self.assertIn("this node is stuck: it lacks n1:", nodes[1].gossip("status"))
        until(lambda: "kind=stuck" in "".join(nodes[1].lines("trouble")), "the log tells")
        system("nft", "flush chain ip t f")
        ends("GossipStuck")

        with open(os.path.join(small, "other"), "wb") as file:
            room = os.statvfs(small)
            file.write(bytes(room.f_bavail * room.f_frsize - 8000000))
        fires("GossipDiskLow", 3)
        os.remove(os.path.join(small, "other"))
        ends("GossipDiskLow")


def run_inside():
    """Starts this script anew, in namespaces of its own."""
    words = ["unshare", "--map-root-user", "--mount", "--net", "--uts"]
    if not shutil.which("ip") or not shutil.which("unshare") or \
            subprocess.run([*words, "true"], stderr=subprocess.DEVNULL, check=False).returncode:
        print("skipped: this system does not let us make namespaces, or lacks unshare or ip")
        sys.exit(SKIPPED)
    os.environ[INSIDE] = "1"
    os.execvp(words[0], [*words, sys.executable, *sys.argv])


def set_up():
    system("ip", "link", "set", "lo", "up")
    for path, text in (("/etc/hosts", ""), ("/etc/nsswitch.conf", "hosts: files\n")):
        with tempfile.NamedTemporaryFile("w", delete=False) as file:
            file.write(text)
        os.chmod(file.name, 0o644)
        system("mount", "--bind", file.name, path)
        os.unlink(file.name)


if __name__ == "__main__":
    if INSIDE not in os.environ:
        run_inside()
    set_up()
    GOSSIP = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
