"""The part of ZooKeeper's protocol that its drivers use. Sessions end only when they are closed."""

import struct

from liar import HEARTBEAT
from sockets import Connection

DELETE, GET, SET, CHILDREN, SYNC, PING, CREATE, CLOSE = 2, 4, 5, 8, 9, 11, 15, -11
CONNECTION_LOSS, NO_NODE, NODE_EXISTS, NOT_EMPTY = -4, -101, -110, -111
# A lie that leaves a watcher behind holds the load up until the watcher is probed.
MOST_STALLS = 3


def string(value):
    return struct.pack(">i", len(value)) + value


def read_string(record):
    end = 4 + int.from_bytes(record[:4], "big")
    return record[4:end], record[end:]


def stat(created, changed):
    return struct.pack(">qq52x", created, changed)


class Node:
    def __init__(self, value, transaction, owner=0):
        self.created, self.owner = transaction, owner
        self.state = self.first = (value, transaction)
        self.children, self.watchers = {}, {}
        # The watchers that have seen a change.
        self.readers = set()


class Server:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.nodes = {b"": Node(b"", 0)}
        self.transaction, self.last_session = 2, 0
        self.sessions = set()
        self.is_loaded = False

    def accept(self, client):
        Client(self, client)

    def notify(self, path, node):
        watchers, node.watchers = node.watchers, {}
        for client in watchers:
            if not self.liar.lies("dropped-event", self.liar.told < MOST_STALLS):
                client.notify(path)

    def delete(self, path):
        parent, _, name = path.rpartition(b"/")
        del self.nodes[parent].children[name]
        self.transaction += 1
        self.notify(path, self.nodes.pop(path))


class Client(Connection):
    session = None

    def take(self, data):
        if data.startswith(b"srvr"):
            self.send(b"Zookeeper version: 3.8.0\nZxid: 0x1\nMode: standalone\nNode count: 1\n")
            return len(data)
        if data.startswith(b"conf"):
            self.send(b"maxClientCnxns=0\n")
            return len(data)
        if len(data) < 4 or len(data) < (end := 4 + int.from_bytes(data[:4], "big")):
            return 0
        if self.session is None:
            self.greet(*struct.unpack_from(">iq", data, 16))
            return end
        number, operation = struct.unpack_from(">ii", data, 4)
        path, rest = read_string(data[12:end])
        self.is_write, self.repeats_event = False, False
        result = self.serve(operation, path, rest)
        if self.is_write and self.liar.troubles(self):
            result = CONNECTION_LOSS
        code, body = (result, b"") if isinstance(result, int) else (0, result)
        self.send(string(struct.pack(">iqi", number, self.server.transaction, code) + body))
        if self.repeats_event:
            self.notify(path)
        return end

    def greet(self, timeout, session):
        server = self.server
        if session == 0:
            session = server.last_session = server.last_session + 1
            server.sessions.add(session)
        self.session = session
        timeout = timeout if session in server.sessions else 0
        self.send(string(struct.pack(">iiq", 0, timeout, session) + string(bytes(16))))

    def notify(self, path):
        kind = 2 if self.liar.lies("event-as-deletion") else 3
        self.send(string(struct.pack(">iqiii", -1, -1, 0, kind, 3) + string(path)))

    def serve(self, operation, path, rest):
        """Returns the answer's body, or an error's code."""
        server = self.server
        if operation == CLOSE:
            server.sessions.discard(self.session)
            for own in [path for path, node in server.nodes.items() if node.owner == self.session]:
                server.delete(own)
        if operation in (PING, SYNC, CLOSE):
            return b""
        if path.endswith(HEARTBEAT):
            return stat(0, 0)
        if operation == CREATE:
            return self.create(path, read_string(rest)[0], is_in_queue=rest[-1] == 3)
        if (node := server.nodes.get(path)) is None:
            return NO_NODE
        return {GET: self.get, SET: self.set, CHILDREN: self.children, DELETE: self.delete}[operation](path, node, rest)

    def create(self, path, value, is_in_queue):
        server = self.server
        path += b"%010d" % server.transaction if is_in_queue else b""
        parent, _, name = path.rpartition(b"/")
        if parent not in server.nodes:
            return NO_NODE
        if path in server.nodes:
            return NODE_EXISTS
        server.transaction += 1
        node = Node(value, server.transaction, self.session if is_in_queue else 0)
        server.nodes[path] = server.nodes[parent].children[name] = node
        self.is_write = is_in_queue
        created = self.liar.old_token() if self.liar.lies("old-token", is_in_queue) else node.created
        return string(path) + stat(created, node.created)

    def get(self, _path, node, rest):
        self.server.is_loaded = True
        watches = rest == b"\1"
        may_be_stale = node.state != node.first and (
            not watches or (self in node.readers and self.liar.told < MOST_STALLS)
        )
        value, changed = node.first if self.liar.lies("stale-read", may_be_stale) else node.state
        if self.liar.lies("invented-value"):
            value = b"a value that no client wrote"
        if watches:
            if changed != node.created:
                node.readers.add(self)
            node.watchers[self] = True
            self.repeats_event = self.liar.lies("replayed-event")
        return string(value) + stat(node.created, changed)

    def set(self, path, node, rest):
        server = self.server
        server.transaction += 1
        self.is_write = server.is_loaded
        if not self.liar.lies("lost-write"):
            node.state = (read_string(rest)[0], server.transaction)
            server.notify(path, node)
        return stat(node.created, server.transaction)

    def children(self, _path, node, _rest):
        names = list(node.children)
        own = [name for name, child in node.children.items() if child.owner == self.session]
        if self.liar.lies("double-grant", own and own[0] != names[0]):
            names = own
        return struct.pack(">i", len(names)) + b"".join(map(string, names))

    def delete(self, path, node, _rest):
        if node.children:
            return NOT_EMPTY
        self.server.delete(path)
        self.is_write = node.owner == self.session
        return NO_NODE if self.liar.lies("lost-lock", self.is_write) else b""
