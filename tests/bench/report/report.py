"""Runs the benchmarks, and writes the pages on performance and RPC, their plots, and the figures of the README."""

import argparse
import os
import pathlib
import platform
import re
import subprocess
import sys
import textwrap
import time
from collections.abc import Sequence

from plots import Plot, draw
from repeat import repeated
from tables import SPREAD, figure, parse_tables

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
MEASURED = HERE / "measured.txt"  # the output of the last run
PAGES = {"page.txt": "docs/reference/performance.md", "rpc.txt": "docs/internals/rpc.md"}
PLOTS = {
    "everyday": Plot("everyday", "CPU, us", "CPU of three members for a call, us (less is better)", "{} a second",
                     ("floor", "floor, parallel syncs")),  # they take no reads
    "peers-rate": Plot("peers-rate", "writes/s", "Throughput, durable writes/s (more is better)", "{} at a time", ("floor",)),
    "peers-cpu": Plot("peers-rate", "CPU us/write", "CPU of three servers for a write, us (less is better)", "{} at a time"),
    "peers-latency": Plot("peers-latency", "p50 ms", "Latency, p50, ms (less is better)", "{} writes a second"),
    "calls": Plot("calls", "calls/s", "Calls a second (more is better)", "{} at a time"),
    "encodings": Plot("encodings", "entries/s", "Entries a second (more is better)", "{} bytes"),
    "round-trip": Plot("round-trip", "share (%)", "Share of encoding in a round trip, % (less is better)", "{} KB"),
    "coalescing": Plot("coalescing", "messages/s", "Messages a second (more is better)", "batches of {}"),
    "heartbeats": Plot("heartbeats", "CPU (ms/s)", "CPU for heartbeats, ms a second (less is better)", "groups: {}"),
    "locks": Plot("locks", "puts/s", "Puts a second (more is better)", "clients: {}"),
}


def output_of(*words):
    return subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, text=True, check=True).stdout


def machine(build):
    model = re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())
    virtual = "hypervisor" in pathlib.Path("/proc/cpuinfo").read_text()
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    files = output_of("findmnt", "--noheadings", "--output", "FSTYPE", "--target", build).split()[-1]
    version = output_of(build / "quorumd", "version").split()[1]
    return (f"Measured with quorumd {version} on {time.strftime('%Y-%m-%d')}, "
            f"on a {'virtual ' if virtual else ''}machine with "
            f"{len(os.sched_getaffinity(0))} CPUs ({model[1] if model else platform.machine()}), "
            f"{memory:.0f} GiB of memory, Linux {platform.release().split('-')[0]} and {files}.")


def measure(build: pathlib.Path, runs: int) -> str:
    peers = output_of(sys.executable, "-B", HERE.parent / "peers/compare.py", build)  # first, because it may lack a rival
    tables = [repeated(runs, build / "tests/bench/rpc/bench_rpc"),
              repeated(runs, sys.executable, "-B", HERE.parent / "growth.py"),
              repeated(runs, sys.executable, "-B", HERE.parent / "peers/limits.py", build),
              output_of(sys.executable, "-B", HERE.parent / "peers/everyday.py", build),
              output_of(sys.executable, "-B", HERE.parent / "peers/everyday.py", build, "--tls", "--pods", "--go", "--updates=300"),
              peers]
    return "\n".join([f"{machine(build)} {SPREAD} "
                      f"Runs of the benchmarks of bottlenecks, growth and RPC: {runs}.\n", *tables])


def table_without(printed: str, omitted: Sequence[str]) -> str:
    """A printed table without its note, and without the rows and columns that have any of these words in their names."""
    def is_kept(*names: str) -> bool:
        return not any(words in name for words in omitted for name in names)

    heading, *rows = (line.split("|") for line in printed.partition("\n\n")[0].splitlines())
    return "\n".join("|".join(cell for name, cell in zip(heading, row) if is_kept(name))
                     for row in [heading, *(row for row in rows if is_kept(*row[1:3]))])


def note_without(printed: str, omitted: Sequence[str]) -> str:
    """The note below a printed table, without the sentences that have any of these words."""
    sentences = re.split(r"(?<=\.) ", printed.partition("\n\n")[2])
    return " ".join(sentence for sentence in sentences if not any(words in sentence for words in omitted))


def fill(template, measured):
    """Replaces each {{KIND|ARGUMENT|...}}, and wraps the paragraphs again."""
    tables = parse_tables(measured)

    def ratio(table, column, first, way, other):
        times = tables[table].number(column, first, way) / tables[table].number(column, first, other)
        return f"{times:.{0 if times >= 10 else 1}f}"

    kinds = {"machine": lambda: measured.splitlines()[0],
             "etcd": lambda: re.search(r"etcd \d+(\.\d+)+", measured)[0],
             "quorumd": lambda: re.search(r"quorumd \d+(\.\d+)+", measured)[0],
             "table": lambda name, *omitted: table_without(tables[name].text, omitted),
             "note": lambda name, *omitted: note_without(tables[name].text, omitted),
             "plot": lambda name: f"![{PLOTS[name].title}](../images/performance/{name}.svg)",
             "cell": lambda table, column, *row: figure(tables[table].number(column, *row)),
             "ratio": ratio}

    def replacement(found):
        kind, *arguments = " ".join(found[1].split()).split("|")
        return kinds[kind](*arguments)

    blocks = re.sub(r"\{\{(.*?)\}\}", replacement, template, flags=re.S).strip().split("\n\n")
    return "\n\n".join(b if b[0] in "|#!`-" and "\n" not in b or b.startswith(("|", "```", "- ")) else
                       textwrap.fill(" ".join(b.split()), 120, break_on_hyphens=False, break_long_words=False)
                       for b in blocks) + "\n"


def files_of(measured):
    """The content of each file that the report writes."""
    tables = parse_tables(measured)
    files = {ROOT / f"docs/images/performance/{name}.svg": draw(plot, tables[plot.table]) for name, plot in PLOTS.items()}
    files |= {ROOT / page: fill((HERE / template).read_text(), measured) for template, page in PAGES.items()}
    headline = fill((HERE / "headline.txt").read_text(), measured)
    files[ROOT / "README.md"] = re.sub(r"(<!-- ./dev bench report -->\n).*(<!-- end -->)", lambda m: m[1] + headline + m[2],
                                       (ROOT / "README.md").read_text(), flags=re.S)
    return files


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", metavar="BUILD_FOLDER", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--no-run", action="store_true", help="use the last figures, after a change of page.txt or rpc.txt")
    parser.add_argument("--runs", type=int, choices=range(1, 10), default=3, help="of limits, growth and rpc; default: 3")
    arguments = parser.parse_args()
    if not arguments.no_run:
        try:
            MEASURED.write_text(measure(arguments.build, arguments.runs))
        except subprocess.CalledProcessError as why:
            sys.exit(f"report: {' '.join(why.cmd)} ended with code {why.returncode}. No file was changed")
    for path, content in files_of(MEASURED.read_text()).items():
        path.parent.mkdir(exist_ok=True)
        path.write_text(content)
    print(f"wrote {', '.join(PAGES.values())}, their plots, and the figures of README.md")


if __name__ == "__main__":
    main()
