"""Sorts the errors of both protocols into the kinds that the manual describes."""

import enum
import time


class Kind(enum.Enum):
    # After these three, a write may have taken effect.
    DISCONNECTED = enum.auto()
    NO_LEADER = enum.auto()
    TIMEOUT = enum.auto()
    ANSWER_LOST = enum.auto()  # the write has taken effect
    BEHIND = enum.auto()  # the member still loads what the others have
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


UNAVAILABLE = (Kind.DISCONNECTED, Kind.NO_LEADER, Kind.TIMEOUT, Kind.BEHIND)
# Each of these is a finding unless judges.failure_verdict() finds its cause.
NEED_A_CAUSE = (*UNAVAILABLE, Kind.ANSWER_LOST)
# A client repeats its request after these.
TRANSIENT = (*NEED_A_CAUSE, Kind.OVERLOADED, Kind.NO_SPACE, Kind.TOKEN)


class Refused(Exception):
    def __init__(self, kind: Kind, text: str) -> None:
        super().__init__(text)
        self.kind = kind
        self.time = time.monotonic()


# It ends when the other members answer. See docs/reference/keyspace-rules.md.
LOST_ROUTES = "its file 'routes' is damaged"
DROPPED_REPLY = "there was no memory for its large answer"

# etcd's clients tell its errors apart by their texts.
ETCD_ERRORS = (
    ("UNKNOWN", "its answer could not be read", Kind.ANSWER_LOST),
    ("UNKNOWN", "too many requests", Kind.OVERLOADED),
    ("UNKNOWN", "Stream removed", Kind.DISCONNECTED),
    ("UNKNOWN", "database space exceeded", Kind.NO_SPACE),  # from locks and elections, as in etcd
    ("UNKNOWN", "etcdserver: request timed out", Kind.TIMEOUT),  # likewise
    ("UNKNOWN", "etcdserver: leader changed", Kind.NO_LEADER),  # likewise
    ("UNKNOWN", "etcdserver: server stopped", Kind.DISCONNECTED),  # likewise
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
    ("FAILED_PRECONDITION", "not leader", Kind.NO_LEADER),
    ("FAILED_PRECONDITION", LOST_ROUTES, Kind.BEHIND),
    ("INTERNAL", "RST_STREAM", Kind.DISCONNECTED),
    ("UNAVAILABLE", DROPPED_REPLY, Kind.ANSWER_LOST),
    ("UNAVAILABLE", "etcdserver: request timed out", Kind.TIMEOUT),
    ("UNAVAILABLE", "etcdserver: leader changed", Kind.NO_LEADER),
    ("UNAVAILABLE", "etcdserver: no leader", Kind.NO_LEADER),
    ("UNAVAILABLE", "this member loads a snapshot", Kind.BEHIND),
    ("UNAVAILABLE", "this member does not know the token yet", Kind.BEHIND),
    ("UNAVAILABLE", "this member no longer accepts the call's auth token", Kind.TOKEN),
    ("UNAVAILABLE", "the client does not read", Kind.OVERLOADED),
    ("UNAVAILABLE", "as many clients as limits.clients_max and its memory allow", Kind.OVERLOADED),
    ("UNAVAILABLE", "etcdserver: server stopped", Kind.DISCONNECTED),
    ("UNAVAILABLE", "etcdserver: ", Kind.NO_LEADER),  # the member names another reason why it cannot reach a leader
    ("UNAVAILABLE", "", Kind.DISCONNECTED),  # the words of gRPC's library
    ("DEADLINE_EXCEEDED", "", Kind.TIMEOUT),
    ("CANCELLED", "", Kind.DISCONNECTED),
)

# See wire/request_error.hpp and daemon/kv/result.hpp.
NATIVE_STORE_CODE = 12
NATIVE_ERRORS = {**dict.fromkeys((1, 3, 6), Kind.NO_LEADER), **dict.fromkeys((4, 5), Kind.TIMEOUT), 2: Kind.OVERLOADED,
                 7: Kind.NO_SPACE, 9: Kind.DENIED, 11: Kind.DISCONNECTED}
STORE_ERRORS = {1: Kind.COMPACTED, 2: Kind.FUTURE, 12: Kind.ANSWER_TOO_LARGE, 30: Kind.TOKEN, 31: Kind.DENIED,
                **dict.fromkeys((4, 7, 18, 36, 39, 41, 43), Kind.ABSENT), **dict.fromkeys((25, 37, 40), Kind.EXISTS)}


def of_etcd_api(status: str, text: str) -> Refused:
    kind = next((kind for code, part, kind in ETCD_ERRORS if code == status and part in text), Kind.OTHER)
    return Refused(kind, f"{status}: {text}")


def of_native(code: int, store_code: int, text: str) -> Refused:
    if code == NATIVE_STORE_CODE:
        return Refused(STORE_ERRORS.get(store_code, Kind.OTHER), f"store error {store_code}: {text}")
    kind = Kind.BEHIND if LOST_ROUTES in text else Kind.ANSWER_LOST if DROPPED_REPLY in text else NATIVE_ERRORS.get(code, Kind.OTHER)
    return Refused(kind, f"error {code}: {text}")
