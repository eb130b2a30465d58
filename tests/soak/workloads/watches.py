"""Many watches, from the past and from the present."""

import contextlib
import dataclasses

import limits
from client import Client, EpisodeOver
from refusals import Kind, Refused
from translation import Fields
from workloads.population import Population, folder, population

EVENTS_MOST = 40_000
EVENT_BYTES_MOST = 128 * limits.MIB
CHANGES_MOST = 200

Change = tuple[int, bytes]  # a revision and a key


@dataclasses.dataclass
class Watch:
    due: set[Change]
    last: int = 0  # the revision of its last event


def change(keys: Population, count: int) -> list[Change]:
    """The acknowledged puts. Attempts with an unknown outcome may add events."""
    chosen = [keys.client.draws.randrange(keys.count) for _ in range(count)]
    return [(keys.client.ask_either("KV/Put", key=keys.key(n), value=keys.value(n)).header.revision, keys.key(n))
            for n in chosen if keys.client.situation.loading()]


def due_for(request: Fields, changes: list[Change]) -> set[Change]:
    return {(revision, key) for revision, key in changes
            if revision >= request["start_revision"] and ("range_end" in request or key == request["key"])}


def take_event(client: Client, watch: Watch, revision: int, key: bytes) -> None:
    """Each revision of these keys has one change."""
    if revision <= watch.last or any(earlier < revision for earlier, _ in watch.due):
        client.situation.report("a watch skips or repeats an event", f"revision {revision} after {watch.last}")
        raise EpisodeOver()
    watch.last = revision
    watch.due.discard((revision, key))


def watch_over_grpc(keys: Population, at: int, requests: list[Fields], changes: list[Change]) -> None:
    client = keys.client
    watches = {number: Watch(due_for(request, changes)) for number, request in enumerate(requests, 1)}
    waiting = {number for number, watch in watches.items() if watch.due}
    with contextlib.closing(client.channel(at).stream("Watch/Watch")) as stream:
        for number, request in enumerate(requests, 1):
            stream.send(create_request={**request, "watch_id": number})
        stream.send(progress_request={})
        patience = client.situation.patience()
        while waiting:
            if (response := stream.receive(0.2)) is None:
                client.situation.sleep(0)
                if patience():
                    client.situation.report("a watch never gets its events", f"{len(waiting)} of {len(watches)} watches at n{at + 1}")
                    return
                continue
            patience = client.situation.patience()
            if response.canceled and not response.compact_revision:
                kind = Kind.TOKEN if "auth token" in response.cancel_reason else Kind.OTHER
                raise Refused(kind, f"the watch is cancelled: {response.cancel_reason}")
            for event in response.events:
                take_event(client, watches[response.watch_id], event.kv.mod_revision, event.kv.key)
            if response.canceled or response.events and not watches[response.watch_id].due:
                waiting.discard(response.watch_id)
        stream.send(cancel_request={"watch_id": 1})


def watch_natively(keys: Population, at: int, changes: list[Change]) -> None:
    client, watch = keys.client, Watch(set(changes))
    request = {"key": keys.prefix, "rangeEnd": folder(keys.prefix)["range_end"], "start": changes[0][0], "waitMs": 200,
               **client.routes.flags(0.3, "prevKv", "noDelete")}
    patience = client.situation.patience()
    while watch.due:
        reply = client.connection(at).call({"watch": request})["watch"]
        request.update(start=reply["next"], startSub=reply["nextSub"])
        for event in reply["events"]:
            take_event(client, watch, event["kv"]["modRevision"], event["kv"]["key"])
        if patience():
            client.situation.report("a native watch never gets its events", f"at n{at + 1}")
            return


def watches(client: Client) -> None:
    draws = client.draws
    with population(client) as keys:
        events = max(1, min(EVENTS_MOST, EVENT_BYTES_MOST // (2 * keys.pair_bytes())))
        changes = change(keys, draws.size(min(CHANGES_MOST, events)))
        if not changes:
            raise EpisodeOver()
        # A tenant has a quarter of the memory for watches, and a round has up to three such workloads.
        room = limits.watches_bytes(client.situation.plan.memory) // 16 // (limits.WATCH_BYTES + 2 * keys.key_bytes)
        count = draws.size(min(room * (3 if client.store.name == "default" else 1), events))
        folders = events // len(changes) // 2
        requests = [{**(folder(keys.prefix) if number < folders and draws.maybe(0.5) else
                        {"key": keys.key(draws.randrange(keys.count))}),
                     "start_revision": draws.choice(changes)[0], "filters": draws.some([1], 0.2),
                     **draws.flags(0.3, "prev_kv", "fragment", "progress_notify")} for number in range(count)]
        client.situation.note(f"{count} watches over {len(changes)} changes, with {keys}")
        client.insist("Watch/Watch", lambda at: watch_over_grpc(keys, at, requests, changes))
        client.insist("native watch", lambda at: watch_natively(keys, at, changes), (Kind.COMPACTED,))
