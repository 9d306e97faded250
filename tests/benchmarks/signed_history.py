"""Makes up the history of many members that write in turns, and signs it into an archive.

Real writers would need minutes for that. docs/reference/protocol.md has the formats.
"""

import ctypes
import ctypes.util
import hashlib
import itertools
import random
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

SEAL_EVERY, SEAL_BYTES = 64, 1 << 20
SHAPES = {
    "even": "all are equally busy",
    "zipf": "writer k is k times less busy",
    "rare": "a third hardly ever write",
    "shifts": "the busy ones change",
    "bursts": "each writes up to 200 events in a row",
    "sides": "two halves do not hear each other for most of the time",
    "former": "ten write at a time, and then make way for others",
    "epochs": "all are epochs of one key, one after another",
}


@dataclass
class History:
    writers: int
    events: int
    shape: str = "even"
    size: int = 100  # Of a value.
    keys: int = 4000


@dataclass
class Event:
    place: int
    stream: bytes
    hash: bytes
    needs_seal: bool


def digest(domain: bytes, *parts: bytes) -> bytes:
    return hashlib.blake2b(b"".join((domain and b"gossip/%s/1\0" % domain, *parts)), digest_size=32).digest()


def fixed(number: int, width: int = 8) -> bytes:
    return number.to_bytes(width, "big")


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


class Author:
    """A new epoch of the member whose node.key this is."""

    sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))

    def __init__(self, key_file: Path) -> None:
        fields = {name: bytes.fromhex(value) for name, value in map(str.split, key_file.read_text("ascii").splitlines()[1:])}
        key, self.pair = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        self.sodium.crypto_sign_seed_keypair(key, self.pair, fields["seed"])
        self.cluster, self.certificate = fields["cluster"], fields["certificate"]
        self.owner = key.raw + random.randbytes(8)
        self.id = digest(b"author", self.owner)[:16]
        self.events: list[Event] = []
        self.told: dict[int, int] = {}
        self.hash = self.mentions = bytes(32)
        self.unsealed = 0

    def add(self, place: int, body: bytes) -> None:
        seq = len(self.events) + 1
        self.hash = digest(b"event", self.cluster, self.owner, fixed(seq), self.hash, fixed(len(body), 4),
                           digest(b"", self.mentions, body))
        self.unsealed += len(body)
        if seq % SEAL_EVERY == 0 or self.unsealed >= SEAL_BYTES:
            self.unsealed = 0
        self.events.append(Event(place, varint(len(body)) + body, self.hash, self.unsealed == 0))

    def runs(self, count: int, seal_every: int) -> Iterator[tuple[int, bytes]]:
        """Its part of the first so many events, each run with its place in the history."""
        events, start = [event for event in self.events if event.place < count], 0
        for seq, event in enumerate(events, 1):
            if event.needs_seal or seq % seal_every == 0 or seq == len(events):
                text, seal = b"gossip/seal/1\0" + event.hash, ctypes.create_string_buffer(64)
                self.sodium.crypto_sign_detached(seal, None, text, ctypes.c_ulonglong(len(text)), self.pair)
                previous = events[start - 1].hash if start else bytes(32)
                yield events[start].place, b"".join([self.owner, fixed(start + 1), fixed(seq), previous, b"\1", seal.raw,
                                                     *(each.stream for each in events[start:seq])])
                start = seq


def turns(history: History, lots: random.Random) -> Iterator[int]:
    shape, writers = history.shape, range(history.writers)
    if shape in ("former", "epochs"):
        order = lots.sample(writers, len(writers))
        for place in range(history.events):
            yield order[max(0, place * len(order) // history.events - lots.randrange(10 if shape == "former" else 1))]
    weights = [{"zipf": 1 / (k + 1), "shifts": 1 / (k + 1) ** 2 + 0.002, "rare": 1 if k % 3 else 0.002}.get(shape, 1)
               for k in writers]
    while True:
        for writer in lots.choices(writers, weights, k=history.events // 6 + 1):
            yield from [writer] * (lots.randint(1, 200) if shape == "bursts" else 1)
        if shape == "shifts":
            lots.shuffle(weights)


def write_events(history: History, authors: list[Author], lots: random.Random) -> None:
    """Each event is a put that has seen all earlier ones, or all of its side."""
    authors.sort(key=lambda author: author.id)
    varints = [varint(number) for number in range(history.events + history.writers)]
    began_ms, clock = int(time.time() * 1000) - history.events * 100, [0] * history.writers
    for place, writer in enumerate(itertools.islice(turns(history, lots), history.events)):
        author, known, last = authors[writer], [], 0
        is_split = history.shape == "sides" and 0.1 < place / history.events < 0.9
        heard = range(writer % 2, history.writers, 2) if is_split else range(history.writers)
        for mention, (other, seq) in enumerate(author.told.items(), 1):
            if clock[other] > seq and other in heard:
                author.told[other] = clock[other]
                known.append(varints[mention - last] + varints[clock[other]])
                last = mention
        new = [other for other in heard if clock[other] and other not in author.told and other != writer]
        for other in new:
            author.told[other], author.mentions = clock[other], digest(b"mention", author.mentions, authors[other].id)
        author.add(place, b"".join([
            fixed(began_ms + place * 100 << 16), b"\1", varint(len(known)), *known,
            varint(len(new)), *(authors[other].id + varints[clock[other]] for other in new),
            b"\n\7k/%05d\x1a" % lots.randrange(history.keys), varint(history.size), lots.randbytes(history.size)]))
        clock[writer] += 1


def write_archive(path: Path, authors: list[Author], count: int, seal_every: int) -> None:
    """The first so many events. A node that was always there has a seal on each, and one that has caught up on each 64th."""
    record, run, end = 1, 2, 4
    runs = sorted(each for author in authors for each in author.runs(count, seal_every))
    head = b"gsparch1" + authors[0].cluster
    total = digest(b"archive", bytes(32), head)
    with path.open("wb") as file:
        file.write(head)
        for kind, data in [*{(record, author.certificate) for author in authors}, *((run, data) for _, data in runs), (end, fixed(count))]:
            block = bytes([kind]) + fixed(len(data), 4) + data
            total = digest(b"archive", total, block)
            file.write(block + total)
