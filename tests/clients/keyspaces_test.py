"""Many keyspaces in one cluster: how clients select one, and that nothing crosses between them."""

import base64
import concurrent.futures
import hmac
import http.client
import json
import os
import pathlib
import socket
import ssl
import subprocess
import unittest

from cluster import QUORUMD, Cluster, SecureCluster, eventually, need, run

need("curl", "etcdctl")
ENV = {"ETCDCTL_API": "3"}
UNKNOWN = "does not exist, or does not admit this client"
INVALID = "etcdserver: invalid auth token"
NAMES = ("blue", "green")
TLS = ("tls.clients=required", "tls.client_certs=optional")
SECRET = "a shared secret of the test, long enough for HS256"


def b64(text):
    return base64.b64encode(text.encode()).decode()


class Admin:
    def admin(self, *words, node=0, **how):
        return run([QUORUMD, "--socket", self.file(f"n{node + 1}.sock"), *words], **how)

    def value(self, keyspace, key, node=0):
        """Empty if the key is absent."""
        return self.admin("--keyspace", keyspace, "get", key, node=node, check=False).stdout.strip()

    def create(self, name, *options):
        """Returns when every running member serves the keyspace."""
        self.admin("keyspace", "create", name, *options)
        for i in range(self.nodes):
            if self.processes[i].poll() is None:
                eventually(lambda: self.admin("--keyspace", name, "health", node=i))


class PortCluster(Admin, Cluster):
    """Each node has a port for each of NAMES. The nodes share an address, so their ports differ."""

    def at(self, keyspace, i=0):
        return self.client(i) if keyspace == "default" else f"{self.ip}:{self.port(i) + 2 + NAMES.index(keyspace)}"

    def start(self, i):
        common = self.settings
        self.settings = (*common, "keyspaces.ports=" + ",".join(f"{n}=http://{self.at(n, i)}" for n in NAMES))
        super().start(i)
        self.settings = common

    def etcdctl(self, keyspace, *words, node=0, **how):
        return run(["etcdctl", "--endpoints", self.at(keyspace, node), *words], env=ENV, **how)

    def ask(self, keyspace, path, body=None, **headers):
        line = http.client.HTTPConnection(self.at(keyspace), timeout=20)
        line.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
        answer = line.getresponse()
        return answer.status, answer.read().decode()


class Case(unittest.TestCase):
    def begin(self, cluster):
        self.addCleanup(cluster.close)
        return cluster

    def refused(self, done, text):
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stdout + done.stderr)


