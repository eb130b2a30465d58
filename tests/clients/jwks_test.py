"""JWTs as Kubernetes issues them to pods, checked with a JSON Web Key Set."""

import base64
import collections
import hmac
import http.client
import json
import pathlib
import queue
import random
import re
import ssl
import subprocess
import time
import unittest

from cluster import QUORUMD, GuardedCluster, eventually, need, run

need("/usr/lib/python3/dist-packages/jwt", "/usr/lib/python3/dist-packages/cryptography")
import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

ISSUER = "https://kubernetes.default.svc.cluster.local"
POD = "system:serviceaccount:shop:web"
INVALID = "etcdserver: invalid auth token"
RSA = rsa.generate_private_key(65537, 2048)
P256 = ec.generate_private_key(ec.SECP256R1())


def jwk(key, method, kid, **members):
    """The public key. A member that is None is left out."""
    made = json.loads(jwt.algorithms.get_default_algorithms()[method].to_jwk(key.public_key()))
    return {k: v for k, v in {**made, "use": "sig", "alg": method, "kid": kid, **members}.items() if v is not None}


def token(key=RSA, method="RS256", kid="rsa", **changes):
    now = int(time.time())
    claims = {"aud": ["quorumd"], "exp": now + 600, "iat": now, "nbf": now, "iss": ISSUER, "sub": POD,
              "kubernetes.io": {"namespace": "shop", "serviceaccount": {"name": "web"}}, **changes}
    return jwt.encode({k: v for k, v in claims.items() if v is not None}, key, method, {"kid": kid} if kid else {})


