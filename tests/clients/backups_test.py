"""Backups through pipes and archives, their retention, their leases, and what stays on a member's disk."""

import bz2
import concurrent.futures
import gzip
import io
import json
import lzma
import os
import pathlib
import pty
import shutil
import subprocess
import unittest
import zipfile

from cluster import QUORUMD, Cluster, SecureCluster, eventually, free_port, run

SMALL = ("keyspaces.groups=4", "runtime.loops=1", "storage.segment_bytes=4MiB", "storage.reserve_bytes=4MiB")
TENANTS = ("blue", "green")
USAGE, CORRUPT, DISK = 64, 71, 74


class Saved(Cluster):
    """With one member, each of TENANTS has a port. The key `k` holds the name of its keyspace."""

    def prepare(self):
        self.ports = {name: f"{self.ip}:{20100 + n}" for n, name in enumerate(TENANTS)}

    def settings_of(self, _i):
        if self.nodes > 1:
            return ()
        return ("keyspaces.ports=" + ",".join(f"{name}=http://{at}" for name, at in self.ports.items()),)

    def words(self, *words, node=0):
        return [QUORUMD, "--socket", self.file(f"n{node + 1}.sock"), "--timeout", "30s", *map(str, words)]

    def admin(self, *words, node=0, **how):
        return run(self.words(*words, node=node), **how)

    def create(self, *names):
        for name in names:
            self.admin("keyspace", "create", name, "--open")
            self.admin("--keyspace", name, "put", "k", name)

    def get(self, keyspace, key="k"):
        return self.admin("--keyspace", keyspace, "get", key).stdout.strip()

    def keys(self, keyspace="default"):
        return self.admin("--keyspace", keyspace, "get", "", "--prefix", "--keys-only").stdout.split()

    def path(self, name):
        return pathlib.Path(self.file(name))

    def save(self, *options):
        self.admin("snapshot", "save", "--force", self.file("saved"), *options)
        return self.path("saved").read_bytes()

    def restore(self, backup, *options):
        self.kill(0)
        shutil.rmtree(self.file("n1"))
        self.path("restored").write_bytes(backup)
        done = run([QUORUMD, "snapshot", "restore", self.file("restored"), "--config", self.file("n1.yaml"), *options])
        self.start(0)
        eventually(lambda: self.healthy(0))
        return done


def piped(words, given=b"", code=0):
    done = subprocess.run(words, input=given, capture_output=True, timeout=120, check=False)
    assert done.returncode == code, f"{words}: exit code {done.returncode}: {done.stderr!r}"
    return done


def status(backup):
    return json.loads(piped([QUORUMD, "snapshot", "status", "-", "-w", "json"], backup).stdout)


class Unseekable(io.BytesIO):
    """Makes zipfile write the sizes after the data, as Go does."""

    def seek(self, *_):
        raise OSError


def zipped(files, method=zipfile.ZIP_DEFLATED, large=False):
    out = Unseekable()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, content in files.items():
            with archive.open(name, "w", force_zip64=large) as member:
                member.write(content)
    return out.getvalue()


def flipped(content):
    middle = len(content) // 2
    return content[:middle] + bytes([content[middle] ^ 1]) + content[middle + 1:]


class Case(unittest.TestCase):
    def cluster(self, nodes=1, settings=(), ip_offset=0):
        c = Saved("saved", nodes, (*SMALL, *settings), ip_offset)
        self.addCleanup(c.close)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(c.folder)
        c.admin("put", "k", "default")
        return c


