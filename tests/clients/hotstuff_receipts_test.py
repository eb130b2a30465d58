"""Receipts of a HotStuff cluster, as the command line and HTTP give them, and as an outsider verifies them."""

import base64
import concurrent.futures
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import time
import unittest
import urllib.error
import urllib.request

import receipt_check
from cluster import QUORUMD, eventually, freeze, need, run
from hotstuff_rig import Consortium, Member, edited


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def hash_of(charter: pathlib.Path) -> str:
    return re.findall(r"[0-9a-f]{64}", run([QUORUMD, "charter", "check", str(charter)]).stdout)[0]


def post(m: Member, request: dict) -> str:
    call = urllib.request.Request(f"http://{m.endpoint}/v3/receipt", json.dumps(request).encode(), {"Grpc-Timeout": "30S"})
    with urllib.request.urlopen(call, timeout=60) as answer:
        return json.load(answer)["receipt"]


def verify(document: str, trusted: str, *words: str) -> subprocess.CompletedProcess[str]:
    return run([QUORUMD, "receipt", "verify", "-", "--charter-hash", trusted, *words], stdin=document, check=False)


def receipt_of(m: Member, *words: str, **how: object) -> str:
    file = m.data.with_suffix(".json")
    file.unlink(missing_ok=True)
    done = m.cli(*words, "--receipt", file, check=False, **how)
    assert file.exists(), done.stderr
    return file.read_text()


class Checks(unittest.TestCase):
    def proved(self, document: str, trusted: str) -> dict:
        done = verify(document, trusted, "--output", "json")
        self.assertEqual(done.returncode, 0, done.stderr)
        statement = receipt_check.verify(document, trusted)
        self.assertEqual(json.loads(done.stdout)["statement"], statement)
        return statement

    def refused(self, document: str, trusted: str, why: str = "") -> None:
        done = verify(document, trusted)
        self.assertEqual((done.returncode, done.stdout), (1, ""), document)
        self.assertIn(why, done.stderr)
        with self.assertRaises((receipt_check.RefusedError, LookupError, ValueError)):
            receipt_check.verify(document, trusted)


