"""What the tests of quorumd mirror share: its command lines, a slow line, backups, and the oracle."""

import contextlib
import itertools
import json
import math
import queue
import shutil
import socket
import subprocess
import threading
import time

from cluster import PATIENCE, QUORUMD, eventually, run
from etcd_like import AS_ETCD, ETCD, EtcdLikeTest, put, rpc

MARK = b"quorumd-mirror/"


def mirror(source, target, *options):
    return [QUORUMD, "mirror", "--from", source.urls(), "--to", target.urls(), *options]


def status(*arguments):
    return json.loads(run([*mirror(*arguments), "--status", "-w", "json"]).stdout)


def switch(*arguments):
    return run(mirror(*arguments, "--until-equal"), timeout=4 * PATIENCE).stdout


def caught_up(*arguments):
    return eventually(lambda: (s := status(*arguments))["lag_revisions"] == 0 and s["state"] == "following", 2 * PATIENCE)


def keys_of(client, prefix=b"", revision=0):
    """By name."""
    end = prefix[:-1] + bytes([prefix[-1] + 1]) if prefix else b"\0"
    found = client.range(key=prefix or b"\0", range_end=end, revision=revision).kvs
    return {kv.key[len(prefix):]: kv for kv in found if not kv.key.startswith(MARK)}


def mark_of(client, prefix=b""):
    """The words of the mark."""
    return [word for kv in client.range(key=MARK + prefix).kvs for word in kv.value.decode().split()]


def content(keys):
    """The values and leases, and the names of the leased keys in groups by the revision that created them."""
    leased = sorted((kv.create_revision, name) for name, kv in keys.items() if kv.lease)
    return ({name: (kv.value, kv.lease) for name, kv in keys.items()},
            [[name for _, name in group] for _, group in itertools.groupby(leased, lambda pair: pair[0])])


def leases_of(client):
    return {lease.ID for lease in client.leases.LeaseLeases(rpc.LeaseLeasesRequest(), timeout=PATIENCE).leases}


def revoke(client, lease):
    client.leases.LeaseRevoke(rpc.LeaseRevokeRequest(ID=lease), timeout=PATIENCE)


def lock(client, lease, seconds=600, name=b"lock/"):
    """Joins the queue of a lock, as etcd's clients do. Returns the lease, which the cluster draws if it is 0."""
    lease = client.leases.LeaseGrant(rpc.LeaseGrantRequest(ID=lease, TTL=seconds), timeout=PATIENCE).ID
    client.write(put(b"%s%x" % (name, lease), b"", lease))
    return lease


@contextlib.contextmanager
def stopped(cluster):
    cluster.kill(0)
    yield
    cluster.start()


def back_up(cluster):
    """Copies the data directory of a cluster of one. A restore of it keeps the cluster's id."""
    with stopped(cluster):
        shutil.rmtree(cluster.folder / "backup", ignore_errors=True)
        run(["cp", "-a", "--sparse=always", str(cluster.data()), str(cluster.folder / "backup")])


def restore(cluster):
    with stopped(cluster):
        shutil.rmtree(cluster.data())
        run(["cp", "-a", "--sparse=always", str(cluster.folder / "backup"), str(cluster.data())])


def elect_another(cluster):
    leader = cluster.leader()
    other = json.loads(cluster.ctl("endpoint", "status", "-w", "json", at=(leader + 1) % cluster.nodes).stdout)
    cluster.ctl("move-leader", "%x" % other[0]["Status"]["header"]["member_id"], at=leader)


class SlowLine:
    """A proxy to a cluster's first member that delays each direction by half of `round_trip` seconds. `rate` limits
    the requests of a connection, in bytes a second."""

    def __init__(self, cluster, round_trip, rate=math.inf):
        self.round_trip, self.rate, self.to = round_trip, rate, (cluster.ip, cluster.port)
        self.listener = socket.create_server((cluster.ip, 0))
        self.tripwire = None  # bytes of a request, and a function that runs once before that request passes
        self.gate = threading.Lock()  # new connections wait while somebody holds it
        threading.Thread(target=self.accept, daemon=True).start()

    def urls(self):
        return "http://%s:%d" % self.listener.getsockname()

    def before(self, request_part, act):
        self.tripwire = request_part, act

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, near):
        with self.gate:
            pass
        with near, contextlib.suppress(OSError), socket.create_connection(self.to) as far:
            answers = threading.Thread(target=self.carry, args=(far, near, False), daemon=True)
            answers.start()
            self.carry(near, far, True)
            answers.join()

    def carry(self, origin, to, is_request):
        under_way = queue.Queue(4096)

        def deliver():
            for due, data in iter(under_way.get, None):
                time.sleep(max(0, due - time.monotonic()) + is_request * len(data) / self.rate)
                if is_request and (wire := self.tripwire) and wire[0] in data:
                    self.tripwire = None
                    wire[1]()
                with contextlib.suppress(OSError):
                    to.sendall(data)
            with contextlib.suppress(OSError):
                to.shutdown(socket.SHUT_RDWR)
        delivering = threading.Thread(target=deliver, daemon=True)
        delivering.start()
        with contextlib.suppress(OSError):
            to.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := origin.recv(1 << 16):
                under_way.put((time.monotonic() + self.round_trip / 2, data))
        under_way.put(None)
        delivering.join()


class MirrorTest(EtcdLikeTest):
    def started(self, *arguments):
        """A mirror in the background."""
        process = subprocess.Popen(mirror(*arguments), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def said(self, process, code=0):
        out, err = process.communicate(timeout=4 * PATIENCE)
        self.assertEqual(process.returncode, code, err)
        return out if code == 0 else err

    def pair(self, source=ETCD, target=AS_ETCD, nodes=1):
        return self.cluster(source, nodes).start(), self.cluster(target, nodes).start()

    def slow(self, cluster, round_trip=0.03):
        line = SlowLine(cluster, round_trip)
        self.addCleanup(line.close)
        return line

    def assert_equal_sides(self, source, target, prefixes=(b"", b""), revision=0):
        """The oracle: keys, values, their leases with their times, and the order in which leased keys were created."""
        a, b = source.client(), target.client()
        there = keys_of(b, prefixes[1])
        wanted, found = content(keys_of(a, prefixes[0], revision)), content(there)
        self.assertEqual(set(wanted[0].items()) ^ set(found[0].items()), set(), "keys, values or leases differ")
        self.assertTrue(wanted[1] == found[1], f"leased keys are in another order: {wanted[1][:9]}, {found[1][:9]}")
        for lease in {kv.lease for kv in there.values() if kv.lease} | (set() if prefixes[0] else leases_of(a)):
            (seconds, keys), (seconds_there, keys_there) = a.lease(lease), b.lease(lease)
            if seconds == 0 and revision != 0:  # it has ended since that revision
                continue
            self.assertEqual(seconds_there, seconds, f"the time of lease {lease:x}")
            strangers = [key for key in keys_there if not key.startswith(prefixes[1]) and key not in keys]
            self.assertEqual(strangers, [], f"lease {lease:x} is a stranger's")