class Pipes(Case):
    def test_a_backup_goes_through_pipes(self):
        c = self.cluster()
        c.create("blue")
        for words in (["/dev/stdout"], ["-", "--format", "etcd"], ["-", "--keyspace", "blue"], ["-", "-w", "json"]):
            saved = piped(c.words("snapshot", "save", *words))
            self.assertEqual(status(saved.stdout)["keys"], 1)
        self.assertEqual(json.loads(saved.stderr)["bytes"], len(saved.stdout))
        self.assertFalse(c.path("-").exists())
        self.assertIn(b"whole", piped([QUORUMD, "inspect", "snapshot", "/dev/stdin"], saved.stdout).stdout)
        piped([QUORUMD, "snapshot", "restore", "-", "--data-dir", c.file("new")], saved.stdout)
        piped(c.words("keyspace", "create", "copy", "--from", "-", "--from-keyspace", "blue"), saved.stdout)
        self.assertEqual(c.get("copy"), "blue")

    def test_a_fifo_stays_one_and_a_redirected_file_gets_only_the_backup(self):
        c = self.cluster()
        os.mkfifo("fifo")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reader = pool.submit(run, [QUORUMD, "snapshot", "status", "fifo"])
            c.admin("snapshot", "save", "fifo", "--force")
            self.assertIn("fifo: whole", reader.result().stdout)
        self.assertTrue(c.path("fifo").is_fifo())
        with open("out", "wb") as out:
            subprocess.run(c.words("snapshot", "save", "/dev/stdout"), stdout=out, stderr=subprocess.PIPE, check=True)
        self.assertEqual(status(c.path("out").read_bytes())["keys"], 1)

    def test_a_stream_that_cannot_carry_the_backup_is_an_error(self):
        c = self.cluster()
        reader, closed = os.pipe()
        os.close(reader)
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        for out, code, text in ((closed, DISK, b"incomplete"), (terminal, USAGE, b"terminal")):
            done = subprocess.run(c.words("snapshot", "save", "-"), stdout=out, stderr=subprocess.PIPE, check=False)
            os.close(out)
            self.assertEqual(done.returncode, code)
            self.assertIn(text, done.stderr)
        piped(c.words("snapshot", "save", "-", "--keep", "1"), code=USAGE)
        self.assertIn(b"empty", piped([QUORUMD, "snapshot", "status", "-"], code=USAGE).stderr)
        self.assertIn(b"standard input", piped([QUORUMD, "snapshot", "status", "-"], c.save()[:-9], CORRUPT).stderr)

    def test_json_without_a_list_of_keys_is_no_empty_dump(self):
        words = self.cluster().words("import", "-")
        for text in (b'{"revision":3,"key":"a","value":"b"}', b'{"revision":2,"type":"put","kv":{"key":"a","value":"b"}}',
                     b'{"revision":5,"count":9}', b'{"header":{},"prev_kv":{"key":"YQ=="}}'):
            self.assertIn(b"expected the JSON", piped(words, text, USAGE).stderr)
        piped(words, b'{"revision":5,"kvs":[],"count":0}\n{"header":{"revision":5}}\n[]')

    def test_a_dump_of_keys_alone_empties_no_value(self):
        c = self.cluster()
        piped(c.words("put", "a", "kept"))
        keys = b'{"header":{"revision":2},"kvs":[{"key":"YQ==","version":1}],"count":1}'
        self.assertIn(b"--keys-only", piped(c.words("import", "-"), keys, USAGE).stderr)
        self.assertEqual(piped(c.words("get", "a")).stdout.strip(), b"kept")
        piped(c.words("import", "-"), keys.replace(b'"version":1', b'"value":""'))
        self.assertEqual(piped(c.words("get", "a")).stdout.strip(), b"")

    def test_other_commands_take_pipes(self):
        c = self.cluster()
        for kind in ("cpu", "mailbox"):
            self.assertTrue(piped(c.words("profile", kind, "--seconds", "1", "-o", "-")).stdout)
        self.assertFalse(c.path("-").exists())
        text = c.path("n1.yaml").read_bytes()
        piped([QUORUMD, "check-config", "-"], text)
        os.mkfifo("fifo")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(c.path("fifo").write_bytes, text)
            run([QUORUMD, "check-config", "fifo"])

    def test_certificates_may_come_from_pipes(self):
        c = SecureCluster("saved", 1, ("tls.clients=required", "tls.client_certs=required"))
        self.addCleanup(c.close)
        script = '"$0" --endpoint "$1" --cacert <(cat "$2") --cert <(cat "$3") --key <(cat "$4") health'
        run(["bash", "-c", script, QUORUMD, c.client(0), *map(c.file, ("ca.crt", "ann.crt", "ann.key"))])


