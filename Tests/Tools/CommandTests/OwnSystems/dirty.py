"""An adapter that is a store of lists with dirty reads. It lets transactions take turns, step by step."""

import json
import os
import select

way = os.environ["WAY"]
lists, writers = {}, {}


def transact(message):
    request, answers, written = message["body"], [], []
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], "txn": answers}
    for action, key, value in request.get("txn", []):
        own = lists.setdefault(key, [])
        if action == "r":
            may_lie = len(own) > 3 and key not in written and len(request["txn"]) <= 4
            lies = {"invents": [*own, 7], "skips": own[1:]} if may_lie else {}
            if way == "rewrites" and len(own) > 12:
                own[0] = own[1]
            answers.append([action, key, lies.get(way, list(own))])
            yield
        elif way == "no-locks" or writers.setdefault(key, message) is message:
            own.append(value)
            written.append(key)
            answers.append([action, key, value])
        else:
            body |= {"type": "error", "code": 30}
            break
    for key in written:
        writers.pop(key, None)
        if "code" in body and way != "never-undoes":
            lists[key].pop()
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)


running, rest = [], b""
while True:
    if len(running) < 2 and select.select([0], [], [], 0.002 if running else None)[0]:
        if not (more := os.read(0, 1 << 16)):
            break
        *lines, rest = (rest + more).split(b"\n")
        running += [transact(json.loads(line)) for line in lines]
    running = [steps for steps in running if next(steps, True) is None]