class Jwks(unittest.TestCase):
    def setUp(self):
        c = self.cluster = GuardedCluster("jwks", nodes=1)
        self.addCleanup(c.close)
        c.admin("user", "add", POD, "--no-password")
        c.admin("user", "grant", POD, "app")
        self.plain_config = self.file("n1.yaml").read_text()
        self.publish(jwk(RSA, "RS256", "rsa"), jwk(P256, "ES256", "ec"))
        self.configure()
        self.reload()

    def file(self, name):
        return pathlib.Path(self.cluster.file(name))

    def publish(self, *keys):
        self.file("jwks.new").write_text(json.dumps({"keys": keys}))
        self.file("jwks.new").rename(self.file("jwks.json"))

    def configure(self, **changes):
        auth = {"jwt_jwks_file": self.cluster.file("jwks.json"), "jwt_user_claims": ["sub"], "jwt_audiences": ["quorumd"],
                "jwt_issuers": [ISSUER], **changes}
        self.file("n1.yaml").write_text(f"{self.plain_config}auth: {json.dumps(auth)}\n")

    def reload(self, until="the keys were read again"):
        """Waits until the log has the pattern after the reload's first line. Returns that part of the log."""
        c = self.cluster
        before = len(c.log(0))
        c.admin("reload")
        return eventually(lambda: re.search(f"(?s)(is now|has not changed).*{until}", c.log(0)[before:]))[0]

    def post(self, path, body, **headers):
        """Each call has its own connection, because one connection may show only a few bad tokens in a second."""
        trust = ssl.create_default_context(cafile=self.cluster.ca)
        line = http.client.HTTPSConnection(self.cluster.client(0), context=trust, timeout=20)
        self.addCleanup(line.close)
        line.request("POST", f"/v3/{path}", json.dumps(body), headers)
        return json.load(line.getresponse())

    def error(self, text):
        return self.post("kv/put", {"key": "YXBwL2E="}, Authorization=f"Bearer {text}").get("error")

    def as_pod(self, text, *words):
        c = self.cluster
        self.file("token").write_text(text)
        return run([QUORUMD, "--endpoint", c.urls(), "--cacert", c.ca, "--jwt-file", c.file("token"), *words], check=False)

    def test_a_pod_has_the_rights_of_its_user(self):
        self.assertEqual(self.as_pod(token(), "put", "app/a", "1").returncode, 0)
        self.assertEqual(self.as_pod(token(P256, "ES256", "ec", aud=["other", "quorumd"]), "get", "app/a").stdout, "1\n")
        self.assertNotEqual(self.as_pod(token(), "put", "secret", "1").returncode, 0)
        self.assertIn(POD, self.cluster.log(0))
        self.assertIsNone(self.error(token(username="nobody")))
        ahead = int(time.time()) + 4  # the issuer's clock
        self.assertIsNone(self.error(token(iat=ahead, nbf=ahead)))
        self.assertIsNotNone(self.error(token(sub="system:serviceaccount:shop:other")))
        self.assertIn("--no-password", self.cluster.admin("user", "add", POD + "2", check=False).stderr)
        self.assertNotIn("system", self.cluster.admin("user", "list").stdout.split())
        self.cluster.admin("user", "delete", POD)
        self.assertIsNotNone(self.error(token()))

    def test_tokens_that_must_not_log_in(self):
        public = RSA.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        keyed = token("x", "HS256").rsplit(".", 1)[0]
        digest = base64.urlsafe_b64encode(hmac.digest(public, keyed.encode(), "sha256")).decode().rstrip("=")
        for name, text in {
            "for the API server": token(aud=[ISSUER]), "no audience": token(aud=None), "other issuer": token(iss="other"),
            "no issuer": token(iss=None), "expired": token(exp=1), "never expires": token(exp=None),
            "not yet": token(nbf=int(time.time()) + 600), "no user": token(sub=None, username="root"),
            "other key": token(ec.generate_private_key(ec.SECP256R1()), "ES256", "ec"), "other kid": token(kid="ec"),
            "no kid": token(kid=None), "other method": token(method="PS256"), "unsigned": token(None, "none"),
            "the public key as a secret": f"{keyed}.{digest}", "too long": token(pad="x" * 9000),
        }.items():
            self.assertEqual(self.error(text), INVALID, name)

    def test_a_members_own_tokens_beside_the_set(self):
        self.file("secret").write_text("s" * 32)
        self.configure(jwt_method="HS256", jwt_signing_key=self.cluster.file("secret"), jwt_user_claims=["email", "sub"])
        self.reload()
        own = self.post("auth/authenticate", {"name": "app", "password": "secret"})["token"]
        for text in (own, token(), token(sub="x", email="ann", email_verified=True),
                     token(sub="x", email="ann", email_verified="true")):
            self.assertIsNone(self.error(text))
        for verified in (False, "false", "", 1):
            self.assertEqual(self.error(token(email="ann", email_verified=verified)), INVALID)
        self.assertEqual(self.error(token(**jwt.decode(own, "s" * 32, ["HS256"]))), INVALID)

    def test_the_audience_names_the_keyspace(self):
        c = self.cluster
        c.admin("keyspace", "create", "blue")
        for line in ("user add root:x", f"user add {POD} --no-password", f"user grant {POD} root", "auth enable"):
            c.admin("--keyspace", "blue", *line.split())
        works = {(audience, name) for audience in ("quorumd", "quorumd/keyspaces/blue", "other/keyspaces/blue", "quorumd/keyspaces/red")
                 for name in ("default", "blue")
                 if self.as_pod(token(aud=[audience]), "--keyspace", name, "put", "app/a", "1").returncode == 0}
        self.assertEqual(works, {("quorumd", "default"), ("quorumd/keyspaces/blue", "blue")})

    def test_every_kind_of_key(self):
        keys = [(RSA, "RS256"), (RSA, "PS384"), (P256, "ES256"), (ec.generate_private_key(ec.SECP384R1()), "ES384"),
                (ec.generate_private_key(ec.SECP521R1()), "ES512"), (ed25519.Ed25519PrivateKey.generate(), "EdDSA")]
        self.publish(*(jwk(key, method, method, alg=method if method == "PS384" else None) for key, method in keys))
        self.reload()
        for key, method in keys:
            self.assertIsNone(self.error(token(key, method, method)), method)
        self.publish(jwk(RSA, "RS256", "rsa"))
        self.reload()
        self.assertIsNone(self.error(token(kid=None)))

    def test_unusable_keys_are_left_out(self):
        weak = rsa.generate_private_key(65537, 1024)
        self.publish(jwk(weak, "RS256", "weak"), {"kty": "oct", "kid": "oct", "alg": "HS256", "k": "eA"},
                     jwk(RSA, "RS256", "one", e="AQ"), jwk(P256, "ES256", "off", y="AQ"), jwk(P256, "ES256", "mixed", alg="ES384"),
                     7, jwk(RSA, "RS256", "enc", use="enc"), jwk(RSA, "RS256", "ops", key_ops=["encrypt"]), jwk(RSA, "RS256", "rsa"))
        for report in (self.reload("key 6 is left out"), run([QUORUMD, "check-config", self.cluster.file("n1.yaml")]).stderr):
            self.assertEqual([n for n in range(1, 10) if f"key {n} is left out" in report], [1, 2, 3, 4, 5, 6])
        self.assertIsNone(self.error(token()))
        for text in (token(weak, kid="weak"), token("x", "HS256", "oct"), token(kid="enc"), token(kid="ops")):
            self.assertEqual(self.error(text), INVALID)

    def test_a_removed_key_ends_open_calls(self):
        need("/usr/lib/python3/dist-packages/etcd3")
        import grpc
        from etcd3 import etcdrpc
        c = self.cluster
        line = grpc.secure_channel(c.client(0), grpc.ssl_channel_credentials(pathlib.Path(c.ca).read_bytes()),
                                   [("grpc.enable_http_proxy", 0)])
        self.addCleanup(line.close)
        shown = [("token", token())]

        def get():
            etcdrpc.KVStub(line).Range(etcdrpc.RangeRequest(key=b"app/a"), metadata=shown)

        get()
        requests = queue.Queue()
        self.addCleanup(requests.put, None)
        events = etcdrpc.WatchStub(line).Watch(iter(requests.get, None), metadata=shown, timeout=60)
        requests.put(etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b"app/a")))
        self.assertFalse(next(events).canceled)
        self.publish(jwk(P256, "ES256", "new"))  # without a reload
        self.assertRaisesRegex(grpc.RpcError, "no longer accepts", next, events)
        self.assertRaisesRegex(grpc.RpcError, INVALID, get)
        self.assertIsNone(self.error(token(P256, "ES256", "new")))
        self.publish()
        self.reload("no usable key")
        self.assertEqual(self.error(token(P256, "ES256", "new")), INVALID)

    def test_keys_without_a_kid_are_all_tried(self):
        other = ec.generate_private_key(ec.SECP256R1())
        self.publish(jwk(RSA, "RS256", "rsa"), jwk(P256, "ES256", None), jwk(other, "ES256", None))
        self.reload()
        for text in (token(), token(P256, "ES256", None), token(other, "ES256", None), token(other, "ES256", "any")):
            self.assertIsNone(self.error(text))
        for text in (token(kid=None), token(ec.generate_private_key(ec.SECP256R1()), "ES256", None)):
            self.assertEqual(self.error(text), INVALID)

    def test_a_broken_file_keeps_its_own_keys_or_else_all_earlier_settings(self):
        """Changes files and settings at random, and compares the valid tokens with the rule in the manual."""
        dice = random.Random(1)
        names, issuers = ["a.key", "b.key", "c.key", "one.json", "two.json"], [ISSUER, "https://next.example"]
        content, retired = {}, collections.deque(maxlen=2)

        def write(name, is_whole):
            if content.get(name):
                retired.append(content[name])
            key = content[name] = ec.generate_private_key(ec.SECP256R1()) if is_whole else None
            self.file("draft").write_bytes(
                b"" if not key else json.dumps({"keys": [jwk(key, "ES256", None)]}).encode() if name.endswith("json") else
                key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
            self.file("draft").rename(self.file(name))

        def read(uses, earlier):
            return {use: content[use[0]] or earlier.get(use) for use in uses}

        for name in names:
            write(name, True)
        signs, more, jwks, issuer = "a.key", [], "one.json", ISSUER
        in_force, refusals = {}, 0  # the key of each file, role and issuer
        for step in range(80):
            # One change at a time, because the member also reads changed files by itself.
            match dice.randrange(6) if step else None:
                case 0: signs = dice.choice(names[:3])
                case 1: more = dice.sample(names[:3], dice.randrange(3))
                case 2: jwks = dice.choice(names[3:])
                case 3: issuer = dice.choice(issuers)
                case 4 | 5: write(dice.choice(names), dice.random() < 0.6)
            self.configure(jwt_method="ES256", jwt_signing_key=self.cluster.file(signs), jwt_keys=list(map(self.cluster.file, more)),
                           jwt_jwks_file=self.cluster.file(jwks), jwt_issuers=[issuer])
            wanted = read([(signs, "signs", issuer), *((name, "verifies", issuer) for name in [*more, jwks])], in_force)
            if all(wanted.values()):
                in_force = wanted
                self.reload("".join(f"(?=.*{name}[^\n]*for that file)" for name, *_ in wanted if not content[name]) or "read again")
            else:
                in_force, refusals = read(in_force, in_force), refusals + 1
                self.reload("none of the new settings" + "".join(f"(?=[^\n]*{name})" for name, *_ in in_force))
            valid = {(key, by) for (_, _, by), key in in_force.items()}
            for key in {*in_force.values(), *content.values(), *retired} - {None}:
                for by in issuers:
                    self.assertEqual(self.error(token(key, "ES256", None, iss=by)), None if (key, by) in valid else INVALID, step)
        self.assertGreater(refusals, 3)

    def test_a_lock_names_its_refused_token(self):
        c = self.cluster
        self.file("token").write_text(token())

        def lock(*words):
            started = subprocess.Popen([QUORUMD, "--endpoint", c.urls(), "--cacert", c.ca, "--jwt-file", c.file("token"),
                                        "lock", "app/l", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            self.addCleanup(started.wait)
            self.addCleanup(started.kill)
            return started

        holder = lock("--ttl", "5s")
        self.assertIn("app/l/", holder.stdout.readline())
        waiter = lock("--ttl", "5s", "--", "echo", "it ran")
        self.assertIn("Waiting for it", waiter.stdout.readline())
        self.publish(jwk(P256, "ES256", "ec"))
        self.reload()
        for each in (waiter, holder):
            said = each.communicate(timeout=60)[0]
            self.assertEqual(each.returncode, 2)
            self.assertIn("For a JWT, check its key", said)
            self.assertNotIn("it ran", said)

    def test_a_name_with_colons_gets_a_note(self):
        c = self.cluster
        said = c.admin("user", "add", "repo:org/x:ref:main").stderr
        self.assertIn("the user is 'repo'", said)
        self.assertNotIn("org/x", said)
        self.assertIn("token", self.post("auth/authenticate", {"name": "repo", "password": "org/x:ref:main"}))
        self.assertEqual(c.admin("user", "add", "bob:secret").stderr, "")

    def test_a_bad_file_or_configuration(self):
        c = self.cluster

        def refusal(*command):
            done = run([QUORUMD, *command, c.file("n1.yaml")], check=False)
            self.assertEqual(done.returncode, 78)
            return done.stderr

        for needed in ("jwt_audiences", "jwt_issuers", "jwt_user_claims"):
            self.configure(**{needed: []})
            self.assertIn(needed, refusal("check-config"))
        self.configure()
        for text, why in (("", "not JSON"), ('{"keys": [', "not JSON"), ('{"jwks_uri": "x"}', "expected a JSON Web Key Set"),
                          (json.dumps({"keys": [{}] * 101}), "more than 100 keys"), (" " * (2 << 20), "more than 1 MiB"),
                          (None, "No such file")):
            if text is None:
                self.file("jwks.json").unlink()
            else:
                self.file("jwks.json").write_text(text)
            self.reload(f"{why}.*The earlier keys stay in use")
            self.assertIn(why, refusal("check-config"))
            self.assertIsNone(self.error(token()))
            self.assertEqual(self.error(token(None, "none")), INVALID)
        c.stop(0)
        self.assertIn("jwks.json: No such file", refusal("serve", "--config"))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
