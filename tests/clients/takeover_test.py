"""etcd's runbooks on the data directory. quorumd starts with the data and members that etcd has, or refuses and says why.

SEED and STEPS in the environment choose the random runbooks."""

import itertools
import json
import os
import random
import shutil
import subprocess
import unittest

from cluster import PATIENCE, QUORUMD, await_idle_log, eventually, need, run
from etcd_like import AS_ETCD, ETCD, EtcdLike, EtcdLikeTest, delete, etcdctl, grpc, put, quorumd, rpc

need("strace", "setpriv")

QUICK = ["--heartbeat-interval=20", "--election-timeout=200"]  # for single members
ANY_REMOVAL = "--strict-reconfig-check=false"
A, AB = {b"a": b"1"}, {b"a": b"1", b"b": b"2"}


class Site(EtcdLike):
    """Adds the steps of runbooks."""

    def __init__(self, program, nodes=1, flags=()):
        super().__init__(program, nodes, [*(QUICK if nodes == 1 else ()), *flags])
        self.leaves_out = ()  # flags of a start

    def words(self, i=0):
        words = super().words(i)
        for flag in self.leaves_out:
            del words[words.index(flag):words.index(flag) + 2]
        return words

    def as_(self, program):
        self.program = program
        return self

    def sh(self, script, i=0):
        run(["bash", "-ec", f"cd {self.data(i)}; {script}"])
        return self

    def write(self, pairs):
        self.client().write(*(put(key, value) for key, value in pairs.items()))
        return self

    def halt(self):
        self.stop()
        return self

    def halt_with_pairs(self):
        pairs = self.client().pairs()
        self.stop()
        return pairs

    def save(self, name="saved.db"):
        self.ctl("snapshot", "save", self.folder / name)
        return self.folder / name

    def put_restored_member(self, snapshot, i=0):
        etcdctl("snapshot", "restore", snapshot, *self.identity(i), "--data-dir", self.folder / "restored")
        return self.sh("rm -rf member; mv ../restored/member .; rmdir ../restored", i)

    def put_import(self, snapshot):
        for i in range(self.nodes):
            self.data(i).mkdir(exist_ok=True)
            shutil.copy(snapshot, self.data(i) / "import.db")
        return self

    def members(self):
        """With ports that do not depend on the cluster."""
        listed = json.loads(self.ctl("member", "list", "-w", "json").stdout)["members"]
        return sorted((m.get("name"), [int(url.rsplit(":", 1)[1]) % 100 for url in m["peerURLs"]]) for m in listed)

    def member_id(self, i=0):
        header = json.loads(self.ctl("member", "list", "-w", "json", at=i).stdout)["header"]
        return f"{header['member_id']:x}"

    def state(self):
        return self.client().pairs(), self.client().revision(), self.members()

    def try_start(self):
        """Returns whether the single member serves."""
        self.launch(0)
        eventually(lambda: "ready to serve client requests" in self.log() or self.processes[0].poll() is not None,
                   patience=2 * PATIENCE, pause=0.02)
        return self.processes[0].poll() is None

    def start_and_kill(self, call, count):
        """Kills the program as its main thread, which prepares the directory, begins that system call for the
        count-th time. Returns false if the directory was prepared before."""
        with open(self.folder / "m0.log", "wb") as log:
            traced = subprocess.Popen(["strace", "-o", "/dev/null", "-e", f"trace={call}", "-e",
                                       f"inject={call}:signal=KILL:when={count}", "setpriv", "--pdeathsig=KILL", *self.words()],
                                      stdout=log, stderr=log)
        try:
            eventually(lambda: ") starting" in self.log() or traced.poll() is not None, pause=0.01)
        finally:
            traced.kill()
            traced.wait()
        if self.data().exists():
            run(["flock", str(self.data()), "true"])  # the program has ended
        return traced.returncode < 0 and ") starting" not in self.log()


class TakeoverTest(EtcdLikeTest):
    def site(self, *arguments, **options):
        made = Site(*arguments, **options)
        self.addCleanup(made.close)
        return made

    def used_by_etcd(self, nodes=1, flags=()):
        """It runs etcd now, and quorumd at its next start."""
        return self.site(ETCD, nodes, flags).start().write(A).as_(AS_ETCD)

    def backup(self):
        c = self.used_by_etcd()
        saved = c.save()
        c.stop()
        return saved

    def agree(self, runbook, nodes=1, flags=()):
        """Runs it with either program, and returns the outcome."""
        outcomes = []
        for program in (ETCD, AS_ETCD):
            c = self.site(program, nodes, flags)
            outcomes.append(runbook(c))
            c.stop()
        self.assertEqual(outcomes[1], outcomes[0])
        return outcomes[0]

    def refused(self, c, text, *more, i=0):
        self.refuses([*c.words(i), *more], 1, text)


