"""Ctrl-C, exceptions, cancellation, fork() and the interpreter's exit hang nothing, and lose nothing
that was acknowledged."""

import asyncio
import contextlib
import os
import signal
import socket
import threading

import pytest
from support import OWN_ADDRESS, PATIENCE, QUICK, gossip, program, service, take, until

import gossip_node
from gossip_node import Node, aio, connect

only_aio = pytest.mark.parametrize("place", ["node-aio", "connect-aio"], indirect=True)


@pytest.fixture
def directory(tmp_path):
    gossip("init", "--dir", tmp_path / "n1", "--name", "n1")
    return tmp_path / "n1"


@pytest.fixture(params=["Node(sys.argv[1], **QUICK)", "connect(sys.argv[1])"], ids=["node", "connect"])
def opening(request, directory):
    """The text that opens the node in a program."""
    with service(directory) if request.param.startswith("connect") else contextlib.nullcontext():
        yield request.param


def keys_of(directory):
    return set(gossip("keys", "--dir", directory).split())


PLAIN_WRITER = """
    with gossip_node.{opening} as node:
        for i in range(10**9):
            node.put(str(i), b"")
            os.write(1, b"%d\\n" % i)
    """
AIO_WRITERS = """
    async def write(node, name):
        for i in range(10**9):
            await node.put(f"{{name}}/{{i}}", b"")
            os.write(1, f"{{name}}/{{i}}\\n".encode())
    async def main():
        async with aio.{opening} as node:
            await asyncio.gather(*(write(node, name) for name in range(20)))
    asyncio.run(main())
    """


@pytest.mark.parametrize("text", [PLAIN_WRITER, AIO_WRITERS], ids=["plain", "aio"])
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_a_signal_among_writes(directory, opening, text, number):
    with program(text.format(opening=opening), directory) as child:
        acknowledged = [child.stdout.readline().strip() for _ in range(100)]
        child.send_signal(number)
        acknowledged += child.stdout.read().split()
        assert child.wait(PATIENCE) == -number
        complaint = child.stderr.read()
    assert set(acknowledged) <= keys_of(directory)
    assert "ignored" not in complaint and "never retrieved" not in complaint


def test_ctrl_c_ends_a_wait_and_the_node_goes_on(directory, opening):
    with program(f"""
        node = gossip_node.{opening}
        events = node.events()
        try:
            print("waits")
            next(events)
        except KeyboardInterrupt:
            node.publish(b"after")
            print(next(events)[0].data)
        """, directory) as child:
        child.stdout.readline()
        child.send_signal(signal.SIGINT)
        assert child.communicate(timeout=PATIENCE) == ("b'after'\n", "")


def test_a_signal_handler_may_close_the_node(directory, opening):
    with program(f"""
        import signal
        node = gossip_node.{opening}
        signal.signal(signal.SIGTERM, lambda *_: node.close())
        for keys in node.view().changes():
            print("waits")
        """, directory) as child:
        child.stdout.readline()
        child.terminate()
        assert child.communicate(timeout=PATIENCE) == ("", "") and child.returncode == 0


def test_ctrl_c_while_the_inviter_is_silent(directory, tmp_path):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        silent.settimeout(PATIENCE)
        with Node(directory, **QUICK) as inviter:
            line = inviter.ask(f"POST /v1/invitations?address=127.0.0.1:{silent.getsockname()[1]}")
        with program("gossip_node.Node(sys.argv[1], name='n2', invitation=sys.argv[2], **QUICK)",
                     tmp_path / "n2", line["invitation"]) as child:
            silent.recv(2048)
            child.send_signal(signal.SIGINT)
            assert child.communicate(timeout=PATIENCE)[1].endswith("\nKeyboardInterrupt\n")


def test_an_exception_inside_with(directory):
    with pytest.raises(ZeroDivisionError), Node(directory, **QUICK) as node:
        node.put("k", b"")
        raise ZeroDivisionError
    assert not (directory / "api.sock").exists() and keys_of(directory) == {"k"}


def test_the_exit_closes_what_is_open(directory, opening):
    with program(f"""
        import atexit, threading
        node = gossip_node.{opening}
        view, events = node.view(), node.events("now")
        threading.Thread(target=list, args=[events], daemon=True).start()
        atexit.register(node.put, "last", b"")
        node.put("k", b"")
        """, directory) as child:
        assert child.communicate(timeout=PATIENCE) == ("", "") and child.returncode == 0
    assert (directory / "api.sock").exists() == opening.startswith("connect")
    assert keys_of(directory) == {"k", "last"}


