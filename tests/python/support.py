"""What the tests of the package share."""

import asyncio
import contextlib
import inspect
import os
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path

import gossip_node
from gossip_node import aio

ROOT = Path(__file__).resolve().parents[2]
PATIENCE = 60  # Seconds, for what must come.
QUICK = {"listen": "127.0.0.1:0", "period": "20ms", "alone_after": "1ms", "log_fd": "none"}
# For a node that starts again on its port: no other test takes ports of this address.
OWN_ADDRESS = "127.%d.%d.%d:0" % tuple((1 << 23 | os.getpid()).to_bytes(3, "big"))
# After these times the package gives up on a node. A busy machine can stall one for longer.
LIMITS = ["gossip_node." + name for name in (
    "_front.ANSWER_S", "_remote.CATCH_UP_S", "_remote.STALL_S", "_worker.CATCH_UP_S", "_worker.STALL_S")]
BE_PATIENT = " = ".join([*LIMITS, str(PATIENCE)])
FLAVOURS = ["node", "node-aio", "connect", "connect-aio"]


def until(condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < end, "it did not come"
        time.sleep(0.005)
    return result


def gossip(*words, code=0):
    done = subprocess.run(["gossip", *map(str, words)], capture_output=True, text=True,
                          timeout=PATIENCE, check=False)
    assert done.returncode == code, done.stderr
    return done.stdout.strip()


@contextlib.contextmanager
def process(*words, **arguments):
    with subprocess.Popen(list(map(str, words)), stdout=subprocess.PIPE, stdin=subprocess.PIPE,
                          text=True, start_new_session=True, **arguments) as child:
        try:
            yield child
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)


@contextlib.contextmanager
def service(directory, **options):
    """`gossip node`, once it answers."""
    words = [f"--{name.replace('_', '-')}={value}" for name, value in (QUICK | options).items()]
    with process("gossip", "node", "--dir", directory, *words) as child:
        gossip("wait", "up", "--dir", directory)
        yield child


def program(text, *arguments):
    """A Python process that has QUICK, and the usual imports."""
    head = f"import asyncio, os, sys, gossip_node\nfrom gossip_node import aio\nQUICK = {QUICK}\n"
    return process(sys.executable, "-u", "-c", head + textwrap.dedent(text), *arguments,
                   stderr=subprocess.PIPE)


class Awaited:
    """Makes a node, view or iterator of aio look like a plain one, so that one test serves both."""

    def __init__(self, loop, inner):
        self.loop, self.inner = loop, inner

    def __getattr__(self, name):
        found = getattr(self.inner, name)

        def call(*arguments, **named):
            result = found(*arguments, **named)
            if inspect.iscoroutine(result):
                result = self.loop.run_until_complete(result)
            return Awaited(self.loop, result) if isinstance(result, (aio.View, aio.Steps)) else result

        return call if callable(found) else found

    def __getitem__(self, key):
        return self.inner[key]

    def __len__(self):
        return len(self.inner)

    def __contains__(self, key):
        return key in self.inner

    def __iter__(self):
        return self if isinstance(self.inner, aio.Steps) else iter(self.inner)

    def __next__(self):
        try:
            return self.loop.run_until_complete(anext(self.inner))
        except StopAsyncIteration:
            raise StopIteration from None


class Place:
    """Starts nodes of one flavour in a folder, and ends them."""

    def __init__(self, flavour, folder, undo):
        self.is_remote, self.is_aio = flavour.startswith("connect"), flavour.endswith("aio")
        self.folder, self.undo, self.services = folder, undo, {}
        self.loop = undo.enter_context(contextlib.closing(asyncio.new_event_loop()))

    def start(self, name, inviter=None, **options):
        """Of a new cluster, unless it has an inviter or has run before."""
        module, directory = aio if self.is_aio else gossip_node, self.folder / name
        new = {"founds": True}
        if inviter is not None:
            new = {"invitation": inviter.ask("POST /v1/invitations")["invitation"]}
        if self.is_remote:
            gossip_node.Node(directory, name=name, **new, **QUICK).close()
            if inviter is not None:
                options["join"] = inviter.ask("GET /v1/status")["address"]
            self.serve(name, **options)
            node = module.connect(directory)
        else:
            node = module.Node(directory, name=name, **new, **QUICK | options)
        if self.is_aio:
            node = Awaited(self.loop, self.loop.run_until_complete(node))
        self.undo.callback(node.close)
        return node

    def serve(self, name, **options):
        self.services[name] = self.undo.enter_context(service(self.folder / name, **options))


def take(steps, count):
    """So many events, and the last cursor."""
    events = []
    while len(events) < count:
        batch = next(steps)
        events += batch
    return events, batch.cursor
