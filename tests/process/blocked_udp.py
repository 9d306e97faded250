#!/usr/bin/env python3
"""Real nodes whose UDP is dropped, behind a real nginx, Caddy and proxy, with the settings of the manual.

usage: blocked_udp.py GOSSIP [NAME]...

With GOSSIP_TEST_FEW, it leaves out the crowd, which takes minutes.
"""

import json
import os
import random
import re
import subprocess
import sys
import time
import unittest
from pathlib import Path

import machines
from machines import until

GOSSIP = None
HUB = "203.0.113.1"
URL = f"wss://{HUB}/gossip"
PAGE = (Path(__file__).resolve().parents[2] / "docs/how-to/websocket.md").read_text(encoding="utf-8")
NO_PROXY = dict.fromkeys(["http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", "no_proxy", "NO_PROXY"], "")
UDP = "ip protocol udp"
# An independent server and client in a row. Both fragment and ping. The hub's side is never closed.
BRIDGE = """
import asyncio, websockets
kept = []
async def carry(source, target):
    async for message in source:
        await target.send([message[:1], message[1:9], message[9:]])
async def serve(laptop, *_):
    kept.append(hub := await websockets.connect("ws://127.0.0.1:7443/", ping_interval=0.2))
    await asyncio.gather(carry(laptop, hub), carry(hub, laptop), return_exceptions=True)
async def main():
    async with websockets.serve(serve, "", 8080, ping_interval=0.2):
        await asyncio.Future()
asyncio.run(main())
"""
# An office's proxy. It offers Kerberos and what else it is told, takes the login in a file by Basic, and notes each wrong one.
OFFICE = r"""
import base64, pathlib, re, select, socket, socketserver, sys
class Proxy(socketserver.StreamRequestHandler):
    def handle(self):
        while head := b"".join(iter(self.rfile.readline, b"\r\n")) if self.rfile.peek() else None:
            if base64.b64encode(pathlib.Path(sys.argv[1]).read_bytes()) in head:
                hub = socket.create_connection(("127.0.0.1", 443))
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                while data := (end := select.select([hub, self.request], [], [])[0][0]).recv(65536):
                    (self.request if end is hub else hub).sendall(data)
                return
            print("office:", "failed login" if re.search(b"Authorization: (Basic|Digest)", head) else "no login", flush=True)
            self.wfile.write(b"HTTP/1.1 407 No\r\nProxy-Authenticate: Negotiate\r\nProxy-Authenticate: Basic realm=x\r\n" +
                             b"".join(b"Proxy-Authenticate: %s\r\n" % more.encode() for more in sys.argv[2:]) + b"Content-Length: 0\r\n\r\n")
socketserver.ThreadingTCPServer(("", 3128), Proxy).serve_forever()
"""
SOCKS = r"""
import socket
server = socket.create_server(("", 1080))
while True:
    with server.accept()[0] as caller:
        if 2 in caller.recv(99)[2:]:
            caller.sendall(b"\5\2")
            print("socks: failed login", caller.recv(99)[:1], flush=True)
            caller.sendall(b"\1\1")
"""
IDLERS = """
import socket, time
while True:
    kept = [socket.create_connection(("127.0.0.1", 7443)) for _ in range(900)]
    time.sleep(5)
    del kept
"""


def settings(language):
    return re.search(f"```{language}\n(.*?)```", PAGE, re.S)[1]


def listens(machine, port):
    until(lambda: f":{port} " in machine.run("ss -Hltn"), f"port {port} is open")


