"""docs/getting-started/helm.md under a real kubelet. helm_template_test.py has the cases that need no cluster."""

import http.client
import json
import re
import ssl
import sys
import unittest

from archive_rig import next_second
from cluster import eventually, run
from helm_rig import Node, enter_namespaces
from runbooks_rig import ROOT, Page

CHART = "packaging/helm/quorumd"
RELEASED = "7bfdd531"  # 0.7.0
PATIENCE = 300
# All members share one small node.
SMALL = """
topologyKey: ""
resources: {requests: {cpu: 10m, memory: 64Mi}}
config:
  log: {format: json}
  raft: {election_timeout: 2s, disk_stall: 20s}
  storage: {segment_bytes: 4MiB, reserve_bytes: 4MiB}
  history: {keep_revisions: 5000000}
"""
PLAIN = "image: {repository: registry.example/quorumd}" + SMALL
SECURE = PLAIN + "tls: {secret: db-tls}\n"
ARCHIVE = """
archive: {to: /var/backups, options: [--interval, 500ms]}
extraVolumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
extraVolumeMounts: [{name: backups, mountPath: /var/backups}]
"""
# Without runAsUser, the kubelet must find a number in the image.
USUAL = """
serviceMonitor: {enabled: true}
networkPolicy: {enabled: true}
serviceAccount: {create: true}
podSecurityContext: {runAsUser: null, runAsGroup: null}
"""
BACKUPS = {"metadata": {"name": "backups"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
# It stands in for the Prometheus Operator's definition, and checks no field.
MONITORS = {"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": {
    "group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def soon(holds):
    return eventually(holds, patience=PATIENCE, pause=1)


class Chart(unittest.TestCase):
    """The tests share the node. Each has the release `db`, whose values are in db.yaml."""

    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        cls.addClassCleanup(cls.node.close)
        cls.node.env |= {"ROOT_PASSWORD": "sesame", "APP_PASSWORD": "secret", "NEW_PASSWORD": "changed"}
        user = re.search(r"^USER (\S+)", (ROOT / "Dockerfile").read_text(), re.M)[1]
        version = cls.node.sh("quorumd version").stdout.split()[1]
        tags = (version, "0.7.0")  # the released chart gets today's program too
        cls.node.add_image([f"registry.example/quorumd:{tag}" for tag in tags], "quorumd sh cat sleep test touch".split(), {"User": user})
        cls.node.api.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", MONITORS)
        cls.node.sh("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        soon(lambda: cls.node.sh("kubectl get servicemonitors"))

    def setUp(self):
        self.sh, self.page = self.node.sh, Page.read("getting-started/helm.md")
        self.node.add_volumes(20)
        self.client, self.keys = "quorumd --endpoint db.default.svc:2379", 0

    def run(self, result=None):
        """Shows the pods after a failure, and only then removes the release."""
        before = len(result.errors) + len(result.failures)
        super().run(result)
        if len(result.errors) + len(result.failures) > before:
            print(self.node.describe(), file=sys.stderr)
        self.node.sh("""helm uninstall db --ignore-not-found; kubectl delete statefulsets,jobs,pods,pvc,secrets --all
                        rm -rf ./*.crt ./*.key released shop""")

    def secure(self):
        """Makes the page's Secrets."""
        self.sh(self.page.take("Install").partition("helm install")[0])
        self.client += " --cacert ca.crt"

    def install(self, values, options="", chart=CHART):
        self.node.write("db.yaml", values)
        self.sh(f"helm install db {chart} -f db.yaml {options}")

    def upgrade(self, options=""):
        self.sh(f"helm upgrade db {CHART} -f db.yaml {options}")

    def refuses(self, command, reason):
        """The command fails, says why, and leaves the StatefulSet as it is."""
        before = self.node.get("statefulset db")["spec"]
        done = self.sh(command, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(reason, done.stdout + done.stderr)
        self.assertEqual(self.node.get("statefulset db")["spec"], before)

    def refuses_upgrade(self, values, reason):
        self.refuses(f"helm upgrade db {CHART} -f db.yaml --set '{values}'", reason)

    def admin(self, words):
        return self.sh(f"kubectl exec db-0 -- quorumd --timeout 30s {words}").stdout

    def lose_volumes(self, *pods):
        self.sh(f"kubectl delete pvc --wait=false {' '.join(f'data-{pod}' for pod in pods)}; kubectl delete pod {' '.join(pods)}")

    def hold_rollout_at(self, ordinal):
        """Pods below this one keep their revision."""
        patch = {"spec": {"updateStrategy": {"rollingUpdate": {"partition": ordinal}}}}
        self.sh(f"kubectl patch statefulset db -p '{json.dumps(patch)}'")

    def pod_ids(self):
        return {p["metadata"]["name"]: p["metadata"]["uid"] for p in self.node.get("pods -l app.kubernetes.io/name=quorumd")["items"]}

    def serves(self, voters):
        """The rollout has ended, and the service has every key that it ever took. Then it takes one more."""
        def is_rolled_out():
            found = self.node.get("statefulset db")
            status = found["status"]
            assert status["observedGeneration"] == found["metadata"]["generation"], status
            assert [status.get(count) for count in ("replicas", "updatedReplicas", "readyReplicas")] == [voters] * 3, status
            members = self.admin("member list")
            assert len(re.findall(r" voter .* yes ", members)) == len(members.splitlines()) - 1 == voters, members
            return True
        soon(is_rolled_out)
        self.assertEqual(soon(lambda: self.sh(f"{self.client} get /app/ --prefix --keys-only")).stdout.split(),
                         [f"/app/{n:02}" for n in range(self.keys)])
        soon(lambda: self.sh(f"{self.client} put /app/{self.keys:02} v"))
        self.keys += 1

    def test_the_life_of_a_release(self):
        page = self.page
        self.node.write("db.yaml", page.take("Install", "yaml") + SMALL + USUAL)
        self.sh(f"helm lint --strict {CHART} -f db.yaml")
        self.assertIn("db.default.svc:2379", self.sh(page.take("Install")).stdout)
        self.sh("kubectl get servicemonitor/db networkpolicy/db serviceaccount/db")
        anonymous = f"{self.client} --cacert ca.crt"
        self.client = f"{anonymous} --user app:secret"
        self.serves(3)
        self.assertIn("permission denied", self.sh(f"{self.client} --timeout 30s put other v", check=False).stderr)
        self.assertIn("names no user", self.sh(f"{anonymous} --timeout 30s get /app/00", check=False).stderr)
        for path, status in (("/metrics", 200), ("/debug/pprof/heap?seconds=1", 403)):
            connection = http.client.HTTPConnection("db-0.db-members.default.svc", 2381, timeout=60)
            self.addCleanup(connection.close)
            connection.request("GET", path)
            self.assertEqual(connection.getresponse().status, status)

        pods = self.pod_ids()
        self.upgrade("--set replicas=5")
        self.serves(5)
        self.refuses_upgrade("replicas=4", "quorumd member remove db-4")
        self.sh(page.take("Scale"))
        self.serves(3)
        self.upgrade("--set replicas=4")
        self.serves(4)
        self.admin("member remove db-3")
        self.sh("helm rollback db")
        self.serves(3)
        self.assertEqual(self.pod_ids(), pods)
        self.refuses_upgrade("replicas=4", "kubectl delete pvc data-db-3")
        self.sh("kubectl delete pvc data-db-3")

        self.lose_volumes("db-1")
        self.serves(3)

        self.sh(page.take("Change a password"))
        soon(lambda: "password" in self.sh(f"{self.client} get /app/00", check=False).stderr)
        self.client = f"{anonymous} --user app:changed"
        self.sh("""quorumd cert renew db
                   kubectl create secret generic db-tls --from-file=ca.crt --from-file=tls.crt=db.crt --from-file=tls.key=db.key \\
                     --dry-run=client -o yaml | kubectl replace -f -""")
        renewed = (self.node.folder / "db.crt").read_text()
        for n in range(3):
            soon(lambda n=n: ssl.get_server_certificate((f"db-{n}.db-members.default.svc", 2379), timeout=10) in renewed)
        self.serves(3)

        self.sh(page.take("Grow the volumes"))
        self.serves(3)
        claims = self.node.get("pvc")["items"] + self.node.get("statefulset db")["spec"]["volumeClaimTemplates"]
        self.assertEqual([claim["spec"]["resources"]["requests"]["storage"] for claim in claims], ["32Gi"] * 4)
        with page:
            page.take("Archive and restore")  # test_restores runs it
            page.take("Follow another store")  # and test_a_standby_takes_over_from_another_release this

    def test_a_standby_takes_over_from_another_release(self):
        self.secure()
        self.sh("""quorumd cert issue old --host old.default.svc --host '*.old-members.default.svc'
                   kubectl create secret generic old-tls --from-file=ca.crt --from-file=tls.crt=old.crt --from-file=tls.key=old.key""")
        self.node.write("db.yaml", self.page.take("Install", "yaml") + SMALL)
        self.addCleanup(self.sh, "helm uninstall old")
        self.sh(f"helm install old {CHART} -f db.yaml --set tls.secret=old-tls,autoJoin=false,replicas=1 --wait")
        self.client += " --user app:secret"
        old = self.client.replace("db.default", "old.default")
        soon(lambda: self.sh(f"{old} put /app/00 v"))
        self.keys = 1

        self.node.write("db.yaml", SECURE)
        self.sh(self.page.take("Follow another store"))
        self.sh("kubectl rollout status statefulset/db --timeout 5m")
        soon(lambda: self.sh(f"{self.client} get /app/00 --stale"))
        self.sh("kubectl delete pod db-0 db-1; kubectl rollout status statefulset/db --timeout 5m")
        self.upgrade("--reuse-values")
        soon(lambda: self.admin("standby promote"))
        self.assertIn("is a standby", self.sh(f"{old} put /app/late v", check=False).stderr)
        self.serves(3)
        self.upgrade()
        self.serves(3)

    def test_restores(self):
        self.secure()
        self.node.api.ask("POST", "/api/v1/namespaces/default/persistentvolumeclaims", BACKUPS)
        self.install(self.page.take("Install", "yaml") + SMALL + ARCHIVE)
        self.client += " --user app:secret"
        self.serves(3)
        soon(lambda: "revision 2," in self.admin("archive verify --from /var/backups"))
        then = next_second()
        self.serves(3)
        soon(lambda: "revision 3," in self.admin("archive verify --from /var/backups"))
        soon(lambda: "/app/01" in self.admin("get /app/ --prefix --stale"))

        self.lose_volumes("db-1", "db-2")
        for pod in ("db-1", "db-2"):
            soon(lambda pod=pod: "join_delayed" in self.sh(f"kubectl logs {pod}").stdout)
            self.assertEqual([c["ready"] for c in self.node.get(f"pod {pod}")["status"]["containerStatuses"] if c["name"] == "quorumd"], [False])
        self.admin("snapshot save --stale /var/backups/survivor")

        commands = self.page.take("Archive and restore")
        for source, replicas, self.keys in (("file=/var/backups/survivor", 3, 2), (f"time={then}", 1, 1)):
            restore, uninstall, install = commands.replace("time=2027-01-31T17:00:05Z", source).splitlines()
            self.sh(f"{uninstall}\nkubectl delete pvc -l app.kubernetes.io/instance=db\n{restore} --set replicas={replicas}")
            self.sh("kubectl delete pod db-0")  # its successor must not restore again
            soon(lambda: self.sh("kubectl wait --for=condition=Ready pod/db-0"))
            self.sh(f"{uninstall}\n{install} --set replicas={replicas}")
            self.serves(replicas)

    def test_members_leave_before_a_rollback_or_it_is_refused(self):
        self.secure()
        self.install(SECURE + "autoJoin: true", "--set replicas=1")
        self.serves(1)
        self.upgrade()
        self.serves(3)
        self.refuses("helm rollback db", "quorumd member remove db-1 db-2")
        self.sh("helm rollback db 2")
        self.serves(3)
        for words in ("user add root:unknown-to-the-hook", "auth enable"):
            self.admin(words)
        self.client += " --user root:unknown-to-the-hook"
        self.refuses("helm rollback db 1", "or name the running revision")
        self.sh("helm rollback db 2")
        self.refuses_upgrade("replicas=1", "quorumd member remove db-1")

        self.upgrade("--set replicas=1 --no-hooks")
        soon(lambda: list(self.pod_ids()) == ["db-0"])
        self.upgrade()
        self.serves(3)

        self.admin("member remove db-1 db-2")
        for n in (1, 2):
            soon(lambda n=n: self.node.get(f"pod db-{n}")["status"]["containerStatuses"][0]["lastState"]["terminated"]["exitCode"] == 70)
        self.sh("helm rollback db 1")
        self.serves(1)

    def test_a_faulty_upgrade_can_be_undone(self):
        self.secure()
        self.install(SECURE + "autoJoin: true")
        self.serves(3)
        for repair in ("helm rollback db", f"helm upgrade db {CHART} -f db.yaml"):
            self.sh(f"helm upgrade db {CHART} --set image.tag=typo,image.pullPolicy=Never")  # without db.yaml
            soon(lambda: self.node.get("pod db-2")["spec"]["containers"][0]["image"].endswith("typo"))
            self.sh(repair)
            self.serves(3)

        self.upgrade("--set replicas=0")
        soon(lambda: not self.pod_ids())
        self.refuses_upgrade("replicas=1", "without its pod")
        self.upgrade()
        self.serves(3)

    def test_without_auto_join_no_change_costs_the_majority_or_begins_another_cluster(self):
        self.secure()
        self.install(SECURE)
        self.serves(3)
        self.lose_volumes("db-0")
        soon(lambda: self.node.get("statefulset db")["status"]["readyReplicas"] == 2)
        self.refuses_upgrade("podLabels.a=b", "db-0 is down, so the restart of db-2")
        self.upgrade()  # it restarts nothing
        self.sh("kubectl exec db-1 -- quorumd member replace db-0 --no-wait")
        self.serves(3)
        self.upgrade("--set replicas=0,autoJoin=true")
        soon(lambda: not self.pod_ids())
        self.upgrade()
        self.serves(3)
        self.admin("member remove db-1 db-2")
        self.refuses_upgrade("replicas=1", "needs autoJoin")
        self.upgrade("--set replicas=1,autoJoin=true")
        self.serves(1)
        self.sh("kubectl delete pvc data-db-1 data-db-2")
        self.refuses("helm rollback db 1", "could begin another cluster")
        self.sh("helm uninstall db --cascade foreground; kubectl wait --for=delete statefulset/db --timeout 5m")
        self.assertIn("could begin another cluster", self.sh(f"helm install db {CHART} -f db.yaml", check=False).stderr)

    def test_auto_join_needs_an_upgrade_that_can_end(self):
        self.secure()
        self.install(SECURE)
        self.serves(3)
        self.refuses_upgrade("replicas=5", "needs autoJoin")
        self.refuses_upgrade("replicas=5,autoJoin=true", "Set autoJoin in an upgrade of its own")
        self.refuses_upgrade("name=other", "Keep name=db")
        self.refuses_upgrade("restore.file=f", "needs 'helm install'")

        self.lose_volumes("db-2")
        self.refuses_upgrade("autoJoin=true", "quorumd member replace db-2 --no-wait")
        self.admin("member replace db-2 --no-wait")
        self.hold_rollout_at(1)
        self.upgrade("--set autoJoin=true")
        self.refuses_upgrade("replicas=4,autoJoin=true", "db-0 has not restarted with autoJoin")
        self.hold_rollout_at(0)
        self.serves(3)
        self.upgrade("--set autoJoin=true,replicas=4")
        self.serves(4)

    def released_chart(self):
        if run(["git", "-C", str(ROOT), "cat-file", "-e", RELEASED], check=False).returncode != 0:
            self.skipTest("a shallow clone lacks the chart of 0.7.0")
        self.sh(f"mkdir released; git -C {ROOT} archive {RELEASED}:{CHART} | tar -x -C released")
        return "released"

    def objects(self):
        found = self.node.get("statefulsets,services,configmaps,pdb,pvc")["items"]
        return {(o["kind"], o["metadata"]["name"]): o["metadata"]["uid"] for o in found}

    def test_an_upgrade_from_0_7_0_keeps_names_and_data(self):
        self.secure()
        self.install(self.page.take("Install", "yaml") + SMALL, chart=self.released_chart())
        self.client += " --user app:secret"
        self.serves(3)
        objects = self.objects()
        self.sh(f"helm upgrade db {CHART} --reuse-values")
        self.serves(3)
        self.assertEqual(self.objects(), objects)

    def test_a_subchart_keeps_its_names_or_leaves_the_service_to_its_parent(self):
        values = "quorumd:" + ("\n" + PLAIN + "replicas: 1").replace("\n", "\n  ")
        self.node.write("shop/Chart.yaml", {"apiVersion": "v2", "name": "db", "version": "1.0.0"})
        self.sh(f"mkdir shop/charts; cp -r {self.released_chart()} shop/charts/quorumd")
        self.install(values, chart="shop")
        self.serves(1)
        objects = self.objects()
        self.sh(f"rm -r shop/charts/quorumd; cp -r {CHART} shop/charts; helm upgrade db shop -f db.yaml")
        self.serves(1)
        self.assertEqual(self.objects(), objects)
        self.refuses("helm upgrade db shop -f db.yaml --set quorumd.name=other", "Keep name=db")

        self.sh("helm uninstall db --cascade foreground; kubectl wait --for=delete statefulset/db --timeout 5m")
        self.node.write("shop/templates/service.yaml", {
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"}, "spec": {"selector": {"app": "shop"}, "ports": [{"port": 80}]}})
        self.install(values, chart="shop")
        self.sh("helm upgrade db shop -f db.yaml")
        self.client = "quorumd --endpoint db-quorumd.default.svc:2379"
        self.serves(1)
        self.assertEqual(self.node.get("service db")["spec"]["selector"], {"app": "shop"})


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()
