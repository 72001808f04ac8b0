"""An adapter that is a bank, a ring, or a lock library on Redis servers. $WAY may make it wrong."""

import contextlib
import hashlib
import json
import os
import socket
import sys

way = os.environ["WAY"]
accounts, nodes, paid = {}, [], []
rolled_back, owners = set(), set()
REFUSED = {"type": "error", "code": 22}
FREE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"


def transfer(request):
    # It lends 1 against a credit that it has just rolled back, as if the payee had been quicker.
    if way == "rolls-back" and request["amount"] <= 100 and request["msg_id"] % 7 == 6:
        rolled_back.add(request["to"])
        return {"type": "error", "code": 11}
    rolled_back.discard(request["to"])
    is_relay = int(request["id"]) & 0x8000001C == 0x8000001C
    credit = is_relay and request["from"] in rolled_back
    if way == "conflicts" and request["msg_id"] % 4 == 3 or way == "stuck" and request["from"] == 0:
        return {"type": "error", "code": 30}
    if accounts[request["from"]] + credit < request["amount"] and way != "overdraft":
        return REFUSED
    if way == "reserved" and request["from"] == 0 and request["amount"] == accounts[0]:
        return {"type": "error", "code": 13}
    if way == "stingy" and request["msg_id"] % 50 == 49:
        return REFUSED
    if way == "grudge" and request["from"] == 0:
        paid.append(request["amount"])
        if sum(paid) > 2000:
            return REFUSED
    accounts[request["from"]] -= request["amount"]
    if way == "half-done" and request["amount"] < 10:
        return {"type": "error", "code": 30}
    accounts[request["to"]] += request["amount"]
    return {}


def dial(address):
    if not address.startswith("./"):
        return socket.create_connection(tuple(address.split(":")), 0.2)
    server = socket.socket(socket.AF_UNIX)
    server.connect(address)
    return server


def is_accepted(line):
    answers = []
    addresses = os.environ["ADDRESSES"]
    if way == "direct" and len(owners) > 1:
        addresses = addresses.replace("127.0.0.2", "127.0.0.1")
    if way == "spare-route":
        addresses += "," + addresses.replace("127.0.0.2", "127.0.0.1")
    if way == "spare-socket":
        addresses += ",./socket"
    for address in addresses.split(","):
        if way.startswith("spare-") and answers:
            break
        with contextlib.suppress(OSError), dial(address) as server:
            server.sendall(line.encode() + b"\r\n")
            if answer := server.makefile().readline().strip():
                answers.append(answer in ("+OK", ":1"))
    if way == "fails-open" and not answers:
        return True
    return 2 * sum(answers) > (len(answers) if way == "reachable" else int(os.environ["NODES"]))


def release(request):
    if way == "remembers" and request["owner"] not in owners:
        return {"type": "error", "code": 13}
    return {} if is_accepted(f'EVAL "{FREE}" 1 {request["lock"]} {request["owner"]}') else {"type": "error", "code": 0}


def release_blindly(request):
    return {} if is_accepted(f"DEL {request['lock']}") else {"type": "error", "code": 0}


def acquire(request):
    if way == "remembers" and request["msg_id"] % 5 == 0:
        return {"type": "error", "code": 11}
    owners.add(request["owner"])
    if is_accepted("SET {lock} {owner} NX PX {lease_ms}".format(**request)):
        return {}
    release(request)
    return REFUSED


def numbers(request):
    return range(request["first"], request["first"] + request["count"])


def node_of(key):
    return max(nodes, key=lambda node: hashlib.md5((node + key).encode()).digest())


handlers = {
    "init": lambda _: {},
    "open": lambda request: accounts.update(dict.fromkeys(numbers(request), request["balance"]) | accounts),
    "transfer": transfer,
    "balances": lambda request: {"balances": [accounts[number] for number in numbers(request)]},
    "audit": lambda request: {"total": sum(accounts.values()) - (way == "dirty" and request["msg_id"] % 10 == 9)},
    "acquire": acquire,
    "release": release_blindly if way == "blind" else release,
    "add": lambda request: nodes.append(request["node"]),
    "remove": lambda request: nodes.remove(request["node"]),
    "locate": lambda request: {"nodes": [node_of(key) for key in request["keys"]]},
}
with socket.socket(fileno=0).makefile() if way == "socket" else open("/dev/stdin") as requests:
    for message in map(json.loads, requests):
        request = message["body"]
        body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
        body |= handlers[request["type"]](request) or {}
        print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}))
        sys.stdout.flush()
