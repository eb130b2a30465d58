"""The load of three Kubernetes API servers, at fixed rates: quorumd beside etcd and other programs of quorumd.

Prints two tables in Markdown, and its progress to standard error. ETCD=path chooses the etcd.
"""

import argparse
import collections
import contextlib
import dataclasses
import json
import pathlib
import subprocess
import sys
import tempfile
import time

import clusters
from compare import handle_signals, ignore_signals, interrupt, progress
from processes import Failure, cpu_seconds, kernel_seconds, wait_until_idle, wake_ups
from tables import Median, figure, print_table

# In ascending order, because a compaction clears up after the round before it.
LOADS = [("reads", 300), ("updates", 100), ("updates", 300), ("updates", 3000)]
COUNTER = ["perf", "stat", "--field-separator=,", "--event=raw_syscalls:sys_enter"]


@dataclasses.dataclass(frozen=True)
class Plan:
    keys: int = 50_000
    rounds: int = 5
    seconds: float = 5  # a round has one compaction
    idle_seconds: float = 31  # a leader counts as idle after 30


@dataclasses.dataclass(frozen=True)
class Sample:
    cpu_us: float
    p50_ms: float
    p99_ms: float
    wake_ups: float


class Subject:
    """A cluster with its clients."""

    def __init__(self, name: str, cluster: clusters.Cluster, plan: Plan, cleanup: contextlib.ExitStack):
        self.name, self.cluster = name, cluster
        self.samples = collections.defaultdict(list)  # by load
        self.system_calls = {}  # likewise
        cleanup.callback(cluster.stop)
        cluster.start()
        cluster.leader()
        self.clients = cleanup.enter_context(subprocess.Popen(
            [cluster.build / "tests/bench/peers/bench_everyday", str(plan.keys), *cluster.addresses],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(self.clients.kill)
        self.report()
        wait_until_idle(cluster.pids(), patience=10)

    def report(self) -> dict:
        line = self.clients.stdout.readline()
        self.cluster.check_running()
        if not line:
            raise Failure(f"the clients of {self.name} have ended")
        return json.loads(line)

    def send(self, load: tuple, seconds: float) -> dict:
        print(*load, seconds, file=self.clients.stdin, flush=True)
        return self.report()

    def measure(self, load: tuple, seconds: float) -> Sample:
        pids = self.cluster.pids()
        kernel, woken, cpu = kernel_seconds(), wake_ups(pids), cpu_seconds(pids)
        report = self.send(load, seconds)
        wait_until_idle(pids)  # work that the servers have put off counts too
        cpu, woken = cpu_seconds(pids) - cpu, wake_ups(pids) - woken
        cpu += sum(now - kernel.get(thread, 0) for thread, now in kernel_seconds().items())
        latency_us = report["latency_us"]
        sample = Sample(cpu * 1e6 / report["total"], latency_us["p50"] / 1000, latency_us["p99"] / 1000, woken / report["total"])
        self.samples[load].append(sample)
        return sample

    def count_system_calls(self, load: tuple, seconds: float) -> None:
        """Counting costs time, so it has its own round. perf counts while its command reads its input."""
        words = [*COUNTER, "--pid=" + ",".join(map(str, self.cluster.pids())), "--", "sh", "-c", "echo; cat"]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as perf:
            perf.stdout.readline()
            total = self.send(load, seconds)["total"]
            self.system_calls[load] = int(perf.communicate()[1].strip().splitlines()[-1].split(",")[0]) / total

    def row(self, load: tuple) -> list:
        medians = map(Median, zip(*map(dataclasses.astuple, self.samples[load])))
        return [f"{load[1]:,} {load[0]}", self.name, *medians, self.system_calls.get(load, "-")]


def can_count() -> bool:
    try:
        return subprocess.run([*COUNTER, "true"], capture_output=True, check=False).returncode == 0
    except FileNotFoundError:
        return False


def measure_idle(subjects: list, plan: Plan) -> list:
    time.sleep(plan.idle_seconds)
    samples = collections.defaultdict(list)
    for _ in range(plan.rounds):
        before = [(cpu_seconds(s.cluster.pids()), wake_ups(s.cluster.pids())) for s in subjects]
        time.sleep(plan.seconds)
        share = 1 / plan.seconds / len(clusters.MEMBERS)
        for s, (cpu, woken) in zip(subjects, before):
            samples[s.name].append(((cpu_seconds(s.cluster.pids()) - cpu) * 1000 * share, (wake_ups(s.cluster.pids()) - woken) * share))
    return [[name, *map(Median, zip(*its))] for name, its in samples.items()]


def compare(subjects: list, plan: Plan) -> None:
    counts = can_count()
    if not counts:
        progress("system calls are not counted: that needs perf (package linux-perf), and usually root")
    for load in LOADS:
        for number in range(plan.rounds):
            for s in reversed(subjects) if number % 2 else subjects:
                sample = s.measure(load, plan.seconds)
                progress(f"round {number + 1}, {load[1]:,} {load[0]}/s, {s.name}: {figure(sample.cpu_us)} us CPU, "
                         f"p50 {figure(sample.p50_ms)} ms")
        for s in subjects if counts else ():
            s.count_system_calls(load, plan.seconds)
    print_table("everyday", "The everyday load", ["a second", "way", "CPU, us", "p50, ms", "p99, ms", "wake-ups", "system calls"],
                [s.row(load) for load in LOADS for s in subjects],
                f"Three members hold {plan.keys:,} keys of 2 KiB. Each has one client, which sends a third of the calls and "
                "watches all keys with their previous values. An update is a transaction that compares and puts. A "
                "compaction follows every five seconds. Reads are linearizable. CPU, wake-ups and system calls are sums "
                "over the members for one call, and CPU includes the kernel's threads. Each figure is the median of "
                f"{plan.rounds} alternating rounds of {plan.seconds} s; system calls are counted in one further round."
                + "".join(f" Version: etcd {s.cluster.version()}." for s in subjects if isinstance(s.cluster, clusters.Etcd)))
    print_table("idle", "An idle member", ["way", "CPU, ms/s", "wake-ups/s"], measure_idle(subjects, plan),
                "The mean of the three members, with these keys and watches.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("others", metavar="[NAME=]PROGRAM", nargs="*", help="further programs of quorumd")
    parser.add_argument("--without-etcd", action="store_true")
    parser.add_argument("--quick", action="store_true", help="one short round, which only shows that everything runs")
    arguments = parser.parse_intermixed_args()
    plan = Plan(keys=1000, rounds=1, seconds=0.3, idle_seconds=0) if arguments.quick else Plan()
    handle_signals(interrupt)
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="everyday.", dir=arguments.build)))
        named = {"quorumd": clusters.Quorumd(arguments.build, folder / "own")}
        for number, other in enumerate(arguments.others):
            name, _, program = other.rpartition("=")
            named[name or program] = clusters.Quorumd(arguments.build, folder / str(number), pathlib.Path(program).resolve())
        if not arguments.without_etcd:
            named["etcd"] = clusters.Etcd(arguments.build, folder / "etcd")
        subjects = [Subject(name, cluster, plan, cleanup) for name, cluster in named.items()]
        cleanup.callback(ignore_signals)
        compare(subjects, plan)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as why:
        sys.exit(f"everyday.py: {why}")
