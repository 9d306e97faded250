"""Draws ordinary days for `scripts/bench deployments`: several nodes write at once, lines change, and nodes go and
return. Each day's function says what happens, and what its bound is."""
import math
import random
from typing import Callable, NamedTuple, Optional

from drawn import OFFICES, SITES, START_S, Arrival, Case, Line, Run, framed, late, named, percentile

LIMIT_S = 900
NOTICE_S = 5  # Nobody tells a node that a line is back. A client that dials every five seconds would know by then.
BYTES_MOST = 50_000_000  # Of all copies together. These two keep a run short.
DELIVERIES_MOST = 15_000


class Net(NamedTuple):
    reach: str  # mesh, nat or star, as in deployments.py.
    names: list[str]
    lines: list[Line]  # The office's is the first.

    def __str__(self) -> str:
        return f"{self.names[0]}, {len(self.names) - 1} {'+'.join(sorted(set(self.names[1:])))}, {self.reach}"

    def head(self) -> list[str]:
        count = len(self.lines)
        said = [f"nodes {count}"] + [f"access n{i + 1} {each.words}" for i, each in enumerate(self.lines)]
        said += {"mesh": [], "nat": [f"nat n2..n{count} 2m"], "star": [f"topology tree {count - 1}"]}[self.reach]
        return said + ['at 90s publish * "hello"']

    def way_s(self) -> float:
        return 2 * max(site.delay for site in self.lines[1:]) + 2 * self.lines[0].delay

    def begin_s(self) -> float:
        return 1 + 4 * self.way_s()

    def event_s(self, size: int) -> float:
        """One event goes whole to the office, which sends a copy to each site."""
        office, *sites = self.lines
        return self.way_s() + framed(size) * (1 / min(s.up for s in sites) + len(sites) / office.up + 1 / min(s.down for s in sites))

    def carrying_s(self, heaps: list[tuple[set[int], float]]) -> float:
        """Each heap is some nodes, and the bytes that only they hold. It must leave them, and enter each other node."""
        lacks = [sum(size for holders, size in heaps if i not in holders) for i in range(len(self.lines))]
        shared = sum(lacks[1:]) / self.lines[0].up if self.reach == "star" else sum(lacks) / sum(each.up for each in self.lines)
        return max(shared, *(lack / each.down for lack, each in zip(lacks, self.lines)),
                   *(size / sum(self.lines[i].up for i in holders) for holders, size in heaps))


def draw_net(chance: random.Random, reaches=("mesh", "nat", "nat", "star"), kinds=tuple(sorted(SITES))) -> Net:
    kinds = chance.sample(kinds, chance.choice([1, 1, 2, 3]))
    names = [chance.choice(sorted(OFFICES))] + [chance.choice(kinds) for _ in range(chance.choice([2, 3, 5, 5, 9, 9, 14, 20]))]
    return Net(chance.choice(reaches), names, [(OFFICES | SITES)[name] for name in names])


class Day(NamedTuple):
    what: str
    said: list[str]
    begin_s: int  # When the measured part begins.
    bound_s: float
    seconds: Callable[[list[Arrival]], float]
    needed: float  # The bytes of one copy for each reader.
    crossings: Optional[Callable[[list[Arrival]], float]] = None


def until_all(begin_s: int) -> Callable[[list[Arrival]], float]:
    return lambda arrivals: max(a.arrived for a in arrivals) - begin_s


