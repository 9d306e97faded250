"""Draws sites for `scripts/bench deployments`: 2 to 8 tills share one line, and the office has 1 to 3 nodes on its LAN.
Time is a multiple of one copy's. Bytes are the copies that were offered to the site's line, in both directions."""
import math
import random

from drawn import SITES, START_S, Case, Run, framed

WORKS = ("to tills", "tills start", "from a till", "to all shops")


def draw(seed: int) -> Case:
    chance = random.Random(seed)
    work, name = WORKS[seed % len(WORKS)], chance.choice(sorted(SITES))
    servers, tills, size = chance.randint(1, 3), chance.randint(2, 8), chance.choice([1000, 8000, 60000])
    shops = 4 if work == "to all shops" else 0
    line, last = SITES[name], servers + shops + tills
    site = f"n{last - tills + 1}..n{last}"
    rate = line.down if work in WORKS[:2] else line.up
    count = max(2, min(round(15 * rate / framed(size)), 12_000_000 // size, 3000))
    said = [f"nodes {last}", f"access {site} {line.words} shared"]
    said += [f"access n{servers + 1}..n{servers + shops} lte"] * (shops > 0) + ['at 90s publish * "hello"']
    writing = f"publish n{1 if work in WORKS[:2] else last} {count} of {size}B"
    said += ([f"at 180s stop {site}", f"at 200s {writing}", f"at {START_S}s start {site}"] if work == "tills start"
             else [f"at {START_S}s {writing}"])

    def score(run: Run) -> tuple[float, float]:
        before = [sample for sample in run.samples if sample["time_ms"] < 1000 * START_S][-1]
        return (max((arrival.arrived for arrival in run.arrivals(START_S, 200)), default=math.inf) - START_S,
                (run.samples[-1]["shared_bytes"] - before["shared_bytes"]) / (count * framed(size)))

    return Case(seed, work, f"{seed}: {work}, {count} x {size} B; {servers} at the office, {tills} on {name}",
                "\n".join(said) + "\nexpect converged within 15m\n", count * framed(size) / rate + 1 + 8 * line.delay, score)
