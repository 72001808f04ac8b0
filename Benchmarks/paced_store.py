"""A store over HTTP at $PORT that takes a known time for each request, so that a load's true rate is known.

$SPREAD is the standard deviation of its speed between starts, as a share.
Requests take $FACTOR times as long from 3.5 s after the first one, which is the middle of a default window.
"""

import asyncio
import functools
import os
import random
import time

SECONDS = 0.02 / random.gauss(1, float(os.environ["SPREAD"]))
FACTOR = float(os.environ["FACTOR"])
CHANGE_SECONDS = 3.5
values: dict[bytes, bytes] = {}


@functools.cache
def first_request() -> float:
    return time.monotonic()


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    due = 0.0
    while line := await reader.readline():
        method, key, _ = line.split()
        head = (await reader.readuntil(b"\r\n\r\n")).lower()
        if method == b"PUT":
            values[key] = await reader.readexactly(int(head.partition(b"content-length:")[2].split()[0]))
        status = 200 if key in values else 404
        body = values.get(key, b"") if method == b"GET" else b""
        now = time.monotonic()
        length = SECONDS * (FACTOR if now > first_request() + CHANGE_SECONDS else 1)
        # A client that asks again at once keeps its pace, whatever the way there and back has taken.
        due = (due if now < due + length else now) + length
        await asyncio.sleep(due - now)
        writer.write(b"HTTP/1.1 %d OK\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", int(os.environ["PORT"]))
    await server.serve_forever()


asyncio.run(main())
