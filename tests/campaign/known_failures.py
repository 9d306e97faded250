#!/usr/bin/env python3
"""Replays the stories and campaigns of known_failures.txt.

    known_failures.py SIMULATE KNOWN_FAULTS

If each fails as recorded, the test counts as skipped, never as passed. It fails if one passes, crashes, or
violates another invariant, because the list is wrong then.
"""

import os
import subprocess
import sys
from pathlib import Path

SKIPPED = 77


def fails_as_recorded(line: str) -> bool:
    arguments, invariant, cause = line.split(" | ")
    is_story = arguments.isidentifier()
    if not is_story and invariant not in ("I13", "I17"):
        print(f"{arguments}: other timing would hide this fault of {invariant}; write a story for it")
        return False
    done = subprocess.run([sys.argv[1 + is_story], *arguments.split()], capture_output=True, text=True, check=False,
                          env={**os.environ, "CMOCKA_TEST_ABORT": "1"})  # A failed assertion then says where it is.
    if done.returncode == 1 and ("the fault shows" if is_story else f"seed {arguments.split()[-1]}: {invariant} ") in done.stdout:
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
