"""A node of a store whose values lie in shared files. It answers only while another node does.

If $WAY is `lonely`, it goes on with values of its own after 2 s without such an answer.
"""

import os
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

own = {}


def reaches_peer():
    for peer in os.environ["OTHER_PEERS"].split(","):
        host, port = peer.split(":")
        try:
            with socket.create_connection((host, int(port)), timeout=0.1) as connection:
                if connection.recv(1):
                    return True
        except OSError:
            time.sleep(0.05)
    return False


def is_alone():
    start = time.monotonic()
    while not reaches_peer():
        if os.environ["WAY"] == "lonely" and time.monotonic() > start + 2:
            return True
    return False


def greet_peers(listener):
    while True:
        with listener.accept()[0] as connection:
            connection.send(b"x")


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        path = Path("value-" + self.path[1:])
        if is_alone():
            return self.answer(own.get(path))
        return self.answer(path.read_bytes() if path.exists() else None)

    def do_PUT(self):
        path = Path("value-" + self.path[1:])
        value = self.rfile.read(int(self.headers["Content-Length"]))
        own[path] = value
        if not is_alone():
            new = Path(f"new-{os.getpid()}-{threading.get_ident()}")
            new.write_bytes(value)
            new.rename(path)
        self.answer(b"")

    def answer(self, body):
        self.send_response_only(404 if body is None else 200)
        self.send_header("Content-Length", len(body or b""))
        self.end_headers()
        self.wfile.write(body or b"")


peers = socket.create_server((os.environ["HOST"], int(os.environ["PEER_PORT"])), backlog=256)
threading.Thread(target=greet_peers, args=[peers], daemon=True).start()
ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