class Members(TakeoverTest):
    def test_the_recovery_guide_starts_without_the_initial_flags(self):
        saved = self.backup()

        def runbook(c):
            c.restore(saved).leaves_out = ("--initial-cluster", "--initial-cluster-token")
            for i in range(3):
                c.launch(i, f"--initial-cluster-token=ignored-{i}")
            for i in range(3):
                c.wait_ready(i)
            c.write({b"b": b"2"})
            return c.state(), c.client(2).pairs()
        (_, _, members), pairs = self.agree(runbook, 3)
        self.assertEqual((len(members), pairs), (3, AB))

    def test_a_restore_of_one_stays_one_whatever_the_flags_list(self):
        saved = self.backup()

        def runbook(c):
            c.restore(saved).nodes = 3
            c.launch(0)
            c.wait_ready(0)
            self.assertEqual("TAKES WRITES ALONE" in c.log(), c.program == AS_ETCD)
            return c.state()
        self.assertEqual(self.agree(runbook), (A, 2, [("m0", [1])]))

    def test_a_cluster_of_one_warns_of_flags_with_three(self):
        c = self.site(AS_ETCD).start().halt()
        self.assertNotIn("ALONE", c.log())
        c.nodes = 3
        c.launch(0)
        c.wait_ready(0)
        self.assertIn("warning: --initial-cluster lists 3 members, but this node is a cluster of one", c.log())

    def test_a_restore_without_any_flags_as_with_kubeadm(self):
        saved = self.backup()

        def runbook(c):
            etcdctl("snapshot", "restore", saved, "--data-dir", c.data())
            return c.start().state()
        self.assertEqual(self.agree(runbook), (A, 2, [("m0", [80])]))

    def test_the_members_in_a_snapshot_do_not_count(self):
        # etcdctl 3.4 leaves them in the restored database.
        old = self.used_by_etcd(3)
        saved = old.save()
        old.stop()
        c = self.site(ETCD).restore(saved).start().write({b"b": b"2"})
        expected = c.state()
        self.assertEqual(c.halt().as_(AS_ETCD).start().state(), expected)

    def test_changes_of_members_before_and_after_etcds_own_snapshots(self):
        for flags in ((), ["--snapshot-count=3"]):
            c = self.used_by_etcd(flags=flags)
            learner = c.ctl("member", "add", "m1", "--peer-urls", c.url(1, 1), "--learner").stdout.split()[1]
            c.ctl("member", "add", "m2", "--peer-urls", c.url(1, 1), check=False)  # refused, but in the log
            c.ctl("member", "remove", learner)
            c.client().fill(1000)
            c.ctl("member", "update", c.ctl("member", "list").stdout.split(",")[0], "--peer-urls", c.url(0, 7))
            expected = c.state()
            self.assertEqual(c.halt().start().state(), expected)

    def test_members_that_quorumd_cannot_begin_with(self):
        c = self.used_by_etcd()
        c.ctl("member", "add", "m1", "--peer-urls", c.url(1, 1), "--learner")
        saved = c.save()
        self.refused(c.halt(), "other members may have later writes")
        self.refused(c.put_import(saved), f"{c.url(1, 1)} is a learner")
        self.refused(self.site(AS_ETCD, 3).restore(saved), "know this one as `m0`", "--name=other")

    def test_force_new_cluster_on_etcds_directory(self):
        def runbook(c):
            program = c.program
            c.as_(ETCD).start().write(A)
            eventually(lambda: c.client(1).pairs())
            c.halt().as_(program).launch(0, "--force-new-cluster")
            c.wait_ready(0)
            eventually(lambda: len(c.members()) == 1)
            return c.write({b"b": b"2"}).state()
        self.assertEqual(self.agree(runbook, 2), (AB, 3, [("m0", [1])]))

    def test_force_new_cluster_beside_import_db(self):
        c = self.site(AS_ETCD, 3).put_import(self.backup())
        c.launch(0, "--force-new-cluster")
        c.wait_ready(0)
        self.assertEqual(c.state(), (A, 2, [("m0", [1])]))

    def test_a_removed_member_does_not_start(self):
        for interval in ("1ms", "1h"):  # with 1h, only etcd's log has the last write
            c = self.used_by_etcd(flags=[ANY_REMOVAL, f"--backend-batch-interval={interval}"])
            own = c.member_id()
            c.ctl("member", "add", "m1", "--peer-urls", c.url(1, 1), "--learner")
            c.ctl("member", "remove", own, "--command-timeout=5s", check=False)
            c.processes[0].wait(PATIENCE)
            self.refused(c, "this member was removed from its cluster")

    def test_a_removal_without_a_quorum_does_not_count(self):
        def runbook(c):
            program = c.program
            c.as_(ETCD).start().write(A)
            leader = c.leader()
            own = c.member_id(leader)
            c.kill(1 - leader)
            c.ctl("member", "remove", own, "--command-timeout=1s", at=leader, check=False)
            c.halt().as_(program).launch(leader, "--force-new-cluster")
            c.wait_ready(leader)
            return c.client(leader).pairs()
        self.assertEqual(self.agree(runbook, 2, [ANY_REMOVAL]), A)

    def test_a_removal_just_before_a_crash_counts(self):
        c = self.used_by_etcd(2, [ANY_REMOVAL, "--backend-batch-interval=1h"])
        leader = c.leader()
        self.assertEqual(c.client(leader).pairs(), A)
        c.ctl("snapshot", "save", c.folder / "saved.db", at=leader)  # flushes the database
        c.ctl("member", "remove", c.member_id(1 - leader), at=leader)
        c.kill(leader)
        c.halt().launch(leader)
        c.wait_ready(leader)
        self.assertEqual(c.client(leader).pairs(), A)

    def test_a_member_that_missed_its_removal_warns(self):
        c = self.used_by_etcd(3, [ANY_REMOVAL])
        leader = c.leader()
        absent = (leader + 1) % 3
        removed = c.member_id(absent)
        self.assertEqual(c.client(absent).pairs(), A)  # so it has applied the names of all members
        c.processes[absent].terminate()
        c.processes[absent].wait(PATIENCE)
        c.ctl("member", "remove", removed, at=leader)
        c.ctl("snapshot", "save", c.folder / "saved.db", at=leader)
        c.halt().put_import(c.folder / "saved.db")
        for i in (leader, absent):
            c.launch(i)
            eventually(lambda i=i: ") starting" in c.log(i))
            self.assertEqual("import.db does not list this member" in c.log(i), i == absent)


