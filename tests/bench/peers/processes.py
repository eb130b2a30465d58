"""Child processes and their CPU time."""

import contextlib
import ctypes
import os
import pathlib
import re
import subprocess
import time

LIBC = ctypes.CDLL(None)


class Failure(Exception):
    """An error with a message for the user."""


def cpu_seconds(pids):
    """The CPU time of these processes with all their threads. /proc has it only in steps of 10 ms."""
    total = 0.0
    for pid in pids:
        clock = ctypes.c_int()
        if error := LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)):
            raise Failure(f"cannot read the CPU time of process {pid}: {os.strerror(error)}")
        total += time.clock_gettime(clock.value)
    return total


def kernel_seconds():
    """The CPU time of each kernel thread that works for disks and sockets. A container sees none."""
    seconds = {}
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, Failure):  # the thread has ended
            if re.match(r"\d+ \((kworker|ksoftirqd|jbd2|xfs|irq/).*\) . 2 ", stat.read_text(errors="replace")):
                seconds[stat.parent.name] = cpu_seconds([int(stat.parent.name)])
    return seconds


def wake_ups(pids):
    """How often the threads of these processes have slept."""
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", status.read_text(), re.MULTILINE)[1])
               for pid in pids for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))


def proc_number(pid: int, file: str, field: str) -> int:
    found = re.search(rf"^{field}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/{file}").read_text(), re.MULTILINE)
    if not found:
        raise Failure(f"process {pid} has ended")
    return int(found[1])


def memory_bytes(pid: int, field: str) -> int:
    return proc_number(pid, "status", field) * 1024


def written_bytes(pid: int) -> int:
    """The bytes that the process has written to disks, or to the page cache for them."""
    return proc_number(pid, "io", "write_bytes")


def wait_until_idle(pids, patience=1.0):
    """Waits until these processes together use less than a tenth of a core, or for `patience` seconds."""
    step = 0.05
    until = time.monotonic() + patience
    while pids and time.monotonic() < until:
        before = cpu_seconds(pids)
        time.sleep(step)
        if cpu_seconds(pids) - before < step / 10:
            return


def output_of(words, timeout=120, folder=None):
    """Runs a program, which must succeed, and returns its standard output."""
    words = list(map(str, words))
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True, cwd=folder) as process:
        try:
            output, errors = process.communicate(timeout=timeout)
        except subprocess.TimeoutExpired:
            raise Failure(f"{' '.join(words)} did not end within {timeout} s") from None
        finally:
            process.kill()
    if process.returncode != 0:
        raise Failure(f"{' '.join(words)} ended with code {process.returncode}:\n{(output + errors).strip()[-2000:]}")
    return output
