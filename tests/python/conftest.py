import contextlib

import pytest
from support import FLAVOURS, LIMITS, PATIENCE, Place


@pytest.fixture
def patient(monkeypatch):
    for name in LIMITS:
        monkeypatch.setattr(name, PATIENCE)


@pytest.fixture(params=FLAVOURS)
def place(request, tmp_path):
    with contextlib.ExitStack() as undo:
        yield Place(request.param, tmp_path, undo)


@pytest.fixture
def node(place):
    return place.start("n1")
