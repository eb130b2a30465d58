"""A tenant stays in its keyspace at members that differ, lag, or were restored."""

import http.client
import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import unittest

from cluster import QUORUMD, eventually, freeze, run
from keyspace_selection_test import TLS, TlsCase, TlsCluster
from keyspaces_test import ENV, UNKNOWN, PortCluster, b64
from tenants_rig import ByPort

CLOSED = "keyspaces.default_closed=true"
IS_CLOSED = "'default' is closed"
IS_OPEN = "'default' is open"


def restart(c, i, *settings):
    """Only this member gets the settings."""
    c.kill(i)
    c.settings_of = lambda _: settings
    c.start(i)
    eventually(lambda: c.admin("health", node=i))


def urls_in(answer):
    return {m["name"]: m.get("clientURLs", []) for m in json.loads(answer)["members"]}


class Routes(TlsCase):
    def put(self, c, node=0, host=None, certificate=None):
        return self.post(self.dial(c, self.trust(c, certificate), host, node=node), "kv/put", key=b64("k"), value=b64("1"))

    def follow_steps(self, c, steps, token=""):
        """Starts n2 as `member add` has said."""
        line = re.search(r"quorumd (serve .*)", steps)[1].replace("/var/lib/quorumd", c.file("n2"))
        with open(c.file("n2.log"), "ab") as log:
            words = shlex.split(line.replace("TOKEN", token))
            c.processes.append(subprocess.Popen([QUORUMD, *words], stdout=log, stderr=log))

    def test_a_member_without_the_domains_follows_the_others(self):
        c = self.begin(TlsCluster("routes", 2, TLS))
        restart(c, 0, "keyspaces.domains=n1.example,n2.example")
        c.create("blue", "--open")
        eventually(lambda: '"revision"' in self.put(c, 1, "blue.n2.example"))
        self.assertEqual([c.value(name, "k") for name in ("blue", "default")], ["1", ""])
        eventually(lambda: UNKNOWN in self.put(c, 1, "red.n2.example"))
        eventually(lambda: "keyspaces.domains (n1 against n2)" in c.admin("status").stderr)

        # After a restart without the other member and with damaged routes, it knows no domain.
        c.kill(0)
        c.stop(1)
        pathlib.Path(c.file("n2/routes")).write_bytes(b"damaged" * 9)
        c.settings_of = lambda _: ()
        c.start(1)
        eventually(lambda: "yet to hear the routes" in self.put(c, 1, "blue.n2.example"))

    def test_a_restart_keeps_the_routes_of_a_member_that_is_down(self):
        c = self.begin(TlsCluster("routes", 3, TLS))
        restart(c, 0, CLOSED, "keyspaces.domains=n1.example,n2.example")
        c.create("blue", "--open")
        eventually(lambda: b"n2.example" in pathlib.Path(c.file("n2/routes")).read_bytes())
        c.kill(0)
        restart(c, 1)
        eventually(lambda: '"revision"' in self.put(c, 1, "blue.n2.example"))
        eventually(lambda: IS_CLOSED in self.put(c, 1))
        restart(c, 0)
        self.assertEqual([c.value(name, "k") for name in ("blue", "default")], ["1", ""])
        eventually(lambda: '"revision"' in self.put(c, 1))

    def closed_by_a_dead_member(self):
        c = self.begin(TlsCluster("routes", 3, (*TLS, "keyspaces.groups=1")))
        restart(c, 0, CLOSED, "keyspaces.domains=n1.example")
        c.create("blue", "--open")
        for name in ("n2", "n3"):
            eventually(lambda: b"n1.example" in pathlib.Path(c.file(name + "/routes")).read_bytes())
        c.kill(0)
        restart(c, 1)
        eventually(lambda: IS_CLOSED in self.put(c, 1))
        return c

    def test_the_status_names_the_dead_member_that_closes_default(self):
        c = self.closed_by_a_dead_member()
        self.assertNotIn(IS_OPEN, c.admin("status", node=1).stderr)
        for note in ("closed at n2 and n3, because n1 reported", "keyspaces.domains (n1 against n2, n3)"):
            eventually(lambda: note in c.admin("status", node=1).stderr)

    def test_the_routes_of_a_replaced_member_end(self):
        c = self.closed_by_a_dead_member()
        eventually(lambda: c.admin("member", "replace", "n1", "--no-wait", node=1))
        for i in (1, 2):  # n2 has read them from its file, and n3 has heard them
            eventually(lambda: '"revision"' in self.put(c, i))
            eventually(lambda: "no longer closed" in c.log(i))
        self.assertIn(IS_OPEN, c.admin("status", node=1).stderr)

    def test_recover_names_the_routes_that_it_drops(self):
        c = self.closed_by_a_dead_member()
        c.kill(1)
        for more in ((), ("--force-new-cluster", "--peer", c.peer(1))):
            self.assertIn("keyspaces.default_closed", run([QUORUMD, "recover", "--data-dir", c.file("n2"), *more]).stderr)

    def test_the_saved_routes_of_earlier_versions_are_read(self):
        c = self.begin(TlsCluster("routes", 3, (*TLS, "keyspaces.groups=1")))
        c.create("blue", "--open")
        c.kill(0)
        c.kill(1)
        shutil.copy(pathlib.Path(__file__).parents[1] / "cluster/fixtures/d89897f.routes", c.file("n2/routes"))
        restart(c, 1)
        eventually(lambda: "n1 reported keyspaces.default_closed" in c.admin("status", node=1).stderr)

    def test_damaged_routes_close_default_until_every_member_is_known(self):
        c = self.closed_by_a_dead_member()
        saved = pathlib.Path(c.file("n2/routes"))
        for end in (lambda: restart(c, 0), lambda: c.admin("member", "replace", "n1", "--no-wait", node=2)):
            c.kill(0)
            c.kill(1)
            saved.write_bytes(b"")
            for _ in range(2):
                restart(c, 1)
                eventually(lambda: "'routes' is damaged" in self.put(c, 1))
                eventually(lambda: "closed at n2, because the file 'routes'" in c.admin("status", node=2).stderr)
            self.assertIn("yet to hear the routes", self.put(c, 1, "blue.n2.example"))
            eventually(lambda: end() or True)
            eventually(lambda: '"revision"' in self.put(c, 1))
            eventually(saved.read_bytes)

    def test_saved_routes_that_equal_the_own_outlast_a_restart(self):
        c = self.begin(ByPort("routes", ("blue",)))
        usual = c.settings_of
        saved = pathlib.Path(c.file("n2/routes"))
        c.create("blue", "--open")
        restart(c, 2, "keyspaces.ports=green=" + c.url("blue", 2))
        eventually(lambda: all(name in saved.read_bytes() for name in (b"blue", b"green")))
        c.kill(0)
        restart(c, 1, *usual(1))
        eventually(lambda: run([QUORUMD, "--endpoint", c.url("blue", 1), "put", "k", "v"]))

    def test_a_member_that_is_down_keeps_no_certificate_admitted(self):
        c = self.begin(TlsCluster("routes", 3, TLS))
        restart(c, 0, CLOSED, "keyspaces.default_certificates=ann")
        eventually(lambda: b"ann" in pathlib.Path(c.file("n2/routes")).read_bytes())
        eventually(lambda: '"revision"' in self.put(c, 1, certificate="ann"))
        c.kill(0)
        restart(c, 1)
        eventually(lambda: IS_CLOSED in self.put(c, 1, certificate="ann"))

    def test_a_keyspace_before_the_own_host_never_gets_default(self):
        c = self.secure(("advertise.client=n1.example:2379",))
        c.create("blue", "--open")
        self.assertIn("keyspaces.domains lacks", self.put(c, host="blue.n1.example"))
        self.assertIn('"revision"', self.put(c, host="www.n1.example"))

    def test_a_member_that_asks_for_no_certificate_keeps_tenants_out_of_default(self):
        c = self.begin(TlsCluster("routes", 2, TLS))
        c.create("blue", "--certificate", "ann")
        restart(c, 1, "tls.client_certs=off")
        self.assertNotIn('"revision"', self.put(c, 1, certificate="ann"))
        eventually(lambda: "asks for none" in self.put(c, 1, certificate="ann"))
        self.assertEqual(urls_in(self.post(self.dial(c, self.trust(c, "ann")), "cluster/member/list")),
                         {"n1": [f"https://{c.client(0)}"], "n2": []})

    def test_a_member_that_gives_a_port_another_meaning_refuses_it(self):
        c = self.begin(ByPort("routes", ("blue", "green")))
        for name in c.keyspaces:
            c.create(name, "--open")

        def etcdctl(i, *words):
            return run(["etcdctl", "--endpoints", c.url("blue", i), *words], env=ENV, check=False)

        for wrong in ("keyspaces.ports=green=", "listen.more_clients="):
            restart(c, 2, wrong + c.url("blue", 2))
            self.refused(etcdctl(2, "put", "k", "1"), "give this port to another keyspace")
            eventually(lambda: urls_in(etcdctl(0, "member", "list", "-w", "json").stdout) ==
                       {"n1": [c.url("blue", 0)], "n2": [c.url("blue", 1)], "n3": []})
            eventually(lambda: "keyspaces.ports (n1, n2 against n3)" in c.admin("status").stderr)

    def test_a_closed_default_stays_closed_after_a_restore(self):
        c = self.secure(())
        c.cert("issue", "boss")
        c.admin("snapshot", "save", c.file("old.snap"))
        self.assertNotIn(IS_OPEN, c.admin("status").stderr)
        self.assertIn(IS_OPEN, c.admin("keyspace", "create", "blue", "--certificate", "ann").stderr)
        self.assertIn(IS_OPEN, c.admin("status").stderr)
        c.kill(0)
        for more in ((), (CLOSED,)):
            shutil.rmtree(c.file("n1"))
            done = run([QUORUMD, "snapshot", "restore", c.file("old.snap"), "--config", c.file("n1.yaml"),
                        *("--set=" + s.replace("{node}", c.file("n1")) for s in (*c.settings, *more))])
            self.assertEqual(IS_OPEN in done.stderr, not more)
        restart(c, 0, CLOSED, "keyspaces.default_certificates=boss")
        self.assertIn('"revision"', self.put(c, certificate="boss"))
        key = {"key": b64("k")}
        for path, body in (("kv/put", key), ("kv/range", {**key, "serializable": True}), ("kv/deleterange", key),
                           ("kv/txn", {"success": [{"request_range": key}]}), ("watch", {"create_request": key}),
                           ("lease/grant", {"TTL": 9}), ("lease/leases", {}), ("lease/keepalive", {"ID": 1}),
                           ("lock/lock", {"name": b64("l")}), ("election/observe", {"name": b64("l")}),
                           ("maintenance/snapshot", {}), ("maintenance/hash", {}), ("auth/enable", {}),
                           ("auth/user/add", {"name": "root", "password": "x"}), ("cluster/member/list", {})):
            self.assertIn(IS_CLOSED, self.post(self.dial(c, self.trust(c, "ann")), path, **body), path)
        for words in (("get", "k"), ("put", "k", "2"), ("watch", "k")):
            self.refused(c.cli(0, *words, check=False), IS_CLOSED)
        self.assertTrue(c.healthy(0))
        for path in ("/health", "/livez", "/readyz", "/metrics", "/version"):
            line = self.dial(c, self.trust(c))
            line.request("GET", path)
            self.assertEqual(line.getresponse().status, 200, path)
        self.assertNotIn(IS_OPEN, c.admin("keyspace", "create", "green").stderr + c.admin("status").stderr)
        c.admin("user", "add", "root:sesame")
        c.admin("auth", "enable")
        self.assertEqual(c.cli(0, "--user", "root:sesame", "get", "k").stdout, "1\n")

    def test_one_member_closes_default_for_all(self):
        c = self.begin(TlsCluster("routes", 2, TLS))
        before = self.dial(c, self.trust(c), node=1)
        self.post(before, "kv/put", key=b64("k"))
        restart(c, 0, CLOSED)
        self.assertEqual(before.sock.recv(1), b"")
        eventually(lambda: IS_CLOSED in self.put(c, 1))
        restart(c, 0)
        eventually(lambda: '"revision"' in self.put(c, 1))

    def test_the_steps_for_a_new_member_have_the_routes(self):
        c = self.secure(("tls.members=required",))
        other = "127.139." + c.ip.split(".", 2)[2]
        restart(c, 0, CLOSED, "keyspaces.domains=n1.example", f"keyspaces.ports=blue=https://{c.ip}:20100")
        c.create("blue", "--open")
        invited = c.admin("invite", "n2", "--host", other, "--dir", c.folder)
        for setting in (CLOSED, "keyspaces.domains=n1.example", "keyspaces.ports=blue=https://*:20100"):
            self.assertIn(setting, invited.stderr)
        steps = c.admin("member", "add", f"n2={other}:20002", "--no-wait").stderr
        self.assertIn("QUORUMD_KEYSPACES_DOMAINS=n1.example", steps)
        self.follow_steps(c, steps.replace("--token TOKEN", ""))
        self.assertEqual(c.processes[-1].wait(30), 78)
        self.follow_steps(c, steps, invited.stdout.strip())
        eventually(lambda: run([QUORUMD, "--endpoint", f"{other}:20100", *c.options(), "put", "k", "1"]))
        self.assertEqual(c.value("blue", "k"), "1")
        self.assertNotIn("differ", c.admin("status").stderr)

    def test_a_tenant_is_not_sent_to_a_witness(self):
        c = self.begin(PortCluster("routes", 1))
        other = "127.139." + c.ip.split(".", 2)[2]
        self.follow_steps(c, c.admin("member", "add", f"n2={other}:20002", "--witness", "--no-wait").stderr)
        eventually(lambda: "witness" in run(["etcdctl", "--endpoints", f"{other}:20001", "--command-timeout=1s", "get", "k"],
                                            env=ENV, check=False).stderr)
        c.create("blue", "--open")
        self.assertEqual(list(urls_in(c.ask("blue", "/v3/cluster/member/list", {})[1])), ["n1"])
        eventually(lambda: "2 of 2 members reached" in run([QUORUMD, "--endpoint", c.at("blue"), "top", "--once"]).stdout)

    def test_a_member_that_lags_does_not_deny_a_keyspace(self):
        c = self.begin(PortCluster("routes", 3, ("keyspaces.groups=4",)))
        c.create("green")
        c.kill(0)
        eventually(lambda: c.admin("keyspace", "update", "green", "--open", node=1))
        eventually(lambda: c.admin("keyspace", "create", "blue", "--open", node=1))
        for other in c.processes[1:]:
            freeze(other)
        c.start(0)
        for name in ("blue", "green"):
            self.assertEqual(eventually(lambda: c.ask(name, "/version"))[0], 503)
        for other in c.processes[1:]:
            other.send_signal(signal.SIGCONT)
        seen = []
        eventually(lambda: seen.append(c.ask("blue", "/version")[0]) or seen[-1] == 200, pause=0.005)
        self.assertNotIn(403, seen)
        eventually(lambda: UNKNOWN in c.cli(0, "--keyspace", "red", "get", "k", check=False).stderr)

    def with_ann_as_user_of_green(self):
        c = self.begin(TlsCluster("routes", 3, (*TLS, "keyspaces.groups=4", "keyspaces.domains=n1.example")))
        c.cert("issue", "bob")
        c.create("blue", "--certificate", "bob")
        c.create("green")
        for line in ("put k secret", "user add root:sesame", "user add ann --no-password", "user grant ann root", "auth enable"):
            c.admin("--keyspace", "green", *line.split())
        eventually(lambda: b64("secret") in self.stale_get(self.dial(c, self.trust(c, "ann"), "green.n1.example")))
        return c

    def stale_get(self, line):
        return self.post(line, "kv/range", key=b64("k"), serializable=True)

    def test_a_member_that_lags_lets_no_claimed_certificate_into_another_keyspace(self):
        c = self.with_ann_as_user_of_green()
        c.stop(0)
        eventually(lambda: c.admin("keyspace", "update", "blue", "--certificate", "bob", "--certificate", "ann", node=1))
        for other in c.processes[1:]:
            freeze(other)
        c.start(0)
        eventually(lambda: c.admin("--keyspace", "green", "get", "k", "--stale"))

        def as_ann():
            return self.stale_get(self.dial(c, self.trust(c, "ann"), "green.n1.example"))

        self.assertIn("whether another keyspace lists", as_ann())
        self.assertIn('"revision"', self.stale_get(self.dial(c, self.trust(c, "bob"))))  # its claim is known
        for other in c.processes[1:]:
            other.send_signal(signal.SIGCONT)
        seen = []
        eventually(lambda: seen.append(as_ann()) or "unavailable" not in seen[-1], pause=0.005)
        self.assertNotIn(b64("secret"), "".join(seen))

    def test_a_member_that_lags_ends_the_connections_of_unlisted_certificates(self):
        c = self.with_ann_as_user_of_green()
        line = self.dial(c, self.trust(c, "ann"), "green.n1.example")
        self.assertIn(b64("secret"), self.stale_get(line))
        for other in c.processes[1:]:
            freeze(other)
        self.assertEqual(line.sock.recv(1), b"")
        for other in c.processes[1:]:
            other.send_signal(signal.SIGCONT)
        eventually(lambda: b64("secret") in self.stale_get(self.dial(c, self.trust(c, "ann"), "green.n1.example")))

    def test_the_quota_bounds_accounts_and_tokens(self):
        c = self.begin(PortCluster("routes", 1, ("auth.bcrypt_cost=4",)))
        c.create("blue", "--open", "--quota", "2MiB")
        c.admin("--keyspace", "blue", "user", "add", "root:sesame")
        line = http.client.HTTPConnection(c.at("blue"), timeout=20)
        self.addCleanup(line.close)

        def add(n):
            return self.post(line, "auth/role/add", name=f"{n:01000}")

        self.assertEqual(["space exceeded" in add(n) for n in range(420)], [False] * 418 + [True] * 2)
        restart(c, 0)
        line.close()
        self.assertIn("space exceeded", eventually(lambda: c.etcdctl("blue", "put", "k", "1") and add(500)))
        self.post(line, "auth/role/delete", role="0" * 1000)
        self.assertNotIn("error", add(500))
        self.post(line, "auth/role/delete", role=f"{500:01000}")  # `auth enable` adds a grant
        c.admin("--keyspace", "blue", "auth", "enable")
        tokens = {json.loads(self.post(line, "auth/authenticate", name="root", password="sesame"))["token"] for _ in range(530)}
        self.assertEqual(len(tokens), 512)


if __name__ == "__main__":
    unittest.main()
