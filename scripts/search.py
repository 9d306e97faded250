"""The search of `scripts/soak --hours`: fresh campaigns of all modes, with a log that lets it go on later."""

import collections
import concurrent.futures
import dataclasses
import hashlib
import os
import random
import re
import signal
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path

PASSED = "passed"
SANITIZED_EVERY = 20
PROGRESS_SECONDS = 60


@dataclasses.dataclass(frozen=True)
class Mode:
    """A kind of run in one build, and the share of the time that it gets."""

    name: str
    share: float
    command: list[str]  # The seed follows.
    sanitized_command: list[str]


@dataclasses.dataclass(frozen=True)
class Run:
    """A line of the log."""

    commit: str
    code: str  # A hash of gossip/ and store/.
    mode: str
    seed: int
    seconds: float
    verdict: str  # PASSED, or the kind of the failure.
    replay: str


def hash_code(root: Path) -> str:
    files = sorted(path for folder in ("gossip", "store") for path in (root / folder).rglob("*")
                   if path.suffix in (".c", ".h", ".proto"))
    return hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest()[:12]


def read_log(log: Path) -> list[Run]:
    """A crash of the machine may have cut a line short. Its run does not count."""
    rows = [line.split("\t") for line in log.read_text(encoding="utf-8").splitlines()] if log.exists() else []
    return [Run(row[0], row[1], row[2], int(row[3]), float(row[4]), row[5], row[6]) for row in rows if len(row) == 7]


def verdict_of(status: int, output: str) -> str:
    """The same for all failures of one kind: the invariant and its witness without numbers, or the place of a crash."""
    if status == 0:
        return PASSED
    if status == -signal.SIGKILL:
        return "it was killed, perhaps for lack of memory"
    if status == -signal.SIGXCPU:
        return "spin: it has used up its processor time"
    if crash := re.search(r"(\S+\.[ch]:\d+: .*Assertion .* failed|SUMMARY: .*|\S+ runtime error: .*)", output):
        return "crash: " + re.sub(r"0x\w+|\S*\.\./", "", crash[1])
    if status == 1 and (found := re.search(r"(I\d+ \S+) is violated.*\n *(.*)", output)):
        return f"{found[1]}: " + re.sub(r"\b(n|[a-f]*)\d[\da-f]*\b", lambda number: "n#" if number[1] == "n" else "#", found[2])
    return f"crash: signal {-status}" if status < 0 else f"it has ended with {status}"


def summary(runs: list[Run], code: str) -> str:
    present = [run for run in runs if run.code == code]
    lines = [f"  {'mode':<34}{'hours':>8}{'campaigns':>12}{'failed':>8}{'hours of the present code':>28}"]
    for mode in sorted({run.mode for run in runs}):
        own = [run for run in runs if run.mode == mode]
        lines.append(f"  {mode:<34}{hours_of(own):>8.2f}{len(own):>12,}{sum(run.verdict != PASSED for run in own):>8}"
                     f"{hours_of([run for run in own if run.code == code]):>28.2f}")
    failures = collections.defaultdict(list)
    for run in runs:
        if run.verdict != PASSED:
            failures[run.verdict].append(run)
    for kind, failed in sorted(failures.items()):
        quickest = min(failed, key=lambda run: (run.code != code, run.seconds))
        lines += [f"{len(failed)} times, {sum(run.code == code for run in failed)} with the present code: {kind}",
                  f"  at {quickest.commit}: {quickest.replay}"]
    lines.append(f"{hours_of(runs):.2f} processor hours in all; the present gossip/ and store/ have had {hours_of(present):.2f}")
    return "\n".join(lines)


def hours_of(runs: list[Run]) -> float:
    return sum(run.seconds for run in runs) / 3600


class Search:
    """Goes on until the present code has had so many processor hours."""

    def __init__(self, root: Path, log: Path, modes: list[Mode], hours: float,
                 start: Callable[[list[str]], "subprocess.Popen[bytes]"]) -> None:
        self.log, self.modes, self.hours, self.start = log, modes, hours, start
        self.code = hash_code(root)
        self.commit = subprocess.run(["git", "-C", root, "describe", "--always", "--dirty=+", "--exclude=*"],
                                     capture_output=True, text=True, check=False).stdout.strip() or "unknown"
        self.runs = read_log(log)
        self.earlier = self.begun = len(self.runs)
        self.seconds: dict[str, float] = collections.defaultdict(float)  # Of the present code, by mode.
        for run in self.runs:
            self.seconds[run.mode] += run.seconds if run.code == self.code else 0
        self.lock = threading.Lock()
        self.is_stopped = False
        self.running: set[int] = set()  # The ids of the campaigns' processes.

    def hours_done(self) -> float:
        return sum(self.seconds.values()) / 3600

    def choose(self) -> tuple[Mode, list[str]] | None:
        with self.lock:
            if self.is_stopped or self.hours_done() >= self.hours:
                return None
            mode = min(self.modes, key=lambda mode: self.seconds[mode.name] / mode.share)
            self.begun += 1
            return mode, mode.sanitized_command if self.begun % SANITIZED_EVERY == 0 else mode.command

    def work(self) -> None:
        while chosen := self.choose():
            mode, command = chosen
            seed = random.randrange(10**11, 10**12)
            with self.start([*command, str(seed)]) as process:
                assert process.stdout is not None
                with self.lock:
                    self.running.add(process.pid)
                output = process.stdout.read().decode(errors="replace")
                with self.lock:
                    self.running.remove(process.pid)
                _, status, used = os.wait4(process.pid, 0)
                process.returncode = os.waitstatus_to_exitcode(status)
            if process.returncode in (-signal.SIGINT, -signal.SIGTERM, -signal.SIGHUP):
                self.is_stopped = True
            else:
                self.note(Run(self.commit, self.code, mode.name, seed, round(used.ru_utime + used.ru_stime, 3),
                              " ".join(verdict_of(process.returncode, output).split()), " ".join([*command, str(seed)])))

    def stop(self) -> None:
        with self.lock:
            self.is_stopped = True
            for process in self.running:
                os.kill(process, signal.SIGTERM)

    def note(self, run: Run) -> None:
        with self.lock, self.log.open("a", encoding="utf-8") as log:
            print(*dataclasses.astuple(run), sep="\t", file=log)
            self.runs.append(run)
            self.seconds[run.mode] += run.seconds
            if run.verdict != PASSED:
                print(f"{run.replay}: {run.verdict}", flush=True)

    def count(self) -> tuple[int, int]:
        """How many campaigns have passed and failed since this search was started."""
        passed = sum(run.verdict == PASSED for run in self.runs[self.earlier:])
        return passed, len(self.runs) - self.earlier - passed

    def run(self, jobs: int) -> tuple[int, int]:
        if self.log.exists() and not self.log.read_bytes().endswith(b"\n"):
            with self.log.open("a", encoding="utf-8") as log:
                print(file=log)
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            workers = [pool.submit(self.work) for _ in range(jobs)]
            try:
                while not concurrent.futures.wait(workers, PROGRESS_SECONDS, concurrent.futures.FIRST_COMPLETED).done:
                    with self.lock:
                        print(f"{self.hours_done():.2f} of {self.hours:g} processor hours;",
                              "%d passed, %d failed" % self.count(), file=sys.stderr, flush=True)
            except KeyboardInterrupt:
                pass
            if self.hours_done() < self.hours:  # It was interrupted, or a worker has failed.
                self.stop()
            for worker in workers:
                worker.result()
        print(summary(self.runs, self.code))
        if self.hours_done() < self.hours:
            print("The search was interrupted; the same command goes on.")
            sys.exit(130)
        return self.count()
