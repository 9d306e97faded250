"""The three ways to install, each into a new virtual environment and without an index."""

import contextlib
import email
import importlib
import os
import re
import shutil
import subprocess
import sys
import tarfile

import pytest
from support import ROOT, process, until

DEBOOTSTRAP = "/usr/sbin/debootstrap"

# Puts keys without end and prints each, or else waits for the token and prints what it holds.
PEER = """
import asyncio, itertools, sys, time
import gossip_node, gossip_node.aio
name, invitation, seed, *tokens = sys.argv[1:]
assert gossip_node.__file__.startswith(sys.prefix)
options = dict(name=name, invitation=invitation, listen="127.0.0.1:0", period="50ms", join=seed,
               log_fd="none")

def write_plain():
    with gossip_node.Node(name, **options) as node:
        for i in itertools.count():
            node.put(f"{name}/{i}", b"v")
            print(f"{name}/{i}", flush=True)
            time.sleep(0.002)

async def write_aio():
    async with gossip_node.aio.Node(name, **options) as node:
        for i in itertools.count():
            await node.put(f"{name}/{i}", b"v")
            print(f"{name}/{i}", flush=True)
            await asyncio.sleep(0.002)

if not tokens:
    write_plain() if name == "plain" else asyncio.run(write_aio())
with gossip_node.Node(name, **options) as node:
    view = node.view()
    assert all(node.wait(token, 50) for token in tokens)
    print(*view, flush=True)
    sys.stdin.read()
"""


def run(*words, code=0, **options):
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=1500, check=False, **options)
    assert done.returncode == code, done.stdout[-5000:]
    return done.stdout.strip()


@pytest.fixture(autouse=True)
def bare(monkeypatch, tmp_path):
    """Nothing of this tree or its build is at hand, but ccache has the objects of the build."""
    if not os.path.isdir("/usr/lib/ccache"):
        pytest.skip("without ccache each way would compile for minutes")
    for name in "PYTHONPATH", "LD_LIBRARY_PATH", "PYTEST_DISABLE_PLUGIN_AUTOLOAD":
        monkeypatch.delenv(name)
    compiler = shutil.which("gcc", path=os.environ["PATH"].replace("/usr/lib/ccache:", ""))
    for name, value in dict(PATH=f"/usr/lib/ccache:{os.path.dirname(compiler)}:/usr/bin:/bin",
                            CCACHE_NOHASHDIR="1", CCACHE_DEPEND="1",
                            PIP_NO_INDEX="1", PIP_NO_CACHE_DIR="1", PIP_DISABLE_PIP_VERSION_CHECK="1",
                            PIP_CONFIG_FILE=os.devnull).items():
        monkeypatch.setenv(name, value)
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def checkout(tmp_path):
    """A repository with the files of this tree as they are now."""
    if not (ROOT / ".git").exists():
        pytest.skip("this tree is no checkout")
    copy = tmp_path / "checkout"
    for name in run("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard",
                    cwd=ROOT).split("\0"):
        if (ROOT / name).is_file():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, copy / name)
    run("sh", "-ec", "git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -qm t",
        cwd=copy)
    return copy


@pytest.mark.parametrize("way", ["checkout", "git", "wheel"])
def test_a_cluster_of_what_was_installed(way, checkout, tmp_path):
    venv = tmp_path / "venv"
    if way == "checkout":
        [lines] = re.findall(r"(?s)```sh\n(.*?)```", (ROOT / "docs/how-to/python.md").read_text())
        run("bash", "-ec", lines.replace("~/", f"{tmp_path}/"), cwd=checkout)
    else:
        run("python3", "-m", "venv", venv)
    if way == "git":
        run(venv / "bin/pip", "install", "--config-settings", os.environ.get("PIP_CONFIG_SETTINGS", "a=b"),
            "--config-settings", "bundle=no", f"git+file://{checkout}")
    elif way == "wheel":
        run(venv / "bin/pip", "wheel", checkout)
        run(venv / "bin/pip", "install", *tmp_path.glob("gossip_node-*.whl"))
    assert run("git", "status", "--porcelain", cwd=checkout) == ""
    shutil.rmtree(checkout)
    check_cluster(venv / "bin/python", venv / "bin/gossip")
    check_tools(venv)
    check_tag(venv, way != "git" and shutil.which("patchelf") is not None)
    run(venv / "bin/pip", "uninstall", "--yes", "gossip-node")
    assert not list(venv.rglob("*gossip*"))


