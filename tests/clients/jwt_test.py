"""JWTs that quorumd issues and PyJWT verifies, and the other way round."""

import base64
import hmac
import http.client
import json
import pathlib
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

    def configure(self, method, signing, *more):
        c = self.cluster
        auth = {"jwt_method": method, "jwt_signing_key": c.file(signing), "jwt_keys": [c.file(m) for m in more]}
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
