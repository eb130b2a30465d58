"""A client of one keyspace. It repeats requests as applications do, and judges each refusal."""

import collections
import contextlib
import itertools
import pathlib
import ssl
import threading
import time
from collections.abc import Callable, Collection, Iterator
from typing import Any, TypeVar

import etcd_api
import native
import translation
from capnp_codec import Struct
from cluster import QUORUMD
from draws import Draws
from etcd_api import Channel, Message
from judges import Failure
from members import DIES_WITH_PARENT
from plan import Keyspace
from refusals import NEED_A_CAUSE, TRANSIENT, UNAVAILABLE, Kind, Refused
from situation import SPACE_PATIENCE_S, Abandoned, Situation
from translation import Fields

T = TypeVar("T")

PASSWORD = "sesame"
# A request that fails this often at a member that serves others has no excuse.
FAILURES_MOST = 4
# An excuse for `no_space` lasts this long, because members need time to free space.
EXCUSE_S = 5.0


class EpisodeOver(Exception):
    """The load has ended, or a request has failed for good."""


class Store:
    """The state that the clients of a keyspace share."""

    def __init__(self, keyspace: Keyspace) -> None:
        self.keyspace = keyspace
        self.name = keyspace.name
        self.has_users = False
        self.tokens: dict[str, str] = {}  # by user
        self._lock = threading.Lock()
        self._free = keyspace.keys_bytes

    def reserve(self, size: int) -> None:
        with self._lock:
            self._free = max(0, self._free - size)

    @contextlib.contextmanager
    def budget(self, choose: Callable[[int], int]) -> Iterator[int]:
        """Lends a part of the space for keys. `choose` gets the free bytes. After an exception, the keys still exist."""
        with self._lock:
            taken = min(self._free, choose(self._free))
            self._free -= taken
        yield taken
        with self._lock:
            self._free += taken


