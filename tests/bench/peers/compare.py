"""Compares durable writes of quorumd with its rivals and with the floor, three servers each on the same disk.

Prints two tables in Markdown, and its progress to standard error.
"""

import argparse
import collections
import contextlib
import dataclasses
import pathlib
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable

from processes import Failure, cpu_seconds, output_of
from tables import Median, figure, print_table
from ways import RECIPES, VALUE_BYTES, Load

FULL_SPEED = [Load(clients) for clients in (1, 16, 256, 1000)]
STEADY = Load(clients=1000, rate=3000)
BEGIN = time.monotonic()


@dataclasses.dataclass(frozen=True)
class Plan:
    rounds: int
    seconds: float  # the length of one measurement
    steady_seconds: float  # longer, or one stall of the disk would decide the p99
    warm_up: tuple  # loads, each with its share of the time that a way needs to warm up


FULL = Plan(rounds=5, seconds=1.8, steady_seconds=5, warm_up=((Load(1), 0.1), (Load(16), 0.1), (Load(1000), 0.8)))
QUICK = Plan(rounds=1, seconds=0.1, steady_seconds=0.1, warm_up=((Load(256), 0.05),))


def progress(text):
    print(f"{time.monotonic() - BEGIN:4.0f} s  {text}", file=sys.stderr, flush=True)


def positive(kind: Callable[[str], float]) -> Callable[[str], float]:
    """A type for argparse."""
    def number(text: str) -> float:
        if not 0 < kind(text) < float("inf"):
            raise argparse.ArgumentTypeError(f"expected a number above 0, and got {text}")
        return kind(text)
    return number


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve(),
                        help="a release build; the servers keep their data in a temporary folder under it")
    parser.add_argument("--quick", action="store_true", help="one short round, which only shows that everything runs")
    parser.add_argument("--only", metavar="NAME,...", default=",".join(RECIPES),
                        help=f"some of: {', '.join(RECIPES)}. The floor always runs")
    arguments = parser.parse_args()
    wanted = {name.strip() for name in arguments.only.split(",")}
    if unknown := wanted - set(RECIPES):
        parser.error(f"unknown way '{min(unknown)}'; the ways are: {', '.join(RECIPES)}")
    arguments.recipes = {name: recipe for name, recipe in RECIPES.items() if name in wanted | {"floor"}}
    return arguments


def prepare_programs(build, kinds):
    """Checks the packages and the programs, and builds the servers that need a rival's package."""
    if missing := [package for kind in kinds for package in kind.missing_packages()]:
        raise Failure(f"packages are missing. Install them, or choose other ways with --only: {' '.join(missing)}")
    for program in ("quorumd", "tests/bench/peers/bench_floor", "tests/bench/peers/bench_peers_load"):
        if not (build / program).exists():
            raise Failure(f"{build / program} is missing: run ./dev build quorumd bench_floor bench_peers_load")
    if targets := [kind.TARGET for kind in kinds if kind.TARGET]:
        progress(f"building {' and '.join(targets)}")
        output_of(["cmake", "--build", build, "--parallel", 1, "--target", *targets], timeout=900)


