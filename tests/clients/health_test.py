"""`status` and the metrics measure votes, commits and clocks, and `charter approve` catches mistakes."""

import json
import os
import pathlib
import re
import signal
import struct
import time
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable

from cluster import QUORUMD, Cluster, eventually, freeze, run
from hotstuff_rig import Consortium, Member, edited, new_address
from hotstuff_test import Case


def await_healthy(c: Consortium) -> None:
    for m in c.members:
        eventually(lambda m=m: m.cli("status", "--check"), 60)


def mistyped(charter: str, m: Member, at: int) -> str:
    key = re.findall(r"key: (\w+)", m.lines.read_text())[0]
    return charter.replace(key, key[:at] + ("1" if key[at] == "0" else "0") + key[at + 1:])


class CutConsortium(Consortium):
    """No connection begins between the members in `cut`."""

    cut: tuple[Member, ...] = ()

    def route(self, peer: str, port: int) -> tuple[str, Callable[[], bool]]:
        if self.dialer_at(port) in self.cut and peer in (m.peer for m in self.cut):
            raise LookupError(peer)
        return super().route(peer, port)


class Health(Case):
    def test_hung_disks_show_in_an_idle_cluster(self) -> None:
        c = self.started()
        await_healthy(c)
        observer, first, second = c.others(c.leader())
        tracers = [self.hang_disk(first.process)]
        eventually(lambda: observer.metrics()[f'faulty{{of="{first.name}"}}'] == 1, 60)
        self.assertEqual(observer.metrics()["level"], observer.report()["level"])
        self.refused(observer.cli, "status --check", f"degraded: {first.name} has a disk .* survives no further")
        eventually(lambda: "for its disk" in first.cli("health", check=False).stderr)
        with self.assertRaises(urllib.error.HTTPError):
            urllib.request.urlopen(f"http://{first.endpoint}/readyz", timeout=10).close()
        urllib.request.urlopen(f"http://{first.endpoint}/livez", timeout=10).close()
        tracers.append(self.hang_disk(second.process))
        eventually(lambda: observer.metrics()["stalled_seconds"] > 0, 60)
        self.assertIn("unavailable: Writes do not commit", observer.cli("status").stderr)
        for tracer in tracers:
            tracer.kill()
        await_healthy(c)

    def test_a_paused_member_is_faulty_at_once(self) -> None:
        c = self.started()
        await_healthy(c)
        observer, paused, _ = c.others(c.leader())
        await_healthy(c)
        freeze(paused.process)
        self.refused(observer.cli, "status --check", "survives no further")
        paused.process.send_signal(signal.SIGCONT)
        await_healthy(c)

    def test_a_cut_between_two_others_counts_once(self) -> None:
        c = self.use(CutConsortium(delay_s=0))
        c.cut = tuple(c.members[2:])
        observer = c.start().members[1]
        eventually(lambda: "degraded: m3 cannot reach m4" in observer.cli("status").stderr)
        eventually(lambda: observer.report()["faulty_weight"] == 1)
        c.cut = ()
        await_healthy(c)

    def test_a_member_that_has_caught_up_in_an_idle_cluster_is_sound(self) -> None:
        c = self.started()
        observer, away, _ = c.others(c.leader())
        away.stop()
        observer.put(f"{observer.name}/a", "1")
        away.start()
        time.sleep(7)
        self.assertEqual(observer.report()["faulty_weight"], 0)


class SkewedCluster(Cluster):
    """The first node's wall clock is an hour ahead."""

    SHIM = pathlib.Path(os.environ.get("CLOCK_SHIM", ""))

    def program(self) -> tuple[str, ...]:
        if self.processes[0]:
            return (QUORUMD,)
        pathlib.Path(self.file("clock")).write_bytes(struct.pack("qqQ", 3600 * 10**9, 0, 0))
        return ("env", f"LD_PRELOAD={self.SHIM}", f"CLOCK_SHIM_FILE={self.file('clock')}", QUORUMD)


