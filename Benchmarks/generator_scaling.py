"""How the load generator scales with --threads, against a server that costs next to nothing.

python3 Benchmarks/generator_scaling.py [COORDBENCH [ROUNDS]]

The server parses nothing: it counts the commands in what it has read, and answers +OK to each. So the history is
recorded, and its verdict means nothing. One thread and two are measured in turn.
"""

import json
import selectors
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

# What precedes SET, GET and DEL, and no key or value of this load.
COMMAND = b"\r\n$3\r\n"
LOAD = ["--mix", "put", "--value-size", "16", "--clients", "4", "--in-flight", "1024", "--duration", "2s"]


def serve(listener: socket.socket) -> None:
    selector = selectors.DefaultSelector()
    selector.register(listener, selectors.EVENT_READ)
    tails: dict[socket.socket, bytes] = {}
    while True:
        for key, _ in selector.select():
            connection = key.fileobj
            assert isinstance(connection, socket.socket)
            if connection is listener:
                accepted = listener.accept()[0]
                accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                selector.register(accepted, selectors.EVENT_READ)
            elif not answer(connection, tails):
                selector.unregister(connection)
                connection.close()


def answer(connection: socket.socket, tails: dict[socket.socket, bytes]) -> bool:
    """Answers what has arrived, and returns whether the connection is still open."""
    try:
        data = connection.recv(1 << 17)
        is_new = connection not in tails
        # A marker may lie across two reads.
        count = data.count(COMMAND) + (tails.get(connection, b"") + data[: len(COMMAND) - 1]).count(COMMAND)
        if count or not is_new:
            tails[connection] = (tails.get(connection, b"") + data[1 - len(COMMAND) :])[1 - len(COMMAND) :]
        if count == 0 and data.startswith(b"*") and len(data) > 12:
            connection.sendall(b"+PONG\r\n" if b"PING" in data else b"-ERR unknown command\r\n")
        else:
            connection.sendall(b"+OK\r\n" * count)
    except OSError:
        return False
    return bool(data)


def throughput(program: str, port: int, threads: int) -> float:
    with tempfile.TemporaryDirectory() as folder:
        words = [program, "run", "--connect", f"127.0.0.1:{port}", *LOAD, "--threads", str(threads), "--output", folder]
        ended = subprocess.run(words, capture_output=True, text=True, check=False)
        if not Path(folder, "results.json").exists():
            sys.exit(ended.stderr)
        record = json.loads(Path(folder, "results.json").read_text())["records"][0]
    return float(record["arrivals"]["completed"] / record["windowNanoseconds"] * 1e9)


def main() -> None:
    program = sys.argv[1] if len(sys.argv) > 1 else ".build/release/coordbench"
    listener = socket.create_server(("127.0.0.1", 0))
    threading.Thread(target=serve, args=(listener,), daemon=True).start()
    ratios = []
    for _ in range(int(sys.argv[2]) if len(sys.argv) > 2 else 7):
        one, two = (throughput(program, listener.getsockname()[1], threads) for threads in (1, 2))
        ratios.append(two / one)
        print(f"one thread {one:,.0f}/s, two {two:,.0f}/s: {two / one:.2f}", flush=True)
    print(f"median {statistics.median(ratios):.2f}, from {min(ratios):.2f} to {max(ratios):.2f}")


if __name__ == "__main__":
    main()
