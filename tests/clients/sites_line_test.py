"""A site behind a line with delay and loss, which is cut for minutes."""

import subprocess
import time
import unittest

from cluster import QUORUMD, eventually
from sites_rig import CENTRE_IP, Line, Single, converge, enter_namespace, site_of, spawn

enter_namespace()


class BadLine(unittest.TestCase):
    def test_a_site_works_on_and_catches_up(self):
        line = Line(delay_ms=100, loss_percent=2, kbit=1000)
        centre = Single("centre", CENTRE_IP)
        site = site_of(centre, at=line.far)
        ways = ((centre, site, "config/"), (site, centre, "site/s1/"))
        for home, target, prefix in ways:
            home.load((f"{prefix}{n}", "v" * 100) for n in range(1000))
            converge(home, target, prefix, 120)
        line.cut()
        cut_at = time.monotonic()
        before = site.keys("config/")
        turn = 0
        while time.monotonic() < cut_at + 130:
            turn += 1
            for home, _, prefix in ways:
                home.load((f"{prefix}{n}", turn) for n in range(turn, turn + 500))
                home.cli("del", f"{prefix}{turn}")
            time.sleep(2)
        self.assertEqual(site.keys("config/"), before)
        for _, target, prefix in ways:
            self.assertEqual(target.cli("get", "quorumd-link/mode/" + prefix, check=False).returncode, 1)
            self.assertGreaterEqual(target.link(prefix)["age_ms"], 129_000)
        self.assertEqual(site.log().count("is cut off"), 2, site.log())
        line.heal()
        for home, target, prefix in ways:
            converge(home, target, prefix, 120)
            eventually(lambda: target.link(prefix)["mode"] != "cut off")
        for thing in (site, centre, line):
            thing.close()

    def test_long_lines_carry_a_copy_from_a_busy_home_with_a_short_history(self):
        """At some round trips, a dial takes almost the time of a call."""
        for delay_ms in (720, 1000):
            line = Line(delay_ms=delay_ms)
            centre = Single("centre", CENTRE_IP, history_keep_revisions=1000)
            centre.load((f"config/{n}", "v" * 200) for n in range(3000))
            busy = spawn([QUORUMD, "--endpoint", centre.endpoint, *"bench put --rate 2000 --total 900000 --key-space 10".split()],
                         stdout=subprocess.DEVNULL)
            site = site_of(centre, at=line.far, link_writes="")
            converge(centre, site, "config/", 180)
            busy.kill()
            for thing in (site, centre, line):
                thing.close()


if __name__ == "__main__":
    unittest.main()
