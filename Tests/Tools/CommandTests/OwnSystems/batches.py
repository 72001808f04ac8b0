"""A store or a lock server in which one thread commits up to four writes at a time. $WAY is a list of these words:

- encoded: the logs don't show the keys and values.
- eager: it also confirms the first write of the next batch.
- buffered: the last write of a batch reaches its log only with the next batch.
- intent: each write is logged on arrival too, in a record that recovery ignores.
- merging: a write is confirmed with another one of its key that is under way.
- riding: a write to an old key is confirmed with the batch that is under way.
- twice: each write takes two commits, which no other write shares.
- erasing: the same, but the first commit erases the old value.
- impatient: a write is confirmed when it has waited 2 s for its commit.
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
under_way = {}
one_writer = threading.Lock()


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
        under_way.update({key: done for key, _, done in batch})
        os.fdatasync(changed[0])
        under_way.clear()
        if "eager" in ways and len(batch) == 4 and not waiting.empty():
            batch.append(waiting.queue[0])
        for _, _, done in batch:
            done.set()


def commit_one(key, value):
    done = threading.Event()
    waiting.put((key, value, done))
    if "riding" in ways and key in data:
        done = next(iter(list(under_way.values())), done)
    done.wait(2 if "impatient" in ways else None)


def put(key, value):
    if "intent" in ways:
        append("intent", f"{key} {value}")
    if "twice" in ways or "erasing" in ways:
        with one_writer:
            commit_one(key if "erasing" in ways else "intent", "")
            commit_one(key, value)
    else:
        commit_one(key, value)
    data[key] = value


def handle(key, value, _):
    is_merged = "merging" in ways and value is not None and key in under_way
    with locks.setdefault(key, threading.Lock()):
        if key.startswith("locks/"):
            owner, lease = value.split()
            holder, expiry = data.get(key, "- 0").split()
            if holder != owner and float(expiry) > time.time():
                return (409, "")
            value = f"{owner} {time.time() + int(lease) / 1000}"
        if is_merged:
            data[key] = value
        elif value is not None:
            put(key, value)
        return (200, data[key]) if data.get(key) else (404, "")


threading.Thread(target=commit, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
