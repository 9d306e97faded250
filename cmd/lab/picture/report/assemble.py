"""Puts styles and scripts into the page, with a policy that admits only these. The build runs it.

    assemble.py PAGE.html FILE.css... FILE.js...
"""
import base64
import hashlib
import pathlib
import sys


def joined(suffix: str) -> str:
    return "\n".join(pathlib.Path(path).read_text(encoding="utf-8")
                     for path in sys.argv[1:] if path.endswith(suffix))


def admitted(text: str) -> str:
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


def main() -> None:
    page, style, script = joined(".html"), joined(".css"), joined(".js")
    policy = (f"default-src 'none'; script-src {admitted(script)}; style-src {admitted(style)}; "
              "base-uri 'none'; form-action 'none'")
    for gap, text in ("{{POLICY}}", policy), ("{{STYLE}}", style), ("{{SCRIPT}}", script):
        page = page.replace(gap, text)
    sys.stdout.buffer.write(page.encode())


if __name__ == "__main__":
    main()
