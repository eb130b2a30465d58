"""docs/operating/clients.md: `clients`, `du`, slow requests, deletions, tenants' metrics and JSON logs."""

import base64
import http.client
import json
import signal
import subprocess
import time
import unittest

from cluster import QUORUMD, STEADY, Cluster, eventually, freeze, run


class Case(unittest.TestCase):
    def begin(self, *settings, nodes=3):
        self.c = Cluster("busy", nodes, ("log.format=json", "runtime.loops=2", "keyspaces.groups=2", *STEADY, *settings))
        self.addCleanup(self.c.close)

    def admin(self, line, **how):
        return run([QUORUMD, "--socket", self.c.file("n1.sock"), *line.split()], **how)

    def json(self, line):
        return json.loads(self.admin(line + " -w json").stdout)

    def spawn(self, line, at=0):
        p = subprocess.Popen([QUORUMD, "--endpoint", self.c.client(at), *line.split()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(p.wait)
        self.addCleanup(p.kill)

    def send(self, at, call, agent="quiet", **fields):
        line = http.client.HTTPConnection(self.c.client(at), timeout=30)
        self.addCleanup(line.close)
        body = {name: base64.b64encode(text.encode()).decode() for name, text in fields.items()}
        line.request("POST", f"/v3/kv/{call}", json.dumps(body).encode(), {"User-Agent": agent.encode()})
        return line

    def fill(self, pattern, count, options="", size=10):
        return self.admin(f"import - {options}", stdin="".join(f"{pattern % n}\t{'v' * size}\n" for n in range(count)), check=False)

    def events(self, at, name):
        return [e for e in map(json.loads, self.c.log(at).splitlines()) if e["event"] == name]

    def metrics(self, at=0, *way):
        text = run(["curl", "-s", "--noproxy", "*", *way, f"http://{self.c.client(at)}/metrics"]).stdout
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in text.splitlines() if line[0] != "#")}


