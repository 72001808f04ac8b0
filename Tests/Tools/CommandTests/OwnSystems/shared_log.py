"""A node of a store of values, registers, locks or accounts. It applies a log that all nodes share before each request.

$WAY says what a restarted node lacks of the rows that it had applied:

- sound: nothing.
- all: all of them.
- recent: those of its last second.
- one: the last row of a key that the load has, beyond its first 1,000.
- unanswered: the same, among the rows that it has written itself. It answers each write 30 ms late.
- old: those before its last second.
- missed: nothing, but it skips the rows from its absence.
- deaf: the same, but only those that change a key.
- merge: the same, but only those that change a staked key from before its last second.
- head: the same, but only those of the first 80 ms.
- gap: nothing, but it skips the rows of the 300 ms that it takes to start.
- deaf-gap: the same for 600 ms, but only those that change a key.
- endless: the ends of its leases.
- timeless: nothing, but no lease ends that it grants from then on.
- relapse: nothing at first. Its second restart loses the end of each running lease, until that is renewed.
- halved: nothing, but it writes a lock before the end of its lease.
- crashing: nothing, but while there is a file `crash`, it writes a lock without its lease and answers 500.
- worn: nothing at first. Its second restart takes 1 from an account.
- dying: nothing at first. It fails to start a third time.
- racy: nothing, but it takes an ended lease over 5 ms after it has checked that.
- careless, checking, timing: nothing, but a release frees the lock of any holder.
- shedding: nothing, but it refuses every 50th request with 503.
- slow: nothing, but each node takes 50 ms for a request.

A lease is a number of milliseconds, `none`, or `heartbeat-ID` for 3 s from that file's latest change.
`+` before a number gives the holder's lock that lease, and `=` takes the lock from any holder.
`mine` asks whether the sender holds the lock, and `force` frees it whoever does.
"""

import fcntl
import itertools
import json
import math
import os
import re
import threading
import time
from pathlib import Path

from small_http import serve

way = os.environ["WAY"]
applied = Path(os.environ["DATA"]) / "applied"
applied.touch()
shared = Path("shared.log")
log = shared.open("a+", buffering=1)
log.seek(0)
rows = [json.loads(log.readline()) for _ in range(applied.stat().st_size)]
if way == "all":
    rows = []
if way == "recent":
    rows = [row for row in rows if row[0] < rows[-1][0] - 1]
if way == "old":
    rows = [row for row in rows if row[0] >= rows[-1][0] - 1]
data = {key: value for _, key, value in rows}
if way == "endless":
    data = {key: hold and (hold[0], math.inf) for key, hold in data.items()}
starts = Path(os.environ["DATA"]) / "starts"
with starts.open("a") as tally:
    tally.write(".")
if way == "dying" and starts.stat().st_size >= 3:
    raise SystemExit(1)
if way == "worn" and starts.stat().st_size == 3:
    data["0"] -= 1
    log.write(json.dumps([time.time(), "0", data["0"]]) + "\n")
    log.seek(0)
    for _ in rows:
        log.readline()
start = time.time()
lost_leases = set()
if way == "relapse" and starts.stat().st_size == 3:
    lost_leases = {hold[1] for hold in data.values() if hold and os.path.getmtime(hold[1]) + 3 > start}
if way == "one" and rows:
    del data[[key for key in data if re.search(r"k[1-9]\d{3,5}$", key)][-1]]
own_keys = Path(os.environ["DATA"]) / "own"
if way == "unanswered" and rows:
    data.pop(re.findall(r".*k[1-9]\d{3,5}$", own_keys.read_text(), re.MULTILINE)[-1], None)
if way in ("missed", "deaf", "merge", "head", "gap", "deaf-gap") and rows:
    snapshot = {key for moment, key, _ in rows if moment < rows[-1][0] - 1 and not key.endswith("k0")}
    started = time.time()
    time.sleep({"gap": 0.3, "deaf-gap": 0.6}.get(way, 0))
    fcntl.flock(log, fcntl.LOCK_EX)
    for moment, key, value in [json.loads(line) for line in iter(log.readline, "") if line.endswith("\n")]:
        if way in ("deaf", "deaf-gap"):
            data.setdefault(key, value)
        if way == "merge" and key not in snapshot:
            data[key] = value
        if (way == "head" and moment > rows[-1][0] + 0.08) or (way.endswith("gap") and moment < started):
            data[key] = value
    fcntl.flock(log, fcntl.LOCK_UN)
