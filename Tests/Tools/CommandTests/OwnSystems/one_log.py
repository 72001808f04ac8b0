"""A store of values and lists, with a row in its log for each change. Recovery takes every row. $WAY is one of:

- sound: a request's rows are synced together, and each answer waits until all that it has seen is durable.
- revealing: a request that changes nothing doesn't wait, unless it is a plain read.
- large: the rows of a transaction with more than two are synced in two parts.
- chunked: those of a batch are synced five at a time, but a transaction alone in one part.
- erasing: a cas syncs the removal of the old value first. A put syncs a harmless row first.
"""

import json
import os
import queue
import threading

from small_http import serve

way = os.environ["WAY"]
log = os.open(os.environ["DATA"] + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
data = dict(json.loads(line) for line in os.pread(log, 64 << 20, 0).splitlines())
lock = threading.Lock()
waiting = queue.Queue()


def parts(batch):
    rows = [row for own, _ in batch for row in own]
    if way == "chunked" and sum(1 for own, _ in batch if own) > 1:
        return [rows[start : start + 5] for start in range(0, len(rows), 5)]
    if way == "large":
        return [part for own, _ in batch for part in (own[:2], own[2:])]
    return [[row] for row in rows] if way == "erasing" else [rows]


def commit():
    while True:
        batch = [waiting.get()]
        if way not in ("large", "erasing"):
            batch += [waiting.get() for _ in range(waiting.qsize())]
        for part in filter(None, parts(batch)):
            os.write(log, "".join(json.dumps(row) + "\n" for row in part).encode())
            os.fdatasync(log)
        for _, done in batch:
            done.set()


def transact(steps):
    rows = {}
    for step in steps:
        old = rows.get(str(step[1]), data.get(str(step[1]), []))
        if step[0] == "r":
            step[2] = old
        else:
            rows[str(step[1])] = [*old, step[2]]
    return list(rows.items()), (200, json.dumps(steps))


def apply(key, body):
    """Returns the rows and the answer."""
    if key == "txn":
        return transact(json.loads(body))
    if body is None:
        return [], (200, data[key]) if data.get(key) else (404, "")
    *expected, value = body.split(" ")
    if expected and expected[0] != data.get(key):
        return [], (409, "")
    first = [(key if expected else "note", None)] if way == "erasing" else []
    return [*first, (key, value)], (200, "")


def handle(key, body, _):
    done = threading.Event()
    with lock:
        rows, answer = apply(key, body)
        data.update(rows)
        waiting.put((rows, done))
    if rows or body is None or way != "revealing":
        done.wait()
    return answer


threading.Thread(target=commit, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
