"""A cluster that starts from older copies of its data directories repeats terms and indexes."""

import contextlib
import itertools
import json
import shutil
import signal
import time
import unittest

from archive_rig import RecoveryTest, next_second
from cluster import QUORUMD, eventually, freeze
from hotstuff_rig import Consortium


class Rollbacks(RecoveryTest):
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
        self.assertEqual(self.keys_before_a_rollback(loses_head=False), 5)

    def test_without_a_head_it_does_not_cover_the_lost_writes(self):
        self.assertEqual(self.keys_before_a_rollback(loses_head=True), 5)

    def keys_before_a_rollback(self, loses_head):
        self.begin()
        self.put(1)
        late = self.archiver()
        freeze(late)
        self.restart(self.copy)
        self.put(5)
        then = next_second()
        self.archiver().kill()
        self.restart(self.roll_back)
        self.put(12)
        if loses_head:
            self.objects("head")[0].unlink()
        late.send_signal(signal.SIGCONT)
        self.says("has a gap")
        self.caught_up()
        self.assertEqual(self.verified()["keys"], 12)
        return self.verified("--to-time", then)["keys"]

    def test_restarts_after_a_term_that_is_longer_than_the_log_cause_no_gap(self):
        self.begin("keyspaces.groups=1", "storage.snapshot_every_entries=100", "storage.trailing_entries=200")
        self.q("keyspace", "create", "shop", "--open")
        self.restart()
        self.put(220, "shop")
        self.archiver().kill()
        self.restart()
        self.put(110, "shop")
        self.restart()
        self.archiver()
        self.assertNotIn("gap", self.log.read_text())

    @contextlib.contextmanager
    def outage(self):
        folder = self.objects("head")[0].parent
        kept = folder.rename(self.c.file("away"))
        folder.symlink_to(folder)
        yield folder.name
        folder.unlink()
        kept.rename(folder)

    def let_it_read(self, keys):
        """While its store fails, only the archiver's traffic shows what it has read."""
        self.put(keys - 1)
        def has_read_the_last():
            clients = json.loads(self.q("clients", "--output", "json").stdout)["clients"]
            self.q("put", "last", "v" * 50_000)
            return any(c["sent_bytes_per_second"] > 10_000 for c in clients)
        eventually(has_read_the_last)

    def test_a_restart_during_an_outage_of_the_store_loses_no_last_writes(self):
        self.begin()
        self.archiver()
        with self.outage():
            self.restart()
            self.let_it_read(10)
            self.c.kill(0)
        eventually(lambda: self.verified()["keys"] == 10)

    def test_a_rollback_during_an_outage_of_the_store_loses_no_last_writes(self):
        self.begin()
        self.restart(self.copy)
        self.archiver()
        with self.outage() as history:
            self.let_it_read(10)
            self.restart(self.roll_back)
            eventually(lambda: json.loads(self.q("status", "--output", "json").stdout)[0].get("archived_unix_ms"))
        self.says("has a gap")
        self.assertEqual(self.verified("--history", history)["keys"], 10)

    def test_a_rollback_hides_no_piece_that_the_head_lacks(self):
        for rolls_back, later_keys, survives in itertools.product((False, True), (0, 2), (False, True)):
            with self.subTest(rolls_back=rolls_back, later_keys=later_keys, survives=survives):
                self.begin()
                first = self.archiver()
                freeze(first)
                if not survives:
                    first.kill()
                self.restart(self.copy)
                then = self.archive_without_head(5)
                history = self.verified()["history"]
                self.restart(self.roll_back if rolls_back else lambda: None)
                self.put(later_keys)
                if survives:
                    first.send_signal(signal.SIGCONT)
                    self.caught_up()
                else:
                    self.archiver()
                found = self.verified()
                self.assertEqual((found["keys"], found["history"] != history), (later_keys if rolls_back else 5, rolls_back))
                self.assertEqual(self.verified("--history", history)["keys"], 5)
                self.assertEqual(self.verified("--to-time", then)["keys"], 5)
            self.doCleanups()

    def test_only_retention_removes_intents(self):
        self.begin()
        self.archiver("--keep-all")
        for _ in range(6):
            self.put(1)
            self.caught_up()
        intents = self.objects("*.intent")
        self.assertEqual(len(intents), 6)
        self.archiver("--keep", "7d", "--shorten-retention")
        eventually(lambda: self.objects("*.intent") == intents[-4:])

    def test_the_intent_of_an_earlier_chain_begins_no_history(self):
        self.begin()
        self.archiver().kill()
        self.restart(self.copy)
        self.archive_without_head(5)
        self.objects("head")[0].unlink()
        self.restart(self.roll_back)
        self.archiver()
        self.restart()
        self.caught_up()
        self.assertEqual(len(self.objects("head")), 1)

    def test_the_intent_of_another_archiver_delays_no_last_writes(self):
        self.begin()
        survivor = self.archiver()
        freeze(survivor)
        self.archive_without_head(5)
        with self.outage():
            self.restart()
            survivor.send_signal(signal.SIGCONT)
            self.let_it_read(10)
            self.c.kill(0)
        eventually(lambda: self.verified()["keys"] == 10)

    def archive_without_head(self, keys):
        """As if the archiver died before its head, or a slow one replaced it. Returns a time after the writes."""
        head = self.objects("head")[0]
        before = head.read_bytes()
        self.put(keys)
        then = next_second()
        killed = self.archiver()
        killed.kill()
        killed.wait()
        head.write_bytes(before)
        return then

    def test_a_rollback_to_before_the_groups(self):
        self.begin("keyspaces.groups=8", nodes=3)
        self.archiver()
        for i in range(3):
            self.c.kill(i)
            self.copy(i)
        for i in range(3):
            self.c.start(i)
        eventually(lambda: self.q("keyspace", "create", "shop", "--open"))
        self.put(3, "shop")
        self.caught_up()
        # The archiver waits for a group of the frozen member, and will ask for that one first.
        rows = json.loads(self.q("status", "--output", "json").stdout)
        freeze(self.c.processes[2 if rows[1]["role"] == "leader" else 1])
        time.sleep(0.2)
        for i in range(3):
            self.c.kill(i)
            self.roll_back(i)
        for i in range(3):
            self.c.start(i)
        self.says("has a gap")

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
