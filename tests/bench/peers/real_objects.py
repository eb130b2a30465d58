"""Lets Kubernetes write objects into a member, and saves every version for the case 'objects' of large.py.

The API server, the controller manager and the scheduler are real. This script plays the kubelets. The file has one
record for each version, in the order of revisions: the key and the value, each after its length in four bytes, little
endian. A deletion has an empty value.
"""

import argparse
import contextlib
import json
import pathlib
import random
import struct
import time
import uuid
from typing import Any

from api_server import ApiServer
from etcd_like import AS_ETCD, EtcdLike

Object = dict[str, Any]

NODES = 30
REPLICAS = (1, 2, 2, 3, 3, 3, 5, 5, 8, 10, 15, 20, 40, 2, 3, 6, 12, 25, 4, 60)  # one number for each Deployment
TEAMS = ("payments", "search", "identity", "storefront", "analytics")
WORDS = ("account audit backend batch billing broker bucket cache catalog checkout client cluster config consumer database "
         "deadline endpoint export feature gateway index ingest invoice ledger limit metrics order policy pool profile queue "
         "region replica report retry router schema session shard stream tenant timeout token topic trace upstream worker").split()
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
dice = random.Random(1)


def digits(count: int) -> str:
    return f"{dice.getrandbits(4 * count):0{count}x}"


def words(count: int, between: str = "-") -> str:
    return between.join(dice.sample(WORDS, count))


def now(fraction: str = "") -> str:
    return time.strftime(f"%Y-%m-%dT%H:%M:%S{fraction}Z", time.gmtime())


def variable() -> Object:
    source = dice.choice(({"value": str(dice.randrange(10_000))}, {"value": "true"}, {"value": words(2)},
                          {"value": f"https://{words(2)}.{dice.choice(TEAMS)}.svc.cluster.local:8443"},
                          {"valueFrom": {"secretKeyRef": {"name": words(2), "key": words(1)}}},
                          {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}))
    return {"name": words(3, "_").upper(), **source}


def container(name: str, variables: int, volumes: list[str]) -> Object:
    port = dice.randrange(3000, 20_000)
    probe = {"httpGet": {"path": f"/{words(1)}/health", "port": port}, "periodSeconds": dice.randrange(5, 30)}
    return {"name": name, "image": f"registry.example.com/{words(1)}/{name}:1.{dice.randrange(40)}.0-{digits(7)}",
            "args": [f"--{words(2)}={words(1)}" for _ in range(dice.randrange(6))],
            "env": [variable() for _ in range(variables)], "ports": [{"containerPort": port}],
            "resources": {kind: {"cpu": f"{n * dice.randrange(5, 10)}m", "memory": f"{n * 32}Mi"}
                          for kind, n in (("requests", 1), ("limits", 8))},
            "livenessProbe": probe, "readinessProbe": probe,
            "securityContext": {"runAsNonRoot": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": [{"name": volume, "mountPath": f"/etc/{volume}"} for volume in volumes]}


def deployment(name: str, replicas: int, sidecars: list[Object]) -> Object:
    volumes = [words(2) for _ in range(dice.randrange(1, 5))]
    labels = {"app.kubernetes.io/name": name, "app.kubernetes.io/part-of": words(1), "app.kubernetes.io/managed-by": "Helm"}
    pod = {"containers": [container(name, dice.randrange(10, 45), volumes), *dice.sample(sidecars, dice.randrange(1, 3))],
           "volumes": [{"name": volume, "configMap": {"name": f"{name}-{volume}"}} for volume in volumes]}
    annotations = {"checksum/config": digits(64), "prometheus.io/scrape": "true"}
    return {"metadata": {"name": name, "labels": labels},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels, "annotations": annotations}, "spec": pod}}}


