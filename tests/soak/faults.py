"""Faults that a cluster must survive, one after the other, and the steps that the manual asks of an operator."""

import contextlib
import shutil
import signal
import subprocess
import time
from collections.abc import Callable

import damage
from client import Client
from draws import Draws
from limits import IO_ERROR_EXIT_CODE
from refusals import TRANSIENT, Refused
from situation import Situation
from workloads.accounts import may_administer
from workloads.ledger import Ledger

# The chance that a round has the fault.
CHANCES = {"restart": 0.3, "leave": 0.2, "outage": 0.25, "damage": 0.25, "pause": 0.3, "neighbour": 0.3, "move": 0.15, "learner": 0.1}
LEARNER_URLS = ("http://127.0.2.1:2380", "http://127.0.2.2:2380")  # nobody listens there


class Faults:
    """Runs on the main thread. One member has the bad disk, so a majority always keeps its files."""

    def __init__(self, situation: Situation, root: Client, ledger: Ledger) -> None:
        self._situation = situation
        self._members = situation.members
        self._root = root
        self._ledger = ledger
        self._draws = Draws(f"{situation.plan.seed}/faults")
        self._bad = self._draws.randrange(self._members.nodes)
        self.away: int | None = None

    def run(self, beside: Callable[[], None]) -> None:
        """Calls `beside` before each fault."""
        while self._situation.loading():
            self._situation.sleep(min(self._draws.between(0.3, 4), self._situation.load_ends - time.monotonic()))
            beside()
            if self._situation.plan.faults and self._situation.loading():
                getattr(self, self._draws.choice(self._situation.plan.faults))()

    def _present(self) -> list[int]:
        return [i for i in range(self._members.nodes) if i != self.away]

    def _stop(self, i: int, number: signal.Signals | None = None) -> None:
        number = number or self._draws.choice((signal.SIGTERM, signal.SIGKILL))
        self._situation.note(f"{number.name} to n{i + 1}")
        self._members.signal(i, number)
        if not self._situation.wait_for(lambda: not self._members.runs(i)):
            raise self._situation.abandon("a member does not stop", f"n{i + 1}: {self._members.last_complaint(i)}")

    def _start(self, i: int) -> None:
        self._situation.note(f"starts n{i + 1}")
        self._situation.tally["restarts"] += 1
        self._members.start(i)

    def _has_served(self, i: int) -> bool:
        return self._members.runs(i) and self._members.lives[i].has_served

    def await_service(self) -> None:
        """Every member must serve after its start. Load may delay that, so the time limit begins when the load ends."""
        def all_serve() -> bool:
            if self._bad in self._members.damaged and self._bad != self.away and not self._members.runs(self._bad):
                self._revive(self._bad)
            for i in self._present():
                if self._members.lives[i].may_start_again:
                    self._start(i)
            return all(map(self._has_served, self._present()))

        while self._situation.loading() and not all_serve():
            self._situation.sleep(0.02)
        if not self._situation.wait_for(all_serve):
            late = next((i for i in self._present() if not self._has_served(i)), self._bad)
            complaint = self._members.last_complaint(late)
            raise self._situation.abandon(f"a member does not serve after its start: {complaint[:120]}",
                                          f"n{late + 1}: {complaint}\ndamage: {self._members.damaged or 'none'}")

    def _revive(self, i: int) -> None:
        """The member has refused its damaged files. See "Replace a lost member" in docs/operating/backup.md."""
        self.come_back()
        life = self._members.lives[i]
        # A member that meets the damage while it serves repairs it at its next start.
        if life.process.returncode != IO_ERROR_EXIT_CODE or not life.has_served:
            other = next(j for j in self._present() if j != i)
            self._situation.note(f"replaces n{i + 1}")
            attempts: list[subprocess.CompletedProcess[str]] = []

            def replace() -> bool:
                attempts.append(self._members.admin(other, "member", "replace", f"n{i + 1}", "--no-wait"))
                return attempts[-1].returncode == 0

            if not self._situation.wait_for(replace):
                raise self._situation.abandon("a damaged member cannot be replaced", attempts[-1].stderr)
            self._situation.tally["replaced members"] += 1
            shutil.rmtree(self._members.data(i))
            self._members.data(i).mkdir(0o700)
            self._members.join_at_next_start(i, other)
        self._start(i)

    def come_back(self) -> None:
        if self.away is not None:
            self._start(self.away)
            self.away = None

    # ---- the faults

    def restart(self) -> None:
        i = self._draws.choice(self._present())
        self._stop(i)
        self._situation.sleep(self._draws.between(0.01, 3))
        self._start(i)
        self.await_service()

    def leave(self) -> None:
        """A member stays away, or returns."""
        if self.away is not None and self._draws.maybe(0.3):
            self.come_back()
            self.await_service()
        elif self.away is None and self._members.nodes > 1 and not self._members.damaged:
            self.away = self._draws.choice(self._present())
            self._stop(self.away)

    def outage(self) -> None:
        """All members go down one after the other, and return in any order."""
        for i in self._draws.sample(self._present(), len(self._present())):
            self._stop(i)
            self._situation.sleep(self._draws.between(0.01, 0.5))
        for i in self._draws.sample(self._present(), len(self._present())):
            self._start(i)
            self._situation.sleep(self._draws.between(0.01, 0.5))
        self.await_service()

    def damage(self) -> None:
        """An outage in which the bad disk damages a file. Mostly, the members that know least return first."""
        if self._members.nodes == 1:
            return
        self.come_back()
        self.await_service()
        kind = self._draws.choice((damage.FLIP, damage.CUT))
        sound = self._draws.sample([i for i in self._present() if i != self._bad], self._members.nodes - 1)
        first, rest = sound[:len(sound) // 2], sound[len(sound) // 2:]
        for i in first:
            self._stop(i)
        self._ledger.write_for(self._root, self._draws.between(0.2, 1.5))
        for i in [self._bad, *rest] if self._draws.maybe(0.8) else [*rest, self._bad]:
            # After a kill, nobody can tell a flipped bit in the last write from a torn write.
            self._stop(i, signal.SIGTERM if i == self._bad and kind == damage.FLIP else None)
        values = [written.value for written in self._ledger.acknowledged().values()]
        self._members.damaged[self._bad] = kind
        self._situation.tally["damaged files"] += 1
        self._situation.note(f"n{self._bad + 1} has {damage.damage(self._draws, self._members.data(self._bad), kind, values)}")
        order = [self._bad, *first, *rest]
        if self._draws.maybe(0.3):
            self._draws.shuffle(order)
        for started, i in enumerate(order):
            if started == len(order) // 2 + 1 and self._situation.wait_for(lambda: any(map(self._has_served, order)), 1.5):
                self._ledger.audit_for(self._root, 0.4)  # the majority serves alone
            self._start(i)
        self.await_service()

    def pause(self) -> None:
        """The disks of one member, or of all, complete no write for a while."""
        seconds = self._draws.uniform(0.1, 8)
        chosen = self._present() if self._draws.maybe(0.7) else [self._draws.choice(self._present())]
        if self._members.volumes[0].can_pause:
            self._situation.note(f"pauses the disks of {' '.join(f'n{i + 1}' for i in chosen)} for {seconds:.1f} s")
            self._members.frozen.update(chosen)
            for pause in [self._members.volumes[i].pause(seconds) for i in chosen]:
                pause.wait()
            self._members.frozen.clear()

    def neighbour(self) -> None:
        """Another program on a member's volume copies the data directory, fills the volume, or does both.

        The member may restart meanwhile, and the program then takes what has become free.
        """
        i = self._draws.choice(self._present())
        volume, copies, fills = self._members.volumes[i], self._draws.maybe(0.6), self._draws.maybe(0.8)
        files = volume.path / "neighbour"
        self._situation.note(f"a neighbour of n{i + 1}{' copies its files' * copies}{' fills its volume' * fills}")
        with contextlib.suppress(OSError):
            files.mkdir()
        try:
            if copies or fills:  # a copy can fill a small volume too
                self._members.crowded.add(i)
            if copies:
                subprocess.run(["cp", "-a", "--reflink=auto", self._members.data(i), files], capture_output=True, check=False)
            if fills:
                volume.fill(files / "filler")
            self._situation.sleep(self._draws.between(1, 5))
            for number in range(self._draws.choice((0, 0, 1, 3)) if i not in self._members.damaged else 0):
                self._stop(i)
                if fills:
                    volume.fill(files / f"filler{number}")
                self._start(i)
                if not self._situation.wait_for(lambda: self._has_served(i), 1.5):
                    break
        finally:
            shutil.rmtree(files, ignore_errors=True)
            self._members.crowded.discard(i)
        self.await_service()

    def move(self) -> None:
        """Hands the leadership over. The target may lag or fail meanwhile, so a refusal is no finding."""
        name = f"n{self._draws.choice(self._present()) + 1}"
        self._situation.note(f"moves the leadership to {name}")
        self._root.close()
        with contextlib.suppress(Refused):
            at = self._root.member()
            rows = self._members.ask_admin(at, {"members": None})["members"]["rows"]
            leaders = [int(row["name"][1:]) - 1 for row in rows if row["leader"]]
            if leaders and may_administer(self._root) and self._draws.maybe(0.5):
                target = next(row["id"] for row in rows if row["name"] == name)
                self._root.channel(leaders[0]).call("Maintenance/MoveLeader", {"targetID": target})
            else:
                self._members.ask_admin(at, {"leaderTransfer": name})
            self._situation.tally["transfers of the leadership"] += 1

    def learner(self) -> None:
        """Adds a learner that never starts, changes its address, and removes it."""
        if not may_administer(self._root) or self.away is not None or self._members.damaged:
            return
        self._situation.note("adds and removes a learner")
        self._root.close()
        # Changes of members are refused while another one is in progress, or while a member seems unhealthy.
        with contextlib.suppress(Refused):
            channel = self._root.channel(self._root.member())
            added = channel.call("Cluster/MemberAdd", {"peerURLs": LEARNER_URLS[:1], "isLearner": True}).member.ID
            channel.call("Cluster/MemberUpdate", {"ID": added, "peerURLs": LEARNER_URLS[1:]})
            self._situation.tally["learners"] += 1
            channel.call("Cluster/MemberPromote", {"ID": added}, 1)
            raise self._situation.abandon("a learner that never started is promoted")

        def remove(at: int) -> None:
            for member in self._root.channel(at).call("Cluster/MemberList", {"linearizable": True}).members:
                if set(member.peerURLs) & set(LEARNER_URLS):
                    self._root.channel(at).call("Cluster/MemberRemove", {"ID": member.ID})

        def is_removed() -> bool:
            at, began = self._root.member(), time.monotonic()
            try:
                remove(at)
                return True
            except Refused as refusal:
                if refusal.kind in TRANSIENT:
                    self._root.judge("Cluster/MemberRemove", refusal, at, began)
                return False

        if not self._situation.wait_for(is_removed):
            raise self._situation.abandon("a learner cannot be removed")
