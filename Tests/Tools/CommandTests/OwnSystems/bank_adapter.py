"""Passes a bank's requests on to a node of `shared_log.py`, one at a time."""

import http.client
import json
import os
import sys

node = http.client.HTTPConnection(os.environ["ADDRESS"])


def ask(request):
    code = 11
    try:
        if node.sock is None:
            node.connect()
        code = 0
        node.request("PUT", "/bank", json.dumps(request).encode())
        return json.load(node.getresponse())
    except (OSError, http.client.HTTPException):
        node.close()
        return {"type": "error", "code": code}


for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if request["type"] != "init":
        body |= ask(request)
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
