"""Runs a benchmark several times, and prints its output once, with the median and the spread of each figure.

repeat.py RUNS COMMAND [ARGUMENT ...]
"""

import re
import subprocess
import sys

from tables import SPREAD, Median, number_in

NUMBER = re.compile(r"(\d+(?:,\d{3})*(?:\.\d+)?)")


def merged_line(lines: tuple[str, ...]) -> str:
    """Lines that differ in more than their numbers and their padding all stay."""
    parts = [NUMBER.split(re.sub(r"-+(?=:? \|)", "---", line) if set(line) <= set("|-: ") else " ".join(line.split()))
             for line in lines]
    if any(other[::2] != parts[0][::2] for other in parts):
        return "\n".join(lines)
    return "".join(same[0] if len(set(same)) == 1 else str(Median(map(number_in, same))) for same in zip(*parts))


def merged(outputs: list[str]) -> str:
    runs = [output.split("\n") for output in outputs]
    if len(set(map(len, runs))) > 1:
        return "\n".join(outputs)
    return "\n".join(map(merged_line, zip(*runs)))


def repeated(runs: int, *words: object) -> str:
    return merged([subprocess.run(list(map(str, words)), stdout=subprocess.PIPE, text=True, check=True).stdout
                   for _ in range(runs)])


def main() -> None:
    if len(sys.argv) < 3 or not sys.argv[1].isdigit() or int(sys.argv[1]) < 1:
        sys.exit("repeat: expected a number of runs, at least 1, and a command")
    try:
        print(f"{repeated(int(sys.argv[1]), *sys.argv[2:])}Runs: {sys.argv[1]}. {SPREAD}")
    except subprocess.CalledProcessError as why:
        print(why.stdout, end="")
        sys.exit(why.returncode)


if __name__ == "__main__":
    main()
