"""Passes a lock's requests on to a node of `shared_log.py`. A thread renews all its leases.

If $WAY is `late`, the first request waits for 1.5 s. If it is `steps`, a lock gets its lease from a second request.
If it is `checking`, a release asks who holds the lock, and then frees it whoever does.
If it is `timing`, a release frees the lock whoever holds it, unless the clock says that the lease has ended.
If it is `overwriting`, each renewal asks that, and then takes the lock whoever holds it.
If it is `forcing`, a release that has failed is followed by one that ignores the owner.
If it is `clinging`, a lock is renewed for ever after its release has failed.
If it is `restoring`, a renewal that has failed takes the lock whoever holds it.
If it is `cleaning`, an acquisition that has failed frees the lock whoever holds it.
If it is `orphaning`, an acquisition looks seven times first, and a release frees only a lock whose grant has arrived.
If it is `counting`, an acquisition that has failed is repeated, and the lock then needs two releases.
If it is `impatient`, the same holds for one that has timed out, and any other failure is cleaned up.
If it is `assuming`, an acquisition that has failed is repeated, and then counts a lock that is taken as its own.
If it is `tardy`, the tenth refusal of a lock turns into a grant, after 0.6 s.
If it is `denying`, the same lock counts as another's, even if the first attempt has taken it.
If it is `quitting`, the process ends after a pause of two seconds.
"""

import http.client
import itertools
import math
import os
import threading
import time
from pathlib import Path

from small_adapter import answer, requests

heartbeat = Path(f"heartbeat-{os.getpid()}")
heartbeat.touch()
held = {}
ends = {}
lost = set()
counts = {}
refusals = itertools.count(1)


def renew():
    while True:
        time.sleep(0.1)
        if os.environ["WAY"] == "quitting" and heartbeat.stat().st_mtime < time.time() - 2:
            os._exit(1)
        heartbeat.touch()
        for request, due in list(held.values()):
            if time.monotonic() > due:
                extend(request)


def extend(request):
    refusal = put(request, "mine")
    is_restored = refusal.get("code") == 0 and os.environ["WAY"] == "restoring"
    if is_restored or (not refusal and request["owner"] in held):
        takes_over = is_restored or os.environ["WAY"] == "overwriting"
        put(request, ("=" if takes_over else "+") + str(request["lease_ms"]))
        keep(request)


def keep(request):
    held[request["owner"]] = (request, time.monotonic() + request["lease_ms"] / 3000)


def release_or_cling(request):
    if request["owner"] not in held or request["owner"] in lost:
        return {"type": "error", "code": 0}
    refusal = put(request, "0")
    if refusal.get("code") == 0:
        lost.add(request["owner"])
    else:
        del held[request["owner"]]
    return refusal


def ask_and_count(request):
    owner = request["owner"]
    if request["type"] == "release":
        return release_counted(request)
    for _ in range(7 if os.environ["WAY"] == "orphaning" else 0):
        if put(request, "mine").get("code") == 0:
            return {"type": "error", "code": 0}
    refusal = put(request, heartbeat.name)
    is_repeated = refusal.get("code") == 0 and os.environ["WAY"] == "counting"
    if os.environ["WAY"] == "impatient":
        is_repeated = refusal.get("text") == "TimeoutError"
        counts[owner] = 1
    if is_repeated and not put(request, "mine"):
        counts[owner] = 2
        return {}
    if not refusal:
        counts[owner] = 1
    return refusal


def release_counted(request):
    count = counts.pop(request["owner"], 0)
    if count == 1:
        threading.Thread(target=insist, args=[request], daemon=True).start()
    return {} if count else {"type": "error", "code": 22}


def insist(request):
    while put(request, "0").get("code") == 0:
        time.sleep(0.1)


def ask(request):
    if os.environ["WAY"] in ("orphaning", "counting", "impatient"):
        return ask_and_count(request)
    if request["type"] == "release" and os.environ["WAY"] == "clinging":
        return release_or_cling(request)
    held.pop(request["owner"], None)
    if request["type"] == "release" and os.environ["WAY"] == "forcing":
        refusal = put(request, "0")
        return put(request, "force") if refusal.get("code") == 0 else refusal
    if request["type"] == "acquire" and os.environ["WAY"] in ("overwriting", "clinging", "restoring"):
        refusal = put(request, request["lease_ms"])
        if not refusal:
            keep(request)
        return refusal
    if request["type"] == "release" and os.environ["WAY"] == "checking":
        return put(request, "mine") or put(request, "0")
    if os.environ["WAY"] == "timing":
        return ask_by_clock(request)
    if request["type"] == "release":
        return put(request, "0")
    if os.environ["WAY"] == "steps":
        return put(request, "none") or put(request, f"+{request['lease_ms']}")
    if request["owner"] in lost:
        return {"type": "error", "code": 22}
    refusal = put(request, heartbeat.name)
    if refusal.get("code") == 0 and os.environ["WAY"] == "denying" and not put(request, "mine"):
        lost.add(request["owner"])
        return {"type": "error", "code": 22}
    if refusal.get("code") == 0 and os.environ["WAY"] == "assuming":
        second = put(request, heartbeat.name)
        return {} if second.get("code") == 22 else second
    if refusal.get("code") == 0 and os.environ["WAY"] == "cleaning":
        put(request, "force")
    return refusal


def ask_by_clock(request):
    if request["type"] == "release":
        return put(request, "0", before=ends.pop(request["owner"], 0))
    end = time.monotonic() + request["lease_ms"] / 1000 * 0.9
    refusal = put(request, request["lease_ms"])
    if not refusal:
        ends[request["owner"]] = end
    return refusal


def put(request, lease, before=math.inf):
    node = http.client.HTTPConnection(os.environ["ADDRESS"], timeout=6 if os.environ["WAY"] == "impatient" else None)
    try:
        node.connect()
        if time.monotonic() > before:
            return {"type": "error", "code": 22}
        node.request("PUT", "/locks/" + request["lock"], f"{request['owner']} {lease}".encode())
        return {} if node.getresponse().status == 200 else {"type": "error", "code": 22}
    except (OSError, http.client.HTTPException) as error:
        return {"type": "error", "code": 0, "text": type(error).__name__}
    finally:
        node.close()


def pass_on(message):
    fields = ask(message["body"])
    if os.environ["WAY"] == "tardy" and fields.get("code") == 22 and next(refusals) == 10:
        threading.Timer(0.6, answer, [message, {}]).start()
    else:
        answer(message, fields)


threading.Thread(target=renew, daemon=True).start()
for number, message in enumerate(requests()):
    if number == 0 and os.environ["WAY"] == "late":
        threading.Timer(1.5, pass_on, [message]).start()
    else:
        pass_on(message)
