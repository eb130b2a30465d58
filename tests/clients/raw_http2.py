"""A client of HTTP/2 that sends frames as it is told to, for tests of flow control and of bounds."""

import socket
import struct

from cluster import PATIENCE

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS, ACK = 1, 4, 1
REFUSED_STREAM, CANCEL, ENHANCE_YOUR_CALM = 7, 8, 11


def frame(kind, flags, stream, content=b""):
    return struct.pack(">I", len(content))[1:] + struct.pack(">BBI", kind, flags, stream) + content


def block(method, path, *more):
    """Headers as literals of HPACK. Each text must be shorter than 127 bytes."""
    fields = ((":method", method), (":scheme", "http"), (":path", path), (":authority", "localhost"), *more)
    return b"".join(b"\0" + b"".join(bytes([len(t)]) + t.encode() for t in field) for field in fields)


def grpc_request(stream, path, message, *more):
    return (frame(HEADERS, END_HEADERS, stream, block("POST", path, ("content-type", "application/grpc"), *more))
            + frame(DATA, END_STREAM, stream, struct.pack(">BI", 0, len(message)) + message))


class Connection:
    """`window` is the number of bytes that the node may send on each stream before allow()."""

    def __init__(self, address, window=2 ** 30):
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), PATIENCE)
        self.input = self.socket.makefile("rb")
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window)))
        self.allow(0)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def allow(self, stream, more=2 ** 30):
        self.send(frame(WINDOW_UPDATE, 0, stream, struct.pack(">I", more)))

    def frames(self):
        """Yields kind, flags, stream and content until the connection ends."""
        while len(head := self.input.read(9)) == 9:
            kind, flags, stream = struct.unpack(">BBI", head[3:])
            yield kind, flags, stream, self.input.read(int.from_bytes(head[:3], "big"))

    def wait_for(self, wanted):
        """The content of the next frame of that kind."""
        return next(content for kind, _, _, content in self.frames() if kind == wanted)

    def answer(self, of):
        """Reads a stream to its end. Returns its body, and its header blocks."""
        body, blocks = [], []
        for kind, flags, stream, content in self.frames():
            if stream != of:
                continue
            assert kind != RST_STREAM, content
            (body if kind == DATA else blocks).append(content)
            if kind in (DATA, HEADERS) and flags & END_STREAM:
                return b"".join(body), b"".join(blocks)
        raise AssertionError("the connection ended before the stream")
