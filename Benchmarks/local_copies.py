#!/usr/bin/env python3
"""Measures synced local copies, the peer of `coordbench run file-system --mix write`.

Each writer writes files of 16 transfers, one after another, and deletes a file when the next is complete. It writes
every transfer to all copies, and syncs them when it closes the file. The rate counts each byte once.
"""

import argparse
import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

MEBIBYTE = 1 << 20
TRANSFERS_OF_FILE = 16


def write_files(folder: Path, writer: int, copies: int, syncs_transfers: bool, deadline: float) -> int:
    """Writes whole files until the deadline, and returns their MiB."""
    transfer = os.urandom(MEBIBYTE)
    former: list[Path] = []
    count = 0
    while time.monotonic() < deadline:
        paths = [folder / f"{writer}.{count}.{copy}" for copy in range(copies)]
        files = [path.open("wb") for path in paths]
        for number in range(1, TRANSFERS_OF_FILE + 1):
            for file in files:
                file.write(transfer)
                file.flush()
            if syncs_transfers or number == TRANSFERS_OF_FILE:
                for file in files:
                    os.fdatasync(file.fileno())
        for file in files:
            file.close()
        for path in former:
            path.unlink()
        former = paths
        count += 1
    return count * TRANSFERS_OF_FILE


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--folder", default=".", help="a folder on the disk to measure")
    parser.add_argument("--copies", type=int, default=3)
    parser.add_argument("--writers", type=int, default=4)
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--sync-transfers", action="store_true", help="sync every transfer, as the file system does")
    flags = parser.parse_args()
    if min(flags.copies, flags.writers, flags.seconds) <= 0:
        parser.error("--copies, --writers and --seconds must be above 0")
    if not Path(flags.folder).is_dir():
        parser.error(f"{flags.folder} is no folder")
    with tempfile.TemporaryDirectory(dir=flags.folder) as folder, ThreadPoolExecutor(flags.writers) as pool:
        start = time.monotonic()
        jobs = [
            pool.submit(write_files, Path(folder), writer, flags.copies, flags.sync_transfers, start + flags.seconds)
            for writer in range(flags.writers)
        ]
        written = sum(job.result() for job in jobs)
        print(f"{written / (time.monotonic() - start):.0f} MiB/s")


if __name__ == "__main__":
    main()
