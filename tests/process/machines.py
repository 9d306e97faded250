"""Machines for tests: network namespaces with cables, routers and nodes. They need root."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

SKIPPED = 77
PATIENCE = 90


def require(*programs):
    """Ends with 77 where no namespaces can be made, or a program is missing."""
    missing = [name for name in ("ip", "nft", "unshare", "nsenter", *programs) if not shutil.which(name)]
    if missing or os.geteuid() != 0 or subprocess.run(["unshare", "-n", "nft", "add table ip t"], check=False).returncode:
        print("skipped: this needs root, network namespaces, and", " ".join(missing) or "nftables in the kernel")
        sys.exit(SKIPPED)


def until(condition, what, seconds=PATIENCE):
    """Returns the seconds that it took."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() > began + seconds:
            raise AssertionError(f"has not come about within {seconds} s: {what}")
        time.sleep(0.25)
    return time.monotonic() - began


class Machine:
    def __init__(self, site, name):
        self.site, self.name, self.command, self.node = site, name, site.command, None
        self.directory = os.path.join(site.place, name)
        self.holder = site.keep(subprocess.Popen(["unshare", "-n", "sleep", "3600"]))
        self.inside = ["nsenter", "-t", str(self.holder.pid), "-n"]
        while os.readlink(f"/proc/{self.holder.pid}/ns/net") == os.readlink("/proc/self/ns/net"):
            time.sleep(0.01)
        self.run("ip link set lo up")

    def run(self, line):
        return subprocess.run([*self.inside, "sh", "-ec", line], check=True, capture_output=True, text=True).stdout

    def spawn(self, *words, env=None):
        with open(self.directory + ".log", "ab") as log:
            return self.site.keep(subprocess.Popen([*self.inside, *words], stdout=log, stderr=log, env={**os.environ, **(env or {})}))

    def gossip(self, verb, *words, check=True, env=None):
        done = subprocess.run([*self.inside, self.command, verb, "--dir", self.directory, *words], capture_output=True, text=True,
                              timeout=2 * PATIENCE, check=False, env={**os.environ, **(env or {})})
        if check and done.returncode != 0:
            raise AssertionError(f"{self.name} {verb}: {done.returncode} {done.stderr}")
        return done

    def init(self, founder=None):
        self.gossip("init", "--name", self.name, *(["--cluster", founder.directory + "/cluster.key"] if founder else []))

    def start(self, *options, env=None):
        self.node = self.spawn(self.command, "node", "--dir", self.directory, "--alone-after", "100ms", *options, env=env)
        self.gossip("wait", "up", "--timeout", "1min")

    def kill(self):
        self.node.kill()
        self.node.wait()

    def log(self):
        with open(self.directory + ".log", encoding="utf-8") as file:
            return file.read()

    def has(self, key):
        return self.gossip("get", key, check=False).returncode == 0

    def peer(self, other):
        peers = map(json.loads, self.gossip("peers", "--json").stdout.splitlines())
        return next((peer for peer in peers if peer["name"] == other.name), {})

    def drop(self, *matches, hook="input"):
        """Replaces the rules of this machine's firewall."""
        rules = "".join(f"add rule inet wall {hook} {match} drop; " for match in matches)
        self.run(f"nft 'add table inet wall; delete table inet wall; add table inet wall; "
                 f"add chain inet wall {hook} {{ type filter hook {hook} priority 0; }}; {rules}'")


class Site:
    """The machines of one test. They have no way to this machine's network."""

    def __init__(self, command):
        self.command, self.processes, self.place = command, [], tempfile.mkdtemp(prefix="gossip-machines-")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in reversed(self.processes):
            process.kill()
            process.wait()
        shutil.rmtree(self.place)

    def keep(self, process):
        self.processes.append(process)
        return process

    def machines(self, *names):
        return [Machine(self, name) for name in names]

    @staticmethod
    def cable(a, a_address, b, b_address):
        """At each end, the interface has the name of the other machine."""
        subprocess.run(["ip", "link", "add", "name", b.name, "netns", str(a.holder.pid), "type", "veth", "peer", "name", a.name,
                        "netns", str(b.holder.pid)], check=True)
        for machine, device, address in (a, b.name, a_address), (b, a.name, b_address):
            machine.run(f"ip address add {address}/24 dev {device}; ip link set dev {device} up")


def side_by_side(test, command, stories):
    """Tells each story, a function of a Site and its arguments, at a site of its own. They mostly wait."""
    def tell(story):
        with Site(command) as site:
            return story[0](site, *story[1:])

    with ThreadPoolExecutor(len(stories)) as pool:
        for story, told in [(story, pool.submit(tell, story)) for story in stories]:
            with test.subTest(story=story[0].__name__, arguments=story[1:]):
                print(story[0].__name__, *story[1:], "->", told.result(), flush=True)