class Clocks(Case):
    @unittest.skipUnless(SkewedCluster.SHIM.is_file(), "this build has no clock shim")
    def test_every_raft_member_names_the_wrong_clock(self) -> None:
        c = self.use(SkewedCluster("skewed"))
        for i, skew in enumerate((3600, 0, 0)):
            eventually(lambda i=i: "median: n1 is 1h ahead. " in c.cli(i, "status").stderr)
            self.assertAlmostEqual(json.loads(c.cli(i, "status", "-w", "json").stdout)[0]["clock_skew_ms"], 3600_000, delta=500)
            with urllib.request.urlopen(f"http://{c.client(i)}/metrics", timeout=10) as page:
                found = re.findall(r"(?m)^quorumd_clock_skew_seconds (\S+)", page.read().decode())
            self.assertAlmostEqual(float(found[0]), skew, delta=0.5)


class Approvals(Case):
    def test_wrong_keys_and_addresses_are_refused(self) -> None:
        c = self.started()
        await_healthy(c)
        m, other, third, fourth = c.members
        text, file = m.cli("charter", "next").stdout, c.folder / "next.yaml"
        for at in (0, 63):
            file.write_text(mistyped(mistyped(text, third, at), fourth, at))
            for asked in (m, third):
                self.refused(asked.cli, f"charter approve {file} --force", "mistyped|the members that stay")
            file.write_text(mistyped(text, third, at))
            self.refused(m.cli, f"charter approve {file} --force", "the key of m3 is mistyped")
        file.write_text(text.replace(other.peer, "@").replace(third.peer, other.peer).replace("@", third.peer))
        self.refused(m.cli, f"charter approve {file}", r"m2 at \S+ answers with another key: \w+, which is m3")
        file.write_text(text.replace(other.peer, new_address()).replace(third.peer, new_address()))
        self.refused(m.cli, f"charter approve {file}", "the addresses of m2 and m3 are unchecked")
        self.assertFalse(m.seats("approves")["m1"])
        m.cli("charter", "approve", file, "--force")
        self.assertTrue(m.seats("approves")["m1"])

    def test_a_new_member_proves_its_key(self) -> None:
        c = self.started()
        m, added = c.members[0], c.new_member("m5")
        text = edited(m.cli("charter", "next").stdout.replace("members:\n", added.lines.read_text()),
                      rows=[{each.name: 1 for each in (added, *c.members)}])
        file = added.settings["cluster.charter"] = c.folder / "next.yaml"
        file.write_text(text)
        self.assertRegex(m.cli("charter", "approve", file, "--dry-run").stderr, r"adds members.m5.key(?s:.*)does not answer")
        added.start()
        eventually(lambda: "proves its key" in m.cli("charter", "approve", file, "--dry-run").stderr)
        file.write_text(mistyped(text, added, 63))
        self.refused(m.cli, f"charter approve {file}", "the key or the address of m5 is wrong")
        self.assertFalse(m.seats("approves")["m1"])

    def test_a_withdrawn_approval_does_not_count(self) -> None:
        c = self.started()
        m, *others = c.members
        file = c.folder / "next.yaml"
        file.write_text(edited(m.cli("charter", "next").stdout, keep_revisions=5000))
        self.assertIn("changes settings.keep_revisions from 0 to 5000", m.cli("charter", "approve", file).stderr)
        self.refused(lambda *words, **how: run([QUORUMD, "--endpoint", m.endpoint, *words], **how), "charter withdraw", "admin socket")
        for each in c.members:
            each.cli("charter", "withdraw")
        for each in others[:2]:
            each.cli("charter", "approve", file)
        m.cli("put", "m1/a", "1")
        self.assertEqual([name for name, charter in m.seats("approves").items() if charter], ["m2", "m3"])
        m.cli("charter", "approve", file)
        eventually(lambda: m.report()["serial"] == 2)


if __name__ == "__main__":
    unittest.main()
