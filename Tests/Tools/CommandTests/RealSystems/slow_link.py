"""A TCP proxy that holds each answer back: slow_link.py PORT SERVER SECONDS"""

import asyncio
import contextlib
import sys

port, server, seconds = int(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3])


async def copy(reader, writer, delay):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(65536):
            await asyncio.sleep(delay)
            writer.write(data)


async def serve(reader, writer):
    far_reader, far_writer = await asyncio.open_connection("127.0.0.1", server)
    await asyncio.gather(copy(reader, far_writer, 0), copy(far_reader, writer, seconds))


async def main():
    listener = await asyncio.start_server(serve, "127.0.0.1", port)
    print("ready", flush=True)
    await listener.serve_forever()


asyncio.run(main())