class Runbooks(TakeoverTest):
    def test_a_single_etcd_is_taken_over_once(self):
        c = self.used_by_etcd()
        self.refused(c, "etcd is running there")
        before = (c.halt().data() / "member/snap/db").read_bytes()
        c.start().write({b"b": b"2"})
        self.refused(c, "used by a running quorumd")
        self.assertEqual(c.halt().start().client().pairs(), AB)
        self.assertEqual((c.halt().data() / "member/snap/db").read_bytes(), before)
        c.as_(ETCD).start().write({b"c": b"3"}).halt().as_(AS_ETCD)
        self.refused(c, "Move away the one that is outdated")
        self.assertEqual(c.sh("mv quorumd ..").start().client().pairs(), {**A, b"c": b"3"})

    def test_removing_member_empties_the_node_and_moving_it_back_undoes_that(self):
        for first in (None, ETCD):
            def runbook(c, first=first):
                program = c.program
                c.as_(first or program).start().write(A).halt().as_(program).start().write({b"b": b"2"}).halt()
                self.assertTrue((c.data() / "member/snap/db").is_file())  # k0s tests this
                emptied = c.sh("mv member ..").start().state()
                self.assertEqual("warning: moved" in c.log(), program == AS_ETCD)
                c.write({b"c": b"3"}).halt().sh("rm -rf member; mv ../member .")
                return emptied[0], c.start().state()
            emptied, (back, _, _) = self.agree(runbook)
            self.assertEqual((emptied, back), ({}, AB))

    def test_other_ways_to_empty_or_move_a_directory(self):
        def runbook(c):
            return [c.start().write(A).halt().sh(script).start().halt_with_pairs() for script in (
                "rm -rf member/*", "rm -rf member/snap member/wal", "rm -rf ./*",
                "cp -r . ../copy; rm -rf ./*; mv ../copy/* .; rmdir ../copy")]
        self.assertEqual(self.agree(runbook), [{}, {}, {}, A])

    def test_the_same_backup_is_restored_twice(self):
        saved = self.backup()

        def runbook(c):
            c.restore(saved).start().client().write(delete(b"a"), put(b"damage"))
            return c.halt().put_restored_member(saved).start().state()
        self.assertEqual(self.agree(runbook)[0], A)

    def test_a_backup_that_is_copied_over_member_is_not_ignored(self):
        saved = self.backup()
        c = self.site(AS_ETCD).restore(saved).sh("cp -r member ..").start().write({b"b": b"2"}).halt()
        self.assertEqual(c.sh("cp -r . ../copy; rm -rf ./*; mv ../copy/* .").start().halt_with_pairs(), AB)
        self.refused(c.sh("cp -r ../member/. member"), "Move away the one that is outdated")

    def test_a_stale_member_is_not_taken_again(self):
        c = self.used_by_etcd().halt().start().write({b"b": b"2"}).halt().sh("rm -rf quorumd/*")
        self.refused(c, "has taken over its folder 'member' before")
        self.assertEqual(c.sh("rm member/snap/quorumd quorumd.origin").start().client().pairs(), A)

    def test_an_emptied_member_joins_beside_its_stale_folder(self):
        c = self.site(AS_ETCD, 3).restore(self.backup()).start().write({b"b": b"2"})
        c.kill(2)
        (old,) = (row.split(",")[0] for row in c.ctl("member", "list").stdout.splitlines() if ", m2," in row)
        eventually(lambda: c.ctl("member", "remove", old))
        eventually(lambda: c.ctl("member", "add", "m2", "--peer-urls", c.url(2, 1)))
        c.sh("rm -rf quorumd", 2).launch(2, "--initial-cluster-state=existing")
        c.wait_ready(2)
        self.assertEqual(c.client(2).pairs(), AB)

    def test_copies_of_member_alone_are_no_backup(self):
        c = self.site(AS_ETCD).start().write(A).halt().sh("cp -a member ..").start().write({b"b": b"2"}).halt()
        self.refused(c.sh("rm -rf member; cp -a ../member ."), "is an earlier copy")
        self.assertEqual(c.sh("rm quorumd/etcd-pairing").start().halt_with_pairs(), AB)
        c.start().sh("cp -a member ../live").write({b"c": b"3"}).halt()
        self.refused(c.sh("rm -r member; mv ../live member"), "is an earlier copy")
        other = self.site(AS_ETCD)
        shutil.copytree(c.data() / "member", other.data() / "member")
        self.refused(other, "Bring that folder here too")
        other.sh("rm -r member").start().halt().sh(f"rm -r member; cp -a {c.data()}/member .")
        self.refused(other, "belongs to another folder 'quorumd'")
        self.refuses([QUORUMD, "snapshot", "status", c.data() / "member/snap/db"], 71, "has no data")

    def test_etcd_does_not_start_empty_beside_quorumds_data(self):
        c = self.site(AS_ETCD).start().write(A).halt()
        self.assertFalse(c.as_(ETCD).try_start())
        self.assertEqual(c.as_(AS_ETCD).start().client().pairs(), A)

    def test_parts_of_member_are_missing(self):
        c = self.used_by_etcd().halt()
        self.refused(c.sh("mv member/snap/db .."), "member/snap/db is missing")
        self.refused(c.sh("mv ../db member/snap; mv member/wal .."), "Give etcd's --wal-dir")
        self.refused(c.sh("mv member ..; ln -s /no/such/volume member"), "Mount its volume")
        c.sh("rm member; mv ../member .").flags += [f"--wal-dir={c.folder}/wal"]
        self.assertEqual(c.start().halt_with_pairs(), A)
        self.refused(c.sh("rm -r member"), "member/snap/db is missing")
        self.assertEqual(c.sh("rm -r ../wal").start().client().pairs(), {})

    def test_emptied_members_do_not_begin_a_second_cluster(self):
        def runbook(c):
            c.start().write(A)
            eventually(lambda: all(c.client(i).pairs() for i in range(3)) and all(name for name, _ in c.members()))
            for i in (1, 2):
                c.kill(i)
            ended = [run(c.sh("rm -rf member", i).words(i), check=False) for i in (1, 2)]
            return [(e.returncode, "has already been bootstrapped" in e.stderr) for e in ended]
        self.assertEqual(self.agree(runbook, 3), [(1, True)] * 2)

    def test_a_rolling_rebuild_with_a_new_token(self):
        self.rebuild(self.site(AS_ETCD, 3).start().write(A))

    def test_a_cluster_from_etcd_is_rebuilt_only_with_a_new_token(self):
        c = self.site(AS_ETCD, 3).restore(self.backup()).start()
        eventually(lambda: sum(c.log(i).count("recording the data directory") for i in range(3)) >= 3)
        c.write(A).kill(0)
        self.refused(c.sh("rm -rf ./*"), "has already been bootstrapped")
        self.rebuild(c)

    def test_a_survivor_without_its_token_refuses_emptied_members(self):
        c = self.site(AS_ETCD, 3).restore(self.backup()).start()
        eventually(lambda: sum(c.log(i).count("recording the data directory") for i in range(3)) >= 3)
        c.write(A).kill(0)
        c.leaves_out = ("--initial-cluster-token",)
        c.launch(0)
        c.wait_ready(0)
        c.leaves_out = ()
        for i in (1, 2):
            c.kill(i)
        self.refused(c.sh("rm -rf ./*", 1), "has already been bootstrapped", i=1)

    def rebuild(self, c):
        eventually(lambda: all(c.client(i).pairs() for i in (1, 2)))
        for i in range(3):
            c.kill(i)
            c.sh("rm -rf ./*", i).launch(i, "--initial-cluster-token=rebuilt")
            eventually(lambda: "of cluster rebuilt: recovered" in c.log(i))
        for i in range(3):
            c.wait_ready(i)
            self.assertEqual(c.client(i).pairs(), {})

    def single_member_at_a_lost_address(self, name):
        """Returns a cluster that was taken over, after it has met that member."""
        c = self.site(AS_ETCD, 3).restore(self.backup()).start()
        eventually(lambda: sum(c.log(i).count("recording the data directory") for i in range(3)) >= 3)
        c.kill(2)
        c.sh("rm -rf ./*", 2).launch(2, f"--name={name}", f"--initial-cluster={name}={c.url(2, 1)}")
        eventually(lambda: c.client(2).write(put(b"other")))
        c.kill(0)  # its new log has only refusals of a member that has a history
        c.launch(0)
        eventually(lambda: f"{c.address(2, 1)} refuses this node" in c.log(0))
        return c

    def test_an_unrelated_cluster_at_a_lost_address_is_no_split(self):
        c = self.single_member_at_a_lost_address("stranger")
        for i in range(3):
            self.assertNotIn("SPLIT", c.log(i))

    def test_a_member_that_begins_again_alone_is_a_split(self):
        c = self.single_member_at_a_lost_address("m2")
        eventually(lambda: "SPLIT" in c.log(0) and "SPLIT" in c.log(2))

    def test_a_restarted_member_remembers_that_the_others_had_started(self):
        c = self.site(AS_ETCD, 3).put_import(self.backup()).start()
        eventually(lambda: sum(c.log(i).count("recording the data directory") for i in range(3)) >= 3)
        eventually(lambda: quorumd("--endpoint", c.address(), "member", "list", "--output", "json").stdout.count('"incarnation":"') == 3)
        await_idle_log(c.data() / "quorumd")
        for i in (2, 1, 0):
            c.kill(i)
        c.launch(0)
        eventually(lambda: "candidate" in c.log())
        for i in (1, 2):
            self.refused(c.sh("rm -rf ./*", i), "has already been bootstrapped", i=i)

    def test_a_certificate_without_a_host_tells_of_an_earlier_start(self):
        c = self.site(AS_ETCD, 2)
        tls = c.folder / "tls"
        quorumd("cert", "ca", "--dir", tls)
        urls = [f"https://{c.address(i, 1)}" for i in range(2)]
        flags = [[f"--peer-cert-file={tls}/m{i}.crt", f"--peer-key-file={tls}/m{i}.key", f"--peer-trusted-ca-file={tls}/ca.crt",
                  "--peer-client-cert-auth", f"--listen-peer-urls={urls[i]}", f"--initial-advertise-peer-urls={urls[i]}",
                  f"--initial-cluster=m0={urls[0]},m1={urls[1]}"] for i in range(2)]
        for i in range(2):
            quorumd("cert", "issue", f"m{i}", "--dir", tls)
            c.launch(i, *flags[i])
        eventually(lambda: sum(c.log(i).count("recording the data directory") for i in range(2)) >= 2)
        c.write(A).kill(1)
        self.refused(c.sh("rm -rf member", 1), "has already been bootstrapped", *flags[1], i=1)

    def test_the_folder_quorumd_alone(self):
        c = self.site(AS_ETCD).put_import(self.backup()).start().write(AB).halt()
        for _ in range(2):
            self.assertEqual(c.sh("mv quorumd ..; rm -rf ./*; mv ../quorumd .").start().halt_with_pairs(), AB)
        self.refused(c.sh("mv quorumd quorumd.old"), "quorumd.old. To continue with it")
        self.refused(c.sh("mv quorumd.old ..; mkdir quorumd"), "Bring that folder here too")
        other = self.site(AS_ETCD).start().halt().sh(f"rm -r member quorumd; cp -a {c.folder}/quorumd.old quorumd")
        self.refused(other, "comes from another data directory")
        c.launch(0, "--initial-cluster-state=existing", f"--initial-cluster=m0={c.url(0, 1)},m1={c.url(1, 1)}")
        eventually(lambda: "cannot join yet" in c.log())
        self.refused(c.halt(), "Bring that folder here too")

    def test_an_outdated_copy_of_quorumd_is_not_advised(self):
        c = self.site(AS_ETCD).start().halt().sh("cp -a quorumd quorumd.old").start().halt()
        self.refused(c.sh("mv quorumd .."), "Bring that folder here too")
        self.refused(c.sh("mv ../quorumd quorumd.old-2"), "quorumd.old-2. To continue with it")

    def test_a_failed_import_is_undone(self):
        c = self.site(AS_ETCD).start().write(A)
        saved = c.save()
        self.refused(c.halt().sh(f"mv member ..; head -c 9000 {saved} >import.db"), "import.db")
        self.assertEqual(c.sh("rm import.db; mv ../member .").start().client().pairs(), A)

    def test_a_read_only_member(self):
        c = self.used_by_etcd().halt().sh("chmod -R a=rX member")
        self.addCleanup(c.sh, "chmod -R u+w .")
        if os.geteuid() == 0:  # this root has no more rights than other users
            c.program = ("setpriv", "--bounding-set=-dac_override", *AS_ETCD)
        c.start().write({b"b": b"2"}).halt()
        self.assertFalse((c.data() / "member/snap/quorumd").exists())
        self.assertEqual(c.start().halt_with_pairs(), AB)
        self.refused(c.sh("rm -r quorumd"), "has taken over its folder 'member' before")

    def test_directories_of_versions_without_marks(self):
        unmark = "rm quorumd.pairing quorumd/etcd-pairing member/snap/quorumd"
        began_empty = self.site(AS_ETCD).start().write(AB).halt().sh(f"{unmark}; rm -r member quorumd.origin")
        self.assertEqual(began_empty.start().halt_with_pairs(), AB)
        self.assertEqual(began_empty.sh("rm -r member").start().halt_with_pairs(), {})

        saved = self.backup()
        c = self.site(AS_ETCD).restore(saved).start().write({b"b": b"2"}).halt()
        self.assertEqual(c.sh(unmark).start().halt_with_pairs(), AB)
        slow_copy = "mkdir ../x; cp -r quorumd* ../x; sleep 1.2; cp -r member ../x; rm -r ./*; mv ../x/* .; rmdir ../x"
        self.assertEqual(c.sh(f"{unmark}; {slow_copy}").start().halt_with_pairs(), AB)
        self.assertIn("This looks like a copy", c.log())
        c.sh(f"{unmark}; {slow_copy}; sleep 1.2; touch quorumd/wal/*.log")  # the earlier version has run on the copy
        self.assertEqual(c.start().halt_with_pairs(), AB)
        self.refused(c.sh(f"{unmark}; sleep 1.2").put_restored_member(saved), "Move away the one")
        self.refused(c.sh("rm -r quorumd"), "has taken over its folder 'member' before")
        c.sh("mkdir -p quorumd/snapshots; touch quorumd/LOCK quorumd/snapshots/half.tmp")  # their interrupted import
        self.assertEqual(c.start().client().pairs(), A)

    def test_the_printed_configuration_serves_a_restored_directory(self):
        c = self.site(AS_ETCD).restore(self.backup()).start().halt()
        (c.folder / "quorumd.yaml").write_text(run([*c.words(), "--print-config"]).stdout)
        c.words = lambda _: [QUORUMD, "serve", "--config", c.folder / "quorumd.yaml"]
        c.launch(0)
        self.assertEqual(eventually(lambda: c.client().pairs()), A)


