"""Runs the pods of a StatefulSet as processes, from the objects that a real API server has."""

import base64
import re
import shlex

from cluster import eventually
from runbooks_rig import Machine

CORE = "/api/v1/namespaces/default"


class Pod(Machine):
    """It has its own network, and each container has its own mounts. Claims are folders in `claims`."""

    def __init__(self, api, release, ordinal, claims):
        super().__init__(ordinal + 1)
        self.api, self.name = api, f"{release}-{ordinal}"
        spec = api.ask("GET", f"/apis/apps/v1/namespaces/default/statefulsets/{release}")["spec"]
        self.containers = spec["template"]["spec"]["containers"]
        hosts = "".join(f"10.0.0.{n + 1} {release}-{n}.{spec['serviceName']}.default.svc\n" for n in range(9))
        self.sh(f"echo '{hosts}' > hosts; mount -n --bind hosts /etc/hosts")
        self.volumes = {v["name"]: self.volume(v, claims) for v in spec["template"]["spec"]["volumes"]}
        for claim in spec["volumeClaimTemplates"]:
            self.volumes[claim["metadata"]["name"]] = claims / f"{claim['metadata']['name']}-{self.name}"
        for folder in self.volumes.values():
            folder.mkdir(parents=True, exist_ok=True)
        for c in self.containers:
            self.sh(f"{self.within(c, c['command'])} >>/run/journal 2>&1 &")

    def secret(self, name):
        return {key: base64.b64decode(text).decode() for key, text in self.api.ask("GET", f"{CORE}/secrets/{name}")["data"].items()}

    def volume(self, v, claims):
        if "persistentVolumeClaim" in v:
            return claims / v["persistentVolumeClaim"]["claimName"]
        folder = self.home / v["name"]
        folder.mkdir()
        if source := v.get("secret") or v.get("configMap"):
            files = self.secret(source["secretName"]) if "secret" in v else self.api.ask("GET", f"{CORE}/configmaps/{source['name']}")["data"]
            for name, text in files.items():
                (folder / name).write_text(text)
                (folder / name).chmod(source["defaultMode"])
        return folder

    def within(self, container, words):
        """The shell command that runs these words with the container's variables and mounts."""
        env = {}
        for source in container.get("envFrom", ()):
            env |= self.secret(source["secretRef"]["name"])
        for v in container["env"]:
            value = v.get("value") or {"metadata.name": self.name}[v["valueFrom"]["fieldRef"]["fieldPath"]]
            env[v["name"]] = re.sub(r"\$\((\w+)\)", lambda found: env[found[1]], value)
        mounts = "".join(f"mkdir -p {m['mountPath']}; mount -n --bind {self.volumes[m['name']]} {m['mountPath']}; "
                         for m in container["volumeMounts"])
        return shlex.join(["unshare", "-m", "sh", "-ec", mounts + 'exec env "$@"', "sh", *map("=".join, env.items()), *words])

    def exec(self, command):
        """As `kubectl exec`. Returns the output, also of a failure."""
        return self.sh(self.within(self.containers[0], shlex.split(command)) + " || true").strip()

    def passes(self, kind):
        def words(c):
            if get := c[kind].get("httpGet"):
                port = next(p["containerPort"] for p in c["ports"] if p["name"] == get["port"])
                return ["curl", "-fsm2", "-o/dev/null", f"http://127.0.0.1:{port}{get['path']}"]
            return c[kind]["exec"]["command"]
        return not any(self.sh(self.within(c, words(c)) + " || echo no") for c in self.containers if kind in c)

    def wait_until_ready(self):
        eventually(lambda: self.passes("readinessProbe"), patience=90, pause=0.5)
