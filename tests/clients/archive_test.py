"""`archive` with a directory as its store."""

import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import signal
import struct
import tarfile
import tempfile
import time
import unittest
import urllib.request
from unittest import mock

from archive_rig import RecoveryTest, next_second
from cluster import QUORUMD, eventually, freeze, run
from hotstuff_rig import Consortium, Load


class Restores(RecoveryTest):
    def test_each_second_of_all_groups(self):
        self.begin("keyspaces.groups=4", nodes=3)
        self.archiver()
        self.q("put", "k", "loaded")
        self.q("snapshot", "save", self.c.file("seed"))
        names, times = ("default", "a", "b", "c"), []
        for name in names[1:]:
            self.q("keyspace", "create", name, "--open", *(("--from", self.c.file("seed")) if name == "a" else ()))
        self.q("keyspace", "update", "b", "--quota", "8MiB")
        for n in range(2):
            for name in names:
                self.q("put", "k", f"{name}{n}", "--keyspace", name)
            times.append(next_second())
        self.q("keyspace", "delete", "c", "--yes")
        self.caught_up()
        self.assertEqual(len(self.objects("*.seal")), 1)
        self.assertGreaterEqual(self.verified()["hashes_compared"], 4)

        self.q("keyspace", "create", "c", "--open", "--from", self.restored("--to-time", times[1], "--keyspace", "c", "--format", "etcd"))
        self.q("undo", "--keyspace", "a", "--prefix", "", "--yes", "--from", self.restored("--to-time", times[0], "--keyspace", "a"))
        values = lambda: [self.q("get", "k", "--keyspace", name).stdout.strip() for name in names]
        self.assertEqual(values(), ["default1", "a0", "b1", "c1"])
        self.lose_all_disks()
        self.start_from(self.restored("--to-time", times[0]))
        self.assertEqual(eventually(values), ["default0", "a0", "b0", "c0"])

    def test_age_opens_the_files_and_a_wrong_key_is_named(self):
        self.begin()
        right, wrong, saved = map(self.c.file, ("right", "wrong", "saved"))
        for key in (right, wrong):
            run(["age-keygen", "-o", key])
        public = run(["age-keygen", "-y", right]).stdout.strip()
        self.fill("a/", 3000)
        self.archiver("--encrypt-to", public)
        self.q("put", "k", "v")
        self.caught_up()
        self.assertEqual(self.verified("--identity", wrong, "--identity", right)["keys"], 3001)
        self.assertIn("--identity", self.archive("verify", check=False).stderr)
        self.assertIn("another key", self.archive("verify", "--identity", wrong, check=False).stderr)
        self.q("snapshot", "save", saved, "--encrypt-to", public)
        for line in (f"age -d -i {right} {self.objects('*.snap.zst.age')[0]} | zstd -d | {QUORUMD} snapshot status -",
                     f"age -d -i {right} {saved} | age -r {public} | {QUORUMD} snapshot status - --identity {right}"):
            run(["bash", "-o", "pipefail", "-c", line])

    def test_archives_of_earlier_commits_open(self):
        fixtures = list(pathlib.Path(__file__).parents[1].glob("cluster/fixtures/*-archive.tgz"))
        self.assertTrue(fixtures)
        for fixture in fixtures:
            with self.subTest(fixture.name), tempfile.TemporaryDirectory() as folder, tarfile.open(fixture) as packed:
                packed.extractall(folder)
                self.place, self.store_options = f"{folder}/archive", ()
                found = self.verified("--identity", f"{folder}/key")
                self.assertEqual((found["keys"], found["keyspaces"]), (3, 2))

    def test_a_lease_ends_only_by_its_entry(self):
        self.begin()
        self.archiver()
        self.q("put", "k", "v", "--lease", self.q("lease", "grant", "4s").stdout.split()[0])
        then = next_second()
        eventually(lambda: not self.keys())
        self.caught_up()
        self.assertEqual((self.verified("--to-time", then)["keys"], self.verified()["keys"]), (1, 0))

    def test_an_idle_cluster_gets_no_pieces_and_shows_the_age(self):
        self.begin()
        self.archiver("--snapshot-every", "1s")
        self.q("put", "k", "v")
        self.says("stored the snapshot", 2)
        before = self.objects("2*")
        time.sleep(3)
        self.assertEqual(self.objects("2*"), before)
        self.assertRegex(self.q("status").stderr, r"the archive is \d+s old")
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.assertIn(b"quorumd_archive_last_time_seconds", direct.open(f"http://{self.c.client(0)}/metrics").read())

    def test_hotstuff_has_snapshots_alone(self):
        self.begin()
        with contextlib.closing(Consortium(shared=("s/",))) as c:
            way = [QUORUMD, "--endpoint", c.start().leader().endpoint]
            self.archiver("--snapshot-every", "1s", way=way, wait=False)
            self.says("stored the snapshot")
            run([*way, "put", "s/k", "v"])
            eventually(lambda: self.verified()["keys"] == 1)
            before = self.verified()["hash"]
            run([*way, "lease", "grant", "600s"])
            eventually(lambda: self.verified()["hash"] != before)
            self.says("snapshots alone")

    def test_the_loss_of_the_newest_snapshot_of_a_busy_hotstuff_cluster_is_noticed(self):
        self.begin()
        with contextlib.closing(Consortium(shared=("s/",))) as c:
            leader = c.start().leader()
            with contextlib.closing(Load.at([leader])):
                archiver = self.archiver("--snapshot-every", "1s", way=[QUORUMD, "--endpoint", leader.endpoint], wait=False)
                self.says("stored the snapshot", 3)
                archiver.terminate()
                archiver.wait()
        self.verified()
        self.objects("*.seal")[-1].unlink()
        self.assertIn("last good time", self.archive("verify", check=False).stderr)


