"""A built coordbench, run as users run it."""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any

PATIENCE_SECONDS = 120


@dataclass(frozen=True)
class Program:
    """A checkout and the folder of its build, such as `.build/release`."""

    checkout: Path
    build: Path

    @property
    def executable(self) -> Path:
        return self.build / "coordbench"

    def run(self, *words: str, folder: Path, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.executable, *words],
            cwd=folder,
            env={**os.environ, "COORDBENCH_QUICK": "1", **variables},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
            check=False,
        )

    @contextlib.contextmanager
    def serve(self, *words: str) -> Iterator[Cluster]:
        """Serves a cluster, and kills it at the end as a crash would."""
        with tempfile.TemporaryFile("w+") as errors, tempfile.TemporaryDirectory() as scratch:
            process = subprocess.Popen(
                [self.executable, "serve", *words],
                env={**os.environ, "TMPDIR": scratch},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
            )
            assert process.stdout is not None
            cluster = Cluster(process.pid)
            try:
                lines = [line.split() for line in os.read(process.stdout.fileno(), 65536).decode().splitlines()]
                if not lines:
                    errors.seek(0)
                    raise RuntimeError(f"serve {' '.join(words)} didn't start: {errors.read().strip()}")
                cluster.addresses = [line[1] for line in lines]
                cluster.address = next((line for line in lines if "leader" in line), lines[0])[1]
                yield cluster
            finally:
                cluster.kill()
                process.kill()
                process.wait()
                process.stdout.close()


class Cluster:
    """A served cluster, with a connection to its leader."""

    def __init__(self, process: int) -> None:
        self.process = process
        self.address = ""
        self.connection: Connection | None = None
        self.addresses: list[str] = []
        self.connections: dict[int, Connection] = {}

    def ask_node(self, node: int, command: str) -> Any:
        """The answer of one node, on a connection that stays open."""
        if node not in self.connections:
            self.connections[node] = Connection(self.addresses[node])
        self.connections[node].send(command)
        return self.connections[node].receive()

    def ask(self, command: str) -> Any:
        """The answer to a command. Redirections are followed, and a cluster without a leader is asked again."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            self.connection = self.connection or Connection(self.address)
            self.connection.send(command)
            answer = self.connection.receive()
            words = answer.split() if isinstance(answer, str) else []
            if words[:1] not in (["-MOVED"], ["-CLUSTERDOWN"], ["-BUSY"], ["-LOADING"]) or time.monotonic() > deadline:
                return answer
            if words[0] == "-MOVED":
                self.address, self.connection = words[2], None
            time.sleep(0.02)

    def nodes(self) -> dict[int, int]:
        """The process of each node."""
        found = {}
        for children in Path(f"/proc/{self.process}/task").glob("*/children"):
            with contextlib.suppress(OSError, ValueError):
                for child in children.read_text().split():
                    words = Path(f"/proc/{child}/cmdline").read_text().split("\0")
                    found[int(words[words.index("--id") + 1])] = int(child)
        return found

    def pause(self, node: int) -> None:
        """Stops a node's process, and waits until all its threads have stopped."""
        process = self.nodes()[node]
        os.kill(process, signal.SIGSTOP)
        while any(") T " not in stat.read_text() for stat in Path(f"/proc/{process}/task").glob("*/stat")):
            time.sleep(0.005)

    def kill(self) -> None:
        nodes = self.nodes().values()
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for process in nodes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process, number)


class Connection:
    """A client of the Redis protocol. A status keeps its `+` and an error its `-`."""

    def __init__(self, address: str) -> None:
        host, port = address.rsplit(":", 1)
        self.stream: IO[bytes] = socket.create_connection((host, int(port)), PATIENCE_SECONDS).makefile("rwb")  # type: ignore[assignment]

    def send(self, command: str) -> None:
        words = command.split()
        self.stream.write((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())
        self.stream.flush()

    def receive(self) -> Any:
        line = self.stream.readline().decode(errors="replace").rstrip("\r\n")
        if not line:
            raise ConnectionError("the node closed the connection")
        if line[0] in "+-":
            return line
        number = int(line[1:])
        if line[0] == ":":
            return number
        if number < 0:
            return None
        if line[0] == "*":
            return [self.receive() for _ in range(number)]
        return self.stream.read(number + 2)[:-2].decode(errors="replace")
