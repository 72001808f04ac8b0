"""The part of etcd's API that its drivers use, by `api/etcdserverpb/rpc.proto`. Leases end only when revoked."""

import collections

from etcd_watches import Watches
from grpc import GRPCConnection, decode, encode
from liar import HEARTBEAT, Values

# The conducts that begin with `quota-` have 1 MiB of a small quota free, and differ in where they show that.
SMALL_QUOTA = 8 << 20
Entry = collections.namedtuple("Entry", "created changed lease")


def pair(key, entry, value=b""):
    return encode((1, key), (2, entry.created), (3, entry.changed), (5, value))


class Server:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.values, self.entries = Values(liar), {}
        self.revision, self.last_lease = 2, 0
        self.watches = Watches(loop, liar)
        is_small = liar.conduct.startswith("quota-")
        self.quota, self.size = (SMALL_QUOTA, SMALL_QUOTA - (1 << 20)) if is_small else (1 << 33, 1)

    def accept(self, client):
        Client(self, client)

    def put(self, request):
        key, value = request[1], request.get(2, b"")
        self.size += len(key) + len(value)
        self.liar.told += self.size > self.quota
        self.revision += 1
        created = self.entries[key].created if key in self.entries else self.revision
        self.entries[key] = Entry(created, self.revision, request.get(3, 0))
        self.values.put(key, value)
        self.watches.publish(key, self.revision, value)

    def delete(self, keys):
        self.revision += bool(keys)
        for key in keys:
            del self.entries[key], self.values.current[key]
            self.watches.publish(key, self.revision, None)
        return len(keys)

    def select(self, request):
        """The keys of a range, by the revisions that created them."""
        if 2 not in request:
            return [request[1]] if request[1] in self.entries else []
        newest = request.get(13, self.revision)
        keys = [
            key for key, entry in self.entries.items() if request[1] <= key < request[2] and entry.created <= newest
        ]
        return (keys[::-1] if request.get(5) == 2 else keys)[: request.get(3)]

    def enqueue(self, request):
        """The transaction of a lock: puts a key and reads the oldest. Returns its revision and the response."""
        put, oldest = (dict(decode(decode(operation)[0][1])) for field, operation in request if field == 2)
        self.put(put)
        revision, first = self.revision, self.select(oldest)[0]
        if self.liar.lies("double-grant", first != put[1]):
            first = put[1]
        entry = self.entries[first]
        if self.liar.lies("old-token", first == put[1]):
            revision = self.liar.old_token()
            entry = entry._replace(created=revision)
        return revision, [(2, 1), (3, encode((1, encode((2, pair(first, entry))))))]


class Client(GRPCConnection):
    def call(self, stream, method, fields):
        server, request = self.server, dict(fields)
        if method == "Watch":
            return server.watches.serve(self, stream, request)
        if method == "Status" and self.liar.conduct in ("quota-in-metrics", "quota-and-size-hidden"):
            return self.end(stream, 7, b"etcdserver: permission denied")
        if method == "Put" and request[1].endswith(HEARTBEAT):
            self.respond(stream, b"")
            return self.end(stream)
        revision, response = server.enqueue(fields) if method == "Txn" else (None, self.serve(method, request))
        is_loading = method == "Put" and not server.values.is_loaded and not server.watches.count
        is_write = method in ("Put", "Txn") or (method == "DeleteRange" and 2 not in request)
        if is_write and self.liar.troubles(self, not is_loading):
            return self.end(stream, 14, b"etcdserver: leader changed")
        self.respond(stream, encode((1, encode((1, 1), (2, 1), (3, revision or server.revision))), *response))
        self.end(stream)

    def serve(self, method, request):
        server = self.server
        match method:
            case "Status":
                quota = 0 if self.liar.conduct == "quota-hidden" else server.quota
                return [(2, b"3.6.0"), (3, server.size), (4, 1), (6, 1), (12, quota)]
            case "Range" if request.get(8):
                return [(2, pair(key, server.entries[key])) for key in server.select(request)]
            case "Range" if request.get(4) and self.liar.conduct != "short-compaction":
                states = server.watches.state(request[1], request[4])
                return [(2, pair(request[1], Entry(0, changed, 0), value)) for changed, value in states]
            case "Range":
                return [(2, pair(key, server.entries[key], server.values.get(key))) for key in server.select(request)]
            case "Put":
                server.put(request)
            case "DeleteRange":
                count = server.delete(server.select(request))
                return [(2, 0 if self.liar.lies("lost-lock", 2 not in request) else count)]
            case "LeaseGrant":
                server.last_lease += 1
                return [(2, server.last_lease), (3, request[1])]
            case "LeaseKeepAlive":
                return [(3, 1)]
            case "LeaseRevoke":
                server.delete([key for key, entry in server.entries.items() if entry.lease == request[1]])
        return []

    def page(self):
        if self.liar.conduct != "quota-in-metrics":
            return None
        sizes = (self.server.size, self.server.quota)
        return b"etcd_mvcc_db_total_size_in_bytes %e\netcd_server_quota_backend_bytes %e\n" % sizes

    def closed(self):
        self.server.watches.forget(self)
