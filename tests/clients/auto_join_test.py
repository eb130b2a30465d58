"""cluster.auto_join. SEED repeats the random run."""

import os
import random
import re
import shutil
import signal
import time
import unittest

from cluster import QUORUMD, SecureCluster, eventually, run


class AutoJoin(unittest.TestCase):
    def setUp(self):
        self.c = SecureCluster("auto", settings=("tls.members=required", "cluster.auto_join=true", "audit.journal=true",
                                                 "tls.member_names=n1,n2,n3,n4,n5", "keyspaces.groups=2", "storage.segment_bytes=4MiB"))
        self.is_stuck = False
        self.addCleanup(lambda: self.c.close(self.is_stuck))
        self.q("put", "k", "v")

    def q(self, *words, at=0, **how):
        return run([QUORUMD, "--socket", self.c.file(f"n{at + 1}.sock"), *words], **how).stdout

    def grow(self, certified=None):
        c, name = self.c, f"n{self.c.nodes + 1}"
        c.cert("issue", certified or name, "--host", c.ip)
        for kind in ("crt", "key"):
            os.rename(c.file(f"{certified or name}.{kind}"), c.file(f"{name}.{kind}"))
        c.nodes += 1
        c.processes.append(None)
        c.start(c.nodes - 1)

    def lose(self, i):
        self.c.kill(i)
        shutil.rmtree(self.c.file(f"n{i + 1}"), ignore_errors=True)
        os.truncate(self.c.file(f"n{i + 1}.log"), 0)

    def is_whole(self):
        self.is_stuck = True
        roles = lambda i: re.findall(r'"role":"(\w+)"', self.q("member", "list", "-w", "json", at=i))
        for i in range(self.c.nodes):
            eventually(lambda i=i: self.q("get", "k", at=i) == "v\n" and roles(i) == ["voter"] * self.c.nodes,
                       patience=60)
        eventually(lambda: self.q("status", "--check") and "in progress" not in self.q("member", "list"))
        self.is_stuck = False

    def test_a_replica_joins_and_a_lost_volume_is_replaced(self):
        self.grow()
        self.is_whole()
        self.c.stop(1)
        self.c.start(1)  # with the longer list
        self.is_whole()
        leader = self.c.leader()
        self.lose(leader)
        self.c.start(leader)
        self.is_whole()
        self.assertRegex("".join(map(self.c.log, range(4))), '"user":"cluster.auto_join".*"member replace".*"done"')

    def test_a_lost_majority_waits_also_while_the_survivor_is_down(self):
        self.is_whole()
        self.c.stop(0)
        for act in (self.lose, self.c.start):
            for i in (1, 2):
                act(i)
        for i in (1, 2):
            eventually(lambda i=i: "only when all members answer" in self.c.log(i))
        self.c.start(0)
        for i in (1, 2):
            eventually(lambda i=i: re.search("cannot join yet.*lost its majority", self.c.log(i)))
            self.assertNotIn("ready:", self.c.log(i))
        self.c.stop(0)
        run([QUORUMD, "recover", "--config", self.c.file("n1.yaml"), "--force-new-cluster"])
        self.c.start(0)
        self.is_whole()

    def test_the_certificate_of_another_name_adds_nobody(self):
        self.grow(certified="n5")
        eventually(lambda: "n4" in self.c.log(3).split("certificate")[1])
        self.assertNotIn("n4", self.q("member", "list"))

    def test_only_certificates_for_the_listed_names_join(self):
        self.assertIn("tls.member_names", run([QUORUMD, "check-config", self.c.file("n1.yaml")], check=False, env={
            "QUORUMD_CLUSTER_AUTO_JOIN": "true", "QUORUMD_TLS_MEMBERS": "required"}).stderr)
        self.c.nodes += 2
        self.c.processes += [None] * 2
        self.c.settings += ("tls.member_names=n1,n2,n3,n6",)
        self.grow()
        eventually(lambda: "refused a stream" in self.c.log(0) and "only when all members answer" in self.c.log(5))
        self.assertNotIn("n6", self.q("member", "list"))

    def test_a_renewed_certificate_that_members_would_refuse_is_not_taken(self):
        c = SecureCluster("renew", settings=("tls.members=required", "tls.members_by_host=true", "tls.member_names=n1,n2,n3"),
                          ip_offset=1)
        self.addCleanup(c.close)
        both, refused = "serverAuth,clientAuth", "members would refuse"
        for name, usage, said in (("n1", "serverAuth", refused), ("n1", "clientAuth", refused), ("other", both, refused),
                                  ("n2", both, refused), ("n1", both, "were read again")):
            self.assertNotIn("were read again", c.log(0))
            os.truncate(c.file("n1.log"), 0)
            host = "" if name == "n2" else f",IP:{c.ip}"
            run(["openssl", "req", "-x509", "-key", c.file("n1.key"), "-CA", c.file("ca.crt"), "-CAkey", c.file("ca.key"),
                 "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}{host}", "-addext", f"extendedKeyUsage={usage}",
                 "-addext", "basicConstraints=CA:false", "-out", c.file("n1.crt")])
            run([QUORUMD, "--socket", c.file("n1.sock"), "reload"])
            eventually(lambda said=said: said in c.log(0))

    def test_founders_with_different_lists_wait(self):
        for i in range(3):
            self.lose(i)
        self.c.start(0)
        self.grow()
        for i in (1, 2):
            self.c.start(i)
        for i in range(4):
            eventually(lambda i=i: "other cluster.members" in self.c.log(i))
        self.c.kill(0)
        self.c.start(0)
        eventually(lambda: self.q("put", "k", "v"))
        self.is_whole()

    def test_an_outdated_list_of_one_begins_no_second_cluster(self):
        self.is_whole()
        for i in range(3):
            self.c.stop(i)
        self.lose(0)
        self.c.nodes = 1
        self.c.start(0)
        self.assertNotEqual(self.c.processes[0].wait(60), 0)
        self.assertIn("List them all", self.c.log(0))
        self.c.nodes = 3
        for i in range(3):
            self.c.start(i)
        self.is_whole()

    def test_an_outdated_list_begins_no_cluster_beside_a_running_member(self):
        self.is_whole()
        self.q("member", "remove", "n2")  # so only n1 is dialed
        self.c.nodes = 2
        for act in (self.lose, self.c.start):
            for i in (0, 1):
                act(i)
        self.c.nodes = 3
        eventually(lambda: "List them all" in self.c.log(0) and "no unlisted member" in self.c.log(1))
        self.c.kill(0)
        self.c.settings += ("tls.member_names=n1,n2",)
        self.c.nodes = 2
        self.c.start(0)
        self.c.nodes = 3
        eventually(lambda: self.c.log(0).count("List them all") > 1)
        for sent in (signal.SIGSTOP, signal.SIGCONT):
            self.c.processes[0].send_signal(sent)
            time.sleep(4)  # longer than a founder listens
        self.assertNotIn("ready:", self.c.log(0) + self.c.log(1))
        self.c.kill(2)
        eventually(lambda: self.q("put", "k", "v"), 60)

    def test_random_losses_and_kills(self):
        seed = int(os.environ.get("SEED") or random.randrange(1 << 30))
        print("SEED", seed)
        draw = random.Random(seed)
        for turn in range(10):
            self.is_whole()
            if turn == 5:
                self.q("keyspace", "create", "tenant")
                self.is_whole()
            self.q("put", f"turn/{turn}", "")
            if self.c.nodes < 5 and draw.random() < 0.2:
                self.grow()
            else:
                self.lose(i := draw.randrange(self.c.nodes))
                self.c.start(i)
            time.sleep(draw.random() * 1.5)  # so the kill meets any step of the change
            self.c.kill(i := draw.randrange(self.c.nodes))
            self.c.start(i)
        self.is_whole()
        self.assertEqual(self.q("get", "--prefix", "turn/").count("turn/"), 10)
        eventually(lambda: self.q("status", "--verify"))


if __name__ == "__main__":
    unittest.main()
