"""Figures of several runs: their medians as tables for people, and all of them as JSON."""

import datetime
import math
import os
import platform
import statistics
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

import peers
from measures import GOSSIP, LIMIT, OTHER_BUILD, PARTS, Figures, Measure

SHARE = f"{GOSSIP}, of {LIMIT}"


@dataclass
class Row:
    """A system in a part, with what each round has given."""

    measure: Measure
    runs: list[Figures] = field(default_factory=list)
    skipped: str = ""  # Why there is none, or the last of them was no success.

    def skip(self, reason: str) -> None:
        """This round gives nothing."""
        self.skipped = reason
        self.runs.append([None] * len(PARTS[self.measure.part].columns))

    def column(self, index: int) -> list[float]:
        """A figure in each round that has it."""
        return [value for run in self.runs if (value := run[index]) is not None]


def number(value: float) -> str:
    """With three digits that count."""
    return f"{float(f'{value:.3g}'):,.10g}"


def cell(values: list[float]) -> str:
    """The median of a figure, and its range if there are several."""
    if not values:
        return ""
    median, low, high = ("lost" if math.isinf(value) else number(value)
                         for value in (statistics.median(values), min(values), max(values)))
    return median if low == high else f"{median} ({low}–{high})"


def percent(values: list[float]) -> str:
    """The median of a share."""
    return f"{statistics.median(values):.0%}" if values else ""


def shares(rows: list[Row], index: int, other: str = LIMIT) -> list[float]:
    """The node's figure as a share of the other's in the same round, so that both had the same
    load beside them."""
    runs = {row.measure.system: [run[index] for run in row.runs] for row in rows}
    return [own / limit for own, limit in zip(runs.get(GOSSIP, []), runs.get(other, []))
            if own is not None and limit]


def rivalry(part: str, rows: list[Row]) -> list[list[str]]:
    """A table with a line for each figure, and the node's ratio to that figure's rival."""
    lines = [["", *(row.measure.system for row in rows), f"{GOSSIP}'s ratio"]]
    for index, column in enumerate(PARTS[part].columns):
        rival = OTHER_BUILD if rows[-1].measure.system == OTHER_BUILD else column.rival
        ratios = shares(rows, index, rival)
        lines.append([f"{column.name}, {column.unit}", *(cell(row.column(index)) for row in rows),
                      f"{statistics.median(ratios):.2f} of {rival}" if ratios else ""])
    return lines


def table(part: str, rows: list[Row]) -> list[list[str]]:
    """A table's cells, with its head."""
    columns = PARTS[part].columns
    lines = [["", *(f"{column.name}\n{column.unit}" for column in columns), "without"]]
    for row in rows:
        cells = [cell(row.column(index)) for index in range(len(columns))]
        if any(cells):
            lines.append([row.measure.system, *cells, row.measure.lacks])
        if row.measure.system == LIMIT and shares(rows, 0):
            lines.append([SHARE, *(percent(shares(rows, index)) for index in range(len(columns))),
                          ""])
    return lines


def text(lines: list[list[str]]) -> list[str]:
    """A table for a terminal: names to the left, numbers to the right, units in a line of their own.
    """
    units = [head.partition("\n")[2] for head in lines[0]]
    lines = [[head.partition("\n")[0] for head in lines[0]], *[units] * any(units), *lines[1:]]
    widths = [max(map(len, column)) for column in zip(*lines)]
    return ["  ".join([line[0].ljust(widths[0]),
                       *(item.rjust(width) for item, width in zip(line[1:-1], widths[1:-1])),
                       line[-1]]).rstrip() for line in lines]


def markdown(lines: list[list[str]]) -> list[str]:
    """The same for a page."""
    head = [item.replace("\n", ", ") for item in lines[0]]
    rule = ["---", *["--:"] * (len(head) - 2), "---"]
    return ["|" + "|".join(f" {item} " if item else " " for item in line) + "|"
            for line in [head, rule, *lines[1:]]]


def present_load() -> float:
    """How many processes wanted a processor in the last minute."""
    return round(os.getloadavg()[0], 2)


def machine(directory: Path) -> dict[str, object]:
    """What the figures depend on."""
    processors = [line.partition(":")[2].strip()
                  for line in Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines()
                  if line.startswith("model name")]
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    file_system = subprocess.run(["df", "--output=fstype", directory], check=True,
                                 capture_output=True, text=True).stdout.split()[-1]
    return {"processor": processors[0] if processors else platform.machine(),
            "cores": len(os.sched_getaffinity(0)), "memory_gib": round(memory / 2**30),
            "kernel": platform.release(), "file_system": file_system}


@dataclass
class Report:
    """All there is to tell."""

    machine: dict[str, object]
    commit: str
    rounds: int
    is_quick: bool
    rows: list[Row]
    versions: list[str] = field(default_factory=peers.versions)
    load: list[float] = field(default_factory=lambda: [present_load()])
    began: str = field(default_factory=lambda: datetime.datetime.now(datetime.timezone.utc)
                       .isoformat(timespec="seconds"))

    def parts(self) -> dict[str, list[Row]]:
        """The rows of each part."""
        parts: dict[str, list[Row]] = {}
        for row in self.rows:
            parts.setdefault(row.measure.part, []).append(row)
        return parts

    def tables(self, is_markdown: bool) -> str:
        """For a terminal, or for docs/performance.md."""
        about = self.machine
        runs = "One short run" if self.is_quick else f"Medians of {self.rounds} runs"
        load = f"{min(self.load)} to {max(self.load)}"
        lines = [f"{runs}, {self.began[:10]}, commit {self.commit}: {about['processor']}, "
                 f"{about['cores']} cores, {about['memory_gib']} GiB, Linux {about['kernel']}, "
                 f"{about['file_system']}; {', '.join(['load ' + load, *self.versions])}.",
                 *(f"Warning: {warning}." for warning in peers.warnings())]
        for part, rows in self.parts().items():
            title = PARTS[part].title
            lines += ["", f"### {title}", ""] if is_markdown else ["", title]
            has_rivals = bool(PARTS[part].columns[0].rival) or rows[-1].measure.system == OTHER_BUILD
            cells = (rivalry if has_rivals else table)(part, rows)
            lines += (markdown if is_markdown else text)(cells)
            notes = [f"- {row.measure.system}: without {row.measure.lacks}."
                     for row in rows if has_rivals and row.measure.lacks and not row.skipped]
            notes += [f"- {row.measure.system}: {row.skipped}." for row in rows if row.skipped]
            lines += ["", *notes] if notes and is_markdown else notes
        return "\n".join(lines)

    def json(self) -> dict[str, object]:
        """As README.md beside this file tells."""
        figures: list[dict[str, object]] = []
        for part, rows in self.parts().items():
            for index, column in enumerate(PARTS[part].columns):
                for row in rows:
                    if values := row.column(index):
                        figures.append({
                            "part": part, "figure": column.name, "unit": column.unit,
                            "system": row.measure.system,
                            "median": finite(statistics.median(values)),
                            "runs": [finite(value) for value in values]})
        return {"version": 1, "began": self.began, "commit": self.commit, "quick": self.is_quick,
                "rounds": self.rounds, "machine": self.machine, "load": self.load,
                "versions": self.versions, "figures": figures,
                "skipped": [{"part": row.measure.part, "system": row.measure.system,
                             "reason": row.skipped} for row in self.rows if row.skipped]}


def finite(value: float) -> float | None:
    """JSON knows no infinity."""
    return None if math.isinf(value) else value
