"""A standby follows one keyspace through a round's load and faults. Then the keyspace moves there and back."""

import contextlib
import hashlib
import json
import pathlib
import subprocess
from typing import cast
from typing import Any

import judges
from client import PASSWORD, Client
from cluster import QUORUMD, Cluster
from etcd_api import Channel
from limits import MIB
from members import DIES_WITH_PARENT
from monitor import peak_bytes
from refusals import Kind
from workloads.accounts import may_administer, shrink_accounts

REPLICATOR_BYTES_MOST = 100 * MIB
STOPPED_EXIT_CODE = 71
ALL_KEYS = {"key": b"\0", "range_end": b"\0", "serializable": True}


class OneMember(Cluster):
    def program(self) -> tuple[str, ...]:
        return (*DIES_WITH_PARENT, QUORUMD)

    def process(self) -> "subprocess.Popen[bytes]":
        return cast("subprocess.Popen[bytes]", self.processes[0])


def digest_of_keys(channel: Channel, revision: int) -> str:
    digest = hashlib.sha256()
    for part in channel.parts("KV/RangeStream", {**ALL_KEYS, "revision": revision}, 60):
        for pair in part.range_response.kvs:
            digest.update(pair.SerializeToString())
    return digest.hexdigest()


class Standby:
    """A cluster of one member with the round's memory limit. Only the main thread may start its processes."""

    def __init__(self, root: Client) -> None:
        self._root = root
        self._situation = root.situation
        plan, members = root.situation.plan, root.members
        settings = [f"runtime.memory_bytes={plan.memory}"] + [f"storage.quota_bytes={plan.keyspaces[0].quota}"] * plan.exceeds_memory
        self._cluster = OneMember("standby", 1, settings, ip_offset=1)
        self._log = pathlib.Path(members.file("replicator.log"))
        self._replicator: subprocess.Popen[bytes] | None = None

        # The options that name each side as the standby, and as the source.
        endpoints = ",".join(members.address(i, root.store.name) for i in range(members.nodes))
        user = f"root:{PASSWORD}"
        self._home = ["--endpoint", endpoints, *members.options(), *["--user", user] * root.store.has_users]
        self._away = ["--endpoint", self._cluster.endpoints(), *["--user", user] * root.store.has_users]
        self._source, self._target = self._home, self._away
        self._supervise()

    def close(self) -> None:
        if self._replicator:
            self._replicator.kill()
            self._replicator.wait()
        self._cluster.close()

    def disturb(self) -> None:
        """Sometimes kills the replicator or the standby, and starts again what has ended."""
        draws = self._root.routes
        self._judge_memory()
        if self._replicator and draws.maybe(0.1):
            self._situation.note("kills the replicator")
            self._replicator.kill()
            self._replicator.wait()
        if draws.maybe(0.1):
            self._situation.note("kills the standby")
            self._cluster.kill(0)
            self._cluster.start(0)
        self._supervise()

    def finish(self) -> None:
        """The load has ended."""
        if may_administer(self._root):
            shrink_accounts(self._root)
        self._compare()
        if may_administer(self._root):
            self._promote()
            self._command(self._away, "put", "moved", "there")
            self._compare()
            self._promote()
            if not self._root.ask("KV/Range", key=b"moved").kvs:
                self._situation.report("a write is lost on the way back from a standby")
        self.close()

    @staticmethod
    def _command(side: list[str], *words: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([QUORUMD, *side, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def _said(self) -> str:
        return "\n".join(self._log.read_text("utf-8", "replace").splitlines()[-4:])

    def _supervise(self) -> None:
        """As a unit of systemd does."""
        if (code := self._cluster.process().poll()) is not None:
            raise self._situation.abandon(f"a standby ends with exit code {code}", self._cluster.log(0)[-600:])
        code = self._replicator.poll() if self._replicator else 0
        if code == STOPPED_EXIT_CODE:
            raise self._situation.abandon("a standby stops although its source has lost nothing", self._said())
        if code is not None:
            source = ["--from" if word == "--endpoint" else word.replace("--", "--from-", 1) if word.startswith("--") else word
                      for word in self._source]
            with self._log.open("ab") as log:
                self._replicator = subprocess.Popen([*DIES_WITH_PARENT, QUORUMD, *self._target, "standby", "run", *source],
                                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _judge_memory(self) -> None:
        if verdict := judges.memory_verdict(peak_bytes(self._cluster.process().pid), self._situation.plan.memory, False):
            self._situation.report(f"as a standby, {verdict}")
        if self._replicator and (peak := peak_bytes(self._replicator.pid)) > REPLICATOR_BYTES_MOST:
            self._situation.report(f"a replicator takes {peak // MIB} MiB", self._said())

    def _await(self, revision: int) -> None:
        state: dict[str, Any] = {}

        def has_caught_up() -> bool:
            self._judge_memory()
            self._supervise()
            self._situation.sleep(0.1)
            state.update(json.loads(self._command(self._target, "standby", "status", "-w", "json").stdout or "{}"))
            return bool(state and state["revision"] >= revision and not state["blockers"])

        if not self._situation.wait_for(has_caught_up):
            raise self._situation.abandon("a standby does not catch up after the load", f"{state}\n{self._said()}")

    def _compare(self) -> None:
        """Leases may still expire, and then a compaction can take the revision away."""
        def attempt(at: int) -> bool:
            with contextlib.closing(Channel(self._cluster.client(0), None)) as away:
                if self._root.store.has_users:
                    self._await(0)
                    away.token = away.call("Auth/Authenticate", {"name": "root", "password": PASSWORD}).token
                home = self._root.channel(at)
                revision = (home if self._source is self._home else away).call("KV/Range", {"key": b"any"}).header.revision
                self._await(revision)
                if home.call("KV/Range", {**ALL_KEYS, "range_end": b""}).header.revision < revision:
                    return False  # the member lags
                if digest_of_keys(home, revision) != digest_of_keys(away, revision):
                    raise self._situation.abandon("a standby differs from its source", f"at revision {revision}")
            return True

        while not self._root.insist("a comparison with a standby", attempt, (Kind.COMPACTED,)):
            self._situation.sleep(0.1)

    def _promote(self) -> None:
        self._situation.note(f"promotes the standby at {self._target[1]}")
        done = self._command(self._target, "standby", "promote")
        if done.returncode != 0:
            raise self._situation.abandon(f"a promotion fails: {done.stderr.strip()[:200]}", self._said())
        self._situation.tally["promotions of a standby"] += 1
        assert self._replicator
        self._replicator.wait()
        self._source, self._target = self._target, self._source
