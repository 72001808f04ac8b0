"""Checks a build against the released revisions, or records one. See Documentation/reference/compatibility.md."""

from __future__ import annotations

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import data_folders
import doctor
import input_files
import result_files
import surface
import swift_api
from program import Program

HERE = Path(__file__).resolve().parent
SURFACE, SWIFT_API = HERE / "surface.txt", HERE / "swift-api.txt"
# After a restart these systems wait 30 s for old leases to end. Their checks get threads of their own.
WAITING = ("redis-lock", "redlock")


def lines(file: Path) -> set[str]:
    return set(file.read_text().splitlines()) if file.exists() else set()


def record(program: Program) -> None:
    """Adds what a release offers to the lists, and keeps samples of what it writes."""
    revision = subprocess.check_output(
        ["git", "rev-parse", "--short=7", "HEAD"], cwd=program.checkout, text=True
    ).strip()
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        systems = json.loads(program.run("list", "--format", "json", folder=scratch).stdout)["systems"]
        input_files.write(program, scratch / "inputs")
        doctor.write(program, scratch / "doctor.json")
        result_files.write(program, scratch / "files")
        with ThreadPoolExecutor(4) as pool:
            jobs = [
                pool.submit(data_folders.write, program, variant, load, scratch / "served" / sample)
                for sample, (variant, load) in data_folders.samples(program, systems).items()
            ]
        for job in jobs:
            job.result()
        # Segments are filled with zeros in advance.
        for segment in scratch.glob("served/*/data/*/wal-*"):
            subprocess.run(["fallocate", "--dig-holes", segment], check=True)
        archive = HERE / "samples" / f"{revision}.tar.gz"
        subprocess.run(
            ["tar", "-cSzf", archive, "--sort=name", "--owner=0", "--group=0", "-C", scratch, "."], check=True
        )
        offered = surface.of_commands(program, scratch / "files")
    for system in surface.CLIENT_PORTS.keys() & {system["name"] for system in systems}:
        offered |= surface.of_client_port(program, system)
    for file, new in ((SURFACE, offered), (SWIFT_API, swift_api.of(program))):
        file.write_text("".join(f"{line}\n" for line in sorted(lines(file) | new)))


def check(program: Program) -> list[str]:
    """Returns every broken promise."""
    offered: set[str] = set()

    def offer(find: Callable[[], set[str]]) -> list[str]:
        offered.update(find())
        return []

    def serve(sample: Path) -> list[str]:
        faults = data_folders.check(program, sample)
        # The nodes fill new segments with zeros, which add up to gigabytes.
        shutil.rmtree(sample, ignore_errors=True)
        return faults

    jobs: dict[str, Callable[[], list[str]]] = {
        "Swift": lambda: swift_api.broken(lines(SWIFT_API), swift_api.of(program)) + swift_api.undocumented(program),
    }
    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor(6) as pool, ThreadPoolExecutor(32) as waiting:
        for archive in sorted(HERE.glob("samples/*.tar.gz")):
            folder = Path(name) / archive.name.split(".")[0]
            folder.mkdir()
            subprocess.run(["tar", "-xzf", archive, "--no-same-owner", "-C", folder], check=True)
            jobs[f"{folder.name} files"] = partial(result_files.check, program, folder / "files")
            jobs[f"{folder.name} commands"] = partial(offer, partial(surface.of_commands, program, folder / "files"))
            # Releases before e857204e have no samples of inputs or of `doctor`.
            if (folder / "inputs").exists():
                jobs[f"{folder.name} inputs"] = partial(input_files.check, program, folder / "inputs")
                jobs[f"{folder.name} doctor"] = partial(doctor.check, program, folder / "doctor.json")
            for sample in sorted(folder.glob("served/*")):
                jobs[f"{folder.name} {sample.name}"] = partial(serve, sample)
        for system in surface.CLIENT_PORTS:
            jobs[f"client port of {system}"] = partial(offer, partial(surface.of_client_port, program, system))
        started = {title: (waiting if title.endswith(WAITING) else pool).submit(work) for title, work in jobs.items()}
        faults = []
        for title, job in started.items():
            faults += [f"{title}: {fault}" for fault in ([repr(job.exception())] if job.exception() else job.result())]
    faults += [f"gone or changed: {line}" for line in sorted(lines(SURFACE) - offered)]
    print(f"{len(jobs)} checks of {len(lines(SURFACE) | lines(SWIFT_API))} promises: {len(faults)} broken")
    return faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["check", "record"])
    parser.add_argument("build", type=Path, help="a build's folder in its checkout, such as .build/release")
    arguments = parser.parse_args()
    build = arguments.build.absolute()
    program = Program(checkout=build.parent.parent.resolve(), build=build)
    if arguments.action == "record":
        record(program)
        return 0
    faults = check(program)
    for fault in faults:
        print(f"error: {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
