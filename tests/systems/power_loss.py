#!/usr/bin/env python3
"""A node on a slow disk loses its power again and again, among writers, readers, a view, a peer, pruning and backups.

All that it has acknowledged, shown, sent or confirmed must be on the disk, and no name of an event may be used twice.
The disk is an ext4 of this script's own, on a loop device. A cut kills the node, lets some dirty pages reach the disk
by chance, and shuts the file system down without its journal. A copy of what is left is judged before the peer can
mend it. slow_syncs.c delays each sync, and aims some cuts at rare syncs. Without root or a loop device, it exits with 77.
"""

import argparse
import collections
import ctypes
import fcntl
import http.client
import json
import os
import random
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("gossip", type=os.path.abspath)
parser.add_argument("--seconds", type=int, default=60)
parser.add_argument("--seed", type=int, default=1)
parser.add_argument("--node", default="", metavar="OPTIONS", help="more options for the node")
parser.add_argument("--errors", action="store_true", help="syncs fail first, as on a thin volume whose pool is full")
parser.add_argument("--drop", default="", metavar="KINDS", help="drop these syncs of slow_syncs.c, and require a loss")
OPTIONS = parser.parse_args()
GOSSIP, SHIM = OPTIONS.gossip, os.path.join(os.path.dirname(os.path.abspath(__file__)), "slow_syncs.c")
LIBC, chance = ctypes.CDLL(None), random.Random(OPTIONS.seed)
NEW_MOUNTS_AND_NETWORK, SKIPPED = 0x20000 | 0x40000000, 77


class Cannot(Exception):
    """This machine cannot play the test."""


class Wrong(Exception):
    """The node has broken a promise."""


class Refused(Exception):
    """The status of an answer."""


def run(*words, fails=RuntimeError):
    done = subprocess.run(words, capture_output=True, text=True, timeout=90)
    if done.returncode:
        raise fails(
            f"{os.path.basename(words[0])} {words[1]} exits with {done.returncode}: {' '.join((done.stderr + done.stdout).split())[:300]}"
        )
    return done.stdout


class Link(http.client.HTTPConnection):
    def __init__(self, folder):
        super().__init__("node")
        self.folder = folder

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(30)
        self.sock.connect(self.folder + "/api.sock")

    def ask(self, method, target, body=None):
        self.request(method, "/v1/" + target, body)
        answer = self.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise Refused(answer.status)
        return [json.loads(line) for line in text.splitlines()]


NODE, PEER = "disk/a", "b"
lock, over, count, faults, children = threading.Lock(), threading.Event(), collections.Counter(), [], []
names = {}  # The name of an event: its key and number.
owed = {}  # (author, why): the last event that the disk must have.
newest = {}  # A key: the highest number that the node has acknowledged or shown. Each key has one writer, whose numbers grow.
backups = []
numbers = iter(range(1, 10**12))


def number_of(value):
    return int(value["data"].split()[0])


def owe(why, author, seq):
    with lock:
        owed[author, why] = max(owed.get((author, why), 0), seq)


def witness(why, dot, key, number):
    owe(why, dot.split(":")[0], int(dot.split(":")[1]))
    with lock:
        count[why] += 1
        if names.setdefault(dot, (key, number)) != (key, number):
            faults.append(f"{dot} names both {names[dot]} and {key, number}")
        newest[key] = max(newest.get(key, 0), number)


def put(link, key, why="acknowledged", more=""):
    number = next(numbers)
    witness(
        why,
        link.ask("PUT", f"value?key={key}{more}", f"{number} " + "x" * random.choice((0, 50, 50, 3000, 30000)))[0]["dot"],
        key,
        number,
    )


def get(link, key, why="shown"):
    before = newest.get(key, 0)
    answer = link.ask("GET", "value?key=" + key)[0]
    if link.folder == NODE and (answer["count"] > 1 or max(map(number_of, answer["values"]), default=0) < before):
        faults.append(f"a get of {key} shows {list(map(number_of, answer['values']))} after {before}")
    for value in answer["values"]:
        witness(why, value["dot"], key, number_of(value))
    return answer


def update(link):
    try:
        put(link, "u", more="&if=unchanged&context=" + get(link, "u")["context"])
    except Refused as refusal:
        if refusal.args[0] == 412:
            faults.append("the only writer of a key is told that it has changed")


def put_many(link):
    rows = [(f"m{i}", next(numbers)) for i in random.sample(range(300), 40)]
    for row, answer in zip(rows, link.ask("PUT", "values", "".join(f"{key}\t{number} {'x' * 300}\n" for key, number in rows))):
        witness("acknowledged", answer["dot"], *row)


def view(link):
    link.request("GET", "/v1/view")
    for line in link.getresponse():
        change = json.loads(line) if line.endswith(b"\n") else {}
        for value in change.get("values", ()):
            witness("streamed", value["dot"], change["key"], number_of(value))


