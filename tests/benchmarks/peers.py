"""The systems that gossip is compared with: where they come from, and whether they are current."""

import os
import re
import shutil
import subprocess
from pathlib import Path

FETCHED = Path(__file__).resolve().parents[2] / "build-peers"
# For each program, its package and its version in Debian 13.
CURRENT = {"etcd": ("etcd-server", "3.5.16"), "nats-server": ("nats-server", "2.10.27"),
           "redis-server": ("redis-server", "8.0.2"), "serf": ("serf", "0.10.1")}


def prefer_fetched() -> None:
    """Puts what scripts/peers has fetched before all that is installed."""
    os.environ["PATH"] = f"{FETCHED / 'bin'}:{os.environ['PATH']}"


def version_of(program: str) -> str | None:
    """None if the program is not on the PATH."""
    path = shutil.which(program)
    if path is None:
        return None
    if Path(path).parent == FETCHED / "bin":
        said = dict(line.split() for line in (FETCHED / "versions").read_text("ascii").splitlines())[CURRENT[program][0]]
    else:
        # Debian's Serf does not tell its own version.
        is_packaged = Path(path).resolve().parent == Path("/usr/bin") and shutil.which("dpkg-query")
        command = ["dpkg-query", "--show", CURRENT[program][0]] if is_packaged else [path, "--version"]
        said = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return next(iter(re.findall(r"\d+(?:\.\d+)+", said)), "0")


def is_old(program: str) -> bool:
    found = version_of(program)
    return found is not None and [*map(int, found.split("."))] < [*map(int, CURRENT[program][1].split("."))]


def versions() -> list[str]:
    return [f"{program} {found}" for program in CURRENT if (found := version_of(program))]


def warnings() -> list[str]:
    return [f"{program} {version_of(program)} is older than {least}, so a comparison may flatter gossip; "
            "run scripts/peers" for program, (_, least) in CURRENT.items() if is_old(program)]
