#!/usr/bin/env python3
"""Shows what each rule of sending earns: its script in rules/ is played with and without it, and a figure must be worse
without it. The table in README.md must name the same rules.

usage: rules.py GOSSIP-MUSEUM TREE
"""

import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SEEDS = 1, 2, 3
# Without the first rule, another datagram often opens the path by chance, so only some seeds show the loss.
# The gain of the others varies much from seed to seed.
MORE_SEEDS = {"KEEPALIVES": range(1, 21), "CLEARING": range(1, 21), "WARM_UP": range(1, 21)}
# For each rule: the figure, and by what factor it must at least be worse. The time is virtual, so every machine agrees.
EARNS = {
    "SEEKING": ("convergence", 3), "SLOTS": ("convergence", 2), "FORWARDERS": ("latency", 5), "GAUGE": ("latency", 2),
    "LIGHT": ("bytes", 1.25), "REVIEWS": ("bytes", 1.05), "GATEWAY": ("latency", 5), "OVERTAKING": ("small latency", 1.15),
    "LEADERS": ("convergence", 1.3), "LEAVING": ("convergence", 1.3), "RACES": ("convergence", 5), "HOLDS": ("latency", 2),
    "ROUTINE": ("convergence", 1.15), "SLOW_MEETING": ("bytes", 1.05), "SLOW_PATIENCE": ("bytes", 1.1),
    "SLOW_TURNS": ("convergence", 1.3), "SATED": ("latency", 2), "ONE_FLOW": ("latency", 2), "WARM_UP": ("convergence", 2),
    "CLEARING": ("latency", 1.25), "QUICKER": ("latency", 2), "REVISITS": ("bytes", 1.05), "SOURCES": ("convergence", 1.2), "LEANING": ("convergence", 3),
    "SLOW_LEAVING": ("convergence", 1.5), "EXCUSES": ("convergence", 1.5),
    "WIDE_START": ("convergence", 1.2), "WRITER_PATHS": ("wait", 1.5), "KEEPALIVES": ("latency", 3),
    "SLOW_RACES": ("convergence", 1.1), "STRIKING": ("later bytes", 1.05), "WITHHOLDING": ("later bytes", 1.05),
    "ADJACENT": ("convergence", 1.1), "BARE_REQUESTS": ("later bytes", 1.2),
}


def small_latency(results):
    """The mean delay of the small events of OVERTAKING.lab, which are those that n3 has not written."""
    lines = [json.loads(line) for line in (results / "events.jsonl").read_text().splitlines()]
    small = {e["event"]: e for e in lines if e["what"] == "published" and e["node"] != "n3" and e["time_ms"] >= 240000}
    return statistics.mean(e["time_ms"] - small[e["event"]]["time_ms"] for e in lines
                           if e["what"] == "delivered" and e["event"] in small)


def measure(museum, script, figure, seed, lacks):
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run([museum, "lab", "run", script, "--seed", str(seed), "--json"], cwd=folder, text=True,
                              capture_output=True, check=False, env={**os.environ, "GOSSIP_MUSEUM_LACKS": lacks})
        assert done.returncode == 0, f"{script} fails with seed {seed}: {done.stdout} {done.stderr}"
        verdict = json.loads(done.stdout)
        if figure == "small latency":
            return small_latency(Path(folder) / "gossip-lab/latest")
        if figure == "later bytes":  # Without the first minute, in which the nodes meet.
            samples = map(json.loads, (Path(folder) / "gossip-lab/latest/samples.jsonl").read_text().splitlines())
            return verdict["bytes"] - max(each["bytes"] for each in samples if each["what"] == "traffic" and each["time_ms"] < 60000)
        if figure == "wait":  # The script ends with a write that begins at a full minute, and waits for members.
            return verdict["end_ms"] % 60000
        return {"convergence": verdict["convergence_ms"], "latency": verdict["latency"]["p95_ms"], "bytes": verdict["bytes"]}[figure]


def main(museum, tree):
    def judge(rule):
        figure, least = EARNS[rule]
        having, lacking = (statistics.mean(measure(museum, tree / f"tests/museum/rules/{rule}.lab", figure, seed, lacks)
                                           for seed in MORE_SEEDS.get(rule, SEEDS)) for lacks in ("", rule))
        print(f"{rule}: {figure} {having:.0f}, and {lacking:.0f} without it; the factor must be {least}", flush=True)
        return lacking >= least * having

    switches = set(re.findall(r"RULE\((\w+)\)", (tree / "gossip/state/museum.h").read_text())) - {"RULE"}
    rows = set(re.findall(r"\]\(rules/(\w+)\.lab\)", (tree / "tests/museum/README.md").read_text()))
    with ThreadPoolExecutor(2) as pool:
        earn = list(pool.map(judge, sys.argv[3:] or EARNS))
    assert switches == rows == set(EARNS), (switches ^ set(EARNS), rows ^ set(EARNS))
    return 0 if all(earn) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve()))
