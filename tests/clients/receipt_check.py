"""Verifies a receipt by docs/reference/receipt-format.md, with nothing but Python's standard library and OpenSSL."""

import base64
import hashlib
import json
import pathlib
import struct
import subprocess
import tempfile

ED25519_PREFIX = bytes.fromhex("302a300506032b6570032100")  # makes a raw key a SubjectPublicKeyInfo


class RefusedError(Exception):
    pass


def require(holds, why):
    if not holds:
        raise RefusedError(why)


def decoded(text):
    data = base64.b64decode(text, validate=True)
    require(base64.b64encode(data).decode() == text, "base64 has another spelling")
    return data


class Charter:
    def __init__(self, encoded):
        self.rest, self.hash = encoded, hashlib.sha256(encoded).hexdigest()
        self.serial, level = self.numbers("QH")
        self.text()
        first = self.take(32).hex()
        self.first = self.hash if self.serial == 1 else first
        self.take(32 + 5 * 8)
        self.keys = {}
        for _ in range(self.count()):
            name = self.text().decode()
            self.keys[name] = self.take(32)
            self.text()
            for _ in range(self.count()):
                self.text()
            self.take(8 if level >= 9 else 0)
        self.rows = [dict(zip(self.keys, self.numbers("I" * len(self.keys)), strict=True)) for _ in range(self.count())]

    def take(self, size):
        require(size <= len(self.rest), "a charter is cut off")
        part, self.rest = self.rest[:size], self.rest[size:]
        return part

    def numbers(self, layout):
        return struct.unpack("<" + layout, self.take(struct.calcsize("<" + layout)))

    def count(self):
        return self.numbers("I")[0]

    def text(self):
        return self.take(self.count())

    def check(self, signed):
        """`signed` has a name, a text and a signature for each signer."""
        names = [name for name, _, _ in signed]
        require(len(set(names)) == len(names), "a signer is repeated")
        for name, text, signature in signed:
            require(is_signature(self.keys[name], text, decoded(signature)), f"{name} has not signed")
        require(any(3 * sum(row[name] for name in names) > sum(row.values()) for row in self.rows), "too little weight")


def is_signature(key, text, signature):
    with tempfile.TemporaryDirectory() as folder:
        for name, content in (("key", ED25519_PREFIX + key), ("text", text.encode()), ("signature", signature)):
            pathlib.Path(folder, name).write_bytes(content)
        words = "openssl pkeyutl -verify -pubin -keyform DER -inkey key -rawin -in text -sigfile signature"
        return subprocess.run(words.split(), cwd=folder, capture_output=True, check=False).returncode == 0


def unique(pairs):
    require(len(dict(pairs)) == len(pairs), "a name is repeated")
    return dict(pairs)


def verify(document, trusted_hash):
    """Returns the statement."""
    receipt = json.loads(document, object_pairs_hook=unique)
    require(receipt["version"] == 1, "another version")
    charters = [Charter(decoded(text)) for text in receipt["charters"]]
    require(any(c.hash == trusted_hash for c in charters), "another cluster")
    for former, later, signers in zip(charters[:-1], charters[1:], receipt.get("endorsements", []), strict=True):
        require((later.serial, later.first) == (former.serial + 1, former.first), "no successor")
        former.check([(name, f"quorumd charter 1 {former.hash} {later.hash}", signature) for name, signature in signers])
    last = charters[-1]
    statement = json.dumps(receipt["statement"], sort_keys=True, separators=(",", ":"))
    subject = f"quorumd receipt 1 {last.first} {last.hash} {hashlib.sha256(statement.encode()).hexdigest()}"
    last.check([(name, f"{subject} {time_ms}", signature) for name, time_ms, signature in receipt["signatures"]])
    return receipt["statement"]
