"""Real members raise and clear their conditions, and every sign of health agrees."""

import functools
import json
import pathlib
import shutil
import socket
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable
from subprocess import CompletedProcess
from typing import Any

from archive_rig import RecoveryTest
from cluster import PATIENCE, QUORUMD, STEADY, Cluster, GuardedCluster, SecureCluster, await_idle_log, eventually, run
from hotstuff_test import Case
from sites_rig import Single, converge, site_of

Asker = Callable[..., CompletedProcess[str]]


def conditions(ask: Asker) -> dict[str, Any]:
    return {c["code"]: c for row in json.loads(ask("status", "-w", "json").stdout) for c in row["conditions"]}


def raised(code: str, ask: Asker) -> Any:
    return eventually(lambda: conditions(ask)[code], 60)


def cleared(code: str, ask: Asker) -> None:
    eventually(lambda: code not in conditions(ask), 60)


def page(endpoint: str, path: str) -> str:
    try:
        with urllib.request.urlopen(f"http://{endpoint}{path}", timeout=10) as answer:
            return str(answer.read().decode())
    except urllib.error.HTTPError as refusal:
        with refusal:
            return f"{refusal.code} {refusal.read().decode()}"


def at_socket(c: Cluster, i: int) -> Asker:
    return lambda *words, **how: run([QUORUMD, "--socket", c.file(f"n{i + 1}.sock"), *words], **how)


class Members(Case):
    def test_status_the_metric_and_the_log_agree(self) -> None:
        c = self.use(Cluster("conditions", settings=STEADY))
        ask, series = at_socket(c, 0), 'quorumd_condition{code="member_unreachable",severity="threatens",subject="n3"} 1'
        before_ms = time.time() * 1000
        c.stop(2)
        eventually(lambda: "condition member_unreachable: n3 does not answer" in c.log(0))
        self.assertIn(series, page(c.client(0), "/metrics"))
        found = raised("member_unreachable", ask)
        self.assertEqual((found["subject"], found["severity"]), ("n3", "threatens"))
        self.assertLess(found["since_unix_ms"], time.time() * 1000 - 5000)
        self.assertGreater(found["since_unix_ms"], before_ms - 1000)
        self.assertEqual(ask("status", "--check", check=False).returncode, 2)
        c.start(2)
        eventually(lambda: "condition member_unreachable has ended" in c.log(0))
        self.assertNotIn(series, page(c.client(0), "/metrics"))

    def test_an_idle_member_with_a_hung_disk_is_not_counted_on(self) -> None:
        c = self.use(Cluster("conditions", settings=STEADY))
        leader = c.leader()
        hung, other = (i for i in range(3) if i != leader)
        ask = at_socket(c, leader)
        await_idle_log(c.file(f"n{hung + 1}"))
        tracer = self.hang_disk(c.processes[hung])
        self.assertEqual(raised("slow_disk", ask)["subject"], f"n{hung + 1}")
        self.assertRegex(ask("member", "remove", f"n{other + 1}", "--dry-run").stdout, f"but n{hung + 1} cannot help.*no majority")
        tracer.kill()
        cleared("slow_disk", ask)

    def test_an_idle_member_that_has_lost_its_directory_is_not_counted_on(self) -> None:
        c = self.use(Cluster("conditions", settings=STEADY))
        eventually(lambda: c.cli(0, "status", "--check"))
        await_idle_log(c.file("n3"))
        data = pathlib.Path(c.file("n3"))
        data.rename(c.file("moved"))
        data.mkdir()  # as a volume leaves its mount point
        self.assertEqual(raised("disk_failing", at_socket(c, 0))["subject"], "n3")
        self.assertIn("cannot lose a voter", c.cli(0, "status").stderr)
        self.assertRegex(page(c.client(2), "/readyz"), "503 .*disk of n3 fails")
        pathlib.Path(c.file("moved")).rename(data)
        cleared("disk_failing", at_socket(c, 0))

    def test_a_client_address_is_no_address_for_members(self) -> None:
        c = self.use(Cluster("conditions"))
        for i in range(3):
            self.assertIn("serves its clients at", at_socket(c, 0)("member", "update", f"n{i + 1}={c.client(i)}", check=False).stderr)

    def test_a_failing_disk_counts_as_faulty_weight_everywhere(self) -> None:
        c = self.started()
        lost = c.members[3]
        await_idle_log(lost.data)
        moved = (lost.data / "wal").rename(lost.data / "moved")
        for m in (c.members[0], lost):
            self.assertEqual(raised("disk_failing", m.cli)["subject"], lost.name)
            self.assertIn("survives no further faulty weight", m.cli("status").stderr)
        moved.rename(lost.data / "wal")
        cleared("disk_failing", c.members[0].cli)

    def test_a_vote_that_waits_for_the_disk_fails_the_probe(self) -> None:
        c = self.started()
        m = c.others(c.leader())[0]
        tracer = self.hang_disk(m.process)
        raised("vote_stalled", m.cli)
        self.assertRegex(page(m.endpoint, "/readyz"), "503 .*for its disk")
        tracer.kill()
        cleared("vote_stalled", m.cli)

    def test_a_port_without_tls(self) -> None:
        one = self.use(Single("exposed", ip="0.0.0.0"))
        self.assertEqual(raised("port_exposed", one.cli)["severity"], "note")
        with one.stopped():
            one.settings["listen.client"] = one.endpoint.replace("0.0.0.0", "127.0.0.1")
        cleared("port_exposed", one.cli)

    def test_a_full_tenant_is_an_alarm_for_operators_only(self) -> None:
        c = self.use(Cluster("conditions", nodes=1, settings=("keyspaces.groups=2",)))
        ask = at_socket(c, 0)
        for name in ("secret-a", "secret-b"):
            ask("keyspace", "create", name, "--open", "--quota", "2MiB")
            while ask("put", f"k{time.time()}", "v" * 100_000, "--keyspace", name, check=False).returncode == 0:
                pass
        eventually(lambda: all(name in ask("alarm", "list").stdout for name in ("NOSPACE", "secret-a", "secret-b")))
        ask("status", "--check")
        self.assertIn('"health":"true"', page(c.client(0), "/health"))
        eventually(lambda: 'code="keyspace_full"' in page(c.client(0), "/metrics"))
        self.assertNotIn("secret", page(c.client(0), "/metrics") + c.cli(0, "status", "-w", "json").stdout)
        for name in ("secret-a", "secret-b"):
            ask("keyspace", "update", name, "--quota", "8MiB")
        cleared("keyspace_full", ask)


