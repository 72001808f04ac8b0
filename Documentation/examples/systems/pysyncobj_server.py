"""A key-value store on PySyncObj, over HTTP. It takes its settings from the variables of pysyncobj.yaml."""

import contextlib
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, SyncObjException, replicated

settings = os.environ
election = int(settings["ELECTION_MS"]) / 1000


class Store(SyncObj):  # type: ignore[misc]
    def __init__(self) -> None:
        conf = SyncObjConf(
            bindAddress=settings["PEER_ADDRESS"],
            journalFile=settings["DATA"] + "/journal",
            fullDumpFile=settings["DATA"] + "/dump",
            raftMinTimeout=election,
            raftMaxTimeout=3.5 * election,
            appendEntriesPeriod=election / 4,
            connectionTimeout=9 * election,
            connectionRetryTime=0.2,
            commandsWaitLeader=False,
            appendEntriesUseBatch=False,
        )
        super().__init__(settings["PEER_ADVERTISED"], settings["OTHER_PEERS"].split(","), conf)
        self.values: dict[str, bytes] = {}

    @replicated  # type: ignore[untyped-decorator]
    def put(self, key: str, value: bytes) -> None:
        self.values[key] = value

    @replicated  # type: ignore[untyped-decorator]
    def get(self, key: str) -> bytes | None:
        return self.values.get(key)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        if self.path == "/status":
            status = store.getStatus()
            return self.answer(200, json.dumps({"leader": str(status["leader"]), "term": status["raft_term"]}).encode())
        try:
            is_local = settings["READS"] == "local"
            value = store.values.get(self.path) if is_local else store.get(self.path, sync=True, timeout=2)
            self.answer(404 if value is None else 200, value or b"")
        except SyncObjException as error:
            self.refuse(error)

    def do_PUT(self) -> None:
        try:
            store.put(self.path, self.rfile.read(int(self.headers["Content-Length"])), sync=True, timeout=2)
            self.answer(200, b"")
        except SyncObjException as error:
            self.refuse(error)

    def refuse(self, error: SyncObjException) -> None:
        # Only after these is a command certainly in no log.
        is_not_done = error.errorCode in (FAIL_REASON.QUEUE_FULL, FAIL_REASON.MISSING_LEADER, FAIL_REASON.NOT_LEADER)
        self.answer(503 if is_not_done else 504, f"reason {error.errorCode}".encode())

    def answer(self, status: int, body: bytes) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()


store = Store()
ThreadingHTTPServer.request_queue_size = 1024
ThreadingHTTPServer((settings["HOST"], int(settings["PORT"])), Handler).serve_forever()
