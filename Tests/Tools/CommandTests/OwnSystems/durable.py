"""A store or a lock server with a log, which it makes durable in the way that $WAY names, or doesn't."""

import ctypes
import itertools
import mmap
import os
import threading
import time

from small_http import serve

way = os.environ["WAY"]
path = "./outside.log" if way == "outside" else os.environ["DATA"] + "/log"
log = os.open(path, os.O_RDWR | os.O_CREAT | (os.O_DSYNC if way == "dsync" else 0))
os.ftruncate(log, 4 << 20)
text = os.pread(log, 4 << 20, 0).split(b"\0")[0]
end = text.rfind(b"\n") + 1
data = dict(line.split(" ", 1) for line in text[:end].decode().splitlines())
memory = mmap.mmap(log, 0) if way in ("msync", "mapped", "wrong-page") else None
lock = threading.Lock()
syncing = threading.Lock()
durable = 0
writes = itertools.count(1)
other = os.open(os.environ["DATA"] + "/other", os.O_RDWR | os.O_CREAT)
if way == "unused-dsync":
    os.open(path, os.O_WRONLY | os.O_DSYNC)
if way == "lazy-start":
    os.open(os.environ["DATA"] + "/manifest", os.O_WRONLY | os.O_CREAT | os.O_SYNC)


def append(line, is_new):
    if way == "too-early" or (way == "early-overwrites" and not is_new):
        os.fdatasync(log)
    if memory:
        memory[end : end + len(line)] = line
    elif way == "reopen":
        with open(os.open(path, os.O_WRONLY | os.O_SYNC), "wb") as file:
            os.pwrite(file.fileno(), line, end)
    else:
        os.pwritev(log, [line], end, os.RWF_DSYNC if way == "flagged" else 0)
    if way == "fsync" or (way == "skips" and next(writes) % 7) or (way in ("new-keys", "early-overwrites") and is_new):
        os.fdatasync(log)
    elif way == "lazy-start":
        if is_new or next(writes) > 8:
            os.fsync(log)
    elif way == "lazy-deletes" and not line.endswith(b" deleted\n"):
        os.fsync(log)
    elif way == "other-file":
        os.fsync(other)
    elif way == "msync":
        start = end - end % mmap.PAGESIZE
        memory.flush(start, end + len(line) - start)
    elif way == "wrong-page":
        memory.flush(len(memory) - mmap.PAGESIZE, mmap.PAGESIZE)
    elif way == "syncfs":
        ctypes.CDLL(None).syncfs(log)


def append_with_mark(line, is_new):
    """Syncs between a record and a mark that recovery doesn't need. Only one order of the two is right."""
    mark = b"mark -\n"
    first, second = (line, mark) if is_new or way == "marks" else (mark, line)
    os.pwrite(log, first, end)
    os.fdatasync(log)
    os.pwrite(log, second, end + len(first))
    return len(first + second)


def put(key, value):
    global end
    line = f"{key} {value}\n".encode()
    if way in ("marks", "swapped-marks"):
        end += append_with_mark(line, key not in data)
    else:
        append(line, key not in data)
        end += len(line)
    data[key] = value


def handle_lock(name, owner, lease):
    holder, expiry = data.get(name, "- 0").split()
    if holder != owner and float(expiry) > time.time():
        return (409, "")
    put(name, f"{owner} {time.time() + int(lease) / 1000}")
    return (200, "")


def commit_in_group(key, value):
    """One sync serves all writes before it.

    The racy way also counts those that came during it. The hasty and wide ways skip a large batch's sync.
    """
    global durable
    with lock:
        if value is not None:
            put(key, value)
        answer, needed = (200, data[key]) if key in data else (404, ""), end
    with syncing:
        if durable < needed:
            covered = end
            unsynced_from = {"hasty-group": 5, "wide-group": 40}.get(way)
            if not unsynced_from or os.pread(log, end - durable, durable).count(b"\n") < unsynced_from:
                os.fdatasync(log)
            durable = end if way == "racy-group" else covered
    return answer


def handle(key, value, _):
    if way.endswith("group"):
        return commit_in_group(key, value)
    with lock:
        if key.startswith("locks/"):
            return handle_lock(key, *value.split())
        if value is not None:
            put(key, value)
        return (404, "") if value is None and data.get(key, "deleted") == "deleted" else (200, data[key])


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
