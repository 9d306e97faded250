#!/usr/bin/env python3
"""Replays the campaigns of known_failures.txt.

    known_failures.py SIMULATE

If each fails as recorded, the test counts as skipped, never as passed. It fails if one passes, crashes, or
violates another invariant, because the list is wrong then.
"""

import subprocess
import sys
from pathlib import Path

SKIPPED = 77


def fails_as_recorded(line: str) -> bool:
    arguments, invariant, cause = line.split(" | ")
    done = subprocess.run([sys.argv[1], *arguments.split()], capture_output=True, text=True, check=False)
    if done.returncode == 1 and f"seed {arguments.split()[-1]}: {invariant} " in done.stdout:
        print(f"known failure: {arguments} violates {invariant}. {cause}")
        return True
    print(f"{arguments} no longer fails with {invariant}; correct known_failures.txt\n{done.stdout}{done.stderr}")
    return False


def main() -> int:
    lines = Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").splitlines()
    verdicts = [fails_as_recorded(line) for line in lines if not line.startswith("#")]
    return SKIPPED if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
