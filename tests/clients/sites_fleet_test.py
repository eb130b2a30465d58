"""Limits of copies, the member that runs a link, the centre's view of its sites, and a wrong clock."""

import datetime
import json
import time
import unittest
import urllib.request
from typing import Any

from cluster import STEADY, Cluster, GuardedCluster, eventually, free_port, run
from health_test import SkewedCluster
from hotstuff_rig import Consortium
from sites_rig import Single, converge, site_of

QUICK = {"link_check_every": "200ms"}


def sites(cli: Any) -> dict[str, Any]:
    return {row["name"]: row for row in json.loads(cli("link", "status", "-w", "json").stdout)["sites"]}


def metrics(endpoint: str) -> str:
    with urllib.request.urlopen(f"http://{endpoint}/metrics", timeout=30) as page:
        return page.read().decode()


class Fleet(unittest.TestCase):
    def use(self, thing: Any) -> Any:
        self.addCleanup(thing.close)
        return thing

    def test_a_large_copy_stops_no_other_writes(self) -> None:
        centre = self.use(Single("centre"))
        large, other = (self.use(site_of(centre, name, **QUICK)) for name in ("s1", "s2"))
        for full, home, site, prefix in ((centre, large, large, "site/s1/"), (other, centre, other, "config/")):
            full.cli("settings", "history.bytes_max=1MiB", "storage.quota_bytes=3MiB")
            home.load((f"{prefix}{n}", "v" * 50_000) for n in range(80))
            eventually(lambda site=site: "exceed its limit" in sites(centre.cli)[site.name]["error"])
            self.assertLess(full.link(prefix)["size_bytes"], 1 << 20)
            full.load((f"own/{n}", "v" * 50_000) for n in range(5))
            other.cli("put", "site/s2/" + prefix, "1")
            converge(other, centre, "site/s2/")
            full.cli("settings", "storage.quota_bytes=1GiB")
            converge(home, full, prefix)

    def test_a_copy_at_its_limit_rests_and_can_shrink(self) -> None:
        centre = self.use(Single("centre"))
        centre.cli("link", "limit", "site/s1/", "100KiB")
        site = self.use(site_of(centre, **QUICK))
        site.load((f"site/s1/{n:02}", "v" * 10_000) for n in range(30))
        eventually(lambda: centre.link("site/s1/")["size_bytes"] > 100_000)
        time.sleep(1.5)  # for two retries
        first = centre.cli("get", "site/s1/00", "-w", "json").stdout
        with centre.stopped():
            pass
        self.assertEqual([centre.link("site/s1/")[n] for n in ("size_bytes", "limit_bytes")], [101_540, 102_400])
        self.assertIn('"version":1', first)
        site.load((f"site/s1/{n:02}", "short") for n in range(30))
        converge(site, centre, "site/s1/")
        centre.cli("link", "limit", "site/s1/", "default")
        self.assertGreater(centre.link("site/s1/")["limit_bytes"], 1 << 20)
        for words in ("limit site/s1/", "limit site/s1/ 0", "limit site/s1/ much", "limit quorumd-link/ 1MiB", "reset site/s1/ 1"):
            self.assertNotEqual(centre.cli("link", *words.split(), check=False).returncode, 0, words)

    def test_another_member_stands_in_for_the_leader(self) -> None:
        centre = self.use(Single("centre"))
        site = self.use(Cluster("s1", settings=STEADY))
        leader = site.leader()
        good = f"link: {{endpoints: ['{centre.endpoint}'], reads: [config/], writes: [site/s1/], check_every: 200ms}}\n"

        def configure(i: int, section: str) -> None:
            with open(site.file(f"n{i + 1}.yaml"), "r+", encoding="utf-8") as file:
                text = file.read().split("link:")[0] + section
                file.seek(0)
                file.write(text)
                file.truncate()
            site.processes[i].send_signal(1)

        def runners() -> list[int]:
            return [i for i in range(3) if 'quorumd_link_mode{of="site/s1/"}' in metrics(site.client(i))]

        for i in {0, 1, 2} - {leader}:
            configure(i, good)
        for section, why in (("", "lacks the prefix"),
                             (good.replace(centre.endpoint, f"127.0.0.1:{free_port('127.0.0.1')}"), "does not answer"),
                             (good.replace("reads", f"ca: {site.file('n1.log')}, reads"), "n1.log")):
            configure(leader, section)
            eventually(lambda why=why: why in sites(centre.cli)["s1"]["error"] and len(runners()) == 1)
            centre.cli("put", "config/a", why)
            site.cli(leader, "put", "site/s1/a", why)
            eventually(lambda why=why: site.cli(0, "get", "config/a").stdout == centre.cli("get", "site/s1/a").stdout == why + "\n")
        eventually(lambda: "in place of the leader" in site.cli(leader, "link", "status").stdout)
        configure(leader, good)
        eventually(lambda: runners() == [leader])

    def test_the_centre_sees_a_site_that_only_reads(self) -> None:
        centre = self.use(GuardedCluster("centre", settings=STEADY))
        centre.admin("link", "allow", "s1", "--reads", "config/", "--dir", centre.folder)
        self.assertEqual(sites(centre.admin)["s1"]["mode"], "unknown")
        self.assertNotIn("report", centre.admin("role", "get", "link:s1").stdout)  # so the roles of earlier versions suffice
        site, stranger = (self.use(Single("claimed", link_endpoints=centre.endpoints(), link_reads="config/", link_ca=centre.ca,
                                          link_cert=centre.file(user + ".crt"), link_key=centre.file(user + ".key"), **QUICK))
                          for user in ("s1", "ann"))
        eventually(lambda: sites(centre.admin)["s1"]["mode"] == "good" and "denied" in stranger.link("config/")["note"])
        self.assertEqual(list(sites(centre.admin)), ["s1"])
        self.assertRegex(centre.admin("link", "status", "--all", node=2).stdout, r"\ns1 +\w+ +\d+s +\d+s +\d+\.\d+\.\d+ +\d{4}-\d\d-\d\d ")
        page = run(["curl", "--silent", "--cacert", centre.ca, f"https://{centre.client(0)}/metrics"]).stdout
        for name in ("mode", "report_age_seconds", "read_age_seconds", "certificate_expiry_time_seconds"):
            self.assertIn(f'\nquorumd_site_{name}{{of="s1"}} ', page)
        centre.admin("link", "allow", "s1", "--reads", "other/")
        eventually(lambda: "permission denied" in sites(centre.admin)["s1"]["error"])
        site.stop()
        eventually(lambda: sites(centre.admin)["s1"]["read_age_ms"] > sites(centre.admin)["s1"]["report_age_ms"] > 1000)
        centre.admin("link", "deny", "s1")
        eventually(lambda: not sites(centre.admin))

    def test_a_hotstuff_centre_names_a_site_by_its_member(self) -> None:
        member, other, *_ = self.use(Consortium()).start().members
        self.use(Single("s1", link_endpoints=member.endpoint, link_reads="m1/", **QUICK))
        eventually(lambda: sites(other.cli)["m1/s1"]["read_age_ms"])

    def test_links_spread_over_the_endpoints(self) -> None:
        centre = self.use(Cluster("centre", settings=STEADY))
        self.use(Single("s1", link_endpoints=centre.endpoints(), link_writes=",".join(f"{n}/" for n in range(16))))

        def boots() -> set[str]:
            marks = centre.cli(0, "export", "--prefix", "quorumd-link/mark/").stdout.splitlines()
            return {json.loads(line.split("\t")[1])["boot"] for line in marks} - {"0" * 16}

        eventually(lambda: len(boots()) > 1)

    @unittest.skipUnless(SkewedCluster.SHIM.is_file(), "this build has no clock shim")
    def test_a_wrong_clock_makes_no_copy_fresh(self) -> None:
        centre = self.use(SkewedCluster("centre"))
        site = self.use(Single("s1", link_endpoints=centre.client(0), link_writes="a/", **QUICK))

        def is_fresh(since: float) -> bool:
            text = f"{datetime.datetime.fromtimestamp(since, datetime.timezone.utc):%Y-%m-%dT%H:%M:%S}"
            script = f'value("quorumd-link/mark/a/") > "{{\\"as_of\\":\\"{text}"\n\n\n\n'
            return run(["etcdctl", "--endpoints", centre.client(1), "txn"], stdin=script).stdout.startswith("SUCCESS")

        eventually(lambda: is_fresh(time.time() - 10))
        site.stop()
        self.assertFalse(is_fresh(time.time() + 1))


if __name__ == "__main__":
    unittest.main()
