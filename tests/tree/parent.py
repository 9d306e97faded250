#!/usr/bin/env python3
"""Another project builds gossip as a part of its own, from a git repository, and installs it.

    parent.py TREE

It has its own options, and neither libmicrohttpd nor jansson nor cmocka. What it gets is the library:
no command and no tests. Then a program is linked with each of the two installed libraries.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

NEEDED = ["libsodium", "libprotobuf-c", "sqlite3"]

MESON = """project('parent', 'c', default_options: ['b_ndebug=true', 'werror=true', 'buildtype=plain'])
gossip = dependency('gossip', fallback: 'gossip')
program = executable('program', 'program.c', dependencies: gossip)
test('program', program)
"""

PROGRAM = r"""
#include <gossip/gossip.h>
#include <stdio.h>

/* Names that the library has inside, too. */
int hex_read(void);
int hex_read(void)
{
    return 7;
}

int main(void)
{
    struct gossip_cluster *cluster;
    char text[GOSSIP_IDENTITY_TEXT_MAX];

    if (gossip_cluster_create(gossip_system_time(), &cluster) != GOSSIP_OK || hex_read() != 7)
        return 1;
    gossip_cluster_to_text(cluster, text);
    gossip_cluster_destroy(cluster);
    return puts(text) == EOF;
}
"""


def run(*command, **options):
    """Runs a command; where it fails, shows what it said and ends."""
    done = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False, **options)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout[-3000:]}")
    return done.stdout


def copy_tree(tree, place):
    """A repository of what is in the tree now, committed or not."""
    listed = subprocess.run(["git", "-C", tree, "ls-files", "-z", "--cached", "--others",
                             "--exclude-standard"], capture_output=True, check=False)
    names = ([os.fsdecode(name) for name in listed.stdout.split(b"\0") if name]
             if listed.returncode == 0 and listed.stdout else
             [path.relative_to(tree) for path in tree.rglob("*")
              if path.is_file() and not path.relative_to(tree).parts[0].startswith("build")])
    for name in names:
        if (tree / name).is_file():
            (place / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(tree / name, place / name)
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", "-C", place]
    run(*git, "init", "--quiet", "--initial-branch=main")
    run(*git, "add", "--all", "--force")
    run(*git, "commit", "--quiet", "--message=all")


def few_packages(place):
    """An environment whose pkg-config knows only what the library needs."""
    place.mkdir()
    for name in NEEDED:
        directory = run("pkg-config", "--variable=pcfiledir", name).strip()
        shutil.copy(Path(directory) / f"{name}.pc", place)
    return {**os.environ, "PKG_CONFIG_LIBDIR": str(place), "PKG_CONFIG_PATH": ""}


def main():
    tree = Path(sys.argv[1]).resolve()
    if shutil.which("git") is None:
        print("skipped: there is no git")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="gossip-") as directory:
        place = Path(directory)
        copy_tree(tree, place / "origin")
        environment = few_packages(place / "packages")
        parent = place / "parent"
        (parent / "subprojects").mkdir(parents=True)
        (parent / "meson.build").write_text(MESON, encoding="utf-8")
        (parent / "program.c").write_text(PROGRAM, encoding="utf-8")
        (parent / "subprojects/gossip.wrap").write_text(
            f"[wrap-git]\nurl = file://{place / 'origin'}\nrevision = HEAD\ndepth = 1\n",
            encoding="utf-8")
        build = parent / "build"
        run("meson", "setup", build, parent, "--prefix=/usr", "--libdir=lib",
            "--force-fallback-for=gossip", env=environment)  # Even if gossip is installed.
        run("ninja", "-C", build, env=environment)
        tests = run("meson", "test", "-C", build, "--list", env=environment).splitlines()
        if tests[-1].split()[-1] != "program" or any("gossip" in line for line in tests):
            sys.exit("it brings tests of its own:\n" + "\n".join(tests))
        run("meson", "test", "-C", build, "--no-rebuild", env=environment)

        installed = place / "installed"
        run("meson", "install", "-C", build, "--no-rebuild", env={**environment,
                                                                 "DESTDIR": str(installed)})
        if (installed / "usr/bin/gossip").exists():
            sys.exit("it installs the command, which nobody has asked for")
        environment["PKG_CONFIG_LIBDIR"] += f":{installed}/usr/lib/pkgconfig"
        flags = ["pkg-config", f"--define-variable=prefix={installed}/usr"]
        shared = run(*flags, "--cflags", "--libs", "gossip", env=environment).split()
        run("cc", "-o", place / "shared", parent / "program.c", *shared)
        run(place / "shared", env={**os.environ, "LD_LIBRARY_PATH": f"{installed}/usr/lib"})
        static = run(*flags, "--static", "--cflags", "--libs", "gossip", env=environment).split()
        archive = [f"{installed}/usr/lib/libgossip.a" if flag == "-lgossip" else flag
                   for flag in static]
        run("cc", "-o", place / "static", parent / "program.c", *archive)
        run(place / "static")
        if "libgossip" in run("ldd", place / "static"):
            sys.exit("the static program needs libgossip.so")


if __name__ == "__main__":
    main()
