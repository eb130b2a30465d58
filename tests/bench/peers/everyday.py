"""The load of three Kubernetes API servers, at fixed rates: quorumd beside etcd, other programs and the floor.

Prints tables in Markdown, and its progress to standard error. ETCD=path chooses the etcd.
"""

import argparse
import collections
import contextlib
import dataclasses
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import clusters
from compare import handle_signals, ignore_signals, interrupt, positive, progress
from processes import Failure, cpu_seconds, kernel_seconds, output_of, wait_until_idle, wake_ups
from tables import Median, figure, print_table

# In ascending order, because a compaction clears up after the round before it.
LOADS = [("reads", 300), ("updates", 100), ("updates", 300), ("updates", 3000)]
COUNTER = ["perf", "stat", "--field-separator=,", "--event=raw_syscalls:sys_enter"]
RECORDER = ["perf", "record", "--no-buildid", "--mmap-pages=16M", "--event=raw_syscalls:sys_enter,raw_syscalls:sys_exit"]
POD_KEYS = 10_000  # they have as many bytes as the usual keys
FLOORS = {"floor": "serial", "floor, parallel syncs": "parallel"}


@dataclasses.dataclass(frozen=True)
class Plan:
    keys: int = 50_000
    rounds: int = 5
    seconds: float = 5  # a round has one compaction
    idle_seconds: float = 31  # a leader counts as idle after 30
    loads: tuple[tuple[str, int], ...] = tuple(LOADS)
    lists_calls: bool = False
    measures_idle: bool = True
    has_pods: bool = False  # instead of random values
    uses_tls: bool = False
    go_client: pathlib.Path | None = None  # it sends the load instead of bench_everyday

    def table(self, name: str) -> str:
        return name + "-tls" * self.uses_tls + "-pods" * self.has_pods + "-go" * bool(self.go_client)


@dataclasses.dataclass(frozen=True)
class Sample:
    cpu_us: float
    p50_ms: float
    p99_ms: float
    wake_ups: float


class Way:
    """Three servers, and the program that loads them."""

    def __init__(self, name: str, words: list, cleanup: contextlib.ExitStack):
        self.name = name
        self.samples = collections.defaultdict(list)  # by load
        self.system_calls = {}  # likewise
        self.clients = cleanup.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(self.clients.kill)

    def pids(self) -> list[int]:
        raise NotImplementedError

    def report(self) -> dict:
        line = self.clients.stdout.readline()
        if not line:
            raise Failure(f"the clients of {self.name} have ended")
        return json.loads(line)

    def send(self, load: tuple, seconds: float) -> dict:
        print(*load, seconds, file=self.clients.stdin, flush=True)
        return self.report()

    def measure(self, load: tuple, seconds: float) -> Sample:
        pids = self.pids()
        kernel, woken, cpu = kernel_seconds(), wake_ups(pids), cpu_seconds(pids)
        report = self.send(load, seconds)
        wait_until_idle(pids)  # work that the servers have put off counts too
        cpu, woken = cpu_seconds(pids) - cpu, wake_ups(pids) - woken
        cpu += sum(now - kernel.get(thread, 0) for thread, now in kernel_seconds().items())
        latency_us = report["latency_us"]
        sample = Sample(cpu * 1e6 / report["total"], latency_us["p50"] / 1000, latency_us["p99"] / 1000, woken / report["total"])
        self.samples[load].append(sample)
        return sample

    def send_under(self, perf_words: list[str], load: tuple, seconds: float) -> tuple[int, str]:
        """perf costs time, so it has its own round. It works while its command reads its input.

        Returns the number of the clients' calls, and perf's messages."""
        words = [*perf_words, "--pid=" + ",".join(map(str, self.pids())), "--", "sh", "-c", "echo; cat"]
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as perf:
            perf.stdout.readline()
            return self.send(load, seconds)["total"], perf.communicate()[1]

    def count_system_calls(self, load: tuple, seconds: float) -> None:
        total, said = self.send_under(COUNTER, load, seconds)
        self.system_calls[load] = int(said.strip().splitlines()[-1].split(",")[0]) / total

    def list_system_calls(self, load: tuple, seconds: float) -> list[list]:
        """A row for each system call and name of a thread, the most frequent one first."""
        with tempfile.TemporaryDirectory() as folder:
            total, said = self.send_under([*RECORDER, f"--output={folder}/calls"], load, seconds)
            if "lost" in said:
                raise Failure(f"perf lost system calls of {self.name}; use a lower rate:\n{said}")
            output_of(["perf", "trace", "--summary", f"--input={folder}/calls", f"--output={folder}/summary"])
            summary = pathlib.Path(folder, "summary").read_text()
        calls, errors = collections.Counter(), collections.Counter()
        _, *parts = re.split(r"(?m)^ (.*) \(\d+\), \d+ events.*$", summary)
        for thread, table in zip(parts[::2], parts[1::2]):
            for call, count, failed in re.findall(r"(?m)^ +(\w+) +(\d+) +(\d+) ", table):
                calls[call, thread] += int(count)
                errors[call, thread] += int(failed)
        if not calls:
            raise Failure(f"perf trace lists no system calls of {self.name}:\n{said}{summary}")
        return [[label_of(load), self.name, *key, count / total, errors[key] / total]
                for key, count in calls.most_common() if count / total >= 0.01]

    def row(self, load: tuple) -> list:
        medians = map(Median, zip(*map(dataclasses.astuple, self.samples[load])))
        return [label_of(load), self.name, *medians, self.system_calls.get(load, "-")]


