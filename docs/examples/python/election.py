"""election.py ENDPOINTS NAME: one of the programs that run leads."""

import contextlib
import itertools
import sys
import time

import etcd3
import grpc


def acquire(db: etcd3.Etcd3Client, queue: str, lease: etcd3.Lease, value: str) -> tuple[str, int]:
    """Waits until its key is the oldest in the queue. Returns that key and the fencing token."""
    key = f"{queue}{lease.id:x}"
    db.put(key, value, lease)
    while lease.refresh()[0].TTL > 0:
        waiting = db.get_prefix_response(queue, sort_order="ascend", sort_target="create")
        if waiting.kvs and waiting.kvs[0].key == key.encode():
            return key, waiting.kvs[0].create_revision
        with contextlib.suppress(etcd3.exceptions.WatchTimedOut):
            db.watch_prefix_once_response(queue, timeout=1, start_revision=waiting.header.revision + 1)
    raise etcd3.Etcd3Exception("the lease has ended")


lease_id = 0  # outlives a connection, so that the leader stays one when a member fails


def campaign(db: etcd3.Etcd3Client, name: str) -> None:
    global lease_id
    if lease_id == 0 or db.get_lease_info(lease_id).TTL < 0:
        lease_id = db.lease(5).id
    lease = etcd3.Lease(lease_id, 5, db)
    acquire(db, "elections/web/", lease, name)
    print(name, "leads", flush=True)
    try:
        while lease.refresh()[0].TTL > 0:
            time.sleep(1)  # a leader does its work here, and writes under a condition as lock.py does
    finally:
        print(name, "no longer leads", flush=True)


# This client takes one endpoint, so the program moves to the next one after a failure.
for endpoint in itertools.cycle(sys.argv[1].split(",")):
    host, _, port = endpoint.rpartition(":")
    try:
        # Three calls must take less than the lease's time, so that a leader that is cut off stops first.
        with etcd3.client(host, int(port), timeout=1.5) as client:
            campaign(client, sys.argv[2])
    except (etcd3.Etcd3Exception, grpc.RpcError) as why:
        print(endpoint, repr(why), file=sys.stderr)
        time.sleep(0.2)
