"""The cost of small tenants: a keyspace each on one cluster of quorumd, or a cluster of etcd each."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import pathlib
import random
import sys
import time

from etcd_like import ETCD, Client, EtcdLike, rpc
from keyspaces_rig import Options, Row
from peers.processes import cpu_seconds
from tenants_rig import ByPort

TENANTS = 20
PUTS_A_SECOND = 10  # for each tenant
WARM_UP_S = 5
MEASURED_S = 20
# The syncs for each count of a metric. etcd's database syncs its pages, and then its meta page.
ETCD_SYNCS = {"etcd_disk_wal_fsync_duration_seconds_count": 1, "etcd_disk_backend_commit_duration_seconds_count": 2}
QUORUMD_SYNCS = {"quorumd_log_sync_seconds_count": 1}


@dataclasses.dataclass(frozen=True)
class Cost:
    """Sums over all members."""

    memory_mib: float
    cores: float
    syncs_a_second: float


def memory_mib(pid: int) -> float:
    """The proportional set size, so that the program's pages count once for all its processes."""
    lines = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text("ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1024


def syncs(address: str, metrics: dict[str, int]) -> float:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=30)) as line:
        line.request("GET", "/metrics")
        rows = line.getresponse().read().decode().splitlines()
    return sum(weight * float(row.split()[-1]) for row in rows for name, weight in metrics.items() if row.startswith(name))


def write(tenants: list[Client], seconds: int) -> None:
    """Each put has a random moment in its interval. Tenants that wrote in step would share quorumd's syncs."""
    begun = time.monotonic()

    def tenant(number: int) -> None:
        moments = random.Random(number)
        for n in range(seconds * PUTS_A_SECOND):
            time.sleep(max(0, begun + (n + moments.random()) / PUTS_A_SECOND - time.monotonic()))
            tenants[number].kv.Put(rpc.PutRequest(key=b"key/%d" % (n % 100), value=b"v" * 256), timeout=30)

    with concurrent.futures.ThreadPoolExecutor(len(tenants)) as pool:
        list(pool.map(tenant, range(len(tenants))))
    if (late := time.monotonic() - begun - seconds) > 1:
        print(f"keyspaces: the tenants ended {late:.1f} s late; the machine is too busy for this case", file=sys.stderr)


def measure(tenants: list[str], members: dict[int, str], metrics: dict[str, int]) -> Cost:
    """`tenants` has an address for each tenant. `members` maps process ids to the addresses of their metrics."""
    clients = [Client(address) for address in tenants]
    write(clients, WARM_UP_S)
    synced = sum(syncs(address, metrics) for address in members.values())
    before = cpu_seconds(members)
    write(clients, MEASURED_S)
    used, memory = cpu_seconds(members) - before, sum(map(memory_mib, members))
    synced = sum(syncs(address, metrics) for address in members.values()) - synced
    for client in clients:
        client.channel.close()
    return Cost(memory, used / MEASURED_S, synced / MEASURED_S)


def on_quorumd(options: Options) -> Cost:
    names = [f"k{n}" for n in range(TENANTS)]
    with contextlib.closing(ByPort("keyspaces", names, options.settings())) as c:
        for name in names:
            c.create(name, "--open")
        tenants = [c.url(name, n % 3).removeprefix("http://") for n, name in enumerate(names)]
        return measure(tenants, {p.pid: c.client(i) for i, p in enumerate(c.processes)}, QUORUMD_SYNCS)


def on_etcd() -> Cost:
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(contextlib.closing(EtcdLike(ETCD, 3))).start() for _ in range(TENANTS)]
        members = {p.pid: c.address(i) for c in clusters for i, p in c.processes.items()}
        cost = measure([c.address(n % 3) for n, c in enumerate(clusters)], members, ETCD_SYNCS)
    return cost


def tenants(options: Options) -> list[Row]:
    ours, theirs = on_quorumd(options), on_etcd()

    def row(what: str, goal: str, a: float, b: float, digits: int) -> Row:
        return (f"{TENANTS} tenants at {PUTS_A_SECOND} puts a second: {what}", f"{goal} of {TENANTS} clusters of etcd",
                f"{a:,.{digits}f}, {a / b:.1%} of {b:,.{digits}f}")

    return [row("memory, MiB", "10%", ours.memory_mib, theirs.memory_mib, 0),
            row("cores", "20%", ours.cores, theirs.cores, 3),
            row("syncs a second", "33%", ours.syncs_a_second, theirs.syncs_a_second, 0)]
