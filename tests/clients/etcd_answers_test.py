"""Answers that etcd's runbooks, dashboards and newer versions rely on."""

import base64
import json
import re
import subprocess
import unittest
import urllib.error
import urllib.request

from cluster import PATIENCE, QUORUMD, Cluster, eventually, need, run

need("etcdctl")

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
COMPACTED = "etcdserver: mvcc: required revision has been compacted"


def b64(text):
    return base64.b64encode(text.encode()).decode()


class Answers(unittest.TestCase):
    def start(self, *settings, nodes=1):
        self.cluster = Cluster("answers", nodes, settings)
        self.addCleanup(self.cluster.close)
        return self.cluster

    def get(self, path, at=0):
        return DIRECT.open(f"http://{self.cluster.client(at)}{path}", timeout=PATIENCE).read().decode()

    def post(self, path, body, at=0):
        """The answer, or the first message of a stream."""
        try:
            with DIRECT.open(f"http://{self.cluster.client(at)}/v3/{path}", json.dumps(body).encode(), PATIENCE) as answer:
                return json.loads(answer.readline())
        except urllib.error.HTTPError as refusal:
            return json.load(refusal)

    def ctl(self, *words, at=0):
        done = run(["etcdctl", "--command-timeout=30s", "--endpoints", self.cluster.client(at), *map(str, words)], check=False)
        return done.stdout + done.stderr

    def metric(self, series, at=0):
        return int(re.search(f"^{re.escape(series)} (.*)$", self.get("/metrics", at), re.MULTILINE)[1])


class Compaction(Answers):
    def overwrite(self):
        """Makes so much history that the cluster compacts it. Returns the compacted revision."""
        for _ in range(12):
            self.post("kv/put", {"key": b64("k"), "value": b64("v" * 200_000)})
        return eventually(lambda: (at := self.metric("etcd_debugging_mvcc_compact_revision")) >= 7 and at)

    def test_a_client_may_compact_what_the_cluster_has_compacted(self):
        c = self.start("history.bytes_max=1MiB", nodes=3)
        self.overwrite()
        self.assertEqual(self.ctl("compact", 3), "compacted revision 3\n")
        for at in range(3):
            self.assertIn(COMPACTED, self.ctl("compact", 3, at=at))
            self.assertIn(COMPACTED, self.ctl("compact", 2, at=at))
        self.assertIn(COMPACTED, self.ctl("get", "k", "--rev", 4))
        for i in range(3):
            c.kill(i)
        for i in range(3):
            c.start(i)
        eventually(lambda: all(c.healthy(i) for i in range(3)))
        self.assertIn(COMPACTED, self.ctl("compact", 3, at=1))
        self.assertEqual(self.ctl("compact", 4, at=2), "compacted revision 4\n")
        c.cli(0, "status", "--verify")

    def test_a_snapshot_keeps_who_has_compacted(self):
        c = self.start("history.bytes_max=1MiB")
        self.overwrite()
        self.ctl("compact", 3)
        c.cli(0, "snapshot", "save", f"{c.folder}/backup")  # the member takes a snapshot, and starts from it
        c.stop(0)
        c.start(0)
        eventually(lambda: c.healthy(0))
        self.assertIn(COMPACTED, self.ctl("compact", 3))
        self.assertEqual(self.ctl("compact", 4), "compacted revision 4\n")

    def test_a_watch_from_the_compacted_revision_survives_restarts_and_copies(self):
        c = self.start()
        for key in "abd":
            self.ctl("put", key, "1")
        self.post("kv/txn", {"success": [{"request_put": {"key": b64("c")}},
                                         {"request_delete_range": {"key": b64("a"), "range_end": b64("c")}},
                                         {"request_delete_range": {"key": b64("d")}}]})
        self.ctl("put", "b", "2")
        self.ctl("compact", 5)

        def events(*keyspace):
            words = [QUORUMD, "--endpoint", c.client(0), *keyspace, "watch", "", "--prefix", "--rev", "5", "-w", "json"]
            with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as watch:
                lines = [watch.stdout.readline() for _ in range(5)]
                watch.kill()
            return lines
        before = events()
        self.assertEqual(["delete" in line.lower() for line in before], [False, True, True, True, False])
        c.cli(0, "snapshot", "save", f"{c.folder}/own")
        self.ctl("snapshot", "save", f"{c.folder}/etcds")
        c.stop(0)
        c.start(0)
        eventually(lambda: c.healthy(0))
        self.assertEqual(events(), before)
        for name in ("own", "etcds"):
            run([QUORUMD, "--socket", f"{c.folder}/n1.sock", "keyspace", "create", name, "--open", "--from", f"{c.folder}/{name}"])
            self.assertEqual(events("--keyspace", name), before)

    def test_a_past_revision_keeps_its_hash(self):
        self.start()

        def hash_at(revision):
            answer = self.post("maintenance/hashkv", {"revision": revision})
            return answer.get("error") or (answer["hash"], int(answer["hash_revision"]))
        seen = []
        for n in range(150):
            self.post("kv/deleterange" if n % 5 == 4 else "kv/put", {"key": b64(f"k{n % 3}")})
            seen.append(hash_at(0))
        self.assertEqual([hash_at(revision) for _, revision in seen], seen)
        self.ctl("compact", 70)
        self.assertEqual((hash_at(69), hash_at(70)[1]), (COMPACTED, 70))

    def test_the_recipe_for_a_full_store(self):
        self.start("history.bytes_max=1MiB", "storage.quota_bytes=2MiB")
        keys = 0
        for size in (100_000, 1000):
            while "error" not in self.post("kv/put", {"key": b64(f"k{keys}"), "value": b64("v" * size)}):
                keys += 1
        self.assertIn("alarm:NOSPACE", self.ctl("alarm", "list"))
        self.ctl("del", "k", "--prefix")
        revision = int(self.post("maintenance/status", {})["header"]["revision"])
        eventually(lambda: self.metric("etcd_debugging_mvcc_compact_revision") == revision)
        self.assertEqual(self.ctl("compact", revision), f"compacted revision {revision}\n")
        self.assertIn("Finished defragmenting", self.ctl("defrag"))
        self.assertNotIn("Error", self.ctl("alarm", "disarm"))
        self.assertEqual(self.ctl("put", "k", "v"), "OK\n")


