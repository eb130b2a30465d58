"""Whole situations: one script starts Debian's etcd and then quorumd with the same flags, and the outcomes must agree."""

import functools
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import threading
import unittest

from cluster import eventually, run
from etcd_like import AS_ETCD, ETCD, Client, EtcdLikeTest, etcdctl, put, quorumd

# Under the name etcd, no advice names a key of quorumd's own file, or its way to join.
OWN_WORDS = re.compile(r" --join|'quorumd member| (tls|listen|cluster|advertise|node|limits|storage)\.[a-z_]+[ =,]")
UNVERIFIED = ("--insecure-transport=false", "--insecure-skip-tls-verify")
START = os.getcwd()


def alike(expected):
    """Runs the situation with each program, and compares what it returns."""
    def decorate(situation):
        @functools.wraps(situation)
        def test(self):
            for program in (ETCD, AS_ETCD):
                with self.subTest(program=program[0]):
                    self.made = []
                    self.assertEqual(situation(self, program), expected)
                    for c in self.made:
                        for i in c.processes if program == AS_ETCD else ():
                            self.assertNotRegex(c.log(i), OWN_WORDS)
                        c.close()
        return test
    return decorate


def members(c, field="peerURLs", at=0):
    """The URLs of all members by name, without the cluster's own address."""
    listed = json.loads(c.ctl("member", "list", "-w", "json", at=at).stdout)["members"]
    short = functools.partial(re.sub, re.escape(c.ip) + r":(\d+)", lambda m: str(int(m[1]) - c.port))
    return {m.get("name", ""): [short(u) for u in m.get(field, [])] for m in listed}


def id_of(c, name, at=0):
    return next(row.split(",")[0] for row in c.ctl("member", "list", at=at).stdout.splitlines() if f", {name}, " in row)


def replicates(c):
    """Whether a put at the first member reaches all the others."""
    value = os.urandom(4).hex()
    eventually(lambda: c.ctl("put", "k", value))
    return all(eventually(lambda i=i: c.ctl("get", "k", at=i).stdout) == f"k\n{value}\n" for i in range(c.nodes))


def peers_at(urls):
    """Flags for members with these peer URLs. They follow the usual ones, and so replace them."""
    listed = ",".join(f"m{i}={u}" for i, its in enumerate(urls) for u in its)
    return [[f"--initial-cluster={listed}", f"--initial-advertise-peer-urls={','.join(its)}", f"--listen-peer-urls={','.join(its)}"]
            for its in urls]


def start_with(c, flags, env=None):
    for i, its in enumerate(flags):
        c.launch(i, *its, env=env)
    for i in range(len(flags)):
        c.wait_ready(i)
    return c


def issue(folder, name, usage, host=None):
    """A certificate of the folder's CA with only that usage. Returns the two files."""
    key, crt = folder / f"{name}.key", folder / f"{name}.crt"
    run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
         "-CA", str(folder / "ca.crt"), "-CAkey", str(folder / "ca.key"), "-keyout", str(key), "-out", str(crt),
         "-addext", "basicConstraints=CA:FALSE", "-addext", f"extendedKeyUsage={usage}",
         *(["-addext", f"subjectAltName=IP:{host},IP:127.0.0.1"] if host else [])])
    return crt, key


class Situation(EtcdLikeTest):
    made = []

    def cluster(self, *arguments, **options):
        self.made = [*self.made, super().cluster(*arguments, **options)]
        return self.made[-1]

    def join(self, c, *flags, urls=None):
        i = c.nodes
        eventually(lambda: c.ctl("member", "add", f"m{i}", "--peer-urls", urls or c.url(i, 1)))
        c.nodes += 1
        c.launch(i, "--initial-cluster-state=existing", *flags)
        c.wait_ready(i)