class LaterWrites(TakeoverTest):
    def test_writes_that_only_etcds_log_has_are_not_dropped(self):
        for write in (("put", "a", "2"), ("lease", "grant", "600")):
            c = self.site(ETCD, flags=["--backend-batch-interval=1h"]).start().write(A).halt().start()
            saved = c.save()
            c.ctl(*write)
            c.kill(0)
            self.refused(c.as_(AS_ETCD), "its log has requests that its database may lack")
            self.refused(c.put_import(saved), "import.db lacks some of it")

    def test_each_kind_of_write_after_the_snapshot(self):
        c = self.used_by_etcd().as_(ETCD)
        c.client().grant(7, 600)
        for line, text in (("put a 2", "later writes (revision 3 instead of 2)"), ("del a", "later writes"),
                           ("user add root:sesame", "users or roles"), ("lease grant 600", "leases"), ("lease revoke 7", "etcd has later"),
                           ("user grant-role root root", "users or roles"), ("auth enable", "users or roles")):
            saved = c.save()
            c.ctl(*line.split())
            self.refused(c.halt().put_import(saved).as_(AS_ETCD), text)
            c.as_(ETCD).start()
        c.halt().sh("cp member/snap/db import.db").as_(AS_ETCD).start()
        self.assertIn("user name is empty", c.ctl("get", "a", check=False).stderr)

    def test_a_snapshot_of_another_cluster(self):
        other = self.site(ETCD).start().write({b"x": b"1"}).write({b"y": b"1"})
        saved = other.save()
        self.refused(self.used_by_etcd().halt().put_import(saved), "other writes at the same revisions")
        other.client().compact(3)
        self.refused(self.used_by_etcd().halt().put_import(other.save()), "cannot be compared")
        unused = self.site(ETCD, 1).start().halt()  # as after the installation of Debian's package
        unused.nodes, unused.flags = 3, []
        self.assertEqual(len(unused.put_import(saved).as_(AS_ETCD).start().members()), 3)

    def test_requests_that_change_nothing_do_not_stop_the_move(self):
        for imports in (False, True):
            c = self.used_by_etcd()
            client = c.client()
            for line in ("user add root:sesame", "lease grant 600"):
                c.ctl(*line.split())
            client.write(delete(b"missing"))
            client.kv.Txn(rpc.TxnRequest(compare=[{"key": b"a", "target": "CREATE", "create_revision": 0}], success=[put(b"a")]))
            c.ctl("put", "a", "2", "--lease=99", check=False)
            client.compact(2)
            c.ctl("alarm", "list")
            if imports:
                c.put_import(c.save())
            self.assertEqual(c.halt().start().client().pairs(), A)

    def test_a_cluster_needs_one_snapshot_and_keeps_its_members(self):
        c = self.used_by_etcd(3)
        eventually(lambda: all(name for name, _ in c.members()))
        expected, saved = c.state(), c.save()
        self.refused(c.halt(), "other members may have later writes")
        c.leaves_out = ("--initial-cluster",)
        self.assertEqual(c.put_import(saved).start().state(), expected)
        self.refused(c.halt().put_import(saved), "other data in 'import.db'")
        self.assertEqual(c.sh("rm -r ../m?/quorumd").start().state(), expected)


