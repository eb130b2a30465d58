"""Leadership moves only to fit members, and its changes neither prolong nor shorten leases, in any group."""

import contextlib
import glob
import json
import os
import pathlib
import select
import signal
import socket
import subprocess
import threading
import time
import unittest
import urllib.request

from cluster import eventually, freeze, need, run
from groups_test import GROUPS, SLOW, GroupCluster


def address(text):
    host, port = text.split(":")
    return host, int(port)


def metrics(c, i):
    with urllib.request.urlopen(f"http://{c.client(i)}/metrics", timeout=30) as page:
        lines = [line.rsplit(" ", 1) for line in page.read().decode().splitlines() if not line.startswith("#")]
    return {name: float(value) for name, value in lines}


@contextlib.contextmanager
def slow_disk(process):
    """Each write of the node's log takes a second."""
    need("strace")
    thread = next(name.parent for name in pathlib.Path(f"/proc/{process.pid}/task").glob("*/comm")
                  if name.read_text().strip().endswith("log"))
    with subprocess.Popen(["strace", "-qq", "-o", os.devnull, "-e", "trace=pwrite64", "-e",
                           "inject=pwrite64:delay_exit=1000000", "-p", thread.name]) as tracer:
        try:
            eventually(lambda: tracer.poll() or f"TracerPid:\t{tracer.pid}" in (thread / "status").read_text())
            if tracer.poll():
                raise unittest.SkipTest("this user cannot trace a process")
            yield
        finally:
            tracer.terminate()


class CuttableCluster(GroupCluster):
    """The peer ports of n1 and n2 are behind relays. While `cut` is set, nothing passes between these two members."""

    cut = False

    def behind(self, i):
        return f"{self.ip}:{self.port(i) + 2}"

    def settings_of(self, i):
        return (f"listen.peer={self.behind(i)}", f"advertise.peer={self.peer(i)}")

    def prepare(self):
        self.relays = [socket.create_server(address(self.peer(i))) for i in range(2)]
        for i in range(2):
            threading.Thread(target=self.accept, args=(i,), daemon=True).start()

    def accept(self, i):
        with contextlib.suppress(OSError), self.relays[i]:
            while True:
                threading.Thread(target=self.relay, args=(i, *self.relays[i].accept()), daemon=True).start()

    def relay(self, i, near, source):
        owner = subprocess.check_output(["ss", "-Htnp", "sport", f":{source[1]}", "dst", self.peer(i)], text=True)
        with contextlib.suppress(OSError), near, socket.create_connection(address(self.behind(i))) as far:
            while True:
                for end in select.select([near, far], [], [])[0]:
                    data = end.recv(65536)
                    if not data or (self.cut and f"pid={self.processes[1 - i].pid}," in owner):
                        return
                    (far if end is near else near).sendall(data)

    def close(self, failed=False):
        for relay in self.relays:
            relay.shutdown(socket.SHUT_RDWR)
        super().close(failed)


