"""A lock server, a bank or a store of lists with a log, whose recovery may forget something. $WAY is one of:

- counting: a lock server whose snapshots have the held locks and its counter of tokens. It is sound.
- deriving: it takes its counter from the snapshot's held locks.
  Both hold at most 64 locks, so that their releases don't always lead to a snapshot.
- reserving: a bank that logs a transfer, and moves its money a moment later. It is sound.
- forgetting: after a restart, the transfers that are still to be finished reserve no money.
- redoing: after a restart, it debits their payers once more, if those can afford that.
- saga: it debits, and then credits. Half a second after a restart, it refunds what it hasn't credited. It is sound.
- saga-in-halves: it logs a refund, and only then that the transfer is over.
- saga-late-in-halves: the same, five seconds after the restart.
- saga-later-in-halves: the same, after 15 seconds.
- lists: it logs a transaction, and then its commit. A recovery commits the unfinished ones. It is sound.
- lists-in-halves: its recovery logs their appends, and only then that they are over.
- slow-opening: a sound bank that takes 3 ms to open an account.
- resetting: a bank whose `open` empties all other accounts.
"""

import json
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

way = os.environ["WAY"]
folder = Path(os.environ["DATA"])
one_request = threading.Lock()
state = {"changes": 0, "counter": 0, "locks": {}, "balances": {}, "lists": {}, "unfinished": {}}
forgotten = set()


def apply(kind, name, value):
    state["changes"] += 1
    if kind == "grant":
        state["locks"][name] = value
        state["counter"] = value["token"]
    elif kind == "release":
        del state["locks"][name]
    elif kind == "open":
        state["balances"].setdefault(name, value)
    elif kind == "debit":
        state["balances"][name] -= value
    elif kind == "begin":
        state["unfinished"][name] = value
    elif kind == "withdraw":
        state["unfinished"][name] = value
        state["balances"][str(value["from"])] -= value["amount"]
    elif kind == "deposit":
        transfer = state["unfinished"].pop(name)
        state["balances"][str(transfer[value])] += transfer["amount"]
    elif kind in ("append", "commit"):
        for verb, key, element in state["unfinished"][name]:
            if verb != "r":
                state["lists"].setdefault(str(key), []).append(element)
        if kind == "commit":
            del state["unfinished"][name]
    elif kind == "forget":
        del state["unfinished"][name]
    else:
        transfer = state["unfinished"].pop(name)
        state["balances"][str(transfer["from"])] -= transfer["amount"]
        state["balances"][str(transfer["to"])] += transfer["amount"]


def change(kind, name, value=None):
    log.write(json.dumps([state["changes"], kind, name, value]) + "\n")
    apply(kind, name, value)
    if way in ("counting", "deriving") and state["changes"] % 1009 == 0:
        (folder / "new").write_text(json.dumps(state))
        (folder / "new").rename(folder / "snapshot")


def recover():
    if (folder / "snapshot").exists():
        state.update(json.loads((folder / "snapshot").read_text()))
    if way == "deriving":
        state["counter"] = max((hold["token"] for hold in state["locks"].values()), default=0)
    for number, *record in map(json.loads, (folder / "log").read_text().splitlines()):
        if number == state["changes"]:
            apply(*record)
    if way.startswith("lists"):
        for name in list(state["unfinished"]):
            for kind in ["commit"] if way == "lists" else ["append", "forget"]:
                change(kind, name)
        return
    if way.startswith("saga"):
        delay = {"saga-late-in-halves": 5, "saga-later-in-halves": 15}.get(way, 0.5)
        threading.Timer(delay, refund, args=(dict(state["unfinished"]),)).start()
        return
    if way == "forgetting":
        forgotten.update(state["unfinished"])
    for name, request in list(state["unfinished"].items()):
        if way == "redoing" and state["balances"][str(request["from"])] >= 2 * request["amount"]:
            change("debit", str(request["from"]), request["amount"])
        threading.Thread(target=finish, args=(name, 0.5)).start()


def lock(name, owner, lease):
    hold = state["locks"].get(name)
    is_held = hold is not None and hold["end"] > time.time()
    if lease == 0 and is_held and hold["owner"] == owner:
        change("release", name)
        return 200, {}
    if lease == 0 or is_held:
        return 409, {}
    if sum(other["end"] > time.time() for other in state["locks"].values()) == 64:
        return 409, {}
    change("grant", name, {"owner": owner, "token": state["counter"] + 1, "end": time.time() + lease / 1000})
    return 200, {"token": state["counter"]}


def finish(name, delay):
    time.sleep(delay)
    with one_request:
        change("finish", name)


def refund(transfers):
    with one_request:
        for name, request in transfers.items():
            if way == "saga":
                change("deposit", name, "from")
            else:
                change("debit", str(request["from"]), -request["amount"])
                change("forget", name)


def run_saga(request):
    with one_request:
        if state["balances"][str(request["from"])] < request["amount"]:
            return {"type": "error", "code": 22}
        change("withdraw", request["id"], request)
        change("deposit", request["id"], "to")
    return {}


def transfer(request):
    if way.startswith("saga"):
        return run_saga(request)
    with one_request:
        rivals = [other for name, other in state["unfinished"].items() if name not in forgotten]
        reserved = sum(other["amount"] for other in rivals if other["from"] == request["from"])
        if state["balances"][str(request["from"])] - reserved < request["amount"]:
            return {"type": "error", "code": 22}
        change("begin", request["id"], request)
    finish(request["id"], 0.001)
    return {}


def transact(steps):
    own = {}
    for step in steps:
        elements = own.setdefault(step[1], list(state["lists"].get(str(step[1]), [])))
        if step[0] == "r":
            step[2] = list(elements)
        else:
            elements.append(step[2])
    name = str(state["changes"])
    change("begin", name, [step for step in steps if step[0] != "r"])
    change("commit", name)
    return steps


def serve_bank(request):
    accounts = [str(request["first"] + place) for place in range(request.get("count", 0))]
    if request["type"] == "open":
        if way == "resetting":
            state["balances"] = dict.fromkeys(state["balances"], 0)
        if way == "slow-opening":
            time.sleep(0.003 * len(accounts))
        for account in accounts:
            change("open", account, request["balance"])
        return {}
    if request["type"] == "audit":
        return {"total": sum(state["balances"].values())}
    if state["unfinished"]:
        return {"type": "error", "code": 11}
    return {"balances": [state["balances"][account] for account in accounts]}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        request = json.loads(body) if self.path == "/bank" else None
        if request and request["type"] == "transfer":
            return self.answer(200, transfer(request))
        with one_request:
            if request:
                return self.answer(200, serve_bank(request))
            if self.path == "/txn":
                return self.answer(200, transact(json.loads(body)))
            owner, lease = body.split()
            self.answer(*lock(self.path, owner, int(lease)))

    def answer(self, status, result):
        body = json.dumps(result).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)
        self.wfile.flush()


log = (folder / "log").open("a", buffering=1)
recover()
ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
