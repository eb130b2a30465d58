"""The ways to make a durable write: each is a cluster and the client that loads it."""

import dataclasses
import json

import clusters
from processes import Failure, cpu_seconds, output_of, wait_until_idle

VALUE_BYTES = 256


@dataclasses.dataclass(frozen=True)
class Load:
    clients: int  # the writes in flight at most
    rate: int = 0  # writes a second; 0: as many as possible

    def __str__(self):
        return f"a steady {self.rate:,} writes/s" if self.rate else f"{self.clients:,} in flight"

    def options(self):
        return ["--clients", self.clients, "--value-size", VALUE_BYTES, *(["--rate", self.rate] if self.rate else [])]


@dataclasses.dataclass(frozen=True)
class Sample:
    rate: float
    p50_ms: float
    p99_ms: float
    cpu_us: float  # for a write, over all three servers

    @classmethod
    def from_report(cls, report, cpu_us):
        latency_us = report["latency_us"]
        return cls(float(report["ops_per_second"]), latency_us["p50"] / 1000, latency_us["p99"] / 1000, cpu_us)


def report_of(words):
    report = json.loads(output_of(words))
    if report["errors"]:
        raise Failure(f"{report['errors']} of {report['total']} writes failed")
    return report


class Floor:
    """bench_floor starts its own servers for each measurement."""

    cluster = None

    def __init__(self, build, folder):
        self.words = [build / "tests/bench/peers/bench_floor", folder]

    def measure(self, load, seconds):
        report = report_of([*self.words, *load.options(), "--seconds", seconds])
        return Sample.from_report(report, report["cpu_us_per_op"])


class ClusterWay:
    """Sends the load to the leader of a running cluster."""

    def __init__(self, cluster):
        self.cluster = cluster

    def send(self, leader, load, seconds):
        """Returns the report of the client."""
        raise NotImplementedError

    def measure(self, load, seconds):
        leader, pids = self.cluster.leader(), self.cluster.pids()
        before = cpu_seconds(pids)
        report = self.send(leader, load, seconds)
        # Work that the servers have put off counts for these writes, and must not slow down the next way.
        wait_until_idle(pids)
        self.cluster.check_running()
        return Sample.from_report(report, (cpu_seconds(pids) - before) * 1e6 / report["total"])


class LoadClient(ClusterWay):
    """Uses bench_peers_load."""

    def __init__(self, cluster, protocol):
        super().__init__(cluster)
        self.protocol = protocol

    def send(self, leader, load, seconds):
        return report_of([self.cluster.build / "tests/bench/peers/bench_peers_load", self.protocol, leader,
                          *load.options(), "--seconds", seconds])


class NativeClient(ClusterWay):
    """Uses `quorumd bench put`, which takes a number of writes instead of a duration."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.last_rates = {}  # by load; they turn a duration into a number

    def put(self, leader, load, total):
        report = report_of([self.cluster.build / "quorumd", "--endpoint", leader, "--output", "json", "bench", "put",
                            *load.options(), "--connections", min(load.clients, 4), "--total", total])
        self.last_rates[load] = report["ops_per_second"]
        return report

    def measure(self, load, seconds):
        if not load.rate and load not in self.last_rates:
            self.put(self.cluster.leader(), load, 200 + 20 * load.clients)
        return super().measure(load, seconds)

    def send(self, leader, load, seconds):
        return self.put(leader, load, max(load.clients, round((load.rate or self.last_rates[load]) * seconds)))


@dataclasses.dataclass(frozen=True)
class Recipe:
    cluster_kind: type | None = None
    protocol: str | None = None  # the protocol of bench_peers_load; None means quorumd's own client
    warm_up_seconds: float = 2

    def make(self, build, folder, running):
        """`running` maps each kind of cluster to its instance."""
        if self.cluster_kind is None:
            return Floor(build, folder)
        cluster = running[self.cluster_kind]
        return LoadClient(cluster, self.protocol) if self.protocol else NativeClient(cluster)


RECIPES = {
    "floor": Recipe(warm_up_seconds=0),
    # At first the log still creates its files, and there is no history to compact.
    "quorumd": Recipe(clusters.Quorumd, warm_up_seconds=10),
    "quorumd gRPC": Recipe(clusters.Quorumd, "grpc"),
    "etcd": Recipe(clusters.Etcd, "grpc"),
    # The JVMs compile hot code during the first 300,000 writes or so.
    "ZooKeeper": Recipe(clusters.ZooKeeper, "zookeeper", warm_up_seconds=50),
    "hashicorp/raft": Recipe(clusters.Hashicorp, "plain"),
    "libraft": Recipe(clusters.Libraft, "plain"),
}