class Meaning(TakeoverTest):
    def test_permissions_and_users_without_passwords(self):
        c = self.used_by_etcd()
        auth = rpc.AuthStub(c.client().channel)
        for line in ("user add root:sesame", "user add ann:secret", "user add cert --no-password", "role add odd", "user grant-role ann odd"):
            c.ctl(*line.split())
        for key, end in ((b"", b"\0"), (b"", b"z"), (b"", b""), (b"y", b"c"), (b"m", b"m"), (b"p", b"q")):
            try:
                auth.RoleGrantPermission(rpc.AuthRoleGrantPermissionRequest(name="odd", perm={"permType": 2, "key": key, "range_end": end}))
            except grpc.RpcError:
                pass  # later versions of etcd refuse some
        c.ctl("auth", "enable")

        def rights():
            return [c.ctl("get", key, f"--user={user}", check=False).returncode == 0
                    for user, key in (*(("ann:secret", key) for key in "admpyz"), ("cert:x", "p"))]
        expected = rights()
        self.assertEqual(expected, [False, False, False, True, False, False, False])
        c.halt().start()
        self.assertEqual(rights(), expected)

    def test_a_corrupt_etcd_is_not_served_as_healthy(self):
        c = self.used_by_etcd()
        rpc.MaintenanceStub(c.client().channel).Alarm(rpc.AlarmRequest(action="ACTIVATE", memberID=1, alarm=2))
        self.refused(c.halt(), "the alarm CORRUPT")

    def test_keys_of_the_v2_api_cause_a_warning(self):
        c = self.used_by_etcd(flags=["--enable-v2"])
        run(["curl", "-sf", "--noproxy", "*", "-XPUT", "-d", "value=1", f"{c.url()}/v2/keys/old"])
        c.halt().flags.remove("--enable-v2")
        self.assertIn("through the v2 API", c.start().log())


