"""The chart under `helm template`, as Argo CD renders it: every run is an installation, and no cluster answers."""

import collections
import json
import pathlib
import shutil
import tempfile
import unittest

from cluster import QUORUMD, need, run
from runbooks_rig import ROOT

HELM, CHART = ROOT / "build/helm/bin/helm", ROOT / "packaging/helm/quorumd"
need(HELM, "/usr/lib/python3/dist-packages/yaml")

import yaml  # pylint: disable=wrong-import-position

MEMBERS = {"app.kubernetes.io/name": "quorumd", "app.kubernetes.io/instance": "db"}
EVERY_OBJECT = {"serviceMonitor": {"enabled": True}, "networkPolicy": {"enabled": True}, "serviceAccount": {"create": True}}


class Template(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="quorumd-helm-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def helm(self, *words, values=None, **how):
        return run([str(HELM), *map(str, words), "-f", "-"], stdin=json.dumps(values or {}),
                   env={"HOME": str(self.folder), "KUBECONFIG": "/dev/null"}, **how)

    def render(self, values=None, chart=CHART):
        """The objects by kind and name. No two have the same."""
        objects = [o for o in yaml.safe_load_all(self.helm("template", "db", chart, values=values).stdout) if o]
        keys = [(o["kind"], o["metadata"]["name"]) for o in objects]
        self.assertEqual([key for key, count in collections.Counter(keys).items() if count > 1], [])
        return dict(zip(keys, objects))

    def pod(self, kind, values):
        return next(o for o in self.render(values).values() if o["kind"] == kind)["spec"]["template"]

    def refuses(self, setting, reason):
        done = self.helm("template", "db", CHART, "--set", setting, check=False)
        self.assertIn(reason, done.stderr, setting)
        self.assertNotEqual(done.returncode, 0)

    def parent(self, *aliases, name="db"):
        """A chart that names its objects after the release, and has quorumd under each alias."""
        parent = self.folder / name
        shutil.copytree(CHART, parent / "charts/quorumd")
        dependencies = [{"name": "quorumd", "version": "*", "alias": alias, "condition": f"{alias}.enabled"} for alias in aliases]
        (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": name, "version": "1.0.0", "dependencies": dependencies}))
        (parent / "templates").mkdir()
        for kind in ("Service", "ConfigMap", "ServiceAccount", "PodDisruptionBudget", "NetworkPolicy", "ServiceMonitor"):
            (parent / f"templates/{kind}.yaml").write_text(json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": "db"}}))
        return parent

    def test_the_default_image_has_the_version_of_the_program(self):
        version = run([QUORUMD, "version"]).stdout.split()[1]
        self.assertEqual(self.pod("StatefulSet", {})["spec"]["containers"][0]["image"], f"quorumd:{version}")

    def test_only_one_replica_with_auto_join_bootstraps(self):
        for replicas, joins, bootstraps in ((1, True, True), (1, False, False), (3, True, False)):
            files = self.render({"replicas": replicas, "autoJoin": joins, "tls": {"secret": "t"}})["ConfigMap", "db"]["data"]
            self.assertEqual("bootstrap.sh" in files, bootstraps)

    def test_the_claim_template_has_what_the_api_server_would_add(self):
        claim, = self.render()["StatefulSet", "db"]["spec"]["volumeClaimTemplates"]
        self.assertEqual((claim.get("apiVersion"), claim.get("kind")), ("v1", "PersistentVolumeClaim"))

    def test_unknown_values_are_refused(self):
        for name in ("auth.enabled", "tls.existingSecret", "replicaCount", "fullnameOverride", "storage.storageClass", "archive.keep",
                     "networkPolicy.enable", "image.registry"):
            self.refuses(f"{name}=true", name.split(".")[-1])

    def test_mistakes_are_refused(self):
        user = "auth.secret=s,auth.users[0].name=app,auth.users[0].readwrite[0]=/app/,auth.users"
        for setting, reason in (("autoJoin=true", "needs tls.secret"), ("auth.users[0].name=a", "needs auth.secret"),
                                ("replicas=16", "at most 15"), ("replicas=three", "replicas"), ("replicas=null", "replicas"),
                                ("networkPolicy.enabled=true,networkPolicy.clients=null", "needs a list"),
                                ("image.pullPolicy=always", "pullPolicy"), ("standby.from=a,auth.secret=s", "after the promotion"),
                                ("serviceAccount.annotations.a=b", "needs serviceAccount.create"),
                                (f"{user}[0].read[0]=/app/", "a prefix twice"), (f"{user}[1].name=app", "app twice"),
                                (f"{user}[0].read[0]=7", "in quotes"), (f"{user}[0].name=7", "name 7 in quotes"),
                                (f"{user}[0].read=/a", "must be a list")):
            self.refuses(setting, reason)

    def test_the_schema_accepts_the_loose_types_that_0_7_0_took(self):
        objects = self.render({
            "replicas": "5", "autoJoin": "true", "tls": {"secret": "t"}, "auth": {"secret": False, "users": None}, "image": {"tag": 1.5},
            "storage": {"size": 1000, "className": None}, "topologyKey": False, "archive": {"archivers": "1"}, "resources": None,
            "extraVolumes": {"a": {"name": "a", "emptyDir": {}}}, "global": {"any": "thing"}})
        spec = objects["StatefulSet", "db"]["spec"]
        pod = spec["template"]["spec"]
        self.assertEqual((spec["replicas"], pod["containers"][0]["image"], pod["volumes"][-1]["name"]), (5, "quorumd:1.5", "a"))
        self.assertNotIn("affinity", pod)
        self.assertIn("auto_join: true", objects["ConfigMap", "db"]["data"]["quorumd.yaml"])

    def test_a_subchart_collides_with_no_object_of_its_parent(self):
        objects = self.render({"quorumd": EVERY_OBJECT | {"enabled": True}, "global": {"a": 1}}, self.parent("quorumd"))
        self.assertEqual(objects["Service", "db-quorumd"]["spec"]["selector"], MEMBERS)
        self.assertEqual(objects["StatefulSet", "db"]["spec"]["serviceName"], "db-members")

    def test_a_subchart_keeps_its_service_if_the_release_is_not_named_after_the_parent(self):
        parent = self.parent("quorumd", name="shop")
        shutil.rmtree(parent / "templates")
        self.assertEqual(self.render({}, parent)["Service", "db"]["spec"]["selector"], MEMBERS)

    def test_two_subcharts_with_names_are_two_clusters(self):
        objects = self.render({name: EVERY_OBJECT | {"name": name} for name in ("locks", "state")}, self.parent("locks", "state"))
        for name in ("locks", "state"):
            self.assertEqual(objects["Service", name]["spec"]["selector"]["app.kubernetes.io/instance"], name)
            config = yaml.safe_load(objects["ConfigMap", name]["data"]["quorumd.yaml"])
            self.assertEqual(config["cluster"]["members"][f"{name}-0"], f"{name}-0.{name}-members.default.svc:2380")

    def test_the_usual_values_reach_the_pods(self):
        nodes = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": []}}
        zones, spread = {"topologyKey": "zone"}, [{"maxSkew": 1}]
        values = {"affinity": {"nodeAffinity": nodes, "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [zones]}},
                  "podAnnotations": {"a": "1"}, "podLabels": {"team": "x", "app.kubernetes.io/name": "mine"}, "priorityClassName": "high",
                  "image": {"pullPolicy": "Never"}, "serviceAccount": {"name": "mine"}, "topologySpreadConstraints": spread,
                  "auth": {"secret": "s"}, "archive": {"to": "/a"}}
        for kind, name in (("Job", "quorumd-check"), ("StatefulSet", "quorumd")):
            pod = self.pod(kind, values)
            spec = pod["spec"]
            self.assertEqual(pod["metadata"]["labels"], MEMBERS | {"team": "x", "app.kubernetes.io/name": name})
            self.assertEqual(pod["metadata"]["annotations"]["a"], "1")
            self.assertEqual((spec["priorityClassName"], spec["serviceAccountName"], spec["affinity"]["nodeAffinity"]), ("high", "mine", nodes))
            self.assertEqual({c["imagePullPolicy"] for c in spec["containers"]}, {"Never"})
        self.assertEqual(spec["topologySpreadConstraints"], spread)
        self.assertEqual(spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"],
                         [zones, {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": MEMBERS}}])

    def test_annotations_reach_the_service_and_the_account(self):
        objects = self.render({"service": {"annotations": {"a": "1"}}, "serviceAccount": {"create": True, "annotations": {"b": "2"}}})
        self.assertEqual(objects["Service", "db"]["metadata"]["annotations"], {"a": "1"})
        self.assertEqual(objects["ServiceAccount", "db"]["metadata"]["annotations"], {"b": "2"})
        self.assertEqual(objects["StatefulSet", "db"]["spec"]["template"]["spec"]["serviceAccountName"], "db")

    def test_the_network_policy_admits_only_its_lists(self):
        def admitted(**lists):
            rules = self.render({"networkPolicy": {"enabled": True, **lists}})["NetworkPolicy", "db"]["spec"]["ingress"]
            self.assertTrue(all(rule["from"] for rule in rules))  # an empty list would admit everybody
            return [[peer for rule in rules if {"port": port} in rule["ports"] for peer in rule["from"]] for port in (2379, 2380, 2381)]

        members, check, app = ({"podSelector": {"matchLabels": labels}} for labels in (MEMBERS, self.pod("Job", {})["metadata"]["labels"], {"a": "b"}))
        self.assertEqual(admitted(), [[members, check, {"podSelector": {}}], [members], [{"namespaceSelector": {}}]])
        self.assertEqual(admitted(clients=[app], metrics=[]), [[members, check, app], [members], []])
        self.assertEqual(admitted(clients=[], metrics=[app]), [[members, check], [members], [app]])

    def test_the_member_check_runs_before_every_sync_unless_it_is_off(self):
        def hooks(**values):
            return [o["metadata"]["annotations"]["helm.sh/hook"] for o in self.render(values).values() if o["kind"] == "Job"]

        self.assertEqual(hooks(), ["pre-rollback", "pre-upgrade"])
        self.assertEqual(hooks(checkMembers=False), [])
        self.assertEqual(hooks(replicas=0), [])

    def test_the_member_check_mounts_no_extra_volume_but_those_with_tls_files(self):
        pod = self.pod("Job", {"config": {"tls": {"clients": "required", "ca": "/pki/ca.crt"}},
                               "extraVolumes": [{"name": name, "emptyDir": {}} for name in ("pki", "backups")],
                               "extraVolumeMounts": [{"name": name, "mountPath": f"/{name}"} for name in ("pki", "backups")]})["spec"]
        self.assertIn({"name": "QUORUMD_CACERT", "value": "/pki/ca.crt"}, pod["containers"][0]["env"])
        for volumes in (pod["volumes"], pod["containers"][0]["volumeMounts"]):
            self.assertEqual([volume["name"] for volume in volumes], ["config", "pki"])

    def test_the_notes_say_what_is_open_and_how_a_restore_ends(self):
        def notes(**values):
            return self.helm("install", "db", CHART, "--dry-run=client", values=values).stdout.partition("NOTES:")[2]

        self.assertIn("every client can read", notes())
        self.assertNotIn("is not set", notes(tls={"secret": "t"}, auth={"secret": "s"}))
        self.assertIn("install it without the restore", notes(restore={"file": "f"}))


if __name__ == "__main__":
    unittest.main()
