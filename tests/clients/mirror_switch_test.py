"""quorumd mirror --until-equal: what "equal" means, and what becomes of leases and locks."""

import concurrent.futures
import itertools
import signal
import threading
import time
import unittest

from cluster import PATIENCE, eventually, freeze, run
from etcd_like import AS_ETCD, ETCD, delete, put, quorumd, rpc
from mirror_rig import (MARK, MirrorTest, back_up, caught_up, elect_another, keys_of, leases_of, lock, mark_of, mirror, restore,
                        revoke, status, switch)

GRANTING = b"shares_leases"  # in the mark that a switch writes before its grants
ATTACHING = b"\x18\x07\x28\x01"  # a put with lease 7 and ignore_value


class Equal(MirrorTest):
    def test_an_ended_mark_stays_ended(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.write(put(b"k", b"old"))
        switch(source, target)
        ended = mark_of(b)
        self.assertIn("equal at revision 2", run(mirror(source, target)).stdout)
        a.compact(a.write(put(b"k", b"late")))
        for options in ([], ["--until-equal"]):
            self.refuses(mirror(source, target, *options), 2, "the two sides differ now")
        b.write(put(b"k", b"new"))
        self.refuses(mirror(source, target), 2, "clients have changed the target")
        self.assertEqual((mark_of(b), b.pairs()), (ended, {b"k": b"new"}))

    def test_a_lease_without_keys_counts(self):
        source, target = self.pair()
        source.client().grant(8, 600)
        switch(source, target)
        source.client().grant(9, 600)
        self.refuses(mirror(source, target, "--until-equal"), 2, "the two sides differ now")

    def test_twins_are_two_clusters(self):
        source, target = self.cluster(AS_ETCD), self.cluster(AS_ETCD)
        for c in (source, target):
            c.flags += ["--initial-cluster-token=x", "--advertise-client-urls=http://127.0.0.1:1"]
            c.start()
        source.client().grant(7, 600)
        source.client().write(put(b"a/k", b"", 7))
        switch(source, target, "--rename", "a/=b/")
        self.assertEqual(target.client().lease(7), (600, [b"b/k"]))

    def test_a_target_that_began_as_a_snapshot_keeps_its_leases(self):
        source, target = self.cluster(ETCD).start(), self.cluster(AS_ETCD)
        source.client().grant(7, 600)
        source.client().write(put(b"leader", b"1", 7))
        source.ctl("snapshot", "save", source.folder / "saved.db")
        source.client().write(put(b"leader", b"2", 7))
        switch(source, target.restore(source.folder / "saved.db").start(), "--overwrite")
        self.assertEqual((target.client().pairs(), target.client().lease(7)), ({b"leader": b"2"}, (600, [b"leader"])))

    def test_a_restored_source_is_noticed_by_its_content(self):
        for when in ("ended", "stopped", "running", "compacted"):
            with self.subTest(when):
                source, target = self.pair()
                source.client().write(put(b"k", b"first"))
                back_up(source)
                source.client().write(put(b"k", b"lost"))
                first = self.started(source, target)
                caught_up(source, target)
                if when == "ended":
                    switch(source, target)
                if when == "running":
                    freeze(first)
                else:
                    first.kill()
                restore(source)
                self.refuses(mirror(source, target, "--status"), 2, "gone back")
                a = source.client()
                a.write(put(b"k", b"other"))
                self.assertNotIn("equal", run(mirror(source, target, "--status")).stdout)
                if when == "compacted":
                    a.compact(a.write(put(b"later")))
                if when == "running":
                    a.write(put(b"later"))
                    first.send_signal(signal.SIGCONT)
                    self.assertIn("restored from a backup", self.said(first, 2))
                for options in ([], ["--until-equal"]):
                    self.refuses(mirror(source, target, *options), 2, "the two sides differ now" if when == "ended" else "differs from")
                self.assertEqual(target.client().pairs(), {b"k": b"lost"})
                switch(source, target, "--overwrite")
                self.assert_equal_sides(source, target)
            self.doCleanups()

    def test_after_a_compaction_only_a_timeline_tells_a_deleted_key_from_a_lost_one(self):
        for kind, is_restored in ((ETCD, True), (AS_ETCD, True), (AS_ETCD, False)):
            with self.subTest(kind=kind, is_restored=is_restored):
                source, target = self.pair(kind, AS_ETCD)
                source.client().write(put(b"first"))
                back_up(source)
                source.client().write(put(b"only"))
                first = self.started(source, target)
                caught_up(source, target)
                first.kill()
                first.wait()
                if is_restored:
                    restore(source)
                a = source.client()
                a.write(delete(b"only"), put(b"later"))
                a.write(put(b"later"))
                a.compact(a.write(put(b"later")))
                if is_restored:
                    self.refuses(mirror(source, target), 2, "the source lacks the copy's key only")
                    self.assertIn(b"only", target.client().pairs())
                else:
                    switch(source, target)
                    self.assert_equal_sides(source, target)
            self.doCleanups()

    def test_a_key_that_was_created_again_after_a_compaction_is_no_lost_one(self):
        source, target = self.pair()
        a = source.client()
        a.write(put(b"leader", b"first"))
        running = self.started(source, target)
        caught_up(source, target)
        running.kill()
        running.wait()
        a.write(delete(b"leader"))
        a.compact(a.write(put(b"later")))
        a.write(put(b"leader", b"second"))
        switch(source, target)
        self.assert_equal_sides(source, target)

    def test_an_election_just_before_a_compaction_does_not_make_the_source_look_restored(self):
        source, target = self.pair(AS_ETCD, AS_ETCD, 3)
        a, b = source.client(), target.client()
        a.write(put(b"first"))
        running = self.started(source, target)
        caught_up(source, target)
        elect_another(source)
        a.write(put(b"of the new leader"))
        eventually(lambda: b.range(key=b"of the new leader").kvs, pause=0.001)
        running.kill()
        running.wait()
        a.write(delete(b"first"))
        a.compact(a.write(put(b"later")))
        switch(source, target)
        self.assert_equal_sides(source, target)

    def restore_at_request(self, n, kind, is_compacted):
        """Whether the mirror got that far. The copy has a key that the restore loses."""
        source, target = self.pair(kind, AS_ETCD)
        source.client().fill(200, b"z/")  # several pages
        back_up(source)
        source.client().write(put(b"lost"))
        first = self.started(source, target)
        caught_up(source, target)
        first.kill()
        first.wait()

        def write_more(compacts):
            a = source.client()
            for _ in range(4):
                last = a.write(put(b"more", b"%d" % a.revision()))
            if compacts:
                a.compact(last)

        def count(left):
            if left:
                return line.before(b"", lambda: count(left - 1))
            with line.gate:
                restore(source)
                write_more(False)
                write_more(is_compacted and kind == AS_ETCD)  # it is now beyond its old revision
                time.sleep(kind == ETCD)  # no operator is faster
            restored.set()
        write_more(is_compacted)
        line, restored = self.slow(source, 0), threading.Event()
        count(n)
        run(mirror(line, target, "--until-equal"), check=False, timeout=4 * PATIENCE)
        if line.tripwire:
            return False
        if restored.wait(PATIENCE):
            write_more(True)
            run(mirror(source, target, "--until-equal"), check=False, timeout=4 * PATIENCE)
        self.assertIn(b"lost", target.client().pairs(), (n, kind, is_compacted))
        return True

    def test_a_restore_at_any_request_costs_the_copy_no_key(self):
        for kind, is_compacted, step in ((ETCD, True, 3), (AS_ETCD, True, 1), (AS_ETCD, False, 2)):
            for n in itertools.count(1, step):
                if not self.restore_at_request(n, kind, is_compacted):
                    break
                self.doCleanups()
            self.assertGreater(n, 10)

    def test_a_restored_target_catches_up(self):
        source, target = self.pair()
        running = self.started(source, target)
        for step in (back_up, restore):
            source.client().write(put(step.__name__.encode()))
            caught_up(source, target)
            step(target)
        switch(source, target)
        self.assert_equal_sides(source, target)
        self.assertIn("ended at revision 3", self.said(running))

    def test_a_mirror_stops_before_it_destroys_the_write_of_a_client(self):
        for change in (put(b"k", b"client"), put(b"own"), delete(b"k")):
            source, target = self.pair()
            a, b = source.client(), target.client()
            a.write(put(b"k", b"1"))
            running = self.started(source, target)
            caught_up(source, target)
            revision = b.write(change)
            a.write(put(b"k", b"2"))
            self.assertIn("a client writes to the copy", self.said(running, 2))
            a.compact(a.write(put(b"k", b"3")))
            self.refuses(mirror(source, target, "--until-equal"), 2, "a client writes to the copy")
            self.assertEqual(b.revision(), revision)

    def test_a_write_to_the_target_during_the_switch_is_noticed(self):
        for moment in (b"switching", GRANTING, ATTACHING):
            source, target = self.pair()
            source.client().write(put(b"k", b"1"))
            lock(source.client(), 7)
            line = self.slow(target, 0)
            line.before(moment, lambda t=target: t.client().write(put(b"k", b"client")))
            self.refuses(mirror(source, line, "--until-equal"), 2, "a client writes to the copy")
            self.assertEqual(target.client().pairs()[b"k"], b"client")

    def test_the_marks_of_earlier_versions_are_understood(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.write(put(b"k"))
        switch(source, target)
        identity = mark_of(b)[10]
        for state in ("copying", "following", "equal", "leased"):
            b.write(put(MARK, f"{state} revision 2 whole_at 0 unix_ms 5 keys 1 source {identity} write 9".encode()))
            self.assertEqual(status(source, target)["state"], state)
            self.assertIn("equal at revision 2", switch(source, target))
            self.assertEqual(mark_of(b)[1::2], ["revision", "whole_at", "unix_ms", "keys", "source", "write"])


class Leases(MirrorTest):
    def locked(self, *kinds):
        """A lock whose holder has the last name."""
        source, target = self.pair(*kinds)
        for lease in (9, 8, 7):
            lock(source.client(), lease)
        return source, target

    def test_the_holder_of_a_lock_stays_its_holder(self):
        for kinds in ((ETCD, AS_ETCD), (AS_ETCD, ETCD)):
            source, target = self.locked(*kinds)
            a = source.client()
            self.started(source, target)
            caught_up(source, target)
            a.write(put(b"lock/9", b"a new value keeps the place", 9), put(b"b", b"", 7), put(b"a", b"", 8))
            a.write(delete(b"lock/8"))
            a.write(put(b"lock/8", b"", 8))
            a.grant(6, 600)  # it has no key
            switch(source, target)
            self.assert_equal_sides(source, target)
            queue = target.client().range(key=b"lock/", range_end=b"lock0", sort_target=rpc.RangeRequest.CREATE).kvs
            self.assertEqual([kv.key for kv in queue], [b"lock/9", b"lock/7", b"lock/8"])
            self.assertTrue(status(source, target)["verified"])

    def test_the_order_is_kept_within_small_limits_of_the_target(self):
        source = self.cluster(AS_ETCD).start()
        target = self.cluster(ETCD, flags=["--max-txn-ops=12", "--max-request-bytes=6000"]).start()
        a = source.client()
        for lease in range(100, 0, -1):
            a.grant(lease, 600)
            a.write(*(put(b"%d/%d" % (lease, n), b"v" * 100, lease) for n in range(1 + lease % 3)))
        switch(source, self.slow(target))
        self.assert_equal_sides(source, target)

    def test_thousands_of_leases_move_over_a_slow_line(self):
        for kinds in ((ETCD, AS_ETCD), (AS_ETCD, ETCD)):
            source, target = self.pair(*kinds)
            a = source.client()
            with concurrent.futures.ThreadPoolExecutor(8) as pool:
                list(pool.map(lambda lease, a=a: lock(a, lease), range(2000, 0, -1)))
            lines = self.slow(source, 0.1), self.slow(target, 0.1)  # one call for each lease would take 200 s
            running = self.started(source, target)
            caught_up(source, target)
            began = time.monotonic()
            self.assertIn("2,000 keys, with their leases", switch(*lines))
            print(f"the switch took {time.monotonic() - began:.1f} s")
            self.assert_equal_sides(source, target)
            self.said(running)

    def renewed_lock(self, client, seconds):
        """The owner of lease 7 renews it until the test ends."""
        done = threading.Event()

        def renewals():
            while not done.wait(0.2):
                yield rpc.LeaseKeepAliveRequest(ID=7)
        lock(client, 7, seconds)
        self.addCleanup(done.set)
        threading.Thread(target=lambda: list(client.leases.LeaseKeepAlive(renewals())), daemon=True).start()

    def test_short_leases_outlive_a_long_switch(self):
        source, target = self.pair()
        self.renewed_lock(source.client(), 4)
        line = self.slow(target, 0)
        line.before(ATTACHING, lambda: time.sleep(6))
        ended = run(mirror(source, line, "--until-equal", "--timeout=30s"))
        self.assertEqual(keys_of(target.client())[b"lock/7"].lease, 7)
        self.assertNotIn("again", ended.stderr)
        self.assertNotIn(b"lock/7", [e.kv.key for e in target.client().events(1) if e.type == e.DELETE])

    def test_a_lease_that_ends_in_the_source_during_the_switch_ends_in_the_target(self):
        for lease in (8, 6):
            source, target = self.locked()
            source.client().grant(6, 600)  # its end makes no revision
            line = self.slow(target, 0)
            line.before(ATTACHING, lambda s=source, n=lease: revoke(s.client(), n))
            switch(source, line)
            self.assert_equal_sides(source, target)
            self.assertEqual(leases_of(target.client()), {6, 7, 8, 9} - {lease})

    def test_a_lease_that_ends_in_the_target_during_the_switch_comes_again(self):
        source, target = self.locked()
        line = self.slow(target, 0)
        line.before(ATTACHING, lambda: revoke(target.client(), 8))
        switch(source, line)
        self.assertIsNone(line.tripwire)
        self.assert_equal_sides(source, target)

    def killed_switch(self, source, target, moment):
        line = self.slow(target, 0)
        killed = self.started(source, line, "--until-equal")
        line.before(moment, lambda: freeze(killed))  # the target still takes that request
        b = target.client()
        eventually(lambda: line.tripwire is None and mark_of(b)[0] == "switching" and
                   (moment != ATTACHING or all(kv.lease for kv in keys_of(b).values())))
        killed.kill()
        self.said(killed, -signal.SIGKILL)

    def test_a_switch_that_was_killed_can_be_repeated(self):
        for moment in (b"switching", GRANTING, ATTACHING):
            source, target = self.locked()
            self.killed_switch(source, target, moment)
            if moment == ATTACHING:
                revoke(target.client(), 9)  # as if it expired. The holder's key ends with it
            switch(source, target)
            self.assert_equal_sides(source, target)

    def test_after_a_killed_switch_a_mirror_takes_the_leases_off_the_copy(self):
        source, target = self.locked()
        self.killed_switch(source, target, ATTACHING)
        self.started(source, target, "--timeout=1s")
        caught_up(source, target)
        self.assertEqual([kv.lease for kv in keys_of(target.client()).values()], [0, 0, 0])
        switch(source, target)
        self.assert_equal_sides(source, target)

    def test_two_switches_at_once_both_end(self):
        source, target = self.locked()
        lines = self.slow(source), self.slow(target)
        for process in [self.started(*lines, "--until-equal") for _ in range(2)]:
            self.assertIn("3 keys, with their leases", self.said(process))
        self.assert_equal_sides(source, target)

    def test_two_fresh_clusters_draw_different_ids(self):
        drawn = set()
        for c in self.pair(AS_ETCD, AS_ETCD):
            for _ in range(5):
                lock(c.client(), 0)
                quorumd("--endpoint", c.address(), "lease", "grant", "600s")
            drawn |= leases_of(c.client())
        self.assertEqual(len({lease for lease in drawn if lease > 0}), 20)

    def test_the_lease_of_a_stranger_is_refused(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        lock(a, 0x7a, name=b"app/")
        words = mirror(source, target, "--prefix=app/", "--until-equal")
        for seconds, key, why in ((30, None, "it lasts 30 s instead of 600 s"), (600, b"other", "it has the key other"),
                                  (600, None, "no mirror granted it")):
            b.grant(0x7a, seconds)
            if key:
                b.write(put(key, b"", 0x7a))
            for options in ([], ["--overwrite"]):
                self.refuses([*words, *options], 2, f"lease 7a cannot move, because the target has another lease with this id: {why}")
            revoke(b, 0x7a)
            self.assertEqual((mark_of(b, b"app/")[0], list(b.pairs())), ("following", [b"app/7a"]))
        run(words)
        self.assert_equal_sides(source, target, (b"app/", b"app/"))

    def test_one_lease_may_have_keys_in_several_copies(self):
        source, target = self.pair()
        source.client().grant(7, 600)
        source.client().write(put(b"a/k", b"", 7), put(b"b/k", b"", 7))
        switch(source, target, "--prefix=a/")
        switch(source, target, "--prefix=b/")
        self.assertEqual(target.client().lease(7), (600, [b"a/k", b"b/k"]))
        switch(source, source, "--rename=a/=c/")
        self.assertEqual(source.client().lease(7), (600, [b"a/k", b"b/k", b"c/k"]))

    def test_the_way_back_knows_a_lease_whose_keys_have_changed(self):
        source, target = self.locked()
        switch(source, target)
        target.client().write(delete(b"lock/", b"lock0"), put(b"next", b"", 8))
        back = self.started(target, source, "--overwrite")
        caught_up(target, source)
        switch(target, source)
        self.assert_equal_sides(target, source)
        self.said(back)

    def test_a_target_may_lengthen_short_leases(self):
        source = self.cluster(AS_ETCD).start()
        target = self.cluster(ETCD, flags=["--election-timeout=6000"]).start()
        self.renewed_lock(source.client(), 8)
        self.killed_switch(source, target, ATTACHING)
        switch(source, target)
        self.assertEqual(target.client().lease(7), (9, [b"lock/7"]))

    def test_rights_to_one_prefix_are_enough_on_both_sides(self):
        source, target = self.pair(AS_ETCD, AS_ETCD)  # Debian's etcd does not check who asks about a lease
        for lease, name in ((9, b"app/"), (8, b"app/"), (7, b"tenant/")):
            lock(source.client(), lease, name=name)
        source.client().write(put(b"tenant/shared", b"", 9))
        lock(target.client(), 8, name=b"tenant/")
        for c, rights in ((source, [("read", "app/")]), (target, [("readwrite", "app/"), ("readwrite", "quorumd-mirror/app/")])):
            for words in (("user", "add", "root:r"), ("user", "add", "u:p"), ("role", "add", "app"), ("user", "grant-role", "u", "app"),
                          *(("role", "grant-permission", "app", "--prefix", *right) for right in rights), ("auth", "enable")):
                c.ctl(*words)
        words = mirror(source, target, "--prefix=app/", "--from-user=u:p", "--user=u:p", "--until-equal")
        self.refuses(words, 2, "it has keys that this user may not read")
        target.ctl("--user=root:r", "lease", "revoke", "8")
        self.assertIn("2 keys, with their leases", run(words).stdout)
        for c in (source, target):
            c.ctl("--user=root:r", "auth", "disable")
        self.assert_equal_sides(source, target, (b"app/", b"app/"))


if __name__ == "__main__":
    unittest.main()
