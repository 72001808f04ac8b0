"""An application that uses a server while a command runs: bystander.py PRODUCT PORT all|data COMMAND...

It holds a session, and keeps writing over new connections. Afterwards it prints `unharmed`, or its errors and what has
changed on the server: its data, and with `all` also its settings and sessions. It ends with the command's exit code.
"""

import base64
import http.client
import json
import socket
import struct
import subprocess
import sys
import time

# Names of the application that resemble a load's.
NAMES = ["mine", "coordbench:k1", "coordbench:settings:k1", "coordbench:Zq3xT9bA:owner", "bench:Zq3xT9bA:k1"]
# Shorter than any session that a load could leave to expire.
SETTLING_SECONDS = 9
PORT = int(sys.argv[2])


def connect():
    return socket.create_connection(("127.0.0.1", PORT), timeout=60)


def fetch(method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=60)
    connection.request(method, path, body, {"X-Consul-Token": "sesame"})
    response = connection.getresponse()
    text = response.read()
    connection.close()
    assert response.status == 200, text
    return json.loads(text)


class Redis:
    def __init__(self):
        self.session = connect().makefile("rwb")
        for name in NAMES:
            self.ask(self.session, f"SET {name} kept")

    def ask(self, stream, line):
        stream.write(line.encode() + b"\r\n")
        stream.flush()
        return self.read(stream)

    def read(self, stream):
        line = stream.readline().decode()
        assert line[:1] in ("+", ":", "$", "*"), line
        if line[0] == "*":
            return [self.read(stream) for _ in range(int(line[1:]))]
        return stream.read(int(line[1:]) + 2).decode() if line[0] == "$" else line

    def work(self):
        with connect() as connection, connection.makefile("rwb") as stream:
            self.ask(stream, "SET mine kept")

    def data(self):
        return self.ask(self.session, "DEBUG DIGEST"), self.ask(self.session, "DBSIZE")

    def rest(self):
        facts = self.ask(self.session, "INFO").split()
        counters = [fact for fact in facts if fact.startswith(("evicted_keys", "rejected_conn", "connected_clients"))]
        return counters, sorted(self.ask(self.session, "CONFIG GET *"))


class Etcd:
    def __init__(self):
        self.lease = self.ask("lease/grant", TTL=3600)["ID"]
        for name in NAMES:
            self.put(name)

    def ask(self, method, **fields):
        return fetch("POST", f"/v3/{method}", json.dumps(fields))

    def put(self, name):
        self.ask("kv/put", key=base64.b64encode(name.encode()).decode(), value="a2VwdA==", lease=self.lease)

    def work(self):
        self.put("mine")

    def data(self):
        return [(pair["key"], pair.get("value")) for pair in self.ask("kv/range", key="AA==", range_end="AA==")["kvs"]]

    def rest(self):
        return self.ask("lease/leases").get("leases"), self.ask("maintenance/alarm").get("alarms")


class Consul:
    def __init__(self):
        session = fetch("PUT", "/v1/session/create", "{}")["ID"]
        for name in NAMES:
            fetch("PUT", f"/v1/kv/{name.replace(':', '-')}?acquire={session}", "kept")

    def work(self):
        assert fetch("PUT", "/v1/kv/mine", "kept")

    def data(self):
        return [(pair["Key"], pair["Value"], pair.get("Session")) for pair in fetch("GET", "/v1/kv/?recurse")]

    def rest(self):
        return fetch("GET", "/v1/session/list"), fetch("GET", "/v1/agent/self")["DebugConfig"]


def string(text):
    return struct.pack(">i", len(text)) + text.encode()


class ZooKeeper:
    CREATE, SET, CHILDREN, CLOSE = 1, 5, 8, -11

    def __init__(self):
        self.session = self.open()
        for name in NAMES:
            parts = name.replace(":k1", ":/k1").replace(":owner", ":/owner").split("/")
            for depth in range(len(parts)):
                access = struct.pack(">ii", 1, 31) + string("world") + string("anyone")
                path = string("/" + "/".join(parts[: depth + 1]))
                self.ask(self.session, self.CREATE, path + string("kept") + access + bytes(4), allowed=(0, -110))

    def open(self):
        stream = connect().makefile("rwb")
        self.exchange(stream, struct.pack(">iqiqi16x", 0, 0, 40_000, 0, 16))
        return stream

    def exchange(self, stream, record):
        stream.write(struct.pack(">i", len(record)) + record)
        stream.flush()
        (length,) = struct.unpack(">i", stream.read(4))
        assert length < 1 << 20, "an answer is longer than jute.maxbuffer"
        return stream.read(length)

    def ask(self, stream, operation, fields=b"", allowed=(0,)):
        answer = self.exchange(stream, struct.pack(">ii", 1, operation) + fields)
        assert struct.unpack_from(">i", answer, 12)[0] in allowed, answer
        return answer[16:]

    def work(self):
        with self.open() as stream:
            for session in (self.session, stream):
                self.ask(session, self.SET, string("/mine") + string("kept") + struct.pack(">i", -1))
            self.ask(stream, self.CLOSE)

    def data(self, path="/"):
        answer, names = self.ask(self.session, self.CHILDREN, string(path) + b"\0", allowed=(0, -101))[4:], []
        while answer:
            end = 4 + int.from_bytes(answer[:4], "big")
            names.append(answer[4:end].decode())
            answer = answer[end:]
        return {name: self.data(f"{path.rstrip('/')}/{name}") for name in sorted(names)}

    def rest(self):
        with connect() as connection:
            connection.sendall(b"mntr")
            lines = connection.makefile().read().splitlines()
        counters = [line for line in lines if line.startswith(("zk_global_sessions", "zk_watch_count"))]
        assert counters, lines
        return counters


def main():
    application = {"redis": Redis, "etcd": Etcd, "consul": Consul, "zookeeper": ZooKeeper}[sys.argv[1]]()

    def state():
        return application.data(), application.rest() if sys.argv[3] == "all" else None

    # The connections and sessions of the set-up may still be closing.
    before = None
    while before != (before := state()):
        time.sleep(0.2)
    command, errors = subprocess.Popen(sys.argv[4:]), []
    while command.poll() is None:
        try:
            application.work()
        except (AssertionError, OSError, struct.error, http.client.HTTPException) as error:
            errors.append(repr(error))
        time.sleep(0.02)
    deadline = time.monotonic() + SETTLING_SECONDS
    while (after := state()) != before and time.monotonic() < deadline:
        time.sleep(0.1)
    print("unharmed" if after == before and not errors else f"errors: {errors[:5]}\nbefore: {before}\nafter: {after}")
    sys.exit(command.returncode)


main()
