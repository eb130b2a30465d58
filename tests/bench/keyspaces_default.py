"""The cost of a put in a cluster that has only `default`, compared with an earlier program."""

import contextlib
import dataclasses
import re
import shutil
import statistics
import sys

from cluster import QUORUMD, Cluster
from keyspaces_rig import Options, Row
from peers.processes import cpu_seconds

ROUNDS = 7
PUTS = 100_000
COUNTED_PUTS = 50_000
COUNTER = ("valgrind", "--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null")


class ClusterOf(Cluster):  # type: ignore[misc]  # cluster.py has no types
    def __init__(self, command: tuple[str, ...], nodes: int, options: Options) -> None:
        self.command = command
        super().__init__("keyspaces", nodes, options.settings())

    def program(self) -> tuple[str, ...]:
        return self.command

    def put(self, leader: int, total: int) -> None:
        self.cli(leader, "bench", "put", "--clients", "256", "--connections", "4", "--total", str(total), timeout=600)


def microseconds(program: str, options: Options) -> float:
    """The sum over three members."""
    with contextlib.closing(ClusterOf((program,), 3, options)) as c:
        leader, pids = c.leader(), [p.pid for p in c.processes]
        c.put(leader, PUTS // 5)
        before = cpu_seconds(pids)
        c.put(leader, PUTS)
        return float(cpu_seconds(pids) - before) / PUTS * 1e6


def instructions(program: str, options: Options) -> float:
    """On a single member, because valgrind is too slow for elections. The difference of two runs omits start and stop."""
    def of_run(puts: int) -> int:
        with contextlib.closing(ClusterOf((*COUNTER, program), 1, options)) as c:
            c.put(c.leader(), puts)
            c.stop(0)
            found = re.search(r"I\s+refs:\s+([\d,]+)", c.log(0))
            if not found:
                sys.exit(f"keyspaces: valgrind has not counted the instructions of {program}:\n{c.log(0)[-1000:]}")
            return int(found[1].replace(",", ""))

    return (of_run(2 * COUNTED_PUTS) - of_run(COUNTED_PUTS)) / COUNTED_PUTS


def default(options: Options) -> list[Row]:
    if options.earlier is None:
        return [("`default` alone: a put's processor time", "+3%", "not measured: it needs --earlier")]
    sides = ((QUORUMD, options), (options.earlier, dataclasses.replace(options, groups=1)))
    rounds = [[microseconds(*side) for side in sides] for _ in range(ROUNDS)]
    now, before = (statistics.median(r[side] for r in rounds) for side in (0, 1))
    changes = [a / b - 1 for a, b in rounds]
    rows = [("`default` alone: a put's processor time, us", "+3%",
             f"{now:.2f}, {now / before - 1:+.1%} on {before:.2f} (rounds: {min(changes):+.0%} to {max(changes):+.0%})")]
    # On a shared machine, the time varies by more than the goal.
    counted = "not measured: it needs valgrind"
    if shutil.which(COUNTER[0]):
        now, before = (instructions(*side) for side in sides)
        counted = f"{now:,.0f}, {now / before - 1:+.1%} on {before:,.0f}"
    return [*rows, ("the same in instructions, on a single member", "+3%", counted)]