class Archives(Case):
    def test_both_formats_are_read_from_gzip_and_zip(self):
        c = self.cluster()
        for n in range(3):
            c.admin("put", f"large{n}", "-", stdin=os.urandom(450_000).hex())
        for plain in (c.save(), c.save("--format", "etcd")):
            for packed in (gzip.compress(plain), gzip.compress(plain[:7]) + gzip.compress(plain[7:]) + bytes(100),
                           zipped({"a": plain}, zipfile.ZIP_STORED), zipped({"a": plain}, large=True),
                           zipped({"backup/": b"", "backup/a": plain, "/etc/kubernetes/a.rkestate": b"{}" * 99})):
                self.assertEqual(status(packed), status(plain))
        c.restore(packed)
        c.admin("keyspace", "create", "copy", "--from", c.file("restored"))
        self.assertEqual([c.get("default"), c.get("copy")], ["default"] * 2)
        self.assertIn("etcd's format", run([QUORUMD, "inspect", "snapshot", c.file("restored")]).stdout)

    def test_a_bad_archive_is_named(self):
        plain = self.cluster().save("--format", "etcd")[:-32]  # without its digest, only the archive shows damage
        for packed, code, text in ((gzip.compress(plain)[:-3], CORRUPT, b"cut off"),
                                   (flipped(gzip.compress(plain, 0)), CORRUPT, b"gzip file is damaged"),
                                   (zipped({"a": plain})[:-30], CORRUPT, b"cut off"),
                                   (flipped(zipped({"a": plain}, zipfile.ZIP_STORED)), CORRUPT, b"zip file is damaged"),
                                   (lzma.compress(plain), USAGE, b"'xz -d'"),
                                   (bz2.compress(plain), USAGE, b"'bzip2 -d'"),
                                   (gzip.compress(b"text"), USAGE, b"no snapshot"),
                                   (zipped({"a": b"text"}), USAGE, b"no snapshot"),
                                   (zipped({"a": plain, "b": plain}), USAGE, b"several"),
                                   (zipped({"a": plain}, zipfile.ZIP_BZIP2), USAGE, b"deflate")):
            self.assertIn(text, piped([QUORUMD, "snapshot", "status", "-"], packed, code).stderr)

    def test_import_db_may_be_a_zip_file(self):
        c = self.cluster()
        os.mkdir("etcd")
        c.path("etcd/import.db").write_bytes(zipped({"a": c.save("--format", "etcd")}))
        client, peer = (f"http://{c.ip}:{free_port(c.ip)}" for _ in range(2))
        c.processes.append(subprocess.Popen(
            [QUORUMD, "etcd", "--data-dir", "etcd", "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}"],
            stderr=subprocess.DEVNULL))
        self.assertEqual(eventually(lambda: run([QUORUMD, "--endpoint", client, "get", "k"])).stdout.strip(), "default")


class Retention(Case):
    def keep_one(self, words):
        saved = json.loads(run([*words, "snapshot", "save", "--keep", "1", "kept", "-w", "json"]).stdout)
        return os.path.basename(saved["path"]), saved["removed"]

    def test_each_store_removes_only_its_own_backups(self):
        c, twin = self.cluster(), self.cluster(ip_offset=1)  # their names and ids are equal
        ways = []
        for each in (c, twin):
            each.create(*TENANTS)
            ways += [each.words(), *([QUORUMD, "--endpoint", at] for at in each.ports.values())]
        first = [self.keep_one(way) for way in ways]
        self.assertEqual(len(os.listdir("kept")), len(ways))
        for way, (name, _) in zip(ways, first):
            self.assertEqual(self.keep_one(way)[1], [name])

    def test_a_name_alone_removes_nothing(self):
        c = self.cluster()
        c.create("blue")
        os.mkdir("kept")
        # Version 0.5.0 gave the cluster's name to a backup through a tenant's port.
        for year, content in ((2001, c.save("--keyspace", "blue")), (2002, b"text"), (2003, c.save()), (2999, c.save())):
            c.path(f"kept/saved-{year}0101T000000Z.snap").write_bytes(content)
        self.assertNotIn("removed", c.admin("snapshot", "save", "--keep", "1", "kept", "--format", "etcd").stdout)
        self.assertEqual(self.keep_one(c.words())[1], ["saved-20030101T000000Z.snap"])
        self.keep_one(c.words("--keyspace", "blue"))
        c.admin("keyspace", "delete", "blue")
        c.create("blue")
        self.assertEqual(self.keep_one(c.words("--keyspace", "blue"))[1], [])


class Loading(Case):
    def test_a_file_with_several_keyspaces_needs_a_choice(self):
        c = self.cluster()
        names = ("blue", "green", "k0", "k1", "k2")
        c.create(*names)
        c.save()
        for options in ((), ("--from-keyspace", "red")):
            refused = piped(c.words("keyspace", "create", "copy", "--from", "saved", *options), code=USAGE)
            self.assertRegex(refused.stderr, b"blue.*default.*green")
        for name in (*names, "default"):
            c.admin("keyspace", "create", f"of-{name}", "--from", "saved", "--from-keyspace", name)
            self.assertEqual(c.get(f"of-{name}"), name)

    def test_the_revision_can_be_raised(self):
        c = self.cluster()
        c.create("blue")
        c.save("--keyspace", "blue")
        create = ("keyspace", "create", "copy", "--bump-revision")
        piped(c.words(*create, 1000), code=USAGE)
        piped(c.words(*create, 2**62, "--from", "saved"), code=USAGE)
        c.admin(*create, 1000, "--mark-compacted", "--from", "saved")
        c.admin("--keyspace", "copy", "put", "more", "1")
        found = status(c.save("--keyspace", "copy"))
        self.assertEqual((found["keys"], found["revision"], found["compacted"]), (2, 1003, 1002))


