"""Builds the package gossip-node for pip (PEP 517): runs Meson, and zips the result.

A wheel has the Python files, libgossip-server, libgossip-sim and the command. With patchelf on
Debian, it also brings libsodium, SQLite and so on, and is a manylinux wheel. Otherwise it uses the
system's, and suits machines like the one that built it.

    pip install . --config-settings setup-args="-Ddebug=true"     passes options to `meson setup`
    pip install . --config-settings bundle=no                     uses the system's libraries
"""

import base64
import hashlib
import io
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
import zipfile
from collections.abc import Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
VERSION = re.findall(r"^  version: '(.*)',", (ROOT / "meson.build").read_text("utf-8"), re.M)[0]
NAME = f"gossip_node-{VERSION}"
LIBRARIES = ["cmd/libgossip-server.so", "cmd/lab/library/libgossip-sim.so"]
SOURCES = ["*.md", ".clang-*", ".ci/*", ".editorconfig", ".gitignore", "LICENSE", "meson*", "pyproject.toml",
           *(f"{name}/**/*" for name in "cmd debian deploy docs examples gossip python scripts store "
                                        "tests transport".split())]

METADATA = f"""\
Metadata-Version: 2.4
Name: gossip-node
Version: {VERSION}
Summary: Nodes that tell each other signed events over UDP, with a vector clock on each
Keywords: gossip,vector-clock,replication,feature-flags,peer-to-peer
Requires-Python: >=3.10
Description-Content-Type: text/markdown
Classifier: Development Status :: 4 - Beta
Classifier: Framework :: AsyncIO
Classifier: Framework :: Pytest
Classifier: Intended Audience :: Developers
Classifier: Operating System :: POSIX :: Linux
Classifier: Programming Language :: Python :: 3 :: Only
Classifier: Topic :: System :: Distributed Computing
Classifier: Typing :: Typed

""" + re.sub(r"\[([^]]+)\]\([^)]+\.md[^)]*\)", r"\1", (ROOT / "docs/how-to/python.md").read_text("utf-8"))
ENTRY_POINTS = "[pytest11]\ngossip = gossip_node.pytest_plugin\n"

# What a build needs, and its package in Debian. Meson judges the versions.
PROGRAMS = {"meson": "meson", "ninja": "ninja-build", "pkg-config": "pkg-config",
            "protoc-c": "protobuf-c-compiler", "strip": "build-essential"}
MODULES = {"libsodium": "libsodium-dev", "libprotobuf-c": "libprotobuf-c-dev",
           "sqlite3": "libsqlite3-dev", "libmicrohttpd": "libmicrohttpd-dev",
           "jansson": "libjansson-dev"}

# What every manylinux system has. cmd/server/http/microhttpd.c loads its library by this name.
OF_SYSTEM = re.compile(r"(libc|libm|libdl|librt|libpthread|libgcc_s|ld-linux[\w-]*|ld64)\.so")
HTTP, SQLITE = "libmicrohttpd.so.12", "libsqlite3.so.0"
NO_TLS = "libgossip-no-tls.so"

# Of the libraries that a wheel brings, by SPDX.
LICENCES = {"libsodium": "ISC", "libprotobuf-c": "BSD-2-Clause", "libsqlite3": "blessing",
            "libmicrohttpd": "LGPL-2.1-or-later", "libjansson": "MIT"}
LICENCE_FOLDER = f"{NAME}.dist-info/licenses/"

# A program in bin/ cannot know the way to site-packages, where its libraries are.
LAUNCHER = b"""#!python
import importlib.util, os, signal, sys
for number in signal.SIGPIPE, signal.SIGXFSZ:
    signal.signal(number, signal.SIG_DFL)
os.execv(os.path.join(os.path.dirname(importlib.util.find_spec("gossip_node").origin), "gossip"), sys.argv)
"""

