"""settings.py ENDPOINTS: prints all keys below settings/, and again after each change."""

import itertools
import sys
import time

import etcd3
import grpc


def show(settings: dict[bytes, bytes]) -> None:
    print(b" ".join(key + b"=" + value for key, value in sorted(settings.items())).decode(), flush=True)


def follow(db: etcd3.Etcd3Client) -> None:
    """Raises when changes may have been missed, for example after a compaction."""
    everything = db.get_prefix_response("settings/")
    settings = {pair.key: pair.value for pair in everything.kvs}
    show(settings)
    seen = everything.header.revision
    while True:
        try:
            news = db.watch_prefix_once_response("settings/", timeout=5, start_revision=seen + 1)
        except etcd3.exceptions.WatchTimedOut:
            db.get("settings/")  # fails at a member that is frozen or cut off, whose watch stays silent
            continue
        if isinstance(news, Exception):
            raise news
        for change in news.events:
            seen = change.mod_revision
            if isinstance(change, etcd3.events.DeleteEvent):
                del settings[change.key]
            else:
                settings[change.key] = change.value
        show(settings)


# This client takes one endpoint, so the program moves to the next one after a failure.
for endpoint in itertools.cycle(sys.argv[1].split(",")):
    host, _, port = endpoint.rpartition(":")
    try:
        with etcd3.client(host, int(port), timeout=5) as client:
            follow(client)
    except (etcd3.Etcd3Exception, grpc.RpcError) as why:
        print(endpoint, repr(why), file=sys.stderr)
        time.sleep(0.2)
