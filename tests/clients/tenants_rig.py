"""Clusters that are set up for tenants as docs/operating/keyspaces.md says. Each member has its own address."""

import ctypes
import os
import unittest

from cluster import QUORUMD, Cluster, eventually, run

CLONE_NEWNS = 0x20000


class Tenants(Cluster):
    """`urls(keyspace)` returns the addresses for a tenant's clients. The keyspaces do not exist before create()."""

    def __init__(self, name, keyspaces, settings=()):
        self.keyspaces = tuple(keyspaces)
        super().__init__(name, settings=settings)

    def host(self, i):
        return f"127.{140 + i}.{self.ip.split('.', 2)[2]}"

    def port(self, _i):
        return 20001

    def client(self, i):
        return f"{self.host(i)}:{self.port(i)}"

    def url(self, keyspace, i):
        raise NotImplementedError

    def urls(self, keyspace):
        return [self.url(keyspace, i) for i in range(self.nodes)]

    def admin(self, *words, node=0, **how):
        return run([QUORUMD, "--socket", self.file(f"n{node + 1}.sock"), *words], **how)

    def create(self, keyspace, *options):
        """Returns when every member serves the keyspace."""
        self.admin("keyspace", "create", keyspace, *options)
        for i in range(self.nodes):
            eventually(lambda: self.admin("--keyspace", keyspace, "health", node=i))

    def keys(self, keyspace):
        return self.admin("--keyspace", keyspace, "get", "", "--prefix", "--keys-only").stdout.split()


class ByPort(Tenants):
    def url(self, keyspace, i):
        return f"http://{self.host(i)}:{20100 + self.keyspaces.index(keyspace)}"

    def settings_of(self, i):
        return ("keyspaces.ports=" + ",".join(f"{name}={self.url(name, i)}" for name in self.keyspaces),)


class ByCertificate(Tenants):
    def url(self, keyspace, i):
        return f"https://{self.client(i)}"

    def cert(self, *words):
        return run([QUORUMD, "cert", *words, "--dir", self.folder])

    def hosts(self, i):
        """The names in a member's certificate."""
        return (self.host(i), self.ip)

    def prepare(self):
        self.cert("ca")
        for i in range(self.nodes):
            self.cert("issue", f"n{i + 1}", *(f"--host={host}" for host in self.hosts(i)))
        self.settings = ("tls.cert={node}.crt", "tls.key={node}.key", f"tls.ca={self.file('ca.crt')}", "tls.clients=required",
                         "tls.members=required", "tls.client_certs=optional", *self.settings)

    def options(self):
        return ("--cacert", self.file("ca.crt"))


class ByName(ByCertificate):
    """Only this process and its children can resolve the names. That needs root, and skips the test otherwise."""

    def __init__(self, name, keyspaces, settings=()):
        if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
            raise unittest.SkipTest("the test needs a mount namespace for its host names; run it as root")
        run(["mount", "--make-rprivate", "/"])
        super().__init__(name, keyspaces, settings)

    def domain(self, i):
        return f"n{i + 1}.example"

    def url(self, keyspace, i):
        return f"https://{keyspace}.{self.domain(i)}:{self.port(i)}"

    def hosts(self, i):
        return (*super().hosts(i), self.domain(i), f"*.{self.domain(i)}")

    def settings_of(self, i):
        return (f"advertise.client={self.domain(i)}:{self.port(i)}",
                "keyspaces.domains=" + ",".join(map(self.domain, range(self.nodes))))

    def prepare(self):
        super().prepare()
        with open(self.file("hosts"), "w", encoding="ascii") as out:
            out.write(f"127.0.0.1 localhost {os.uname().nodename}\n")
            for i in range(self.nodes):
                out.write(f"{self.host(i)} {self.domain(i)} {' '.join(f'{k}.{self.domain(i)}' for k in self.keyspaces)}\n")
        os.chmod(self.file("hosts"), 0o644)
        run(["mount", "--bind", self.file("hosts"), "/etc/hosts"])

    def close(self, failed=False):
        run(["umount", "/etc/hosts"])
        super().close(failed)
