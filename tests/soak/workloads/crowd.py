"""Many connections that idle."""

import contextlib
import time

import limits
from client import Client
from refusals import Refused


def crowd(client: Client) -> None:
    """The member may refuse or close them. The other clients must go on, and its memory must hold."""
    most = limits.connections(client.situation.plan.memory) * 3 // 4  # the other clients need places too
    at, count = client.member(), client.draws.size(most, 16)
    client.situation.note(f"opens {count} connections to n{at + 1}")
    with contextlib.ExitStack() as connections:
        with contextlib.suppress(Refused):
            for _ in range(count):
                if not client.situation.loading():
                    break
                connections.enter_context(contextlib.closing(client.new_connection(at)))
                client.situation.tally["idle connections"] += 1
        client.situation.sleep(min(client.draws.between(0.5, 6), client.situation.load_ends - time.monotonic()))
