"""The page of `quorumd console` in a headless Chromium."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

from cluster import QUORUMD, Cluster, need, run
from sites_rig import Single

need("node", "npm", "chromium")

HERE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "console")
MARKUP = "<script>alert(2)</script><b>bold</b>"


class Console:
    """The command, and the address that it printed."""

    def __init__(self, cluster, *options):
        target = () if "--socket" in options else ("--endpoint", cluster.endpoints())
        words = [QUORUMD, "console", *target, *options]
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.url = self.process.stdout.readline().strip()

    def end(self):
        self.process.terminate()
        self.process.wait()
        self.process.stdout.close()


class ConsoleTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="quorumd-console-")
        for name in os.listdir(HERE):
            shutil.copy(os.path.join(HERE, name), cls.folder)
        got = run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline", "--prefix",
                   cls.folder], check=False, timeout=240)
        if got.returncode != 0:
            shutil.rmtree(cls.folder, ignore_errors=True)
            print(f"npm cannot fetch playwright-core: {got.stderr}")
            sys.exit(77)
        cls.cluster = Cluster("console")
        cls.failed = False
        cls.put("greeting", "hello")
        cls.put("markup/<img src=x onerror=alert(1)>", MARKUP)
        lease = cls.cluster.cli(0, "lease", "grant", "3600").stdout.strip()
        for b in (2, 3):
            cls.cluster.cli(0, "put", "deep/er/a&b=c #ä", f'{{"a":1,"b":{b},"c":4}}', "--lease", lease)
        for line in ("role add reader", "role grant reader read deep/ --prefix", "user add <b>zoe:x", "user grant <b>zoe reader"):
            cls.cluster.cli(0, *line.split())
        lines = "".join(f"bulk/key{i:06}\tvalue {i}\n" for i in range(100_000))
        run([QUORUMD, "--endpoint", cls.cluster.endpoints(), "import", "-"], stdin=lines, timeout=120)

    @classmethod
    def tearDownClass(cls):
        cls.cluster.close(cls.failed)
        shutil.rmtree(cls.folder, ignore_errors=True)

    @classmethod
    def put(cls, key, value):
        run([QUORUMD, "--endpoint", cls.cluster.endpoints(), "put", key, value])

    def see(self, part, console, **events):
        """Runs a part of page.js, and does to the cluster what it asks for."""
        page = subprocess.Popen(["node", os.path.join(self.folder, "page.js"), part, console.url], text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                env={**os.environ, "CHROMIUM": shutil.which("chromium")})
        said = ""
        for said in iter(page.stdout.readline, ""):
            wanted = said.split()[0]
            if wanted in events:
                events[wanted](said.strip())
                page.stdin.write("\n")
                page.stdin.flush()
        page.stdin.close()
        page.stdout.close()
        page.wait()
        if page.returncode != 0:
            type(self).failed = True
        self.assertEqual((said.strip(), page.returncode), (f"{part}: good", 0))

    def in_a_console(self, parts, *options, **events):
        console = Console(self.cluster, *options)
        try:
            for part in parts:
                with self.subTest(part):
                    self.see(part, console, **events)
        finally:
            console.end()

    def test_1_reading(self):
        watch = subprocess.Popen([QUORUMD, "--endpoint", self.cluster.client(1), "watch", "greet", "--prefix"])
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        busy = subprocess.Popen(["curl", "-s", "--noproxy", "*", "--rate", "50/s", "-A", "<b>agent", "-d", '{"key":"PGI+YnVzeS9r"}',
                                 f"http://{self.cluster.client(0)}/v3/kv/range?[1-99999]"], stdout=subprocess.DEVNULL)
        self.addCleanup(busy.wait)
        self.addCleanup(busy.kill)
        self.in_a_console(["markup", "many", "reading", "keyboard", "watchers", "addresses", "differences"])
        got = run([QUORUMD, "--endpoint", self.cluster.endpoints(), "get", "greeting"])
        self.assertEqual(got.stdout, "hello\n")

    def test_2_writing(self):
        self.in_a_console(["writing"], "--write",
                          put=lambda said: self.put(said.removeprefix("put "), "by somebody else"))
        self.put("windows", "a\r\nb\r\n")
        self.in_a_console(["ends"], "--write")
        self.assertIn(r'"a\r\nc\r\n"', self.cluster.cli(0, "get", "windows", "-w", "json").stdout)

    def test_3_strangers(self):
        """Who does not know the address, or comes from another page, gets nothing."""
        console = Console(self.cluster)
        try:
            root = console.url.rsplit("/", 2)[0]
            for url, headers, code in ((root + "/", {}, 403), (root + "/api/cluster", {}, 403),
                                       (console.url, {"Host": "evil.example"}, 421),
                                       (console.url, {"Origin": "http://evil.example"}, 403), (console.url, {}, 200)):
                try:
                    with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=10) as answer:
                        self.assertEqual(answer.status, code)
                except urllib.error.HTTPError as refused:
                    self.assertEqual(refused.code, code)
        finally:
            console.end()

    def test_4_links(self):
        site = Single("shop", link_endpoints=self.cluster.client(0), link_writes="a<b>/", link_check_every="1s")
        self.addCleanup(site.close)
        for n in range(100):
            self.cluster.cli(0, "link", "reset", f"site/s{n}/", "--force")
        self.in_a_console(["links"])

    def test_5_lost_members(self):
        console = Console(self.cluster)
        lost = []

        def kill(_):
            lost.append(self.cluster.leader())
            self.cluster.kill(lost[-1])

        def start(_):
            for i in lost:
                self.cluster.start(i)

        try:
            self.see("leader", console, kill=kill, start=start, end=lambda _: console.end())
        finally:
            if console.process.poll() is None:
                console.end()

    def test_6_keyspaces(self):
        cluster = Cluster("console-keyspaces", 1, ip_offset=1)
        self.addCleanup(cluster.close)
        admin = [QUORUMD, "--socket", cluster.file("n1.sock")]
        run([*admin, "put", "greeting", "hello"])

        def tenants(_):
            for name in (*(f"idle{i}" for i in range(12)), "large", "busy"):
                run([*admin, "keyspace", "create", name])
            run([*admin, "--keyspace", "large", "put", "k", "x" * 120_000])
            writer = subprocess.Popen(["sh", "-c", 'while "$@"; do sleep 0.1; done', "sh", *admin, "--keyspace", "busy",
                                       "put", "k", "v"], stdout=subprocess.DEVNULL)
            self.addCleanup(writer.wait)
            self.addCleanup(writer.kill)

        console = Console(cluster, *admin[1:])
        self.addCleanup(console.end)
        self.see("keyspaces", console, tenants=tenants)


if __name__ == "__main__":
    unittest.main(warnings="ignore")