class Faults(RecoveryTest):
    def write_for(self, seconds, between=lambda: None):
        """Returns a time after each new key."""
        times = []
        for n in range(seconds):
            eventually(lambda n=n: self.q("put", f"k{n}", "v"))
            between()
            times.append(next_second())
        self.q("put", "last", "v")
        self.caught_up()
        return times

    def check(self, times, first=1):
        self.assertEqual([self.verified("--to-time", t)["keys"] for t in times], list(range(first, first + len(times))))

    def test_two_archivers_with_kills_and_leader_changes(self):
        self.begin(nodes=3)
        start = lambda: self.archiver("--snapshot-every", "2s", way=[QUORUMD, "--endpoint", self.c.endpoints()], wait=False)
        both = [start(), start()]
        self.caught_up()
        def disturb():
            time.sleep(random.random() / 5)
            both.pop(0).kill()
            both.append(start())
            self.c.kill(leader := self.c.leader())
            self.c.start(leader)
            eventually(lambda: self.c.healthy(leader))
        self.check(self.write_for(8, disturb))

    def test_a_missing_or_damaged_piece_names_the_last_good_time(self):
        self.begin()
        archiver = self.archiver()
        self.write_for(4)
        archiver.kill()
        for piece in self.objects("*.log.zst")[-2:]:
            whole = piece.read_bytes()
            for content in (None, whole[:-1], whole[:-9] + bytes([whole[-9] ^ 1]) + whole[-8:], self.objects("*.log.zst")[0].read_bytes()):
                piece.unlink() if content is None else piece.write_bytes(content)
                said = self.archive("restore", self.c.file("no"), check=False).stderr
                self.assertFalse(os.path.exists(self.c.file("no")))
                self.restored("--to-time", re.search(r"The last good time is (\S+)", said)[1])
            piece.write_bytes(whole)
        piece.unlink()
        self.archiver()
        self.assertEqual(self.verified()["keys"], 5)

    def test_the_log_of_a_second_archiver_replaces_any_piece(self):
        self.begin()
        self.archiver().kill()
        before, places = self.objects("*.log.zst"), (self.place + "2", self.place)
        shutil.copytree(self.place, places[0])
        self.fill("k", 3)
        for place in places:  # apart, so that neither continues the other's branch
            self.place = place
            archiver = self.archiver()
            archiver.terminate()
            archiver.wait()
        shutil.copytree(*places, dirs_exist_ok=True, ignore=shutil.ignore_patterns("head"))
        pieces = set(self.objects("*.log.zst")) - set(before)
        self.assertGreater(len(pieces), 1)
        for piece in pieces:
            whole = piece.read_bytes()
            for content in (None, whole[:-9]):
                piece.unlink() if content is None else piece.write_bytes(content)
                self.assertEqual(json.loads(self.archive("restore", self.c.file("s"), "--force", "-w", "json").stdout)["keys"], 3)
            piece.write_bytes(whole)

    def test_a_late_archiver_brings_back_no_entries_that_the_cluster_has_lost(self):
        self.begin("storage.snapshot_every_bytes=4MiB", "storage.segment_bytes=4MiB", "storage.trailing_entries=10")
        late = self.archiver()
        self.c.stop(0)
        shutil.copytree(self.c.file("n1"), self.c.file("copy"))
        self.c.start(0)
        for n in range(20):
            eventually(lambda n=n: self.q("put", f"lost{n}", "v"))
        self.caught_up()
        freeze(late)
        self.lose_all_disks()
        os.rename(self.c.file("copy"), self.c.file("n1"))
        self.c.start(0)
        eventually(lambda: self.q("put", "new", "v"))
        self.archiver().kill()
        self.c.kill(0)
        late.terminate()
        late.send_signal(signal.SIGCONT)
        late.wait()
        self.assertIn("several histories", self.archive("restore", self.c.file("no"), check=False).stderr)
        new = self.verified()
        self.assertEqual(new["keys"], 1)
        self.c.start(0)
        for _ in range(55):  # the member drops the log that shows the loss
            eventually(lambda: self.fill("a/", 10, 80_000) or True)
        self.archiver()
        self.assertEqual(self.verified()["history"], new["history"])

    def test_a_snapshot_that_is_newer_than_its_name(self):
        self.begin()
        archiver = self.archiver("--snapshot-every", "3s")
        times = self.write_for(5)
        self.says("stored the snapshot", 2)
        archiver.kill()
        first, *later = self.objects("*.snap.zst")
        for snapshot in later:
            snapshot.rename(first)
        self.assertEqual(self.verified()["keys"], 6)
        self.assertIn("newer than its name", self.archive("verify", "--to-time", times[0], check=False).stderr)

    def test_a_restored_cluster_writes_to_its_old_archive(self):
        self.begin()
        self.archiver()
        times = self.write_for(2)
        file = self.restored("--to-time", times[0])
        for count in (7, 3):  # both have the same cluster id
            self.lose_all_disks()
            self.start_from(file)
            self.fill("a/", count)
            self.caught_up()
            self.assertEqual(self.verified()["keys"], 1 + count)
        self.assertEqual(len(self.objects("head")), 3)
        self.assertIn("several histories", self.archive("restore", self.c.file("no"), check=False).stderr)
        self.check(times)

    def set_clock(self, ahead_s):
        """Running members read the file, so it is not truncated."""
        with open(os.open(self.c.file("clock"), os.O_WRONLY | os.O_CREAT, 0o600), "wb") as clock:
            clock.write(struct.pack("qqQ", ahead_s * 10**9, 0, 0))

    def write_with_clock(self, ahead_s):
        if not os.environ.get("CLOCK_SHIM"):
            self.skipTest("needs the clock shim")
        self.c.program = lambda: ("env", f"LD_PRELOAD={os.environ['CLOCK_SHIM']}", f"CLOCK_SHIM_FILE={self.c.file('clock')}", QUORUMD)
        self.c.stop(0)
        self.set_clock(ahead_s)
        self.c.start(0)
        del self.c.program  # the other members keep the right time
        eventually(lambda: self.q("put", f"c{ahead_s}", "v"))

    def test_a_clock_step_that_no_archiver_saw(self):
        self.begin()
        self.archiver().kill()
        for ahead_s in (3600, 0):
            self.write_with_clock(ahead_s)
        next_second()  # the first chain also serves the second after its end
        then = next_second()
        self.archiver()
        self.says("stored the snapshot", 2)
        self.assertIn("last good time", self.archive("verify", "--to-time", then, check=False).stderr)
        self.check(self.write_for(1), 3)

    @staticmethod
    def postdate(objects):
        """As if the clocks had stepped back since these objects were stored."""
        for file in objects:
            file.rename(file.with_name(f"{int(file.name[:4]) + 1}-01-01{file.name[10:]}"))

    def test_the_end_is_the_head_although_an_older_snapshot_has_a_later_time(self):
        self.begin()
        self.archiver().kill()
        older = self.objects("*.snap.zst") + self.objects("*.seal")
        for ahead_s in (3600, 0):  # causes a gap
            self.write_with_clock(ahead_s)
        archiver = self.archiver()
        self.says("stored the snapshot", 2)
        self.caught_up()
        head = self.objects("head")[0]
        late_head = head.read_bytes()
        self.q("put", "last", "v")
        self.caught_up()
        archiver.terminate()
        archiver.wait()
        self.postdate(older)
        for content in (head.read_bytes(), late_head):
            head.write_bytes(content)
            self.assertEqual(self.verified()["keys"], 3)
            self.assertIn("may lack writes", self.archive("verify").stderr)

    def test_the_end_is_the_head_under_hotstuff_too(self):
        self.begin()
        with contextlib.closing(Consortium(shared=("s/",))) as c:
            way = [QUORUMD, "--endpoint", c.start().leader().endpoint]
            for keys in (1, 2):
                older = self.objects("*.snap.zst") + self.objects("*.seal")
                run([*way, "put", f"s/{keys}", "v"])
                archiver = self.archiver("--snapshot-every", "1s", way=way, wait=False)
                eventually(lambda keys=keys: self.verified()["keys"] == keys)
                self.says("stored the snapshot", len(self.objects("*.seal")))
                archiver.terminate()
                archiver.wait()
        self.assertNotIn("may lack writes", self.archive("verify").stderr)
        self.postdate(older)
        self.assertEqual(self.verified()["keys"], 2)
        other = re.search(r"may lack writes.*--to-time (\S+)", self.archive("verify").stderr, re.DOTALL)[1]
        self.assertEqual(self.verified("--to-time", other)["keys"], 1)
        for seal in self.objects("*.seal"):
            if not seal.name.startswith(other[:4]):
                seal.unlink()
        self.assertIn("the archive's head", self.archive("verify", check=False).stderr)

    @unittest.skipUnless(os.environ.get("CLOCK_SHIM"), "needs the clock shim")
    def test_a_head_from_the_future_hides_no_snapshot_of_a_busy_cluster(self):
        self.begin()
        with contextlib.closing(Consortium()) as c:
            self.set_clock(0)
            with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["CLOCK_SHIM"], CLOCK_SHIM_FILE=self.c.file("clock")):
                way = [QUORUMD, "--endpoint", c.start().leader().endpoint]
            paused = self.archiver("--snapshot-every", "1s", way=way, wait=False)
            eventually(lambda: self.objects("head"))
            freeze(paused)
            self.set_clock(3600)
            with contextlib.closing(Load.at(c.members)) as load:
                load.await_more()
                other = self.archiver("--snapshot-every", "1s", way=way, wait=False)
                self.says("stored the snapshot", 4)
                other.terminate()
                other.wait()
                self.assertIn("ends in the future", self.archive("verify").stderr)
                self.set_clock(0)
                load.await_more(count=200)
                keys = len(load.acknowledged)
                paused.send_signal(signal.SIGCONT)
                eventually(lambda: any(self.verified("--history", h.parent.name)["keys"] >= keys for h in self.objects("head")), 30)

    def test_a_head_from_the_future_costs_no_backlog(self):
        self.begin()
        self.write_with_clock(0)
        paused, other = self.archiver(), self.archiver()
        self.says("continues after")
        freeze(paused)
        self.set_clock(3600)
        eventually(lambda: "ends in the future" in self.archive("verify").stderr)
        other.kill()
        self.set_clock(0)
        self.fill("backlog/", 240, 100_000)
        paused.send_signal(signal.SIGCONT)
        eventually(lambda: self.verified()["keys"] == 241, 60)
        self.assertNotIn("has a gap", self.log.read_text())

    def test_after_a_wrong_clock_no_time_is_guessed(self):
        self.begin()
        self.archiver()
        then, first = self.write_for(1)[0], self.verified()["history"]
        next_second()
        key_counts = lambda: [self.verified("--history", h.parent.name)["keys"] for h in self.objects("head")]
        for ahead_s in (3600, -3600, 0):
            self.write_with_clock(ahead_s)
            eventually(lambda: self.assertIn(len(self.keys().splitlines()), key_counts()) or True)
        self.assertEqual(self.verified()["keys"], 5)
        self.assertIn("several histories", self.archive("verify", "--to-time", then, check=False).stderr)
        self.assertEqual(self.verified("--to-time", then, "--history", first)["keys"], 1)
        self.assertIn("ambiguous", self.q("undo", "--prefix", "", "--to", then, "--dry-run", check=False).stderr)

    def test_an_idle_tenant_with_a_future_time_hinders_no_restore(self):
        self.begin()
        self.q("keyspace", "create", "t")
        self.write_with_clock(86400)
        self.q("put", "k", "v", "--keyspace", "t")
        self.write_with_clock(0)
        self.archiver()
        self.check(self.write_for(1), 4)

    def test_a_history_that_ran_ahead_hides_no_gap(self):
        self.begin()
        archiver = self.archiver()
        self.write_with_clock(3600)
        eventually(lambda: self.verified()["keys"] == 1)
        archiver.kill()
        self.write_with_clock(0)
        then = next_second()
        self.archiver()
        self.assertIn("several histories", self.archive("verify", "--to-time", then, check=False).stderr)

    def test_one_wrong_clock_of_three_changes_nothing_and_of_two_leaves_a_gap(self):
        self.begin(nodes=3)
        archiver = self.archiver()
        self.write_with_clock(3600)
        self.caught_up()
        self.check(self.write_for(2), 2)
        eventually(lambda: self.q("leader", "transfer", "n1"))
        self.c.stop(2)
        eventually(lambda: self.q("status") and "clocks disagree" in self.log.read_text().rsplit("dating the log", 1)[1])
        next_second()  # only the first write of a second has a stamp
        self.q("put", "undated", "v")
        eventually(lambda: self.verified()["keys"] == 5)
        next_second()
        then = next_second()
        archiver.kill()
        self.c.start(2)
        self.archiver()
        self.assertIn("last good time", self.archive("verify", "--to-time", then, check=False).stderr)
        self.assertEqual(len(self.objects("head")), 1)

    def lead_with_clock(self, ahead_s, *settings):
        self.begin(*settings, nodes=3)
        self.write_with_clock(ahead_s)
        eventually(lambda: self.q("leader", "transfer", "n1"))
        self.q("status")

    def write_in_dispute(self):
        self.c.stop(2)
        self.q("status")  # compares the clocks
        next_second()  # only the first write of a second has a stamp
        self.q("put", "undated", "v")

    def test_a_disputed_clock_that_is_behind_dates_no_write(self):
        self.lead_with_clock(-7)
        self.archiver()
        time.sleep(8)  # a stamp of that clock would then not go back
        then = next_second()
        self.caught_up()
        self.write_in_dispute()
        eventually(lambda: self.verified()["keys"] == 2)
        self.assertEqual(self.verified("--to-time", then)["keys"], 1)
        self.assertNotEqual(self.q("undo", "--prefix", "", "--to", then, "--dry-run", check=False).returncode, 0)

    def test_a_dispute_that_no_archiver_saw_leaves_a_gap(self):
        self.lead_with_clock(7)
        self.archiver().kill()
        self.write_in_dispute()
        self.c.start(2)
        then = next_second()
        time.sleep(8)  # a stamp of that clock would then not be in the future
        self.archiver()
        self.assertIn("last good time", self.archive("verify", "--to-time", then, check=False).stderr)
        self.check(self.write_for(1), 3)

    def test_the_end_is_on_the_longest_branch_although_another_has_a_later_time(self):
        self.lead_with_clock(60, "storage.snapshot_every_bytes=4MiB", "storage.segment_bytes=4MiB", "storage.trailing_entries=10")
        paused = self.archiver()
        freeze(paused)
        cut_off = self.archiver(way=[QUORUMD, "--socket", self.c.file("n3.sock")])
        outrun = self.archiver(way=[QUORUMD, "--socket", self.c.file("n2.sock")])
        self.write_for(1)
        freeze(outrun)
        self.write_in_dispute()
        paused.send_signal(signal.SIGCONT)
        eventually(lambda: self.verified()["keys"] == 4)
        for _ in range(55):  # n2 drops the log that its archiver needs
            self.fill("a/", 10, 80_000)
        self.q("put", "end", "v")
        eventually(lambda: self.verified()["keys"] == 15)
        for archiver in (cut_off, outrun):
            archiver.terminate()
            archiver.send_signal(signal.SIGCONT)
            archiver.wait()
            self.assertEqual(self.verified()["keys"], 15)
        paused.kill()
        head, = self.objects("head")
        aside = head.rename(self.c.file("head"))
        said = self.archive("verify", "-w", "json", check=False)
        self.assertEqual((json.loads(said.stdout)["keys"], "head is missing" in said.stderr, bool(said.returncode)), (15, True, True))
        aside.rename(head)
        max(self.objects("*.log.zst"), key=os.path.getmtime).unlink()
        self.assertIn("last good time", self.archive("verify", check=False).stderr)

    def test_a_mass_deletion_in_a_dispute_has_its_grace(self):
        self.lead_with_clock(60, "history.bytes_max=1MiB", "history.deletion_grace=15s")
        self.fill("a/", 300, 10_000)
        self.write_in_dispute()
        then = self.q("history", "undated").stdout.split()[0]
        self.q("del", "--prefix", "a/")
        undo = lambda: self.q("undo", "--prefix", "a/", "--to", then, "--dry-run", check=False)
        eventually(lambda: "waits for history.deletion_grace" in self.c.log(0))
        self.assertIn("restore 300 deleted keys", undo().stdout)
        eventually(lambda: "compacted" in undo().stderr, 60)

    def test_a_learner_does_not_make_the_time_unknown(self):
        self.begin(nodes=2)
        self.q("member", "demote", "n2")
        self.write_with_clock(60)
        self.q("status")
        self.archiver()
        self.assertEqual(self.verified()["keys"], 1)

    def test_undo_refuses_the_second_before_a_step_back(self):
        self.begin()
        self.q("put", "k", "good")
        then = next_second()
        self.q("put", "k", "bad")
        self.write_with_clock(-3600)
        self.write_with_clock(0)
        self.assertIn("ambiguous", self.q("undo", "--prefix", "", "--to", then, "--dry-run", check=False).stderr)

    def test_retention_keeps_its_chains(self):
        self.begin()
        self.archiver("--snapshot-every", "2s", "--keep", "5s")
        first = self.objects("*.snap.zst")[0]
        times = self.write_for(11)
        eventually(lambda: not first.exists())
        self.check(times[-2:], 10)

    def test_an_archive_that_fell_behind_reports_the_gap_and_begins_anew(self):
        self.begin("storage.snapshot_every_bytes=4MiB", "storage.segment_bytes=4MiB", "storage.trailing_entries=10")
        archiver = self.archiver()
        times = self.write_for(1)
        next_second()
        idle = next_second()
        self.caught_up()
        freeze(archiver)
        for _ in range(50):
            self.fill("a/", 1000, 1000)
        next_second()
        lost = next_second()
        self.q("snapshot", "save", self.c.file("s"))
        archiver.send_signal(signal.SIGCONT)
        self.caught_up()
        self.says("has a gap")
        self.check([*times, idle])
        self.assertEqual(self.verified()["keys"], 1002)
        self.assertIn("The last good time", self.archive("verify", "--to-time", lost, check=False).stderr)


if __name__ == "__main__":
    unittest.main()
