"""Passes a lock's requests on to a node of `shared_log.py`. A thread renews all its leases.

If $WAY is `late`, the first request waits for 1.5 s. If it is `steps`, a lock gets its lease from a second request.
If it is `checking`, a release asks who holds the lock, and then frees it whoever does.
"""

import http.client
import os
import threading
import time
from pathlib import Path

from small_adapter import answer, requests

heartbeat = Path(f"heartbeat-{os.getpid()}")
heartbeat.touch()


def renew():
    while True:
        time.sleep(0.1)
        heartbeat.touch()


def ask(request):
    if request["type"] == "release" and os.environ["WAY"] == "checking":
        return put(request, "mine") or put(request, "0")
    if request["type"] == "release":
        return put(request, "0")
    if os.environ["WAY"] == "steps":
        return put(request, "none") or put(request, f"+{request['lease_ms']}")
    return put(request, heartbeat.name)


def put(request, lease):
    node = http.client.HTTPConnection(os.environ["ADDRESS"])
    try:
        node.request("PUT", "/locks/" + request["lock"], f"{request['owner']} {lease}".encode())
        return {} if node.getresponse().status == 200 else {"type": "error", "code": 22}
    except (OSError, http.client.HTTPException):
        return {"type": "error", "code": 0}
    finally:
        node.close()


def pass_on(message):
    answer(message, ask(message["body"]))


threading.Thread(target=renew, daemon=True).start()
for number, message in enumerate(requests()):
    if number == 0 and os.environ["WAY"] == "late":
        threading.Timer(1.5, pass_on, [message]).start()
    else:
        pass_on(message)
