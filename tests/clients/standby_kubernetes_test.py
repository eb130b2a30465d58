"""Kubernetes moves from three members of etcd to a standby, under writes and without a restart. ETCD=path chooses the etcd."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import re
import subprocess
import sys
import threading
import time
import unittest

import real_etcd
from cluster import PATIENCE, eventually, need
from etcd_like import AS_ETCD, ETCD
from mirror_rig import SlowLine
from standby_test import StandbyTest, standby, state

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/kubernetes"))
from api_server import ApiServer  # pylint: disable=wrong-import-position

PROGRAMS = ROOT / "build/kubernetes-1.34/bin"
need(str(PROGRAMS / "kube-scheduler"))

MAPS = "/api/v1/namespaces/default/configmaps"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
PROGRESS_S, COMPACTION_S = 5, 15


class Balancer:
    """Three addresses, which lead to the members of one cluster."""

    def __init__(self, cluster, cleanup):
        self.lines = [cleanup.enter_context(contextlib.closing(SlowLine(cluster, 0))) for _ in range(cluster.nodes)]
        self.point_to(cluster)

    def point_to(self, cluster):
        for i, line in enumerate(self.lines):
            line.to = cluster.ip, cluster.port + 10 * i

    def urls(self):
        return ",".join(line.urls().replace("http", "https") for line in self.lines)


def write_maps(k, ends, acknowledged):
    """Notes the version and the time of each ConfigMap whose creation was acknowledged."""
    for n in itertools.takewhile(lambda _: not ends.wait(0.02), itertools.count()):
        answer = k.ask("POST", MAPS, {"metadata": {"name": f"map-{n}"}}, expect=range(200, 600))
        if answer["kind"] == "ConfigMap":
            acknowledged[f"map-{n}"] = answer["metadata"]["resourceVersion"], time.monotonic()


def watch_maps(events, seen):
    for event in events:
        assert event["type"] != "ERROR", event
        if event["object"]["metadata"]["name"] == "last":
            return
        seen[event["object"]["metadata"]["name"]] = event["object"]["metadata"]["resourceVersion"]
    raise AssertionError("the API server has ended the watch")


def deploy(k, name):
    """Waits until the controllers have made the pods, and the scheduler has looked at them."""
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "none"}]}}
    k.ask("POST", DEPLOYMENTS, {"metadata": {"name": name}, "spec": {"replicas": 3, "selector": {"matchLabels": labels}, "template": template}})
    path = f"/api/v1/namespaces/default/pods?labelSelector=app%3D{name}"
    eventually(lambda: sum("conditions" in pod["status"] for pod in k.ask("GET", path)["items"]) == 3, 4 * PATIENCE)


class Move(StandbyTest):
    def test_kubernetes_loses_no_write_and_no_watch(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        progress = f"--{'' if real_etcd.is_at_least(3, 6) else 'experimental-'}watch-progress-notify-interval={PROGRESS_S}s"
        source = self.cluster(ETCD, 3, [progress]).secure().start()
        target = self.cluster(AS_ETCD, 3, source.flags, "https").start()
        balancer, k = Balancer(source, cleanup), ApiServer(PROGRAMS, source)
        k.start("--watch-cache=true", f"--etcd-compaction-interval={COMPACTION_S}s", servers=balancer.urls())
        cleanup.callback(k.kill)
        processes = [k.process, *k.start_controllers(cleanup)]
        deploy(k, "before")

        ends, acknowledged, seen = threading.Event(), {}, {}
        pool = concurrent.futures.ThreadPoolExecutor()
        cleanup.callback(ends.set)
        watching = pool.submit(watch_maps, k.watch(MAPS, k.ask("GET", MAPS)["metadata"]["resourceVersion"]), seen)
        writing = pool.submit(write_maps, k, ends, acknowledged)
        self.replicator(source, target, *source.access, *(option.replace("--", "--from-") for option in source.access))
        eventually(lambda: state(target, *source.access)["verified_revision"], 2 * PATIENCE)
        time.sleep(COMPACTION_S + 1)  # idle watches move into the standby's history
        with subprocess.Popen(standby(target, "promote", *source.access), stderr=subprocess.PIPE, text=True) as promotion:
            self.assertIn("stop", promotion.stderr.readline().lower())
            for i in range(source.nodes):
                source.kill(i)
            balancer.point_to(target)
            self.assertEqual(promotion.wait(PATIENCE), 0)

        before = len(acknowledged)
        deploy(k, "after")
        eventually(lambda: len(acknowledged) > before + 100)
        ends.set()
        writing.result()
        k.ask("POST", MAPS, {"metadata": {"name": "last"}})
        watching.result(PATIENCE)
        stored = {m["metadata"]["name"]: m["metadata"]["resourceVersion"] for m in k.ask("GET", MAPS)["items"]}
        self.assertEqual([name for name, (version, _) in acknowledged.items() if not stored.get(name) == seen.get(name) == version], [])
        self.assertEqual([p.poll() for p in processes], [None] * 3)
        for name in ("apiserver", "kube-controller-manager", "kube-scheduler"):
            log = (source.folder / f"{name}.log").read_text()
            self.assertFalse(re.findall("(?m)^.*(?:too old resource version|has been compacted).*", log)[:5])
        times = [when for _, when in acknowledged.values()]
        print(f"{len(times)} writes; the longest pause was {max(b - a for a, b in itertools.pairwise(times)):.1f} s")


if __name__ == "__main__":
    unittest.main()
