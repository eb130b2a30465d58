"""Members get their certificates from `quorumd init --tls`, and from the token of `quorumd invite`."""

import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import time
import unittest

from cluster import QUORUMD, GuardedCluster, SecureCluster, eventually, free_port, run


class Invitations(unittest.TestCase):
    def use(self, cluster):
        self.cluster = cluster
        self.addCleanup(cluster.close)
        return cluster

    def guarded(self, *settings):
        return self.use(GuardedCluster("invite", nodes=1, settings=("tls.client_certs=required", *settings)))

    def invite(self, *words):
        c = self.cluster
        return run([QUORUMD, "--socket", c.file("n1.sock"), "invite", "n2", "--host", c.ip, "--dir", c.folder,
                    *words]).stdout.strip()

    def serve(self, token, folder="new"):
        c = self.cluster
        return [QUORUMD, "serve", "--join", c.client(0), *(("--token", token) if token else ()), "--name", "n2",
                "--data-dir", c.file(folder), "--set", f"listen.peer={c.peer(1)}", "--set", f"listen.client={c.client(1)}"]

    def start(self, words):
        self.cluster.processes.append(subprocess.Popen(words))

    def refusal(self, token):
        done = run(self.serve(token, "other"), check=False)
        self.assertEqual(done.returncode, 78, done.stderr)
        return done.stderr

    def test_a_token_works_once(self):
        c = self.guarded()
        token = self.invite()
        self.start(self.serve(token))
        c.admin("member", "add", f"n2={c.peer(1)}")
        c.cli(1, "put", "app/a", "1")
        self.assertEqual(os.stat(c.file("new/tls-member.key")).st_mode & 0o777, 0o600)
        self.assertFalse(os.path.exists(c.file("n2.key")))
        self.assertIn("it wants a certificate",
                      run([QUORUMD, "--endpoint", c.client(1), "--cacert", c.ca, "health"], check=False).stderr)
        self.assertIn("does not know this token", self.refusal(token))
        c.stop(1)
        self.start(self.serve(token))
        eventually(lambda: c.cli(1, "get", "app/a").stdout == "1\n")

    def test_a_member_keeps_tls_without_its_token(self):
        c = self.guarded()
        token = self.invite()
        self.start(self.serve(token))
        c.admin("member", "add", f"n2={c.peer(1)}")
        c.cli(1, "put", "app/a", "1")

        def restart(words):
            c.kill(-1)
            self.start(words)
            eventually(lambda: c.cli(1, "get", "app/a").stdout == "1\n")
            self.assertIn("it wants a certificate",
                          run([QUORUMD, "--endpoint", c.client(1), "--cacert", c.ca, "health"], check=False).stderr)

        restart(self.serve(None))
        own = {"ca": "tls-ca.crt", "cert": "tls-member.crt", "key": "tls-member.key"}
        restart([*self.serve(None), *(f"--set=tls.{key}={c.file('new/' + name)}" for key, name in own.items())])
        c.kill(-1)
        terms = pathlib.Path(c.file("new/tls-terms"))
        self.assertEqual(terms.read_bytes(), b"tls.members=required\ntls.clients=required\ntls.client_certs=required\n")
        terms.write_text("tls.members=required\n", encoding="utf-8")
        self.assertIn("expected the line tls.clients=", run(self.serve(None), check=False, timeout=10).stderr)
        terms.unlink()  # as an earlier version left the directory
        self.assertIn("Start it once with its token", run(self.serve(None), check=False, timeout=10).stderr)
        restart(self.serve(token))
        restart(self.serve(None))

        c.kill(-1)
        recovered = run([QUORUMD, "recover", "--data-dir", c.file("new"), "--force-new-cluster"])
        self.assertIn("it keeps the certificate of its invitation", recovered.stderr)

    def test_a_restored_member_serves_the_network_only_with_tls(self):
        c = self.guarded()
        self.start(self.serve(self.invite()))
        c.admin("member", "add", f"n2={c.peer(1)}")
        c.cli(1, "put", "app/a", "1")
        os.environ["XDG_STATE_HOME"] = c.folder  # for the archive
        run([QUORUMD, "--socket", c.file("new/admin.sock"), "snapshot", "save", c.file("backup")])
        self.start([QUORUMD, "--socket", c.file("n1.sock"), "archive", "run", "--to", c.file("archive"), "--interval", "100ms"])
        eventually(lambda: run([QUORUMD, "archive", "restore", c.file("archived"), "--from", c.file("archive")]))
        for i in range(3):
            c.kill(i)
        port = free_port("0.0.0.0")

        def restore(file, folder, *options):
            return run([QUORUMD, "snapshot", "restore", c.file(file), "--data-dir", c.file(folder), "--name", "n2", *options]).stderr

        def serve(folder, host):
            return [QUORUMD, "serve", "--data-dir", c.file(folder), "--name", "n2", f"--set=listen.peer={c.peer(1)}",
                    f"--set=listen.client={host}:{port}", f"--set=advertise.client={c.ip}:{port}"]

        def check_serves(folder, host, *options):
            self.start(serve(folder, host))
            eventually(lambda: run([QUORUMD, "--endpoint", f"{c.ip}:{port}", *options, "get", "app/a"]).stdout == "1\n")
            c.kill(-1)

        for file in ("backup", "archived"):
            said = restore(file, "of-" + file)
            refused = run(serve("of-" + file, "0.0.0.0"), check=False, timeout=10)
            self.assertEqual(refused.returncode, 78, refused.stderr)
            self.assertIn("would serve the network without TLS", refused.stderr)
            self.assertIn("starts only on loopback", said)
        check_serves("of-backup", c.ip, "--user", "app:secret")
        for file in pathlib.Path(c.file("new")).glob("tls-*"):
            shutil.copy(file, c.file("of-backup"))
        check_serves("of-backup", "0.0.0.0", *c.options())
        restore("backup", "plain", "--without-tls")
        check_serves("plain", "0.0.0.0", "--user", "app:secret")

    def test_a_certificate_that_never_expires_is_not_expired(self):
        c = self.guarded()
        for days in ("100000", "2900000"):
            run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=far", "-days", days,
                 "-keyout", c.file("far.key"), "-out", c.file("far.crt")])
            shown = c.cert("show", c.file("far.crt")).stdout
            self.assertIn("2200-01-01", shown)
            self.assertNotIn("expired", shown)

    def test_a_user_has_a_certificate_of_its_own_kind(self):
        c = self.guarded()
        c.cert("issue", "--user", "ann", "--force")
        self.assertIn("has no password", run([QUORUMD, "cert", "issue", "--user", "ann:pw", "--dir", c.folder], check=False).stderr)
        self.assertIn("(a user)", c.cert("show", c.file("ann.crt")).stdout)
        c.cli(0, "put", "app/a", "1")
        done = run([QUORUMD, "serve", "--data-dir", c.file("ann"), "--name", "ann", "--set", "tls.members=required",
                    *(f"--set=tls.{key}={c.file(name)}" for key, name in (("ca", "ca.crt"), ("cert", "ann.crt"), ("key", "ann.key")))],
                   check=False, timeout=10)
        self.assertIn("the certificate is a user's", done.stderr)

    def test_a_plain_client_port(self):
        c = self.use(SecureCluster("invite", nodes=1, settings=("tls.members=required",)))
        self.start(self.serve(self.invite()))
        self.assertIn("n2 is a voter", c.cli(0, "member", "add", f"n2={c.peer(1)}").stdout)

    def test_a_member_that_was_away_follows_a_leader_that_it_never_met(self):
        c = self.use(SecureCluster("away", settings=("tls.members=required",)))
        c.stop(2)
        token = c.cli(0, "invite", "n4", "--host", c.ip, "--dir", c.folder).stdout.strip()
        self.start([QUORUMD, "serve", "--join", c.client(0), "--token", token, "--name", "n4", "--data-dir", c.file("n4"),
                    "--set", f"listen.peer={c.peer(3)}", "--set", f"listen.client={c.client(3)}"])
        c.cli(0, "member", "add", f"n4={c.peer(3)}", "--force")
        eventually(lambda: c.cli(0, "leader", "transfer", "n4"))
        c.start(2)
        eventually(lambda: c.healthy(2))
        self.assertIn("n4", c.cli(2, "member", "list").stdout)

    def test_bad_tokens(self):
        c = self.guarded()
        replaced = self.invite()
        expired = self.invite("--valid", "1s")
        time.sleep(1.1)
        for token in (replaced, expired, expired[:-8] + "0" * 8):
            self.assertIn("does not know this token", self.refusal(token))
        self.assertIn("expected the whole token", self.refusal(expired[:-1]))
        self.assertIn("permission denied", c.cli(0, "invite", "n2", "--host", c.ip, "--dir", c.folder, check=False).stderr)

    def test_a_new_member_is_no_more_open_than_the_others(self):
        self.guarded("tls.client_names=ann,n2")
        self.assertIn("Copy a member's section tls", self.refusal(self.invite()))

    def test_a_client_without_a_certificate_gets_nothing_else(self):
        c = self.guarded()
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            trust = ssl.create_default_context(cafile=c.ca)
            trust.maximum_version = version

            def ask(protocol, request, session=None, trust=trust):
                trust.set_alpn_protocols([protocol])
                try:
                    with trust.wrap_socket(socket.create_connection((c.ip, c.port(0)), 20), server_hostname=c.ip,
                                           session=session) as s:
                        s.sendall(request)
                        return s.recv(100), s.session
                except (ssl.SSLError, ConnectionError):
                    return b"", None

            answer, session = ask("quorumd-invitation", b"JOIN" + bytes(32))
            self.assertEqual(answer, b"JOIN")
            health = b"GET /health HTTP/1.0\r\n\r\n"
            self.assertEqual(ask("quorumd-invitation", health)[0], b"")
            self.assertEqual(ask("http/1.1", health, session)[0], b"")

    def test_init(self):
        c = self.use(SecureCluster("init", nodes=0))
        run([QUORUMD, "init", "--tls", "--name", "demo", f"a={c.peer(0)}", f"b={c.peer(1)}", "--dir", c.file("demo")])
        for name in "ab":
            self.start([QUORUMD, "serve", "--config", c.file(f"demo/{name}.yaml")])
        eventually(lambda: c.cli(1, "--cacert", c.file("demo/ca.crt"), "put", "a", "1"))
        self.assertIn("expects TLS", c.cli(0, "get", "a", check=False).stderr)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
