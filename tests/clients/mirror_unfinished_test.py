"""quorumd mirror after an interruption in the middle of a copy."""

import concurrent.futures
import itertools
import threading
import time
import types
import unittest

from cluster import PATIENCE
from etcd_like import AS_ETCD, ETCD, delete, grpc, put, rpc
from mirror_rig import MirrorTest, back_up, caught_up, mirror, restore, status, switch


class UnfinishedCopy(MirrorTest):
    """The keys a/… are in the first part of a copy, and the keys z/… in a part that is never written."""

    def interrupted(self, kind, had_copy):
        """The source has a backup. The copy has writes that the backup lacks, and has missed others."""
        source, target = self.pair(kind, AS_ETCD)
        a = source.client()
        a.write(put(b"a/changed", b"old"), put(b"z/changed", b"old"), put(b"z/deleted"))
        back_up(source)
        a = source.client()
        if had_copy:
            a.write(put(b"z/changed", b"new"), put(b"z/added"))
            running = self.started(source, target)
            caught_up(source, target)
            running.kill()
            running.wait()
        a.write(put(b"a/changed", b"new"), put(b"a/added"))
        for n in range(20):
            last = a.write(put(b"m/%02d" % n, b"v" * 300_000))
        if had_copy:
            a.compact(last)
        self.copy_until(b"m/12", source, target)
        self.assertEqual(status(source, target)["state"], "copying")
        self.assertIn(b"a/added", target.client().pairs())
        return source, target

    def copy_until(self, key, source, target, *options):
        """Kills a mirror when it writes that key. The write waits until the test has ended."""
        line, ended = self.slow(target, 0), threading.Event()
        self.addCleanup(ended.set)
        with line.gate:
            running = self.started(source, line, *options)
            line.before(key, lambda: running.kill() or ended.wait())
        self.assertLess(running.wait(4 * PATIENCE), 0)

    def test_it_knows_the_parts_after_a_compaction_too(self):
        source, target = self.interrupted(ETCD, had_copy=False)
        a = source.client()
        for n in range(20, 40):
            a.write(put(b"m/%02d" % n, b"v" * 300_000))
        a.compact(a.write(put(b"a/changed", b"in the backup")))
        back_up(source)
        source.client().write(put(b"a/changed", b"lost"))
        self.copy_until(b"m/32", source, target)
        restore(source)
        source.client().write(put(b"other"))
        self.refuses(mirror(source, target, "--until-equal"), 2, "key a/changed differs")

    def test_timelines_protect_a_key_that_the_restored_source_has_written_again(self):
        source, target = self.interrupted(AS_ETCD, had_copy=False)
        reached = source.client().revision()
        restore(source)
        a = source.client()
        while a.write(put(b"a/changed", b"again")) <= reached:
            pass
        a.compact(a.revision())
        a.compact(a.write(put(b"a/added")))
        self.refuses(mirror(source, target, "--until-equal"), 2, "key a/changed differs")

    def test_an_overwrite_forgets_the_revisions_that_the_source_has_lost(self):
        source, target = self.interrupted(AS_ETCD, had_copy=True)
        restore(source)
        for n in range(0, 20, 4):
            source.client().write(*(put(b"m/%02d" % (n + i), b"w" * 300_000) for i in range(4)))
        self.copy_until(b"m/12", source, target, "--overwrite")
        self.assertEqual(status(source, target)["state"], "copying")
        switch(source, target)
        self.assert_equal_sides(source, target)

    def test_it_has_a_lag_when_it_is_whole_at_an_old_revision(self):
        source, target = self.interrupted(AS_ETCD, had_copy=False)
        source.client().write(put(b"later/1"))
        self.copy_until(b"later/1", source, target)
        self.assertLess(status(source, target)["lag_seconds"], 3600)

    def test_a_read_that_always_exceeds_the_timeout_does_not_hold_it_up_for_ever(self):
        source, target = self.pair()
        source.client().fill(20, b"m/")
        line = self.slow(source, 0)

        def delay():
            line.before(b"m/0000015\0", delay)  # the second page
            time.sleep(1.3)
        line.before(b"m/0000015\0", delay)
        switch(line, target, "--timeout=1s")
        self.assert_equal_sides(source, target)

    def test_a_source_that_names_no_revision_is_refused(self):
        source, target = self.pair()
        for n in range(20):
            source.client().write(put(b"m/%02d" % n, b"v" * 300_000))
        channel = grpc.insecure_channel(source.address(), [("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0)])
        self.addCleanup(channel.close)

        def forward(method, request):
            answer = channel.unary_unary(method)(request, timeout=PATIENCE)
            if not method.endswith("/Range"):
                return answer
            page = rpc.RangeResponse.FromString(answer)
            page.header.revision = 0
            return page.SerializeToString()

        class Proxy(grpc.GenericRpcHandler):
            def service(self, handler_call_details):
                return grpc.unary_unary_rpc_method_handler(lambda request, _: forward(handler_call_details.method, request))
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [Proxy()])
        url = f"http://{source.ip}:{server.add_insecure_port(f'{source.ip}:0')}"
        server.start()
        self.addCleanup(server.stop, None)
        self.refuses(mirror(types.SimpleNamespace(urls=lambda: url), target), 2, "name no revision")

    def test_a_restore_costs_it_no_key(self):
        """Clients repeat all lost writes but one, so that only this one shows the restore."""
        writes = {b"a/changed": b"new", b"a/added": b"", b"z/changed": b"new", b"z/added": b""}
        for kind, is_compacted, lost in itertools.product((ETCD, AS_ETCD), (False, True), [None, *writes]):
            with self.subTest(kind=kind, is_compacted=is_compacted, lost=lost):
                source, target = self.interrupted(kind, had_copy=lost is not None and lost.startswith(b"z/"))
                held, reached = target.client().pairs(), source.client().revision()
                restore(source)
                a = source.client()
                if lost is not None:
                    for folder in (b"z/", b"a/") if lost.startswith(b"z/") else (b"a/",):
                        a.write(*(put(key, value) for key, value in writes.items() if key != lost and key.startswith(folder)))
                    for n in range(20):
                        a.write(put(b"m/%02d" % n, b"v" * 300_000))
                    self.assertEqual(a.revision(), reached)
                if is_compacted:
                    a.compact(a.write(put(b"later")))
                self.refuses(mirror(source, target, "--until-equal"), 2, "gone back" if lost is None else f"key {lost.decode()}")
                self.assertTrue(target.client().pairs() == held)
                switch(source, target, "--overwrite")
                self.assert_equal_sides(source, target)
            self.doCleanups()

    def test_it_continues_after_the_source_has_changed(self):
        for kind, had_copy, is_compacted in itertools.product((ETCD, AS_ETCD), (False, True), (False, True)):
            with self.subTest(kind=kind, had_copy=had_copy, is_compacted=is_compacted):
                source, target = self.interrupted(kind, had_copy)
                a = source.client()
                a.write(put(b"a/changed", b"newer"), put(b"z/changed", b"newer"), put(b"a/later"))
                if kind == AS_ETCD or not is_compacted:  # etcd cannot prove a compacted deletion
                    a.write(delete(b"a/added"), delete(b"z/deleted"))
                if is_compacted:
                    a.compact(a.write(put(b"later")))
                switch(source, target)
                self.assert_equal_sides(source, target)
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
