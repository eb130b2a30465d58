"""Makes a fixture of tests/cluster/fixtures with the program in QUORUMD_BIN: hotstuff_fixture.py COMMIT-hotstuff.tgz

It has the first charter and the data directory of m1, after a kill: a snapshot, later blocks, a lease, a former
charter and an approval.
"""

import contextlib
import sys
import tarfile

from cluster import eventually
from hotstuff_rig import Consortium

KEYS = {f"m{n % 4 + 1}/{n:02}": str(n % 10) * 2000 for n in range(40)}


def make(path):
    with contextlib.closing(Consortium(snapshot_every_bytes="256KiB").start()) as c:
        m = c.members[0]
        lease = m.etcdctl("lease", "grant", 1_000_000_000).stdout.split()[1]
        m.etcdctl("put", "locks/held", "1", "--lease", lease)
        draft = c.folder / "next.yaml"
        draft.write_text(m.cli("charter", "next").stdout)
        for each in c.members[:3]:
            each.cli("charter", "approve", draft)
        eventually(lambda: m.report()["serial"] == 2)
        draft.write_text(m.cli("charter", "next").stdout)
        m.cli("charter", "approve", draft)
        for n, (key, value) in enumerate(KEYS.items()):
            c.members[n % 4].cli("put", key, value)
        m.put("m1/last", "1")
        m.put("m1/last", "1")  # its vote makes the block before it durable
        for each in c.members:
            each.kill()
        with tarfile.open(path, "w:gz") as out:
            out.add(c.charter, "charter.yaml")
            out.add(m.data, "m1")


if __name__ == "__main__":
    make(sys.argv[1])
