"""Snapshots go from Debian's etcd to quorumd and back. KEYS in the environment sets their size."""

import hashlib
import json
import os
import random
import unittest

from cluster import QUORUMD, Cluster, eventually, run
from etcd_like import ALL, AS_ETCD, ETCD, EtcdLikeTest, delete, etcdctl, grpc, put, quorumd

KEYS = int(os.environ.get("KEYS", 20_000))
ROOT = "--user=root:sesame"


def digest(messages):
    summed = hashlib.sha256()
    for m in messages:
        summed.update(m.SerializeToString())
    return summed.hexdigest()


def make_history(client):
    """Returns the compacted revision."""
    dice = random.Random(1)

    def churn():
        for _ in range(150):
            a, b, c = (b"hot/%02d" % n for n in sorted(dice.sample(range(40), 3)))
            client.write(put(c, dice.randbytes(dice.choice((0, 9, 5000))), dice.choice((0, 7, -8))), delete(a, dice.choice((b"", b"", b))))
    for lease in (7, -8, 9):
        client.grant(lease, 3600)
    client.fill(KEYS, value=b"v" * 64)
    churn()
    floor = client.revision()
    client.compact(floor)
    client.write(put(b"\0\xff", dice.randbytes(1_000_000)), delete(b"k/0000100", b"k/0000900"))
    client.fill(KEYS // 10, value=b"again")
    churn()
    return floor


class Snapshots(EtcdLikeTest):
    def everything(self, c, floor):
        """The state at the compacted revision and all events after it determine every revision."""
        client = c.client()
        with self.assertRaisesRegex(grpc.RpcError, "compacted"):
            client.range(key=b"a", revision=floor - 1)
        return {"whole": [digest(client.range(**ALL, revision=r).kvs) for r in (floor, 0)],
                "events": digest(client.events(floor + 1)),
                "revisions": [digest(client.range(key=b"hot/", range_end=b"k/0000110", revision=r).kvs)
                              for r in range(floor, client.revision() + 1)],
                "leases": [client.lease(n) for n in (7, -8, 9)],
                "accounts": [c.ctl(*line.split()).stdout for line in ("user get ann", "user get cert", "role get app")]}

    def save(self, c, *options):
        path = c.folder / "saved.db"
        c.ctl("snapshot", "save", path, *options, timeout=300)
        theirs = json.loads(etcdctl("snapshot", "status", path, "-w", "json").stdout)
        self.assertEqual(json.loads(quorumd("snapshot", "status", path, "-w", "json").stdout)["etcd"], theirs)
        (found,) = json.loads(quorumd("inspect", "snapshot", path, "-w", "json").stdout)
        self.assertEqual((found["kind"], found["bytes"]), ("snapshot", theirs["totalSize"]))
        print(theirs)
        return path

    def restored_by_quorumd(self, path, *options, nodes=1):
        c = self.cluster(AS_ETCD, nodes)
        for i in range(nodes):
            (c.folder / "yaml").write_text(run([*c.words(i), "--print-config"]).stdout)
            quorumd("snapshot", "restore", path, "--config", c.folder / "yaml", *options)
        return c.start()

    def check_rights_and_open(self, c):
        self.assertIn("user name is empty", c.ctl("get", "hot/01", check=False).stderr)
        c.ctl("get", "hot/01", "--user=ann:secret", "--keys-only")
        self.assertIn("permission denied", c.ctl("put", "hot/01", "x", "--user=ann:secret", check=False).stderr)
        c.ctl("auth", "disable", ROOT)

    def test_there_and_back(self):
        old = self.cluster(ETCD).start()
        floor = make_history(old.client())
        for line in ("user add root:sesame", "user add ann:secret", "user add cert --no-password", "role add app",
                     "role grant-permission app read hot/ --prefix", "role grant-permission app write a", "user grant-role ann app"):
            old.ctl(*line.split())
        expected = self.everything(old, floor)
        old.ctl("auth", "enable")

        ours = self.restored_by_quorumd(self.save(old, ROOT), nodes=3)
        self.check_rights_and_open(ours)
        self.assertEqual(self.everything(ours, floor), expected)
        ours.ctl("user", "passwd", "ann", "--interactive=false", stdin="secret\n")  # etcd must take quorumd's hash
        ours.ctl("auth", "enable")

        back = self.cluster(ETCD).restore(self.save(ours, ROOT)).start()
        self.check_rights_and_open(back)
        self.assertEqual(self.everything(back, floor), expected)
        # bbolt now rebalances the whole tree that quorumd wrote.
        back.client().write(delete(b"k/", b"k0"))
        back.client().compact(back.client().write(put(b"last")))
        self.assertEqual(self.restored_by_quorumd(self.save(back)).client().pairs(), back.client().pairs())

    def test_both_commands_write_the_same_and_keep_settings(self):
        c = Cluster("formats", nodes=1)
        self.addCleanup(c.close)
        a, b = (os.path.join(c.folder, name) for name in "ab")
        for line in ("put a 1", "settings history.keep_revisions=4711", "user add ann:secret"):
            c.cli(0, *line.split())
        def save_both():
            said = c.cli(0, "snapshot", "save", a, "--format", "etcd", "--force").stderr
            etcdctl("--endpoints", c.client(0), "snapshot", "save", b)
            run(["cmp", a, b])  # they differ if the new leader wrote an entry of its own in between
            return said
        self.assertIn("etcd cannot compare the password of 'ann'", eventually(save_both))
        c.stop(0)
        run(["rm", "-r", os.path.join(c.folder, "n1")])
        quorumd("snapshot", "restore", a, "--config", os.path.join(c.folder, "n1.yaml"))
        c.start(0)
        c.leader()
        self.assertIn("4711", c.cli(0, "settings").stdout)

    def test_raised_and_earlier_revisions(self):
        old = self.cluster(ETCD).start()
        self.assertEqual(self.restored_by_quorumd(self.save(old)).client().revision(), 1)
        old.client().write(put(b"a", b"1"))
        old.client().write(put(b"a", b"2"))
        raised = self.save(self.restored_by_quorumd(self.save(old), "--revision=2", "--bump-revision=1000"))
        for c in (self.cluster(ETCD).restore(raised).start(), self.restored_by_quorumd(raised)):
            self.assertEqual((c.client().revision(), c.client().pairs()), (1002, {b"a": b"1"}))

    def test_a_key_that_etcd_changed_twice_in_one_revision(self):
        old = self.cluster(ETCD).start()
        old.client().write(put(b"a", b"1"), put(b"b", b"1"))
        old.client().write(delete(b"a", b"\0"), put(b"b", b"2"))
        self.assertEqual(self.restored_by_quorumd(self.save(old)).client().pairs(), {b"b": b"2"})

    def test_damaged_files_are_refused(self):
        c = self.cluster(ETCD).start()
        c.client().fill(1000, value=b"precious")
        path = self.save(c)
        good = path.read_bytes()
        for content, text in ((good[:-4128], "cut off"), (good[:-1], "cut off"), (good.replace(b"precious", b"precarry", 1), "SHA-256"),
                              (good[:40] + b"x" + good[41:], "meta page")):
            path.write_bytes(content)
            self.refuses([QUORUMD, "snapshot", "restore", path, "--data-dir", c.data(1)], 71, text)
            self.assertFalse(c.data(1).exists())
            self.refuses([QUORUMD, "inspect", "snapshot", path], 71, "1 problem")


if __name__ == "__main__":
    unittest.main()