class Joining(Situation):
    @alike(True)
    def test_clients_cannot_be_reached_from_other_members(self, program):
        c = self.cluster(program, flags=["--advertise-client-urls=http://127.0.0.1:1"]).start()
        self.join(c)
        return replicates(c)

    @alike(True)
    def test_two_cas_and_a_client_certificate_for_servers_only(self, program):
        c = self.cluster(program).secure()
        crt, key = issue(c.folder / "tls", "server", "serverAuth", c.ip)
        c.flags += [f"--cert-file={crt}", f"--key-file={key}"]
        c.start()
        self.join(c)
        return replicates(c)

    @alike(({"m0": ["http://1", "http://2"], "m1": ["http://11", "http://12"]}, ["http://10", "http://13"], True))
    def test_several_urls_of_which_the_first_is_dead(self, program):
        c = self.cluster(program)
        urls = [[c.url(i, 2), c.url(i, 1)] for i in range(2)]
        flags = [[*peers_at(urls[:i + 1])[i], f"--listen-peer-urls={c.url(i, 2)}", f"--advertise-client-urls={c.url(i)},{c.url(i, 3)}"]
                 for i in range(2)]
        start_with(c, flags[:1])
        self.join(c, *flags[1], urls=f"{c.url(1, 1)},{c.url(1, 2)}")
        eventually(lambda: "m1" in members(c))
        return members(c), members(c, "clientURLs")["m1"], replicates(c)

    @alike((1, True))
    def test_existing_without_another_member_ends_the_start(self, program):
        done = run([*self.cluster(program).words(), "--initial-cluster-state=existing"], check=False)
        return done.returncode, "cluster" in done.stderr

    @alike(True)
    def test_a_member_that_was_added_at_every_interface(self, program):
        c = self.cluster(program).start()
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            port = free.getsockname()[1]
        url = f"http://0.0.0.0:{port}"
        self.join(c, *peers_at([[c.url(0, 1)], [url]])[1], f"--listen-peer-urls=http://127.0.0.1:{port}", urls=url)
        return replicates(c)

    def test_a_node_that_was_not_added_hears_of_etcdctl(self):
        c = self.cluster(AS_ETCD).start()
        c.nodes = 2
        c.launch(1, "--initial-cluster-state=existing")
        eventually(lambda: "run 'etcdctl member add m1 --peer-urls=" in c.log(1))


class Listeners(Situation):
    @alike([True, True])
    def test_every_interface_includes_ipv6(self, program):
        if run(["ip", "-6", "address", "show", "lo"]).stdout == "":
            self.skipTest("no IPv6")
        c = self.cluster(program)
        c.launch(0, "--listen-client-urls=http://0.0.0.0:0")
        port = eventually(lambda: re.search(r"serving insecure client requests on \[::\]:(\d+)", c.log()))[1]
        return [Client(f"{host}:{port}").write(put(b"k")) > 1 for host in ("127.0.0.1", "[::1]")]

    @alike(True)
    def test_port_zero_for_peers(self, program):
        c = self.cluster(program)
        return replicates(start_with(c, peers_at([["http://127.0.0.1:0"]])))

    @alike((["unix://m1:1"], True, "OK\n"))
    def test_unix_sockets_also_after_a_kill(self, program):
        c = self.cluster(program, 2)
        self.addCleanup(os.chdir, START)
        c.program = (os.path.join(START, program[0]), *program[1:])
        os.chdir(c.folder)
        flags = [[*its, f"--listen-client-urls={c.url(i)},unix://c{i}:0"]
                 for i, its in enumerate(peers_at([["unix://m0:1"], ["unix://m1:1"]]))]
        start_with(c, flags)
        for i in range(2):
            c.kill(i)
            if program == ETCD:  # it replaces only the sockets of peers
                os.remove(f"c{i}:0")
        start_with(c, flags)
        return members(c)["m1"], replicates(c), etcdctl("--endpoints=unix://c1:0", "put", "a", "1").stdout

    @alike(["OK\n", "true"])
    def test_one_port_with_both_schemes(self, program):
        c = self.cluster(program).secure()
        start_with(c, [[f"--listen-client-urls={c.url()},http://{c.address()}"]])
        if program == AS_ETCD:  # by a race at its start, etcd 3.4 may hand all plain gRPC to its TLS server
            self.assertEqual(etcdctl("--endpoints", f"http://{c.address()}", "put", "a", "2").stdout, "OK\n")
        return [c.ctl("put", "a", "1").stdout, json.loads(run(["curl", "-sS", f"http://{c.address()}/health"]).stdout)["health"]]

    def test_a_socket_never_replaces_a_file_or_a_running_server(self):
        c = self.cluster(AS_ETCD, 1)
        (c.folder / "file").write_text("data")
        start_with(c, [[f"--listen-client-urls=unix://{c.folder}/socket"]])
        for name in ("file", "socket"):
            self.refuses([*self.cluster(AS_ETCD).words(), f"--listen-client-urls=unix:{c.folder}/{name}"], 1,
                         f"--listen-client-urls: cannot listen on unix://{c.folder}/{name}")
        self.assertEqual((c.folder / "file").read_text(), "data")


