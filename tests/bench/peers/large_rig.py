"""The clusters, the clients and the measurements that the cases of large.py share."""

import base64
import contextlib
import dataclasses
import http.client
import itertools
import json
import math
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import clusters
from processes import Failure, memory_bytes, output_of, wait_until_idle

MIB = 2**20
POD_BYTES = 15_000  # the mean; see large.cpp
TIMEOUT = 1200  # seconds for one step
Report = dict[str, float]  # see print_report() in large.cpp
Version = tuple[bytes, bytes]  # a key and its value


@dataclasses.dataclass(frozen=True)
class Plan:
    build: pathlib.Path
    scale: float
    seconds: float
    compact_every: float
    settings: list[str]  # for quorumd
    real_objects: pathlib.Path | None = None  # from real_objects.py
    values: str = "pods"  # or "random"

    # These three hold at scale 1.
    objects: int = 100_000
    leases: int = 100_000
    updates_a_second: int = 10_500

    @property
    def quota_bytes(self) -> int:
        """History may take half of it, which is enough for a further version of each pod."""
        return max(math.ceil(self.scale) * 16 * 2**30, round(4 * self.objects * self.scale * POD_BYTES))

    @property
    def generator(self) -> pathlib.Path:
        return self.build / "tests/bench/peers/bench_large"


def wait_until(holds: Callable[[], bool], what: str, pause: float = 0.02) -> None:
    until = time.monotonic() + TIMEOUT
    while not holds():
        if time.monotonic() > until:
            raise Failure(f"waited {TIMEOUT} s for {what}")
        time.sleep(pause)


def encoded(text: str | bytes) -> str:
    return base64.b64encode(text.encode() if isinstance(text, str) else text).decode()


def call(connection: http.client.HTTPConnection, method: str, **request: object) -> Any:
    """The answer of etcd's JSON API, or None if the call fails."""
    connection.request("POST", f"/v3/kv/{method}", json.dumps(request).encode())
    response = connection.getresponse()
    body = response.read()
    return json.loads(body) if response.status == 200 else None


def versions_in(dump: bytes) -> list[Version]:
    """Parses the format of real_objects.py."""
    fields, at = [], 0
    while at < len(dump):
        begin = at + 4
        at = begin + int.from_bytes(dump[at:begin], "little")
        fields.append(dump[begin:at])
    if at > len(dump) or len(fields) % 2:
        raise Failure("the file of objects is truncated, or is not from real_objects.py")
    return list(zip(fields[::2], fields[1::2]))


def peak_bytes_of(words: list[str], folder: pathlib.Path) -> int:
    """Runs a command in that folder. The kernel's figure is never below the memory of this process, which starts it."""
    with tempfile.TemporaryFile("w+") as said, subprocess.Popen(words, cwd=folder, stdout=said, stderr=said) as process:
        try:
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        finally:
            process.kill()
        if process.returncode != 0:
            said.seek(0)
            raise Failure(f"{' '.join(words)} ended with code {process.returncode}:\n{said.read()}")
    return int(usage.ru_maxrss) * 1024


