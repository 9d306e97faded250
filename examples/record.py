"""A record that is merged by field, as JSON under one key. See docs/how-to/modelling.md.

Each field carries the time of its last change as a version, and the merge takes the greatest version
of each field. A version that counts 1, 2, 3 would not work, because it would begin again after a
delete or a restore, and old fields would then win.

If two nodes change the same field at the same time, only the change that is later by the machines'
clocks stays. So do not keep a sum in a field, because one of two additions would be lost. To remove
a field, set it to None.

node.delete(key) removes a record. If a user still sees the record and edits it afterwards,
set_fields() writes nothing. But if another node changes the record before it hears of the delete,
the record stays as that node has it. If you have meanwhile created a new record under the same key,
such a late change applies to the new record. So for things that come and go, prefer entries.py.
"""

import json
import time
from collections.abc import Iterable

from gossip_node import Value
from gossip_node.aio import Node


def merge_records(values: Iterable[bytes]) -> bytes:
    record: dict[str, tuple[int, object]] = {}
    for value in sorted(values):  # So that every node settles a tie in the same way.
        for name, (version, content) in json.loads(value).items():
            if name not in record or version > record[name][0]:
                record[name] = version, content
    return json.dumps(record, sort_keys=True).encode()


def with_fields(old: bytes, fields: dict[str, object]) -> bytes:
    record = json.loads(old)
    for name, content in fields.items():
        before = record.get(name, [0])[0]  # It may come from a clock that is ahead.
        record[name] = max(time.time_ns() // 1000, before + 1), content
    return json.dumps(record, sort_keys=True).encode()


async def create_record(node: Node, key: str, **fields: object) -> None:
    """Give it every field. It overwrites older ones."""
    await node.update(key, lambda old: with_fields(old or b"{}", fields), merge_records)


async def set_fields(node: Node, key: str, **fields: object) -> bool:
    """Returns False if the record is gone."""
    return bool(await node.update(key, lambda old: old and with_fields(old, fields), merge_records))


def fields_of(value: Value | None) -> dict[str, object]:
    """value is `await node.get(key)`."""
    record = json.loads(merge_records(value.all if value else []))
    return {name: content for name, (_, content) in record.items()}