class Joins(Case):
    def cluster(self, **how: bool) -> Cluster:
        settings = ("tls.members=required", "tls.clients=optional", "tls.client_certs=optional", "cluster.auto_join=true",
                    "tls.member_names=n1,n2,n3", "keyspaces.groups=3", "storage.segment_bytes=4MiB")
        c: Cluster = self.use(SecureCluster("joins", settings=settings, **how))
        return c

    def test_the_first_member_tells_systemd_and_status_that_it_waits(self) -> None:
        c = self.cluster(start=False)
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind(c.file("notify"))
        systemd.settimeout(PATIENCE)
        c.program = lambda: ("env", f"NOTIFY_SOCKET={c.file('notify')}", "WATCHDOG_USEC=30000000", QUORUMD)
        c.start(0)
        for word in (b"READY=1", b"WATCHDOG=1"):
            while word not in systemd.recv(1000):
                pass
        systemd.close()
        ask = at_socket(c, 0)
        self.assertRegex(ask("status").stderr, "unavailable: n1 waits to join its cluster.*Start the other members")
        self.assertEqual(raised("waiting_to_join", ask)["subject"], "n1")
        self.assertIn("waits to join", ask("put", "k", "v", "--timeout", "1s", check=False).stderr)
        c.program = lambda: (QUORUMD,)
        for i in (1, 2):
            c.start(i)
        cleared("waiting_to_join", ask)
        eventually(lambda: ask("put", "k", "v"))

    def test_a_replaced_member_is_ready_when_it_votes(self) -> None:
        c = self.cluster()
        ask = at_socket(c, 0)
        ask("keyspace", "create", "t", "--open")
        eventually(lambda: ask("status", "--check"))
        gates = (lambda i: page(c.client(i), "/readyz") == "ok", lambda i: at_socket(c, i)("health", "--keyspace", "t"),
                 lambda i: at_socket(c, i)("status", "--check"))
        for i, gate in zip((2, 1, 2), gates, strict=True):
            c.kill(i)
            shutil.rmtree(c.file(f"n{i + 1}"))
            c.start(i)
            eventually(functools.partial(gate, i), 60, pause=0.005)
            self.assertRegex(at_socket(c, i)("member", "list").stdout, f"n{i + 1} +voter")
        eventually(lambda: ask("status", "--check"))

    def test_only_a_learner_that_awaits_its_vote_is_not_ready(self) -> None:
        c = self.use(Cluster("joins", settings=STEADY))
        ask = at_socket(c, 0)
        ask("member", "add", f"n4={c.peer(3)}", "--no-promote")
        ask("member", "add", f"n5={c.peer(4)}", "--no-wait")
        c.nodes, c.processes, c.settings = 5, [*c.processes, None, None], (*STEADY, f"cluster.join={c.client(0)}")
        c.start(3)
        eventually(lambda: page(c.client(3), "/readyz") == "ok")
        leader = c.leader()
        ask = at_socket(c, leader)
        tracers = [self.hang_disk(c.processes[i]) for i in range(3) if i != leader]  # no promotion commits
        c.start(4)
        self.assertEqual(raised("joining", ask)["subject"], "n5")
        self.assertNotIn("ready:", c.log(4))
        for tracer in tracers:
            tracer.kill()
        cleared("joining", ask)
        eventually(lambda: "ready:" in c.log(4))
        self.assertRegex(ask("member", "list").stdout, r"n5 +voter")


