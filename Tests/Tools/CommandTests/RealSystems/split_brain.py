"""A TCP proxy that hands its connections to two servers in turn: split_brain.py PORT FIRST SECOND HONEST"""

import asyncio
import contextlib
import itertools
import sys

port, first, second, honest = map(int, sys.argv[1:])
targets = itertools.chain([first] * honest, itertools.cycle([second, first]))


async def copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)


async def serve(reader, writer):
    far_reader, far_writer = await asyncio.open_connection("127.0.0.1", next(targets))
    await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", port)
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main())
