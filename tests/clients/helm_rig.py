"""One real Kubernetes node, with quorumd as its store, in network, mount, PID and UTS namespaces of its own.

It changes no control group and no sysctl of the machine, so resource limits have no effect. Its files are in memory.
Its processes and mounts end with the namespaces.
"""

import hashlib
import json
import os
import pathlib
import re
import resource
import shutil
import socket
import subprocess
import sys
import tempfile

from cluster import QUORUMD, eventually, need, run
from etcd_like import AS_ETCD, EtcdLike
from runbooks_rig import ROOT

sys.path.append(str(ROOT / "tests/kubernetes"))
from api_server import ApiServer  # pylint: disable=wrong-import-position

HELM, KUBERNETES, COREDNS = (ROOT / "build" / name / "bin" for name in ("helm", "kubernetes-1.34", "coredns"))
CNI = pathlib.Path("/usr/lib/cni")
NODE_IP, PODS, SERVICES = "10.244.0.1", "10.244.0.0/24", "198.51.100.0/24"
SANDBOX_IMAGE = "registry.example/pause:1"
# The kubelet would set these for the whole machine. It finds files with the values that it wants instead.
SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
           "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000}


def enter_namespaces():
    """Starts this program again under a shell that is the first process, and that reaps the containers' orphans."""
    if "HELM_OWN_NAMESPACES" in os.environ:
        return
    need("unshare", "ip", "containerd", "ctr", "runc", "iptables", CNI / "bridge", HELM / "helm", KUBERNETES / "kubelet",
         COREDNS / "coredns")
    unshare = ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--mount-proc", "--kill-child"]
    if run([*unshare, "true"], check=False).returncode != 0:
        print("a kubelet needs root")
        sys.exit(77)
    env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    os.execvpe("unshare", [*unshare, "sh", "-c", '"$@"; exit $?', "sh", *sys.orig_argv], {**env, "HELM_OWN_NAMESPACES": "1"})


def mount(*words):
    run(["mount", "--no-mtab", *map(str, words)])


def cover(path, text):
    """Hides a file under one with this text."""
    with tempfile.NamedTemporaryFile("w", delete=False) as file:
        file.write(text)
    mount("--bind", file.name, path)


def isolate_from_machine():
    assert os.getppid() == 1 and "HELM_OWN_NAMESPACES" in os.environ, "call enter_namespaces() first"
    for folder in ("/run", "/var/log", "/var/lib"):
        mount("-t", "tmpfs", "none", folder)
    tempfile.tempdir = "/run"
    for folder in ("/proc/sys/vm", "/proc/sys/kernel"):
        mount("--bind", folder, folder)
        mount("-o", "remount,bind,ro", folder)
    for name, value in SYSCTLS.items():
        cover(f"/proc/sys/{name}", f"{value}\n")
    for line in pathlib.Path("/proc/mounts").read_text().splitlines():
        _, folder, kind, *_ = line.split()
        if kind.startswith("cgroup") or folder in ("/sys", "/sys/fs/cgroup"):
            mount("-o", "remount,bind,ro", folder)
    socket.sethostname("node1")
    cover("/etc/hosts", f"127.0.0.1 localhost\n{NODE_IP} node1\n")
    cover("/etc/resolv.conf", f"nameserver {NODE_IP}\nsearch cluster.local\noptions ndots:5\n")
    mount("--make-rshared", "/")
    for command in ("link set lo up", "link add cni0 up type bridge", f"address add {NODE_IP}/24 dev cni0",
                    f"route add {SERVICES} dev cni0"):
        run(["ip", *command.split()])
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


