"""What hosts do to a program: forks, gevent, destructors, no descriptors, and a node that stalls."""

import asyncio
import contextlib
import importlib.util
import os
import signal

import pytest
from support import BE_PATIENT, OWN_ADDRESS, PATIENCE, gossip, program, service, until
import types

import gossip_node

OPENINGS = ["Node(sys.argv[1], **QUICK)", "connect(sys.argv[1])"]
FORKS = {"python": "os.fork()", "c": "ctypes.PyDLL(None).fork()"}
# Other threads get no GIL meanwhile, as under uWSGI between requests.
HOLD = 'ctypes.PyDLL(None).system(b"%s; sleep 0.5")'


def needs(module):
    return pytest.mark.skipif(importlib.util.find_spec(module) is None, reason=f"there is no {module}")


@pytest.fixture
def directory(tmp_path):
    gossip("init", "--dir", tmp_path / "n1", "--name", "n1")
    return tmp_path / "n1"


@pytest.fixture
def served(directory):
    with service(directory) as child:
        yield child


@pytest.fixture(params=OPENINGS, ids=["node", "connect"])
def opening(request):
    if request.param.startswith("connect"):
        request.getfixturevalue("served")
    return request.param


def said_by(text, directory):
    with program(text, directory) as child:
        said, complaint = child.communicate(timeout=PATIENCE)
        assert child.returncode == 0 and "Traceback" not in complaint, complaint
    return said.splitlines()


# A fork from C is safe only while no other thread waits for the GIL.
UNTIL_IDLE = """
        def is_idle(thread):
            with open(f"/proc/self/task/{thread}/stat") as file:
                is_asleep = file.read().rpartition(")")[2].split()[0] == "S"
            return is_asleep and node._port._sleeps and not node._port._has_work
        while not all(time.sleep(0.01) or is_idle(one.native_id) for one in threading.enumerate()[1:] * 3):
            pass
"""


@pytest.mark.parametrize("fork", FORKS)
def test_connect_goes_on_in_a_child_and_in_its_child(directory, served, fork):
    assert said_by(f"""
        import ctypes, threading, time
        {BE_PATIENT}
        node = gossip_node.connect(sys.argv[1])
        node.put("k", b"0")
        view, events = node.view(), node.events()
        changes = view.changes()
        next(events), next(changes)
        while node._port.driver._idle:  # The thread wakes to close these.
            time.sleep(0.01)
        {UNTIL_IDLE}
        for data in "1", "2":
            if pid := {FORKS[fork]}:
                assert os.waitpid(pid, 0)[1] == 0
                node.put("k", b"parent")
                print(view["k"].data)
                sys.exit()
            os.system(f"gossip put --dir {{sys.argv[1]}} k {{data}} >/dev/null")
            if data == "2":
                print(view["k"].data, view.is_live, next(changes), node.publish(b""))
        print([event.dot for batch in [next(events)] for event in batch][0])
        """, directory) == ["b'2' True {'k'} n1:4", "n1:2", "b'parent'", "b'parent'"]


def test_a_node_says_what_to_do_after_a_fork_from_c(directory):
    assert said_by(f"""
        import ctypes, threading, time
        node = gossip_node.Node(sys.argv[1], **QUICK | {{"period": "1min"}})
        view = node.view()
        {UNTIL_IDLE}
        if pid := {FORKS["c"]}:
            assert os.waitpid(pid, 0)[1] == 0
            sys.exit(print(node.put("k", b"")))
        for call in lambda: view.get("k"), node.token:
            try:
                call()
            except gossip_node.Child as error:
                print("use connect()" in str(error), view.is_live)
        """, directory) == ["True False", "True False", "n1:1"]


def test_a_view_whose_thread_was_held_up_is_not_read_old(directory, served):
    assert said_by(f"""
        import ctypes
        {BE_PATIENT}
        sys.setswitchinterval({PATIENCE})
        view = gossip_node.connect(sys.argv[1]).view()
        len(view)
        {HOLD % f"gossip put --dir {directory} k v"}
        print(list(view), view.is_live)
        """, directory) == ["n1:1", "['k'] True"]


