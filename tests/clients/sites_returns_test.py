"""A random search in which a source returns to its backups and old disks. SEED repeats it.

Contents repeat across histories here, so equal keys do not prove a common past. The simulator never repeats a value."""

import datetime
import json
import os
import random
import shutil
import time
import unittest
from typing import NamedTuple

from cluster import eventually
from sites_rig import Single

PREFIX = "p/"
KEY = PREFIX + "a"
VALUES = ("1", "2")
KINDS = ("quorumd", "etcd", "disk")
ROUNDS = 4


class Write(NamedTuple):
    number: int  # orders the writes of all histories
    value: str | None  # None: a deletion


class Backup(NamedTuple):
    kind: str
    last: Write

    def name(self) -> str:
        return f"{self.kind}-{self.last.number}"


class Search:
    def __init__(self, source: Single, copy: Single, site: Single, draw: random.Random) -> None:
        self.source, self.copy, self.site, self.draw = source, copy, site, draw
        self.writes = 0
        self.last = Write(0, None)  # in the source's present history
        self.held = self.last  # the newest write that the copy has followed since the last acceptance
        self.backups: list[Backup] = []

    def play_round(self) -> None:
        """The key changes and changes back. Then the source returns several times in a row."""
        first, other = self.draw.sample(VALUES, 2)
        for value in (first, self.draw.choice((other, None))):
            self.write(value)
            self.save(self.draw.choice(KINDS))
        self.write(first)
        returns = self.backups[-2:]
        returns.insert(self.draw.choice((0, 2, 2)), self.draw.choice(self.backups))
        for backup in returns:
            if self.draw.random() < 0.2:
                print("stop the copy for the next step")
                with self.copy.stopped():
                    self.restore(backup)
            else:
                self.restore(backup)
            self.check(may_stop=self.last.value != self.held.value)

    def write(self, value: str | None) -> None:
        self.writes += 1
        print(f"write {self.writes}: {value}")
        if value:
            self.source.cli("put", KEY, value)
        else:
            self.source.cli("del", KEY)
        self.last = Write(self.writes, value)
        self.check(may_stop=False)

    def save(self, kind: str) -> None:
        backup = Backup(kind, self.last)
        print(f"save {backup.name()}")
        path = self.source.folder / backup.name()
        if kind == "disk":
            with self.source.stopped():
                shutil.copytree(self.source.data, path)
        else:
            self.source.cli("snapshot", "save", str(path), "--format", kind)
        self.backups.append(backup)

    def restore(self, backup: Backup) -> None:
        print(f"restore {backup.name()}")
        path = self.source.folder / backup.name()
        with self.source.stopped():
            if backup.kind == "disk":
                shutil.rmtree(self.source.data)
                shutil.copytree(path, self.source.data)
            else:
                self.source.restore(path)
        self.last = backup.last

    def has_followed(self, since: float) -> bool:
        """Revisions repeat, and a probing write would change the history. So only the checkpoint's time can tell."""
        mark = json.loads(self.copy.cli("get", "quorumd-link/mark/" + PREFIX).stdout)
        return mark["whole"] and datetime.datetime.fromisoformat(mark["as_of"]).timestamp() > since

    def has_stopped(self) -> bool:
        return "link accept" in self.site.link(PREFIX)["note"]

    def expect_copy(self, write: Write) -> None:
        found = self.copy.keys(PREFIX)
        assert found == (f"{KEY}\t{write.value}\n" if write.value else ""), f"the copy has {found!r} instead of {write}"

    def check(self, may_stop: bool) -> None:
        """The link either follows and loses no value, or keeps the copy until an acceptance."""
        since = time.time()
        eventually(lambda: self.has_followed(since) or (may_stop and self.has_stopped()), 60)
        if not self.has_followed(since):
            self.expect_copy(self.held)
            print("accept")
            self.source.cli("link", "accept")
            self.held = self.last
            since = time.time()
        eventually(lambda: self.has_followed(since) and not self.has_stopped(), 60)
        self.expect_copy(self.last)
        if self.held.value is None or self.last.number > self.held.number:
            self.held = self.last
        assert self.last.value == self.held.value, f"the older {self.last} has replaced the only copy of {self.held}"


class Returns(unittest.TestCase):
    def search(self, site_writes: bool) -> None:
        seed = int(os.environ.get("SEED", random.getrandbits(32)))
        print(f"SEED={seed}")
        centre = Single("centre")
        self.addCleanup(centre.close)
        direction = {"link_writes" if site_writes else "link_reads": PREFIX}
        site = Single("s1", link_endpoints=centre.endpoint, link_check_every="200ms", **direction)
        self.addCleanup(site.close)
        source, copy = (site, centre) if site_writes else (centre, site)
        search = Search(source, copy, site, random.Random(seed))
        for _ in range(ROUNDS):
            search.play_round()

    def test_a_site_loses_no_value_when_its_centre_returns(self) -> None:
        self.search(site_writes=False)

    def test_a_centre_loses_no_value_when_its_site_returns(self) -> None:
        self.search(site_writes=True)


if __name__ == "__main__":
    unittest.main()
