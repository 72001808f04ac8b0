"""small_bank.py FLAW HOST COMMAND...: runs a command beside a bank with three coordinators, which replace ADDRESS."""

import asyncio
import collections
import sys

flaw, host, *command = sys.argv[1:]
servers = []
balances = {}
incoming = collections.Counter()
locks = collections.defaultdict(asyncio.Lock)
counts = collections.Counter()


def is_first(connection):
    return connection.get_extra_info("sockname") == servers[0].sockets[0].getsockname()


def lock_of(payer, connection):
    scopes = {"lock-per-connection": connection, "lock-per-coordinator": connection.get_extra_info("sockname")}
    return locks[payer, scopes.get(flaw)]


async def transfer(connection, number, payer, payee, amount, _payees=1):
    is_after_load = number & 1 << 31
    is_lure = number >> 2 & 7 == 6
    step = 0.01 if is_after_load and flaw not in ("none", "six-connections", "one-leader", "sick-coordinators") else 0
    async with lock_of(payer, connection):
        credit = incoming[payer] if flaw == "spends-prepared" else 0
        if balances[payer] + credit < amount:
            return "+ABORTED insufficient-funds"
        await asyncio.sleep(step)
        incoming[payee] += amount
        await asyncio.sleep(3 * step)
        incoming[payee] -= amount
        counts["prepared"] += 1
        if counts["prepared"] % 5 == 0 and (is_lure or not is_after_load):
            return "+ABORTED lock-conflict"
        balances[payer] -= amount
        balances[payee] += amount
        return "+COMMITTED"


def array(numbers):
    return f"*{len(numbers)}" + "".join(f"\r\n:{number}" for number in numbers)


async def answer(connection, words):
    if flaw in ("one-leader", "six-connections") and not is_first(connection) and words != ["PING"]:
        return "-MOVED 0"
    if flaw == "sick-coordinators" and not is_first(connection) and words[0] == "TRANSFER":
        return "+ABORTED participant-unavailable"
    match words:
        case ["PING"]:
            return "+PONG"
        case ["OPEN", first, count, balance]:
            for account in range(first, first + count):
                balances.setdefault(account, balance)
            return "+COMMITTED"
        case ["AUDIT"]:
            return array([sum(balances.values())])
        case ["BALANCES", first, count]:
            return array([balances[account] for account in range(first, first + count)])
        case ["TRANSFER", *numbers]:
            return await transfer(connection, *numbers)
    return "-ERR unknown command"


async def serve(reader, writer):
    room = {"full": 0, "six-connections": 6}.get(flaw, 1000)
    is_refused = is_first(writer) and counts["connections"] >= room and counts["prepared"] > 0
    counts["connections"] += 1
    while not is_refused and (head := await reader.readline()):
        lines = [(await reader.readline()).decode().strip() for _ in range(2 * int(head[1:]))]
        words = [int(word) if word.isdigit() else word for word in lines[1::2]]
        writer.write(f"{await answer(writer, words)}\r\n".encode())
    counts["connections"] -= 1
    writer.close()


async def main():
    servers.extend([await asyncio.start_server(serve, host, 0) for _ in range(3)])
    addresses = ",".join(f"{host}:{server.sockets[0].getsockname()[1]}" for server in servers)
    process = await asyncio.create_subprocess_exec(*[word.replace("ADDRESS", addresses) for word in command])
    return await process.wait()


sys.exit(asyncio.run(main()))
