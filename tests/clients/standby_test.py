"""docs/operating/standby.md: a standby of etcd or quorumd, and its promotion. ETCD=path chooses the etcd."""

import concurrent.futures
import contextlib
import glob
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tarfile
import threading
import time
import types
import unittest

from cluster import PATIENCE, QUORUMD, STEADY, Cluster, eventually, freeze, run
from etcd_like import ALL, AS_ETCD, ETCD, Client, EtcdLikeTest, delete, etcdctl, grpc, put, quorumd, rpc
from mirror_rig import SlowLine, back_up, elect_another, leases_of, lock, restore

OFFSETS = itertools.count(2)
ACTIVATE = b"\x08\x01\x10"  # how etcd's request for an alarm begins


def standby(target, *words):
    return [QUORUMD, "--endpoint", target.urls(), "standby", *map(str, words)]


def state(target, *options):
    return json.loads(run(standby(target, "status", "-w", "json", *options)).stdout)


def reaches(target, revision, *options):
    """Waits until the standby is whole at that revision, and can be promoted."""
    return eventually(lambda: (s := state(target, *options))["revision"] >= revision and not s["blockers"] and s, 2 * PATIENCE, 0.05)


def keys_at(client, revision):
    return list(client.range(**ALL, revision=revision, serializable=True).kvs)


def events_between(client, first, last):
    """The last revision must be a small one."""
    request = rpc.WatchRequest(create_request={**ALL, "start_revision": first, "prev_kv": True})
    request.create_request.MergeFromString(b"\x40\x01")  # `fragment`, which these stubs lack
    watch = rpc.WatchStub(client.channel).Watch(iter([request]), timeout=10 * PATIENCE)
    found = []
    for response in watch:
        assert not response.canceled, response
        found += response.events
        if found and found[-1].kv.mod_revision >= last:
            break
    watch.cancel()
    return [e for e in found if e.kv.mod_revision <= last]


def alarm(etcd, **request):
    return rpc.MaintenanceStub(etcd.client().channel).Alarm(rpc.AlarmRequest(**request))


def conditions(target):
    rows = json.loads(quorumd("--endpoint", target.urls(), "status", "-w", "json", check=False).stdout)
    return {c["code"] for c in rows[0]["conditions"]}


class Writer(threading.Thread):
    """Writes unique keys at whichever cluster takes them, and notes each acknowledged one with its revision."""

    def __init__(self, *addresses, prefix=b"w/"):
        super().__init__(daemon=True)
        self.addresses, self.prefix, self.acknowledged, self.ends = addresses, prefix, [], threading.Event()
        self.start()

    def run(self):
        clients = itertools.cycle(self.addresses)
        client = Client(next(clients))
        for n in itertools.count():
            if self.ends.wait(0.002):
                return
            try:
                key = b"%s%d" % (self.prefix, n)
                self.acknowledged.append((key, client.write(put(key), put(b"last", b"%d" % n))))
            except grpc.RpcError:
                client = Client(next(clients))

    def advances(self):
        count = len(self.acknowledged)
        eventually(lambda: len(self.acknowledged) > count + 20, pause=0.02)

    def check(self, test, client):
        self.advances()
        self.ends.set()
        self.join()
        revisions = [revision for _, revision in self.acknowledged]
        test.assertEqual(revisions, sorted(set(revisions)), "two stores took writes")
        there = {kv.key: kv.mod_revision for kv in client.range(key=self.prefix, range_end=self.prefix[:-1] + b"0").kvs}
        test.assertEqual([pair for pair in self.acknowledged if there.get(pair[0]) != pair[1]], [])


