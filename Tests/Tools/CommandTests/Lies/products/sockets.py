"""An event loop on loopback. Output is sent at the end of each pass."""

import heapq
import itertools
import selectors
import socket
import time


class Loop:
    def __init__(self):
        self.selector = selectors.DefaultSelector()
        self.timers, self.numbers = [], itertools.count()
        self.unflushed = {}

    def listen(self, accept):
        listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
        self.selector.register(listener, selectors.EVENT_READ, lambda: accept(listener.accept()[0]))
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def after(self, seconds, action):
        heapq.heappush(self.timers, (time.monotonic() + seconds, next(self.numbers), action))

    def run(self, until_readable):
        self.selector.register(until_readable, selectors.EVENT_READ, None)
        while True:
            for key, _ in self.selector.select(self.timers[0][0] - time.monotonic() if self.timers else None):
                if key.data is None:
                    return
                key.data()
            while self.timers and self.timers[0][0] <= time.monotonic():
                heapq.heappop(self.timers)[2]()
            while self.unflushed:
                connections, self.unflushed = self.unflushed, {}
                for connection in connections:
                    connection.flush()


class Connection:
    """A client's connection. A subclass has `take`, which handles one message and returns its length, or 0."""

    def __init__(self, server, client):
        self.server, self.loop, self.liar, self.socket = server, server.loop, server.liar, client
        self.input, self.output = b"", []
        self.is_open, self.is_reset, self.delays = True, False, 0
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.loop.selector.register(client, selectors.EVENT_READ, self.read)

    def read(self):
        try:
            data = self.socket.recv(1 << 16)
        except OSError:
            data = b""
        if not data:
            return self.close()
        self.input += data
        while self.input and self.is_open and not self.is_reset and (length := self.take(self.input)):
            self.input = self.input[length:]

    def send(self, data):
        self.output.append(data)
        self.loop.unflushed[self] = True

    def delay(self, seconds):
        """Holds all output back, in its order."""

        def resume():
            self.delays -= 1
            self.send(b"")

        self.delays += 1
        self.loop.after(seconds, resume)

    def reset(self):
        """Closes the connection at the end of the pass, without its output."""
        self.is_reset = True
        self.send(b"")

    def flush(self):
        if self.is_reset:
            self.close()
        if self.is_open and not self.delays:
            try:
                self.socket.sendall(b"".join(self.output))
            except OSError:
                self.close()
            self.output = []

    def close(self):
        if self.is_open:
            self.is_open = False
            self.loop.selector.unregister(self.socket)
            self.socket.close()
            self.closed()

    def closed(self):
        pass
