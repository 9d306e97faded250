"""Turns files into C source. The build runs it.

    embed.py NAME FILE...      one string with all of them
    embed.py --lab FILE.lab... the table of ready.h
"""
import pathlib
import sys


def string_of(paths: list[str]) -> str:
    # A browser drops a carriage return before it compares the hash of a script.
    data = b"".join(pathlib.Path(path).read_bytes() for path in paths).replace(b"\r", b"")
    return "{" + "".join(f"'\\x{byte:02x}'," + "\n" * (byte == 10) for byte in data) + "0}"


name, *paths = sys.argv[1:]
if name == "--lab":
    print('#include "cmd/verbs/lab/run/ready.h"')
    for number, path in enumerate(paths):
        print(f"static const char text_{number}[] = {string_of([path])};")
    print("const struct ready_script ready_scripts[] = {")
    for number, path in enumerate(paths):
        print(f'{{"{pathlib.Path(path).stem}", text_{number}, sizeof(text_{number}) - 1}},')
    print(f"}};\nconst size_t ready_script_count = {len(paths)};")
else:
    print(f"extern const char {name}[];\nconst char {name}[] = {string_of(paths)};")
