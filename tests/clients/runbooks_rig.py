"""The code blocks of the manual's pages, and machines on which their addresses and paths work unchanged."""

import collections
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap

from cluster import QUORUMD, eventually, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
Block = collections.namedtuple("Block", "heading language text")


def enter_namespaces():
    """Starts this program again without a network, as the first process, so that all others end with it."""
    unshare = ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
    if "RUNBOOKS_OWN_NAMESPACES" not in os.environ:
        if run([*unshare, "true"], check=False).returncode != 0:
            print("this user cannot make namespaces")
            sys.exit(77)
        os.execvpe("unshare", [*unshare, *sys.orig_argv], {**os.environ, "RUNBOOKS_OWN_NAMESPACES": "1"})
    run("ip link add name switch up type bridge".split())


class Page:
    """Hands out each fenced block once. As a context, it fails at its end if a block is left."""

    def __init__(self, markdown):
        self.left, heading = [], ""
        for found in re.finditer(r"^#+ ([^\n]+)|^ *(```+|~~~+)([^\n]*)\n(.*?)^ *\2", markdown, re.M | re.S):
            if found[1]:
                heading = found[1]
            else:
                self.left.append(Block(heading, found[3], textwrap.dedent(found[4])))

    @classmethod
    def read(cls, name):
        return cls((ROOT / "docs" / name).read_text())

    def take(self, heading, language="sh"):
        """The next block under that heading."""
        block = next((b for b in self.left if (b.heading, b.language) == (heading, language)), None)
        assert block, f"no {language} block is left under '{heading}'"
        self.left.remove(block)
        return block.text

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        assert failure or not self.left, f"the test neither runs nor excuses these blocks: {self.left}"


class Machine:
    """nN has 10.0.0.N and 10.0.1.N, its own /etc, /run, /var/lib and /var/backups, and one shell that stays open."""

    SETUP = """mkdir -p etc/default etc/quorumd work run lib backups home
               : > etc/default/quorumd; : > etc/default/quorumd-backup
               mount -n -t overlay overlay -o lowerdir=/etc,upperdir=etc,workdir=work /etc
               mount -n --bind lib /var/lib; mount -n --bind backups /var/backups; mount -n --bind run /run
               ip link set lo up; cd home"""

    def __init__(self, number, program=QUORUMD):
        self.name = f"n{number}"
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="quorumd-runbooks-"))
        self.home = self.folder / "home"
        (self.folder / "bin").mkdir()
        shutil.copytree(ROOT / "systemd", self.folder / "systemd")
        shutil.copy(ROOT / "tests/clients/runbooks_systemctl.py", self.folder / "bin/systemctl")
        self.install(program)
        self.shell = subprocess.Popen(
            ["unshare", "--net", "--mount", "bash", "-e"], stdin=subprocess.PIPE, text=True, cwd=self.folder,
            env={"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "HOME": str(self.home)}, start_new_session=True)
        self.sh(self.SETUP)
        run(f"ip link add name to{self.shell.pid} up master switch type veth peer name eth0 netns {self.shell.pid}".split())
        self.sh(f"for net in 0 1; do ip address add 10.0.$net.{number}/16 dev eth0; done; ip link set eth0 up")

    def install(self, program):
        (self.folder / "bin/quorumd").unlink(missing_ok=True)
        shutil.copy(program, self.folder / "bin/quorumd")

    def sh(self, commands):
        """Types commands, which must all succeed. Returns their output, with standard error."""
        output, done = self.folder / "output", self.folder / "done"
        output.unlink(missing_ok=True)
        print(f"{{ {commands}\n}} </dev/null >>{output} 2>&1; : >{done}", file=self.shell.stdin, flush=True)
        with contextlib.suppress(AssertionError):
            eventually(lambda: done.exists() or self.shell.poll() is not None, patience=120, pause=0.02)
        assert done.exists(), f"on {self.name}, this failed or hangs: {commands}\n{output.read_text()}"
        done.unlink()
        return output.read_text()

    def ask(self, words):
        """The standard output of a quorumd command, which may fail."""
        return self.sh(f"quorumd {words} 2>/dev/null || true").strip()

    def json(self, words):
        return json.loads(self.ask(words + " -w json"))

    def configure(self, text):
        self.sh(f"cat > /etc/quorumd/quorumd.yaml <<'END'\n{text}END")

    def wait_until_healthy(self):
        self.sh("until quorumd health; do sleep 0.1; done")

    def lose(self):
        self.sh("systemctl stop quorumd; rm -r /var/lib/quorumd")

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.communicate()
        with contextlib.suppress(ChildProcessError):
            while True:
                os.waitpid(-self.shell.pid, 0)
        run(["ip", "link", "delete", f"to{self.shell.pid}"], check=False)  # the kernel may have been faster
        if failure and (journal := self.folder / "run/journal").exists():
            print(f"--- {self.name}\n{journal.read_text()[-3000:]}")
        shutil.rmtree(self.folder)


class Fleet(contextlib.ExitStack):
    """Four machines. The first ones are a cluster from `quorumd init` that has the key `greeting`."""

    def __init__(self, members=3, program=QUORUMD):
        super().__init__()
        with contextlib.ExitStack() as started:
            self.machines = [started.enter_context(Machine(number, program)) for number in range(1, 5)]
            self.members = self.machines[:members]
            hosts = " ".join(f"n{n}=10.0.0.{n}" for n in range(1, members + 1))
            for member in self.members:
                member.sh(f"quorumd init --name demo {hosts}; cp {member.name}.yaml /etc/quorumd/quorumd.yaml\n"
                          "systemctl start quorumd")
            for member in self.members:
                member.wait_until_healthy()
            self.members[0].sh("quorumd put greeting hello --retry --timeout 30s")
            self.push(started.pop_all())

    def follow(self, block, places=None):
        """Runs each command on n1, or where its comment `# on PLACE` says. `places` names groups of machines."""
        places = {"every member": self.members, **{m.name: [m] for m in self.machines}, **(places or {})}
        output = ""
        for command in re.split(r"(?<!\\)\n", block.strip()):
            place = re.search(r"# on ([^:,]+)", command)
            for machine in places[place[1] if place else "n1"]:
                output += machine.sh(command)
        return output