# Lets the libmicrohttpd in argv[1] start, answer one request and stop. Prints the answer's status.
SERVE_ONCE = """
import socket, sys
from ctypes import CDLL, CFUNCTYPE, c_int, c_size_t, c_void_p
NO_LISTEN_SOCKET = 256
http = CDLL(sys.argv[1])
http.MHD_start_daemon.restype = http.MHD_create_response_from_buffer.restype = c_void_p
response = c_void_p(http.MHD_create_response_from_buffer(c_size_t(0), None, 0))
answer = CFUNCTYPE(c_int, c_void_p, c_void_p)(
    lambda _, connection: http.MHD_queue_response(c_void_p(connection), 200, response))
daemon = c_void_p(http.MHD_start_daemon(NO_LISTEN_SOCKET, 0, None, None, answer, None, 0))
client, server = socket.socketpair()
client.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
http.MHD_add_connection(daemon, server.detach(), socket.AF_UNIX.to_bytes(2, sys.byteorder), 2)
for _ in range(10):
    http.MHD_run(daemon)
http.MHD_stop_daemon(daemon)
print(client.recv(100, socket.MSG_DONTWAIT).split()[1].decode())
"""

Settings = Mapping[str, str | list[str]] | None


def has_module(name: str) -> bool:
    return subprocess.run(["pkg-config", "--exists", name], check=False).returncode == 0


def check_needs() -> None:
    """Names all that is missing at once. Without pkg-config, any library may be."""
    compiler = (shlex.split(os.environ.get("CC", "")) or ["cc"])[0]
    programs = {compiler: compiler if compiler == "clang-22" else "build-essential", **PROGRAMS}
    missing = {name: package for name, package in programs.items() if shutil.which(name) is None}
    packages = set(missing.values())
    for name, package in MODULES.items():
        if "pkg-config" in missing:
            packages.add(package)
        elif not has_module(name):
            missing[name] = package
            packages.add(package)
    if missing:
        # The build succeeds without these headers, but its nodes then call no wss:// URL.
        if "pkg-config" in missing or not has_module("libcurl"):
            packages.add("libcurl4-openssl-dev")
        sys.exit(f"gossip-node is built from C, and this machine lacks {', '.join(missing)}. "
                 f"On Debian or Ubuntu:\n\n    sudo apt-get install {' '.join(sorted(packages))}\n")


def avoid_broken_cache() -> None:
    """Meson finds ccache by itself, and ccache ends a build if it cannot write its folders."""
    if not shutil.which("bash") or re.search("_(DIR|TEMPDIR|DISABLE)=", output("bash", ROOT / "scripts/setup", "cache")):
        os.environ["CCACHE_DISABLE"] = "1"


def choose_compiler() -> None:
    """On Debian, cc is too old for C23. If no new compiler is there, check_needs() names clang-22."""
    if os.environ.get("CC") or not shutil.which("bash") or is_new("cc"):
        return
    found = output("bash", ROOT / "scripts/setup", "compiler").strip()
    os.environ["CC"] = found if found == "gcc" else "clang-22"


def is_new(compiler: str) -> bool:
    """Meson judges the exact version."""
    return shutil.which(compiler) is not None and int(output(compiler, "-dumpversion").split(".")[0] or 0) >= 16


def run(*words: str | Path) -> None:
    # With these two, pip would hide a Meson that was installed by pip.
    environment = {name: value for name, value in os.environ.items()
                   if name not in ("PYTHONPATH", "PYTHONNOUSERSITE")}
    if subprocess.run(words, env=environment, check=False).returncode != 0:
        sys.exit(f"gossip-node: {words[0]} has failed; the reason is above")


def output(*words: str | Path) -> str:
    return subprocess.run(words, capture_output=True, text=True, check=False).stdout


def without_tls(http: Path, place: Path) -> Path | None:
    """Debian's libmicrohttpd needs GnuTLS, which is larger than all of gossip, though a node serves
    no TLS. A build without it would need a download. So this links a copy to a stand-in, in which
    starting and ending GnuTLS do nothing, and any other call aborts. Returns the copy, with NO_TLS
    beside it; or None if it needs other libraries too, or does not serve with the stand-in."""
    needed = [name for name in output("patchelf", "--print-needed", http).split() if not OF_SYSTEM.match(name)]
    symbols = re.findall(r" U (gnutls_\w+)@+(\w+)", output("nm", "--dynamic", http))
    if len(needed) != 1 or not symbols:
        return None
    place.mkdir()
    copy, source, versions = (place / name for name in (HTTP, "no-tls.c", "no-tls.map"))
    source.write_text("#include <stdlib.h>\n" + "".join(
        f"int {name}(void) {{ {'return 0' if name.startswith('gnutls_global_') else 'abort()'}; }}\n"
        for name, _ in symbols))
    versions.write_text("".join(
        f"{version} {{ {' '.join(f'{name};' for name, its in symbols if its == version)} }};\n"
        for version in sorted({version for _, version in symbols})))
    run(*(shlex.split(os.environ.get("CC", "")) or ["cc"]), "-shared", "-fPIC", f"-Wl,-soname,{NO_TLS}",
        f"-Wl,--version-script,{versions}", "-o", place / NO_TLS, source)
    shutil.copyfile(http, copy)
    run("patchelf", "--replace-needed", needed[0], NO_TLS, copy)
    run("patchelf", "--set-rpath", "$ORIGIN", copy)
    return copy if output(sys.executable, "-c", SERVE_ONCE, copy).strip() == "200" else None


