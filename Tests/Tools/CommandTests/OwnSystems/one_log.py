"""A store of values, lists and locks, with a row in its log for each change. Recovery takes every row. $WAY is one of:

- sound: a request's rows are synced together, and each answer waits until all that it has seen is durable.
- revealing: a request that changes nothing doesn't wait, unless it is a plain read.
- large: the rows of a transaction with more than two are synced in two parts.
- chunked: those of a batch are synced five at a time, but a transaction alone in one part.
- erasing: a cas syncs the removal of the old value first. A put syncs a harmless row first.
- coalescing: a batch logs only the first row of each key.
- locking: a request syncs its keys first. If recovery finds no more, they take no write until the next start.
- forgetful: recovery, or a request for /reload, rebuilds the fencing counter from the locks that are held.
- lagging: a request for /reload takes that counter back by one.
- shedding: recovery knows that counter, but rewrites the log with only the held locks.
- throttled: a batch gets no sync within 3 ms of the last one's start.
- unswapping: a cas gets no row.
- freeing: recovery frees each lock that was ever released.
- folding: recovery empties the log before the copy that replaces it is synced.
- refolding: recovery overwrites the copy in place, and then empties the log.
- skipping: recovery syncs the log's length before the copy that replaces that part.
- rewriting: after every 300th row, the copy is overwritten in place, and then replaces the log.
- checkpointing: after every tenth commit, the log's length is synced before the copy that replaces that part.
"""

import json
import os
import queue
import threading
import time

from small_http import serve

way = os.environ["WAY"]
log = os.open(os.environ["DATA"] + "/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
length, copy = (os.open(f"{os.environ['DATA']}/{name}", os.O_RDWR | os.O_CREAT) for name in ("length", "copy"))
logged = os.pread(copy, 64 << 20, 0) + os.pread(log, 64 << 20, int(os.pread(length, 20, 0) or 0))
data = dict(json.loads(line) for line in logged.splitlines())
if way == "freeing":
    data.update(row for row in map(json.loads, logged.splitlines()) if row[1] is None)
if way == "folding" and logged:
    os.ftruncate(log, 0)
    os.fdatasync(log)
    os.pwrite(copy, logged, 0)
    os.fdatasync(copy)
stuck = set(data.pop("locked", None) or [])
if stuck:
    os.write(log, b'["locked", null]\n')
    os.fdatasync(log)


def highest_held_token():
    return max((hold[2] for key, hold in data.items() if key.startswith("locks/") and hold), default=0)


if way == "forgetful":
    data["token"] = highest_held_token()
if way == "shedding":
    holds = [(key, hold) for key, hold in data.items() if key.startswith("locks/") and hold]
    rows = [("token", highest_held_token()), *holds]
    os.ftruncate(log, 0)
    os.write(log, "".join(json.dumps(row) + "\n" for row in rows).encode())
lock = threading.Lock()
waiting = queue.Queue()


def parts(batch):
    rows = [row for own, _ in batch for row in own]
    if way == "chunked" and sum(1 for own, _ in batch if own) > 1:
        return [rows[start : start + 5] for start in range(0, len(rows), 5)]
    if way == "coalescing":
        return [list(dict(reversed(rows)).items())]
    if way == "locking" and rows:
        return [[("locked", [key for key, _ in rows if key != "token"])], [*rows, ("locked", None)]]
    if way == "large":
        return [part for own, _ in batch for part in (own[:2], own[2:])]
    return [[row] for row in rows] if way == "erasing" else [rows]


def checkpoint():
    rows = os.pread(log, 64 << 20, 0)
    os.pwrite(copy, rows, 0)
    os.pwrite(length, b"%20d" % len(rows), 0)
    os.fdatasync(length)
    os.fdatasync(copy)


def rewrite():
    rows = os.pread(copy, 64 << 20, 0) + os.pread(log, 64 << 20, 0)
    with open(os.environ["DATA"] + "/copy", "wb", buffering=0) as file:
        file.write(rows)
        os.fdatasync(file)
    os.ftruncate(log, 0)
    os.fdatasync(log)


def commit():
    commits = 0
    rows = 0
    synced_at = 0
    while True:
        batch = [waiting.get()]
        if way not in ("large", "erasing"):
            batch += [waiting.get() for _ in range(waiting.qsize())]
        for part in filter(None, parts(batch)):
            os.write(log, "".join(json.dumps(row) + "\n" for row in part).encode())
            if way != "throttled" or time.monotonic() > synced_at + 0.003:
                synced_at = time.monotonic()
                os.fdatasync(log)
        for _, done in batch:
            done.set()
        commits += any(own for own, _ in batch)
        rows += sum(len(own) for own, _ in batch)
        if way == "rewriting" and rows >= 300:
            rows = 0
            rewrite()
        if way == "checkpointing" and commits == 10:
            commits = 0
            checkpoint()


def transact(steps):
    rows = {}
    for step in steps:
        old = rows.get(str(step[1]), data.get(str(step[1]), []))
        if step[0] == "r":
            step[2] = old
        else:
            rows[str(step[1])] = [*old, step[2]]
    return list(rows.items()), (200, json.dumps(steps))


def take_or_release(key, owner, lease_ms):
    holder, end, _ = data.get(key) or (None, 0, 0)
    if lease_ms == "0":
        return ([(key, None)], (200, "")) if holder == owner else ([], (409, ""))
    if end > time.time():
        return [], (409, "")
    token = data.get("token", 0) + 1
    return [("token", token), (key, (owner, time.time() + int(lease_ms) / 1000, token))], (200, str(token))


def apply(key, body):
    """Returns the rows and the answer."""
    if key.startswith("locks/"):
        return take_or_release(key, *body.split(" "))
    if key == "reload":
        tokens = {"forgetful": highest_held_token(), "lagging": data.get("token", 0) - 1}
        return ([("token", tokens[way])] if way in tokens else []), (200, "")
    if key == "txn":
        return transact(json.loads(body))
    if body is None:
        return [], (200, data[key]) if data.get(key) else (404, "")
    *expected, value = body.split(" ")
    if expected and expected[0] != data.get(key):
        return [], (409, "")
    if expected and way == "unswapping":
        data[key] = value
        return [], (200, "")
    first = [(key if expected else "note", None)] if way == "erasing" else []
    return [*first, (key, value)], (200, "")


def handle(key, body, _):
    done = threading.Event()
    with lock:
        rows, answer = apply(key, body)
        if stuck & dict(rows).keys():
            return 503, ""
        data.update(rows)
        waiting.put((rows, done))
    if rows or body is None or way != "revealing":
        done.wait()
    return answer


if way == "skipping" and logged:
    checkpoint()
if way == "refolding":
    rewrite()
threading.Thread(target=commit, daemon=True).start()
serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
