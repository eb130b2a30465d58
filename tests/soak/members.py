"""The processes of a round's cluster. Settings differ from the defaults only in the memory limit and in TLS."""

import contextlib
import dataclasses
import pathlib
import queue
import signal
import subprocess
import time
from typing import Any, cast

import limits
from capnp_codec import Struct
from cluster import QUORUMD, Cluster, run
from native import Connection
from plan import Plan
from refusals import Refused
from volumes import Volume

# A process with this prefix ends with the thread that has started it.
DIES_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL")


@dataclasses.dataclass
class Life:
    """One process of a member."""

    member: int
    process: "subprocess.Popen[bytes]"
    began: float
    began_crowded: bool = False  # a neighbour had taken space on its volume
    has_served: bool = False
    may_start_again: bool = False  # it has ended in a way that a supervisor mends
    peak_bytes: int = 0
    sent: signal.Signals | None = None


class Members(Cluster):
    """Each member has its own volume and loopback address. Only the main thread starts members."""

    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        self.volumes: list[Volume] = []
        self.lives: dict[int, Life] = {}  # the last one of each member
        self.births: queue.SimpleQueue[Life] = queue.SimpleQueue()  # for the monitor, which must miss none
        self.damaged: dict[int, str] = {}  # members whose files were damaged, and the last kind of damage
        self.crowded: set[int] = set()  # members on whose volume a neighbour takes space
        self.frozen: set[int] = set()  # members whose volume completes no write
        self._joins: dict[int, str] = {}
        super().__init__("soak", plan.members, (f"runtime.memory_bytes={plan.memory}",), start=False)

    def prepare(self) -> None:
        for i in range(self.nodes):
            self.volumes.append(Volume(pathlib.Path(self.file(f"volume{i + 1}")), self.plan.file_system, self.plan.volume))
            self.data(i).mkdir(0o700)
            pathlib.Path(self.file(f"n{i + 1}")).symlink_to(self.data(i))
        if self.plan.tls:
            run([QUORUMD, "cert", "ca", "--dir", self.folder])
            for i in range(self.nodes):
                run([QUORUMD, "cert", "issue", f"n{i + 1}", "--host", self.host(i), "--host", self.ip, "--dir", self.folder])

    def program(self) -> tuple[str, ...]:
        return (*DIES_WITH_PARENT, QUORUMD)

    def settings_of(self, i: int) -> list[str]:
        settings = [f"cluster.join={self._joins[i]}"] if i in self._joins else []
        if self.plan.tls:
            settings += ["tls.cert={node}.crt", "tls.key={node}.key", f"tls.ca={self.file('ca.crt')}", "tls.clients=required",
                         "tls.members=required"]
        if self.plan.exceeds_memory:
            settings.append(f"storage.quota_bytes={self.plan.keyspaces[0].quota}")
        scheme = "https" if self.plan.tls else "http"
        if ports := [f"{k.name}={scheme}://{self.address(i, k.name)}" for k in self.plan.keyspaces[1:]]:
            settings += ["keyspaces.ports=" + ",".join(ports), f"keyspaces.groups={self.plan.groups}"]
        return settings

    def options(self) -> tuple[str, ...]:
        return ("--cacert", self.file("ca.crt")) if self.plan.tls else ()

    def data(self, i: int) -> pathlib.Path:
        return self.volumes[i].path / "data"

    def host(self, i: int) -> str:
        return f"127.0.1.{i + 1}"

    def port(self, _i: int) -> int:
        return 21000

    def client(self, i: int) -> str:
        return self.address(i, "default")

    def address(self, i: int, keyspace: str) -> str:
        """Each keyspace has its own port."""
        return f"{self.host(i)}:{self.port(i) + [k.name for k in self.plan.keyspaces].index(keyspace)}"

    def start(self, i: int) -> None:
        super().start(i)
        self.lives[i] = Life(i, cast("subprocess.Popen[bytes]", self.processes[i]), time.monotonic(), i in self.crowded)
        self.births.put(self.lives[i])

    def join_at_next_start(self, i: int, other: int) -> None:
        self._joins[i] = self.client(other)

    def signal(self, i: int, number: signal.Signals) -> None:
        self.lives[i].sent = number
        self.lives[i].process.send_signal(number)

    def runs(self, i: int) -> bool:
        return i in self.lives and self.lives[i].process.poll() is None

    def found_no_room(self, life: Life) -> bool:
        """Whether it failed to start on a volume that a neighbour has filled, with its reserve used up."""
        reserve = self.data(life.member) / "wal/reserve"
        return (life.began_crowded and not life.has_served and life.process.poll() == limits.IO_ERROR_EXIT_CODE
                and not (reserve.exists() and reserve.stat().st_size))

    def running(self) -> list[int]:
        return [i for i in range(self.nodes) if self.runs(i)]

    def ask_admin(self, i: int, request: dict[str, Any], timeout: float = 5.0, keyspace: str = "default") -> Struct:
        with contextlib.closing(Connection(self.file(f"n{i + 1}.sock"), keyspace=keyspace)) as connection:
            return connection.call(request, timeout)

    def admin(self, i: int, *words: str) -> "subprocess.CompletedProcess[str]":
        """Runs a command on the admin socket."""
        return subprocess.run([QUORUMD, "--socket", self.file(f"n{i + 1}.sock"), *words], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)

    def serves(self, i: int, timeout: float = 0.5) -> bool:
        try:
            return bool(self.ask_admin(i, {"health": None}, timeout)["health"]["serving"])
        except Refused:
            return False

    def keys_fit(self, i: int) -> bool:
        """Whether the keys alone stay below the share of each quota at which a store may be full."""
        try:
            rows = [self.ask_admin(i, {"status": False}, keyspace=k.name)["status"][0] for k in self.plan.keyspaces]
        except Refused:
            return True  # the clients' own bookkeeping says so
        sizes = [row["storeBytes"] - row["historyBytes"] for row in rows]
        in_memory = sum(min(size, row["storeBytes"] - row["savedBytes"]) for size, row in zip(sizes, rows))
        return (in_memory < limits.FULL_SHARE * limits.capacity(self.plan.memory)
                and all(size < limits.FULL_SHARE * k.quota for size, k in zip(sizes, self.plan.keyspaces)))

    def last_complaint(self, i: int) -> str:
        """The last error or warning in the member's log, without its time and its paths."""
        lines = self.log(i).replace(self.folder, "").splitlines()[-200:]
        for levels in (("critical", "broken invariant"), ("error",), ("warn",), ("",)):
            if found := [line for line in lines if any(level in line for level in levels)]:
                return str(found[-1].split(" ", 1)[-1].strip())
        return ""

    def close(self, failed: bool = False) -> None:
        for i in self.running():
            self.signal(i, signal.SIGKILL)
            self.lives[i].process.wait()
        for volume in self.volumes:
            volume.close()
        super().close(failed)
