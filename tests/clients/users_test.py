"""Users and permissions over TLS, with real clients, the command line and the audit log."""

import json
import os
import pathlib
import shutil
import subprocess
import unittest

from cluster import QUORUMD, STEADY, ClusterTest, GuardedCluster, eventually, need, run

need("curl", "etcdctl", "/usr/lib/python3/dist-packages/etcd3", "/usr/lib/python3/dist-packages/etcd3gw")
APP = ("--user", "app:secret")
ROOT = ("--user", "root:sesame")


def said(words, **how):
    done = run(words, check=False, **how)
    return done.stdout if done.returncode == 0 else done.stderr


class Users(ClusterTest):
    KIND = GuardedCluster
    SETTINGS = ("admin.users=4001:read,4002:operate", *STEADY)

    def quorumd(self, *words, node=0):
        return said([QUORUMD, "--endpoint", self.cluster.client(node), "--cacert", self.cluster.ca, *words])

    def etcdctl(self, *words):
        return said(["etcdctl", "--dial-timeout=20s", "--command-timeout=20s", "--endpoints", self.cluster.urls(),
                     "--cacert", self.cluster.ca, *words])

    def audit(self, node=0):
        return pathlib.Path(self.cluster.file(f"n{node + 1}.audit")).read_text(encoding="ascii")

    def audited(self, node=0, **fields):
        return eventually(lambda: [e for e in map(json.loads, self.audit(node).splitlines())
                                   if fields.items() <= e.items()], patience=10)

    def test_command_line(self):
        for node in range(3):
            for who in (APP, self.cluster.ann()):
                self.assertEqual(self.quorumd(*who, "put", "app/a", "1", "--ttl", "60s", "--retry", node=node), "OK\n")
                self.assertEqual(self.quorumd(*who, "get", "app/a", node=node), "1\n")
                self.assertEqual(self.quorumd(*who, "lock", "app/lock", "--", "echo", "mine", node=node), "mine\n")
                self.assertIn("permission denied", self.quorumd(*who, "get", "a", "--prefix", node=node))
            self.assertIn("--user", self.quorumd("get", "app/a", node=node))
        self.assertIn("log-in as 'app' failed", self.quorumd("--user", "app:wrong", "get", "app/a"))

    def test_etcdctl(self):
        for line, answer in (("user add bob:pw", "User bob created"), ("role add bobs", "Role bobs created"),
                             ("role grant-permission bobs read bob/ --prefix", "Role bobs updated"),
                             ("user grant-role bob bobs", "Role bobs is granted to user bob"),
                             ("role get bobs", "[bob/, bob0) (prefix bob/)"), ("put bob/a 1", "OK")):
            self.assertIn(answer, self.etcdctl(*ROOT, *line.split()))
        self.assertEqual(self.etcdctl("--user", "bob:pw", "get", "bob/a"), "bob/a\n1\n")
        self.assertIn("permission denied", self.etcdctl("--user", "bob:pw", "put", "bob/a", "2"))
        self.assertEqual(self.etcdctl(*self.cluster.ann(), "put", "app/e", "1"), "OK\n")
        self.assertEqual(self.etcdctl(*APP, "member", "list").count("https://"), 6)

    def test_python_and_curl(self):
        import etcd3
        import etcd3gw
        c = self.cluster
        with etcd3.client(c.ip, c.port(1), ca_cert=c.ca, user="app", password="secret", timeout=20) as grpc:
            grpc.put("app/p", "1", lease=grpc.lease(60))
            self.assertRaisesRegex(Exception, "permission denied", grpc.get, "other")
        gateway = etcd3gw.Etcd3Client(c.ip, c.port(2), protocol="https", ca_cert=c.ca, api_path="/v3/")
        gateway.session.trust_env = False
        self.assertRaises(etcd3gw.exceptions.Etcd3Exception, gateway.get, "app/p")
        token = gateway.post(gateway.get_url("/auth/authenticate"), json={"name": "app", "password": "secret"})["token"]
        gateway.session.headers["Authorization"] = token
        self.assertEqual(gateway.get("app/p"), [b"1"])
        curl = ["curl", "-sS", "--cacert", c.ca, f"https://{c.client(0)}/v3/kv/range", "-d", '{"key":"YXBwL3A="}']
        self.assertIn("user name is empty", said(curl))
        self.assertIn('"value":"MQ=="', said([*curl, *c.ann()]))
        c.admin("snapshot", "save", c.file("before.snap"))  # the node starts from this snapshot, with the token
        c.kill(0)
        c.start(0)
        eventually(lambda: c.healthy(0))
        self.assertIn('"value":"MQ=="', said([*curl, "-H", f"Authorization: {token}"]))

    def test_a_watch_ends_with_its_right(self):
        c = self.cluster
        for line in ("user add eve:pw", "user grant eve app", "put app/w 1"):
            c.admin(*line.split())
        watch = subprocess.Popen([QUORUMD, "--endpoint", c.client(1), "--cacert", c.ca, "--user", "eve:pw", "watch",
                                  "app/w", "--rev", "1"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(watch.kill)
        self.assertTrue(watch.stdout.readline())
        c.admin("user", "revoke", "eve", "app")
        c.admin("put", "app/w", "hidden")
        out, errors = watch.communicate(timeout=30)
        self.assertNotIn("hidden", out)
        self.assertIn("permission denied", errors)

    def test_ready_made_roles(self):
        c = self.cluster
        for role in ("backup", "monitor"):
            c.admin("user", "add", f"{role}:pw")
            c.admin("user", "grant", role, f"quorumd:{role}")
            who = ("--user", f"{role}:pw")
            self.quorumd(*who, "snapshot", "save", c.file(role))
            self.assertEqual(os.path.exists(c.file(role)), role == "backup")
            self.assertEqual("permission denied" in self.etcdctl(*who, "endpoint", "hashkv"), role == "backup")
            self.assertIn("permission denied", self.quorumd(*who, "get", "app/a"))

    def test_a_restored_cluster_has_its_users(self):
        c = GuardedCluster("restored", nodes=1, ip_offset=1)
        self.addCleanup(c.close)
        c.cli(0, "put", "app/a", "1")
        c.admin("snapshot", "save", c.file("backup"))
        c.stop(0)
        shutil.rmtree(c.file("n1"))
        run([QUORUMD, "snapshot", "restore", c.file("backup"), "--config", c.file("n1.yaml"), "--bump-revision", "100",
             "--mark-compacted"])
        c.start(0)
        eventually(lambda: c.cli(0, *APP, "get", "app/a").stdout == "1\n")
        self.assertIn("compacted", c.cli(0, "get", "app/a", "--rev", "2", check=False).stderr)
        self.assertIn("permission denied", c.cli(0, "get", "b", check=False).stderr)

    def test_the_admin_socket_needs_no_user(self):
        c = self.cluster
        follower = (c.leader() + 1) % 3
        c.admin("user", "password", "root", stdin="forgotten\n", node=follower)
        self.assertIn("failed", self.quorumd(*ROOT, "user", "list"))
        self.assertIn("changed", self.quorumd("--user", "root:forgotten", "user", "password", "root:sesame"))
        c.admin("member", "update", f"n{follower + 1}", "--priority", "49", node=follower)
        self.audited(c.leader(), action="member update", user=f"uid {os.getuid()}", outcome="done")

    @unittest.skipUnless(os.geteuid() == 0, "only root can become another user")
    def test_levels_of_the_admin_socket(self):
        c = self.cluster
        os.chmod(c.folder, 0o755)
        program = shutil.copy(QUORUMD, c.file("program"))
        for uid, allowed in ((4001, 1), (4002, 2)):
            for number, line in enumerate(("status", "settings history.keep_revisions=0", "put a 1", "user add x:y")):
                answer = said(["setpriv", f"--reuid={uid}", program, "--socket", c.file("n1.sock"), *line.split()])
                self.assertEqual("needs the level" in answer, number >= allowed, answer)
        self.assertIn("or the client port", said(["setpriv", "--reuid=4003", program, "--socket", c.file("n1.sock"), "status"]))
        self.audited(user="uid 4002", action="settings", object="history.keep_revisions=0", outcome="done")
        self.audited(user="uid 4002", action="put", missing="the level all")

    def test_audit_log(self):
        c = self.cluster
        self.quorumd(*ROOT, "user", "add", "zoe:hush-1")
        self.quorumd("--user", "zoe:hush-2", "get", "a")
        self.quorumd("--user", "zoe:hush-1", "put", "z", "hush-3")
        self.quorumd("--user", "zoe:hush-1", "get", "z/", "--prefix")
        c.admin("reload")
        self.assertIn("TLS", str(self.audited(action="reload")))
        self.audited(user="zoe", action="log in", outcome="refused")
        self.audited(user="zoe", action="put", missing="write on z")
        self.assertIn("127.", self.audited(user="zoe", missing="read on z/ up to z0")[0]["from"])
        self.assertRegex(c.log(0), r"refused 'put' to zoe at [0-9.:]+: it needs write on z")
        c.stop(1)
        c.start(1)
        eventually(lambda: c.healthy(1))
        for node in range(3):
            self.assertEqual(len(self.audited(node, user="root", action="user add", object="zoe", outcome="done")), 1)
            self.assertNotRegex(self.audit(node) + c.log(node), "hush|sesame|scrypt")

    def test_contexts(self):
        c = self.cluster
        file = pathlib.Path(c.file("quorumd/client.yaml"))
        file.parent.mkdir()
        file.write_text(f"default: app\r\ncontexts:\r\n  local: {{socket: ../n1.sock}}\r\n  app:\r\n    cacert: ../ca.crt\r\n"
                        f"    endpoints: [{c.client(0)}, {c.client(1)}]\r\n    user: app\r\n    password: secret\r\n"
                        "    insecure_skip_verify: FALSE\r\n",
                        encoding="utf-8-sig")

        def ask(*words, **env):
            return said([QUORUMD, "put", *words], env={"XDG_CONFIG_HOME": c.folder, **env})

        self.assertEqual(ask("app/c", "1"), "OK\n")
        self.assertIn("permission denied", ask("c", "1"))
        self.assertEqual(ask("c", "1", *ROOT), "OK\n")
        self.assertEqual(ask("c", "1", QUORUMD_CONTEXT="local"), "OK\n")
        self.assertIn("names no user", ask("app/c", "1", "--endpoint", c.client(0), "--cacert", c.ca))
        self.assertIn("It has app, local", ask("c", "1", "--context", "prod"))
        file.write_text("contexts:\n  a:\n    endpiont: x\n", encoding="utf-8")
        self.assertIn("client.yaml:3:5: endpiont: expected the key endpoint", ask("c", "1"))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