class StandbyTest(EtcdLikeTest):
    def pair(self, source=ETCD, nodes=1):
        return self.cluster(source, nodes).start(), self.cluster(AS_ETCD, nodes).start()

    def replicator(self, source, target, *options):
        process = subprocess.Popen(standby(target, "run", "--from", source.urls(), *options), stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.end, process)
        return process

    @staticmethod
    def end(process):
        process.kill()
        said = process.communicate()[1]
        if os.environ.get("VERBOSE"):
            print(said)
        return said

    def following(self, source, target, *options, revision=None):
        process = self.replicator(source, target, *options)
        reaches(target, revision or source.client().revision())
        return process

    def promote(self, source, target, *options):
        """Kills the members if they are etcd's."""
        pids = " ".join(str(p.pid) for p in source.processes.values())
        return run(standby(target, "promote", f"--stop-source=kill -9 {pids}", *options))

    def assert_exact(self, source, target, since=None):
        a, b = source.client(), target.client()
        last = a.revision()
        reaches(target, last)
        self.assertTrue(keys_at(a, last) == keys_at(b, last))
        if since is not None:
            self.assertTrue(keys_at(a, since) == keys_at(b, since))
            self.assertTrue(events_between(a, since + 1, last) == events_between(b, since + 1, last))

    def restored_copy(self, backup):
        c = self.enterContext(contextlib.closing(Cluster("restored", 1, start=False, ip_offset=next(OFFSETS))))
        c.urls = c.endpoints
        c.start(0)  # it writes the configuration
        eventually(lambda: c.healthy(0))
        c.stop(0)
        shutil.rmtree(c.file("n1"))
        quorumd("snapshot", "restore", backup, "--config", c.file("n1.yaml"))
        c.start(0)
        eventually(lambda: c.healthy(0))
        return c

    def begin_promotion(self, target, *options):
        """Returns when the standby waits for the stop of etcd."""
        self.addCleanup(self.end, subprocess.Popen(standby(target, "promote", *options), stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        eventually(lambda: state(target, *options)["state"] == "awaits_stop")

    def assert_refused(self, call, text):
        with self.assertRaises(grpc.RpcError) as refusal:
            call()
        self.assertIn(text, refusal.exception.details())


class Following(StandbyTest):
    def test_it_is_exact_and_takes_over_from_etcd(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.fill(3000, value=b"v" * 500)
        a.write(put(b"k/0000001", b"again"), put(b"quorumd-mirror/", b"no key is left out"))
        holder, waiter, keyless = lock(a, 0, 600), lock(a, 0, 500), 77
        a.grant(keyless, 400)
        running = self.following(source, target)
        since = a.revision()
        self.assertIn("standby", eventually(lambda: conditions(target)))
        self.assert_refused(lambda: b.write(put(b"x")), "is a standby")
        self.assert_refused(lambda: b.grant(1, 60), "is a standby")
        self.assert_refused(lambda: b.range(key=b"x"), "serializable")

        a.write(put(b"z"), delete(b"k/0000002"), put(b"b"))
        a.grant(9, 2)
        a.write(*(put(b"short/%d" % n, b"", 9) for n in range(100)))
        a.write(delete(b"k/0000100", b"l"))
        eventually(lambda: a.range(key=b"short/0").count == 0)
        self.assert_exact(source, target, since)
        a.compact(since + 2)
        eventually(lambda: quorumd("--endpoint", target.url(), "get", "b", f"--rev={since + 1}", check=False).returncode == 2)
        self.assertTrue(keys_at(a, since + 2) == keys_at(b, since + 2))
        eventually(lambda: state(target)["verified_revision"])

        writer = Writer(source.address(), target.address())
        writer.advances()
        watch = rpc.WatchStub(b.channel).Watch(iter([rpc.WatchRequest(create_request={"key": b"after"})]), timeout=PATIENCE)
        next(watch)
        self.assertIn("promoted", self.promote(source, target).stdout)
        writer.check(self, b)
        self.assertEqual(b.write(put(b"after")), next(watch).events[0].kv.mod_revision)
        watch.cancel()
        self.assertEqual({n: b.lease(n)[0] for n in leases_of(b)}, {holder: 600, waiter: 500, keyless: 400})
        self.assertEqual(running.wait(PATIENCE), 0)
        self.assertIn("promoted", run(standby(target, "run", "--from", source.urls())).stdout)  # as a supervisor would
        eventually(lambda: not conditions(target))
        source.start()
        self.assert_refused(lambda: source.client().write(put(b"x")), "corrupt")

    def test_every_revision_arrives_through_kills_of_all_three(self):
        for kind in (ETCD, AS_ETCD):
            source, target = self.pair(kind, 3)
            replicators = [self.following(source, target, "--timeout=1s"), self.replicator(source, target)]
            since, dice = source.client().write(put(b"first")), random.Random(1)
            writer = Writer(*map(source.address, range(3)))

            def restart(c, i):
                c.kill(i)
                c.launch(i)
                c.wait_ready(i)
            for _ in range(3):
                for c in (source, target):
                    writer.advances()
                    restart(c, dice.choice((0, c.leader())))
                self.end(replicators.pop(0))
                replicators.append(self.replicator(source, target))
            writer.check(self, source.client())
            self.assert_exact(source, target, since)
            quorumd("--endpoint", target.urls(), "status", "--verify")

    def test_a_copy_goes_on_while_the_source_writes_and_compacts(self):
        source, target = self.pair()
        a, dice = source.client(), random.Random(2)
        a.fill(30_000, value=os.urandom(1000))
        running = self.replicator(source, target)
        eventually(lambda: run(standby(target, "status"), check=False).returncode == 0, pause=0)
        for n in itertools.count():
            revision = a.write(put(b"k/%07d" % dice.randrange(30_000), b"%d" % n), delete(b"k/%07d" % dice.randrange(30_000) + b"!"))
            a.write(delete(b"k/%07d" % dice.randrange(30_000)))
            if n % 50 == 49:
                a.compact(revision - 90)
                if quorumd("--endpoint", target.url(), "get", "absent", "--stale", check=False).returncode != 2:
                    break
        self.assert_exact(source, target)
        self.end(running)

    def test_a_revision_of_any_size_appears_at_once(self):
        for kind in (ETCD, AS_ETCD):
            source, target = self.pair(kind)
            a, b = source.client(), target.client()
            prefix = b"k/" + b"x" * 200
            a.fill(40_000, prefix)
            self.following(source, target)
            since, counts = a.revision(), set()
            a.write(delete(b"k/", b"k0"), put(b"z"))
            eventually(lambda: counts.add(b.range(**ALL, serializable=True, count_only=True).count) or 1 in counts, pause=0.001)
            self.assertLessEqual(counts, {40_000, 1})
            a.write(put(b"z"))
            self.assert_exact(source, target, since)

    def test_it_copies_again_after_the_source_has_compacted_past_it(self):
        for kind in (ETCD, AS_ETCD):
            source, target = self.pair(kind)
            a = source.client()
            a.fill(2000)
            self.end(self.following(source, target))
            a.write(delete(b"k/0000005", b"k/0000900"), put(b"k/0001000", b"new"))
            a.compact(a.write(put(b"new")))
            running = self.following(source, target)
            self.assert_exact(source, target)
            self.assertIn("copying", self.end(running))
            target.kill(0)
            target.start()
            self.assertTrue(keys_at(a, a.revision()) == keys_at(target.client(), a.revision()))

    def test_an_election_just_before_a_compaction_does_not_stop_it(self):
        source, target = self.pair(AS_ETCD, 3)
        a, b = source.client(), target.client()
        a.write(put(b"first"))
        running = self.following(source, target)
        elect_another(source)
        a.write(put(b"of the new leader"))
        eventually(lambda: b.range(key=b"of the new leader", serializable=True).kvs, pause=0.001)
        self.end(running)
        a.write(delete(b"first"))
        a.compact(a.write(put(b"later")))
        self.following(source, target)
        self.assert_exact(source, target)

    def test_a_restored_source_stops_it(self):
        for kind, writes, compacts in itertools.product((ETCD, AS_ETCD), (1, 10), (False, True)):
            with self.subTest(kind=kind, writes=writes, compacts=compacts):
                source, target = self.pair(kind)
                source.client().fill(10)
                back_up(source)
                for n in range(5):
                    source.client().write(put(b"only/%d" % n))
                self.end(self.following(source, target))
                held = keys_at(target.client(), 0)
                restore(source)
                a = source.client()
                for n in range(writes):
                    revision = a.write(put(b"other/%d" % n))
                if compacts:
                    a.compact(revision)
                self.refuses(standby(target, "run", "--from", source.urls()), 71, "holds 15 keys at revision 7")
                self.assertTrue(keys_at(target.client(), 0) == held)
                eventually(lambda: "standby_source_restored" in conditions(target))
                self.refuses(standby(target, "promote"), 2, "the standby has stopped")
                if writes == 10:
                    self.replicator(source, target, "--overwrite")
                    self.assert_exact(source, target)
                    eventually(lambda: conditions(target) == {"standby"})

    def test_the_verifier_finds_a_difference_and_a_lag_is_a_condition(self):
        source, target = self.pair()
        source.client().write(put(b"a", b"right"))
        source.client().write(put(b"b"))
        running = self.following(source, target)
        source.client().write(put(b"anchor"))
        self.assert_exact(source, target)
        freeze(running)
        eventually(lambda: "standby_lagging" in conditions(target))
        self.refuses(standby(target, "promote"), 2, "no replicator runs")
        source.stop()
        database = source.data() / "member/snap/db"
        database.write_bytes(database.read_bytes().replace(b"right", b"wrong"))
        source.start()
        running.send_signal(signal.SIGCONT)
        self.assertEqual(running.wait(2 * PATIENCE), 71)
        self.assertIn("the key a differs", state(target)["trouble"])
        eventually(lambda: conditions(target) == {"standby_differs"})

    def test_slips_change_nothing(self):
        source, target = self.pair()
        source.client().write(put(b"a"))
        self.refuses(standby(target, "status"), 2, "is no standby")
        self.refuses(standby(target, "run"), 64, "--from URL is missing")
        self.refuses(standby(target, "status", "--force"), 64, "is for 'standby promote'")
        self.refuses(standby(source, "status"), 2, source.address())
        target.client().write(put(b"own"))
        self.refuses(standby(target, "run", "--from", source.urls(), "--overwrite"), 2, "has 1 key")
        target.client().write(delete(b"own"))
        self.refuses(standby(target, "run", "--from", source.urls()), 2, "Revisions never go back")
        self.refuses(standby(target, "run", "--from", target.urls()), 2, "is the standby itself")
        self.assertEqual(target.client().write(put(b"own")), 4)

    def test_the_administrator_is_known_although_there_are_no_accounts(self):
        source = self.cluster(ETCD, 1).start()
        target = self.enterContext(contextlib.closing(Cluster("standby", 1, ("audit.file={node}.audit",), next(OFFSETS))))
        target.urls = target.endpoints
        admin = ("--socket", target.file("n1.sock"))
        self.following(source, target)
        revision = source.client().write(put(b"a"))
        reaches(target, revision)
        quorumd(*admin, "compact", revision)
        quorumd(*admin, "role", "add", "first")
        audit = pathlib.Path(target.file("n1.audit"))
        event = eventually(lambda: [line for line in audit.read_text().splitlines() if "first" in line])[0]
        self.assertEqual(json.loads(event)["user"], f"uid {os.getuid()}")

    def test_a_backup_keeps_the_standby(self):
        source, target = self.pair()
        source.client().fill(500)
        self.end(self.following(source, target))
        quorumd("--endpoint", target.url(), "snapshot", "save", target.folder / "own")
        target.ctl("snapshot", "save", target.folder / "etcd")
        for backup in ("own", "etcd"):
            with contextlib.closing(Cluster("restored", 1, start=False)) as c:
                c.start(0)
                eventually(lambda: c.healthy(0))
                load = run([QUORUMD, "--socket", c.file("n1.sock"), "keyspace", "create", "t", "--from", str(target.folder / backup)], check=False)
                self.assertIn("has a standby", load.stderr)
                c.stop(0)
                os.rename(c.file("n1"), c.file("empty"))
                quorumd("snapshot", "restore", target.folder / backup, "--config", c.file("n1.yaml"))
                c.start(0)
                eventually(lambda: c.healthy(0))
                self.assertIn("is a standby", c.cli(0, "put", "a", "b", check=False).stderr)
                c.urls = lambda c=c: c.client(0)
                revision = source.client().write(put(backup.encode()))
                self.assertNotIn("copying", self.end(self.following(source, c)))
                self.assertTrue(keys_at(source.client(), revision) == keys_at(Client(c.client(0)), revision))

    def test_the_standbys_of_earlier_versions_open(self):
        fixtures = glob.glob(os.path.join(os.path.dirname(__file__), "../cluster/fixtures/*-standby.tgz"))
        self.assertTrue(fixtures)
        for fixture, is_restored in itertools.product(fixtures, (False, True)):
            with contextlib.closing(Cluster("fixture", 1, start=False)) as c, tarfile.open(fixture) as packed:
                packed.extractall(c.folder)
                c.start(0)
                if is_restored:
                    eventually(lambda: c.healthy(0))
                    c.stop(0)
                    shutil.rmtree(c.file("n1"))
                    quorumd("snapshot", "restore", c.file("backup.snap"), "--config", c.file("n1.yaml"))
                    c.start(0)
                eventually(lambda: c.healthy(0))
                c.urls = c.endpoints
                self.assertEqual((state(c)["state"], state(c)["revision"]), ("following", 4 if is_restored else 5))
                b = Client(c.client(0))
                self.assertEqual([(kv.key, kv.mod_revision) for kv in keys_at(b, 4)], [(b"copied", 2), (b"deleted", 4), (b"leased", 3)])
                self.assertEqual([b.lease(n) for n in leases_of(b)], [(600, [b"leased"])])
                self.assert_refused(lambda b=b: b.write(put(b"x")), "is a standby")


class Limits(StandbyTest):
    def small_pair(self):
        source, target = self.cluster(ETCD).start(), self.cluster(AS_ETCD, flags=["--quota-backend-bytes=8388608"]).start()
        return source, target, source.client()

    def test_a_full_standby_says_so_and_follows_again_when_it_fits(self):
        source, target, a = self.small_pair()
        a.write(put(b"a"))
        self.following(source, target)
        for n in range(20):
            a.write(put(b"large/%d" % n, os.urandom(1_000_000)))
        eventually(lambda: "is full" in "".join(state(target)["blockers"]) and state(target)["lag_ms"] > 6000)
        self.assertGreater(state(target)["lag_revisions"], 0)
        self.refuses(standby(target, "promote", "--force"), 2, "the source still answers")
        held = state(target)
        a.compact(a.write(put(b"a")))
        eventually(lambda: "keeps the old one" in "".join(state(target)["blockers"]))
        self.assertEqual(len(keys_at(target.client(), held["revision"])), held["keys"])
        a.write(delete(b"large/", b"large0"))
        a.compact(a.write(put(b"a")))
        self.assert_exact(source, target)

    def test_a_standby_that_fills_up_during_a_promotion_opens_its_source_again(self):
        source, target, a = self.small_pair()
        a.write(put(b"a"))
        running = self.following(source, target)
        freeze(running)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            asking = pool.submit(run, standby(target, "promote"), check=False)
            eventually(lambda: state(target)["state"] == "promoting")
            for n in range(12):
                a.write(put(b"large/%d" % n, os.urandom(1_000_000)))
            running.send_signal(signal.SIGCONT)
            self.assertIn("aborted: the standby is full", asking.result().stderr)
        a.write(put(b"a"))

    def test_a_nearly_full_standby_follows_the_deletion_of_all_keys(self):
        source, target, a = self.small_pair()
        a.fill(44_000)
        self.following(source, target)
        since = a.revision()
        a.write(delete(b"k/", b"k0"))
        self.assertEqual(reaches(target, since + 1)["keys"], 0)

    def test_a_full_standby_with_leases_follows_deletions_and_is_promoted(self):
        source, target, a = self.small_pair()
        lease = lock(a, 0, 300)
        for n in range(5):
            a.write(put(b"large/%d" % n, os.urandom(1_000_000)))
        self.end(self.following(source, target))
        quorumd("--endpoint", target.url(), "settings", "history.bytes_max=1MiB", "storage.quota_bytes=3MiB")
        self.replicator(source, target)
        eventually(lambda: state(target)["verified_revision"] and state(target)["replicator"])
        reaches(target, a.write(delete(b"large/0")))
        self.promote(source, target)
        self.assertEqual(target.client().lease(lease)[0], 300)

    def test_leases_count_when_it_decides_whether_a_new_copy_fits(self):
        source, target, a = self.small_pair()
        a.write(put(b"a"))
        self.end(self.following(source, target))
        quorumd("--endpoint", target.url(), "settings", "history.bytes_max=1MiB", "storage.quota_bytes=2MiB")
        for n in range(1, 1001):
            a.grant(n, 3600)
            a.write(put(b"%d" % n, bytes(1850), n))
        a.compact(a.revision())
        self.replicator(source, target, "--overwrite")
        eventually(lambda: "keeps the old one" in "".join(state(target)["blockers"]))

    def test_the_longest_keys_are_verified(self):
        source, target = self.pair()
        for key in (b"a", b"b", b"c"):
            source.client().write(put(key * 1_100_000))
        self.following(source, target)
        eventually(lambda: state(target)["verified_revision"])

    def test_a_value_that_is_too_large_is_an_obstacle_and_costs_no_key(self):
        for size, text in ((9 << 20, "the key large with its value is larger"), (26 << 20, "a value after revision 2 is too large")):
            source, target = self.cluster(ETCD, flags=["--max-request-bytes=33554432"]).start(), self.cluster(AS_ETCD).start()
            source.client().write(put(b"a"))
            running = self.following(source, target)
            source.client().write(put(b"large", bytes(size)))
            eventually(lambda c=target, text=text: text in "".join(state(c)["blockers"]))
            a = source.client()
            a.compact(a.write(put(b"b")))
            self.end(running)
            running = self.replicator(source, target)
            eventually(lambda r=running: "Trying again" in r.stderr.readline())
            self.assertEqual(len(keys_at(target.client(), 2)), 1)
            a.write(delete(b"large"))
            self.assert_exact(source, target)

    def test_a_first_copy_goes_on_when_the_value_that_is_too_large_is_deleted(self):
        source, target = self.cluster(ETCD, flags=["--max-request-bytes=33554432"]).start(), self.cluster(AS_ETCD).start()
        source.client().write(put(b"a"), put(b"large", bytes(9 << 20)))
        self.replicator(source, target)
        eventually(lambda: "is larger" in "".join(state(target)["blockers"]))
        source.client().write(delete(b"large"))
        self.assert_exact(source, target)

    def test_a_value_that_takes_longer_than_the_timeout_crosses_a_slow_line(self):
        source, target = self.pair()
        lines = [self.enterContext(contextlib.closing(SlowLine(target, 0, rate=100_000))) for _ in range(2)]
        a = source.client()
        a.write(put(b"large", os.urandom(1_100_000)))
        # With two endpoints and this time for a dial, a client leaves a silent server after at most 10 s.
        endpoints = types.SimpleNamespace(urls=lambda: ",".join(line.urls() for line in lines))
        self.replicator(source, endpoints, "--timeout", "8s", "--dial-timeout", "60ms")
        eventually(lambda: state(target)["keys"], 2 * PATIENCE)
        a.write(put(b"later"))  # the step above may arrive although the replicator never gets its answer
        self.assert_exact(source, target)

    def test_a_long_comparison_does_not_make_the_source_look_lost(self):
        source, target = self.pair()
        a = source.client()
        a.write(put(b"a"))
        self.end(self.following(source, target))
        a.fill(8000)
        a.compact(a.write(put(b"a")))
        eventually(lambda: not state(target)["replicator"])
        running = self.replicator(self.enterContext(contextlib.closing(SlowLine(source, 0.5))), target)
        self.assertIn("all keys are compared", running.stderr.readline())
        self.assertEqual(eventually(lambda: (s := state(target))["replicator"] and s)["revision"], 2)
        self.refuses(standby(target, "promote", "--force"), 2, "the source still answers")


class Users(StandbyTest):
    def test_authentication_follows_the_source_and_unchanged_users_keep_their_tokens(self):
        source, target = self.pair()
        for line in ("user add root:sesame", "user grant-role root root", "user add app:secret", "put a 1"):
            source.ctl(*line.split(" "))
        self.following(source, target, "--from-user=root:sesame")
        source.ctl("auth", "enable")
        eventually(lambda: "names no user" in quorumd("--endpoint", target.url(), "get", "a", "--stale", check=False).stderr)
        self.refuses(standby(target, "status"), 2, "A standby has its source's users")
        b, root = target.client(), ("--user", "root:sesame")
        token = rpc.AuthStub(b.channel).Authenticate(rpc.AuthenticateRequest(name="root", password="sesame")).token
        source.ctl(*root, "user", "grant-role", "app", "root")
        eventually(lambda: quorumd("--endpoint", target.url(), "--user", "app:secret", "get", "a", "--stale"))
        self.assertEqual(rpc.KVStub(b.channel).Range(rpc.RangeRequest(key=b"a", serializable=True), metadata=[("token", token)]).count, 1)

    def test_a_changed_password_is_named_although_a_member_is_down(self):
        source, target = self.cluster(ETCD, 3).start(), self.cluster(AS_ETCD).start()
        for line in ("user add root:sesame", "user grant-role root root", "put a 1", "auth enable"):
            source.ctl(*line.split(" "))
        source.kill(2)
        eventually(lambda: source.ctl("--user=root:sesame", "put", "a", "2"))
        running = self.replicator(source, target, "--from-user=root:sesame")
        reaches(target, 3, "--user=root:sesame")
        source.ctl("--user=root:sesame", "user", "passwd", "root", "--interactive=false", stdin="other\n")
        self.assertIn("authentication failed", running.communicate(timeout=PATIENCE)[1].splitlines()[-1])

    def test_a_source_without_authentication_leaves_that_of_the_standby_on(self):
        source, target = self.pair()
        source.ctl("role", "add", "leftover")
        source.ctl("put", "a", "1")
        for line in ("user add root:own", "user grant-role root root", "auth enable"):
            target.ctl(*line.split(" "))
        self.replicator(source, target, "--user=root:own")
        reaches(target, 2, "--user=root:own")
        self.promote(source, target, "--user=root:own")
        self.assertIn("names no user", quorumd("--endpoint", target.url(), "get", "a", check=False).stderr)


class Promotion(StandbyTest):
    def test_it_waits_for_the_stop_of_etcd_and_can_be_aborted(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        lease = lock(a, 0, 2)
        a.write(put(b"a"))
        running = self.following(source, target)
        keep_alive = threading.Thread(target=self.keep_alive, args=(a, lease, running), daemon=True)
        keep_alive.start()
        for _ in range(2):
            asking = subprocess.Popen(standby(target, "promote"), stderr=subprocess.PIPE, text=True)
            eventually(lambda: state(target)["state"] == "awaits_stop")
            self.assert_refused(lambda: a.write(put(b"x")), "corrupt")
            self.assert_refused(lambda: b.write(put(b"x")), "is a standby")
            self.assertIn("following", run(standby(target, "promote", "--abort")).stdout)
            self.assertIn("was aborted", asking.communicate(timeout=PATIENCE)[1])
            a.write(put(b"x"))
            self.assert_exact(source, target)
        self.promote(source, target)
        self.refuses(standby(target, "promote", "--abort"), 2, "stays fenced")
        eventually(lambda: lease not in leases_of(b))  # its time runs from now on

    @staticmethod
    def keep_alive(client, lease, running):
        while running.poll() is None:
            with contextlib.suppress(grpc.RpcError):
                list(client.leases.LeaseKeepAlive(iter([rpc.LeaseKeepAliveRequest(ID=lease)]), timeout=1))
            time.sleep(0.3)

    def test_the_fence_outlasts_an_alarm_for_space_and_new_users_still_come_along(self):
        source, target = self.pair()
        a = source.client()
        a.write(put(b"a"))
        self.following(source, target)
        self.begin_promotion(target)
        for action in (rpc.AlarmRequest.ACTIVATE, rpc.AlarmRequest.DEACTIVATE):
            alarm(source, action=action, memberID=1, alarm=rpc.NOSPACE)
            self.assert_refused(lambda: a.write(delete(b"a")), "corrupt")
        source.ctl("role", "add", "late")
        eventually(lambda: "late" in quorumd("--endpoint", target.url(), "role", "list").stdout)
        run(standby(target, "promote", "--abort"))
        self.assertEqual(source.ctl("alarm", "list").stdout, "")
        a.write(delete(b"a"))

    def test_a_frozen_member_with_tls_has_not_stopped(self):
        source, target = self.cluster(ETCD).secure().start(), self.cluster(AS_ETCD).start()
        source.ctl("put", "a", "1")
        self.following(source, target, *(option.replace("--", "--from-") for option in source.access), revision=2)
        self.begin_promotion(target)
        self.refuses(standby(target, "promote", "--force"), 2, "the source still answers")
        freeze(source.processes[0])
        eventually(lambda: state(target)["lag_ms"] > 6000)
        self.assertEqual(state(target)["state"], "awaits_stop")
        source.kill(0)
        eventually(lambda: state(target)["state"] == "promoted")

    def test_a_member_that_stops_gracefully_serves_no_read_after_the_opening(self):
        source, target = self.pair()
        a = source.client()
        a.write(put(b"a"))
        self.following(source, target)
        with socket.create_connection((source.ip, source.port)) as watcher:  # etcd waits for it, and serves the others
            body = b'{"create_request":{"key":"YQ=="}}'
            watcher.sendall(b"POST /v3/watch HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s" % (source.ip.encode(), len(body), body))
            watcher.recv(1000)
            run(standby(target, "promote", f"--stop-source=kill {source.processes[0].pid}"))
            self.assertRaises(grpc.RpcError, a.pairs)

    def test_only_etcds_port_for_members_tells_whether_it_has_stopped(self):
        for is_secure in (False, True):
            source, target = self.cluster(ETCD), self.cluster(AS_ETCD).start()
            if is_secure:
                source.secure()
            source.start().ctl("put", "a", "1")
            access = [option.replace("--", "--from-") for option in source.access]
            running = self.following(source, target, *access, revision=2)
            self.begin_promotion(target)
            self.assertIn(source.address(0, 1), run(standby(target, "status")).stdout)
            self.end(running)
            # quorumd has the client port, as a rule of the firewall would give it, and etcd runs on.
            source.kill(0)
            source.launch(0, "--listen-client-urls", source.url(0, 2))
            source.wait_ready(0)
            heir = self.cluster(AS_ETCD, flags=source.flags)
            heir.scheme = source.scheme
            heir.launch(0, "--listen-client-urls", source.url(), "--advertise-client-urls", source.url())
            heir.wait_ready(0)
            running = self.replicator(source, target, *access)
            eventually(lambda c=target: (s := state(c))["state"] != "awaits_stop" or s["replicator"] and s["lag_ms"] > 6000)
            self.assertEqual(state(target)["state"], "awaits_stop")
            # Now it has both ports, as when etcd's IP address has moved.
            self.end(running)
            source.kill(0)
            heir.kill(0)
            heir.launch(0, "--listen-client-urls", source.url(), "--advertise-client-urls", source.url(),
                        "--listen-peer-urls", source.url(0, 1))
            heir.wait_ready(0)
            self.replicator(source, target, *access)
            eventually(lambda c=target: state(c)["state"] == "promoted")

    def test_a_member_that_is_down_at_the_fence_is_awaited_too(self):
        source, target = self.cluster(ETCD, 3).start(), self.cluster(AS_ETCD).start()
        source.client().write(put(b"a"))
        self.following(source, target)
        source.kill(2)
        eventually(lambda: source.ctl("put", "a", "2"))
        reaches(target, 3)
        self.begin_promotion(target)
        self.assertIn(source.address(2, 1), run(standby(target, "status")).stdout)

    def test_it_opens_if_a_quorumd_with_other_users_has_etcds_port(self):
        source, target = self.pair()
        source.ctl("put", "a", "1")
        other = self.cluster(AS_ETCD).start()
        for line in ("user add root:own", "user grant-role root root", "auth enable"):
            other.ctl(*line.split(" "))
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        self.following(line, target, revision=2)
        self.begin_promotion(target)
        line.to = other.ip, other.port
        source.kill(0)
        self.assertIsNone(eventually(lambda: (s := state(target))["state"] == "promoted" and s)["trouble"])

    def test_users_that_change_too_late_are_reported(self):
        source, target = self.pair()
        for line in ("user add root:sesame", "user grant-role root root", "put a 1", "auth enable"):
            source.ctl(*line.split(" "))
        self.replicator(source, target, "--from-user=root:sesame")
        root = ("--user", "root:sesame")
        reaches(target, 2, *root)
        self.begin_promotion(target, *root)
        source.ctl(*root, "user", "passwd", "root", "--interactive=false", stdin="other\n")
        eventually(lambda: "latest users were not copied" in (state(target, *root)["trouble"] or ""))
        source.kill(0)
        self.assertIn("latest users", eventually(lambda: (s := state(target, *root))["state"] == "promoted" and s)["trouble"])

    def test_a_lifted_fence_aborts_it_although_a_log_in_is_slow(self):
        source, target = self.cluster(ETCD, flags=["--bcrypt-cost=12"]).start(), self.cluster(AS_ETCD).start()
        for line in ("user add root:sesame", "user grant-role root root", "put a 1", "auth enable"):
            source.ctl(*line.split(" "))
        self.replicator(source, target, "--from-user=root:sesame")
        root = ("--user", "root:sesame")
        reaches(target, 2, *root)
        self.begin_promotion(target, *root)
        source.ctl(*root, "alarm", "disarm")
        source.ctl(*root, "put", "a", "2")
        self.assertIn("lifted the fence", reaches(target, 3, *root)["trouble"])

    def test_a_restored_backup_does_not_share_the_fence_of_its_original(self):
        for is_amid in (False, True):
            source, target = self.pair()
            source.client().write(put(b"a"))
            self.following(source, target)
            if is_amid:
                self.begin_promotion(target)
            quorumd("--endpoint", target.url(), "snapshot", "save", target.folder / "own")
            self.begin_promotion(target)
            twin = self.restored_copy(target.folder / "own")
            if is_amid:
                self.refuses(standby(twin, "promote", "--abort"), 2, "only the original")
                self.refuses(standby(twin, "promote"), 2, "nothing was changed")
            self.assertIn("following", self.replicator(source, twin).stderr.readline())
            reaches(twin, 2)
            self.refuses(standby(twin, "promote"), 2, "another standby has fenced")
            self.assert_refused(lambda c=source: c.client().write(put(b"x")), "corrupt")

    def test_a_second_standby_is_not_promoted(self):
        for kind in (ETCD, AS_ETCD):
            source, target = self.pair(kind)
            second = self.cluster(AS_ETCD).start()
            source.client().write(put(b"a"))
            for c in (target, second):
                self.following(source, c)
            with subprocess.Popen(standby(target, "promote"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as asking:
                eventually(lambda: state(target)["state"] in ("awaits_stop", "promoted"))
                asking.kill()
            if kind == AS_ETCD:
                eventually(lambda c=second: "is a standby itself" in "".join(state(c)["blockers"]))
                self.refuses(standby(target, "run", "--from", second.urls()), 2, "has 1 key")
            self.refuses(standby(second, "promote"), 2, "is a standby itself" if kind == AS_ETCD else "the promotion was aborted")
            self.assertRaises(grpc.RpcError, source.client().write, put(b"x"))
            self.assertRaises(grpc.RpcError, second.client().write, put(b"x"))

    def test_force_needs_a_lost_source_and_bumps_the_revision(self):
        source, target = self.pair()
        lease = lock(source.client(), 0, 300)
        running = self.following(source, target)
        self.refuses(standby(target, "promote", "--force"), 2, "the source still answers")
        source.kill(0)
        eventually(lambda: not state(target)["replicator"])
        run(standby(target, "promote", "--force"))
        self.assertEqual(running.wait(PATIENCE), 0)
        self.assertNotIn("another replicator", running.stderr.read())
        b = target.client()
        self.assertEqual((b.write(put(b"x")), b.lease(lease)[0]), (1_000_000_003, 300))
        self.assert_refused(lambda: b.range(key=b"x", revision=2), "compacted")

    def kill_at_the_fence(self, source, target, just_before):
        """Returns the promotion's command. The source is then fenced, and no replicator runs."""
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        running = self.following(line, target, revision=source.client().revision())
        line.before(target.address().encode(), lambda: (self.end(running), just_before()))  # the fence names its standby
        asking = subprocess.Popen(standby(target, "promote"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.end, asking)
        eventually(lambda: state(source)["state"] == "fenced")
        return asking

    @staticmethod
    def compact_past_the_standby(source):
        client = source.client()
        client.write(put(b"missed"))
        client.compact(client.write(put(b"missed too")))

    def test_it_is_aborted_if_the_standby_needs_a_new_copy_of_the_fenced_source(self):
        source, target = self.pair(AS_ETCD)
        source.client().write(put(b"a"))
        asking = self.kill_at_the_fence(source, target, lambda: self.compact_past_the_standby(source))
        self.replicator(source, target)
        self.assertIn("was aborted: the standby needs a new copy", asking.communicate(timeout=PATIENCE)[1])
        source.client().write(put(b"x"))
        self.assert_exact(source, target)

    def test_the_way_back_continues_after_a_kill_although_it_began_with_a_copy(self):
        old, new = self.pair(AS_ETCD)
        old.client().write(put(b"a"))
        self.following(old, new)
        run(standby(new, "promote"))
        self.compact_past_the_standby(new)
        asking = self.kill_at_the_fence(new, old, lambda: None)
        self.replicator(new, old)
        self.assertEqual(asking.wait(PATIENCE), 0)
        self.assertEqual(old.client().write(put(b"x")), 5)

    def begin_abort(self, target):
        aborting = subprocess.Popen(standby(target, "promote", "--abort"), stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(self.end, aborting)
        eventually(lambda: state(target)["state"] == "aborting")
        return aborting

    def test_a_late_request_of_a_replicator_does_not_end_a_later_abort(self):
        source, target = self.pair(AS_ETCD)
        source.client().write(put(b"a"))
        self.kill_at_the_fence(source, target, lambda: None)
        first = self.begin_abort(target)
        line = self.enterContext(contextlib.closing(SlowLine(target, 0)))
        is_held, passes = threading.Event(), threading.Event()
        self.addCleanup(passes.set)
        # An abort has two steps, whose reports name the source. The request that ends it comes next.
        name = source.ip.encode()
        line.before(name, lambda: line.before(name, lambda: line.before(b"", lambda: (freeze(late), is_held.set(), passes.wait()))))
        late = self.replicator(source, line)
        self.assertTrue(is_held.wait(PATIENCE))
        other = self.replicator(source, target)
        self.assertEqual(first.wait(PATIENCE), 0)
        self.end(other)

        self.kill_at_the_fence(source, target, lambda: None)
        second = self.begin_abort(target)
        passes.set()
        late.send_signal(signal.SIGCONT)
        self.assertEqual(second.wait(PATIENCE), 0)
        source.client().write(put(b"x"))

    def hold_the_fence(self, source, target, *parts):
        """Freezes a replicator at the last of these requests. Returns it, and a function that delivers the request."""
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        late = self.following(line, target, revision=source.client().revision())
        is_held, passes = threading.Event(), threading.Event()
        self.addCleanup(passes.set)

        def await_next(first=None, *rest):
            if first is not None:
                return line.before(first, lambda: await_next(*rest))
            freeze(late)
            is_held.set()
            return passes.wait()
        await_next(*parts)
        self.addCleanup(self.end, subprocess.Popen(standby(target, "promote"), stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.assertTrue(is_held.wait(PATIENCE))
        return late, passes.set

    def abort_by_another(self, source, target):
        aborting = self.begin_abort(target)
        other = self.replicator(source, target)
        self.assertEqual(aborting.wait(PATIENCE), 0)
        return other

    def test_a_fence_that_arrives_after_its_abort_is_lifted(self):
        for kind in (ETCD, AS_ETCD):
            source, target = self.pair(kind)
            source.client().write(put(b"a"))
            _, deliver = self.hold_the_fence(source, target, ACTIVATE if kind == ETCD else target.address().encode())
            other = self.abort_by_another(source, target)
            deliver()
            self.assertTrue(any("has arrived late" in said for said in other.stderr))
            eventually(lambda c=source: c.client().write(put(b"x")))
            self.assert_exact(source, target)

    def ask_despite_a_late_alarm(self, source, target, then):
        """Asks for a promotion before a replicator can lift the CORRUPT alarm of an earlier one, whose id `then` gets."""
        source.client().write(put(b"a"), put(b"fence"))
        _, deliver = self.hold_the_fence(source, target, ACTIVATE, ACTIVATE)
        self.end(self.abort_by_another(source, target))
        deliver()
        then(eventually(lambda: alarm(source).alarms)[0].memberID)
        asking = subprocess.Popen(standby(target, "promote"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.end, asking)
        eventually(lambda: state(target)["state"] == "promoting" or asking.poll() is not None)
        self.replicator(source, target)
        eventually(lambda: state(target)["state"] == "awaits_stop" or asking.poll() is not None)
        return asking

    def assert_the_next_fence_holds(self, source, target):
        # Only a full etcd's own alarm may stay.
        eventually(lambda: all(a.memberID == 1 for a in alarm(source).alarms) and not state(target)["blockers"])
        self.begin_promotion(target)
        self.assert_refused(lambda: source.client().write(delete(b"a")), "corrupt")
        self.assertEqual(state(target)["keys"], 2)  # the replicator's own deletion names the key 'fence'

    def test_a_late_alarm_does_not_leave_etcd_open_for_deletions(self):
        for is_full in (False, True):
            source, target = self.pair()
            asking = self.ask_despite_a_late_alarm(
                source, target, lambda _, c=source, full=is_full: full and alarm(c, action="ACTIVATE", memberID=1, alarm="NOSPACE"))
            self.assertIn("came late", asking.communicate(timeout=PATIENCE)[1])
            self.assert_the_next_fence_holds(source, target)

    def test_both_alarms_of_a_fence_arrive_late_and_in_the_wrong_order(self):
        source, target = self.pair()
        asking = self.ask_despite_a_late_alarm(source, target, lambda late: alarm(source, action="ACTIVATE", memberID=late, alarm="NOSPACE"))
        if asking.poll() is None:  # from 3.6 on, the order does not matter
            self.assert_refused(lambda: source.client().write(delete(b"a")), "corrupt")
        else:
            self.assertIn("have not stopped its deletions", asking.stderr.read())
            self.assert_the_next_fence_holds(source, target)

    def frozen_at(self, line, target, request_part):
        """Starts a replicator, and freezes it at this request to the source, which is lost."""
        late, is_held, passes = concurrent.futures.Future(), threading.Event(), threading.Event()
        self.addCleanup(passes.set)
        line.before(request_part, lambda: (freeze(late.result()), is_held.set(), passes.wait()))
        late.set_result(self.replicator(line, target))
        return late.result(), is_held

    def test_a_late_replicator_does_not_stop_at_the_source_of_a_promoted_standby(self):
        source, target = self.pair(AS_ETCD)
        source.client().write(put(b"a"))
        back_up(source)
        source.client().write(put(b"b"))
        self.end(self.following(source, target))
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        late, is_held = self.frozen_at(line, target, b"")  # it has read the standby by its first request
        self.assertTrue(is_held.wait(PATIENCE))
        self.replicator(source, target)
        run(standby(target, "promote"))
        restore(source)
        late.send_signal(signal.SIGCONT)
        self.assertEqual(late.wait(PATIENCE), 0)

    def test_a_late_replicator_accepts_that_the_address_of_etcd_leads_to_the_promoted_standby(self):
        source, target = self.pair()
        source.client().write(put(b"a"))
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        late, is_held = self.frozen_at(line, target, ACTIVATE)
        reaches(target, 2)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            promoting = pool.submit(self.promote, source, target)
            self.assertTrue(is_held.wait(PATIENCE))
            self.replicator(source, target)
            promoting.result()
        line.to = target.ip, target.port
        late.send_signal(signal.SIGCONT)
        self.assertEqual(late.wait(PATIENCE), 0)

    def test_the_steps_of_another_replicator_do_not_excuse_a_restored_source(self):
        source, target = self.pair()
        source.client().write(put(b"a"))
        back_up(source)
        restored = self.cluster(ETCD)
        run(["cp", "-a", "--sparse=always", str(source.folder / "backup"), str(restored.data())])
        restored.start()
        writer = Writer(source.address())
        self.addCleanup(writer.ends.set)
        writer.advances()
        self.following(source, target)
        far = self.enterContext(contextlib.closing(SlowLine(restored, 0.1)))
        self.assertEqual(self.replicator(far, target).wait(PATIENCE), 71)

    def test_a_late_replicator_does_not_fence_a_source_that_has_come_back(self):
        old, new = self.pair(AS_ETCD)
        old.client().write(put(b"a"))
        late, deliver = self.hold_the_fence(old, new, new.address().encode())
        self.assertEqual(self.replicator(old, new).wait(PATIENCE), 0)
        back = self.following(new, old)
        run(standby(old, "promote"))
        self.assertEqual(back.wait(PATIENCE), 0)
        deliver()
        late.send_signal(signal.SIGCONT)
        self.assertIn("another replicator", next(said for said in late.stderr if "another" in said or "is fenced" in said))
        old.client().write(put(b"x"))

    def stop_at_the_fence(self):
        """The request for the fence reaches a source that has just lost three writes."""
        source, target = self.pair(AS_ETCD)
        source.client().write(put(b"a"))
        back_up(source)
        for _ in range(3):
            source.client().write(put(b"lost"))
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        running = self.following(line, target, revision=5)
        line.before(target.address().encode(), lambda: restore(source))
        self.refuses(standby(target, "promote"), 71, "The source may be fenced")
        self.assertEqual((running.wait(PATIENCE), state(source)["state"]), (71, "fenced"))
        self.assertIn("may be fenced", state(target)["blockers"][0])
        return source, target

    def test_a_standby_that_has_stopped_lifts_its_fence_and_keeps_its_keys(self):
        source, target = self.stop_at_the_fence()
        aborting = subprocess.Popen(standby(target, "promote", "--abort"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.end, aborting)
        self.assertIn("once more", aborting.stderr.readline())
        self.refuses(standby(target, "run", "--from", source.urls()), 71, "only copy")
        self.assertNotIn("may be fenced", "".join(aborting.communicate(timeout=PATIENCE)))
        self.assertEqual(aborting.returncode, 0)
        source.client().write(put(b"x"))
        self.refuses(standby(target, "promote", "--abort"), 71, "no promotion under way")
        self.assertEqual((state(target)["state"], state(target)["revision"]), ("stopped", 5))

    def test_an_overwrite_that_fails_keeps_the_warning_of_the_stop(self):
        source, target = self.stop_at_the_fence()
        self.refuses(standby(target, "run", "--from", source.urls(), "--overwrite"), 2, "Revisions never go back")
        source.client().write(put(b"x"))
        self.assertIn("standby_source_restored", conditions(target))

    def test_force_opens_the_standby_if_an_abort_finds_etcd_replaced(self):
        source, target = self.pair()
        source.client().write(put(b"a"))
        running = self.following(source, target)
        self.begin_promotion(target)
        self.end(running)
        snapshot, identity = str(source.folder / "snapshot.db"), source.identity
        source.ctl("snapshot", "save", snapshot)
        source.kill(0)
        shutil.rmtree(source.data())
        source.identity = lambda i: [*identity(i)[:-1], "another-token"]
        source.restore(snapshot).start()
        aborting = self.begin_abort(target)
        self.refuses(standby(target, "run", "--from", source.urls()), 2, "promote --force")
        eventually(lambda: not state(target)["replicator"])
        run(standby(target, "promote", "--force"))
        self.assertEqual(aborting.wait(PATIENCE), 2)
        self.assertEqual(target.client().range(key=b"a").count, 1)

    def test_kills_and_aborts_at_any_moment_never_leave_two_writable_stores(self):
        source, target = self.pair(AS_ETCD)
        dice = random.Random(int(os.environ.get("SEED", 1)))
        writer = Writer(source.address(), target.address())
        # Slow lines stretch a promotion, so that kills hit each of its steps.
        slow = {c: self.enterContext(contextlib.closing(SlowLine(c, 0.01))) for c in (source, target)}
        running = self.following(slow[source], target, revision=1)
        for _ in range(int(os.environ.get("ROUNDS", 12))):
            writer.advances()
            eventually(lambda: not state(target)["blockers"])
            with concurrent.futures.ThreadPoolExecutor() as pool:
                asking = pool.submit(run, standby(target, "promote"), check=False, timeout=100)
                eventually(lambda: state(target)["state"] != "following" or asking.done(), pause=0)
                time.sleep(dice.random() * 1.2)
                running.send_signal(signal.SIGSTOP)  # it continues later, with what it knew
                paused, running = running, self.replicator(slow[source], target)
                time.sleep(dice.random() * 0.3)
                if dice.random() < 0.5:
                    self.end(running)
                    running = self.replicator(slow[source], target)
                if dice.random() < 0.5:
                    run(standby(target, "promote", "--abort"), check=False)
                paused.send_signal(signal.SIGCONT)
                asking.result()
            time.sleep(0.2)  # gives the outdated replicator time to do the wrong thing
            self.end(paused)
            if state(target)["state"] == "promoted":
                source, target = target, source
                self.end(running)
                running = self.following(slow[source], target, revision=source.client().revision())
            else:
                run(standby(target, "promote", "--abort"))
        writer.check(self, source.client())
        self.assert_exact(source, target)

    def test_users_and_their_passwords_come_along_over_tls(self):
        source, target = self.cluster(ETCD).secure().start(), self.cluster(AS_ETCD).start()
        for line in ("user add root:sesame", "user grant-role root root", "role add app", "user add app:secret",
                     "role grant-permission app readwrite app/ --prefix", "user grant-role app app", "role add reader",
                     "role grant-permission reader read \x01 --from-key", "put app/a 1", "put hidden 2", "auth enable"):
            source.ctl(*line.split(" "))
        access = [option.replace("--", "--from-") for option in source.access]
        root = ("--user", "root:sesame")
        self.replicator(source, target, *access, "--from-user=root:sesame")
        reaches(target, 3, *root)
        self.assertIn("names no user", quorumd("--endpoint", target.url(), "get", "hidden", "--stale", check=False).stderr)
        source.ctl("user", "passwd", "app", "--interactive=false", stdin="newer\n")
        self.promote(source, target, *root)
        app = ("--endpoint", target.url(), "--user", "app:newer")
        quorumd(*app, "put", "app/b", "3")
        self.assertIn("permission denied", quorumd(*app, "get", "hidden", check=False).stderr)


class MovedAddresses(StandbyTest):
    """The address in --from leads to another cluster from some moment on. Old connections stay, as with DNS."""

    def test_no_other_cluster_is_taken_for_the_source(self):
        kinds = {"etcd": ETCD, "quorumd": AS_ETCD}
        for kind, heir, moment in itertools.product(kinds, (*kinds, "standby"), ("following", "fenced", "restarted")):
            if kind == "etcd" or moment == "following":  # a promotion from quorumd has no wait
                with self.subTest(source=kind, heir=heir, moment=moment):
                    self.move(kinds[kind], kinds.get(heir), moment)
                self.doCleanups()

    def test_a_wrong_address_beside_a_right_one_changes_nothing(self):
        for kind, heir_kind in itertools.product((ETCD, AS_ETCD), repeat=2):
            with self.subTest(source=kind, heir=heir_kind):
                source, target = self.pair(kind)
                heir = self.cluster(heir_kind).start()
                source.ctl("put", "a", "1")
                for _ in range(5):
                    heir.ctl("put", "a", "1")
                line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
                both = types.SimpleNamespace(urls=lambda line=line, source=source: f"{line.urls()},{source.urls()}")
                running = self.following(both, target, revision=2)
                line.to = heir.ip, heir.port
                if kind == ETCD:
                    self.begin_promotion(target)
                    if heir_kind == ETCD:
                        eventually(lambda c=target: "another cluster of etcd" in (state(c)["trouble"] or ""))
                    self.end(running)
                    running = self.replicator(both, target, "--overwrite")
                    run(standby(target, "promote", "--abort"))
                    source.kill(0)
                    eventually(lambda c=target: not state(c)["replicator"])
                    source.start()
                    self.assertEqual(reaches(target, source.client().write(put(b"b")))["revision"], 3)
                    self.assertIsNone(running.poll())
                else:
                    run(standby(target, "promote"))
                    self.assert_refused(lambda c=source: c.client().write(put(b"x")), "is a standby")
                heir.client().write(put(b"x"))
            self.doCleanups()

    def test_a_source_that_is_restored_with_a_new_id_stops_the_running_replicator(self):
        source, target = self.pair()
        source.client().write(put(b"a"))
        source.ctl("snapshot", "save", source.folder / "old")
        source.client().write(put(b"b"))
        running = self.following(source, target)
        source.kill(0)
        shutil.rmtree(source.data())
        etcdctl("snapshot", "restore", source.folder / "old", *source.identity(0), "--initial-cluster-token=new")
        source.start()
        self.assertIn("may have the only copy", running.communicate(timeout=PATIENCE)[1])
        self.assertEqual(running.returncode, 71)

    def move(self, kind, heir_kind, moment):
        source, target = self.pair(kind)
        heir = self.cluster(heir_kind).start() if heir_kind else target
        source.ctl("put", "a", "1")
        source.ctl("role", "add", "own")
        if heir_kind:
            heir.ctl("put", "a", "1")
            heir.ctl("role", "add", "strange")
        line = self.enterContext(contextlib.closing(SlowLine(source, 0)))
        running = self.following(line, target, revision=2)
        eventually(lambda: target.ctl("role", "list").stdout == "own\n")
        if moment != "following":
            self.begin_promotion(target)
        line.to = heir.ip, heir.port
        if moment == "restarted":
            self.end(running)
            running = self.replicator(line, target, "--overwrite")
        if moment == "following":
            source.ctl("role", "add", "late")  # so the promotion needs a new connection
            self.refuses(standby(target, "promote"), 2, "the promotion was aborted")
        else:
            source.ctl("role", "add", "late")
            eventually(lambda: target.ctl("role", "list").stdout == "late\nown\n")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                aborting = pool.submit(run, standby(target, "promote", "--abort"), check=False)
                eventually(lambda: aborting.done() or running.poll() is not None)
                if not aborting.done():
                    self.replicator(source, target)
                self.assertEqual(aborting.result().returncode, 0, aborting.result().stderr)
        source.client().write(put(b"x"))
        self.assert_refused(lambda: target.client().write(put(b"x")), "is a standby")
        if heir_kind:
            heir.client().write(put(b"x"))


class WithTenant(Cluster):
    """etcd's clients reach the keyspace `blue` by a port."""

    def blue(self, i):
        return f"{self.ip}:{self.port(i) + 5}"

    def settings_of(self, i):
        return (f"keyspaces.ports=blue=http://{self.blue(i)}",)


class Tenants(StandbyTest):
    def test_a_tenant_moves_to_a_second_cluster_and_back_under_load(self):
        old, new = (self.enterContext(contextlib.closing(WithTenant(name, 3, STEADY, ip_offset=n))) for n, name in enumerate(("old", "new")))

        def blue(c, *words, **how):
            return run([QUORUMD, "--endpoint", c.endpoints(), "--keyspace=blue", *words], **how)
        for c in (old, new):
            c.urls = c.endpoints
            run([QUORUMD, "--socket", c.file("n1.sock"), "keyspace", "create", "blue", "--open"])
        blue(old, "import", "-", stdin="".join(f"k{n}\t{n}\n" for n in range(5000)))
        lease = json.loads(blue(old, "lease", "grant", "600", "-w", "json").stdout)["id"]
        blue(old, "put", "leased", "1", f"--lease={lease}")
        writers, neighbours = [], [Writer(c.client(0)) for c in (old, new)]
        for source, target in ((old, new), (new, old)):
            running = self.replicator(source, target, "--keyspace=blue", "--from-keyspace=blue")
            reaches(target, 1, "--keyspace=blue")  # before that, the empty keyspace would take writes
            writers = writers or [Writer(old.blue(i), new.blue(i), prefix=b"w%d/" % i) for i in range(3)]
            for writer in writers:
                writer.advances()
            revision = json.loads(blue(source, "put", source.name, "was here", "-w", "json").stdout)["revision"]
            reaches(target, revision, "--keyspace=blue")
            before = blue(source, "get", "k", "--prefix", "-w", "json").stdout
            blue(target, "standby", "promote")
            self.assertEqual(running.wait(PATIENCE), 0)
            self.assertEqual("copying" in self.end(running), target is new)
            self.assertTrue(json.loads(blue(target, "get", "k", "--prefix", "-w", "json").stdout)["kvs"] == json.loads(before)["kvs"])
            self.assertIn("is a standby", blue(source, "put", "late", "1", check=False).stderr)
            self.assertIn("is a standby", blue(source, "lease", "keep-alive", str(lease), "--once", check=False).stderr)
            blue(target, "lease", "keep-alive", str(lease), "--once")
        for writer in writers:
            writer.check(self, Client(old.blue(0)))
        revisions = [revision for writer in writers for _, revision in writer.acknowledged]
        self.assertEqual(len(revisions), len(set(revisions)))
        for c, neighbour in zip((old, new), neighbours):
            neighbour.check(self, Client(c.client(0)))
            c.cli(0, "status", "--verify")


if __name__ == "__main__":
    unittest.main()