def clock(link, why="counted"):
    for author, seq in link.ask("GET", "clock")[0]["clock"].items():
        if link.folder == NODE or author.startswith("a"):
            owe(why, author, seq)


def prune(link):
    count["pruned"] += link.ask("POST", "prune?keep_events=50&timeout_ms=300")[0]["pruned"]


def back_up(link):
    path, before = os.path.abspath(f"disk/backups/{next(numbers)}.db"), dict(newest)
    link.ask("POST", "backup?file=" + path)
    while not link.ask("GET", "backup")[0]["done"]:
        time.sleep(0.01)
    backups.append((path, before))
    over.wait()


def repeat(folder, pause, work):
    link = Link(folder)
    while not over.wait(random.uniform(0, 2 * pause)):
        try:
            work(link)
        except (OSError, http.client.HTTPException, Refused):
            link.close()
            over.wait(0.02)
    link.close()


READERS = [
    (NODE, 0.001, lambda link: get(link, random.choice(("w0", "w1", "u", "p", f"m{random.randrange(300)}")))),
    (NODE, 0.01, view),
    (NODE, 0.02, clock),
    (PEER, 0.02, lambda link: get(link, "w0", "sent")),
]
WRITERS = [
    (NODE, 0.001, lambda link: put(link, "w0")),
    (NODE, 0.005, lambda link: put(link, "w1")),
    (NODE, 0.005, update),
    (NODE, 0.1, put_many),
    (PEER, 0.01, lambda link: put(link, "p", "confirmed", "&received_by=1&timeout_ms=400")),
]


def start(folder, port, other, *options, **more):
    children.append(
        subprocess.Popen(
            [
                GOSSIP,
                "node",
                "--dir",
                folder,
                "--listen",
                f"127.0.0.1:{port}",
                "--join",
                f"127.0.0.1:{other}",
                "--period",
                "100ms",
                *options,
            ],
            stderr=open(folder[-1] + ".log", "a"),
            env={**os.environ, **more},
        )
    )
    return children[-1]


def live(works, seconds, aim="-", stops=False, fails=False):
    """Runs the node until it is killed, and returns the kind of sync that it was in."""
    open("notes", "w").close()
    over.clear()
    filler = open("pool/filler", "a")
    node = start(
        NODE,
        7001,
        7002,
        *OPTIONS.node.split(),
        LD_PRELOAD=os.path.abspath("shim.so"),
        NOTES=os.path.abspath("notes"),
        AIM=aim,
        SLOW_US=str(chance.choice((0, 3000, 3000, 8000, 25000))),
        DROP=OPTIONS.drop,
    )
    threads = [threading.Thread(target=repeat, args=work, daemon=True) for work in works]
    for thread in threads:
        thread.start()
    try:
        if fails:
            time.sleep(chance.uniform(0.5, 1.2))
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage("pool").free - 8 * 2**20)
            subprocess.call(["cat", "/dev/zero"], stdout=filler, stderr=subprocess.DEVNULL)
        node.wait(seconds)
    except subprocess.TimeoutExpired:
        if stops:
            node.terminate()
            time.sleep(chance.uniform(0, 0.15))
        node.kill()
    code = node.wait()
    over.set()
    filler.truncate(0)
    filler.close()
    for thread in threads:
        thread.join()
    notes = open("notes").read()
    count["syncs on the thread"] += notes.count("t")
    if fails:
        count["failed syncs"] += notes.count("!")
        count["failed syncs on the thread"] += notes.count("t!")
    if code not in (0, -9, 74 * fails):
        raise Wrong(f"the node ends with {code}: {open('a.log').readlines()[-1].strip()}")
    return notes[-1:] or "."


def mount(fails=RuntimeError):
    run("mount", "-o", "loop", "pool/image", "disk", fails=fails)


def cut():
    share = chance.choice((0, 0, 0.3, 0.9))
    for name in ("store.db", "store.db-wal") if share else ():
        if os.path.exists(f"{NODE}/{name}"):
            with open(f"{NODE}/{name}") as file:
                for at in range(0, os.path.getsize(file.name), 4096):
                    if chance.random() < share:
                        LIBC.sync_file_range(file.fileno(), ctypes.c_int64(at), ctypes.c_int64(4096), 7)
    if chance.random() < 0.3:  # Another program's sync commits the journal.
        with open("disk/other", "a") as file:
            file.write("x")
            file.flush()
            os.fsync(file.fileno())
    disk = os.open("disk", os.O_RDONLY)
    if not os.path.ismount("disk") or os.major(os.fstat(disk).st_dev) != 7:
        raise Cannot("the disk is not our loop device")
    fcntl.ioctl(disk, 0x8004587D, struct.pack("I", 2))  # FS_IOC_SHUTDOWN, with NOLOGFLUSH.
    os.close(disk)
    run("umount", "disk")
    mount()


