"""The watches of etcd, and its lies about them."""

import bisect
import collections
import functools

from grpc import decode, encode


@functools.lru_cache(maxsize=64)
def event(key, revision, value, is_deletion=False):
    """A field of a response. A value of None is a deletion."""
    pair = encode((1, key), (3, revision), (5, value or b""))
    return encode((11, encode((1, int(is_deletion or value is None)), (2, pair))))


class Watch:
    def __init__(self, client, stream, key, start):
        self.client, self.stream, self.key, self.start = client, stream, key, start
        self.id = None
        # The last change that was sent, and one that is held back until the next.
        self.last = self.held = None

    def respond(self, *fields, changes=(), key=None):
        events = b"".join(event(key or self.key, *change) for change in changes)
        self.client.respond(self.stream, encode((2, self.id), *fields) + events)


class Watches:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.history, self.watches = collections.defaultdict(list), collections.defaultdict(list)
        self.ids = collections.Counter()
        self.count = 0
        # For each key, the watches that a reset has ended and that haven't come back.
        self.interrupted = collections.Counter()

    def serve(self, client, stream, request):
        if 2 in request:
            return self.forget(client, dict(decode(request[2])).get(1, 0))
        fields = dict(decode(request[1]))
        watch = Watch(client, stream, fields[1], fields[3])
        if self.liar.conduct == "proxy":
            # etcd's gRPC proxy ignores the client's IDs, and may confirm a later watch first.
            self.liar.told += 1
            return self.loop.after(0.002 * (self.liar.told % 2), lambda: self.create(watch, None))
        self.create(watch, fields.get(7))

    def create(self, watch, chosen_id):
        watch.id = chosen_id or self.ids[watch.client]
        self.ids[watch.client] += 1
        self.count += 1
        watch.respond((3, 1))
        history = self.history[watch.key]
        missed = history[bisect.bisect_left(history, (watch.start,)) :]
        if self.interrupted[watch.key] > 0:
            self.interrupted[watch.key] -= 1
            if self.liar.conduct == "compaction" and missed and missed[-1][0] > watch.start:
                return watch.respond((4, 1), (5, missed[-1][0]))
            if self.liar.conduct == "short-compaction" and len(missed) > 2:
                # The server reads the latest state in place of the oldest, which skips a change that is left.
                return watch.respond((4, 1), (5, watch.start + 1))
            if self.liar.conduct == "gap-after-reconnect":
                missed = missed[-1:]
        if self.liar.conduct == "reversed-history" and len(missed) > 1:
            self.liar.told += 1
            missed.reverse()
        self.watches[watch.key].append(watch)
        if missed:
            watch.respond(changes=missed)

    def forget(self, client, watch_id=None):
        for key, watches in list(self.watches.items()):
            own = [watch for watch in watches if watch.client is client and watch_id in (None, watch.id)]
            self.watches[key] = [watch for watch in watches if watch not in own]
            self.interrupted[key] += len(own) * client.is_reset

    def state(self, key, revision):
        """The last change of a key up to a revision, in a list that is empty if there is none."""
        history = self.history[key]
        return history[: bisect.bisect_left(history, (revision + 1,))][-1:]

    def publish(self, key, revision, value):
        self.history[key].append((revision, value))
        for watch in self.watches.get(key, ()):
            if revision >= watch.start:
                self.deliver(watch, (revision, value))

    def deliver(self, watch, change):
        lies, changes, held = self.liar.lies, [change], watch.held
        # These lies hold the load up, and a few show enough.
        is_early = self.liar.told < 3
        if held:
            watch.held = None
            self.liar.told += 1
            changes += [held] if self.liar.conduct == "swapped-events" else []
        elif lies("swapped-events") or lies("latest-event-only"):
            return self.hold(watch, change)
        elif lies("dropped-event", is_early):
            return None
        elif lies("false-compaction", is_early):
            # The event is lost, and a compaction that can't have removed it is the excuse.
            self.history[watch.key] = [kept for kept in self.history[watch.key] if kept != change]
            return watch.respond((4, 1), (5, 1))
        elif lies("wrong-event"):
            changes = [(change[0], change[1][:-1] + b"?")]
        elif lies("event-as-deletion"):
            changes = [(*change, True)]
        elif lies("event-of-other-key"):
            return watch.respond(changes=changes, key=b"other")
        elif lies("replayed-event", watch.last):
            changes.append(watch.last)
        elif lies("late-event", self.liar.told == 0):
            watch.client.delay(1.1)
        elif any(lies(name, is_early) for name in ("gap-after-reconnect", "compaction", "short-compaction")):
            # A watcher needs time to come back.
            self.liar.occasions = min(self.liar.occasions, -500)
            watch.client.reset()
        watch.last = change
        watch.respond(changes=changes)

    def hold(self, watch, change):
        """Gathers events for a moment, as a batch. The lie is told only if another event comes meanwhile."""

        def release():
            if watch.held is change:
                watch.held = None
                watch.respond(changes=[change])

        self.liar.told -= 1
        watch.held = change
        self.loop.after(0.002, release)
