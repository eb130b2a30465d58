"""Makes fixtures of tests/cluster/fixtures with the program in QUORUMD_BIN: standby_fixture.py COMMIT-standby.tgz

It has a backup of a standby at revision 4, and its data directory after a kill, with a snapshot and later steps.
"""

import contextlib
import subprocess
import sys
import tarfile

from cluster import Cluster
from standby_test import reaches, standby

SMALL = ("storage.segment_bytes=4MiB", "storage.reserve_bytes=4MiB", "limits.request_bytes_max=256KiB")


def make(path):
    with contextlib.closing(Cluster("source", 1, ip_offset=1)) as source, contextlib.closing(Cluster("fixture", 1, SMALL)) as c:
        c.urls = c.endpoints
        source.cli(0, "put", "copied", "1")
        with subprocess.Popen(standby(c, "run", "--from", source.endpoints())) as replicator:
            reaches(c, 2)
            source.cli(0, "put", "leased", "2", "--lease", source.cli(0, "lease", "grant", "600").stdout.split()[0])
            source.cli(0, "put", "deleted", "3")
            reaches(c, 4)
            c.cli(0, "snapshot", "save", c.file("backup.snap"))
            source.cli(0, "del", "deleted")
            reaches(c, 5)
            replicator.kill()
        c.kill(0)
        with tarfile.open(path, "w:gz") as packed:
            for name in ("n1", "backup.snap"):
                packed.add(c.file(name), name)


if __name__ == "__main__":
    make(sys.argv[1])
