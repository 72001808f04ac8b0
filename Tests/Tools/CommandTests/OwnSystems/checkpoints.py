"""A store with a sound log, which it replaces by a checkpoint. $WAY says how that is synced."""

import itertools
import os
import threading

from small_http import serve

way = os.environ["WAY"]
os.chdir(os.environ["DATA"])
log = os.fdopen(os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND), "a+")
with open("checkpoint", "a+") as old:
    old.seek(0)
    log.seek(0)
    is_due = os.path.getsize("checkpoint") == 0
    data = dict(line.split(" ", 1) for line in (old.read() + log.read()).splitlines())
lock = threading.Lock()
writes = itertools.count(1)


def write_checkpoint():
    with open("checkpoint", "w", buffering=1 << 20) as file:
        file.writelines(f"{key} {value}\n" for key, value in data.items())
        if way == "sound":
            file.flush()
        os.fsync(file.fileno())
    log.truncate(0)
    os.fsync(log.fileno())


def drop_log_too_early():
    with open("draft", "w") as file:
        file.writelines(f"{key} {value}\n" for key, value in data.items())
        file.flush()
        log.truncate(0)
        os.fsync(log.fileno())
        os.fsync(file.fileno())
    os.replace("draft", "checkpoint")


def handle(key, value, _):
    global is_due
    with lock:
        # Only a write of the load replaces a value.
        is_overwritten = value is not None and key in data
        if value is not None:
            print(key, value, file=log, flush=True)
            os.fsync(log.fileno())
            data[key] = value
        if way == "late":
            if value is not None and next(writes) % 3 == 0:
                drop_log_too_early()
        elif is_due and is_overwritten:
            is_due = False
            write_checkpoint()
        return (200, data[key]) if key in data else (404, "")


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
