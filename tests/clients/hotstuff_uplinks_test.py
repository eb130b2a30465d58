"""Large puts commit behind narrow links, cross the network about once for each other member, and wait only for a quorum."""

import concurrent.futures
import math
import time
import unittest

from cluster import QUORUMD, eventually, need, run
from sites_rig import enter_namespace
from uplinks_rig import LARGE_BYTES, MEMBERS, ORIGINS, Host, behind_uplinks, burst


class SlowUplinks(unittest.TestCase):
    def check(self, origins: tuple[int, ...]) -> None:
        with behind_uplinks("hotstuff", mbit=5) as hosts:
            seen = burst(hosts, origins, timeout_s=75)
        self.assertLess(seen.seconds, math.inf, f"a large put failed: {seen}")
        self.assertLess(seen.small_p99_s, math.inf, f"small puts failed: {seen}")
        least_bytes = len(origins) * LARGE_BYTES * (MEMBERS - 1)
        self.assertGreater(seen.sent_bytes, least_bytes, "the values did not take the uplinks")
        self.assertLess(seen.sent_bytes, 1.5 * least_bytes, seen)

    def test_all_puts_at_the_leader(self) -> None:
        self.check(ORIGINS["leader"])

    def test_all_puts_at_a_follower(self) -> None:
        self.check(ORIGINS["follower"])

    def test_one_put_at_each_member(self) -> None:
        self.check(ORIGINS["each"])


class SlowMember(unittest.TestCase):
    def test_puts_leave_it_behind_and_status_names_it_when_a_quorum_needs_it(self) -> None:
        with behind_uplinks("hotstuff", mbit=1000) as (leader, origin, other, slow):
            slow.narrow_downlink(512)
            for n in range(8):
                self.assertLess(origin.put(f"bench/large/{n}", 40_000, time.monotonic() + 60), math.inf)
            self.assertLess(slow.count("bench/large/"), 6, "the puts have waited for the slow member")
            eventually(lambda: slow.count("bench/large/") == 8, 90)
            other.process.kill()
            eventually(lambda: origin.put("bench/last", 40_000, time.monotonic() + 30) < math.inf
                       and f"Large writes wait for {slow.name}" in leader.cli("status", "-w", "json", check=False).stdout, 90)

    def test_a_slow_leader_hands_over(self) -> None:
        with behind_uplinks("hotstuff", mbit=1000) as (leader, origin, *_):
            leader.narrow_downlink(8000)
            view = origin.view()
            eventually(lambda: all(origin.put("bench/large", size, time.monotonic() + 30) < math.inf for size in (LARGE_BYTES, 40_000))
                       and origin.view() > view, 90)
            self.assertNotEqual(leader.row()["role"], "leader")


class BusyMembers(unittest.TestCase):
    def test_a_charter_takes_effect_although_two_needed_members_fill_their_uplinks(self) -> None:
        with behind_uplinks("hotstuff", mbit=5) as (leader, busy, other, lost), concurrent.futures.ThreadPoolExecutor(6) as pool:
            lost.process.kill()
            goes_on = True

            def write(at: Host) -> list[float]:
                return [at.put("bench/large", LARGE_BYTES, time.monotonic() + 60) for _ in iter(lambda: goes_on, False)]

            writers = [pool.submit(write, at) for at in 3 * (busy, other)]
            try:
                draft = leader.folder / "next.yaml"
                draft.write_text(leader.cli("charter", "next").stdout)
                for h in (busy, leader, other):
                    run([QUORUMD, "--socket", str(h.folder / "sock"), "charter", "approve", str(draft), "--timeout", "60s"], timeout=90)
                eventually(lambda: leader.row()["hotstuff"]["serial"] == 2, 60)
            finally:
                goes_on = False
            self.assertLess(max(seconds for w in writers for seconds in w.result()), math.inf)


if __name__ == "__main__":
    need("ip", "tc", "unshare", "nsenter")
    enter_namespace()
    unittest.main()
