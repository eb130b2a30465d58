"""The soak's judges must find each fault, and excuse a slow machine. These tests start no member."""

import dataclasses
import math
import pathlib
import signal
import subprocess
import tempfile
import unittest
from collections.abc import Sequence
from typing import Any

import damage
import judges
import limits
import native
import plan
import refusals
import translation
from draws import Draws
from findings import Findings
from judges import Failure, Renewal, Renewals, Sample, Written
from limits import MIB
from refusals import Kind


class Memory(unittest.TestCase):
    def test_the_limit_itself_is_allowed(self) -> None:
        self.assertIsNone(judges.memory_verdict(128 * MIB, 128 * MIB, starting=True))

    def test_a_start_and_the_service_are_different_findings(self) -> None:
        self.assertIn("during its start: 149 MiB", str(judges.memory_verdict(149 * MIB, 128 * MIB, starting=True)))
        self.assertIn("while it serves", str(judges.memory_verdict(128 * MIB + 1, 128 * MIB, starting=False)))


class Exits(unittest.TestCase):
    def test_a_member_may_end_as_it_was_told(self) -> None:
        self.assertIsNone(judges.exit_verdict(0, signal.SIGTERM, damaged=False))
        self.assertIsNone(judges.exit_verdict(-9, signal.SIGKILL, damaged=False))

    def test_an_exit_that_nobody_asked_for_is_a_finding(self) -> None:
        self.assertEqual(judges.exit_verdict(0, None, damaged=False), "a member exits with code 0")

    def test_only_a_damaged_member_may_refuse_its_files(self) -> None:
        self.assertIsNone(judges.exit_verdict(71, None, damaged=True))
        self.assertIsNotNone(judges.exit_verdict(71, None, damaged=False))

    def test_nothing_excuses_an_abort(self) -> None:
        self.assertEqual(judges.exit_verdict(-6, signal.SIGTERM, damaged=True), "a member ends with SIGABRT")

    def test_a_lone_member_must_be_idle_at_every_start_for_a_finding(self) -> None:
        self.assertIsNotNone(judges.lone_start_verdict([0.4, 0.3, 0.5]))
        self.assertIsNone(judges.lone_start_verdict([4, 0.05, 5]))
        self.assertIsNone(judges.lone_start_verdict([4]))


class Writes(unittest.TestCase):
    def test_a_write_is_lost_if_its_key_value_or_revision_is(self) -> None:
        acknowledged = {key: Written(b"v", 5) for key in (b"kept", b"missing", b"other value", b"other revision")}
        found = {b"kept": Written(b"v", 5), b"other value": Written(b"w", 5), b"other revision": Written(b"v", 6),
                 b"never acknowledged": Written(b"v", 7)}
        self.assertEqual(judges.lost_writes(acknowledged, found), [b"missing", b"other value", b"other revision"])


def history(*changes: tuple[float, float, dict[str, Any]]) -> list[Sample]:
    """Thirty seconds of three idle members, of which 0 leads. Each change has its begin, its end, and fields of the samples."""
    samples = [Sample(tick / 10, idle=0.1, leaders=frozenset({0}), term=1) for tick in range(300)]
    for begin, end, fields in changes:
        samples = [dataclasses.replace(s, **fields) if begin <= s.time < end else s for s in samples]
    return samples


def down(*members: int, begin: float = 10, end: float = 15) -> tuple[float, float, dict[str, Any]]:
    return begin, end, {"down": frozenset(members)}


def stalled(begin: float, end: float) -> list[Sample]:
    return [sample for sample in history() if not begin < sample.time < end]


