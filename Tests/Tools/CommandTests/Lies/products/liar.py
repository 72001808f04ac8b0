"""Decides when servers lie, and when honest ones have trouble."""

import collections

# Longer than the timeout of the runs with troubles.
LATE_SECONDS = 0.25
# The end of the name of a run's heartbeat. No history has its writes, so a lie about them could not be caught.
HEARTBEAT = b"alive"


class Liar:
    def __init__(self, conduct, interval):
        self.conduct, self.interval = conduct, interval
        self.told = 0
        self.occasions = 0
        self.decisions = collections.OrderedDict()

    def lies(self, conduct, is_possible=True):
        """Counts an occasion, and returns whether to behave so. A lie that is due waits until it is possible."""
        if conduct != self.conduct:
            return False
        self.occasions += 1
        if not is_possible or self.occasions < self.interval:
            return False
        self.occasions = 0
        self.told += 1
        return True

    def all_lie(self, conduct, request, is_possible=True):
        """Gives all servers the same decision about a request."""
        if conduct != self.conduct:
            return False
        if request not in self.decisions:
            self.decisions[request] = self.lies(conduct, is_possible)
            if len(self.decisions) > 10_000:
                self.decisions.popitem(last=False)
        return self.decisions[request]

    def old_token(self):
        """A token from the server's first moments: 2 and 1 in turn."""
        return 1 + self.told % 2

    def troubles(self, connection, is_possible=True):
        """May reset or delay the answer to a write that has taken effect. Returns whether to answer with an error."""
        if not self.lies("troubled", is_possible):
            return False
        # Late answers take long, and resets keep a connection's other operations from giving evidence.
        self.occasions = -4 * self.interval if self.interval < 100 else 0
        if self.told == 3:
            connection.delay(LATE_SECONDS)
        elif self.told % 2:
            connection.reset()
        return self.told % 2 == 0


class Values:
    """The keys and values of a store, with the lies that all stores can tell."""

    def __init__(self, liar):
        self.liar = liar
        self.current, self.first = {}, {}
        # The load begins to read when it has written all keys once.
        self.is_loaded = False

    def put(self, key, value):
        if not self.liar.lies("lost-write", key in self.current):
            self.current[key] = value
            self.first.setdefault(key, value)

    def get(self, key):
        self.is_loaded = True
        value = self.current.get(key)
        if self.liar.lies("stale-read", value != self.first.get(key)):
            return self.first[key]
        if self.liar.lies("invented-value", value is not None):
            return b"a value that no client wrote"
        return value
