"""A missing unit, a forgotten option, an empty variable or the wrong cluster destroys and reveals nothing."""

import contextlib
import json
import os
import pathlib
import pty
import re
import subprocess
import tarfile
import unittest
import urllib.parse
import urllib.request

from archive_rig import RecoveryTest, next_second
from cluster import QUORUMD, Cluster, eventually, run

USAGE, CORRUPTION = 64, 71


class SlipTest(RecoveryTest):
    def new_key(self, name):
        run(["age-keygen", "-o", self.c.file(name)])
        return run(["age-keygen", "-y", self.c.file(name)]).stdout.strip()


class Archives(SlipTest):
    def refused(self, *options):
        before = self.objects("*")
        said = self.q("archive", "run", "--to", self.place, *options, check=False)
        self.assertEqual((said.returncode, self.objects("*")), (USAGE, before), said.stderr)
        return said.stderr

    def archive_once(self, *options):
        """Returns the newest history as `status` then shows it."""
        self.q("put", "k", "v")
        archiver = self.archiver(*options)
        archiver.terminate()
        self.assertEqual(archiver.wait(), 0)
        return self.histories()[-1]

    def histories(self):
        return json.loads(self.archive("status", "-w", "json").stdout)["histories"]

    def test_the_retention_gets_shorter_only_by_an_option(self):
        self.begin()
        days_ms = 86_400_000
        self.assertEqual(self.archive_once("--keep", "30d")["keep_ms"], 30 * days_ms)
        self.assertIn("--keep 14d", self.refused("--keep", "14"))
        self.assertIn("--keep 14d", self.refused("--keep", "14", "--shorten-retention"))
        self.assertIn("--shorten-retention", self.refused("--keep", "7d"))
        self.assertIn("needs --keep", self.refused("--shorten-retention"))
        self.assertEqual(self.archive_once()["keep_ms"], 30 * days_ms)
        self.assertRegex(self.archive("status").stdout, r"recovery +for 30d\n")

        first = self.objects("*.snap.zst")[0]
        self.archiver("--keep", "1s", "--shorten-retention", "--snapshot-every", "1s")
        eventually(lambda: self.q("put", "k", "v") and not first.exists(), 60)
        self.assertRegex(self.log.read_text(), r"removing \d+ snapshots? and \d+ pieces? of history .* for 1s\n")

    def test_a_damaged_or_missing_record_weakens_nothing(self):
        self.begin()
        key = self.new_key("key")
        self.archive_once("--keep-all", "--encrypt-to", key)
        policy = self.objects("policy")[0]
        policy.write_bytes(policy.read_bytes()[:-1] + bytes([policy.read_bytes()[-1] ^ 1]))
        self.assertEqual(self.archive("verify", "--identity", self.c.file("key"), check=False).returncode, CORRUPTION)
        before = self.objects("*")
        archiver = self.archiver("--keep", "1s", wait=False)
        self.says("remove that object")
        archiver.kill()
        self.assertEqual(self.objects("*"), before)
        for record in (policy, *self.objects("head")):
            record.unlink()
        self.assertIn("plain text", self.refused())

    def test_a_refused_archiver_is_a_condition(self):
        self.begin()
        self.archive_once("--keep", "30d")
        self.assertIn("--shorten-retention", self.refused("--keep", "7d"))
        eventually(lambda: "archive_failing" in self.q("status", "-w", "json").stdout)
        self.archiver()
        self.assertEqual(self.q("archive", "run", "--to", self.place, "--keep", "7d", check=False).returncode, USAGE)
        eventually(lambda: self.q("status", "--check"))

    def test_neither_a_history_nor_a_key_is_written_over(self):
        self.begin()
        self.archive_once("--encrypt-to", self.new_key("key"))
        key = self.c.file("key")
        self.assertEqual(self.archive("restore", key, "--identity", key, "--force", check=False).returncode, USAGE)
        self.verified("--identity", key)
        self.place = str(self.objects("head")[0].parent)
        self.assertIn("one history of an archive", self.refused())

    def test_the_encryption_ends_only_by_an_option(self):
        self.begin()
        old, new = self.new_key("old"), self.new_key("new")
        self.assertEqual(self.archive_once("--encrypt-to", old)["recipients"], [old])
        self.assertIn("plain text", self.refused())
        self.assertIn(old, self.refused("--encrypt-to", new))
        file = self.restored("--identity", self.c.file("old"))
        self.lose_all_disks()
        self.start_from(file)
        self.assertIn("plain text", self.refused())

        self.assertEqual(self.archive_once("--encrypt-to", new, "--drop-recipients")["recipients"], [new])
        self.assertFalse(self.objects("*.zst"))
        said = self.archive("verify", "--identity", self.c.file("new"), "-w", "json")
        self.assertIn("could not be checked", said.stderr)
        self.assertGreater(json.loads(said.stdout)["further_objects_unchecked"], 0)
        self.archiver("--drop-recipients")
        eventually(lambda: self.objects("*.snap.zst"))

    def test_an_encrypted_archive_of_any_earlier_commit_gets_no_plain_text(self):
        self.begin()
        for fixture in pathlib.Path(__file__).parents[1].glob("cluster/fixtures/*-archive.tgz"):
            with self.subTest(fixture.name), tarfile.open(fixture) as packed:
                packed.extractall(self.c.file(fixture.name))
                self.place = self.c.file(f"{fixture.name}/archive")
                self.assertIn("plain text", self.refused())

    def share_the_place_with(self, name):
        self.begin()
        other = self.enterContext(contextlib.closing(Cluster(name, 1, ip_offset=1)))
        own = self.archiver()
        self.archiver(way=[QUORUMD, "--endpoint", other.endpoints()], wait=False)
        self.says("stored the snapshot", 2)
        next_second()
        next_second()
        self.q("put", "own", "v")
        own.terminate()
        own.wait()
        next_second()
        then = next_second()
        other.cli(0, "put", "other", "v")
        eventually(lambda: self.histories()[-1]["ranges"][-1]["until"] > then)
        said = self.archive("restore", self.c.file("no"), "--to-time", then, check=False)
        self.assertEqual(said.returncode, USAGE)
        self.assertIn("--history", said.stderr)
        self.assertEqual([h["cluster"] for h in self.histories()], ["recovery", name])
        self.assertIn(b"own", pathlib.Path(self.restored("--history", self.histories()[0]["history"])).read_bytes())

    def test_a_restore_does_not_choose_between_clusters(self):
        self.share_the_place_with("staging")

    def test_a_restore_does_not_choose_between_clusters_of_one_name(self):
        self.share_the_place_with("recovery")

    def test_verify_reads_the_older_objects_too(self):
        self.begin()
        archiver = self.archiver("--snapshot-every", "1s")
        eventually(lambda: self.q("put", "k", "v") and len(self.objects("*.seal")) > 2, 60)
        self.caught_up()
        archiver.terminate()
        archiver.wait()
        self.assertGreaterEqual(self.verified()["further_objects_sound"], 3)
        for old in (self.objects("*.snap.zst")[0], self.objects("*.log.zst")[0]):
            whole = old.read_bytes()
            old.write_bytes(whole[:-9] + bytes([whole[-9] ^ 1]) + whole[-8:])
            said = self.archive("verify", check=False)
            self.assertEqual(said.returncode, CORRUPTION)
            self.assertIn(old.name, said.stderr)
            self.restored()
            old.write_bytes(whole)

    def test_verify_names_the_times_that_a_lost_object_takes_along(self):
        self.begin()
        archiver = self.archiver("--snapshot-every", "5s")
        eventually(lambda: self.q("put", "k", "v") and len(self.objects("*.seal")) > 1, 60)
        self.caught_up()
        archiver.terminate()
        archiver.wait()
        self.assertNotIn("cannot restore", self.archive("verify").stderr)
        for old in (self.objects("*.snap.zst")[0], self.objects("*.log.zst")[1]):
            aside = old.rename(self.c.file("aside"))
            lost = re.search(r"cannot restore (\S+) to (\S+Z)", self.archive("verify").stderr).groups()
            for time in lost:
                self.assertNotEqual(self.archive("verify", "--to-time", time, check=False).returncode, 0)
            aside.rename(old)
            for time in lost:
                self.verified("--to-time", time)