class LargeCluster(clusters.Cluster):
    """A cluster whose members stop and start one by one. It removes its folder when it closes."""

    SNAPSHOTS = ""  # the folder in a data directory
    plan: Plan

    @contextlib.contextmanager
    def running(self, size: int = 3) -> Iterator[None]:
        self.members = range(size)
        try:
            self.start()
            self.leader()
            for i in self.members:
                self.await_read(i)
            yield
        finally:
            self.stop()
            shutil.rmtree(self.folder)

    def stores(self) -> list[list[str]]:
        """The members' addresses for each store that the load uses."""
        return [self.addresses]

    def has_installed(self, i: int) -> bool:
        """Whether the member has installed a snapshot since its start."""
        raise NotImplementedError

    def connect(self, i: int, timeout: float = TIMEOUT) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection(self.addresses[i], timeout=timeout))

    def metric(self, i: int, name: str) -> float:
        """The sum over all labels; 0 if the member lacks the metric."""
        with self.connect(i) as connection:
            connection.request("GET", "/metrics")
            page = connection.getresponse().read().decode()
        return sum(map(float, re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", page)))

    def memory(self, i: int, field: str) -> int:
        return memory_bytes(self.processes[i].pid, field)

    def disk_bytes(self, i: int) -> int:
        total = 0
        for file in (self.folder / f"n{i + 1}").rglob("*"):
            with contextlib.suppress(FileNotFoundError):  # the member has removed it
                total += file.stat().st_blocks * 512
        return total

    def snapshots(self, i: int) -> set[str]:
        return {file.stem for file in (self.folder / f"n{i + 1}" / self.SNAPSHOTS).glob("*.snap")}

    def snapshot_index(self, i: int) -> int:
        """The index is the second part of a file's name, in quorumd and in etcd."""
        return max((int(name.split("-")[1], 16) for name in self.snapshots(i)), default=0)

    def settle(self) -> None:
        wait_until_idle(self.pids(), patience=60 * self.plan.scale)

    def await_read(self, i: int) -> None:
        """Waits until the member answers a linearizable read within a second."""
        def reads() -> bool:
            self.check_running()
            with contextlib.suppress(OSError, http.client.HTTPException), self.connect(i, timeout=1) as connection:
                return call(connection, "range", key=encoded("probe")) is not None
            return False
        wait_until(reads, f"a read from member {i + 1}")

    def kill_follower(self) -> int:
        leader = self.leader()
        return self.kill(next(i for i in self.members if self.addresses[i] != leader))

    def kill(self, i: int) -> int:
        self.processes[i].kill()
        self.processes[i].wait()
        return i

    def revive(self, i: int) -> float:
        """Starts a member, and returns the seconds until it serves a current read."""
        began = time.monotonic()
        self.processes[i] = self.spawn(i)
        self.await_read(i)
        return time.monotonic() - began


class LargeEtcd(LargeCluster, clusters.Etcd):
    SNAPSHOTS = "member/snap"

    def __init__(self, plan: Plan, folder: pathlib.Path):
        super().__init__(plan.build, folder)
        self.plan = plan

    def command(self, i: int, data: pathlib.Path) -> list[object]:
        scaled = [f"--snapshot-count={max(1000, round(10_000 * self.plan.scale))}"] if self.plan.scale < 1 else []
        return [*super().command(i, data), f"--quota-backend-bytes={self.plan.quota_bytes}", *scaled]

    def has_installed(self, i: int) -> bool:
        return self.metric(i, "etcd_network_snapshot_receive_success") > 0


class LargeQuorumd(LargeCluster, clusters.Quorumd):
    SNAPSHOTS = "snapshots"

    def __init__(self, plan: Plan, folder: pathlib.Path, program: str, groups: int = 1):
        super().__init__(plan.build, folder, program)
        self.plan, self.groups = plan, groups
        self.keyspaces: dict[str, list[str]] = {}  # the members' addresses for each

    def command(self, i: int, data: pathlib.Path) -> list[object]:
        settings = [f"storage.quota_bytes={self.plan.quota_bytes}B", self.history(), f"keyspaces.groups={self.groups}"]
        if self.plan.scale < 1:
            settings += [f"storage.{key}={math.ceil(default * self.plan.scale)}MiB"
                         for key, default in (("snapshot_every_bytes", 256), ("segment_bytes", 64))]
            settings.append("limits.request_bytes_max=512KiB")  # half of the smallest segment
        if self.keyspaces:
            ports = ",".join(f"{name}=http://{addresses[i]}" for name, addresses in self.keyspaces.items())
            settings.append(f"keyspaces.ports={ports}")
        last_of_each = {setting.partition("=")[0]: setting for setting in settings + self.plan.settings}
        return [*super().command(i, data), *(f"--set={setting}" for setting in last_of_each.values())]

    def history(self) -> str:
        """With this setting only the clients compact, as in etcd."""
        return f"history.bytes_max={self.plan.quota_bytes // 2}B"

    def stores(self) -> list[list[str]]:
        return list(self.keyspaces.values()) or super().stores()

    def has_installed(self, i: int) -> bool:
        """Only senders have a metric."""
        return (any(self.metric(j, "quorumd_snapshot_sent_bytes_total") for j in self.members)
                and "snapshot installed" in (self.folder / f"n{i + 1}.log").read_text(errors="replace"))

    def admin_words(self, *words: object) -> list[str]:
        """The command must run in the cluster's folder, because the socket's whole path may be too long."""
        return [self.program, "--socket", "n1.sock", "--timeout", f"{TIMEOUT}s", "--output", "json", *map(str, words)]

    def admin(self, *words: object) -> str:
        return str(output_of(self.admin_words(*words), TIMEOUT, self.folder))

    def await_snapshots(self) -> None:
        """Waits until the first member has written no snapshot for a moment. After a replay, two follow each other."""
        busy_at = time.monotonic()

        def rests() -> bool:
            nonlocal busy_at
            self.check_running()
            if any(file.suffix != ".snap" for file in (self.folder / "n1" / self.SNAPSHOTS).iterdir()):
                busy_at = time.monotonic()
            return time.monotonic() > busy_at + 5 * self.plan.scale

        wait_until(rests, "the end of earlier snapshots")

    def take_snapshot(self) -> tuple[int, float]:
        """Returns the bytes and the seconds of a new snapshot of the first member.

        A backup makes the member take it. The command is killed before it copies the snapshot, which saves disk space."""
        def taken() -> int:
            self.check_running()
            return int((self.folder / "n1.log").read_text(errors="replace").count("snapshot taken"))

        folder = self.folder / "n1" / self.SNAPSHOTS
        self.await_snapshots()
        with self.connect(0) as connection:
            call(connection, "put", key=encoded("probe"))  # the last snapshot is now stale
        before, files, began = taken(), set(folder.iterdir()), time.monotonic()
        with subprocess.Popen(self.admin_words("snapshot", "save", "--force", "backup"), cwd=self.folder,
                              stdout=subprocess.DEVNULL) as backup:
            try:
                wait_until(lambda: backup.poll() is not None or not files.issuperset(folder.iterdir()), "a snapshot to begin")
                if backup.returncode:
                    raise Failure(f"snapshot save ended with code {backup.returncode}")
            finally:
                backup.kill()
        wait_until(lambda: taken() > before, "a snapshot")
        return int(max(folder.glob("*.snap")).stat().st_size), time.monotonic() - began

    def create_keyspaces(self) -> None:
        """Gives one keyspace of each group a port. A name decides its group, so further keyspaces stay empty."""
        by_group: dict[int, str] = {}
        names = (f"tenant-{n}" for n in itertools.count())
        while len(by_group) < self.groups:
            made = json.loads(self.admin("keyspace", "create", next(names), "--open", "--quota", f"{self.plan.quota_bytes}B"))
            by_group.setdefault(made["group"], made["name"])
        self.keyspaces = {name: clusters.free_addresses() for name in by_group.values()}
        self.stop()
        self.restart()
        self.leader()
        for name in self.keyspaces:
            self.admin("--keyspace", name, "settings", "history.keep_revisions=0", self.history())
        for i in self.members:
            self.await_read(i)
        wait_until(lambda: not any(self.metric(i, "quorumd_keyspaces_groups_unready") for i in self.members), "all groups")


class Clients:
    """bench_large, which runs one phase at a time."""

    def __init__(self, cluster: LargeCluster):
        self.cluster, plan = cluster, cluster.plan
        sizes = (round(number * plan.scale) for number in (plan.objects, plan.leases, plan.updates_a_second))
        words = [plan.generator, plan.values, *sizes, plan.compact_every, *map(",".join, cluster.stores())]
        self.process = subprocess.Popen(list(map(str, words)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def check_running(self) -> None:
        if self.process.poll() is not None:
            self.cluster.check_running()
            raise Failure(f"the clients ended with code {self.process.returncode}")

    def begin(self, phase: str, without: int | None = None) -> None:
        print(phase, "".join(str(i) for i in self.cluster.members if i != without), file=self.process.stdin, flush=True)

    def end(self) -> Report:
        print(file=self.process.stdin, flush=True)
        return self.report()

    def complete(self, phase: str) -> Report:
        """Runs a phase that ends by itself, and waits for work that the members have put off."""
        self.begin(phase)
        report = self.report()
        self.cluster.settle()
        return report

    def report(self) -> Report:
        assert self.process.stdout
        line = self.process.stdout.readline()
        if not line:
            self.process.wait()
            self.check_running()
        return dict(json.loads(line))
