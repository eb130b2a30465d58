"""A centre and its sites as real processes, and a bad line between two network namespaces."""

import atexit
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cluster import QUORUMD, eventually, free_port, need, run

CENTRE_IP, SITE_IP = "10.77.0.1", "10.77.0.2"


def spawn(words, **how):
    process = subprocess.Popen(words, **how)
    atexit.register(process.kill)
    return process


def folder():
    made = pathlib.Path(tempfile.mkdtemp(prefix="quorumd-sites-"))
    atexit.register(shutil.rmtree, made, ignore_errors=True)
    return made


def allows_namespaces() -> bool:
    return run(["unshare", "--net", "true"], check=False).returncode == 0


def enter_namespace():
    """Starts this program again in a network namespace of its own. Exits with 77 if the machine allows none."""
    if "SITES_OWN_NETWORK" not in os.environ:
        if not allows_namespaces():
            print("this user cannot make a network namespace")
            sys.exit(77)
        os.execvpe("unshare", ["unshare", "--net", *sys.orig_argv], {**os.environ, "SITES_OWN_NETWORK": "1"})
    run(["ip", "link", "set", "lo", "up"])


def new_namespace() -> tuple[subprocess.Popen[bytes], tuple[str, ...]]:
    """The process that holds a new network namespace, and the words before a command that runs there."""
    holder = spawn(["unshare", "--net", "cat"], stdin=subprocess.PIPE)
    eventually(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != os.readlink("/proc/self/ns/net"), pause=0.01)
    return holder, ("nsenter", f"--net=/proc/{holder.pid}/ns/net")


class Line:
    """This namespace has CENTRE_IP, and a new one has SITE_IP. `far` precedes a command that runs there."""

    def __init__(self, delay_ms=0, loss_percent=0, kbit=0):
        holder, self.far = new_namespace()
        self.processes = [holder]
        self.ends = (([], CENTRE_IP, SITE_IP), (self.far, SITE_IP, CENTRE_IP))
        if delay_ms or loss_percent:
            self.join_by_filters(["wirefilter", "-d", f"{delay_ms}+{delay_ms // 10}", "-l", str(loss_percent)])
        else:
            run(["ip", "link", "add", "line", "type", "veth", "peer", "name", "line", "netns", str(holder.pid)])
        for at, own, _ in self.ends:
            for words in (f"address add {own}/24 dev line", f"link set line address {self.hardware(own)} up", "link set lo up"):
                run([*at, "ip", *words.split()])
            if kbit:
                run([*at, *f"tc qdisc add dev line root tbf rate {kbit}kbit burst 3000 latency 400ms".split()])
        self.heal()

    def join_by_filters(self, spoil):
        """Four processes carry the packets of two taps round a ring of pipes."""
        need("vde_plug", "wirefilter")
        for at, _, _ in self.ends:
            run([*at, "ip", "tuntap", "add", "line", "mode", "tap"])
        pipes = [os.pipe() for _ in range(4)]
        for n, words in enumerate((["vde_plug", "tap://line"], spoil, [*self.far, "vde_plug", "tap://line"], spoil)):
            self.processes.append(spawn(words, stdin=pipes[n][0], stdout=pipes[(n + 1) % 4][1], stderr=subprocess.DEVNULL))

    @staticmethod
    def hardware(ip):
        return f"02:00:00:00:00:0{ip[-1]}"

    def address_frames(self, to):
        for at, _, other in self.ends:
            run([*at, "ip", "neighbour", "replace", other, "lladdr", to(other), "dev", "line", "nud", "permanent"])

    def cut(self):
        """Both ends send their frames to nobody, so neither gets an error."""
        self.address_frames(lambda _: self.hardware("9"))

    def heal(self):
        self.address_frames(self.hardware)

    def bytes(self):
        """All that has crossed the line, with the headers of TCP, IP and Ethernet."""
        counted = json.loads(run(["ip", "-j", "-s", "link", "show", "line"]).stdout)[0]["stats64"]
        return counted["rx"]["bytes"] + counted["tx"]["bytes"]

    def close(self):
        run(["ip", "link", "delete", "line"])
        for p in self.processes:
            p.kill()
            p.communicate()


class Single:
    """A cluster of one member. The command line reaches it by its admin socket."""

    def __init__(self, name, ip="127.0.0.1", at=(), **settings):
        self.name, self.at, self.folder = name, at, folder()
        self.endpoint, peer = (f"{host}:{free_port('127.0.0.1')}" for host in (ip, "127.0.0.1"))
        self.data = self.folder / "data"
        self.settings = {"cluster.name": name, "listen.client": self.endpoint, "listen.peer": peer,
                         "storage.reserve_bytes": "4MiB", "storage.segment_bytes": "4MiB",
                         **{key.replace("_", ".", 1): value for key, value in settings.items()}}
        self.start()

    def start(self):
        words = [w for key, value in self.settings.items() for w in ("--set", f"{key}={value}")]
        with open(self.folder / "log", "ab") as log:
            self.process = spawn([*self.at, QUORUMD, "serve", "--data-dir", self.data, *words], stderr=log)
        eventually(lambda: self.process.poll() is not None or self.cli("health", check=False).returncode == 0)
        assert self.process.poll() is None, self.log()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(30) == 0, self.log()

    @contextlib.contextmanager
    def stopped(self):
        self.stop()
        yield
        self.start()

    def restore(self, backup, *options):
        """While it is stopped."""
        shutil.rmtree(self.data)
        peer, file = self.settings["listen.peer"], self.folder / "restore.yaml"
        file.write_text(f"node: {{name: default, data_dir: {self.data}}}\n"
                        f"cluster: {{name: {self.name}, members: {{default: '{peer}'}}}}\n"
                        f"listen: {{peer: '{peer}', client: '{self.endpoint}', admin: {self.data}/admin.sock}}\n")
        run([QUORUMD, "snapshot", "restore", str(backup), "--config", str(file), *options])

    def close(self):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)

    def cli(self, *words, **how):
        return run([QUORUMD, "--socket", str(self.data / "admin.sock"), *words], **how)

    def log(self):
        return (self.folder / "log").read_text("utf-8", "replace")

    def load(self, pairs):
        self.cli("import", "-", stdin="".join(f"{key}\t{value}\n" for key, value in pairs), timeout=600)

    def keys(self, prefix):
        return self.cli("export", "--prefix", prefix).stdout

    def link(self, prefix):
        return next(row for row in json.loads(self.cli("link", "status", "-w", "json").stdout)["links"] if row["prefix"] == prefix)

    def revision(self):
        return json.loads(self.cli("status", "-w", "json").stdout)[0]["revision"]


def site_of(centre, name="s1", **settings):
    """A site that reads config/ and writes site/NAME/."""
    return Single(name, **{"link_endpoints": centre.endpoint, "link_reads": "config/", "link_writes": f"site/{name}/", **settings})


def converge(home, target, prefix, patience=60.0):
    """Waits until the mark has reached the home's present revision. The copy must then be exact."""
    wanted = home.revision()
    eventually(lambda: target.link(prefix)["revision"] >= wanted, patience)
    assert target.keys(prefix) == home.keys(prefix), f"the copy of {prefix} differs from its home"
