"""What one node of a registry sends in a simulated cluster in which all nodes write."""

from pathlib import Path

from drawn import Run
from place import Failure

DEEDS = "an idle minute", "a put", "a death", "a reboot with a put", "a join", "a restart of all"
FIRST_S, EACH_S = 180, 60  # The deeds follow each other, and each has so long.


def script(count: int) -> str:
    def put(node: int) -> str:
        return f'put n{node} "svc/web/n{node}" "10.0.0.{node}:8080"'

    _, writes, dies, returns, joins, restart = (1000 * (FIRST_S + EACH_S * i) for i in range(len(DEEDS)))
    said = [f"nodes {count + 1} down n{count + 1}", "config * probe-period = 5s", "link latency 1ms"]
    said += [f"at {20000 + 20 * node}ms {put(node)}" for node in range(1, count + 1)]
    said += [f"at {writes}ms {put(3)}", f"at {dies}ms kill n{count}", f"at {returns}ms start n{count}", f"at +500ms {put(count)}",
             f"at {joins}ms start n{count + 1}", f"at +500ms {put(count + 1)}", f"at {restart}ms kill *"]
    for node in range(1, count + 2):  # Within two seconds.
        said += [f"at {restart + 5000 + 2000 * node // count}ms start n{node}", put(node)]
    return "\n".join([*said, f"at {restart + 1000 * EACH_S}ms expect converged"]) + "\n"


def measure(gossip: Path, count: int) -> list[float]:
    """The kB of the average node for each deed, beside those of an idle minute."""
    run = Run(str(gossip), script(count), 1, ())
    if not run.verdict["passed"]:
        raise Failure(f"{count} nodes do not agree in the end")
    sums = [run.sent(FIRST_S + EACH_S * i) for i in range(len(DEEDS))] + [0]
    idle, *others = ((before - after) / count / 1000 for before, after in zip(sums, sums[1:]))
    return [idle, *(max(kb - idle, 0) for kb in others)]
