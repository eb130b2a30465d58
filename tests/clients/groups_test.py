"""Keyspaces in several Raft groups: today's commands for members, backups and recovery work for all groups."""

import concurrent.futures
import glob
import itertools
import json
import os
import random
import shutil
import subprocess
import tarfile
import time
import unittest

from cluster import QUORUMD, STEADY, Cluster, eventually, run

GROUPS = 4
NAMES = tuple(f"k{n}" for n in range(16))
SETTINGS = (f"keyspaces.groups={GROUPS}", "runtime.loops=2", "storage.snapshot_every_entries=100",
            "storage.trailing_entries=10")
SLOW = ("storage.snapshot_rate=1MiB", "storage.trailing_bytes=0")


class GroupCluster(Cluster):
    """Has the keyspaces NAMES, which cover all groups. Each holds its name under the key `k`."""

    def __init__(self, nodes, settings):
        super().__init__("groups", nodes, (*SETTINGS, *settings))
        self.processes += [None] * 3
        for name in NAMES:
            self.admin("keyspace", "create", name, "--open")
        self.write("")

    def admin(self, *words, node=0, **how):
        return run([QUORUMD, "--socket", self.file(f"n{node + 1}.sock"), *words], **how)

    def write(self, suffix, node=0):
        for name in (*NAMES, "default"):
            eventually(lambda: self.cli(node, "--keyspace", name, "put", "k", name + suffix))

    def expect(self, suffix, node=0):
        for name in (*NAMES, "default"):
            got = eventually(lambda: self.cli(node, "--keyspace", name, "get", "k")).stdout.strip()
            assert got == name + suffix, f"{name} has {got!r} at n{node + 1}"

    def leaders(self, node=0):
        """The leader's name for each group, as that node knows it."""
        rows = json.loads(self.admin("status", "-w", "json", node=node).stdout)
        names = {row["id"]: row["name"] for row in rows}
        own = next(row for row in rows if row["name"] == f"n{node + 1}")
        return [names.get(group["leader"]) for group in (own, *own["further_groups"])]

    def fill_one_group(self):
        """Its next snapshot takes seconds to send at SLOW."""
        name = self.further()
        for n in range(6):
            self.cli(0, "--keyspace", name, "put", f"large{n}", "-", stdin=os.urandom(500_000).hex())
        for n in range(150):
            self.cli(0, "--keyspace", name, "put", "small", str(n))

    def further(self):
        """A keyspace of the last group."""
        rows = json.loads(self.admin("keyspace", "list", "-w", "json").stdout)
        return next(row["name"] for row in rows if row["group"] == GROUPS)

    def role(self, i, through=0):
        rows = json.loads(self.admin("member", "list", "-w", "json", node=through).stdout)["members"]
        return next(row["role"] for row in rows if row["name"] == f"n{i + 1}")

    def join(self, i, through=0):
        """Starts a node that was added, with an empty directory."""
        name = f"n{i + 1}"
        shutil.rmtree(self.file(name), ignore_errors=True)
        words = [QUORUMD, "serve", "--join", self.client(through), "--data-dir", self.file(name)]
        for setting in (f"node.name={name}", f"listen.peer={self.peer(i)}", f"listen.client={self.client(i)}",
                        f"listen.admin={self.file(name + '.sock')}", *self.settings):
            words += ["--set", setting]
        with open(self.file(f"{name}.log"), "ab") as log:
            self.processes[i] = subprocess.Popen(words, stdout=log, stderr=log)

    def add(self, i, *options, through=0):
        self.admin("member", "add", f"n{i + 1}={self.peer(i)}", "--no-wait", *options, node=through)
        self.join(i, through)
        eventually(lambda: self.role(i, through) in ("voter", "witness"))