class Client:
    """Belongs to one thread. If the keyspace has users, `app` may read and write all keys, and `root` may do all."""

    def __init__(self, situation: Situation, store: Store, name: str, user: str = "app") -> None:
        self.situation = situation
        self.members = situation.members
        self.store = store
        self.name = name
        self.user = user
        self.draws = Draws(f"{situation.plan.seed}/{name}")
        # The number of these draws depends on timing, so they must not shift the others.
        self.routes = Draws(f"{situation.plan.seed}/{name}/routes")
        self.ca = pathlib.Path(self.members.file("ca.crt")).read_bytes() if situation.plan.tls else None
        self.tls = ssl.create_default_context(cadata=self.ca.decode()) if self.ca else None
        self._channels: dict[int, Channel] = {}
        self._connections: dict[int, native.Connection] = {}
        self._closed_at = time.monotonic()  # no connection is older

    def close(self) -> None:
        """Further requests dial again."""
        self._closed_at = time.monotonic()
        while self._channels:
            self._channels.popitem()[1].close()
        while self._connections:
            self._connections.popitem()[1].close()

    def member(self) -> int:
        """Any member that runs: a leader, a follower, or sometimes one that still starts."""
        while not (running := self.members.running()):
            self.situation.sleep(0.05)
        serving = [i for i in running if self.members.lives[i].has_served]
        return self.routes.choice(serving if serving and self.routes.maybe(0.9) else running)

    def command(self, members: Collection[int], *words: str) -> list[str]:
        """The command line of `quorumd WORDS` for these endpoints."""
        endpoints = ",".join(self.members.address(i, self.store.name) for i in members)
        user = ["--user", f"{self.user}:{PASSWORD}"] if self.store.has_users else []
        return [*DIES_WITH_PARENT, QUORUMD, "--endpoint", endpoints, *self.members.options(), *user, *words]

    # ---- single attempts

    def token(self, at: int) -> str:
        if self.store.has_users and self.user not in self.store.tokens:
            with contextlib.closing(self._dial(at)) as connection:
                reply = connection.call({"password": {"what": 0, "name": self.user, "password": PASSWORD}})
            self.store.tokens[self.user] = reply["outcome"]["logIn"]["token"]
        return self.store.tokens.get(self.user, "")

    def channel(self, at: int) -> Channel:
        if at not in self._channels:
            self._channels[at] = Channel(self.members.address(at, self.store.name), self.ca)
        self._channels[at].token = self.token(at)
        return self._channels[at]

    def _dial(self, at: int) -> native.Connection:
        by_greeting = self.routes.maybe(0.5)
        host, port = self.members.address(at, "default" if by_greeting else self.store.name).split(":")
        return native.Connection((host, int(port)), self.tls, self.store.name if by_greeting else "default")

    def new_connection(self, at: int) -> native.Connection:
        hello = {"versionMin": 1, "versionMax": 1, "software": "soak", "bulk": self.routes.maybe(0.1), "token": self.token(at)}
        connection = self._dial(at)
        try:
            connection.call({"hello": hello})
        except Refused:
            connection.close()
            raise
        return connection

    def connection(self, at: int) -> native.Connection:
        if at not in self._connections or self._connections[at].closed:
            self._connections[at] = self.new_connection(at)
        return self._connections[at]

    def call(self, at: int, method: str, fields: Fields, natively: bool, timeout: float = native.TIMEOUT_S) -> Message:
        if not natively:
            return self.channel(at).call(method, fields, timeout)
        reply = self.connection(at).call(translation.request(method, fields), timeout)
        return etcd_api.describe(method)[2](**translation.response(method, reply))

    # ---- requests that must succeed

    def ask(self, method: str, accepted: Collection[Kind] = (), **fields: Any) -> Message:
        """Over gRPC. Returns None after an accepted refusal."""
        return self.insist(method, lambda at: self.channel(at).call(method, fields), accepted)

    def ask_either(self, method: str, accepted: Collection[Kind] = (), **fields: Any) -> Message:
        natively = self.routes.maybe(0.5)
        return self.insist(label(method, natively), lambda at: self.call(at, method, fields, natively), accepted)

    def ask_native(self, name: str, request: Fields, accepted: Collection[Kind] = ()) -> Any:
        return self.insist(label(name, True), lambda at: self.connection(at).call(request), accepted)

    def insist(self, what: str, attempt: Callable[[int], T], accepted: Collection[Kind] = ()) -> T | None:
        """Repeats the attempt while faults or load explain its failure. It must succeed when they have ended."""
        patience, space_patience = self.situation.patience(), self.situation.patience(SPACE_PATIENCE_S)
        at, failures = self.member(), 0
        while True:
            was_calm, began = self.situation.calm_since is not None, time.monotonic()
            try:
                answer = attempt(at)
                self.situation.tally[what] += 1
                return answer
            except Refused as refusal:
                if refusal.kind in accepted:
                    return None
                self.judge(what, refusal, at, began)
                if refusal.kind is Kind.NO_SPACE and space_patience():
                    raise self._stays_full(at) from None
                if patience():
                    raise self.situation.abandon(f"{what} fails after the load: {refusal}", f"at n{at + 1}") from None
                if was_calm and refusal.kind in UNAVAILABLE and self.members.runs(at) and self._is_idle(at):
                    failures += 1
                    if failures == FAILURES_MOST:
                        self.situation.report(f"{what} fails at a member that serves others", f"n{at + 1}: {refusal}")
                        raise EpisodeOver() from None
                else:
                    at = self.member()
            self.situation.sleep(0.1)

    def _is_idle(self, at: int) -> bool:
        """Whether the member serves, and has time to spare. Then the machine's speed does not explain a failure."""
        began = self.situation.clock.seconds
        self.situation.sleep(0.3)
        return self.situation.clock.seconds - began > 0.15 and self.members.serves(at)

    def _stays_full(self, at: int) -> Abandoned:
        if not self.members.keys_fit(at):
            # Puts with an unknown outcome can take effect after the deletion of their keys.
            self.situation.abandoned = True
            self.situation.tally["rounds that ended with a store that was really full"] += 1
            return Abandoned()
        where = " on a tight volume" if time.monotonic() < self.situation.volume_was_tight + EXCUSE_S else ""
        return self.situation.abandon(f"puts stay refused in {self._place()}{where} after the load", self.alarms())

    def _place(self) -> str:
        return "`default`" if self.store.name == "default" else "a tenant's keyspace"

    def alarms(self) -> str:
        alarms = self.members.admin(self.member(), "--keyspace", self.store.name, "alarm", "list").stdout.strip()[:600]
        return f"{alarms}\nfree MiB: " + " ".join(str(volume.free_bytes() >> 20) for volume in self.members.volumes)

    def judge(self, what: str, refusal: Refused, at: int, began: float) -> None:
        """Judges an attempt at that member. Raises EpisodeOver unless it is worth repeating the request."""
        situation, now = self.situation, time.monotonic()
        if situation.abandoned:
            raise Abandoned()
        if refusal.kind not in TRANSIENT or refusal.kind is Kind.OVERLOADED and situation.quiet:
            situation.report(f"{what} is refused within the limits: {refusal}", f"in {self.store.name}")
            raise EpisodeOver()
        if refusal.kind in NEED_A_CAUSE:
            failure = Failure(refusal.kind, at, min(self._closed_at, began), began, refusal.time)
            situation.failures.append((what, str(refusal), failure))
        if refusal.kind is Kind.TOKEN:
            self.store.tokens.pop(self.user, None)
        if refusal.kind in (Kind.TOKEN, *UNAVAILABLE):
            self.close()  # an idle channel of gRPC takes seconds to notice that its member is back
        if refusal.kind is Kind.NO_SPACE and situation.loading():
            keys_fit = now > situation.store_was_overfilled + EXCUSE_S and self.members.keys_fit(self.member())
            if verdict := situation.space.refused(now, keys_fit, now > situation.volume_was_tight + EXCUSE_S):
                situation.report(f"{verdict} into {self._place()}", self.alarms())

    # ---- many requests at once

    def send_all(self, at: int, method: str, requests: Iterator[tuple[int, Fields]], width: int, natively: bool,
                 take: Callable[[int, Refused | None], None], connections: int = 1) -> None:
        """One attempt for each request, until the load ends. `take` gets its number, from 1 on, and its outcome."""
        requests = itertools.takewhile(lambda _: self.situation.loading(), requests)
        if natively:
            self._send_natively(at, method, requests, width, take, connections)
            return
        channel = self.channel(at)
        window: collections.deque[tuple[int, Any]] = collections.deque()

        def finish_oldest() -> None:
            number, future = window.popleft()
            try:
                etcd_api.finish(future)
            except Refused as refusal:
                take(number, refusal)
            else:
                take(number, None)

        for number, fields in requests:
            window.append((number, channel.begin(method, fields)))
            if len(window) >= width:
                finish_oldest()
        while window:
            finish_oldest()

    def _send_natively(self, at: int, method: str, requests: Iterator[tuple[int, Fields]], width: int,
                       take: Callable[[int, Refused | None], None], connections: int) -> None:
        def frames() -> Iterator[tuple[int, bytes]]:
            last, frame = None, b""
            for number, fields in requests:
                if fields is not last:
                    last, frame = fields, native.frame(translation.request(method, fields))
                yield number, frame

        def take_reply(reply: Struct) -> None:
            take(reply["id"], native.refusal_in(reply))

        with contextlib.ExitStack() as stack:
            further = [stack.enter_context(contextlib.closing(self.new_connection(at))) for _ in range(connections - 1)]
            native.exchange([self.connection(at), *further], frames(), width, take_reply)

    def complete_all(self, method: str, count: int, make: Callable[[int], Fields], width: int, natively: bool,
                     accepted: Collection[Kind] = ()) -> None:
        """Repeats each of the requests until it has succeeded. Raises EpisodeOver when the load ends."""
        pending = set(range(1, count + 1))
        what = label(method, natively)

        def take(number: int, refusal: Refused | None) -> None:
            if refusal is None or refusal.kind in accepted:
                pending.discard(number)
                self.situation.tally[what] += 1
            else:
                refused[refusal.kind] = refusal

        while pending:
            if not self.situation.loading():
                raise EpisodeOver()
            refused: dict[Kind, Refused] = {}
            at, began = self.member(), time.monotonic()
            try:
                self.send_all(at, method, ((n, make(n - 1)) for n in sorted(pending) if not refused), width, natively, take)
            except Refused as failure:
                refused[failure.kind] = failure
            for refusal in refused.values():
                self.judge(what, refusal, at, began)
                self.situation.sleep(0.05)


def label(method: str, natively: bool) -> str:
    return f"native {method}" if natively else method
