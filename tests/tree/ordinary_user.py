#!/usr/bin/env python3
"""The README's lines that install, and those that build a program, as an ordinary user with sudo.

    ordinary_user.py

It needs root. The user, the right to use sudo and all that is installed exist only in a mount namespace,
where /etc, /usr/local and /var/cache are overlays.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import readme

ROOT = Path(__file__).resolve().parents[2]
USER = "gossip-builder"
LEFT_OUT = {"node_modules", ".mypy_cache", "__pycache__"}  # Other stages replace files in the caches meanwhile.


def skip(reason):
    print(reason)
    sys.exit(77)


def prepare(place):
    """Returns the user's copy of the sources."""
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place], check=True)
    for number, folder in enumerate(["/etc", "/usr/local", "/var/cache"]):
        upper, work = place / f"upper{number}", place / f"work{number}"
        upper.mkdir()
        work.mkdir()
        if subprocess.run(["mount", "-t", "overlay", "overlay", folder, "-o",
                           f"lowerdir={folder},upperdir={upper},workdir={work}"], check=False).returncode:
            skip("overlays cannot be mounted here")
    subprocess.run(["useradd", "--no-log-init", "--create-home", "--home-dir", place / "home", USER],
                   check=True)
    Path("/etc/sudoers.d", USER).write_text(f"{USER} ALL=(ALL) NOPASSWD: ALL\n", encoding="ascii")
    copy = place / "home/gossip"
    shutil.copytree(ROOT, copy, symlinks=True, ignore=lambda folder, names: [
        name for name in names if name in LEFT_OUT or (folder == str(ROOT) and name.startswith("build"))])
    subprocess.run(["chown", "-R", f"{USER}:", copy], check=True)
    return copy


def follow(place):
    copy = prepare(place)
    page = (ROOT / "README.md").read_text(encoding="utf-8")
    lines = [line for _, _, block in readme.fenced_blocks(page) for line in block
             if readme.RUN_ELSEWHERE.get(line) == "ordinary_user.py"]
    done = subprocess.run(["runuser", "--login", USER, "--command",
                           " && ".join([f"cd {copy}", *lines, "gossip --version >&2"])],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    _, shown = readme.shown_after(page, "./embed")
    if done.returncode != 0 or not readme.matches(["…", *shown], done.stdout.splitlines()):
        sys.exit(f"{lines} end with {done.returncode}:\n{done.stdout}{done.stderr}")
    if (copy / "build-release/tests").exists():
        sys.exit("a user's build has tests")
    if "-Werror" in (copy / "build-release/compile_commands.json").read_text(encoding="utf-8"):
        sys.exit("a warning would stop a user's build")
    if "[50/" not in done.stderr:
        sys.exit(f"the build shows no progress:\n{done.stderr}")
    print(f"an ordinary user has run {len(lines)} lines of the README, up to ./embed")


def main():
    if len(sys.argv) == 2:
        follow(Path(sys.argv[1]))
        return
    if os.geteuid() != 0 or not shutil.which("sudo"):
        skip("making a user with sudo takes root, and sudo")
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
        skip("there are no mount namespaces here")
    with tempfile.TemporaryDirectory(prefix="gossip-") as place:
        sys.exit(subprocess.run(["unshare", "--mount", sys.executable, __file__, place],
                                check=False).returncode)


if __name__ == "__main__":
    main()