def test_a_close_ends_the_waits_of_other_threads(directory, tmp_path):
    with Node(directory, **QUICK) as node:
        line = node.ask("POST /v1/invitations")["invitation"]
        Node(tmp_path / "n2", name="n2", invitation=line, **QUICK).close()
    with Node(tmp_path / "n2", **QUICK) as other:
        other.publish(b"unknown to n1")
        token, ends = other.token(), []

    def wait(node):
        with pytest.raises(gossip_node.Closed):
            node.wait(token)
        ends.append(node)

    with Node(directory, **QUICK) as node:
        for one in connect(directory), node:
            thread = threading.Thread(target=wait, args=[one])
            thread.start()
            one.token()
            one.close()
            thread.join(PATIENCE)
    assert len(ends) == 2


def test_children_of_fork_hang_nothing(directory, opening):
    """Each child uses SQLite, whose mutexes the parent's node takes all the time."""
    with program(f"""
        import sqlite3, threading, warnings
        warnings.simplefilter("ignore", DeprecationWarning)
        node = gossip_node.{opening}
        node.publish(b"")
        view, events, ends = node.view("k"), node.events(), threading.Event()
        def write():
            while not ends.is_set():
                node.put("busy", b"x" * 10000)
        thread = threading.Thread(target=write)
        thread.start()
        for i in range(10):
            if (pid := os.fork()) == 0:
                for call in node.token, lambda: len(view), lambda: next(events):
                    try:
                        call()
                        assert {opening.startswith("connect")}
                    except gossip_node.Child:
                        assert {opening.startswith("Node")}
                node.close()
                sqlite3.connect(":memory:").execute("SELECT 1").connection.close()
                gossip_node.connect(sys.argv[1]).put(f"k{{i}}", b"")
                sys.exit(0)
            assert os.waitpid(pid, 0)[1] == 0
        ends.set()
        thread.join()
        node.put("k", b"")
        print(len(view))
        """, directory) as child:
        assert child.communicate(timeout=PATIENCE) == ("11\n", "")
    assert len(keys_of(directory)) == 12
    if not opening.startswith("connect"):
        gossip("verify", "--dir", directory)


def test_a_call_that_is_queued_at_the_fork_ends_in_the_child(directory, opening):
    with program(f"""
        node = gossip_node.{opening}
        with gossip_node._worker._gate:  # The node's thread begins no turn meanwhile.
            events, pid = node.events(timeout=0.01), os.fork()
        os.waitpid(pid, 0) if pid else next(events)
        """, directory) as child:
        kind = "TimedOut" if opening.startswith("connect") else "Child"
        assert f"gossip_node.{kind}: " in child.communicate(timeout=PATIENCE)[1]


def test_a_node_starts_again_while_a_child_of_the_killed_one_lives(directory):
    with program("""
        node = gossip_node.Node(sys.argv[1], **QUICK | {"listen": sys.argv[2]})
        print(node.ask("GET /v1/status")["address"])
        input()
        if os.fork() == 0:
            print("child")
        sys.stdin.read()
        """, directory, OWN_ADDRESS) as parent:
        address = parent.stdout.readline().strip()
        view = connect(directory).view()
        print(file=parent.stdin, flush=True)
        assert parent.stdout.readline() == "child\n"
        parent.kill()
        parent.wait()
        until(lambda: not view.is_live)
        with Node(directory, **QUICK | {"listen": address}) as node:
            node.put("k", b"")
            until(lambda: "k" in view)


@only_aio
def test_cancelled_writes_can_be_repeated_once(place, node):
    async def main(node):
        def start():
            return [asyncio.create_task(node.publish(b"%d" % i, once=str(i))) for i in range(300)]

        tasks = start()
        await tasks[0]
        for task in tasks:
            task.cancel()
        return await asyncio.gather(*start())

    assert sorted(place.loop.run_until_complete(main(node.inner))) == sorted(
        f"n1:{i + 1}" for i in range(300))


@only_aio
def test_a_cancelled_step_loses_no_event(place, node):
    async def main(node):
        events, seen = node.events(), []
        for i in range(100):
            step = asyncio.create_task(anext(events))
            await node.publish(b"%d" % i)
            for _ in range(i % 3):
                await asyncio.sleep(0)
            step.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                seen += await step
        while len(seen) < 100:
            seen += await asyncio.wait_for(anext(events), PATIENCE)
        return [event.data for event in seen]

    assert place.loop.run_until_complete(main(node.inner)) == [b"%d" % i for i in range(100)]


@only_aio
def test_cancelled_views_do_not_use_up_the_node(place, node):
    async def main(node):
        for _ in range(200):
            task = asyncio.create_task(node.view())
            await asyncio.sleep(0)
            await node.token()
            task.cancel()
        return len(await node.view())

    node.put("k", b"")
    assert place.loop.run_until_complete(main(node.inner)) == 1


