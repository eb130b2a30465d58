"""docs/operating/memory.md#similar-values: more keys than memory, through restarts, installs and backups."""

import contextlib
import glob
import http.client
import json
import os
import pathlib
import random
import re
import unittest

from cluster import QUORUMD, STEADY, Cluster, GuardedCluster, eventually, is_sanitized, need, noise, run

MIB = 1 << 20
LIMIT = ("runtime.memory_bytes=128MiB", "storage.quota_bytes=1GiB", "history.bytes_max=512MiB")  # a capacity of 42 MiB
SHORT_LOG = ("storage.segment_bytes=4MiB", "storage.reserve_bytes=4MiB", "storage.snapshot_every_bytes=8MiB",
             "storage.trailing_entries=1", "storage.trailing_bytes=0")
MODEL = random.Random(0).randbytes(5000).hex()
IS_SANITIZED = is_sanitized()


def pod(number, version=0):
    draws = random.Random(number * 1000 + version)
    at = draws.randrange(len(MODEL) - 100)
    return MODEL[:at] + draws.randbytes(50).hex() + MODEL[at + 100:]


def lines(numbers, version=0):
    return "".join(f"pods/{n:06}\t{pod(n, version)}\n" for n in numbers)


class Packing(Cluster):
    def write(self, numbers, version=0, at=0):
        self.cli(at, "import", "-", "--timeout=60s", stdin=lines(numbers, version), timeout=200)

    def admin(self, i, *words, **how):
        return run([QUORUMD, "--socket", self.file(f"n{i + 1}.sock"), *words], **how)

    def restart(self, i):
        self.kill(i)
        self.start(i)
        eventually(lambda: self.healthy(i), 120)

    def row(self, i):
        return next(r for r in json.loads(self.cli(i, "status", "-w", "json").stdout) if r["name"] == f"n{i + 1}")

    def metric(self, i, name):
        with contextlib.closing(http.client.HTTPConnection(self.client(i), timeout=30)) as link:
            link.request("GET", "/metrics")
            return float(re.search(rf"(?m)^{name} (.*)", link.getresponse().read().decode())[1])

    def peak_bytes(self, i):
        status = pathlib.Path(f"/proc/{self.processes[i].pid}/status").read_text("utf-8")
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

    def formats(self, i):
        """The format versions of the member's snapshots."""
        return {pathlib.Path(path).read_bytes()[8] for path in glob.glob(self.file(f"n{i + 1}/snapshots/*.snap"))}

    def blocks(self, i):
        """The length and checksum of each block in the member's newest snapshot."""
        data = pathlib.Path(max(glob.glob(self.file(f"n{i + 1}/snapshots/*.snap")))).read_bytes()
        found, at = set(), int.from_bytes(data[12:16], "little")
        while size := int.from_bytes(data[at:at + 4], "little"):
            found.add(data[at:at + 8])
            at += 8 + size
        return found

    def save(self, i):
        self.cli(i, "put", "saved", "now")
        self.admin(i, "snapshot", "save", self.file("backup"), "--force")
        return pathlib.Path(self.file("backup")).read_bytes()[8]


