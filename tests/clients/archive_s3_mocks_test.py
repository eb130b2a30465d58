"""`archive` with mocks of S3 and of AWS's roles, in a network namespace that has only loopback."""

import os
import pathlib
import time
import unittest

from archive_rig import RecoveryTest
from cluster import QUORUMD, eventually, free_port, need, run
from s3_mocks import HANG_UP, Proxy, Response, Roles, Store, refusal
from sites_rig import enter_namespace

USAGE, UNAVAILABLE = 64, 2


class MockedTest(RecoveryTest):
    def setUp(self):
        for name in [name for name in os.environ if name.startswith(("AWS_", "QUORUMD_S3_")) or name.lower().endswith("_proxy")]:
            del os.environ[name]
        self.begin()
        self.q("put", "k", "v")
        self.store, self.place = Store(self), "s3://bucket/a b"
        self.profile = pathlib.Path(self.c.file("profile"))
        os.environ.update(AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=str(self.profile), AWS_ENDPOINT_URL_S3=self.store.url)
        self.set_profile("aws_access_key_id = tester", "aws_secret_access_key = tester-secret")

    def set_profile(self, *lines):
        self.profile.write_text("\n".join(["[default]", *lines]))

    def fails(self, code, text, *options, **env):
        done = self.archive("status", *options, check=False, env=env)
        self.assertIn(text, done.stderr)
        self.assertEqual(done.returncode, code)
        self.assertNotIn("-secret", done.stderr)

    def reaches_the_store(self, *options, **env):
        self.fails(UNAVAILABLE, "holds no archive", *options, **env)

    def archive_several_parts(self):
        self.fill("a/", 1200, 10_000)
        self.archiver()
        self.assertEqual(self.verified()["keys"], 1201)

    def disturb_for(self, seconds, mock, response):
        """The time counts from the first request."""
        ends = []
        def disturb(_):
            ends.append(time.monotonic() + seconds)
            return response if time.monotonic() < ends[0] else None
        mock.disturb = disturb

    def uploads_begun(self):
        return [r for r in self.store.requests if r.method == "POST" and "uploads" in r.query]


class Requests(MockedTest):
    def test_a_bucket_with_object_lock_takes_objects_and_parts(self):
        self.archive_several_parts()
        self.assertEqual(len(self.uploads_begun()), 1)
        self.assertNotIn("fails", self.log.read_text())

    def test_an_outage_discards_neither_an_upload_nor_a_restore(self):
        def outage():
            return [refusal(500, "InternalError"), HANG_UP, refusal(400, "RequestTimeout"), Response(502, "<html>"),
                    refusal(503, "SlowDown", retry_after=2)]
        up, down, times = outage(), outage(), []
        def disturb(r):
            if r.query.get("partNumber") == "2":
                times.append(time.monotonic())
                return up.pop(0) if up else None
            return down.pop(0) if down and r.headers.get("range", "").startswith("bytes=5242880") else None
        self.store.disturb = disturb
        self.archive_several_parts()
        self.assertEqual((up, down, len(self.uploads_begun())), ([], [], 1))
        self.assertGreaterEqual(times[-1] - times[-2], 2)

    def test_the_end_of_an_upload_fails_late_and_then_loses_its_response(self):
        steps = [lambda _: refusal(200, "InternalError"), lambda _: Response(200, "  <?xml version='1.0'?><Complete"),
                 lambda r: self.store.answer(r) and HANG_UP]
        self.store.disturb = lambda r: steps.pop(0)(r) if steps and r.method == "POST" and "uploadId" in r.query else None
        self.archive_several_parts()
        self.assertEqual((steps, len(self.uploads_begun())), ([], 1))

    def test_an_upload_that_the_store_has_lost_is_no_success(self):
        steps = [lambda: self.store.uploads.clear()]
        self.store.disturb = lambda r: steps.pop()() if steps and r.method == "POST" and "uploadId" in r.query else None
        self.archive_several_parts()
        self.says("NoSuchUpload")
        self.assertEqual(len(self.uploads_begun()), 2)

    def test_a_refusal_is_not_repeated_and_an_endless_outage_ends(self):
        self.store.disturb = lambda _: refusal(403, "AccessDenied", "SlowDown\nRequestTimeout")
        self.fails(UNAVAILABLE, "status 403 AccessDenied: SlowDown RequestTimeout")
        self.assertEqual(len(self.store.requests), 1)
        self.store.disturb = lambda _: refusal(503, "SlowDown", retry_after=86400)
        self.fails(UNAVAILABLE, "status 503 SlowDown", "--timeout", "2s")
        self.fails(UNAVAILABLE, "refused", "--s3-endpoint", f"http://127.0.0.1:{free_port('127.0.0.1')}", "--timeout", "10m")

    def test_a_listing_that_is_no_sound_xml_is_refused(self):
        for body in ("<ListBucketResult><Contents></ListBucketResult>", "<html/>",
                     '<!DOCTYPE a [<!ENTITY e "x">]><ListBucketResult>&e;</ListBucketResult>'):
            self.store.disturb = lambda _, body=body: Response(200, body)
            self.fails(UNAVAILABLE, "sends no listing")

    def test_an_empty_variable_names_no_bucket(self):
        self.place = "s3:///bucket"
        self.fails(USAGE, "names no bucket")
        self.assertEqual(self.store.requests, [])

    def test_a_wrong_clock_is_corrected_once(self):
        for self.store.ahead_s in (7200, -7200):
            self.store.requests.clear()
            self.reaches_the_store()
            self.assertEqual(len(self.store.requests), 2)
        self.store.requests.clear()
        self.store.signers.clear()
        archiver = self.archiver()
        archiver.terminate()
        self.assertEqual(archiver.wait(), 0)
        self.assertEqual(len(self.store.requests), len(self.store.signers) + 1)

    def test_each_new_object_asks_for_server_side_encryption(self):
        self.fails(USAGE, "must be AES256", QUORUMD_S3_SSE="yes")
        self.fails(USAGE, "needs QUORUMD_S3_SSE=aws:kms", QUORUMD_S3_KMS_KEY="alias/a")
        os.environ.update(QUORUMD_S3_SSE="aws:kms", QUORUMD_S3_KMS_KEY="alias/a")
        self.restart()  # a member may share the archiver's environment
        self.archive_several_parts()
        creating = [r for r in self.store.requests if r.method == "PUT" and not r.query] + self.uploads_begun()
        self.assertEqual({(r.method, r.headers["x-amz-server-side-encryption"], r.headers["x-amz-server-side-encryption-aws-kms-key-id"])
                          for r in creating}, {("PUT", "aws:kms", "alias/a"), ("POST", "aws:kms", "alias/a")})


