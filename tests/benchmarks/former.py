#!/usr/bin/env python3
"""What former authors cost real nodes. Seconds are processor time.

    former.py GOSSIP BENCHMARK_FORMER AUTHORS [LIVE [DIRECTORY]]

One node imports a made-up history and prunes it. A second joins it, the others begin with a copy of
its rows, and all write. DIRECTORY keeps the pruned store for the next run.
With 0 authors, the figures are those of a new cluster.
"""
import contextlib
import json
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

GOSSIP, FORMER = map(os.path.abspath, sys.argv[1:3])
AUTHORS, LIVE = int(sys.argv[3]), int(sys.argv[4]) if len(sys.argv) > 4 else 20
WRITES, SINGLE_WRITES, IDLE_S = 12800, 256, 60
running = {}


def run(name, *words, data=b""):
    done = subprocess.run([GOSSIP, *words, "--dir", name], input=data, capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr[-2000:].decode())
    return done.stdout


def cpu(name):
    tasks = Path(f"/proc/{running[name].pid}/task")
    return sum(int(path.read_text().split()[0]) for path in tasks.glob("*/schedstat")) / 1e9


def memory(name, field):
    return int(re.search(field + r":\s+(\d+)", Path(f"/proc/{running[name].pid}/status").read_text())[1]) * 1024e-6


def sent():
    return sum(int(re.search(rb'"bytes_sent":(\d+)', run(name, "status", "--json"))[1]) for name in running)


def show(what, figure):
    print(f"{what:32}{figure:12.2f}", flush=True)


@contextlib.contextmanager
def growth(what, measure, factor=1):
    before = measure()
    yield
    show(what, (measure() - before) * factor)


def await_line(name, pattern):
    while not (found := re.search(pattern, Path(name + ".log").read_text())):
        if running[name].poll() is not None:
            sys.exit(Path(name + ".log").read_text()[-2000:])
        time.sleep(0.2)
    return found


def start(name, *more):
    with open(name + ".log", "wb") as log:
        running[name] = subprocess.Popen([GOSSIP, "node", "--dir", name, "--listen", "127.0.0.1:0", *more], stderr=log)
    await_line(name, "event=ready")
    return await_line(name, r"127\.0\.0\.1:[1-9]\d*")[0]


def stop(name):
    running[name].terminate()
    running.pop(name).wait()


def ask(name, query):
    with contextlib.closing(sqlite3.connect(f"{name}/store.db")) as store:
        return store.execute(query).fetchone()[0]


def used(name):
    return (ask(name, "pragma page_count") - ask(name, "pragma freelist_count")) * 4096e-6


def prepare():
    run("n0", "init", "--name", "founder")
    with open("n0/cluster.key", "rb") as key, open("archive", "wb") as archive:
        subprocess.run([FORMER, str(AUTHORS)], stdin=key, stdout=archive, check=True)
    with growth("import, s", lambda: sum(os.times()[2:4])):
        run("n0", "import", "--yes", "archive")
    os.remove("archive")
    show("store, MB", used("n0"))
    start("n0", "--alone-after", "1ms")
    run("n0", "put", "last", "x", "--timeout", "1h")
    with growth("pruning, s", lambda: cpu("n0")):
        assert json.loads(run("n0", "prune", "--older-than", "0s", "--json"))["pruned"] > 2 * AUTHORS
    stop("n0")
    os.rename("n0", "pruned")


def copy(name):
    """Makes a new member with the pruned history, which saves the time of a join."""
    run(name, "init", "--name", name, "--cluster", "pruned/cluster.key")
    start(name)
    stop(name)
    with contextlib.closing(sqlite3.connect(f"{name}/store.db")) as store:
        store.executescript("ATTACH 'pruned/store.db' AS old; UPDATE authors SET number = (SELECT count(*) FROM old.authors);"
                            "INSERT OR REPLACE INTO meta SELECT * FROM old.meta WHERE name LIKE 'reference %' OR name = 'hlc'")
        for table in "authors", "mentions", "records", "entries", "events", "contexts":
            store.executescript(f"INSERT OR REPLACE INTO {table} SELECT * FROM old.{table}")


def join(name, address):
    run(name, "init", "--name", name, "--cluster", "pruned/cluster.key")
    start(name, "--join", address)
    await_line(name, "event=floor")


def settle():
    for name in running:
        run(name, "wait", "caught-up", "--timeout", "1h")


def measure():
    for name in Path().glob("n*/store.db"):
        shutil.rmtree(name.parent)
    if not Path("pruned").exists():
        prepare()
    show("pruned store, MB", used("pruned"))
    copy("n0")
    address = start("n0")
    show("start, s", cpu("n0"))
    show("memory at the start, MB", memory("n0", "VmRSS"))
    run("n0", "remove", "founder", "--cluster", "pruned/cluster.key")
    with growth("join: sent, MB", sent, 1e-6), growth("join: giver, s", lambda: cpu("n0")):
        with growth("join: wall clock, s", time.monotonic):
            join("n1", address)
            run("n1", "get", "last")
    show("join, s", cpu("n1"))
    show("join: peak, MB", memory("n1", "VmHWM"))
    for number in range(2, LIVE):
        copy(f"n{number}")
        start(f"n{number}", "--join", address)
    for name in [*running, "n0"]:
        run(name, "publish", "first", "--timeout", "1h")
    settle()
    with growth("sent for an event, B", sent, 1 / WRITES / (LIVE - 1)):
        with growth("a write among many, µs", lambda: cpu("n0"), 1e6 / WRITES):
            run("n0", "publish", "--lines", data=b"0123456789\n" * WRITES)
        settle()
    with growth("a single write, µs", lambda: cpu("n0"), 1e6 / SINGLE_WRITES):
        for _ in range(SINGLE_WRITES):
            run("n0", "publish", "0123456789")
    show("memory in use, MB", memory("n0", "VmRSS"))
    for words in ("clock --token", "clock", "status", "members", "peers", "log --limit 1"):
        show(words + ", B", len(run("n0", *words.split())))
    time.sleep(IDLE_S)
    with growth("idle node, B/s", sent, 1 / IDLE_S / LIVE):
        time.sleep(IDLE_S)
    stop("n0")
    show("checkpoints for an event, B", ask("n0", "select avg(length(context)) / 64 from contexts"))


with tempfile.TemporaryDirectory() as scratch:
    os.chdir(sys.argv[5] if len(sys.argv) > 5 else scratch)
    try:
        measure()
    finally:
        for left in list(running):
            stop(left)
