"""An operator's second year with a cluster that has TLS and users: renewals, verdicts, the admin socket, new members."""

import json
import os
import pathlib
import pty
import re
import shlex
import shutil
import subprocess
import unittest

from cluster import QUORUMD, STEADY, Cluster, GuardedCluster, eventually, run

EXAMPLE = pathlib.Path(__file__).parents[2] / "config/quorumd.example.yaml"


class SecondYear(unittest.TestCase):
    def use(self, cluster):
        self.addCleanup(cluster.close)
        return cluster

    def days_left(self, c):
        return {r["name"]: r.get("certificate_days_left") for r in json.loads(c.admin("status", "-w", "json").stdout)}

    def test_the_socket_serves_the_whole_cluster(self):
        c = self.use(GuardedCluster("socket", settings=STEADY))
        leader = c.leader()
        asked = (leader + 1) % 3
        c.admin("put", "a", "1", node=asked)
        for words in (["latency"], ["top", "--once"]):
            done = c.admin(*words, node=asked)
            self.assertEqual(done.stderr, "")
            self.assertNotIn("TLS", done.stdout)
            self.assertEqual(set(re.findall(r"\bn\d\b", done.stdout)), {"n1", "n2", "n3"})
        target = f"n{(leader + 2) % 3 + 1}"
        self.assertEqual(c.admin("leader", "transfer", target, node=asked).stdout, target + "\n")
        eventually(lambda: "leader transfer" in pathlib.Path(c.file(f"n{asked + 1}.audit")).read_text("ascii"))
        wrong = run([QUORUMD, "--endpoint", c.endpoints(), "--cacert", c.ca, "--user", "app:wrong", "get", "app/a"],
                    check=False)
        self.assertEqual(run([*wrong.args[:-2], "lease", "keep-alive", "12"], check=False).returncode, 2)
        self.assertEqual((wrong.returncode, wrong.stderr.count("the log-in as")), (2, 1), wrong.stderr)

    def test_status_ends_with_a_verdict(self):
        c = self.use(Cluster("verdict"))

        def verdict():
            done = c.cli(0, "status")
            self.assertEqual(len(done.stdout.splitlines()), 4)
            return done.stderr.splitlines()[-1]

        eventually(lambda: verdict() == "healthy: the cluster survives the loss of 1 voter")
        c.kill(2)
        eventually(lambda: re.fullmatch("degraded: n3 does not answer. Start .* cannot lose a voter", verdict()))
        c.kill(1)
        eventually(lambda: re.match("unavailable: No leader.* 1 of 3 voters answers.* Start the members", verdict()))

    def test_a_waiting_lock_outlasts_an_outage(self):
        c = self.use(Cluster("outage", nodes=1))
        lock = [QUORUMD, "--endpoint", c.client(0), "lock", "name", "--ttl", "120s", "--"]
        with subprocess.Popen([*lock, "sh", "-c", "echo held; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as first:
            self.assertEqual(first.stdout.readline(), b"held\n")
            with subprocess.Popen([*lock, "echo", "mine"], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as second:
                self.addCleanup(second.kill)
                self.assertIn(b"Waiting for it", second.stderr.readline())
                with subprocess.Popen([*lock[:-1], "--wait", "2s", "--", "true"], stderr=subprocess.PIPE) as hasty:
                    self.addCleanup(hasty.kill)
                    self.assertIn(b"Waiting for it", hasty.stderr.readline())
                    c.kill(0)
                    self.assertEqual(hasty.wait(30), 75)
                self.assertIsNone(second.poll())
                c.start(0)
                eventually(lambda: c.healthy(0))
                first.stdin.close()
                self.assertEqual((second.stdout.read(), second.wait()), (b"mine\n", 0))

    def test_a_renewed_certificate_keeps_its_names(self):
        c = self.use(GuardedCluster("renew", nodes=1))
        key = pathlib.Path(c.file("n1.key")).read_bytes()
        c.cert("renew", "n1", "--days", "10")
        eventually(lambda: "n1 has 9 days left" in c.admin("status").stderr)
        c.cert("renew", "n1")
        eventually(lambda: self.days_left(c) == {"n1": 364})
        self.assertNotIn("days left", c.admin("status").stderr)
        self.assertEqual(pathlib.Path(c.file("n1.key")).read_bytes(), key)
        c.cli(0, "put", "app/a", "1")
        self.assertIn(f"lacks {c.ip}, 127.0.0.1", c.cert("issue", "n1", "--force").stderr)

    def test_renewal_does_not_escape_revocation(self):
        c = self.use(GuardedCluster("revoke", nodes=1))
        shutil.copy(c.file("ann.crt"), c.file("earlier.crt"))
        c.cert("renew", "ann")
        c.cert("revoke", c.file("ann.crt"))
        other = c.file("other")
        run([QUORUMD, "cert", "ca", "--dir", other])
        run([QUORUMD, "cert", "issue", "n1", "--dir", other])
        for name, why in (("ann", "revoked"), ("earlier", "revoked"), ("ca", "is a CA"), (other + "/n1.crt", "another CA")):
            done = run([QUORUMD, "cert", "renew", name, "--dir", c.folder], check=False)
            self.assertEqual(done.returncode, 78, name)
            self.assertIn(why, done.stderr)

    def test_the_printed_steps_add_a_member(self):
        c = self.use(GuardedCluster("steps", settings=STEADY))
        asked = (c.leader() + 1) % 3
        socket = ("--socket", c.file(f"n{asked + 1}.sock"))
        for i in (3, 4):
            name = f"n{i + 1}"
            with subprocess.Popen([QUORUMD, *socket, "member", "add", f"{name}={c.peer(i)}", "--timeout", "60s"],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as adding:
                invite, serve, variables = (shlex.split(adding.stderr.readline().rpartition(": ")[2]) for _ in range(3))
                token = run([QUORUMD, *socket, *(w.replace("CA_FOLDER", c.folder) for w in invite[1:])]).stdout.strip()
                env = dict(os.environ)
                if i == 3:
                    words = [{"TOKEN": token, "/var/lib/quorumd": c.file(name)}.get(w, w) for w in serve[1:]]
                else:  # as systemd starts it
                    words = ["serve", "--config", EXAMPLE]
                    env |= dict(v.split("=") for v in variables) | {
                        "QUORUMD_TOKEN": token, "QUORUMD_NODE_DATA_DIR": c.file(name), "QUORUMD_LISTEN_ADMIN": c.file("n5.sock")}
                with open(c.file(name + ".log"), "ab") as log:
                    c.processes.append(subprocess.Popen([QUORUMD, *words], env=env, stderr=log))
                self.assertEqual(adding.wait(), 0, c.log(i))
        c.admin("leader", "transfer", "n4")
        eventually(lambda: "leader: n4" in c.log(1))
        c.cert("renew", "n4", "--days", "100")
        shutil.copy(c.file("n4.crt"), c.file("n4/tls-member.crt"))
        eventually(lambda: self.days_left(c)["n4"] == 99)
        c.kill(3)
        c.stop(0)
        c.start(0)
        eventually(lambda: "cannot reach n4" in c.log(0).rpartition(" starting")[2])
        self.assertNotRegex(c.log(0), r"(reach|with|leader:) [0-9a-f]{16}")

    def test_a_follower_answers_for_a_leader_that_cannot_be_dialed(self):
        c = self.use(Cluster("hidden", settings=("advertise.client=127.0.0.1:1",)))
        with open(c.file("n4.log"), "ab") as log:
            c.processes.append(subprocess.Popen(
                [QUORUMD, "serve", "--join", c.client((c.leader() + 1) % 3), "--name", "n4", "--data-dir", c.file("n4"),
                 "--set", f"listen.peer={c.peer(3)}", "--set", f"listen.client={c.client(3)}",
                 "--set", f"listen.admin={c.file('n4/run/admin.sock')}"], stderr=log))
        eventually(lambda: os.path.exists(c.file("n4/run/admin.sock")))  # its own socket must not make the directory foreign
        run([QUORUMD, "--socket", c.file("n1.sock"), "member", "add", f"n4={c.peer(3)}", "--timeout", "30s"])

    def test_a_terminal_asks_twice_for_a_new_password(self):
        c = self.use(Cluster("password", nodes=1))
        for second, code in ((b"other\n", 64), (b"secret\n", 0)):
            own, its = pty.openpty()
            self.addCleanup(os.close, own)
            with subprocess.Popen([QUORUMD, "--endpoint", c.client(0), "user", "add", "zoe"], stdin=its, stderr=its,
                                  stdout=subprocess.DEVNULL) as adding:
                os.close(its)
                for answer in (b"secret\n", second):
                    shown = b""
                    while not shown.endswith(b": "):
                        shown += os.read(own, 1)
                    os.write(own, answer)
                self.assertEqual(adding.wait(), code)
            self.assertEqual(c.cli(0, "user", "list").stdout, "" if code else "zoe\n")


if __name__ == "__main__":
    unittest.main()
