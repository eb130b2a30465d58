"""HotStuff clusters, through the command line, etcdctl and etcd's Go library."""

import gzip
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import threading
import time
import types
import unittest
import urllib.request

from cluster import QUORUMD, Cluster, eventually, freeze, need, run
from hotstuff_fixture import KEYS
from hotstuff_rig import SMALL, Consortium, Load, Member, Relay, edited, new_address
from sites_rig import Single, converge, folder, spawn

need("etcdctl")
UNAVAILABLE = r"\bquorum\b|majority|in time|deadline|timed out"


class Case(unittest.TestCase):
    def use(self, thing):
        self.addCleanup(thing.close)
        return thing

    def prepared(self, **how):
        c = self.use(Consortium(**how))
        self.addCleanup(lambda: self.has_failed() and sys.stderr.write(c.log_ends()))
        return c

    def started(self, **how):
        return self.prepared(**how).start()

    def run(self, result=None):
        troubles = len(result.failures + result.errors)
        self.has_failed = lambda: len(result.failures + result.errors) > troubles
        return super().run(result)

    def hang_disk(self, process, each_call="300s"):
        """Until the returned process ends."""
        if not shutil.which("strace"):
            self.skipTest("it needs strace")
        calls = "pwrite64,pwritev,pwritev2,fsync,fdatasync"
        tracer = spawn(["strace", "-f", "-o", os.devnull, "-e", f"trace={calls}", "-e", f"inject={calls}:delay_enter={each_call}",
                        "-p", str(process.pid)], stderr=subprocess.PIPE)
        self.addCleanup(tracer.communicate)
        self.addCleanup(tracer.kill)
        if b"attached" not in tracer.stderr.readline():
            self.skipTest("this user cannot trace a process")
        return tracer

    def background(self, words):
        process = spawn(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def refused(self, command, words, why, **how):
        done = command(*words.split(), check=False, **how)
        self.assertNotEqual(done.returncode, 0, f"{words}: {done.stdout}")
        self.assertRegex(done.stdout + done.stderr, why, words)

    def agree(self, members, load=None):
        """The members hold the same keys, among them all that the load has got an answer for."""
        if load:
            load.close()
        for m in members:
            m.await_health()
        eventually(lambda: len({m.keys() for m in members}) == 1)
        for m in members:
            self.assertNotIn("corrupt", m.row())
        held = {line.split("\t")[0] for line in members[0].keys().splitlines()}
        self.assertEqual(set(load.acknowledged if load else ()) - held, set())


class Api(Case):
    def test_keys_at_each_member(self):
        c = self.started()
        for m, other in zip(c.members, c.members[1:] + c.members[:1]):
            key = f"{m.name}/a"
            watch = self.background(other.etcdctl_words("watch", key, "--rev", other.revision() + 1))
            self.assertEqual(m.etcdctl("put", key, "1").stdout, "OK\n")
            self.assertEqual(other.etcdctl("get", key).stdout, f"{key}\n1\n")
            for outcome in ("SUCCESS", "FAILURE"):
                self.assertIn(outcome, m.etcdctl("txn", stdin=f'value("{key}") = "1"\n\nput {key} 2\n\n\n').stdout)
            self.assertEqual(m.etcdctl("del", key).stdout, "1\n")
            self.assertEqual([watch.stdout.readline().strip() for _ in range(8)], ["PUT", key, "1", "PUT", key, "2", "DELETE", key])

    def test_a_member_writes_only_its_prefixes_and_leases(self):
        owner, other, *_ = self.started().members
        lease = owner.etcdctl("lease", "grant", 600).stdout.split()[1]
        owner.etcdctl("put", "m1/a", "1", "--lease", lease)
        for words in ("put m1/a 2", "put m2 2", "del m1/a", "del m --prefix", "del m2/ --from-key", f"lease revoke {lease}",
                      f"put m2/a 2 --lease {lease}"):
            self.refused(other.etcdctl, words, "permission denied")
        self.refused(other.cli, f"lease keep-alive --once {lease}", "permission denied")
        self.refused(other.etcdctl, "txn", "permission denied", stdin="\nput m2/a 2\nput m1/a 2\n\n\n")
        self.assertEqual(other.keys(), "m1/a\t1\n")
        owner.etcdctl("lease", "revoke", lease)
        self.assertEqual(other.keys(), "")

    def test_calls_that_are_not_offered_are_refused_by_name(self):
        c = self.started()
        m = c.leader()  # etcdctl sends move-leader only to the leader
        m.cli("put", "locks/a", "1")
        other = next(row["id"] for row in m.rows() if row["name"] != m.name)
        for command, words, name in (
                (m.etcdctl, "user add ann:secret", "users and roles"), (m.etcdctl, "role add r", "users and roles"),
                (m.etcdctl, "auth enable", "users and roles"), (m.cli, "role add r", "users and roles"),
                (m.etcdctl, "compaction 2", "compaction"), (m.cli, "compact 2", "compaction"),
                (m.etcdctl, f"member add m5 --peer-urls http://{m.endpoint}", "changes of members"),
                (m.etcdctl, f"member remove {other}", "changes of members"), (m.cli, "member remove m2", "changes of members"),
                (m.etcdctl, f"move-leader {other}", "transfers of the leadership"),
                (m.cli, "leader transfer m2", "transfers of the leadership")):
            with self.subTest(words):
                self.refused(command, words, f"does not offer {name}")

    def test_a_lease_lasts_while_its_member_renews_it(self):
        c = self.started()
        renewers = []
        for m in c.members:
            lease = m.etcdctl("lease", "grant", 3).stdout.split()[1]
            renewers.append(self.background(m.etcdctl_words("lease", "keep-alive", lease)))
            m.etcdctl("put", f"locks/{m.name}", "1", "--lease", lease)
            self.assertIn(f"locks/{m.name}", c.members[0].etcdctl("lease", "timetolive", lease, "--keys").stdout)
        watch = self.background(c.members[0].etcdctl_words("watch", "locks/", "--prefix"))
        time.sleep(5)
        self.assertEqual(len(c.members[0].keys().splitlines()), 4)
        for renewer in renewers:
            renewer.kill()
        # A watch sends no batch, so the members must end the leases by themselves.
        self.assertEqual([watch.stdout.readline() for _ in range(12)][::3], ["DELETE\n"] * 4)

    def test_locks_and_elections_pass_from_member_to_member(self):
        c = self.started()
        for words in (("lock", "locks/lock"), ("elect", "locks/election", "candidate")):
            holder = None
            for m in c.members:
                waiter = self.background(m.etcdctl_words(*words))
                if holder:
                    eventually(lambda m=m, name=words[1]: len(m.keys(name).splitlines()) == 2)
                    os.set_blocking(waiter.stdout.fileno(), False)
                    self.assertRaises(BlockingIOError, os.read, waiter.stdout.fileno(), 1)
                    os.set_blocking(waiter.stdout.fileno(), True)
                    holder.send_signal(signal.SIGINT)
                self.assertRegex(waiter.stdout.readline(), f"^{words[1]}/[0-9a-f]+$")
                holder = waiter

    def test_the_go_library(self):
        if not os.path.isdir("/usr/share/gocode/src/go.etcd.io/etcd/clientv3"):
            self.skipTest("golang-etcd-server-dev is not on this machine")
        home = folder()
        program = str(home / "clientv3")
        run(["go", "build", "-o", program, os.path.join(os.path.dirname(os.path.abspath(__file__)), "go", "clientv3.go")], timeout=280,
            env={"GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": "", "GOCACHE": os.environ.get("GOCACHE") or str(home / "cache")})
        c = self.started(shared=("account/", "counter", "election", "w/"))
        # A lease belongs to one member, so a client with leases uses one endpoint.
        one, everyone = c.members[1].endpoint, ",".join(m.endpoint for m in c.members)
        self.assertEqual(run([program, everyone, "accounts", "3"]).stdout.split()[4:], ["sum", "1000"])
        self.assertEqual(run([program, everyone, "watches", "200"]).stdout, "watched 200\n")
        self.assertEqual(run([program, one, "counter", "10"]).stdout, "counted 50 of 50\n")
        self.assertEqual(run([program, one, "elections", "0"]).stdout.splitlines()[-1], "seen three")


class SeveralEndpoints(Case):
    @staticmethod
    def words(members, *words, timeout="50s"):
        return [QUORUMD, "--endpoint", ",".join(m.endpoint for m in members), "--timeout", timeout, *words]

    def door_to(self, member, passes=lambda: True):
        """A second endpoint of the member."""
        door = types.SimpleNamespace(endpoint=new_address())
        self.use(Relay(door.endpoint, lambda _: (member.endpoint, passes)))
        return door

    def test_a_client_leaves_one_slow_member_and_waits_at_the_second(self):
        c = self.started(delay_s=0, settings={**SMALL, "hotstuff.timeout": "10s"})
        c.members[0].put("m1/k", "v")
        for relay in c.relays:
            relay.delay_s = 0.7  # a commit takes longer than a client waits for a member without a quorum
        self.assertEqual(run(self.words(c.members, "get", "m1/k")).stdout.strip(), "v")
        health = run(self.words(c.members, "health", "-w", "json"))
        self.assertEqual(json.loads(health.stdout)["endpoint"], c.members[1].endpoint)
        run(self.words(c.members, "lock", "--ttl", "120", "locks/a", "--", "true"))

    def test_a_client_leaves_members_that_were_just_cut_off(self):
        c = self.started(size=7, delay_s=0, settings={**SMALL, "hotstuff.timeout": "4s"})
        cut = c.others(c.leader())[-2:]
        for m in cut:
            m.side = 1
        run(self.words(cut + c.others(*cut)[:2], "put", "--retry", "locks/k", "v"))

    def test_a_lock_is_released_after_a_restart_of_its_member(self):
        c = self.started()
        first = c.members[0]
        holder = self.background(self.words(c.members, "lock", "--ttl", "120", "locks/a", "--", "kill", "-9", str(first.process.pid)))
        first.process.wait(50)
        c.members[1].put("locks/b", "v")
        c.start([first])
        self.assertEqual(holder.wait(50), 0)
        self.assertEqual(first.keys("locks/a"), "")

    def test_other_members_tell_of_a_loss_after_the_granting_one_died(self):
        c = self.started()
        first, second = c.members[:2]
        holder = self.background(self.words(c.members, "lock", "--ttl", "600", "locks/a", timeout="10s"))
        self.assertIn("locks/a/", holder.stdout.readline())
        keeper = self.background(self.words(c.members, "lease", "keep-alive", first.cli("lease", "grant", "8").stdout.strip()))
        self.assertIn("renewed", keeper.stdout.readline())
        first.kill()
        eventually(lambda: second.cli("del", "--prefix", "locks/a/"))
        self.assertEqual((holder.wait(100), keeper.wait(100)), (2, 1))

    def test_a_holder_whose_member_is_cut_off_sees_its_key_go(self):
        c = self.started(delay_s=0)
        first, second = c.others(c.leader())[:2]
        holder = self.background(self.words([first, self.door_to(first), second], "lock", "--ttl", "600", "locks/a", "--", "sh", "-c",
                                            "trap 'echo ended; exit' TERM; echo holds; sleep 45 & wait"))
        self.assertEqual(holder.stdout.readline(), "holds\n")
        second.put("locks/b", "v")  # meanwhile, both watches begin
        first.side = 1
        eventually(lambda: second.cli("del", "--prefix", "locks/a/"))
        self.assertEqual(holder.stdout.readline(), "ended\n")  # before its first renewal

    def test_a_retry_waits_for_the_member_of_its_session(self):
        c = self.started()
        first, second = c.others(c.leader())[:2]
        is_up = threading.Event()

        def passes():  # holds back the answer to the put
            return is_up.is_set() or not second.keys("locks/k")

        writer = self.background(self.words([self.door_to(first, passes), second], "put", "--retry", "locks/k", "v"))
        eventually(lambda: second.cli("get", "locks/k"))
        with self.assertRaises(subprocess.TimeoutExpired):
            writer.wait(4)  # longer than its share of the time
        is_up.set()
        self.assertEqual(writer.wait(50), 0)


class Faults(Case):
    def loaded(self, **how):
        c = self.started(**how)
        load = self.use(Load.at(c.members))
        load.await_more()
        return c, load

    def test_a_killed_leader_loses_no_write(self):
        c, load = self.loaded()
        for _ in range(2):
            leader = c.leader()
            leader.kill()
            for m in c.others(leader):
                load.await_more(m.name)
            c.start([leader])
            load.await_more(leader.name)
        self.agree(c.members, load)

    def test_killing_all_members_loses_no_write(self):
        c, load = self.loaded(snapshot_every_bytes="64KiB")
        for _ in range(5):
            for m in c.members:
                m.process.kill()
            for m in c.members:
                m.process.wait()
            c.start()
            load.await_more(count=100)
        self.agree(c.members, load)
        self.assertFalse(any(accused for m in c.members for accused in m.seats("accused").values()))

    def test_a_frozen_leader_is_replaced_and_catches_up(self):
        c, load = self.loaded()
        leader = c.leader()
        other, view = c.others(leader)[0], leader.report()["view"]
        freeze(leader.process)
        load.await_more(other.name)
        self.assertGreater(other.report()["view"], view)
        leader.process.send_signal(signal.SIGCONT)
        load.await_more(leader.name)
        self.agree(c.members, load)

    def test_only_a_side_with_a_quorum_serves(self):
        c, load = self.loaded(delay_s=0)
        leader = c.leader()
        second, third, _ = c.others(leader)
        leader.side = 1
        load.await_more(second.name)
        self.refused(leader.cli, "get m1/ --prefix --timeout 1s", UNAVAILABLE)
        second.side = 1
        for m in (second, third):
            self.refused(m.cli, f"put {m.name}/cut 1 --timeout 1s", UNAVAILABLE)
        leader.side = second.side = 0
        for m in c.members:
            load.await_more(m.name)
        self.agree(c.members, load)

    def test_a_member_that_timed_out_alone_votes_again(self):
        c = self.started(delay_s=0)
        leader = c.leader()
        lonely = c.others(leader)[0]
        c.cuts.add(frozenset((leader, lonely)))
        eventually(lambda: lonely.seats("state")[lonely.name] == "timed_out")
        epoch = leader.report()["epoch"]
        c.cuts.clear()
        eventually(lambda: lonely.report()["epoch"] > epoch and lonely.seats("state")[lonely.name] == "sound")
        signed = lonely.metrics()["sign_seconds_count"]
        leader.put(f"{leader.name}/a", "1")
        eventually(lambda: lonely.metrics()["sign_seconds_count"] > signed)
        self.assertIs(c.leader(), leader)

    def test_two_daemons_with_one_key_do_not_fork_the_others(self):
        c = self.started(delay_s=0)
        faulty = c.leader()
        correct = c.others(faulty)
        for m in c.members:
            m.stop()
        twin = c.twin_of(faulty)
        twin.side = correct[0].side = 1
        for d in c.daemons:
            d.start()
        load, doubtful = self.use(Load.at(correct)), self.use(Load.at([faulty, twin]))
        # The quorum alternates between the two daemons, and each has missed the other's votes.
        for side in (0, 1, 0, 1):
            correct[1].side = side
            load.await_more(correct[1].name, 10)
        for d in c.daemons:
            d.side = 0
        for m in correct:
            load.await_more(m.name)
        doubtful.close()
        self.agree(correct, load)
        for m in correct:
            self.assertLessEqual({name for name, accused in m.seats("accused").items() if accused}, {faulty.name})

    def test_a_strangers_key_is_refused(self):
        c = self.prepared()
        absent, *present = c.members
        c.start(present)
        stranger = c.new_daemon(absent.name, absent.peer)
        stranger.draw_key(["m1/"])
        stranger.start()
        self.assertNotEqual(stranger.process.wait(30), 0)
        self.assertIn("the charter does not have this directory's key", stranger.log())
        forged = stranger.settings["cluster.charter"] = c.folder / "forged.yaml"
        own_key, members_key = (re.search("key: .*", m.lines.read_text())[0] for m in (stranger, absent))
        forged.write_text(present[0].cli("charter", "next").stdout.replace(members_key, own_key))
        stranger.start()
        eventually(lambda: any("the charter does not name its key" in m.log() for m in present))
        self.refused(stranger.cli, "put m1/a 1 --timeout 2s", UNAVAILABLE)
        present[0].put("m2/a", "1")
        for m in present:
            self.assertFalse(m.seats("connected")["m1"])
            self.assertEqual(m.keys(), "m2/a\t1\n")


class Charters(Case):
    def fill(self, m):
        """Writes enough for several snapshots."""
        for n in range(12):
            m.put(f"{m.name}/large/{n}", "v" * 20_000)
            time.sleep(0.1)

    def test_epochs_follow_the_timetable(self):
        rows = [{"m1": 3, "m2": 3, "m3": 2, "m4": 2}, {"m1": 2, "m2": 2, "m3": 3, "m4": 3}]
        c = self.started(period="2s", rows=rows)
        m = c.members[0]
        first = m.report()["epoch"]
        for row in rows + rows[:1]:  # without a client
            eventually(lambda row=row: m.seats("weight") == row)
        load = self.use(Load.at(c.members))
        eventually(lambda: m.report()["epoch"] >= first + 5)
        load.await_more()
        self.agree(c.members, load)

    def test_a_row_waits_for_members_that_cannot_vote(self):
        rows = [{f"m{n}": int(n in voters) for n in range(1, 8)} for voters in ((1, 2, 3, 4), (1, 2, 3, 5, 6, 7))]
        c = self.prepared(size=7, period="1s", rows=rows)
        m1, *_, m5, m6, _ = c.members
        c.start(c.members[:5])
        tracer = self.hang_disk(m5.process)  # its clock still reaches the log
        eventually(lambda: "cannot vote, or their clocks are behind: m5, m6 and m7" in m1.report()["waits"])
        c.start([m6])
        first = m1.report()["epoch"]
        while m1.report()["epoch"] < first + 3:
            m1.cli("put", "m1/a", "1", "--timeout", "30s")
            self.assertEqual(m1.seats("weight"), rows[0])
        eventually(lambda: "The next weights have no quorum" in m1.cli("status", check=False).stderr)
        tracer.kill()
        eventually(lambda: m1.seats("weight") == rows[1])
        m1.put("m1/a", "2")

    def test_a_charter_waits_for_members_that_do_not_reach_each_other(self):
        c = self.prepared(size=6, delay_s=0, rows=[{f"m{n}": int(n < 5) for n in range(1, 7)}])
        m1, m2, m3, _, m5, m6 = c.members
        c.cuts.update({frozenset((m1, m5)), frozenset((m1, m6)), frozenset((m5, m6))})
        c.start()
        file = self.draft_with_voters(c, (m1, m2, m5, m6))
        for m in (m1, m2, m3):
            m.cli("charter", "approve", file, "--timeout", "30s")
        eventually(lambda: "whose members reach each other" in m2.report()["waits"])
        m1.put("m1/a", "1")
        self.assertEqual(m2.report()["serial"], 1)
        c.cuts.clear()
        eventually(lambda: m2.report()["serial"] == 2, 60)

    def draft_with_voters(self, c, voters):
        file = c.folder / "next.yaml"
        file.write_text(edited(c.members[0].cli("charter", "next").stdout, rows=[{m.name: int(m in voters) for m in c.members}]))
        return file

    def test_a_slow_disk_that_sets_the_pace_does_not_hold_a_charter_back(self):
        c = self.started(settings={**SMALL, "hotstuff.timeout": "10s"})
        leader = c.leader()
        last, slow, down = c.others(leader)
        file = self.draft_with_voters(c, c.members)
        for m in (leader, slow):
            m.cli("charter", "approve", file)
        down.kill()
        self.hang_disk(slow.process, "1s")
        last.cli("charter", "approve", file, "--timeout", "30s")
        eventually(lambda: last.metrics()["epoch"] == 2, 180)

    def test_an_open_stream_over_a_silent_link_does_not_reach(self):
        c = self.started(size=6, delay_s=0, rows=[{f"m{n}": int(n < 5) for n in range(1, 7)}],
                         settings={**SMALL, "hotstuff.timeout": "10s"})
        m1, m2, m3, _, m5, m6 = c.members
        file = self.draft_with_voters(c, (m1, m2, m5, m6))
        for m in (m1, m2):
            m.cli("charter", "approve", file)
        m6.kill()
        c.cuts.add(frozenset((m5, m1 if c.leader() is m2 else m2)))
        m3.cli("charter", "approve", file)
        eventually(lambda: m3.report()["waits"].endswith("behind: m6") or m3.report()["serial"] == 2)
        m1.put("m1/a", "1")
        self.assertEqual(m3.report()["serial"], 1)

    def test_pledges_do_not_wait_through_an_outage_that_has_just_begun(self):
        c = self.started(size=5, rows=[{f"m{n}": int(n < 5) for n in range(1, 6)}], settings={**SMALL, "hotstuff.timeout": "2s"})
        m1, m2, m3, m4, m5 = c.members
        file = self.draft_with_voters(c, (m1, m2, m4, m5))
        m4.kill()
        for m in (m1, m2):
            m.cli("charter", "approve", file, "--timeout", "30s")
        freeze(m5.process)
        m3.cli("charter", "approve", file)
        m1.put("m1/a", "1")
        freeze(m3.process)
        m5.process.send_signal(signal.SIGCONT)  # its pledge is the last one that is needed
        time.sleep(2)
        m5.kill()
        time.sleep(4)  # the outage outlasts the pledge
        m3.process.send_signal(signal.SIGCONT)
        m1.put("m1/a", "2")
        self.assertEqual(m1.report()["serial"], 1)

    def test_a_charter_waits_for_members_that_failed_after_their_approval(self):
        c = self.started(size=7)
        m1, m2, m3, m4, _, m6, m7 = c.members
        file = self.draft_with_voters(c, c.members[3:])
        for m in (m2, m3, m6, m7):
            m.cli("charter", "approve", file)
        m6.kill()
        m7.kill()
        eventually(lambda: m4.report()["faulty_weight"] == 2)
        self.assertIn("warning: m6 and m7 cannot vote now", m4.cli("charter", "approve", file, "--timeout", "30s").stderr)
        eventually(lambda: "behind: m6 and m7" in m1.report()["waits"])
        freeze(m2.process)  # the quorum is lost, and all pledges grow stale
        time.sleep(4)
        m2.process.send_signal(signal.SIGCONT)
        for m in (m1, m2):
            m.await_health()
            m.cli("put", f"{m.name}/a", "1", "--timeout", "10s")
        self.assertEqual(m1.report()["serial"], 1)
        c.start([m7])
        eventually(lambda: m1.report()["serial"] == 2)
        m1.put("m1/a", "2")

    def test_a_new_charter_adds_a_member_and_removes_one(self):
        c = self.started(snapshot_every_bytes="16KiB")
        removed, *staying = c.members
        self.fill(removed)
        added = c.new_member("m5")
        text = re.sub(r"(?m)^members:\n  m1:\n(    .*\n)+", lambda _: added.lines.read_text(), removed.cli("charter", "next").stdout)
        second = added.settings["cluster.charter"] = c.folder / "second.yaml"
        second.write_text(edited(text, rows=[{m.name: 1 for m in (added, *staying)}]))
        added.start()
        eventually(lambda: "waits for a snapshot" in added.report()["waits"])
        self.refused(added.cli, f"charter approve {second}", "its approval does not count")
        load = self.use(Load.at(staying))
        for m in staying[:2]:
            m.cli("charter", "approve", second)
        load.await_more()
        self.assertEqual(staying[0].report()["serial"], 1)
        staying[2].cli("charter", "approve", second)
        added.put("m5/a", "1")
        self.assertIn("snapshot installed", added.log())
        self.assertRegex(staying[0].cli("charter", "show").stdout, "serial: 2\n(?s:.*)  m5:\n")
        eventually(lambda: "has removed this member" in removed.log())
        self.refused(removed.cli, "put m1/a 1", "has removed this member")
        self.assertIn("does not name this member", removed.cli("status").stderr)
        removed.stop()
        staying[0].kill()  # the quorum now needs the new member
        load.await_more(staying[1].name)
        c.start(staying[:1])
        self.agree([added, *staying], load)

    def test_a_member_with_a_later_charter_ignores_the_removed_members(self):
        c = self.started()
        removed, *present, away = c.members
        away.put("m4/a", "1")
        away.stop()
        added = c.new_member("m5")
        text = re.sub(r"(?m)^members:\n  m1:\n(    .*\n)+", lambda _: added.lines.read_text(), removed.cli("charter", "next").stdout)
        second = away.settings["cluster.charter"] = c.folder / "second.yaml"
        second.write_text(edited(text, rows=[{m.name: 1 for m in (added, *present, away)}]))
        away.start()
        eventually(lambda: "no longer trusts" in away.report()["waits"])
        self.refused(away.cli, "get m4/a --stale --timeout 1s", "no longer trusts")
        # The charter needs this member's clock. So it takes effect with the earlier file.
        away.stop()
        away.settings["cluster.charter"] = c.charter
        c.start([away])
        added.settings["cluster.charter"] = second
        added.start()
        for m in (*present, away):
            m.cli("charter", "approve", second)
        added.put("m5/a", "1")
        # It misses two charters, and returns with the last one.
        away.stop()
        third = away.settings["cluster.charter"] = c.folder / "third.yaml"
        for serial in (3, 4):
            third.write_text(added.cli("charter", "next").stdout)
            for m in (added, *present):
                m.cli("charter", "approve", third)
            eventually(lambda serial=serial: added.report()["serial"] == serial)
        c.start([away])
        self.assertIn("snapshot installed", away.log())
        away.put("m4/a", "2")
        self.agree([added, *present, away])

    def test_mistakes_in_charters_are_named(self):
        c = self.started()
        m, wrong = c.members[0], c.folder / "wrong.yaml"
        text = m.cli("charter", "next").stdout
        wrong.write_text(text.replace("m4", "zed"))
        self.refused(m.cli, f"charter approve {wrong}", "a key keeps its name")
        names = ["m5", "m6", "m7"]
        lines = "".join(c.new_member(name).lines.read_text().split("members:\n")[1] for name in names)
        wrong.write_text(edited(text.replace("members:\n", "members:\n" + lines), rows=[{f"m{n}": 1 for n in range(1, 8)}]))
        self.refused(m.cli, f"charter approve {wrong}", "the members that stay")
        wrong.write_text(f"node: {{name: m1, data_dir: {m.data}}}\ncluster: {{protocol: hotstuff, charter: {c.folder}/none.yaml}}\n"
                         f"listen: {{peer: '{m.peer}', client: '{m.endpoint}', admin: a.sock}}\n")
        self.refused(lambda *words, **how: run([QUORUMD, *words], **how), f"check-config {wrong}", "none.yaml")

    def test_a_member_that_was_away_installs_a_snapshot(self):
        c = self.started(snapshot_every_bytes="16KiB")
        *present, away = c.members
        away.stop()
        self.fill(present[0])
        c.start([away])
        self.assertIn("snapshot installed", away.log())
        away.put("m4/a", "1")
        away.kill()
        c.start([away])
        self.agree(c.members)

    def test_a_new_cluster_begins_with_a_backup(self):
        old = self.started().members[1]
        old.cli("put", "m2/a", "1")
        own, etcds = (folder() / name for name in ("own.snap", "etcd.snap"))
        old.cli("snapshot", "save", own)
        old.etcdctl("snapshot", "save", etcds)
        etcds.write_bytes(gzip.compress(etcds.read_bytes()))
        for backup in (own, etcds):
            with self.subTest(backup.name):
                c = self.prepared(backup=backup)
                for m in c.members[:3]:  # the last member gets the data from the others
                    m.settings["hotstuff.backup"] = backup
                c.start()
                c.members[3].put("m4/a", "2")
                self.agree(c.members)
                self.assertEqual(c.members[3].keys(), "m2/a\t1\nm4/a\t2\n")

    def test_a_cluster_that_began_with_a_backup_of_raft_starts_again(self):
        source, standby = Cluster("source", 1, ip_offset=1), Cluster("standby", 1, ip_offset=2)
        self.addCleanup(source.close)
        self.addCleanup(standby.close)
        source.cli(0, "put", "m2/a", "1")
        spawn([QUORUMD, "--endpoint", standby.client(0), "standby", "run", "--from", source.client(0)])
        plain, following, promoted = (folder() / name for name in ("plain.snap", "following.snap", "promoted.snap"))
        source.cli(0, "snapshot", "save", plain)
        eventually(lambda: "possible" in standby.cli(0, "standby", "status", check=False).stdout)
        standby.cli(0, "snapshot", "save", following)
        eventually(lambda: standby.cli(0, "standby", "promote", "--yes", check=False).returncode == 0)
        standby.cli(0, "snapshot", "save", promoted)
        for backup in (plain, promoted):
            with self.subTest(backup.name):
                c = self.prepared(backup=backup)
                for m in c.members[:3]:
                    m.settings["hotstuff.backup"] = backup
                c.start()
                c.members[0].stop()
                c.members[0].start()
                c.members[3].put("m4/a", "2")
                self.agree(c.members)
                self.assertEqual(c.members[0].keys(), "m2/a\t1\nm4/a\t2\n")
        members = [word for m in c.members for word in ("--member", m.lines)]
        refused = run([QUORUMD, "charter", "new", "registry", *members, "--backup", following], check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertRegex(refused.stderr, "following.snap: .*this is the backup of a standby")

    def test_a_backup_leaves_no_copy_on_the_member(self):
        m = self.started().members[0]
        m.cli("snapshot", "save", folder() / "first.snap")
        self.assertTrue(any((m.data / "backups").glob("*.snap")))
        eventually(lambda: not any((m.data / "backups").glob("*.snap")), 60)
        m.cli("snapshot", "save", folder() / "second.snap")

    def test_status_says_that_too_few_members_have_the_backup(self):
        backup = folder() / "own.snap"
        self.started().members[0].cli("snapshot", "save", backup)
        c = self.prepared(backup=backup)
        c.members[0].settings["hotstuff.backup"] = backup
        for m in c.members:
            m.start()
        eventually(lambda: "hotstuff.backup" in c.members[1].report()["waits"])
        eventually(lambda: "No quorum" in c.members[0].cli("status").stderr)


class Operators(Case):
    def test_status_latency_metrics_and_console(self):
        c = self.started()
        m = c.members[1]
        m.cli("put", "m2/a", "1")
        eventually(lambda: all(m.seats("connected").values()))
        said = m.cli("status")
        for words in (r"epoch 1, view \d", "weights: m1 1, m2 1, m3 1, m4 1", "survives a faulty weight of 1 in 4"):
            self.assertRegex(said.stdout + said.stderr, words)
        self.assertRegex(m.cli("latency").stdout, "each signature(?s:.*)each verification")
        self.assertNotIn("own operators", m.cli("latency").stdout)
        metrics = m.metrics()
        self.assertEqual([metrics[name] for name in ("epoch", "tolerated_weight", 'weight{of="m3"}')], [1, 1, 1])
        self.assertGreater(metrics["messages_total"], 0)
        url = self.background([QUORUMD, "console", "--endpoint", m.endpoint]).stdout.readline().strip()

        def console():
            with urllib.request.urlopen(url + "api/cluster", timeout=10) as page:
                return "\n".join(json.load(page)["hotstuff"])

        self.assertIn("survives a faulty weight of 1 in 4", eventually(console))
        c.members[3].stop()
        eventually(lambda: m.report()["faulty_weight"] == 1)
        eventually(lambda: "survives no further faulty weight" in console())

    def test_the_data_of_earlier_versions_opens_whole(self):
        fixtures = list((pathlib.Path(__file__).parent.parent / "cluster/fixtures").glob("*-hotstuff.tgz"))
        self.assertTrue(fixtures)
        for fixture in fixtures:
            home = folder()
            with tarfile.open(fixture) as packed:
                packed.extractall(home)
            m = Member("m1", home / "m1", new_address(), {"cluster.charter": home / "charter.yaml", **SMALL})
            self.addCleanup(m.kill)
            m.start()
            approvals = eventually(lambda m=m: m.seats("approves"))
            self.assertEqual([name for name, charter in approvals.items() if charter], ["m1"])
            held = dict(line.split("\t") for line in m.cli("export", "--prefix", "", "--stale").stdout.splitlines())
            self.assertEqual(held, {**KEYS, "locks/held": "1", "m1/last": "1"})

    def test_a_raft_site_links_to_a_member(self):
        c = self.started(shared=("config/",))
        centre, other, *_ = c.members
        site = self.use(Single("s1", link_endpoints=centre.endpoint, link_reads="config/", link_writes="m1/s1/", link_check_every="300ms"))
        for value in "12":
            other.cli("put", "config/a", value)
            site.cli("put", "m1/s1/a", value)
            converge(centre, site, "config/", 30)
            converge(site, centre, "m1/s1/", 30)
            self.assertEqual(site.keys("config/") + other.keys("m1/"), f"config/a\t{value}\nm1/s1/a\t{value}\n")
        self.assertIn('"timeline"', site.cli("get", "quorumd-link/mark/config/").stdout)
        centre.cli("link", "accept", "config/")
        for words in ("put quorumd-link/id other", "del quorumd-link/id", "del quorumd-link/mark/m1/s1/"):
            self.refused(other.cli, words, "permission denied")


if __name__ == "__main__":
    unittest.main()
