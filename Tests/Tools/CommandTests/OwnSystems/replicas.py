"""One replica of an eventually consistent store, in which the last writer wins.

$FLAW is one of these:
    none
    no-log         still sound: replicas send all that they have every 0.3 s, and a crash loses the rest
    redirecting    still sound: a restarted replica 0 sends the reads of half of the keys to replica 1
    no-repair      a write that a replica has missed is never sent again
    shedding       the same, and a restarted replica refuses the reads of keys that it lacks
    new-keys-only  only the first write of a key is sent again
    first-hint     of the writes of a key that wait for a replica, only the first is sent
    own-wins       a replica ignores a write that comes late, if it took one of that key at about the same time
    late-deletes   a delete that is sent again gets a new time, and so undoes a later put
    paging         of the writes that wait for a replica, those of every 97th large key are dropped
    no-tombstones  a delete is never sent again
    old-tombstones a delete is forgotten after 1 s
    deletes-win    a restarted replica ignores the other replicas' puts of the keys that it had deleted
    no-rejoin      a restarted replica refuses all clients
    slow-no-rejoin the same, and before that it takes 1.2 s for each read of a probe
    deaf           a restarted replica acknowledges writes, and drops them
    briefly-deaf   the same for the keys that it has, in its first second
    read-only      a restarted replica refuses all writes
    no-overwrites  a restarted replica refuses the writes of keys that it has
    read-only-keys after a restart, all replicas refuse the writes of half of the keys
    read-only-key  the same for one key
    restamping     recovery takes its values for the newest
    first-wins     recovery keeps the first value of each key; replicas send every 0.3 s
    one-log        a restarted replica logs nothing
    no-deletes     recovery skips the deletes in the log
    compaction     the same, but only for those from between the first restart and the previous one
    forgetful      a replica that was paused undoes the writes that it hadn't sent; replicas send every 0.3 s
"""

import http.client
import json
import os
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

FLAW = os.environ["FLAW"]
READ_ONLY_ENDINGS = {"read-only-keys": tuple("0123"), "read-only-key": ("k3",)}.get(FLAW, ())
LOG = Path(os.environ["DATA"]) / "log"
RESTART_MARK = Path("restarted")
is_restarted = LOG.exists()
if is_restarted:
    RESTART_MARK.touch()
log = LOG.open("a+", buffering=1)
log.seek(0)
rows = [json.loads(line) for line in log if line.endswith("\n")]
if FLAW == "first-wins":
    rows.reverse()
if FLAW == "compaction":
    with LOG.with_name("starts").open("a+") as starts_file:
        starts_file.seek(0)
        restarts = [int(line) for line in starts_file][1:] or [0]
        starts_file.write(f"{time.monotonic_ns()}\n")
    rows = [(key, version) for key, version in rows if version[1] or not restarts[0] < version[0] < restarts[-1]]
values = {key: version for key, version in rows if version[1] or FLAW != "no-deletes"}
if FLAW == "restamping":
    values = {key: [time.monotonic_ns(), value] for key, (_, value) in values.items()}
unsent = {peer: dict(values) for peer in os.environ["OTHER_PEERS"].split(",") if peer}
dead_keys = {key for key, (_, value) in values.items() if not value and FLAW == "deletes-win"}
overwritten = set()
spread = {}
own_writes = {}
failing_peers = set()
hinted_deletes = set()
deaf_until = time.monotonic() + 1 if FLAW == "briefly-deaf" and is_restarted else 0
guard = threading.Lock()


def merge(key, version):
    if key not in values or values[key] < version:
        if key in values:
            overwritten.add(key)
        values[key] = version
        if FLAW != "no-log" and (FLAW != "one-log" or not is_restarted):
            log.write(json.dumps([key, version]) + "\n")


def keeps_own(key, version):
    is_late = version[0] < time.monotonic_ns() - 2 * 10**8
    return FLAW == "own-wins" and is_late and own_writes.get(key, 0) > version[0] - 2 * 10**9


def is_sent_again(key):
    if FLAW == "new-keys-only":
        return key not in overwritten
    if FLAW == "paging":
        number = int(re.search(r"\d*$", key)[0] or 0)
        return not 1000 <= number < 100000 or number % 97 > 0
    if FLAW == "no-tombstones":
        return values[key][1] != ""
    return FLAW not in ("no-repair", "shedding")