def check_cluster(python, gossip):
    """Two nodes in Python and one `gossip node` write, are killed, and agree."""
    def start_first(undo):
        first = undo.enter_context(process(gossip, "node", "--dir", "c", "--listen", "127.0.0.1:0",
                                           "--period", "50ms", "--log-fd", "none"))
        run(gossip, "wait", "--dir", "c", "up")
        return first, re.search(r'"address":"(.*?)"', run(gossip, "status", "--dir", "c", "--json"))[1]

    run(gossip, "init", "--dir", "c", "--name", "c")
    names, acknowledged = ["plain", "aio"], {"c/0"}
    with contextlib.ExitStack() as undo:
        first, address = start_first(undo)
        line = re.search(r"gossip1_\S+", run(gossip, "invite", "--dir", "c", "--uses", "2"))[0]
        peers = [undo.enter_context(process(python, "-c", PEER, name, line, address)) for name in names]
        acknowledged |= {peer.stdout.readline().strip() for peer in peers for _ in range(30)}
        run(gossip, "put", "--dir", "c", "c/0", "v")
        for one in first, *peers:
            one.kill()
        acknowledged |= {key for peer in peers for key in peer.stdout.read().split()}
    tokens = [run(gossip, "clock", "--dir", name, "--token") for name in ["c", *names]]
    with contextlib.ExitStack() as undo:
        _, address = start_first(undo)
        peers = [undo.enter_context(process(python, "-c", PEER, name, line, address, *tokens))
                 for name in names]
        held = [peer.stdout.readline().split() for peer in peers]
        assert held[0] == held[1] and acknowledged <= set(held[0])
        until(lambda: run(gossip, "keys", "--dir", "c").split() == held[0])


def check_tag(venv, is_bundled):
    """A manylinux wheel loads only the C library from the system, and none that is too new."""
    [packages] = venv.glob("lib/*/site-packages")
    tag = re.search(r"Tag: py3-none-manylinux_2_(\d+)", next(packages.glob("gossip*/WHEEL")).read_text())
    assert bool(tag) == is_bundled
    for file in [*packages.glob("gossip_node/lib*"), packages / "gossip_node/gossip"] if tag else []:
        outside = [name for name, path in re.findall(r"(\S+) => (\S+)", run("ldd", file)) if str(venv) not in path]
        assert set(outside) <= {"libc.so.6", "libm.so.6"}, file
        assert max(map(int, re.findall(r"GLIBC_2\.(\d+)", run("objdump", "-T", file)))) <= int(tag[1])
    if tag:
        assert int(tag[1]) <= 34 or os.confstr("CS_GNU_LIBC_VERSION") != "glibc 2.36"  # That of Debian 12.
        texts = " ".join(word for path in packages.glob("gossip*/licenses/*/*") for word in path.read_text().split())
        assert "GNU LESSER GENERAL PUBLIC LICENSE Version 2.1," in texts
        for path in packages.glob("gossip*/licenses/lib*"):
            for name in re.findall(r"/usr/share/(common-licenses/[\w.-]*\w)", path.read_text()):
                assert (path.parent / name).is_file()
        assert not [*packages.glob("gossip_node/*gnutls*"), *packages.glob("gossip_node/*nettle*")]
    [folder] = packages.glob("gossip*/licenses")
    metadata = email.message_from_string((folder.parent / "METADATA").read_text())
    assert {folder / name for name in metadata.get_all("License-File")} == {
        path for path in folder.rglob("*") if path.is_file()}
    assert metadata["License-Expression"] == "Apache-2.0" + bool(tag) * (
        " AND BSD-2-Clause AND ISC AND LGPL-2.1-or-later AND MIT AND blessing")


def check_tools(venv):
    """pytest finds the fixture, and it has its library. Type checkers find py.typed."""
    [packages] = venv.glob("lib/*/site-packages")
    assert (packages / "gossip_node/py.typed").is_file()
    (venv.parent / "test_mine.py").write_text("def test_it(sim):\n    sim.program(lambda machine: machine.connect('a.db'))\n"
                                              "    sim.do('nodes 2\\nat 1s')\n")
    assert "2 passed" in run(sys.executable, "-m", "pytest", "--gossip-seeds=1..2", "test_mine.py",
                             env=os.environ | {"PYTHONPATH": str(packages)})


