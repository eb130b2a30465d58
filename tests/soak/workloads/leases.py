"""Many leases, and holders that renew theirs."""

import collections
import contextlib
import time

import limits
from client import Client, EpisodeOver
from etcd_api import Message, Stream
from judges import Renewal, Renewals
from refusals import Kind, Refused

HELD_MOST = 16
HELD_TTL_MOST_S = 20


def leases(client: Client) -> None:
    """Grants leases, attaches keys to one of them, lists both, and revokes them."""
    draws, situation = client.draws, client.situation
    with client.store.budget(lambda free: free // 2) as budget:
        most = budget // 2 // (limits.RECORD_BYTES + 50)
        if most < 1:
            raise EpisodeOver()
        # Each round must remove its leases, so their number stays far below the limit of a million.
        count, attached = draws.size(min(most, 2 * limits.LEASES_LISTED)), draws.size(min(most, 2 * limits.LEASES_LISTED))
        first, ttl = draws.getrandbits(62) + 1, draws.size(limits.TTL_MOST_S, 1000)
        prefix = client.name.encode() + b"/"
        situation.note(f"{count} leases in {client.store.name}, one with {attached} keys")
        natively = count > 2000 or draws.maybe(0.5)
        client.complete_all("Lease/LeaseGrant", count, lambda n: {"ID": first + n, "TTL": ttl}, draws.size(1024, 16),
                            natively, (Kind.EXISTS,))
        client.complete_all("KV/Put", attached, lambda n: {"key": b"%s%d" % (prefix, n), "lease": first}, draws.size(1024, 16), True)

        # Other workloads have leases too, so a list near the limit may be refused.
        listed = client.ask("Lease/LeaseLeases", (Kind.ANSWER_TOO_LARGE,) if count > 1000 else ())
        if listed and not {lease.ID for lease in listed.leases} >= set(range(first, first + count)):
            situation.report("the list of leases lacks some that were granted", f"{count} leases")
        lease = client.ask("Lease/LeaseTimeToLive", (Kind.ANSWER_TOO_LARGE,) if attached > 10_000 else (), ID=first, keys=True)
        if lease and (len(lease.keys), lease.grantedTTL) != (attached, ttl):
            situation.report("a lease has other keys or another TTL than it got", f"{len(lease.keys)} of {attached} keys")
        client.ask_either("Lease/LeaseLeases", (Kind.ANSWER_TOO_LARGE,))
        client.complete_all("Lease/LeaseRevoke", count, lambda n: {"ID": first + n}, draws.size(1024, 16), natively, (Kind.ABSENT,))


class Holder:
    """Renews leases four times in each TTL, without waiting for the answers."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self._situation = client.situation
        self._held: dict[int, Renewals] = {}

    def grant(self, at: int, ttl: int) -> None:
        sent_at = time.monotonic()
        self._held[self._client.channel(at).call("Lease/LeaseGrant", {"TTL": ttl}, 1).ID] = Renewals(ttl, [Renewal(sent_at, at)])

    def renew(self, at: int, until: float) -> None:
        """Returns when a renewal from after `until` has shown the fate of each lease."""
        patience = self._situation.patience()
        unanswered: dict[int, collections.deque[float]] = collections.defaultdict(collections.deque)
        with contextlib.closing(self._client.channel(at).stream("Lease/LeaseKeepAlive")) as stream:
            while self._held:
                self._situation.sleep(0)
                if patience():
                    raise Refused(Kind.TIMEOUT, "a renewal is not answered")
                for lease, renewals in self._held.items():
                    now, last = time.monotonic(), renewals.sent[-1].time
                    if now >= last + renewals.ttl / 4 or last < until <= now:
                        stream.send(ID=lease)
                        renewals.sent.append(Renewal(now, at))
                        unanswered[lease].append(now)
                while answer := self._receive(stream):
                    self._take(answer.ID, answer.TTL > 0, unanswered[answer.ID].popleft(), until)

    def _receive(self, stream: Stream) -> Message | None:
        """A lease ends only after several refusals in a row, which is rare. So the first one is a finding."""
        try:
            return stream.receive(0.03)
        except Refused as refusal:
            if refusal.kind is Kind.OVERLOADED:
                self._situation.report("a renewal is refused because of other load", str(refusal))
            raise

    def _take(self, lease: int, is_alive: bool, sent_at: float, until: float) -> None:
        if (renewals := self._held.get(lease)) is None:
            return
        if is_alive:
            renewals.acknowledge(sent_at)
            self._situation.tally["Lease/LeaseKeepAlive"] += 1
        else:
            since = renewals.sent[0].time
            story = f"a lease of {renewals.ttl} s has ended; renewals at " + ", ".join(
                f"{at - since:.1f} to n{member + 1}" for at, member in renewals.sent[:30])
            self._situation.note(story)
            if verdict := renewals.verdict(time.monotonic(), self._situation.samples):
                self._situation.report(verdict, story)
        if not is_alive or sent_at >= until:
            del self._held[lease]


def hold(client: Client) -> None:
    """The leases end by themselves after the episode."""
    holder, draws = Holder(client), client.draws
    ttls = [limits.TTL_LEAST_S, *(int(draws.between(limits.TTL_LEAST_S, HELD_TTL_MOST_S)) for _ in range(draws.size(HELD_MOST)))]
    until = min(client.situation.load_ends, time.monotonic() + draws.between(5, 20))
    for ttl in reversed(ttls):
        client.insist("Lease/LeaseGrant", lambda at: holder.grant(at, ttl))
    client.insist("Lease/LeaseKeepAlive", lambda at: holder.renew(at, until))