class Comparison:
    """All clusters run the whole time, because a restart would lose the warm-up, and a pause would cause elections."""

    def __init__(self, ways, plan):
        self.ways = ways
        self.plan = plan
        self.samples = collections.defaultdict(list)  # by load and name of the way
        self.idle_cores = []  # for each measurement, the CPU that the other clusters used meanwhile

    def warm_up(self):
        for name in self.ways:
            if seconds := RECIPES[name].warm_up_seconds:
                progress(f"warming up {name}")
                for load, share in self.plan.warm_up:
                    self.try_twice(name, load, seconds * share)

    def run(self):
        names = list(self.ways)
        for number in range(self.plan.rounds):
            for load in (*FULL_SPEED, STEADY):
                for name in reversed(names) if number % 2 else names:
                    sample = self.measure(name, load)
                    self.samples[load, name].append(sample)
                    progress(f"round {number + 1}, {load}, {name}: {figure(sample.rate)} writes/s, "
                             f"{figure(sample.cpu_us)} us CPU, p99 {figure(sample.p99_ms)} ms")

    def try_twice(self, name, load, seconds):
        """A long stall of the disk can cause an election, which fails the writes in flight."""
        try:
            return self.ways[name].measure(load, seconds)
        except Failure as why:
            progress(f"{name} failed with {load}, and gets a second try: {why}")
            return self.ways[name].measure(load, seconds)

    def measure(self, name, load):
        others = {way.cluster for way in self.ways.values()} - {self.ways[name].cluster, None}
        idle_pids = [pid for cluster in others for pid in cluster.pids()]
        began, before = time.monotonic(), cpu_seconds(idle_pids)
        sample = self.try_twice(name, load, self.plan.steady_seconds if load.rate else self.plan.seconds)
        self.idle_cores.append((cpu_seconds(idle_pids) - before) / (time.monotonic() - began))
        return sample

    def median(self, load, name, field):
        return Median(getattr(sample, field) for sample in self.samples[load, name])

    def print_tables(self, versions):
        rounds = f"the median of {self.plan.rounds} alternating rounds" if self.plan.rounds > 1 else "one round"
        method = f"Each figure is {rounds} of {self.plan.seconds} s."
        rows = [(load.clients, name, self.median(load, name, "rate"), self.median(load, name, "cpu_us"),
                 Median(100 * own.rate / floor.rate for own, floor in zip(self.samples[load, name], self.samples[load, "floor"])))
                for load in FULL_SPEED for name in self.ways]
        print_table("peers-rate", "Durable writes beside the peers",
                    ("clients", "way", "writes/s", "CPU us/write", "% of floor"), rows,
                    f"Three servers share one disk, and a majority syncs every write. Each client keeps one write of "
                    f"{VALUE_BYTES} bytes in flight to one of 10,000 keys, over up to four connections to the leader. "
                    f"CPU is the sum over the three servers. {method} The idle clusters used "
                    f"{100 * statistics.mean(self.idle_cores):.1f}% of a core meanwhile."
                    + (f" Versions: {', '.join(versions)}." if versions else ""))
        rows = [(STEADY.rate, name, *(self.median(STEADY, name, field) for field in ("p50_ms", "p99_ms", "rate")))
                for name in self.ways]
        print_table("peers-latency", "Latency at a steady rate beside the peers",
                    ("writes/s", "way", "p50 ms", "p99 ms", "achieved/s"), rows,
                    f"Writes start at fixed times, with up to {STEADY.clients:,} in flight. Latency counts from the "
                    f"scheduled time of each write. Each figure is {rounds} of {self.plan.steady_seconds} s.")


def compare(build, recipes, plan):
    kinds = list(dict.fromkeys(recipe.cluster_kind for recipe in recipes.values() if recipe.cluster_kind))
    prepare_programs(build, kinds)
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="peers.", dir=build)))
        running = {kind: kind(build, folder / kind.__name__) for kind in kinds}
        for cluster in running.values():
            cleanup.callback(cluster.stop)
            cluster.start()
        cleanup.callback(ignore_signals)
        comparison = Comparison({name: recipe.make(build, folder, running) for name, recipe in recipes.items()}, plan)
        comparison.warm_up()
        comparison.run()
        comparison.print_tables([f"{c.NAME} {c.version()}" for c in running.values() if c.PACKAGES])


def handle_signals(handler):
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, handler)


def ignore_signals():
    """Lets the cleanup finish."""
    handle_signals(signal.SIG_IGN)


def interrupt(number, _frame):
    ignore_signals()
    sys.exit(128 + number)


def main():
    arguments = parse_arguments()
    handle_signals(interrupt)
    try:
        compare(arguments.build, arguments.recipes, QUICK if arguments.quick else FULL)
    except Failure as why:
        sys.exit(f"compare.py: {why}")


if __name__ == "__main__":
    main()
