"""A key-value server with a protocol of its own, for the example's driver. It prints its port.

With --forget it acknowledges every 50th write without storing it, and repeats every 50th ID.
"""

import asyncio
import itertools
import sys

values: dict[bytes, bytes] = {}
writes = itertools.count(1)
ids = itertools.count(1)


def next_id() -> int:
    number = next(ids)
    return number if number % 50 or "--forget" not in sys.argv else number - 1


def answer(letter: bytes, key: bytes, value: bytes) -> tuple[bytes, bytes]:
    if letter == b"G":
        return (b"V", values[key]) if key in values else (b"N", b"")
    if letter == b"P":
        if next(writes) % 50 or "--forget" not in sys.argv:
            values[key] = value
        return b"K", b""
    if letter == b"D":
        return b"Y", b"" if values.pop(key, None) is None else b"1"
    return b"E", b""


async def field(reader: asyncio.StreamReader) -> bytes:
    length = int.from_bytes(await reader.readexactly(4), "little")
    return await reader.readexactly(length)


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while request := await reader.read(1):
            if request == b"I":
                writer.write(next_id().to_bytes(8, "little"))
                continue
            letter, value = answer(request, await field(reader), await field(reader))
            writer.write(letter + len(value).to_bytes(4, "little") + value)
    except (asyncio.IncompleteReadError, ConnectionError):
        pass
    writer.close()


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
