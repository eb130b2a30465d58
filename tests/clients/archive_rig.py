"""A cluster with archivers, for the tests of `undo` and `archive`."""

import json
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from cluster import QUORUMD, Cluster, eventually, run


def next_second():
    """Waits for it. Earlier writes are before the returned time, and later ones are not."""
    time.sleep(1.05 - time.time() % 1)
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class RecoveryTest(unittest.TestCase):
    def begin(self, *settings, nodes=1):
        self.c = Cluster("recovery", nodes, settings)
        self.addCleanup(self.c.close)
        os.environ["XDG_STATE_HOME"] = self.c.folder
        self.place, self.store_options = self.c.file("archive"), ()
        self.log = pathlib.Path(self.c.file("archiver.log"))

    def words(self, *words):
        return [QUORUMD, "--socket", self.c.file("n1.sock"), *map(str, words)]

    def q(self, *words, **how):
        return run(self.words("--timeout", "30s", *words), **how)

    def fill(self, prefix, count, value_bytes=100):
        self.q("import", "-", stdin="".join(f"{prefix}{n:06}\t{os.urandom(value_bytes // 2).hex()}\n" for n in range(count)))

    def keys(self, *options):
        return self.q("export", *options).stdout

    def spawn(self, words, **how):
        p = subprocess.Popen(words, **how)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)
        return p

    def archiver(self, *options, wait=True, way=None):
        with self.log.open("a") as log:
            p = self.spawn([*(way or self.words()), "archive", "run", "--to", self.place, "--interval", "100ms", *self.store_options,
                            *options], stderr=log)
        if wait:
            self.caught_up()
        return p

    def caught_up(self):
        now_ms = time.time() * 1000
        def reported():
            rows = json.loads(self.q("status", "--output", "json").stdout)
            assert max(r.get("archived_unix_ms", 0) for r in rows) > now_ms, self.log.read_text()
            return True
        eventually(reported, 60)

    def says(self, text, times=1):
        eventually(lambda: self.assertGreaterEqual(self.log.read_text().count(text), times, self.log.read_text()) or True, 60)

    def archive(self, *words, **how):
        return run([QUORUMD, "archive", *words, "--from", self.place, *self.store_options], **how)

    def verified(self, *options):
        return json.loads(self.archive("verify", "--output", "json", *options).stdout)

    def restored(self, *options):
        self.archive("restore", self.c.file("restored.snap"), "--force", *options)
        return self.c.file("restored.snap")

    def objects(self, pattern):
        return sorted(pathlib.Path(self.place).glob(f"*/{pattern}"))

    def restart(self, meanwhile=lambda: None):
        self.c.stop(0)
        meanwhile()
        self.c.start(0)
        eventually(lambda: self.c.healthy(0))

    def copy(self, i=0):
        shutil.copytree(self.c.file(f"n{i + 1}"), self.c.file(f"copy{i}"))

    def roll_back(self, i=0):
        shutil.rmtree(self.c.file(f"n{i + 1}"))
        os.rename(self.c.file(f"copy{i}"), self.c.file(f"n{i + 1}"))

    def put(self, count, keyspace="default"):
        for n in range(count):
            eventually(lambda n=n: self.q("put", f"k{n}", "v", "--keyspace", keyspace))

    def lose_all_disks(self):
        for i in range(self.c.nodes):
            self.c.kill(i)
            shutil.rmtree(self.c.file(f"n{i + 1}"))

    def start_from(self, file):
        for i in range(self.c.nodes):
            run([QUORUMD, "snapshot", "restore", file, "--config", self.c.file(f"n{i + 1}.yaml")])
            self.c.start(i)
        eventually(lambda: self.c.healthy(0))
