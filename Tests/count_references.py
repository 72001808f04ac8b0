"""Checks how often a release build's generator counts a reference, and allocates, for each operation.

    python3 Tests/count_references.py .build/release/coordbench

Two runs differ only in their number of operations, so the difference of their counts is that of the operations.
"""

import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

OPERATIONS = 200_000
# The most retains and allocations of an operation, with its part of the history and of the verdict.
BOUNDS = {
    ("unreplicated", "put"): (3.5, 1.1),
    ("unreplicated", "get"): (5.5, 1.1),
    ("--connect", "put"): (0.5, 0.1),
}


@contextmanager
def server(folder: Path) -> Iterator[str]:
    """The address of a new Redis."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            while not is_listening(port):
                if process.poll() is not None:
                    sys.exit(f"error: the server ended with exit code {process.returncode}")
                time.sleep(0.05)
            yield f"127.0.0.1:{port}"
        finally:
            process.terminate()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def counts(program: Path, target: str, kind: str, operations: int, folder: Path) -> tuple[int, int]:
    flags = f"--mix {kind} --clients 4 --in-flight 64 --requests {operations} --warm-up 0 --duration 5m --allow-invalid"
    run = subprocess.run(
        [program, "run", target, *flags.split(), "--live", "off"],
        cwd=folder,
        env=os.environ | {"LD_PRELOAD": str(folder / "count.so")},
        capture_output=True,
        text=True,
        check=False,
    )
    found = re.search(r"^counted (\d+) (\d+)$", run.stderr, re.MULTILINE)
    if run.returncode != 0 or not found or found[1] == "0":
        sys.exit(f"error: nothing was counted, with exit code {run.returncode}\n{run.stderr}")
    return int(found[1]), int(found[2])


def main() -> None:
    program = Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as name, server(Path(name)) as address:
        folder = Path(name)
        source = Path(__file__).with_suffix(".c")
        subprocess.run(
            ["clang", "-O2", "-Wall", "-Werror", "-shared", "-fPIC", "-o", folder / "count.so", source], check=True
        )
        for (load, kind), bounds in BOUNDS.items():
            target = f"{load}={address}" if load == "--connect" else load
            few, many = (counts(program, target, kind, count, folder) for count in (OPERATIONS, 3 * OPERATIONS))
            for what, low, high, bound in zip(("retains", "allocations"), few, many, bounds, strict=True):
                each = (high - low) / (2 * OPERATIONS)
                print(f"{what} for each {kind} of {load}: {each:.2f}, at most {bound}")
                if each > bound:
                    sys.exit(f"error: the generator has more {what} than before; see Documentation/development.md")


if __name__ == "__main__":
    main()