class Certificates(Situation):
    @alike((True, True))
    def test_automatic_certificates(self, program):
        c = self.cluster(program, 2, ["--auto-tls", "--peer-auto-tls", "--peer-client-cert-auth"], "https")
        c.access = UNVERIFIED
        c.start()
        self.assertTrue(program == ETCD or c.log().count("proves nobody's identity") == 2)
        made = (c.data() / "fixtures/client/cert.pem").read_text()
        self.join(c)
        c.stop()
        c.start()
        etcdctl("--endpoints", c.url(), f"--cacert={c.data()}/fixtures/client/cert.pem", "get", "k")
        return replicates(c), made == (c.data() / "fixtures/client/cert.pem").read_text()

    @alike(True)
    def test_peers_without_a_ca_file_use_the_systems(self, program):
        c = self.cluster(program, 2).secure()
        c.flags = [f for f in c.flags if "peer-trusted" not in f and "peer-client-cert-auth" not in f]
        return replicates(start_with(c, [[], []], env={"SSL_CERT_FILE": f"{c.folder}/peer-tls/ca.crt"}))

    def test_peers_without_a_ca_file_refuse_an_unknown_ca(self):
        c = self.cluster(AS_ETCD, 2).secure()
        c.flags = [f for f in c.flags if "peer-trusted" not in f and "peer-client-cert-auth" not in f]
        for i in range(2):
            c.launch(i)
        eventually(lambda: all("a CA that is not trusted" in c.log(i) for i in range(2)))
        self.assertIn("without --peer-trusted-ca-file, whoever reaches --listen-peer-urls", c.log())
        self.assertNotIn("established", c.log())

    def test_separate_certificates_for_dialing(self):  # Debian's etcd lacks the flags
        c = self.cluster(AS_ETCD, 2).secure()
        server = issue(c.folder / "peer-tls", "server", "serverAuth", c.ip)
        caller = issue(c.folder / "peer-tls", "caller", "clientAuth")
        c.flags += [f"--peer-cert-file={server[0]}", f"--peer-key-file={server[1]}",
                    f"--peer-client-cert-file={caller[0]}", f"--peer-client-key-file={caller[1]}"]
        c.start()
        self.join(c)
        self.assertTrue(replicates(c))

    def test_a_member_with_a_ca_refuses_an_automatic_certificate(self):
        c = self.cluster(AS_ETCD, 2).secure()
        c.launch(0)
        c.launch(1, "--peer-cert-file=", "--peer-auto-tls")
        eventually(lambda: "cannot reach m1" in c.log() and "refused a stream" in c.log() and "self-signed" in c.log())
        self.assertNotIn("established", c.log())

    @alike([["https", "http", "http"], ["https", "https", "http"], ["https", "https", "https"]])
    def test_members_move_to_https_one_by_one(self, program):
        c = self.cluster(program, 3).secure()
        c.scheme, c.access = "http", ()
        files, c.flags = [f for f in c.flags if "peer" in f], []
        start_with(c, [files] * 3)
        seen = []
        for i in range(3):
            url = f"https://{c.address(i, 1)}"
            eventually(lambda i=i, url=url: c.ctl("member", "update", id_of(c, f"m{i}"), "--peer-urls", url))
            c.processes[i].terminate()
            c.processes[i].wait()
            c.launch(i, *files, f"--listen-peer-urls={url}", f"--initial-advertise-peer-urls={url}")
            c.wait_ready(i)
            self.assertTrue(replicates(c))
            seen.append([urls[0].split(":")[0] for _, urls in sorted(members(c, at=i).items())])
        return seen

    def without_urls(self):
        """Two stopped members. Earlier versions stored no URLs."""
        c = self.cluster(AS_ETCD, 2, ["--peer-auto-tls"])
        for i in range(2):
            (c.folder / f"{i}.yaml").write_text(re.sub(r"  peer_urls: .*\n|tls:\n(  .*\n)*", "", run([*c.words(i), "--print-config"]).stdout))
            c.processes[i] = subprocess.Popen([AS_ETCD[0], "serve", "--config", c.folder / f"{i}.yaml"], stderr=subprocess.DEVNULL)
        self.assertTrue(replicates(c))
        c.stop()
        return c

    def test_moved_members_without_urls_keep_their_scheme(self):
        c = self.without_urls()
        for i in range(2):
            c.launch(i)
        for i in range(2):
            eventually(lambda i=i: quorumd("--endpoint", c.address(0), "member", "update", f"m{i}={c.address(i, 3)}"))
        c.stop()
        self.assertTrue(replicates(start_with(c, [[f"--listen-peer-urls={c.url(i, 3)},https://{c.address(i, 2)}"] for i in range(2)])))

    def test_members_without_urls_keep_their_scheme_beside_a_new_listener(self):
        c = self.without_urls()
        start_with(c, [[f"--listen-peer-urls={c.url(i, 1)},https://{c.address(i, 2)}"] for i in range(2)])
        c.ctl("member", "update", id_of(c, "m0"), "--peer-urls", f"https://{c.address(0, 2)}")
        self.assertEqual(members(c), {"m0": ["https://2"], "m1": ["http://11"]})

    @alike("200")
    def test_the_list_of_hosts_does_not_concern_tls(self, program):
        c = self.cluster(program, 1, ["--auto-tls", "--peer-auto-tls", "--host-whitelist=other"], "https").start()
        return run(["curl", "-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", c.url() + "/version"]).stdout

    def test_a_member_without_certificates_stays_connected_while_the_others_move(self):
        c = self.cluster(AS_ETCD, 2).start()
        url = f"https://{c.address(0, 1)}"
        c.ctl("member", "update", id_of(c, "m0"), "--peer-urls", url)
        c.kill(0)
        c.launch(0, "--peer-auto-tls", f"--listen-peer-urls={url}")
        self.assertTrue(replicates(c))


