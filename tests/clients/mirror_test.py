"""quorumd mirror between Debian's etcd and quorumd. CHANGES and CUT_EVERY in the environment size the test with cuts."""

import concurrent.futures
import itertools
import os
import random
import signal
import time
import unittest

from cluster import PATIENCE, eventually, run
from etcd_like import AS_ETCD, ETCD, delete, grpc, put
from mirror_rig import MARK, MirrorTest, caught_up, mirror, status

CHANGES = int(os.environ.get("CHANGES", 20_000))
CUT_EVERY = float(os.environ.get("CUT_EVERY", 1))


def states(client):
    """For each revision: its number, a hash of all keys but the mark, the mark's words, and the values that it put."""
    keys, summed = {}, 0
    for revision, events in itertools.groupby(client.events(1), lambda e: e.kv.mod_revision):
        mark, values = None, []
        for e in events:
            if e.kv.key == MARK:
                mark = e.kv.value.split()
                continue
            summed -= keys.pop(e.kv.key, 0)
            if e.type == e.PUT:
                summed += keys.setdefault(e.kv.key, hash((e.kv.key, e.kv.value)))
                values.append(e.kv.value)
        yield revision, summed, mark, values


class Mirror(MirrorTest):
    def test_every_state_of_the_copy_is_one_of_the_source_through_all_cuts(self):
        source, target = self.pair(nodes=3)
        mirrors = [self.started(source, target, "--timeout=1s") for _ in range(2)]
        caught_up(source, target)

        def restart(c, i):
            c.kill(i)
            c.launch(i)
            c.wait_ready(i)

        def silence(c):
            for s in (signal.SIGSTOP, signal.SIGCONT):
                for p in c.processes.values():
                    p.send_signal(s)
                time.sleep(2 if s == signal.SIGSTOP else 0)

        def replace_mirror():
            mirrors.pop(0).kill()
            mirrors.append(self.started(source, target))
        cuts = [lambda: restart(source, source.leader()), lambda: restart(target, target.leader()), replace_mirror,
                lambda: restart(source, 0), lambda: silence(target), lambda: silence(source)]

        def write():
            dice, unique, client, written = random.Random(1), itertools.count(), source.client(), 0
            while cuts or written < CHANGES:
                first, *others = (b"k%d" % n for n in dice.sample(range(5000), 25))
                try:
                    client.write(delete(first), *(put(key, b"%d" % next(unique)) for key in others))
                    written += 25
                except grpc.RpcError:
                    client = source.client(dice.randrange(3))
                time.sleep(0.005)
            return written
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                for cut in cuts:
                    time.sleep(CUT_EVERY)
                    cut()
            finally:
                cuts.clear()
            print(writer.result(), "changes")
        run(mirror(source, target, "--until-equal", "--timeout=20s"))
        self.assertEqual([m.wait(PATIENCE) for m in mirrors], [0, 0])

        real = {1: 0, **{revision: summed for revision, summed, _, _ in states(source.client())}}
        copied, reached = [], 0
        for _, summed, mark, values in states(target.client()):
            self.assertGreaterEqual(int(mark[2]), reached)
            reached = int(mark[2])
            self.assertEqual(summed, real[reached])
            copied += values
        self.assertEqual(reached, max(real))
        self.assertEqual(len(copied), len(set(copied)))

    def test_a_large_deletion_is_one_jump(self):
        for kinds in ((ETCD, AS_ETCD), (AS_ETCD, ETCD)):
            source, target = self.pair(*kinds)
            for prefix in (b"a/", b"z/"):  # the mark is between them
                source.client().fill(5000, prefix, b"v" * 500)
            self.started(source, target)
            caught_up(source, target)
            before = target.client().revision()
            source.client().write(delete(b"a/", b"a/0000007"), delete(b"a/0000008", b"z0"), put(b"zz"))
            caught_up(source, target)
            self.assertEqual(list(target.client().pairs()), [b"a/0000007", b"zz"])
            self.assertEqual(len({e.kv.mod_revision for e in target.client().events(before + 1) if e.kv.key != MARK}), 1)

    def test_after_a_compaction_the_old_copy_stays_readable(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.fill(10_000)

        def follow(*options):
            """Returns the notes of a mirror that catches up."""
            running = self.started(source, target, *options)
            caught_up(source, target)
            notes = next(line for line in running.stderr if "is whole" in line)
            running.kill()
            running.wait()
            return notes
        follow()
        a.compact(a.write(delete(b"k/0000005")))  # etcd's watch would leave this deletion out
        self.assertEqual(status(source, target)["lag_revisions"], 1)
        self.refuses(mirror(source, target), 2, "the source lacks the copy's key k/0000005")
        self.assertIn("whole after 1 changes", follow("--overwrite"))
        old, before = a.pairs(), b.revision()
        a.fill(9000, value=b"new")
        a.compact(a.write(delete(b"k/0009500", b"l")))
        run(mirror(source, target, "--until-equal", "--overwrite"))
        self.assertTrue(b.pairs() == a.pairs())
        between = [mark for revision, _, mark, _ in states(b) if revision > before and mark[0] == b"copying"]
        self.assertEqual(len(between), 2)
        self.assertTrue(all(b.pairs(int(mark[4])) == old for mark in between))

    def test_leases_come_at_the_switch_and_the_way_back_needs_overwrite(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.grant(7, 600)
        a.write(put(b"lock", b"mine", 7), put(b"gone"))
        running = self.started(source, target)
        caught_up(source, target)
        self.assertEqual(b.range(key=b"lock").kvs[0].lease, 0)
        self.assertIn("2 keys, with their leases", run(mirror(source, target, "--until-equal")).stdout)
        self.assertEqual((b.lease(7), running.wait(PATIENCE)), ((600, [b"lock"]), 0))
        b.write(put(b"new"), delete(b"gone"))
        self.refuses(mirror(source, target), 2, "has taken over")
        self.refuses(mirror(target, source), 2, "keys that no mirror wrote")
        run(mirror(target, source, "--overwrite", "--until-equal"))
        self.assertEqual((a.pairs(), a.lease(7)), ({b"lock": b"mine", b"new": b""}, (600, [b"lock"])))

    def test_prefixes(self):
        source, target = self.pair()
        a, b = source.client(), target.client()
        a.write(put(b"app/a", b"1"), put(b"other"))
        b.write(put(b"own"))
        words = mirror(source, target, "--rename=app/=east/", "--until-equal")
        self.started(source, target, "--rename=app/=east/")
        caught_up(source, target, "--rename=app/=east/")
        a.write(delete(b"app/a"), put(b"app/b", b"2"))
        a.write(put(b"other"))
        run(words)
        self.assertEqual(b.pairs(), {b"east/b": b"2", b"own": b""})
        b.write(put(b"east/b", b"changed"))
        self.refuses(words, 2, "clients have changed the target")
        self.refuses(mirror(source, target, "--rename=other=east/"), 2, "another cluster or prefix")
        self.refuses(mirror(source, source, "--rename=app/=app/copy/", "--overwrite"), 2, "same keys of one cluster")
        run(mirror(source, source, "--rename=app/=copy/", "--until-equal"))
        self.assertEqual(a.pairs()[b"copy/b"], b"2")

    def test_small_limits_of_the_target(self):
        source = self.cluster(AS_ETCD).start()
        target = self.cluster(ETCD, flags=["--max-txn-ops=20", "--max-request-bytes=30000"]).start()
        source.client().fill(1000, value=b"v" * 1000)
        run(mirror(source, target, "--until-equal"))
        self.assertTrue(target.client().pairs() == source.client().pairs())
        source.client().write(put(b"huge", b"v" * 40_000))
        self.refuses(mirror(source, target, "--overwrite"), 2, "Raise the target's limit")

    def test_tls_and_users(self):
        source, target = (self.cluster(kind).secure().start() for kind in (ETCD, AS_ETCD))
        for c, password in ((source, "old"), (target, "new")):
            c.ctl("user", "add", f"root:{password}")
            c.ctl("auth", "enable")
        options = [*target.access, "--user=root:new", *("--from-" + o[2:] for o in source.access)]
        self.refuses(mirror(source, target, *options, "--from-user=root:new"), 2, "authentication failed")
        self.refuses(mirror(source, target, "--timeout=200ms"), 2, "not trusted")
        self.started(source, target, *options, "--from-user=root:old")
        for value in "12":
            source.ctl("put", "a", value)
            eventually(lambda v=value: target.ctl("get", "a").stdout == f"a\n{v}\n")
            for c, password in ((source, "old"), (target, "new")):  # ends the tokens
                c.ctl("user", "passwd", "root", "--interactive=false", stdin=password + "\n")


if __name__ == "__main__":
    unittest.main()