class Subject(Way):
    """A cluster with its clients."""

    def __init__(self, name: str, cluster: clusters.Cluster, plan: Plan, cleanup: contextlib.ExitStack):
        self.cluster = cluster
        cleanup.callback(cluster.stop)
        cluster.start()
        cluster.leader()
        about = ["pods" if plan.has_pods else "random", cluster.certificates or "", *cluster.addresses]
        words = [cluster.build / "tests/bench/peers/bench_everyday", str(plan.keys), *about]
        if plan.go_client:
            subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=True)  # only fills the store
            words = [plan.go_client, *about]
        super().__init__(name, words, cleanup)
        self.report()
        wait_until_idle(cluster.pids(), patience=10)

    def pids(self) -> list[int]:
        return self.cluster.pids()

    def report(self) -> dict:
        try:
            return super().report()
        finally:
            self.cluster.check_running()


class Floor(Way):
    """Its program starts its own servers, which take only updates."""

    def __init__(self, name: str, build: pathlib.Path, folder: pathlib.Path, cleanup: contextlib.ExitStack):
        super().__init__(name, [build / "tests/bench/peers/bench_everyday_floor", folder, FLOORS[name]], cleanup)
        self.servers = self.report()["pids"]

    def pids(self) -> list[int]:
        return self.servers


def label_of(load: tuple) -> str:
    return f"{load[1]:,} {load[0]}"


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


def compare(subjects: list, floors: list, plan: Plan) -> None:
    counts = can_count()
    if not counts:
        progress("system calls are not counted: that needs perf (package linux-perf), and usually root")
    rows, calls = [], []
    for load in plan.loads:
        ways = subjects + floors if load[0] == "updates" else subjects
        for number in range(plan.rounds):
            for s in reversed(ways) if number % 2 else ways:
                sample = s.measure(load, plan.seconds)
                progress(f"round {number + 1}, {load[1]:,} {load[0]}/s, {s.name}: {figure(sample.cpu_us)} us CPU, "
                         f"p50 {figure(sample.p50_ms)} ms")
        for s in ways if counts else ():
            s.count_system_calls(load, plan.seconds)
            if plan.lists_calls:
                calls += s.list_system_calls(load, plan.seconds)
        rows += [s.row(load) for s in ways]
    keys = "pods of 10 KB on average" if plan.has_pods else "keys of 2 KiB"
    print_table(plan.table("everyday"), "The everyday load", ["a second", "way", "CPU, us", "p50, ms", "p99, ms", "wake-ups", "system calls"],
                rows,
                f"Three members hold {plan.keys:,} {keys}. Each has one client, which sends a third of the calls and "
                "watches all keys with their previous values. An update is a transaction that compares and puts. A "
                "compaction follows every five seconds. Reads are linearizable. CPU, wake-ups and system calls are sums "
                "over the members for one call, and CPU includes the kernel's threads. Each figure is the median of "
                f"{plan.rounds} alternating rounds of {plan.seconds} s; system calls are counted in one further round."
                + (" The clients use etcd's library for Go." if plan.go_client else "")
                + (" Clients and members use TLS, and show certificates." if plan.uses_tls else "")
                + (" The floor is three processes of one thread that only write their logs as quorumd does, and send the "
                   "answer and three events. They need 6.7 messages if the leader syncs before it sends, and 9.7 if all "
                   "sync in parallel and acknowledge." if floors else "")
                + "".join(f" Version: etcd {s.cluster.version()}." for s in subjects if isinstance(s.cluster, clusters.Etcd)))
    if calls:
        print_table(plan.table("system-calls"), "System calls for one call of a client",
                    ["a second", "way", "system call", "thread", "calls", "with an error"], calls,
                    "Sums over the members, from one further round. Rows below 0.01 are omitted.")
    if plan.measures_idle:
        print_table(plan.table("idle"), "An idle member", ["way", "CPU, ms/s", "wake-ups/s"], measure_idle(subjects, plan),
                    "The mean of the three members, with these keys and watches.")