class Load(Case):
    def test_a_flood_among_quiet_clients_is_found_and_closed(self):
        self.begin()
        for line in [self.send(1, "range", key=f"quiet/{n}") for n in range(400)]:  # more than a page
            line.getresponse().read()
        self.spawn("watch k", at=2)
        self.spawn("bench put --rate 2000 --total 1000000", at=2)
        seen = eventually(lambda: (s := self.json("clients busiest"))["prefixes"][0]["prefix"] == "bench/" and s)
        flood = seen["clients"][0]
        self.assertEqual(seen["prefixes"][0]["client"], flood["address"])
        self.assertRegex(self.admin("top --once").stdout, flood["address"] + " +default +bench/")
        rows = self.json("clients")["clients"]
        self.assertEqual((rows[0]["id"], len({r["id"] for r in rows if r["agent"] == "quiet"})), (flood["id"], 400))
        self.assertGreater(rows[0]["received_bytes_per_second"], 200 * rows[0]["requests_per_second"])
        eventually(lambda: [r["watches"] for r in self.json("clients --sort watches --limit 2")["clients"]] == [1, 0])
        self.admin(f"clients close {flood['id']}")
        self.assertNotIn(flood["id"], self.admin("clients").stdout)
        eventually(lambda: self.admin(f"clients close {flood['id']}", check=False).returncode == 1)

    def test_callers_see_only_their_share(self):
        self.begin(nodes=1)
        self.admin("keyspace create blue --open")
        self.spawn("bench put --rate 200 --keyspace blue")
        blue = eventually(lambda: next(r for r in self.json("clients")["clients"] if r["keyspace"] == "blue"))

        def sees(*way):
            s = json.loads(self.c.cli(0, "clients", "busiest", "-w", "json", *way).stdout)
            return [sorted({r["keyspace"] for r in s[kind]}) for kind in ("clients", "prefixes")]
        self.assertEqual(sees(), [["default"], []])
        self.assertEqual(self.c.cli(0, "clients", "close", blue["id"], check=False).returncode, 1)
        for line in ("user add root:r", "user add m:m", "user add u:u", "user grant m quorumd:monitor", "auth enable"):
            self.admin(line)
        self.spawn("bench put --rate 200 --user root:r")
        eventually(lambda: sees("--user", "root:r") == [["blue", "default"]] * 2)
        self.assertIn("root", [r["user"] for r in self.json("clients")["clients"]])
        self.assertEqual(sees("--user", "m:m"), [["blue", "default"], []])
        self.assertEqual(sees("--keyspace", "blue"), [["blue"]] * 2)
        for line in ("clients --user u:u", "du --user m:m", f"clients close {blue['id']} --user m:m"):
            self.assertIn("permission denied", self.c.cli(0, *line.split(), check=False).stderr)
        self.c.cli(0, "clients", "close", blue["id"], "--keyspace", "blue")

    def test_an_admin_socket_shows_a_tenant_on_all_members(self):
        self.begin()
        self.admin("keyspace create blue --open")
        eventually(lambda: self.c.cli(2, "put", "k", "v", "--keyspace", "blue"))
        self.spawn("watch k --keyspace blue", at=2)
        eventually(lambda: [r["member"] for r in self.json("clients --keyspace blue")["clients"]] == ["n3"])

    def test_du_adds_up_to_the_store(self):
        self.begin(nodes=1)
        for pattern, count in (("/a/%d/k", 3000), ("/b/%d", 50), ("/b/%d", 20), ("flat%d", 5)):
            self.fill(pattern, count)
        self.admin("del --prefix flat")
        self.assertEqual([(f["prefix"], f["keys"], f["versions"]) for f in self.json("du")["folders"]],
                         [("/a/", 3000, 0), ("/b/", 50, 20), ("", 0, 10)])
        self.assertEqual(len(self.json("du /a/")["folders"]), 3000)  # two pages
        for _ in range(2):
            total, store = self.json("du --depth 2"), self.metrics()
            self.assertEqual((total["bytes"] + total["history_bytes"], total["history_bytes"]),
                             (store["quorumd_store_bytes"], store["quorumd_store_history_bytes"]))
            self.admin(f"compact {int(store['quorumd_store_revision']) - 1}", check=False)

    def test_a_full_tenant_is_named_to_operators_only(self):
        self.begin(nodes=1)
        for n in range(13):
            self.admin(f"keyspace create t{n} --quota 2MiB")
        self.fill("%d", 10, "--keyspace t0")
        self.fill("%d", 4000, "--keyspace t3", size=1000)
        for command in ("status", "alarm list"):
            eventually(lambda command=command: "1 full keyspace: t3" in self.admin(command).stderr)
        to_strangers = self.c.cli(0, "status").stderr
        self.assertIn("A keyspace is full", to_strangers)
        self.assertNotIn("t3", to_strangers)
        own = self.metrics(0, "--unix-socket", self.c.file("n1.sock"))
        self.assertEqual((own['quorumd_tenant_full{of="t3"}'], own['quorumd_tenant_keys{of="t0"}']), (1, 10))
        self.assertEqual([sum("tenant_bytes" in name for name in m) for m in (own, self.metrics())], [11, 0])