class Leases(unittest.TestCase):
    def verdict(self, samples: list[Sample], times: Sequence[float] = (10, 11, 12, 13, 14)) -> str | None:
        """The holder renews at member 1."""
        return Renewals(4, [Renewal(at, 1) for at in times]).verdict(14.5, samples)

    def test_a_lease_must_not_end_while_its_renewals_wait(self) -> None:
        self.assertIn("in time", str(self.verdict(history())))

    def test_the_holders_own_member_a_stall_or_a_late_holder_excuses_the_end(self) -> None:
        self.assertIsNone(self.verdict(history(down(1))))
        self.assertIsNone(self.verdict(stalled(11, 12.5)))
        self.assertIsNone(self.verdict(history(), (10, 11, 14)))

    def test_other_members_and_one_lost_renewal_are_no_excuse(self) -> None:
        for fault in (down(2), down(0), down(0, 2), down(1, begin=11, end=11.5)):
            self.assertIsNotNone(self.verdict(history(fault)), fault)

    def test_only_a_second_election_excuses_the_end(self) -> None:
        self.assertIsNotNone(self.verdict(history((11, 30, {"term": 2}))))
        self.assertIsNone(self.verdict(history((11, 30, {"term": 2}), (13, 30, {"term": 3}))))

    def test_nothing_excuses_an_end_within_the_ttl_of_an_acknowledged_renewal(self) -> None:
        renewals = Renewals(4, [Renewal(at, 1) for at in range(10, 15)])
        renewals.acknowledge(12)
        self.assertIn("before its TTL", str(renewals.verdict(14.5, history(down(0, 1, 2)))))


class Failures(unittest.TestCase):
    def excused(self, samples: list[Sample], members: int = 3, dialed: float = 11) -> set[Kind]:
        """The ways in which a request to member 1 may fail between the seconds 11 and 13."""
        return {kind for kind in refusals.NEED_A_CAUSE
                if judges.failure_verdict(Failure(kind, 1, dialed, 11, 13), samples, members, 128 * MIB) is None}

    def test_a_sound_cluster_and_another_follower_excuse_nothing(self) -> None:
        self.assertEqual(self.excused(history()), set())
        self.assertEqual(self.excused(history(down(2))), set())
        self.assertEqual(self.excused(history(down(2, 3)), members=5), set())

    def test_the_member_that_was_asked_excuses_all(self) -> None:
        self.assertEqual(self.excused(history(down(1))), set(refusals.NEED_A_CAUSE))

    def test_a_fault_at_another_time_excuses_only_an_old_connection(self) -> None:
        self.assertEqual(self.excused(history(down(1, begin=2, end=5), down(1, begin=20, end=25))), set())
        self.assertEqual(self.excused(history(down(1, begin=2, end=5)), dialed=1), {Kind.DISCONNECTED})

    def test_the_leader_or_the_quorum_does_not_excuse_a_lost_connection_or_answer(self) -> None:
        waits = {Kind.NO_LEADER, Kind.TIMEOUT, Kind.BEHIND}
        self.assertEqual(self.excused(history(down(0))), waits)
        self.assertEqual(self.excused(history((10, 15, {"without_disk": frozenset({0})}))), waits)
        self.assertEqual(self.excused(history((13.5, 30, {"term": 2}))), waits)
        self.assertEqual(self.excused(history(down(2, 3, 4)), members=5), waits)

    def test_a_busy_machine_excuses_only_slowness(self) -> None:
        self.assertEqual(self.excused(history((10, 15, {"idle": 0.01}))), {Kind.TIMEOUT, Kind.BEHIND})

    def test_a_member_may_refuse_only_connections_beyond_those_that_its_memory_assures(self) -> None:
        for descriptors, resident, excused in ((200, 80, {Kind.DISCONNECTED}), (100, 80, set()), (200, 40, set())):
            crowd = {"descriptors": {1: descriptors}, "resident": {1: resident * MIB}}
            self.assertEqual(self.excused(history((10, 15, crowd))), excused)

    def test_an_answer_may_be_lost_only_at_the_limits_of_the_manual(self) -> None:
        self.assertEqual(self.excused(history((12, 30, {"written": 17 * MIB}))), {Kind.ANSWER_LOST})
        self.assertEqual(self.excused(history((12, 13, {"resident": {1: 120 * MIB}}))), {Kind.ANSWER_LOST})
        self.assertEqual(self.excused(history((12, 30, {"written": 15 * MIB, "resident": {0: 120 * MIB}}))), set())


