"""Nodes that share a log. The one with its lock serves, and a standby compacts the log when it takes over.

$WAY is `renaming`, which is sound, or `truncating`, which empties the log first.
"""

import fcntl
import os
import threading
from pathlib import Path

from small_http import serve

shared = Path(os.environ["DATA"]).parent / "shared"
shared.mkdir(exist_ok=True)
log = shared / "log"
data = {}
one_request = threading.Lock()
leads = threading.Event()


def take_over():
    lock = os.open(shared / "lock", os.O_RDWR | os.O_CREAT)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        was_standby = False
    except BlockingIOError:
        fcntl.flock(lock, fcntl.LOCK_EX)
        was_standby = True
    if log.exists():
        data.update(line.split(" ", 1) for line in log.read_text().splitlines())
    if was_standby:
        compacted = log if os.environ["WAY"] == "truncating" else shared / "draft"
        compacted.write_text("".join(f"{key} {value}\n" for key, value in data.items()))
        compacted.rename(log)
    leads.set()


def handle(key, value, _):
    if not leads.is_set():
        return (503, "")
    with one_request:
        if value is not None:
            with log.open("a") as file:
                file.write(f"{key} {value}\n")
            data[key] = value
        return (200, data[key]) if key in data else (404, "")


threading.Thread(target=take_over, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
