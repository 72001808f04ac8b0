"""The commands of Redis that its key-value driver and its locks use. Keys expire only by a lie."""

import time

from liar import HEARTBEAT, Values
from sockets import Connection


def bulk(value):
    return b"$-1\r\n" if value is None else b"$%d\r\n%b\r\n" % (len(value), value)


class Server:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.values = Values(liar)
        self.holders = {}
        self.granted = {}

    def accept(self, client):
        Client(self, client)

    def lock(self, key, owner):
        holders = self.holders.setdefault(key, set())
        if self.liar.lies("short-lease", bool(holders) and time.monotonic() - self.granted[key] > 0.1):
            holders.clear()
        if not self.liar.all_lie("double-grant", owner, bool(holders)) and holders:
            return bulk(None)
        holders.add(owner)
        self.granted[key] = time.monotonic()
        return b"+OK\r\n"

    def unlock(self, key, owner):
        is_held = owner in self.holders.get(key, ())
        if is_held:
            self.holders[key].remove(owner)
        return b":%d\r\n" % (not self.liar.all_lie("lost-lock", owner, is_held) and is_held)


class Client(Connection):
    def take(self, data):
        if (end := data.find(b"\r\n")) < 0:
            return 0
        words, place = [], end + 2
        for _ in range(int(data[1:end])):
            if (end := data.find(b"\r\n", place)) < 0:
                return 0
            place = end + 4 + int(data[place + 1 : end])
            words.append(data[end + 2 : place - 2])
        if place > len(data):
            return 0
        if words[0] == b"SET" and words[1].endswith(HEARTBEAT):
            self.send(b"+OK\r\n")
            return place
        answer = self.answer(words)
        is_write = words[0] == b"EVAL" or (words[0] == b"SET" and (len(words) > 3 or self.server.values.is_loaded))
        self.send(b"-ERR the proxy lost the answer\r\n" if is_write and self.liar.troubles(self) else answer)
        return place

    def answer(self, words):
        server = self.server
        match words:
            case [b"GET", key]:
                return bulk(server.values.get(key))
            case [b"SET", key, value]:
                server.values.put(key, value)
                return b"+OK\r\n"
            case [b"SET", key, owner, b"NX", b"PX", _]:
                return server.lock(key, owner)
            case [b"EVAL", _, b"1", key, owner]:
                return server.unlock(key, owner)
            case [b"DEL", key]:
                return b":%d\r\n" % (server.values.current.pop(key, None) is not None)
            case [b"PING"]:
                return b"+PONG\r\n"
            case [b"INFO", *_]:
                facts = ["redis_version:7.0.0", "redis_mode:standalone", "role:master", f"run_id:{id(server)}"]
                return bulk("\r\n".join([*facts, "connected_slaves:0"]).encode())
        return b"-ERR unknown command\r\n"
