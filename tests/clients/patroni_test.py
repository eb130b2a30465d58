"""Patroni with TLS and a user: two PostgreSQL servers. The test kills quorumd's leader, then the primary."""

import shutil
import tempfile
import unittest

from cluster import GuardedCluster, eventually
from patroni_rig import Server


class Patroni(unittest.TestCase):
    def setUp(self):
        self.cluster = GuardedCluster("patroni", settings=("auth.open_members_and_renewals=true",), prefix="/service/")
        self.folder = tempfile.mkdtemp(prefix="quorumd-postgresql-")
        etcd3 = {"hosts": self.cluster.endpoints(), "protocol": "https", "cacert": shutil.copy(self.cluster.ca, self.folder),
                 "username": "app", "password": "secret"}
        self.a = Server("a", self.cluster.ip, etcd3, 0, self.folder)
        self.b = Server("b", self.cluster.ip, etcd3, 1, self.folder)
        self.good = False

    def tearDown(self):
        for s in (self.a, self.b):
            s.close(failed=not self.good)
        shutil.rmtree(self.folder, ignore_errors=True)
        self.cluster.close(failed=not self.good)

    def test_failover(self):
        self.a.start()
        eventually(self.a.is_primary, patience=60)
        self.b.start()
        eventually(self.b.is_standby, patience=60)
        self.a.sql("create table t (v int); insert into t values (1)")
        eventually(lambda: self.b.sql("select v from t") == "1")

        # quorumd loses its leader, and PostgreSQL continues.
        lost = self.cluster.leader()
        self.cluster.kill(lost)
        started = self.a.sql("select pg_postmaster_start_time()")
        for value in range(2, 12):
            self.a.sql(f"insert into t values ({value})")
            eventually(lambda v=value: self.b.sql(f"select count(*) from t where v = {v}") == "1")
        self.assertTrue(self.a.is_primary())
        self.assertEqual(self.a.sql("select pg_postmaster_start_time()"), started)
        self.cluster.start(lost)
        eventually(lambda: self.cluster.healthy(lost))

        # The primary is lost. The standby takes over with all data.
        self.a.kill()
        eventually(self.b.is_primary, patience=90)
        self.b.sql("insert into t values (12)")
        self.assertEqual(self.b.sql("select sum(v) from t"), "78")

        # The old primary returns as a standby.
        self.a.start()
        eventually(self.a.is_standby, patience=90)
        eventually(lambda: self.a.sql("select sum(v) from t") == "78")
        listed = self.a.ctl("list")
        self.assertIn("Leader", listed)
        self.assertIn("Replica", listed)
        self.good = True


if __name__ == "__main__":
    unittest.main()
