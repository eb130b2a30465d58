"""Small puts that are remembered once they are acknowledged. Every round writes them."""

import itertools
import threading
import time
from collections.abc import Callable

from client import Client
from judges import Written, lost_writes
from refusals import Refused
from workloads.population import folder

PREFIX = b"ledger/"
PAUSE_S = 0.04
TIMEOUT_S = 0.5  # short, so that the writer soon tries another member
# The keys stay until the round ends.
KEYS_MOST = 1000
BYTES = 200 << 10


class Ledger:
    """Any thread may use it, with its own client of the keyspace."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._acknowledged: dict[bytes, Written] = {}
        self._numbers = itertools.count()

    def acknowledged(self) -> dict[bytes, Written]:
        with self._lock:
            return dict(self._acknowledged)

    def _write(self, client: Client, at: int) -> None:
        """Each attempt has its own key, so a late one overwrites nothing."""
        if len(self._acknowledged) >= KEYS_MOST:
            return
        key, value = b"%s%06d" % (PREFIX, next(self._numbers)), client.routes.randbytes(12)
        answer = client.call(at, "KV/Put", {"key": key, "value": value}, client.routes.maybe(0.5), TIMEOUT_S)
        with self._lock:
            self._acknowledged[key] = Written(value, answer.header.revision)

    def _read(self, client: Client, at: int, timeout: float = TIMEOUT_S) -> None:
        expected = self.acknowledged()
        found = client.channel(at).call("KV/Range", folder(PREFIX), timeout).kvs
        if lost := lost_writes(expected, {kv.key: Written(kv.value, kv.mod_revision) for kv in found}):
            cause = "".join(f" after {damage}" for damage in client.members.damaged.values())
            raise client.situation.abandon(f"acknowledged writes are lost{cause}",
                                           f"n{at + 1} lacks {len(lost)} of {len(expected)}, from {lost[0]!r} on")

    @staticmethod
    def _repeat(client: Client, seconds: float, method: str, attempt: Callable[[Client, int], None]) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            at, began = client.member(), time.monotonic()
            try:
                attempt(client, at)
            except Refused as refusal:
                client.judge(method, refusal, at, began)
            client.situation.sleep(PAUSE_S)

    def write_for(self, client: Client, seconds: float) -> None:
        self._repeat(client, seconds, "KV/Put", self._write)

    def audit_for(self, client: Client, seconds: float) -> None:
        self._repeat(client, seconds, "KV/Range", self._read)

    def audit(self, client: Client) -> None:
        client.insist("KV/Range", lambda at: self._read(client, at, 30))

    def run(self, client: Client) -> None:
        while client.situation.loading():
            self.write_for(client, min(1, client.situation.load_ends - time.monotonic()))
            self.audit_for(client, PAUSE_S / 2)
