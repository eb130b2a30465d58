"""quorumd, started as etcd is started."""

import os
import re
import signal
import socket
import time
import unittest

from cluster import QUORUMD, eventually, run
from etcd_like import AS_ETCD, ETCD, Client, EtcdLikeTest, delete, etcdctl, grpc, put, quorumd


def page(url):
    return run(["curl", "-sf", "--noproxy", "*", url]).stdout


class Start(EtcdLikeTest):
    def test_every_flag_of_debians_etcd_is_known(self):
        theirs = run([*ETCD, "--help"])
        flags = set(re.findall(r"^  --(?:experimental-)?(\S+)", theirs.stdout + theirs.stderr, re.M))
        self.assertGreater(len(flags), 70)
        self.assertEqual(flags - set(re.findall(r"^  --(\S+)", quorumd("etcd", "--help").stdout, re.M)), set())

    def test_lines_signals_and_exit_codes_are_etcds(self):
        for target in (ETCD[0], os.path.abspath(QUORUMD)):
            c = self.cluster(None)
            c.program = (str(c.folder / "etcd"),)
            os.symlink(target, c.program[0])
            self.assertRegex(run([*c.program, "--version"]).stdout, r"^etcd Version: 3\.\d+\.\d+\n")
            self.refuses([*c.program, "--no-such-flag"], 2, "no-such-flag")
            c.start()
            eventually(lambda c=c: f"published {{Name:m0 ClientURLs:[{c.url()}]}} to cluster " in c.log())
            self.refuses([*c.words(), "--data-dir", c.data(1)], 1, "ddress already in use")
            self.assertEqual(c.stop(), [-signal.SIGTERM])

    def test_systemd_hears_ready_only_with_a_leader(self):
        c = self.cluster(AS_ETCD, 3)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind(str(c.folder / "notify"))
            c.launch(0, env={"NOTIFY_SOCKET": str(c.folder / "notify")})
            systemd.settimeout(2)
            with self.assertRaises(TimeoutError):
                while b"READY=1" not in systemd.recv(1000):
                    pass
            c.launch(1)
            eventually(lambda: b"READY=1" in systemd.recv(1000))

    def test_several_urls_and_metrics(self):
        c = self.cluster(AS_ETCD, 2).secure()
        c.launch(1)
        c.launch(0, f"--listen-client-urls=http://{c.address(0, 2)},{c.url()},{c.url(0, 3)}", "--tls-min-version=TLS1.3",
                 f"--listen-peer-urls={c.url(0, 6)},{c.url(0, 1)}",
                 f"--listen-metrics-urls=http://{c.address(0, 4)},http://{c.address(0, 5)}", env={"QUORUMD_ETCD_VERSION": "3.6.7"})
        c.wait_ready(0)
        c.ctl("put", "a", "1")
        self.assertEqual(etcdctl("--endpoints", c.url(0, 3), *c.access, "get", "a").stdout, "a\n1\n")
        Client(c.address(0, 2)).write(put(b"b"), delete(b"a"))
        for offset in (1, 6):
            socket.create_connection((c.ip, c.port + offset)).close()
        self.assertIn("protocol version", run(["openssl", "s_client", "-tls1_2", "-connect", c.address()], check=False).stderr)
        self.assertEqual(page(f"http://{c.address(0, 4)}/version"), '{"etcdserver":"3.6.7","etcdcluster":"3.6.0","storage":"3.6.0"}')
        metrics = page(f"http://{c.address(0, 5)}/metrics")
        for line in ("etcd_mvcc_put_total 2\n", "etcd_mvcc_delete_total 1\n", "etcd_mvcc_txn_total 1\n", "etcd_mvcc_range_total [1-9]",
                     'grpc_server_handling_seconds_bucket{grpc_method="Put".*le="10"} 1\n',
                     "etcd_network_client_grpc_sent_bytes_total [1-9]", "etcd_network_client_grpc_received_bytes_total [1-9]",
                     "etcd_network_peer_sent_bytes_total{To=.*} [1-9]", "etcd_network_peer_received_bytes_total{From=.*} [1-9]"):
            self.assertRegex(metrics, "\n" + line)

    def test_ciphers_revocations_and_certificates_without_users(self):
        c = self.cluster(AS_ETCD).secure()
        at = c.folder / "tls"
        quorumd("cert", "issue", "eve", "--dir", at)
        quorumd("cert", "revoke", at / "eve.crt", "--dir", at)
        c.flags += ["--cipher-suites=TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", f"--client-crl-file={at}/ca.crl", "--client-cert-auth=false"]
        c.start()
        self.assertIn("ECDHE-ECDSA-CHACHA20", run(["openssl", "s_client", "-tls1_2", "-connect", c.address()], check=False).stdout)
        self.refuses([QUORUMD, "get", "a", "--endpoint", c.url(), c.access[0], f"--cert={at}/eve.crt", f"--key={at}/eve.key"], 2, "revoked")
        c.ctl("user", "add", "root:secret")
        c.ctl("auth", "enable")
        self.assertIn("user name is empty", c.ctl("get", "a", check=False).stderr)

    def test_a_member_needs_a_certificate_for_its_host_with_an_allowed_name(self):
        c = self.cluster(AS_ETCD, 2).secure()
        at = c.folder / "peer-tls"
        quorumd("cert", "issue", "far", "--host", "elsewhere", "--dir", at)
        quorumd("cert", "issue", "near", "--host", c.ip, "--dir", at)
        c.launch(0, "--peer-cert-allowed-cn=root,far")
        for name in ("far", "near", "root"):
            c.launch(1, f"--peer-cert-file={at}/{name}.crt", f"--peer-key-file={at}/{name}.key")
            if name != "root":
                time.sleep(3)
                self.assertNotIn("ready to serve", c.log(0), name)
                c.kill(1)
        c.wait_ready(0)

    def test_members_join_by_peer_urls_as_kubeadm_does_it(self):
        c = self.cluster(AS_ETCD).secure().start()
        c.ctl("put", "a", "1")
        for i in (1, 2):
            added = c.ctl("member", "add", f"m{i}", "--peer-urls", c.url(i, 1), "--learner").stdout
            c.nodes += 1
            c.launch(i, "--initial-cluster-state=existing")
            c.wait_ready(i)
            eventually(lambda added=added: c.ctl("member", "promote", added.split()[1]))
        c.stop()
        c.start()  # now all say `new`, with three members
        self.assertEqual(c.ctl("get", "a", at=2).stdout, "a\n1\n")
        self.assertEqual(c.ctl("member", "list").stdout.count(", false\n"), 3)
        c.stop()
        c.launch(1, "--force-new-cluster")
        c.wait_ready(1)
        self.assertEqual(c.ctl("get", "a", at=1).stdout, "a\n1\n")

    def test_a_restart_changes_the_quota_and_the_compaction(self):
        c = self.cluster(AS_ETCD, flags=["--quota-backend-bytes=1000000"]).start()
        settings = ["settings", "--endpoint", c.url()]
        eventually(lambda: "2MiB" in quorumd(*settings).stdout)
        with self.assertRaisesRegex(grpc.RpcError, "database space exceeded"):
            c.client().fill(5000, value=b"v" * 1000)
        c.stop()
        c.flags = ["--quota-backend-bytes=67108864", "--auto-compaction-retention=1s"]
        c.start()
        eventually(lambda: "64MiB" in quorumd(*settings).stdout)
        c.client().fill(5000, value=b"v" * 1000)
        eventually(lambda: "compacted" in c.ctl("get", "a", "--rev=3", check=False).stderr)

    def test_the_retention_of_a_new_cluster_does_not_wait_for_a_late_member(self):
        c = self.cluster(AS_ETCD, 3, ["--auto-compaction-retention=7h"])
        settings = ["settings", "--endpoint", c.url()]
        c.launch(0)
        c.launch(1)
        eventually(lambda: "7h" in quorumd(*settings).stdout)
        self.assertNotIn("--auto-compaction-retention takes effect when", c.log(0))
        c.launch(2)
        eventually(lambda: "7h" in quorumd("settings", "--endpoint", c.url(2)).stdout)

    def test_a_retention_that_the_leader_lacks_waits_and_says_so(self):
        c = self.cluster(AS_ETCD, 3)
        c.launch(0)
        c.launch(1)
        eventually(lambda: "storage.quota_bytes" in quorumd("settings", "--endpoint", c.url()).stdout)
        c.launch(2, "--auto-compaction-retention=7h")
        eventually(lambda: "--auto-compaction-retention takes effect when" in c.log(2))

    def test_large_requests(self):
        c = self.cluster(AS_ETCD, 3, ["--max-request-bytes=33554432", "--max-txn-ops=10000", "--election-timeout=2000"]).start()
        follower, away = ((c.leader() + n) % 3 for n in (1, 2))
        client, value = c.client(follower), os.urandom(10 * 2**20 - 1)
        client.write(*(put(b"%d" % n) for n in range(10_000)))
        c.kill(away)
        client.write(put(b"k", value))
        last = client.write({"request_put": {"key": b"k", "value": value, "prev_kv": True}})
        self.assertTrue([(e.kv.value, e.prev_kv.value) for e in client.events(last, prev_kv=True)] == [(value, value)])
        with self.assertRaisesRegex(grpc.RpcError, "too many operations"):
            client.write(*(put(b"%d" % n) for n in range(10_001)))
        with self.assertRaisesRegex(grpc.RpcError, "too large"):
            client.write(put(b"kk", value))
        quorumd("put", "native", "-", "--endpoint", c.url(follower), stdin="v" * 5_000_000)
        self.assertEqual(quorumd("get", "native", "--endpoint", c.url(follower)).stdout.count("v"), 5_000_000)
        c.ctl("snapshot", "save", c.folder / "large.db", at=follower)
        self.assertIn("10,002", quorumd("snapshot", "status", c.folder / "large.db").stdout)
        c.stop()
        c.flags = []  # the data does not depend on the limits
        c.start()
        for i in range(3):
            self.assertTrue(eventually(lambda i=i: c.client(i).range(key=b"k").kvs)[0].value == value)

    def test_the_printed_configuration_serves_the_same_data(self):
        c = self.cluster(AS_ETCD).start()
        c.ctl("put", "a", "1")
        c.stop()
        (c.folder / "quorumd.yaml").write_text(run([*c.words(), "--print-config"]).stdout)
        c.words = lambda _: [QUORUMD, "serve", "--config", c.folder / "quorumd.yaml"]
        c.launch(0)
        self.assertEqual(eventually(lambda: c.client().pairs()), {b"a": b"1"})


if __name__ == "__main__":
    unittest.main()
