"""A very large Kubernetes cluster: quorumd beside etcd and other programs of quorumd, one after the other.

Prints each figure to standard error at once, and a table in Markdown after each case. ETCD=path chooses the etcd.
docs/reference/performance-large.md describes the cases.
"""

import argparse
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import sys
import tempfile
import time

import real_etcd
from compare import handle_signals, interrupt, positive, progress
from large_rig import (MIB, TIMEOUT, Clients, LargeCluster, LargeEtcd, LargeQuorumd, Plan, Report, call, encoded, peak_bytes_of,
                       wait_until)
from processes import Failure, cpu_seconds, written_bytes
from tables import figure, print_table

GROUPS = 16
TRAILING_ENTRIES = 11_000  # more than quorumd and etcd keep before a snapshot
DELETED_KEYS = 2_000_000
TXN_PUTS = 128


@dataclasses.dataclass
class Subject:
    """A program, and its figures in the current case."""

    name: str
    program: str | None  # None: etcd
    plan: Plan
    folder: pathlib.Path
    figures: dict[str, float] = dataclasses.field(default_factory=dict)

    def note(self, name: str, value: float) -> None:
        self.figures[name] = value
        progress(f"{self.name}: {name}: {f'{value:,}' if isinstance(value, int) else figure(value)}")

    def cluster(self) -> LargeCluster:
        return self.quorumd() if self.program else LargeEtcd(self.plan, self.folder / "members")

    def quorumd(self, groups: int = 1, share: float = 1) -> LargeQuorumd:
        assert self.program
        plan = dataclasses.replace(self.plan, scale=self.plan.scale * share)
        return LargeQuorumd(plan, self.folder / "members", self.program, groups)

    def backup(self, share: float = 1) -> pathlib.Path:
        """A snapshot with that share of the keys. The cases share it."""
        file = self.folder / f"backup-{share}.snap"
        if not file.exists():
            c = self.quorumd(share=share)
            with c.running(size=1), contextlib.closing(Clients(c)) as clients:
                clients.fill()
                c.admin("snapshot", "save", file)
        return file


def note_calls(s: Subject, phase: str, report: Report) -> None:
    s.note(f"{phase}, updates/s", report["updates"] / report["seconds"])
    for quantile in ("p50", "p99", "max"):
        s.note(f"{phase}, {quantile}, ms", report[f"{quantile}_us"] / 1000)
    s.note(f"{phase}, failed calls", report["failed"])
    s.note(f"{phase}, updates that never started", report["not_started"])
    s.note(f"{phase}, missing events", report["missing_events"])


def fill(s: Subject, c: LargeCluster, clients: Clients) -> None:
    report = clients.fill()
    s.note("fill, s", float(report["seconds"]))
    s.note("fill, failed calls", report["failed"])
    s.note("fill, memory afterwards, MiB", max(c.memory(i, "RssAnon") for i in c.members) / MIB)


def sustain(s: Subject, c: LargeCluster, clients: Clients) -> None:
    """Figures of the disk are those of the member that wrote most."""
    def wal_bytes(i: int) -> float:
        return c.metric(i, "quorumd_log_bytes_size_bytes_sum")

    pids = c.pids()
    disk, wal, old = list(map(written_bytes, pids)), list(map(wal_bytes, c.members)), list(map(c.snapshots, c.members))
    seen, memory = [set(names) for names in old], 0
    began, servers_cpu, clients_cpu = time.monotonic(), cpu_seconds(pids), cpu_seconds([clients.process.pid])
    clients.begin("run")
    while time.monotonic() < began + s.plan.seconds:
        time.sleep(0.25)
        clients.check_running()
        for i in c.members:
            seen[i] |= c.snapshots(i)
            memory = max(memory, c.memory(i, "RssAnon"))
    report = clients.end()
    seconds = time.monotonic() - began
    s.note("load, offered updates/s", float(report["offered_rate"]))
    note_calls(s, "load", report)
    s.note("load, lists", report["lists"])
    s.note("load, p99 of a page, ms", report["page_p99_us"] / 1000)
    s.note("load, compactions", report["compactions"])
    s.note("load, cores of all members", (cpu_seconds(pids) - servers_cpu) / seconds)
    s.note("load, cores of the clients", (cpu_seconds([clients.process.pid]) - clients_cpu) / seconds)
    s.note("load, highest memory, MiB", memory / MIB)
    if not report["updates"]:
        raise Failure("no update succeeded")
    c.settle()
    written, i = max((written_bytes(pids[i]) - disk[i], i) for i in c.members)
    s.note("load, disk bytes for a byte updated", written / report["updated_bytes"])
    if s.program:
        s.note("load, WAL bytes for a byte updated", (wal_bytes(i) - wal[i]) / report["updated_bytes"])
    s.note("load, snapshots", len((seen[i] | c.snapshots(i)) - old[i]))


