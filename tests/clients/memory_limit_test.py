"""Members stay within their memory limit as the kernel measures it, and history stops no put."""

import base64
import contextlib
import http.client
import json
import pathlib
import queue
import re
import resource
import unittest
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import grpc

from cluster import QUORUMD, STEADY, Cluster, eventually, is_sanitized, noise, only_if, run

LIMIT_MIB = 128
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def b64(text):
    return base64.b64encode(text.encode()).decode()


class Limited(Cluster):
    """Only the last member has the limit."""

    def settings_of(self, i):
        return (f"runtime.memory_bytes={LIMIT_MIB}MiB",) if i == self.nodes - 1 else ()

    def admin(self, *words, **how):
        return run([QUORUMD, "--socket", self.file("n1.sock"), "--timeout=60s", *words], timeout=200, **how)

    def bench(self, *words):
        return self.cli(0, "bench", "put", "--timeout=60s", *words, timeout=200)

    def peak_mib(self):
        status = pathlib.Path(f"/proc/{self.processes[-1].pid}/status").read_text("utf-8")
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10

    def gather(self, crowd, at=0, most=2000, padding=""):
        """Opens watches on as many connections as the member admits, but stays below limits.clients_max."""
        for _ in range(most):
            watcher = crowd.enter_context(contextlib.closing(http.client.HTTPConnection(self.client(at), timeout=60)))
            watcher.request("POST", "/v3/watch", json.dumps({"create_request": {"key": b64("w")}, "padding": padding}))
            answer = crowd.enter_context(watcher.getresponse())
            if answer.status != 200 or b"created" not in answer.readline():
                return

    def post(self, path, body):
        """Returns the error, or None."""
        try:
            with DIRECT.open(f"http://{self.client(0)}/v3/{path}", json.dumps(body).encode(), 60):
                return None
        except urllib.error.HTTPError as refusal:
            return json.load(refusal)["error"]


