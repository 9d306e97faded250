"""Draws the plainest experiments for `scripts/bench deployments`. A fault lasts from 3 s to an hour, and nodes write
once while it lasts. Time is in periods from its end until all agree. Bytes are what a node sends in a second of it."""
import math
import random

from drawn import Case, Run

START_S = 200  # The nodes have met, and are quiet.
SHORT_S = 120
ROWS = ("short partition", "long partition", "restart")


def draw(seed: int) -> Case:
    chance = random.Random(seed)
    row = ROWS[seed % len(ROWS)]
    count = chance.choice([2, 3, 3, 3, 5, 5, 7, 10, 16])
    names = [f"n{i + 1}" for i in range(count)]
    chance.shuffle(names)
    cut = chance.randint(1, count // 2)
    few, rest = " ".join(names[:cut]), " ".join(names[cut:])
    least, most = {"short partition": (3, SHORT_S), "long partition": (SHORT_S, 3600), "restart": (3, 3600)}[row]
    length = round(math.exp(chance.uniform(math.log(least), math.log(most))))
    period_ms = chance.choice([1000, 1000, 1000, 200]) if length <= SHORT_S else 1000
    link = chance.choice(["latency 1ms", "latency 1ms", "latency 20ms", "latency 20ms jitter 5ms loss 2%"])
    said = [f"nodes {count}", f"period {period_ms}ms", f"link {link}", "at 20s publish *"]
    if row == "restart":
        fault = chance.choice(["kill", "stop", "power-loss", "pause"])
        during = [f"{fault} {few}", f"publish {rest}"]
        end = f"{'resume' if fault == 'pause' else 'start'} {few}"
    else:
        fault = chance.choice(["two sides", "two sides", "all apart", "one way", "with a restart"])
        during = {"all apart": ["partition " + " | ".join(names)], "one way": [f"cut {few} -> {rest}"]}.get(fault, [f"partition {few} | {rest}"])
        during += ["publish *"] + ([f"at +1s restart {few}"] if fault == "with a restart" else [])
        end = "heal"
    said += [f"at {START_S}s {during[0]}", *during[1:], f"at {START_S + length}s {end}", "expect converged within 10m"]
    what = f"{row}, {fault}, {cut} of {count} for {length} s; period {period_ms} ms, {link}"

    def score(run: Run) -> tuple[float, float]:
        last_s = max((arrival.arrived for arrival in run.arrivals(0, START_S)), default=math.inf)
        return max(0, last_s - START_S - length), (run.sent(START_S) - run.sent(START_S + length)) / count / length

    return Case(seed, row, f"{seed}: {what}", "\n".join(said) + "\n", period_ms / 1000, score)
