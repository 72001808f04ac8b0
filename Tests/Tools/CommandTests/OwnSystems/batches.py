"""A store or a lock server in which one thread commits up to four writes at a time. $WAY is a list of these words:

- encoded: the logs don't show the keys and values.
- eager: it also confirms the first write of the next batch.
- buffered: the last write of a batch reaches its log only with the next batch.
- split: it has two logs, and syncs only one for a batch.
"""

import os
import queue
import threading
import time
import zlib

from small_http import serve

ways = os.environ["WAY"].split("-")
coding = "cp037" if "encoded" in ways else "ascii"
names = ["even", "odd"] if "split" in ways else ["log"]
logs = [os.open(f"{os.environ['DATA']}/{name}", os.O_RDWR | os.O_CREAT | os.O_APPEND) for name in names]
data = dict(line.split(" ", 1) for log in logs for line in os.pread(log, 64 << 20, 0).decode(coding).splitlines())
locks = {}
waiting = queue.Queue()


def append(key, value):
    log = logs[zlib.adler32(key.encode()) % len(logs)]
    os.write(log, f"{key} {value}\n".encode(coding))
    return log


def commit():
    buffered = []
    while True:
        batch = [waiting.get()]
        batch += [waiting.get() for _ in range(min(3, waiting.qsize()))]
        due = buffered + batch
        buffered = [due.pop()] if "buffered" in ways and len(batch) > 1 else []
        changed = [append(key, value) for key, value, _ in due]
        os.fdatasync(changed[0])
        if "eager" in ways and len(batch) == 4 and not waiting.empty():
            batch.append(waiting.queue[0])
        for _, _, done in batch:
            done.set()


def put(key, value):
    done = threading.Event()
    waiting.put((key, value, done))
    done.wait()
    data[key] = value


def handle(key, value, _):
    with locks.setdefault(key, threading.Lock()):
        if key.startswith("locks/"):
            owner, lease = value.split()
            holder, expiry = data.get(key, "- 0").split()
            if holder != owner and float(expiry) > time.time():
                return (409, "")
            value = f"{owner} {time.time() + int(lease) / 1000}"
        if value is not None:
            put(key, value)
        return (200, data[key]) if key in data else (404, "")


threading.Thread(target=commit, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
