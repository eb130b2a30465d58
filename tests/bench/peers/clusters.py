"""Three servers of quorumd or of a rival, on free ports of a loopback address. Each of them syncs every write."""

import contextlib
import http.client
import json
import os
import pathlib
import socket
import ssl
import struct
import subprocess
import time

import cluster as harness
import real_etcd
from processes import Failure, output_of

MEMBERS = range(3)
ELECTION_PATIENCE = 60  # seconds
# Outgoing connections take their ports on 127.0.0.1. So they cannot take a free port of this address from a server.
IP = f"127.{100 + (os.getpid() >> 16) % 50}.{(os.getpid() >> 8) % 256}.{os.getpid() % 256}"


def free_addresses():
    """Returns one IP:PORT for each member. No address is returned twice."""
    return [f"{IP}:{harness.free_port(IP)}" for _ in MEMBERS]


def port_of(address):
    return int(address.partition(":")[2])


def ask(address, request, reply_bytes):
    """Sends the request over a new connection. The reply is shorter if the server closes the connection."""
    with socket.create_connection((IP, port_of(address)), timeout=5) as connection:
        connection.sendall(request)
        with connection.makefile("rb") as reply:
            return reply.read(reply_bytes)


def leads_by_etcd_status(address, certificates=None):
    if certificates:
        context = ssl.create_default_context(cafile=certificates / "ca.crt")
        context.load_cert_chain(certificates / "client.crt", certificates / "client.key")
        connection = http.client.HTTPSConnection(address, timeout=5, context=context)
    else:
        connection = http.client.HTTPConnection(address, timeout=5)
    try:
        connection.request("POST", "/v3/maintenance/status", "{}")
        response = connection.getresponse()
        if response.status != 200:
            return False
        status = json.load(response)
    finally:
        connection.close()
    return status.get("leader") == status["header"]["member_id"]


def make_certificates(program: str, folder: pathlib.Path) -> pathlib.Path:
    """Creates the folder, with a CA and with certificates for the members and for a client."""
    folder.mkdir()
    output_of([program, "cert", "ca", "--dir", folder])
    output_of([program, "cert", "issue", "client", "--dir", folder])
    for i in MEMBERS:  # etcd also checks the address from which a member dials
        output_of([program, "cert", "issue", f"n{i + 1}", "--host", IP, "--host", "127.0.0.1", "--dir", folder])
    return folder


def package_version(package):
    """The upstream version of an installed Debian package."""
    return output_of(["dpkg-query", "-W", "-f=${source:Upstream-Version}", package])


class Cluster:
    """The servers run from start() to stop(). start() creates `folder` for their data and logs."""

    NAME = ""
    PACKAGES = {}  # Debian's packages that it needs, each with one of its files; the first gives the version
    TARGET = None  # the optional CMake target of its server

    def __init__(self, build, folder):
        self.build = build
        self.folder = folder
        self.addresses = free_addresses()  # for clients
        self.peers = free_addresses()  # for the other members
        self.members = MEMBERS  # quorumd and etcd also run with fewer
        self.certificates = None  # from make_certificates(); quorumd and etcd then require them of clients and members
        self.processes = []

    @classmethod
    def missing_packages(cls):
        return [package for package, file in cls.PACKAGES.items() if not os.path.exists(file)]

    def version(self):
        return package_version(next(iter(self.PACKAGES)))

    def command(self, i, data):
        """The command line of member `i`, whose data directory exists."""
        raise NotImplementedError

    def leads(self, i):
        raise NotImplementedError

    def start(self):
        self.folder.mkdir()
        for i in self.members:
            (self.folder / f"n{i + 1}").mkdir(mode=0o700)
        self.restart()

    def restart(self):
        """Starts servers that have ended, with their data."""
        self.processes = []
        for i in self.members:
            self.processes.append(self.spawn(i))

    def spawn(self, i: int) -> subprocess.Popen[bytes]:
        """Starts one server with an empty log file."""
        with open(self.folder / f"n{i + 1}.log", "wb") as log:
            return subprocess.Popen(list(map(str, self.command(i, self.folder / f"n{i + 1}"))), cwd=self.folder,
                                    stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self):
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()

    def pids(self):
        return [process.pid for process in self.processes]

    def log_end(self, i):
        return (self.folder / f"n{i + 1}.log").read_text(errors="replace")[-2000:]

    def check_running(self):
        for i, process in enumerate(self.processes):
            if process.poll() is not None:
                raise Failure(f"server {i + 1} of {self.NAME} ended with code {process.returncode}:\n{self.log_end(i)}")

    def leader(self):
        """Waits for a leader, and returns its address for clients."""
        until = time.monotonic() + ELECTION_PATIENCE
        while time.monotonic() < until:
            self.check_running()
            for i in self.members:
                with contextlib.suppress(OSError, http.client.HTTPException):  # the member still starts
                    if self.leads(i):
                        return self.addresses[i]
            time.sleep(0.1)
        raise Failure(f"{self.NAME} has no leader after {ELECTION_PATIENCE} s. Server 1 logged:\n{self.log_end(0)}")


