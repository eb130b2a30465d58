"""`history`, `undo`, and the grace period after a mass deletion."""

import json
import os
import pty
import subprocess
import time
import unittest

from archive_rig import RecoveryTest, next_second
from cluster import QUORUMD, Cluster, eventually


class Undo(RecoveryTest):
    def revision(self):
        return json.loads(self.q("put", "other", "", "--output", "json").stdout)["revision"]

    def count(self):
        return int(self.q("del", "--prefix", "a/", "--dry-run").stdout)

    def is_compacted(self, revision):
        return "compacted" in self.q("undo", "--prefix", "a/0000", "--to", revision, "--dry-run", check=False).stderr

    def test_times_and_the_grace_survive_a_restart(self):
        self.begin("history.bytes_max=1MiB", nodes=3)
        self.fill("a/", 3000, 1000)
        before, then = self.keys(), next_second()
        self.q("del", "--prefix", "a/")
        history = self.q("history", "a/000007").stdout
        deleted, put = (line.split("\t") for line in history.splitlines())
        self.assertEqual((deleted[2], put[2]), ("DELETE", "PUT"))
        self.assertTrue(put[1] < then <= deleted[1], history)
        self.q("snapshot", "save", self.c.file("s"))  # n1 starts from a snapshot, the others from their logs
        for act in (self.c.kill, self.c.start):
            for i in range(3):
                act(i)
        for i in range(3):
            self.assertEqual(eventually(lambda i=i: self.c.cli(i, "history", "a/000007").stdout), history)
        self.q("put", "a/000001", "changed")
        self.q("put", "a/new", "x")
        time.sleep(1)
        self.assertEqual(self.q("undo", "--prefix", "a/", "--to", then, check=False).returncode, 64)
        self.assertIn("restore 2,999 deleted keys, revert 1 changed key, delete 1 new key",
                      self.q("undo", "--prefix", "a/", "--to", then, "--yes").stdout)
        self.assertEqual(self.keys(), before)

    def test_writes_after_the_preview_stay(self):
        self.begin()
        self.fill("a/", 4)
        self.q("put", "a/lock", "x", "--lease", self.q("lease", "grant", "600s").stdout.split()[0])
        then = self.revision()
        self.q("del", "--prefix", "a/")
        self.q("put", "a/new", "1")
        keyboard, terminal = pty.openpty()
        undo = self.spawn(self.words("undo", "--prefix", "a/", "--to", then), stdin=terminal, stderr=terminal, stdout=subprocess.PIPE, text=True)
        self.assertIn("left out: 1 leased key\n", iter(undo.stdout.readline, ""))
        for line in ("put a/000000 later", "put a/000001 later", "del a/000001", "put a/new 2"):
            self.q(*line.split())
        os.write(keyboard, b"yes\n")
        self.assertIn("wrote 2 keys\nleft alone: 3 keys", undo.stdout.read())
        self.assertEqual(undo.wait(), 1)
        self.assertRegex(self.keys("--prefix", "a/"), r"^a/000000\tlater\na/000002\t\w+\na/000003\t\w+\na/new\t2\n$")

    def test_it_continues_after_a_kill_and_a_compaction(self):
        self.begin()
        self.fill("a/", 150_000, 20)
        words = ("undo", "--prefix", "a/", "--to", self.revision(), "--yes")
        before = self.keys()
        self.q("del", "--prefix", "a/")
        undo = self.spawn(self.words(*words), stdout=subprocess.DEVNULL)
        eventually(self.count, pause=0)
        undo.kill()
        self.q("compact", self.revision())
        self.assertIn("interrupted", self.q("undo", "--prefix", "a/", "--to", "1s", "--yes", check=False).stderr)
        self.q(*words)
        self.assertTrue(self.keys() == before)
        self.assertEqual(os.listdir(self.c.file("quorumd")), [])

    def test_the_grace_ends_by_time(self):
        self.begin("history.bytes_max=1MiB", "history.deletion_grace=2s")
        self.fill("a/", 3000, 1000)
        then = self.revision()
        self.q("del", "--prefix", "a/")
        eventually(lambda: self.is_compacted(then))

    def test_an_undo_may_displace_its_own_source(self):
        self.begin("history.bytes_max=1MiB", "storage.quota_bytes=16MiB")
        self.fill("a/", 9000, 1000)
        then = self.revision()
        self.q("del", "--prefix", "a/")
        time.sleep(1)
        self.q("undo", "--prefix", "a/", "--to", then, "--yes")
        self.assertEqual(self.count(), 9000)
        self.assertTrue(self.is_compacted(then))

    def test_copies_are_left_out(self):
        self.begin()
        self.fill("a/copy/", 2)
        self.fill("a/own/", 3)
        source = Cluster("source", 1, ip_offset=1)
        self.addCleanup(source.close)
        self.spawn([QUORUMD, "mirror", "--from", source.client(0), "--to", self.c.client(0), "--prefix", "m/"], stderr=subprocess.DEVNULL)
        then = self.revision()
        self.q("del", "--prefix", "a/")
        self.q("put", "quorumd-link/mark/a/copy/", "{}")
        self.assertIn("left out: 2 keys of copies", self.q("undo", "--prefix", "a/", "--to", then, "--yes").stdout)
        self.assertEqual(self.count(), 3)
        source.cli(0, "put", "m/k", "v")
        eventually(lambda: self.q("get", "m/k"))
        self.assertIn("skip copy\tm/k", self.q("undo", "--prefix", "", "--to", then, "--dry-run").stdout)

    def test_the_newest_deletion_is_spared_as_long_as_it_fits(self):
        self.begin("history.bytes_max=1MiB", "storage.quota_bytes=16MiB")
        self.fill("b/", 2000, 1000)
        self.fill("a/", 54_000, 10)
        self.q("del", "--prefix", "b/")
        then = self.revision()
        self.q("del", "--prefix", "a/")
        eventually(lambda: self.is_compacted(then - 2))
        time.sleep(1)
        self.assertFalse(self.is_compacted(then))
        self.assertIn("history.deletion_grace", self.c.log(0))

    def test_a_value_that_is_too_large_stops_no_other(self):
        self.begin()
        self.q("import", "-", stdin=f"a/big\t{'v' * (1536 * 1024 - 5)}\na/z\tv\n")
        words = ("undo", "--prefix", "a/", "--to", self.revision())
        self.q("del", "--prefix", "a/")
        self.assertIn("cannot write 'a/big'", self.q(*words, "--yes", check=False).stderr)
        self.q("get", "a/z")
        self.assertEqual("restore\ta/big\n", self.q(*words, "--dry-run").stdout)

    def test_times_survive_a_raised_revision(self):
        self.begin()
        self.fill("a/", 2)
        self.q("snapshot", "save", self.c.file("s"))
        self.q("keyspace", "create", "t", "--open", "--from", self.c.file("s"), "--bump-revision", 1000)
        then = next_second()
        self.q("del", "--prefix", "a/", "--keyspace", "t")
        self.assertIn("wrote 2", self.q("undo", "--prefix", "a/", "--to", f"{then}..{then}", "--yes", "--keyspace", "t").stdout)


if __name__ == "__main__":
    unittest.main()
