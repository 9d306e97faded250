"""Sim, and the fixture of pytest."""

import asyncio
import gc
import random
import re
import signal
import sqlite3
import subprocess
import sys

import pytest
from support import PATIENCE, gossip, program

import gossip_node
from gossip_node.sim import Sim

FAULTS = """
    nodes 3
    run n1 "17"
    run n2 "5"
    at +2s power-loss n3 torn for 3s
    at +1s run n1 "20"
    at +5s power-loss n1 for 1s
    at +5s expect output * "sum" "42" within 60s
    """


def ledger(is_exactly_once=True, log=None):
    """Adds up what is published."""
    async def main(machine):
        db = machine.connect("ledger.db")
        db.execute(f"CREATE TABLE IF NOT EXISTS paid(id {'UNIQUE' * is_exactly_once}, amount)")

        async def command(text):
            if text == "sum":
                return db.execute("SELECT sum(amount) FROM paid").fetchone()[0]
            await machine.node.publish(text.encode(), once=text)

        machine.on_command = command
        async for batch in machine.node.events():
            with db:
                db.executemany("INSERT OR IGNORE INTO paid VALUES (?, ?)",
                               [(event.id, int(event.data)) for event in batch])
            if log is not None:
                log.append((machine.name, machine.time(), machine.random.random(), batch))

    return main


def play(seed, main, lines=FAULTS):
    with Sim(seed) as sim:
        sim.program(main)
        sim.do(lines)


@pytest.mark.parametrize("seed", range(1, 6))
def test_a_right_program_passes_and_a_wrong_one_fails(seed):
    play(seed, ledger())
    with pytest.raises(AssertionError, match="42"):
        play(seed, ledger(is_exactly_once=False))


@pytest.mark.parametrize("restart", ["at +1s kill n3 for 10s", "at +1s kill n3\nstart n3"])
def test_a_check_sees_what_a_program_does_after_its_restart(restart):
    lines = f'nodes 3\nat 5s run n1 "17"\n{restart}\nexpect output * "sum" "17" within 20s'
    play(1, ledger(), lines)
    with pytest.raises(AssertionError, match='n3 prints "34"'):
        play(1, ledger(is_exactly_once=False), lines)


@pytest.mark.parametrize("seed", range(1, 6))
def test_a_kill_waits_for_the_write_of_a_command(seed):
    play(seed, ledger(), 'nodes 3\nrun n1 "17"\nkill n1\nstart n1\nexpect output * "sum" "17" within 20s')


def test_checks_that_pass_too_easily_are_logged(caplog):
    play(1, ledger(), "nodes 2\nat 5s kill n2\nexpect not events * 1 within 9s")
    assert "left out n2" in caplog.text and "held at once" in caplog.text


@pytest.mark.parametrize("accept_loss", [False, True])
def test_a_reader_is_told_of_a_put_that_a_fork_took_from_it(accept_loss):
    async def main(machine):
        machine.seen = []
        try:
            async for batch in machine.node.events(accept_loss=accept_loss):
                machine.seen += [event.data for event in batch]
        except gossip_node.Pruned:
            machine.seen.append("told")

    with Sim(1) as sim:
        sim.program(main)
        sim.do("""nodes shop office audit
            config shop restorable = no
            at 5s put shop "open" "yes"
            at 10s stop shop audit
            backup shop
            start shop
            at 25s put shop "order/1" "tea" received-by 1
            at 28s delete office "order/1"
            at 30s stop shop
            restore shop machine
            partition shop | * for 60s
            start shop
            at 60s put shop "order/2" "milk"
            at 3m start audit
            publish shop "last"
            at 4m expect converged""")
        assert b"tea" in sim.machine("office").seen and sim.machine("office").seen[-1] == b"last"
        for name in "shop", "audit":
            assert sim.machine(name).seen[-1] == (b"last" if accept_loss else "told")


def test_a_seed_repeats():
    logs = [], [], []
    for seed, log in zip([1, 1, 2], logs):
        play(seed, ledger(log=log))
    assert logs[0] == logs[1] != logs[2]


def test_a_power_loss_takes_what_was_not_synced():
    counts = {}

    async def main(machine):
        for mode in "EXTRA", "OFF":
            db = machine.connect(f"{mode} #?.db", isolation_level=None)
            db.execute("CREATE TABLE IF NOT EXISTS t(x)")
            counts[mode] = db.execute("SELECT count(*) FROM t").fetchone()[0]
            db.execute(f"PRAGMA synchronous={mode}")
            db.executemany("INSERT INTO t VALUES (?)", [(1,), (2,), (3,)])
            counts[mode + " cursor"] = db.execute("SELECT * FROM t")  # Left in its rows.

    play(1, main, "nodes 1\nat +1s power-loss n1 for 1s\nat +5s")
    assert (counts["EXTRA"], counts["OFF"]) == (3, 0)


