"""Measures how soon `torture` finds the planted faults of coordbench's own algorithms, beside random faults.

The nodes run on sockets as black boxes: no invariant is checked, and no declared circumstance is used.
"""

import argparse
import json
import subprocess
import tempfile
import time

SYSTEMS = ["raft", "zab", "multi-paxos", "raft-lock", "2pc"]
# These faults lie in code that runs only with an option.
OPTIONS = {
    ("raft", "lease-from-reply"): "[reads=lease]",
    ("raft", "vote-without-stickiness"): "[reads=lease]",
    ("zab", "sync-without-quorum"): "[reads=sync]",
    ("multi-paxos", "read-without-quorum"): "[reads=read-index]",
    ("multi-paxos", "read-overtakes-write"): "[reads=read-index]",
}
# These lie in code that runs only when an operator changes the members or moves the leader.
UNREACHABLE = {
    "transfer-keeps-lease",
    "joint-one-majority",
    "learner-counts-as-voter",
    "change-before-commit",
    "config-left-out-of-snapshot",
}
# This keeps a lock from others for one more lease, which breaks no promise.
UNOBSERVABLE = {"waits-outlive-sessions"}
FOUND, NOT_FOUND = 4, (0, 5)
QUICK_SECONDS = 30


def planted_faults(program: str, system: str) -> list[str]:
    listing = json.loads(subprocess.check_output([program, "list", system, "--format", "json"]))
    names = [fault["name"] for fault in listing["systems"][0]["mutations"]]
    return [name for name in names if name not in UNREACHABLE | UNOBSERVABLE]


def seconds_to_find(program: str, system: str, fault: str, flags: list[str]) -> float | None:
    with tempfile.TemporaryDirectory() as folder:
        variant = system + OPTIONS.get((system, fault), "")
        command = [program, "torture", variant, "--mutation", fault, "--shrink", "0s"]
        start = time.monotonic()
        result = subprocess.run([*command, *flags, "-o", folder], capture_output=True, text=True, check=False)
        if result.returncode not in (FOUND, *NOT_FOUND):
            raise SystemExit(result.stderr)
        return time.monotonic() - start if result.returncode == FOUND else None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("systems", nargs="*", default=SYSTEMS)
    parser.add_argument("--time", default="3m", help="the time of each search")
    parser.add_argument("--search-only", action="store_true", help="leave out the random faults")
    arguments = parser.parse_args()
    ways = {"search": [], "random faults": ["--uniform"]}
    if arguments.search_only:
        del ways["random faults"]
    print("| system | planted fault |", " | ".join(ways), "|\n|---|---|" + "---|" * len(ways))
    rows = []
    for system in arguments.systems:
        for fault in planted_faults(arguments.program, system):
            times = [
                seconds_to_find(arguments.program, system, fault, ["--time", arguments.time, *flags])
                for flags in ways.values()
            ]
            cells = ["missed" if seconds is None else f"{seconds:.0f} s" for seconds in times]
            print("|", " | ".join([system, fault, *cells]), "|", flush=True)
            rows.append(times)
    for way, column in zip(ways, zip(*rows, strict=True), strict=True):
        found = [seconds for seconds in column if seconds is not None]
        quick = sum(seconds <= QUICK_SECONDS for seconds in found)
        print(f"\n{way}: {len(found)} of {len(column)} found, {quick} within {QUICK_SECONDS} s")


if __name__ == "__main__":
    main()