class Groups(unittest.TestCase):
    def begin(self, nodes=3, settings=()):
        c = GroupCluster(nodes, settings)
        self.addCleanup(lambda: c.close(failed=not self._outcome.success))
        self.addCleanup(lambda: [self.assertNotIn("Sanitizer", c.log(i)) for i, p in enumerate(c.processes) if p])
        return c

    def test_the_leaders_spread_and_the_status_shows_them(self):
        c = self.begin()
        rows = json.loads(c.admin("keyspace", "list", "-w", "json").stdout)
        self.assertEqual([row["name"] for row in rows], sorted(NAMES))
        self.assertEqual({row["group"] for row in rows}, set(range(1, GROUPS + 1)))
        eventually(lambda: set(c.leaders()) == {"n1", "n2", "n3"})
        eventually(lambda: "healthy" in c.admin("status").stderr)
        self.assertRegex(c.admin("status").stderr, r"4 groups: n1 leads .*; n2 leads .*; n3 leads .*\nhealthy")
        self.assertIn("and in all other groups", c.admin("status", "--verify").stdout)
        c.kill(1)
        c.write("2")
        c.kill(2)
        eventually(lambda: c.leaders() == [None] * GROUPS)

    def test_a_complete_transfer_has_no_note(self):
        c = self.begin(settings=STEADY)
        for _ in range(20):
            self.assertEqual(c.admin("leader", "transfer").stderr, "")

    def test_busy_groups_are_compared(self):
        c = self.begin(settings=STEADY)
        rows = json.loads(c.admin("keyspace", "list", "-w", "json").stdout)
        for name in {row["group"]: row["name"] for row in rows if row["group"] != 1}.values():
            c.processes.append(subprocess.Popen(
                [QUORUMD, "--endpoint", c.endpoints(), "--keyspace", name, "bench", "put", "--rate", "80"]))
            self.addCleanup(c.processes.pop)
            self.addCleanup(c.kill, -1)
        for _ in range(5):
            self.assertNotIn("not compared", c.admin("status", "--verify").stdout)
            self.assertNotIn("not compared", c.admin("hash").stderr)

    def test_all_members_are_exchanged(self):
        c = self.begin()
        for old, new in ((0, 3), (1, 4), (2, 5)):
            c.add(new, through=2)
            c.admin("member", "remove", f"n{old + 1}", node=new)
            c.kill(old)
        c.kill(3)
        c.expect("", node=4)
        c.write("2", node=5)

    def test_a_learner_votes_in_no_group_until_it_has_all(self):
        c = self.begin(nodes=1, settings=SLOW)
        c.fill_one_group()
        eventually(lambda: glob.glob(c.file(f"n1/snapshots/{GROUPS:016x}-*.snap")))
        c.admin("member", "add", f"n2={c.peer(1)}", "--no-wait")
        c.join(1)
        eventually(lambda: "is catching up with group 4" in c.cli(1, "health", check=False).stderr)
        eventually(lambda: "lags in a further group" in c.admin("member", "promote", "n2", check=False).stderr)
        time.sleep(1)  # a wrong promotion would happen now
        self.assertEqual(c.role(1), "learner")
        self.assertIn("n2 lags in a group", c.admin("status").stderr)
        c.kill(1)
        self.assertIn("nothing of group 4", run([QUORUMD, "recover", "--data-dir", c.file("n2")]).stderr)
        c.write("2")
        c.admin("member", "remove", "n2")

    def test_a_lost_member_is_replaced_under_its_name(self):
        c = self.begin()
        c.kill(2)
        c.write("2")
        c.admin("member", "replace", "n3", "--no-wait")
        c.join(2)
        eventually(lambda: c.role(2) == "voter")
        c.kill(0)
        c.expect("2", node=2)
        c.write("3", node=2)

    def test_a_witness_votes_in_all_groups(self):
        c = self.begin(nodes=2)
        c.add(2, "--witness")
        c.write("2")
        c.stop(0)
        c.expect("2", node=1)
        c.write("3", node=1)
        self.assertEqual(c.leaders(node=1), ["n2"] * GROUPS)

    def test_a_survivor_recovers_all_groups(self):
        c = self.begin()
        c.expect("")
        for i in range(3):
            c.kill(i)
        self.assertIn("group 4", run([QUORUMD, "recover", "--data-dir", c.file("n1")]).stdout)
        run([QUORUMD, "recover", "--data-dir", c.file("n1"), "--force-new-cluster"])
        c.start(0)
        c.expect("")
        c.write("2")
        c.add(1)
        c.expect("2", node=1)

    def test_a_backup_has_all_groups(self):
        c = self.begin()
        backup = c.file("all.snap")
        c.admin("snapshot", "save", backup, node=1)
        self.assertIn(f"{len(NAMES)} besides default", run([QUORUMD, "snapshot", "status", backup]).stdout)
        self.assertEqual(run([QUORUMD, "inspect", "snapshot", backup]).stdout.count("whole"), GROUPS)
        c.write("2")
        for i in range(3):
            c.kill(i)
            shutil.rmtree(c.file(f"n{i + 1}"))
            run([QUORUMD, "snapshot", "restore", backup, "--config", c.file(f"n{i + 1}.yaml")])
        for i in range(3):
            c.start(i)
        for i in range(3):
            c.expect("", node=i)
        c.write("3")
        c.add(3)
        c.expect("3", node=3)
        run([QUORUMD, "snapshot", "restore", backup, "--data-dir", c.file("lone")])
        os.remove(c.file("lone/snapshots/" + max(os.listdir(c.file("lone/snapshots")))))
        started = run([QUORUMD, "serve", "--data-dir", c.file("lone"), "--set", f"listen.client={c.client(5)}",
                       "--set", f"listen.peer={c.peer(5)}"], check=False)
        self.assertEqual((started.returncode, "group 4 is damaged or missing" in started.stderr), (71, True))
        os.truncate(backup, os.path.getsize(backup) // 2)
        self.assertNotEqual(run([QUORUMD, "snapshot", "status", backup], check=False).returncode, 0)

    def test_a_file_in_etcds_format_restores_a_cluster_without_groups(self):
        c = self.begin(nodes=1)
        self.assertIn("only the keyspace", c.admin("snapshot", "save", c.file("default.db"), "--format", "etcd").stderr)
        c.kill(0)
        shutil.rmtree(c.file("n1"))
        run([QUORUMD, "snapshot", "restore", c.file("default.db"), "--config", c.file("n1.yaml")])
        c.settings = ("keyspaces.groups=3",)
        c.start(0)
        eventually(lambda: c.healthy(0))
        for name in NAMES:
            c.admin("keyspace", "create", name, "--open")
        c.write("2")
        self.assertEqual(c.leaders(), ["n1"] * 3)

    def test_the_data_of_earlier_versions_opens(self):
        fixtures = glob.glob(os.path.join(os.path.dirname(__file__), "../cluster/fixtures/*-keyspaces.tgz"))
        self.assertTrue(fixtures)
        c = self.begin(nodes=1)
        for fixture, suffix in itertools.product(fixtures, ("2", "")):
            c.kill(0)
            shutil.rmtree(c.file("n1"))
            with tarfile.open(fixture) as packed:
                packed.extractall(c.folder)
            if not suffix:
                shutil.rmtree(c.file("n1"))
                run([QUORUMD, "snapshot", "restore", c.file("backup.snap"), "--config", c.file("n1.yaml")])
            c.start(0)
            c.expect(suffix)
            rows = json.loads(c.admin("keyspace", "list", "-w", "json").stdout)
            self.assertEqual({row["name"]: row["certificates"] for row in rows},
                             {"closed": ["ann"], **{name: [] for name in NAMES}})
            self.assertEqual(sum(row["leases"] for row in rows), 1)

    def test_acknowledged_writes_survive_random_kills(self):
        c = self.begin()
        until = time.monotonic() + 12

        def count(name):
            acknowledged = []
            while time.monotonic() < until:
                key = f"n/{time.monotonic_ns()}"
                if c.cli(random.randrange(3), "--keyspace", name, "put", key, name, check=False).returncode == 0:
                    acknowledged.append(key)
            return acknowledged

        with concurrent.futures.ThreadPoolExecutor(len(NAMES)) as pool:
            written = pool.map(count, NAMES)
            while time.monotonic() < until:
                time.sleep(random.uniform(0.5, 2))
                victims = random.sample(range(3), random.choice((1, 1, 3)))
                for i in victims:
                    random.choice((c.kill, c.stop))(i)
                for i in victims:
                    c.start(i)
        for name, keys in zip(NAMES, written):
            found = eventually(lambda: c.cli(0, "--keyspace", name, "get", "n/", "--prefix")).stdout.split()
            self.assertTrue(keys)
            self.assertLessEqual(set(keys), set(found))
        eventually(lambda: c.admin("status", "--verify"))


if __name__ == "__main__":
    unittest.main()
