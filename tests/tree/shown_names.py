#!/usr/bin/env python3
"""The names that the user docs show, which is what must keep working. shown_names.txt lists them.

    shown_names.py            fails if a name has gone without a line in the changelog, or is not listed
    shown_names.py --write    makes the list anew, unless a name has gone without such a line
"""

import re
import sys
from pathlib import Path

import readme

ROOT = Path(__file__).resolve().parents[2]
LIST = Path(__file__).with_name("shown_names.txt")
HEAD = "# Made by `tests/tree/shown_names.py --write`. A name may go only with a line in CHANGELOG.md.\n"


def user_pages(root):
    index = (root / "docs/README.md").read_text(encoding="utf-8")
    for_developers = {(root / "docs" / name).resolve() for name in re.findall(r"\]\(([^)#]+)", readme.section(index, "For developers"))}
    pages = [root / "README.md", *root.glob("docs/**/*.md"), *root.glob("examples/**/*.md")]
    return {page.relative_to(root).as_posix(): page.read_text(encoding="utf-8") for page in pages
            if page.resolve() not in for_developers and "node_modules" not in page.parts}


def shown(pages):
    """Each name as "KIND NAME"."""
    everything = "\n".join(pages.values())
    cli, lab = pages["docs/reference/cli.md"], pages["docs/reference/lab.md"]
    for verb, section in re.findall(r"(?ms)^## ([a-z-]+)\n(.*?)(?=^## |\Z)", cli):
        yield f"verb {verb}"
        yield from (f"option {verb} {option}" for option in re.findall(r"(?m)^- `(--[a-z-]+)", section))
    yield from (f"route {method} {path}" for method, path in re.findall(r"\b(GET|PUT|POST|DELETE) (/[\w/]+)", pages["docs/reference/api.md"]))
    yield from (f"function {name}" for name in re.findall(r"\b(gossip_\w+)\(", everything))
    yield from (f"constant {name}" for name in re.findall(r"\bGOSSIP_[A-Z_]*[A-Z]\b", everything))
    yield from (f"metric {name}" for name in re.findall(r"`(gossip_\w+)", pages["docs/reference/metrics.md"]))
    yield from (f"python {name}" for name in re.findall(r"(?:`|\bnode\.|\bview\.|`Node\.)(\w+)\(", pages["docs/how-to/python.md"]))
    yield from (f"statement {word}" for line in re.findall(r"(?m)^    .*", readme.section(lab, "The language"))
                for word in re.findall(r"\b[a-z][a-z-]+\b", line) if word != "or")
    for name in "api", "cli", "messages":
        text = pages[f"docs/reference/{name}.md"]
        yield from (f"field {field}" for field in re.findall(r'(?:`|")([a-z][a-z0-9_-]*)(?:`|":|=)', text))
        yield from (f"field {field}" for field in re.findall(r"(?<![\w/.-])(?!gossip_)[a-z]+(?:_[a-z0-9]+)+\b", text))


def faults(listed, names, changelog):
    unreleased = changelog.split("\n## ")[1]
    for name in sorted(listed - names):
        if not re.search(rf"(?<![\w-]){re.escape(name.split()[-1])}(?![\w-])", " ".join(re.findall(r"`([^`]*)`", unreleased))):
            yield f"{name}: the docs no longer show it, and the newest section of CHANGELOG.md does not name it"


def main():
    names = set(shown(user_pages(ROOT)))
    listed = set(LIST.read_text(encoding="utf-8").splitlines()[1:])
    found = list(faults(listed, names, (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")))
    if sys.argv[1:] == ["--write"] and not found:
        LIST.write_text(HEAD + "".join(f"{name}\n" for name in sorted(names)), encoding="utf-8")
    elif names != listed and not found:
        found.append(f"the list is old: run tests/tree/shown_names.py --write ({', '.join(sorted(names ^ listed))})")
    print(*found, sep="\n", end="\n" * bool(found))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
