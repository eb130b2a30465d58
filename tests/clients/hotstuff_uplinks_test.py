"""Four puts of 1 MB commit behind uplinks of 5 Mbit/s, and cross the network about once for each other member."""

import math
import unittest

from cluster import need
from sites_rig import enter_namespace
from uplinks_rig import LARGE_BYTES, MEMBERS, ORIGINS, behind_uplinks, burst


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


if __name__ == "__main__":
    need("ip", "tc", "unshare", "nsenter")
    enter_namespace()
    unittest.main()