class SimilarValues(unittest.TestCase):
    def cluster(self, nodes, *settings):
        return self.enterContext(contextlib.closing(Packing("packing", nodes, (*STEADY, *SHORT_LOG, *settings))))

    def test_more_keys_than_memory(self):
        c = self.cluster(3, *LIMIT)
        c.write(range(6000))
        c.kill(2)
        c.write(range(6000), 1)
        c.restart(0)  # while a member is down
        c.write(range(6000, 9000), 1)
        c.start(2)
        eventually(lambda: "snapshot installed" in c.log(2) and c.healthy(2), 120)
        for i in range(3):
            self.assertTrue(c.cli(i, "export", "--prefix", "pods/").stdout == lines(range(9000), 1))
            self.assertGreater(c.row(i)["store_bytes"], 140 * MIB)
            self.assertLess(c.row(i)["store_memory_bytes"], 12 * MIB)
            self.assertAlmostEqual(c.metric(i, "quorumd_store_memory_bytes"), c.row(i)["store_memory_bytes"], delta=MIB)
            self.assertTrue(IS_SANITIZED or c.peak_bytes(i) < 128 * MIB)
        self.assertEqual(c.cli(2, "get", "pods/000000", "--rev=2", "--print-value-only").stdout, pod(0) + "\n")
        self.assertIn("Similar values are stored once", c.cli(0, "status").stderr)
        self.assertLess(json.loads(c.cli(0, "du", "pods/", "-w", "json").stdout)["memory_bytes"], 12 * MIB)
        self.assertRegex(c.cli(0, "du", "--memory").stdout, r"MEMORY +PREFIX\n.* \d+\.\d+MiB +pods/")
        c.cli(0, "status", "--verify")

    def test_random_values_still_meet_the_limit(self):
        c = self.cluster(1, *LIMIT)
        pairs = "".join(f"{n}\t{noise(10_000)}\n" for n in range(6000))
        self.assertIn("memory limit", c.cli(0, "import", "-", stdin=pairs, check=False).stderr)
        self.assertLess(c.row(0)["store_bytes"], 50 * MIB)

    def test_a_transfer_skips_the_blocks_that_the_receiver_has(self):
        c = self.cluster(3)
        c.write(range(12_000))
        c.restart(1)  # its packing must not drift from the others'
        c.write(range(0, 12_000, 7), 1)
        for i in range(3):
            c.save(i)
        c.kill(2)
        before = c.blocks(2)
        eventually(lambda: c.healthy(0) and c.healthy(1))
        for version in range(3):
            c.cli(0, "import", "-", stdin=lines(range(500), version).replace("pods/", "z/"))
            c.cli(0, "del", "z/", "--prefix")
        for i in range(2):
            c.save(i)
        c.start(2)
        eventually(lambda: "snapshot installed" in c.log(2), 60)
        self.assertGreater(len(before & c.blocks(0) & c.blocks(1)), 0.9 * len(before))
        # The first window of chunks leaves before the receiver has named its blocks.
        eventually(lambda: sum(c.metric(i, "quorumd_snapshot_known_bytes_total") for i in range(2)) > MIB / 2)

    def test_a_backup_is_small_and_restores_the_memory(self):
        need("etcdctl")
        c = self.cluster(1, *LIMIT)
        c.write(range(6000))
        self.assertEqual(c.save(0), 3)
        self.assertLess(os.path.getsize(c.file("backup")), 3 * MIB)
        memory_bytes = c.row(0)["store_memory_bytes"]
        run(["etcdctl", "--endpoints", c.client(0), "snapshot", "save", c.file("etcd.db")], env={"ETCDCTL_API": "3"})
        for backup in ("backup", "etcd.db"):
            c.stop(0)
            os.rename(c.file("n1"), c.file(f"before-{backup}"))
            run([QUORUMD, "snapshot", "restore", c.file(backup), "--config", c.file("n1.yaml")])
            c.start(0)
            eventually(lambda: c.healthy(0))
            self.assertTrue(c.cli(0, "export", "--prefix", "pods/").stdout == lines(range(6000)))
            self.assertLessEqual(c.row(0)["store_memory_bytes"], memory_bytes * (1 if backup == "backup" else 1.5))
            c.cli(0, "put", "more", pod(1))

    def test_a_keyspace_is_loaded_from_a_packed_backup(self):
        c = self.cluster(1)
        c.write(range(1000))
        c.save(0)
        c.admin(0, "keyspace", "create", "copy", "--open", "--quota=100MiB", "--from", c.file("backup"))
        for _ in range(2):
            self.assertTrue(c.cli(0, "--keyspace", "copy", "export", "--prefix", "pods/").stdout == lines(range(1000)))
            self.assertLess(json.loads(c.cli(0, "--keyspace", "copy", "du", "-w", "json").stdout)["memory_bytes"], MIB)
            c.save(0)
            c.restart(0)

    def test_a_load_whose_parts_pack_better_than_its_values_is_refused(self):
        source = self.cluster(1)
        source.cli(0, "import", "-", stdin="".join(f"{n:07}\t{MODEL[:370]}\n" for n in range(150_000)))
        source.save(0)
        source.stop(0)
        c = self.cluster(1, *LIMIT)
        load = c.admin(0, "keyspace", "create", "t", "--open", "--quota=1GiB", "--from", source.file("backup"), check=False)
        self.assertIn("memory limit", load.stderr)
        self.assertTrue(IS_SANITIZED or c.peak_bytes(0) < 128 * MIB)

    def test_a_restart_without_a_snapshot_and_without_a_member_changes_no_limit(self):
        c = self.cluster(3, *LIMIT, "storage.snapshot_every_bytes=256MiB")
        c.write(range(4500))  # a little more than the capacity
        for i in range(3):
            c.kill(i)
        for i in range(2):
            c.start(i)
        eventually(lambda: c.healthy(0) and c.healthy(1))
        self.assertEqual(c.formats(0), set())
        c.write(range(4500, 5500))

    def test_only_monitors_see_what_packing_saves(self):
        c = self.enterContext(contextlib.closing(GuardedCluster("packing", 1)))
        c.admin("import", "-", stdin=lines(range(300)).replace("pods/", "app/"))

        def saved(ask):
            usage = json.loads(ask("du", "app/", "-w", "json").stdout)
            row = json.loads(ask("status", "-w", "json").stdout)[0]
            return usage["bytes"] + usage["history_bytes"] - usage["memory_bytes"], row["store_bytes"] - row["store_memory_bytes"]

        self.assertGreater(min(saved(c.admin)), 2 * MIB)
        self.assertEqual(saved(lambda *words: c.cli(0, *words)), (0, 0))

    def test_the_setting_for_plain_snapshots_is_accepted_and_ignored(self):
        c = self.cluster(1, "storage.snapshot_format=plain")
        c.write(range(100))
        self.assertEqual(c.save(0), 3)


if __name__ == "__main__":
    unittest.main()
