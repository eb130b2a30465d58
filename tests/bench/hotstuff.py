"""HotStuff beside Raft and beside its goals, with four durable members: ./dev bench hotstuff [CASE ...]."""

import base64
import concurrent.futures
import contextlib
import functools
import json
import math
import pathlib
import signal
import statistics
import sys
import time
import urllib.request
from collections.abc import Mapping

from cluster import QUORUMD, Cluster, eventually, run
from hotstuff_rig import SMALL, Consortium, Load, Relay, new_address
from sites_rig import allows_namespaces, enter_namespace
from tables import print_table
from uplinks_rig import ORIGINS, behind_uplinks, burst

Row = tuple[str, str, str, str]
TIMEOUT_MS = 1000  # the default of hotstuff.timeout
ONE_WAY_S = 0.05
BURST_TIMEOUT_S = 45


def raft() -> contextlib.closing[Cluster]:
    return contextlib.closing(Cluster("raft", nodes=4))


def hotstuff(**how: object) -> contextlib.closing[Consortium]:
    usual: dict[str, object] = {"shared": ("bench/",), "settings": {}}
    return contextlib.closing(Consortium(**(usual | how)).start())


def puts(endpoint: str, clients: int, total: int, warm: bool = True) -> tuple[float, float]:
    """Puts a second, and their median latency in ms."""
    said = json.loads(run([QUORUMD, "--endpoint", endpoint, "bench", "put", "-w", "json", "--value-size", "256",
                           "--clients", str(clients), "--connections", str(min(clients, 4)),
                           "--total", str(total), "--warmup", str(total // 10 if warm else 0)], timeout=300).stdout)
    if said["errors"]:
        sys.exit(f"hotstuff: {said['errors']} puts failed at {endpoint}")
    return said["ops_per_second"], said["latency_us"]["p50"] / 1000


def at_leader_and_follower(c: Consortium, clients: int, total: int) -> list[tuple[float, float]]:
    leader = c.leader()
    return [puts(m.endpoint, clients, total) for m in (leader, c.others(leader)[0])]


def rate() -> list[Row]:
    with raft() as r:
        base, _ = puts(r.client(r.leader()), 256, 200_000)
    with hotstuff() as c:
        (near, _), (far, _) = at_leader_and_follower(c, 256, 200_000)
    return [("256 clients, puts a second", "50% of Raft", f"{near:,.0f}, {near / base:.0%} ({far:,.0f})", f"{base:,.0f}")]


def latency() -> list[Row]:
    with raft() as r:
        _, base = puts(r.client(r.leader()), 1, 1000)
    with hotstuff() as c:
        (_, near), (_, far) = at_leader_and_follower(c, 1, 400)
    return [("one client, p50", "5 ms", f"{near:.2f} ms ({far:.2f} ms)", f"{base:.2f} ms")]


def apart() -> list[Row]:
    inner = [new_address() for _ in range(4)]
    relays = []

    class Apart(Cluster):  # type: ignore[misc]
        def start(self, i: int) -> None:
            relays.append(Relay(self.peer(i), lambda _: (inner[i], lambda: True), ONE_WAY_S))
            self.settings = (f"listen.peer={inner[i]}", f"advertise.peer={self.peer(i)}", "raft.election_timeout=1s")
            super().start(i)

    with contextlib.closing(Apart("raft", nodes=4)) as r:
        _, base = puts(r.client(r.leader()), 1, 10)
    for relay in relays:
        relay.close()
    with hotstuff(delay_s=ONE_WAY_S) as c:
        (_, near), (_, far) = at_leader_and_follower(c, 1, 10)
    return [("members 100 ms apart, p50", "500 ms", f"{near:.0f} ms ({far:.0f} ms)", f"{base:.0f} ms")]


def large(where: str) -> list[Row]:
    def seconds(s: float) -> str:
        return f"{s:.2f} s" if s < math.inf else "failed"

    def ratio(a: float, b: float) -> str:
        return f", {a / b:.2f} times" if a + b < math.inf else ""

    with behind_uplinks("raft", mbit=5) as hosts:
        base = burst(hosts, ORIGINS[where], BURST_TIMEOUT_S)
    with behind_uplinks("hotstuff", mbit=5) as hosts:
        own = burst(hosts, ORIGINS[where], BURST_TIMEOUT_S)
    place = {"leader": "all at the leader", "follower": "all at a follower", "each": "one at each member"}[where]
    return [(f"uplinks of 5 Mbit/s, four puts of 1 MB, {place}", "1.5 times Raft",
             seconds(own.seconds) + ratio(own.seconds, base.seconds), seconds(base.seconds)),
            ("… traffic", "1.5 times Raft", f"{own.sent_bytes / 1e6:.1f} MB{ratio(own.sent_bytes, base.sent_bytes)}",
             f"{base.sent_bytes / 1e6:.1f} MB"),
            ("… new views or terms", "", str(own.views), str(base.views)),
            ("… small puts meanwhile, p99", "" if where == "each" else "3 s", seconds(own.small_p99_s), seconds(base.small_p99_s))]


def all_write() -> list[Row]:
    def throughput(protocol: str, each: int) -> float:
        with behind_uplinks(protocol, mbit=20) as hosts, concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
            began = time.monotonic()
            list(pool.map(lambda h: puts(h.endpoint, 256, each, warm=False), hosts))
            return len(hosts) * each / (time.monotonic() - began)

    base, own = throughput("raft", 3000), throughput("hotstuff", 6000)
    return [("uplinks of 20 Mbit/s, 256 clients at each member, puts a second", "twice Raft",
             f"{own:,.0f}, {own / base:.2f} times", f"{base:,.0f}")]


def slow_member() -> list[Row]:
    def median_ms(endpoint: str, size: int) -> float:
        return float(json.loads(run([QUORUMD, "--endpoint", endpoint, "bench", "put", "-w", "json", "--value-size", str(size),
                                     "--clients", "1", "--total", "40", "--warmup", "0"], timeout=300).stdout)["latency_us"]["p50"] / 1000)

    rows = []
    for size in (30_000, 100_000):  # among four members, the first is light and the second heavy
        with behind_uplinks("hotstuff", mbit=1000) as (_, origin, _, slow):
            base = median_ms(origin.endpoint, size)
            slow.narrow_downlink(256)
            own = median_ms(origin.endpoint, size)
        rows.append((f"puts of {size // 1000} KB beside a member that receives 256 kbit/s, p50", "twice the time without it",
                     f"{own:.1f} ms, {own / base:.2f} times {base:.1f} ms", ""))
    return rows


def receipts() -> list[Row]:
    put = {"key": base64.b64encode(b"bench/deed").decode(), "value": "dg=="}
    asked = {"request_put": put, "nonce": base64.b64encode(bytes(16)).decode()}

    def post(endpoint: str, path: str, request: Mapping[str, object]) -> tuple[float, bytes]:
        began = time.monotonic()
        with urllib.request.urlopen(f"http://{endpoint}/v3/{path}", json.dumps(request).encode(), timeout=30) as answer:
            return 1000 * (time.monotonic() - began), answer.read()

    def further_ms(endpoint: str) -> float:
        plain = statistics.median(post(endpoint, "kv/put", put)[0] for _ in range(11))
        return statistics.median(post(endpoint, "receipt", asked)[0] for _ in range(11)) - plain

    with hotstuff(delay_s=ONE_WAY_S) as c:
        leader = c.leader()
        near, far = (further_ms(m.endpoint) for m in (leader, c.others(leader)[0]))
        receipt = json.loads(post(leader.endpoint, "receipt", asked)[1])["receipt"]
    statement = json.loads(receipt)["statement"]
    own = sum(len(json.dumps(statement[part], separators=(",", ":"))) for part in ("request", "reply"))
    return [("a receipt, further latency with members 100 ms apart", "50 ms", f"{near:.0f} ms ({far:.0f} ms)", ""),
            ("… size beyond the request and the reply", "1 KB", f"{len(receipt) - own:,} bytes", "")]


def longest_pause_ms(load: Load) -> float:
    load.close()
    return float(1000 * max(after - before for before, after in zip(load.times, load.times[1:])))


def messages(c: Consortium, silent: object) -> int:
    return int(sum(m.metrics()["messages_total"] for m in c.others(silent)))


def silent_leader() -> list[Row]:
    """The leader is stopped by SIGSTOP, and one put at another member waits for its successor."""
    def put_ms(endpoint: str) -> float:
        began = time.monotonic()
        eventually(lambda: run([QUORUMD, "--endpoint", endpoint, "put", "bench/a", "v" * 256]), pause=0.01)
        return 1000 * (time.monotonic() - began)

    with raft() as r:
        first = r.leader()
        r.processes[first].send_signal(signal.SIGSTOP)
        base = f"{put_ms(r.client((first + 1) % 4)):,.0f} ms"
    rows = []
    for size in (4, 7, 10, 16):
        with hotstuff(size=size, settings={**SMALL, "hotstuff.timeout": f"{TIMEOUT_MS}ms"}) as c:
            leader = c.leader()
            origin = c.members[c.members.index(leader) - 1]
            time.sleep(1.5)  # until the members have announced their commits
            before = messages(c, leader)
            leader.process.send_signal(signal.SIGSTOP)
            pause = put_ms(origin.endpoint)
            sent = messages(c, leader) - before
        rows.append((f"silent leader of {size} members", f"{2 * TIMEOUT_MS:,} ms, linear",
                     f"{pause:,.0f} ms, {sent} messages, {sent / size:.1f} a member", base if size == 4 else ""))
    return rows


def epoch() -> list[Row]:
    rows = [{"m1": 3, "m2": 3, "m3": 2, "m4": 2}, {"m1": 2, "m2": 2, "m3": 3, "m4": 3}]
    with hotstuff(period="2s", rows=rows) as c:
        m = c.members[0]
        first, load = m.report()["epoch"], Load({m.endpoint: "bench/"}, 0)
        time.sleep(8.5)
        load.await_more()
        pause, epochs = longest_pause_ms(load), m.report()["epoch"] - first
    return [("new epoch, longest pause", f"{TIMEOUT_MS:,} ms", f"{pause:,.0f} ms in {epochs} epochs", "")]


def idle() -> list[Row]:
    seconds = 10

    def used_ms(pids: list[int]) -> float:
        files = (file for pid in pids for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"))
        return sum(int(file.read_text("ascii").split()[0]) for file in files) / 1e6

    with raft() as r, hotstuff() as c:
        clusters = [[m.process.pid for m in c.members], [p.pid for p in r.processes]]
        time.sleep(3)
        blocks = c.members[0].report()["blocks"]
        before = [used_ms(pids) for pids in clusters]
        time.sleep(seconds)
        own, base = ((used_ms(pids) - used) / seconds for pids, used in zip(clusters, before))
        blocks = c.members[0].report()["blocks"] - blocks
    return [("idle, processor time of all members", "no blocks, twice Raft", f"{blocks} blocks, {own:.1f} ms a second",
             f"{base:.1f} ms a second")]


def main() -> None:
    shaped = {**{f"large-{where}": functools.partial(large, where) for where in ORIGINS}, "all-write": all_write,
              "slow-member": slow_member}
    cases = {"rate": rate, "latency": latency, "apart": apart, "silent": silent_leader, "epoch": epoch, "idle": idle,
             "receipts": receipts, **shaped}
    if unknown := set(sys.argv[1:]) - set(cases):
        sys.exit(f"hotstuff: no case {', '.join(unknown)}; the cases are {', '.join(cases)}")
    names = sys.argv[1:] or list(cases)
    if not sys.argv[1:] and not allows_namespaces():
        print(f"hotstuff: skips {', '.join(shaped)}, because this user cannot make a network namespace", file=sys.stderr)
        names = [name for name in names if name not in shaped]
    if set(names) & set(shaped):
        enter_namespace()
    rows = [row for name in names for row in cases[name]()]
    print_table("hotstuff", "Four durable members, puts of 256 bytes", ("case", "goal", "HotStuff", "Raft"), rows,
                "Clients use the leader. Figures in brackets are for clients at another member. The messages after a silent "
                "leader include those that commit the waiting put. The small puts go to another follower, which has a "
                f"large put only if each member has one. A large put fails after {BURST_TIMEOUT_S} s.")


if __name__ == "__main__":
    main()
