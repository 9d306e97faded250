#!/usr/bin/env python3
"""Catching up and a steady writer over slow, long and lossy links, in virtual time.

usage: links.py GOSSIP [PATTERN]    prints the rows that match; all take about three minutes

Two nodes; a link queues 64 KiB. "Needed" is what the events take as runs in full datagrams.
  speed  needed bytes that arrive, of what the link carries (or the writer writes, if that is less)
  bytes  all bytes of both directions, of the needed ones
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from place import Failure

# Bits a second, events, their size, and (one-way ms, loss in percent) of each path.
CATCH_UP = [
    (9600, 1000, 200, [(2, 0), (50, 1), (300, 0), (300, 5)]),
    (64000, 2500, 200, [(2, 0), (50, 1), (300, 0), (300, 5)]),
    (10**6, 5000, 1000, [(2, 0), (2, 5), (50, 0), (50, 1), (300, 0), (300, 5)]),
    (10**7, 12000, 4000, [(2, 0), (50, 0), (50, 5), (300, 0), (300, 1), (300, 5)]),
    (10**8, 12000, 4000, [(2, 0), (2, 5), (50, 0), (50, 1), (300, 0)]),
]
# Bits a second, size of an event, seconds, one-way ms, loss in percent.
STEADY = [(9600, 200, 600, 300, 0), (64000, 200, 120, 50, 0), (64000, 200, 120, 300, 5),
          (10**6, 1000, 60, 50, 1)]
LOADS = (50, 80, 150)  # In percent of the link.


def needed(size):
    return (size + 13) * 1180 / 1024


def play(gossip, script):
    """The verdict and the samples."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "a.lab").write_text(script, encoding="ascii")
        done = subprocess.run([gossip, "lab", "run", "a.lab", "--json", "--out", "out", "--seed", "1"],
                              capture_output=True, text=True, check=False, cwd=folder)
        if done.returncode != 0:
            raise Failure(f"{script!r}: {done.stderr or done.stdout}")
        samples = Path(folder, "out/latest/samples.jsonl").read_text(encoding="utf-8")
        return json.loads(done.stdout), [json.loads(line) for line in samples.splitlines()]


def link(bits, ms, loss):
    return f"link latency {ms}ms loss {loss}% bandwidth {bits / 1000:g}kbit/s\n"


def catch_up(gossip, bits, events, size, ms, loss):
    verdict, _ = play(gossip, f"nodes 2 down n2\n{link(bits, ms, loss)}publish n1 {events} of {size}B\n"
                      "at 20s start n2\nexpect converged within 1h\n")
    need = events * needed(size)
    return 8000 * need / verdict["checks"][0]["took_ms"] / bits, verdict["bytes"] / need


def steady(gossip, bits, size, seconds, ms, loss, load):
    carried = bits / 8 / needed(size)
    pace = f"{round(carried * load / 100)}/s" if carried > 10 else f"{round(carried * load * 0.6)}/m"
    verdict, samples = play(gossip, f"nodes 2\n{link(bits, ms, loss)}at 20s load {pace} of {size}B on n1 "
                            f"for {seconds}s\nat {20 + seconds}s expect converged within 1h\n")
    got = max((sum(sample["clock"].values()) for sample in samples if sample["what"] == "clock"
               and sample["node"] == "n2" and sample["time_ms"] <= (20 + seconds) * 1000), default=0)
    return (got / min(verdict["events"], carried * seconds),
            verdict["bytes"] / verdict["events"] / needed(size))


def rows(gossip, pattern):
    """The name, the speed and the bytes of each row that matches."""
    for bits, events, size, paths in CATCH_UP:
        for ms, loss in paths:
            name = f"catch-up {bits / 1000:6g} kbit/s {ms:3} ms {loss} %"
            if re.search(pattern, name):
                yield name, *catch_up(gossip, bits, events, size, ms, loss)
    for bits, size, seconds, ms, loss in STEADY:
        for load in LOADS:
            name = f"steady   {bits / 1000:6g} kbit/s {ms:3} ms {loss} %, load {load:3} %"
            if re.search(pattern, name):
                yield name, *steady(gossip, bits, size, seconds, ms, loss, load)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    for row, speed, spent in rows(Path(sys.argv[1]).resolve(), "".join(sys.argv[2:])):
        print(f"{row}  speed {100 * speed:3.0f} %  bytes {spent:4.2f}", flush=True)
