"""One round: a new cluster, load with faults, and then the checks that need a quiet cluster."""

import collections
import contextlib
import functools
import json
import pathlib
import shutil
import threading
import time
import traceback
from collections.abc import Callable, Iterable

import judges
from client import PASSWORD, Client, EpisodeOver, Store
from comparison import Comparison
from differential_player import Player
from draws import Draws
from faults import Faults
from findings import Findings
from members import Members
from monitor import Monitor
from plan import Plan
from refusals import Kind
from situation import Abandoned, Situation, time_of_day
from standby import Standby
from workloads import accounts, bursts, commands, crowd, keys, leases, ledger, locks, maintenance, watches

Workload = Callable[[Client], None]

# Each workload and its user.
WORKLOADS: dict[str, tuple[Workload, str]] = {
    "rewrite": (keys.rewrite, "app"), "queue": (keys.queue, "app"), "flood": (keys.flood, "app"),
    "overfill": (keys.overfill, "app"), "bursts": (bursts.bursts, "app"), "leases": (leases.leases, "app"),
    "hold": (leases.hold, "app"), "watches": (watches.watches, "app"), "locks": (locks.locks, "app"),
    "accounts": (accounts.accounts, "root"), "session": (accounts.session, "app"),
    "maintenance": (maintenance.maintenance, "root"), "commands": (commands.commands, "app"), "crowd": (crowd.crowd, "app")}
WEIGHTS = {"rewrite": 4, "queue": 2.5, "flood": 3, "overfill": 1, "bursts": 7, "leases": 1, "watches": 1.5, "locks": 1,
           "accounts": 1, "session": 0.5, "maintenance": 1.5}
# These cost little, so they run beside the others with this chance.
BYSTANDERS = {"hold": 0.6, "commands": 0.2, "crowd": 0.15}


