"""discovery.py ENDPOINTS ADDRESS: registers an instance of a service, and prints all instances after each change."""

import contextlib
import itertools
import sys
import time

import etcd3
import grpc


def register(db: etcd3.Etcd3Client, address: str) -> None:
    lease = db.lease(5)  # the key goes five seconds after this program
    db.put("services/web/" + address, address, lease)
    shown = None
    while lease.refresh()[0].TTL > 0:
        found = db.get_prefix_response("services/web/")
        instances = " ".join(pair.value.decode() for pair in found.kvs)
        if instances != shown:
            print(shown := instances, flush=True)
        with contextlib.suppress(etcd3.exceptions.WatchTimedOut):
            db.watch_prefix_once_response("services/web/", timeout=1, start_revision=found.header.revision + 1)


# This client takes one endpoint, so the program moves to the next one after a failure.
for endpoint in itertools.cycle(sys.argv[1].split(",")):
    host, _, port = endpoint.rpartition(":")
    try:
        with etcd3.client(host, int(port), timeout=5) as client:
            register(client, sys.argv[2])
    except (etcd3.Etcd3Exception, grpc.RpcError) as why:
        print(endpoint, repr(why), file=sys.stderr)
        time.sleep(0.2)