class Secrets(SlipTest):
    def test_armor_is_read_and_no_message_has_the_secret_key(self):
        self.begin()
        public, key, plain, armored = self.new_key("key"), *map(self.c.file, ("key", "plain", "armored"))
        self.fill("a/", 3000)
        self.q("snapshot", "save", plain)
        status = lambda *words: run([QUORUMD, "snapshot", "status", *words], check=False)
        for pack in ("cat", "gzip"):
            run(["bash", "-o", "pipefail", "-c", f"{pack} <{plain} | age -a -r {public} >{armored}"])
            self.assertIn("3,000", status(armored, "--identity", key).stdout)
        self.assertIn("--identity", status(armored).stderr)
        content = pathlib.Path(key).read_text().strip()
        secret = content.split()[-1]
        for said in (status(armored, "--identity", content), status(armored, "--identity", *content.split()),
                     self.q("snapshot", "save", self.c.file("no"), "--encrypt-to", content, check=False)):
            self.assertEqual(said.returncode, USAGE)
            self.assertNotIn(secret[:30], said.stdout + said.stderr)

    def test_a_secret_key_in_any_place_of_the_command_line_is_not_repeated(self):
        self.begin()
        self.q("snapshot", "save", self.c.file("saved"), "--encrypt-to", self.new_key("key"))
        run([QUORUMD, "cert", "ca", "--dir", self.c.folder])
        age = pathlib.Path(self.c.file("key")).read_text().split()[-1]
        pem = pathlib.Path(self.c.file("ca.key")).read_text().strip()
        status = ("snapshot", "status", self.c.file("saved"))
        for key, parts in ((age, [age[16:30], age[-14:]]), (pem, [line[:14] for line in pem.splitlines()[1:-1] if len(line) > 13])):
            for words in ((*status, "--identity", key), (*status, f"--identity={key}"), (*status, f"--identiy={key}"), (*status, key),
                          ("snapshot", "status", key), ("archive", "verify", f"--from={key}"), ("archive", "verify", f"--format={key}")):
                for form in ("text", "json"):
                    said = run([QUORUMD, "-w", form, *words], check=False)
                    self.assertIn("secret key", said.stderr)
                    self.assertEqual([part for part in parts if part.lower() in (said.stdout + said.stderr).lower()], [])
                    if form == "json":
                        self.assertIn("error", json.loads(said.stderr))

    def test_no_file_gets_the_plain_text_of_an_encrypted_backup(self):
        self.begin()
        public, key, trace = self.new_key("key"), self.c.file("key"), self.c.file("trace")
        self.q("put", "password", "hunter2")
        self.archiver("--encrypt-to", public)

        def writes_plain_text(*words):
            run(["strace", "-f", "-e", "trace=write,pwrite64,writev,pwritev,pwritev2", "-y", "-s", "1000000", "-o", trace, *words])
            return any("hunter2" in line and "</" in line for line in pathlib.Path(trace).read_text().splitlines())

        self.assertTrue(writes_plain_text(*self.words("snapshot", "save", self.c.file("plain"))))
        for form in ("quorumd", "etcd"):
            saved = self.c.file(form)
            self.assertFalse(writes_plain_text(*self.words("snapshot", "save", saved, "--format", form, "--encrypt-to", public)))
            self.assertFalse(writes_plain_text(QUORUMD, "snapshot", "status", saved, "--identity", key))
            self.assertIn(b"hunter2", subprocess.check_output(["age", "-d", "-i", key, saved]))
        self.assertFalse(writes_plain_text(QUORUMD, "archive", "verify", "--from", self.place, "--identity", key))


