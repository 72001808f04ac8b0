"""The part of Consul's HTTP API that its drivers use. Sessions never expire."""

import re

from liar import HEARTBEAT, Values
from sockets import Connection


class Lock:
    def __init__(self):
        self.holders, self.waiting = set(), []
        self.index = 1
        self.is_hidden = False

    def change(self):
        self.index += 1
        waiting, self.waiting = self.waiting, []
        for client in waiting:
            client.show(self)


class Server:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.values = Values(liar)
        self.locks = {}
        self.sessions = 0

    def accept(self, client):
        Client(self, client)


class Client(Connection):
    def take(self, data):
        if (start := data.find(b"\r\n\r\n") + 4) < 4:
            return 0
        length = re.search(rb"Content-Length: (\d+)", data[:start])
        if (end := start + (int(length[1]) if length else 0)) > len(data):
            return 0
        method, target, _ = data[:start].decode().split(" ", 2)
        path, _, query = target.partition("?")
        if "lock/" in path:
            self.serve_lock(self.server.locks.setdefault(path, Lock()), *query.partition("=")[::2])
        else:
            self.serve(method, path, data[start:end])
        return end

    def answer(self, body, status=200, index=1):
        self.send(b"HTTP/1.1 %d X\r\nX-Consul-Index: %d\r\nContent-Length: %d\r\n\r\n" % (status, index, len(body)))
        self.send(body)

    def confirm(self, is_done, may_fail=True):
        if self.liar.troubles(self, may_fail):
            return self.answer(b"leadership lost while committing log", 500)
        self.answer(b"true" if is_done else b"false")

    def serve(self, method, path, body):
        server = self.server
        if path == "/v1/status/leader":
            self.answer(b'"127.0.0.1:8300"')
        elif path == "/v1/agent/self":
            self.answer(b"Permission denied", 403)
        elif path == "/v1/session/create":
            server.sessions += 1
            self.answer(b'{"ID":"%x"}' % server.sessions)
        elif path.startswith("/v1/session/") or path.endswith(("probe", HEARTBEAT.decode())) or method == "DELETE":
            self.answer(b"true")
        elif method == "PUT":
            server.values.put(path, body)
            self.confirm(True, may_fail=server.values.is_loaded)
        else:
            value = server.values.get(path)
            self.answer(value or b"", 404 if value is None else 200)

    def show(self, lock):
        # This lie's grant comes a round trip later, when a short hold has ended.
        lock.is_hidden = self.liar.lies("late-double-grant", bool(lock.holders)) or lock.is_hidden
        self.answer(b'[{"Session":"0"}]' if lock.holders and not lock.is_hidden else b"[{}]", index=lock.index)

    def serve_lock(self, lock, verb, argument):
        if verb == "acquire":
            # Waiters that wake together ask together, so their holds overlap.
            is_granted = self.liar.lies("double-grant", bool(lock.holders)) or not lock.holders or lock.is_hidden
            self.confirm(is_granted)
            if is_granted:
                lock.holders.add(argument)
                lock.is_hidden = False
                lock.change()
        elif verb == "release":
            is_held = argument in lock.holders
            self.confirm(is_held and not self.liar.lies("lost-lock"))
            if is_held:
                lock.holders.remove(argument)
                lock.change()
        elif verb == "index" and int(argument) >= lock.index:
            lock.waiting.append(self)
        else:
            self.show(lock)
