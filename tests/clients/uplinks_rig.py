"""Four members of Raft or HotStuff, each behind a slow uplink. Call `enter_namespace` first."""

import base64
import concurrent.futures
import contextlib
import dataclasses
import json
import math
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from cluster import QUORUMD, eventually, run
from sites_rig import folder, new_namespace, spawn

MEMBERS = 4
LARGE_BYTES = 1_000_000
SMALL_EVERY_S = 0.25
# Members reach each other over `wan`. Clients use `lan`, which is neither shaped nor counted.
NETWORKS = {"wan": "10.78.0", "lan": "10.79.0"}


def ip(line: str, at: tuple[str, ...] = ()) -> str:
    return str(run([*at, "ip", *line.split()]).stdout)


class Host:
    """A network namespace with one member. All that the member sends to the others shares one uplink."""

    def __init__(self, number: int, mbit: int, cleanup: contextlib.ExitStack):
        self.name, self.folder, self.cleanup = f"m{number}", folder(), cleanup
        self.peer, self.endpoint = f"{NETWORKS['wan']}.{number}:2380", f"{NETWORKS['lan']}.{number}:2379"
        self.process: subprocess.Popen[bytes]
        cleanup.callback(shutil.rmtree, self.folder)
        holder, self.at = new_namespace()
        cleanup.enter_context(holder)
        ip("link set lo up", self.at)
        for network, prefix in NETWORKS.items():
            ip(f"link add {network}-{self.name} up master {network} type veth peer name {network} netns {holder.pid}")
            cleanup.callback(ip, f"link delete {network}-{self.name}")
            ip(f"address add {prefix}.{number}/24 dev {network}", self.at)
            ip(f"link set {network} up", self.at)
        run([*self.at, *f"tc qdisc add dev wan root tbf rate {mbit}mbit burst 6000 latency 400ms".split()])

    def narrow_downlink(self, kbit: int) -> None:
        run(f"tc qdisc add dev wan-{self.name} root tbf rate {kbit}kbit burst 6000 latency 400ms".split())

    def draw_key(self) -> str:
        """Returns the file with this member's part of the charter."""
        file = self.folder / "member.yaml"
        file.write_text(run([QUORUMD, "charter", "key", "--data-dir", str(self.folder / "data"), "--name", self.name,
                             "--peer", self.peer, "--writes", "bench/"]).stdout)
        return str(file)

    def start(self, sections: dict[str, object]) -> None:
        file = self.folder / "quorumd.yaml"
        file.write_text(json.dumps({"node": {"name": self.name, "data_dir": str(self.folder / "data")}, **sections,
                                    "listen": {"peer": self.peer, "client": self.endpoint, "admin": str(self.folder / "sock")}}))
        with open(self.folder / "log", "ab") as log:
            self.process = spawn([*self.at, QUORUMD, "serve", "--config", file], stderr=log)
        self.cleanup.callback(self.cleanup.enter_context(self.process).kill)

    def cli(self, *words: str, **how: Any) -> subprocess.CompletedProcess[str]:
        return run([QUORUMD, "--endpoint", self.endpoint, *words], **how)

    def row(self) -> dict[str, Any]:
        rows = json.loads(self.cli("status", "-w", "json", check=False).stdout)
        return next(row for row in rows if row["name"] == self.name)

    def view(self) -> int:
        """Under Raft, the term."""
        row = self.row()
        return int(row["hotstuff"]["view"] if "hotstuff" in row else row["term"])

    def sent_bytes(self) -> int:
        """With the headers of TCP, IP and Ethernet."""
        return int(json.loads(ip(f"-j -s link show wan-{self.name}"))[0]["stats64"]["rx"]["bytes"])

    def put(self, key: str, size: int, until: float) -> float:
        """The latency in seconds. It is infinite if the put fails."""
        value, began = base64.b64encode(os.urandom(size)).decode()[:size], time.monotonic()
        done = self.cli("put", key, "-", "--timeout", f"{max(1, math.ceil(until - began))}s", stdin=value, check=False, timeout=None)
        return time.monotonic() - began if done.returncode == 0 else math.inf

    def count(self, prefix: str) -> int:
        """The keys that this member has applied."""
        return len(self.cli("get", prefix, "--prefix", "--keys-only", "--stale").stdout.split())


@contextlib.contextmanager
def behind_uplinks(protocol: str, mbit: int) -> Iterator[list[Host]]:
    """Yields the healthy members, the leader first."""
    with contextlib.ExitStack() as cleanup:
        for network in NETWORKS:
            ip(f"link add {network} up type bridge")
            cleanup.callback(ip, f"link delete {network}")
        ip(f"address add {NETWORKS['lan']}.254/24 dev lan")
        hosts = [Host(n + 1, mbit, cleanup) for n in range(MEMBERS)]
        # With its default timeout, Raft may lose its leader when the uplink's queue fills. That would flatter HotStuff.
        sections: dict[str, object] = {"cluster": {"name": "uplinks", "members": {h.name: h.peer for h in hosts}},
                                       "raft": {"election_timeout": "2s"}}
        if protocol == "hotstuff":
            charter, files = hosts[0].folder / "charter.yaml", [word for h in hosts for word in ("--member", h.draw_key())]
            charter.write_text(run([QUORUMD, "charter", "new", "uplinks", *files]).stdout)
            sections = {"cluster": {"protocol": protocol, "charter": str(charter)}}
        for h in hosts:
            h.start(sections)
        eventually(lambda: all(h.cli("put", "bench/ready", "yes") for h in hosts))
        leader = hosts.index(eventually(lambda: next(h for h in hosts if h.row()["role"] == "leader")))
        yield hosts[leader:] + hosts[:leader]


@dataclasses.dataclass(frozen=True)
class Burst:
    seconds: float  # until the last large put is acknowledged; infinite if one fails, or does not reach all members
    sent_bytes: int  # by all members, until all have applied the large puts
    views: int  # that began meanwhile
    small_p99_s: float


# The places of the members that get the large puts. The last member gets the small ones.
ORIGINS = {"leader": (0, 0, 0, 0), "follower": (1, 1, 1, 1), "each": (0, 1, 2, 3)}


def burst(hosts: list[Host], origins: tuple[int, ...], timeout_s: float) -> Burst:
    """Starts one large put at each origin. Until they end, small puts start at fixed times (open loop)."""
    view, sent = max(h.view() for h in hosts), sum(h.sent_bytes() for h in hosts)
    until = time.monotonic() + timeout_s
    with concurrent.futures.ThreadPoolExecutor(len(origins) + math.ceil(timeout_s / SMALL_EVERY_S)) as pool:
        large = [pool.submit(hosts[at].put, f"bench/large/{n}", LARGE_BYTES, until) for n, at in enumerate(origins)]
        small = []
        while concurrent.futures.wait(large, SMALL_EVERY_S).not_done or not small:
            small.append(pool.submit(hosts[-1].put, "bench/small", 256, until))
    seconds = max(put.result() for put in large)
    try:
        eventually(lambda: all(h.count("bench/large/") == len(origins) for h in hosts), until - time.monotonic())
    except AssertionError:
        seconds = math.inf
    latencies = sorted(put.result() for put in small)
    return Burst(seconds, sum(h.sent_bytes() for h in hosts) - sent, max(h.view() for h in hosts) - view,
                 latencies[math.ceil(0.99 * len(latencies)) - 1])
