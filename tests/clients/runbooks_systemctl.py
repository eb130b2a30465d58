#!/usr/bin/python3
"""systemctl for the machines of runbooks_rig.py. It runs the project's units, without their sandbox and restarts."""

import os
import pathlib
import select
import shlex
import signal
import socket
import string
import subprocess
import sys

UNITS = pathlib.Path(__file__).parents[1] / "systemd"
PID = pathlib.Path("/run/quorumd.pid")
EXIT_CODE = pathlib.Path("/run/quorumd.exit")


def spawn(unit, **variables):
    keys = [line.partition("=")[::2] for line in (UNITS / unit).read_text().splitlines()]
    for key, value in keys:
        if key in ("StateDirectory", "RuntimeDirectory"):
            pathlib.Path("/var/lib" if key == "StateDirectory" else "/run", value).mkdir(0o700, exist_ok=True)
        elif key == "Environment":
            variables.update([value.split("=", 1)])
        elif key == "EnvironmentFile" and (file := pathlib.Path(value.lstrip("-"))).exists():
            variables.update(word.split("=", 1) for word in shlex.split(file.read_text()))
    words = string.Template(dict(keys)["ExecStart"]).substitute(variables).removeprefix("/usr/bin/").split()
    return subprocess.Popen(words, env={**os.environ, **variables})


def start():
    """Returns when the daemon says that it is ready. A child process stays, to record the daemon's exit code."""
    if PID.exists():
        return
    notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    address = f"/run/notify.{os.getpid()}"
    notices.bind(address)
    if os.fork() == 0:
        notices.close()
        journal = os.open("/run/journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        os.dup2(journal, 1)
        os.dup2(journal, 2)
        PID.write_text(str(os.getpid()))
        signal.signal(signal.SIGTERM, lambda *_: daemon.terminate())
        daemon = spawn("quorumd.service", NOTIFY_SOCKET=address)
        EXIT_CODE.write_text(str(daemon.wait()))
        PID.unlink()
        sys.exit()
    while not (select.select([notices], [], [], 0.1)[0] and b"READY=1" in notices.recv(4096)):
        if os.waitpid(-1, os.WNOHANG)[0]:
            sys.exit(f"quorumd.service failed with exit code {EXIT_CODE.read_text()}")


def stop():
    try:
        supervisor = os.pidfd_open(int(PID.read_text()))
        signal.pidfd_send_signal(supervisor, signal.SIGTERM)
    except (FileNotFoundError, ProcessLookupError):
        return
    select.select([supervisor], [], [])


match sys.argv[1:]:
    case ["start", "quorumd"] | ["enable", "--now", "quorumd"]:
        start()
    case ["stop", "quorumd"]:
        stop()
    case ["restart", "quorumd"]:
        stop()
        start()
    case ["enable", "--now", timer] if timer.endswith(".timer") and (UNITS / timer).exists():
        sys.exit(spawn(timer.replace(".timer", ".service")).wait())  # the timer elapses at once
    case _:
        sys.exit(f"the tests' systemctl cannot do this: {sys.argv[1:]}")
