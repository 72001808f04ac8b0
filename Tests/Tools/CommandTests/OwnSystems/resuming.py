"""A store or a lock server that logs each change in two records. Its recovery finishes the open ones. $WAY is one of:

- whole: it finishes each with one record. It is sound.
- in-halves: it logs that the change is over, with the key erased or the lock held for ever, and only then its content.
- lazy-in-halves: the same, but only when a request next meets the key.
- lazy-for-writes: the same, but a read doesn't count.
- on-threads: as in-halves, but a new thread logs each change's second record.
- seldom: as in-halves, but only one change in 20 has two records.
"""

import itertools
import json
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

way = os.environ["WAY"]
path = Path(os.environ["DATA"]) / "log"
one_request = threading.Lock()
entries = {}
unfinished = {}
changes = itertools.count(1)


def apply(kind, name, value):
    if kind == "begin":
        unfinished[name] = value
    else:
        unfinished.pop(name, None)
        entries[name] = value


def change(kind, name, value):
    log.write(json.dumps([kind, name, value]) + "\n")
    os.fdatasync(log.fileno())
    apply(kind, name, value)


def store(name, value):
    if way != "seldom" or next(changes) % 20 == 0:
        change("begin", name, value)
    if way == "on-threads":
        thread = threading.Thread(target=change, args=("end", name, value))
        thread.start()
        thread.join()
    else:
        change("end", name, value)


def finish(name):
    if name not in unfinished:
        return
    value = unfinished[name]
    if way != "whole":
        change("end", name, {**value, "end": float("inf")} if isinstance(value, dict) else None)
    change("end", name, value)


def recover():
    for line in path.read_text().splitlines():
        apply(*json.loads(line))
    if not way.startswith("lazy"):
        for name in list(unfinished):
            finish(name)


def lock(name, owner, lease):
    hold = entries.get(name)
    is_held = hold is not None and hold["end"] > time.time()
    if lease == 0 and is_held and hold["owner"] == owner:
        change("end", name, None)
        return 200
    if lease == 0 or is_held:
        return 409
    store(name, {"owner": owner, "end": time.time() + lease / 1000})
    return 200


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        with one_request:
            if way != "lazy-for-writes":
                finish(self.path)
            value = entries.get(self.path)
        self.answer(404 if value is None else 200, value or "")

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        status = 200
        with one_request:
            finish(self.path)
            if self.path.startswith("/locks/"):
                owner, lease = body.split()
                status = lock(self.path, owner, int(lease))
            else:
                store(self.path, body)
        self.answer(status, "")

    def answer(self, status, text):
        self.send_response_only(status)
        self.send_header("Content-Length", len(text.encode()))
        self.end_headers()
        self.wfile.write(text.encode())
        self.wfile.flush()


log = path.open("a", buffering=1)
os.fsync(os.open(path.parent, os.O_RDONLY))
recover()
ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
