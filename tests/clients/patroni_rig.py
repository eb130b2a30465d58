"""Patroni with its PostgreSQL, in the scope `shop`. Importing this file skips the test if they are missing."""

import glob
import json
import os
import pwd
import signal
import subprocess
import sys

from cluster import need, run

BIN = sorted(glob.glob("/usr/lib/postgresql/*/bin"))
need("/usr/bin/patroni", "/usr/bin/patronictl")
if not BIN:
    print("no PostgreSQL server is on this machine")
    sys.exit(77)

CONFIG = """
scope: shop
name: {name}
etcd3: {etcd3}
restapi:
  listen: {ip}:{rest}
  connect_address: {ip}:{rest}
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 5
    maximum_lag_on_failover: 1048576
    postgresql:
      use_pg_rewind: true
      parameters: {{max_connections: 20, shared_buffers: 16MB, fsync: "off"}}
  initdb: [{{encoding: UTF8}}, data-checksums]
  pg_hba:
  - local all all trust
  - host all all 127.0.0.0/8 trust
  - host replication all 127.0.0.0/8 trust
postgresql:
  listen: {ip}:{port}
  connect_address: {ip}:{port}
  data_dir: {folder}/data
  bin_dir: {bin}
  pgpass: {folder}/pgpass
  parameters: {{unix_socket_directories: "{folder}"}}
  authentication:
    superuser: {{username: postgres, password: secret}}
    replication: {{username: replicator, password: secret}}
    rewind: {{username: rewinder, password: secret}}
"""


class Server:
    """Patroni and its PostgreSQL. `etcd3` is that section of Patroni's configuration."""

    def __init__(self, name, ip, etcd3, number, folder):
        self.name = name
        self.ip = ip
        self.port = 21000 + 10 * number
        self.folder = os.path.join(folder, name)
        os.mkdir(self.folder)
        self.config = os.path.join(self.folder, "patroni.yaml")
        with open(self.config, "w", encoding="utf-8") as out:
            out.write(CONFIG.format(name=name, etcd3=json.dumps(etcd3), ip=ip, port=self.port, rest=self.port + 1,
                                    folder=self.folder, bin=BIN[-1]))
        self.process = None

    def start(self):
        user = {}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            postgres = pwd.getpwnam("postgres")
            for place, _, files in os.walk(os.path.dirname(self.folder)):
                for path in [place] + [os.path.join(place, f) for f in files]:
                    os.chown(path, postgres.pw_uid, postgres.pw_gid)
            user = {"user": postgres.pw_uid, "group": postgres.pw_gid}
        with open(f"{self.folder}.log", "ab") as log:
            self.process = subprocess.Popen(["/usr/bin/patroni", self.config], stdout=log, stderr=log,
                                            start_new_session=True, **user)

    def kill(self):
        """Kills both at once, as if the machine was lost. The server and its processes have their own sessions."""
        postmaster = os.path.join(self.folder, "data", "postmaster.pid")
        self.process.kill()
        self.process.wait()
        if os.path.exists(postmaster):
            with open(postmaster, encoding="utf-8") as text:
                number = int(text.readline())
            try:
                os.killpg(number, signal.SIGKILL)
            except ProcessLookupError:
                try:
                    os.kill(number, signal.SIGKILL)
                except ProcessLookupError:
                    pass

    def close(self, failed):
        if self.process is None:
            return
        self.kill()
        if failed:
            sys.stderr.write(f"--- the end of {self.name}.log\n{self.log()[-3000:]}\n")

    def log(self):
        with open(f"{self.folder}.log", encoding="utf-8", errors="replace") as text:
            return text.read()

    def ctl(self, *words):
        return run(["/usr/bin/patronictl", "-c", self.config, *words]).stdout

    def sql(self, text):
        return run(["psql", "-h", self.ip, "-p", str(self.port), "-U", "postgres", "-Atc", text, "postgres"],
                   env={"PGCONNECT_TIMEOUT": "5"}).stdout.strip()

    def is_primary(self):
        return self.sql("select pg_is_in_recovery()") == "f"

    def is_standby(self):
        return self.sql("select count(*) from pg_stat_wal_receiver") == "1"