class Archives(RecoveryTest):
    def test_an_archiver_that_has_never_stored_anything(self) -> None:
        self.begin()
        self.put(1)
        pathlib.Path(self.place).mkdir()
        self.archiver().terminate()
        history = next(pathlib.Path(self.place).iterdir())
        self.restart()
        shutil.rmtree(history)
        history.write_text("a file takes the name of the history's folder", encoding="utf-8")
        failing = self.archiver(wait=False)
        self.assertIn(history.name, raised("archive_failing", self.q)["text"])
        self.assertEqual(self.q("status", "--check", check=False).returncode, 2)
        self.assertNotIn("quorumd_backup_last_time_seconds", page(self.c.client(0), "/metrics"))
        failing.kill()
        history.unlink()
        self.archiver()
        cleared("archive_failing", self.q)
        self.assertIn("quorumd_backup_last_time_seconds", page(self.c.client(0), "/metrics"))

    def test_a_user_without_rights_gets_the_verdict_but_no_details(self) -> None:
        c = GuardedCluster("conditions", nodes=1)
        self.addCleanup(c.close)
        pathlib.Path(c.file("private")).write_text("no folder", encoding="utf-8")
        self.spawn([QUORUMD, "--socket", c.file("n1.sock"), "archive", "run", "--to", c.file("private/archive")])
        self.assertIn("private", raised("archive_failing", at_socket(c, 0))["text"])
        seen = c.cli(0, "status", "-w", "json", "--check", check=False)
        self.assertEqual(seen.returncode, 2)
        self.assertIn("archive_failing", seen.stdout)
        self.assertNotIn("private", seen.stdout + seen.stderr)


class Links(Case):
    def test_a_link_that_has_stopped_degrades_both_ends(self) -> None:
        centre = self.use(Single("centre"))
        with centre.stopped():
            site = self.use(site_of(centre, link_check_every="1s"))
            raised("link_never_worked", site.cli)
        centre.cli("put", "config/a", "1")
        centre.cli("snapshot", "save", str(centre.folder / "backup"))
        centre.cli("put", "config/b", "2")
        converge(centre, site, "config/")
        cleared("link_never_worked", site.cli)
        with centre.stopped():
            raised("link_cut_off", site.cli)
            site.cli("status", "--check")
            centre.restore(centre.folder / "backup")
        self.assertIn("config/", raised("link_stopped", site.cli)["text"])
        self.assertEqual(raised("site_stopped", centre.cli)["subject"], "s1")
        for each in (site, centre):
            self.assertEqual(each.cli("status", "--check", check=False).returncode, 2)
        site.cli("link", "reset", "config/")
        for each in (site, centre):
            eventually(lambda each=each: each.cli("status", "--check"), 60)


if __name__ == "__main__":
    unittest.main()