class Space(unittest.TestCase):
    def test_refusals_for_over_a_second_are_a_finding(self) -> None:
        judge = judges.SpaceJudge()
        verdicts = [judge.refused(n / 5, keys_fit=True, volumes_have_space=True) for n in range(11)]
        self.assertEqual([verdict is not None for verdict in verdicts], [False] * 10 + [True])

    def test_many_refusals_in_one_moment_count_once(self) -> None:
        judge = judges.SpaceJudge()
        self.assertFalse(any(judge.refused(7, keys_fit=True, volumes_have_space=True) for _ in range(100)))

    def test_a_store_or_volume_that_is_really_full_may_refuse(self) -> None:
        judge = judges.SpaceJudge()
        self.assertFalse(any(judge.refused(n, keys_fit=n % 2 == 0, volumes_have_space=n % 2 == 1) for n in range(100)))


class Clock(unittest.TestCase):
    def after(self, ticks: int, elapsed: float, busy: float) -> float:
        clock = judges.FairClock()
        for _ in range(ticks):
            clock.tick(elapsed, busy)
        return clock.seconds

    def test_idle_members_have_no_excuse(self) -> None:
        self.assertAlmostEqual(self.after(100, 0.1, busy=0), 10)

    def test_members_without_a_cpu_get_ten_times_the_time(self) -> None:
        self.assertAlmostEqual(self.after(100, 0.1, busy=0.1), 1)

    def test_a_stall_of_the_machine_hardly_counts(self) -> None:
        self.assertLess(self.after(1, 60, busy=0), 1)


class Refusals(unittest.TestCase):
    def test_both_protocols_have_the_same_kinds(self) -> None:
        for status, text, code, store_code, kind in (
                ("RESOURCE_EXHAUSTED", "etcdserver: mvcc: database space exceeded", 7, 0, Kind.NO_SPACE),
                ("UNKNOWN", "etcdserver: too many requests", 2, 0, Kind.OVERLOADED),
                ("UNAVAILABLE", "etcdserver: leader changed", 3, 0, Kind.NO_LEADER),
                ("UNAVAILABLE", "etcdserver: request timed out", 5, 0, Kind.TIMEOUT),
                ("UNAVAILABLE", "etcdserver: server stopped", 11, 0, Kind.DISCONNECTED),
                ("NOT_FOUND", "etcdserver: requested lease not found", 12, 7, Kind.ABSENT)):
            self.assertEqual((refusals.of_etcd_api(status, text).kind, refusals.of_native(code, store_code, "").kind), (kind, kind))

    def test_a_lost_answer_is_neither_overload_nor_an_outage(self) -> None:
        dropped = "the command was applied, but there was no memory for its large answer"
        unread = "etcdserver: the request took effect at revision 7, but its answer could not be read: etcdserver: too many requests"
        for refusal in (refusals.of_etcd_api("UNKNOWN", unread), refusals.of_etcd_api("UNAVAILABLE", f"etcdserver: {dropped}"),
                        refusals.of_native(4, 0, dropped)):
            self.assertIs(refusal.kind, Kind.ANSWER_LOST)

    def test_an_unknown_refusal_is_not_repeated_in_silence(self) -> None:
        for refusal in (refusals.of_etcd_api("FAILED_PRECONDITION", "etcdserver: n3 was not met yet"),
                        refusals.of_etcd_api("DATA_LOSS", "etcdserver: corrupt cluster"), refusals.of_native(13, 0, "internal")):
            self.assertNotIn(refusal.kind, refusals.TRANSIENT)


class Lists(unittest.TestCase):
    def test_findings_that_differ_in_numbers_are_listed_once_with_their_rounds(self) -> None:
        now = 0.0
        findings = Findings(lambda: now)
        now = 90
        added = [findings.add(7, "takes 130 MiB", "n1"), findings.add(7, "takes 140 MiB", "n2"),
                 findings.add(9, "takes 150 MiB", "n3"), findings.add(9, "aborts", "")]
        self.assertEqual(added, [True, False, True, True])
        self.assertEqual(str(findings).splitlines(), ["1. minute 1.5, round 7: takes 130 MiB", "     n1", "     also in rounds 9",
                                                      "2. minute 1.5, round 9: aborts"])


