"""Links whose source is restored, recovered, or gets an old disk back."""

import shutil
import unittest

from cluster import QUORUMD, eventually, run
from sites_rig import Single, converge, site_of


def pass_and_compact(source: Single) -> None:
    """Passes the revision of every checkpoint, and drops the history."""
    source.cli("bench", "put", "--total", "500", "--value-size", "8")
    source.cli("compact", str(source.revision()))


def follows(source: Single, copy: Single, prefix: str) -> None:
    source.cli("put", prefix + "a", str(source.revision()))
    eventually(lambda: copy.keys(prefix) == source.keys(prefix), 20)
    converge(source, copy, prefix)


class SitesHistory(unittest.TestCase):
    def setUp(self) -> None:
        self.centre = Single("centre")
        self.addCleanup(self.centre.close)
        self.site = self.add_site("s1")
        self.backup = self.centre.folder / "backup"

    def add_site(self, name: str) -> Single:
        site = site_of(self.centre, name, link_check_every="200ms")
        self.addCleanup(site.close)
        follows(self.centre, site, "config/")
        follows(site, self.centre, f"site/{name}/")
        return site

    def put_doomed_key(self) -> None:
        self.centre.cli("put", "config/b", "the only copy")
        follows(self.centre, self.site, "config/")

    def expect_stop(self) -> None:
        eventually(lambda: "link accept" in self.site.link("config/")["note"], 20)
        self.assertEqual(self.site.cli("get", "config/b").stdout, "the only copy\n")

    def test_a_second_restore_of_one_file_deletes_no_key(self) -> None:
        self.centre.cli("snapshot", "save", str(self.backup))
        with self.centre.stopped():
            self.centre.restore(self.backup)
        self.put_doomed_key()
        saved = self.site.keys("config/")
        with self.site.stopped():
            with self.centre.stopped():
                self.centre.restore(self.backup)
            pass_and_compact(self.centre)
        self.expect_stop()
        eventually(lambda: "link accept" in self.centre.cli("link", "status", "--all").stdout, 20)
        self.centre.cli("import", "-", stdin=saved)  # now nothing is lost
        eventually(lambda: self.site.link("config/")["mode"] != "cut off", 20)
        follows(self.centre, self.site, "config/")

    def test_a_link_continues_if_its_prefix_lost_nothing(self) -> None:
        for source, copy, prefix in ((self.centre, self.site, "config/"), (self.site, self.centre, "site/s1/")):
            for act in ("restore", "bump", "recover"):
                source.cli("put", prefix + "old", act)
                follows(source, copy, prefix)
                source.cli("snapshot", "save", str(source.folder / act))
                source.cli("put", "other", "lost")
                converge(source, copy, prefix)
                with copy.stopped():
                    with source.stopped():
                        if act == "recover":
                            run([QUORUMD, "recover", "--data-dir", str(source.data), "--force-new-cluster",
                                 "--peer", source.settings["listen.peer"]])
                        else:
                            options = ("--bump-revision", "9000", "--mark-compacted") if act == "bump" else ()
                            source.restore(source.folder / act, *options)
                    source.cli("del", prefix + "old")
                    pass_and_compact(source)
                follows(source, copy, prefix)

    def test_equal_keys_in_the_past_of_another_history_prove_nothing(self) -> None:
        later = self.centre.folder / "later"
        self.centre.cli("snapshot", "save", str(self.backup))
        self.centre.cli("put", "config/b", "the only copy")
        self.centre.cli("bench", "put", "--total", "500", "--value-size", "8")
        self.centre.cli("del", "config/b")
        converge(self.centre, self.site, "config/")
        self.centre.cli("snapshot", "save", str(later))
        self.centre.cli("snapshot", "save", f"{later}.db", "--format", "etcd")
        with self.centre.stopped():
            self.centre.restore(self.backup)
        self.centre.cli("put", "config/b", "the only copy")
        eventually(lambda: self.site.cli("get", "config/b"), 20)
        for file in (later, f"{later}.db"):
            with self.site.stopped(), self.centre.stopped():
                self.centre.restore(file)
            self.expect_stop()

    def test_two_restores_without_a_write_between_them_delete_no_key(self) -> None:
        prefix, later = "site/s1/", self.site.folder / "later"
        self.site.cli("put", prefix + "b", "v")
        self.site.cli("snapshot", "save", str(self.backup))
        self.site.cli("del", prefix + "b")
        self.site.cli("snapshot", "save", str(later))
        self.site.cli("put", prefix + "b", "v")
        converge(self.site, self.centre, prefix)
        del self.site.settings["link.reads"]  # its checkpoints would be writes
        with self.site.stopped():
            self.site.restore(self.backup)
        eventually(lambda: self.centre.link(prefix)["revision"] <= self.site.revision(), 20)
        with self.site.stopped():
            self.site.restore(later)
        eventually(lambda: "link accept" in self.site.link(prefix)["note"], 20)
        self.assertEqual(self.centre.cli("get", prefix + "b").stdout, "v\n")

    def test_a_disk_that_began_with_the_same_etcd_backup_deletes_no_key(self) -> None:
        prefix, disk = "site/s1/", self.site.folder / "disk"
        self.site.cli("snapshot", "save", str(self.backup), "--format", "etcd")
        value = self.site.cli("get", prefix + "a").stdout.strip()
        del self.site.settings["link.reads"]  # its checkpoints would be writes
        with self.site.stopped():
            self.site.restore(self.backup)
        self.site.cli("del", prefix + "a")
        eventually(lambda: not self.centre.keys(prefix), 20)
        with self.site.stopped():
            shutil.copytree(self.site.data, disk)
        self.site.cli("put", prefix + "a", value)
        converge(self.site, self.centre, prefix)
        with self.site.stopped():
            self.site.restore(self.backup)
        eventually(lambda: self.centre.link(prefix)["revision"] <= self.site.revision(), 20)
        with self.site.stopped():
            shutil.rmtree(self.site.data)
            disk.rename(self.site.data)
        eventually(lambda: "link accept" in self.site.link(prefix)["note"], 20)
        self.assertEqual(self.centre.cli("get", prefix + "a").stdout.strip(), value)

    def test_a_backup_from_within_a_delta_is_not_taken_for_the_copy(self) -> None:
        with self.site.stopped():
            self.centre.cli("put", "config/brief", "v")
            self.centre.cli("put", "config/b", "the only copy")
            self.centre.cli("snapshot", "save", str(self.backup))
            self.centre.cli("del", "config/brief")
        converge(self.centre, self.site, "config/")
        with self.centre.stopped():
            self.centre.restore(self.backup)
        self.expect_stop()

    def test_one_command_decides_for_all_sites_but_not_for_the_next_loss(self) -> None:
        away = self.add_site("s2")
        for _ in range(2):
            with self.centre.stopped():
                shutil.copytree(self.centre.data, self.backup)
            self.put_doomed_key()
            converge(self.centre, away, "config/")
            with away.stopped():
                with self.site.stopped():
                    with self.centre.stopped():
                        shutil.rmtree(self.centre.data)
                        self.backup.rename(self.centre.data)
                    pass_and_compact(self.centre)
                    self.centre.cli("link", "accept", "other/")
                self.expect_stop()
                self.centre.cli("link", "accept")
                follows(self.centre, self.site, "config/")
            follows(self.centre, away, "config/")
        self.assertIn("is a copy", self.site.cli("link", "accept", "config/", check=False).stderr)


if __name__ == "__main__":
    unittest.main()