class Logs(Case):
    def test_a_deletion_names_its_client(self):
        self.begin()
        self.fill("a/%d", 150)
        follower = (self.c.leader() + 1) % 3
        self.send(follower, "deleterange", agent='x"\u009b', key="a/\n", range_end="b").getresponse().read()
        asked, = self.events(follower, "deletion_requested")
        self.assertEqual((asked["keys"], asked["key"], asked["agent"]), (150, r"a/\x0a", r'x"\xc2\x9b'))
        self.assertNotIn("\u009b", self.admin("clients").stdout)
        for i in range(3):
            eventually(lambda i=i: [e["revision"] for e in self.events(i, "keys_deleted")] == [asked["revision"]])

    def test_a_transaction_logs_the_ranges_that_it_deleted(self):
        self.begin(nodes=1)
        self.fill("c%d", 100)
        self.fill("e%d", 1)
        a, b, c, d = (base64.b64encode(bytes([letter])).decode() for letter in b"abcd")
        delete = lambda key, end: {"request_delete_range": {"key": key, "range_end": end}}
        txn = {"compare": [{"key": a, "version": 1}], "success": [delete(a, b)],
               "failure": [delete(b, c), delete(base64.b64encode(b"e0").decode(), ""), delete(c, d), {"request_put": {"key": a}}]}
        run(["curl", "-fs", "--noproxy", "*", "-d", json.dumps(txn), f"http://{self.c.client(0)}/v3/kv/txn"])
        self.assertEqual([(e["keys"], e["range"]) for e in self.events(0, "keys_deleted")], [(101, "c d")])
        self.assertEqual(self.events(0, "deletion_requested")[0]["keys"], 101)
        self.assertNotIn("key", self.events(0, "deletion_requested")[0])

    def paused(self, members, calls):
        for i in members:
            freeze(self.c.processes[i])
        lines = calls()
        time.sleep(0.8)  # over log.slow_request, and under the election timeout
        for i in members:
            self.c.processes[i].send_signal(signal.SIGCONT)
        for line in lines:
            line.getresponse().read()

    def test_slow_requests_name_their_stage_and_no_value(self):
        self.begin("log.slow_request=300ms")
        leader = self.c.leader()
        others = [i for i in range(3) if i != leader]
        self.paused(others, lambda: [self.send(leader, "put", key="k", value="hidden") for _ in range(50)])
        self.paused([leader], lambda: [self.send(others[0], "put", key="k"), self.send(others[1], "range", key="k")])
        for at, stage in zip((leader, *others), ("commit", "forward", "read_index")):
            found = [e for e in self.events(at, "slow_request") if e["stage"] == stage]
            self.assertIn(len(found), (1, 2))
            self.assertEqual((found[0]["key"], found[0]["agent"]), ("k", "quiet"))
        self.assertNotIn("hidden", self.c.log(leader))
        self.assertGreater(self.metrics(leader)["etcd_server_heartbeat_send_failures_total"], 0)

    def test_a_long_deletion_is_a_slow_apply(self):
        self.begin("log.slow_request=100ms", nodes=1)
        self.fill("a/%d", 1_000_000)
        line = self.send(0, "deleterange", key="a", range_end="b")
        for _ in range(20):  # slows the member down, however fast the machine is
            for order, seconds in ((signal.SIGSTOP, 0.1), (signal.SIGCONT, 0.01)):
                self.c.processes[0].send_signal(order)
                time.sleep(seconds)
        line.getresponse().read()
        self.assertIn(("del", "apply"), [(e["operation"], e["stage"]) for e in self.events(0, "slow_request")])
        self.assertGreater(self.metrics()["etcd_server_slow_apply_total"], 0)

    def test_notes_about_the_flags_of_etcd_are_events(self):
        self.begin(nodes=1)
        said = run([QUORUMD, "etcd", "--logger=zap", "--snapshot-count=5", "--data-dir", self.c.file("etcd"),
                    *(f"--{kind}-client-urls=http://{self.c.client(0)}" for kind in ("listen", "advertise"))], check=False).stderr
        events = [json.loads(line)["event"] for line in said.splitlines()]
        self.assertEqual((events[0], events[-1]), ("start_note", "listen_failed"))
        said = run([QUORUMD, "etcd", "--logger=zap", "--data-dir", self.c.file("n1.yaml")], check=False).stderr
        self.assertIn("n1.yaml", json.loads(said)["msg"])
        said = run([QUORUMD, "etcd", "--logger=zap", "--log-outputs=stdout", "--data-dir", self.c.file("n1.yaml")], check=False).stdout
        self.assertIn("n1.yaml", json.loads(said)["msg"])

    def test_the_flags_of_etcd_choose_the_format(self):
        for flags, is_json in (("", False), ("--logger=zap", True), ("--log-format=json", True), ("--logger=zap --log-format=console", False)):
            self.assertEqual("json" in run([QUORUMD, "etcd", "--print-config", *flags.split()]).stdout, is_json)


if __name__ == "__main__":
    unittest.main()