@needs("gevent")
def test_under_gevent_other_greenlets_run_and_no_signal_is_blocked(directory, opening):
    assert said_by(f"""
        for name in [name for name in sys.modules if name.startswith("gossip_node")]:
            del sys.modules[name]
        from gevent import monkey; monkey.patch_all()
        import gevent, gossip_node, signal
        node = gossip_node.{opening}
        view, events = node.view(), node.events()
        reader = gevent.spawn(next, events)
        gevent.sleep(0)
        gevent.joinall([gevent.spawn(node.put, str(i), b"") for i in range(20)], raise_error=True)
        print(len(view), reader.get()[0].dot, signal.pthread_sigmask(signal.SIG_BLOCK, []))
        later = node.events("now")
        gevent.get_hub().loop.run_callback(node.close)
        print(list(later))
        """, directory) == ["20 n1:1 set()", "[]"]


@needs("eventlet")
@pytest.mark.parametrize("is_patched_first", [False, True])
def test_eventlet_is_refused(directory, is_patched_first):
    """But the import works: pytest makes it in every run, for the plugin."""
    assert said_by(f"""
        for name in [name for name in sys.modules if {is_patched_first} and name.startswith("gossip_node")]:
            del sys.modules[name]
        os.environ["EVENTLET_NO_GREENDNS"] = "yes"  # That takes seconds to load.
        import eventlet; eventlet.monkey_patch()
        import gossip_node
        try:
            gossip_node.connect(sys.argv[1])
        except gossip_node.Invalid as error:
            print(str(error).partition(";")[0])
        """, directory) == ["eventlet is not supported"]


@pytest.mark.parametrize("where", ["thread", "fork", "start"])
def test_a_destructor_can_write_and_close_but_not_wait(directory, opening, where):
    assert said_by(f"""
        import gc, threading
        node = gossip_node.{opening}
        other = gossip_node.connect(sys.argv[1])
        class Lease:
            def __del__(self):
                print(repr(node.put("k", b"")), other.close())
                try:
                    node.get("k")
                except gossip_node.Invalid as error:
                    print("destructor" in str(error))
        leases, changes = [Lease()], node.view().changes()
        if "{where}" == "thread":
            node._port.submit(lambda _: leases.clear(), None)
        elif "{where}" == "fork":
            gossip_node._worker._pause(), leases.clear(), gossip_node._worker._paused.close()
        else:
            gossip_node._remote.Remote.open = lambda self, reply: (leases.clear(), reply.set(None))
            gossip_node.connect(sys.argv[1])
        next(keys for keys in changes if keys)
        """, directory) == ["'' None", "True"]


@pytest.mark.parametrize("goes_on", [False, True], ids=["burst", "steady"])
def test_busy_workers_share_a_socket_with_few_places(directory, tmp_path, goes_on):
    """Together they want more than its 160 connections. The node turns callers away if no place
    gets free."""
    unserved = set(range(3 * 100))

    async def write(node, number):
        while number in unserved or (goes_on and unserved):
            await node.put(str(number), b"")
            unserved.discard(number)

    async def main():
        async with contextlib.AsyncExitStack() as undo:
            nodes = [await undo.enter_async_context(gossip_node.aio.connect(tmp_path / "w")) for _ in range(3)]
            await asyncio.gather(*(write(nodes[number % 3], number) for number in unserved))

    (tmp_path / "w").mkdir()
    with service(directory, writers=tmp_path / "w"):
        asyncio.run(main())


def test_views_and_readers_outlast_a_lack_of_descriptors(directory, served, monkeypatch):
    tries = []

    def link():
        tries.append(None)
        raise OSError(24, "Too many open files")

    with gossip_node.connect(directory) as node:
        view, events = node.view(), node.events(timeout=0.01)
        with pytest.raises(gossip_node.TimedOut):
            next(events)
        with monkeypatch.context() as patch:
            patch.setattr(gossip_node._remote, "Link", link)
            served.kill()
            served.wait()
            with pytest.raises(gossip_node.TimedOut):
                next(events)
            until(lambda: len(tries) > 6)
        with service(directory):
            node.put("k", b"")
            events._timeout_s = PATIENCE
            assert list(view) == ["k"] and next(events)[0].key == "k"


