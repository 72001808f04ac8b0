"""A store, a lock server or a bank whose requests take several steps, with nothing slow between them. $WAY is one of:

- renaming: a store that writes a new file, and renames it. It is sound.
- truncating: it empties the key's file before it writes the value.
- copying: it copies a new file over the key's, within the kernel.
- claiming: as `renaming`, and it refuses to start beside an empty file with its process ID. It is sound.
- versioning: the same with a file that names its format, and that each start writes again.
- mapping: as `renaming`, and it keeps a file mapped for writing.
- deferring: it answers before it writes.
- checkpointing: after every 500 writes, it empties all files and writes them again.
- folding: it does that at each start.
- leasing: a lock gets its lease from a second write.
- journal: a bank in two SQLite files, with a rollback journal. It is sound.
- wal: the same with write-ahead logs, which commit one after the other.
"""

import itertools
import json
import mmap
import os
import shutil
import sqlite3
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

way = os.environ["WAY"]
folder = Path(os.environ["DATA"])
one_request = threading.Lock()
writes = itertools.count(1)


def read(key):
    path = folder / key
    return path.read_text() if path.exists() else None


def rewrite_all():
    values = {path: path.read_text() for path in folder.iterdir()}
    for path, value in values.items():
        path.write_text(value)


def write(key, value):
    if way == "checkpointing" and next(writes) % 500 == 0:
        rewrite_all()
    if way == "truncating":
        (folder / key).write_text(value)
    elif way == "copying":
        (folder / "new").write_text(value)
        shutil.copyfile(folder / "new", folder / key)
    else:
        (folder / "new").write_text(value)
        (folder / "new").rename(folder / key)


def swap(key, expected, value):
    if read(key) != expected:
        return 409
    write(key, value)
    return 200


def lock(name, body):
    owner, lease = body.split()
    holder, expiry = (read(name) or "- 0").split()
    if holder != owner and float(expiry) > time.time():
        return 409
    if lease != "0":
        write(name, f"{owner} inf")
    write(name, f"{owner} {time.time() + int(lease) / 1000}")
    return 200


def open_bank():
    database = sqlite3.connect(folder / "even", check_same_thread=False)
    database.execute("attach ? as odd", [str(folder / "odd")])
    for part in ("main", "odd"):
        database.execute(f"pragma {part}.journal_mode = {'wal' if way == 'wal' else 'delete'}")
        database.execute(f"pragma {part}.synchronous = normal")
        database.execute(f"create table if not exists {part}.accounts (id integer primary key, balance)")
    return database


def table(account):
    return "odd.accounts" if account % 2 else "main.accounts"


def balance(account):
    return bank.execute(f"select balance from {table(account)} where id = ?", [account]).fetchone()[0]


def serve_bank(request):
    accounts = range(request.get("first", 0), request.get("first", 0) + request.get("count", 0))
    if request["type"] == "open":
        for account in accounts:
            bank.execute(f"insert or ignore into {table(account)} values (?, ?)", [account, request["balance"]])
    if request["type"] == "balances":
        return {"balances": [balance(account) for account in accounts]}
    if request["type"] == "audit":
        return {
            "total": sum(row[1] for row in bank.execute(f"select * from {table(0)} union select * from {table(1)}"))
        }
    if request["type"] == "transfer":
        if balance(request["from"]) < request["amount"]:
            return {"type": "error", "code": 22}
        for account, amount in ((request["from"], -request["amount"]), (request["to"], request["amount"])):
            bank.execute(f"update {table(account)} set balance = balance + ? where id = ?", [amount, account])
    return {}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        with one_request:
            value = read(self.path[1:])
        self.answer(404 if value is None else 200, value or "")

    def do_PUT(self):
        key = self.path[1:]
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        with one_request:
            if key == "bank":
                with bank:
                    result = serve_bank(json.loads(body))
                self.answer(200, json.dumps(result))
            elif key.startswith("locks/"):
                self.answer(lock(key.removeprefix("locks/"), body))
            elif key.startswith("cas/"):
                self.answer(swap(key.removeprefix("cas/"), *body.split()))
            elif way == "deferring":
                self.answer(200)
                write(key, body)
            else:
                write(key, body)
                self.answer(200)

    def answer(self, status, body=""):
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body.encode())
        self.wfile.flush()


if way == "folding":
    rewrite_all()
if way in ("claiming", "versioning"):
    mark = folder / ("server.pid" if way == "claiming" else "version")
    if mark.exists() and not mark.read_text():
        raise SystemExit(f"{mark.name} is empty")
    mark.write_text("1")
if way == "mapping":
    (folder / "index").write_bytes(bytes(8))
    with (folder / "index").open("r+b") as index_file:
        index = mmap.mmap(index_file.fileno(), 0)
bank = open_bank() if way in ("journal", "wal") else None
ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
