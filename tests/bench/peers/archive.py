"""Measures the archive and `undo` with three members: ./dev bench archive [CASE ...]. The store is a directory."""

import argparse
import contextlib
import datetime
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from typing import Iterator

import clusters
import everyday
from processes import memory_bytes, output_of
from tables import print_table

Rows = Iterator[tuple[str, float]]


class Rig:
    def __init__(self, build: pathlib.Path, cleanup: contextlib.ExitStack):
        self.cleanup = cleanup
        self.folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="archive.", dir=build)))
        self.program = os.environ.get("QUORUMD_BIN", str(build / "quorumd"))
        self.cluster = clusters.Quorumd(build, self.folder / "members", self.program)
        self.subject = everyday.Subject("quorumd", self.cluster, everyday.Plan(), cleanup)
        self.words = [self.program, "--endpoint", self.cluster.leader(), "--timeout", "60s"]

    def run(self, line: str) -> str:
        return str(output_of([*self.words, *line.split()], 900, self.folder))

    def timed(self, line: str) -> float:
        began = time.monotonic()
        self.run(line)
        return time.monotonic() - began

    def archiver(self, *options: str) -> subprocess.Popen[bytes]:
        one = self.cleanup.enter_context(subprocess.Popen([*self.words, "archive", "run", "--to", "archive", *options], cwd=self.folder))
        self.cleanup.callback(one.kill)
        now_ms = time.time() * 1000
        while all(m.get("archived_unix_ms", 0) < now_ms for m in json.loads(self.run("status --output json"))):
            assert one.poll() is None, "the archiver has ended"
            time.sleep(0.5)
        return one

    def pieces(self) -> list[pathlib.Path]:
        return sorted(self.folder.glob("archive/*/*.log.zst"))


def load(rig: Rig) -> Rows:
    """Rounds with and without an archiver alternate."""
    alone, archived, lost = [], [], []
    for _ in range(5):
        alone.append(rig.subject.measure(("updates", 300), 10).cpu_us)
        archiver = rig.archiver()
        earlier = len(rig.pieces())
        archived.append(rig.subject.measure(("updates", 300), 10).cpu_us)
        archiver.terminate()
        archiver.wait()
        pieces = rig.pieces()[earlier:]
        lost += [b.stat().st_mtime - datetime.datetime.strptime(a.name[:22], "%Y-%m-%dT%H%M%S.%f%z").timestamp()
                 for a, b in zip(pieces, pieces[1:])]
    yield "members' CPU time for an update, us", statistics.median(alone)
    yield "the same with an archiver, us", statistics.median(archived)
    yield "longest time that a write is not in the archive, s", max(lost)
    rig.archiver()
    before = len(rig.pieces())
    time.sleep(15)
    yield "pieces in 15 idle seconds", len(rig.pieces()) - before


def restore(rig: Rig) -> Rows:
    rig.subject.clients.kill()
    with subprocess.Popen([*rig.words, "import", "-"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as filler:
        for n in range(500_000):
            print(f"large/{n:06}\t{os.urandom(1024).hex()}", file=filler.stdin)
    archiver = rig.archiver()
    rig.run("bench put --total 1000000 --clients 256 --value-size 256 --key-space 100000")
    time.sleep(10)
    yield "archiver's peak memory, MiB", memory_bytes(archiver.pid, "VmHWM") / 2**20
    archiver.terminate()
    archiver.wait()
    rig.cluster.stop()
    began = time.monotonic()
    done = json.loads(rig.run("archive restore restored.snap --from archive --output json"))
    yield f"restore of 1 GB and {done['entries']:,} later writes, s", time.monotonic() - began


def undo(rig: Rig) -> Rows:
    rig.run("bench get --total 1 --clients 256 --value-size 256 --key-space 100000")
    deleted = json.loads(rig.run("del --prefix bench/ --output json"))
    yield f"undo of {deleted['deleted']:,} deleted keys, s", rig.timed(f"undo --prefix bench/ --to {deleted['revision'] - 1} --yes --plan plan")


def main() -> None:
    cases = {case.__name__: case for case in (load, restore, undo)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("cases", metavar="CASE", nargs="*", default="all", choices=["all", *cases])
    given = parser.parse_args()
    for name in cases if "all" in given.cases else given.cases:
        with contextlib.ExitStack() as cleanup:
            print_table(name, "Three members", ["figure", "quorumd"], [list(row) for row in cases[name](Rig(given.build, cleanup))])


if __name__ == "__main__":
    main()
