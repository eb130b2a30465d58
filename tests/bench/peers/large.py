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
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

import real_etcd
from compare import handle_signals, interrupt, positive, progress
from large_rig import (MIB, TIMEOUT, Clients, LargeCluster, LargeEtcd, LargeQuorumd, Plan, Report, Version, call, encoded,
                       peak_bytes_of, versions_in, wait_until)
from processes import Failure, cpu_seconds, written_bytes
from tables import figure, print_table

GROUPS = 16
TRAILING_ENTRIES = 11_000  # more than quorumd and etcd keep before a snapshot
DELETED_KEYS = 2_000_000
TXN_PUTS = 128
CAPACITY_PODS = 1_000_000
RANDOM_KEYS = 500_000
NO_COMPACTION = 86_400  # seconds between compactions
RESTARTS = 3
LISTS = 5
COPIES = 20  # the compared objects must need more memory than the buffers of the member
SAMPLE_PODS, SAMPLE_VERSIONS = 300, 1800  # unless there are real objects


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

    def cluster(self, **changes: Any) -> LargeCluster:
        """The changes apply to the plan."""
        if self.program:
            return self.quorumd(**changes)
        return LargeEtcd(dataclasses.replace(self.plan, **changes), self.folder / "members")

    def quorumd(self, groups: int = 1, **changes: Any) -> LargeQuorumd:
        assert self.program
        return LargeQuorumd(dataclasses.replace(self.plan, **changes), self.folder / "members", self.program, groups)

    def backup(self, share: float = 1) -> pathlib.Path:
        """A snapshot with that share of the keys. The cases share it."""
        file = self.folder / f"backup-{share}.snap"
        if not file.exists():
            c = self.quorumd(scale=self.plan.scale * share)
            with c.running(size=1), contextlib.closing(Clients(c)) as clients:
                clients.complete("fill")
                c.admin("snapshot", "save", file)
        return file


def note_calls(s: Subject, phase: str, report: Report) -> None:
    s.note(f"{phase}, updates/s", report["updates"] / report["seconds"])
    for quantile in ("p50", "p99", "max"):
        s.note(f"{phase}, {quantile}, ms", report[f"{quantile}_us"] / 1000)
    s.note(f"{phase}, failed calls", report["failed"])
    s.note(f"{phase}, updates that never started", report["not_started"])
    s.note(f"{phase}, missing events", report["missing_events"])


def memory_mib(c: LargeCluster, field: str = "RssAnon") -> float:
    """The highest of all members. The default leaves out the page cache."""
    return max(c.memory(i, field) for i in c.members) / MIB


def write_all(s: Subject, c: LargeCluster, clients: Clients, phase: str) -> None:
    cpu = cpu_seconds(c.pids())
    report = clients.complete(phase)
    s.note(f"{phase}, s", float(report["seconds"]))
    s.note(f"{phase}, keys and values, MiB", report["updated_bytes"] / MIB)
    s.note(f"{phase}, CPU of all members for a write, us", (cpu_seconds(c.pids()) - cpu) * 1e6 / max(report["updates"], 1))
    s.note(f"{phase}, failed calls", report["failed"])
    s.note(f"{phase}, memory afterwards, MiB", memory_mib(c))


def fill(s: Subject, c: LargeCluster, clients: Clients) -> None:
    write_all(s, c, clients, "fill")


def fill_with_history(s: Subject, c: LargeCluster, clients: Clients) -> None:
    """Each object has two versions afterwards."""
    fill(s, c, clients)
    write_all(s, c, clients, "rewrite")
    with c.connect(0) as connection:
        if call(connection, "range", key=encoded("probe"), revision=2) is None:
            raise Failure("the member has compacted the history")


def list_all(s: Subject, c: LargeCluster, clients: Clients) -> None:
    def once() -> tuple[float, float]:
        cpu = cpu_seconds(c.pids())
        seconds = clients.complete("list")["seconds"]
        return float(seconds), cpu_seconds(c.pids()) - cpu

    seconds, cpu = zip(*(once() for _ in range(LISTS)))
    s.note("list, median time, s", statistics.median(seconds))
    s.note("list, median CPU, s", statistics.median(cpu))
    s.note("list, lowest CPU, s", min(cpu))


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


def disk(s: Subject) -> None:
    """The load alone, with its writes to the disk"""
    c = s.cluster()
    with c.running(), contextlib.closing(Clients(c)) as clients:
        fill(s, c, clients)
        sustain(s, c, clients)


def capacity(s: Subject) -> None:
    """One member with a million pods, and as much history"""
    c = s.quorumd(objects=CAPACITY_PODS, leases=0)
    with c.running(size=1):
        with contextlib.closing(Clients(c)) as clients:
            fill_with_history(s, c, clients)
        s.note("writes, peak memory, MiB", memory_mib(c, "VmHWM"))
        s.note("writes, disk space afterwards, MiB", c.disk_bytes(0) / MIB)
        last_index = round(c.metric(0, "etcd_server_proposals_committed_total"))
        c.kill(0)
        s.note("restart after the writes, writes since the last snapshot", last_index - c.snapshot_index(0))
        s.note("restart after the writes, s", c.revive(0))
        c.settle()
        s.note("restart after the writes, peak memory, MiB", memory_mib(c, "VmHWM"))
        pathlib.Path(f"/proc/{c.pids()[0]}/clear_refs").write_text("5")  # resets the peak
        size, seconds = c.take_snapshot()
        s.note("snapshot, MiB", size / MIB)
        s.note("snapshot, s", seconds)
        s.note("snapshot, peak memory, MiB", memory_mib(c, "VmHWM"))
        s.note("restart after the snapshot, s", c.revive(c.kill(0)))
        c.settle()
        s.note("restart after the snapshot, peak memory, MiB", memory_mib(c, "VmHWM"))


