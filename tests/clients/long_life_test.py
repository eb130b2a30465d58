"""The C++ library and the command line side by side, while clusters, members, certificates and JWTs change."""

import base64
import hmac
import json
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from balancer import Balancer
from cluster import PATIENCE, QUORUMD, Cluster, GuardedCluster, SecureCluster, eventually, freeze, run

SECRET = "0123456789abcdef" * 4


class JwtCluster(GuardedCluster):
    def prepare(self):
        super().prepare()
        pathlib.Path(self.file("jwt.key")).write_text(SECRET, "ascii")
        self.settings += ("auth.jwt_method=HS256", f"auth.jwt_signing_key={self.file('jwt.key')}")


def jwt_for(seconds):
    def encoded(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    parts = ({"alg": "HS256"}, {"username": "app", "exp": int(time.time()) + seconds})
    signed = b".".join(encoded(json.dumps(part).encode()) for part in parts)
    return (signed + b"." + encoded(hmac.digest(SECRET.encode(), signed, "sha256"))).decode()


class LongLife(unittest.TestCase):
    def use(self, thing):
        self.addCleanup(thing.close)
        return thing

    def start(self, *words):
        p = self.enterContext(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(p.kill)
        return p

    def library(self, *arguments):
        p = self.start(os.path.join(os.environ["RECIPES"], "library_shell"), *arguments)

        def ask(line, meanwhile=lambda: None):
            p.stdin.write(line.encode() + b"\n")
            meanwhile()
            return p.stdout.readline().decode().strip()
        return ask

    @staticmethod
    def expect(process, text):
        os.set_blocking(process.stdout.fileno(), False)
        eventually(lambda: text.encode() in process.stdout.read(), 2 * PATIENCE)

    @staticmethod
    def restore(c):
        c.kill(0)
        shutil.rmtree(c.file("n1"))
        run([QUORUMD, "snapshot", "restore", c.file("backup"), "--config", c.file("n1.yaml")])
        c.start(0)
        eventually(lambda: c.healthy(0))

    def test_a_restore_ends_waiting_watches(self):
        c = self.use(Cluster("restore", nodes=1))
        c.cli(0, "put", "E/1", "saved")
        c.cli(0, "snapshot", "save", c.file("backup"))
        db = self.library(c.client(0))
        listener = self.start(QUORUMD, "--endpoint", c.client(0), "elect", "E", "--listen")
        for _ in range(2):  # the second restore gives the cluster the same id
            revision = int(db("put E/1 lost"))
            watch = self.start(QUORUMD, "--endpoint", c.client(0), "watch", "E/1", "--revision", str(revision))
            for p in (watch, listener):
                self.expect(p, "lost")
            self.assertEqual(db(f"watch E/1 {db('list E/1')}", lambda: self.restore(c)), "compacted")
            self.assertEqual(watch.wait(PATIENCE), 2)
            self.expect(listener, "saved")

    def test_a_restore_between_two_calls_reaches_each_watcher(self):
        c = self.use(Cluster("between", nodes=1))
        c.cli(0, "put", "k", "saved")
        c.cli(0, "snapshot", "save", c.file("backup"))
        db = self.library(c.client(0))
        revision = db("put k lost")
        positions = [db(f"watch k {revision}").split()[0] for _ in range(2)]
        listed = db("list other")
        self.restore(c)
        for _ in range(5):  # the new history passes those positions
            self.assertTrue(db("put k new").isdigit())
        self.assertEqual([db(f"watch k {p}") for p in positions] + [db(f"watch other {listed}")], ["compacted"] * 3)
        fresh = db("list k")
        db("put k newest")
        self.assertIn("newest", db(f"watch k {fresh}"))

    def test_a_restore_reaches_each_watcher_that_has_only_listed(self):
        c = self.use(Cluster("listed", nodes=1))
        c.cli(0, "snapshot", "save", c.file("backup"))
        db = self.library(c.client(0))
        db("put k lost")
        positions = [db("list k") for _ in range(2)]
        self.restore(c)
        db("put k missed")
        db("put k later")
        self.assertEqual([db(f"watch k {p}") for p in positions], ["compacted"] * 2)
        fresh = db("list k")
        db("put k newest")
        self.assertIn("newest", db(f"watch k {fresh}"))

    def test_one_address_with_a_frozen_member(self):
        c = self.use(Cluster("frozen"))
        leader = c.leader()
        frozen = (leader + 1) % 3
        way = self.use(Balancer(c, frozen))
        db = self.library(way.address)
        position = db(f"watch k {db('put k before')}").split()[0]
        lease = c.cli(leader, "lease", "grant", "15").stdout.strip()
        cli = (QUORUMD, "--endpoint", way.address, "--timeout", "300s")
        watch = self.start(*cli, "watch", "k", "--revision", "1")
        renewer = self.start(*cli, "lease", "keep-alive", lease)
        self.expect(watch, "before")
        self.expect(renewer, "renewed")
        freeze(c.processes[frozen])
        way.target = leader
        self.assertRegex(db("put k after"), r"^\d+$")
        self.assertIn("after", db(f"watch k {position}"))
        self.expect(watch, "after")
        self.expect(renewer, "renewed")

    def test_renewed_certificate_files(self):
        c = self.use(SecureCluster("renewed", nodes=1, settings=("tls.clients=required", "tls.client_certs=required")))
        db = self.library(c.client(0), c.file("ca.crt"), c.file("ann.crt"), c.file("ann.key"))
        watch = self.start(QUORUMD, "--endpoint", c.client(0), *c.options(), "watch", "k", "--revision", db("put k before"))
        self.expect(watch, "before")
        c.kill(0)
        for name in ("ca", "n1", "ann"):
            os.remove(c.file(f"{name}.crt"))
            os.remove(c.file(f"{name}.key"))
        c.cert("ca")
        c.cert("issue", "n1", "--host", c.ip)
        c.cert("issue", "ann")
        c.start(0)
        self.assertRegex(db("put k after"), r"^\d+$")
        self.expect(watch, "after")

    def test_a_renewed_jwt(self):
        c = self.use(JwtCluster("jwt", nodes=1))
        file = pathlib.Path(c.file("token"))
        file.write_text(jwt_for(15) + "\n", "ascii")
        db = self.library(c.client(0), c.ca)
        db(f"jwt {file.read_text('ascii').strip()}")
        cli = (QUORUMD, "--endpoint", c.client(0), "--cacert", c.ca, "--jwt-file", file)
        watch = self.start(*cli, "watch", "app/k", "--revision", db("put app/k before"))
        self.expect(watch, "before")
        file.write_text(jwt_for(600), "ascii")
        eventually(lambda: db("list app/k") == "denied", 3 * PATIENCE)
        self.assertEqual(db(f"jwt {jwt_for(600)}"), "ok")
        for value in ("after", "later"):  # the first may answer a request from before the expiry
            self.assertIn(value, db(f"watch app/k {db(f'put app/k {value}')}"))
            self.expect(watch, value)
        self.assertIn("1 to 4,096 bytes", db("jwt"))

    def test_a_put_that_crosses_a_stop_goes_to_the_next_member(self):
        c = self.use(Cluster("crossing"))
        way = self.use(Balancer(c))
        way.before_sending = lambda data: b"in flight" in data and c.stop(0)
        run([QUORUMD, "--endpoint", f"{way.address},{c.client(1)}", "--timeout", "30s", "put", "k", "in flight"])
        self.assertEqual(c.processes[0].wait(PATIENCE), 0)
        self.assertIn('"version":1', c.cli(1, "get", "k", "-w", "json").stdout)

    def test_a_lock_of_the_library_ends_with_its_key(self):
        c = self.use(Cluster("key", nodes=1))
        db = self.library(c.client(0))
        key = db("acquire L 10")
        self.assertEqual(db("alive"), "yes")
        c.cli(0, "del", key)
        eventually(lambda: db("alive") == "no")
        key = "L/694d7a3c5b1e0f02"
        c.cli(0, "put", key, "a copy")
        self.assertIn(f"{key} has no lease", db("acquire L 10"))


if __name__ == "__main__":
    unittest.main()