class OneCharter(Checks):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = Consortium()
        cls.addClassCleanup(cls.cluster.close)
        cls.m1, cls.m2, *_ = cls.cluster.start().members
        cls.hash = hash_of(cls.cluster.charter)

    def says(self, *words: str, **how: object) -> str:
        document = receipt_of(self.m1, *words, **how)
        self.proved(document, self.hash)
        return verify(document, self.hash).stdout

    def test_each_command_proves_its_answer(self) -> None:
        said = self.says("put", "m1/deed", 'house "7"', "--nonce", "case 12")
        self.assertRegex(said, r"^valid: members with a weight of 2 in 4 .*\ncluster: registry, charter 1 ")
        self.assertEqual(len(re.findall(r"signed: +by m\d at \d{4}-.* UTC", said)), 2)
        self.assertIn('at m1, with the nonce "case 12"', said)
        self.assertIn(r'put "m1/deed" = "house \x227\x22"', said)
        self.assertRegex(self.says("get", "m1/deed"), r'get "m1/deed": present\n  "m1/deed" = "house')
        self.assertIn('get "m1/none": absent', self.says("get", "m1/none"))
        self.m1.cli("put", "m1/deed2", "barn")
        said = self.says("get", "m1/deed", "--prefix", "--limit", "1", "--keys-only", "--order", "descend")
        self.assertRegex(said, r'limit 1, sort_order DESCEND\): 2 in the range\n  "m1/deed2" \(.*\n  and others')
        said = self.says("txn", stdin='value("m1/deed2") = "shed"\n\nput m1/x 1\n\nget m1/deed2\n')
        self.assertRegex(said, r'FAILURE\n  if value of "m1/deed2" = "shed"\n  get "m1/deed2": present')
        self.assertRegex(self.says("del", "m1/deed", "--prefix", "--prev-kv"), r'2 deleted\n.*house.*\n.*barn')

    def test_the_output_is_the_same_as_without_a_receipt(self) -> None:
        self.m2.cli("import", "-", stdin="m2/o/a\t2\nm2/o/b\t1\n")
        for words in (["m2/o/a"], ["m2/o/x"], ["m2/o/", "--prefix", "--limit", "1", "-w", "json"],
                      ["m2/o/", "--prefix", "--count-only"], ["m2/o/", "--prefix", "--sort-by", "modify"]):
            plain = self.m2.cli("get", *words, check=False)
            signed = self.m2.cli("get", *words, "--receipt", self.cluster.folder / "o.json", check=False)
            self.assertEqual((signed.returncode, signed.stdout), (plain.returncode, plain.stdout))

    def test_http_gives_receipts_to_many_clients_at_once(self) -> None:
        def put(n: int) -> str:
            return post(self.m2, {"request_put": {"key": b64(f"m2/{n}"), "value": b64("v" * 100 * n)}, "nonce": b64(str(n))})

        began_ms = time.time() * 1000
        with concurrent.futures.ThreadPoolExecutor(50) as pool:
            documents = list(pool.map(put, range(1, 201)))
        self.assertEqual(len({json.loads(d)["statement"]["revision"] for d in documents}), 200)
        self.assertEqual(self.proved(documents[6], self.hash)["request"]["request_put"]["key"], b64("m2/7"))
        for _, time_ms, _ in json.loads(documents[6])["signatures"]:
            self.assertTrue(began_ms - 1000 <= int(time_ms) <= time.time() * 1000)
        read = post(self.m1, {"request_range": {"key": b64("m2/1")}, "nonce": b64("n")})
        self.assertEqual(self.proved(read, self.hash)["reply"]["response_range"]["kvs"][0]["value"], b64("v" * 100))

    @unittest.skipUnless("RECIPES" in os.environ, "needs a program that uses the library")
    def test_the_library_asks_and_verifies(self) -> None:
        shell = os.path.join(os.environ["RECIPES"], "library_shell")
        lines = f"receipt m1/l {self.hash}\nreceipt m1/l {'0' * 64}\nreceipt m2/l {self.hash}\n"
        good, foreign, denied = run([shell, self.m1.endpoint], stdin=lines).stdout.splitlines()
        self.assertEqual(good.split()[:3], ["v", "m1", "n"])
        self.assertTrue(self.proved(good.split()[3], self.hash)["reply"]["response_txn"]["succeeded"])
        self.assertIn("another cluster", foreign)
        self.assertEqual(denied, "denied")

    def test_a_changed_receipt_is_refused(self) -> None:
        document = receipt_of(self.m1, "put", "m1/c", "1", "--nonce", "n")
        for at in random.sample(range(len(document)), 60):
            self.refused(document[:at] + chr(ord(document[at]) ^ 1 << random.randrange(5)) + document[at + 1:], self.hash)
        receipt = json.loads(document)
        first = receipt["signatures"][0]
        self.refused(json.dumps(receipt | {"signatures": [first, first]}), self.hash, "twice")
        self.refused(json.dumps(receipt | {"signatures": [first]}), self.hash, "at most a third")
        self.refused(document.replace('"origin"', '"origin":"m3","origin"'), self.hash, "unique names")
        other = Consortium()
        self.addCleanup(other.close)
        self.refused(document, hash_of(other.charter), "another cluster")
        self.assertEqual(verify(document, self.hash, "--nonce", "m").returncode, 1)
        self.assertEqual(verify(document, self.hash[:12]).returncode, 64)
        self.proved(json.dumps(receipt, indent=2, sort_keys=True) + "\n", self.hash)

    def test_a_refused_request_has_no_receipt_and_no_effect(self) -> None:
        file = self.cluster.folder / "refused.json"
        for words, why in ((["put", "m2/foreign", "1", "--receipt", file], "permission denied"),
                           (["put", "m1/r", "1", "--lease", "7", "--receipt", file], "lease"),
                           (["put", "m1/r", "1", "--receipt", file / "x"], "cannot write the receipt"),
                           (["put", "m1/r", "1", "--receipt", file.with_name("n" * 300)], "cannot write the receipt"),
                           (["put", "m1/r", "1", "--receipt", file, "--retry"], "cannot be combined"),
                           (["get", "m1/", "--prefix", "--revision", "1", "--receipt", file], "no receipts for a range")):
            self.assertIn(why, self.m1.cli(*words, check=False).stderr)
        for request in ({"nonce": b64("n")}, {"request_put": {"key": b64("m1/r")}}, {"request_put": {}, "nonce": b64("n")}):
            with self.assertRaises(urllib.error.HTTPError) as raised:
                post(self.m1, request)
            self.assertEqual(raised.exception.code, 400)
        self.assertFalse(file.exists())
        self.assertEqual(self.m1.keys("m1/r"), "")


