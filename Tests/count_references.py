"""Checks how often a release build's generator counts a reference, and allocates, for each operation.

    python3 Tests/count_references.py .build/release/coordbench

Two runs differ only in their number of operations, so the difference of their counts is that of the operations.
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

OPERATIONS = 200_000
# The most retains and allocations of an operation, with its part of the history and of the verdict.
BOUNDS = {"put": (5.5, 1.1), "get": (5.5, 1.1)}


def counts(program: Path, kind: str, operations: int, folder: Path) -> tuple[int, int]:
    flags = f"--mix {kind} --clients 4 --in-flight 64 --requests {operations} --warm-up 0 --duration 5m --allow-invalid"
    run = subprocess.run(
        [program, "run", "unreplicated", *flags.split(), "--live", "off"],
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
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        source = Path(__file__).with_suffix(".c")
        subprocess.run(
            ["clang", "-O2", "-Wall", "-Werror", "-shared", "-fPIC", "-o", folder / "count.so", source], check=True
        )
        for kind, bounds in BOUNDS.items():
            few, many = (counts(program, kind, operations, folder) for operations in (OPERATIONS, 3 * OPERATIONS))
            for what, low, high, bound in zip(("retains", "allocations"), few, many, bounds, strict=True):
                each = (high - low) / (2 * OPERATIONS)
                print(f"{what} for each {kind}: {each:.2f}, at most {bound}")
                if each > bound:
                    sys.exit(f"error: the generator has more {what} than before; see Documentation/development.md")


if __name__ == "__main__":
    main()
