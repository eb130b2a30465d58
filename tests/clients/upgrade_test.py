"""Rolling upgrades of keyspaces, sites and HotStuff under writes. QUORUMD_OLD_PROGRAM names the last release, as
./dev upgrade does."""

import json
import os
import re
import unittest

from cluster import QUORUMD, STEADY, Cluster, eventually, run
from hotstuff_rig import Consortium, Load, Member
from runbooks_rig import Page
from tenants_rig import ByPort

OLD = os.environ.pop("QUORUMD_OLD_PROGRAM")  # a daemon would refuse it as an unknown setting
SHORT_LOG = ("storage.reserve_bytes=4MiB", "storage.segment_bytes=4MiB", "storage.snapshot_every_entries=100",
             "storage.trailing_entries=10", "storage.trailing_bytes=0")
PAUSE_S = 0.02


def steps(members):
    """Members with their next program. The last member goes back once."""
    return [*((m, QUORUMD) for m in members), (members[-1], OLD), (members[-1], QUORUMD)]


class OldCluster(Cluster):
    """Members start with `version`."""

    version = OLD

    def program(self):
        return (self.version,)

    def start_with(self, i, program):
        self.version = program
        self.start(i)
        eventually(lambda: self.healthy(i))

    def hand_over(self, i):
        eventually(lambda: run([QUORUMD, "--socket", self.file(f"n{i + 1}.sock"), "leader", "transfer", f"n{i + 1}"]))


class OldTenants(OldCluster, ByPort):
    pass


