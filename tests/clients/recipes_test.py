"""The programs of docs/examples, in each language, while the leader is killed."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from cluster import QUORUMD, ClusterTest, eventually, freeze, run

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "docs/examples"


class Program:
    def __init__(self, words, folder):
        with tempfile.NamedTemporaryFile(dir=folder, delete=False) as out:
            self.output = pathlib.Path(out.name)
            self.process = subprocess.Popen(words, stdout=out)

    def lines(self):
        return [line.strip() for line in self.output.read_text("utf-8").splitlines()]

    def end(self):
        self.process.kill()
        self.process.wait()


class Recipes:
    """A subclass has `command(name)`."""

    def start(self, name, *arguments):
        program = Program([*self.command(name), self.cluster.endpoints(), *arguments], self.cluster.folder)
        self.addCleanup(program.end)
        return program

    def ask(self, *words):
        return run([QUORUMD, "--endpoint", self.cluster.endpoints(), "--timeout", "30s", *words]).stdout

    def restart(self, i):
        self.cluster.kill(i)
        self.cluster.start(i)
        eventually(lambda: self.cluster.healthy(i))

    def kill_leader_beside(self, programs):
        leader = self.cluster.leader()
        eventually(lambda: any(len(p.lines()) > 3 for p in programs), pause=0.01)
        self.cluster.kill(leader)
        self.assertIn(None, [p.process.poll() for p in programs], "they ended before the leader was killed")
        try:
            self.assertEqual([p.process.wait(120) for p in programs], [0, 0])
        finally:
            self.restart(leader)

    def test_settings(self):
        self.ask("put", "settings/a", "1")
        program = self.start("settings")
        eventually(lambda: program.lines()[-1] == "settings/a=1")
        self.restart(self.cluster.leader())
        self.ask("put", "--retry", "settings/b", "2")
        eventually(lambda: program.lines()[-1] == "settings/a=1 settings/b=2")
        freeze(program.process)  # it misses a deletion that is compacted
        for i in range(3):
            self.restart(i)
        self.ask("del", "settings/a")
        self.ask("put", "settings/c", "3")
        self.ask("put", "other", "4")
        self.ask("compact", self.ask("status").splitlines()[1].split()[7])
        program.process.send_signal(signal.SIGCONT)
        eventually(lambda: program.lines()[-1] == "settings/b=2 settings/c=3")
        for i in range(3):  # one of them has its watch
            freeze(self.cluster.processes[i])
            try:
                self.ask("put", "--retry", "settings/c", f"v{i}")
                eventually(lambda i=i: program.lines()[-1].endswith(f"c=v{i}"), patience=60)
            finally:
                self.cluster.processes[i].send_signal(signal.SIGCONT)

    def test_lock(self):
        programs = [self.start("lock", "60") for _ in range(2)]
        self.kill_leader_beside(programs)
        fences = [int(word) for word in self.ask("get", "fences").split()]
        self.assertEqual(fences, sorted(set(fences)))
        self.assertLessEqual({int(line) for p in programs for line in p.lines()}, set(fences))
        self.assertGreaterEqual(len(fences), 120)

    def test_election(self):
        programs = [self.start("election", name) for name in "ab"]

        def leading():
            found = [p for p in programs if p.lines() and p.lines()[-1] in ("a leads", "b leads")]
            return found[0] if len(found) == 1 else None

        eventually(leading)
        key = self.ask("get", "elections/web/", "--prefix", "--sort-by", "create", "--limit", "1", "--keys-only")
        self.restart(self.cluster.leader())
        first = eventually(leading)
        self.assertIn(key.strip(), self.ask("export", "--prefix", "elections/web/"))
        first.end()
        programs.remove(first)
        name = eventually(leading).lines()[-1][0]
        self.assertIn(f"\t{name}\n", self.ask("export", "--prefix", "elections/web/"))

    def test_discovery(self):
        programs = [self.start("discovery", address) for address in ("a:1", "b:1")]
        eventually(lambda: all(p.lines()[-1] == "a:1 b:1" for p in programs))
        self.restart(self.cluster.leader())
        programs[0].end()
        eventually(lambda: programs[1].lines()[-1] == "b:1")

    def test_unknown(self):
        self.kill_leader_beside([self.start("unknown", name, "200") for name in "ab"])
        self.assertEqual(self.ask("get", "counter"), "400\n")


class Cpp(Recipes, ClusterTest):
    def command(self, name):
        return [os.path.join(os.environ["RECIPES"], name)]


class Python(Recipes, ClusterTest):
    def command(self, name):
        return [sys.executable, "-B", EXAMPLES / f"python/{name}.py"]


@unittest.skipUnless(os.path.isdir("/usr/share/gocode/src/go.etcd.io/etcd/clientv3"), "needs golang-etcd-server-dev")
class Go(Recipes, ClusterTest):
    def command(self, name):
        source = pathlib.Path(self.cluster.file(f"{name}.go"))
        # Debian's version of the library has an earlier path.
        source.write_text((EXAMPLES / f"go/{name}/main.go").read_text("utf-8").replace("client/v3", "clientv3"), "utf-8")
        run(["go", "build", "-o", self.cluster.file(name), str(source)], timeout=280,
            env={"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": "",
                 "GOCACHE": os.environ.get("GOCACHE") or self.cluster.file("cache")})
        return [self.cluster.file(name)]


@unittest.skipUnless(shutil.which("npm"), "needs npm")
class JavaScript(Recipes, ClusterTest):
    def command(self, name):
        folder = self.cluster.file("javascript")
        if not os.path.exists(folder):
            shutil.copytree(EXAMPLES / "javascript", folder)
            run(["npm", "ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", folder], timeout=240)
        return ["node", f"{folder}/{name}.js"]


if __name__ == "__main__":
    unittest.main()
