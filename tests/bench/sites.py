"""Links between sites and their centre, beside their goals: ./dev bench sites [CASE ...]."""

import os
import subprocess
import sys
import time

from cluster import QUORUMD, eventually
from sites_rig import CENTRE_IP, Line, Single, converge, enter_namespace, site_of, spawn
from tables import print_table

Row = tuple[str, str, str]
VALUE = "v" * 64


def become_good(site: Single, *prefixes: str) -> None:
    eventually(lambda: all(site.link(prefix)["mode"] == "good" for prefix in prefixes), 120, 1)


def differing(home: Single, target: Single) -> int:
    one, other = (dict(line.split("\t") for line in c.keys("config/").splitlines()) for c in (home, target))
    return sum(one.get(key) != other.get(key) for key in one.keys() | other.keys())


def cuts() -> list[Row]:
    """Each cut lasts 5 s. The home compacts its history during it, as Kubernetes does. A supervisor restarts make-mirror."""
    line = Line()
    centre = Single("centre", CENTRE_IP)
    site, mirrored = site_of(centre, at=line.far), Single("mirrored", at=line.far)
    words = [*line.far, "etcdctl", "make-mirror", "--endpoints", centre.endpoint, "--prefix", "config/", mirrored.endpoint]
    mirror = spawn(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for second in range(100):
        began = time.monotonic()
        if second % 10 == 4:
            line.cut()
        centre.load((f"config/{(second * 900 + n) % 20_000:05}", f"{second}{VALUE}") for n in range(900))
        centre.cli("del", f"config/{second * 9 % 200:03}", "--prefix")
        if second % 10 == 8:
            centre.cli("compact", str(centre.revision()))
        if second % 10 == 9:
            line.heal()
        if mirror.poll() is not None:
            mirror = spawn(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(max(0.0, began + 1 - time.monotonic()))
    ended = time.monotonic()
    converge(centre, site, "config/")
    took = time.monotonic() - ended
    while time.monotonic() < ended + 60:
        if mirror.poll() is not None:
            mirror = spawn(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        time.sleep(1)
    result = f"exact {took:.0f} s after the last; make-mirror after 60 s: {differing(centre, mirrored):,} keys differ"
    mirror.kill()
    for thing in (site, mirrored, centre, line):
        thing.close()
    return [("100,000 changes, a cut every 10 s", "the copy is exact", result)]


def rate() -> list[Row]:
    changes = 300_000
    centre, target = Single("centre"), Single("target")
    site = site_of(centre)
    become_good(site, "config/")
    pairs = [(f"config/{n:06}", VALUE) for n in range(changes)]

    def changes_a_second(copy: Single, prefix: str) -> float:
        began = time.monotonic()
        centre.load([*((key.replace("config/", prefix), value) for key, value in pairs)])
        centre.cli("put", prefix + "~", "last")
        eventually(lambda: copy.cli("get", prefix + "~"), 300, 0.02)
        return changes / (time.monotonic() - began)

    by_link = changes_a_second(site, "config/")
    converge(centre, site, "config/")
    mirror = spawn([QUORUMD, "mirror", "--from", centre.endpoint, "--to", target.endpoint, "--prefix", "others/"],
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    time.sleep(1)
    by_mirror = changes_a_second(target, "others/")
    mirror.kill()
    for thing in (site, target, centre):
        thing.close()
    return [("changes a second, the import included", "20,000", f"{by_link:,.0f}; quorumd mirror: {by_mirror:,.0f}")]


def line_bytes() -> list[Row]:
    line = Line()
    centre = Single("centre", CENTRE_IP)
    site = site_of(centre, at=line.far, link_writes="")
    converge(centre, site, "config/")

    def bytes_after(turns: int) -> int:
        line.cut()
        eventually(lambda: site.link("config/")["mode"] == "cut off", 60)
        centre.load((f"config/{n:04}", f"{turn:03}{VALUE}") for turn in range(turns) for n in range(1000))
        before = line.bytes()
        line.heal()
        converge(centre, site, "config/")
        return int(line.bytes() - before)

    once, merged = bytes_after(1), bytes_after(100)
    site.close()
    site = site_of(centre, at=line.far)
    become_good(site, "config/", "site/s1/")
    before = line.bytes()
    time.sleep(50)
    idle = (line.bytes() - before) / 20
    for thing in (site, centre, line):
        thing.close()
    return [("1,000 keys change 100 times each in a cut", "twice the bytes of one copy",
             f"{merged / once:.2f} times: {merged:,} bytes"),
            ("idle, bytes for each check and prefix", "3,000", f"{idle:,.0f}, the mean of both directions")]


def thin() -> list[Row]:
    line = Line(delay_ms=50, loss_percent=5, kbit=64)
    centre = Single("centre", CENTRE_IP)
    centre.load([*((f"config/{n:04}", VALUE) for n in range(2000)), ("config/large", "v" * 100_000)])
    began = time.monotonic()
    site = site_of(centre, at=line.far)
    site.load((f"site/s1/{n:04}", VALUE) for n in range(2000))
    converge(centre, site, "config/", 900)
    converge(site, centre, "site/s1/", 900)
    result = f"exact after {time.monotonic() - began:.0f} s and {line.bytes():,} bytes"
    for thing in (site, centre, line):
        thing.close()
    return [("64 kbit/s with 5% loss: 2,000 keys each way, and a value of 100 KB", "converges", result)]


def many() -> list[Row]:
    def share_of_core(seconds: int) -> float:
        def used() -> int:
            with open(f"/proc/{centre.process.pid}/stat", encoding="ascii") as stat:
                return sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
        before = used()
        time.sleep(seconds)
        return 100 * (used() - before) / os.sysconf("SC_CLK_TCK") / seconds

    centre = Single("centre")
    centre.load((f"config/{n:04}", VALUE) for n in range(1000))
    alone = share_of_core(20)
    sites = [site_of(centre, f"s{n}") for n in range(100)]
    for site in sites:
        become_good(site, "config/", f"site/{site.name}/")
    linked = share_of_core(60)
    for thing in (*sites, centre):
        thing.close()
    return [("100 idle sites, share of a core at the centre", "5%", f"{linked:.1f}%; without sites {alone:.1f}%")]


def main() -> None:
    cases = {"cuts": cuts, "rate": rate, "bytes": line_bytes, "thin": thin, "many": many}
    if unknown := set(sys.argv[1:]) - set(cases):
        sys.exit(f"sites: no case {', '.join(unknown)}; the cases are {', '.join(cases)}")
    enter_namespace()
    rows = [row for name in sys.argv[1:] or cases for row in cases[name]()]
    print_table("sites", "Links", ("case", "goal", "measured"), rows)


if __name__ == "__main__":
    main()
