"""unknown.py ENDPOINTS NAME TIMES: adds 1 to the key `counter` exactly that often, even if answers are lost."""

import itertools
import sys
import time

import etcd3
import grpc


def add(db: etcd3.Etcd3Client, receipt: str, times: int) -> None:
    """After an error, the receipt shows whether the write took effect."""
    ops = db.transactions
    while True:
        _, (counter, receipts) = db.transaction([], [ops.get("counter"), ops.get(receipt)], [])
        total, revision = (int(counter[0][0]), counter[0][1].mod_revision) if counter else (0, 0)
        done = int(receipts[0][0]) if receipts else 0
        print(done, flush=True)
        if done >= times:
            return
        db.transaction([ops.mod("counter") == revision],
                       [ops.put("counter", str(total + 1)), ops.put(receipt, str(done + 1))], [])


# This client takes one endpoint, so the program moves to the next one after a failure.
for endpoint in itertools.cycle(sys.argv[1].split(",")):
    host, _, port = endpoint.rpartition(":")
    try:
        with etcd3.client(host, int(port), timeout=5) as client:
            add(client, "receipts/" + sys.argv[2], int(sys.argv[3]))
            break
    except (etcd3.Etcd3Exception, grpc.RpcError) as why:
        print(endpoint, repr(why), file=sys.stderr)
        time.sleep(0.2)