class Leadership(unittest.TestCase):
    def begin(self, nodes=3, settings=(), kind=GroupCluster):
        c = kind(nodes, settings)
        self.addCleanup(lambda: c.close(failed=not self._outcome.success))
        return c

    def test_leases_end_although_no_leader_lasts(self):
        c = self.begin(settings=("keyspaces.groups=1",))
        begun = time.monotonic()
        left = {"default", "k0"}
        for name in left:
            c.admin("--keyspace", name, "put", "leased", "1", "--ttl", "5s")

        def have_ended():
            c.admin("leader", "transfer", check=False)
            left.difference_update([n for n in left if c.admin("--keyspace", n, "get", "leased", check=False).returncode == 1])
            return not left
        eventually(have_ended, patience=60, pause=0.3)
        self.assertGreaterEqual(time.monotonic() - begun, 5)

    def test_a_lease_ends_across_crashes_but_not_by_an_outage(self):
        c = self.begin(nodes=1)
        there = ("--keyspace", c.further())
        c.admin(*there, "put", "leased", "1", "--ttl", "10s")

        def stands_after_outage(seconds):
            c.kill(0)
            time.sleep(seconds)
            c.start(0)
            eventually(lambda: c.healthy(0))
            time.sleep(1)
            return c.admin(*there, "get", "leased", check=False).returncode != 1
        self.assertTrue(stands_after_outage(0))
        self.assertTrue(stands_after_outage(11))
        eventually(lambda: not stands_after_outage(0), patience=90)

    def test_a_member_with_a_slow_disk_gets_no_group_until_it_is_well(self):
        c = self.begin()
        c.admin("member", "update", "n1", "--priority", "60")
        eventually(lambda: set(c.leaders()) == {"n1"}, patience=90)
        with slow_disk(c.processes[2]):
            before = [len(c.log(i)) for i in range(2)]
            c.admin("member", "update", "n3", "--priority", "90")
            c.admin("member", "update", "n2", "--priority", "80")
            eventually(lambda: set(c.leaders()) == {"n2"}, patience=90)  # the second choice
            c.admin("member", "update", "n1", "n2", "n3", "--priority", "50")
            eventually(lambda: sorted(c.leaders()) == ["n1", "n1", "n2", "n2"], patience=90)
            for i in range(2):
                self.assertNotIn("leadership to n3", c.log(i)[before[i]:])
        eventually(lambda: "n3" in c.leaders(), patience=90)

    def test_with_a_witness_one_side_of_a_cut_keeps_all_groups(self):
        need("ss")
        c = self.begin(nodes=2, kind=CuttableCluster)
        eventually(lambda: set(c.leaders()) == {"n1", "n2"})
        c.add(2, "--witness")
        eventually(lambda: set(c.leaders()) in ({"n1"}, {"n2"}))
        other = 1 - c.leader()
        c.admin("leader", "transfer", f"n{other + 1}")
        eventually(lambda: set(c.leaders()) == {f"n{other + 1}"})
        c.cut = True
        eventually(lambda: c.leaders(1 - other) == [None] * GROUPS)
        c.write("2", node=other)
        eventually(lambda: c.healthy(other))
        c.admin("snapshot", "save", c.file("all.snap"), node=other)
        c.cut = False
        c.expect("2", node=1 - other)

    def test_with_a_witness_elections_during_a_cut_keep_the_groups_together(self):
        need("ss")
        c = self.begin(nodes=2, kind=CuttableCluster)
        c.add(2, "--witness")
        for value in "234":
            eventually(lambda: set(c.leaders()) in ({"n1"}, {"n2"}))
            c.write(value)
            for i in range(2):
                c.expect(value, node=i)
            freeze(c.processes[2])
            c.cut = True
            eventually(lambda: c.leaders(0) == c.leaders(1) == [None] * GROUPS)
            c.processes[2].send_signal(signal.SIGCONT)
            eventually(lambda: any(set(c.leaders(i)) == {f"n{i + 1}"} for i in range(2)))
            c.cut = False

    def test_with_a_witness_the_groups_follow_every_change_of_the_leader(self):
        c = self.begin(nodes=2)
        c.add(2, "--witness")
        for name in ("n1", "n2") * 7:  # a back-off would grow to minutes
            eventually(lambda: c.leaders()[0] == name or c.admin("leader", "transfer", name))
            eventually(lambda: set(c.leaders()) == {name}, patience=30)

    def test_with_a_witness_all_groups_leave_a_slow_disk(self):
        c = self.begin(nodes=2)
        c.add(2, "--witness")
        eventually(lambda: set(c.leaders()) in ({"n1"}, {"n2"}))
        slow, busy = c.leader(), c.further()

        def have_left():
            c.admin("--keyspace", busy, "put", "k", "v", check=False)
            return set(c.leaders()) == {f"n{2 - slow}"}
        with slow_disk(c.processes[slow]):
            eventually(have_left, patience=60)

    def test_a_transfer_moves_all_groups_and_they_spread_again(self):
        need("etcdctl")
        c = self.begin()
        eventually(lambda: set(c.leaders()) == {"n1", "n2", "n3"})
        for i in (c.leader(), 0, 1, 2, 0, 2):
            done = eventually(lambda: c.admin("leader", "transfer", f"n{i + 1}"))
            self.assertEqual(done.stdout, f"n{i + 1}\n")
            eventually(lambda: set(c.leaders(i)) == {f"n{i + 1}"})
        n2 = json.loads(c.admin("status", "-w", "json").stdout)[1]["id"]
        c.admin("user", "add", "root:sesame")  # beside tenants, only operators may move the leader
        c.admin("auth", "enable")
        begun = time.monotonic()
        eventually(lambda: run(["etcdctl", "--endpoints", c.client(int(c.leaders()[0][1:]) - 1), "--user", "root:sesame",
                                "move-leader", n2], env={"ETCDCTL_API": "3"}))
        eventually(lambda: set(c.leaders()) == {"n2"})
        self.assertIn("about group 1", c.admin("timing").stderr)
        eventually(lambda: set(c.leaders()) == {"n1", "n2", "n3"}, patience=150, pause=1)
        self.assertGreaterEqual(time.monotonic() - begun, 60)

    def test_has_leader_is_0_while_only_a_further_group_has_none(self):
        c = self.begin(nodes=2, settings=SLOW)
        c.add(2, "--witness")
        eventually(lambda: c.admin("leader", "transfer", "n1") and set(c.leaders()) == {"n1"})
        eventually(lambda: metrics(c, 1)["etcd_server_has_leader"] == 1)
        c.kill(1)
        c.fill_one_group()
        eventually(lambda: glob.glob(c.file(f"n1/snapshots/{GROUPS:016x}-*.snap")))
        c.start(1)
        eventually(lambda: f"is catching up with group {GROUPS}" in c.cli(1, "health", check=False).stderr)
        c.kill(0)  # the only copy of that group's last entries
        eventually(lambda: c.leaders(1) == ["n2"] * (GROUPS - 1) + [None])
        seen = metrics(c, 1)
        self.assertEqual((seen["etcd_server_is_leader"], seen["etcd_server_has_leader"]), (1, 0))
        c.start(0)
        eventually(lambda: metrics(c, 1)["etcd_server_has_leader"] == 1, patience=90)

    def test_the_removal_of_the_leader_reports_success(self):
        c = self.begin(nodes=5)
        left = list(range(5))
        while len(left) > 1:
            leader = int(eventually(lambda: c.leaders(left[0])[0])[1:]) - 1
            left.remove(leader)
            c.admin("member", "remove", f"n{leader + 1}", "--timeout", "30s", node=leader if len(left) % 2 else left[0])
            c.kill(leader)
            eventually(lambda: all(c.healthy(i) for i in left))
        c.write("2", node=left[0])

    def test_a_dry_run_of_a_promotion_sees_every_group(self):
        c = self.begin(nodes=1, settings=SLOW)
        c.fill_one_group()
        eventually(lambda: glob.glob(c.file(f"n1/snapshots/{GROUPS:016x}-*.snap")))
        c.admin("member", "add", f"n2={c.peer(1)}", "--no-promote")

        def dry_run(*options):
            return c.admin("member", "promote", "n2", "--dry-run", *options, check=False)
        self.assertEqual((dry_run().returncode, dry_run("--force").returncode), (2, 0))
        c.join(1)
        eventually(lambda: "lags in a further group" in dry_run().stderr)
        eventually(lambda: "2 voters" in dry_run().stdout, patience=90)
        self.assertEqual(c.role(1), "learner")

    def test_the_metrics_cover_every_group(self):
        c = self.begin(nodes=1)
        rows = json.loads(c.admin("keyspace", "list", "-w", "json").stdout)
        for name in {row["group"]: row["name"] for row in rows}.values():
            c.admin("--keyspace", name, "snapshot", "save", c.file(name + ".db"))
        c.admin("snapshot", "save", c.file("default.db"), "--format", "etcd")
        self.assertNotIn("quorumd_backup_last_time_seconds", metrics(c, 0))
        c.admin("snapshot", "save", c.file("all.snap"))
        before = metrics(c, 0)
        self.assertIn("quorumd_backup_last_time_seconds", before)
        self.assertEqual(before[f'quorumd_group_leader_changes_total{{of="{GROUPS}"}}'], 1)
        self.assertEqual(before["etcd_server_leader_changes_seen_total"], 1)
        c.admin("--keyspace", c.further(), "put", "k", "v")
        applied = f'quorumd_group_applied{{of="{GROUPS}"}}'
        eventually(lambda: metrics(c, 0)[applied] > before[applied])
        self.assertEqual(before["quorumd_keyspaces_full"], 0)
        eventually(lambda: metrics(c, 0)["quorumd_keyspaces_groups_unready"] == 0)


if __name__ == "__main__":
    unittest.main()