class Proxies(MockedTest):
    def setUp(self):
        super().setUp()
        self.proxy = Proxy(self)
        self.address = f"127.0.0.1:{self.proxy.server_port}"

    def test_plain_requests_go_to_the_proxy_unless_the_host_is_exempt(self):
        os.environ["http_proxy"] = f"http://ann:p%40ss-secret@{self.address}"
        self.reaches_the_store()
        os.environ["AWS_ENDPOINT_URL_S3"] = f"http://store.test:{self.store.server_port}"
        self.fails(UNAVAILABLE, "store.test", NO_PROXY="other,.test")
        self.assertEqual(self.proxy.requests, [])
        self.fails(UNAVAILABLE, "status 407", http_proxy=f"ann:wrong-secret@{self.address}")
        self.fails(USAGE, "HTTP_PROXY must be", http_proxy=f"socks5://ann:wrong-secret@{self.address}")
        self.archive_several_parts()

    def test_tls_goes_through_a_tunnel_and_verifies_the_store(self):
        for words in (("ca",), ("issue", "store", "--host", "store.test")):
            run([QUORUMD, "cert", *words, "--dir", self.c.folder])
        self.store = Store(self, self.c.file("store"))
        os.environ.update(HTTPS_PROXY=f"http://ann:p%40ss-secret@{self.address}/", AWS_CA_BUNDLE=self.c.file("ca.crt"),
                          AWS_ENDPOINT_URL_S3=f"https://store.test:{self.store.server_port}")
        self.fails(UNAVAILABLE, "refuses the tunnel with status 407", HTTPS_PROXY=f"ann:wrong-secret@{self.address}")
        self.fails(UNAVAILABLE, "certificate", "--s3-endpoint", f"https://other.test:{self.store.server_port}")
        self.assertEqual(self.store.requests, [])
        self.disturb_for(5, self.proxy, Response(503))
        self.reaches_the_store()
        self.archiver()
        self.assertEqual(self.verified()["keys"], 1)
        self.assertEqual({r.method for r in self.proxy.requests}, {"CONNECT"})
        self.assertFalse(any("proxy-authorization" in r.headers for r in self.store.requests))


