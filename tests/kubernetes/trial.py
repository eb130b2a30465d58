"""Tries Kubernetes' API server on three members of quorumd and of etcd: ./dev kubernetes [quorumd|etcd]."""

import base64
import itertools
import json
import os
import pathlib
import re
import sys
import time
import traceback

import yaml

from api_server import ApiServer
from cluster import eventually, run
from etcd_like import AS_ETCD, ETCD, EtcdLike, quorumd

ROOT = pathlib.Path(__file__).resolve().parents[2]
CORE = "/api/v1/namespaces/default"
MAPS = f"{CORE}/configmaps"
# The flags of kubeadm's static pod, besides addresses and certificates.
KUBEADM = ("--snapshot-count=10000", "--experimental-initial-corrupt-check=true", "--experimental-watch-progress-notify-interval=5s")


def named(name, kind, **fields):
    return {"metadata": {"name": name, "labels": {"kind": kind}}, **fields}


def names(k, kind, *options):
    return k.kubectl("get", "configmaps", "-l", f"kind={kind}", "-o", "name", *options).split()


def version(k):
    return k.ask("GET", f"{MAPS}?limit=1")["metadata"]["resourceVersion"]


def start(k):
    """start the API server"""
    k.start()


def create(k):
    """create 3,000 ConfigMaps of 2 kB"""
    k.create(MAPS, (named(f"many-{n}", "many", data={"v": "v" * 2000}) for n in range(3000)))


def pages(k):
    """list them in pages of 500"""
    assert len(set(names(k, "many", "--chunk-size=500"))) == 3000


def at_once(k):
    """list them at once"""
    assert len(set(names(k, "many", "--chunk-size=0"))) == 3000


def large(k):
    """write and list 5 ConfigMaps and 5 Secrets of 1 MB"""
    value = base64.b64encode(os.urandom(1_000_000)).decode()
    for kind, field in (("configmaps", "binaryData"), ("secrets", "data")):
        k.create(f"{CORE}/{kind}", (named(f"large-{n}", "large", **{field: {"v": value}}) for n in range(5)))
        assert [i[field]["v"] for i in json.loads(k.kubectl("get", kind, "-l", "kind=large", "-o", "json"))["items"]] == [value] * 5


def watches(k):
    """10 watches see 200 updates of a Lease, in order"""
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    first = lease = k.ask("POST", path, named("leader", "lease"))
    watching = [k.watch(path, lease["metadata"]["resourceVersion"]) for _ in range(10)]
    for n in range(200):
        lease = k.ask("PUT", f"{path}/leader", {**lease, "spec": {"leaseTransitions": n}})
    k.ask("PUT", f"{path}/leader", first, expect=(409,))
    for events in watching:
        assert [e["object"]["spec"]["leaseTransitions"] for e in itertools.islice(events, 200)] == list(range(200))


def expiry(k):
    """an Event expires with its lease of 5 s"""
    k.ask("POST", f"{CORE}/events", named("short", "event", involvedObject={"namespace": "default"}))
    eventually(lambda: k.ask("GET", f"{CORE}/events/short", expect=(404,)))


def lost_leader(k):
    """the longest write after `kill -9` of the leader; a watch misses none"""
    events, leader, longest = k.watch(MAPS, version(k)), k.store.leader(), 0
    for n in range(100):
        if n == 20:
            k.store.kill(leader)
        began = time.monotonic()
        eventually(lambda n=n: k.ask("POST", MAPS, named(f"during-{n}", "during"), expect=(201, 409)), pause=0.01)
        longest = max(longest, time.monotonic() - began)
    assert [e["object"]["metadata"]["name"] for e in itertools.islice(events, 100)] == [f"during-{n}" for n in range(100)]
    k.store.launch(leader)
    k.store.wait_ready(leader)
    return f"{longest:.2f} s"


def lost_api_server(k):
    """back after `kill -9` of the API server"""
    k.kill()
    k.start()
    assert len(names(k, "during")) == 100


