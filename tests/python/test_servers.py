"""The recipes of docs/how-to/python.md, in Debian's web servers with three workers each."""

import concurrent.futures
import contextlib
import http.client
import importlib.util
import json
import os
import shutil
import signal
import socket
import sys

import pytest
from support import PATIENCE, QUICK, gossip, process, service, until
from test_page import BLOCKS

import gossip_node

FLASK, FASTAPI = BLOCKS[3:5]
# Each answer names its worker, and keeps it busy for a moment, so that others get requests too.
NAMING = """
import ctypes, os
def name_worker(response):
    ctypes.CDLL(None).usleep(5000)
    response.headers["Worker"] = str(os.getpid())
    return response
if hasattr(app, "after_request"):
    app.after_request(name_worker)
else:
    @app.middleware("http")
    async def middleware(request, call):
        return name_worker(await call(request))
"""
GUNICORN = f"{sys.executable} -m gunicorn --workers 3 --bind unix:web.sock app:app"
UWSGI = "uwsgi --plugin python3 --processes 3 --http-socket web.sock --module app:app --die-on-term --need-app"
SERVERS = {
    "gunicorn": GUNICORN,
    "gunicorn-preload": GUNICORN + " --preload",
    "gunicorn-threads": GUNICORN + " --threads 4",
    "gunicorn-gevent": GUNICORN + " --worker-class gevent",
    "gunicorn-gevent-preload": GUNICORN + " --worker-class gevent --preload",
    "uwsgi-master": UWSGI + " --master",
    "uwsgi-threads": UWSGI + " --master --threads 4",
    "uwsgi-lazy": UWSGI + " --master --lazy-apps",
    "uvicorn": f"{sys.executable} -m uvicorn --workers 3 --uds web.sock app:app",
}


@contextlib.contextmanager
def server(name, folder, text):
    for module in {*name.split("-"), "fastapi" if name == "uvicorn" else "flask"} & {
            "gunicorn", "gevent", "uvicorn", "fastapi", "flask"}:
        if importlib.util.find_spec(module) is None:
            pytest.skip(f"there is no {module}")
    if name.startswith("uwsgi") and not shutil.which("uwsgi"):
        pytest.skip("there is no uwsgi")
    (folder / "app.py").write_text(text)
    with open(folder / "log", "w") as log, process(*SERVERS[name].split(), cwd=folder, stderr=log) as child:
        yield child


def ask(_=None):
    """The worker and its answer; None while the server starts."""
    with contextlib.closing(http.client.HTTPConnection("web")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(PATIENCE)
        try:
            connection.sock.connect("web.sock")
            connection.request("GET", "/pay")
            response = connection.getresponse()
        except (FileNotFoundError, ConnectionError, BlockingIOError):
            return None
        assert response.status == 200
        return response.headers["Worker"], json.load(response)


def workers_that_say(answer, but=frozenset()):
    """Waits until three do."""
    last = {}
    with concurrent.futures.ThreadPoolExecutor(9) as pool:
        def agree():
            last.update(one for one in pool.map(ask, range(9)) if one and one[0] not in but)
            return list(last.values()) == [answer] * 3

        until(agree)
    return set(last)


@pytest.mark.parametrize("name", SERVERS)
def test_a_flag_reaches_every_worker(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    text = (FASTAPI if name == "uvicorn" else FLASK) + NAMING
    with contextlib.ExitStack() as undo:
        far = undo.enter_context(gossip_node.Node("n2", name="n2", founds=True, **QUICK))
        gossip_node.Node("n1", name="n1", invitation=far.invite(), **QUICK).close()
        web = undo.enter_context(server(name, tmp_path, text))  # Before its node.

        def switch(is_on, but=frozenset()):
            far.put("flag/pay", b"on" if is_on else b"off")
            return workers_that_say({"on": is_on, "live": True}, but)

        with service("n1", join=far.status()["address"]):
            switch(False)
            workers = switch(True)
        workers_that_say({"on": True, "live": False})
        if name.startswith("uwsgi"):  # A thread there could hang each worker that it forks.
            assert len(os.listdir(f"/proc/{web.pid}/task")) == 1
        undo.enter_context(service("n1", join=far.status()["address"]))
        assert switch(False) == workers
        if name == "uvicorn":  # It has no signal for a reload.
            web.terminate()
            web.wait(PATIENCE)
            web = undo.enter_context(server(name, tmp_path, text))
        else:
            web.send_signal(signal.SIGHUP)
        switch(True, workers)
        switch(False, workers)
        web.terminate()
        assert web.wait(PATIENCE) == 0
        log = (tmp_path / "log").read_text()
        assert "Traceback" not in log and "NO MERCY" not in log and "TIMEOUT" not in log, log


@pytest.mark.parametrize("name", ["gunicorn", "uwsgi-master", "uwsgi-lazy"])
def test_one_node_in_three_workers_says_what_to_do(name, tmp_path):
    gossip("init", "--dir", tmp_path / "n1", "--name", "n1")
    with server(name, tmp_path, f"import gossip_node\nnode = gossip_node.Node('n1', **{QUICK})\napp = print"):
        said = "share a node by connect()" if name == "gunicorn" else "under uWSGI a Node needs"
        until(lambda: said in (tmp_path / "log").read_text())
