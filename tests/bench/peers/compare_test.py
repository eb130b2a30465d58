"""A quick comparison prints a row of numbers for every way and load. This test asserts no speed.

compare_test.py BUILD_FOLDER
"""

import pathlib
import subprocess
import sys
import unittest

import real_etcd
from clusters import Etcd
from everyday import can_count
from tables import figure, parse_tables

WAYS = ["floor", "quorumd", "quorumd gRPC", "etcd"]


class Compare(unittest.TestCase):
    def test_every_way_has_its_rows(self):
        words = [sys.executable, pathlib.Path(__file__).with_name("compare.py"), sys.argv[1], "--quick", "--only",
                 ",".join(WAYS)]
        tables = parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout)
        expected = {
            "peers-rate": (["clients", "way", "writes/s", "CPU us/write", "% of floor"], ["1", "16", "256", "1,000"]),
            "peers-latency": (["writes/s", "way", "p50 ms", "p99 ms", "achieved/s"], ["3,000"])}
        self.assertEqual(list(tables), list(expected))
        for identifier, (columns, loads) in expected.items():
            heading, rows = tables[identifier].heading, tables[identifier].rows
            self.assertEqual(heading, columns)
            self.assertEqual([row[:2] for row in rows], [[load, way] for load in loads for way in WAYS])
            for row in rows:
                for cell in row[2:]:
                    self.assertGreater(float(cell.replace(",", "")), 0, row)

    def test_the_everyday_load_has_its_rows(self):
        words = [sys.executable, pathlib.Path(__file__).with_name("everyday.py"), sys.argv[1], "--quick",
                 f"other={sys.argv[1]}/quorumd"]
        tables = parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout)
        self.assertIn(f"etcd {real_etcd.version()}", tables["everyday"].text)
        for way in ("quorumd", "other", "etcd"):
            self.assertGreater(tables["idle"].number("CPU, ms/s", way), 0)
            for load in ("100 updates", "300 updates", "3,000 updates", "300 reads"):
                for column in ("CPU, us", "p50, ms", "wake-ups"):
                    self.assertGreater(tables["everyday"].number(column, load, way), 0)
        self.assertGreater(tables["everyday"].number("CPU, us", "300 updates", "floor"), 0)

    def test_the_everyday_load_runs_with_tls_and_pods(self) -> None:
        words = [sys.executable, pathlib.Path(__file__).with_name("everyday.py"), sys.argv[1], "--quick", "--tls", "--pods",
                 "--updates=300", "--reads=300"]
        table = parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout)["everyday-tls-pods"]
        for way in ("quorumd", "etcd"):
            for load in ("300 updates", "300 reads"):
                self.assertGreater(table.number("CPU, us", load, way), 0)

    @unittest.skipUnless(can_count() and pathlib.Path("/usr/share/gocode/src/go.etcd.io").exists(), "needs perf and etcd's Go client")
    def test_the_probes_of_the_go_client_cause_few_writes(self) -> None:
        words = [sys.executable, pathlib.Path(__file__).with_name("everyday.py"), sys.argv[1], "--quick", "--without-etcd", "--go",
                 "--without-floor", "--system-calls", "--updates=100", "--seconds=2"]
        tables = parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout)
        self.assertLess(tables["system-calls-go"].number("calls", "100 updates", "quorumd", "sendto"), 13)

    @unittest.skipUnless(can_count(), "perf cannot count system calls")
    def test_the_floor_writes_and_sends_no_more_than_it_says(self) -> None:
        words = [sys.executable, pathlib.Path(__file__).with_name("everyday.py"), sys.argv[1], "--quick", "--without-etcd",
                 "--system-calls", "--updates", "30", "--seconds", "1"]
        tables = parse_tables(subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout)
        self.assertEqual({row[0] for row in tables["everyday"].rows}, {"30 updates"})
        for way, messages in (("floor", 6.7), ("floor, parallel syncs", 9.7)):  # a busy machine makes batches
            self.assertLessEqual(tables["system-calls"].number("calls", "30 updates", way, "sendto"), messages)
            self.assertLessEqual(tables["system-calls"].number("calls", "30 updates", way, "pwrite64"), 3)

    def test_figures_have_three_significant_digits(self):
        self.assertEqual([figure(number) for number in (0.04567, 9.996, 12.34, 999.6, 123456.0)],
                         ["0.0457", "10.0", "12.3", "1,000", "123,000"])


if __name__ == "__main__":
    if Etcd.missing_packages():
        print("etcd-server is not on this machine")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
