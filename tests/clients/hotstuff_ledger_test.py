"""The quotas, the clocks and the levels of a HotStuff cluster."""

import os
import struct
import subprocess
import time
import unittest
from unittest import mock

from cluster import eventually
from hotstuff_rig import Consortium, Member, edited

DAY_S = 86_400


def put_large(m: Member, key: str) -> subprocess.CompletedProcess[str]:
    return m.cli("put", key, "v" * 100_000, check=False)


def with_quota(charter: str) -> str:
    return charter.replace("  m1:\n", "  m1:\n    quota_bytes: 300KiB\n")


class Quotas(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Consortium(quota_bytes="2MiB", history_bytes_max="1MiB")
        self.addCleanup(self.cluster.close)
        self.charter = self.cluster.charter

    def test_one_member_cannot_fill_the_store(self) -> None:
        self.charter.write_text(with_quota(self.charter.read_text()))
        m1, m2, *_ = self.cluster.start().members
        self.assertIn("can fill the store", m1.cli("charter", "check", self.charter).stderr)
        for key in ("m1/a", "m1/b", "locks/a", "m1/a"):
            put_large(m1, key).check_returncode()
        self.assertIn("m1 uses 300447 bytes of its quota", put_large(m1, "locks/b").stderr)
        put_large(m2, "locks/b").check_returncode()
        self.assertEqual(m2.seats("used_bytes"), {"m1": 300_447, "m2": 100_151, "m3": 0, "m4": 0})
        self.assertEqual(m2.metrics()['used_bytes{of="m1"}'], 300_447)
        status = m2.cli("status")
        self.assertRegex(status.stdout + status.stderr, r"usage: m1 293.*of 300KiB, m2 9")
        m2.cli("del", "locks/a")
        put_large(m1, "m1/c").check_returncode()

    def test_one_deletion_frees_a_full_store(self) -> None:
        m1, m2, *_ = self.cluster.start().members
        refusals = [put_large(m1, f"m1/{n}").stderr for n in range(22)]
        self.assertIn("the charter's quota", refusals[-1])
        m1.cli("del", "m1/0")
        m2.cli("put", "m2/a", "1")
        m2.cli("health")

    def test_a_raised_level_counts_the_earlier_keys(self) -> None:
        self.charter.write_text(self.charter.read_text().replace("level: 10\n", ""))
        m1, *others = self.cluster.start().members
        for key in ("m1/a", "locks/a"):
            put_large(m1, key).check_returncode()
        draft = m1.cli("charter", "next")
        self.assertIn("level: 8", draft.stdout)
        self.assertIn("level: 10", draft.stderr)
        file = self.cluster.folder / "next.yaml"
        file.write_text(with_quota(draft.stdout).replace("level: 8", "level: 9"))
        for m in others:
            m.cli("charter", "approve", file)
        eventually(lambda: m1.report().get("unowned_bytes") == 100_151)
        m1.stop()
        self.cluster.start([m1])
        self.assertEqual(m1.seats("used_bytes")["m1"], 100_148)


class Memory(unittest.TestCase):
    def test_the_advice_of_a_full_member_frees_it(self) -> None:
        cluster = Consortium(settings={})
        self.addCleanup(cluster.close)
        cluster.members[0].settings["runtime.memory_bytes"] = "32MiB"
        m1, m2, *_ = cluster.start().members
        m2.cli("import", "-", stdin="".join(f"m2/{n}\t{'v' * 100_000}\n" for n in range(120)))
        eventually(lambda: "that m1 can hold" in put_large(m1, "m1/a").stderr)
        m2.cli("del", "m2/", "--prefix")
        eventually(lambda: "m2/0" not in m1.keys())
        self.assertIn("the charter's history_bytes_max", put_large(m1, "m1/a").stderr)
        file = cluster.folder / "next.yaml"
        file.write_text(edited(m1.cli("charter", "next").stdout, history_bytes_max="1MiB"))
        for m in cluster.members[:3]:
            m.cli("charter", "approve", file)
        eventually(lambda: put_large(m1, "m1/a").returncode == 0)


def set_clock(m: Member, ahead_s: int) -> None:
    with m.data.with_suffix(".clock").open("r+b") as file:
        file.write(struct.pack("q", ahead_s * 10**9))


def lease_a_key(m: Member) -> None:
    m.cli("put", f"{m.name}/leased", "1", "--lease", m.cli("lease", "grant", "2").stdout.strip())


@unittest.skipUnless("CLOCK_SHIM" in os.environ, "needs the library that moves clocks")
class Clocks(unittest.TestCase):
    def started(self, level: int) -> list[Member]:
        c = Consortium(period="2s", rows=[{f"m{n}": weight for n in range(1, 5)} for weight in (1, 2)])
        self.addCleanup(c.close)
        c.charter.write_text(c.charter.read_text().replace("level: 10", f"level: {level}"))
        for m in c.members:
            file = m.data.with_suffix(".clock")
            file.write_bytes(bytes(24))
            with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["CLOCK_SHIM"], CLOCK_SHIM_FILE=str(file)):
                m.start()
        for m in c.members:
            m.await_health()
        return c.members

    def keeps_time(self, m: Member) -> None:
        began = time.monotonic()
        lease_a_key(m)
        eventually(lambda: "leased" not in m.keys())
        self.assertGreater(time.monotonic() - began, 1.9)
        eventually(lambda: abs(m.report()["next_row_ms"] / 1000 - time.time()) < 3)

    def test_wrong_clocks_at_different_times_while_the_first_member_stays_down(self) -> None:
        for level in (8, 10):
            with self.subTest(level=level):
                _, _, m3, m4 = self.started(level)
                set_clock(m3, DAY_S)
                lease_a_key(m3)
                m3.kill()
                for ahead_s in (DAY_S, -DAY_S):
                    set_clock(m4, ahead_s)
                    self.keeps_time(m4)

    def test_the_time_comes_back_after_all_clocks_were_wrong(self) -> None:
        members = self.started(10)
        for m in members:
            set_clock(m, DAY_S)
        eventually(lambda: members[0].report()["next_row_ms"] / 1000 > time.time() + DAY_S / 2)
        lease_a_key(members[1])
        for m in members:
            set_clock(m, 0)
        self.keeps_time(members[0])


if __name__ == "__main__":
    unittest.main()
