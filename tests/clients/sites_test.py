"""Sites and their centre, through the command line and etcdctl."""

import datetime
import json
import pathlib
import re
import shutil
import socket
import threading
import unittest
import urllib.request

from cluster import QUORUMD, STEADY, Cluster, GuardedCluster, eventually, run
from sites_rig import Single, converge, site_of

QUICK = {"link_check_every": "300ms"}


class Rewriter(socket.socket):
    """Passes connections on to a server, and replaces a text in its answers."""

    def __init__(self, endpoint, old, new):
        super().__init__()
        self.bind(("127.0.0.1", 0))
        self.listen()
        self.endpoint = "%s:%d" % self.getsockname()
        host, port = endpoint.split(":")
        threading.Thread(target=self.serve, args=((host, int(port)), old, new), daemon=True).start()

    def serve(self, server, old, new):
        def carry(source, target, rewrites):
            try:
                while data := source.recv(1 << 20):
                    target.sendall(data.replace(old, new) if rewrites else data)
            except OSError:
                pass
            target.close()

        try:
            while near := self.accept()[0]:
                far = socket.create_connection(server)
                for way in ((near, far, False), (far, near, True)):
                    threading.Thread(target=carry, args=way, daemon=True).start()
        except OSError:
            pass


class Sites(unittest.TestCase):
    def use(self, thing):
        self.addCleanup(thing.close)
        return thing

    def pair(self, **settings):
        centre = self.use(Single("centre"))
        site = self.use(site_of(centre, **QUICK, **settings))
        centre.cli("put", "config/a", "1")
        site.cli("put", "site/s1/a", "1")
        converge(centre, site, "config/")
        converge(site, centre, "site/s1/")
        return centre, site

    def says(self, cluster, prefix, words):
        eventually(lambda: self.assertIn(words, cluster.link(prefix)["note"]) is None)

    def test_the_printed_section_links_a_site_until_it_is_shut_out(self):
        centre = self.use(GuardedCluster("centre", settings=STEADY))
        site = self.use(Cluster("s17", settings=STEADY, ip_offset=1))
        printed = centre.admin(*"link allow s17 --reads config/ --writes site/s17/ --dir".split(), centre.folder).stdout
        for i in range(3):
            with open(site.file(f"n{i + 1}.yaml"), "a", encoding="utf-8") as out:
                out.write(printed.replace("/etc/quorumd/link", centre.folder) + "  check_every: 500ms\n")
            site.processes[i].send_signal(1)

        def row(prefix):
            said = json.loads(site.cli((site.leader() + 1) % 3, "link", "status", "-w", "json").stdout)
            return next(r for r in said["links"] if r["prefix"] == prefix)

        def both_ways(value):
            centre.admin("put", "config/a", value)
            eventually(lambda: run([QUORUMD, "--endpoint", site.endpoints(), "put", "site/s17/a", value]))
            eventually(lambda: run([QUORUMD, "--endpoint", site.endpoints(), "get", "config/a"]).stdout == value + "\n")
            eventually(lambda: centre.admin("get", "site/s17/a").stdout == value + "\n")

        both_ways("1")
        eventually(lambda: row("config/")["mode"] == row("site/s17/")["mode"] == "good")
        self.assertFalse(json.loads(centre.admin("link", "status", "-w", "json", node=2).stdout)["links"][0]["by_calendar"])
        etcdctl = ["etcdctl", "--endpoints", site.client((site.leader() + 1) % 3)]
        self.assertIn("Their source is the cluster centre", run([*etcdctl, "put", "config/a", "2"], check=False).stderr)
        self.assertIn("Their source is the cluster s17", centre.admin("del", "", "--prefix", check=False).stderr)
        for seconds, outcome in ((-30, "SUCCESS"), (30, "FAILURE")):
            since = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)
            script = (f'value("quorumd-link/mark/config/") > "{{\\"as_of\\":\\"{since:%Y-%m-%dT%H:%M:%S}"\n'
                      'value("quorumd-link/mode/config/") != "none"\n\nget config/a\n\n\n')
            self.assertEqual(run([*etcdctl, "txn"], stdin=script).stdout.split()[0], outcome)
        as_site = [QUORUMD, "--endpoint", centre.endpoints(), "--cacert", centre.ca, "--cert", centre.file("s17.crt"),
                   "--key", centre.file("s17.key")]
        for words in ("get app/a", "put config/a 2", "put quorumd-link/mark/app/ x", "put quorumd-link/id x", "link status"):
            self.assertIn("permission denied", run([*as_site, *words.split()], check=False).stderr, words)
        for words in ("s18 --writes site/", "s18 --reads site/", "s18 --writes config/x/", "app --reads config/"):
            self.assertEqual(centre.admin("link", "allow", *words.split(), check=False).returncode, 2, words)

        lost = site.leader()
        site.kill(lost)
        both_ways("2")
        site.start(lost)
        centre.admin("link", "deny", "s17")
        eventually(lambda: "permission denied" in row("config/")["note"] and row("site/s17/")["mode"] == "cut off")
        self.assertEqual(centre.admin("get", "site/s17/a").stdout, "2\n")
        self.assertIn("which is a copy", centre.admin("link", "allow", "s18", "--reads", "site/", check=False).stderr)
        centre.admin("link", "release", "site/s17/")
        centre.admin("del", "site/s17/a")

    def test_a_wrong_certificate_is_named_and_replaced_without_a_restart(self):
        centre = self.use(GuardedCluster("centre", nodes=1))
        centre.admin("link", "allow", "s1", "--reads", "config/", "--dir", centre.folder)
        other = centre.file("other")
        run([QUORUMD, "cert", "ca", "--dir", other])
        run([QUORUMD, "cert", "issue", "--user", "s1", "--dir", other])
        site = self.use(Single("s1", link_endpoints=centre.endpoints(), link_reads="config/", link_ca=centre.ca,
                               link_cert=other + "/s1.crt", link_key=other + "/s1.key", **QUICK))
        self.says(site, "config/", "certificate")
        with site.stopped():  # a power cut between two files
            shutil.copy(centre.file("s1.crt"), other)
        self.says(site, "config/", "the key does not belong")
        site.cli("put", "own", "1")
        pathlib.Path(other, "s1.key").unlink()
        self.says(site, "config/", "s1.key: No such file")
        for name in ("s1.crt", "s1.key"):
            shutil.copy(centre.file(name), other)
        eventually(lambda: site.link("config/")["whole"])
        for ending in (".crt", ".key"):  # a user without the rights: the open connection must not stay
            shutil.copy(centre.file("ann" + ending), f"{other}/s1{ending}")
        self.says(site, "config/", "permission denied")
        centre.cert("revoke", centre.file("s1.crt"))
        again = centre.admin("link", "allow", "s1", "--reads", "config/", "--dir", centre.folder, check=False)
        self.assertIn("revoked", again.stderr)
        self.assertEqual(again.stdout, "")

    def test_a_home_that_lost_its_data_does_not_damage_the_copy(self):
        centre, site = self.pair()
        site.cli("snapshot", "save", str(site.folder / "backup"))
        with site.stopped():
            shutil.copytree(site.data, site.folder / "disk")

        def wipe():
            shutil.rmtree(site.data)

        def put_back():
            wipe()
            shutil.copytree(site.folder / "disk", site.data)

        def restore():
            site.restore(site.folder / "backup")

        for lose, words in ((put_back, "has lost writes"), (restore, "wiped or restored"), (wipe, "wiped or restored")):
            site.cli("put", "site/s1/b", lose.__name__)
            converge(site, centre, "site/s1/")
            kept = centre.keys("site/s1/")
            with centre.stopped():
                with site.stopped():
                    lose()
                site.load((f"site/s1/{n}", "new") for n in range(2000))  # passes the mark's revision unseen
                site.cli("compact", str(site.revision()))
            self.says(site, "site/s1/", words)
            self.assertEqual(centre.keys("site/s1/"), kept)
            centre.cli("link", "reset", "site/s1/")
            converge(site, centre, "site/s1/")
            converge(centre, site, "config/")

    def test_a_home_that_lost_writes_does_not_damage_a_copy_in_parts(self):
        for is_full in (True, False):  # the lost key was in the whole copy, or the lost keys came with the first parts
            centre, site = self.pair(limits_txn_operations_max=4)
            site.cli("settings", "history.bytes_max=1MiB", "storage.quota_bytes=2MiB")
            with centre.stopped():
                shutil.copytree(centre.data, centre.folder / "disk")
            if is_full:
                centre.cli("put", "config/z", "lost")
                converge(centre, site, "config/")
            with site.stopped():
                centre.load((f"config/{n}", "v" * (100_000 if is_full else 1)) for n in range(40 if is_full else 8000))
            if is_full:
                self.says(site, "config/", "quota")
            eventually(lambda site=site: site.cli("get", "config/0", check=False).returncode == 0, 60, 0.01)
            centre.stop()
            self.says(site, "config/", "does not answer")
            kept = site.keys("config/")
            site.cli("settings", "storage.quota_bytes=1GiB")
            with site.stopped():
                shutil.rmtree(centre.data)
                shutil.copytree(centre.folder / "disk", centre.data)
                centre.start()
                centre.cli("bench", "put", "--total", "10000", "--value-size", "8")
            self.says(site, "config/", "has lost writes")
            self.assertEqual(site.keys("config/"), kept)

    def test_a_restored_copy_is_protected_and_continues(self):
        centre, site = self.pair()
        for form in ("quorumd", "etcd"):
            centre.cli("snapshot", "save", str(centre.folder / form), "--format", form)
            site.cli("put", "site/s1/a", form)
            converge(site, centre, "site/s1/")
            with site.stopped():
                with centre.stopped():
                    centre.restore(centre.folder / form)
                self.assertIn("read-only copy", centre.cli("put", "site/s1/a", "forged", check=False).stderr)
            converge(site, centre, "site/s1/")

    def test_a_copy_follows_a_compacted_history_in_parts(self):
        centre, site = self.pair(limits_txn_operations_max=10, limits_request_bytes_max="64KiB")
        centre.load((f"config/{n:04}", "v" * 500) for n in range(1500))
        converge(centre, site, "config/")
        with site.stopped():
            centre.cli("del", "config/0", "--prefix")
            centre.load((f"config/{n:04}", "w") for n in range(0, 3000, 7))
            centre.cli("compact", str(centre.revision()))
        converge(centre, site, "config/")
        centre.cli("put", "config/large", "v" * 100_000)
        self.says(site, "config/", "limits.request_bytes_max")
        centre.cli("del", "config/large")
        converge(centre, site, "config/")

    def test_a_full_quota_stops_one_copy_until_the_home_deletes_keys(self):
        centre, site = self.pair()
        for full, home, prefix in ((site, centre, "config/"), (centre, site, "site/s1/")):
            full.cli("settings", "history.bytes_max=1MiB", "storage.quota_bytes=2MiB")
            home.load((f"{prefix}{n}", "v" * 100_000) for n in range(40))
            self.says(site, prefix, "quota")
            eventually(lambda prefix=prefix: site.link(prefix)["mode"] == "cut off")
            # A smaller part may still fit, and then the link has worked between two refusals.
            modes = re.findall(f"link of {prefix} is ([a-z ]+):", site.log())
            self.assertNotIn(("cut off", "cut off"), zip(modes, modes[1:]), site.log())
            home.cli("del", prefix, "--prefix")
            converge(home, full, prefix)
            full.cli("put", "own", "there is room again")
            full.cli("settings", "storage.quota_bytes=1GiB")

    def test_each_key_has_one_home(self):
        centre, site = self.pair()
        centre.cli("put", "own/a", "the centre's")
        for prefixes, words in (({"link_writes": "site/s1/"}, "two clusters claim"), ({"link_writes": "site/s1/x/"}, "overlaps"),
                                ({"link_writes": "own/"}, "keys of its own"), ({"link_reads": "site/"}, "read-only copy")):
            other = self.use(Single("s2", link_endpoints=centre.endpoint, **prefixes, **QUICK))
            self.says(other, *prefixes.values(), words)
            other.close()
        site.cli("put", "site/s1/a", "2")
        converge(site, centre, "site/s1/")
        self.assertEqual(centre.keys("own/"), "own/a\tthe centre's\n")
        with site.stopped():  # a home cannot move, and no advice says otherwise
            site.settings |= {"link.reads": "other/", "link.writes": "config/"}
        eventually(lambda: "the site refuses to read config/" in site.cli("link", "status").stdout)

    def test_a_key_outside_the_prefix_is_refused(self):
        centre = self.use(Single("centre"))
        site = self.use(site_of(self.use(Rewriter(centre.endpoint, b"config/evil", b"secret/evil")), **QUICK))
        eventually(lambda: site.link("config/")["mode"] == "good")
        centre.cli("put", "config/evil", "1")
        self.says(site, "config/", "sent a key outside config/")
        self.assertEqual(site.keys("secret/") + site.keys("config/"), "")

    def test_metrics_and_other_tools_at_the_centre(self):
        centre, _ = self.pair()
        with urllib.request.urlopen(f"http://{centre.endpoint}/metrics", timeout=30) as page:
            self.assertRegex(page.read().decode(), r'\nquorumd_link_age_seconds\{of="site/s1/"\} \d')
        imported, mirrored = self.use(Single("imported")), self.use(Single("mirrored"))
        imported.cli("import", "-", stdin=centre.cli("export").stdout)
        run([QUORUMD, "mirror", "--from", centre.endpoint, "--to", mirrored.endpoint, "--until-equal"])
        for other in (imported, mirrored):
            self.assertEqual(other.keys("site/") + other.keys("quorumd-link/"), "site/s1/a\t1\n")


if __name__ == "__main__":
    unittest.main()
