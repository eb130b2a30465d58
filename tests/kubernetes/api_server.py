"""Kubernetes' API server on a store, with kubectl and a client for many requests."""

import concurrent.futures
import http.client
import json
import ssl
import subprocess
import threading
import time

from cluster import eventually, run


class ApiServer:
    def __init__(self, programs, store):
        self.programs, self.store, self.port = programs, store, store.port + 99
        self.tls = store.folder / "tls"
        self.trust = ssl.create_default_context(cafile=self.tls / "ca.crt")
        self.local = threading.local()
        self.process = None
        (store.folder / "tokens").write_text("token,admin,1,system:masters\n")

    def start(self, *more, servers=None):
        """Without its watch cache, every list and watch reaches the store. Flags in `more` override those below."""
        s, tls = self.store, self.tls
        flags = f"""--etcd-servers={servers or s.urls()} --etcd-cafile={tls}/ca.crt --etcd-certfile={tls}/root.crt
            --etcd-keyfile={tls}/root.key --etcd-compaction-interval=15s --watch-cache=false --event-ttl=5s
            --bind-address={s.ip} --secure-port={self.port} --tls-cert-file={tls}/root.crt
            --tls-private-key-file={tls}/root.key --token-auth-file={s.folder}/tokens --service-account-issuer=trial
            --service-account-key-file={tls}/root.crt --service-account-signing-key-file={tls}/root.key
            --advertise-address={s.ip} --endpoint-reconciler-type=none --service-cluster-ip-range=198.51.100.0/24"""
        with open(s.folder / "apiserver.log", "ab") as log:
            self.process = subprocess.Popen([f"{self.programs}/kube-apiserver", *flags.split(), *more], stdout=log, stderr=log)
        eventually(lambda: self.ask("GET", "/readyz") and self.ask("GET", "/api/v1/namespaces/default"), patience=120)

    def start_controllers(self, cleanup, *flags):
        """Returns the processes of the controller manager and the scheduler. The ExitStack `cleanup` ends them."""
        config = self.store.folder / "kubeconfig"
        config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": {"token": "token"}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"https://{self.store.ip}:{self.port}",
                                                   "certificate-authority": f"{self.tls}/ca.crt"}}]}))
        processes = []
        for name in ("kube-controller-manager", "kube-scheduler"):
            log = cleanup.enter_context(open(self.store.folder / f"{name}.log", "wb"))
            processes.append(cleanup.enter_context(subprocess.Popen(
                [f"{self.programs}/{name}", f"--kubeconfig={config}", "--secure-port=0", *flags],
                stdout=log, stderr=log, env={"NO_PROXY": "*"})))
            cleanup.callback(processes[-1].kill)
        return processes

    def kill(self):
        self.process.kill()
        self.process.wait()

    def kubectl(self, *words, **how):
        return run([f"{self.programs}/kubectl", f"--server=https://{self.store.ip}:{self.port}", "--token=token",
                    f"--certificate-authority={self.tls}/ca.crt", f"--cache-dir={self.store.folder}/cache", *words],
                   env={"KUBECONFIG": "/dev/null", "NO_PROXY": "*"}, timeout=600, **how).stdout

    def connect(self):
        return http.client.HTTPSConnection(self.store.ip, self.port, context=self.trust, timeout=120)

    @staticmethod
    def send(line, method, path, body=None):
        line.request(method, path, body and json.dumps(body).encode(), {"Authorization": "Bearer token", "Content-Type": "application/json"})
        return line.getresponse()

    def ask(self, method, path, body=None, expect=(200, 201)):
        line, used_at = self.local.__dict__.pop("line", None) or (self.connect(), 0)
        if time.monotonic() - used_at > 60:
            line.close()  # the server ends an idle connection after 90 s; the next request opens a new one
        answer = self.send(line, method, path, body)
        text = answer.read()
        self.local.line = line, time.monotonic()
        assert answer.status in expect, (answer.status, text[:300])
        return json.loads(text) if text.startswith(b"{") else text

    def create(self, path, objects):
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda o: self.ask("POST", path, o), objects))

    def watch(self, path, version):
        return map(json.loads, self.send(self.connect(), "GET", f"{path}?watch=1&resourceVersion={version}"))
