"""Many keyspaces beside their goals, with three durable members: ./dev bench keyspaces [OPTION ...] [CASE ...]."""

import argparse
import functools
import json
import pathlib
import shutil
import subprocess
import sys
import time

from cluster import QUORUMD, Cluster, eventually, run
from keyspaces_default import default
from keyspaces_rig import LOAD, SECONDS, Options, Row, create, members, socket, thread_seconds, write
from keyspaces_threads import threads
from tables import print_table

MANY = 10_000


def memory_kib(pid: int) -> int:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text("ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("RssAnon"))


def core_share(pid: int, seconds: float) -> float:
    before = sum(thread_seconds(pid).values())
    time.sleep(seconds)
    return (sum(thread_seconds(pid).values()) - before) / seconds


def works(c: Cluster, i: int, keyspace: str, *words: str) -> bool:
    return bool(run([QUORUMD, "--endpoint", c.client(i), "--keyspace", keyspace, *words], check=False).returncode == 0)


def many(options: Options) -> list[Row]:
    with members(options) as c:
        leader = c.leader()
        pid = c.processes[leader].pid
        alone, memory, begun = core_share(pid, SECONDS), memory_kib(pid), time.monotonic()
        create(c, MANY)
        created = time.monotonic() - begun
        time.sleep(2)
        idle, each = core_share(pid, 2 * SECONDS), (memory_kib(pid) - memory) / MANY
        run([str(LOAD), "lease", socket(c, leader), str(MANY)], timeout=300)
        time.sleep(2)
        with_leases = core_share(pid, 2 * SECONDS)

        rows = json.loads(run([QUORUMD, "--socket", socket(c, leader), "keyspace", "list", "-w", "json"]).stdout)
        one_of_each_group = {row["group"]: row["name"] for row in rows}.values()
        c.kill(leader)
        begun = time.monotonic()
        for name in one_of_each_group:
            eventually(functools.partial(works, c, (leader + 1) % 3, name, "put", "a", "1"), pause=0.01)
        failover, begun = time.monotonic() - begun, time.monotonic()
        c.start(leader)
        for name in one_of_each_group:
            eventually(functools.partial(works, c, leader, name, "get", "a"), pause=0.01)
        restart = time.monotonic() - begun
    return [("create 10,000", "30 s", f"{created:.1f} s"),
            ("10,000 idle: the leader's share of a core", "1%", f"{idle:.2%} ({alone:.2%} without any)"),
            ("10,000 idle: memory of each", "16 KiB", f"{each:.1f} KiB"),
            ("the same with a lease in each: share of a core", "", f"{with_leases:.2%}"),
            ("leader killed: until all groups write", "1 s", f"{failover:.2f} s"),
            ("restart with 10,000: until all groups serve", "2 s", f"{restart:.2f} s")]


def spread(options: Options) -> list[Row]:
    with members(options) as c:
        create(c, 1000)
        (one, _), (each, _) = write(c, 1000, 1), write(c, 1000, 1000)
    return [("1,000 writers with a keyspace each, puts a second", "80% of one keyspace", f"{each:,.0f}, {each / one:.0%} of {one:,.0f}")]


def neighbour(options: Options) -> list[Row]:
    with members(options) as c:
        create(c, 2)
        _, alone = write(c, 1, 1)
        words = [QUORUMD, "--endpoint", c.client(c.leader()), "--keyspace", "k1", "bench", "put", "--clients", "4096",
                 "--connections", "16", "--total", "100000000"]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL) as flood:
            try:
                _, beside = write(c, 1, 1)
                if flood.poll() is not None:
                    sys.exit("keyspaces: the flood has ended too early")
            finally:
                flood.kill()
    return [("a quiet tenant's p99 beside 4,096 writers", "50 ms", f"{beside:.1f} ms ({alone:.1f} ms alone)")]


def tenants(options: Options) -> list[Row]:
    import keyspaces_etcd  # pylint: disable=import-outside-toplevel  # the other cases need neither etcd nor gRPC
    return keyspaces_etcd.tenants(options)


def main() -> None:
    cases = {case.__name__: case for case in (many, spread, neighbour, tenants, default, threads)}
    parser = argparse.ArgumentParser(prog="./dev bench keyspaces", description="Measures many keyspaces beside their goals.")
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"{', '.join(cases)}; without any, all run")
    parser.add_argument("--groups", type=int, default=4, metavar="N", help="keyspaces.groups; default: 4")
    parser.add_argument("--loops", type=int, default=0, metavar="N", help="runtime.loops; 'threads' takes at least 3 for one group")
    parser.add_argument("--earlier", metavar="PROGRAM", help="the quorumd that the case 'default' compares with")
    given = parser.parse_args()
    if unknown := set(given.cases) - set(cases):
        parser.error(f"no case {', '.join(unknown)}; the cases are {', '.join(cases)}")
    if given.groups < 1 or given.loops < 0:
        parser.error("--groups must be at least 1, and --loops at least 0")
    if given.earlier is not None and not shutil.which(given.earlier):
        parser.error(f"--earlier: {given.earlier} is not a program")
    options = Options(given.groups, given.loops, given.earlier)
    rows = [row for name in given.cases or cases for row in cases[name](options)]
    print_table("keyspaces", "Three durable members, puts of 256 bytes", ("case", "goal", "measured"), rows,
                f"Groups: {options.groups}. Loops: {options.loops or 'the default'}. The small tenants use all members; "
                "other clients use the leader of `default`.")


if __name__ == "__main__":
    main()
