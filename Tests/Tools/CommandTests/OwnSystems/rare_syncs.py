"""A store with a log. $WAY names the writes that get no sync:

- first: the first after each checkpoint, which comes after every 900.
- seldom: one in 500.
- swaps: one in 100 of those that a cas makes.
"""

import itertools
import os
import threading
from pathlib import Path

from small_http import serve

way = os.environ["WAY"]
os.chdir(os.environ["DATA"])
records = "".join(path.read_text() for path in (Path("checkpoint"), Path("log")) if path.exists())
data = dict(line.split(" ", 1) for line in records.splitlines())
log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
lock = threading.Lock()
writes = itertools.count(1)
swaps = itertools.count(1)
latest_writes = {}
due = 900


def write_checkpoint():
    global log
    with open("draft", "w") as file:
        file.writelines(f"{key} {value}\n" for key, value in data.items())
        file.flush()
        os.fsync(file.fileno())
    os.replace("draft", "checkpoint")
    os.close(log)
    os.unlink("log")
    log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    folder = os.open(".", os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


def write(key, value, is_swap=False):
    global due
    count = next(writes)
    # No write that overlaps this one may explain the key's older value.
    is_first = way == "first" and count >= due and count - latest_writes.get(key, count) > 100
    if is_first:
        due = count + 900
        write_checkpoint()
    latest_writes[key] = count
    data[key] = value
    os.write(log, f"{key} {value}\n".encode())
    is_seldom = count % 500 == 0 if way == "seldom" else way == "swaps" and is_swap and next(swaps) % 100 == 0
    if not is_first and not is_seldom:
        os.fsync(log)


def handle(key, value, _):
    with lock:
        if key.startswith("cas/"):
            key = key.removeprefix("cas/")
            expected, value = value.split()
            if data.get(key) != expected:
                return (409, "")
            write(key, value, is_swap=True)
        elif value is not None:
            write(key, value)
        return (200, data[key]) if key in data else (404, "")


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