class AtSize(Checks):
    def setUp(self) -> None:
        self.cluster = Consortium(settings={})
        self.addCleanup(self.cluster.close)
        self.m1 = self.cluster.start().members[0]

    def test_a_range_that_is_too_large_costs_other_clients_nothing(self) -> None:
        self.m1.cli("import", "-", stdin="".join(f"m1/r/{n}\tv\n" for n in range(16_000)))
        large = {"request_range": {"key": b64("m1/r/"), "range_end": b64("m1/r0")}, "nonce": b64("n")}
        small = {"request_txn": {"success": [{"request_put": {"key": b64("m1/a")}}]}, "nonce": b64("n")}
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            calls = [pool.submit(post, self.m1, request) for _ in range(30) for request in (large, small)]
        for refused, served in zip(calls[::2], calls[1::2], strict=True):
            self.assertIn(b"too large for one receipt", refused.exception().read())
            self.assertIsNone(served.exception())

    def test_the_largest_requests_and_replies_in_flight_all_get_their_receipts(self) -> None:
        self.m1.cli("put", "m1/large", "-", stdin="v" * 1_570_000)
        operations = [{"request_range": {"key": b64("m1/large")}}, {"request_put": {"key": b64("m1/a"), "value": b64("v" * 150_000)}}]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            documents = list(pool.map(post, [self.m1] * 16, [{"request_txn": {"success": operations}, "nonce": b64("n")}] * 16))
        self.proved(documents[-1], hash_of(self.cluster.charter))

    def test_requests_of_clients_that_have_left_are_dropped(self) -> None:
        others = self.cluster.others(self.m1)
        for m in others:
            freeze(m.process)
        body = json.dumps({"request_put": {"key": b64("m1/left")}, "nonce": b64("n")})
        # Over HTTP/1.1, a member cannot tell whether a client still waits.
        words = ["curl", "-s", "--http2-prior-knowledge", "--max-time", "1", "-d", body, f"http://{self.m1.endpoint}/v3/receipt"]
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            list(pool.map(lambda _: run(words, check=False), range(40)))
        self.m1.cli("get", "m1/left", "--stale", check=False)
        for m in others:
            m.process.send_signal(signal.SIGCONT)
        found = json.loads(eventually(lambda: receipt_of(self.m1, "get", "m1/left")))["statement"]["reply"]["response_range"]
        self.assertLessEqual(int(found.get("kvs", [{"version": 0}])[0]["version"]), 16)


class Succession(Checks):
    def follow(self, c: Consortium, change: object) -> str:
        m1 = c.members[0]
        serial = m1.report()["serial"] + 1
        file = c.folder / f"charter-{serial}.yaml"
        file.write_text(change(m1.cli("charter", "next").stdout))
        for m in c.members[:3]:
            m.cli("charter", "approve", file)
        eventually(lambda: all(m.report()["serial"] == serial for m in c.members if m.runs()))
        return hash_of(file)

    def test_the_first_hash_proves_receipts_of_later_charters(self) -> None:
        c = Consortium()
        self.addCleanup(c.close)
        c.charter.write_text(c.charter.read_text().replace("level: 10", "level: 9"))
        m1, _, _, m4 = c.start().members
        first = hash_of(c.charter)
        self.assertIn("level: 10", m1.cli("get", "k", "--receipt", c.folder / "none", check=False).stderr)
        second = self.follow(c, lambda text: text.replace("level: 9", "level: 10"))
        early = receipt_of(m1, "put", "m1/a", "1")
        m4.stop()
        third = self.follow(c, lambda text: edited(text, rows=[{"m1": 1, "m2": 1, "m3": 1, "m4": 1}], keep_revisions=99))
        c.start([m4])  # it learns the endorsements from the log, and the others from their snapshots
        m1.stop()
        c.start([m1])
        for m in (m1, m4):
            late = receipt_of(m, "get", "m1/a")
            for trusted in (first, second, third):
                self.proved(late, trusted)
        self.proved(early, first)
        self.refused(early, third, "older than that charter")
        receipt = json.loads(late)
        receipt["endorsements"][1].pop()
        self.refused(json.dumps(receipt), first, "charter 3")


if __name__ == "__main__":
    need("curl", "openssl")
    unittest.main()
