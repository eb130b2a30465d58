"""Random histories around quorumd mirror. SEEDS (such as 7 or 1-50) and STEPS in the environment choose them.

A seed decides the steps, and not their timing. Whenever a mirror says "equal", the oracle compares both sides.
"""

import itertools
import os
import random
import re
import time
import unittest

from cluster import PATIENCE, run
from etcd_like import AS_ETCD, ETCD, delete, grpc, put
from mirror_rig import MirrorTest, back_up, keys_of, lock, mark_of, mirror, restore, revoke, stopped

SEEDS = [int(n) for n in os.environ.get("SEEDS", "1-4").split("-")]
STEPS = int(os.environ.get("STEPS", 80))


class History:
    """Each step is a method. WEIGHTS says how often it is drawn."""

    WEIGHTS = {"write": 10, "lock": 10, "unlock": 3, "lease_a_key": 3, "compact": 3, "start_mirror": 4, "kill_mirror": 2,
               "restart": 1, "restore_source": 2, "restore_target": 1, "intrude": 1, "grant_in_target": 1, "status": 2,
               "switch": 4}

    def __init__(self, test, seed):
        self.test, self.dice, self.unique = test, random.Random(seed), itertools.count()
        kinds = [(AS_ETCD, AS_ETCD), (ETCD, AS_ETCD), (AS_ETCD, ETCD)][seed % 3]
        self.source, self.target = test.pair(*kinds)
        self.prefixes = self.dice.choice([(b"", b""), (b"app/", b"app/"), (b"app/", b"copy/")])
        self.lines = [test.slow(c, self.dice.choice([0, 0.004, 0.03])) for c in (self.source, self.target)]
        self.words = (*self.lines, "--timeout=2s", "--rename=" + b"=".join(self.prefixes).decode())
        self.mirrors, self.leases, self.backups = [], [], {}
        self.may_refuse = False  # a mirror without --overwrite has a reason to
        self.has_strangers = False  # the target may use a lease id of the source
        self.has_timelines = kinds[0] == AS_ETCD
        self.verdicts = 0

    def play(self, length):
        steps = self.dice.choices(list(self.WEIGHTS), list(self.WEIGHTS.values()), k=length)
        for n, step in enumerate([*steps, "switch"]):
            try:
                getattr(self, step)()
            except AssertionError as why:
                raise AssertionError(f"step {n}, {step}, after {' '.join(steps[max(0, n - 12):n])}: {why}") from why

    def judge(self, output):
        if said := re.match(r"equal at revision ([\d,]+) of the source: ([\d,]+) keys", output):
            revision, keys = (int(number.replace(",", "")) for number in said.groups())
            self.test.assert_equal_sides(self.source, self.target, self.prefixes, revision)
            self.test.assertEqual(len(keys_of(self.target.client(), self.prefixes[1])), keys)
            self.verdicts += 1

    def key(self):
        return self.dice.choice([b"app/", b"app/", b"else/"]) + b"k%d" % self.dice.randrange(12)

    def value(self):
        return b"%d" % next(self.unique)

    # The source's clients.

    def write(self):
        keys = sorted({self.key() for _ in range(self.dice.randint(1, 4))})
        self.source.client().write(*(delete(k) if self.dice.random() < 0.2 else put(k, self.value()) for k in keys))

    def lock(self):
        lease = self.dice.choice([0, self.dice.getrandbits(62) + 1])
        name = b"app/lock%d/" % self.dice.randrange(2)
        self.leases.append(lock(self.source.client(), lease, self.dice.choice([3600, 7200]), name))

    def unlock(self):
        if self.leases:
            revoke(self.source.client(), self.leases.pop(self.dice.randrange(len(self.leases))))

    def lease_a_key(self):
        """The key may be older than its lease, and two keys may be created together."""
        if self.leases:
            lease = self.dice.choice(self.leases)
            self.source.client().write(*(put(key, self.value(), lease) for key in sorted({self.key(), self.key()})))

    # Operators.

    def compact(self):
        cluster = self.dice.choice([self.source, self.source, self.target])
        self.may_refuse |= cluster is self.source and not self.has_timelines
        client = cluster.client()
        try:
            client.compact(client.revision())
        except grpc.RpcError as why:
            self.test.assertIn("compacted", why.details())

    def start_mirror(self):
        if len(self.mirrors) == 2:
            self.kill_mirror()
        self.mirrors.append(self.test.started(*self.words))
        time.sleep(self.dice.random())

    def kill_mirror(self):
        if self.mirrors:
            self.mirrors[0].kill()
            self.mirrors.pop(0).wait()

    def restart(self):
        with stopped(self.dice.choice([self.source, self.target])):
            pass

    def restore_source(self):
        """Makes a backup, or restores the last one. Clients may then write until the mark's revision is back."""
        if self.source not in self.backups:
            self.backups[self.source] = list(self.leases)
            return back_up(self.source)
        restore(self.source)
        self.leases = self.backups.pop(self.source)
        self.may_refuse = self.has_strangers = True
        client, mark = self.source.client(), mark_of(self.target.client(), self.prefixes[1])
        if self.dice.random() < 0.8 and mark:
            keys = sorted(keys_of(client, b"app/k")) or [b"0"]
            for n in range(int(mark[2]) - client.revision()):
                client.write(put(b"app/k" + keys[n % len(keys)], self.value()))
        return self.status()

    def restore_target(self):
        if self.backups.pop(self.target, None) is None:
            self.backups[self.target] = True
            return back_up(self.target)
        self.may_refuse = self.has_strangers = True
        return restore(self.target)

    def intrude(self):
        """Changes a value, so the number of keys stays."""
        client, pick = self.target.client(), self.dice.random()
        if names := sorted(keys_of(client, self.prefixes[1])):
            client.write(put(self.prefixes[1] + names[int(pick * len(names))], self.value()))
            self.may_refuse = True

    def grant_in_target(self):
        lease = self.dice.choice([0, *self.leases[-1:]])
        self.has_strangers |= lease != 0
        try:
            self.target.client().grant(lease, 5000)
        except grpc.RpcError as why:
            self.test.assertIn("already exists", why.details())

    def status(self):
        self.judge(run(mirror(*self.words, "--status"), check=False).stdout)

    # The switch.

    def disturbed_switch(self, *options):
        """Returns the exit code and the messages of the last mirror that tried."""
        trouble = self.dice.choice(["none", "kill", "unlock", "write", "twice"])
        moment, dice = self.dice.choice([b"switching", b"shares_leases", b"leased rev"]), self.dice.getstate()
        switches = [self.test.started(*self.words, "--until-equal", *options)]
        if trouble == "twice":
            switches.append(self.test.started(*self.words, "--until-equal"))
        elif trouble != "none":
            self.lines[1].before(moment, switches[0].kill if trouble == "kill" else getattr(self, trouble))
        outputs = [s.communicate(timeout=4 * PATIENCE) for s in switches]
        self.lines[1].tripwire = None
        self.dice.setstate(dice)  # the trouble may not have come
        if switches[0].returncode < 0:
            switches = [self.test.started(*self.words, "--until-equal", *options)]
            outputs = [switches[0].communicate(timeout=4 * PATIENCE)]
        for out, _ in outputs:
            self.judge(out)
        return switches[0].returncode, outputs[0][1]

    def switch(self):
        code, messages = self.disturbed_switch()
        while code != 0:
            self.test.assertEqual(code, 2, messages)
            if stranger := re.search(r"lease (\w+) cannot move", messages):
                self.test.assertTrue(self.has_strangers, messages)
                revoke(self.target.client(), int(stranger[1], 16))
            else:
                self.test.assertTrue(self.may_refuse, messages)
                self.may_refuse = False
            done = run(mirror(*self.words, "--until-equal", "--overwrite"), check=False, timeout=4 * PATIENCE)
            self.judge(done.stdout)
            code, messages = done.returncode, done.stderr
        while self.mirrors:
            self.judge(self.mirrors.pop().communicate(timeout=4 * PATIENCE)[0])
        self.take_over()

    def take_over(self):
        """Clients write to both sides, and a supervisor starts the mirror again. Then the next round begins."""
        b = self.target.client()
        mark = mark_of(b, self.prefixes[1])
        self.test.assertIn(mark[0], ("equal", "leased"))
        if self.dice.random() < 0.5:
            b.write(put(self.prefixes[1] + b"new", self.value()))
        if self.dice.random() < 0.5:
            self.write()
        revision = b.revision()
        again = self.test.started(*self.words, *self.dice.choice([[], ["--until-equal"]]))
        try:
            self.judge(again.communicate(timeout=PATIENCE)[0])
        finally:
            self.test.assertEqual(b.revision(), revision, "a mirror wrote to a target that has taken over")
        reopening = self.test.started(*self.words, "--overwrite")
        for line in reopening.stderr:
            if "the copy is whole" in line:
                break
        self.test.assertIsNone(reopening.poll())
        reopening.kill()
        reopening.wait()
        self.may_refuse = False


class Random(MirrorTest):
    def test_a_short_history(self):
        History(self, 3).play(12)

    def test_equal_is_true_whenever_a_mirror_says_it(self):
        for seed in range(SEEDS[0], SEEDS[-1] + 1):
            with self.subTest(seed=seed):
                history = History(self, seed)
                history.play(STEPS)
                print(f"seed {seed}: {history.verdicts} verdicts were right", flush=True)
                self.assertGreater(history.verdicts, 0)
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
