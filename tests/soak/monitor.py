"""Watches the members through /proc: their memory, their exits and their volumes. It also asks who leads, keeps
samples for the judges, and drives the fair clock."""

import contextlib
import os
import pathlib
import re
import threading
import time

import judges
from limits import MIB
from members import Life
from refusals import Refused
from situation import Situation

TICK_S = 0.05
LEADERS_TICK_S = 0.2
# Beyond this multiple of its limit, a member endangers the machine.
MEMORY_FACTOR_MOST = 3
# More than the default reserve and one segment.
AMPLE_FREE_BYTES = 256 * MIB


def figure(pid: int, file: str, name: str) -> int:
    with contextlib.suppress(OSError):
        if found := re.search(rf"{name}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/{file}").read_text("ascii")):
            return int(found[1])
    return 0


def descriptors(pid: int) -> int:
    with contextlib.suppress(OSError):
        return len(os.listdir(f"/proc/{pid}/fd"))
    return 0


def peak_bytes(pid: int) -> int:
    return figure(pid, "status", "VmHWM") << 10


def busy_seconds(pid: int) -> dict[str, float]:
    """For each thread, the time for which it ran or waited for a CPU."""
    busy = {}
    with contextlib.suppress(OSError):
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            busy[task.name] = sum(map(int, (task / "schedstat").read_bytes().split()[:2])) / 1e9
    return busy


class Monitor:
    def __init__(self, situation: Situation) -> None:
        self._situation = situation
        self._members = situation.members
        self._over = threading.Event()
        self.idle_at_starts: list[float] = []
        self._leaders: dict[int, tuple[int, int]] = {}  # for each group, its highest term that had a leader, and that leader
        self._lock = threading.Lock()  # for _leaders
        self._threads = [threading.Thread(target=self._watch, name="monitor", daemon=True),
                         *(threading.Thread(target=work, args=(i,), name="monitor", daemon=True)
                           for i in range(self._members.nodes) for work in (self._await_service, self._ask_for_leaders))]
        for thread in self._threads:
            thread.start()

    def close(self) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()

    def _watch(self) -> None:
        lives: list[Life] = []
        before = time.monotonic()
        busy_before: dict[str, float] = {}
        own_before = busy_seconds(os.getpid())
        written_before: dict[int, int] = {}  # by process
        written = 0
        while not self._over.wait(TICK_S):
            while not self._members.births.empty():
                lives.append(self._members.births.get())
            now, busy = time.monotonic(), {}
            for life in list(lives):
                if (code := life.process.poll()) is not None:
                    self._judge_exit(life, code)
                    lives.remove(life)
                    continue
                self._judge_memory(life)
                busy.update(busy_seconds(life.process.pid))
            if any(v.free_bytes() < min(AMPLE_FREE_BYTES, v.size // 2) for v in self._members.volumes):
                self._situation.volume_was_tight = now
            busiest = max((busy[t] - busy_before.get(t, 0) for t in busy), default=0)
            self._situation.clock.tick(now - before, busiest)
            # Python runs one thread at a time, so the clients' threads add up.
            own = busy_seconds(os.getpid())
            busiest = max(busiest, sum(own[t] - own_before.get(t, 0) for t in own))
            written_now = {life.process.pid: figure(life.process.pid, "io", "wchar") for life in lives}
            written += max([0, *(count - written_before.get(pid, 0) for pid, count in written_now.items())])
            self._sample(now, max(0, min(now - before, judges.FairClock.TICK_MOST_S) - busiest), lives, written)
            before, busy_before, own_before, written_before = now, busy, own, written_now

    def _sample(self, now: float, idle: float, lives: list[Life], written: int) -> None:
        serving = {life.member for life in lives if life.has_served and not life.sent}
        with self._lock:
            leaders = list(self._leaders.values())
        self._situation.samples.append(judges.Sample(
            now, idle, down=frozenset(range(self._members.nodes)) - serving,
            without_disk=frozenset(self._members.frozen | self._members.crowded),
            leaders=frozenset(leader for _, leader in leaders), term=sum(term for term, _ in leaders),
            resident={life.member: figure(life.process.pid, "status", "VmRSS") << 10 for life in lives},
            descriptors={life.member: descriptors(life.process.pid) for life in lives},
            written=written + self._situation.copied_bytes))

    def _ask_for_leaders(self, i: int) -> None:
        while not self._over.wait(LEADERS_TICK_S):
            with contextlib.suppress(Refused):
                row = self._members.ask_admin(i, {"status": False}, 1.0)["status"][0]
                with self._lock:
                    for number, group in enumerate([row, *row["further"]]):
                        if group["leader"] == row["id"] and group["term"] > self._leaders.get(number, (0, 0))[0]:
                            self._leaders[number] = (group["term"], i)

    def _judge_memory(self, life: Life) -> None:
        starting, limit = not life.has_served, self._situation.plan.memory
        earlier, life.peak_bytes = life.peak_bytes, max(life.peak_bytes, peak_bytes(life.process.pid))
        if earlier <= limit and (verdict := judges.memory_verdict(life.peak_bytes, limit, starting)):
            self._situation.report(verdict, f"n{life.member + 1}; the journal has its final peak")
        if life.peak_bytes > MEMORY_FACTOR_MOST * limit:
            self._situation.abandon(f"a member takes over {MEMORY_FACTOR_MOST} times its memory limit", f"n{life.member + 1}")
            life.process.kill()

    def _judge_exit(self, life: Life, code: int) -> None:
        i = life.member
        self._situation.note(f"n{i + 1} has ended with {code}, after a peak of {life.peak_bytes // MIB} MiB")
        if self._members.found_no_room(life):
            self._situation.tally["starts without room"] += 1
            life.may_start_again = True
        elif verdict := judges.exit_verdict(code, life.sent, i in self._members.damaged):
            complaint = self._members.last_complaint(i)
            self._situation.abandon(f"{verdict}: {complaint[:120]}",
                                    f"n{i + 1}: {complaint}\ndamage: {self._members.damaged or 'none'}")

    def _await_service(self, i: int) -> None:
        """Notices the end of each start, and measures a lower bound of its idle time."""
        while not self._over.wait(0.02):
            life = self._members.lives.get(i)
            if life is None or life.has_served:
                continue
            refused_at = life.began
            while life.process.poll() is None and not self._over.wait(0.02):
                asked_at = time.monotonic()
                if self._members.serves(i, 0.02 if self._members.nodes == 1 and asked_at < life.began + 1 else 1.0):
                    self.idle_at_starts.append(refused_at - life.began - sum(busy_seconds(life.process.pid).values()))
                    self._judge_memory(life)
                    life.has_served = True
                    break
                refused_at = asked_at
