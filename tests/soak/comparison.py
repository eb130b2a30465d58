"""Compares the answers of a quiet cluster with those of a real etcd. It deletes all keys and leases of the keyspace."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

import grpc

import differential_test
import etcd_api
import limits
import refusals
from client import FAILURES_MOST, Client, EpisodeOver
from differential_player import Player
from differential_steps import as_text
from members import DIES_WITH_PARENT
from refusals import Kind, Refused
from routes import RoutedPlayer
from scenes import Scene, Step
from workloads.bursts import outline

ETCD_ADDRESS = "127.0.3.1:2379"
SCENES = 2
READS = ("range", "ttl", "leases", "keepalive")
SORTED_BY = ("key", "version", "create_revision", "mod_revision", "value")


@contextlib.contextmanager
def real_etcd(scratch: pathlib.Path) -> Iterator[Player]:
    client, peer = f"http://{ETCD_ADDRESS}", "http://127.0.3.1:2380"
    words = [*DIES_WITH_PARENT, differential_test.ETCD, "--name", "e", "--data-dir", str(scratch / "etcd"), "--log-level", "error",
             "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
             "--initial-advertise-peer-urls", peer, "--initial-cluster", f"e={peer}", "--snapshot-count", "1000"]
    with (scratch / "etcd.log").open("wb") as log, subprocess.Popen(words, stdout=log, stderr=log) as process:
        player = Player([ETCD_ADDRESS])
        try:
            grpc.channel_ready_future(player.channels[0]).result(120)
            yield player
        finally:
            player.close()
            process.kill()


def forget_ties(request: Step, response: Any) -> None:
    """etcd's sort is not stable. So a list that is not sorted by key keeps only the field that it is sorted by."""
    if hasattr(response, "kvs") and 0 < request.get("sort_target", 0) < len(SORTED_BY):
        for kv in response.kvs:
            for name in {*SORTED_BY, "lease"} - {SORTED_BY[request["sort_target"]]}:
                kv.ClearField(name)
    if hasattr(response, "responses"):
        for operation, part in zip(request.get("success" if response.succeeded else "failure", ()), response.responses):
            inner = getattr(part, part.WhichOneof("response"))
            inner.ClearField("header")
            forget_ties(next(iter(operation.values())), inner)


def comparable(step: Step, answer: Any) -> Any:
    """The own protocol has no headers but the revision, so the others are left to the differential test."""
    if hasattr(answer, "header") and step["do"] != "watch":
        for name in ("cluster_id", "member_id", "raft_term"):
            answer.header.ClearField(name)
        forget_ties(step, answer)
    return answer


def refusal_in(answer: Any) -> Refused | None:
    last = answer[-1] if isinstance(answer, tuple) else answer
    if not isinstance(last, str) or ": " not in last:
        return None
    status, _, text = last.partition(": ")
    return refusals.of_etcd_api(status, text)


def is_reference(answer: Any) -> bool:
    """etcd's own answer is useless if the machine was too slow for it, or if one of its watches lacks an event."""
    events = answer[0] if isinstance(answer, tuple) else answer
    refusal = refusal_in(answer)
    return not (isinstance(events, dict) and "missing" in events or refusal and refusal.kind in refusals.UNAVAILABLE)


class Comparison:
    def __init__(self, client: Client, etcd: Player) -> None:
        self._client = client
        self._situation = client.situation
        self._etcd = etcd
        self._members = client.members.running()

    def run(self) -> None:
        # Beyond this size, the limits on history, on keys and on a revision's events would differ from etcd.
        keyspace = self._client.store.keyspace
        bytes_most = min(limits.history_bytes(self._situation.plan.memory) * 3 // 8, keyspace.quota // 6,
                         keyspace.keys_bytes, 4 * limits.MIB)
        self._client.close()  # a connection from before a restart would end a scene early
        self._revoke_leases()
        for _ in range(SCENES):
            scene = Scene(self._client.draws, bytes_most)
            self._situation.note(f"compares {self._client.store.name} with etcd: {scene}")
            with contextlib.closing(RoutedPlayer(self._client, self._members)) as ours:
                self._client.insist("emptying the store", lambda _: self._clean(ours))
                self._etcd.clean()
                for step in [*scene.steps(), {"do": "settle"}]:
                    if not self._play(ours, step):
                        break
                self._revoke_leases()

    def _revoke_leases(self) -> None:
        """The own protocol lists any number of them in pages."""
        def attempt(at: int) -> None:
            while leases := self._client.call(at, "Lease/LeaseLeases", {}, natively=True).leases:
                for lease in leases:
                    with contextlib.suppress(Refused):
                        self._client.call(at, "Lease/LeaseRevoke", {"ID": lease.ID}, natively=True)
        self._client.insist("native Lease/LeaseLeases", attempt)

    @staticmethod
    def _clean(ours: RoutedPlayer) -> None:
        with etcd_api.as_refusal():
            ours.clean()

    def _has_compacted(self, ours: RoutedPlayer) -> bool:
        """Whether quorumd has compacted by itself, as its limits of history allow."""
        return self._client.ask("KV/Range", (Kind.COMPACTED,), key=b"any", revision=ours.compacted) is None

    def _play(self, ours: RoutedPlayer, step: Step) -> bool:
        """Returns whether both stores are still equal."""
        self._situation.sleep(0)
        route, at = ours.route_of(step)
        expected = comparable(step, self._etcd.step(step))
        if not is_reference(expected):
            return False
        for _ in range(FAILURES_MOST):
            try:
                answer = comparable(step, ours.step(step))
            except StopIteration:  # the player's own watch was cancelled
                answer = "the watch of all keys has ended"
            if differential_test.alike(step, expected, answer):
                self._situation.tally[f"answers over {route} that equal etcd's"] += 1
                return True
            refusal = refusal_in(answer)
            if not refusal or refusal.kind not in refusals.UNAVAILABLE:
                break
            if step["do"] not in READS or not self._situation.wait_for(lambda: self._client.members.serves(at)):
                return False  # an election; the outcome is unknown
        if self._has_compacted(ours):
            return False
        what = f"{refusal}"[:100] if refusal else "another answer"
        self._situation.report(f"`{step['do']}` over {route} differs from etcd: {what}",
                               f"n{at + 1}: {outline(step)[:1000]}\netcd:    {as_text(expected)[:600]}\n"
                               f"quorumd: {as_text(answer)[:600]}")
        if refusal and refusal.kind in refusals.UNAVAILABLE:
            raise EpisodeOver()
        return step["do"] in READS