class Versions(Answers):
    def test_as_3_7(self):
        self.start("etcd.version=3.7.1", "storage.quota_bytes=1GiB")
        self.assertEqual(json.loads(self.get("/version")), {"etcdserver": "3.7.1", "etcdcluster": "3.7.0", "storage": "3.7.0"})
        status = eventually(lambda: (s := self.post("maintenance/status", {})).get("dbSizeQuota") and s)
        self.assertEqual((status["storageVersion"], status["dbSizeQuota"], status["downgradeInfo"]), ("3.7.0", str(2 ** 30), {}))
        self.assertEqual(self.metric('etcd_cluster_version{cluster_version="3.7"}'), 1)

    def test_an_empty_store_has_a_size(self):
        """etcdctl divides by it from 3.6 on."""
        self.start()
        status = self.post("maintenance/status", {})
        self.assertEqual((status["dbSize"], status["dbSizeInUse"]), ("1", "1"))
        self.assertEqual(self.metric("etcd_mvcc_db_total_size_in_bytes"), 1)

    def test_debug_vars(self):
        self.start()
        variables, status = json.loads(self.get("/debug/vars")), self.post("maintenance/status", {})
        self.assertEqual(variables["cmdline"], [QUORUMD])
        self.assertEqual(variables["file_descriptor_limit"], self.metric("os_fd_limit"))
        raft = variables["raft.status"]
        self.assertEqual((int(raft["id"], 16), raft["raftState"]), (int(status["leader"]), "StateLeader"))

    def test_as_3_5(self):
        self.start()
        self.assertNotIn("storageVersion", self.post("maintenance/status", {}))
        refused = self.post("watch", {"create_request": {"key": b64("k"), "start_revision": -1}})["result"]
        del refused["header"]
        self.assertEqual(refused, {"watch_id": "-1", "created": True, "canceled": True, "cancel_reason": COMPACTED})

    def test_as_3_4(self):
        self.start("etcd.version=3.4.23")
        self.assertNotIn("canceled", self.post("watch", {"create_request": {"key": b64("k"), "start_revision": -1}})["result"])


