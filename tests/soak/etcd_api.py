"""A client of etcd's API. Its messages come from the project's own files, because python3-etcd3 lacks many calls."""

import contextlib
import functools
import queue
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory  # type: ignore[import]

import refusals
from native import ROOT, TIMEOUT_S
from refusals import Kind, Refused

Message = Any

PACKAGES = {"Lock": "v3lockpb", "Election": "v3electionpb", "Health": "grpc.health.v1"}
# Other calls have the messages CALL + "Request" and CALL + "Response".
REQUESTS = {"Compact": "Compaction", "Check": "HealthCheck", "RangeStream": "Range", "Observe": "Leader"}
RESPONSES = {"Compact": "Compaction", "Check": "HealthCheck", "Observe": "Leader", "MemberRemove": "Members",
             "MemberUpdate": "Members", "MemberPromote": "Members"}


@functools.cache
def message_types() -> dict[str, Any]:
    folder = ROOT / "daemon/api/etcd/proto"
    files = subprocess.run(["protoc", "--include_imports", "--descriptor_set_out=/dev/stdout", "lock.proto", "election.proto",
                            "health.proto"], cwd=folder, capture_output=True, check=True).stdout
    return dict(message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(files).file))


@functools.cache
def describe(method: str) -> tuple[str, Any, Any]:
    """The path, request type and response type of a method such as KV/Put."""
    service, call = method.split("/")
    package = PACKAGES.get(service, "etcdserverpb")
    name = "Check" if service == "Health" else "Auth" + call if call.startswith(("User", "Role")) else call
    return (f"/{package}.{method}", message_types()[f"{package}.{REQUESTS.get(name, name)}Request"],
            message_types()[f"{package}.{RESPONSES.get(name, name)}Response"])


def as_json(message: Message) -> str:
    return str(json_format.MessageToJson(message, indent=None))


def from_json(fields: dict[str, Any], message_type: Any) -> Message:
    return json_format.ParseDict(fields, message_type())


@contextlib.contextmanager
def as_refusal() -> Iterator[None]:
    try:
        yield
    except grpc.RpcError as error:
        raise refusals.of_etcd_api(error.code().name, error.details() or "") from None


def open_channel(address: str, ca: bytes | None) -> Any:
    options = [("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0),
               ("grpc.enable_retries", 0), ("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
    if ca is None:
        return grpc.insecure_channel(address, options)
    return grpc.secure_channel(address, grpc.ssl_channel_credentials(ca), options)


class Stream:
    """A call whose responses a thread collects, so that the caller can wait with a time limit."""

    def __init__(self, start: Any, request_type: Any) -> None:
        self._request_type = request_type
        self._requests: queue.SimpleQueue[Message] = queue.SimpleQueue()
        self._responses: queue.SimpleQueue[Message] = queue.SimpleQueue()
        self._call = start(iter(self._requests.get, None))
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        try:
            with as_refusal():
                for response in self._call:
                    self._responses.put(response)
            raise Refused(Kind.DISCONNECTED, "the member has ended the stream")
        except Refused as refusal:
            self._responses.put(refusal)

    def send(self, **fields: Any) -> None:
        self._requests.put(self._request_type(**fields))

    def receive(self, timeout: float) -> Message | None:
        try:
            response = self._responses.get(timeout=max(timeout, 0))
        except queue.Empty:
            return None
        if isinstance(response, Refused):
            raise response
        return response

    def close(self) -> None:
        self._requests.put(None)
        self._call.cancel()


class Channel:
    """One connection. Its calls raise Refused."""

    def __init__(self, address: str, ca: bytes | None) -> None:
        self._channel = open_channel(address, ca)
        self.token = ""

    def _start(self, shape: str, method: str) -> Any:
        path, request, response = describe(method)
        return getattr(self._channel, shape)(path, request.SerializeToString, response.FromString)

    def _metadata(self) -> list[tuple[str, str]]:
        return [("token", self.token)] if self.token else []

    def call(self, method: str, fields: dict[str, Any], timeout: float = TIMEOUT_S) -> Message:
        with as_refusal():
            return self._start("unary_unary", method)(describe(method)[1](**fields), timeout, self._metadata())

    def begin(self, method: str, fields: dict[str, Any], timeout: float = TIMEOUT_S) -> Any:
        """Returns a future for finish()."""
        return self._start("unary_unary", method).future(describe(method)[1](**fields), timeout, self._metadata())

    def parts(self, method: str, fields: dict[str, Any], timeout: float) -> Iterator[Message]:
        """The responses of a call with one request."""
        call = self._start("unary_stream", method)(describe(method)[1](**fields), timeout, self._metadata())
        try:
            with as_refusal():
                yield from call
        finally:
            call.cancel()

    def stream(self, method: str) -> Stream:
        return Stream(functools.partial(self._start("stream_stream", method), metadata=self._metadata()), describe(method)[1])

    def close(self) -> None:
        self._channel.close()


def finish(future: Any) -> Message:
    with as_refusal():
        return future.result()