@only_if(not is_sanitized())  # a sanitizer keeps freed memory
class MemoryLimit(unittest.TestCase):
    def cluster(self, nodes, *settings):
        return self.enterContext(contextlib.closing(Limited("memory", nodes, (*STEADY, *settings))))

    def allow_many_files(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))

    def test_a_replay(self):
        c = self.cluster(1)
        c.bench("--total=560000", "--clients=1024", "--value-size=256", "--key-space=10000")
        before = c.peak_mib()
        c.stop(0)
        c.start(0)
        eventually(lambda: c.healthy(0), 120)
        self.assertLess(c.peak_mib(), before + 24)

    def test_a_quiet_group_beside_a_busy_one(self):
        """One stream carries the entries of both, and the quiet group's stay in the cache."""
        c = self.cluster(3, "keyspaces.groups=2", "history.bytes_max=1MiB")
        c.admin("member", "update", "n1", "--priority=90")
        made = {name: c.admin("-w", "json", "keyspace", "create", name, "--open", "--quota=2MiB").stdout for name in "abcd"}
        busy = next(name for name, text in made.items() if json.loads(text)["group"] == 2)
        eventually(lambda: "2 groups: n1 leads" in (said := c.admin("status").stderr) and "; n" not in said)
        before = c.peak_mib()
        with ThreadPoolExecutor(1) as pool:
            flood = pool.submit(c.bench, "--keyspace", busy, "--total=60000", "--clients=128", "--value-size=4000", "--key-space=10")
            while not flood.done():
                self.assertIsNone(c.post("kv/put", {"key": b64("small")}))
            flood.result()
        self.assertLess(c.peak_mib(), before + 40)

    def test_puts_among_reads_while_a_member_is_away(self):
        """The leader caches the entries for that member, and each shares its chunk with reads."""
        c = self.cluster(3)
        c.admin("leader", "transfer", "n3")
        c.stop(0)
        before = c.peak_mib()
        link = self.enterContext(contextlib.closing(http.client.HTTPConnection(c.client(2), timeout=60)))
        calls = [("put", json.dumps({"key": b64("k")}))] + [("range", json.dumps({"key": b64("r" * 2000)}))] * 4
        for call, body in calls * 5000:
            link.request("POST", f"/v3/kv/{call}", body)
            self.assertIn(b"header", link.getresponse().read())
        self.assertLess(c.peak_mib(), before + 16)

    def test_passwords(self):
        c = self.cluster(1)
        before = c.peak_mib()
        for path, body in (("user/add", {"name": "root", "password": "secret"}), ("user/grant", {"user": "root", "role": "root"}),
                           ("enable", {}), ("authenticate", {"name": "root", "password": "secret"})):
            self.assertIsNone(c.post(f"auth/{path}", body))
        self.assertIsNotNone(c.post("auth/authenticate", {"name": "nobody", "password": "secret"}))
        self.assertLess(c.peak_mib(), before + 16)

    def test_copies_of_a_stored_value(self):
        c = self.cluster(1)
        for n in range(20):
            c.admin("put", f"k{n}", "-", stdin=noise(1_000_000))
        copies = {"success": [{"request_put": {"key": b64(f"k{n}"), "ignore_value": True}} for n in range(8)]}
        with ThreadPoolExecutor(64) as pool:
            self.assertEqual(set(pool.map(lambda _: c.post("kv/txn", copies), range(128))), {None})
        self.assertLess(c.peak_mib(), LIMIT_MIB)

    def test_idle_connections(self):
        c = self.cluster(1)
        before = c.peak_mib()
        for _ in range(800):
            idle = self.enterContext(contextlib.closing(http.client.HTTPConnection(c.client(0), timeout=60)))
            idle.request("POST", "/v3/kv/range", json.dumps({"key": b64("k")}))
            self.assertIn(b"header", idle.getresponse().read())
        self.assertLess(c.peak_mib(), before + 32)

    def test_open_streams_keep_no_memory_of_their_requests(self):
        c = self.cluster(1)
        before, streams = c.peak_mib(), 100
        c.gather(self.enterContext(contextlib.ExitStack()), most=streams, padding="x" * (1 << 20))
        channel = self.enterContext(grpc.insecure_channel(c.client(0), [("grpc.enable_http_proxy", 0)]))
        for path, request in (("Lease/LeaseKeepAlive", b"\x08\x01"), ("Watch/Watch", b"\x0a\x03\x0a\x01w")):
            for _ in range(streams):
                requests = queue.SimpleQueue()
                self.addCleanup(requests.put, None)
                requests.put(request + b"\x7a\x80\x80\x20" + bytes(1 << 19))  # an unknown field of 512 KiB
                answers = channel.stream_stream(f"/etcdserverpb.{path}")(iter(requests.get, None))
                self.addCleanup(answers.cancel)
                self.assertTrue(next(answers))
        self.assertLess(c.peak_mib(), before + 32)

    def test_a_crowd_stops_no_put_whether_it_comes_before_the_keys_or_after(self):
        self.allow_many_files()
        for comes_first, said in ((True, "the keys need its memory"), (False, "as many as fit into memory")):
            with self.subTest(comes_first=comes_first), contextlib.ExitStack() as crowd:
                c = crowd.enter_context(contextlib.closing(Limited("memory", 1, STEADY)))
                if comes_first:
                    c.gather(crowd)
                c.admin("import", "-", stdin="".join(f"k{n}\t{noise(1000)}\n" for n in range(36_000)))
                if not comes_first:
                    c.gather(crowd)
                c.admin("put", "beside", "1")
                eventually(lambda c=c, said=said: said in c.log(0))
                self.assertLess(c.peak_mib(), LIMIT_MIB)

    def test_a_crowd_at_a_follower_leaves_room_for_a_burst(self):
        """The leader cannot hear of the follower's heap before the burst has arrived."""
        self.allow_many_files()
        c = self.cluster(3, "limits.clients_max=5000")
        c.admin("leader", "transfer", "n1")
        for n in range(8):
            c.admin("put", f"k{n}", "-", stdin=noise(1_000_000))
        c.gather(self.enterContext(contextlib.ExitStack()), at=2, most=4000)
        self.assertLess(c.peak_mib(), LIMIT_MIB - 42)  # the capacity
        copies = {"success": [{"request_put": {"key": b64(f"k{n}"), "ignore_value": True}} for n in range(8)]}
        with ThreadPoolExecutor(32) as pool:
            self.assertEqual(set(pool.map(lambda _: c.post("kv/txn", copies), range(128))), {None})
        self.assertLess(c.peak_mib(), LIMIT_MIB)

    def test_groups_that_were_full_one_after_the_other(self):
        c = self.cluster(3, "keyspaces.groups=4")
        c.admin("leader", "transfer", "n1")
        names = {json.loads(c.admin("-w", "json", "keyspace", "create", name).stdout)["group"]: name for name in "abcdefgh"}
        self.assertEqual(len(names), 4)
        for is_away in (False, True):
            if is_away:
                c.stop(2)
            for name in names.values():
                c.admin("--keyspace", name, "import", "-", stdin="".join(f"k{n}\t{noise(100_000)}\n" for n in range(360)))
                c.admin("--keyspace", name, "del", "k", "--prefix")
            if not is_away:
                c.stop(2)
            c.start(2)
            for name in names.values():
                eventually(lambda name=name: run([QUORUMD, "--socket", c.file("n3.sock"), "--keyspace", name, "put", "a", "b"]))
            self.assertLess(c.peak_mib(), LIMIT_MIB)

    def test_permissions_count_towards_the_capacity(self):
        c = self.cluster(1)
        c.admin("import", "-", stdin="".join(f"k{n}\t{noise(1_000_000)}\n" for n in range(40)))
        c.admin("role", "add", "r")
        grants = ({"name": "r", "perm": {"key": b64(f"{n:01000}"), "range_end": b64(f"{n + 1:01000}")}} for n in range(4000))
        self.assertIn("space exceeded", str(next(filter(None, (c.post("auth/role/grant", grant) for grant in grants)), None)))
        c.admin("role", "delete", "r")
        eventually(lambda: c.admin("put", "again", "1"))

    def test_the_histories_of_many_tenants(self):
        c = self.cluster(1)
        for n in range(50):
            c.admin("keyspace", "create", f"t{n}")
            c.admin("--keyspace", f"t{n}", "put", "a", "-", stdin=noise(1_000_000))
            c.admin("--keyspace", f"t{n}", "put", "a", "v")

    def test_a_tenant_that_overwrites_most_of_its_quota(self):
        c = self.cluster(1)
        c.admin("keyspace", "create", "blue", "--quota=4MiB")
        for n in range(90):
            c.admin("--keyspace", "blue", "put", f"k{n % 30}", "-", stdin=noise(100_000))
        self.assertNotIn("quota", c.admin("--keyspace", "blue", "status").stderr)

    def test_deletions_leave_no_gaps_in_the_heap_of_a_follower_or_in_its_replay(self):
        """Each round leaves a few values on all pages of one size class."""
        c = self.cluster(3, "history.bytes_max=1MiB", "history.deletion_grace=0s", "storage.snapshot_every_bytes=1GiB")
        c.admin("leader", "transfer", "n1")
        for size in (200, 300, 400, 500, 600, 700, 800, 950):
            lines = "".join(f"{'kept' if n % 8 == 0 else 'gone'}/{size}/{n}\t{noise(size)}\n" for n in range(14_000_000 // size))
            c.admin("import", "-", stdin=lines)
            c.admin("del", "gone/", "--prefix")
        self.assertLess(c.peak_mib(), LIMIT_MIB)
        c.kill(2)
        c.start(2)
        eventually(lambda: c.cli(2, "put", "again", "1"), 120)
        self.assertLess(c.peak_mib(), LIMIT_MIB)

    def test_an_emptied_store_takes_its_whole_capacity_again(self):
        c = self.cluster(1)
        c.admin("import", "-", stdin="".join(f"a/{n:0998}\tv\n" for n in range(35_000)))
        c.admin("del", "a/", "--prefix")
        c.admin("import", "-", stdin="".join(f"b/{n}\t{noise(20_000)}\n" for n in range(2000)))
        c.admin("put", "again", "1")

    def test_a_member_has_no_huge_pages(self):
        self.assertRegex(pathlib.Path(f"/proc/{self.cluster(1).processes[0].pid}/status").read_text("utf-8"), r"THP_enabled:\s*0")

    def test_a_restore_that_does_not_fit_is_refused(self):
        c = self.enterContext(contextlib.closing(Cluster("memory", 1, STEADY)))
        c.cli(0, "import", "-", stdin="".join(f"k{n}\t{noise(1_000_000)}\n" for n in range(50)))
        c.cli(0, "snapshot", "save", c.file("backup"))
        restore = [QUORUMD, "snapshot", "restore", c.file("backup"), "--data-dir", c.file("new")]
        refusal = run([*restore, "--set", "runtime.memory_bytes=32MiB"], check=False)
        self.assertIn("the member's limit of 32 MiB", refusal.stderr)
        self.assertFalse(pathlib.Path(c.file("new")).exists())
        run([*restore, "--set", "runtime.memory_bytes=256MiB"])


if __name__ == "__main__":
    unittest.main()
