"""Lets the player of the differential test reach a keyspace over gRPC, in JSON, and in quorumd's own protocol."""

import collections
import contextlib
import functools
import http.client
import json
from typing import Any

import grpc
from etcd3 import etcdrpc as rpc

import etcd_api
import translation
from client import Client
from differential_player import Player
from etcd_api import Message
from refusals import UNAVAILABLE, Kind, Refused
from translation import Fields

# The player's kinds of steps: the method, its JSON path, and its response.
CALLS = {"range": ("KV/Range", "kv/range", rpc.RangeResponse), "put": ("KV/Put", "kv/put", rpc.PutResponse),
         "delete": ("KV/DeleteRange", "kv/deleterange", rpc.DeleteRangeResponse), "txn": ("KV/Txn", "kv/txn", rpc.TxnResponse),
         "grant": ("Lease/LeaseGrant", "lease/grant", rpc.LeaseGrantResponse),
         "revoke": ("Lease/LeaseRevoke", "lease/revoke", rpc.LeaseRevokeResponse),
         "ttl": ("Lease/LeaseTimeToLive", "lease/timetolive", rpc.LeaseTimeToLiveResponse),
         "leases": ("Lease/LeaseLeases", "lease/leases", rpc.LeaseLeasesResponse),
         "keepalive": ("Lease/LeaseKeepAlive", "lease/keepalive", rpc.LeaseKeepAliveResponse)}
ROUTES = ("gRPC", "native", "gRPC", "JSON")
STATUS_CODES = {code.value[0]: code for code in grpc.StatusCode}

CallDetails = collections.namedtuple("CallDetails", "method timeout metadata credentials wait_for_ready compression")


class Failure(grpc.RpcError):  # type: ignore[misc]
    """An error of another route, in the form that the player expects."""

    def __init__(self, code: Any, details: str) -> None:
        super().__init__(details)
        self.code = lambda: code
        self.details = lambda: details


class WithToken(grpc.UnaryUnaryClientInterceptor, grpc.StreamStreamClientInterceptor):  # type: ignore[misc]
    def __init__(self, token: str) -> None:
        self._token = token

    def intercept_unary_unary(self, proceed: Any, details: Any, request: Any) -> Any:
        return proceed(CallDetails(details.method, details.timeout, [("token", self._token)], None, None, None), request)

    intercept_stream_stream = intercept_unary_unary


def as_fields(message: Message) -> Fields:
    """Raises ValueError if the own protocol cannot express the request: it has no negative numbers or empty operations."""
    fields: Fields = {}
    for field, value in message.ListFields():
        if field.message_type:
            fields[field.name] = [as_fields(part) for part in value] if field.label == field.LABEL_REPEATED else as_fields(value)
        elif field.enum_type and value not in field.enum_type.values_by_number or (
                isinstance(value, int) and value < 0 and field.name not in ("ID", "lease")):
            raise ValueError(field.name)
        else:
            fields[field.name] = value
    if not fields and isinstance(message, rpc.RequestOp):
        raise ValueError("an empty operation")
    return fields


class RoutedPlayer(Player):
    """A step's `at` selects the member and the route. Watches always use gRPC."""

    def __init__(self, client: Client, members: list[int]) -> None:
        self.client = client
        self.members = members
        self.token = client.insist("a login", client.token) or ""
        super().__init__([client.members.address(i, client.store.name) for i in members], self._connect)
        by_grpc = list(self.calls)
        self.calls = [self._route(route, at, calls) for route in ROUTES for at, calls in zip(members, by_grpc)]

    def _connect(self, address: str) -> Any:
        channel = etcd_api.open_channel(address, self.client.ca)
        return grpc.intercept_channel(channel, WithToken(self.token)) if self.token else channel

    def _route(self, route: str, at: int, by_grpc: dict[str, Any]) -> dict[str, Any]:
        send = {"native": self._natively, "JSON": self._in_json}.get(route)
        return {kind: functools.partial(send, at, kind, call) if send and kind in CALLS else call for kind, call in by_grpc.items()}

    def route_of(self, step: Fields) -> tuple[str, int]:
        route, member = divmod(step.get("at", 0) % len(self.calls), len(self.members))
        return ROUTES[route] if step["do"] in CALLS else "gRPC", self.members[member]

    def _natively(self, at: int, kind: str, by_grpc: Any, request: Message, timeout: float) -> Message:
        """A refusal changes nothing, so gRPC then gives its text in etcd's words. It also reads answers of several pages."""
        method, _, response = CALLS[kind]
        try:
            reply = self.client.connection(at).call(translation.request(method, as_fields(request)), timeout)
        except ValueError:
            return by_grpc(request, timeout=timeout)
        except Refused as refusal:
            if refusal.kind in UNAVAILABLE:
                raise Failure(grpc.StatusCode.UNAVAILABLE, str(refusal)) from None
            answer = by_grpc(request, timeout=timeout)
            if refusal.kind is Kind.ANSWER_TOO_LARGE or refusal.kind is Kind.ABSENT and kind in ("ttl", "keepalive"):
                return answer
            raise Failure(grpc.StatusCode.UNKNOWN, f"only the own protocol refuses it: {refusal}") from None
        if translation.is_cut(reply):
            return by_grpc(request, timeout=timeout)
        return response(**translation.response(method, reply))

    def _in_json(self, at: int, kind: str, by_grpc: Any, request: Message, timeout: float) -> Message:
        _, path, response = CALLS[kind]
        try:
            as_fields(request)  # JSON has no unknown enumerators either
        except ValueError:
            return by_grpc(request, timeout=timeout)
        address = self.client.members.address(at, self.client.store.name)
        connection = (http.client.HTTPSConnection(address, timeout=timeout, context=self.client.tls) if self.client.tls else
                      http.client.HTTPConnection(address, timeout=timeout))
        try:
            with contextlib.closing(connection):
                connection.request("POST", f"/v3/{path}", etcd_api.as_json(request),
                                   {"Authorization": self.token} if self.token else {})
                answer = json.loads(connection.getresponse().read())
        except (OSError, http.client.HTTPException) as why:
            raise Failure(grpc.StatusCode.UNAVAILABLE, repr(why)) from None
        if "error" in answer:
            error = answer["error"] if isinstance(answer["error"], dict) else answer
            raise Failure(STATUS_CODES[error.get("grpc_code", error.get("code"))], error["message"])
        return etcd_api.from_json(answer.get("result", answer), response)
