"""JWTs that quorumd issues and PyJWT verifies, and the other way round."""

import base64
import hmac
import http.client
import json
import pathlib
import queue
import ssl
import time
import unittest

from cluster import QUORUMD, GuardedCluster, eventually, need, run

need("openssl", "etcdctl", "/usr/lib/python3/dist-packages/jwt")
import jwt

INVALID = "etcdserver: invalid auth token"


class Jwt(unittest.TestCase):
    def setUp(self):
        c = self.cluster = GuardedCluster("jwt", nodes=1)
        self.addCleanup(c.close)
        self.config = self.file("n1.yaml").read_text()
        self.connect()

    def connect(self):
        trust = ssl.create_default_context(cafile=self.cluster.ca)
        self.line = http.client.HTTPSConnection(self.cluster.client(0), context=trust, timeout=20)

    def file(self, name):
        return pathlib.Path(self.cluster.file(name))

    def make_key(self, name, kind):
        how = ["EC", "-pkeyopt", f"ec_paramgen_curve:{kind}"] if kind.startswith("P-") else [kind]
        private = run(["openssl", "genpkey", "-algorithm", *how]).stdout
        public = run(["openssl", "pkey", "-pubout"], stdin=private).stdout
        self.file(f"{name}.key").write_text(private)
        self.file(f"{name}.pub").write_text(public)
        return private, public

    def configure(self, method, signing, *more, **settings):
        c = self.cluster
        auth = {"jwt_method": method, "jwt_signing_key": c.file(signing), "jwt_keys": [c.file(m) for m in more], **settings}
        self.file("n1.yaml").write_text(f"{self.config}auth: {json.dumps(auth)}\n")
        before = c.log(0).count("reload: JWT")
        c.admin("reload")
        eventually(lambda: c.log(0).count("reload: JWT") > before)

    def post(self, path, body, **headers):
        self.line.request("POST", f"/v3/{path}", json.dumps(body), headers)
        return json.load(self.line.getresponse())

    def log_in(self):
        return self.post("auth/authenticate", {"name": "app", "password": "secret"})["token"]

    def error(self, token):
        return self.post("kv/put", {"key": "YXBwL2E="}, Authorization=f"Bearer {token}").get("error")

    def test_every_method(self):
        for kind, methods in (("RSA", "RS256 RS384 RS512 PS256 PS384 PS512"), ("P-256", "ES256"), ("P-384", "ES384"),
                              ("P-521", "ES512"), ("ED25519", "EdDSA")):
            private, public = self.make_key(kind, kind)
            for method in methods.split():
                self.configure(method, f"{kind}.key")
                own = self.log_in()
                claims = jwt.decode(own, public, [method])
                self.assertEqual(claims["username"], "app")
                self.assertAlmostEqual(claims["exp"], time.time() + 300, delta=30)
                self.assertIsNone(self.error(own))
                self.assertIsNone(self.error(jwt.encode({"username": "ann"}, private, method)))
        c = self.cluster
        run(["etcdctl", "--endpoints", c.urls(), "--cacert", c.ca, "--user", "app:secret", "put", "app/a", "1"])
        self.assertEqual(run([QUORUMD, "--endpoint", c.urls(), "--cacert", c.ca, "--jwt", own, "get", "app/a"]).stdout, "1\n")

    def test_bad_tokens(self):
        private, public = self.make_key("a", "RSA")
        self.configure("RS256", "a.key")
        root = {"username": "root"}
        head, _, signature = self.log_in().split(".")
        keyed = jwt.encode(root, "x", "HS256").rsplit(".", 1)[0]  # the public key as a shared secret
        digest = base64.urlsafe_b64encode(hmac.digest(public.encode(), keyed.encode(), "sha256")).decode().rstrip("=")
        claims = ({}, {"username": 7}, {**root, "exp": 1}, {**root, "exp": "never"}, {**root, "nbf": time.time() + 600})
        for token in (jwt.encode(root, None, "none"), f"{keyed}.{digest}", jwt.encode(root, private, "PS256"),
                      jwt.encode(root, self.make_key("b", "RSA")[0], "RS256"), f"{head}.{keyed.split('.')[1]}.{signature}",
                      jwt.encode(root, private, "RS256", {"kid": "b"}), "..",
                      jwt.decode(self.log_in(), public, ["RS256"])["quorumd_login"],
                      *(jwt.encode(each, private, "RS256") for each in claims)):
            self.connect()
            self.assertEqual(self.error(token), INVALID, token)
        brief = jwt.encode({**root, "exp": time.time() + 4, "revision": 1}, private, "RS256")
        self.assertIsNone(self.error(brief))
        eventually(lambda: self.error(brief) == INVALID)

    def test_audience_issuer_and_revision(self):
        private, _ = self.make_key("a", "P-256")

        def works(**claims):
            self.connect()
            return self.error(jwt.encode({"username": "ann", **claims}, private, "ES256")) is None

        self.configure("ES256", "a.key")
        self.assertTrue(works(iat=int(time.time()), iss="any", revision=1))
        self.assertFalse(works(aud="billing"))
        self.assertFalse(works(iat=int(time.time()) + 600))
        self.configure("ES256", "a.key", jwt_audiences=["quorumd"], jwt_issuers=["https://sso"], jwt_check_revision=True)
        good = {"aud": "quorumd", "iss": "https://sso"}
        self.assertTrue(works(**good))
        self.assertTrue(works(**{**good, "aud": ["billing", "quorumd"]}))
        for wrong in ({"aud": "billing"}, {"aud": []}, {"aud": 7}, {"iss": "other"}, {"revision": 1}, {"revision": "x"}):
            self.assertFalse(works(**{**good, **wrong}), wrong)
        self.assertFalse(works(iss="https://sso"))
        self.assertFalse(works(aud="quorumd"))
        own = self.log_in()
        self.assertIsNone(self.error(own))
        self.cluster.admin("role", "add", "other")
        self.assertEqual(self.error(own), INVALID)

    def test_calls_on_an_open_connection(self):
        need("/usr/lib/python3/dist-packages/etcd3")
        import grpc
        from etcd3 import etcdrpc
        c = self.cluster
        private, _ = self.make_key("sso", "P-256")
        self.make_key("a", "P-256")
        self.configure("ES256", "a.key", "sso.pub")
        line = grpc.secure_channel(c.client(0), grpc.ssl_channel_credentials(pathlib.Path(c.ca).read_bytes()),
                                   [("grpc.enable_http_proxy", 0)])
        self.addCleanup(line.close)

        def stream(call, token):
            requests = queue.Queue()
            self.addCleanup(requests.put, None)
            return requests, call(iter(requests.get, None), metadata=[("token", token)], timeout=30)

        def refusal(ask):
            try:
                ask()
            except grpc.RpcError as why:
                return why.details()
            return None

        def get(token):
            return refusal(lambda: etcdrpc.KVStub(line).Range(etcdrpc.RangeRequest(key=b"app/a"), metadata=[("token", token)]))

        brief = jwt.encode({"username": "ann", "exp": time.time() + 4}, private, "ES256")
        renewals, renewed = stream(etcdrpc.LeaseStub(line).LeaseKeepAlive, brief)
        renewals.put(etcdrpc.LeaseKeepAliveRequest(ID=1))
        next(renewed)
        late, created = stream(etcdrpc.WatchStub(line).Watch, brief)
        late.put(etcdrpc.WatchRequest())
        self.assertIsNone(get(brief))
        eventually(lambda: get(brief) == INVALID)
        renewals.put(etcdrpc.LeaseKeepAliveRequest(ID=1))
        self.assertEqual(refusal(lambda: next(renewed)), INVALID)
        late.put(etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b"app/a")))
        self.assertIn("no longer accepts", refusal(lambda: next(created)))

        lasting = jwt.encode({"username": "ann"}, private, "ES256")
        watches, events = stream(etcdrpc.WatchStub(line).Watch, lasting)
        watches.put(etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b"app/a")))
        self.assertFalse(next(events).canceled)
        self.assertEqual([get(lasting) for _ in range(4)], [None] * 4)
        self.configure("ES256", "a.key")
        self.assertEqual(get(lasting), INVALID)
        self.assertIn("no longer accepts", refusal(lambda: next(events)))

    def test_a_token_ends_with_its_password_and_its_user(self):
        self.make_key("a", "P-256")
        self.configure("ES256", "a.key")
        for lines in (["user password app:secret"], ["user delete app", "user add app:secret", "user grant app app"]):
            token = self.log_in()
            self.cluster.admin("role", "add", f"other{len(lines)}")  # etcd would end the token here
            self.assertIsNone(self.error(token))
            for line in lines:
                self.cluster.admin(*line.split())
            self.assertEqual(self.error(token), INVALID)

    def test_rotation(self):
        for name in ("old", "new"):
            self.make_key(name, "P-256")
        self.configure("ES256", "old.key")
        old = self.log_in()
        self.configure("ES256", "new.key", "old.pub")
        self.assertEqual(jwt.get_unverified_header(self.log_in())["kid"], "new")
        self.make_key("old", "ED25519")
        eventually(lambda: "old.pub: ES256 needs a P-256 key. The earlier keys stay" in self.cluster.log(0))
        self.assertIsNone(self.error(old))
        self.configure("ES256", "new.key")
        self.assertEqual(self.error(old), INVALID)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
