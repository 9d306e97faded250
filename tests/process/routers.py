#!/usr/bin/env python3
"""Real nodes behind the kernel's own NAT, a balancer and firewalls.

usage: routers.py GOSSIP [NAME]...

With GOSSIP_TEST_FEW, it leaves out the stories that take minutes. GOSSIP_RELEASE names the command of
a release, which then runs at the office.
"""

import os
import sys
import time
import unittest

import machines
from machines import until

GOSSIP = None
OFFICE, OUTER = "203.0.113.1", "203.0.113.2"
FEW = "GOSSIP_TEST_FEW" in os.environ


def make_router(router, timeout_s):
    router.run(f"""sysctl -qw net.ipv4.ip_forward=1
        nft 'add table ip r; add chain ip r out {{ type nat hook postrouting priority 100; }}
             add chain ip r pre {{ type nat hook prerouting priority -100; }}
             add chain ip r in {{ type filter hook input priority 0; }}; add rule ip r in ct state new drop'
        sysctl -qw net.netfilter.nf_conntrack_udp_timeout={timeout_s}""")


def masquerade(router):
    router.run("nft add rule ip r out oifname office masquerade")


def meet(office, shop, address, writes):
    office.command = os.environ.get("GOSSIP_RELEASE", office.command)
    office.init()
    shop.init(office)
    office.start()
    shop.start("--join", address)
    shop.gossip("put", "--received-by", "1", "--timeout", "1min", "hello", "1")
    if writes:
        shop.spawn("sh", "-c", f"for i in $(seq 600); do [ -d {shop.directory} ] || exit; "
                   f"{shop.command} put --dir {shop.directory} sale $i; sleep 1; done")


def shop_behind_nat(site, timeout_s, writes):
    office, router, shop = site.machines("office", "router", "shop")
    site.cable(office, OFFICE, router, OUTER)
    site.cable(router, "192.168.1.1", shop, "192.168.1.2")
    shop.run("ip route add default via 192.168.1.1")
    make_router(router, timeout_s)
    masquerade(router)
    meet(office, shop, OFFICE, writes)
    return office, router, shop


def restart_router(router, address):
    """With its address, a router loses its entries."""
    router.run(f"nft flush chain ip r out; ip address flush dev office; sleep 1; ip address add {address}/24 dev office")


def time_to_return(office, shop):
    office.gossip("put", "price", "2")
    return round(until(lambda: shop.has("price"), "the shop is back", 90))


def router_comes_late(site, timeout_s, late_s, writes, returns=False):
    office, router, shop = shop_behind_nat(site, timeout_s, writes)
    shop.kill()
    restart_router(router, OUTER)
    shop.start("--join", OFFICE)
    time.sleep(late_s)
    masquerade(router)
    seconds = time_to_return(office, shop)
    assert office.peer(shop)["address"] != OUTER + ":7001", "the router had no dead entry"
    if returns:
        until(lambda: office.peer(shop)["address"] == OUTER + ":7001", "the shop is at its usual port", 240)
        shop.gossip("put", "--received-by", "1", "--timeout", "1min", "back", "1")
    return seconds


def router_restarts(site, address, late_s, writes):
    office, router, shop = shop_behind_nat(site, 120, writes)
    restart_router(router, address)
    time.sleep(late_s)
    masquerade(router)
    return time_to_return(office, shop)


def server_behind_balancer_dies(site, writes):
    office, spare, balancer, shop = site.machines("office", "spare", "balancer", "shop")
    for number, server in enumerate((office, spare)):
        site.cable(server, f"10.0.{number}.2", balancer, f"10.0.{number}.1")
        server.run(f"ip route add default via 10.0.{number}.1")
    site.cable(balancer, OFFICE, shop, OUTER)
    make_router(balancer, 120)
    balancer.drop("iifname shop ct status ! dnat", "oifname shop ct status ! dnat", hook="forward")
    balancer.run(f"nft add rule ip r pre ip daddr {OFFICE} dnat to 10.0.0.2")
    meet(office, shop, OFFICE, writes)
    spare.init(office)
    spare.start("--join", "10.0.0.2")
    until(lambda: spare.has("hello"), "the second server has caught up")
    office.kill()
    balancer.run(f"nft 'flush chain ip r pre; add rule ip r pre ip daddr {OFFICE} dnat to 10.0.1.2'")
    return time_to_return(spare, shop)


