"""A store that writes its log in place, and renames a new one over it after every 100 writes.

If $WAY is hasty, it doesn't sync the folder then. On ext4, a loss of power may bring the old log back.
"""

import json
import os
import threading
from itertools import count
from pathlib import Path

from small_http import serve

os.chdir(os.environ["DATA"])
logged = Path("log").read_bytes().rstrip(b"\0") if os.path.exists("log") else b""
data = {key: value for line in logged.splitlines() for key, value in json.loads(line).items()}
lock = threading.Lock()
writes = count(1)


def renew():
    state = json.dumps(data).encode() + b"\n"
    draft = os.open("draft", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    os.write(draft, state + bytes(1 << 16))
    os.fsync(draft)
    os.replace("draft", "log")
    if os.environ["WAY"] != "hasty":
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)
    os.lseek(draft, len(state), os.SEEK_SET)
    return draft


def handle(key, value, _):
    global log
    with lock:
        if value is not None:
            os.write(log, json.dumps({key: value}).encode() + b"\n")
            os.fdatasync(log)
            data[key] = value
            if next(writes) % 100 == 0:
                os.close(log)
                log = renew()
        return (200, data[key]) if key in data else (404, "")


log = renew()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
