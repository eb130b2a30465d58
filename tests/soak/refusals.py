"""Sorts the errors of both protocols into the kinds that the manual describes."""

import enum


class Kind(enum.Enum):
    UNAVAILABLE = enum.auto()  # no connection, no leader, or no answer in time. A write may have taken effect
    OVERLOADED = enum.auto()
    NO_SPACE = enum.auto()
    TOKEN = enum.auto()
    DENIED = enum.auto()
    COMPACTED = enum.auto()
    FUTURE = enum.auto()
    ABSENT = enum.auto()  # a key, lease, session, user, role, grant or member
    EXISTS = enum.auto()
    ANSWER_TOO_LARGE = enum.auto()
    OTHER = enum.auto()


# Any request may get these for a while.
TRANSIENT = (Kind.UNAVAILABLE, Kind.OVERLOADED, Kind.NO_SPACE, Kind.TOKEN)


class Refused(Exception):
    def __init__(self, kind: Kind, text: str) -> None:
        super().__init__(text)
        self.kind = kind


# It ends when the other members answer. See docs/reference/keyspace-rules.md.
LOST_ROUTES = "its file 'routes' is damaged"

# etcd's clients tell its errors apart by their texts.
ETCD_ERRORS = (
    ("UNKNOWN", "too many requests", Kind.OVERLOADED),
    # Other clients have written more than history.pinned_bytes_max before a large answer was read.
    ("UNKNOWN", "its answer could not be read: etcdserver: mvcc: required revision has been compacted", Kind.OVERLOADED),
    ("UNKNOWN", "Stream removed", Kind.UNAVAILABLE),
    ("UNKNOWN", "database space exceeded", Kind.NO_SPACE),  # from locks and elections, as in etcd
    ("UNKNOWN", "etcdserver: request timed out", Kind.UNAVAILABLE),  # likewise
    ("UNKNOWN", "etcdserver: leader changed", Kind.UNAVAILABLE),  # likewise
    ("UNKNOWN", "etcdserver: server stopped", Kind.UNAVAILABLE),  # likewise, and while a large answer is read
    ("UNKNOWN", "election: no leader", Kind.ABSENT),
    ("RESOURCE_EXHAUSTED", "too many requests", Kind.OVERLOADED),
    ("RESOURCE_EXHAUSTED", "the client does not read", Kind.OVERLOADED),
    ("RESOURCE_EXHAUSTED", "database space exceeded", Kind.NO_SPACE),
    ("RESOURCE_EXHAUSTED", "the answer would take more than", Kind.ANSWER_TOO_LARGE),
    ("RESOURCE_EXHAUSTED", "sorted_answer_bytes_max", Kind.ANSWER_TOO_LARGE),
    ("RESOURCE_EXHAUSTED", "the keys or leases take more memory", Kind.ANSWER_TOO_LARGE),
    ("UNAUTHENTICATED", "invalid auth token", Kind.TOKEN),
    ("PERMISSION_DENIED", "permission denied", Kind.DENIED),
    ("OUT_OF_RANGE", "compacted", Kind.COMPACTED),
    ("OUT_OF_RANGE", "future revision", Kind.FUTURE),
    ("NOT_FOUND", "not found", Kind.ABSENT),
    ("INVALID_ARGUMENT", "key not found", Kind.ABSENT),
    ("FAILED_PRECONDITION", "not found", Kind.ABSENT),
    ("FAILED_PRECONDITION", "is not granted", Kind.ABSENT),
    ("FAILED_PRECONDITION", "already exists", Kind.EXISTS),
    ("FAILED_PRECONDITION", "not leader", Kind.UNAVAILABLE),
    ("FAILED_PRECONDITION", LOST_ROUTES, Kind.UNAVAILABLE),
    ("INTERNAL", "RST_STREAM", Kind.UNAVAILABLE),
    ("UNAVAILABLE", "", Kind.UNAVAILABLE),
    ("DEADLINE_EXCEEDED", "", Kind.UNAVAILABLE),
    ("CANCELLED", "", Kind.UNAVAILABLE),
)

# See wire/request_error.hpp and daemon/kv/result.hpp.
NATIVE_STORE_CODE = 12
NATIVE_ERRORS = {**dict.fromkeys((1, 3, 4, 5, 6, 11), Kind.UNAVAILABLE), 2: Kind.OVERLOADED, 7: Kind.NO_SPACE, 9: Kind.DENIED}
STORE_ERRORS = {1: Kind.COMPACTED, 2: Kind.FUTURE, 12: Kind.ANSWER_TOO_LARGE, 30: Kind.TOKEN, 31: Kind.DENIED,
                **dict.fromkeys((4, 7, 18, 36, 39, 41, 43), Kind.ABSENT), **dict.fromkeys((25, 37, 40), Kind.EXISTS)}


def of_etcd_api(status: str, text: str) -> Refused:
    kind = next((kind for code, part, kind in ETCD_ERRORS if code == status and part in text), Kind.OTHER)
    return Refused(kind, f"{status}: {text}")


def of_native(code: int, store_code: int, text: str) -> Refused:
    if code == NATIVE_STORE_CODE:
        return Refused(STORE_ERRORS.get(store_code, Kind.OTHER), f"store error {store_code}: {text}")
    return Refused(Kind.UNAVAILABLE if LOST_ROUTES in text else NATIVE_ERRORS.get(code, Kind.OTHER), f"error {code}: {text}")
