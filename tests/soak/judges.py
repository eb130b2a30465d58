"""The rules by which the soak judges. They see only figures from outside the members, and read no clock.

A verdict is a sentence, or None if all is well.
"""

import bisect
import dataclasses
import math
import signal
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import limits
from limits import MIB
from refusals import Kind

# A member may refuse its damaged data directory with these codes, see docs/operating/troubleshooting.md.
DAMAGE_EXIT_CODES = (70, 71, 74)


class FairClock:
    """Counts the time in which the members could have worked, but did not. A slow machine does not advance it much."""

    TICK_MOST_S = 0.25  # a longer time between two ticks is a stall of the machine
    BUSY_RATE = 0.1  # a member that spins for ever must run out of time too

    def __init__(self) -> None:
        self.seconds = 0.0

    def tick(self, elapsed: float, busy: float) -> None:
        """`busy` is the longest time for which a thread of a member ran, or waited for a CPU."""
        if elapsed > 0:
            self.seconds += min(elapsed, self.TICK_MOST_S) * max(self.BUSY_RATE, 1 - busy / elapsed)


def memory_verdict(peak: int, limit: int, starting: bool) -> str | None:
    if peak <= limit:
        return None
    when = "during its start" if starting else "while it serves"
    return f"a member with a limit of {limit // MIB} MiB takes more {when}: {math.ceil(peak / MIB)} MiB"


def exit_verdict(code: int, sent: signal.Signals | None, damaged: bool) -> str | None:
    """`sent` is the signal that the soak has sent to the member."""
    if sent is not None and code in (0, -sent) or damaged and code in DAMAGE_EXIT_CODES:
        return None
    return f"a member ends with {signal.Signals(-code).name}" if code < 0 else f"a member exits with code {code}"


def lone_start_verdict(idle_seconds: Sequence[float]) -> str | None:
    """A cluster of one has nobody to wait for. One slow start may be the machine's fault, so all must be slow."""
    if len(idle_seconds) < 3 or min(idle_seconds) < 0.8 * limits.ELECTION_TIMEOUT_S:
        return None
    return f"the only member is idle for {min(idle_seconds) * 1000:.0f} ms or more at each start"


@dataclasses.dataclass(frozen=True)
class Written:
    value: bytes
    revision: int


def lost_writes(acknowledged: Mapping[bytes, Written], found: Mapping[bytes, Written]) -> list[bytes]:
    """The keys were written once. Keys that nobody acknowledged may exist or not."""
    return [key for key, written in acknowledged.items() if found.get(key) != written]


@dataclasses.dataclass(frozen=True)
class Sample:
    """The cluster at the end of one tick of the monitor. Members are numbered from 0."""

    time: float
    idle: float = 0  # the seconds of this tick in which neither a member nor the clients needed a CPU
    down: frozenset[int] = frozenset()  # stopped, stopping or starting
    without_disk: frozenset[int] = frozenset()  # its volume is frozen, or a neighbour fills it
    leaders: frozenset[int] = frozenset()  # the last known one of each group
    term: int = 0  # the sum of all groups' terms
    resident: Mapping[int, int] = dataclasses.field(default_factory=dict)  # bytes of memory
    descriptors: Mapping[int, int] = dataclasses.field(default_factory=dict)  # an upper bound of its connections
    written: int = 0  # an upper bound of the bytes that have ever entered a member's history


def between(samples: Sequence[Sample], begin: float, end: float) -> Sequence[Sample]:
    """The samples of this time, and the nearest one on each side."""
    first = bisect.bisect_left(samples, begin, key=lambda sample: sample.time)
    return samples[max(0, first - 1):bisect.bisect_right(samples, end, key=lambda sample: sample.time) + 1]


def longest_stall(samples: Sequence[Sample]) -> float:
    return max((later.time - earlier.time for earlier, later in zip(samples, samples[1:])), default=0)


@dataclasses.dataclass(frozen=True)
class Failure:
    kind: Kind
    member: int  # the one that was asked
    dialed: float
    began: float
    ended: float


