"""A machine that is set back as a whole, as its owner does with a snapshot."""

import contextlib
import os
import sqlite3


def put_back(directory, files):
    """Gives the files of a node that does not run the bytes they had, by name."""
    for name in os.listdir(directory):
        path = os.path.join(directory, name)
        if name in files:
            with open(path, "r+b") as file:
                file.write(files[name])
                file.truncate()
        elif not name.endswith(".lock"):
            os.unlink(path)


def set_back(directory, files):
    """Does so in a way that nothing on the machine tells. A snapshot brings back the same files; here
    another side file is there than the store speaks of, so the store is made to say nothing of it.
    The twin is made to fit any store."""
    put_back(directory, files)
    with contextlib.closing(sqlite3.connect(os.path.join(directory, "store.db"))) as store:
        with store:
            found = store.execute("DELETE FROM meta WHERE name = 'side-file'").rowcount
        key, epoch = (store.execute("SELECT value FROM meta WHERE name = ?", [name]).fetchone()[0] for name in ("key", "epoch"))
    with open(os.open(f"/dev/shm/gossip-{os.geteuid()}-{key[:8].hex()}-{epoch.hex()}", os.O_WRONLY | os.O_CREAT, 0o600), "wb") as twin:
        twin.write(bytes(8) + b"\xff" * 8)
    if found != 1:
        raise AssertionError(f"the store in {directory} keeps {found} notes of its side file")
