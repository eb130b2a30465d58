"""The habits of the shell and of etcdctl: pipes, flags, compare-and-swap, `ls` and `edit`."""

import concurrent.futures
import json
import os
import pathlib
import random
import re
import socket
import subprocess
import tempfile
import unittest

from cluster import QUORUMD, STEADY, ClusterTest, free_port, need, run
from runbooks_rig import Page


class HabitTest(ClusterTest):
    SETTINGS = STEADY

    def q(self, *words, **how):
        return self.cluster.cli(1, *words, **how)

    def stored(self, key):
        kvs = json.loads(self.q("get", key, "-w", "json", check=False).stdout)["kvs"]
        return kvs[0] if kvs else None


class Etcdctl(HabitTest):
    def test_a_value_comes_through_a_pipe_and_an_unset_variable_writes_nothing(self):
        self.q("put", "piped", stdin="v\n")
        said = self.q("put", "piped", check=False)
        self.assertEqual((said.returncode, self.stored("piped")["value"]), (64, "v\n"))
        self.assertIn("VALUE is missing", said.stderr)

    def test_import_says_that_its_first_line_became_the_password(self):
        done = self.q("import", "-", "--user", "app", stdin="lost\t1\nkept\t2\n")
        self.assertIn("the first line of standard input was taken as the password of 'app'", done.stderr)
        self.assertEqual(self.q("import", "-", "--user", "app:secret", stdin="a\t1\n").stderr, "")

    def test_flags_take_true_and_false(self):
        self.q("put", "flag/a", "1")
        self.assertEqual(self.q("get", "flag/", "--prefix=true").stdout, "flag/a\t1\n")
        self.assertEqual(self.q("del", "flag/", "--prefix=false", check=False).returncode, 1)
        self.assertIsNotNone(self.stored("flag/a"))

    def test_the_dial_timeout_leaves_a_silent_endpoint(self):
        with socket.create_server((self.cluster.ip, 0)) as silent:
            address = f"{self.cluster.ip}:{silent.getsockname()[1]}"
            for limits, gives_up in ((["--dial-timeout=150ms", "--timeout=1h"], True), (["--dial-timeout=1h", "--timeout=3s"], False)):
                said = run([QUORUMD, "--endpoint", address, *limits, "get", "k"], check=False)
                self.assertEqual((said.returncode, "did not answer the hello" in said.stderr), (2, gives_up), said.stderr)

    def test_other_spellings_get_a_hint(self):
        for words in (["-o", "json", "get", "k"], ["get", "k", "-o", "json"], ["get", "k", "-ojson"], ["get", "k", "-o=json"]):
            self.assertIn("-w json", self.q(*words, check=False).stderr)
        variable = {"ETCDCTL_ENDPOINTS": self.cluster.client(0), "XDG_CONFIG_HOME": self.cluster.folder}
        self.assertEqual(self.q("health", env=variable).stderr, "")
        # The missing password ends the command before it dials the default endpoint.
        said = run([QUORUMD, "--user", "ann", "health"], env=variable, check=False)
        self.assertEqual(said.returncode, 64)
        self.assertIn("ETCDCTL_ENDPOINTS has no effect", said.stderr)


class Swaps(HabitTest):
    def test_concurrent_increments_lose_nothing(self):
        loop = Page.read("reference/command-line.md").take("Compare and swap")
        path = f"{os.path.dirname(os.path.abspath(QUORUMD))}:{os.environ['PATH']}"

        def count(endpoint, check=True):
            return run(["sh", "-c", f"for i in $(seq 10); do {loop}\ndone"], check, timeout=200,
                       env={"PATH": path, "QUORUMD_ENDPOINT": endpoint}).returncode
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(count, self.cluster.endpoints().split(",")))
        self.assertEqual(self.stored("counter")["value"], "30")
        self.assertEqual(count(f"{self.cluster.ip}:{free_port(self.cluster.ip)}", check=False), 2)

    def test_a_failed_condition_changes_nothing_and_leaves_no_lease(self):
        at = json.loads(self.q("put", "owner", "ann", "--if-absent", "-w", "json").stdout)["revision"]
        said = self.q("put", "owner", "bob", "--if-absent", "--ttl", "1h", check=False)
        self.assertEqual((said.returncode, said.stdout), (1, ""))
        self.assertIn("exists already", said.stderr)
        self.assertNotRegex(self.q("lease", "list").stdout, "[0-9a-f]{8}")
        said = self.q("put", "owner", "bob", "--if-revision", str(at + 1), "-w", "json", check=False)
        self.assertEqual((said.returncode, json.loads(said.stdout)), (1, {"revision": at, "succeeded": False, "mod_revision": at}))
        for wrong in (["--if-revision", ""], ["--if-revision", str(2 ** 63)], ["--if-revision", "1", "--if-absent"]):
            self.assertEqual(self.q("put", "owner", "bob", *wrong, check=False).returncode, 64)
        self.assertEqual(self.q("put", "owner", "bob", "--if-revision", str(at), "--prev-kv").stdout, "OK\nowner\tann\n")

    def test_a_transaction_reports_its_failure_on_request(self):
        once = 'create("once") = "0"\n\nput once 1\n\n'
        codes = [self.q("txn", *options, stdin=once, check=False).returncode for options in (["--check"], ["--check"], [])]
        self.assertEqual(codes, [0, 1, 0])


