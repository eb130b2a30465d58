"""HotStuff clusters as real processes, relays that delay or cut their streams, and a load that records its answers."""

import base64
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import queue
import re
import shutil
import socket
import threading
import time
import urllib.request

from cluster import QUORUMD, eventually, run
from sites_rig import folder, spawn

# Each program has its own loopback address. The ports are below those that the kernel gives to dialers.
IP = f"127.{200 + (os.getpid() >> 16) % 50}.{(os.getpid() >> 8) % 256}.{os.getpid() % 256}"
PORTS = itertools.count(21000)
SMALL = {"storage.reserve_bytes": "4MiB", "storage.segment_bytes": "4MiB", "hotstuff.timeout": "500ms"}


def new_address():
    return f"{IP}:{next(PORTS)}"


def host_and_port(address):
    host, port = address.split(":")
    return host, int(port)


def in_background(work, *arguments):
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


class Relay:
    """Passes connections on. `route` gets the dialer's port. It returns the target's address, and a function that says
    whether bytes pass now. Bytes that do not pass wait, so neither end gets an error."""

    def __init__(self, address, route, delay_s=0.0):
        self.route, self.delay_s = route, delay_s
        self.listener = socket.create_server(host_and_port(address))
        self.is_open = True
        in_background(self.accept)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, (_, port) = self.listener.accept()
                in_background(self.serve, near, port)

    def serve(self, near, port):
        with near, contextlib.suppress(OSError, LookupError):
            target, passes = self.route(port)
            with socket.create_connection(host_and_port(target)) as far:
                back = in_background(self.carry, far, near, passes)
                self.carry(near, far, passes)
                back.join()

    def carry(self, source, target, passes):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        pieces = queue.SimpleQueue()
        sender = in_background(self.deliver, pieces, target, passes)
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                pieces.put((time.monotonic() + self.delay_s, data))
        pieces.put(None)
        sender.join()

    def deliver(self, pieces, target, passes):
        with contextlib.suppress(OSError):
            for due, data in iter(pieces.get, None):
                time.sleep(max(0.0, due - time.monotonic()))
                while self.is_open and not passes():
                    time.sleep(0.02)
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.is_open = False
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class Member:
    """One daemon. `peer` is its address in the charter. Relays connect only members on the same `side`."""

    def __init__(self, name, home, peer, settings, program=QUORUMD):
        self.name, self.peer, self.endpoint = name, peer, new_address()
        self.data, self.log_file, self.lines = home, home.with_suffix(".log"), home.with_suffix(".yaml")
        self.settings = {"cluster.protocol": "hotstuff", "listen.peer": peer, "listen.client": self.endpoint, **settings}
        self.program, self.process, self.side = program, None, 0

    def draw_key(self, writes):
        prefixes = [word for prefix in writes for word in ("--writes", prefix)]
        self.lines.write_text(run([self.program, "charter", "key", "--data-dir", str(self.data), "--name", self.name,
                                   "--peer", self.peer, *prefixes]).stdout)

    def start(self):
        words = [w for key, value in self.settings.items() for w in ("--set", f"{key}={value}")]
        with open(self.log_file, "ab") as log:
            self.process = spawn([self.program, "serve", "--data-dir", self.data, "--name", self.name, *words], stderr=log)

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def await_health(self):
        eventually(lambda: not self.runs() or self.cli("health", "--timeout", "2s"))
        assert self.runs(), self.log()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(30) == 0, self.log()

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def cli(self, *words, **how):
        return run([self.program, "--socket", str(self.data / "admin.sock"), *map(str, words)], **how)

    def etcdctl_words(self, *words):
        return ["etcdctl", "--endpoints", self.endpoint, *map(str, words)]

    def etcdctl(self, *words, **how):
        return run(self.etcdctl_words(*words), **how)

    def put(self, key, value):
        """Repeats the put until it succeeds."""
        eventually(lambda: self.cli("put", key, value))

    def keys(self, prefix=""):
        return self.cli("export", "--prefix", prefix).stdout

    def rows(self):
        return json.loads(self.cli("status", "-w", "json").stdout)

    def row(self):
        return next(row for row in self.rows() if "hotstuff" in row)

    def report(self):
        return self.row()["hotstuff"]

    def seats(self, field):
        return {seat["name"]: seat[field] for seat in self.report()["members"]}

    def revision(self):
        return self.row()["revision"]

    def link(self, prefix):
        return next(row for row in json.loads(self.cli("link", "status", "-w", "json").stdout)["links"] if row["prefix"] == prefix)

    def metrics(self):
        """Maps the names after quorumd_hotstuff_, with their labels, to the values."""
        with urllib.request.urlopen(f"http://{self.endpoint}/metrics", timeout=30) as page:
            return {name: float(value) for name, value in re.findall(r"(?m)^quorumd_hotstuff_(\S+) (\S+)$", page.read().decode())}

    def log(self):
        return self.log_file.read_text("utf-8", "replace") if self.log_file.exists() else ""

    def has_socket(self, names):
        for descriptor in pathlib.Path(f"/proc/{self.process.pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if os.readlink(descriptor) in names:
                    return True
        return False


def edited(charter, period=None, rows=None, **settings):
    """The text of a charter with another timetable or other settings. A row maps names to weights."""
    if rows:
        lines = "".join(f"    - {json.dumps(row)}\n" for row in rows)
        timetable = "weights:\n" + (f"  period: {period}\n" if period else "") + f"  rows:\n{lines}"
        charter = re.sub(r"(?m)^weights:\n(  .*\n)+", timetable, charter)
    for key, value in settings.items():
        charter = re.sub(rf"(?m)^  {key}: .*", f"  {key}: {value}", charter)
    return charter


class Consortium:
    """Members m1, m2, ..., each of which may write NAME/ and `shared`. With a `delay_s`, which may be 0, their streams
    go through relays. `terms` are arguments of `edited`."""

    def __init__(self, size=4, shared=("locks/",), delay_s=None, backup=None, settings=SMALL, program=QUORUMD, **terms):
        self.folder, self.shared, self.delay_s, self.program = folder(), shared, delay_s, program
        self.charter = self.folder / "charter.yaml"
        self.settings = {"cluster.charter": self.charter, **settings}
        self.daemons, self.relays = [], []
        self.cuts = set()  # pairs of members between which the relays pass nothing
        self.members = [self.new_member(f"m{n + 1}") for n in range(size)]
        files = [word for m in self.members for word in ("--member", str(m.lines))] + (["--backup", str(backup)] if backup else [])
        self.charter.write_text(edited(run([program, "charter", "new", "registry", *files]).stdout, **terms))

    def new_daemon(self, name, peer):
        m = Member(name, self.folder / f"{name}-{len(self.daemons)}", peer, self.settings, self.program)
        if self.delay_s is not None:
            m.settings["listen.peer"] = new_address()
        self.daemons.append(m)
        return m

    def new_member(self, name):
        m = self.new_daemon(name, new_address())
        m.draw_key((f"{name}/", *self.shared))
        if self.delay_s is not None:
            self.relays.append(Relay(m.peer, lambda port: self.route(m.peer, port), self.delay_s))
        return m

    def twin_of(self, stopped):
        """A second daemon with a copy of the data directory. The relay chooses between the two by their sides."""
        twin = self.new_daemon(stopped.name, stopped.peer)
        shutil.copytree(stopped.data, twin.data, ignore=shutil.ignore_patterns("admin.sock"))
        return twin

    def dialer_at(self, port: int) -> Member:
        table = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text("ascii").splitlines())
        sockets = {f"socket:[{row[9]}]" for row in table if row[1].endswith(f":{port:04X}")}
        return [d for d in self.daemons if d.runs() and d.has_socket(sockets)][0]

    def route(self, peer, port):
        dialer = self.dialer_at(port)
        target = min((d for d in self.daemons if d.peer == peer), key=lambda d: d.side != dialer.side)
        return target.settings["listen.peer"], lambda: dialer.side == target.side and {dialer, target} not in self.cuts

    def start(self, members=None):
        for m in members or self.members:
            m.start()
        for m in members or self.members:
            m.await_health()
        return self

    def leader(self):
        name = eventually(lambda: next(r["name"] for r in self.members[0].rows() if r["role"] == "leader"))
        return next(m for m in self.members if m.name == name)

    def others(self, *excluded):
        return [m for m in self.members if m not in excluded]

    def log_ends(self):
        return "".join(f"--- the end of {d.log_file.name}\n{d.log()[-2000:]}\n" for d in self.daemons)

    def close(self):
        for d in self.daemons:
            d.kill()
        for relay in self.relays:
            relay.close()
        shutil.rmtree(self.folder, ignore_errors=True)


