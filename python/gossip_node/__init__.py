"""Nodes that tell each other signed events, and keep values by key.

    with gossip_node.Node("state", name="n1", founds=True, listen=":7001") as node:
        flags = node.view("flag/")
        node.put("flag/pay", b"on")

connect() gives the same calls to a node that runs as a service. gossip_node.aio has both for
asyncio. gossip_node.sim runs your code under faults. All errors are subclasses of Error, and
those that are worth another try also of Temporary. The logger is called gossip_node.
"""

from ._clock import Clock
from ._data import Batch, Event, Key, Value, Version
from ._errors import (Away, Busy, Child, Cloned, Closed, Conflict, Damaged, Error, Evicted, Exists, Foreign,
                      Forged, Full, Indexing, InUse, Invalid, Io, Left, Limit, Locked, NoMemory,
                      NotFound, NotYet, Observer, Old, Permission, Pruned, Renewed, SetBack, Stale,
                      Stopped, Temporary, TimedOut, Unconfirmed)
from ._options import Options
from ._plain import Node, Steps, View, connect

__version__ = "0.14.0"
__all__ = [
    "Batch", "Clock", "Event", "Key", "Node", "Options", "Steps", "Value", "Version", "View", "connect",
    "Away", "Busy", "Child", "Cloned", "Closed", "Conflict", "Damaged", "Error", "Evicted", "Exists", "Foreign",
    "Forged", "Full", "Indexing", "InUse", "Invalid", "Io", "Left", "Limit", "Locked", "NoMemory",
    "NotFound", "NotYet", "Observer", "Old", "Permission", "Pruned", "Renewed", "SetBack", "Stale",
    "Stopped", "Temporary", "TimedOut", "Unconfirmed",
]

# Tracebacks show the names that programs use.
for _name in __all__[__all__.index("Away"):]:
    globals()[_name].__module__ = __name__
