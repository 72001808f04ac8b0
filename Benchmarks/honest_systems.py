"""Counts the verdicts of honest systems under the manual's fault commands, with default flags.

    python3 Benchmarks/honest_systems.py .build/release/coordbench [--runs N] [--jobs N] [SYSTEM ...]

Each system takes its commands in rotation. It needs the five products, and what the example system files name.
The exit code is 1 if a run was violated, or a system was correct in fewer than 19 of 20 runs.
"""

import argparse
import csv
import shlex
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parent.parent / "Documentation/examples"
LEAST_SHARE = 19 / 20
LIMIT_SECONDS = 600

CRASH = "--fault '1s kill 0' --fault '2s restart 0'"
PAUSE = "--fault '2s pause 0' --fault '3s resume 0'"
CUT = "--fault '2s partition 2|rest'"
LEADER_CRASH = "--fault '1s kill leader' --fault '3s restart'"
LEADER_CUT = "--fault '2s partition leader,c0|rest' --fault '4s heal'"
LEADER_DEATH = "--fault '2s kill leader'"
LEADER_CRASHES = "--fault 'every 2s kill leader for 1s'"

ONE_SERVER = [CRASH, PAUSE]
NO_FAILOVER = [CRASH, PAUSE, CUT]
FAILOVER = [LEADER_CRASH, LEADER_CUT, LEADER_DEATH, LEADER_CRASHES, *NO_FAILOVER]
SYNCED = "--durability synced"

# The arguments of `run` before the faults, and the faults that the system claims to survive.
SYSTEMS = {
    f"raft {SYNCED}": FAILOVER,
    f"zab {SYNCED}": FAILOVER,
    f"multi-paxos {SYNCED}": FAILOVER,
    f"raft-lock {SYNCED}": FAILOVER,
    f"lock-server {SYNCED}": ONE_SERVER,
    f"2pc {SYNCED}": ONE_SERVER,
    "etcd": FAILOVER,
    "etcd-lock": FAILOVER,
    # The JVM's warm-up would add 30 s to each run.
    "zookeeper[jvm-warm-up-s=0]": FAILOVER,
    "zookeeper-lock[jvm-warm-up-s=0]": FAILOVER,
    "consul": FAILOVER,
    "consul-lock": FAILOVER,
    "postgresql": ONE_SERVER,
    "postgresql-txn": ONE_SERVER,
    f"redis {SYNCED}": ONE_SERVER,
    f"redis-server-lock {SYNCED}": ONE_SERVER,
    "systems/etcd.yaml": FAILOVER,
    "systems/etcd-http.yaml": FAILOVER,
    "systems/nats.yaml": FAILOVER,
    "systems/pysyncobj.yaml": FAILOVER,
    "systems/memcached.yaml": [PAUSE],
    "starters/http/mine.yaml": [LEADER_CRASH, LEADER_CUT, *NO_FAILOVER],
    "starters/adapter/mine.yaml": ONE_SERVER,
    "starters/maelstrom/mine.yaml": NO_FAILOVER,
}


def verdict(coordbench: Path, arguments: str) -> str:
    """The verdict of one run. The output of a run that wasn't correct goes to standard error."""
    with tempfile.TemporaryDirectory() as scratch:
        # PostgreSQL runs as another user below this folder.
        Path(scratch).chmod(0o755)
        folder = Path(scratch) / "results"
        words = [str(coordbench), "run", *shlex.split(arguments), "--output", str(folder)]
        run = subprocess.run(words, cwd=EXAMPLES, capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
        table = folder / "results.csv"
        rows = csv.DictReader(table.read_text().splitlines() if table.exists() else [])
        found = next((row["verdict"] for row in rows), "failed")
    if found != "correct":
        print(f"{found}: coordbench run {arguments}\n{run.stdout}{run.stderr}", file=sys.stderr, flush=True)
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("coordbench", type=Path)
    parser.add_argument("systems", nargs="*", metavar="SYSTEM", help="a name or a file's path from the list")
    parser.add_argument("--runs", type=int, default=20, help="of each system")
    parser.add_argument("--jobs", type=int, default=1, help="the runs at a time")
    arguments = parser.parse_intermixed_args()
    names = {system.split()[0].partition("[")[0]: system for system in SYSTEMS}
    if unlisted := set(arguments.systems) - set(names):
        parser.error(f"no system {min(unlisted)}; there are: {', '.join(names)}")
    coordbench = arguments.coordbench.resolve()
    status = 0
    print("| system | correct | unknown | violated | failed to run |\n|---|--:|--:|--:|--:|")
    with ThreadPoolExecutor(arguments.jobs) as pool:
        jobs = {}
        for name in arguments.systems or names:
            faults = SYSTEMS[names[name]]
            commands = [f"{names[name]} {faults[run % len(faults)]}" for run in range(arguments.runs)]
            jobs[name] = [pool.submit(verdict, coordbench, command) for command in commands]
        for name, runs in jobs.items():
            counts = Counter(run.result() for run in runs)
            cells = [str(counts[word]) for word in ("correct", "unknown", "violated", "failed")]
            print(f"| `{name}` | {' | '.join(cells)} |", flush=True)
            if counts["violated"] > 0 or counts["correct"] < LEAST_SHARE * len(runs):
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
