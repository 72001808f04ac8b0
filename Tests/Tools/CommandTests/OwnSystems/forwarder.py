"""Node 0 has the data. The others pass each request on to it, in the way that $WAY names."""

import contextlib
import json
import os
import queue
import socket
import threading
import uuid

from small_http import serve

way = os.environ["WAY"]
me = int(os.environ["ID"])
peers = [(peer.split(":")[0], int(peer.split(":")[1])) for peer in os.environ["PEERS"].split(",")]
data, cache, waiting, written = {}, {}, {}, set()
# Its own entry is the relay's address.
listener = socket.create_server(peers[me], backlog=256)
datagrams = socket.socket(type=socket.SOCK_DGRAM)
datagrams.bind(peers[me])


def perform(key, value):
    if value is not None:
        data[key] = "written twice" if (key, value) in written and "-k" in key else value
        written.add((key, value))
    return (200, data[key]) if key in data else (404, "")


def post(node, *message):
    with socket.socket(type=socket.SOCK_DGRAM if way == "udp" else socket.SOCK_STREAM) as link:
        link.connect(peers[node])
        link.sendall(json.dumps(message).encode())


def take(sender, ticket, content):
    if me == 0:
        post(sender, 0, ticket, perform(*content))
    else:
        waiting[ticket].put(content)


def talk(link):
    with link, contextlib.suppress(OSError, ValueError):
        message = json.load(link.makefile())
        if way == "send-and-close":
            take(*message)
        else:
            link.sendall(json.dumps(perform(*message)).encode())


def forward(key, value):
    if way in ("udp", "send-and-close"):
        ticket = uuid.uuid4().hex
        waiting[ticket] = queue.Queue()
        post(0, me, ticket, (key, value))
        return waiting[ticket].get(timeout=5)
    with socket.create_connection(peers[0], 0.3 if way == "stale" else 5) as link:
        link.sendall(json.dumps((key, value)).encode())
        link.shutdown(socket.SHUT_WR)
        return json.load(link.makefile())


def handle(key, value, headers):
    if way == "keyed":
        token = headers["Authorization"] or headers["X-Api"]
        if key == "leader":
            return (200, "0") if token else (401, "")
        if len(written) % 20 == 19 and value is None:
            return 500, f"no luck for {token}"
        status, found = perform(key, value)
        return status, json.dumps({key: found})
    if me == 0:
        return perform(key, value)
    try:
        cache[key] = forward(key, value) if way == "stale" else None
        answer = cache[key] or forward(key, value)
    except TimeoutError:
        # Only a cut that drops in silence leads here.
        return cache.get(key, (404, "")) if way == "stale" and value is None else (500, "")
    except (OSError, ValueError, queue.Empty):
        return 500, ""
    if way == "found" and value is not None:
        return 302, "", ("Location", f"http://{os.environ['ADDRESSES'].split(',')[0]}/{key}")
    return answer


def accept():
    while True:
        threading.Thread(target=talk, args=[listener.accept()[0]]).start()


def receive():
    while True:
        take(*json.loads(datagrams.recv(1 << 16)))


for task in accept, receive:
    threading.Thread(target=task, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
