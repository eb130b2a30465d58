"""Every case of large.py runs at a tiny scale. This test asserts no speed.

large_test.py BUILD_FOLDER
"""

import pathlib
import struct
import subprocess
import sys
import tempfile
import unittest

from clusters import Etcd
from tables import Table, parse_tables


def tables_of(*options: str) -> dict[str, Table]:
    words = [sys.executable, "-B", str(pathlib.Path(__file__).with_name("large.py")), sys.argv[1], "--scale=0.005",
             "--seconds=3", "--compact-every=2", *options]
    return dict(parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout))


class Large(unittest.TestCase):
    def check_load(self, table: Table, way: str) -> None:
        for row in ("updates/s", "p99, ms", "lists", "compactions", "highest memory, MiB"):
            self.assertGreater(table.number(way, f"load, {row}"), 0, row)
        self.assertEqual(table.number(way, "load, missing events"), 0)

    def check_common_cases(self, tables: dict[str, Table], way: str) -> None:
        self.check_load(tables["load"], way)
        self.assertGreater(tables["load"].number(way, "catch-up, s"), 0)
        self.assertGreater(tables["history"].number(way, "restart under load, median, s"), 0)
        for case, mib in (("history", 7), ("lists", 7), ("random", 5)):  # 500 pods of 15 KB, or 2,500 values of 2 KiB
            self.assertAlmostEqual(tables[case].number(way, "rewrite, keys and values, MiB"), mib, delta=1)
        for case in ("lists", "random"):
            self.assertGreater(tables[case].number(way, "list, median CPU, s"), 0)
        self.assertGreater(tables["delete"].number(way, "three members, put after the deletion, ms"), 0)

    def test_quorumd_runs_every_case(self) -> None:
        tables = tables_of("--without-etcd")
        self.check_common_cases(tables, "quorumd")
        self.check_load(tables["groups"], "quorumd")
        self.assertGreater(tables["load"].number("quorumd", "load, WAL bytes for a byte updated"), 0)
        self.assertGreater(tables["keyspace"].number("quorumd", "member, peak over the store's bytes"), 1)
        small, large = (tables["status"].number("quorumd", f"{size} file, MiB") for size in ("small", "large"))
        self.assertGreater(large, 2 * small)
        for row in ("snapshot, MiB", "snapshot, peak memory, MiB", "restart after the snapshot, s"):
            self.assertGreater(tables["capacity"].number("quorumd", row), 0, row)
        self.assertGreater(tables["objects"].number("quorumd", "generated pods, all versions, plain over snapshot"), 0.9)

    def test_a_file_of_objects_is_compared_with_as_many_generated_pods(self) -> None:
        fields = [field for n in range(100) for field in (b"/registry/pods/%d" % (n % 10), bytes(10_000))]
        with tempfile.NamedTemporaryFile() as file:
            file.write(b"".join(struct.pack("<I", len(field)) + field for field in (*fields, b"/registry/pods/0", b"")))
            file.flush()
            table = tables_of("objects", "--without-etcd", f"--real-objects={file.name}")["objects"]
        for label, mib in (("real pods, all versions", 0.96), ("real pods, newest only", 0.096), ("generated pods, all versions", 1.4)):
            self.assertAlmostEqual(table.number("quorumd", f"{label}, plain, MiB") / mib, 1, delta=0.3)

    @unittest.skipIf(Etcd.missing_packages(), "etcd-server is not on this machine")
    def test_etcd_runs_its_cases(self) -> None:
        self.check_common_cases(tables_of("--only-etcd"), "etcd")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
