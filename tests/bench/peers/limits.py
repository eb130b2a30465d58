"""Shows what limits quorumd at full load, and where the CPU time goes."""

import argparse
import collections
import contextlib
import os
import pathlib
import re
import resource
import statistics
import sys
import tempfile

import clusters
from processes import Failure, cpu_seconds, output_of, wait_until_idle
from tables import print_table
from ways import Floor, Load, NativeClient

HISTORIES = {"256 MiB of history": None, "100,000 revisions of history": "history.keep_revisions=100000"}
WATCHED = "10,000 watchers of one key"
FIGURES = ("writes at 16 clients, % of the floor", "writes at 64 clients, % of the floor",
           "CPU for a native write at 256 clients, us", "CPU for a gRPC put, us",
           f"{WATCHED}, 100 puts/s: events late, p99, ms")
AT_16, AT_64, NATIVE_CPU, GRPC_CPU, EVENTS_LATE = FIGURES
PUT = b"\0\0\0\1\6\12\1k\22\200\2" + b"v" * 256  # gRPC's prefix and a PutRequest
THREADS = {"loop": "loops", "log": "log", "prepare": "log", "snapshot": "snapshots", "reaper": "snapshots"}


def threads_seconds(pids):
    """CPU time by the job of the threads and by mode."""
    seconds = collections.Counter()
    for stat in (s for pid in pids for s in pathlib.Path(f"/proc/{pid}/task").glob("*/stat")):
        name, fields = re.fullmatch(r"\d+ \((.*)\) (.*)", stat.read_text().strip()).groups()
        if job := THREADS.get(name.split("-")[0]):
            for mode, ticks in zip(("program", "kernel"), fields.split()[11:13]):
                seconds[job, mode] += int(ticks) / os.sysconf("SC_CLK_TCK")
    return seconds


def children_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Subject:
    """A cluster with one setting of history, and its samples."""

    def __init__(self, cluster, setting, scale):
        self.cluster = cluster
        self.native = NativeClient(cluster)
        self.scale = scale  # 1 for a real measurement
        self.samples = collections.defaultdict(list)
        self.threads = collections.Counter()
        self.writes = 0
        self.fan = ()
        if setting:
            output_of([cluster.build / "quorumd", "--endpoint", cluster.leader(), "settings", setting])
        self.native.put(cluster.leader(), Load(1000), int(900_000 * scale))  # fills the history
        wait_until_idle(cluster.pids(), patience=5)

    def share(self, name, load, floor_rate):
        self.samples[name].append(100 * self.native.measure(load, self.scale).rate / floor_rate)

    def native_cpu(self):
        """A snapshot is due every 800,000 writes or so. The mean over all rounds includes its share of them."""
        pids, writes = self.cluster.pids(), int(400_000 * self.scale)
        before = threads_seconds(pids)
        self.native.put(self.cluster.leader(), Load(256), writes)
        wait_until_idle(pids, patience=5)
        self.threads += threads_seconds(pids) - before
        self.writes += writes
        self.samples[NATIVE_CPU] = [sum(self.threads.values()) * 1e6 / self.writes]

    def grpc_cpu(self):
        """The same load as in ./dev bench etcd. It is one long round, for the same reason."""
        pids, puts, body = self.cluster.pids(), int(1_600_000 * self.scale), self.cluster.folder / "put"
        body.write_bytes(PUT)
        url = f"http://{self.cluster.leader()}/etcdserverpb.KV/Put"
        before = cpu_seconds(pids)
        said = output_of(["h2load", "-n", puts, "-c", 100, "-m", 10, "-d", body, "-H", "content-type: application/grpc",
                          "-H", "te: trailers", url])
        if f"{puts} succeeded" not in said:
            raise Failure(f"gRPC puts failed:\n{said}")
        wait_until_idle(pids, patience=5)
        self.samples[GRPC_CPU].append((cpu_seconds(pids) - before) * 1e6 / puts)

    def watchers(self, rate):
        """Returns the p99 of the events' delay in ms, and the events a second with their costs."""
        pids, seconds = self.cluster.pids(), max(1, int(5 * self.scale))
        host, port = self.cluster.leader().split(":")
        before = cpu_seconds(pids), children_seconds()
        said = output_of([self.cluster.build / "tests/bench/bench_watch_fan", host, port, 4, 250, 10, seconds, rate])
        events, late = map(float, re.match(r"(\d+) events/s.*?p99 ([\d.]+) ms", said).groups())
        used = cpu_seconds(pids) - before[0], children_seconds() - before[1]
        wait_until_idle(pids)
        return late, (events, *(1e9 * cpu / (events * seconds) for cpu in used))


def measure(subjects, floor, rounds, scale):
    for number in range(rounds):
        print(f"limits: round {number + 1} of {rounds}", file=sys.stderr)
        for name, load in ((AT_16, Load(16)), (AT_64, Load(64))):
            floor_rate = floor.measure(load, scale).rate
            for s in subjects:
                s.share(name, load, floor_rate)
        for s in subjects:
            s.native_cpu()
    for s in subjects:
        s.grpc_cpu()
        s.samples[EVENTS_LATE].append(s.watchers(100)[0])
        s.fan = s.watchers(2000)[1]


def print_tables(subjects, rounds):
    print_table("limits", "At full load", ["figure", *HISTORIES],
                [[name, *(statistics.median(s.samples[name]) for s in subjects)] for name in FIGURES],
                "Two clusters of three take turns with the floor, after their history has filled. The first has the "
                f"default settings. The shares of the floor are medians of {rounds} rounds; quorumd's clients use four "
                "connections, and the floor's use one. CPU is the sum of the three members. It is a mean over all "
                "rounds, because a short round has either one snapshot or none. The watchers have one round.")
    jobs = dict.fromkeys(THREADS.values())
    print_table("threads", "CPU for a native write at 256 clients, by thread", ["history", "threads", "program, us", "kernel, us"],
                [[name, job, *(s.threads[job, mode] * 1e6 / s.writes for mode in ("program", "kernel"))]
                 for name, s in zip(HISTORIES, subjects) for job in jobs])
    print_table("watchers", f"{WATCHED}, 2,000 puts a second",
                ["history", "events/s", "members' CPU, ns/event", "clients' CPU, ns/event"],
                [[name, *s.fan] for name, s in zip(HISTORIES, subjects)])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--quick", action="store_true", help="one short round, which only shows that everything runs")
    arguments = parser.parse_args()
    rounds, scale = (1, 0.02) if arguments.quick else (5, 1)
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="limits.", dir=arguments.build)))
        subjects = []
        for number, setting in enumerate(HISTORIES.values()):
            cluster = clusters.Quorumd(arguments.build, folder / str(number))
            cleanup.callback(cluster.stop)
            cluster.start()
            subjects.append(Subject(cluster, setting, scale))
        measure(subjects, Floor(arguments.build, folder), rounds, scale)
        print_tables(subjects, rounds)


if __name__ == "__main__":
    try:
        main()
    except Failure as why:
        sys.exit(f"limits.py: {why}")
