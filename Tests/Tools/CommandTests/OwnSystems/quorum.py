"""Node 0 serves a store. It answers a write when two of three nodes have confirmed it, and recovers from all logs.

Each node syncs its writes in batches. $WAY is a list of these words:

- encoded: the logs don't show the keys and values.
- own: node 0 recovers only from its own log.
- eager: with each batch, a node also confirms the first write of its next one.
- compacting: after every 100 writes, a node replaces its log by one with the latest write of each key.
- hasty: it doesn't sync that file first. With "followers", node 0 does.
"""

import os
import queue
import socket
import threading
import time
from contextlib import suppress
from itertools import count

from small_http import serve

ways = os.environ["WAY"].split("-")
coding = "cp037" if "encoded" in ways else "ascii"
peers = [(peer.split(":")[0], int(peer.split(":")[1])) for peer in os.environ["PEERS"].split(",")]
path = os.environ["DATA"] + "/log"
listener = socket.create_server((os.environ["HOST"], int(os.environ["PEER_PORT"])))
confirmations = {}
locks = {}


def receive(link, waiting):
    with suppress(OSError):
        for line in link.makefile():
            waiting.put(line)
    waiting.put("")


def compact(log):
    lines = os.pread(log, 64 << 20, 0).decode(coding).splitlines(keepends=True)
    latest = {line.split()[1]: line for line in lines}
    draft = os.open(path + ".draft", os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND)
    os.write(draft, "".join(latest.values()).encode(coding))
    if "hasty" not in ways or ("followers" in ways and os.environ["ID"] == "0"):
        os.fdatasync(draft)
    os.replace(path + ".draft", path)
    os.close(log)
    return draft


def listen():
    while True:
        with suppress(OSError):
            follow(listener.accept()[0])


def follow(link):
    log = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)
    written = 0
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    link.sendall(os.pread(log, 64 << 20, 0).decode(coding).encode() + b"\n")
    waiting = queue.Queue()
    threading.Thread(target=receive, args=(link, waiting), daemon=True).start()
    while True:
        batch = [waiting.get()]
        batch += [waiting.get() for _ in range(waiting.qsize())]
        if not batch[-1].endswith("\n"):
            return
        if "compacting" in ways and written >= 100:
            log = compact(log)
            written %= 100
        written += len(batch)
        os.write(log, "".join(batch).encode(coding))
        os.fdatasync(log)
        if "eager" in ways and not waiting.empty():
            batch.append(waiting.queue[0])
        link.sendall("".join(line.split()[0] + "\n" for line in batch if line).encode())


def dial(peer):
    while True:
        try:
            link = socket.create_connection(peer)
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return link
        except OSError:
            time.sleep(0.02)


def fetch_log(peer):
    while True:
        link = dial(peer)
        answers = link.makefile()
        logged = []
        with suppress(OSError):
            for line in answers:
                if line == "\n":
                    return link, answers, logged
                logged.append(line.split())


def collect(node, answers, links):
    while True:
        with suppress(OSError):
            for line in answers:
                # After a new dial, the node's log comes first.
                if line.strip().isdigit():
                    nodes, done = confirmations[int(line)]
                    nodes.add(node)
                    if len(nodes) > 1:
                        done.set()
        links[node] = dial(peers[node])
        answers = links[node].makefile()


def lead():
    links = [None] * len(peers)
    records = []
    for node, peer in enumerate(peers):
        links[node], answers, logged = fetch_log(peer)
        records += logged if node == 0 or "own" not in ways else []
        threading.Thread(target=collect, args=(node, answers, links), daemon=True).start()
    data = {key: value for _, key, value in sorted(records, key=lambda record: int(record[0]))}
    numbers = count(time.time_ns())

    def handle(key, value, _):
        with locks.setdefault(key, threading.Lock()):
            if value is not None:
                number = next(numbers)
                done = threading.Event()
                confirmations[number] = (set(), done)
                sent = set()
                while not done.is_set():
                    for link in [link for link in links if link not in sent]:
                        sent.add(link)
                        with suppress(OSError):
                            link.sendall(f"{number} {key} {value}\n".encode())
                    done.wait(0.5)
                data[key] = value
            return (200, data[key]) if key in data else (404, "")

    return handle


def redirect(key, _value, _headers):
    return (307, "", ("Location", f"http://{os.environ['ADDRESSES'].split(',')[0]}/{key}"))


threading.Thread(target=listen, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), lead() if os.environ["ID"] == "0" else redirect)
