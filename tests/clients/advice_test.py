"""Stores that are nearly full, wrong clocks and missing rights: clients continue, and the printed advice helps."""

import os
import re
import shutil
import subprocess
import unittest
import urllib.request
from unittest import mock

from cluster import QUORUMD, eventually, run
from hotstuff_ledger_test import DAY_S, lease_a_key, put_large, set_clock
from hotstuff_rig import Consortium, Member, Relay, in_background, new_address
from sites_rig import folder, spawn

NOBODY = 65534


class Watches(unittest.TestCase):
    def check_watchers(self, endpoint: str) -> None:
        native, output = [QUORUMD, "--endpoint", endpoint], folder()
        programs = {output / "native": native}
        if shutil.which("etcdctl"):
            programs[output / "etcd"] = ["etcdctl", "--endpoints", endpoint]
        for path, words in programs.items():
            with path.open("w") as file:
                watcher = spawn([*words, "watch", "--prefix", "m1/"], stdout=file)
            self.addCleanup(watcher.wait)
            self.addCleanup(watcher.kill)
        eventually(lambda: run([*native, "put", "m1/ready", "1"]) and all(path.read_text() for path in programs))

        def write(key: str) -> None:
            for _ in range(8):
                run([*native, "put", key, "changed" + "v" * 100_000, "--retry", "--timeout", "30s"])

        for writer in [in_background(write, f"m1/{n}") for n in range(6)]:
            writer.join()
        eventually(lambda: all(path.read_text().count("changed") == 48 for path in programs), 10)

    def test_a_nearly_full_hotstuff_store(self) -> None:
        c = Consortium(quota_bytes="2MiB", history_bytes_max="1MiB", delay_s=0.02)
        self.addCleanup(c.close)
        m = c.start().members[0]
        for n in range(19):
            put_large(m, f"m1/{n}").check_returncode()
        self.check_watchers(m.endpoint)
        self.assertIn("nearly used", m.cli("status").stderr)

        m.cli("del", "--prefix", "m1/1")
        eventually(lambda: put_large(m, "m1/0") and m.row()["store_bytes"] > 1_700_000)
        self.assertNotIn("nearly used", m.cli("status").stderr)
        self.assertFalse(any(row["nearly_full"] for row in m.rows()))
        eventually(lambda: "quorumd_store_nearly_full 0" in metrics_of(m.endpoint))

    def test_a_distant_watcher_and_a_deletion_that_exceeds_the_history_under_raft(self) -> None:
        m = Member("n1", folder() / "n1", new_address(), {"cluster.protocol": "raft", "history.bytes_max": "1MiB"})
        self.addCleanup(m.kill)
        m.start()
        m.await_health()
        for n in range(12):
            put_large(m, f"large/{n}").check_returncode()
        far, path = new_address(), m.data.with_suffix(".events")
        self.addCleanup(Relay(far, lambda _: (m.endpoint, lambda: True), 0.4).close)
        with path.open("w") as file:
            self.addCleanup(spawn([QUORUMD, "--endpoint", far, "watch", "a"], stdout=file).kill)
        eventually(lambda: path.read_text() or not m.cli("put", "a", "ready"), pause=2)
        for value in ("first", "last"):
            m.cli("put", "a", value)
        m.cli("del", "--prefix", "large/")
        eventually(lambda: "last" in path.read_text(), 10)


def metrics_of(endpoint: str) -> str:
    with urllib.request.urlopen(f"http://{endpoint}/metrics", timeout=30) as page:
        return str(page.read().decode())


class Charters(unittest.TestCase):
    def test_force_is_offered_only_where_it_helps(self) -> None:
        c = Consortium()
        self.addCleanup(c.close)
        m, *_, last = c.start().members
        eventually(lambda: m.seats("connected")[last.name])
        key, file = re.findall("[0-9a-f]{64}", last.lines.read_text())[0], c.folder / "next.yaml"
        file.write_text(m.cli("charter", "next").stdout.replace(key, key[:-1] + "01"[key[-1] == "0"]))
        for flags in ((), ("--dry-run", "--force")):
            refusal = m.cli("charter", "approve", file, *flags, check=False).stderr
            self.assertIn("not approved: the key of m4 is mistyped", refusal)
            self.assertNotIn("--force", refusal)
        last.stop()
        eventually(lambda: "--force" in m.cli("charter", "approve", file, check=False).stderr)
        m.cli("charter", "approve", file, "--force", "--dry-run")
        self.assertFalse(m.seats("approves")[m.name])
        m.cli("charter", "approve", file, "--force", "--timeout", "30s")


@unittest.skipUnless("CLOCK_SHIM" in os.environ, "needs the library that moves clocks")
class Clocks(unittest.TestCase):
    def check_cure(self, c: Consortium) -> None:
        self.addCleanup(c.close)
        c.charter.write_text(c.charter.read_text().replace("level: 10", "level: 8"))
        for m in c.members:
            file = m.data.with_suffix(".clock")
            file.write_bytes(bytes(24))
            with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["CLOCK_SHIM"], CLOCK_SHIM_FILE=str(file)):
                m.start()
        first = c.members[0]
        eventually(lambda: first.cli("status", "--check"))
        for ahead_s in (DAY_S, 0):
            for m in c.members[2:]:
                set_clock(m, ahead_s)
            for m in c.members[2:]:
                m.put(f"{m.name}/a", "1")
        lease_a_key(first)
        eventually(lambda: re.search("degraded: Leases do not expire.*charter next", first.cli("status").stderr), 15)
        self.assertNotEqual(first.cli("status", "--check", check=False).returncode, 0)
        file = c.folder / "next.yaml"
        file.write_text(first.cli("charter", "next").stdout)
        for m in c.members[:3]:
            m.cli("charter", "approve", file, "--timeout", "30s")
        eventually(lambda: "leased" not in first.keys())
        eventually(lambda: first.cli("status", "--check"))

    def test_a_charter_sets_the_time_back(self) -> None:
        self.check_cure(Consortium())

    def test_with_a_timetable(self) -> None:
        self.check_cure(Consortium(period="2s", rows=[{f"m{n}": weight for n in range(1, 5)} for weight in (1, 2)]))


@unittest.skipUnless(os.geteuid() == 0, "only root can run a program as another user")
class Owners(unittest.TestCase):
    def test_the_advice_changes_only_the_data_directory(self) -> None:
        parent = folder()
        parent.chmod(0o755)
        program, data = shutil.copy(QUORUMD, parent), parent / "the data"

        def as_nobody(*words: str | os.PathLike[str]) -> str:
            return subprocess.run([program, *words], user=NOBODY, capture_output=True, text=True, check=False, timeout=30).stderr

        draw_key = "charter key --name a --peer 127.0.0.1:2380 --writes a/ --data-dir".split()
        (parent / "foreign").mkdir()
        self.assertIn("choose another path", as_nobody(*draw_key, parent / "foreign"))
        advice = f"install -d -m 700 -o nobody '{data}'"
        self.assertIn(f"As root, run: {advice}\n", as_nobody(*draw_key, data))
        run(["sh", "-c", advice])
        self.assertEqual(as_nobody(*draw_key, data), "")

        data = parent / "used by root"
        m = Member("n1", data, new_address(), {"cluster.protocol": "raft"})
        m.start()
        m.await_health()
        m.stop()
        os.chown(data, NOBODY, NOBODY)
        settings = [f"--set={key}={value}" for key, value in m.settings.items()]
        self.assertIn(f"chown -R nobody: '{data}'", as_nobody("serve", "--data-dir", data, "--name", m.name, *settings))


if __name__ == "__main__":
    unittest.main()