def catch_up(s: Subject, c: LargeCluster, clients: Clients) -> None:
    down = c.kill_follower()
    others = [i for i in c.members if i != down]
    last_index = max(c.metric(i, "etcd_server_proposals_committed_total") for i in others)

    def logs_are_truncated() -> bool:
        clients.check_running()
        return min(map(c.snapshot_index, others)) > last_index + TRAILING_ENTRIES

    clients.begin("rush", without=down)
    wait_until(logs_are_truncated, "new snapshots", pause=0.1)
    s.note("catch-up, missed updates", clients.end()["updates"])
    clients.begin("run", without=down)
    seconds = c.revive(down)
    report = clients.end()
    if not c.has_installed(down):
        raise Failure("the member caught up without a snapshot")
    s.note("catch-up, s", seconds)
    note_calls(s, "catch-up", report)
    peak = c.memory(down, "VmHWM")
    s.note("catch-up, peak memory, MiB", peak / MIB)
    s.note("catch-up, peak over another member's memory", peak / min(c.memory(i, "VmRSS") for i in others))
    if s.program:
        s.note("catch-up, peak over the store's bytes", peak / c.metric(down, "quorumd_store_bytes"))


def load(s: Subject) -> None:
    """The load, restarts, and a member that catches up"""
    c = s.cluster()
    with c.running(), contextlib.closing(Clients(c)) as clients:
        fill(s, c, clients)
        s.note("restart after the fill, s", c.revive(c.kill_follower()))
        c.settle()
        sustain(s, c, clients)
        s.note("restart after the load, s", c.revive(c.kill_follower()))
        catch_up(s, c, clients)


def groups(s: Subject) -> None:
    """The load, spread over 16 Raft groups"""
    c = s.quorumd(GROUPS)
    with c.running():
        c.create_keyspaces()
        with contextlib.closing(Clients(c)) as clients:
            fill(s, c, clients)
            sustain(s, c, clients)


def keyspace(s: Subject) -> None:
    """A keyspace is created from a snapshot"""
    file, c = s.backup(), s.quorumd()
    with c.running(size=1):
        began = time.monotonic()
        command_peak = peak_bytes_of(c.admin_words("keyspace", "create", "loaded", "--from", file), c.folder)
        s.note("time, s", time.monotonic() - began)
        c.settle()
        time.sleep(20 * s.plan.scale)  # the member returns free memory step by step
        peak, afterwards = c.memory(0, "VmHWM"), c.memory(0, "VmRSS")
        s.note("member, peak memory, MiB", peak / MIB)
        s.note("member, memory afterwards, MiB", afterwards / MIB)
        s.note("member, peak over the memory afterwards", peak / afterwards)
        s.note("member, peak over the store's bytes", peak / json.loads(c.admin("keyspace", "show", "loaded"))["stored_bytes"])
        s.note("command, peak memory, MiB", command_peak / MIB)


def status(s: Subject) -> None:
    """snapshot status"""
    for size, share in (("small", 0.1), ("large", 1)):
        file = s.backup(share)
        began = time.monotonic()
        peak = peak_bytes_of([str(s.program), "snapshot", "status", str(file)], s.folder)
        s.note(f"{size} file, MiB", file.stat().st_size / MIB)
        s.note(f"{size} file, time, s", time.monotonic() - began)
        s.note(f"{size} file, peak memory, MiB", peak / MIB)


def timed_put(connection: http.client.HTTPConnection) -> tuple[int, float]:
    """Repeats a put that times out. Returns its revision, and the milliseconds of all attempts."""
    began = time.monotonic()
    while not (answer := call(connection, "put", key=encoded("probe"))):
        if time.monotonic() > began + TIMEOUT:
            raise Failure(f"no put succeeded in {TIMEOUT} s")
    return int(answer["header"]["revision"]), (time.monotonic() - began) * 1000


