"""Loads Raft and HotStuff clusters of a program that records its branches. The compiler optimizes the package for that record.

train.py BUILD_FOLDER

Code that no load reaches is compiled for size. So this also lists, imports and restarts.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import sys
import tempfile
import urllib.request

import clusters
import everyday
from hotstuff_rig import Consortium
from processes import Failure, output_of
from ways import Load, LoadClient, NativeClient

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call_in_json(address: str, path: str, request: dict) -> dict:
    with DIRECT.open(f"http://{address}/v3/{path}", json.dumps(request).encode(), timeout=60) as reply:
        return json.load(reply)


def move_keys(cluster: clusters.Cluster) -> None:
    words = [cluster.build / "quorumd", "--endpoint", cluster.leader()]
    keys = cluster.folder / "keys.tsv"
    keys.write_text("".join(f"word{n:07}\tvalue {n}\n" for n in range(200_000)))
    output_of([*words, "import", keys])
    output_of([*words, "export", "--prefix", "word"])
    for path in ("kv/range", "kv/deleterange"):
        call_in_json(cluster.leader(), path, {"key": "d29yZA==", "range_end": "d29yZQ=="})  # from "word" to "wore"
    for _ in range(100):
        lease = call_in_json(cluster.leader(), "lease/grant", {"TTL": 60})
        call_in_json(cluster.leader(), "kv/put", {"key": "d29yZA==", "lease": lease["ID"]})
        for path in ("lease/keepalive", "lease/revoke"):
            call_in_json(cluster.leader(), path, {"ID": lease["ID"]})


def load_keyspaces(cluster: clusters.Cluster) -> None:
    """Tenants with one writer each. The backup leaves a snapshot for the next start."""
    admin = [cluster.build / "quorumd", "--socket", "n1.sock", "--timeout", "60s"]
    names = [f"tenant-{n}" for n in range(32)]
    for name in names:
        output_of([*admin, "keyspace", "create", name, "--open"], 120, cluster.folder)
    bench = [cluster.build / "quorumd", "--endpoint", cluster.leader(), "bench", "put", "--clients", 1, "--total", 3000]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: output_of([*bench, "--keyspace", name], 600), names))
    output_of([*admin, "snapshot", "save", "backup.snap"], 600, cluster.folder)


def shut_down(cluster: clusters.Cluster) -> None:
    """A process writes its record when it exits."""
    for process in cluster.processes:
        process.terminate()
        if process.wait() != 0:
            raise Failure(f"a member ended with code {process.returncode}")


def train_hotstuff(build: pathlib.Path) -> None:
    """Clients use one member, then all. One member misses writes and catches up."""
    def bench(endpoint: str, kind: str, clients: int, total: int, value_bytes: int = 256) -> None:
        output_of([build / "quorumd", "--endpoint", endpoint, "bench", kind, "--clients", clients, "--total", total,
                   "--connections", min(clients, 4), "--value-size", value_bytes, "--timeout", "60s"])

    with contextlib.closing(Consortium(shared=("bench/",), settings={}, program=str(build / "quorumd"))) as c:
        leader = c.start().leader()
        for load in ((1, 500), (256, 200_000), (4, 20, 500_000)):
            bench(leader.endpoint, "put", *load)
        with concurrent.futures.ThreadPoolExecutor(len(c.members)) as pool:
            list(pool.map(lambda m: bench(m.endpoint, "mixed", 64, 20_000), c.members))
        leader.stop()
        bench(c.others(leader)[0].endpoint, "put", 256, 20_000)
        c.start([leader])
        for m in c.members:
            m.stop()


def train_pods_with_tls(build: pathlib.Path, folder: pathlib.Path) -> None:
    """The other loads have no TLS, and their values are not alike."""
    with contextlib.ExitStack() as cleanup:
        cluster = clusters.Quorumd(build, folder / "secure", build / "quorumd")
        cluster.certificates = clusters.make_certificates(cluster.program, folder / "tls")
        subject = everyday.Subject("quorumd", cluster, everyday.Plan(keys=5000, has_pods=True), cleanup)
        for load in (("reads", 3000), ("updates", 300), ("updates", 1000)):
            subject.send(load, 3)
        subject.clients.kill()
        shut_down(cluster)


def train(build: pathlib.Path) -> None:
    for name in [name for name in os.environ if name.startswith("QUORUMD_")]:
        del os.environ[name]  # it is meant for the user's own cluster
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="train.", dir=build)))
        os.environ["XDG_CONFIG_HOME"] = str(folder)  # likewise client.yaml
        cluster = clusters.Quorumd(build, folder / "members", build / "quorumd")
        subject = everyday.Subject("quorumd", cluster, everyday.Plan(keys=20_000), cleanup)
        for load in (("reads", 3000), ("updates", 300), ("updates", 1500)):
            subject.send(load, 5)
        subject.clients.kill()
        for way in (NativeClient(cluster), LoadClient(cluster, "grpc")):
            for clients in (1, 16, 256, 1000):
                way.measure(Load(clients), 2)
        output_of([build / "quorumd", "--endpoint", cluster.leader(), "bench", "get", "--total", 50_000])
        output_of([build / "tests/bench/bench_watch_fan", *cluster.leader().split(":"), 4, 25, 10, 2, 100])
        move_keys(cluster)
        load_keyspaces(cluster)
        shut_down(cluster)
        cluster.restart()
        cluster.leader()
        shut_down(cluster)
        train_pods_with_tls(build, folder)
        train_hotstuff(build)


if __name__ == "__main__":
    try:
        train(pathlib.Path(sys.argv[1]).resolve())
    except (AssertionError, Failure, OSError) as why:
        sys.exit(f"train.py: {why}")
