"""TLS server names and client certificates select a keyspace."""

import concurrent.futures
import http.client
import json
import socket
import ssl
import subprocess
import unittest

from cluster import QUORUMD, SecureCluster, eventually, run
from keyspaces_test import ENV, NAMES, UNKNOWN, Admin, Case, b64

TLS = ("tls.clients=required", "tls.client_certs=optional")


class TlsCluster(Admin, SecureCluster):
    def options(self):
        return ("--cacert", self.file("ca.crt"))

    def join(self, *settings):
        """Starts n2, which was added."""
        words = [QUORUMD, "serve", "--join", self.client(0), "--data-dir", self.file("n2")]
        for setting in ("node.name=n2", f"listen.peer={self.peer(1)}", f"listen.client={self.client(1)}",
                        f"listen.admin={self.file('n2.sock')}", *self.settings, *settings):
            words += ["--set", setting.replace("{node}", self.file("n2"))]
        with open(self.file("n2.log"), "ab") as log:
            self.processes[1:] = [subprocess.Popen(words, stdout=log, stderr=log)]


class TlsCase(Case):
    def trust(self, c, certificate=None):
        context = ssl.create_default_context(cafile=c.file("ca.crt"))
        context.check_hostname = False  # the tests dial the address, whatever name they send
        if certificate:
            context.load_cert_chain(c.file(f"{certificate}.crt"), c.file(f"{certificate}.key"))
        return context

    def dial(self, c, context, host=None, session=None, node=0):
        line = http.client.HTTPConnection(c.client(node))
        line.sock = context.wrap_socket(socket.create_connection((c.ip, c.port(node)), timeout=20), server_hostname=host,
                                        session=session)
        self.addCleanup(line.close)
        return line

    def post(self, line, path, **body):
        line.request("POST", f"/v3/{path}", json.dumps(body))
        return line.getresponse().read().decode()

    def secure(self, settings):
        return self.begin(TlsCluster("selection", 1, (*TLS, *settings)))