class Lists(HabitTest):
    def test_each_level_of_random_keys(self):
        choose = random.Random(int(os.environ.get("SEED", "1")))
        keys = {"".join(choose.choices("ab//.0", k=choose.randint(1, 7))) for _ in range(3000)}
        keys |= {f"wide/{i}" + "/x" * (i % 2) for i in range(2500)}
        self.q("import", "-", stdin="".join(f"{key}\tv\n" for key in keys))
        for prefix in ["", "wide/", "none", *(key[:choose.randint(1, 4)] for key in choose.sample(sorted(keys), 30))]:
            level = sorted({prefix + "".join(key[len(prefix):].partition("/")[:2]) for key in keys if key.startswith(prefix)})
            self.assertEqual(self.q("ls", prefix).stdout.splitlines(), level, prefix)
            entries = json.loads(self.q("ls", prefix, "--limit", "1200", "-w", "json").stdout)["entries"]
            self.assertEqual(entries, [{"key": key, "folder": key.endswith("/") and key != prefix} for key in level[:1200]])


class Edits(HabitTest):
    def edit(self, key, script):
        """The editor is a shell script, with the file in $1."""
        self.tmp = self.enterContext(tempfile.TemporaryDirectory(dir=self.cluster.folder))
        editor = pathlib.Path(self.cluster.file("an editor"))
        editor.write_text(script)
        return self.q("edit", key, check=False, env={"VISUAL": f"sh '{editor}'", "TMPDIR": self.tmp})

    def test_an_edit_keeps_the_lease_and_the_form_of_the_end(self):
        for old, new in (("a", "b"), ("a\n", "b\n")):
            self.q("put", "e.yaml", old, "--ttl", "1h")
            lease = self.stored("e.yaml")["lease"]
            said = self.edit("e.yaml", 'case $1 in *.yaml) grep -q a "$1" && echo b >"$1" ;; esac')
            self.assertEqual((said.stdout, os.listdir(self.tmp)), ("OK\n", []))
            self.assertEqual((self.stored("e.yaml")["value"], self.stored("e.yaml")["lease"]), (new, lease))

    def test_saving_alone_changes_no_value(self):
        for value in (b"a", b"a\r", b"caf\xe9", b"\0\xff"):
            subprocess.run([QUORUMD, "--endpoint", self.cluster.client(0), "put", "s"], input=value, check=True, capture_output=True)
            before = self.stored("s")
            self.assertEqual((self.edit("s", 'echo >>"$1"').returncode, self.stored("s")), (0, before))

    def test_a_change_by_somebody_else_wins_and_the_text_is_kept(self):
        other = f"{QUORUMD} --endpoint {self.cluster.client(0)}"
        for change, left in (("put c theirs", "theirs"), ("put c newer", "newer"), ("del c", None)):
            said = self.edit("c", f'{other} {change} && echo mine >"$1"')
            self.assertEqual((said.returncode, (self.stored("c") or {}).get("value")), (1, left))
            self.assertEqual(pathlib.Path(re.search("kept in (.*)", said.stderr)[1]).read_text(), "mine\n")

    def test_nothing_is_written_without_a_finished_edit(self):
        self.edit("n", 'echo first >"$1"')
        before = self.stored("n")
        self.assertEqual(before["value"], "first")
        for script, code, keeps in (("true", 0, False), (': >"$1"', 1, False), ("exit 1", 1, False),
                                    ('echo half >"$1"; exit 1', 1, True), ('head -c 2000000 /dev/zero >"$1"', 2, True)):
            said = self.edit("n", script)
            self.assertEqual((said.returncode, bool(os.listdir(self.tmp)), self.stored("n")), (code, keeps, before), script)


if __name__ == "__main__":
    need("jq")
    unittest.main()
