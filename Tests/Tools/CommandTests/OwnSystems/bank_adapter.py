"""Passes a bank's requests on to a node of `shared_log.py`, one at a time."""

import http.client
import json
import os

from small_adapter import answer, requests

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


for message in requests():
    answer(message, ask(message["body"]))
