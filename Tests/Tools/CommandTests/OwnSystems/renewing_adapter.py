"""Passes a lock's requests on to a node of `shared_log.py`. A thread renews all its leases."""

import http.client
import json
import os
import sys
import threading
import time
from pathlib import Path

heartbeat = Path(f"heartbeat-{os.getpid()}")
heartbeat.touch()


def renew():
    while True:
        time.sleep(0.1)
        heartbeat.touch()


def ask(request):
    lease = heartbeat.name if request["type"] == "acquire" else "0"
    node = http.client.HTTPConnection(os.environ["ADDRESS"])
    try:
        node.request("PUT", "/locks/" + request["lock"], f"{request['owner']} {lease}".encode())
        return {} if node.getresponse().status == 200 else {"type": "error", "code": 22}
    except (OSError, http.client.HTTPException):
        return {"type": "error", "code": 0}
    finally:
        node.close()


threading.Thread(target=renew, daemon=True).start()
for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if request["type"] != "init":
        body |= ask(request)
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