def fitting(seconds_each: float, size: int, copies: int) -> int:
    """As many events as the lines carry in about 15 s."""
    return max(1, min(round(15 / seconds_each), BYTES_MOST // size // copies, DELIVERIES_MOST // copies))


def heal(chance: random.Random) -> Day:
    """Up to half of the sites are cut off together, and a node on each side writes. Time: from the heal until all have all."""
    net = draw_net(chance)
    count = len(net.lines)
    away = set(range(count - (1 if net.reach == "star" else chance.randint(1, count // 2)), count))
    rest = set(range(count)) - away
    size, end = chance.choice([200, 1000, 8000]), START_S + chance.randint(300, 900)
    each_s = net.carrying_s([(away, framed(size)), (rest, framed(size))])
    events = fitting(each_s, size, 2 * count)
    said = [f"at {START_S}s partition {named(away)} | *", f"at {START_S + 5}s publish n1 n{count} {events} of {size}B", f"at {end}s heal"]
    return Day(f"{len(away)} away, 2 x {events} x {size} B; {net}", net.head() + said, end, events * each_s + NOTICE_S + net.begin_s(),
               until_all(end), count * events * framed(size))


def backlog(chance: random.Random) -> Day:
    """The office is down, and with it the ways between the sites. Each site writes. Time: from its start until all have all."""
    net = draw_net(chance)
    count = len(net.lines)
    size, end = chance.choice([200, 1000, 8000]), START_S + chance.randint(300, 900)
    each_s = net.carrying_s([({i}, framed(size)) for i in range(1, count)])
    events = fitting(each_s, size, (count - 1) ** 2)
    said = [f"at {START_S}s kill n1", "partition " + " | ".join(named([i]) for i in range(count)),
            f"at {START_S + 60}s publish n2..n{count} {events} of {size}B", f"at {end}s heal", "start n1"]
    return Day(f"each {events} x {size} B; {net}", net.head() + said, end, events * each_s + NOTICE_S + net.begin_s(),
               until_all(end), (count - 1) ** 2 * events * framed(size))


def restarts(chance: random.Random) -> Day:
    """The office and up to five sites restart in turn, under one small write a second. Time: the 95th percentile of the delays.
    If an event needs a node that is down, its delay counts from a second and four trips after that node's start."""
    net = draw_net(chance)
    count, down_s = len(net.lines), chance.choice([1, 5, 15])
    order = [0] + chance.sample(range(1, count), min(5, count - 1))
    chance.shuffle(order)
    stops = {node: START_S + 10 + 30 * i for i, node in enumerate(order)}
    span_s = 30 * len(order) + 10

    def delay(a: Arrival) -> float:
        needs = {a.writer, a.reader} | (set() if net.reach == "mesh" else {0})
        backs = [stops[n] + down_s + net.begin_s() for n in needs if n in stops and stops[n] <= a.written + net.event_s(200)]
        return a.arrived - max([a.written] + backs)

    said = [f"at {START_S}s load 1/s of 200B for {span_s}s"] + [f"at {at}.5s restart n{n + 1} for {down_s}s" for n, at in stops.items()]
    return Day(f"down for {down_s} s; {net}", net.head() + said + ["wait 30s"], START_S, net.event_s(200),
               lambda arrivals: percentile(map(delay, arrivals), 95), span_s * (count - 1) * framed(200))


def change(chance: random.Random) -> Day:
    """A node publishes much. Its line falls to an eighth, or recovers from that, a minute before or 3 s after. Time: until all have it."""
    fast = draw_net(chance, kinds=sorted(set(SITES) - {"2g", "asymmetric"}))
    count = len(fast.lines)
    writer, drops, after_s, size = chance.choice([0, count - 1]), chance.random() < 0.5, chance.choice([-60, 3]), chance.choice([1000, 8000, 60000])
    slow = fast._replace(lines=[each.slowed(8) if i == writer else each for i, each in enumerate(fast.lines)])
    first, then = (fast, slow) if drops else (slow, fast)
    first_s, then_s = (net.carrying_s([({writer}, framed(size))]) for net in (first, then))
    early = max(0, after_s) / first_s
    events = fitting(15 / (early + 15 / then_s), size, count - 1)
    said = [f"at {START_S}s publish n{writer + 1} {events} of {size}B", f"at {START_S + after_s}s access n{writer + 1} {then.lines[writer].words}"]
    return Day(f"{'a site' if writer else 'the office'} {'drops' if drops else 'recovers'} at {after_s} s, {events} x {size} B; {fast}",
               first.head() + (said if after_s > 0 else said[::-1]), START_S,
               min(events, early) * first_s + max(0, events - early) * then_s + fast.begin_s(), until_all(START_S), (count - 1) * events * framed(size))


def beside(chance: random.Random) -> Day:
    """One node publishes much, and the others two small events a second. Time: the 95th percentile of the small ones' delays. Delivery
    is causal, so a delay counts only from when the reader has the large events that the writer had seen. The bound allows 200 ms in queues."""
    net = draw_net(chance)
    count = len(net.lines)
    writer, size = chance.choice([0, count - 1]), chance.choice([8000, 60000])
    events = fitting(net.carrying_s([({writer}, framed(size))]), size, count - 1)

    def seconds(arrivals: list[Arrival]) -> float:
        large = {(a.reader, a.seq): a.arrived for a in arrivals if a.writer == writer}
        return percentile((a.arrived - max(a.written, large.get((a.reader, a.clock.get(f"n{writer + 1}")), 0)) for a in arrivals if a.writer != writer), 95)

    said = [f"at {START_S}s publish n{writer + 1} {events} of {size}B", f"load 2/s of 200B on {named(set(range(count)) - {writer})} for 20s", "wait 20s"]
    return Day(f"{'a site' if writer else 'the office'} sends {events} x {size} B; {net}", net.head() + said, START_S, net.event_s(200) + 0.2,
               seconds, (count - 1) * (events * framed(size) + 40 * framed(200)))


def steady(chance: random.Random) -> Day:
    """For 40 s, all sites write a third of what the lines would carry as a star. Time: the 95th percentile of the delays in the last 30 s.
    The bound is the way through the office, and half as much again for queues."""
    while True:
        net, size = draw_net(chance), chance.choice([200, 1000, 8000])
        sites = len(net.lines) - 1
        rate = int(sites / net._replace(reach="star").carrying_s([({i + 1}, framed(size)) for i in range(sites)]) / 3)
        if rate >= 1 and 40 * rate * sites <= min(DELIVERIES_MOST, BYTES_MOST / size):
            break
    said = [f"at {START_S}s load {rate}/s of {size}B on n2..n{sites + 1} for 40s", "wait 40s"]
    return Day(f"{rate}/s of {size} B; {net}", net.head() + said, START_S, 1.5 * net.event_s(size),
               lambda arrivals: late([a for a in arrivals if a.written >= START_S + 10]), 40 * rate * sites * framed(size))


def regions(chance: random.Random) -> Day:
    """Two or three LANs with a WAN between them, and all nodes write. Time: the 95th percentile of the delays; the bound is the WAN's delay
    and 10 ms. Bytes are here the deliveries that crossed the WAN, by one for each other region."""
    parts, each = chance.choice([2, 3]), chance.choice([2, 3, 5])
    delay_ms, loss = chance.choice([10, 40, 80]), chance.choice([0, 0.1, 0.5])
    rate, size = chance.choice([(1, 200), (20, 200), (20, 1000), (5, 8000), (1, 60000)])
    groups = [named(range(i * each, (i + 1) * each)) for i in range(parts)]
    said = [f"nodes {parts * each}"] + [f"link {a} <-> {b} latency {delay_ms}ms loss {loss}%" for i, a in enumerate(groups) for b in groups[:i]]
    said += ['at 90s publish * "hello"', f"at {START_S}s load {rate}/s of {size}B for 60s", "wait 60s"]
    return Day(f"{rate}/s of {size} B; {parts} x {each} nodes, {delay_ms} ms, {loss} % loss", said, START_S, delay_ms / 1000 + 0.01, late, 0,
               lambda arrivals: sum(a.source is not None and a.source // each != a.reader // each for a in arrivals)
               / len({(a.writer, a.seq) for a in arrivals}) / (parts - 1))


def trickle_after(chance: random.Random, setting: list[str], step: list[str]) -> Day:
    """From ten minutes after the step, some node writes every 10 s. Time: the 95th percentile of the delays."""
    net, begin_s = draw_net(chance), START_S + 600
    first, *rest = net.head()
    said = [first, *setting, *rest, *step, f"at {begin_s}s load 6/m of 200B for 10m", "wait 10m"]
    return Day(str(net), said, begin_s, net.event_s(200), late, 60 * (len(net.lines) - 1) * framed(200))


def defaults(chance: random.Random) -> Day:
    return trickle_after(chance, [], [])


def keep(chance: random.Random) -> Day:
    return trickle_after(chance, ["config * keep = 7d"], [])


def pruning(chance: random.Random) -> Day:
    return trickle_after(chance, ["config * keep = 1min"], [])


def received_by(chance: random.Random) -> Day:
    return trickle_after(chance, [], [f'at {START_S}s publish * "open" received-by 1'])


def case_of(seed: int, kind: Callable[[random.Random], Day], chance: random.Random) -> Case:
    day = kind(chance)

    def score(run: Run) -> tuple[float, float]:
        arrivals = run.arrivals(day.begin_s)
        idle = 40 * int(day.said[0].split()[1]) * (run.end_s - day.begin_s)
        if not arrivals:
            return math.inf, math.inf
        return day.seconds(arrivals), day.crossings(arrivals) if day.crossings else run.sent(day.begin_s) / (day.needed + idle)

    work = kind.__name__.replace("_", "-")
    script = "\n".join(day.said + [f"expect converged within {LIMIT_S}s"]) + "\n"
    return Case(seed, work, f"{seed}: {work}, {day.what}", script, day.bound_s, score)


def draw(seed: int) -> Case:
    kinds = heal, backlog, restarts, change, beside, steady, regions
    return case_of(seed, kinds[seed % len(kinds)], random.Random(seed))


def draw_options(seed: int) -> Case:
    """Four seeds in a row draw the same lines, so that the rows can be compared."""
    kinds = defaults, keep, pruning, received_by
    return case_of(seed, kinds[(seed - 1) % len(kinds)], random.Random((seed - 1) // len(kinds)))
