"""Which copies `link accept` covers: only those that last followed their source before it."""

import json
import os
import shutil
import struct
import time
import unittest

from cluster import QUORUMD, GuardedCluster, eventually, free_port, run
from hotstuff_rig import Consortium
from sites_rig import Single, folder, site_of

MARK = "quorumd-link/mark/config/"
QUICK = {"link_check_every": "200ms"}


class Case(unittest.TestCase):
    site: Single

    def reader_of(self, endpoint: str, **settings: str) -> Single:
        site = Single("s1", link_endpoints=endpoint, link_reads="config/", **QUICK, **settings)
        self.addCleanup(site.close)
        eventually(lambda: site.link("config/")["whole"])
        return site

    def copies(self) -> None:
        eventually(lambda: "config/b" in self.site.keys("config/"), 20)

    def keeps(self, seconds: float = 0.6) -> None:
        eventually(lambda: "link accept" in self.site.link("config/")["note"] or not self.site.keys("config/b"), 20)
        time.sleep(seconds)
        self.assertIn("config/b", self.site.keys("config/"))

    def drops(self) -> None:
        try:
            eventually(lambda: not self.site.keys("config/b") and self.site.link("config/")["mode"] != "cut off", 20)
        except AssertionError:
            self.fail(f"the site keeps its copy: {self.site.link('config/')}\n{self.site.keys(MARK)}{self.site.log()}")


class Pair(Case):
    def launcher(self) -> tuple[str, ...]:
        return ()

    def setUp(self) -> None:
        self.centre = Single("centre", at=self.launcher())
        self.addCleanup(self.centre.close)
        self.centre.cli("put", "config/a", "1")
        self.site = self.reader_of(self.centre.endpoint)
        self.backup, self.disk = self.centre.folder / "backup", self.centre.folder / "disk"
        self.centre.cli("snapshot", "save", str(self.backup))

    def put(self) -> None:
        self.centre.cli("put", "config/b", "the only copy")
        self.copies()

    def restore(self) -> None:
        """It sets the disk aside."""
        with self.centre.stopped():
            shutil.copytree(self.centre.data, self.disk)
            self.centre.restore(self.backup)

    def put_back(self) -> None:
        with self.centre.stopped():
            shutil.rmtree(self.centre.data)
            self.disk.rename(self.centre.data)

    def needs_a_new_acceptance(self) -> None:
        self.keeps()
        eventually(lambda: "link accept" in self.centre.cli("link", "status", "--all").stdout, 20)
        self.centre.cli("link", "accept")
        self.drops()


class Histories(Pair):
    def test_a_disk_brings_back_an_unseen_acceptance(self) -> None:
        with self.site.stopped():
            self.centre.cli("link", "accept")
            self.restore()
        self.put()
        self.put_back()
        self.needs_a_new_acceptance()

    def test_an_acceptance_reaches_an_absent_site_after_recover(self) -> None:
        self.put()
        with self.site.stopped():
            self.restore()
            self.centre.cli("link", "accept")
            with self.centre.stopped():
                run([QUORUMD, "recover", "--data-dir", str(self.centre.data), "--force-new-cluster",
                     "--peer", self.centre.settings["listen.peer"]])
        self.drops()

    def test_an_upgraded_site_takes_no_old_acceptance(self) -> None:
        for diverged in (True, False):
            self.centre.cli("link", "accept")
            with self.centre.stopped():
                shutil.copytree(self.centre.data, self.disk)
            self.put()
            self.centre.stop()
            mark = json.loads(self.site.cli("get", MARK).stdout)
            old = {key: mark[key] for key in ("as_of", "whole", "revision", "home", "home_id", "bytes", "boot", "boot_ms")}
            self.site.cli("put", MARK, json.dumps({**old, "diverged": diverged}))
            with self.site.stopped():
                self.centre.start()
                self.put_back()
            self.needs_a_new_acceptance()

    def test_a_part_of_a_prefix_is_refused(self) -> None:
        self.put()
        self.restore()
        eventually(lambda: "link accept" in self.centre.cli("link", "status", "--all").stdout, 20)
        refused = self.centre.cli("link", "accept", "config/b", check=False)
        self.assertEqual((refused.returncode, refused.stdout), (2, ""))
        self.assertIn("only a part of the link", refused.stderr)
        self.assertIn("is a copy", self.site.cli("link", "accept", "config/b", check=False).stderr)
        self.assertIn("knows no link", self.centre.cli("link", "accept", "confg/").stderr)
        self.centre.cli("link", "accept", "config/b", "--force")
        self.keeps()
        self.centre.cli("link", "accept", "config/")
        self.drops()

    def test_a_trial_restore_of_a_site_deletes_no_key(self) -> None:
        real, trial = site_of(self.centre, "s2", **QUICK), Single("s2")
        self.addCleanup(real.close)
        self.addCleanup(trial.close)

        def arrives(site: Single, key: str) -> None:
            site.cli("put", key, "1")
            eventually(lambda: self.centre.keys(key), 20)

        def stops(site: Single, kept: str) -> None:
            eventually(lambda: "link accept" in site.link("site/s2/")["note"], 20)
            time.sleep(0.6)
            self.assertTrue(self.centre.keys(kept))

        arrives(real, "site/s2/a")
        real.cli("link", "accept")
        real.cli("snapshot", "save", str(real.folder / "backup"))
        trial.settings.update({key: value for key, value in real.settings.items() if key.startswith("link.")})
        with real.stopped():
            with trial.stopped():
                trial.restore(real.folder / "backup")
            arrives(trial, "site/s2/trial")
        stops(real, "site/s2/trial")
        with trial.stopped():
            real.cli("link", "accept")
            arrives(real, "site/s2/real")
            real.stop()
        stops(trial, "site/s2/real")
        with trial.stopped():
            trial.restore(real.folder / "backup")
        stops(trial, "site/s2/real")