class Values(Situation):
    @alike(True)
    def test_a_jwt_with_a_shared_secret_ends_after_seconds(self, program):
        c = self.cluster(program)
        (c.folder / "secret").write_text("a secret\n")
        start_with(c, [[f"--auth-token=jwt,priv-key={c.folder}/secret,sign-method=HS256,ttl=5s"]])
        c.ctl("user", "add", "root:x")
        c.ctl("auth", "enable")

        def post(path, body, *header):
            return json.loads(run(["curl", "-s", "--noproxy", "*", c.url() + path, "-d", json.dumps(body), *header]).stdout)

        def works(token):
            return "header" in post("/v3/kv/range", {"key": "YQ=="}, "-H", f"Authorization: {token}")

        token = eventually(lambda: next(filter(works, [post("/v3/auth/authenticate", {"name": "root", "password": "x"})["token"]])))
        self.assertFalse(works(token[:-4] + ("AAAA" if token[-4:] != "AAAA" else "BBBB")))
        return eventually(lambda: not works(token), pause=0.5)

    @alike(1)
    def test_the_mode_revision_does_not_compact_at_once(self, program):
        c = self.cluster(program, flags=["--auto-compaction-mode=revision", "--auto-compaction-retention=5"]).start()
        client = c.client()
        for _ in range(1500):
            client.write(put(b"k"))
        return len(client.range(key=b"k", revision=2).kvs)

    def test_the_mode_revision_compacts_at_its_interval(self):
        c = self.cluster(AS_ETCD, flags=["--auto-compaction-mode=revision", "--auto-compaction-retention=5"])
        start_with(c, [[]], env={"QUORUMD_HISTORY_COMPACT_EVERY": "1s"})
        last = [c.client().write(put(b"k")) for _ in range(10)][-1]
        eventually(lambda: "compacted" in c.ctl("get", "k", f"--rev={last - 6}", check=False).stderr)
        c.ctl("get", "k", f"--rev={last - 5}")

    @alike(True)
    def test_a_flag_that_etcd_ignores_takes_no_value(self, program):
        c = self.cluster(program)
        ended = run([*c.words(), "--config", "etcd.yml"], check=False)
        return ended.returncode != 0 and "etcd.yml" in ended.stderr

    @alike(True)
    def test_values_that_only_go_reads(self, program):
        c = self.cluster(program)
        name = "a b/" + "c" * 100
        return replicates(start_with(c, [[f"--name={name}", f"--initial-cluster={name}={c.url(0, 1)}", "--max-txn-ops=0x100",
                                          "--auto-compaction-retention=1h0.5us", "--bcrypt-cost=1", "--client-cert-auth",
                                          "--experimental-watch-progress-notify-interval=1ms", "--"]]))

    @alike(True)
    def test_a_member_ignores_flags_that_only_begin_a_cluster(self, program):
        c = self.cluster(program).start()
        c.stop()
        c.identity = lambda i: ["--data-dir", str(c.data(i)), "--name", "renamed"]
        return replicates(start_with(c, [["--discovery=http://127.0.0.1:1/token"]]))

    @alike(True)
    def test_bitnamis_script_finds_its_line(self, program):
        c = self.cluster(program, 2, ["--logger=zap"])
        for i in range(2):
            c.launch(i)
        return eventually(lambda: "established TCP streaming connection" in c.log())

    def test_the_proxies_are_named(self):
        for word in ("gateway", "grpc-proxy"):
            self.refuses([*AS_ETCD, word, "start"], 2, "quorumd has neither")


