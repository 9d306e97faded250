"""What all cases of `scripts/bench deployments` share: their lines, and one run in the lab."""
import json
import pathlib
import subprocess
import tempfile
from typing import Callable, NamedTuple, Optional


class Line(NamedTuple):
    words: str
    down: float  # Bytes a second.
    up: float
    delay: float  # Seconds, one way.

    def slowed(self, factor: int) -> "Line":
        down, up = self.down // factor, self.up // factor
        rest = self.words if " " not in self.words else f"latency {round(self.delay * 1000)}ms"
        return Line(f"{rest} down {down:.0f}B/s up {up:.0f}B/s", down, up, self.delay)


def line(words: str, down_kbit: int, up_kbit: int, delay_ms: int) -> Line:
    return Line(words, down_kbit * 125, up_kbit * 125, delay_ms / 1000)


def plain(down_kbit: int, up_kbit: int, delay_ms: int) -> Line:
    return line(f"down {down_kbit}kbit/s up {up_kbit}kbit/s latency {delay_ms}ms", down_kbit, up_kbit, delay_ms)


SITES = {
    "lte": line("lte", 10000, 3000, 45), "wifi": line("wifi", 5000, 5000, 18), "satellite": line("satellite", 10000, 1000, 300),
    "2g": line("2g", 100, 40, 400), "bufferbloat": line("bufferbloat", 8000, 1000, 15), "asymmetric": line("asymmetric", 16000, 128, 20),
    "adsl": plain(2000, 256, 20), "cable": plain(50000, 10000, 10),
}
OFFICES = {"rack": plain(1000000, 1000000, 2), "fibre": plain(100000, 100000, 20), "vdsl": plain(50000, 10000, 10)}
START_S = 240  # The nodes have met, and are quiet.


def framed(size: int) -> float:
    """One copy of an event: its payload, a tenth for datagrams, and 200 bytes for its head, seal and ack."""
    return size * 1.1 + 200


class Arrival(NamedTuple):
    writer: int
    seq: int
    clock: dict
    reader: int
    source: Optional[int]
    written: float
    arrived: float


def percentile(values, percent: int) -> float:
    values = sorted(values)
    return values[len(values) * percent // 100]


def late(arrivals: list[Arrival]) -> float:
    return percentile((a.arrived - a.written for a in arrivals), 95)


def named(nodes) -> str:
    return " ".join(f"n{i + 1}" for i in sorted(nodes))


def records(path: pathlib.Path, *kinds: str) -> list[dict]:
    with open(path, encoding="utf-8") as lines:
        return [json.loads(each) for each in lines if any(f'"what":"{kind}"' in each[:60] for kind in kinds)]


def number(name: str) -> int:
    return int(name[1:]) - 1


class Run:
    """Plays a script, and keeps these kinds of its records. Times are in seconds, and the first node has the number 0."""

    def __init__(self, gossip: str, script: str, seed: int, kinds: tuple[str, ...] = ("published", "delivered")):
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run([gossip, "lab", "run", "-", "--seed", str(seed)], input=script, cwd=folder,
                                  capture_output=True, text=True, check=False)
            if done.returncode not in (0, 1):
                raise SystemExit(f"seed {seed}: the lab ends with {done.returncode}: {done.stderr.strip()[-300:]}")
            results = pathlib.Path(folder) / "gossip-lab/latest"
            self.verdict = json.loads((results / "verdict.json").read_text())
            self.events = records(results / "events.jsonl", *kinds)
            self.samples = records(results / "samples.jsonl", "traffic")
        self.end_s = self.samples[-1]["time_ms"] / 1000

    def arrivals(self, begin_s: float, written_s: float = START_S) -> list[Arrival]:
        """The deliveries from begin_s on, of what was written from written_s on. None count if a check has failed."""
        written = {e["event"]: e for e in self.events if e["what"] == "published" and e["time_ms"] >= 1000 * written_s}
        return [Arrival(number(w["node"]), int(w["event"].rpartition(":")[2]), w["clock"], number(e["node"]),
                        number(e["from"]) if "from" in e else None, w["time_ms"] / 1000, e["time_ms"] / 1000)
                for e in self.events if self.verdict["passed"] and e["what"] == "delivered"
                and e["time_ms"] >= 1000 * begin_s and (w := written.get(e["event"]))]

    def sent(self, begin_s: float) -> int:
        """The bytes of all nodes from then on, with the headers of IPv4."""
        before = [sample for sample in self.samples if sample["time_ms"] < 1000 * begin_s][-1]
        return self.verdict["bytes"] - before["bytes"] + 28 * (self.verdict["datagrams"] - before["datagrams"])


class Case(NamedTuple):
    seed: int
    work: str  # Its row in the summary.
    what: str
    script: str
    bound_s: float
    score: Callable[[Run], tuple[float, float]]  # The seconds, and the figure for bytes.