class Load:
    """One client at each endpoint puts new keys under its prefix, through etcd's JSON API. `acknowledged` has the keys
    whose puts succeeded, and `times` has the moments of the answers."""

    def __init__(self, prefixes, pause_s=0.005):
        self.acknowledged, self.times, self.goes_on, self.pause_s = [], [], True, pause_s
        self.threads = [in_background(self.write, *pair) for pair in prefixes.items()]

    @classmethod
    def at(cls, members):
        return cls({m.endpoint: f"{m.name}/load/{m.data.name}/" for m in members})

    def write(self, endpoint, prefix):
        connection = http.client.HTTPConnection(endpoint, timeout=10)
        for n in itertools.takewhile(lambda _: self.goes_on, itertools.count()):
            key = f"{prefix}{n:06}"
            body = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(b"v" * 256).decode()}
            try:
                connection.request("POST", "/v3/kv/put", json.dumps(body).encode())
                answer = connection.getresponse()
                if answer.read() and answer.status == 200:
                    self.acknowledged.append(key)
                    self.times.append(time.monotonic())
            except (OSError, http.client.HTTPException):
                connection.close()
                time.sleep(0.05)
            time.sleep(self.pause_s)
        connection.close()

    def await_more(self, prefix="", count=20):
        before = len(self.acknowledged)
        eventually(lambda: sum(key.startswith(prefix) for key in self.acknowledged[before:]) >= count, 60)

    def close(self):
        self.goes_on = False
        for thread in self.threads:
            thread.join()