def serve_srv(server, records):
    """Answers questions for SRV records. `records` maps the first label to (host, port)."""
    while True:
        question, asker = server.recvfrom(512)
        end = question.index(0, 12) + 5
        found = records.get(question[13:13 + question[12]].decode(), []) if question[end - 4:end - 2] == b"\0\x21" else []
        answer = question[:2] + struct.pack(">5H", 0x8580 if found else 0x8583, 1, len(found), 0, 0) + question[12:end]
        for host, port in found:
            data = struct.pack(">3H", 0, 0, port) + b"".join(bytes([len(p)]) + p.encode() for p in host.split(".")) + b"\0"
            answer += struct.pack(">3HIH", 0xC00C, 33, 1, 1, len(data)) + data
        server.sendto(answer, asker)


class Discovery(Situation):
    """Runs again in namespaces of its own, where the name server is the test's."""

    def test_srv_records(self):
        if not shutil.which("unshare") or run(["unshare", "-rmn", "true"], check=False).returncode != 0:
            self.skipTest("no namespaces")
        subprocess.run(["unshare", "-rmn", sys.executable, "-B", __file__, "Discovery.in_namespaces"], check=True)

    def in_namespaces(self):
        run(["ip", "link", "set", "lo", "up"])
        c = self.cluster(AS_ETCD)
        # With further sources in nsswitch.conf, etcd does not find a name with a final dot in `hosts`.
        for name, text in (("resolv.conf", "nameserver 127.0.0.1\n"), ("nsswitch.conf", "hosts: files dns\n"),
                           ("hosts", f"{c.ip} a.test b.test c.test\n")):
            (c.folder / name).write_text(text)
            run(["mount", "--bind", str(c.folder / name), f"/etc/{name}"])
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        server.bind(("127.0.0.1", 53))
        self.records = {}
        threading.Thread(target=serve_srv, args=(server, self.records), daemon=True).start()
        self.begin_and_grow()

    @alike((["m0", "m1", "m2"], 1, True))
    def begin_and_grow(self, program):
        c = self.cluster(program, 2, ["--discovery-srv=test", "--discovery-srv-name=one", "--auto-tls", "--peer-auto-tls"], "https")
        c.access = UNVERIFIED
        c.identity = lambda i: ["--name", f"m{i}", "--data-dir", str(c.data(i)), "--initial-advertise-peer-urls", c.url(i, 1)]
        listed = [(f"{host}.test", c.port + 10 * i + 1) for i, host in enumerate("abc")]
        self.records["_etcd-server-ssl-one"] = listed[:2]
        c.start()
        unlisted = run(c.words(2), check=False).returncode
        self.records["_etcd-server-ssl-one"] = listed
        self.join(c, urls=f"https://c.test:{c.port + 21}")
        eventually(lambda: "m2" in members(c))
        self.records.clear()
        c.stop()
        c.start()
        return sorted(members(c)), unlisted, replicates(c)


if __name__ == "__main__":
    unittest.main()