position = log.tell()
marks = applied.open("ab", buffering=0)
lock = threading.Lock()
requests = itertools.count(1)


def follow():
    global position
    log.seek(position)
    for line in iter(log.readline, ""):
        _, key, data[key] = json.loads(line)
        marks.write(b".")
    position = log.tell()


def transact(steps):
    written = {}
    for step in steps:
        key = str(step[1])
        if step[0] == "r":
            step[2] = written.get(key, data.get(key))
        else:
            written[key] = step[2]
    return written, (200, json.dumps(steps))


def bank(request):
    kind = request["type"]
    accounts = [
        str(number) for number in range(request.get("first", 0), request.get("first", 0) + request.get("count", 0))
    ]
    if kind == "open":
        return {account: request["balance"] for account in accounts if account not in data}, {}
    if kind == "balances":
        return {}, {"balances": [data.get(account, 0) for account in accounts]}
    if kind == "audit":
        return {}, {"total": sum(data.values())}
    payer, payee, amount = str(request["from"]), str(request["to"]), request["amount"]
    if data.get(payer, 0) < amount:
        return {}, {"type": "error", "code": 22}
    return {payer: data[payer] - amount, payee: data.get(payee, 0) + amount}, {}


def take_or_release(key, owner, lease_ms):
    holder, end = data.get(key) or (None, 0)
    if lease_ms == "0":
        is_allowed = holder == owner or way in ("careless", "checking", "timing")
        return ({key: None}, (200, "")) if is_allowed else ({}, (409, ""))
    if lease_ms.startswith("="):
        return {key: (owner, time.time() + int(lease_ms[1:]) / 1000)}, (200, "")
    if lease_ms == "force":
        return {key: None}, (200, "")
    if lease_ms == "mine":
        return {}, (200 if holder == owner else 409, "")
    if lease_ms.startswith("+"):
        return {key: (owner, time.time() + int(lease_ms) / 1000)} if holder == owner else {}, (200, "")
    if end in lost_leases and os.path.getmtime(end) < start:
        return {}, (409, "")
    if (os.path.getmtime(end) + 3 if isinstance(end, str) else end) > time.time():
        return {}, (409, "")
    if lease_ms.startswith("heartbeat-"):
        return {key: (owner, lease_ms)}, (200, "")
    is_endless = lease_ms == "none" or (way == "timeless" and rows)
    return {key: (owner, math.inf if is_endless else time.time() + int(lease_ms) / 1000)}, (200, "")


def apply(key, body):
    if key.startswith("locks/"):
        return take_or_release(key, *body.split(" "))
    if key == "bank":
        written, answer = bank(json.loads(body))
        return written, (200, json.dumps(answer))
    if key == "txn":
        return transact(json.loads(body))
    if body is None:
        return {}, (200, data[key]) if key in data else (404, "")
    return {key: body}, (200, "")


def handle(key, body, _):
    if way == "shedding" and next(requests) % 50 == 0:
        return 503, ""
    hold = data.get(key)
    is_taken_over = way == "racy" and hold and hold[1] < time.time() and not body.endswith(" 0")
    if is_taken_over:
        time.sleep(0.005)
    with lock:
        if way == "slow":
            time.sleep(0.05)
        fcntl.flock(log, fcntl.LOCK_EX)
        follow()
        if is_taken_over:
            data[key] = None
        written, answer = apply(key, body)
        if way == "crashing" and written.get(key) and os.path.exists("crash"):
            written, answer = {key: (written[key][0], math.inf)}, (500, "")
        if way == "halved" and written.get(key):
            log.write(json.dumps([time.time(), key, (written[key][0], math.inf)]) + "\n")
            time.sleep(0.005)
        log.write("".join(json.dumps([time.time(), *row]) + "\n" for row in written.items()))
        follow()
        fcntl.flock(log, fcntl.LOCK_UN)
    if way == "unanswered" and written:
        with own_keys.open("a") as keys:
            keys.write(key + "\n")
        time.sleep(0.03)
    return answer


serve((os.environ["HOST"], int(os.environ["PORT"])), handle)
