"""A client of quorumd's own protocol, see docs/internals/wire-format.md."""

import contextlib
import functools
import pathlib
import select
import socket
import ssl
import struct
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import refusals
from capnp_codec import Schema, Struct
from refusals import Kind, Refused

ROOT = pathlib.Path(__file__).resolve().parents[2]
TIMEOUT_S = 5.0
GRACE_S = 2.0  # the time for which a client waits beyond the deadline that it has sent
UNSENT_BYTES_MOST = 1 << 20
ID_OFFSET = 16  # after the frame's header and the root pointer


@functools.cache
def schema() -> Schema:
    return Schema(ROOT, "daemon/protocol/schema/client.capnp", "daemon/kv/codec/schema/command.capnp")


def frame(request: dict[str, Any], timeout: float = TIMEOUT_S) -> bytes:
    """Connection.send() fills in the id."""
    segment = schema().encode("Request", {"remainingMs": int(timeout * 1000), **request})
    return struct.pack("<II", 0, len(segment) // 8) + segment


def refusal_in(reply: Struct) -> Refused | None:
    error = reply["error"]
    if error is None:
        return None
    return refusals.of_native(error["code"], error["store"]["code"] if error["store"] else 0, error["text"])


class Connection:
    """Belongs to one thread. A broken connection closes itself, and raises Refused."""

    def __init__(self, address: str | tuple[str, int], tls: ssl.SSLContext | None = None, keyspace: str = "default") -> None:
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.unsent = bytearray()
        self.in_flight = 0
        self._received = bytearray()
        with self._closed_on_error():
            self.socket.settimeout(TIMEOUT_S)
            self.socket.connect(address)
            if not isinstance(address, str):
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                # After a reset, the member drops the requests that it has not proposed.
                self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                if tls:
                    self.socket = tls.wrap_socket(self.socket, server_hostname=address[0])
            self.socket.setblocking(False)
        if keyspace != "default":
            self.unsent += b"KEYS" + bytes([len(keyspace)]) + keyspace.encode()

    @contextlib.contextmanager
    def _closed_on_error(self) -> Iterator[None]:
        try:
            yield
        except OSError as why:
            self.close()
            kind = Kind.TIMEOUT if isinstance(why, TimeoutError) else Kind.DISCONNECTED
            raise Refused(kind, f"the connection failed: {why}") from None

    @property
    def closed(self) -> bool:
        return self.socket.fileno() < 0

    def close(self) -> None:
        self.socket.close()

    def send(self, number: int, request: bytes) -> None:
        self.unsent += request
        struct.pack_into("<Q", self.unsent, len(self.unsent) - len(request) + ID_OFFSET, number)
        self.in_flight += 1

    def transfer(self) -> list[Struct]:
        """Writes and reads without waiting. Returns the complete replies."""
        would_block = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)
        with self._closed_on_error():
            with contextlib.suppress(*would_block):
                while self.unsent:
                    del self.unsent[:self.socket.send(self.unsent[:1 << 18])]
            with contextlib.suppress(*would_block):
                while piece := self.socket.recv(1 << 18):
                    self._received += piece
                    if len(self._received) > 1 << 25:
                        break
                else:
                    if not self._received:
                        raise ConnectionError("the member has closed it")
                    self.close()
        replies, at = [], 0
        while len(self._received) >= at + 8:
            end = at + 8 + 8 * struct.unpack_from("<I", self._received, at + 4)[0]
            if end > len(self._received):
                break
            replies.append(schema().decode("Reply", bytes(self._received[at + 8:end])))
            at = end
        del self._received[:at]
        self.in_flight -= len(replies)
        return replies

    def call(self, request: dict[str, Any], timeout: float = TIMEOUT_S) -> Struct:
        replies: list[Struct] = []
        exchange([self], iter([(1, frame(request, timeout))]), 1, replies.append, timeout + GRACE_S)
        if refusal := refusal_in(replies[0]):
            raise refusal
        return replies[0]


def exchange(connections: Sequence[Connection], requests: Iterator[tuple[int, bytes]], width: int,
             take: Callable[[Struct], None], silence_most: float = TIMEOUT_S + GRACE_S) -> None:
    """Keeps `width` requests in flight on each connection, and gives every reply to `take`. Ids begin at 1."""
    heard = time.monotonic()
    by_number = {c.socket.fileno(): c for c in connections}
    ready = list(connections)
    try:
        while True:
            for connection in ready:
                for reply in connection.transfer() if connection.in_flight else ():
                    heard = time.monotonic()
                    if reply["id"] == 0:  # the member ends the connection
                        raise refusal_in(reply) or Refused(Kind.OTHER, "a reply without an id")
                    take(reply)
                while connection.in_flight < width and len(connection.unsent) < UNSENT_BYTES_MOST:
                    if (request := next(requests, None)) is None:
                        break
                    connection.send(*request)
            waiting = [c for c in connections if c.in_flight > 0]
            if not waiting:
                return
            if any(c.closed for c in waiting):
                raise Refused(Kind.DISCONNECTED, "the member has closed the connection")
            if time.monotonic() > heard + silence_most:
                raise Refused(Kind.TIMEOUT, "the member does not answer")
            poll = select.poll()
            for connection in waiting:
                poll.register(connection.socket, select.POLLIN | (select.POLLOUT if connection.unsent else 0))
            ready = [by_number[number] for number, _ in poll.poll(200)] or waiting
    except BaseException:
        for connection in connections:
            connection.close()
        raise
