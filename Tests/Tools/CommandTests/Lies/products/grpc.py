"""The server's side of gRPC, without flow control, and the encoding of Protocol Buffers."""

import ctypes
import functools
import struct

from sockets import Connection

DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def varint(number):
    digits = bytearray()
    while number > 127:
        digits.append(number & 127 | 128)
        number >>= 7
    digits.append(number)
    return bytes(digits)


def encode(*fields):
    """Encodes pairs of a field's number and its value, which is a number or bytes."""
    return b"".join(
        varint(field << 3 | 2) + varint(len(value)) + value
        if isinstance(value, bytes)
        else varint(field << 3) + varint(value)
        for field, value in fields
    )


def decode(data):
    """Returns the pairs of a field's number and its value."""
    fields, place = [], 0
    while place < len(data):
        tag, number, shift = data[place], 0, 0
        while shift == 0 or data[place] > 127:
            place += 1
            number |= (data[place] & 127) << shift
            shift += 7
        place += 1
        fields.append((tag >> 3, data[place : place + number] if tag & 7 else number))
        place += number if tag & 7 else 0
    return fields


class Field(ctypes.Structure):
    _fields_ = [(name, ctypes.c_size_t) for name in ("name", "value", "name_length", "value_length", "flags")]


@functools.cache
def method_of(block):
    """The method in a block of header fields. The client may use no dynamic table, so each block stands alone."""
    library = ctypes.CDLL("libnghttp2.so.14")
    inflater, field, flags = ctypes.c_void_p(), Field(), ctypes.c_int()
    library.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    while True:
        used = library.nghttp2_hd_inflate_hd2(
            inflater, ctypes.byref(field), ctypes.byref(flags), block, ctypes.c_size_t(len(block)), 1
        )
        assert used > 0, "the request has no path"
        if ctypes.string_at(field.name, field.name_length) == b":path":
            return ctypes.string_at(field.value, field.value_length).decode().rpartition("/")[2]
        block = block[used:]


def header(name, value):
    return bytes([0, len(name)]) + name + bytes([len(value)]) + value


class GRPCConnection(Connection):
    """A subclass has `call`, which gets each message with its stream and method, and `page` for HTTP/1.1."""

    streams = None

    def take(self, data):
        if self.streams is None:
            return self.greet(data)
        if len(data) < 9 or len(data) < (end := 9 + int.from_bytes(data[:3], "big")):
            return 0
        kind, flags, stream = struct.unpack_from(">BBI", data, 3)
        if kind == SETTINGS and not flags & ACK:
            self.frame(SETTINGS, ACK, 0, b"")
        elif kind == HEADERS:
            self.streams[stream] = (method_of(data[9:end]), b"")
            self.frame(HEADERS, END_HEADERS, stream, header(b":status", b"200"))
        elif kind == DATA:
            method, rest = self.streams.pop(stream)
            rest += data[9:end]
            while len(rest) >= 5 and len(rest) >= (length := 5 + int.from_bytes(rest[1:5], "big")):
                self.call(stream, method, decode(rest[5:length]))
                rest = rest[length:]
            if not flags & END_STREAM:
                self.streams[stream] = (method, rest)
        return end

    def greet(self, data):
        if data.startswith(b"GET "):
            page = self.page() or b""
            self.send(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%b" % (200 if page else 404, len(page), page))
            return len(data)
        if not data.startswith(PREFACE):
            return 0
        self.streams = {}
        # No dynamic table, and windows that a test never fills.
        self.frame(SETTINGS, 0, 0, struct.pack(">HIHI", 1, 0, 4, 1 << 30))
        self.frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        return len(PREFACE)

    def frame(self, kind, flags, stream, payload):
        self.send(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def respond(self, stream, message):
        data = struct.pack(">BI", 0, len(message)) + message
        for start in range(0, len(data), 1 << 14):
            self.frame(DATA, 0, stream, data[start : start + (1 << 14)])

    def end(self, stream, status=0, text=b""):
        fields = header(b"grpc-status", b"%d" % status) + header(b"grpc-message", text)
        self.frame(HEADERS, END_HEADERS | END_STREAM, stream, fields)
