"""The processes of a command under `lock`, `elect` and `watch`."""

import contextlib
import json
import os
import pathlib
import pty
import select
import signal
import subprocess
import unittest
import urllib.error
import urllib.request

from balancer import Balancer
from cluster import PATIENCE, QUORUMD, Cluster, eventually, run

# An orphan in a session of its own, which ignores SIGTERM. It holds a file lock, so a successor can see whether it lives.
STUBBORN = """(setsid sh -c 'trap "" TERM; exec 9>busy; flock 9; echo $$ >job; exec sleep 100' &)"""
TREE = f"echo $PPID >guard; echo $QUORUMD_LOCK_KEY >key; {STUBBORN}; sleep 100; touch went-on"


class Lock(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster("lock", nodes=1)
        self.addCleanup(self.cluster.close)

    def start(self, *words, endpoint=None):
        p = subprocess.Popen([QUORUMD, "--endpoint", endpoint or self.cluster.client(0), *words], text=True,
                             cwd=self.cluster.folder, start_new_session=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.enterContext(p)
        self.addCleanup(self.end_group, p.pid)
        return p

    @staticmethod
    def end_group(pid):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)

    def read(self, name):
        return eventually(lambda: pathlib.Path(self.cluster.file(name)).read_text("ascii").strip())

    def await_job(self):
        self.addCleanup(self.end_group, int(self.read("job")))

    def job_lives(self):
        return run(["flock", "-n", self.cluster.file("busy"), "true"], check=False).returncode != 0

    def hand_over(self, disturb, *options, verb=("lock", "L"), ttl="6s", script=TREE, endpoint=None):
        """Returns the first holder's exit code."""
        holder = self.start(*verb, "--ttl", ttl, *options, "--", "sh", "-c", script, endpoint=endpoint)
        self.await_job()
        successor = self.start(*verb, "--", "flock", "-n", "busy", "true")
        self.assertIn("Waiting for it", successor.stderr.readline())
        disturb(holder)
        self.assertEqual(successor.wait(2 * PATIENCE), 0, "the job ran beside the successor")
        self.assertFalse(os.path.exists(self.cluster.file("went-on")))
        holder.send_signal(signal.SIGCONT)
        return holder.wait(PATIENCE)

    def test_sigterm(self):
        self.assertEqual(self.hand_over(lambda p: p.terminate()), 128 + signal.SIGTERM)

    def test_kill_after(self):
        code = self.hand_over(lambda p: p.terminate(), "--kill-after", "200ms", script=f"trap '' TERM; {TREE}")
        self.assertEqual(code, 128 + signal.SIGKILL)

    def test_sigkill(self):
        self.hand_over(lambda p: p.kill())

    def test_sigkill_for_the_process_group_of_an_election(self):
        self.hand_over(lambda p: os.killpg(p.pid, signal.SIGKILL), verb=("elect", "E", "me"))

    def test_sigkill_for_the_guard(self):
        self.assertEqual(self.hand_over(lambda _: os.kill(int(self.read("guard")), signal.SIGKILL)), 128 + signal.SIGKILL)

    def test_sigstop(self):
        self.assertEqual(self.hand_over(lambda p: os.killpg(p.pid, signal.SIGSTOP)), 2)

    def test_a_revoked_lease(self):
        self.assertEqual(self.hand_over(lambda _: self.cluster.cli(0, "lease", "revoke", self.read("key")[2:]), ttl="600s"), 2)

    def test_a_deleted_key(self):
        self.assertEqual(self.hand_over(lambda _: self.cluster.cli(0, "del", self.read("key")), ttl="600s"), 2)

    def test_a_waiter_whose_key_is_deleted_gives_up(self):
        self.cluster.cli(0, "put", "L/maintenance", "")
        waiter = self.start("lock", "L", "--", "true")
        self.assertIn("Waiting for it", waiter.stderr.readline())
        self.cluster.cli(0, "del", self.cluster.cli(0, "get", "L/", "--prefix", "--keys-only").stdout.split()[0])
        self.assertEqual(waiter.wait(10 + PATIENCE), 2)

    def arrive_after(self, disturb, *verb):
        holder = self.start(*verb, "--", "sh", "-c", TREE)
        self.await_job()
        disturb(self.read("key"))
        successor = self.cluster.cli(0, *verb, "--try", "--", "flock", "-n", self.cluster.file("busy"), "true", check=False)
        self.assertEqual((successor.returncode, holder.wait(PATIENCE)), (0, 2))

    def test_a_lock_arrives_after_a_revocation(self):
        self.cluster.cli(0, "lock", "L", "--", "true")
        self.arrive_after(lambda key: self.cluster.cli(0, "lease", "revoke", key[2:]), "lock", "L")

    def test_a_candidate_arrives_after_a_deletion_and_other_writes(self):
        def disturb(key):
            self.cluster.cli(0, "compact", "2")
            self.cluster.cli(0, "del", key)
            self.cluster.cli(0, "bench", "put", "--total", "40")

        self.arrive_after(disturb, "elect", "E", "me")

    def test_observers_do_not_see_a_release(self):
        observer = self.start("elect", "E", "--listen")
        for name in ("first", "second"):
            holder = self.start("elect", "E", name)
            self.assertEqual(observer.stdout.readline(), holder.stdout.readline())
            holder.terminate()
            self.assertEqual(holder.wait(PATIENCE), 0)

    def test_a_copied_lock_is_reported_and_kept(self):
        c = self.cluster
        copy = c.cli(0, "lock", "L", "--", QUORUMD, "--endpoint", c.client(0), "export").stdout
        c.cli(0, "import", "-", stdin=copy)
        key = copy.split()[0]
        for verb in (("lock", "L"), ("elect", "L", "me")):
            self.assertEqual(c.cli(0, *verb, "--try", "--", "true", check=False).returncode, 75)
            done = c.cli(0, *verb, "--", "true", check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"{key} has no lease", done.stderr)
        for call in ("lock/lock", "election/campaign"):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                urllib.request.urlopen(f"http://{c.client(0)}/v3/{call}", b'{"name":"TA=="}', PATIENCE).close()
            self.assertIn(f"{key} has no lease", refused.exception.read().decode())
            eventually(lambda: c.cli(0, "export").stdout == copy)
        c.cli(0, "del", key)
        c.cli(0, "lock", "L", "--try", "--", "true")

    def test_a_key_that_a_person_has_put_still_holds_the_name(self):
        for key in ("L/maintenance", "L/1798482198", "L/20261228182500", "L/3f4e8a1b9c2d"):
            self.cluster.cli(0, "put", key, "")
            waiter = self.start("lock", "L", "--", "true")
            self.assertIn("never expires). Waiting for it", waiter.stderr.readline())
            self.cluster.cli(0, "del", key)
            self.assertEqual(waiter.wait(PATIENCE), 0)

    def test_a_proclamation_that_names_no_lease_keeps_the_lease(self):
        def call(verb, **body):
            url = f"http://{self.cluster.client(0)}/v3/election/{verb}"
            with urllib.request.urlopen(url, json.dumps(body).encode(), PATIENCE) as answer:
                return json.load(answer)

        leader = call("campaign", name="RQ==", value="YQ==")["leader"]
        lease = leader.pop("lease")
        call("proclaim", leader=leader, value="Yg==")
        pair = call("leader", name="RQ==")["kv"]
        self.assertEqual((pair["value"], pair.get("lease")), ("Yg==", lease))

    def test_a_holder_that_is_cut_off(self):
        way = Balancer(self.cluster)
        self.addCleanup(way.close)
        bare = self.start("lock", "other", "--ttl", "6s", "--timeout", "300s", endpoint=way.address)
        self.assertIn("other/", bare.stdout.readline())
        self.assertEqual(self.hand_over(lambda _: way.silent.add(0), "--timeout", "300s", endpoint=way.address), 2)
        self.assertEqual(bare.wait(PATIENCE), 2)

    def test_a_command_cleans_up_under_the_lock_and_the_release_is_announced(self):
        script = "trap 'sleep 1; touch clean; exit 7' TERM; echo $QUORUMD_LOCK_KEY >key; while :; do sleep 1; done"
        holder = self.start("lock", "L", "--", "sh", "-c", script)
        events = self.start("watch", self.read("key"), "--prefix", "--revision", "1")
        successor = self.start("lock", "L", "--", "test", "-e", "clean")
        self.assertIn("Waiting for it", successor.stderr.readline())
        holder.terminate()
        self.assertEqual((holder.wait(PATIENCE), successor.wait(PATIENCE)), (7, 0))
        for kind in ("put", "put", "delete"):
            self.assertEqual(events.stdout.readline().split()[1], kind)

    def test_a_command_may_start_a_service(self):
        holder = self.start("lock", "L", "--", "sh", "-c", f"{STUBBORN} 2>/dev/null")
        self.await_job()
        self.assertEqual(holder.wait(PATIENCE), 0)
        self.assertIn("in the background", holder.stderr.read())
        self.assertTrue(self.job_lives())

    def test_input_exit_codes_and_the_fence(self):
        c = self.cluster
        done = c.cli(0, "lock", "L", "--", "sh", "-c", "cat; exit 9", stdin="text", check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (9, "text", ""))
        done = c.cli(0, "lock", "L", "--", c.file("absent"), check=False)
        self.assertEqual((done.returncode, "No such file" in done.stderr), (64, True))
        script = f"echo $QUORUMD_LOCK_REVISION; {QUORUMD} --endpoint {c.client(0)} get $QUORUMD_LOCK_KEY -w json"
        fence, key = c.cli(0, "lock", "L", "--", "sh", "-c", script).stdout.splitlines()
        self.assertEqual(fence, str(json.loads(key)["kvs"][0]["create_revision"]))
        self.assertEqual(c.cli(0, "import", "-", stdin=key).stdout, "acknowledged 0\n", "the lock would never end")

    def test_the_command_inherits_no_connection(self):
        for way in (("--endpoint", self.cluster.client(0)), ("--socket", self.cluster.file("n1.sock"))):
            self.assertNotIn("socket:", run([QUORUMD, *way, "lock", "L", "--", "ls", "-l", "/proc/self/fd"]).stdout)

    def test_a_hangup_ends_the_command_except_under_nohup(self):
        words = [QUORUMD, "--endpoint", self.cluster.client(0), "lock", "L", "--", "sh", "-c"]
        run(["setsid", "--wait", "nohup", *words, "kill -HUP 0; sleep 1"])
        ended = run(["setsid", "--wait", "env", "--default-signal=HUP", *words, "trap '' HUP; kill -HUP 0; sleep 100"], check=False)
        self.assertEqual(ended.returncode, 128 + signal.SIGTERM)

    def test_a_terminal(self):
        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, inner)
        script = f"{STUBBORN}; read word </dev/tty; echo got-$word; exec sleep 100"
        holder = subprocess.Popen(["setsid", "--ctty", QUORUMD, "--endpoint", self.cluster.client(0), "lock", "L",
                                   "--kill-after", "1s", "--", "sh", "-c", script],
                                  cwd=self.cluster.folder, stdin=inner, stdout=inner, stderr=inner)
        self.addCleanup(holder.kill)
        self.await_job()
        os.write(terminal, b"it\n")
        seen = b""
        while b"got-it" not in seen:
            self.assertTrue(select.select([terminal], [], [], PATIENCE)[0], seen)
            seen += os.read(terminal, 100)
        os.write(terminal, b"\x03")
        self.assertEqual(holder.wait(PATIENCE), 128 + signal.SIGINT)
        self.assertFalse(self.job_lives())

    def test_the_command_of_a_watch_ends_with_it(self):
        for value in "12":
            self.cluster.cli(0, "put", "k", value)
        watch = self.start("watch", "k", "--revision", "1", "--", "sh", "-c", f"[ $QUORUMD_WATCH_VALUE = 1 ] && exit; {TREE}")
        self.await_job()
        watch.terminate()
        eventually(lambda: not self.job_lives())


if __name__ == "__main__":
    unittest.main()