def drop_old_tombstones():
    oldest = time.monotonic_ns() - 10**9
    for key in [key for key, (stamp, value) in values.items() if not value and stamp < oldest]:
        del values[key]
        for batch in unsent.values():
            batch.pop(key, None)


def undo_unsent(peer, before):
    for key in [key for key, (stamp, _) in unsent[peer].items() if stamp < before]:
        if unsent[peer].pop(key) == values[key]:
            values[key] = spread.get(key, [0, ""])


def repeat_deletes():
    with guard:
        while hinted_deletes and not failing_peers:
            key = hinted_deletes.pop()
            merge(key, [time.monotonic_ns(), ""])
            for batch in unsent.values():
                batch[key] = values[key]


def push(peer):
    while True:
        start = time.monotonic_ns()
        time.sleep(0.3 if FLAW in ("no-log", "first-wins", "forgetful") else 0.02)
        with guard:
            if FLAW == "forgetful" and time.monotonic_ns() > start + 10**9:
                undo_unsent(peer, before=start + 10**9)
            if FLAW == "old-tombstones":
                drop_old_tombstones()
            batch = dict(values) if FLAW == "no-log" else unsent[peer]
            unsent[peer] = {}
            spread.update(batch)
        connection = http.client.HTTPConnection(peer, timeout=0.5)
        try:
            if batch:
                connection.request("POST", "/", json.dumps(batch))
                connection.getresponse()
                failing_peers.discard(peer)
                repeat_deletes()
        except (OSError, http.client.HTTPException):
            with guard:
                failing_peers.add(peer)
                unsent[peer] = {key: batch[key] for key in batch if is_sent_again(key)} | unsent[peer]
        connection.close()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_POST(self):
        batch = json.loads(self.body())
        with guard:
            for key, version in batch.items():
                if not keeps_own(key, version) and key not in dead_keys:
                    merge(key, version)
            spread.update(batch)
        self.answer(200)

    def do_GET(self):
        if FLAW.endswith("no-rejoin") and is_restarted:
            return self.answer(503)
        if FLAW == "shedding" and is_restarted and self.path not in values and re.search(r"k\d+$", self.path):
            return self.answer(503)
        if FLAW == "slow-no-rejoin" and os.environ["ID"] == "0" and re.search(r"p[5-9]\d$", self.path):
            time.sleep(1.2)
        if FLAW == "redirecting" and os.environ["ID"] == "0" and is_restarted and self.path.endswith(tuple("02468")):
            return self.answer(307, location=f"http://{os.environ['ADDRESSES'].split(',')[1]}{self.path}")
        value = values.get(self.path, [0, ""])[1]
        return self.answer(200, value) if value else self.answer(404)

    def do_DELETE(self):
        return self.do_PUT()

    def do_PUT(self):
        value = self.body()
        if FLAW in ("no-rejoin", "read-only") and is_restarted:
            return self.answer(503)
        if FLAW == "no-overwrites" and is_restarted and self.path in values:
            return self.answer(503)
        if FLAW == "deaf" and is_restarted:
            return self.answer(200)
        if self.path in values and time.monotonic() < deaf_until:
            return self.answer(200)
        if self.path.endswith(READ_ONLY_ENDINGS) and RESTART_MARK.exists():
            return self.answer(500)
        with guard:
            # An earlier stamp could replace a later one among the unsent writes.
            version = [time.monotonic_ns(), value]
            merge(self.path, version)
            own_writes[self.path] = version[0]
            for peer, batch in unsent.items():
                if FLAW == "late-deletes" and peer in failing_peers and not version[1]:
                    hinted_deletes.add(self.path)
                if FLAW != "first-hint" or peer not in failing_peers or self.path not in batch:
                    batch[self.path] = version
        return self.answer(200)

    def body(self):
        return self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()

    def answer(self, status, body="", location=None):
        self.send_response_only(status)
        if location:
            self.send_header("Location", location)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


ThreadingHTTPServer.request_queue_size = 1024
peers = ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PEER_PORT"])), Handler)
threading.Thread(target=peers.serve_forever).start()
for peer in unsent:
    threading.Thread(target=push, args=[peer]).start()
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