def build_go_client(build: pathlib.Path) -> pathlib.Path:
    output_of(["cmake", "--build", build, "--target", "bench_everyday_go"], timeout=900)
    return build / "tests/bench/peers/bench_everyday_go"


def plan_of(arguments: argparse.Namespace) -> Plan:
    plan = Plan(keys=1000, rounds=1, seconds=0.3, idle_seconds=0) if arguments.quick else Plan()
    if arguments.pods:
        plan = dataclasses.replace(plan, has_pods=True, keys=min(plan.keys, POD_KEYS))
    chosen = tuple((kind, rate) for kind in ("reads", "updates") for rate in sorted(set(getattr(arguments, kind))))
    return dataclasses.replace(plan, loads=chosen or plan.loads, measures_idle=not chosen, lists_calls=arguments.system_calls,
                               rounds=arguments.rounds or plan.rounds, seconds=arguments.seconds or plan.seconds,
                               uses_tls=arguments.tls, go_client=build_go_client(arguments.build) if arguments.go else None)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("others", metavar="[NAME=]PROGRAM", nargs="*", help="further programs of quorumd")
    parser.add_argument("--without-etcd", action="store_true")
    parser.add_argument("--quick", action="store_true", help="one short round, which only shows that everything runs")
    parser.add_argument("--without-floor", action="store_true")
    parser.add_argument("--tls", action="store_true", help="clients and members use TLS with certificates; without the floor")
    parser.add_argument("--pods", action="store_true", help="values like pods of 10 KB, instead of 2 KiB of random bytes; without the floor")
    parser.add_argument("--go", action="store_true", help="the clients use etcd's library for Go")
    for kind in ("updates", "reads"):
        parser.add_argument(f"--{kind}", metavar="RATE", type=positive(int), action="append", default=[],
                            help=f"{kind} a second, instead of the usual loads and the idle member; may be repeated")
    parser.add_argument("--seconds", type=positive(float), help=f"the length of a round; default: {Plan.seconds}")
    parser.add_argument("--rounds", type=positive(int), help=f"default: {Plan.rounds}")
    parser.add_argument("--system-calls", action="store_true", help="also list the servers' system calls by name and thread")
    arguments = parser.parse_intermixed_args()
    if arguments.system_calls and not can_count():
        parser.error("--system-calls needs perf (package linux-perf), and usually root")
    plan = plan_of(arguments)
    handle_signals(interrupt)
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="everyday.", dir=arguments.build)))
        named = {"quorumd": clusters.Quorumd(arguments.build, folder / "own")}
        for number, other in enumerate(arguments.others):
            name, _, program = other.rpartition("=")
            named[name or program] = clusters.Quorumd(arguments.build, folder / str(number), pathlib.Path(program).resolve())
        if not arguments.without_etcd:
            named["etcd"] = clusters.Etcd(arguments.build, folder / "etcd")
        if plan.uses_tls:
            certificates = clusters.make_certificates(named["quorumd"].program, folder / "tls")
            for cluster in named.values():
                cluster.certificates = certificates
        subjects = [Subject(name, cluster, plan, cleanup) for name, cluster in named.items()]
        has_floor = not (arguments.without_floor or plan.uses_tls or plan.has_pods)
        floors = [Floor(name, arguments.build, folder, cleanup) for name in FLOORS if has_floor]
        cleanup.callback(ignore_signals)
        compare(subjects, floors, plan)


if __name__ == "__main__":
    try:
        main()
    except (Failure, OSError) as why:
        sys.exit(f"everyday.py: {why}")
