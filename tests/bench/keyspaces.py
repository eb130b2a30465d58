"""Many keyspaces beside their goals, with three durable members: ./dev bench keyspaces [CASE ...]."""

import contextlib
import pathlib
import subprocess
import sys
import time

from cluster import QUORUMD, Cluster, eventually, run
from tables import print_table

Row = tuple[str, str, str]
LOAD = pathlib.Path(QUORUMD).parent / "tests/bench/bench_keyspaces_load"
MANY = 10_000
SECONDS = 5


def members() -> contextlib.closing[Cluster]:
    return contextlib.closing(Cluster("keyspaces", settings=("limits.clients_max=8000",)))


def socket(c: Cluster, i: int) -> str:
    return str(c.file(f"n{i + 1}.sock"))


def create(c: Cluster, count: int) -> None:
    run([LOAD, "create", socket(c, c.leader()), str(count)], timeout=300)


def write(c: Cluster, writers: int, keyspaces: int) -> tuple[float, float]:
    """Puts a second, and their p99 in ms."""
    rate, p99 = run([LOAD, "write", c.client(c.leader()), str(writers), str(keyspaces), str(SECONDS)]).stdout.split()
    return float(rate), float(p99)


def memory_kib(pid: int) -> int:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text("ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("RssAnon"))


def core_share(pid: int, seconds: float) -> float:
    def used_s() -> float:
        files = pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")
        return sum(int(file.read_text("ascii").split()[0]) for file in files) / 1e9

    before = used_s()
    time.sleep(seconds)
    return (used_s() - before) / seconds


def last_key(c: Cluster, i: int, *words: str) -> bool:
    """Whether a command works in the last keyspace."""
    return bool(run([QUORUMD, "--endpoint", c.client(i), "--keyspace", f"k{MANY - 1}", *words], check=False).returncode == 0)


def many() -> list[Row]:
    with members() as c:
        leader = c.leader()
        pid = c.processes[leader].pid
        alone, memory, begun = core_share(pid, SECONDS), memory_kib(pid), time.monotonic()
        create(c, MANY)
        created = time.monotonic() - begun
        time.sleep(2)
        idle, each = core_share(pid, 2 * SECONDS), (memory_kib(pid) - memory) / MANY
        run([LOAD, "lease", socket(c, leader), str(MANY)], timeout=300)
        time.sleep(2)
        with_leases = core_share(pid, 2 * SECONDS)

        c.kill(leader)
        begun = time.monotonic()
        eventually(lambda: last_key(c, (leader + 1) % 3, "put", "a", "1"), pause=0.01)
        failover, begun = time.monotonic() - begun, time.monotonic()
        c.start(leader)
        eventually(lambda: last_key(c, leader, "get", "a"), pause=0.01)
        restart = time.monotonic() - begun
    return [("create 10,000", "30 s", f"{created:.1f} s"),
            ("10,000 idle: the leader's share of a core", "1%", f"{idle:.2%} ({alone:.2%} without any)"),
            ("10,000 idle: memory of each", "16 KiB", f"{each:.1f} KiB"),
            ("the same with a lease in each: share of a core", "", f"{with_leases:.2%}"),
            ("leader killed: until a keyspace writes", "1 s", f"{failover:.2f} s"),
            ("restart with 10,000: until one serves a read", "2 s", f"{restart:.2f} s")]


def spread() -> list[Row]:
    with members() as c:
        create(c, 1000)
        (one, _), (each, _) = write(c, 1000, 1), write(c, 1000, 1000)
    return [("1,000 writers with a keyspace each, puts a second", "80% of one keyspace", f"{each:,.0f}, {each / one:.0%} of {one:,.0f}")]


def neighbour() -> list[Row]:
    with members() as c:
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


def main() -> None:
    cases = {"many": many, "spread": spread, "neighbour": neighbour}
    if unknown := set(sys.argv[1:]) - set(cases):
        sys.exit(f"keyspaces: no case {', '.join(unknown)}; the cases are {', '.join(cases)}")
    rows = [row for name in sys.argv[1:] or cases for row in cases[name]()]
    print_table("keyspaces", "Three durable members, puts of 256 bytes", ("case", "goal", "measured"), rows,
                "All keyspaces are in one group, and clients use its leader.")


if __name__ == "__main__":
    main()
