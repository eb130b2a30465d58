"""A cluster that starts from older copies of its data directories repeats terms and indexes."""

import contextlib
import itertools
import os
import shutil
import signal
import unittest

from archive_rig import RecoveryTest, next_second
from cluster import QUORUMD, eventually
from hotstuff_rig import Consortium


class Rollbacks(RecoveryTest):
    def restart(self, meanwhile=lambda: None):
        self.c.stop(0)
        meanwhile()
        self.c.start(0)
        eventually(lambda: self.c.healthy(0))

    def copy(self):
        shutil.copytree(self.c.file("n1"), self.c.file("copy"))

    def roll_back(self):
        shutil.rmtree(self.c.file("n1"))
        os.rename(self.c.file("copy"), self.c.file("n1"))

    def put(self, count, keyspace="default"):
        for n in range(count):
            eventually(lambda n=n: self.q("put", f"k{n}", "v", "--keyspace", keyspace))

    def test_only_a_rollback_begins_a_history(self):
        for keyspace, rolls_back, later_terms in itertools.product(("default", "shop"), (False, True), (0, 1, 2)):
            with self.subTest(keyspace=keyspace, rolls_back=rolls_back, later_terms=later_terms):
                self.begin("keyspaces.groups=1", "storage.snapshot_every_entries=100")
                self.q("keyspace", "create", "shop", "--open")
                self.restart(self.copy)
                self.put(3, keyspace)
                self.archiver().kill()
                before = self.verified()["history"]
                if rolls_back:
                    self.restart(self.roll_back)
                self.put(12, keyspace)
                for _ in range(later_terms):
                    self.restart()
                    self.put(110, keyspace)  # a snapshot follows, so the next start replays no earlier term
                self.archiver().kill()
                found = self.verified()
                self.assertEqual((found["keys"], found["history"] != before), (110 if later_terms else 12, rolls_back))
                self.assertNotIn("gap", self.log.read_text())
            self.doCleanups()

    def test_an_archiver_that_is_before_the_fork_notices_it(self):
        self.begin()
        self.put(1)
        late = self.archiver()
        late.send_signal(signal.SIGSTOP)
        self.restart(self.copy)
        self.put(5)
        then = next_second()
        self.archiver().kill()
        self.restart(self.roll_back)
        self.put(12)
        late.send_signal(signal.SIGCONT)
        self.says("lost entries")
        self.caught_up()
        self.assertEqual((self.verified("--to-time", then)["keys"], self.verified()["keys"]), (5, 12))

    def test_a_rollback_to_before_the_groups(self):
        self.begin("keyspaces.groups=16")
        self.restart(self.copy)
        for _ in range(4):
            self.archiver("--interval", "10ms")
        self.q("keyspace", "create", "shop", "--open")
        self.put(3, "shop")
        self.caught_up()
        self.c.kill(0)  # within a round, so that a further group is asked first
        self.roll_back()
        self.c.start(0)
        self.says("has a gap", 4)

    def test_no_abandoned_state_of_hotstuff_replaces_a_lost_snapshot(self):
        self.begin()
        with contextlib.closing(Consortium(shared=("s/",))) as c:
            leader = c.start().leader()
            for keys, source, target in ((20, "", "-copy"), (1, "-copy", "")):
                for m in c.members:
                    m.stop()
                for m in c.members:
                    shutil.rmtree(f"{m.data}{target}", ignore_errors=True)
                    shutil.copytree(f"{m.data}{source}", f"{m.data}{target}")
                    m.start()
                for n in range(keys):
                    eventually(lambda n=n: leader.cli("put", f"s/{n}", "v"))
                earlier = set(self.objects("*.seal"))
                archiver = self.archiver("--snapshot-every", "1s", way=[QUORUMD, "--endpoint", leader.endpoint], wait=False)
                eventually(lambda keys=keys: self.verified()["keys"] == keys)
                archiver.terminate()
                archiver.wait()
        for seal in set(self.objects("*.seal")) - earlier:
            seal.unlink()
        self.assertIn("last good time", self.archive("verify", check=False).stderr)


if __name__ == "__main__":
    unittest.main()
