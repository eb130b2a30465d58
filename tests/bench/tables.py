"""The tables of benchmarks: Markdown that people read, and from which the performance report is made."""

import dataclasses
import statistics
from collections.abc import Iterable

SPREAD = "Figures are medians, with the lowest and the highest result in square brackets if these differ."


def figure(number):
    """Rounds to three significant digits, and separates thousands with commas."""
    rounded = f"{number:.2e}"
    exponent = int(rounded.partition("e")[2])
    return f"{float(rounded):,.{max(0, 2 - exponent)}f}"


class Median:
    """The median of several results. Its text also has their spread."""

    def __init__(self, results: Iterable[float]):
        self.results = sorted(results)
        self.value = statistics.median(self.results)

    def __str__(self) -> str:
        low, high = figure(self.results[0]), figure(self.results[-1])
        return figure(self.value) + (f" [{low}–{high}]" if low != high else "")


def print_table(identifier, title, columns, rows, note=""):
    """A cell is a text, a Median, an integer, which stays exact, or a float, which is rounded. Numbers align to the right."""
    def text(cell):
        return str(cell) if isinstance(cell, (str, Median)) else f"{cell:,}" if isinstance(cell, int) else figure(cell)

    texts = [list(columns), *([text(cell) for cell in row] for row in rows)]
    widths = [max(3, *map(len, column)) for column in zip(*texts)]
    numeric = [not isinstance(cell, str) for cell in rows[0]]
    texts.insert(1, ["-" * (width - 1) + (":" if right else "-") for width, right in zip(widths, numeric)])
    print(f"### {identifier}: {title}\n")
    for row in texts:
        cells = (cell.rjust(width) if right else cell.ljust(width) for cell, width, right in zip(row, widths, numeric))
        print(f"| {' | '.join(cells)} |")
    print(f"\n{note}\n" if note else "", flush=True)


@dataclasses.dataclass(frozen=True)
class Table:
    title: str
    heading: list
    rows: list
    text: str  # the table and its note, as they were printed

    def number(self, column, *first_cells):
        """The number in that column of the row that begins with these cells."""
        for row in self.rows:
            if tuple(row[:len(first_cells)]) == first_cells:
                return number_in(row[self.heading.index(column)])
        raise KeyError(f"the table '{self.title}' has no row {first_cells}")


def number_in(cell):
    return float(cell.partition(" [")[0].replace(",", ""))


def parse_tables(text):
    """Maps the identifier of each printed table to the table."""
    tables = {}
    for section in text.split("### ")[1:]:
        name, _, body = section.partition("\n\n")
        lines = body.split("\n\n")[0].splitlines()
        heading, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in lines)
        identifier, _, title = name.partition(": ")
        tables[identifier] = Table(title, heading, rows, body.strip())
    return tables
