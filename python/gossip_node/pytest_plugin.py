"""The fixture `sim`. pytest loads this file in every run, so it loads the simulator late."""

from __future__ import annotations

import argparse
import contextlib
import re
import shlex
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from .sim import Sim

_runs: dict[object, tuple[Sim, Path]] = {}  # By test. pytest's stash needs version 7.


def _seeds(text: str) -> range:
    match = re.fullmatch(r"(\d+)(?:\.\.(\d+))?", text)
    seeds = range(int(match[1]), int(match[2] or match[1]) + 1) if match else range(0)
    if not seeds or seeds.stop - seeds.start > 10**6:
        raise argparse.ArgumentTypeError("give one seed, as 7, or up to a million, as 1..100")
    return seeds


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--gossip-seeds", type=_seeds, default="1..10", metavar="A..B",
                     help="the seeds for each test that has the fixture sim (1..10)")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "gossip_seed" in metafunc.fixturenames:
        metafunc.parametrize("gossip_seed", metafunc.config.getoption("gossip_seeds"),
                             ids="seed{}".format)


@pytest.fixture
def sim(gossip_seed: int, request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Sim]:
    """A gossip_node.sim.Sim, once for each of --gossip-seeds. A failed run keeps its results."""
    from .sim import Sim

    with contextlib.closing(Sim(gossip_seed)) as world:
        _runs[request.node] = world, tmp_path / "gossip"
        yield world
        del _runs[request.node]


@pytest.hookimpl(trylast=True)  # type: ignore[misc]
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs after a test that has passed, so that the last checks count as a part of it."""
    if item in _runs:
        _runs[item][0].finish()


@pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    outcome = yield
    if item not in _runs or (report := outcome.get_result()).when != "call" or not report.failed:
        return
    world, out = _runs[item]
    lines = [f"Play it again with --gossip-seeds={world.seed}"]
    try:
        world.finish(out)
    except Exception as error:
        lines.append(f"At the end of the run: {error}")
    lines += [f"Draw it with: gossip lab report {shlex.quote(str(path))}" for path in out.glob("*")]
    report.sections.append(("gossip", "\n".join(lines)))
