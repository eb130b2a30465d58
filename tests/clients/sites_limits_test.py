"""Copies at their limits, sites of a HotStuff centre, backlogs, and the output of `link status` for scripts.

SEED repeats a random search."""

import base64
import concurrent.futures
import http.client
import json
import os
import random
import re
import signal
import ssl
import unittest
from typing import Any

from cluster import STEADY, GuardedCluster, eventually, freeze, need, run
from hotstuff_rig import Consortium
from sites_fleet_test import QUICK, sites
from sites_rig import Single, converge, site_of

need("curl")
LIMIT = 600_000
RECORD_OVERHEAD = 144


def rewrite(home: Single, prefix: str, size: int, draw: random.Random) -> None:
    """Gives the prefix random keys with exactly that size."""
    keys = [f"{prefix}{n:02}" for n in range(12)]
    draw.shuffle(keys)
    home.cli("del", keys.pop(), check=False)  # it may be absent
    size -= sum(len(key) + RECORD_OVERHEAD for key in keys)
    cuts = [0, *sorted(draw.sample(range(size), len(keys) - 1)), size]
    home.load((key, "v" * (end - start)) for key, start, end in zip(keys, cuts, cuts[1:]))


class Limits(unittest.TestCase):
    def use(self, thing: Any) -> Any:
        self.addCleanup(thing.close)
        return thing

    def test_a_copy_follows_whenever_its_source_fits_the_limit(self) -> None:
        seed = int(os.environ.get("SEED", random.getrandbits(32)))
        print(f"SEED={seed}")
        draw = random.Random(seed)
        centre = self.use(Single("centre"))
        site = self.use(site_of(centre, link_reads="a/,b/,c/", link_writes="d/,e/,f/", **QUICK))
        ways = [(centre, site, p + "/") for p in "abc"] + [(site, centre, p + "/") for p in "def"]
        for _, copy, prefix in ways:
            copy.cli("link", "limit", prefix, str(LIMIT))
        for _ in range(5):
            for home, _, prefix in ways:
                rewrite(home, prefix, draw.randrange(LIMIT + 1, 2 * LIMIT), draw)
            eventually(lambda: all("exceed its limit" in site.link(prefix)["note"] for _, _, prefix in ways))
            for home, _, prefix in ways:
                rewrite(home, prefix, LIMIT, draw)
                if draw.random() < 0.2:
                    home.cli("compact", str(home.revision()))
            if draw.random() < 0.3:
                with draw.choice((centre, site)).stopped():
                    pass
            for home, copy, prefix in ways:
                converge(home, copy, prefix)
                self.assertEqual(copy.link(prefix)["size_bytes"], LIMIT)
        eventually(lambda: sites(centre.cli)["s1"]["mode"] == "good", 60)

    def test_a_copy_leaves_a_hotstuff_member_some_of_its_quota(self) -> None:
        centre = self.use(Consortium())
        centre.charter.write_text(centre.charter.read_text().replace("  m1:\n", "  m1:\n    quota_bytes: 300KiB\n"))
        m1 = centre.start().members[0]
        site = self.use(Single("s1", link_endpoints=m1.endpoint, link_writes="m1/s1/", **QUICK))
        site.load((f"m1/s1/{n:02}", "v" * 10_000) for n in range(40))
        eventually(lambda: "quota" in site.link("m1/s1/")["note"] and m1.link("m1/s1/")["size_bytes"] > 140_000, 60)
        self.assertLess(m1.link("m1/s1/")["limit_bytes"], 150 << 10)
        m1.cli("link", "limit", "m1/s1/", "1GiB")
        eventually(lambda: m1.link("m1/s1/")["size_bytes"] > 260_000, 90)
        m1.cli("put", "m1/own", "v" * 25_000)

    def test_a_site_has_one_row_whichever_hotstuff_member_it_uses(self) -> None:
        members = self.use(Consortium()).start().members
        site = self.use(Single("s2", link_reads="m1/", link_endpoints=members[2].endpoint, **QUICK))
        eventually(lambda: sites(members[0].cli)["m3/s2"])
        with site.stopped():
            site.settings["link.endpoints"] = members[1].endpoint
            eventually(lambda: sites(members[0].cli)["m3/s2"]["mode"] == "cut off")
        eventually(lambda: {name: row["mode"] for name, row in sites(members[0].cli).items()} == {"m3/s2": "good"})

    def test_a_backlog_takes_few_writes(self) -> None:
        centre = self.use(Single("centre"))
        site = self.use(site_of(centre, link_writes="", link_check_every="2s"))
        eventually(lambda: site.link("config/")["mode"] == "good", 90, 0.5)
        before = site.revision()
        freeze(site.process)
        centre.load((f"config/{n:04}", "v" * 500) for n in range(2000))
        site.process.send_signal(signal.SIGCONT)
        converge(centre, site, "config/")
        self.assertLess(site.revision() - before, 35)  # the watch sends 70 pieces

    def test_scripts_get_one_table_with_eight_columns(self) -> None:
        centre = self.use(Single("centre"))
        self.use(site_of(centre, **QUICK))
        eventually(lambda: sites(centre.cli)["s1"]["mode"] == "good")
        self.assertRegex(centre.cli("link", "status").stdout,
                         r"\APREFIX +HERE +OTHER +MODE +AGE +WHOLE +REVISION +BYTES\nsite/s1/( +\S+){7}\n\Z")
        self.assertRegex(centre.cli("link", "status", "--all").stdout, r"(?s)SIZE +LIMIT\n.*\nSITE .*\ns1 ")


