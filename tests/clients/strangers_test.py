"""Which clusters of `quorumd etcd` let a client without a user list the members and renew leases."""

import unittest

from etcd_like import AS_ETCD, ETCD, EtcdLikeTest

ROOT = "--user=root:secret"
WARNING = "clients without a user may list the members"


class Strangers(EtcdLikeTest):
    def with_users(self, program):
        c = self.cluster(program).start()
        c.client().grant(7, 600)
        for words in (("user", "add", "root:secret"), ("user", "grant-role", "root", "root"), ("auth", "enable")):
            c.ctl(*words)
        return c

    def expect(self, c, is_open, at=0):
        for words in (("member", "list"), ("lease", "keep-alive", "--once", "7")):
            c.ctl(ROOT, *words, at=at)
            done = c.ctl(*words, at=at, check=False)
            self.assertEqual(done.returncode == 0, is_open, done)

    def expect_for_life(self, c, is_open):
        """Also after a restore, after a start from a snapshot, and at a member that joins."""
        self.expect(c, is_open)
        c.ctl(ROOT, "snapshot", "save", c.folder / "backup")
        self.expect(self.cluster(AS_ETCD).restore(c.folder / "backup").start(), is_open)
        c.stop()
        c.start()
        self.expect(c, is_open)
        self.assertEqual(WARNING in c.log(), is_open)
        c.ctl(ROOT, "member", "add", "m1", "--peer-urls", c.url(1, 1))
        c.nodes = 2
        c.launch(1, "--initial-cluster-state=existing")
        c.wait_ready(1)
        self.expect(c, is_open, at=1)

    def override(self, c, is_open):
        c.kill(0)
        c.launch(0, env={"QUORUMD_AUTH_OPEN_MEMBERS_AND_RENEWALS": str(is_open)})
        c.wait_ready(0)
        self.expect(c, is_open)
        self.assertNotIn(WARNING, c.log())

    def test_a_new_cluster_is_closed(self):
        c = self.with_users(AS_ETCD)
        self.expect_for_life(c, False)
        self.override(c, True)

    def test_data_of_etcd_stays_open(self):
        c = self.with_users(ETCD)
        c.stop()
        c.program = AS_ETCD
        self.expect_for_life(c.start(), True)
        self.override(c, False)


if __name__ == "__main__":
    unittest.main()
