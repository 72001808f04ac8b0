"""A store of the Redis protocol with one flaw, which runs a command and ends with it.

small_store.py FLAW HOST COMMAND..., where the command's word ADDRESS becomes the store's address.
honest: no flaw.
stale: one read in 1,000 gets the value before the last, and only if its host can't know the last.
forgetful: a read gets the value before the last if it directly follows that write on its connection.
errors: one write in 100 is done, and answered with an error, as a proxy may do.
"""

import asyncio
import contextlib
import sys

flaw, host, *command = sys.argv[1:]
values = {}
counts = {"reads": 0, "writes": 0}


def answer(words, client, before):
    name = words[0].upper()
    if name == b"SET":
        values[words[1]] = (words[2], values.get(words[1], [None])[0], {client})
        counts["writes"] += 1
        return b"-ERR timeout\r\n" if flaw == "errors" and counts["writes"] % 100 == 0 else b"+OK\r\n"
    if name == b"GET" and words[1] in values:
        value, former, knowing = values[words[1]]
        counts["reads"] += 1
        if flaw == "stale" and counts["reads"] >= 1000 and former and client not in knowing:
            counts["reads"], value = 0, former
        elif flaw == "forgetful" and former and before[2:] == [value]:
            value = former
        else:
            knowing.add(client)
        return b"$%d\r\n%s\r\n" % (len(value), value)
    if name == b"DEL":
        return b":%d\r\n" % (values.pop(words[1], None) is not None)
    return {b"GET": b"$-1\r\n", b"PING": b"+PONG\r\n"}.get(name, b"-ERR unknown command\r\n")


async def serve(reader, writer):
    client = writer.get_extra_info("peername")[0]
    with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
        words = []
        while header := await reader.readline():
            before, words = words, []
            for _ in range(int(header[1:])):
                length = int((await reader.readline())[1:])
                words.append((await reader.readexactly(length + 2))[:-2])
            writer.write(answer(words, client, before))


async def main():
    server = await asyncio.start_server(serve, host, 0)
    address = f"{host}:{server.sockets[0].getsockname()[1]}"
    child = await asyncio.create_subprocess_exec(*(word.replace("ADDRESS", address) for word in command))
    return await child.wait()


sys.exit(asyncio.run(main()))
