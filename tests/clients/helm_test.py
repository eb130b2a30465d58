"""docs/getting-started/helm.md, with Helm, a real API server, and pods that are processes."""

import contextlib
import json
import os
import shutil
import sys
import unittest

from archive_rig import next_second
from cluster import QUORUMD, eventually, need, run
from etcd_like import AS_ETCD, EtcdLike
from helm_rig import Pod
from runbooks_rig import ROOT, Page, enter_namespaces

sys.path.append(str(ROOT / "tests/kubernetes"))
from api_server import ApiServer  # pylint: disable=wrong-import-position

HELM, KUBERNETES = ROOT / "build/helm/bin", ROOT / "build/kubernetes-1.34/bin"
CHART = "packaging/helm/quorumd"
MORE_VALUES = """
serviceMonitor: {enabled: true}
config: {log: {format: json}, storage: {segment_bytes: 4MiB}, history: {keep_revisions: 5000000}}
archive: {to: /var/backups, options: [--interval, 500ms]}
extraVolumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
extraVolumeMounts: [{name: backups, mountPath: /var/backups}]
"""
# It stands in for the Prometheus Operator's definition, and checks no field.
MONITORS = {"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": {
    "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}
# The controller of StatefulSets would create it.
CLAIM = {"metadata": {"name": "data-db-0"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
CLIENT = "quorumd --endpoint db-0.db-members.default.svc:2379 --cacert /etc/quorumd-tls/ca.crt"


class Chart(unittest.TestCase):
    def setUp(self):
        store = EtcdLike(AS_ETCD, 1).secure().start()
        self.addCleanup(store.close)
        self.folder, self.api, self.pods = store.folder, ApiServer(KUBERNETES, store), {}
        self.api.start()
        self.addCleanup(self.api.kill)
        (self.folder / "packaging").symlink_to(ROOT / "packaging")
        (self.folder / "quorumd").symlink_to(os.path.abspath(QUORUMD))
        self.sh(f"""kubectl config set-cluster c --server=https://{store.ip}:{self.api.port} --certificate-authority=tls/ca.crt
                    kubectl config set-credentials u --token=token
                    kubectl config set-context c --cluster=c --user=u; kubectl config use-context c
                    kubectl label namespace default pod-security.kubernetes.io/warn=restricted""")
        self.api.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", MONITORS)
        eventually(lambda: self.sh("kubectl get servicemonitors"))

    def sh(self, commands, **how):
        return run(["sh", "-ec", f"cd {self.folder}\n{commands}"], **how, env={
            "PATH": f"{self.folder}:{HELM}:{KUBERNETES}:{os.environ['PATH']}", "HOME": str(self.folder), "NO_PROXY": "*",
            "KUBECONFIG": str(self.folder / "kubeconfig"), "ROOT_PASSWORD": "sesame", "APP_PASSWORD": "secret"})

    def start(self, *ordinals, ready=True):
        for n in ordinals:
            self.pods[n] = Pod(self.api, "db", n, self.folder / "claims")
        for n in ordinals if ready else ():
            self.pods[n].wait_until_ready()

    def delete(self, *ordinals, claims=False):
        for n in ordinals:
            self.pods.pop(n).__exit__(sys.exc_info()[0])
            if claims:
                shutil.rmtree(self.folder / f"claims/data-db-{n}")

    @contextlib.contextmanager
    def running(self, replicas=3):
        try:
            self.start(*range(replicas))
            yield
        finally:
            self.delete(*self.pods)

    def has_voters(self, count):
        eventually(lambda: self.pods[0].exec("quorumd member list -w json").count('"voter"') == count, pause=0.5)

    def test_the_life_of_a_release(self):
        page = Page.read("getting-started/helm.md")
        (self.folder / "db.yaml").write_text(page.take("Install", "yaml") + MORE_VALUES)
        self.sh(f"helm lint --strict {CHART} -f db.yaml")
        self.assertNotIn("arning", self.sh(page.take("Install")).stderr)
        self.sh("kubectl get servicemonitor db")
        with self.running():
            self.pods[0].exec(f"{CLIENT} --user app:secret put /app/k before")
            self.assertIn("permission denied", self.pods[0].exec(f"{CLIENT} --user app:secret put other v"))
            self.assertNotEqual(self.pods[0].exec(f"{CLIENT} get /app/k"), "before")
            self.sh(f"helm upgrade db {CHART} -f db.yaml --set replicas=4")
            self.start(3)
            self.has_voters(4)
            for value, said in (("replicas=2", "one at a time"), ("auth.users[0].read[0]=/app/", "a prefix twice"),
                                ("auth.users[1].name=app", "app twice"), ("auth.users[0].read[0]=7", "in quotes"),
                                ("auth.users[0].name=7", "name 7 in quotes"), ("auth.users[0].read=/a", "must be a list")):
                self.assertIn(said, self.sh(f"helm upgrade db {CHART} -f db.yaml --set '{value}'", check=False).stderr)
            for n, is_lost in ((1, False), (2, True)):
                self.delete(n, claims=is_lost)
                self.start(n)
                self.has_voters(4)
                self.assertEqual(self.pods[n].exec("quorumd get /app/k --stale"), "before")
            eventually(lambda: "state of" in self.pods[0].exec("quorumd archive verify --from /var/backups"))
            then = next_second()
            self.pods[0].exec("quorumd put /app/k after")
            eventually(lambda: "revision 3," in self.pods[0].exec("quorumd archive verify --from /var/backups"))
            self.delete(1, 2, 3, claims=True)
            self.start(1, 2, 3, ready=False)
            for n in (1, 2, 3):
                eventually(lambda n=n: "join_delayed" in self.pods[n].sh("cat /run/journal") and self.pods[n].passes("livenessProbe"))
                self.assertFalse(self.pods[n].passes("readinessProbe"))
            self.assertIn("up to entry", self.pods[0].exec("quorumd snapshot save --stale /var/backups/survivor"))
            self.delete(*self.pods, claims=True)
        # No controller runs that Helm could wait for.
        restore, uninstall, install = (line.split(" --wait")[0] for line in page.take("Archive and restore").splitlines())
        for source, value, replicas in ((f"time={then}", "before", 3), ("file=/var/backups/survivor", "after", 3),
                                        (f"time={then}", "before", 1)):
            self.sh(f"{uninstall}; {restore.replace('time=2027-01-31T17:00:05Z', source)} --set replicas={replicas}")
            with self.running(replicas):
                self.delete(0)
                self.start(0)
                if replicas == 1:
                    self.api.ask("POST", "/api/v1/namespaces/default/persistentvolumeclaims", CLAIM)
                self.sh(f"{uninstall}; {install} --set replicas={replicas}")
            with self.running(replicas):
                self.assertEqual(self.pods[replicas - 1].exec(f"{CLIENT} --user app:secret get /app/k"), value)
                self.delete(*self.pods, claims=True)

    def test_the_defaults_run_and_mistakes_are_refused(self):
        self.assertIn("without autoJoin", self.sh(f"helm install db {CHART} --set replicas=1,autoJoin=true,tls.secret=s", check=False).stderr)
        self.sh(f"helm install db {CHART}")
        self.assertIn(json.loads(self.sh("helm list -o json").stdout)[0]["app_version"], run([QUORUMD, "version"]).stdout)
        with self.running():
            self.has_voters(3)
        for value, said in (("replicas=4", "needs autoJoin"), ("autoJoin=true", "needs tls.secret"),
                            ("restore.file=f", "needs 'helm install'"), ("auth.users[0].name=a", "needs auth.secret")):
            self.assertIn(said, self.sh(f"helm upgrade db {CHART} --set '{value}'", check=False).stderr)


if __name__ == "__main__":
    need("unshare", "ip", "curl", HELM / "helm", KUBERNETES / "kube-apiserver")
    enter_namespaces()
    run("ip link set lo up".split())
    unittest.main()