def history(s: Subject) -> None:
    """Three members with pods and as much history; a follower restarts under the load"""
    c = s.cluster(compact_every=NO_COMPACTION)
    with c.running(), contextlib.closing(Clients(c)) as clients:
        fill_with_history(s, c, clients)
        restarts, peaks = [], []
        for _ in range(RESTARTS):
            leader = c.addresses.index(c.leader())
            down = next(i for i in c.members if i != leader)
            clients.begin("run", without=down)
            time.sleep(min(s.plan.seconds / RESTARTS, 10))
            restarts.append(c.revive(c.kill(down)))
            peaks.append(c.memory(down, "VmHWM"))
            report = clients.end()
        s.note("restart under load, median, s", statistics.median(restarts))
        s.note("restart under load, longest, s", max(restarts))
        s.note("restart under load, peak memory with mapped files, MiB", max(peaks) / MIB)
        note_calls(s, "last restart", report)
        s.note("memory at the end, MiB", memory_mib(c))


def lists(s: Subject) -> None:
    """One member lists all pods, in pages of 500"""
    c = s.cluster(leases=0)
    with c.running(size=1), contextlib.closing(Clients(c)) as clients:
        fill_with_history(s, c, clients)
        list_all(s, c, clients)


def random(s: Subject) -> None:
    """Three members with random values of 2 KiB"""
    c = s.cluster(values="random", objects=RANDOM_KEYS, leases=0)
    with c.running(), contextlib.closing(Clients(c)) as clients:
        fill_with_history(s, c, clients)
        list_all(s, c, clients)
        s.note("peak memory with mapped files, MiB", memory_mib(c, "VmHWM"))
        s.note("restart, s", c.revive(c.kill_follower()))


def note_ratios(s: Subject, label: str, versions: list[Version]) -> None:
    """Each copy has its own prefix, so an object has the same neighbours in all copies. Deletions are left out."""
    copies = max(1, min(COPIES, round(COPIES * s.plan.scale)))
    c = s.quorumd(scale=1, settings=["raft.cache_bytes_max=1MiB", *s.plan.settings])
    with c.running(size=1), c.connect(0) as connection:
        empty = c.memory(0, "RssAnon")
        for key, value in versions:
            text = encoded(value)
            puts = [{"request_put": {"key": encoded(b"%02d%s" % (copy, key)), "value": text}} for copy in range(copies)]
            if call(connection, "txn", success=puts) is None:
                raise Failure(f"cannot put {key!r}")
        c.settle()
        plain = copies * sum(len(key) + len(value) for key, value in versions)
        s.note(f"{label}, plain, MiB", plain / MIB)
        s.note(f"{label}, plain over memory", plain / max(c.memory(0, "RssAnon") - empty, 1))
        s.note(f"{label}, plain over snapshot", plain / c.take_snapshot()[0])


def objects(s: Subject) -> None:
    """How well a member compresses the generated pods, and those that Kubernetes wrote"""
    real = [version for version in versions_in(s.plan.real_objects.read_bytes()) if version[1]] if s.plan.real_objects else []
    pods = [version for version in real if version[0].startswith(b"/registry/pods/")]
    sizes = (len(dict(pods)), len(pods)) if pods else (SAMPLE_PODS, SAMPLE_VERSIONS)
    dump = subprocess.run([s.plan.generator, "dump", *map(str, sizes)], stdout=subprocess.PIPE, check=True).stdout
    for label, versions in (("generated pods", versions_in(dump)), ("real pods", pods), ("real store", real)):
        if versions:
            note_ratios(s, f"{label}, all versions", versions)
            note_ratios(s, f"{label}, newest only", list(dict(versions).items()))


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


# 'objects' is last, because it enlarges this process, and with it the figures of peak_bytes_of().
CASES = {case.__name__: case for case in (load, disk, capacity, history, lists, random, groups, keyspace, status, delete, objects)}
DEFAULT_CASES = [name for name in CASES if name != "disk"]  # 'load' has its figures too
ETCD_CASES = ("load", "disk", "history", "lists", "random", "delete")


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
        if name in ("load", "disk", "groups"):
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
                        help=f"cases ({', '.join(CASES)}; default: all but disk), and further programs of quorumd")
    parser.add_argument("--scale", type=positive(float), default=1, help="multiplies the numbers of keys and the rates; from 0.001")
    parser.add_argument("--seconds", type=positive(float), default=600, help="the length of the load; default: 600")
    parser.add_argument("--compact-every", metavar="SECONDS", type=positive(float), default=30, help="default: 30")
    parser.add_argument("--set", metavar="KEY=VALUE", action="append", default=[], help="a setting for quorumd's members")
    parser.add_argument("--pods", type=positive(int), default=Plan.objects,
                        help=f"their number at scale 1, except in the cases capacity and random; default: {Plan.objects}")
    parser.add_argument("--real-objects", metavar="FILE", type=pathlib.Path, help="for the case objects; ./dev bench objects writes it")
    rivals = parser.add_mutually_exclusive_group()
    rivals.add_argument("--without-etcd", action="store_true")
    rivals.add_argument("--only-etcd", action="store_true")
    arguments = parser.parse_intermixed_args()
    plan = Plan(arguments.build, arguments.scale, arguments.seconds, arguments.compact_every, arguments.set, arguments.real_objects,
                objects=arguments.pods)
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
                  for case in [name for name in CASES if name in arguments.words] or DEFAULT_CASES]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
