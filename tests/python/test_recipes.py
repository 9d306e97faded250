"""The code of docs/how-to/modelling.md and examples/*.py under faults, each recipe beside a naive one that fails.

Change number N is the amount 2**N, or a name with N. So a result shows which changes it contains.
"""

import asyncio
import itertools
import json
import os
import random
import re
import types
import uuid

import pytest
from gossip_node.sim import Sim
from support import ROOT

SEEDS = range(1, 1 + int(os.environ.get("GOSSIP_TEST_SEEDS", 100)))
NODES = "n1", "n2", "n3"

page = types.ModuleType("page")
exec("".join(re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/how-to/modelling.md").read_text())), vars(page))
for example in "entries.py", "record.py":
    exec((ROOT / "examples" / example).read_text(), vars(page))
page.uuid = types.SimpleNamespace(uuid4=lambda: uuid.UUID(int=random.getrandbits(128)))  # By the seed.
page.time = types.SimpleNamespace(time_ns=itertools.count(10**18, 1000).__next__)


def bits(total):
    return {number for number in range(total.bit_length()) if total >> number & 1}


class Recipe:
    """One run of a program. result() gives the numbers of the changes that it shows."""

    repeats = False  # After a power loss, the last change is made once more.

    def __init__(self, machine, view):
        self.machine, self.node, self.view = machine, machine.node, view

    async def run(self):
        pass

    def state(self):
        return self.result()

    async def rewrite(self, key, change):
        value = await self.node.get(key)
        await self.node.put(key, change(value and value.all[0]), context=value and value.context)


class Lines(Recipe):
    async def change(self, number):
        await page.add_line(self.node, "k", b"%d" % number)

    def result(self):
        return set(map(int, page.all_lines(self.view["k"].all).split()))


class NaiveLines(Lines):
    async def change(self, number):
        await self.rewrite("k", lambda old: (old or b"") + b"%d\n" % number)


class Set(Recipe):
    """Each change also adds its negative number, and removes it again."""

    async def change(self, number):
        await page.add_item(self.node, f"-{number}")
        await page.remove_item(self.node, f"-{number}")
        await page.add_item(self.node, str(number))

    def numbers(self):
        return set(map(int, page.items(self.view)))

    def result(self):
        numbers = self.numbers()
        return {number for number in numbers if number > 0 and -number not in numbers}

    def state(self):
        return self.numbers()


class NaiveSet(Set):
    """The whole set or list in one value, of which the newest wins."""

    async def change(self, number):
        await self.node.update("k", lambda old: b"%b %d" % (old or b"", number), lambda values: values[0])

    def numbers(self):
        return set(map(int, self.view["k"].all[0].split()))


class List(Recipe):
    """Each change adds two entries, and removes one. Two users tick both, from an old screen."""

    async def change(self, number):
        kept, removed = [await page.add_entry(self.node, "milk", amount=number, done="") for _ in range(2)]
        screen = page.entries(self.view)
        await page.remove_entry(self.node, self.view, removed)
        for entry in removed, kept:
            for user in "ann", "bob":
                await page.set_property(self.node, screen, entry, "done", user)

    def result(self):
        ticked = [int(entry["amount"].data) for entry in page.entries(self.view).values()
                  if sorted(entry["done"].all) == [b"ann", b"bob"]]
        return {number for number in ticked if ticked.count(number) == 1}


class Record(Recipe):
    async def change(self, number):
        await page.create_record(self.node, "k", **{str(number): "old", "shared": number})
        await page.set_fields(self.node, "k", **{str(number): "new"})

    def state(self):
        return page.fields_of(self.view["k"])

    def result(self):
        return {int(name) for name, content in self.state().items() if content == "new"}


class NaiveRecord(Record):
    async def change(self, number):
        await self.rewrite("k", lambda old: json.dumps(json.loads(old or "{}") | {number: [1, "new"]}).encode())


class Counter(Recipe):
    async def change(self, number):
        await page.sell_pens(self.node, str(number), 2**number)

    def result(self):
        return bits(sum(int(value.data) for key, value in self.view.items() if key.startswith("sold/")))


class NaiveCounter(Recipe):
    """A key for each node."""

    async def change(self, number):
        await self.node.update(self.machine.name, lambda old: b"%d" % (int(old or 0) + 2**number),
                               lambda values: max(values, key=int))

    def result(self):
        return bits(sum(max(map(int, value.all)) for value in self.view.values()))


class Sale(Recipe):
    repeats = True

    async def change(self, number):
        await page.sell(self.node, "monday", number, 2**number)

    def result(self):
        return bits(page.total(self.view))


class NaiveSale(Counter):
    """The sale, and then a sound counter as its total."""

    repeats = True

    async def change(self, number):
        await page.sell(self.node, "monday", number, 2**number)
        await self.node.add("sold", 2**number)


class Table(Recipe):
    async def run(self):
        self.db = self.machine.connect("copy.db")
        await self.fill()

    async def fill(self):
        await page.copy_prices(self.node, self.db)

    async def change(self, number):
        await self.node.put(f"price/-{number // 3}", b"%d" % number)  # The nodes race for this key.
        await self.node.delete(f"price/-{number // 3 - 3}")
        await self.node.put(f"price/{number}", b"")

    def result(self):
        rows = dict(self.db.execute("SELECT key, data FROM price"))
        if rows != {key: value.all[0] for key, value in self.view.items()}:
            return set()
        return {int(key[6:]) for key in rows if "-" not in key}


class NaiveTable(Table):
    async def fill(self):
        self.db.execute("CREATE TABLE IF NOT EXISTS price(key TEXT PRIMARY KEY, data BLOB)")
        async for batch in self.node.events(accept_loss=True):
            with self.db:
                self.db.executemany("REPLACE INTO price VALUES (?, ?)", [(one.key, one.data) for one in batch])
                self.db.execute("DELETE FROM price WHERE data IS NULL")


def is_right(kind, seed):
    """Whether all nodes end with each change that has returned, and with none that was not made."""
    runs, tried, done, lots = {}, [], set(), random.Random(seed)

    async def main(machine):
        async def command(text):
            await recipe.change(int(text))
            done.add(int(text))

        recipe = runs[machine.name] = kind(machine, await machine.node.view())
        machine.on_command = command
        await recipe.run()
        await asyncio.Event().wait()

    def change_at(names, then="at +15s expect monotonic"):
        lines = []
        for name in names:
            tried.append(len(tried) + 3)
            lines.append(f'run {name} "{tried[-1]}"')
        sim.do("\n".join([*lines, then]))

    def lose_power():
        name = lots.choice(NODES)
        change_at([name], f"power-loss {name} {lots.choice(['', 'torn', 'shuffled'])} for 1s")
        sim.do(f'at +15s run {name} "{tried[-1]}"' if kind.repeats else "at +15s expect monotonic")

    def partition():
        sim.do("partition random")
        change_at(NODES)
        lose_power()

    def prune():
        sim.do("prune *")

    def restore():
        name = lots.choice(NODES)
        sim.do(f"stop {name}\nbackup {name}\nstart {name}\nat +15s expect monotonic")
        change_at(NODES)
        sim.do(f"expect converged within 5m\nprune any 1\nstop {name}\nrestore {name}\n"
               f"partition {name} | *\nstart {name}\nat +15s expect monotonic")

    with Sim(seed) as sim:
        sim.program(main)
        sim.do("nodes 3\nat +15s expect ready")
        for fault in lots.sample([lose_power, partition, prune, restore] * 2, 8):
            fault()
            change_at(NODES)
            sim.do("heal\nexpect converged within 5m")
        sim.do("at +30s expect converged")
        assert len(done) >= len(tried) - 4, "only the power losses end a change"
        return all(done <= run.result() <= set(tried) and run.state() == runs["n1"].state()
                   for run in runs.values())


@pytest.mark.parametrize("kind", [Lines, Set, List, Record, Counter, Sale, Table])
def test_recipe(kind):
    assert [seed for seed in SEEDS if not is_right(kind, seed)] == []


@pytest.mark.parametrize("kind", [NaiveLines, NaiveSet, NaiveRecord, NaiveCounter, NaiveSale, NaiveTable])
def test_naive_counterpart_fails(kind):
    assert not all(is_right(kind, seed) for seed in range(1, 21))


def test_a_default_waits_and_a_repeated_sale_is_booked_once():
    async def main(machine):
        async def command(text):
            if text == "default":
                return await page.set_default(machine.node, "flag", b"off")
            if text == "sell":
                return await page.sell(machine.node, "monday", 17, 250)
            return db.execute("SELECT sum(cents) FROM booked").fetchone()[0]

        db, machine.on_command = machine.connect("jobs.db"), command
        await page.book_sales(machine.node, db)

    with Sim(1) as sim:
        sim.program(main)
        sim.do("""
            nodes 2
            at 15s stop n2
            put n1 "flag" "on"
            run n1 "sell"
            at +1s start n2
            run n2 "default"
            at +15s run n2 "sell"
            at +15s expect values * "flag" "on"
            expect output * "sum" "250" within 60s
            """)


def test_a_record_that_is_made_again_keeps_its_new_fields():
    async def main(machine):
        async def command(text):
            if text == "show":
                return sorted(page.fields_of(await machine.node.get("k")).items())
            name, content = text.split()
            await (page.create_record if name == "amount" else page.set_fields)(machine.node, "k", **{name: content})

        machine.on_command = command

    with Sim(1) as sim:
        sim.program(main)
        sim.do("""
            nodes 2
            at 15s run n1 "amount 1"
            at +1s run n1 "amount 2"
            at +5s partition n1 | n2 for 10s
            delete n1 "k"
            at +1s run n1 "done no"
            at +1s expect values n1 "k" none
            run n1 "amount 6"
            run n2 "done yes"
            expect output * "show" "[('amount', '6'), ('done', 'yes')]" within 5m
            """)
