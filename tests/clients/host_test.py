"""Members fit their host: its cgroups, its names and its file system. Most cases need root."""

import contextlib
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import unittest

from cluster import QUORUMD, STEADY, Cluster, eventually, free_port, noise, run
from etcd_like import AS_ETCD, EtcdLike

MIB = 1 << 20
SMALL_LOG = ("storage.segment_bytes=4MiB", "storage.reserve_bytes=8MiB")


class Hosted(Cluster):
    """`wrappers` has, by a node's number, the words before its command."""

    def __init__(self, nodes, settings, wrappers):
        self.wrappers, self.starting = wrappers, 0
        super().__init__("host", nodes, (*SMALL_LOG, *STEADY, *settings))

    def start(self, i):
        self.starting = i
        super().start(i)

    def program(self):
        return (*self.wrappers.get(self.starting, ()), QUORUMD)

    def admin(self, *words, **how):
        return run([QUORUMD, "--socket", self.file("n1.sock"), "--timeout=30s", *words], **how)

    def restart(self, i):
        self.stop(i)
        self.start(i)
        eventually(lambda: self.healthy(i))

    def fill(self, *keyspaces):
        """Returns the number of MiB that were taken, and the refusal."""
        for n in range(200):
            put = self.admin("--keyspace", keyspaces[n % len(keyspaces)], "put", f"k/{n}", "-", stdin=noise(MIB), check=False)
            if put.returncode != 0:
                return n, put.stderr
        raise AssertionError("no put was refused")


