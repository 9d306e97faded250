"""Three nodes on a disk whose syncs are slow, as a memory card's can be. strace delays each sync,
and stops the servers at no other system call."""

from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, run
from place import CannotRun, Failure

SYNC_MS = 25
WRITERS = 16
SYNCS = "fsync,fdatasync"
# With -D the server stays our child, so it gets our signals.
STRACE = ("strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", f"trace={SYNCS}",
          "-e", f"inject={SYNCS}:delay_exit={1000 * SYNC_MS}")


def gets_beside(nodes: Cluster, writers: int, first: int, count: int) -> list[float | None]:
    """The writers put so many keys, and another client asks the same node for the last one until
    it is there. Returns the p50 and p99 of these gets, and the p50 of the puts."""
    with ThreadPoolExecutor(1) as thread:
        writer = thread.submit(nodes.load_at, nodes.leader, "put", writers, first, count, 0)
        gets = nodes.load_at(nodes.leader, "probe", 1, first, count, 0)
        puts = writer.result()
    if puts["p50_ms"] < SYNC_MS:
        raise Failure(f"a put took {puts['p50_ms']} ms, so its sync was not delayed")
    return [gets["p50_ms"], gets["p99_ms"], puts["p50_ms"]]


def measure(nodes: Cluster, time_ms: int) -> list[float | None]:
    """Starts the nodes. Each kind of work takes about so long."""
    try:
        run(*STRACE, "true")
    except Failure as failure:
        raise CannotRun(f"strace cannot delay syncs here: {failure}") from failure
    nodes.wrapper = STRACE
    nodes.start()
    count = time_ms // SYNC_MS
    figures = gets_beside(nodes, 1, 0, count) + gets_beside(nodes, WRITERS, count, WRITERS * count)
    return [*figures, nodes.load_at(nodes.leader, "copied", 1, 0, count // 2, 0)["p50_ms"]]
