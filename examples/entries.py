"""A list whose entries change, such as a to-do list or a cart. See docs/how-to/modelling.md.

Each entry has a random id, and each of its properties a key. A name would be a bad id: two people
can add the same name, and a late change of a removed entry would change a new entry with that name.

If two people set the same property at the same time, at one node or at two, the property has both
values. Call entries() again after each change, and show both. When a user who has seen both sets
the property, the conflict ends. If concurrent changes must add up, as with a button for "one more",
use a counter.

A removed entry stays removed, even if somebody changes one of its properties at the same time. The
key of that property then remains, but entries() ignores it. Never write "name" a second time,
because that could bring a removed entry back. To let users rename an entry, keep the title in
another property.
"""

import uuid

from gossip_node import Value
from gossip_node.aio import Node, View

Entries = dict[str, dict[str, Value]]  # By id, and then by property.


async def add_entry(node: Node, name: str, **properties: object) -> str:
    """Returns the id. Give it every property, such as done="no"."""
    entry = uuid.uuid4().hex
    for field, text in [*properties.items(), ("name", name)]:  # Only an entry with a name counts.
        await node.put(f"entry/{entry}/{field}", str(text).encode())
    return entry


async def set_property(node: Node, screen: Entries, entry: str, field: str, text: object) -> None:
    """screen is the entries() that the user saw. The put replaces only the value in there.
    Unlike update(), such a put drops the value's ttl unless you give it again."""
    await node.put(f"entry/{entry}/{field}", str(text).encode(), context=screen[entry][field].context)


async def remove_entry(node: Node, view: View, entry: str) -> None:
    """view is `await node.view("entry/")`."""
    await node.delete(f"entry/{entry}/name")
    for key in view:
        if key.startswith(f"entry/{entry}/"):
            await node.delete(key)


def entries(view: View) -> Entries:
    """Of each property, show sorted(set(value.all))."""
    found: Entries = {}
    for key, value in view.items():
        _, entry, field = key.split("/")
        found.setdefault(entry, {})[field] = value
    return {entry: fields for entry, fields in found.items() if "name" in fields}
