"""The loop of an adapter in a test."""

import json
import sys


def answer(message, fields):
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], **fields}
    sys.stdout.write(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}) + "\n")
    sys.stdout.flush()


def requests():
    """Answers `init`, and yields all other messages."""
    for line in sys.stdin:
        message = json.loads(line)
        if message["body"]["type"] == "init":
            answer(message, {})
        else:
            yield message
