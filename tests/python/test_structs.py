"""What the package says of the C libraries, against the C compiler."""

import ctypes
import re
import subprocess

from support import ROOT

from gossip_node import _errors, _library

HEADERS = ["gossip.h", "limits.h", "membership.h", "reader.h", "server.h", "sim.h", "values.h", "view.h"]


def compile_c(lines):
    text = "".join(f'#include "gossip/{name}"\n' for name in HEADERS) + "\n".join(lines)
    done = subprocess.run(["cc", "-std=gnu11", "-Wextra", "-Werror", "-fsyntax-only", "-I", ROOT,
                           "-xc", "-"], input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


def holds(condition):
    return f'_Static_assert({condition}, "{condition}");'


def is_pointer(kind):
    return issubclass(kind, (ctypes.c_void_p, ctypes.c_char_p, ctypes._Pointer, ctypes._CFuncPtr, ctypes.Array))


def is_like(expression, kind):
    """Of one size; both pointers or neither."""
    pointer = "__builtin_classify_type((void *)0)"
    return holds(f"sizeof({expression}) == {ctypes.sizeof(kind)} && "
                 f"(__builtin_classify_type({expression}) == {pointer}) == {int(is_pointer(kind))}")


def test_every_struct():
    structs = {name: kind for name, kind in vars(_library).items() if name.startswith("gossip_")}
    assert {kind for kind in ctypes.Structure.__subclasses__()
            if kind.__module__.startswith("gossip_node")} == set(structs.values()) != set()
    lines = []
    for name, kind in structs.items():
        lines.append(holds(f"sizeof(struct {name}) == {ctypes.sizeof(kind)}"))
        for field, field_kind in kind._fields_:
            lines.append(holds(f"offsetof(struct {name}, {field}) == {getattr(kind, field).offset}"))
            lines.append(is_like(f"((struct {name} *)0)->{field}", field_kind))
    compile_c(lines)


def test_every_function():
    text = "".join((ROOT / "gossip" / name).read_text() for name in [*HEADERS, "vclock.h"])
    text, lines = re.sub(r"(?s)/\*.*?\*/", "", text), []
    for name, (_, result, *arguments) in (_library.CORE | _library.SERVER | _library.SIM).items():
        returned, parameters = re.search(rf"(?m)^(\w.*)\bgossip_{name}\(([^)]*)\);", text).groups()
        assert (result is None) == (returned == "void "), name
        if result is not None:
            lines.append(is_like(f"({returned})0", result))
        for parameter, kind in zip(parameters.split(","), arguments, strict=True):
            declared = re.sub(r"\w+\[\]$", "*", parameter.strip())
            lines.append(is_like(f"({re.sub(r'[a-z_]+$', '', declared)})0", kind))
    compile_c(lines)


def test_every_constant_and_error():
    compile_c(holds(f"{name} == {value}") for name, value in vars(_library).items()
              if name.startswith("GOSSIP_"))
    declared = re.findall(r"GOSSIP_ERR_(\w+) = (-\d+)", (ROOT / "gossip/gossip.h").read_text())
    assert {int(code): name.replace("_", "").replace("NOMEM", "NOMEMORY") for name, code in declared} == {
        code: kind.__name__.upper() for code, kind in _errors.BY_CODE.items()}
