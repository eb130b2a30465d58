"""The limits that docs/reference/limits.md and docs/operating/memory.md promise for default settings."""

KIB = 1 << 10
MIB = 1 << 20

REQUEST_BYTES = 1536 * KIB
TXN_OPERATIONS = 128
TXN_VISITS = 1_000_000
REQUESTS_IN_FLIGHT = 4096
LEASES_LISTED = 20_000
TTL_LEAST_S = 2
TTL_MOST_S = 9_000_000_000
NAME_BYTES = 1024
KEYSPACE_QUOTA_LEAST = 2 * MIB
FULL_SHARE = 0.8  # a store is never full below this share of its quota
WATCH_BYTES = 512
ELECTION_TIMEOUT_S = 0.3
IO_ERROR_EXIT_CODE = 74

# An upper bound of the memory of a key or a lease, besides its bytes.
RECORD_BYTES = 200


def capacity(memory: int) -> int:
    """The memory for all stores of a member, which is also the default quota."""
    return max(memory * 3 // 4 - 256 * MIB, memory // 3)


def history_bytes(memory: int) -> int:
    return memory // 16


def pinned_bytes(memory: int) -> int:
    return memory // 8


def watches_bytes(memory: int) -> int:
    return memory // 16


def assured_connections(memory: int) -> int:
    """A member keeps this many even if its heap is nearly full."""
    return memory // MIB


def connections(memory: int) -> int:
    return memory // (64 * KIB)