class Members(Answers):
    def test_a_new_voter_is_no_learner(self):
        c = self.start()
        added = self.post("cluster/member/add", {"peerURLs": [f"http://{c.peer(1)}"]})
        self.assertEqual(len(added["members"]), 2)
        self.assertNotIn("isLearner", json.dumps([added, self.post("cluster/member/list", {})]))

    def test_a_learner_stays_one_after_an_update(self):
        c = self.start()
        added = self.post("cluster/member/add", {"peerURLs": [f"http://{c.peer(1)}"], "isLearner": True})["member"]
        members = self.post("cluster/member/update", {"ID": added["ID"], "peerURLs": [f"http://{c.peer(2)}"]})["members"]
        self.assertIn({**added, "peerURLs": [f"http://{c.peer(2)}"]}, members)

    def test_a_learner_says_so_in_its_metrics(self):
        c = self.start()
        self.post("cluster/member/add", {"peerURLs": [f"http://{c.peer(1)}"], "isLearner": True})
        words = [QUORUMD, "serve", "--join", c.client(0), "--data-dir", f"{c.folder}/n2"]
        for setting in ("node.name=n2", f"listen.peer={c.peer(1)}", f"listen.client={c.client(1)}",
                        f"listen.admin={c.folder}/n2.sock"):
            words += ["--set", setting]
        c.processes.append(subprocess.Popen(words, stderr=subprocess.DEVNULL))
        eventually(lambda: [self.metric("etcd_server_is_learner", at) for at in (0, 1)] == [0, 1])

    def test_leadership_moves_to_the_leader_itself(self):
        self.start()
        leader = self.post("maintenance/status", {})["leader"]
        self.assertEqual(self.post("maintenance/transfer-leadership", {"targetID": leader}), {})


class Metrics(Answers):
    def test_the_series_of_etcds_dashboard_and_alerts(self):
        c = self.start(nodes=3)
        leader = c.leader()
        self.ctl("put", "k", "v", at=leader)
        text = self.get("/metrics", leader)
        for series in ("etcd_disk_backend_commit_duration_seconds_bucket", "etcd_disk_wal_fsync_duration_seconds_bucket",
                       "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes",
                       "etcd_network_client_grpc_received_bytes_total", "etcd_network_peer_sent_failures_total",
                       "etcd_network_peer_round_trip_time_seconds_bucket", "etcd_server_quota_backend_bytes",
                       "grpc_server_handling_seconds_bucket", 'grpc_server_handled_total{grpc_code="Unknown"', "os_fd_used",
                       'etcd_cluster_version{cluster_version="3.5"} 1', "etcd_server_is_learner 0",
                       "etcd_server_has_leader", "etcd_server_leader_changes_seen_total", "etcd_server_proposals_failed_total",
                       "etcd_network_client_grpc_sent_bytes_total", "etcd_network_peer_received_bytes_total",
                       "etcd_network_peer_sent_bytes_total", "grpc_server_started_total", "process_resident_memory_bytes",
                       "etcd_server_slow_apply_total", "etcd_server_heartbeat_send_failures_total",
                       "etcd_debugging_mvcc_current_revision 2"):
            self.assertIn(f"\n{series}", text)
        self.assertEqual(len(re.findall("^etcd_network_known_peers{.*} 1$", text, re.MULTILINE)), 3)
        eventually(lambda: len(re.findall("^etcd_network_active_peers{.*} 1$", self.get("/metrics", leader), re.MULTILINE)) == 2)

    def test_a_watch_counts_while_it_is_open_and_as_cancelled_afterwards(self):
        c = self.start()
        labels = 'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"'
        with subprocess.Popen(["etcdctl", "--endpoints", c.client(0), "watch", "k"]) as watch:
            try:
                eventually(lambda: self.metric("etcd_debugging_mvcc_watcher_total") == 1)
                self.assertEqual(self.metric(f'grpc_server_handled_total{{grpc_code="OK",{labels}}}'), 0)
            finally:
                watch.kill()
        eventually(lambda: self.metric(f'grpc_server_handled_total{{grpc_code="Canceled",{labels}}}') == 1)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