class Upgrades(unittest.TestCase):
    passed = False

    def use(self, thing):
        self.addCleanup(thing.close)
        return thing

    def cluster(self, c):
        self.addCleanup(lambda: c.close(failed=not self.passed))
        return c

    def holds(self, exported, acknowledged):
        self.assertTrue(acknowledged)
        self.assertEqual({f"{key}\t{'v' * 256}" for key in acknowledged} - set(exported.splitlines()), set())
        return True

    def test_keyspaces_in_several_groups(self):
        names = ("blue", "green", "red")
        c = self.cluster(OldTenants("upgrade", names, (*SHORT_LOG, *STEADY, "keyspaces.groups=3")))
        for name in names:
            c.create(name, "--open")
            c.admin("--keyspace", name, "put", "leased", name, "--ttl", "1h")
        groups = {row["group"] for row in json.loads(c.admin("keyspace", "list", "-w", "json").stdout)}
        self.assertGreater(len(groups), 1)
        written = {name: [] for name in names}
        for step, (i, program) in enumerate(steps(range(3))):
            loads = {name: self.use(Load({url.removeprefix("http://"): f"{name}/{j}/{step}/"
                                          for j, url in enumerate(c.urls(name))}, PAUSE_S)) for name in names}
            c.stop(i)
            installed = c.log(i).count("snapshot installed")
            for load in loads.values():
                load.await_more(count=100)
            c.start_with(i, program)
            eventually(lambda: c.log(i).count("snapshot installed") >= installed + len(groups))
            c.hand_over(i)
            for name, load in loads.items():
                for through in range(3):
                    load.await_more(f"{name}/{through}/", 5)
            c.create(f"new{step}", "--open")
            eventually(lambda: run([OLD, "--endpoint", c.client(i), "--keyspace", f"new{step}", "put", "k", "v"]))
            c.admin("snapshot", "save", c.file(f"{step}.snap"), node=i)
            self.assertIn(f"{len(names) + step + 1} besides default", run([QUORUMD, "snapshot", "status", c.file(f"{step}.snap")]).stdout)
            for name, load in loads.items():
                load.close()  # under writes, a member that has just started may have no hash at a common index
                written[name] += load.acknowledged
            self.assertIn("and in all other groups", c.admin("status", "--verify").stdout)
        for name in names:
            for i in range(3):
                self.holds(c.admin("--keyspace", name, "export", node=i).stdout, written[name])
            self.assertEqual({key.split("/")[0] for key in c.keys(name)}, {name, "leased"})
            c.admin("--keyspace", name, "lease", "revoke", c.admin("--keyspace", name, "lease", "list").stdout.split()[0])
            self.assertNotIn("leased", c.keys(name))
        self.assertEqual(c.keys("default"), [])
        eventually(lambda: "healthy" in c.admin("status").stderr)
        self.passed = True

    def linked(self, order):
        centre = self.cluster(OldCluster("centre", settings=(*SHORT_LOG, *STEADY)))
        site = self.cluster(OldCluster("s1", ip_offset=1, settings=(
            *centre.settings, f"link.endpoints={centre.endpoints()}", "link.reads=config/", "link.writes=site/s1/",
            "link.check_every=500ms")))
        ways = [(source, copy, prefix, self.use(Load({source.client(i): f"{prefix}{i}/" for i in range(3)}, 3 * PAUSE_S)))
                for source, copy, prefix in ((centre, site, "config/"), (site, centre, "site/s1/"))]

        def copies_follow(i):
            for source, copy, prefix, load in ways:
                load.await_more(f"{prefix}{i}/", 5)
                source.cli(i, "del", prefix + "gone/", "--prefix")
                source.cli(i, "put", f"{prefix}gone/{len(load.acknowledged)}", "1")
                written = list(load.acknowledged)
                eventually(lambda: self.holds(copy.cli(i, "export", "--prefix", prefix).stdout, written))
                self.assertIn(f"is the cluster {source.name}", copy.cli(i, "put", prefix + "k", "v", check=False).stderr)

        copies_follow(0)
        for c in order((centre, site)):
            for i, program in steps(range(3)):
                c.stop(i)
                c.start_with(i, program)
                c.hand_over(i)
                copies_follow(i)
        for source, copy, prefix, load in ways:
            load.close()
            eventually(lambda: copy.cli(0, "export", "--prefix", prefix).stdout == source.cli(0, "export", "--prefix", prefix).stdout)
            self.holds(copy.cli(0, "export").stdout, load.acknowledged)
            copy.cli(0, "status", "--verify")
        self.passed = True

    def test_a_centre_before_its_site(self):
        self.linked(list)

    def test_a_site_before_its_centre(self):
        self.linked(reversed)

    def return_by_snapshot(self, c: Consortium, load: Load, m: Member, program: str) -> None:
        m.stop()  # the quorum now needs all others, whatever their versions
        installed = m.log().count("snapshot installed")
        for other in c.others(m):
            load.await_more(other.name, 40)
        m.program = program
        c.start([m])
        load.await_more(m.name)
        self.assertGreater(m.log().count("snapshot installed"), installed, c.log_ends())

    def raise_the_level(self, c: Consortium, load: Load) -> None:
        """As the manual says. The last member is away meanwhile, so a snapshot takes it to the new level."""
        write, approve = Page.read("operating/upgrades.md").take("A HotStuff cluster").splitlines()
        c.members[3].stop()
        for m, command in ((c.members[0], write), *((m, approve) for m in c.members[:3])):
            run(["bash", "-ec", f"cd {c.folder}; " + command.replace("quorumd", f"{QUORUMD} --socket {m.data}/admin.sock")])
        for m in c.members[:3]:
            load.await_more(m.name, 40)
        c.start(c.members[3:])
        eventually(lambda: all(re.search(r"(?m)^level: 10", m.cli("charter", "show").stdout) for m in c.members))
        self.return_by_snapshot(c, load, c.members[0], QUORUMD)
        c.members[3].cli("get", "m1/leased", "--receipt", c.folder / "receipt.json", "--timeout", "30s")

    def test_hotstuff(self):
        c = self.use(Consortium(program=OLD, snapshot_every_bytes="16KiB"))
        c.charter.write_text(re.sub(r"(?m)^level: .*", "level: 9", c.charter.read_text()))
        c.start()
        load = self.use(Load({m.endpoint: f"{m.name}/" for m in c.members}, PAUSE_S))
        for serial, (m, program) in enumerate(steps(c.members), 2):
            # A lease and a session bring further sections into the snapshots.
            m.cli("put", f"{m.name}/leased", "1", "--ttl", "1h", "--retry", "--timeout", "30s")
            self.return_by_snapshot(c, load, m, program)
            charter = c.folder / f"{serial}.yaml"
            charter.write_text(m.cli("charter", "next").stdout)
            for approver in (m, *c.others(m)[:2]):
                approver.cli("charter", "approve", charter, "--timeout", "30s")
            eventually(lambda: all(each.report()["serial"] == serial for each in c.members))
        self.raise_the_level(c, load)
        load.close()
        eventually(lambda: len({m.keys() for m in c.members}) == 1)
        for m in c.members:
            self.holds(m.keys(), load.acknowledged)
            self.assertNotIn("corrupt", m.row())
            self.assertNotRegex(m.log(), "report another state|no correct member sends|not the one that the members report")
            eventually(lambda: "healthy" in m.cli("status").stderr)


if __name__ == "__main__":
    unittest.main()
