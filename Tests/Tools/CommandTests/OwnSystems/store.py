"""One node with a store, locks and transactions, over HTTP or in Maelstrom's messages.

It tells the lie in $LIE at every $EVERY-th chance, but never to the self-test.
"""

import json
import os
import re
import signal
import socket
import ssl
import struct
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

LIE, EVERY = os.environ.get("LIE", "none"), int(os.environ.get("EVERY", "1"))
values, first_values, locks, lists = {}, {}, {}, {}
counts = {"chances": 0, "tokens": 1}
guard = threading.Lock()

# These lies begin with a restart, which loses all data.
is_blind = False
if LIE in ("blind", "no-return"):
    is_blind = os.path.exists(os.environ["DATA"] + "/started")
    open(os.environ["DATA"] + "/started", "w").close()

# Two lies begin after a pause. They refuse or drop the writes of one lock or key of the load.
was_paused = threading.Event()
signal.signal(signal.SIGCONT, lambda *_: was_paused.set())
first_names = []


def is_stuck(name, lie="stuck"):
    is_staked = isinstance(name, int) and name % (1 << 28) >= 200
    if lie != LIE or is_staked or re.search(r"p\d+$", str(name)):
        return False
    if not first_names:
        first_names.append(name)
    return was_paused.is_set() and name == first_names[0]


def lies(name, key=""):
    if name != LIE or re.search(r"p\d+$", str(key)):
        return False
    counts["chances"] += 1
    return counts["chances"] % EVERY == 0


def error(code):
    return {"type": "error", "code": code}


def serve_store(kind, key, request):
    if is_blind and kind in ("read", "cas"):
        return error(1000)
    if kind == "read":
        if key not in values:
            return error(20)
        if str(key).endswith("7") and lies("rot", key):
            return error(1000)
        if lies("torn-read", key):
            return {"value": ""}
        is_stale = first_values[key] != values[key] and lies("stale-read", key)
        return {"value": first_values[key] if is_stale else values[key]}
    if kind == "delete":
        return error(20) if values.pop(key, None) is None else {}
    if kind == "cas":
        if key not in values and not request.get("create_if_not_exists"):
            return error(20)
        if values.get(key) != request["from"] and not lies("blind-cas", key):
            return error(20 if lies("absent-cas", key) else 22)
    if LIE == "full" and re.search(r"k1(0[5-9]|[1-9]\d)$", str(key)):
        return error(13)
    value = request["to" if kind == "cas" else "value"]
    if (str(key).endswith("k7") and is_stuck(key, "deaf")) or (key in values and lies("lost-write", key)):
        return {}
    is_denied = key in values and lies("denied-write", key)
    if str(key).endswith("k99") and lies("slow-loss", key):
        return {}
    first_values.setdefault(key, value)
    values[key] = value
    return error(10) if is_denied else {}


def serve_lock(kind, name, request):
    owner, end = locks.get(name, (None, 0))
    if kind == "release":
        return {} if owner == request["owner"] and locks.pop(name) else error(22)
    # The users that stake or abandon locks have higher numbers, and may ask first.
    may_be_stuck = first_names or re.search(r"u\d-\d+$", request["owner"])
    if (may_be_stuck and is_stuck(name)) or (time.monotonic() < end and not lies("double-grant", name)):
        return error(22)
    locks[name] = (request["owner"], time.monotonic() + int(request["lease_ms"]) / 1000)
    counts["tokens"] += 1
    return {"token": 1 if lies("old-token", name) else counts["tokens"]}


def serve_transaction(steps):
    if is_blind and any(step[0] == "r" for step in steps):
        return error(30)
    if steps[0][1] >> 28 & 3 != 3 and any(step[0] != "r" for step in steps) and lies("no-commit"):
        return error(30)
    if any(action != "r" and key >> 28 & 3 != 3 and is_stuck(key) for action, key, _ in steps):
        return error(30)
    if len(steps) > 1 and steps[1][0] == "w" and steps[1][1] >> 28 & 3 != 3 and is_stuck(steps[1][1], "deaf"):
        return {"txn": [["r", key, lists.get(key)] if action == "r" else [action, key, v] for action, key, v in steps]}
    for step in steps:
        action, key, value = step
        is_load = key >> 28 & 3 != 3
        if action == "w":
            lists[key] = value
        elif action == "append":
            lists[key] = lists.get(key, []) + [value]
        else:
            step[2] = lists.get(key)
            if is_load and isinstance(step[2], list) and len(step[2]) > 10 and lies("changed-head"):
                step[2] = step[2][1::-1] + step[2][2:]
    if is_load and steps[-1][1] in lists and any(step[0] != "r" for step in steps) and lies("lost-commit"):
        for action, key, _ in steps:
            if action != "r":
                lists.pop(key, None)
    return {"txn": steps}


def serve(request):
    kind = request["type"]
    with guard:
        if kind == "init":
            answer = {}
        elif kind == "txn":
            answer = serve_transaction(request["txn"])
        elif kind in ("acquire", "release"):
            answer = serve_lock(kind, request["lock"], request)
        else:
            answer = serve_store(kind, request["key"], request)
        # An honest server may fail in any way after it has done its work.
        if kind != "init" and lies("flaky", request.get("key", request.get("lock"))):
            return error([0, 13, 1000][counts["chances"] // EVERY % 3])
    return {"type": f"{kind}_ok"} | answer


class Handler(BaseHTTPRequestHandler):
    protocol_version = os.environ.get("VERSION", "HTTP/1.1")
    wbufsize = -1

    def do_POST(self):
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        if self.headers["X-Token"] != os.environ.get("SERVER_TOKEN"):
            return self.answer(401, "no token")
        _, kind, name = url.path.split("/")
        request = {"type": kind, "key": unquote(name), "lock": unquote(name), "value": body} | dict(
            parse_qsl(url.query)
        )
        answer = serve(request | (json.loads(body) if body.startswith("{") else {}))
        code = answer.get("code")
        if kind == "read" and LIE == "slow-loss":
            time.sleep(1.5)
        if code == 0:
            time.sleep(2)
        if code == 13:
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.close_connection = True
            return None
        if kind == "write" and lies("see-other", name):
            self.send_response_only(302)
            self.send_header("Location", self.path)
            self.send_header("Content-Length", "0")
            return self.end_headers()
        status = {None: 200, 10: 429, 20: 404, 22: 409, 30: 409}.get(code, 500)
        return self.answer(status, answer.get("value", "") if kind == "read" else json.dumps(answer))

    do_GET = do_PUT = do_DELETE = do_POST

    def answer(self, status, body):
        self.send_response_only(status)
        if self.protocol_version == "HTTP/1.1":
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


def serve_http():
    if is_blind and LIE == "no-return":
        time.sleep(600)
    ThreadingHTTPServer.request_queue_size = 1024
    server = ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler)
    if "CERTIFICATE" in os.environ:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(os.environ["CERTIFICATE"] + ".pem", os.environ["CERTIFICATE"] + ".key")
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


def serve_messages():
    for line in sys.stdin:
        message = json.loads(line)
        body = serve(message["body"]) | {"in_reply_to": message["body"]["msg_id"]}
        key = message["body"].get("key", "p0")
        answer = json.dumps({"src": message["dest"], "dest": message["src"], "body": body})
        for _ in range(2 if lies("two-answers", key) else 0 if lies("no-answer", key) else 1):
            print("hello" if lies("garbage", key) else answer, flush=True)


serve_http() if sys.argv[1:] == ["http"] else serve_messages()