def put_after_deletion(s: Subject, c: LargeCluster, label: str) -> None:
    keys, value = round(DELETED_KEYS * s.plan.scale), encoded("v" * 64)
    prefix = {"key": encoded("key/"), "range_end": encoded("key0")}
    leader = c.addresses.index(c.leader())
    with c.connect(leader) as writer, c.connect(leader) as deleter:
        for first in range(0, keys, TXN_PUTS):
            puts = [{"request_put": {"key": encoded(f"key/{n:010}"), "value": value}} for n in range(first, min(first + TXN_PUTS, keys))]
            wait_until(lambda: call(writer, "txn", success=puts) is not None, "a transaction to succeed")
        c.settle()
        writer.close()  # the server may have closed it while it was idle
        before, _ = timed_put(writer)
        deleter.request("POST", "/v3/kv/deleterange", json.dumps(prefix).encode())
        slowest = 0.0
        for count in range(1, 1000):  # a put can overtake the deletion, which shows as a gap in the revisions
            revision, ms = timed_put(writer)
            slowest = max(slowest, ms)
            if revision > before + count:
                break
        until, later = time.monotonic() + 5 * s.plan.scale, timed_put(writer)[1]
        while time.monotonic() < until:
            later = max(later, timed_put(writer)[1])
        left = call(writer, "range", **prefix, limit=1)
        if left is None or left.get("kvs"):
            raise Failure(f"the deletion failed: {deleter.getresponse().read().decode()}")
    s.note(f"{label}, put after the deletion, ms", slowest)
    s.note(f"{label}, slowest later put, ms", later)


def delete(s: Subject) -> None:
    """A put just after a large deletion"""
    for size, label in ((1, "one member"), (3, "three members")):
        c = s.cluster()
        with c.running(size):
            put_after_deletion(s, c, label)


CASES = {case.__name__: case for case in (load, groups, keyspace, status, delete)}
ETCD_CASES = ("load", "delete")


def run_case(name: str, subjects: list[Subject]) -> bool:
    """A program that fails keeps its earlier figures, and the others still run. Returns whether all succeeded."""
    failed = []
    for s in subjects:
        progress(f"{s.name}: case {name}")
        s.figures = {}
        try:
            CASES[name](s)
        except (Failure, OSError, http.client.HTTPException) as why:
            progress(f"{s.name} failed: {why}")
            failed.append(s.name)
    if figures := dict.fromkeys(row for s in subjects for row in s.figures):
        plan = subjects[0].plan
        notes = [f"Scale: {plan.scale:g}."]
        if name in ("load", "groups"):
            notes.append(f"The load runs for {plan.seconds:g} s, with a compaction every {plan.compact_every:g} s.")
        notes += [f"Version: etcd {real_etcd.version()}." for s in subjects if not s.program]
        print_table(name, CASES[name].__doc__, ["figure", *(s.name for s in subjects)],
                    [[row, *(s.figures.get(row, "-") for s in subjects)] for row in figures],
                    " ".join(notes + [f"{program} did not finish." for program in failed]))
    return not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("words", metavar="CASE|[NAME=]PROGRAM", nargs="*",
                        help=f"cases ({', '.join(CASES)}; default: all), and further programs of quorumd")
    parser.add_argument("--scale", type=positive(float), default=1, help="multiplies the numbers of keys and the rates; from 0.001")
    parser.add_argument("--seconds", type=positive(float), default=600, help="the length of the load; default: 600")
    parser.add_argument("--compact-every", metavar="SECONDS", type=positive(float), default=30, help="default: 30")
    parser.add_argument("--set", metavar="KEY=VALUE", action="append", default=[], help="a setting for quorumd's members")
    rivals = parser.add_mutually_exclusive_group()
    rivals.add_argument("--without-etcd", action="store_true")
    rivals.add_argument("--only-etcd", action="store_true")
    arguments = parser.parse_intermixed_args()
    plan = Plan(arguments.build, arguments.scale, arguments.seconds, arguments.compact_every, arguments.set)
    programs: dict[str, str | None] = {}
    own = f"quorumd={os.environ.get('QUORUMD_BIN') or plan.build / 'quorumd'}"
    for word in ([] if arguments.only_etcd else [own]) + [word for word in arguments.words if word not in CASES]:
        name, _, path = word.rpartition("=")
        if not os.path.isfile(path):
            parser.error(f"{path} is neither a case nor a program")
        programs[name or path] = os.path.abspath(path)
    if not arguments.without_etcd:
        progress(f"etcd {real_etcd.version()}")
        programs["etcd"] = None
    handle_signals(interrupt)
    with tempfile.TemporaryDirectory(prefix="large.", dir=plan.build) as folder:
        subjects = [Subject(name, program, plan, pathlib.Path(tempfile.mkdtemp(dir=folder))) for name, program in programs.items()]
        passed = [run_case(case, [s for s in subjects if s.program or case in ETCD_CASES])
                  for case in [word for word in arguments.words if word in CASES] or list(CASES)]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