# A cluster gets this time to elect a leader after a fault, and a member gets it to catch up.
RECOVERY_S = 2.0
# The monitor may see a cause this much later than a client sees its effect.
NOTICE_S = 1.0
# Above this share of its memory limit, a member may give up answers and connections.
SHORT_OF_MEMORY = 0.75


def failure_verdict(failure: Failure, samples: Sequence[Sample], members: int, memory: int) -> str | None:
    """A request may fail for a fault of its own member, of a leader or of the quorum. Another follower is no excuse."""
    asked, during = failure.member, between(samples, failure.began, failure.ended)
    if failure.kind is Kind.DISCONNECTED:
        # A client notices the end of an idle connection only with its next request.
        if any(asked in sample.down for sample in between(samples, failure.dialed, failure.ended)):
            return None
        # See "When the heap is full" in docs/operating/memory.md. The member keeps memory free for its stores to grow.
        if any(sample.descriptors.get(asked, 0) > limits.assured_connections(memory)
               and sample.resident.get(asked, 0) + limits.capacity(memory) > SHORT_OF_MEMORY * memory for sample in during):
            return None
        return "loses its connection to a member that runs"

    around = between(samples, failure.began - RECOVERY_S, failure.ended + NOTICE_S)
    if any(asked in sample.down | sample.without_disk for sample in around):
        return None
    if failure.kind is Kind.ANSWER_LOST:
        # See "Large answers of writes" in docs/internals/client-protocols.md.
        if (during[-1].written - during[0].written > limits.pinned_bytes(memory)
                or any(sample.resident.get(asked, 0) > SHORT_OF_MEMORY * memory for sample in during)):
            return None
        return "takes effect and loses its answer, although the member has memory for it"

    for sample in around:
        faulty = sample.down | sample.without_disk
        if faulty & sample.leaders or 2 * len(faulty) >= members or sample.term != around[0].term:
            return None
    if failure.kind is Kind.NO_LEADER:
        return None if longest_stall(around) > limits.ELECTION_TIMEOUT_S else "finds no leader, although the leader and a majority work"
    if sum(sample.idle for sample in during[1:]) < (during[-1].time - during[0].time) / 2:
        return None
    return "is not served in time, although its member, the leader and a majority are idle"


class Renewal(NamedTuple):
    time: float
    member: int


@dataclasses.dataclass
class Renewals:
    """The renewals that a holder has sent, from the last acknowledged one on."""

    ttl: float
    sent: list[Renewal]

    def acknowledge(self, sent_at: float) -> None:
        self.sent = [renewal for renewal in self.sent if renewal.time >= sent_at] or self.sent

    def verdict(self, ended_at: float, samples: Sequence[Sample]) -> str | None:
        """Judges the lease's end by docs/internals/leases.md: neither an outage nor one election may end it."""
        since = self.sent[0].time
        if ended_at - since < 0.95 * self.ttl:
            return "a lease ends before its TTL has passed since an acknowledged renewal"
        # A renewal is lost if its own member is down. The holder sends four in each TTL, so one may be lost.
        arrived = [since, *(at for at, member in self.sent[1:]
                            if not any(member in sample.down for sample in between(samples, at, at + self.ttl / 8))), ended_at]
        longest_gap = max(later - earlier for earlier, later in zip(arrived, arrived[1:]))
        during = between(samples, since, ended_at)
        elections = len({sample.term for sample in during}) - 1
        if longest_gap > 0.6 * self.ttl or longest_stall(during) > self.ttl / 4 or elections > 1:
            return None
        return "a lease ends although its holder sent every renewal in time"


class SpaceJudge:
    """Judges `no_space` under load. Clients that are refused together count once, and so does a short episode."""

    MOMENTS_MOST = 10
    MOMENT_S = 0.1

    def __init__(self) -> None:
        self._moments: set[int] = set()

    def refused(self, now: float, keys_fit: bool, volumes_have_space: bool) -> str | None:
        if not (keys_fit and volumes_have_space):
            return None
        self._moments.add(int(now / self.MOMENT_S))
        return "puts are refused under load although the keys fit" if len(self._moments) > self.MOMENTS_MOST else None
