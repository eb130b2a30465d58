"""Many users, roles and permissions, and sessions of quorumd's own protocol."""

import limits
from client import Client, EpisodeOver
from refusals import Kind

ACCOUNTS_MOST = 5000  # more would take a whole round to add
LIST_BYTES_MOST = limits.MIB  # a round has up to three such workloads, and a list holds 4 MiB


def may_administer(client: Client) -> bool:
    """In a cluster with keyspaces, `default` allows that only to root, or on the admin socket."""
    return client.store.name != "default" or client.store.has_users or len(client.situation.plan.keyspaces) == 1


def accounts(client: Client) -> None:
    draws, situation = client.draws, client.situation
    if not may_administer(client):
        raise EpisodeOver()
    length = draws.size(limits.NAME_BYTES, 24)
    room = min(LIST_BYTES_MOST, client.store.keyspace.quota // 64, client.store.keyspace.keys_bytes // 16)
    count = draws.size(min(ACCOUNTS_MOST, room // (length + limits.RECORD_BYTES)))
    stem = f"{draws.getrandbits(32):x}"
    names = [f"{stem}-{n}-".ljust(length, "x") for n in range(count)]
    situation.note(f"{count} users, roles, grants and permissions with names of {length} bytes in {client.store.name}")
    width = draws.size(256, 8)

    def for_all(method: str, accepted: Kind, name_field: str, **fields: object) -> None:
        client.complete_all(method, count, lambda n: {name_field: names[n], **fields}, width, False, (accepted,))

    for_all("Auth/UserAdd", Kind.EXISTS, "name", options={"no_password": True})
    for_all("Auth/RoleAdd", Kind.EXISTS, "name")
    for_all("Auth/UserGrantRole", Kind.EXISTS, "role", user=names[0])
    client.complete_all("Auth/RoleGrantPermission", count,
                        lambda n: {"name": names[0], "perm": {"permType": n % 3, "key": names[n].encode()}}, width, False)

    def ask_natively(what: int, field: str) -> int:
        question = {"command": {"authQuestion": {"what": what, "name": names[0] if what > 2 else ""}}}
        items = client.ask_native("authQuestion", question)["outcome"]["auth"][field]
        return sum(field == "permissions" or item.startswith(stem) for item in items)

    counts = [sum(name.startswith(stem) for name in client.ask("Auth/UserList").users), ask_natively(1, "names"),
              sum(name.startswith(stem) for name in client.ask("Auth/RoleList").roles), ask_natively(2, "names"),
              len(client.ask("Auth/UserGet", name=names[0]).roles), ask_natively(3, "names"),
              len(client.ask("Auth/RoleGet", role=names[0]).perm), ask_natively(4, "permissions")]
    if set(counts) != {count}:
        situation.report("a list of users, roles or permissions is incomplete", f"{counts} instead of {count}")

    client.ask("Auth/UserAdd", (Kind.EXISTS,), name=stem, password="first")
    client.ask("Auth/UserChangePassword", name=stem, password=stem)
    if client.store.has_users:
        client.ask("Auth/Authenticate", name=stem, password=stem)
    client.ask_native("authCommand", {"command": {"authCommand": {"name": stem, "deleteUser": None}}}, (Kind.ABSENT,))
    client.ask("Auth/UserRevokeRole", (Kind.ABSENT,), name=names[0], role=names[-1])
    client.ask("Auth/RoleRevokePermission", (Kind.ABSENT,), role=names[0], key=names[-1].encode())
    for_all("Auth/UserDelete", Kind.ABSENT, "name")
    for_all("Auth/RoleDelete", Kind.ABSENT, "role")


def shrink_accounts(client: Client) -> None:
    """A standby takes all users and roles in one request. If interrupted workloads have left more, this deletes them."""
    users = [name for name in client.ask("Auth/UserList").users if "-" in name]
    roles = [name for name in client.ask("Auth/RoleList").roles if "-" in name]
    # Each role also has a grant and a permission, with two such names each.
    if sum(len(name) + limits.RECORD_BYTES for name in users + 5 * roles) < limits.REQUEST_BYTES:
        return
    client.situation.note(f"deletes {len(users)} users and {len(roles)} roles")
    for name in users:
        client.ask("Auth/UserDelete", (Kind.ABSENT,), name=name)
    for name in roles:
        client.ask("Auth/RoleDelete", (Kind.ABSENT,), role=name)


def session(client: Client) -> None:
    """Each put of a session takes effect once, however often the client sends it."""
    draws, key = client.draws, client.name.encode() + b"/once"
    count = draws.size(1024)
    client.situation.note(f"a session of {count} puts in {client.store.name}")
    opened = client.ask_native("openSession", {"command": {"openSession": {"nonce": draws.getrandbits(64), "idleMsMax": 3_600_000}}})
    number, done = opened["outcome"]["openSession"], 0
    while done < count and client.situation.loading():
        done += 1
        context = {"session": number, "sequence": done, "answered": max(0, done - draws.size(1024))}
        for _ in range(draws.choice((1, 1, 2))):
            client.ask_native("put in a session", {"command": {"put": {"key": key + b"%x" % number}, "context": context}})
    versions = [kv.version for kv in client.ask_either("KV/Range", key=key + b"%x" % number).kvs]
    if sum(versions) != done:
        client.situation.report("the puts of a session do not take effect exactly once", f"{versions} after {done} puts")
    client.ask_either("KV/DeleteRange", key=key + b"%x" % number)
    client.ask_native("closeSession", {"command": {"closeSession": number}}, (Kind.ABSENT,))