@pytest.mark.parametrize("other", ["", "calls GnuTLS at its start", "needs libsodium too"])
def test_gnutls_is_left_out_only_where_the_library_serves_without_it(other, tmp_path, monkeypatch):
    """A changed copy of the system's libmicrohttpd plays that of another system."""
    folder = run("pkg-config", "--variable=libdir", "libmicrohttpd")
    if not (all(map(shutil.which, ["patchelf", "dpkg-query"]))
            and "gnutls" in run("ldd", f"{folder}/libmicrohttpd.so")):
        pytest.skip("it needs Debian's libmicrohttpd and patchelf")
    monkeypatch.syspath_prepend(ROOT / "python")
    backend = importlib.import_module("backend")
    http = tmp_path / backend.HTTP
    shutil.copyfile(f"{folder}/{backend.HTTP}", http)
    if "start" in other:
        http.write_bytes(http.read_bytes().replace(b"gnutls_global_init\0", b"gnutls_pk_get_name\0"))
    elif other:
        run("patchelf", "--add-needed", os.path.basename(run("readlink", "-f", f"{folder}/libsodium.so")), http)
    (tmp_path / "libmicrohttpd.pc").write_text(f"libdir={tmp_path}\nName: m\nDescription: m\nVersion: 1\n")
    monkeypatch.setenv("PKG_CONFIG_PATH", str(tmp_path))
    (place := tmp_path / "wheel").mkdir()
    files = {"gossip_node/gossip": place / "gossip"}
    run("cc", "-xc", "-", "-o", place / "gossip", "-lsqlite3",
        input="int sqlite3_initialize(void); int main(void) { return sqlite3_initialize(); }")
    backend.bundle(files, place)
    (installed := tmp_path / "gossip_node").mkdir()
    for name, path in files.items():
        shutil.copyfile(path, tmp_path / name)
    assert any("gnutls" in name for name in files) == bool(other)
    outside = re.findall(r"(\S+) => (?!%s)" % re.escape(str(installed)), run("ldd", installed / backend.HTTP))
    assert all(map(backend.OF_SYSTEM.match, outside))
    assert run(sys.executable, "-c", backend.SERVE_ONCE, installed / backend.HTTP) == "200"


def test_what_is_missing_is_named_with_the_line_that_installs_it(tmp_path):
    def complaint(**environment):
        return run(sys.executable, "-m", "pip", "wheel", ROOT, code=1, env=os.environ | environment)

    said = complaint(CC="no-such-cc")
    assert "lacks no-such-cc." in said and "sudo apt-get install build-essential\n" in said
    for name in "bash", "dirname", "awk":
        (tmp_path / "old" / name).parent.mkdir(exist_ok=True)
        (tmp_path / "old" / name).symlink_to(shutil.which(name))
    assert "clang-22" in re.search(r"apt-get install (.*)", complaint(CC="", PATH=str(tmp_path / "old")))[1].split()
    (tmp_path / "libsodium.pc").write_text("Name: s\nDescription: s\nVersion: 1.0.18\n")
    said = complaint(PKG_CONFIG_LIBDIR=str(tmp_path))
    assert "sqlite3, " in said and "libsqlite3-dev" in said and "sodium" not in said
    packages = re.search(r"apt-get install (.*)", complaint(PATH=str(tmp_path)))[1].split()
    setup = re.search(r"(?s)build_packages=\((.*?)\)", (ROOT / "scripts/setup").read_text())[1]
    assert set(packages) == set(setup.split()) - {"python3", "curl", "scdoc"}


def test_a_source_archive_builds_itself_without_git(checkout, tmp_path):
    def build(tree, place):
        place.mkdir()
        name = run(sys.executable, "-c", f"import backend; print(backend.build_sdist({str(place)!r}))",
                   cwd=tree / "python")
        with tarfile.open(place / name) as archive:
            archive.extractall(place)
            return {entry.name.partition("/")[2]: (entry.mode, entry.size) for entry in archive}

    inside = build(checkout, tmp_path / "first")
    assert {"pyproject.toml", "meson.build", "python/backend.py"} <= set(inside)
    assert inside["PKG-INFO"][0] == 0o644 and inside["scripts/test"][0] == 0o755
    [tree] = [path for path in (tmp_path / "first").iterdir() if path.is_dir()]
    (tree / "cluster.key").write_text("no part of it")
    assert build(tree, tmp_path / "second") == inside
    metadata = email.message_from_string((tree / "PKG-INFO").read_text())
    assert metadata["Description-Content-Type"] == "text/markdown" and "connect(" in metadata.get_payload()


def test_the_wheel_on_a_minimal_debian(checkout, tmp_path):
    sources = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Codename: bookworm").split()
    if os.geteuid() != 0 or not sources or not shutil.which("patchelf") or not os.path.exists(DEBOOTSTRAP):
        pytest.skip("it needs root on Debian 12, patchelf and debootstrap")
    root = tmp_path / "root"
    run(DEBOOTSTRAP, "--variant=minbase", "--include=python3-venv", "bookworm", root, sources[0],
        env=os.environ | {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
    assert not [*root.glob("usr/bin/gcc*"), *root.glob("usr/lib/*/libsodium*"), *root.glob("usr/lib/*/libmicro*")]
    run(sys.executable, "-m", "pip", "wheel", "--wheel-dir", root, checkout)
    [wheel] = root.glob("gossip_node-*-py3-none-manylinux_2_*.whl")
    program = re.search(r"(?s)```python\n(.*?)```", (ROOT / "README.md").read_text())[1]
    (root / "readme.py").write_text(program)
    # Its own network, since the program listens on all addresses.
    said = run("unshare", "--net", "--mount", "--pid", "--fork", f"--root={root}", "--mount-proc", "sh", "-ec", f"""
        python3 -m venv /venv; /venv/bin/pip install -q /{wheel.name}
        /venv/bin/python readme.py 2>log; /venv/bin/gossip get --dir n1 flag/pay""")
    assert said.split() == ["b'on'", "on"]
