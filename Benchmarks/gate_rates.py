"""Counts the outcomes of the paired check that `init` writes, on a server whose work for a request is known.

    python3 Benchmarks/gate_rates.py .build/release/coordbench [--gates N] [--blocks FOLDER] [CASE ...]

It needs an idle machine, clang and git. The cases are quiet-0, quiet-10, quiet-30, noisy-0 and noisy-30. The number is
the change's additional work in percent. In a noisy case, a load comes and goes on every processor.

With `--blocks results/published-error-rates`, it replaces the blocks from which `RecordedGateTests` draws more gates.
"""

import argparse
import csv
import multiprocessing
import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from against_tools import shell
from instrument import HERE, STORE

CASES = ["quiet-0", "quiet-10", "quiet-30", "noisy-0", "noisy-30"]
OUTCOMES = {0: "passed", 3: "failed", 5: "inconclusive"}
WORK_MICROSECONDS = 150
MARKS = ["noisy host", "not steady", "generator-limited", "errors", "stood still"]


def write_system(percent: int) -> None:
    work = WORK_MICROSECONDS * (1 + percent / 100)
    commands = f"build: clang -O2 -o store echo_store.c\nstart: WORK_US={work} ./store http\n"
    Path("mine.yaml").write_text(STORE + commands)


def make_repository(program: Path) -> None:
    subprocess.run([program, "init", "http"], check=True, capture_output=True)
    gate = Path("gate.yaml").read_text()
    # The first check needs three nodes, and a broken base must not count as a pass.
    paired = re.sub(r"(?s)  - name: keeps.*?\n\n", "", gate, count=1)
    Path("gate.yaml").write_text(paired.replace("on-broken-base: warn", "on-broken-base: block"))
    Path(".gitignore").write_text("gate\n")
    shutil.copy(HERE / "echo_store.c", ".")
    write_system(0)
    shell("git init -q && git add . && git -c user.name=bench -c user.email=bench@localhost commit -qm base")


def come_and_go() -> None:
    while True:
        end = time.monotonic() + random.uniform(0.2, 3)
        while time.monotonic() < end:
            pass
        time.sleep(random.uniform(0.2, 3))


def run_gate(program: Path) -> tuple[str, float]:
    """The outcome, and the seconds that it took."""
    start = time.monotonic()
    words = [str(program), "gate", "gate.yaml", "--base", "git:HEAD", "--output", "gate"]
    result = subprocess.run(words, capture_output=True, text=True, check=False)
    if result.returncode not in OUTCOMES:
        sys.exit(result.stdout + result.stderr)
    print(result.stdout, file=sys.stderr)
    return OUTCOMES[result.returncode], time.monotonic() - start


def last_trials(program: Path) -> list[str]:
    """A line for each trial of the last gate, block by block."""
    words = [str(program), "report", "gate/speed", "--format", "csv"]
    lines = []
    for row in csv.DictReader(subprocess.run(words, capture_output=True, text=True, check=False).stdout.splitlines()):
        if row["operation"] != "all" or row["block"] == "0":
            continue
        # As in a comparison, stalls that ran out between the turns lower the throughput.
        waited = float(row["latency_mean_ns"]) / 1e9 * int(row["completed"])
        overrun = max(1, waited / int(row["clients"]) / float(row["window_s"]))
        figures = [f"{float(row['throughput_per_s']) / overrun:.1f}", row["latency_p50_ns"], row["latency_p99_ns"]]
        marks = [mark for mark in MARKS if f"{mark}:" in row["notes"]]
        if row["valid"] != "true" and not marks:
            sys.exit(f"error: a trial can't be compared: {row['notes']}")
        lines.append("\t".join([row["arm"], row["verdict"], "+".join(marks), *figures]))
    return lines


def measure(program: Path, case: str, gates: int, blocks: Path | None) -> None:
    machine, percent = case.split("-")
    write_system(int(percent))
    count = len(os.sched_getaffinity(0)) if machine == "noisy" else 0
    loads = [multiprocessing.Process(target=come_and_go, daemon=True) for _ in range(count)]
    for load in loads:
        load.start()
    runs = []
    lines = ["arm\tverdict\treasons\tthroughput_per_s\tlatency_p50_ns\tlatency_p99_ns"]
    for _ in range(gates):
        runs.append(run_gate(program))
        if blocks:
            lines += last_trials(program)
    if blocks:
        (blocks / f"{case}.tsv").write_text("\n".join(lines) + "\n")
    for load in loads:
        load.terminate()
    counts = [str(sum(outcome == wanted for outcome, _ in runs)) for wanted in OUTCOMES.values()]
    print(f"| {case} | {' | '.join(counts)} | {statistics.median(seconds for _, seconds in runs):.0f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("cases", nargs="*", metavar="CASE", default=[])
    parser.add_argument("--gates", type=int, default=10, help="the gates of each case")
    parser.add_argument("--blocks", type=lambda text: Path(text).resolve(), help="an existing folder for the blocks")
    arguments = parser.parse_intermixed_args()
    if set(arguments.cases) - set(CASES) or arguments.gates < 1:
        parser.error(f"the cases are {', '.join(CASES)}, and --gates must be at least 1")
    program = arguments.program.resolve()
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        make_repository(program)
        print(f"| case | {' | '.join(OUTCOMES.values())} | median, s |\n|---|--:|--:|--:|--:|")
        for case in arguments.cases or CASES:
            measure(program, case, arguments.gates, arguments.blocks)


if __name__ == "__main__":
    main()