def bundle(files: dict[str, Path], place: Path) -> tuple[dict[str, bytes], str]:
    """Adds the libraries that files need, under names of their own, so that they take the place of
    no other in the process. Returns their notices, and the platform's tag."""
    http = Path(output("pkg-config", "--variable=libdir", "libmicrohttpd").strip(), HTTP)
    plain = without_tls(http, place / "no-tls")
    found = {HTTP: str(plain or http)}
    for path in [*files.values(), *([] if plain else [http])]:
        found |= re.findall(r"(\S+) => (/.*) \(", output("ldd", path))
    found = {name: path for name, path in found.items() if not OF_SYSTEM.match(name)}
    own = {name: name.replace(".so", "-gossip.so", 1) for name in found}
    # The simulator must share SQLite with Python, so it keeps the usual name.
    for name, file in [*(own | {HTTP: HTTP}).items(), (SQLITE, SQLITE)]:
        files[f"gossip_node/{file}"] = Path(shutil.copyfile(found[name], place / file))
        run("patchelf", "--set-soname", own[name], place / file)
    if plain:
        files[f"gossip_node/{NO_TLS}"] = plain.with_name(NO_TLS)
    for file, path in files.items():
        for name in output("patchelf", "--print-needed", path).split():
            if name in own and (name != SQLITE or "libgossip-sim" not in file):
                run("patchelf", "--replace-needed", name, own[name], path)
            elif name not in (*own, NO_TLS) and not OF_SYSTEM.match(name):
                sys.exit(f"gossip-node: ldd does not find {name}, which {file} needs")
        run("patchelf", "--set-rpath", "$ORIGIN", path)
    notices = {}
    for name in found:
        package = output("dpkg-query", "--search", f"*/{name}").partition(":")[0]
        source = output("dpkg-query", "--show", "--showformat=${Source} ${Version}", package).strip()
        notice = Path("/usr/share/doc", package, "copyright")
        notices[LICENCE_FOLDER + (package or name)] = (
            f"{name} is from the Debian package {package} {source}.\n\n".encode()
            + (notice.read_bytes() if notice.is_file() else b""))
    # For the LGPL and other common licences, Debian's notices only point to a file of the system.
    for common in re.findall(rb"/usr/share/common-licenses/[\w.-]*\w", b"\n".join(notices.values())):
        text = Path(common.decode())
        if text.is_file():
            notices[f"{LICENCE_FOLDER}common-licenses/{text.name}"] = text.read_bytes()
    minor = max(map(int, re.findall(r"GLIBC_2\.(\d+)", output("readelf", "-V", *files.values()))))
    return notices, f"manylinux_2_{minor}_{os.uname().machine}"


def compile_c(settings: Settings) -> tuple[dict[str, bytes], str]:
    """Returns the files by their names in the wheel, and the platform's tag."""
    given = (settings or {}).get("setup-args", [])
    options = shlex.split(given if isinstance(given, str) else " ".join(given))
    targets = {f"gossip_node/{Path(path).name}.0": f"{path}.{VERSION}" for path in LIBRARIES}
    script = f"{NAME}.data/scripts/gossip"
    bundles = (settings or {}).get("bundle") != "no" and all(map(shutil.which, ["patchelf", "dpkg-query"]))
    targets["gossip_node/gossip" if bundles else script] = "cmd/gossip"
    choose_compiler()
    check_needs()
    avoid_broken_cache()
    # Beside the sources, the compiler's command lines are the same each time, so ccache can help.
    parent = ROOT if os.access(ROOT, os.W_OK) else None
    with tempfile.TemporaryDirectory(prefix="build-wheel-", dir=parent) as build:
        run("meson", "setup", build, ROOT, "-Doptimization=3", "-Ddebug=false", *options)
        run("ninja", "-C", build, *targets.values())
        files = {name: Path(build, target) for name, target in targets.items()}
        run("strip", "--strip-debug", *files.values())
        more, tag = bundle(files, Path(build)) if bundles else ({}, sysconfig.get_platform())
        return {script: LAUNCHER} | more | {name: path.read_bytes() for name, path in files.items()}, tag


