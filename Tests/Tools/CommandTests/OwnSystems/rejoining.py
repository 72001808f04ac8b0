"""A primary and a backup in memory. A restarted node gets the data only after $WAY seconds, or `never`.

It is sound as long as a node with the data lives. The one with a lock on a shared file leads. Each lists its requests
in a file that it never reads.
"""

import fcntl
import json
import os
import threading
import time
import urllib.request
from pathlib import Path

from small_http import serve

folder = Path(os.environ["DATA"])
is_restart = (folder / "started").exists()
(folder / "started").touch()
peer = next(address for address in os.environ["ADDRESSES"].split(",") if address != os.environ["ADDRESS"])
requests = (folder / "requests").open("a")
data = {}
one_request = threading.Lock()
leads = threading.Event()
has_copy = threading.Event()
has_backup = threading.Event()


def send(key, value):
    try:
        urllib.request.urlopen(urllib.request.Request(f"http://{peer}/{key}", value.encode(), method="PUT")).close()
    except OSError:
        return False
    return True


def lead():
    fcntl.flock(os.open(folder.parent / "leader", os.O_RDWR | os.O_CREAT), fcntl.LOCK_EX)
    leads.set()


def join():
    if is_restart and os.environ["WAY"] == "never":
        return
    time.sleep(int(os.environ["WAY"]) if is_restart else 0)
    while not leads.is_set() and not send("_join", "-"):
        time.sleep(0.05)
    has_copy.set()


def handle(key, value, _):
    print(key, file=requests, flush=True)
    os.fsync(requests.fileno())
    if key == "_ready":
        return (200 if has_copy.is_set() else 503, "")
    if key == "_leads":
        return (200, json.dumps({"leads": leads.is_set()}))
    if key == "_copy":
        data.update(json.loads(value))
        return (200, "")
    if not leads.is_set():
        return (503, "")
    with one_request:
        if key == "_join":
            has_backup.set()
            return (200 if send("_copy", json.dumps(data)) else 503, "")
        if value is not None:
            if has_backup.is_set() and not send("_copy", json.dumps({key: value})):
                has_backup.clear()
            data[key] = value
        return (200, data[key]) if key in data else (404, "")


for work in (lead, join):
    threading.Thread(target=work, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
