"""The package in a process with another allocator, and in a subinterpreter as under mod_wsgi."""

import ctypes
import ctypes.util
import enum
import os
import random
import subprocess
import sys

import pytest
from support import PATIENCE, QUICK

from gossip_node import Clock, Error, Invalid, Node, _library, connect

# It reaches each call whose memory Python frees, and each one that calls back into Python.
USE = f"""
import asyncio, gossip_node
from gossip_node import Clock
from gossip_node.sim import Sim

with gossip_node.Node("n1", name="n1", founds=True, **{QUICK}) as node:
    node.put("k", b"v")
    assert str(next(node.events())[0].clock) == "{{n1:1}}" and node.token()
    node.events("now").close()
assert str(Clock("a:1") | Clock(b=2)) == "{{a:1 b:2}}"

async def main(machine):
    async def command(_):
        return bool(await machine.node.token())

    machine.on_command = command
    await asyncio.Event().wait()

with Sim(1) as sim:
    sim.program(main)
    sim.do("nodes 1")
    sim.do('expect output n1 "token" "True" within 10s')
    sim.do("restart n1")
print("done", flush=True)
"""
IN_SUBINTERPRETER = "import _testcapi, sys; sys.exit(_testcapi.run_in_subinterp(sys.argv[1]))"


def run(place, *words, **variables):
    done = subprocess.run([sys.executable, "-c", *words], cwd=place, env=os.environ | variables, text=True,
                          capture_output=True, timeout=PATIENCE, check=False)
    assert (done.returncode, done.stdout) == (0, "done\n"), done.stderr


def test_another_allocator(tmp_path):
    allocator = ctypes.util.find_library("jemalloc") or pytest.skip("there is no jemalloc")
    run(tmp_path, USE, LD_PRELOAD=allocator)


def test_the_heap_checks_of_glibc(tmp_path):
    checks = ctypes.util.find_library("c_malloc_debug") or pytest.skip("glibc has no heap checks here")
    run(tmp_path, USE, LD_PRELOAD=checks, MALLOC_CHECK_="3")


def test_an_empty_name_is_not_the_current_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for call in lambda: Node("", name="n1", founds=True, **QUICK), lambda: connect(""):
        with pytest.raises(Invalid, match='write "."'):
            call()
    assert not os.listdir()


def test_a_subinterpreter(tmp_path):
    pytest.importorskip("_testcapi")
    run(tmp_path, IN_SUBINTERPRETER, USE)


def test_a_name_is_printed_by_its_value():
    assert str(Clock({enum.Enum("Shop", {"NORTH": "n1"}, type=str).NORTH: 1})) == "{n1:1}"


def read_in_c(text):
    """The counters, or the error and the offset of the byte that does not fit."""
    numbers, clock, where = {}, _library.gossip_vclock(), ctypes.c_size_t()

    @ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_size_t, ctypes.POINTER(ctypes.c_uint32))
    def find(_, name, size, ret_author):
        ret_author[0] = numbers.setdefault(ctypes.string_at(name, size).decode(), len(numbers))
        return 0

    result = _library.server().handle.gossip_vclock_from_text(
        ctypes.byref(clock), text.encode(), ctypes.c_size_t(len(text.encode())), find, None, ctypes.byref(where))
    counters = {list(numbers)[clock.authors[i]]: clock.counters[i] for i in range(clock.count)}
    _library.server().vclock_clear(clock)
    return (result, where.value) if result < 0 else counters


def test_clocks_are_read_as_the_library_reads_them():
    lots, read = random.Random(1), 0
    parts = [*"{}:, 01a\té\x7f", " a:1", " b:20", ",é:3", " z:0", "n" * 94, str(2**62), str(2**62 + 1), "9" * 30]
    for _ in range(20000):
        text = "".join(lots.choices(parts, [*[1] * 11, *[4] * 4, *[1] * 4], k=lots.randrange(6)))
        text = lots.choice(["%s", "{%s}"]) % text
        try:
            clock = Clock(text)
        except Error as error:
            code, where = read_in_c(text)
            assert (error.code, f"from byte {where} on" in str(error)) == (code, True), text
        else:
            read += len(clock) > 1
            assert dict(clock) == read_in_c(text) == read_in_c(str(clock)), text
            assert list(clock) == sorted(clock, key=str.encode)
    assert read > 100