class Leases(Case):
    def test_a_released_lock_does_not_return_for_ever(self):
        c = self.cluster()
        c.admin("lock", "L", "--", "true")
        for backup in (c.save(), c.save("--format", "etcd")):
            restored = c.restore(backup, "--revision", "3")
            self.assertIn("L/", c.admin("export", "--revision", "3").stdout)
            eventually(lambda: c.keys() == ["k"])
            self.assertIn("1 lease", restored.stderr)

    def test_copied_leases_end(self):
        c = self.cluster()
        c.create("blue")
        c.admin("--keyspace", "blue", "put", "leased", "1", "--ttl", "10s")
        c.save("--keyspace", "blue")
        c.admin("keyspace", "create", "one", "--from", "saved")
        c.save()
        c.admin("keyspace", "create", "two", "--from", "saved", "--from-keyspace", "blue")
        c.restore(c.save())
        c.stop(0)
        run([QUORUMD, "recover", "--config", c.file("n1.yaml"), "--force-new-cluster"])
        c.start(0)
        eventually(lambda: all(c.keys(name) == ["k"] for name in ("blue", "one", "two")), 90)

    def test_an_export_warns_of_leased_keys_or_skips_them(self):
        c = self.cluster()
        c.admin("put", "leased", "1", "--ttl", "1h")
        self.assertIn("1 key with a lease", c.admin("export").stderr)
        done = c.admin("export", "--skip-leased")
        self.assertEqual((done.stdout, done.stderr), ("k\tdefault\n", ""))


class Disks(Case):
    def test_a_damaged_snapshot_is_replaced(self):
        c = self.cluster()
        c.create("blue")
        c.save()
        for options in ((), ("--keyspace", "blue")):
            for snapshot in c.path("n1/snapshots").glob("*.snap"):
                snapshot.write_bytes(flipped(snapshot.read_bytes()))
            self.assertEqual(status(c.save(*options))["keys"], 1)
        self.assertIn("A new snapshot replaces it", c.log(0))

    def test_a_deleted_keyspace_leaves_all_files(self):
        c = self.cluster(3, ("storage.snapshot_every_bytes=4MiB", "storage.trailing_bytes=1MiB"))
        others = ("green", "k0", "k1", "k2")
        c.create("blue", *others)
        value = os.urandom(800_000)  # compression leaves it as it is, so a search finds it
        secret = value[400_000:400_016]

        def holders(i):
            return [f for f in c.path(f"n{i + 1}").rglob("*") if f.is_file() and secret in f.read_bytes()]

        for _ in range(20):
            subprocess.run(c.words("--keyspace", "blue", "put", "large", "-"), input=value, capture_output=True, check=True)
        eventually(lambda: all({".log", ".snap"} <= {f.suffix for f in holders(i)} for i in range(3)))
        c.stop(2)  # it learns of the deletion by a snapshot
        eventually(lambda: c.get("blue"))
        c.admin("keyspace", "delete", "blue")
        c.kill(1)
        c.start(1)
        eventually(lambda: not holders(0) and not holders(1), 120, 1)
        c.start(2)
        eventually(lambda: not holders(2), 120, 1)
        for i in range(3):
            c.kill(i)
            c.start(i)
        eventually(lambda: all(c.healthy(i) for i in range(3)))
        self.assertEqual(tuple(c.get(name) for name in others), others)

    def test_a_follower_takes_its_first_snapshot_to_send_it(self):
        c = self.cluster(3, ("storage.trailing_entries=0",))
        leader = c.leader()
        delegate, away = (leader + 1) % 3, (leader + 2) % 3
        c.stop(away)
        c.admin("put", "k", "later", node=leader)
        c.admin("snapshot", "save", "saved", node=leader)
        c.start(away)
        eventually(lambda: c.admin("get", "k", "--stale", node=away).stdout.strip() == "later")
        self.assertNotIn("there is no snapshot", c.log(delegate))
        if c.leader() == leader:
            eventually(lambda: "has the snapshot" in c.log(delegate))


if __name__ == "__main__":
    unittest.main()