class Kills(TakeoverTest):
    def test_a_kill_at_each_step_of_a_start(self):
        """Each change of the directory is followed by an fsync of a folder."""
        saved = self.backup()
        c = self.site(AS_ETCD).start().write(AB).halt()
        c.sh("cp -a . ../paired")
        cases = {"restored member": (lambda: c.put_restored_member(saved), A),
                 "import.db": (lambda: c.sh("rm -r member").put_import(saved), A),
                 "only quorumd": (lambda: c.sh("rm -r member quorumd.*"), AB),
                 "removed member": (lambda: c.sh("rm -r member"), {}),
                 "earlier version": (lambda: c.sh("rm -r member quorumd.* quorumd/etcd-pairing"), AB)}
        for name, (step, expected) in cases.items():
            for count in range(1, 100):
                c.sh("rm -rf ./*; cp -a --sparse=always ../paired/. .")
                step()
                if not c.start_and_kill("fsync", count):
                    break
                self.assertEqual(c.start().halt_with_pairs(), expected, f"{name}, fsync {count}")
                self.assertFalse((c.data() / "import.db").exists())
            self.assertGreater(count, 5, name)

    def test_two_kills_in_a_row_during_an_import(self):
        saved = self.backup()
        c = self.site(AS_ETCD).start().write(AB).halt()
        c.sh("cp -a . ../paired")
        for first, second in itertools.product(range(10, 17), range(1, 5)):
            c.sh("rm -rf ./*; cp -a --sparse=always ../paired/. .").put_restored_member(saved)
            c.start_and_kill("fsync", first)
            c.start_and_kill("fsync", second)
            self.assertEqual(c.start().halt_with_pairs(), A, (first, second))

    def test_random_runbooks(self):
        """etcd does each step too. If quorumd refuses, both continue with a restore."""
        seed = int(os.environ.get("SEED", random.randrange(2**32)))
        print("SEED", seed)
        dice = random.Random(seed)
        theirs, ours = sites = [self.site(ETCD).start().write(A) for _ in range(2)]
        backups, story, served = [theirs.save("0.db")], [], 0
        theirs.stop()
        ours.halt().as_(AS_ETCD)
        for n in range(1, 1 + int(os.environ.get("STEPS", 25))):
            name, step, may_refuse = self.random_step(dice, backups)
            kills = [dice.randint(1, 16) for _ in range(dice.choice((0, 1, 2)))]
            story.append((name, kills))
            for c in sites:
                step(c)
            for count in kills:
                ours.start_and_kill("fsync", count)
            if kills and dice.random() < 0.3:  # the operator gives up, and restores
                story.append("restore")
                for c in sites:
                    c.sh("rm -f import.db").put_restored_member(backups[0])
            if not ours.try_start():
                self.assertTrue(may_refuse, (story, ours.log()))
                self.assertRegex(ours.log(), r"quorumd: .*\. (Move|Bring|Restore|To) ", story)
                for c in sites:
                    c.put_restored_member(backups[-1])
                ours.start()
            else:
                served += 1
            self.assertEqual(ours.state(), theirs.start().state(), story)
            for c in sites:
                c.write({b"k%d" % n: b"v"})
            backups.append(dice.choice(sites).save(f"{n}.db"))
            theirs.stop()
            dice.choice((ours.stop, lambda: ours.kill(0)))()
        self.assertGreater(served, n // 3, story)

    @staticmethod
    def random_step(dice, backups):
        """Its name, the step, and whether quorumd may refuse after it."""
        backup = dice.choice(backups)

        def imports(c):
            return c.put_restored_member(backup) if c.program == ETCD else c.sh("rm -r member").put_import(backup)

        def script(text, may_refuse=False):
            return text, lambda c: c.sh(text), may_refuse
        return dice.choice((
            script("true"), script("rm -r member"), script("rm -r ./*"), script("rm -r member/*"),
            script("cp -r . ../whole; rm -r ./*; mv ../whole/* .; rmdir ../whole"),
            *[script("mkdir -p ../moved; mv member ../swap; mv ../moved/member . || true; mv ../swap ../moved/member", True)] * 2,
            script("if [ -d ../copied ]; then rm -r member; mv ../copied member; else cp -a member ../copied; fi", True),
            (f"restore {backup.name}", lambda c: c.put_restored_member(backup), False), (f"import {backup.name}", imports, False)))


if __name__ == "__main__":
    unittest.main()