def test_time_views_and_the_end_of_tasks():
    log = []

    async def main(machine):
        view, began = await machine.node.view(), machine.time()
        machine.on_command = lambda _: " ".join(view)
        await machine.node.put(machine.name, b"", ttl=20)
        assert machine.name in view and await machine.node.wait(await machine.node.token(), 1)
        try:
            await asyncio.sleep(60)
            log.append(round(machine.time() - began, -1))
            while True:
                await asyncio.sleep(0)
        finally:
            log.append(machine.name)

    with Sim(1) as sim:
        sim.program(main)
        sim.do('nodes 2\nexpect output * "keys" "n1 n2" within 15s\nat +1s kill n2')
        assert log == ["n2"] and sim.machine("n2") is None
        first = sim.machine("n1")
        sim.do('at +1s expect output n1 "keys" "" within 50s')
        sim.do("at +61s")
    assert log == ["n2", 60, "n1"]
    with pytest.raises(gossip_node.Closed):
        first.time()


@pytest.mark.parametrize("where", ["main", "task", "command", "end"])
def test_an_exception_of_the_program_is_raised_in_the_test(where):
    def fail(here):
        if here == where:
            raise KeyError(where)

    async def task():
        fail("task")

    async def main(machine):
        machine.on_command = fail
        fail("main")
        asyncio.create_task(task())
        try:
            await asyncio.Event().wait()
        finally:
            fail("end")

    with pytest.raises(KeyError, match=where):
        play(1, main, 'nodes 1\nat +1s run n1 "command"\nat +1s')


def test_an_error_of_sqlite_fails_the_run_only_on_a_sound_disk():
    async def main(machine):
        machine.connect("a.db").execute("SELEC")

    with pytest.raises(AssertionError) as raised:
        play(1, main, "nodes 1\nat +1s")
    assert "SELEC" in str(raised.value.__cause__)

    async def writer(machine):
        db = machine.connect("a.db", isolation_level=None)
        db.execute("CREATE TABLE IF NOT EXISTS t(x)")
        while True:
            db.execute("INSERT INTO t VALUES (zeroblob(9000))")
            await asyncio.sleep(0.1)

    play(1, writer, "nodes 1\nat +1s disk n1 full for 2s\nat +5s")


@pytest.mark.parametrize("step", [1, 0.25, 0.007, 0.0001])
def test_timers_are_on_time(step):
    slept = {}

    async def main(machine):
        now = asyncio.get_running_loop().time
        for _ in range(50):
            began = now()
            await asyncio.sleep(step)
            slept.setdefault(machine.name, []).append(round(now() - began, 3))

    play(1, main, "nodes 3\nat 51s")
    assert slept == {name: [max(step, 0.001)] * 50 for name in ("n1", "n2", "n3")}


@pytest.mark.parametrize("keep", [asyncio.create_task, asyncio.Task, asyncio.gather])
@pytest.mark.parametrize("error", [KeyError, pytest.fail.Exception, gossip_node.Limit, sqlite3.OperationalError])
def test_a_failed_task_that_is_kept_fails_the_run_unless_it_is_awaited(keep, error):
    async def fail():
        raise error("broken")

    async def main(machine):
        machine.task = keep(fail())
        await asyncio.sleep(1)
        if keep is asyncio.create_task:
            machine.task.cancel()
        await asyncio.sleep(4)
        with pytest.raises(error):
            await machine.task

    with pytest.raises((error, AssertionError), match="broken"):
        play(1, main, "nodes 1\nat 2s kill n1\nat 3s")
    play(1, main, "nodes 1\nat 6s")


@pytest.mark.parametrize("is_kept", [False, True])
def test_a_broken_disk_excuses_only_what_it_can_cause(is_kept):
    def writer(statement):
        async def write(db):
            await asyncio.sleep(2)
            db.execute(statement)

        async def main(machine):
            db = machine.connect("a.db", isolation_level=None)
            db.execute("CREATE TABLE IF NOT EXISTS t(x NOT NULL)")
            machine.task = asyncio.create_task(write(db))
            if not is_kept:
                await machine.task
        return main

    lines = "nodes 1\nat 1s disk n1 full for 2s\nat 4s"
    play(1, writer("INSERT INTO t VALUES (zeroblob(9000))"), lines)
    for statement in ["INSERT INTO t VALUES (NULL)", *["SELEC"] * (sys.version_info >= (3, 11))]:
        with pytest.raises(AssertionError, match="no fault of the disk"):
            play(1, writer(statement), lines)


