"""A standby of three members follows etcd, and then quorumd, and is promoted: ./dev bench standby [KEYS]."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time

from cluster import QUORUMD, Cluster, eventually, run
from etcd_like import ETCD, Client, EtcdLike, grpc, put, rpc

KEYS = int(sys.argv[1]) if len(sys.argv) > 1 else 1_000_000
LEASES = KEYS // 100
RATE, SECONDS = 3000, 10
EVERYDAY = pathlib.Path(os.environ["BENCH_BUILD"], "tests/bench/peers/bench_everyday")


def fill(address):
    client = Client(address)

    def lease(n):
        client.grant(n, 3600)
        client.write(put(b"leased/%d" % n, b"", n))
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda part: client.fill(KEYS // 16, b"k/%d/" % part, b"v" * 64), range(16)))
        list(pool.map(lease, range(1, LEASES + 1)))


def cpu_seconds(pids):
    fields = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(f[11]) + int(f[12]) for f in fields) / os.sysconf("SC_CLK_TCK")


def under_load(load, pids):
    """Returns the CPU time of these processes for one round of the load."""
    before = cpu_seconds(pids)
    print("updates", RATE, SECONDS, file=load.stdin, flush=True)
    load.stdout.readline()
    return cpu_seconds(pids) - before


def while_idle(pids):
    before = cpu_seconds(pids)
    time.sleep(SECONDS)
    return cpu_seconds(pids) - before


def lags(source, target, key, running):
    """The times from the source's answer to the target's event, sorted."""
    watch = rpc.WatchStub(target.channel).Watch(iter([rpc.WatchRequest(create_request={"key": key})]))
    next(watch)
    found = []
    while not running.done():
        source.write(put(key))
        acknowledged = time.monotonic()
        next(watch)
        found.append(time.monotonic() - acknowledged)
        time.sleep(0.01)
    watch.cancel()
    return sorted(found)


def longest_pause(addresses, ends):
    """Writes at whichever cluster takes it."""
    times = []
    for client in itertools.takewhile(lambda _: not ends.wait(0.002), itertools.cycle([Client(a) for a in addresses])):
        with contextlib.suppress(grpc.RpcError):
            client.write(put(b"probe"))
            times.append(time.monotonic())
    return max(b - a for a, b in itertools.pairwise(times))


def neighbour(c, ends):
    """The highest p99, in ms, of another tenant's rounds of 500 puts."""
    words = ("--endpoint", c.endpoints(), "--keyspace=other", "bench", "put", "--rate=100", "--total=500", "-w", "json")
    rounds = (json.loads(run([QUORUMD, *words]).stdout) for _ in itertools.takewhile(lambda _: not ends.is_set(), itertools.count()))
    return max(r["latency_us"]["p99"] for r in rounds) / 1000


class TwoTenants(Cluster):
    """The keyspace `blue` moves, and `other` stays. etcd's clients reach `blue` by a port."""

    def __init__(self, name, ip_offset):
        super().__init__(name, 3, ip_offset=ip_offset)
        for keyspace in ("blue", "other"):
            run([QUORUMD, "--socket", self.file("n1.sock"), "keyspace", "create", keyspace, "--open"])

    def blue(self, i):
        return f"{self.ip}:{self.port(i) + 5}"

    def settings_of(self, i):
        return (f"keyspaces.ports=blue=http://{self.blue(i)}",)


def move(name, addresses, pids, clusters, cleanup):
    """The last of `clusters` is the standby's. Each has another tenant."""
    target = clusters[-1]
    standby = [QUORUMD, "--endpoint", target.endpoints(), "--keyspace=blue", "standby"]
    pool, ends = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(8)), threading.Event()
    cleanup.callback(ends.set)
    fill(addresses[0])
    load = cleanup.enter_context(subprocess.Popen([EVERYDAY, "10000", "random", "", *addresses], stdin=subprocess.PIPE,
                                                  stdout=subprocess.PIPE, text=True))
    load.stdout.readline()

    copied = threading.Event()
    cleanup.callback(copied.set)
    neighbours = [pool.submit(neighbour, c, copied) for c in clusters]
    began = time.monotonic()
    replicator = cleanup.enter_context(subprocess.Popen([*standby, "run", "--from", ",".join(addresses)], stdout=subprocess.DEVNULL))
    cleanup.callback(replicator.kill)

    def state():
        return json.loads(run([*standby, "status", "-w", "json"]).stdout)
    eventually(lambda: replicator.poll() is not None or not state()["blockers"], patience=900, pause=0.5)
    assert replicator.poll() is None
    print(f"{name}: the copy of {KEYS} keys and {LEASES} leases took {time.monotonic() - began:.1f} s")
    copied.set()
    concurrent.futures.wait(neighbours)
    verifying = while_idle(pids)
    replicator.send_signal(signal.SIGSTOP)
    verifying -= while_idle(pids)
    replicator.send_signal(signal.SIGCONT)

    neighbours += [pool.submit(neighbour, c, ends) for c in clusters]
    running = pool.submit(under_load, load, pids)
    watchers = {"the standby": target.blue(0), "a watch at the source": addresses[0]}
    probes = {where: pool.submit(lags, Client(addresses[1]), Client(at), where.encode(), running) for where, at in watchers.items()}
    for where, probe in probes.items():
        found = probe.result()
        print(f"{name}: lag of {where} at {RATE} updates/s: p50 {1000 * found[len(found) // 2]:.0f} ms, "
              f"p99 {1000 * found[len(found) * 99 // 100]:.0f} ms")
    print(f"{name}: the source's CPU time in {SECONDS} s: {running.result():.1f} s for that load, {verifying:.2f} s for verifying")
    load.stdin.close()
    load.wait()

    eventually(lambda: not state()["blockers"], patience=900, pause=0.5)
    pausing = pool.submit(longest_pause, (addresses[0], target.blue(0)), ends)
    promoting = pool.submit(run, [*standby, "promote", f"--stop-source=kill -9 {' '.join(map(str, pids))}"], timeout=900)
    peak_kib = 0
    while not promoting.done():
        if peak := re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{replicator.pid}/status").read_text()):
            peak_kib = int(peak[1])
        time.sleep(0.05)
    promoting.result()
    time.sleep(1)
    ends.set()
    print(f"{name}: writes paused for {pausing.result():.2f} s")
    print(f"{name}: the replicator's peak memory: {peak_kib // 1024} MiB")
    print(f"{name}: other tenants' highest p99 of five seconds: {max(n.result() for n in neighbours):.0f} ms")


def main():
    with contextlib.ExitStack() as cleanup:
        etcd = cleanup.enter_context(contextlib.closing(EtcdLike(ETCD, 3))).start()
        move("from etcd", [etcd.address(i) for i in range(3)], [p.pid for p in etcd.processes.values()],
             [cleanup.enter_context(contextlib.closing(TwoTenants("new", 0)))], cleanup)
    with contextlib.ExitStack() as cleanup:
        old, new = (cleanup.enter_context(contextlib.closing(TwoTenants(name, n))) for n, name in enumerate(("old", "new")))
        move("from quorumd", [old.blue(i) for i in range(3)], [p.pid for p in old.processes], [old, new], cleanup)


if __name__ == "__main__":
    main()