class Settings(SlipTest):
    def test_the_ca_does_not_revoke_itself(self):
        self.begin()
        cert = lambda *words: run([QUORUMD, "cert", *words, "--dir", self.c.folder], check=False).returncode
        self.assertEqual((cert("ca"), cert("issue", "--user", "ann")), (0, 0))
        self.assertEqual((cert("revoke", self.c.file("ca.crt")), os.path.exists(self.c.file("ca.crl"))), (USAGE, False))
        self.assertEqual(cert("revoke", self.c.file("ann.crt")), 0)

    def test_a_small_limit_of_a_link_needs_a_unit(self):
        self.begin()
        codes = [self.q("link", "limit", "s/", size, check=False).returncode for size in ("64", "1023", "1024", "64MiB", "default")]
        self.assertEqual(codes, [USAGE, USAGE, 0, 0, 0])

    def test_required_certificates_without_tls_get_a_warning(self):
        self.begin()
        for words in (("ca",), ("issue", "n1", "--host", self.c.ip)):
            run([QUORUMD, "cert", *words, "--dir", self.c.folder])
        files = [f"--set=tls.{key}={self.c.file(name)}" for key, name in (("ca", "ca.crt"), ("cert", "n1.crt"), ("key", "n1.key"))]
        check = [QUORUMD, "check-config", self.c.file("n1.yaml"), *files, "--set=tls.client_certs=required"]
        self.assertIn("no client port has TLS", run(check).stderr)
        self.assertNotIn("no client port has TLS", run([*check, "--set=tls.clients=required"]).stderr)


