"""The protocol of PostgreSQL, version 3, for the statements that its drivers send."""

import struct

from postgresql_session import PROCESS, Database, Refusal, Session
from sockets import Connection

PROTOCOL = 3 << 16


class Server(Database):
    def accept(self, client):
        Client(self, client)


class Client(Connection):
    session = None

    def message(self, kind, body):
        self.send(kind + struct.pack(">i", len(body) + 4) + body)

    def take(self, data):
        start = 0 if self.session is None else 1
        if len(data) < start + 4 or len(data) < (end := start + int.from_bytes(data[start : start + 4], "big")):
            return 0
        kind, body = data[:start], data[start + 4 : end]
        if kind == b"":
            self.greet(body)
        elif kind == b"Q":
            statements = [text.strip() for text in body[:-1].decode().split(";") if text.strip()]
            self.server.start(self, self.run(self.session.query(text) for text in statements))
        elif kind == b"B":
            self.bind(body)
        elif kind == b"S":
            self.message(b"2", b"")
            self.server.start(self, self.run([self.session.execute(*self.bound)]))
        return end

    def greet(self, body):
        if int.from_bytes(body[:4], "big") != PROTOCOL:
            # It is a request for encryption.
            return self.send(b"N")
        self.session = Session(self.server, self)
        self.message(b"R", bytes(4))
        self.message(b"K", struct.pack(">ii", PROCESS, 0))
        self.message(b"Z", b"I")

    def bind(self, body):
        _, name, rest = body.split(b"\0", 2)
        place = 2 + 2 * int.from_bytes(rest[:2], "big")
        count, place, arguments = int.from_bytes(rest[place : place + 2], "big"), place + 2, []
        for _ in range(count):
            start = place + 4
            place = start + int.from_bytes(rest[place:start], "big")
            arguments.append(rest[start:place])
        self.bound = (name.decode(), arguments)

    def run(self, statements):
        """Runs statements, and yields whenever one waits for a lock."""
        session = self.session
        try:
            for statement in statements:
                rows = yield from statement
                self.message(b"T", struct.pack(">h2sihihih", 1, b"c", 0, 0, 25, -1, -1, 0))
                for row in rows or ():
                    self.message(b"D", struct.pack(">hi", 1, len(row)) + row)
                self.message(b"C", b"SELECT %d\0" % len(rows or ()))
            session.end_query()
        except Refusal as refusal:
            session.fail()
            self.message(b"E", b"SERROR\0C%b\0M%b\0\0" % refusal.args)
        self.message(b"Z", session.status)

    def closed(self):
        if self.session:
            self.session.close()
