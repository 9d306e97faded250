"""Runs the examples of docs/how-to/python.md, in order, in one folder."""

import re
import subprocess
import sys

from support import PATIENCE, ROOT, gossip, service

BLOCKS = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/how-to/python.md").read_text())


def run(folder, text, *words, code=0):
    """A comment after print() is what it prints. The ports are any that are free."""
    (folder / "example.py").write_text(re.sub(r'":700\d"', '"127.0.0.1:0"', text))
    done = subprocess.run([sys.executable, *words, "example.py"], cwd=folder, capture_output=True,
                          text=True, timeout=PATIENCE, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    assert words or done.stdout.splitlines() == re.findall(r"print\(.*\) +# (.*)", text)
    return done.stdout


def test_the_examples(tmp_path):
    first, second, of_service, _, _, of_pytest = BLOCKS  # test_servers.py runs the recipes.
    run(tmp_path, first)
    run(tmp_path, second)
    assert gossip("get", "--dir", tmp_path / "n1", "flag/pay") == "off"
    with service(tmp_path / "n1"):
        run(tmp_path, of_service)
    pytest = "-m", "pytest", "-p", "gossip_node.pytest_plugin"
    assert "10 passed" in run(tmp_path, of_pytest, *pytest)
    said = run(tmp_path, of_pytest.replace(" UNIQUE", ""), *pytest, "--gossip-seeds=1", code=1)
    assert "1 failed" in said and "34" in said
