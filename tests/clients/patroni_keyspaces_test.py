"""Two Patroni clusters with the same scope and the same member names, each in a keyspace of one cluster."""

import http.client
import json
import shutil
import ssl
import tempfile
import unittest
import urllib.parse

from cluster import eventually
from patroni_rig import Server
from tenants_rig import ByCertificate, ByName, ByPort

NAMES = ("blue", "green")


class Shop:
    """A database cluster with the servers a and b."""

    def __init__(self, cluster, keyspace, folder, etcd3):
        self.cluster, self.keyspace, self.etcd3 = cluster, keyspace, etcd3
        first = 2 * NAMES.index(keyspace)
        self.a, self.b = (Server(name, cluster.ip, etcd3, first + i, folder) for i, name in enumerate("ab"))

    def stored(self, key, node=0):
        return self.cluster.admin("--keyspace", self.keyspace, "get", f"/service/shop/{key}", node=node).stdout.strip()

    def member_urls(self, url):
        """Asks as Patroni does."""
        address = urllib.parse.urlsplit(url).netloc
        if self.etcd3["protocol"] == "https":
            trust = ssl.create_default_context(cafile=self.etcd3["cacert"])
            if "cert" in self.etcd3:
                trust.load_cert_chain(self.etcd3["cert"], self.etcd3["key"])
            line = http.client.HTTPSConnection(address, timeout=20, context=trust)
        else:
            line = http.client.HTTPConnection(address, timeout=20)
        line.request("POST", "/v3/cluster/member/list", "{}")
        return sorted(url for m in json.load(line.getresponse())["members"] for url in m.get("clientURLs", []))

    def positions(self, node):
        """Each Patroni writes its position in PostgreSQL's log to its member key."""
        return [json.loads(self.stored(f"members/{s.name}", node))["xlog_location"] for s in (self.a, self.b)]


class TwoShops(unittest.TestCase):
    def setUp(self):
        self.failed = True

    def begin(self, kind, *settings):
        self.cluster = kind("patroni", NAMES, settings)
        self.addCleanup(lambda: self.cluster.close(self.failed))
        return self.cluster

    def shop(self, keyspace, files=(), **etcd3):
        """Patroni gets only n1's address. So it reaches the other members only through MemberList."""
        folder = tempfile.mkdtemp(prefix="quorumd-postgresql-")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        etcd3["protocol"], etcd3["hosts"] = self.cluster.url(keyspace, 0).split("://")
        etcd3 |= {key: shutil.copy(self.cluster.file(name), folder) for key, name in dict(files).items()}
        shop = Shop(self.cluster, keyspace, folder, etcd3)
        for server in (shop.a, shop.b):
            self.addCleanup(lambda s=server: s.close(self.failed))
        return shop

    def test_a_port_selects(self):
        c = self.begin(ByPort)
        for name in NAMES:
            c.create(name, "--open")
        self.check(*map(self.shop, NAMES))

    def test_a_server_name_selects_and_each_keyspace_has_its_users(self):
        c = self.begin(ByName, "auth.open_members_and_renewals=true")
        for name in NAMES:
            c.create(name)
            for line in ("user add root:sesame", "role add app", "role grant app readwrite /service/ --prefix",
                         f"user add app:{name}", "user grant app app", "auth enable"):
                c.admin("--keyspace", name, *line.split())
        self.check(*(self.shop(name, {"cacert": "ca.crt"}, username="app", password=name) for name in NAMES))

    def test_a_certificate_selects(self):
        c = self.begin(ByCertificate)
        for name in NAMES:
            c.cert("issue", "--user", name)
            c.create(name, "--certificate", name)
        self.check(*(self.shop(name, {"cacert": "ca.crt", "cert": f"{name}.crt", "key": f"{name}.key"}) for name in NAMES))

    def check(self, blue, green):
        shops = (blue, green)
        self.start(shops)
        started = green.a.sql("select pg_postmaster_start_time()")
        self.lose_members(shops)

        # Only blue loses its primary.
        blue.a.kill()
        eventually(blue.b.is_primary, patience=90)
        blue.b.sql("insert into t values ('blue')")
        blue.a.start()
        eventually(blue.a.is_standby, patience=90)
        self.assertEqual([shop.stored("leader") for shop in shops], ["b", "a"])
        self.assertEqual(green.a.sql("select pg_postmaster_start_time()"), started)
        self.assertNotIn("/service/shop/history", self.cluster.keys("green"))
        eventually(lambda: "/service/shop/history" in self.cluster.keys("blue"))

        for shop, rows in ((blue, 4), (green, 3)):
            for server in (shop.a, shop.b):
                eventually(lambda: server.sql("select v from t").split() == [shop.keyspace] * rows)
                self.assertEqual(shop.stored("initialize"), server.sql("select system_identifier from pg_control_system()"))
            listed = json.loads(shop.a.ctl("list", "--format", "json"))
            self.assertEqual([m["Host"] for m in listed], [f"{s.ip}:{s.port}" for s in (shop.a, shop.b)])
        self.assertNotEqual(blue.stored("initialize"), green.stored("initialize"))
        self.assertEqual(self.cluster.keys("default"), [])
        self.failed = False

    def start(self, shops):
        for shop in shops:
            urls = self.cluster.urls(shop.keyspace)
            for url in urls:
                eventually(lambda: shop.member_urls(url) == urls)
            shop.a.start()
        for shop in shops:
            eventually(shop.a.is_primary, patience=90)
            shop.b.start()
        for shop in shops:
            eventually(shop.b.is_standby, patience=90)
            shop.a.sql("create table t (v text)")

    def lose_members(self, shops):
        """Each member of quorumd is down once. So each Patroni loses its member, and the cluster loses its leader."""
        for lost in range(self.cluster.nodes):
            self.cluster.kill(lost)
            witness = (lost + 1) % self.cluster.nodes
            for shop in shops:
                shop.a.sql(f"insert into t values ('{shop.keyspace}')")
                written = int(shop.a.sql("select pg_current_wal_lsn() - '0/0'"))
                eventually(lambda: min(shop.positions(witness)) >= written)
            self.cluster.start(lost)
            eventually(lambda: self.cluster.healthy(lost))


if __name__ == "__main__":
    unittest.main()