class Tenants(Case):
    def two(self, nodes=1, settings=()):
        c = self.begin(PortCluster("keyspaces", nodes, settings))
        for name in NAMES:
            c.create(name, "--open")
        return c

    def watch(self, c, keyspace):
        process = subprocess.Popen(["etcdctl", "--endpoints", c.at(keyspace), "watch", "k", "--rev", "1"], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env={**os.environ, **ENV})
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process.stdout

    def test_two_keyspaces_share_nothing(self):
        c = self.two(nodes=3)
        every = (*NAMES, "default")
        watches = {name: self.watch(c, name) for name in every}
        for i, name in enumerate(every):
            self.assertEqual(c.ask(name, "/v3/lease/grant", {"ID": 7, "TTL": 600})[0], 200)
            c.etcdctl(name, "put", "k", name, "--lease", "7", node=i)
        clusters = set()
        for name in every:
            self.assertEqual([watches[name].readline() for _ in range(3)], ["PUT\n", "k\n", f"{name}\n"])
            got = json.loads(c.etcdctl(name, "get", "k", "-w", "json").stdout)
            self.assertEqual((got["header"]["revision"], got["kvs"][0]["value"]), (2, b64(name)))
            clusters.add(got["header"]["cluster_id"])
        self.assertEqual(len(clusters), 3)
        c.etcdctl("blue", "lease", "revoke", "7")
        self.assertEqual([c.value(name, "k") for name in every], ["", "green", "default"])

    def test_a_keyspace_is_created_changed_and_deleted(self):
        c = self.two()
        self.assertRegex(c.admin("keyspace", "list").stdout, r"(?s)blue.*green")
        self.refused(c.admin("keyspace", "create", "blue", check=False), "blue")
        c.cli(0, "--keyspace", "blue", "put", "k", "1")
        c.admin("keyspace", "update", "blue", "--quota", "64MiB")
        self.assertRegex(c.admin("keyspace", "show", "blue").stdout, r"64(\.0)? ?MiB")
        for change in (("update", "blue", "--closed"), ("delete", "green")):
            line = http.client.HTTPConnection(c.at(change[1]), timeout=10)
            line.request("GET", "/version")
            line.getresponse().read()
            c.admin("keyspace", *change)
            self.assertEqual(line.sock.recv(1), b"")
            self.refused(c.cli(0, "--keyspace", change[1], "get", "k", check=False), UNKNOWN)
        self.assertEqual(c.value("blue", "k"), "1")
        c.admin("keyspace", "delete", "blue")
        c.create("blue", "--open")
        self.assertEqual(c.etcdctl("blue", "get", "k").stdout, "")

    def test_a_context_selects(self):
        c = self.two()
        file = pathlib.Path(c.file("quorumd/client.yaml"))
        file.parent.mkdir()
        file.write_text(f"default: b\ncontexts:\n  b:\n    endpoint: {c.client(0)}\n    keyspace: blue\n")
        env = {"XDG_CONFIG_HOME": str(file.parent.parent)}
        run([QUORUMD, "put", "k", "blue"], env=env)
        run([QUORUMD, "--keyspace", "default", "put", "k", "default"], env=env)
        self.assertEqual([c.value(name, "k") for name in (*NAMES, "default")], ["blue", "", "default"])
        self.refused(run([QUORUMD, "link", "status"], env=env, check=False), "only the keyspace 'default'")

    def test_an_unknown_name_never_reaches_default(self):
        c = self.begin(PortCluster("keyspaces", 1))
        self.refused(c.cli(0, "--keyspace", "red", "put", "k", "1", check=False), UNKNOWN)
        self.refused(c.etcdctl("blue", "put", "k", "1", check=False), UNKNOWN)
        status, text = c.ask("blue", "/v3/kv/put", {"key": b64("k"), "value": b64("1")})
        self.assertEqual((status, UNKNOWN in text), (403, True))
        c.create("blue", "--open")
        self.refused(run([QUORUMD, "--endpoint", c.at("blue"), "--keyspace", "green", "put", "k", "1"], check=False),
                     "selects another keyspace")
        for name in (b"", b"a\nb", b"x" * 255):
            with socket.create_connection((c.ip, c.port(0)), timeout=10) as s:
                s.sendall(b"KEYS" + bytes([len(name)]) + name + b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
                self.assertIn(b"name is invalid", s.recv(1000))
        self.assertEqual([c.value(name, "k") for name in ("default", "blue")], ["", ""])

    def test_users_and_tokens_stay_in_their_keyspace(self):
        for signs in (False, True):
            c = PortCluster("keyspaces", 1, ("audit.file={node}.audit",))
            try:
                pathlib.Path(c.file("secret")).write_text(SECRET)
                c.stop(0)
                c.settings += ("auth.jwt_method=HS256", f"auth.jwt_{'signing_key' if signs else 'keys'}={c.file('secret')}")
                c.start(0)
                eventually(lambda: c.healthy(0))
                self.check_tokens(c)
            finally:
                c.close()

    def check_tokens(self, c):
        def error(name, token):
            return json.loads(c.ask(name, "/v3/kv/put", {"key": b64("k")}, Authorization=token)[1]).get("error")

        def jwt(**claims):
            def part(data):
                return base64.urlsafe_b64encode(data).rstrip(b"=")
            text = part(b'{"alg":"HS256"}') + b"." + part(json.dumps({"username": "root", **claims}).encode())
            return (text + b"." + part(hmac.digest(SECRET.encode(), text, "sha256"))).decode()

        every = (*NAMES, "default")
        for name in every:
            if name != "default":
                c.create(name)
            c.admin("--keyspace", name, "user", "add", f"root:{name}")
            c.admin("--keyspace", name, "auth", "enable")
        for name in every:
            token = json.loads(c.ask(name, "/v3/auth/authenticate", {"name": "root", "password": name})[1])["token"]
            for shown in (token, jwt(keyspace=name)):
                self.assertEqual([error(other, shown) for other in every],
                                 [None if other == name else INVALID for other in every])
        self.assertEqual([error(name, jwt()) for name in every], [INVALID, INVALID, None])
        self.refused(c.etcdctl("blue", "--user", "root:green", "get", "k", check=False), "authentication failed")
        self.assertNotEqual(c.etcdctl("blue", "--user", "root:blue", "auth", "disable", check=False).returncode, 0)
        eventually(lambda: '"keyspace":"blue"' in pathlib.Path(c.file("n1.audit")).read_text())

    def test_a_tenant_cannot_see_or_change_the_cluster(self):
        c = self.two(nodes=3, settings=("http.pprof=true",))
        members = json.loads(c.etcdctl("blue", "member", "list", "-w", "json").stdout)["members"]
        self.assertEqual({url for m in members for url in m.get("clientURLs", [])}, {f"http://{c.at('blue')}"})
        for words in (("member", "remove", f"{members[0]['ID']:x}"),
                      ("member", "add", "n4", "--learner", "--peer-urls", f"http://{c.peer(3)}")):
            self.assertNotEqual(c.etcdctl("blue", *words, check=False).returncode, 0)
        for words in (("keyspace", "list"), ("keyspace", "delete", "green"), ("latency",)):
            self.assertNotEqual(run([QUORUMD, "--endpoint", c.at("blue"), *words], check=False).returncode, 0, words)
        self.assertEqual(len(c.etcdctl("default", "member", "list").stdout.splitlines()), 3)
        for path, served in (("/health", True), ("/version", True), ("/metrics", False), ("/debug/pprof/cmdline", False)):
            self.assertEqual(c.ask("blue", path)[0] == 200, served, path)
        self.assertIn("\nquorumd_keyspaces_count 2\n", c.ask("default", "/metrics")[1])

    def test_a_stranger_cannot_make_itself_root_of_default(self):
        c = self.begin(PortCluster("keyspaces", 3, ("audit.file={node}.audit",)))
        c.etcdctl("default", "user", "add", "early:x")
        c.create("blue", "--open")
        c.admin("user", "add", "root:sesame")
        c.admin("user", "grant", "root", "root")
        for i in range(3):  # two of them forward
            for line in ("user add eve:x", "user grant-role early root", "user delete root", "role add r",
                         "auth enable"):
                self.refused(c.etcdctl("default", *line.split(), node=i, check=False), "permission denied")
            for line in ("user add eve:x", "auth enable", "settings storage.quota_bytes=1TiB"):
                self.refused(c.cli(i, *line.split(), check=False), "permission denied")
        for path, body in (("user/changepw", {"name": "root", "password": "x"}), ("enable", {}),
                           ("user/add", {"name": "eve", "options": {"no_password": True}})):
            self.assertIn("permission denied", c.ask("default", f"/v3/auth/{path}", body)[1])
        eventually(lambda: '"missing":"the admin socket"' in pathlib.Path(c.file("n1.audit")).read_text())
        self.assertNotIn("authentication", c.cli(0, "keyspace", "list", check=False).stderr)
        c.etcdctl("default", "put", "k", "1")
        self.assertEqual(c.etcdctl("default", "user", "list").stdout.split(), ["early", "root"])

        # A copy of default is a keyspace like any other.
        c.admin("snapshot", "save", c.file("all.snap"))
        c.create("green", "--open", "--from", c.file("all.snap"))
        for name in NAMES:
            c.etcdctl(name, "user", "add", "own:x")

        for i in range(3):
            c.admin("role", "add", f"r{i}", node=i)
        c.admin("auth", "enable")
        c.etcdctl("default", "--user", "root:sesame", "user", "delete", "early")
        self.assertIn("blue", c.cli(0, "--user", "root:sesame", "keyspace", "list").stdout)

    def test_limits_stop_only_their_keyspace(self):
        c = self.two()
        c.admin("keyspace", "update", "blue", "--quota", "2MiB")
        puts = [c.etcdctl("blue", "put", f"k{i}", stdin="x" * 500_000, check=False) for i in range(7)]
        self.refused(puts[-1], "database space exceeded")
        c.etcdctl("green", "put", "k", stdin="x" * 500_000)
        eventually(lambda: "the keyspace blue uses at least four fifths" in c.log(0))
        c.admin("keyspace", "update", "blue", "--connections", "1")
        line = http.client.HTTPConnection(c.at("blue"), timeout=10)
        line.request("GET", "/version")
        self.assertEqual(line.getresponse().status, 200)
        self.assertEqual([c.ask(name, "/version")[0] for name in NAMES], [503, 200])
        c.admin("--keyspace", "blue", "health")
        line.close()
        eventually(lambda: c.ask("blue", "/version")[0] == 200)

    def test_commands_in_a_keyspace_say_what_holds_there(self):
        c = self.two(nodes=3)

        def in_blue(*words):
            return c.admin("--keyspace", "blue", *words, check=False)

        lowered = c.admin("keyspace", "update", "blue", "--quota", "2MiB")
        self.assertIn("discards its oldest revisions beyond 1MiB", lowered.stderr)
        self.assertEqual(c.admin("keyspace", "update", "green", "--quota", "1GiB").stderr, "")
        for i in range(7):
            c.etcdctl("blue", "put", f"k{i}", stdin="x" * 500_000, check=False)
        for done in (in_blue("status"), in_blue("alarm", "list")):
            self.assertIn("quorumd keyspace update NAME --quota", done.stderr)
            self.assertNotIn("storage.quota_bytes", done.stdout + done.stderr)
        rows = json.loads(in_blue("status", "-w", "json").stdout)
        self.assertEqual([row["keys"] is None for row in rows], [False, True, True])
        self.assertEqual(in_blue("status").stdout.splitlines()[2].split()[7:11], ["-"] * 4)
        for words in (("hash",), ("status", "--verify"), ("timing",)):
            self.refused(in_blue(*words), "the keyspace 'default'")

    def test_a_snapshot_of_one_keyspace_keeps_its_revisions(self):
        c = self.two()
        for value in "123":
            c.etcdctl("blue", "put", "k", value)
        c.etcdctl("green", "put", "other", "only in green")
        c.etcdctl("default", "put", "other", "only in default")
        c.etcdctl("blue", "snapshot", "save", c.file("blue.db"))
        self.assertNotIn(b"only in", pathlib.Path(c.file("blue.db")).read_bytes())
        c.admin("keyspace", "delete", "green")
        c.create("green", "--open", "--from", c.file("blue.db"))
        got = json.loads(c.etcdctl("green", "get", "", "--prefix", "-w", "json").stdout)
        self.assertEqual([(kv["key"], kv["mod_revision"]) for kv in got["kvs"]], [(b64("k"), 4)])
        self.assertEqual(c.etcdctl("green", "get", "k", "--rev", "2").stdout, "k\n1\n")

    def test_keyspaces_survive_a_crash_and_reach_a_member_by_snapshot(self):
        c = self.two(nodes=3, settings=("storage.snapshot_every_entries=100", "storage.trailing_entries=10"))
        c.etcdctl("green", "put", "k", "green")
        c.kill(2)
        eventually(lambda: c.etcdctl("blue", "put", "k", "first"))
        c.admin("keyspace", "delete", "green")
        c.create("red", "--open")
        c.admin("--keyspace", "red", "put", "k", "red")
        for i in range(500):
            self.assertEqual(c.ask("blue", "/v3/kv/put", {"key": b64("k"), "value": b64(str(i))})[0], 200)
        c.start(2)
        expected = ["499", "", "red", ""]
        eventually(lambda: [c.value(name, "k", node=2) for name in (*NAMES, "red", "default")] == expected)
        self.assertIn("snapshot installed", c.log(2))
        for i in range(3):
            c.kill(i)
        for i in range(3):
            c.start(i)
        for i in range(3):
            eventually(lambda: [c.value(name, "k", node=i) for name in (*NAMES, "red", "default")] == expected)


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


class Selection(Case):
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
        self.assertIn('"revision"', self.post(self.dial(c, self.trust(c, "ann"), "green.n1.example"), "kv/put", key=b64("k")))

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
        self.assertNotIn('"revision"', put())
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