def undo(k):
    """all objects are deleted from the store, and return by `undo`"""
    if k.store.program == ETCD:
        return "-"
    stored = lambda: {m["metadata"]["uid"] for m in k.ask("GET", f"{MAPS}?labelSelector=kind")["items"]}
    before, way = stored(), ("--endpoint", k.store.urls(), *k.store.access)
    deleted = json.loads(quorumd(*way, "del", "--prefix", "/registry/", "--output", "json").stdout)
    gone = len(stored())
    quorumd(*way, "undo", "--prefix", "/registry/", "--to", deleted["revision"] - 1, "--yes", "--plan", k.store.folder / "plan", check=False)
    eventually(lambda: stored() == before)
    assert gone == 0
    return f"{deleted['deleted']:,} keys"


def collection(k):
    """delete the collection of 3,000"""
    k.kubectl("delete", "--raw", f"{MAPS}?labelSelector=kind%3Dmany&timeout=60s")
    assert not names(k, "many")


def compaction(k):
    """a watch from a compacted version gets 410"""
    eventually(lambda: next(k.watch(MAPS, 2))["object"].get("code") == 410, patience=60, pause=1)
    return "yes"


def manifests(k):
    """`packaging/kubernetes` with `--dry-run=server`"""
    text = (ROOT / "packaging/kubernetes/quorumd.yaml").read_text()
    if k.ask("GET", "/apis/policy")["preferredVersion"]["version"] != "v1":  # before Kubernetes 1.21
        text = text.replace("policy/v1", "policy/v1beta1")
    assert k.kubectl("apply", "--dry-run=server", "-f", "-", stdin=text).count("created") == 4
    env = {}
    for v in list(yaml.safe_load_all(text))[-1]["spec"]["template"]["spec"]["containers"][0]["env"]:
        env[v["name"]] = re.sub(r"\$\((\w+)\)", lambda m: env[m[1]], v.get("value", "quorumd-1"))
    quorumd("check-config", ROOT / "config/quorumd.example.yaml", env=env)
    return "accepted"


def definitions(k):
    """500 custom resource definitions, with an object each"""
    versions = [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]
    k.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", (
        named(f"k{n}s.trial.example", "definition", spec={
            "group": "trial.example", "scope": "Cluster", "names": {"plural": f"k{n}s", "kind": f"K{n}"}, "versions": versions})
        for n in range(500)))
    eventually(lambda: len(k.ask("GET", "/apis/trial.example/v1")["resources"]) == 500, patience=300, pause=1)
    time.sleep(5)  # the API server delays objects of younger definitions
    for n in range(500):
        k.ask("POST", f"/apis/trial.example/v1/k{n}s", named("one", "custom", apiVersion="trial.example/v1") | {"kind": f"K{n}"})
    assert k.kubectl("get", "k499s", "-o", "name") == "k499.trial.example/one\n"


def memory(k):
    """peak memory of a member"""
    texts = (pathlib.Path(f"/proc/{p.pid}/status").read_text() for p in k.store.processes.values())
    return "%d MiB" % max(int(re.search(r"VmHWM:\s*(\d+)", t)[1]) / 1024 for t in texts)


STEPS = (start, create, pages, at_once, large, watches, expiry, lost_leader, lost_api_server, undo, collection, compaction,
         manifests, definitions, memory)


def results(program):
    store = EtcdLike(program, 3, KUBEADM).secure().start()
    k = ApiServer(sys.argv[1], store)
    try:
        for step in STEPS:
            began = time.monotonic()
            try:
                result = step(k) or f"{time.monotonic() - began:.1f} s"
            except Exception:  # pylint: disable=broad-except
                traceback.print_exc()
                print((store.folder / "apiserver.log").read_text()[-1500:], file=sys.stderr)
                result = "FAILED"
            print(f"{step.__doc__}: {result}", file=sys.stderr)
            yield result
    finally:
        k.kill()
        store.close()


def main():
    stores = sys.argv[2:] or ["quorumd", "etcd"]
    columns = [list(results({"quorumd": AS_ETCD, "etcd": ETCD}[name])) for name in stores]
    kubernetes = run([f"{sys.argv[1]}/kube-apiserver", "--version"]).stdout.strip()
    for row in ([kubernetes, *stores], ["---"] * (1 + len(stores)), *zip((s.__doc__ for s in STEPS), *columns)):
        print("|", " | ".join(row), "|")
    return any("FAILED" in column for column in columns)


if __name__ == "__main__":
    sys.exit(main())