class Plans(unittest.TestCase):
    def test_sizes_reach_every_decade_and_the_limit(self) -> None:
        draws = Draws(1)
        sizes = {draws.size(limits.REQUEST_BYTES) for _ in range(1000)}
        self.assertEqual({int(math.log10(size)) for size in sizes}, set(range(7)))
        self.assertEqual((min(sizes), max(sizes)), (1, limits.REQUEST_BYTES))

    def test_a_seed_repeats_its_plan_and_the_keys_always_fit(self) -> None:
        for seed in range(500):
            drawn = plan.draw_plan(seed, {"a": 1, "b": 2}, {"c": 0.5}, {"d": 0.5})
            self.assertEqual(drawn, plan.draw_plan(seed, {"a": 1, "b": 2}, {"c": 0.5}, {"d": 0.5}))
            keys = sum(keyspace.keys_bytes for keyspace in drawn.keyspaces)
            self.assertLess(keys, 0.8 * limits.capacity(drawn.memory))
            self.assertLess(4 * (keys + limits.history_bytes(drawn.memory)), drawn.volume)
            for keyspace in drawn.keyspaces:
                self.assertTrue(0 < keyspace.keys_bytes < 0.8 * keyspace.quota, drawn)


class Damage(unittest.TestCase):
    def test_one_file_changes_by_one_bit_or_loses_its_end(self) -> None:
        originals = {"log": b"first.second.third." + bytes(4096), "identity": b"name"}
        for seed in range(40):
            kind = (damage.FLIP, damage.CUT)[seed % 2]
            with tempfile.TemporaryDirectory() as folder:
                for name, content in originals.items():
                    pathlib.Path(folder, name).write_bytes(content)
                damage.damage(Draws(seed), pathlib.Path(folder), kind, [b"first", b"second", b"third", b"never arrived"])
                pairs = [(old, pathlib.Path(folder, name).read_bytes()) for name, old in originals.items()]
            (old, new), = [pair for pair in pairs if pair[0] != pair[1]]
            if kind == damage.FLIP:
                self.assertEqual((int.from_bytes(old, "big") ^ int.from_bytes(new, "big")).bit_count(), 1)
            else:
                self.assertTrue(old.startswith(new) and len(new) < len(old.rstrip(b"\0")))


class Codec(unittest.TestCase):
    def convert(self, formats: str, root: str, message: bytes) -> bytes:
        return subprocess.run(["capnp", "convert", "--short", "-I.", formats, "daemon/protocol/schema/client.capnp", root],
                              cwd=native.ROOT, input=message, capture_output=True, check=True).stdout

    def test_the_stock_tool_reads_a_request(self) -> None:
        request = translation.request("KV/Txn", {"compare": [{"key": b"k", "target": 2, "mod_revision": -3}],
                                                 "failure": [{"request_put": {"key": b"k", "value": b"v", "prev_kv": True}}]})
        text = self.convert("binary:text", "Request", native.frame(request, 1.5)).decode()
        for part in ("remainingMs = 1500", 'compares = [(key = "k", target = 2, relation = 0, number = -3)]',
                     'failure = [(put = (key = "k", value = "v", lease = 0, prevKv = true'):
            self.assertIn(part, text)

    def test_a_reply_of_the_stock_tool_is_read(self) -> None:
        text = b'(id = 9, outcome = (revision = 4, lease = (id = 7, ttlS = -1, keys = ["a", "bc"])))'
        frame = self.convert("text:binary", "Reply", text)
        reply = native.schema().decode("Reply", frame[8:])
        self.assertEqual((reply["id"], native.refusal_in(reply)), (9, None))
        self.assertEqual(translation.response("Lease/LeaseTimeToLive", reply),
                         {"header": {"revision": 4}, "ID": 7, "TTL": -1, "grantedTTL": 0, "keys": [b"a", b"bc"]})


if __name__ == "__main__":
    unittest.main()