MARK = "quorumd-link/mark/s/"
BIG = "v" * (LIMIT * 2 // 3)


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def put(key: str, value: str = "", **more: Any) -> dict[str, Any]:
    return {"request_put": {"key": b64(key), "value": b64(value), **more}}


def delete(key: str, end: str = "") -> dict[str, Any]:
    return {"request_delete_range": {"key": b64(key), "range_end": b64(end)}}


class StolenSite(unittest.TestCase):
    """The site's certificate sends requests that no link sends. The limit has room for one BIG value."""

    def setUp(self) -> None:
        self.centre = c = GuardedCluster("centre", settings=STEADY)
        self.addCleanup(c.close)
        c.admin("link", "allow", "s1", "--writes", "s/", "--dir", c.folder)
        c.admin("link", "limit", "s/", str(LIMIT))
        self.leader = c.leader()
        self.node = (self.leader + 1) % 3

    def send(self, path: str, body: dict[str, Any]) -> http.client.HTTPSConnection:
        trust = ssl.create_default_context(cafile=self.centre.ca)
        trust.load_cert_chain(self.centre.file("s1.crt"), self.centre.file("s1.key"))
        line = http.client.HTTPSConnection(self.centre.client(self.node), context=trust, timeout=20)
        self.addCleanup(line.close)
        line.request("POST", "/v3/" + path, json.dumps(body))
        return line

    def takes(self, *operations: dict[str, Any]) -> bool:
        return self.send("kv/txn", {"success": operations}).getresponse().status == 200

    def pending(self) -> int:
        page = run(["curl", "-sS", "--noproxy", "*", "--cacert", self.centre.ca, f"https://{self.centre.client(self.node)}/metrics"])
        return int(re.findall(r"(?m)^etcd_server_proposals_pending (\d+)", page.stdout)[0])

    def keys(self) -> list[str]:
        return [line.split("\t")[0] for line in self.centre.admin("export", "--prefix", "s/").stdout.splitlines()]

    def check_is_full(self) -> None:
        never = {"request_txn": {"failure": [put(MARK)]}}
        self.send("kv/put", put("s/plain", BIG)["request_put"]).getresponse()
        self.takes(put("s/unmarked", BIG))
        self.takes(put("s/nested", BIG), never)
        self.takes(put("s/marked", BIG), put(MARK))
        self.assertEqual(self.keys(), ["s/a"])

    def test_it_gains_nothing_without_its_checkpoint(self) -> None:
        self.assertFalse(self.takes(put("s/a", BIG * 2)))
        self.assertTrue(self.takes(put("s/a", BIG)))
        self.check_is_full()  # it never had one
        for deletion in (delete(MARK), delete(MARK, MARK + "\0")):
            self.assertTrue(self.takes(put(MARK)) and self.takes(deletion))
            self.check_is_full()
        self.send("lease/grant", {"ID": 7, "TTL": 60}).getresponse()
        self.assertTrue(self.takes(put(MARK, lease=7)))
        self.assertEqual(self.send("lease/revoke", {"ID": 7}).getresponse().status, 200)
        self.check_is_full()
        self.assertTrue(self.takes(put(MARK)) and self.takes(delete("s/a"), put("s/b", BIG), put(MARK)))

    def test_a_real_link_still_follows_at_its_limit(self) -> None:
        c = self.centre
        site = Single("s1", link_endpoints=c.endpoints(), link_writes="s/", link_ca=c.ca, link_cert=c.file("s1.crt"),
                      link_key=c.file("s1.key"), **QUICK)
        self.addCleanup(site.close)

        def follows() -> bool:
            return c.admin("export", "--prefix", "s/").stdout == site.keys("s/")

        for seed in range(3):
            rewrite(site, "s/", LIMIT, random.Random(seed))
            eventually(follows, 60)
        c.admin("link", "release", "s/")
        site.cli("put", site.keys("s/").split("\t")[0], "")
        eventually(lambda: "has keys of its own" in site.link("s/")["note"])
        c.admin("link", "reset", "s/", "--force")
        eventually(follows, 60)

    def test_it_stores_no_data_in_its_checkpoint_or_mode(self) -> None:
        for key in (MARK, "quorumd-link/mode/s/"):
            self.assertEqual([self.takes(put(key, value)) for value in (BIG, "small")], [False, True])

    def test_concurrent_writes_do_not_each_get_the_space_of_one_deletion(self) -> None:
        self.assertTrue(self.takes(put("s/a", BIG), put(MARK)))
        self.node = self.leader
        followers = [p for i, p in enumerate(self.centre.processes) if i != self.leader]
        for p in followers:
            freeze(p)
        lines = [self.send("kv/txn", {"success": [delete("s/a"), put(f"s/{n}", BIG), put(MARK)]}) for n in range(3)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            answers = [pool.submit(line.getresponse) for line in lines]
            # The leader has refused or proposed each write, and can commit nothing.
            eventually(lambda: sum(a.done() for a in answers) + self.pending() == len(lines), pause=0.01)
            for p in followers:
                p.send_signal(signal.SIGCONT)
            for a in answers:
                a.result()
        self.assertEqual(len(self.keys()), 1)


if __name__ == "__main__":
    unittest.main()
