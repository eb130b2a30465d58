"""`archive` with a real MinIO on loopback."""

import http.server
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time
import unittest
import urllib.request

from archive_rig import RecoveryTest
from cluster import QUORUMD, eventually, free_port, freeze, need, run
from sites_rig import enter_namespace

MINIO = os.environ.get("MINIO") or str(pathlib.Path(__file__).resolve().parents[2] / "build/minio/bin/minio")
USER, SECRET = "tester", "a/secret+word"


class Relay(http.server.BaseHTTPRequestHandler):
    """Passes requests on to MinIO. Every third one fails, and all writes do while the store is full."""

    def relay(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.count += 1
        if self.server.count % 3 == 0 or (self.server.full and self.command == "PUT"):
            self.send_error(507 if self.server.full else 503)
            return
        self.server.before(self)
        request = urllib.request.Request(self.server.target + self.path, body or None, dict(self.headers), method=self.command)
        try:
            answer = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        self.send_response(answer.status)
        self.end_headers()
        self.wfile.write(answer.read())

    do_GET = do_PUT = do_DELETE = relay

    def log_message(self, *_):
        pass


class S3(RecoveryTest):
    def serve(self, scheme):
        folder = pathlib.Path(self.c.file("minio"))
        (folder / "data/bucket").mkdir(parents=True)
        for words in (("ca",), ("issue", "store", "--host", "127.0.0.1")):
            run([QUORUMD, "cert", *words, "--dir", str(folder)])
        if scheme == "https":
            (folder / "store.crt").rename(folder / "public.crt")
            (folder / "store.key").rename(folder / "private.key")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.port = probe.getsockname()[1]
        self.minio = self.spawn([MINIO, "server", "--quiet", "--certs-dir", folder, "--address", f"127.0.0.1:{self.port}", folder / "data"],
                                env={"HOME": folder, "MINIO_ROOT_USER": USER, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off",
                                     "MINIO_UPDATE": "off", "MINIO_DOMAIN": "store.test", "MINIO_KMS_SECRET_KEY": f"key:{'A' * 43}="},
                                stderr=subprocess.DEVNULL)
        (folder / "credentials").write_text(f"[default]\r\naws_access_key_id = {USER}\r\naws_secret_access_key={SECRET}\r\n")
        for name in [name for name in os.environ if name.startswith(("AWS_", "QUORUMD_S3_")) or name.lower().endswith("_proxy")]:
            del os.environ[name]
        self.url = f"{scheme}://127.0.0.1:{self.port}"
        os.environ.update(AWS_SHARED_CREDENTIALS_FILE=str(folder / "credentials"), AWS_CONFIG_FILE=os.devnull, AWS_ENDPOINT_URL=self.url)
        self.place, self.store_options = "s3://bucket/a b&c/d", ("--s3-cacert", str(folder / "ca.crt"))
        eventually(lambda: self.assertIn("holds no archive", self.archive("status", check=False).stderr) or True)

    def archiver_behind_relay(self, *options):
        relay = http.server.ThreadingHTTPServer(("127.0.0.1", free_port("127.0.0.1")), Relay)
        relay.count, relay.full, relay.target, relay.before = 0, False, self.url, lambda _: None
        relay.handle_error = lambda *_: None  # the archiver hangs up on a silent store
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        return relay, self.archiver(*options, "--s3-endpoint", f"http://127.0.0.1:{relay.server_port}")

    def test_a_rollback_is_noticed_after_a_late_head_and_a_failed_check(self):
        self.begin()
        self.serve("http")
        relay, slow = self.archiver_behind_relay("--timeout", "2s")
        is_held, may_go, has_killed = threading.Event(), threading.Event(), threading.Event()
        def disturb(request):
            if request.command == "PUT" and request.path.endswith("/head"):
                is_held.set()
                may_go.wait()
            elif "start-after" in request.path and may_go.is_set() and not has_killed.is_set():
                self.c.kill(0)
                has_killed.set()
        relay.before = disturb
        self.put(1)
        self.assertTrue(is_held.wait(30))
        freeze(slow)
        self.restart(self.copy)
        self.put(5)
        self.archiver().kill()
        history = self.verified()["history"]
        may_go.set()
        self.restart(self.roll_back)
        self.put(2)
        slow.send_signal(signal.SIGCONT)
        self.assertTrue(has_killed.wait(30))
        time.sleep(3)  # its question times out, which it need not report
        self.c.start(0)
        self.says("has a gap")
        self.caught_up()
        self.assertEqual((self.verified("--history", history)["keys"], self.verified()["keys"]), (5, 2))

    def test_a_cluster_loses_all_its_disks_and_returns(self):
        self.begin(nodes=3)
        self.serve("https")
        self.fill("a/", 3000, 10_000)  # several parts
        archiver = self.archiver()
        self.fill("b/", 3000, 10_000)
        self.q("del", "--prefix", "a/001")
        before = self.keys()
        archiver.terminate()
        self.assertEqual(archiver.wait(), 0)
        self.lose_all_disks()
        self.start_from(self.restored())
        self.assertTrue(self.keys() == before)
        wrong = {"AWS_ACCESS_KEY_ID": USER, "AWS_SECRET_ACCESS_KEY": "wrong"}
        self.assertIn("SignatureDoesNotMatch", self.archive("status", env=wrong, check=False).stderr)
        self.store_options = ()
        self.assertIn("not trusted", self.archive("status", check=False).stderr)

    def test_a_listing_of_several_pages_with_the_bucket_in_the_host(self):
        self.begin()
        self.serve("http")
        self.place = "s3://bucket"
        self.q("put", "k", "v")
        self.archiver()
        run(["curl", "-fsS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{USER}:{SECRET}", "-X", "PUT", "-d", "",
             f"{self.url}/bucket/{self.verified()['history']}/0-[1-1100]"], timeout=200)
        pathlib.Path(self.c.file("hosts")).write_text("127.0.0.1 bucket.store.test\n")
        self.assertIn("1 key in", run([
            "unshare", "-rm", "sh", "-c", f'mount --bind {self.c.file("hosts")} /etc/hosts && exec "$@"', "sh", QUORUMD, "archive", "verify",
            "--from", self.place, "--s3-style", "virtual", "--s3-endpoint", f"http://store.test:{self.port}"]).stdout)

    def test_a_bucket_with_object_lock_and_server_side_encryption(self):
        self.begin()
        self.serve("http")
        def curl(path, *words):
            return run(["curl", "-fsS", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{USER}:{SECRET}", *words, self.url + path]).stdout
        curl("/locked", "-X", "PUT", "-d", "", "-H", "x-amz-bucket-object-lock-enabled: true")
        self.place = "s3://locked"
        os.environ.update(QUORUMD_S3_SSE="aws:kms", QUORUMD_S3_KMS_KEY="key")
        self.fill("a/", 1200, 10_000)  # several parts
        self.archiver()
        self.assertEqual(self.verified()["keys"], 1200)
        names = re.findall("<Key>(.*?)</Key>", curl("/locked"))
        self.assertGreaterEqual(len(names), 3)
        for name in names:
            self.assertIn("x-amz-server-side-encryption: aws:kms", curl(f"/locked/{name}", "-I").lower())

    def test_a_full_store_and_a_silent_one(self):
        self.begin()
        self.serve("http")
        relay, _ = self.archiver_behind_relay("--timeout", "1s")
        relay.full = True
        self.q("put", "a", "v")
        self.says("copying the log fails")
        self.says("status 507")
        self.says("The last good time")
        relay.full = False
        self.caught_up()
        freeze(self.minio)
        self.q("put", "b", "v")
        self.says("copying the log fails", 2)
        self.assertIn("timed out", self.archive("status", "--timeout", "200ms", check=False).stderr)
        self.minio.send_signal(signal.SIGCONT)
        self.caught_up()
        self.assertEqual(self.verified()["keys"], 2)


if __name__ == "__main__":
    need(MINIO, "unshare", "ip")
    enter_namespace()
    unittest.main()
