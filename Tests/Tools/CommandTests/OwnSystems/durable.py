"""A store with a log, which it makes durable in the way that $WAY names, or doesn't."""

import ctypes
import mmap
import os
import threading

from small_http import serve

way = os.environ["WAY"]
path = "./outside.log" if way == "outside" else os.environ["DATA"] + "/log"
log = os.open(path, os.O_RDWR | os.O_CREAT | (os.O_DSYNC if way == "dsync" else 0))
os.ftruncate(log, 4 << 20)
text = os.pread(log, 4 << 20, 0).split(b"\0")[0]
end = text.rfind(b"\n") + 1
data = dict(line.split(" ", 1) for line in text[:end].decode().splitlines())
memory = mmap.mmap(log, 0) if way in ("msync", "mapped") else None
lock = threading.Lock()
other = os.open(os.environ["DATA"] + "/other", os.O_RDWR | os.O_CREAT)
if way == "unused-dsync":
    os.open(path, os.O_WRONLY | os.O_DSYNC)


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
    if way == "fsync" or (way in ("new-keys", "early-overwrites") and is_new):
        os.fdatasync(log)
    elif way == "other-file":
        os.fsync(other)
    elif way == "msync":
        memory.flush()
    elif way == "syncfs":
        ctypes.CDLL(None).syncfs(log)


def handle(key, value, _):
    global end
    with lock:
        if value is not None:
            line = f"{key} {value}\n".encode()
            append(line, key not in data)
            end += len(line)
            data[key] = value
        return (200, data[key]) if key in data else (404, "")


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
