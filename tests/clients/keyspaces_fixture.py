"""Makes fixtures of tests/cluster/fixtures with the program in QUORUMD_BIN: keyspaces_fixture.py COMMIT-keyspaces.tgz

It has a backup of four groups, and the data directory of n1 after a kill: snapshots, later entries and a certificate.
"""

import contextlib
import sys
import tarfile

from groups_test import NAMES, GroupCluster


def make(path):
    with contextlib.closing(GroupCluster(1, ("storage.segment_bytes=4MiB", "storage.reserve_bytes=4MiB"))) as c:
        c.admin("keyspace", "create", "closed", "--certificate", "ann")
        c.admin("keyspace", "create", "deleted")
        c.admin("keyspace", "delete", "deleted")
        c.admin("--keyspace", NAMES[0], "put", "leased", "1", "--ttl", "200000h")
        c.admin("snapshot", "save", c.file("backup.snap"))
        c.write("2")
        c.kill(0)
        with tarfile.open(path, "w:gz") as out:
            out.add(c.file("backup.snap"), "backup.snap")
            out.add(c.file("n1"), "n1")


if __name__ == "__main__":
    make(sys.argv[1])
