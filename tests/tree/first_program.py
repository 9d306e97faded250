#!/usr/bin/env python3
"""Builds the program with which library.md begins against the bare library, and compares what it prints.

    first_program.py TREE LIBRARY COMPILER
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path


def main() -> None:
    root, library = (Path(argument).resolve() for argument in sys.argv[1:3])
    page = (root / "docs/reference/library.md").read_text(encoding="utf-8")
    source, shown = re.findall(r"(?s)```(?:c|text)\n(.*?)```", page)[:2]
    pid = os.getpid()  # An address of this process alone, so that its ports are free.
    address = f"127.{64 + (pid >> 16) % 64}.{pid >> 8 & 255}.{pid & 255}"
    with tempfile.TemporaryDirectory(prefix="gossip-") as place:
        Path(place, "clocks.c").write_text(source.replace("127.0.0.1", address), encoding="utf-8")
        subprocess.run([sys.argv[3], "-Wall", "-Werror", f"-I{root}", "clocks.c", library,
                        f"-Wl,-rpath,{library.parent}"], cwd=place, check=True)
        printed = subprocess.run(["./a.out"], cwd=place, check=True, stdout=subprocess.PIPE, text=True).stdout
    if printed != shown:
        sys.exit(f"the page shows:\n{shown}but the program prints:\n{printed}")


if __name__ == "__main__":
    main()