class Credentials(MockedTest):
    def setUp(self):
        super().setUp()
        self.roles = Roles(self, self.store)
        self.set_profile()
        self.token = pathlib.Path(self.c.file("token"))
        self.token.write_text(self.roles.token + "\n")
        os.environ["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = self.roles.url

    def signs_with_a_new_key(self, known):
        eventually(lambda: self.q("put", "k", "v") and set(self.store.signers) - known)

    def renews(self):
        """The store accepts expired keys, so only their time can cause a renewal. The token changes before it."""
        self.roles.life_s = 3
        self.archiver()
        self.roles.token = "second-secret+token"
        self.token.write_text(self.roles.token)
        self.signs_with_a_new_key(set(self.store.keys))
        self.assertEqual(self.verified()["keys"], 1)
        self.assertNotIn("-secret", self.log.read_text())

    def test_a_credential_process(self):
        self.set_profile(f"credential_process = curl -s '{self.roles.url}/process'")
        self.renews()

    def test_a_web_identity(self):
        os.environ.update(AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token), AWS_ENDPOINT_URL_STS=self.roles.url)
        self.fails(USAGE, "needs a role")
        self.fails(UNAVAILABLE, "STS: status 400 InvalidIdentityToken", AWS_ROLE_ARN="other")
        os.environ["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/archiver"
        self.fails(UNAVAILABLE, "cannot read the file", AWS_WEB_IDENTITY_TOKEN_FILE=self.roles.token)
        self.renews()

    def test_throttling_by_sts_is_retried(self):
        self.disturb_for(5, self.roles, Response(400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>"))
        self.reaches_the_store(AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token), AWS_ENDPOINT_URL_STS=self.roles.url,
                               AWS_ROLE_ARN="arn:aws:iam::1:role/archiver")

    def test_a_wrong_profile_does_not_sign_with_another_identity(self):
        os.environ.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{self.roles.url}/container",
                          AWS_CONTAINER_AUTHORIZATION_TOKEN=self.roles.token)
        self.fails(USAGE, "the profile 'typo'", AWS_PROFILE="typo")
        keys = ("aws_access_key_id = tester", "aws_secret_access_key = tester-secret")
        for lines in ((), keys, (*keys, "source_profile = default"), ("credential_process = true",), ("credential_source = Environment",)):
            self.set_profile("role_arn = arn:aws:iam::1:role/archiver", *lines)
            self.fails(USAGE, "does not support role_arn")
        self.assertEqual((self.store.requests, self.roles.requests), ([], []))
        self.set_profile("[profile  empty]")
        self.reaches_the_store(AWS_PROFILE="empty")

    def test_a_profile_that_is_not_text_is_an_error(self):
        self.profile.write_bytes("[default]\nregion = eu-west-1\n".encode("utf-16-le"))
        self.fails(USAGE, f"{self.profile}: it has a zero byte at its start")
        self.assertEqual(self.store.requests, [])

    def test_a_containers_endpoint(self):
        os.environ["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = f"{self.roles.url}/container"
        self.fails(UNAVAILABLE, "status 401", AWS_CONTAINER_AUTHORIZATION_TOKEN="wrong-secret")
        self.fails(USAGE, "one line", AWS_CONTAINER_AUTHORIZATION_TOKEN="a-secret\r\nb: c")
        self.reaches_the_store(AWS_CONTAINER_AUTHORIZATION_TOKEN=self.roles.token)
        os.environ["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = str(self.token)
        self.renews()

    def test_the_instance_profile_needs_its_option(self):
        self.fails(USAGE, "QUORUMD_S3_INSTANCE_PROFILE=true")
        self.assertEqual(self.roles.requests, [])
        os.environ["QUORUMD_S3_INSTANCE_PROFILE"] = "true"
        self.renews()

    def test_a_revoked_token_is_replaced_without_a_failure(self):
        os.environ.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{self.roles.url}/container",
                          AWS_CONTAINER_AUTHORIZATION_TOKEN=self.roles.token)
        self.archiver()
        self.assertEqual(len(self.roles.requests), 1)
        self.store.keys[self.store.signers[-1]] = ("", "revoked")
        self.signs_with_a_new_key(set(self.store.keys))
        self.assertEqual(len(self.roles.requests), 2)
        self.assertNotIn("fails", self.log.read_text())

    def test_a_bad_process_shows_no_secret(self):
        for command, text in (("echo a-secret; echo a-secret >&2; exit 3", "exit code 3"), ("echo a-secret", "no valid JSON"),
                              ("yes a-secret", "more than 64 KiB"), ("./a-secret", "exit code 127")):
            self.set_profile(f"credential_process = {command}")
            self.fails(UNAVAILABLE, text)
        self.assertEqual(self.store.requests, [])

    def test_a_hanging_process_is_killed_with_its_children(self):
        pids = pathlib.Path(self.c.file("pids"))
        self.set_profile(f"credential_process = sleep 600 & echo $! >>{pids}; wait")
        def have_ended():
            return all(run(["ps", "-o", "stat=", "-p", pid], check=False).stdout[:1] in ("", "Z") for pid in pids.read_text().split())
        self.fails(UNAVAILABLE, "does not end within --timeout", "--timeout", "1s")
        eventually(have_ended)

    def test_keys_in_the_profile_may_have_quotes_and_may_change(self):
        self.set_profile('aws_access_key_id = "tester"', "aws_secret_access_key = 'tester-secret'")
        self.archiver()
        self.store.keys["next"] = ("next-secret", None)
        self.set_profile("aws_access_key_id = next", "aws_secret_access_key = next-secret")
        self.signs_with_a_new_key({"tester"})
        self.assertIn("next", self.store.signers)


if __name__ == "__main__":
    need("unshare", "ip", "curl", "ps")
    enter_namespace()
    unittest.main()
