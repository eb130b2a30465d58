"""lock.py ENDPOINTS TIMES: takes a lock that often, and appends its fencing token to the key `fences` each time."""

import contextlib
import itertools
import sys
import time

import etcd3
import grpc


def acquire(db: etcd3.Etcd3Client, queue: str, lease: etcd3.Lease, value: str) -> tuple[str, int]:
    """Waits until its key is the oldest in the queue. Returns that key and the fencing token."""
    key = f"{queue}{lease.id:x}"
    fence = db.put(key, value, lease).header.revision
    while lease.refresh()[0].TTL > 0:
        waiting = db.get_prefix_response(queue, sort_order="ascend", sort_target="create")
        if waiting.kvs and waiting.kvs[0].create_revision == fence:
            return key, fence
        with contextlib.suppress(etcd3.exceptions.WatchTimedOut):
            db.watch_prefix_once_response(queue, timeout=1, start_revision=waiting.header.revision + 1)
    raise etcd3.Etcd3Exception("the lease has ended")


def append_fence(db: etcd3.Etcd3Client) -> bool:
    lease = db.lease(5)
    key, fence = acquire(db, "locks/fences/", lease, "")
    after = (db.get("fences")[0] or b"") + b"%d " % fence
    # This program may have stood still and lost the lock. Then the condition fails.
    succeeded, _ = db.transaction([db.transactions.create(key) == fence], [db.transactions.put("fences", after)], [])
    if succeeded:
        print(fence, flush=True)
    with contextlib.suppress(etcd3.Etcd3Exception, grpc.RpcError):  # it expires otherwise
        lease.revoke()
    return bool(succeeded)


left = int(sys.argv[2])
# This client takes one endpoint, so the program moves to the next one after a failure.
for endpoint in itertools.cycle(sys.argv[1].split(",")):
    host, _, port = endpoint.rpartition(":")
    try:
        with etcd3.client(host, int(port), timeout=5) as client:
            while left > 0:
                left -= append_fence(client)
            break
    except (etcd3.Etcd3Exception, grpc.RpcError) as why:
        print(endpoint, repr(why), file=sys.stderr)
        time.sleep(0.2)