class Keys(SlipTest):
    def at_terminal(self, typed, *words, way=None):
        """Returns the exit code, and whether the command asked. `self.shown` is then the terminal's text."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        os.write(keyboard, typed)
        code = subprocess.call([*(way or self.words()), *words], stdin=terminal, stderr=terminal, stdout=subprocess.DEVNULL,
                               timeout=60)
        os.write(terminal, b"end\n")
        os.close(terminal)
        shown = b""
        while not shown.endswith(b"end\r\n"):
            shown += os.read(keyboard, 4096)
        self.shown = shown.decode()
        return code, b"[y/N]" in shown

    def test_an_empty_variable_deletes_nothing_at_a_terminal_without_a_question(self):
        self.begin()
        self.fill("/a/", 3)
        self.fill("/b/", 2)
        count = lambda: len(self.keys().splitlines())
        for words in (("", "--prefix"), ("/", "--prefix"), ("", "--from-key"), ("", "--range-end", "z")):
            self.assertEqual((self.at_terminal(b"\n", "del", *words), count()), ((1, True), 5))
        self.assertEqual((self.at_terminal(b"", "del", "/b/", "--prefix"), count()), ((0, False), 3))
        self.assertEqual((self.at_terminal(b"y\n", "del", "", "--prefix"), count()), ((0, True), 0))
        self.fill("/a/", 3)
        self.assertEqual((self.at_terminal(b"", "del", "", "--prefix", "--yes"), count()), ((0, False), 0))
        self.fill("/a/", 3)
        self.assertEqual(self.q("del", "", "--prefix", stdin="").stdout, "3\n")

    def asks_before(self, words, has_happened):
        self.assertEqual((self.at_terminal(b"n\n", *words), has_happened()), ((1, True), False))
        self.assertEqual((self.at_terminal(b"y\n", *words), has_happened()), ((0, True), True))
        self.assertEqual(self.at_terminal(b"", *words, "--yes"), (0, False))
        self.q(*words)

    def test_a_terminal_asks_before_it_grants_everything(self):
        self.begin()
        for role, key in (("a", ""), ("b", "/")):
            self.q("role", "add", role)
            self.asks_before(("role", "grant", role, "write", key, "--prefix"), lambda r=role: bool(self.q("role", "show", r).stdout))
        self.assertEqual(self.at_terminal(b"", "role", "grant", "a", "read", "/a/", "--prefix"), (0, False))

    def test_a_typed_transaction_asks_before_it_deletes_everything(self):
        self.begin()
        self.fill("/a", 3)
        for text in (b'\ndel "" --prefix\n', b'value("x") = "y"\n\nget x\n\ndel / --prefix\n'):
            self.assertEqual(self.at_terminal(text + b"\x04n\n", "txn"), (1, True))
        self.assertEqual(self.at_terminal(b"\ndel /b --prefix\n\x04", "txn"), (0, False))
        self.assertEqual(len(self.keys().splitlines()), 3)
        self.assertEqual((self.at_terminal(b'\ndel "" --prefix\n\x04y\n', "txn"), self.keys()), ((0, True), ""))
        self.assertEqual(self.at_terminal(b'\ndel "" --prefix\n\x04', "txn", "--yes"), (0, False))
        self.q("txn", stdin='\ndel "" --prefix\n')

    def test_a_mirror_asks_before_it_empties_the_target(self):
        self.begin()
        self.fill("new/", 3)
        words = ("mirror", "--from", self.c.client(0), "--to", self.c.client(0), "--rename", "old/=new/", "--overwrite", "--until-equal")
        self.assertEqual(self.at_terminal(b"n\n", *words, way=[QUORUMD]), (1, True))
        self.assertIn("the target's 3 keys under 'new/'", self.shown)
        self.assertEqual(len(self.keys().splitlines()), 3)
        self.q("put", "old/k", "v")
        self.assertEqual(self.at_terminal(b"", *words, way=[QUORUMD]), (0, False))
        self.assertEqual(self.keys("--prefix", "new/"), "new/k\tv\n")
        self.q("del", "old/k")
        self.assertEqual((self.at_terminal(b"", *words, "--yes", way=[QUORUMD]), self.keys("--prefix", "new/")), ((0, False), ""))

    def test_an_undo_by_the_user_of_the_service_hinders_no_restore(self):
        self.begin()
        data, backup = pathlib.Path(self.c.file("n1")), self.c.file("backup")
        for value in "12":
            self.q("put", "k", value)
        self.q("snapshot", "save", backup)
        undo = lambda option: subprocess.check_output(self.words("undo", "--prefix", "k", "--to", "2", option), env={"HOME": data})
        undo("--dry-run")
        self.assertFalse(list(data.glob(".*")))
        undo("--yes")
        self.c.stop(0)
        run(["bash", "-c", f"mkdir {data}.old && mv {data}/* {data}.old"])
        self.start_from(backup)
        self.assertEqual(self.q("get", "k").stdout, "2\n")

    def test_the_console_shows_what_is_invisible_or_turns_the_text_round(self):
        self.begin()
        key = "a\u202etxt\u200b.exe"
        self.q("put", key, "v")
        console = self.spawn(self.words("console"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        found = json.load(direct.open(f"{console.stdout.readline().strip()}api/key?key={urllib.parse.quote(key)}"))
        self.assertEqual((found["name"], found["found"]), (r"a\xe2\x80\xaetxt\xe2\x80\x8b.exe", True))


if __name__ == "__main__":
    unittest.main()