@unittest.skipUnless("CLOCK_SHIM" in os.environ, "needs the library that moves clocks")
class Clocks(Pair):
    def setUp(self) -> None:
        self.clock = folder() / "clock"
        self.clock.write_bytes(bytes(24))
        super().setUp()

    def launcher(self) -> tuple[str, ...]:
        return ("env", f"LD_PRELOAD={os.environ['CLOCK_SHIM']}", f"CLOCK_SHIM_FILE={self.clock}")

    def set_clock(self, ahead_s: int) -> None:
        with open(self.clock, "r+b") as file:
            file.write(struct.pack("q", ahead_s * 10**9))

    def lose_a_key(self, accepts_ahead_s: int, puts_ahead_s: int) -> None:
        with self.site.stopped():
            self.set_clock(accepts_ahead_s)
            self.centre.cli("link", "accept")
            self.set_clock(puts_ahead_s)
            self.restore()
        self.put()
        with self.site.stopped():
            self.set_clock(0)
            self.put_back()

    def test_the_restored_centre_has_a_wrong_clock(self) -> None:
        for ahead_s in (-3600, 3600):
            self.lose_a_key(0, ahead_s)
            self.needs_a_new_acceptance()

    def test_an_acceptance_from_the_future_never_counts(self) -> None:
        self.lose_a_key(3600, 0)
        self.keeps()
        with self.site.stopped():
            self.set_clock(3600)
        self.needs_a_new_acceptance()


class Centres(Case):
    def test_a_restored_keyspace(self) -> None:
        endpoint = f"127.0.0.1:{free_port('127.0.0.1')}"
        centre = Single("centre", keyspaces_ports=f"blue=http://{endpoint}")
        self.addCleanup(centre.close)

        def blue(*words: str) -> None:
            centre.cli("--keyspace", "blue", *words)

        early = Single("s0", link_endpoints=endpoint, link_reads="config/", **QUICK)
        self.addCleanup(early.close)
        eventually(lambda: "blue" in early.link("config/")["note"], 10)
        centre.cli("keyspace", "create", "blue", "--open")
        self.site = self.reader_of(endpoint)
        for name in ("first", "second"):
            blue("snapshot", "save", str(centre.folder / name))
            blue("link", "accept")
        blue("put", "config/b", "the only copy")
        self.copies()
        for name in ("first", "second"):
            centre.cli("keyspace", "delete", "blue", "--yes")
            centre.cli("keyspace", "create", "blue", "--open", "--from", str(centre.folder / name))
            self.keeps(1.5)
        with self.site.stopped():
            for _ in range(6):
                blue("put", "other", "1")
            blue("compact", "8")
        self.keeps()
        blue("link", "accept")
        self.drops()

    def test_a_restored_hotstuff_cluster(self) -> None:
        first = Consortium(shared=("config/",))
        self.addCleanup(first.close)
        member, backup = first.members[0], folder() / "backup"
        member.start()
        eventually(lambda: member.cli("status", check=False).stdout)  # it finds no clock to compare its own with
        first.start(first.others(member))
        self.site = self.reader_of(member.endpoint)
        self.assertIn("followed_ms", self.site.keys(MARK))
        member.cli("link", "accept")
        member.cli("snapshot", "save", backup)
        member.put("config/b", "the only copy")
        self.copies()
        first.close()
        second = Consortium(shared=("config/",), backup=backup)
        self.addCleanup(second.close)
        for m in second.members:
            m.settings["hotstuff.backup"] = backup
        second.members[0].settings["listen.client"] = member.endpoint
        second.start()
        self.keeps()
        with self.site.stopped():
            self.assertIn("config/", second.members[1].cli("link", "accept").stdout)
        self.drops()

    def test_a_role_of_an_earlier_version_learns_of_acceptances(self) -> None:
        centre = GuardedCluster("centre", nodes=1)
        self.addCleanup(centre.close)
        centre.admin("link", "allow", "s1", "--reads", "config/", "--dir", centre.folder)
        centre.admin("role", "revoke", "link:s1", "quorumd-link/accept/", "--prefix")
        self.site = self.reader_of(centre.endpoints(), link_ca=centre.ca, link_cert=centre.file("s1.crt"), link_key=centre.file("s1.key"))
        centre.kill(0)
        shutil.copytree(centre.file("n1"), centre.file("disk"))
        centre.start(0)
        eventually(lambda: centre.admin("put", "config/b", "the only copy"))
        self.copies()
        centre.kill(0)
        shutil.rmtree(centre.file("n1"))
        os.rename(centre.file("disk"), centre.file("n1"))
        centre.start(0)
        self.keeps()
        self.assertEqual(centre.admin("link", "accept", "confg/", check=False).returncode, 2)
        centre.admin("link", "accept", "config/")
        self.drops()


if __name__ == "__main__":
    unittest.main()
