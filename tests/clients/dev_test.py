"""`quorumd dev`: a throwaway cluster that leaves nothing behind. Also what tests need of `serve` and `health`."""

import json
import os
import pathlib
import pty
import random
import signal
import socket
import subprocess
import tempfile
import time
import unittest

from cluster import PATIENCE, QUORUMD, eventually, free_port, need, run

PROGRAM = os.path.abspath(QUORUMD)


class DevTest(unittest.TestCase):
    def setUp(self):
        self.tmp = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorumd-test-")))
        self.env = {"TMPDIR": str(self.tmp), "PATH": f"{os.path.dirname(PROGRAM)}:{os.environ['PATH']}"}

    def dev(self, *words, **how):
        return run([PROGRAM, "dev", *words], env={**self.env, **how.pop("env", {})}, **how)

    def launch(self, *words, **how):
        process = self.enterContext(subprocess.Popen(
            [PROGRAM, *words], env={**os.environ, **self.env}, text=True,
            **{"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL, "start_new_session": True, **how}))
        self.addCleanup(process.kill)
        return process

    def start(self, *options):
        process = self.launch("dev", "-w", "json", *options)
        return process, json.loads(process.stdout.readline())

    def processes(self):
        """All living processes with this test's TMPDIR."""
        found = []
        for folder in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if f"TMPDIR={self.tmp}".encode() in (folder / "environ").read_bytes().split(b"\0"):
                    found.append(int(folder.name))
            except OSError:
                pass
        return found

    def left(self):
        return self.processes(), os.listdir(self.tmp)


class Commands(DevTest):
    def test_a_command_gets_a_cluster_and_nothing_is_left(self):
        for members in ("1", "3"):
            said = self.dev("--members", members, "--", "sh", "-c",
                            "quorumd put k v && etcdctl get k && quorumd member list -w json; exit 7", check=False)
            self.assertEqual((said.returncode, said.stderr, self.left()), (7, "", ([], [])))
            lines = said.stdout.splitlines()
            self.assertEqual(lines[:3], ["OK", "k", "v"])
            self.assertEqual(len(json.loads(lines[3])["members"]), int(members))
            self.assertNotIn(':0"', lines[3])

    def test_variables_of_a_real_cluster_have_no_effect(self):
        real = {"QUORUMD_CONTEXT": "prod", "QUORUMD_ENDPOINTS": "127.0.0.1:1", "QUORUMD_CACERT": "/none",
                "QUORUMD_KEYSPACE": "blue", "ETCDCTL_CACERT": "/none", "QUORUMD_NODE_DATA_DIR": str(self.tmp / "real"),
                "QUORUMD_CLUSTER_JOIN": "127.0.0.1:1", "ETCDCTL_INSECURE_TRANSPORT": "false"}
        self.assertEqual(self.dev("--", "sh", "-c", "quorumd put k v && etcdctl put k w", env=real).stdout, "OK\nOK\n")
        self.assertEqual(self.left(), ([], []))

    def test_a_member_takes_less_than_16_mib_and_the_largest_request(self):
        said = self.dev("--", "sh", "-c", 'head -c 1500000 /dev/urandom | quorumd put k && du -sk "$QUORUMD_DEV_DIR"')
        self.assertLess(int(said.stdout.split()[1]), 16 * 1024)

    def test_the_log_grows_with_the_largest_request(self):
        self.dev("--set", "limits.request_bytes_max=4MiB", "--", "sh", "-c", "head -c 4000000 /dev/urandom | quorumd put k")
        self.dev("--set", "storage.segment_bytes=8MiB", "--", "true")

    def test_read_only_directories_are_removed_and_links_are_not_followed(self):
        (self.tmp / "outside").mkdir()
        (self.tmp / "outside/kept").touch()
        as_user = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
        script = 'cd "$QUORUMD_DEV_DIR"; mkdir x; ln -s ../../outside x; chmod 0 x'
        run([*as_user, PROGRAM, "dev", "--", "sh", "-ec", script], env=self.env)
        self.assertEqual([str(path.relative_to(self.tmp)) for path in self.tmp.rglob("*")], ["outside", "outside/kept"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can mount")
    def test_a_mount_is_not_emptied_and_a_deep_tree_is_removed(self):
        (self.tmp / "outside").mkdir()
        (self.tmp / "outside/kept").touch()
        script = f'cd "$QUORUMD_DEV_DIR"; mkdir m; mount --bind ../outside m; for _ in {{1..30}}; do mkdir {"d" * 200}; cd d*; done'
        said = run(["unshare", "-m", PROGRAM, "dev", "--", "bash", "-ec", script], env=self.env)
        self.assertIn("cannot be removed", said.stderr)
        self.dev("--", "true")  # the mount has ended with its namespace
        self.assertEqual([str(path.relative_to(self.tmp)) for path in self.tmp.rglob("*")], ["outside", "outside/kept"])

    def test_syncs_are_skipped_only_on_request(self):
        for options, syncs in (((), True), (("--no-sync",), False)):
            said = run(["strace", "-f", "-e", "trace=fsync,fdatasync,openat", PROGRAM, "dev", *options, "--", "quorumd",
                        "put", "k", "v"], env=self.env).stderr
            self.assertEqual(("sync(" in said or "O_DSYNC" in said, "skip syncs" in said), (syncs, not syncs))

    def test_mistakes_are_named_and_leave_nothing(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            port = str(taken.getsockname()[1])
            for words, code, text in ((["--members", "16"], 64, "at most 15"), (["--port", "65536"], 64, "1 to 65535"),
                                      (["--port", "1", "--port", "2"], 64, "more ports"), (["--port", port], 78, "in use"),
                                      (["--set", f"node.data_dir={self.tmp}/x"], 64, "quorumd serve"),
                                      (["--set", "limits.request_bytes_max=0"], 78, "--set limits.request_bytes_max"),
                                      (["--set", "raft.tock=1ms"], 78, "raft.tick"),
                                      (["--set", f"listen.metrics=127.0.0.1:{port}"], 78, "cannot listen"),
                                      (["--", "quorumd", "reload"], 64, "name the member"),
                                      (["--", "/none"], 64, "No such file")):
                said = self.dev(*words, check=False)
                self.assertEqual((said.returncode, self.left()), (code, ([], [])), said.stderr)
                self.assertIn(text, said.stderr)

    def interrupted(self, *words):
        """Types Ctrl-C after the first line. Returns the further output and the exit code."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        process = self.launch("dev", "--", *words, preexec_fn=lambda: os.close(os.open(os.ttyname(terminal), os.O_RDWR)))
        self.assertEqual(process.stdout.readline(), "ready\n")
        os.write(keyboard, b"\x03")
        ended = process.stdout.read(), process.wait(PATIENCE)
        self.assertEqual(self.left(), ([], []))
        return ended

    def test_ctrl_c_at_the_terminal_is_for_the_command(self):
        waits = "echo ready; while :; do sleep 0.05; done"
        self.assertEqual(self.interrupted("sh", "-c", f"trap 'quorumd put k v; exit 3' INT; {waits}"), ("OK\n", 3))
        self.assertEqual(self.interrupted("sh", "-c", waits), ("", -signal.SIGINT))
        self.env["VISUAL"] = f"""sh -c 'trap "echo new >$0; exit 0" INT; {waits}'"""
        self.assertEqual(self.interrupted("quorumd", "edit", "k"), ("OK\n", 0))
        self.env["VISUAL"] = f"sh -c '{waits}'"
        self.assertEqual(self.interrupted("quorumd", "edit", "k"), ("", -signal.SIGINT))


class Ends(DevTest):
    def test_nothing_is_left_after_a_signal_at_any_moment(self):
        seed = int(os.environ.get("SEED", "1"))
        choose = random.Random(seed)
        for _ in range(24):
            process = self.launch("dev", "--members", choose.choice("13"), *choose.choice([(), ("--", "sleep", "600")]))
            time.sleep(choose.random() ** 2 * 0.3)  # the moment of the fault
            number = choose.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
            choose.choice([os.kill, os.killpg])(process.pid, number)
            process.wait(PATIENCE)
            eventually(lambda: self.left() == ([], []))

    def test_the_next_start_removes_what_a_kill_of_everything_left(self):
        _, running = self.start()
        before = set(self.processes())
        _, killed = self.start()
        doomed = set(self.processes()) - before
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in doomed:
                try:
                    os.kill(pid, number)
                except ProcessLookupError:
                    pass
        eventually(lambda: set(self.processes()) == before)
        self.assertTrue(os.path.exists(killed["directory"]))
        (self.tmp / "quorumd-dev-backup").mkdir()
        eventually(lambda: self.dev("--", "true") and not os.path.exists(killed["directory"]))
        self.assertEqual(set(os.listdir(self.tmp)), {os.path.basename(running["directory"]), "quorumd-dev-backup"})
        run([PROGRAM, "--endpoint", running["endpoints"][0], "put", "k", "v"])

    def test_the_next_start_removes_what_a_background_process_added(self):
        self.dev("--", "sh", "-c", """cd $QUORUMD_DEV_DIR
            (i=0; while true >f$((i += 1)); do :; done) >/dev/null 2>&1 &
            until test -e f100; do :; done""", check=False)
        for pid in self.processes():
            os.kill(pid, signal.SIGKILL)
        eventually(lambda: self.dev("--", "true") and self.left() == ([], []))

    def test_a_killed_member_returns_and_a_stopped_one_does_not(self):
        port = free_port("127.0.0.1")
        process, cluster = self.start("--members", "3", "--port", str(port))
        self.assertEqual(cluster["endpoints"][0], f"127.0.0.1:{port}")
        first, second, third = cluster["members"]
        os.kill(first["pid"], signal.SIGKILL)
        self.assertIn("in use", self.dev("--port", str(port), "--", "true", check=False).stderr)
        run([PROGRAM, "--endpoint", ",".join(cluster["endpoints"]), "put", "k", "v", "--retry", "--timeout", "30s"])
        run([PROGRAM, "--endpoint", first["endpoint"], "health", "--wait", "30s"])
        self.assertEqual(run([PROGRAM, "--socket", first["socket"], "get", "k"]).stdout, "v\n")
        for pid in (int(pathlib.Path(cluster["directory"], "n1.pid").read_text()), second["pid"], third["pid"]):
            os.kill(pid, signal.SIGTERM)
        self.assertEqual((process.wait(PATIENCE), self.left()), (2, ([], [])))


class Serve(DevTest):
    def test_port_0_and_a_long_data_directory_work(self):
        data = self.tmp / ("d" * 150) / ("e" * 150)
        way = [PROGRAM, "--socket", str(data / "admin.sock")]
        self.assertEqual(run([*way, "health", "--wait", "100ms"], check=False).returncode, 2)
        peers = set()
        for restart in range(3):
            if restart == 2:  # another program has taken the recorded port
                self.assertEqual(len(peers), 1)
                self.enterContext(socket.create_server(("127.0.0.1", int(min(peers).split(":")[1]))))
            waiting = self.launch(*way[1:], "health", "--wait", "60s")
            node = self.launch("serve", "--data-dir", str(data), "--set", "listen.client=127.0.0.1:0", "--set",
                               "listen.peer=127.0.0.1:0", "--set", "storage.segment_bytes=4MiB", stderr=subprocess.PIPE)
            self.assertEqual((waiting.stdout.read(), waiting.wait()), ("ok\n", 0))
            member, = json.loads(run([*way, "member", "list", "-w", "json"]).stdout)["members"]
            run([PROGRAM, "--endpoint", member["client_address"], "put", "k", "v"])
            socket.create_connection(member["address"].split(":")).close()
            peers.add(member["address"])
            run([*way, "reload"])
            log = ""
            while "reload:" not in log:
                log += next(node.stderr)
            self.assertIn("has not changed", log)
            self.assertEqual(("another program has taken" in log, "127.0.0.1:0" in log), (restart == 2, False), log)
            node.terminate()
            self.assertEqual(node.wait(PATIENCE), 0)


if __name__ == "__main__":
    need("etcdctl", "strace")
    unittest.main()
