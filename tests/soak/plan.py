"""The cluster, clients and faults of one round.

A round uses only a few of the workloads and faults (swarm testing: Groce et al., 2012). With all of them at once, each
would undo the state that another one needs.
"""

import dataclasses
from collections.abc import Sequence

import limits
from draws import Draws
from limits import MIB

FILE_SYSTEMS = ("tmpfs", "ext4", "xfs")
XFS_BYTES_LEAST = 320 * MIB
# This is below limits.FULL_SHARE, so the keys must always fit.
KEYS_SHARE = 0.7
# The manual asks for a volume of four times the store, and the reserve.
STORES_PER_VOLUME = 5
# Values that are nearly equal may have four times the size of their share of the memory.
PACKED_TIMES = 4


@dataclasses.dataclass(frozen=True)
class Keyspace:
    name: str
    quota: int
    keys_bytes: int  # the clients keep their keys below this


@dataclasses.dataclass(frozen=True)
class Plan:
    seed: int
    members: int
    memory: int
    volume: int
    file_system: str
    tls: bool
    users: bool
    keyspaces: tuple[Keyspace, ...]  # the first is `default`
    workloads: tuple[str, ...]
    faults: tuple[str, ...]
    seconds: float  # the load's duration
    groups: int = 1
    similar_values: bool = False  # otherwise they are random
    exceeds_memory: bool = False  # the quota of `default` does, and so may its keys
    standby: bool = False  # another cluster follows the busiest keyspace

    def __str__(self) -> str:
        features = ["TLS"] * self.tls + ["users"] * self.users + ["similar values"] * self.similar_values
        features += ["more keys than memory"] * self.exceeds_memory + ["a standby"] * self.standby
        if len(self.keyspaces) > 1:
            features.append(f"{len(self.keyspaces)} keyspaces" + f" in {self.groups} groups" * (self.groups > 1))
        return ", ".join([f"{self.members} x {self.memory // MIB} MiB on {self.volume // MIB} MiB of {self.file_system}",
                          *features, f"{self.seconds:.0f} s of {' '.join(self.workloads) or 'little load'}",
                          f"faults: {' '.join(self.faults) or 'none'}"])


def draw_keyspaces(draws: Draws, memory: int, volume: int) -> tuple[Keyspace, ...]:
    """Quotas may overcommit the memory, but the keys of all keyspaces together fit into memory and volume."""
    capacity = limits.capacity(memory)
    left = min(int(capacity * KEYS_SHARE), volume // STORES_PER_VOLUME - limits.history_bytes(memory))
    count = draws.size(12) if draws.maybe(0.4) else 0
    least = left // 4 // (count + 1)
    tenants = []
    for number in range(count):
        quota = draws.size(capacity // 2, limits.KEYSPACE_QUOTA_LEAST)
        keys_bytes = min(int(quota * KEYS_SHARE), left - least * (count - number))
        left -= keys_bytes
        tenants.append(Keyspace(f"t{number + 1}", quota, keys_bytes))
    return Keyspace("default", capacity, left), *tenants


def draw_plan(seed: int, workloads: dict[str, float], bystanders: dict[str, float], faults: dict[str, float],
              file_systems: Sequence[str] = FILE_SYSTEMS) -> Plan:
    """Workloads come with their weights, and the others with their chances. A missing file system becomes tmpfs."""
    draws = Draws(f"{seed}/plan")
    memory = draws.choice((128, 128, 128, 128, 256, 512)) * MIB
    volume = draws.size(8 * memory // MIB, memory // MIB // 2) * MIB
    file_system = draws.choice(FILE_SYSTEMS)
    if file_system not in file_systems or file_system == "xfs" and volume < XFS_BYTES_LEAST:
        file_system = "tmpfs"
    chosen = draws.choices(list(workloads), list(workloads.values()), k=draws.choice((0, 1, 1, 1, 2, 2, 3)))
    chosen += [name for name, chance in bystanders.items() if draws.maybe(chance)]
    plan = Plan(seed=seed, members=draws.choice((1, 1, 3, 3, 3, 3, 3, 3, 3, 5)), memory=memory, volume=volume,
                file_system=file_system, tls=draws.maybe(0.2), users=draws.maybe(0.2),
                keyspaces=draw_keyspaces(draws, memory, volume), workloads=tuple(chosen),
                faults=tuple(name for name, chance in faults.items() if draws.maybe(chance)),
                seconds=draws.between(6, 24), standby=Draws(f"{seed}/standby").maybe(0.25))
    if len(plan.keyspaces) > 1:
        plan = dataclasses.replace(plan, groups=draws.choice((1, 2, 4, 8)))
    if draws.maybe(0.6):
        return plan
    # A store that is filled to its memory limit would stop the other keyspaces too.
    if draws.maybe(0.5) or "overfill" in chosen:
        return dataclasses.replace(plan, similar_values=True)
    default = dataclasses.replace(plan.keyspaces[0], quota=(PACKED_TIMES + 1) * plan.keyspaces[0].quota)
    full_bytes = sum(k.keys_bytes for k in plan.keyspaces) + PACKED_TIMES * default.keys_bytes + limits.history_bytes(memory)
    return dataclasses.replace(plan, similar_values=True, exceeds_memory=True, keyspaces=(default, *plan.keyspaces[1:]),
                               volume=max(volume, (STORES_PER_VOLUME * full_bytes // MIB + 1) * MIB), workloads=("rewrite", *chosen))