class Kubelets:
    """They register nodes, renew their leases, and take each pod through its phases."""

    def __init__(self, server: ApiServer):
        self.server, self.connection = server, server.connect()
        self.addresses = {f"ip-10-0-{n}-{dice.randrange(250)}.internal": f"10.0.{n}.{dice.randrange(250)}" for n in range(NODES)}
        self.steps: dict[str, int] = {}  # by the pod's uid
        self.image_ids: dict[str, str] = {}
        self.renewed = 0.0
        capacity = {"cpu": "64", "memory": "256Gi", "pods": "110"}
        for name, address in self.addresses.items():
            server.ask("POST", "/api/v1/nodes", {
                "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}},
                "status": {"capacity": capacity, "allocatable": capacity, "addresses": [{"type": "InternalIP", "address": address}],
                           "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady", "lastHeartbeatTime": now()}],
                           "nodeInfo": {"machineID": digits(32), "bootID": str(uuid.uuid4()), "kubeletVersion": "v1.34.0"}}})
            server.ask("POST", f"{LEASES}?fieldManager=kubelet", {"metadata": {"name": name}, "spec": {"holderIdentity": name}})

    def patch(self, path: str, change: Object) -> None:
        self.connection.request("PATCH", f"{path}?fieldManager=kubelet", json.dumps(change),
                                {"Authorization": "Bearer token", "Content-Type": "application/strategic-merge-patch+json"})
        answer = self.connection.getresponse()
        text = answer.read()
        assert answer.status in (200, 404), text

    def container_status(self, spec: Object, step: int) -> Object:
        status = {"name": spec["name"], "image": spec["image"], "imageID": "", "ready": step in (2, 4), "restartCount": int(step > 2),
                  "started": step > 0, "state": {"waiting": {"reason": "ContainerCreating"}},
                  "volumeMounts": [{"name": m["name"], "mountPath": m["mountPath"]} for m in spec["volumeMounts"]]}
        if step > 0:
            status |= {"state": {"running": {"startedAt": now()}}, "containerID": f"containerd://{digits(64)}",
                       "imageID": self.image_ids.setdefault(spec["image"], f"{spec['image']}@sha256:{digits(64)}"),
                       "resources": spec["resources"], "allocatedResources": spec["resources"]["requests"]}
        return status

    def status(self, pod: Object, step: int) -> Object:
        """The steps: the containers are created, run, and are ready; then the first one restarts, and is ready again."""
        is_ready, host = step in (2, 4), self.addresses[pod["spec"]["nodeName"]]
        containers = [self.container_status(spec, step) for spec in pod["spec"]["containers"]]
        if step > 1:
            first = containers[0]
            containers = [{**old, "ready": is_ready} for old in pod["status"]["containerStatuses"]]
            if step == 3:
                ended = {"exitCode": 137, "reason": "OOMKilled", "finishedAt": now(), "containerID": containers[0]["containerID"]}
                containers[0] = {**first, "lastState": {"terminated": ended}}
        holds = {"Ready": is_ready, "ContainersReady": is_ready}
        status: Object = {"containerStatuses": containers}
        if step == 0:
            holds |= {"Initialized": True, "PodReadyToStartContainers": False}
            status |= {"hostIP": host, "hostIPs": [{"ip": host}], "startTime": now()}
        if step == 1:
            address = f"10.{dice.randrange(64, 128)}.{dice.randrange(256)}.{dice.randrange(1, 255)}"
            holds = {"PodReadyToStartContainers": True}
            status |= {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]}
        status["conditions"] = [{"type": kind, "status": str(value), "lastTransitionTime": now(),
                                 "reason": None if value else "ContainersNotReady"} for kind, value in holds.items()]
        return status

    def turn(self) -> bool:
        """Returns whether a pod has changed."""
        if time.monotonic() > self.renewed + 10:
            self.renewed = time.monotonic()
            for name in self.addresses:
                self.patch(f"{LEASES}/{name}", {"spec": {"leaseDurationSeconds": 40, "renewTime": now(f".{dice.randrange(10**6):06}")}})
        changed = False
        for pod in self.server.ask("GET", "/api/v1/pods")["items"]:
            meta = pod["metadata"]
            path, step = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}", self.steps.get(meta["uid"], 0)
            last_step = 4 if meta["uid"][0] in "0123" else 2  # a quarter of the pods restart a container
            if "deletionTimestamp" in meta:
                self.server.ask("DELETE", f"{path}?gracePeriodSeconds=0", expect=(200, 404))
            elif "nodeName" in pod["spec"] and step <= last_step:
                self.patch(f"{path}/status", {"status": self.status(pod, step)})
                self.steps[meta["uid"]] = step + 1
            else:
                continue
            changed = True
        return changed

    def work_until_quiet(self) -> None:
        changed_at = time.monotonic()
        while time.monotonic() < changed_at + 6 or not self.steps:
            if self.turn():
                changed_at = time.monotonic()
            time.sleep(2)


def run_workloads(server: ApiServer) -> None:
    """Creates the Deployments, and then rolls out a new version of every second one."""
    kubelets = Kubelets(server)
    sidecars = [container(name, count, []) for name, count in (("mesh-proxy", 20), ("log-shipper", 8), ("secrets-agent", 10))]
    for team in TEAMS:
        server.ask("POST", "/api/v1/namespaces", {"metadata": {"name": team}})
    paths = []
    for replicas in REPLICAS:
        folder, name = f"/apis/apps/v1/namespaces/{dice.choice(TEAMS)}/deployments", words(2)
        server.ask("POST", f"{folder}?fieldManager=helm", deployment(name, replicas, sidecars))
        paths.append(f"{folder}/{name}")
    kubelets.work_until_quiet()
    for path in paths[::2]:
        kubelets.patch(path, {"spec": {"template": {"metadata": {"annotations": {"checksum/config": digits(64)}}}}})
    kubelets.work_until_quiet()


def save_versions(store: EtcdLike, file: pathlib.Path) -> None:
    """Restarts the member without TLS, which the plain client lacks."""
    store.stop()
    store.scheme, store.flags = "http", []
    partial = file.with_name(f"{file.name}.partial")
    with open(partial, "wb") as out:
        for event in store.start().client().events(1):
            out.writelines(struct.pack("<I", len(field)) + field for field in (event.kv.key, event.kv.value))
    partial.rename(file)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", metavar="KUBE_BIN", help="the folder with Kubernetes' programs")
    parser.add_argument("file", metavar="FILE", type=pathlib.Path)
    arguments = parser.parse_args()
    store = EtcdLike(AS_ETCD).secure().start()
    server = ApiServer(arguments.programs, store)
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(server.kill)
        server.start("--etcd-compaction-interval=0", "--watch-cache=true", "--event-ttl=1h")
        server.start_controllers(cleanup, "--leader-elect=false", "--kube-api-qps=200")
        run_workloads(server)
    save_versions(store, arguments.file)


if __name__ == "__main__":
    main()
