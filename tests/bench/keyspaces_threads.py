"""The work of each thread under 1,000 writers, and a prediction for machines with more cores.

Connections go to the loops in turn. Each group has a loop. But loop-1 alone serves the peers, and one thread writes the log.
The prediction assumes that a put costs the same at every rate, and that the disk and the network keep up.
"""

import concurrent.futures
import dataclasses
import statistics
import sys
import time

from keyspaces_rig import SECONDS, Options, Row, create, members, thread_seconds, write

WRITERS = 1000
PEERS_LOOP = "loop-1"
MACHINES = ((8, 4), (32, 8), (32, 16))  # cores and loops. By default, there are at most 8 loops.


def separating(options: Options) -> Options:
    """Options with a loop that does the same work as PEERS_LOOP, apart from the peers."""
    if options.groups == 1:
        return dataclasses.replace(options, loops=max(options.loops, 3))
    loops = options.loops or options.groups
    if loops < 2 or options.groups % loops != 0:
        sys.exit("keyspaces: the case 'threads' needs at least two loops, and --groups must be a multiple of --loops")
    return dataclasses.replace(options, loops=loops)


def measure(options: Options) -> tuple[float, dict[str, float]]:
    """Puts a second, and the seconds that each thread of the busiest member spends on a put."""
    with members(options) as c, concurrent.futures.ThreadPoolExecutor(1) as pool:
        create(c, WRITERS)
        load = pool.submit(write, c, WRITERS, WRITERS)
        time.sleep(1.5)  # the writers connect
        begun, before = time.monotonic(), [thread_seconds(p.pid) for p in c.processes]
        time.sleep(SECONDS - 1)
        length, after = time.monotonic() - begun, [thread_seconds(p.pid) for p in c.processes]
        rate, _ = load.result()
    costs = [{name: (used - old.get(name, 0)) / (rate * length) for name, used in new.items()} for old, new in zip(before, after)]
    return rate, max(costs, key=lambda cost: sum(cost.values()))


def peers_cost(costs: dict[str, float], options: Options) -> float:
    # A single group is on loop-0.
    alike = [costs[f"loop-{i}"] for i in range(2 if options.groups == 1 else 0, options.loops) if f"loop-{i}" != PEERS_LOOP]
    return max(0, costs[PEERS_LOOP] - statistics.mean(alike))


def predict(costs: dict[str, float], peers: float, cores: int, loops: int) -> str:
    divided = sum(cost for name, cost in costs.items() if name.startswith("loop-")) - peers
    limits = {name: cost for name, cost in costs.items() if not name.startswith("loop-")}
    limits |= {PEERS_LOOP: divided / loops + peers, "the machine": sum(costs.values()) / cores}
    first, second = sorted(limits, key=limits.__getitem__, reverse=True)[:2]
    return f"{round(1 / limits[first], -3):,.0f}; {first} fills first, with {second} at {limits[second] / limits[first]:.0%}"


def threads(options: Options) -> list[Row]:
    options = separating(options)
    rate, costs = measure(options)
    total, peers = sum(costs.values()), peers_cost(costs, options)

    def share(cost: float) -> str:
        return f"{cost / total:.1%}, {cost * 1e6:.2f} us a put"

    return [(f"1,000 writers on {options.loops} loops: the busiest member", "", f"{total * 1e6:.2f} us a put, at {rate:,.0f} a second"),
            *((f"its thread {name}", "", share(cost)) for name, cost in sorted(costs.items()) if cost >= total / 1000),
            (f"the peers' part of {PEERS_LOOP}, estimated", "", share(peers)),
            *((f"predicted puts a second: {cores} cores, {loops} loops and groups", "", predict(costs, peers, cores, loops))
              for cores, loops in MACHINES)]