class Selection(TlsCase):
    def test_a_server_name_selects(self):
        c = self.secure(settings=("keyspaces.domains=n1.example", "advertise.client=n1.example:2379"))
        for name in NAMES:
            c.create(name, "--open")
        for name in (*NAMES, "default"):
            c.admin("--keyspace", name, "put", "k", name)
        context = self.trust(c)
        for host, answer in (("blue.n1.example", b64("blue")), ("GREEN.N1.example", b64("green")),
                             ("n1.example", b64("default")), ("default.n1.example", b64("default")),
                             ("blue.other.example", b64("default")), ("red.n1.example", UNKNOWN),
                             ("a.blue.n1.example", "name is invalid")):
            self.assertIn(answer, self.post(self.dial(c, context, host), "kv/range", key=b64("k")), host)
        members = json.loads(self.post(self.dial(c, context, "blue.n1.example"), "cluster/member/list"))["members"]
        self.assertEqual(members[0]["clientURLs"], ["https://blue.n1.example:2379"])
        for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
            context.maximum_version = version
            first = self.dial(c, context, "blue.n1.example")
            self.post(first, "kv/range", key=b64("k"))
            for name in NAMES:
                again = self.dial(c, context, f"{name}.n1.example", first.sock.session)
                self.assertTrue(again.sock.session_reused or name != "blue")
                self.assertIn(b64(name), self.post(again, "kv/range", key=b64("k")))

    def test_a_host_of_another_keyspace_is_refused(self):
        c = self.begin(TlsCluster("selection", 1, ("tls.clients=optional", "tls.client_certs=optional",
                                                   "keyspaces.domains=n1.example")))
        for name in NAMES:
            c.create(name, "--open")
        put = json.dumps({"key": b64("k"), "value": b64("1")})

        def status(line, host):
            line.request("POST", "/v3/kv/put", put, {"Host": host})
            answer = line.getresponse()
            answer.read()
            line.close()
            return answer.status

        def over_http2(host, path, body, kind):
            return run(["curl", "-sv", "--noproxy", "*", "--http2-prior-knowledge", "-H", f"Host: {host}", "-H",
                        f"Content-Type: application/{kind}", "--data-binary", "@-", f"http://{c.client(0)}/{path}"],
                       stdin=body, check=False).stderr

        for host in ("green.n1.example:2379", "Nope.N1.example."):
            self.assertEqual(status(http.client.HTTPConnection(c.client(0), timeout=20), host), 421)
            self.assertEqual(status(self.dial(c, self.trust(c), "blue.n1.example"), host), 421)
            self.assertIn("HTTP/2 421", over_http2(host, "v3/kv/put", put, "json"))
            self.assertIn("names another keyspace",
                          over_http2(host, "etcdserverpb.KV/Put", "\0\0\0\0\x06\x0a\x01k\x12\x011", "grpc"))
        self.assertEqual([c.value(name, "k") for name in (*NAMES, "default")], ["", "", ""])
        for host in ("n1.example:2379", "default.n1.example", "green.other.example"):
            self.assertEqual(status(http.client.HTTPConnection(c.client(0), timeout=20), host), 200)
        self.assertEqual(status(self.dial(c, self.trust(c), "blue.n1.example"), "blue.n1.example:2379"), 200)

    def test_a_certificate_selects(self):
        c = self.secure(settings=("keyspaces.domains=n1.example",))
        etcdctl = ["etcdctl", "--endpoints", f"https://{c.client(0)}", *c.options(), *c.ann()]
        before = self.dial(c, self.trust(c, "ann"))
        self.post(before, "kv/put", key=b64("k"), value=b64("default"))
        c.create("blue", "--certificate", "ann")
        self.assertEqual(before.sock.recv(1), b"")
        run([*etcdctl, "put", "k", "blue"], env=ENV)
        self.assertEqual([c.value(name, "k") for name in ("blue", "default")], ["blue", "default"])
        self.refused(c.cli(0, "--keyspace", "blue", "get", "k", check=False), UNKNOWN)

        # green has its own user of that name.
        c.create("green")
        for line in ("user add root:sesame", "user add ann --no-password", "user grant ann root", "auth enable"):
            c.admin("--keyspace", "green", *line.split())
        self.assertIn("user name is empty",
                      self.post(self.dial(c, self.trust(c, "ann"), "green.n1.example"), "kv/put", key=b64("k")))

        def put_in_default():
            return self.post(self.dial(c, self.trust(c, "ann"), "default.n1.example"), "kv/put", key=b64("k"))

        self.assertIn("'default' does not admit it", put_in_default())
        c.admin("keyspace", "delete", "blue")
        self.refused(run([*etcdctl, "put", "k", "stray"], env=ENV, check=False), "no longer lists it")
        self.assertIn("'default' does not admit it", put_in_default())
        self.assertEqual(c.value("default", "k"), "default")

        def put_in_green():
            return self.post(self.dial(c, self.trust(c, "ann"), "green.n1.example"), "kv/put", key=b64("k"))

        self.assertIn("user name is empty", put_in_green())
        c.admin("keyspace", "update", "green", "--certificate", "ann")
        self.assertIn('"revision"', put_in_green())
        c.admin("keyspace", "update", "green", "--remove-certificate", "ann")
        self.assertIn("user name is empty", put_in_green())

    def test_rivals_for_a_certificate_leave_one_owner(self):
        c = self.secure(settings=("keyspaces.groups=4",))
        c.create("blue", "--open")

        def at_once(*commands):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                return [done.returncode for done in pool.map(lambda w: c.admin("keyspace", *w, check=False), commands)]

        for n in range(30):
            codes = at_once(*(("create", f"{name}{n}", "--certificate", f"c{n}") for name in "abc"))
            self.assertEqual(codes.count(0), 1)
        rows = json.loads(c.admin("keyspace", "list", "-w", "json").stdout)
        self.assertEqual(sorted(name for row in rows for name in row["certificates"]), sorted(f"c{n}" for n in range(30)))

        # A refused update leaves the certificate to `default`.
        for n in range(10):
            names = (f"u{n}", f"v{n}")
            for name, code in zip(names, at_once(*(("update", "blue", "--certificate", name) for name in names))):
                if code == 0:
                    c.admin("keyspace", "update", "blue", "--remove-certificate", name)
                else:
                    c.cert("issue", name)
                    self.assertIn('"revision"', self.post(self.dial(c, self.trust(c, name)), "kv/put", key=b64("k")))

    def test_a_cancelled_lock_leaves_no_key(self):
        c = self.secure(settings=())
        c.create("blue")
        self.post(self.dial(c, self.trust(c)), "lease/grant", ID=7, TTL=600)
        for n in range(40):
            line = self.dial(c, self.trust(c, "ann"))
            self.post(self.dial(c, self.trust(c)), "kv/put", key=b64(f"l{n}/holder"))
            line.request("POST", "/v3/lock/lock", json.dumps({"name": b64(f"l{n}"), "lease": 7}))
            line.close()
        eventually(lambda: "/7" not in c.admin("get", "l", "--prefix").stdout)

    def test_a_witness_writes_nothing_for_a_certificate(self):
        c = self.secure(settings=("keyspaces.groups=1",))
        c.cert("issue", "n2", "--host", c.ip)
        c.admin("member", "add", f"n2={c.peer(1)}", "--witness", "--no-wait")
        c.join()

        def put():
            return self.post(self.dial(c, self.trust(c, "ann"), node=1), "kv/put", key=b64("k"))

        eventually(lambda: '"revision"' in put())
        c.admin("del", "k")
        c.kill(1)
        self.assertNotEqual(c.admin("keyspace", "create", "blue", "--certificate", "ann", "--timeout", "1s", check=False).returncode, 0)
        c.join()
        eventually(lambda: c.admin("keyspace", "create", "blue", "--certificate", "ann"))
        self.assertIn("a witness does not know", put())
        self.assertEqual(c.admin("get", "k", check=False).returncode, 1)

    def test_a_member_that_has_not_caught_up_writes_nothing_to_default(self):
        c = self.secure(settings=("requests.timeout_default=30s",))
        c.create("blue", "--certificate", "ann")
        c.admin("put", "k", "default")
        c.cert("issue", "n2", "--host", c.ip)
        c.admin("member", "add", f"n2={c.peer(1)}", "--no-promote", "--timeout", "1s", check=False)
        context = self.trust(c, "ann")
        c.join("tls.members=required")  # n1 has no TLS for members, so n2 hears nothing
        eventually(lambda: self.dial(c, context, node=1))
        c.kill(1)
        c.kill(0)
        c.join()
        early = {path: eventually(lambda: self.dial(c, context, node=1)) for path in ("put", "range")}
        for path, line in early.items():
            line.request("GET", "/livez")
            self.assertEqual(line.getresponse().read(), b"ok")
            line.request("POST", f"/v3/kv/{path}", json.dumps({"key": b64("k")}))
        c.start(0)
        for line in early.values():
            self.assertNotIn(b"200 OK", line.sock.recv(1000))
        eventually(lambda: '"revision"' in self.post(self.dial(c, context, node=1), "kv/put", key=b64("k"), value=b64("1")))
        self.assertEqual([c.value(name, "k") for name in ("blue", "default")], ["1", "default"])


if __name__ == "__main__":
    unittest.main()
