"""Many events leave the memory flat."""

import os

import pytest
from support import gossip, program, service

EVENTS = int(os.environ.get("GOSSIP_TEST_EVENTS", 1000000))

# Reads each event, and has a view and its changes. Prints the resident bytes and Python's blocks
# after each tenth.
TRAFFIC = """
    COUNT = int(sys.argv[2])
    async def write(node, numbers):
        for i in numbers:
            await (node.publish(b"x" * 50) if i % 16 else node.put(f"k{{i % 1024}}", b"%d" % i))
    async def main():
        async with aio.{opening} as node:
            view, numbers, seen = await node.view(), iter(range(COUNT)), 0
            unread = view.changes()
            writers = asyncio.gather(*(write(node, numbers) for _ in range(256)))
            async for batch in node.events():
                await node.get("k0"), await node.wait(batch.cursor), await node.token()
                if (seen + len(batch)) * 10 // COUNT > seen * 10 // COUNT:
                    with open("/proc/self/statm") as file:
                        print(int(file.read().split()[1]) * os.sysconf("SC_PAGESIZE"), sys.getallocatedblocks())
                if (seen := seen + len(batch)) == COUNT:
                    break
            await writers
            assert len(await anext(unread)) == 64
    asyncio.run(main())
    """


def check_flat(opening, directory, count):
    with program(TRAFFIC.format(opening=opening), directory, count) as child:
        said, complaint = child.communicate(timeout=900)
    assert (complaint, child.returncode) == ("", 0)
    print(said)
    resident, blocks = zip(*(map(int, line.split()) for line in said.splitlines()))
    assert len(resident) == 10
    # Caches are full after some tenths. The least of three is free of what is under way.
    assert min(resident[-3:]) - min(resident[3:6]) < 4 << 20
    assert min(blocks[-3:]) - min(blocks[3:6]) < 15000


@pytest.fixture
def directory(tmp_path):
    gossip("init", "--dir", tmp_path / "n1", "--name", "n1")
    yield tmp_path / "n1"
    (tmp_path / "n1/store.db").unlink()  # pytest keeps its folders.


def test_events_through_a_node(directory):
    check_flat("Node(sys.argv[1], **QUICK)", directory, EVENTS)


def test_events_through_connect(directory):
    with service(directory):
        check_flat("connect(sys.argv[1])", directory, EVENTS * 6 // 100)
