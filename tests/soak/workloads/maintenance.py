"""The calls of operators and their tools. Each call is checked as such a tool would check it."""

import contextlib
import hashlib
import re
import subprocess
import tempfile
import time
from collections.abc import Callable

from client import Client
from limits import MIB
from refusals import Kind, Refused
from translation import Fields
from workloads.accounts import may_administer
from workloads.population import folder

EVERYTHING = {"key": b"\0", "rangeEnd": b"\0"}


def revision(client: Client) -> int:
    return int(client.ask_either("KV/Range", key=b"any").header.revision)


def inspect(client: Client) -> None:
    client.ask("Maintenance/Status")
    client.ask("Maintenance/Alarm", action=0)
    client.ask("Auth/AuthStatus")
    client.ask("Health/Check")
    client.insist("Health/Watch", lambda at: int(next(client.channel(at).parts("Health/Watch", {}, 10)).status))
    if len(client.ask("Cluster/MemberList", linearizable=client.draws.maybe(0.5)).members) < client.members.nodes - 1:
        client.situation.report("the list of members is incomplete")
    for name, request in (("status", True), ("health", None), ("members", None), ("watchers", b"ledger/")):
        client.ask_native(name, {name: request})


def inspect_cluster(client: Client) -> None:
    """Tenants may not ask these questions."""
    if client.store.name != "default":
        return
    client.ask_native("metrics", {"metrics": None})
    client.ask_native("links", {"links": None})
    own_id = client.ask("Maintenance/Status").header.member_id
    requests: list[Fields] = [
        {"clients": {"action": client.draws.randrange(2)}}, {"keyspace": {"action": client.draws.choice((0, 8, 9)), "part": 5}},
        {"log": {"group": 1, "reader": 1}}, {"command": {"configure": {"values": {}, "given": 8}}}]
    for request in requests:
        client.insist(f"native {next(iter(request))} on the admin socket", lambda at: client.members.ask_admin(at, request))
    # The first fails if that member has stopped meanwhile, and the second is refused by design.
    with contextlib.suppress(Refused):
        client.members.ask_admin(client.member(), {"askMember": {"member": own_id, "metrics": None}})
    client.ask("Maintenance/Downgrade", (Kind.OTHER, Kind.DENIED), action=client.draws.randrange(3), version="3.4")


def read_history(client: Client) -> None:
    """The other kinds of a native range: changes, a digest, versions, and usage."""
    draws, now = client.draws, revision(client)
    ledger = {"key": b"ledger/", "rangeEnd": folder(b"ledger/")["range_end"]}
    reads: list[Fields] = [
        {"kind": 1, "request": {**EVERYTHING, "minModRevision": draws.randint(2, now + 1)}},
        {"kind": 2, "request": ledger},
        {"kind": 3, "request": ledger},
        {"kind": 4, "folderDepth": draws.size(4), "request": EVERYTHING},
        {"maxAgeMs": draws.size(10_000), "keepMs": draws.size(1000), "trace": {"revision": now},
         "request": {**EVERYTHING, "pageBytesMax": draws.size(MIB), "skipCount": True}}]
    for read in reads:
        client.ask_native(f"range of kind {read.get('kind', 0)}", {"range": read}, (Kind.COMPACTED,))


def compact(client: Client) -> None:
    now = revision(client)
    client.ask_either("KV/Compact", (Kind.COMPACTED,), revision=now + 1 - client.draws.size(now))


def compare_hashes(client: Client) -> None:
    client.ask("Maintenance/Hash")
    client.close()  # so that no member is left out for a broken connection
    now, hashes = revision(client), set()
    for at in client.members.running():
        with contextlib.suppress(Refused):
            answer = client.channel(at).call("Maintenance/HashKV", {"revision": now})
            hashes.add((answer.compact_revision, answer.hash))
    if len(hashes) > len(dict(hashes)):
        client.situation.report("members have different hashes for one revision", f"revision {now}: {hashes}")


def defragment(client: Client) -> None:
    """In etcd, nearly all of the database is in use afterwards. Tools repeat the call until that is so."""
    def attempt(at: int) -> None:
        client.channel(at).call("Maintenance/Defragment", {})
        status = client.channel(at).call("Maintenance/Status", {})
        if client.situation.quiet and status.dbSize > max(MIB, 2 * status.dbSizeInUse):
            client.situation.report("most of the database is unused right after Defragment, unlike in etcd",
                                    f"dbSize {status.dbSize}, dbSizeInUse {status.dbSizeInUse}")
    client.insist("Maintenance/Defragment", attempt)


def back_up(client: Client) -> None:
    """etcd's file ends with its SHA-256."""
    def attempt(at: int) -> None:
        digest, tail = hashlib.sha256(), b""
        for part in client.channel(at).parts("Maintenance/Snapshot", {}, 60):
            data = tail + part.blob
            digest.update(data[:-32])
            tail = data[-32:]
        if digest.digest() != tail:
            client.situation.report("a snapshot does not have its checksum")

    def attempt_if_it_fits(at: int) -> None:
        """A snapshot repeats a key for each version, so long keys can make it much larger than the store. A
        tenant's native backup has etcd's format too. A neighbour may take the space while the backup runs."""
        began = time.monotonic()
        try:
            (attempt_natively if natively else attempt)(at)
        except Refused as refusal:
            lost_space = re.search("the snapshot is not open any more|no space left", str(refusal))
            if lost_space and client.situation.volume_was_tight > began:
                return
            needed = re.search(r"etcd's format needs (\d+) free bytes", str(refusal))
            if not needed or int(needed[1]) <= 3 * stored:
                raise

    def attempt_natively(at: int) -> None:
        with tempfile.TemporaryDirectory() as scratch:
            done = subprocess.run(client.command([at], "snapshot", "save", f"{scratch}/backup"),
                                  capture_output=True, text=True, check=False)
        if done.returncode != 0:
            # The command redials and repeats by itself, until its time is over.
            raise Refused(Kind.TIMEOUT, done.stderr.strip())

    # The member needs space for its own snapshot, and for twice the data's size.
    stored = client.ask_native("status", {"status": False})["status"][0]["storesBytes"]
    if may_administer(client) and all(v.free_bytes() > 3 * stored + v.size // 8 for v in client.members.volumes):
        natively = client.draws.maybe(0.25)
        client.insist("native snapshot" if natively else "Maintenance/Snapshot", attempt_if_it_fits)


CALLS: tuple[Callable[[Client], None], ...] = (inspect, inspect_cluster, read_history, compare_hashes, defragment, back_up, compact)


def maintenance(client: Client) -> None:
    call = client.draws.choice(CALLS)
    client.situation.note(f"{call.__name__} in {client.store.name}")
    call(client)
    client.situation.sleep(client.draws.between(0.01, 1))