def two_servers(site):
    office, shop = site.machines("office", "shop")
    site.cable(office, OFFICE, shop, OUTER)
    meet(office, shop, OFFICE, False)
    return office, shop


def are_at_usual_ports(office, shop):
    return all(a.peer(b)["address"].endswith(":7001") for a, b in ((office, shop), (shop, office)))


def partition_moves_nobody(site, wall, seconds):
    servers = office, shop = two_servers(site)
    for server in servers:
        server.drop("meta l4proto udp")
    until(lambda: all(a.peer(b)["state"] == "silent" for a, b in (servers, servers[::-1])), "both are silent")
    time.sleep(seconds)
    for server in servers:
        server.drop(*wall)
    took = time_to_return(office, shop)
    for number in range(8):
        shop.gossip("put", "--received-by", "1", "--timeout", "1min", "later", str(number))
        time.sleep(1)
    assert are_at_usual_ports(office, shop)
    assert all("address=" not in line or ":7001" in line for server in servers for line in server.log().splitlines()
               if "event=peer-alive" in line)
    return took


def both_restart_after_another_port(site):
    """Only the flow between the usual ports is dead, so both try other ones."""
    servers = office, shop = two_servers(site)
    for server in servers:
        server.drop("udp sport 7001 udp dport 7001")
    took = time_to_return(office, shop)
    shop.gossip("put", "--received-by", "1", "--timeout", "1min", "moved", "1")
    assert not are_at_usual_ports(office, shop)
    for server in servers:
        server.kill()
    for server in servers:
        server.drop()
        server.start()
    office.gossip("put", "again", "1")
    until(lambda: shop.has("again") and are_at_usual_ports(office, shop), "they meet without --join")
    return took


def own_firewall_is_logged(site):
    office, shop = two_servers(site)
    shop.kill()
    shop.drop("udp dport 7001", hook="output")
    shop.start("--verbose")
    until(lambda: f'event=send-refused address={OFFICE}:7001 reason="Operation not permitted"' in shop.log(), "the refusal is logged")
    assert f"event=greeting address={OFFICE}:7001 kind=hello" in shop.log()
    assert "refused by this machine" in shop.gossip("status").stdout
    office.kill()


def advice_names_this_machine(site, is_loopback):
    cause = "listens only on loopback" if is_loopback else "has no route to that address"
    options = ["--listen", "127.0.0.1:7001"] if is_loopback else []
    office, shop = two_servers(site)
    line = office.gossip("invite", "--address", "127.0.0.1" if is_loopback else OFFICE).stdout.strip()
    shop.kill()
    if not is_loopback:
        shop.run("ip address flush dev office")
    shop.start(*options)
    until(lambda: cause in shop.gossip("status").stdout, "status names the cause for a member")
    assert "firewall" not in shop.gossip("status").stdout
    shop.kill()
    shop.directory += "-new"
    said = shop.gossip("join", line, "--name", "new", "--timeout", "1s", check=False).stderr
    assert ("that is loopback" if is_loopback else cause) in said, said
    shop.directory += "er"
    shop.init(office)
    shop.start("--join", OFFICE, *options)
    until(lambda: cause in shop.gossip("status").stdout and cause in shop.log(), "status and log name the cause for a join")


ONLY_7001 = ("udp sport != 7001", "udp dport != 7001")


class RoutersTest(unittest.TestCase):
    def test_nodes_come_back(self):
        stories = [(router_comes_late, 30, 3, False), (router_comes_late, 120, 25, True),
                   (router_restarts, "203.0.113.9", 0, False), (server_behind_balancer_dies, True),
                   (partition_moves_nobody, (), 12), (partition_moves_nobody, ONLY_7001, 12),
                   (both_restart_after_another_port,), (own_firewall_is_logged,),
                   (advice_names_this_machine, True), (advice_names_this_machine, False)]
        if not FEW:
            stories += [(router_comes_late, timeout_s, late_s, writes, late_s == 3)
                        for timeout_s in (30, 120) for late_s in (3, 25, 60) for writes in (False, True)]
            stories += [(router_restarts, address, late_s, writes) for address in (OUTER, "203.0.113.9")
                        for late_s in (0, 30) for writes in (False, True)]
            stories += [(server_behind_balancer_dies, False), (partition_moves_nobody, (), 10), (partition_moves_nobody, (), 21)]
        machines.side_by_side(self, GOSSIP, stories)


if __name__ == "__main__":
    machines.require()
    GOSSIP = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