def test_a_cancelled_start_frees_the_directory(directory):
    async def main():
        start = asyncio.ensure_future(aio.Node(directory, **QUICK))
        await asyncio.sleep(0)
        start.cancel()
        await asyncio.wait([start])

    asyncio.run(main())
    until(lambda: threading.active_count() == 1)
    Node(directory, **QUICK).close()


@pytest.mark.parametrize("place", ["node-aio"], indirect=True)
def test_more_writes_than_the_node_queues_wait_their_turn(place, node):
    async def main(node):
        return await asyncio.gather(*(node.publish(b"x" * 65536) for _ in range(1300)))

    assert place.loop.run_until_complete(main(node.inner)) == [f"n1:{i + 1}" for i in range(1300)]
    assert len(take(node.events(timeout=PATIENCE), 1300)[0]) == 1300


def test_the_event_loop_never_waits_for_the_disk(directory, tmp_path, monkeypatch):
    """No statement of SQLite and no sync runs in the loop's thread, or with the GIL."""
    (tmp_path / "disk.c").write_text(r"""
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <unistd.h>
        int PyGILState_Check(void);
        _Atomic long calls, blocking;
        #define WATCH(library, name, type) int name(type argument) { \
            calls++, blocking += gettid() == getpid() || PyGILState_Check(); \
            return ((int (*)(type))dlsym(dlopen(library, RTLD_NOW), #name))(argument); }
        WATCH("libc.so.6", fsync, int)
        WATCH("libc.so.6", fdatasync, int)
        WATCH("libsqlite3.so.0", sqlite3_step, void *)
        """)
    assert os.system(f"cd '{tmp_path}' && cc -shared -fPIC -o disk.so disk.c -ldl") == 0
    with Node(directory, **QUICK) as node:
        node.put("k", b"")
        read = node.get("k").context
        for data in b"a", b"b":
            node.put("k", data, context=read)
    monkeypatch.setenv("LD_PRELOAD", str(tmp_path / "disk.so"))
    with program("""
        import ctypes
        async def main():
            async with aio.Node(sys.argv[1], **QUICK) as node:
                view = await node.view()
                await node.put("k", b"", once="a", context=(await node.get("k")).context)
                await node.wait(await node.token())
                batch = await anext(node.events())
                node.events(batch.cursor), node.events("now"), await node.ask("GET /metrics")
        asyncio.run(main())
        calls, blocking = (ctypes.c_long.in_dll(ctypes.CDLL(None), name).value
                           for name in ("calls", "blocking"))
        print(calls > 20, blocking)
        """, directory) as child:
        assert child.communicate(timeout=PATIENCE) == ("True 0\n", "")


@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")
def test_fork_while_a_node_joins(tmp_path):
    with Node(tmp_path / "n1", name="n1", founds=True, **QUICK) as first:
        line = first.ask("POST /v1/invitations")["invitation"]
        joined = []
        thread = threading.Thread(
            target=lambda: joined.append(Node(tmp_path / "n2", name="n2", invitation=line, **QUICK)))
        thread.start()
        while thread.is_alive():
            child = os.fork()
            if child == 0:
                os._exit(0)
            os.waitpid(child, 0)
        joined[0].close()


def test_an_idle_reader_outlasts_many_kills(directory, monkeypatch):
    """The reader finds each new process at its first try, as after a quick restart."""
    with contextlib.ExitStack() as undo:
        process = undo.enter_context(service(directory))
        node = undo.enter_context(connect(directory))
        events = node.events(timeout=0.05)
        is_up, real = threading.Event(), gossip_node._remote.Wait
        monkeypatch.setattr(gossip_node._remote, "Wait",
                            lambda **how: real(until=0) if "until" in how and is_up.wait(PATIENCE) else real(**how))
        for _ in range(8):
            with pytest.raises(gossip_node.TimedOut):
                next(events)
            is_up.clear()
            process.kill()
            process.wait()
            process = undo.enter_context(service(directory))
            is_up.set()
        node.publish(b"at last")
        until(lambda: _next_data(events) == b"at last")


def _next_data(events):
    with contextlib.suppress(gossip_node.TimedOut):
        return next((event.data for event in next(events)), None)


def test_writes_that_wait_for_copies_hold_up_no_read(directory):
    async def main():
        async with aio.connect(directory) as node:
            puts = [asyncio.create_task(node.put("k", b"", received_by=1, timeout=3600)) for _ in range(200)]
            while not await asyncio.wait_for(node.get("k"), PATIENCE):
                pass
            await asyncio.wait_for(node.put("other", b""), PATIENCE)
            for put in puts:
                put.cancel()

    with service(directory):
        asyncio.run(main())


