"""The clusters and the load that the benchmarks of keyspaces share."""

import contextlib
import dataclasses
import os
import pathlib

from cluster import QUORUMD, Cluster, run

Row = tuple[str, str, str]  # case, goal, measured
LOAD = pathlib.Path(os.environ.get("BENCH_BUILD") or os.path.dirname(QUORUMD), "tests/bench/bench_keyspaces_load")
SECONDS = 5


@dataclasses.dataclass(frozen=True)
class Options:
    groups: int = 1
    loops: int = 0  # 0: quorumd's default
    earlier: str | None = None  # another program of quorumd

    def settings(self) -> tuple[str, ...]:
        """Names the groups only if there are several, so that earlier programs accept the settings."""
        groups = (f"keyspaces.groups={self.groups}",) if self.groups > 1 else ()
        return ("limits.clients_max=8000", f"runtime.loops={self.loops}", *groups)


def members(options: Options) -> contextlib.closing[Cluster]:
    return contextlib.closing(Cluster("keyspaces", settings=options.settings()))


def socket(c: Cluster, i: int) -> str:
    return str(c.file(f"n{i + 1}.sock"))


def create(c: Cluster, count: int) -> None:
    run([str(LOAD), "create", socket(c, c.leader()), str(count)], timeout=300)


def write(c: Cluster, writers: int, keyspaces: int) -> tuple[float, float]:
    """Puts a second, and their p99 in ms. It measures for SECONDS, after a first second."""
    rate, p99 = run([str(LOAD), "write", c.client(c.leader()), str(writers), str(keyspaces), str(SECONDS)]).stdout.split()
    return float(rate), float(p99)


def thread_seconds(pid: int) -> dict[str, float]:
    """The processor time of the running threads, by name."""
    seconds: dict[str, float] = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            name = (task / "comm").read_text("ascii").strip()
            seconds[name] = seconds.get(name, 0) + int((task / "schedstat").read_text("ascii").split()[0]) / 1e9
    return seconds