class HostTest(unittest.TestCase):
    def cluster(self, nodes=1, settings=(), wrappers=None):
        return self.enterContext(contextlib.closing(Hosted(nodes, settings, wrappers or {})))

    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorumd-host-")))

    def mounted(self, script, *arguments):
        """Runs the script in a new mount namespace. Returns the words that enter it, and the path of its root."""
        holder = self.enterContext(subprocess.Popen(["unshare", "-m", "sh", "-ec", script + "; echo; read _", *arguments],
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not holder.stdout.readline():
            self.skipTest("this machine does not allow the mount")
        return ("nsenter", "-m", f"-t{holder.pid}", f"--wd={os.getcwd()}"), f"/proc/{holder.pid}/root"


class Memory(HostTest):
    def container(self):
        """A group of 128 MiB below this process's. Returns its limit's file, and the words that enter a child of it."""
        own = re.search(r"^\d+:memory:(.*)$", pathlib.Path("/proc/self/cgroup").read_text("utf-8"), re.M)
        if not own or not os.access(f"/sys/fs/cgroup/memory{own[1]}", os.W_OK):
            self.skipTest("it needs a memory cgroup of version 1")
        outer = pathlib.Path(f"/sys/fs/cgroup/memory{own[1]}/quorumd-{os.getpid()}")
        for group in (outer, outer / "inner"):
            group.mkdir()
            self.addCleanup(group.rmdir)
        limit = outer / "memory.limit_in_bytes"
        limit.write_text(str(128 * MIB))
        return limit, ("sh", "-ec", 'echo $$ >"$0"; exec "$@"', f"{outer}/inner/cgroup.procs")

    def test_a_new_cluster_fits_its_container(self):
        c = self.cluster(wrappers={0: self.container()[1]})
        for _ in range(160):
            c.admin("put", "key", "-", stdin=noise(MIB))
        c.restart(0)
        self.assertIn(f"of the {42 * MIB} that storage.quota_bytes allows", c.fill("default")[1])

    def test_a_default_that_the_file_repeats_is_lowered(self):
        file = self.folder() / "quorumd.yaml"
        example = (pathlib.Path(__file__).parent / "../../config/quorumd.example.yaml").read_text("utf-8")
        spelled_out = re.sub(r"# (\w+_max: \w+)$", r"\1", example, flags=re.M)
        file.write_text(spelled_out.replace("watches_bytes_max: 256MiB", "watches_bytes_max: 20MiB"))
        shown = run([QUORUMD, "check-config", str(file), "--all", "--set=runtime.memory_bytes=128MiB",
                     "--set=raft.cache_bytes_max=32MiB"], env={"QUORUMD_HISTORY_PINNED_BYTES_MAX": "512MiB"}).stdout
        for key, mib in (("client_queues", 16), ("uncommitted", 8), ("watches", 20), ("cache", 32), ("pinned", 512)):
            self.assertRegex(shown, rf"{key}_bytes_max\W+{mib}MiB")

    def test_stored_settings_stay_and_a_resize_counts(self):
        limit, enter = self.container()
        c = self.cluster()
        before = eventually(lambda: c.admin("settings").stdout)
        c.wrappers[0] = enter
        c.restart(0)
        for _ in range(160):
            eventually(lambda: c.admin("put", "key", "-", stdin=noise(MIB)))
        self.assertIn("memory limit of 128 MiB", c.fill("default")[1])
        self.assertEqual(c.admin("settings").stdout, before)
        limit.write_text(str(256 * MIB))
        eventually(lambda: c.admin("put", "more", "-", stdin=noise(MIB)))

    def test_a_small_follower_limits_all_keyspaces(self):
        c = self.cluster(3, ("keyspaces.groups=3",))
        for name in "ab":
            eventually(lambda name=name: c.admin("keyspace", "create", name, "--quota=1GiB"))
        c.wrappers[2] = ("env", "QUORUMD_RUNTIME_MEMORY_BYTES=36MiB")
        c.restart(2)
        taken, why = c.fill("a", "b", "default")
        self.assertIn("12 MiB that n3 can hold", why)
        self.assertIn(taken, range(12, 16))
        eventually(lambda: "unavailable: The memory is full" in c.admin("status").stderr)
        eventually(lambda: c.admin("alarm", "list").stdout.count("NOSPACE") == 3)
        eventually(lambda: "that n3 can hold" in c.log(0))
        for name in "ab":
            c.admin("--keyspace", name, "del", "k/", "--prefix")
        eventually(lambda: c.admin("put", "again", "1"))
        eventually(lambda: "healthy" in c.admin("status").stderr)

    def test_in_etcds_place_a_limit_lowers_no_stored_setting(self):
        c = self.enterContext(contextlib.closing(EtcdLike(AS_ETCD)))
        for memory, kept, quota in (("256MiB", "1h", "85MiB"), ("128MiB", "2h", "85MiB"), ("512MiB", "3h", "170MiB")):
            c.program = ("env", f"QUORUMD_RUNTIME_MEMORY_BYTES={memory}", *AS_ETCD)
            c.launch(0, f"--auto-compaction-retention={kept}")
            words = [QUORUMD, "--endpoint", c.address(), "settings"]
            eventually(lambda: kept in run(words).stdout)  # pylint: disable=cell-var-from-loop
            self.assertIn(quota, run(words).stdout)
            c.processes[0].terminate()
            c.processes[0].wait()


class Names(HostTest):
    def hosts(self, text):
        file = self.folder() / "hosts"
        file.write_text(text)
        return self.mounted('mount --bind "$0" /etc/hosts', file)[0]

    def test_the_first_address_drops_packets(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))  # the resolver puts it first
        self.enterContext(socket.create_connection(silent.getsockname()))  # fills the listener's queue
        port = silent.getsockname()[1]
        self.cluster(1, (f"listen.more_clients=http://127.9.9.9:{port}",))
        enter = self.hosts("127.0.0.1 both.test\n127.9.9.9 both.test\n")
        run([*enter, "env", "RESOLV_MULTI=on", QUORUMD, f"--endpoint=both.test:{port}", "--timeout=20s", "put", "a", "1"])

    def test_localhost_listens_with_ipv4(self):
        enter = self.hosts("::1 localhost\n127.0.0.1 localhost\n")
        port = free_port("127.0.0.1")
        self.cluster(1, (f"listen.more_clients=http://localhost:{port}",), {0: enter})
        run([QUORUMD, f"--endpoint=127.0.0.1:{port}", "put", "a", "1"])

    def test_any_host_may_stand_in_brackets(self):
        c = self.cluster()
        at = f"[{c.ip}]:{c.port(0)}"
        c.settings += (f"listen.client={at}",)
        c.restart(0)
        for endpoint in (at, f"http://{at}"):
            run([QUORUMD, "--endpoint", endpoint, "put", "a", "1"])
        c.admin("member", "add", f"n2=[{c.ip}]:{c.port(1)}", "--no-promote")
        self.assertIn(c.client(1), c.admin("member", "list").stdout)


class SmallVolume(HostTest):
    """Keys share each document in memory, and the blocks of a snapshot cannot."""

    def member(self):
        disk = self.folder()
        enter, _ = self.mounted('mount -n -t tmpfs -o size=150m none "$0"', disk)
        return self.cluster(1, (f"node.data_dir={disk}/data", f"listen.admin={disk}/data/admin.sock",
                                "storage.quota_bytes=4GiB", "history.bytes_max=2GiB"), {0: enter})

    def write(self, c, keys):
        document = noise(10_000)
        c.cli(0, "import", "-", stdin="".join(f"{key}\t{key}{document}\n" for key in keys))

    def test_all_keys_get_new_documents(self):
        c = self.member()
        for _ in range(150):
            self.write(c, range(1000, 1200))
        self.assertNotIn("No space left", c.log(0))

    def test_batches_with_random_names_are_deleted_in_their_grace_period(self):
        c = self.member()
        for batch in range(150):
            self.write(c, (f"job/{noise(16)}" for _ in range(200)))
            c.cli(0, "del", "job/", "--prefix")
            if batch % 40 == 39:
                c.restart(0)
        self.assertNotIn("No space left", c.log(0))


class FullXfs(HostTest):
    def test_a_member_starts_again_and_again(self):
        disk = self.folder()
        enter, root = self.mounted('truncate -s 300M "$0/image"; /sbin/mkfs.xfs -q "$0/image"; mount -n -o loop "$0/image" "$0"', disk)
        ballast = self.enterContext(open(f"{root}{disk}/ballast", "wb"))
        c = self.cluster(1, (f"node.data_dir={disk}/data", f"listen.admin={disk}/data/admin.sock"), {0: enter})
        for n in range(4):
            c.cli(0, "put", f"k{n}", "kept")
        eventually(lambda: os.path.getsize(f"{root}{disk}/data/wal/reserve") == 8 * MIB)
        for n in range(3):
            c.stop(0)
            for step in (MIB, 4096):
                with contextlib.suppress(OSError):
                    while True:
                        os.posix_fallocate(ballast.fileno(), os.fstat(ballast.fileno()).st_size, step)
            c.start(0)
            eventually(lambda: c.processes[0].poll() is not None or c.cli(0, "get", "k3"))
            self.assertIsNone(c.processes[0].poll(), c.log(0))
            c.cli(0, "del", f"k{n}")
        ballast.truncate(0)
        eventually(lambda: c.cli(0, "put", "again", "1"))
        self.assertEqual(c.cli(0, "get", "k", "--prefix").stdout.count("kept"), 1)


if __name__ == "__main__":
    unittest.main()