class Node:
    """Commands run in `folder`, where `packaging` is the project's. The node's address reaches pods and services."""

    def __init__(self):
        isolate_from_machine()
        self.store = EtcdLike(AS_ETCD, 1, ["--election-timeout=5000"]).secure().start()
        self.folder, self.api = self.store.folder, ApiServer(KUBERNETES, self.store)
        self.processes, self.volumes = {}, 0
        (self.folder / "packaging").symlink_to(ROOT / "packaging")
        self.write("bin/runc", f'#!/bin/sh\nexec {shutil.which("runc")} --rootless=true "$@"\n').chmod(0o755)  # uses no control group
        shutil.copy(QUORUMD, self.folder / "bin/quorumd")
        self.env = {"PATH": f"{self.folder}/bin:{HELM}:{KUBERNETES}:{COREDNS}:{os.environ['PATH']}", "HOME": str(self.folder),
                    "KUBECONFIG": str(self.folder / "kubeconfig")}
        self.start_control_plane()
        self.start_containerd()
        self.start_kubelet()

    def write(self, name, content):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content if isinstance(content, str) else json.dumps(content))
        return file

    def sh(self, commands, **how):
        return run(["sh", "-ec", f"cd {self.folder}\n{commands}"], env=self.env, timeout=600, **how)

    def get(self, what):
        """The result of `kubectl get`."""
        return json.loads(self.sh(f"kubectl get -o json {what}").stdout)

    def spawn(self, command):
        name = command.split()[0]
        with open(self.folder / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(command.split(), cwd=self.folder, env={**os.environ, **self.env}, stdout=log, stderr=log)

    def start_control_plane(self):
        self.api.start("--watch-cache=true", "--etcd-compaction-interval=5m", "--event-ttl=1h")
        self.sh(f"""kubectl config set-cluster c --server=https://{self.store.ip}:{self.api.port} --certificate-authority=tls/ca.crt
                    kubectl config set-credentials u --token=token
                    kubectl config set-context c --cluster=c --user=u; kubectl config use-context c""")
        self.spawn(f"""kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file tls/ca.crt
                       --service-account-private-key-file tls/root.key --flex-volume-plugin-dir {self.folder}/flex
                       --node-monitor-grace-period 10m --pvclaimbinder-sync-period 2s""")
        # The scheduler can miss that a claim has got its volume, and would then try again only after five minutes.
        self.spawn("kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --pod-max-in-unschedulable-pods-duration 5s")
        self.write("Corefile", f".:53 {{\n bind {NODE_IP}\n kubernetes cluster.local {{\n  kubeconfig kubeconfig\n  ttl 1\n }}\n}}\n")
        self.spawn("coredns -conf Corefile")
        self.api.ask("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": True})

    def start_containerd(self):
        self.write("cni/pods.conflist", {"cniVersion": "0.4.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "cni0", "isGateway": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "subnet": PODS, "routes": [{"dst": SERVICES}]}}]})
        self.write("containerd.toml", f"""
            version = 2
            disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
            [plugins."io.containerd.grpc.v1.cri"]
            sandbox_image = "{SANDBOX_IMAGE}"
            disable_cgroup = true
            disable_apparmor = true
            restrict_oom_score_adj = true
            cni = {{bin_dir = "{CNI}", conf_dir = "{self.folder}/cni"}}""")
        self.spawn("containerd --config containerd.toml")
        eventually(lambda: self.sh("ctr version"), patience=120)
        self.add_image([SANDBOX_IMAGE], ["sleep"], {"Cmd": ["sleep", "infinity"]})

    def start_kubelet(self):
        self.write("kubelet.json", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "featureGates": {"KubeletInUserNamespace": True}, "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
            "failSwapOn": False, "oomScoreAdj": 0, "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
            "imageGCHighThresholdPercent": 100, "evictionHard": {"nodefs.available": "0%"}, "localStorageCapacityIsolation": False,
            "clusterDNS": [NODE_IP], "clusterDomain": "cluster.local", "syncFrequency": "10s", "volumePluginDir": f"{self.folder}/flex",
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"}})
        self.spawn(f"kubelet --config kubelet.json --kubeconfig kubeconfig --node-ip {NODE_IP}")
        self.spawn(f"""kube-proxy --kubeconfig kubeconfig --cluster-cidr {PODS} --oom-score-adj 0 --conntrack-max-per-core 0
                       --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0""")
        eventually(lambda: self.sh("kubectl wait --for=condition=Ready node/node1; kubectl get serviceaccount default"),
                   patience=180, pause=1)

    def add_image(self, names, programs, config):
        """An image of these programs of the machine, with their libraries."""
        folder = pathlib.Path(tempfile.mkdtemp())
        for program in programs:
            path = shutil.which(program, path=self.env["PATH"])
            run(["install", "-D", path, f"{folder}/root/usr/bin/{program}"])
            for library in re.findall(r"/\S+", run(["ldd", path]).stdout):
                run(["install", "-D", library, f"{folder}/root{library}"])
        run(["tar", "-C", f"{folder}/root", "-cf", f"{folder}/layer.tar", "."])
        layer = hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()
        architecture = run(["dpkg", "--print-architecture"]).stdout.strip()
        self.write(folder / "config.json", {"architecture": architecture, "os": "linux", "config": {"Env": ["PATH=/usr/bin"], **config},
                                            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{layer}"]}})
        self.write(folder / "manifest.json", [{"Config": "config.json", "RepoTags": names, "Layers": ["layer.tar"]}])
        self.sh(f"tar -C {folder} -c manifest.json config.json layer.tar | ctr --namespace k8s.io images import -")
        shutil.rmtree(folder)

    def add_volumes(self, count):
        """Each is empty, and serves one claim."""
        for _ in range(count):
            self.volumes += 1
            folder = self.folder / f"volumes/{self.volumes}"
            folder.mkdir(parents=True)
            anywhere = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
            self.api.ask("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{self.volumes}"}, "spec": {
                "storageClassName": "local", "capacity": {"storage": "16Gi"}, "accessModes": ["ReadWriteOnce"],
                "local": {"path": str(folder)}, "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}}}})

    def describe(self):
        """The state of the pods, for the report of a failure."""
        return self.sh("""kubectl get pods,pvc -o wide; kubectl events | tail -n 20
                          for pod in $(kubectl get pods -o name); do kubectl logs $pod --all-containers --prefix --tail 8 || true; done""",
                       check=False).stdout

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
        self.api.kill()
        self.store.close()