def test_what_has_not_run_does_not_pass():
    async def generator(machine):
        yield

    async def waits(machine):
        machine.on_command = lambda _: asyncio.Event().wait()

    async def logs(machine):
        asyncio.get_running_loop().set_exception_handler(lambda *_: None)
        asyncio.get_running_loop().call_soon(pytest.fail, "only logged")

    async def awaits_cancelled(machine):
        task = asyncio.create_task(asyncio.sleep(1))
        task.cancel()
        await task

    for main, kind, said in [(generator, TypeError, "yield"), (waits, AssertionError, "waits"),
                             (logs, pytest.fail.Exception, "only logged"),
                             *[(awaits_cancelled, asyncio.CancelledError, None)] * (sys.version_info >= (3, 11))]:
        with pytest.raises(kind, match=said):
            play(1, main, 'nodes 1\nat 1s expect output n1 "faults" ""')
    for before in [], ["nodes 1\nat 1s"]:
        with pytest.raises(AssertionError, match="no node has run"), Sim(1) as sim:
            for lines in before:
                sim.do(lines)
            sim.program(waits)


def test_orders_and_moments_repeat(monkeypatch):
    monkeypatch.setattr(gossip_node.sim, "COLLECT_EVERY", 70)

    def run(ballast):
        log, whole = [], []

        class Cycle:
            def __del__(self):
                log.append("collected")

        async def main(machine):
            view = await machine.node.view()
            await asyncio.gather(*(machine.node.put(key, b"") for key in "qwertzuiop"))
            keys = await anext(view.changes())
            assert [*keys] == [*keys.copy()] == sorted(keys) and [*keys - {"q"}] == sorted("wertzuiop")
            assert keys.pop() == "e"
            for _ in range(300):
                tasks = [asyncio.create_task(asyncio.sleep(0.001, i)) for i in range(9)]
                log.extend(task.result() for task in (await asyncio.wait(tasks))[0])
                log.append(random.random())
                cycle = Cycle()
                cycle.itself = cycle
            whole.extend(log)

        play(1, main, "nodes 1\nat 10s")
        assert "collected" in whole
        return whole

    before = random.getstate()
    assert run([]) == run([[] for _ in range(333)]) != []
    assert random.getstate() == before and gc.isenabled()


def test_misuse_is_named():
    with Sim(1) as sim:
        with pytest.raises(gossip_node.Locked, match="another Sim"):
            Sim(2)
        with pytest.raises(gossip_node.Invalid, match="nodez"):
            sim.do("nodez 3")
        sim.do("nodes 1")
        with pytest.raises(AssertionError, match="on_command"):
            sim.do('run n1 "anything"')
    with pytest.raises(gossip_node.Closed):
        sim.do("at +1s")


@pytest.mark.parametrize("body", ["await asyncio.sleep(1)", "pass"], ids=["waits", "spins"])
def test_ctrl_c_ends_a_long_run(body):
    with program(f"""
        from gossip_node.sim import Sim
        async def main(machine):
            print("runs")
            while True:
                {body}
        with Sim(1) as sim:
            sim.program(main)
            sim.do("nodes 1\\nat +20h")
        """) as child:
        child.stdout.readline()
        child.send_signal(signal.SIGINT)
        complaint = child.communicate(timeout=PATIENCE)[1]
    assert complaint.endswith("\nKeyboardInterrupt\n") and "ignored" not in complaint


def test_the_plugin_needs_nothing_of_pytest_7(tmp_path):
    (tmp_path / "test_other.py").write_text("def test_other(): pass\n")
    with program("""
        import pytest
        vars(pytest).pop("StashKey", None)
        sys.exit(pytest.main(["-p", "gossip_node.pytest_plugin", "-p", "no:cacheprovider", sys.argv[1]]))
        """, tmp_path) as child:
        assert "1 passed" in child.communicate(timeout=PATIENCE)[0]


def test_the_fixture_runs_each_seed_and_keeps_a_failed_run(tmp_path):
    (tmp_path / "test_mine.py").write_text("""
def test_seed(sim):
    sim.do("nodes 2\\nat +1s")
    assert sim.seed != 4

def test_last_checks(sim):
    @sim.program
    async def main(machine):
        try:
            await __import__("asyncio").Event().wait()
        finally:
            assert sim.seed != 3
    sim.do("nodes 1\\nat +1s")
""")
    said = subprocess.run([sys.executable, "-m", "pytest", "-p", "gossip_node.pytest_plugin",
                           "--gossip-seeds=3..5", f"--basetemp={tmp_path}/runs"], cwd=tmp_path,
                          capture_output=True, text=True, timeout=PATIENCE, check=False).stdout
    assert re.findall(r"FAILED \S+::(\S+)", said) == ["test_seed[seed4]", "test_last_checks[seed3]"]
    assert "2 failed, 4 passed in" in said and "--gossip-seeds=4" in said
    assert gossip(*re.search(r"Draw it with: gossip (.*)", said)[1].split())