def with_fields(*fields: str) -> bytes:
    return METADATA.replace("\n\n", "\n" + "\n".join(fields) + "\n\n", 1).encode()


def metadata(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """For a package with these files. They decide its licences, so pip gets no metadata before the
    build."""
    libraries = [match[1] for name in files
                 if (match := re.match(r"gossip_node/(lib(?!gossip).*?)(-gossip)?\.so", name))]
    licences = sorted({LICENCES.get(name, f"LicenseRef-{name}") for name in libraries})
    texts = [name.removeprefix(LICENCE_FOLDER) for name in files if name.startswith(LICENCE_FOLDER)]
    return {f"{NAME}.dist-info/METADATA": with_fields(
                "License-Expression: " + " AND ".join(["Apache-2.0", *licences]),
                *(f"License-File: {name}" for name in texts)),
            f"{NAME}.dist-info/entry_points.txt": ENTRY_POINTS.encode()}


def write_metadata(directory: str) -> None:
    """For the Debian package, which brings no library."""
    for name, content in metadata({}).items():
        Path(directory, name).parent.mkdir(parents=True, exist_ok=True)
        Path(directory, name).write_bytes(content)


def build_wheel(wheel_directory: str, config_settings: Settings = None,
                metadata_directory: str | None = None) -> str:
    compiled, platform = compile_c(config_settings)
    tag = "py3-none-" + re.sub(r"[-.]", "_", platform)
    files = {f"gossip_node/{path.name}": path.read_bytes()
             for path in sorted((ROOT / "python/gossip_node").iterdir())
             if path.suffix in (".py", ".typed")}
    files |= {LICENCE_FOLDER + "LICENSE": (ROOT / "LICENSE").read_bytes()} | compiled
    files |= metadata(files)
    files[f"{NAME}.dist-info/WHEEL"] = (
        f"Wheel-Version: 1.0\nGenerator: gossip\nRoot-Is-Purelib: false\nTag: {tag}\n".encode())
    record = [f"{name},sha256={digest(content)},{len(content)}\n" for name, content in files.items()]
    files[f"{NAME}.dist-info/RECORD"] = "".join([*record, f"{NAME}.dist-info/RECORD,,\n"]).encode()
    with zipfile.ZipFile(Path(wheel_directory, f"{NAME}-{tag}.whl"), "w") as wheel:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name.endswith("/gossip") else 0o100644) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return f"{NAME}-{tag}.whl"


def digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")


def sources() -> list[str]:
    """The files that git knows. Without git: all but what a build or a run leaves in the tree."""
    if (ROOT / ".git").exists() and shutil.which("git"):
        listed = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, stdout=subprocess.PIPE, check=True)
        return os.fsdecode(listed.stdout).split("\0")[:-1]
    paths = [path for pattern in SOURCES for path in ROOT.glob(pattern) if path.is_file()]
    return sorted(str(path.relative_to(ROOT)) for path in paths
                  if not {"__pycache__", "node_modules"} & set(path.relative_to(ROOT).parts))


def build_sdist(sdist_directory: str, config_settings: Settings = None) -> str:
    with tarfile.open(Path(sdist_directory, f"{NAME}.tar.gz"), "w:gz") as archive:
        for name in [*sources(), "PKG-INFO"]:
            is_made = name == "PKG-INFO"
            content = (with_fields("Dynamic: License-Expression", "Dynamic: License-File") if is_made
                       else (ROOT / name).read_bytes())
            status = (ROOT / ("meson.build" if is_made else name)).stat()
            entry = tarfile.TarInfo(f"{NAME}/{name}")
            entry.size, entry.mtime = len(content), int(status.st_mtime)
            entry.mode = 0o755 if status.st_mode & 0o100 else 0o644
            archive.addfile(entry, io.BytesIO(content))
    return f"{NAME}.tar.gz"