class Quorumd(Cluster):
    """Runs with its default settings."""

    NAME = "quorumd"

    def __init__(self, build, folder, program=None):
        super().__init__(build, folder)
        self.program = program or os.path.abspath(os.environ.get("QUORUMD_BIN") or build / "quorumd")

    def command(self, i, data):
        config = self.folder / f"n{i + 1}.yaml"
        at = self.certificates
        tls = {"cert": f"{at}/n{i + 1}.crt", "key": f"{at}/n{i + 1}.key", "ca": f"{at}/ca.crt",
               "clients": "required", "client_certs": "required", "members": "required"}
        config.write_text(json.dumps({
            **({"tls": tls} if at else {}),
            "node": {"name": f"n{i + 1}", "data_dir": str(data)},
            "cluster": {"name": "bench", "members": {f"n{j + 1}": self.peers[j] for j in self.members}},
            "listen": {"peer": self.peers[i], "client": self.addresses[i], "admin": f"n{i + 1}.sock"}}))  # a whole path may be too long
        return [self.program, "serve", "--config", config]

    def leads(self, i):
        return leads_by_etcd_status(self.addresses[i], self.certificates)


class Etcd(Cluster):
    """Runs with its default settings, but logs only errors."""

    NAME = "etcd"
    PACKAGES = {"etcd-server": real_etcd.PROGRAM}

    def version(self):
        return real_etcd.version()

    def command(self, i, data):
        at = self.certificates
        scheme = "https" if at else "http"
        client, peer = f"{scheme}://{self.addresses[i]}", f"{scheme}://{self.peers[i]}"
        tls = [f"--{side}{flag}" for side in ("", "peer-") for flag in (
            f"cert-file={at}/n{i + 1}.crt", f"key-file={at}/n{i + 1}.key", f"trusted-ca-file={at}/ca.crt", "client-cert-auth")]
        return [real_etcd.PROGRAM, "--name", f"n{i + 1}", "--data-dir", data, "--logger", "zap", "--log-level", "error",
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", ",".join(f"n{j + 1}={scheme}://{self.peers[j]}" for j in self.members),
                *(tls if at else [])]

    def leads(self, i):
        return leads_by_etcd_status(self.addresses[i], self.certificates)


class ZooKeeper(Cluster):
    NAME = "ZooKeeper"
    PACKAGES = {"zookeeper": "/usr/share/zookeeper/bin/zkServer.sh"}

    def __init__(self, build, folder):
        super().__init__(build, folder)
        self.elections = free_addresses()

    def command(self, i, data):
        settings = {
            "dataDir": data, "clientPortAddress": IP, "clientPort": port_of(self.addresses[i]),
            "tickTime": 2000, "initLimit": 10, "syncLimit": 5, "forceSync": "yes", "admin.enableServer": "false",
            # The default would throttle 1,000 clients.
            "globalOutstandingLimit": 10000,
            # With the default of 1, the server looks for reads after each commit.
            "commitProcessor.maxCommitBatchSize": 1000,
            **{f"server.{j + 1}": f"{self.peers[j]}:{port_of(self.elections[j])}" for j in MEMBERS}}
        config = self.folder / f"n{i + 1}.cfg"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        (data / "myid").write_text(f"{i + 1}\n")
        # The parallel collector is the JVM's choice for throughput.
        return ["java", "-Xms1g", "-Xmx1g", "-XX:+UseParallelGC", "-XX:-UsePerfData",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-cp", "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar",
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", config]

    def leads(self, i):
        return b"Mode: leader" in ask(self.addresses[i], b"srvr", 4096)


class LibraryCluster(Cluster):
    """Servers from this folder, which speak the plain protocol of protocol.hpp."""

    def command(self, i, data):
        return [self.build / "tests/bench/peers" / self.TARGET, data, i + 1, self.addresses[i], *self.peers]

    def leads(self, i):
        empty_put, success = struct.pack(">III", 8, 0, 0), bytes(8)
        return ask(self.addresses[i], empty_put, len(success)) == success


class Hashicorp(LibraryCluster):
    NAME = "hashicorp/raft"
    PACKAGES = {"golang-github-hashicorp-raft-dev": "/usr/share/gocode/src/github.com/hashicorp/raft",
                "golang-github-hashicorp-raft-boltdb-dev": "/usr/share/gocode/src/github.com/hashicorp/raft-boltdb",
                "golang-go": "/usr/bin/go"}
    TARGET = "bench_hashicorp_server"


class Libraft(LibraryCluster):
    NAME = "libraft"
    PACKAGES = {"libraft-dev": "/usr/include/raft.h", "libuv1-dev": "/usr/include/uv.h"}
    TARGET = "bench_libraft_server"
