"""Node 0 serves a store, and all nodes log its writes. Node 0 recovers from its own log alone.

$WAY names what is special about the write of an old key, or about node 2.
"""

import os
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from small_http import serve

way = os.environ["WAY"]
peers = [(peer.split(":")[0], int(peer.split(":")[1])) for peer in os.environ["PEERS"].split(",")]
log = os.open(os.environ["DATA"] + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
data = dict(line.split(" ", 1) for line in os.pread(log, 64 << 20, 0).decode().splitlines())
listener = socket.create_server((os.environ["HOST"], int(os.environ["PEER_PORT"])))
lock = threading.Lock()
pool = ThreadPoolExecutor(64)
note = Path(os.environ["DATA"], "note")
if note.exists() and not note.read_text():
    sys.exit("the note is empty")


def follow():
    while True:
        with listener.accept()[0] as link:
            os.write(log, link.makefile("rb").readline())
            if way == "unsynced-note" and os.environ["ID"] == "2":
                note.with_name("draft").write_text("needed at the start")
                note.with_name("draft").replace(note)
            os.fdatasync(log)


def replicate(peer, line):
    with socket.create_connection(peer) as link:
        link.sendall(line)
        link.recv(1)


def put(key, value):
    line = f"{key} {value}\n".encode()
    is_old = key in data
    os.write(log, line)
    copies = [pool.submit(replicate, peer, line) for peer in peers[1:]]
    if is_old and way == "hasty":
        pool.submit(os.fdatasync, log)
    elif not (is_old and way in ("unsynced", "slow-unsynced")):
        os.fdatasync(log)
    for copy in copies:
        copy.exception()
    if way == "slow-unsynced":
        time.sleep(0.1)
    data[key] = value


def handle(key, value, _):
    if os.environ["ID"] != "0":
        return (307, "", ("Location", f"http://{os.environ['ADDRESSES'].split(',')[0]}/{key}"))
    with lock:
        if value is not None:
            put(key, value)
        return (200, data[key]) if key in data else (404, "")


threading.Thread(target=follow, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