@pytest.mark.parametrize("place", ["connect", "connect-aio"], indirect=True)
def test_every_call_ends_at_a_frozen_node(place, node, monkeypatch, caplog):
    token, view = node.token(), node.view()
    until(lambda: view.is_live)
    monkeypatch.setattr(gossip_node._remote, "STALL_S", 0.2)
    monkeypatch.setattr(gossip_node._remote, "PROBE_S", 0.05)
    monkeypatch.setattr(gossip_node._front, "SILENCE_S", 0.1)
    for module in gossip_node._front, gossip_node._plain, gossip_node.aio:
        monkeypatch.setattr(module, "ANSWER_S", 0.01)
    place.services["n1"].send_signal(signal.SIGSTOP)
    os.waitpid(place.services["n1"].pid, os.WUNTRACED)
    until(lambda: not view.is_live and "does not answer" in caplog.text)
    brief = {"timeout": 0.01}
    assert node.wait(token, **brief) is node.wait_caught_up(**brief) is False
    for call in [lambda: node.get("k", **brief), lambda: node.view(**brief), lambda: node.token(**brief),
                 lambda: node.status(**brief), lambda: node.invite(**brief),
                 lambda: node.put("k", b"", received_by=1, **brief), lambda: next(node.events("now", **brief)),
                 lambda: gossip_node.connect(place.folder / "n1", **brief),
                 lambda: gossip_node.connect(place.folder / "n1", wait=0.01)]:
        with pytest.raises(gossip_node.TimedOut):
            call()
    getattr(node, "inner", node).timeout = 0.01
    for call in node.token, lambda: node.publish(b""), lambda: node.delete("k"):
        with pytest.raises(gossip_node.Temporary, match="once key"):
            call()
    place.services["n1"].send_signal(signal.SIGCONT)
    until(lambda: view.is_live)


@pytest.mark.parametrize("place", ["node"], indirect=True)
def test_a_node_whose_thread_hangs_is_not_live(node, monkeypatch):
    monkeypatch.setattr(gossip_node._worker, "STALL_S", 0.05)
    view, disk = node.view(), gossip_node._system.Lock()
    with disk:
        node._port.submit(lambda _: disk.acquire(), None)
        until(lambda: not view.is_live)
        monkeypatch.setattr(gossip_node._front, "SILENCE_S", 0.1)
        for call in (lambda: node.get("k", timeout=0.01), lambda: node.put("k", b"", received_by=1, timeout=3600),
                     lambda: node.close(timeout=0.01)):
            with pytest.raises(gossip_node.TimedOut):
                call()


def test_a_write_that_a_start_holds_back_ends_as_unconfirmed(place):
    node = place.start("n1", join=OWN_ADDRESS.replace(":0", ":9"), alone_after="2500ms")
    with pytest.raises(gossip_node.Unconfirmed):
        node.put("k", b"v", received_by=1, timeout=0.01)
    assert node.get("k").data == b"v"


def test_the_timeout_of_the_connection_ends_a_write_that_is_held_back(place):
    node = place.start("n1", join=OWN_ADDRESS.replace(":0", ":9"), alone_after="1h")
    getattr(node, "inner", node).timeout = 0.01
    with pytest.raises(gossip_node.TimedOut):
        node.put_many({"a": b"", "b": b""}, received_by=1, timeout=0.01)


def test_reads_say_that_the_node_lacks_its_values(place, caplog):
    first = place.start("n1", listen=OWN_ADDRESS)
    first.put("k", b"v")
    address = first.status()["address"]
    gossip("stop", "--dir", place.folder / "n1")
    gossip("init", "--dir", place.folder / "n2", "--name", "n2", "--cluster", place.folder / "n1/cluster.key")
    node = place.start("n2", join=address)
    assert (node.get("k", partial=True), node.get_many(["k"], partial=True), len(node.view(partial=True))) == (None, {}, 0)
    assert caplog.text.count("has not caught up") == 1
    for call, keys in (node.get, "k"), (node.get_many, ["k"]):
        with pytest.raises(gossip_node.TimedOut):
            call(keys, complete=True, timeout=0.05)
    place.start("n1", listen=address)
    assert node.get("k", complete=True, timeout=PATIENCE).data == b"v"


def test_a_short_stall_does_not_end_a_write_with_a_longer_timeout():
    node = gossip_node._front.BaseNode()
    node.timeout = 1
    write = gossip_node._front.write_of(b"k", b"", None, 1, 30)
    stalled = types.SimpleNamespace(silent_s=lambda: 3)
    assert next(node._waits_of(write, stalled, iter([0, 3]).__next__)) == 7