def check_values(what, wanted):
    rows = map(json.loads, run(GOSSIP, "view", "--dir", "copy", "--json", fails=Wrong).splitlines())
    found = {row["key"]: max(map(number_of, row["values"])) for row in rows if row.get("values")}
    for key, number in wanted.items():
        if found.get(key, 0) < number:
            raise Wrong(f"{what} has {key} = {found.get(key)}, but {number} was acknowledged or shown")


def judge():
    clock(Link(PEER), "sent")
    if faults:
        raise Wrong(faults[0])
    shutil.rmtree("copy", ignore_errors=True)
    run("cp", "-a", NODE, "copy")
    run(GOSSIP, "verify", "--dir", "copy", fails=Wrong)
    has = json.loads(run(GOSSIP, "clock", "--dir", "copy", "--json", fails=Wrong))["clock"]
    lost = [f"{author}:{seq} was {why}" for (author, why), seq in sorted(owed.items()) if has.get(author, 0) < seq]
    if lost or set(has) - {"a", "b"} or Link(PEER).ask("GET", "proofs"):
        raise Wrong(f"the disk has {has}, but {', '.join(lost) or 'a cut must bring no epoch and no fork'}")
    check_values("the store", newest)
    while backups:
        path, before = backups.pop()
        run(GOSSIP, "restore", "--dir", "copy", path, fails=Wrong)
        check_values("a backup", before)
        count["backups"] += 1
    for name in os.listdir("disk/backups"):
        os.remove("disk/backups/" + name)


def play():
    run("ip", "link", "set", "lo", "up")
    run("cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", "shim.so", SHIM)
    os.mkdir("pool")
    os.mkdir("disk")
    run("mount", "-t", "tmpfs", "-o", "size=340m", "none", "pool")
    run("truncate", "-s", "320M", "pool/image")
    run("mkfs.ext4", "-q", "-b", "4096", "pool/image")
    run("fallocate", "-l", "320M", "pool/image")
    mount(fails=Cannot)
    os.mkdir("disk/backups")
    run("sync", "-f", "disk")
    run(GOSSIP, "init", "--dir", NODE, "--name", "a")
    run(GOSSIP, "init", "--dir", PEER, "--name", "b", "--cluster", NODE + "/cluster.key")
    start(PEER, 7002, 7001, "--keep", "2000")
    run(GOSSIP, "wait", "--dir", PEER, "up")
    end, places = time.monotonic() + OPTIONS.seconds, collections.Counter()
    while time.monotonic() < end:
        story = chance.choice(("any time", "any time", "aimed", "aimed", "after a kill", "in a stop"))
        works = READERS + WRITERS + [work for work in ((NODE, 0.3, prune), (NODE, 0.4, back_up)) if chance.random() < 0.6]
        if OPTIONS.errors:
            live([], 0.5, stops=True)
            run("sync", "-f", "disk")
            run("fstrim", "disk")
            live(READERS + WRITERS, 2, fails=True)
            place = live(READERS + WRITERS * chance.randint(0, 1), chance.uniform(0.5, 1.2))
        elif story == "after a kill":  # The next process finds a commit that was never synced, and may show it.
            live(works, 2, f"t{chance.randint(5, 60)}")
            place = live(READERS, chance.uniform(0.1, 0.6), chance.choice(("-", "l1", "l2", "l3", "d1", "t1")))
        elif story == "aimed":
            place = live(
                works,
                2.5,
                chance.choice([f"{kind}{chance.randint(1, most)}" for kind, most in zip("tlddbfo", (80, 25, 4, 4, 8, 7, 2))]),
            )
        else:
            place = live(works, chance.uniform(0.3, 2), stops=story == "in a stop")
        cut()
        count["cuts"] += 1
        places[place] += 1
        judge()
    if min(count[why] for why in ("acknowledged", "shown", "streamed", "sent", "confirmed")) == 0:
        raise RuntimeError(f"too little has happened: {dict(count)}")
    print("cuts by the kind of sync that they met:", dict(places))
    print("nothing was lost, and no name was used twice:", ", ".join(f"{n} {what}" for what, n in sorted(count.items())))


def main():
    if not shutil.which("mkfs.ext4") or LIBC.unshare(NEW_MOUNTS_AND_NETWORK) != 0:
        print("this needs root, namespaces and mkfs.ext4")
        return SKIPPED
    run("mount", "--make-rprivate", "/")
    with tempfile.TemporaryDirectory() as home:
        run("mount", "-t", "tmpfs", "none", home)
        try:
            os.chdir(home)
            play()
            return 1 if OPTIONS.drop else 0
        except Wrong as wrong:
            print(f"after cut {count['cuts']}: {wrong}")
            return 0 if OPTIONS.drop and count["cuts"] > 0 else 1
        except Cannot as reason:
            print(f"there is no loop device: {reason}")
            return SKIPPED
        finally:
            for child in children:
                child.kill()
                child.wait()
            os.chdir("/")
            run("umount", "-l", home)


if __name__ == "__main__":
    sys.exit(main())
