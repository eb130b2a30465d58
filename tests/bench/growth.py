"""How the costs of one node grow with the number of its keys: ./dev bench growth [KEYS ...]"""

import base64
import http.client
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

from cluster import QUORUMD, Cluster, eventually
from tables import print_table

KEY_BYTES = 14
VALUE_BYTES = 64
RATE = 2000
PATIENCE = 300
MB = 1e6


def key(n):
    return f"key/{n:010}"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def memory(process, field="VmRSS"):
    lines = pathlib.Path(f"/proc/{process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith(field + ":"))


def seconds_until(holds):
    began = time.monotonic()
    eventually(holds, PATIENCE, pause=0.01)
    return time.monotonic() - began


class Growth:
    """One node that gets so many keys. Each step adds its figures."""

    def __init__(self, keys):
        self.keys = keys
        self.figures = {}
        os.sync()  # the disk may still free the files of an earlier run
        self.c = Cluster("growth", nodes=1, settings=("storage.quota_bytes=64GiB",))
        self.empty_bytes = memory(self.c.processes[0])

    def note(self, name, value):
        print(f"{self.keys:,} keys: {name}: {value:.2f}", file=sys.stderr)
        self.figures[name] = value

    def begin(self, *words):
        return subprocess.Popen([QUORUMD, "--endpoint", self.c.client(0), "--timeout", f"{PATIENCE}s", *words],
                                stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def p99_ms(self, seconds):
        bench = self.begin("--output", "json", "bench", "put", "--clients", "256", "--rate", str(RATE),
                           "--total", str(max(int(RATE * seconds), 100)), "--value-size", str(VALUE_BYTES))
        report = json.loads(bench.communicate()[0])
        assert report["errors"] == 0, report
        return report["latency_us"]["p99"] / 1000

    def connect(self):
        line = http.client.HTTPConnection(self.c.client(0), timeout=PATIENCE)
        line.connect()
        return line

    @staticmethod
    def call(line, method, **request):
        """The answer of etcd's JSON API, and the milliseconds that it took."""
        body = json.dumps(request)
        began = time.monotonic()
        line.request("POST", f"/v3/kv/{method}", body)
        text = line.getresponse().read()
        took = time.monotonic() - began
        return json.loads(text), took * 1000

    @staticmethod
    def between(first, end):
        return {"key": encoded(key(first)), "range_end": encoded(key(end))}

    def load(self):
        self.p99_ms(min(2, self.keys / 1e5))  # a new node still creates the files of its log
        self.note("p99 of puts, empty, ms", self.p99_ms(min(2, self.keys / 1e5)))
        lines = pathlib.Path(self.c.folder, "keys.tsv")
        with lines.open("w") as out:
            out.writelines(f"{key(n)}\t{n:0{VALUE_BYTES}}\n" for n in range(self.keys))
            out.flush()
            os.fsync(out.fileno())  # or the kernel would write it while the node syncs its log
        began = time.monotonic()
        said = self.begin("import", str(lines)).communicate()[0]
        assert said.split() == [b"acknowledged", str(self.keys).encode()], said
        self.note("import, keys/s", self.keys / (time.monotonic() - began))
        self.note("p99 of puts after the import, ms", self.p99_ms(min(5, self.keys / 1e5)))
        held = memory(self.c.processes[0])
        self.note("memory, MB", held / MB)
        self.note("memory above an empty node, bytes/key", (held - self.empty_bytes) / self.keys)

    def restart(self):
        """It includes an election, whose timeout is random."""
        last = self.between(self.keys - 1, self.keys)

        def once():
            self.c.kill(0)
            self.c.start(0)
            return seconds_until(lambda: self.call(self.connect(), "range", **last)[0]["kvs"])

        self.note("restart after kill -9, s", statistics.median(once() for _ in range(3)))

    def until_snapshot(self, meanwhile):
        """A backup makes the node take a snapshot. The backup is killed, or its copy would load the disk too."""
        self.c.cli(0, "put", "changed", "")
        taken = self.c.log(0).count("snapshot taken")
        folder = pathlib.Path(self.c.folder, "n1", "snapshots")
        files = set(folder.glob("*"))
        began = time.monotonic()
        backup = self.begin("snapshot", "save", "--force", os.path.join(self.c.folder, "backup"))
        seconds_until(lambda: set(folder.glob("*")) - files)
        backup.kill()
        backup.communicate()
        result = meanwhile()
        seconds_until(lambda: self.c.log(0).count("snapshot taken") > taken)
        return time.monotonic() - began, result

    def snapshot(self):
        node = self.c.processes[0]
        before = memory(node)
        pathlib.Path(f"/proc/{node.pid}/clear_refs").write_text("5")  # resets the peak
        took, _ = self.until_snapshot(lambda: None)
        self.note("take a snapshot, s", took)
        self.note("take a snapshot, more memory, MB", max(0, memory(node, "VmHWM") - before) / MB)
        self.note("p99 of puts during a snapshot, ms",
                  statistics.median(self.until_snapshot(lambda: self.p99_ms(took))[1] for _ in range(3)))

    def install(self):
        """A second node joins. The log no longer begins with the first entry, so the node needs the snapshot."""
        self.c.cli(0, "member", "add", f"n2={self.c.peer(1)}", "--no-promote")
        settings = ("node.name=n2", "cluster.name=growth", f"listen.peer={self.c.peer(1)}",
                    f"listen.client={self.c.client(1)}", f"listen.admin={self.c.folder}/n2.sock")
        with open(os.path.join(self.c.folder, "n2.log"), "wb") as log:
            joiner = subprocess.Popen([QUORUMD, "serve", "--join", self.c.client(0), "--data-dir", f"{self.c.folder}/n2",
                                       *(f"--set={s}" for s in settings)], stderr=log)
        self.c.processes.append(joiner)
        self.note("install a snapshot, s", seconds_until(lambda: "snapshot installed" in self.c.log(1)))
        self.note("install a snapshot, peak memory, MB", memory(joiner, "VmHWM") / MB)
        self.c.kill(1)

    def compact(self):
        """The history still has a note of each put of the import."""
        current = self.call(self.connect(), "range", key=encoded("changed"))[0]["header"]["revision"]
        self.c.cli(0, "compact", current)
        held = None
        while held is None or memory(self.c.processes[0]) < held - MB:  # it returns memory step by step
            held = memory(self.c.processes[0])
            time.sleep(min(2, self.keys / 1e5))
        self.note("memory above an empty node after a compaction, bytes/key", (held - self.empty_bytes) / self.keys)

    def ranges(self):
        line = self.connect()

        def median_ms(method, field, wanted, requests):
            answers = [self.call(line, method, **r) for r in requests]
            assert all(int(a[field]) == wanted for a, _ in answers), answers[0]
            return statistics.median(ms for _, ms in answers)

        self.note("count all keys, ms",
                  median_ms("range", "count", self.keys, [{**self.between(0, self.keys), "count_only": True}] * 21))
        self.note("page of the last 1,000 keys, ms",
                  median_ms("range", "count", 1000, [{**self.between(self.keys - 1000, self.keys), "limit": 1000}] * 21))
        firsts = range(self.keys // 2, self.keys // 2 + 9000, 1000)
        self.note("delete 1,000 keys, ms",
                  median_ms("deleterange", "deleted", 1000, [self.between(n, n + 1000) for n in firsts]))
        self.note("delete a fifth of the keys, ms",
                  median_ms("deleterange", "deleted", self.keys // 5, [self.between(0, self.keys // 5)]))


def measure(keys):
    g = Growth(keys)
    try:
        for step in (g.load, g.restart, g.snapshot, g.install, g.compact, g.ranges):
            step()
    finally:
        g.c.close()
    return g.figures


def main():
    if not all(word.isdigit() and int(word) >= 20_000 for word in sys.argv[1:]):
        print("growth: expected numbers of keys, each at least 20000", file=sys.stderr)
        sys.exit(64)
    sizes = [int(word) for word in sys.argv[1:]] or [1_000_000, 10_000_000]
    columns = [measure(keys) for keys in sizes]
    print_table("growth", "One node as its keys grow", ["figure", *(f"{keys:,} keys" for keys in sizes)],
                [[name, *(c[name] for c in columns)] for name in columns[0]],
                f"Keys of {KEY_BYTES} bytes with values of {VALUE_BYTES}, so {KEY_BYTES + VALUE_BYTES} raw bytes a key. "
                f"The puts come at {RATE:,} a second. Counts, pages and deletes go through etcd's JSON API. Times of "
                "small requests are medians. So are the restart and the p99 during a snapshot, of three. Everything else "
                "is measured once in a run.")


if __name__ == "__main__":
    main()