def start_nginx(hub, upstream="server 127.0.0.1:7443;"):
    place = hub.site.place
    folders = "".join(f"{name}_temp_path {place}/t; " for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    Path(place, "nginx.conf").write_text(
        f"daemon off; master_process off; pid nginx.pid; events {{ worker_connections 1000; }} http {{ access_log off; {folders}"
        f"server {{ listen 443 ssl http2; ssl_certificate c.pem; ssl_certificate_key k.pem; "
        f"{settings('nginx').replace('127.0.0.1:7443', 'hubs')} }} upstream hubs {{ {upstream} }} }}")
    process = hub.spawn("nginx", "-p", place, "-c", "nginx.conf", "-e", "stderr")
    listens(hub, 443)
    return process


def start_caddy(hub):
    place = hub.site.place
    Path(place, "Caddyfile").write_text(f"{{\nadmin off\nauto_https off\n}}\n:443 {{\ntls {place}/c.pem {place}/k.pem\n{settings('caddyfile')}}}\n")
    hub.spawn("caddy", "run", "--adapter", "caddyfile", "--config", f"{place}/Caddyfile",
              env={"XDG_DATA_HOME": place, "XDG_CONFIG_HOME": place, **NO_PROXY})
    listens(hub, 443)


def prepare(site, url=URL):
    hub, laptop = site.machines("hub", "laptop")
    site.cable(hub, HUB, laptop, "203.0.113.2")
    hub.run(f"cd {site.place}; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hub "
            f"-addext subjectAltName=IP:{HUB} -keyout k.pem -out c.pem")
    hub.drop(UDP)
    hub.init()
    hub.options = "--listen", f"{HUB}:7001", "--websocket", "127.0.0.1:7443", "--websocket-url", url
    hub.start(*hub.options)
    return hub, laptop, {**NO_PROXY, "SSL_CERT_FILE": f"{site.place}/c.pem"}


def join(hub, laptop, env, check=True):
    return laptop.gossip("join", "--name", laptop.name, "--timeout", "1min" if check else "4s", hub.gossip("invite").stdout.strip(),
                         env=env, check=check)


def ways(machine):
    return json.loads(machine.gossip("status", "--json").stdout)["websockets"]


def await_state(laptop, state):
    return round(until(lambda: ways(laptop)["urls"][0]["state"] == state, f"the URL is {state}"))


def exchange(hub, laptop, key):
    laptop.gossip("put", "--received-by", "1", "--timeout", "1min", "up/" + key, "1")
    hub.gossip("put", "down/" + key, "x" * 50000)
    until(lambda: laptop.has("down/" + key), "the hub's value arrives")


def laptop_joins(site, start_proxy):
    hub, laptop, env = prepare(site)
    start_proxy(hub)
    assert f"calling {URL}" in join(hub, laptop, env).stderr
    laptop.start(env=env)
    exchange(hub, laptop, "k")
    assert re.fullmatch(r"websocket-\w{8}:443", laptop.peer(hub)["address"])
    assert f"{URL} is in use" in laptop.gossip("status").stdout
    assert f'gossip_websocket_state{{url="{URL}",state="in-use"}} 1' in laptop.run(
        f"curl -s --unix-socket {laptop.directory}/api.sock http://node/metrics")
    assert 'gossip_websocket_callers{kind="member"} 1' in hub.run(f"curl -s --unix-socket {hub.directory}/api.sock http://node/metrics")
    assert "is a gossip node's port" in laptop.run(f"curl -sf --noproxy '*' --cacert {site.place}/c.pem https://{HUB}/gossip")
    assert "level=warn" not in laptop.log(), laptop.log()
    hub.kill()
    laptop.gossip("put", "alone", "1")
    until(lambda: laptop.gossip("status", "--exit-code", check=False).returncode != 0, "the hub is missed")
    assert not re.search("no route|UDP pass .*websocket-", laptop.gossip("status").stdout)


def join_names_the_url(site):
    hub, laptop, env = prepare(site)
    invitation = json.loads(hub.gossip("invite", "--json").stdout)
    words = "join", "--name", "laptop", invitation["invitation"], "--timeout"
    assert f"nor from {URL}" in laptop.gossip(*words, "1s", env=env, check=False).stderr
    start_nginx(hub)
    hub.gossip("invite", "--revoke", invitation["id"])
    assert f"{URL} refuses" in laptop.gossip(*words, "1min", env=env, check=False).stderr


def second_name_leads_back_to_udp(site):
    hub, laptop, env = prepare(site)
    start_nginx(hub)
    laptop.gossip("join", "--name", "laptop", hub.gossip("invite", "--address", "203.0.113.77,hub.test").stdout.strip(), env=env)
    hosts = Path(site.place, "hosts")
    hosts.touch()
    laptop.spawn("unshare", "-m", "sh", "-c", f"mount --bind {hosts} /etc/hosts; exec {GOSSIP} node --dir {laptop.directory}", env=env)
    laptop.gossip("wait", "up", "--timeout", "1min")
    await_state(laptop, "in-use")
    hosts.write_text(f"{HUB} hub.test\n")
    hub.drop()
    return f"back on UDP after {await_state(laptop, 'unneeded')} s"


def office_has_a_proxy(site):
    hub, laptop, env = prepare(site)
    start_nginx(hub)
    hub.drop(UDP, "iifname laptop tcp dport 443")
    Path(site.place, "proxy.conf").write_text("Port 3128\nConnectPort 443\nBasicAuth ann sesame\n")
    hub.spawn("tinyproxy", "-d", "-c", f"{site.place}/proxy.conf")
    listens(hub, 3128)
    for proxy in f"http://ann:mistyped@{HUB}:3128", f"http://ann:mistyped@{HUB}:99999":
        said = join(hub, laptop, {**env, "https_proxy": proxy}, check=False).stderr
        assert URL in said and "mistyped" not in said and re.search("proxy", said, re.I), said
    env["https_proxy"] = f"http://ann:sesame@{HUB}:3128"
    join(hub, laptop, env)
    laptop.start(env=env)
    exchange(hub, laptop, "k")
    assert "sesame" not in laptop.log() + laptop.gossip("status").stdout


def old_password_locks_no_account(site):
    hub, laptop, env = prepare(site)
    start_nginx(hub)
    hub.drop(UDP, "iifname laptop tcp dport 443")
    assert "https_proxy must name it" in join(hub, laptop, env, check=False).stderr
    login = Path(site.place, "login")
    login.write_text("ann:new")
    hub.spawn(sys.executable, "-c", OFFICE, login)
    listens(hub, 3128)
    env["https_proxy"] = f"http://ann:old@{HUB}:3128"
    assert "status 407" in join(hub, laptop, env, check=False).stderr
    assert hub.log().count("failed login") == 1
    login.write_text("ann:old")
    join(hub, laptop, env)
    login.write_text("ann:new")
    laptop.start("--join", URL + "/second", env=env)
    for address in range(10, 14):  # Each new address makes the node call at once.
        calls = hub.log().count("no login")
        laptop.run(f"ip address add 203.0.113.{address}/24 dev hub")
        until(lambda calls=calls: hub.log().count("no login") > calls + 1, "the node calls again")
    assert 2 <= hub.log().count("failed login") <= 3, hub.log()
    until(lambda: re.search(f"{URL}\\S* fails: the proxy answers with status 407",
                            laptop.gossip("status", "--exit-code", check=False).stderr), "the verdict names the URL")


def right_password_is_never_held_back(site):
    hub, laptop, env = prepare(site)
    start_nginx(hub)
    hub.drop(UDP, "iifname laptop tcp dport 443")
    Path(site.place, "login").write_text("ann:right")
    hub.spawn(sys.executable, "-c", OFFICE, f"{site.place}/login", 'Digest realm="x", nonce="1"')
    listens(hub, 3128)
    env["https_proxy"] = f"http://ann:right@{HUB}:3128"
    join(hub, laptop, env)
    assert hub.log().count("failed login") == 1  # By Digest.
    hub.drop(UDP, "tcp dport 443")
    laptop.start(env=env)
    until(lambda: "the proxy gets no answer" in laptop.gossip("status").stdout, "a call has timed out")
    hub.drop(UDP, "iifname laptop tcp dport 443")
    assert await_state(laptop, "in-use") < 45 and hub.log().count("failed login") == 2
    hub.gossip("stop")
    until(lambda: "hub has stopped" in laptop.gossip("status").stdout, "the verdict names the cause behind the URL")


def socks_password_is_tried_once(site):
    hub, laptop, env = prepare(site)
    hub.spawn(sys.executable, "-c", SOCKS)
    listens(hub, 1080)
    join(hub, laptop, {**env, "https_proxy": f"socks5h://ann:old@{HUB}:1080"}, check=False)
    assert hub.log().count("failed login") == 1


def wrong_url_is_found_at_home(site):
    hub, laptop, env = prepare(site, f"wss://{HUB}/mistyped")
    start_nginx(hub)
    hub.drop()
    assert re.search("warning: .*/mistyped fails: .*404", join(hub, laptop, env).stderr)
    laptop.start(env=env)
    exchange(hub, laptop, "k")
    assert ways(laptop)["urls"][0]["state"] == "unneeded" and "not been tried" in laptop.gossip("status").stdout
    assert "libcurl" not in Path(f"/proc/{laptop.node.pid}/maps").read_text()
    laptop.kill()
    laptop.start("--join", f"wss://{HUB}/mistyped", env=env)
    await_state(laptop, "failing")
    hub.kill()
    hub.start(*hub.options[:-1], URL)
    line = hub.gossip("invite").stdout.strip()
    laptop.directory += "2"
    said = laptop.gossip("join", "--name", "other", line, env=env).stderr
    assert said == "" or re.search("has not answered in|no answer by UDP yet", said), said  # These take a busy machine.


def hubs_share_a_url(site):
    hub, laptop, env = prepare(site)
    second = f"{site.place}/second"
    subprocess.run([GOSSIP, "init", "--dir", second, "--name", "second", "--cluster", hub.directory + "/cluster.key"],
                   check=True, capture_output=True)
    hub.spawn(GOSSIP, "node", "--dir", second, "--listen", "127.0.0.1:7002", "--websocket", "127.0.0.1:7444")
    listens(hub, 7444)
    nginx = start_nginx(hub, "server 127.0.0.1:7444;")
    assert "if several nodes share that URL" in join(hub, laptop, env, check=False).stderr
    nginx.kill()
    nginx.wait()
    start_nginx(hub, "server 127.0.0.1:7444; server 127.0.0.1:7443;")
    join(hub, laptop, env)


def earlier_member_changes_ways(site):
    hub, laptop, env = prepare(site)
    hub.drop()
    laptop.init(hub)
    laptop.start("--join", HUB)
    exchange(hub, laptop, "before")
    assert "libcurl" not in Path(f"/proc/{laptop.node.pid}/maps").read_text() + Path(f"/proc/{hub.node.pid}/maps").read_text()
    assert not laptop.run("ss -Hltn")
    laptop.kill()
    hub.drop(UDP)
    laptop.start("--join", URL, env=env)
    await_state(laptop, "failing")
    time.sleep(3)  # It calls again meanwhile.
    assert laptop.log().count("event=websocket-failed") == 1, laptop.log()
    start_nginx(hub)
    exchange(hub, laptop, "blocked")
    laptop.kill()  # Only its store has the hub's UDP address.
    laptop.start("--join", URL, env=env)
    await_state(laptop, "in-use")
    hub.drop()
    back = await_state(laptop, "unneeded")
    exchange(hub, laptop, "open")
    assert laptop.peer(hub)["address"] == f"{HUB}:7001" and not laptop.run("ss -Htn state established")
    return f"back on UDP after {back} s"


def others_speak_our_frames(site):
    hub, laptop, env = prepare(site, f"ws://{HUB}:8080/")
    hub.spawn("/usr/bin/python3", "-c", BRIDGE, env=NO_PROXY)
    listens(hub, 8080)
    join(hub, laptop, env)
    for turn in range(4):
        laptop.start(env=env)
        exchange(hub, laptop, str(turn))
        until(lambda: ways(hub)["members"] > 0, "the hub has looked who the caller is")
        assert ways(hub)["members"] <= 2, ways(hub)
        laptop.kill()
    laptop.start(env=env)
    exchange(hub, laptop, "last")
    hub.gossip("evict", "laptop")
    until(lambda: ways(hub)["members"] == 0, "one that is out is a stranger")


def nothing_acknowledged_is_lost(site, seed):
    hub, laptop, env = prepare(site)
    chance, nginx, acknowledged = random.Random(seed), start_nginx(hub), []
    join(hub, laptop, env)
    laptop.start(env=env)
    for turn, fault in enumerate(chance.sample(2 * ["hub", "laptop", "nginx", "block", "open"], 10)):
        for step in range(12):
            key = f"{turn}/{step}"
            if chance.choice([hub, laptop]).gossip("put", key, "v" * chance.choice([1, 20000]), check=False).returncode == 0:
                acknowledged.append(key)
            time.sleep(0.25)
        if fault == "nginx":
            nginx.kill()
            nginx.wait()
            nginx = start_nginx(hub)
        elif fault in ("block", "open"):
            hub.drop(*[UDP] * (fault == "block"))
        else:
            machine = hub if fault == "hub" else laptop
            machine.kill()
            machine.start(*getattr(machine, "options", ()), env=env)
    hub.drop(UDP)
    exchange(hub, laptop, "end")
    for machine in hub, laptop:
        assert len(acknowledged) > 100 and set(acknowledged) <= set(machine.gossip("keys").stdout.split())


def crowd_returns(site, count):
    hub, laptop, env = prepare(site)
    start_nginx(hub)
    hub.spawn(sys.executable, "-c", IDLERS)
    places = [f"{site.place}/l{i}" for i in range(count)]
    for place in places:
        subprocess.run([GOSSIP, "init", "--dir", place, "--name", Path(place).name, "--cluster", hub.directory + "/cluster.key"],
                       check=True, capture_output=True)
    laptop.drop(UDP)
    for place in places:
        laptop.spawn(GOSSIP, "node", "--dir", place, "--listen", ":0", "--join", URL, env=env)
    until(lambda: ways(hub)["members"] >= count, "all have met the hub", 300)
    hub.kill()
    hub.start(*hub.options)
    hub.spawn(sys.executable, "-c", IDLERS)
    return f"served after {until(lambda: ways(hub)['members'] >= count, 'all are served again', 300):.0f} s"


class WebSocketTest(unittest.TestCase):
    def test_laptops(self):
        machines.side_by_side(self, GOSSIP, [
            (laptop_joins, start_nginx), (laptop_joins, start_caddy), (office_has_a_proxy,), (earlier_member_changes_ways,),
            (join_names_the_url,), (second_name_leads_back_to_udp,), (others_speak_our_frames,),
            (old_password_locks_no_account,), (wrong_url_is_found_at_home,), (hubs_share_a_url,),
            (right_password_is_never_held_back,), (socks_password_is_tried_once,),
            (nothing_acknowledged_is_lost, random.randrange(10**9))])

    @unittest.skipIf("GOSSIP_TEST_FEW" in os.environ, "it takes minutes")
    def test_crowd(self):
        machines.side_by_side(self, GOSSIP, [(crowd_returns, 200)])


if __name__ == "__main__":
    machines.require("nginx", "caddy", "tinyproxy", "openssl", "curl")
    if subprocess.run(["/usr/bin/python3", "-c", "import websockets"], check=False).returncode != 0:
        print("skipped: this needs python3-websockets")
        sys.exit(machines.SKIPPED)
    GOSSIP = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