class Round:
    def __init__(self, plan: Plan, findings: Findings, etcd: Player) -> None:
        self._plan = plan
        self._etcd = etcd
        self._draws = Draws(f"{plan.seed}/round")
        self._members = Members(plan)
        self._situation = Situation(plan, self._members, findings)
        self._stores = [Store(keyspace) for keyspace in plan.keyspaces]
        self._clients: list[Client] = []
        self._threads: list[threading.Thread] = []
        self._standby: Standby | None = None

    def run(self, evidence: pathlib.Path) -> collections.Counter[str]:
        """Returns the round's tally. Keeps the logs of a round with findings in a folder below `evidence`."""
        self._situation.note("starts the cluster")
        monitor = Monitor(self._situation)
        try:
            self._guarded(lambda: self._play(monitor))
            self._guarded(self._judge_failures)
        finally:
            self._situation.abandoned = True
            monitor.close()
            self._situation.note("peaks in MiB: " + " ".join(str(life.peak_bytes >> 20) for life in self._members.lives.values()))
            if self._standby:
                self._standby.close()
            for i in self._members.running():
                self._members.kill(i)
            for thread in self._threads:
                thread.join()
            for client in self._clients:
                client.close()
            if self._situation.has_findings:
                kept = evidence / str(self._plan.seed)
                kept.mkdir(parents=True, exist_ok=True)
                for log in pathlib.Path(self._members.folder).glob("*.log"):
                    shutil.copy(log, kept)
            self._members.close()
        return self._situation.tally

    def _guarded(self, work: Callable[[], object]) -> None:
        try:
            work()
        except (Abandoned, EpisodeOver):
            pass
        except Exception as why:  # pylint: disable=broad-except
            self._situation.abandon(f"the soak itself fails: {why!r}"[:200], traceback.format_exc())

    def _client(self, store: Store, name: str, user: str) -> Client:
        self._clients.append(Client(self._situation, store, name, user))
        return self._clients[-1]

    def _spawn(self, name: str, work: Callable[[], object]) -> None:
        self._threads.append(threading.Thread(target=self._guarded, args=(work,), name=name, daemon=True))
        self._threads[-1].start()

    def _join(self) -> None:
        while any(thread.is_alive() for thread in self._threads):
            self._situation.sleep(0.02)

    def _play(self, monitor: Monitor) -> None:
        situation = self._situation
        roots = [self._client(store, f"root-{store.name}", "root") for store in self._stores]
        # The store with the most space for keys gets most of the load.
        busiest = max(self._stores[1:] if len(self._stores) > 1 and self._draws.maybe(0.7) else self._stores,
                      key=lambda store: store.keyspace.keys_bytes)
        ledgers = {store: ledger.Ledger() for store in (self._stores[0], busiest)}
        faults = Faults(situation, roots[0], ledgers[self._stores[0]])
        for i in range(self._members.nodes):
            self._members.start(i)
        faults.await_service()
        self._set_up(roots)

        if self._plan.standby:
            self._standby = Standby(self._client(busiest, "standby", "root"))
        self._load(busiest, ledgers)
        faults.run(self._standby.disturb if self._standby else lambda: None)
        situation.note("the load has ended")
        faults.await_service()
        situation.calm_since = situation.clock.seconds
        self._join()
        if self._standby:
            self._guarded(self._standby.finish)
        self._check_service(roots, ledgers)

        if self._draws.maybe(0.3):
            faults.damage()
            self._check_service(roots, ledgers)
        if self._draws.maybe(0.4):
            faults.leave()
        for _ in range(3 if self._members.nodes == 1 and self._draws.maybe(0.3) else self._draws.maybe(0.75)):
            faults.outage()
            self._check_service(roots, ledgers)
        if self._members.nodes == 1 and (verdict := judges.lone_start_verdict(monitor.idle_at_starts)):
            situation.report(verdict)

        situation.quiet = True
        # Tenants often have the same schedule, so each call comes from all of them at once.
        for call in self._draws.sample(maintenance.CALLS, 4):
            situation.note(f"{call.__name__} in every keyspace")
            for root in roots:
                self._spawn(root.name, functools.partial(call, root))
            self._join()
        if self._draws.maybe(0.6):
            self._guarded(Comparison(roots[self._stores.index(busiest)], self._etcd).run)
        faults.come_back()
        faults.await_service()
        self._check_conditions()
        maintenance.compare_hashes(roots[0])
        for root in reversed(roots):
            if root.store.has_users:
                root.ask("Auth/AuthDisable", (Kind.DENIED,))
        if len(roots) > 1:
            self._administer("keyspace", "delete", roots[-1].store.name, "--yes", done="there is no keyspace")

    def _set_up(self, roots: Iterable[Client]) -> None:
        self._situation.calm_since = self._situation.clock.seconds
        for root in roots:
            store = root.store
            if store.name == "default":
                self._put_first(root)
            else:
                self._administer("keyspace", "create", store.name, "--open", f"--quota={store.keyspace.quota}", done="exists")
            if self._plan.users and (store.name == "default" or self._draws.maybe(0.3)):
                root.ask_native("password", {"password": {"what": 1, "name": "root", "password": PASSWORD}}, (Kind.EXISTS,))
                root.ask("Auth/UserAdd", (Kind.EXISTS,), name="app", password=PASSWORD)
                for name in ("root", "app"):
                    root.ask("Auth/RoleAdd", (Kind.EXISTS,), name=name)
                    root.ask("Auth/UserGrantRole", user=name, role=name)
                root.ask("Auth/RoleGrantPermission", name="app", perm={"permType": 2, "key": b"\0", "range_end": b"\0"})
                # A repetition finds authentication on, and is refused in one of several ways.
                root.ask("Auth/AuthEnable", (Kind.OTHER, Kind.DENIED))
                store.has_users = True
                root.close()
        self._situation.calm_since = None

    def _put_first(self, client: Client) -> None:
        for _ in range(10):
            if client.ask_either("KV/Put", (Kind.NO_SPACE,), key=b"first"):
                return
            self._situation.sleep(0.1)
        raise self._situation.abandon("an empty store refuses its first put", client.alarms())

    def _administer(self, *words: str, done: str) -> None:
        """`done` is in the error of a repetition whose earlier attempt took effect."""
        errors = []

        def succeeds() -> bool:
            attempt = self._members.admin(0, *words)
            errors.append(attempt.stderr)
            return attempt.returncode == 0 or len(errors) > 1 and done in attempt.stderr

        if not self._situation.wait_for(succeeds):
            raise self._situation.abandon(f"`quorumd {' '.join(words[:2])}` fails", errors[-1])

    def _load(self, busiest: Store, ledgers: dict[Store, ledger.Ledger]) -> None:
        self._situation.load_ends = time.monotonic() + self._plan.seconds
        for store, book in ledgers.items():
            store.reserve(ledger.BYTES)
            client = self._client(store, f"ledger-{store.name}", "app")
            self._spawn(client.name, functools.partial(book.run, client))
        for number, name in enumerate(self._plan.workloads):
            workload, user = WORKLOADS[name]
            store = busiest if number == 0 or self._draws.maybe(0.6) else self._draws.choice(self._stores)
            client = self._client(store, f"{name}{number}", user)
            self._spawn(client.name, functools.partial(self._repeat, workload, client))

    def _repeat(self, workload: Workload, client: Client) -> None:
        while self._situation.loading():
            try:
                workload(client)
            except EpisodeOver:
                self._situation.sleep(0.2)

    def _judge_failures(self) -> None:
        situation = self._situation
        for what, text, failure in list(situation.failures):
            situation.tally[f"failed requests ({failure.kind.name})"] += 1
            if verdict := judges.failure_verdict(failure, situation.samples, self._members.nodes, self._plan.memory):
                ended = time_of_day(time.time() - time.monotonic() + failure.ended)
                situation.report(f"{what} {verdict}", f"at n{failure.member + 1}, {ended}, after {failure.ended - failure.began:.2f} s: {text}")

    def _check_conditions(self) -> None:
        """With all members back and no load, only a lack of space may keep a member from saying "healthy"."""
        lasting: list[str] = []

        def have_ended(i: int) -> bool:
            answer = self._members.admin(i, "status", "-w", "json")
            rows = json.loads(answer.stdout) if answer.returncode == 0 else []
            lasting[:] = sorted({c["code"] for row in rows for c in row.get("conditions", ()) if c["severity"] != "note"}
                                - {"disk_full", "memory_full", "quota_reached"})
            return not lasting

        for i in self._members.running():
            if not self._situation.wait_for(functools.partial(have_ended, i)):
                return self._situation.report(f"the condition {lasting[0]} outlasts its cause", f"at n{i + 1}: {lasting}")
        return None

    def _check_service(self, roots: Iterable[Client], ledgers: dict[Store, ledger.Ledger]) -> None:
        """Every keyspace accepts puts without an operator, and has all that it has acknowledged."""
        for root in roots:
            if root.store in ledgers:
                ledgers[root.store].audit(root)
            with contextlib.suppress(EpisodeOver):
                root.ask_either("KV/Put", key=b"first", value=bytes(self._draws.size(4096)))
