"""Measures whether the harness disturbs its figures, and whether its marks and intervals are right.

    python3 Benchmarks/instrument.py .build/release/coordbench [--rounds N] [--jobs N] [PART ...]

It needs an idle machine, clang and redis-server. With nine rounds, all parts take about half an hour:

    turns     a system's figures beside another one, over those of one unbroken window
    time      the time outside warm-up and window, and the main thread's work in a comparison
    healthy   how many plain runs of healthy systems are invalid
    drift     how many runs of a server that slows down are marked
    noise     how many runs beside busy loops are marked
    coverage  how often the ± covers a known rate
"""

import argparse
import csv
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from against_tools import server
from overhead import quoted, valid_trials

HERE = Path(__file__).resolve().parent
PARTS = ["turns", "time", "healthy", "drift", "noise", "coverage"]
STORE = """service: key-value
promise: linearizable
client: {http: {get: {path: /$KEY, missing: 404}, put: {path: /$KEY, body: $VALUE}}}
"""
PACED = f"start: |\n  {quoted(sys.executable)} {quoted(HERE / 'paced_store.py')}\n"
FILES = {
    "echo.yaml": STORE + "start: ./echo_store http\n",
    "paced.yaml": STORE + "options: {spread: 0.03, factor: 1.0}\n" + PACED,
}
FAMILIES = ["raft", "lock-server", "mcs --clients 2", "ring", "2pc"]
# 16 clients wait for 20 ms each.
PACED_RATE = 800

Trial = dict[str, str]


@dataclass
class Instrument:
    program: Path
    rounds: int
    jobs: int

    def run(self, arguments: str) -> list[Trial]:
        """The trials of a run, which must be correct."""
        with tempfile.TemporaryDirectory(dir=".") as folder:
            words = [str(self.program), "run", *shlex.split(arguments), "--format", "csv", "--output", folder]
            result = subprocess.run(words, capture_output=True, text=True, check=False)
        trials = [row for row in csv.DictReader(result.stdout.splitlines()) if row["operation"] == "all"]
        # Beside busy loops, two threads may never run at once, and then test no lock.
        judged = [trial for trial in trials if trial["verdict"] != "unknown" or "noisy host" not in trial["notes"]]
        if not trials or any(trial["verdict"] != "correct" for trial in judged):
            sys.exit(f"error: 'run {arguments}' wasn't correct\n{result.stderr}")
        return trials

    def repeat(self, arguments: str, jobs: int = 1) -> list[Trial]:
        with ThreadPoolExecutor(jobs) as pool:
            return [trials[0] for trials in pool.map(self.run, [arguments] * self.rounds)]

    def turns(self) -> None:
        for system, other in ("raft", "zab"), ("redis", "raft"), ("echo.yaml", "raft"), ("mcs --clients 2", "ttas"):
            commands = [f"{system} {other} --duration 3s", f"{system} --duration 3s"]
            pairs = [[self.run(command)[0] for command in commands] for _ in range(self.rounds)]
            for name, column in ("p99", "latency_p99_ns"), ("throughput", "throughput_per_s"):
                ratios = [float(beside[column]) / float(alone[column]) for beside, alone in pairs]
                show(f"`{system}` beside `{other}`: {name} over that alone", ratios)

    def time(self) -> None:
        for systems in "raft", "raft zab multi-paxos", "ring jump":
            walls, rests = [], []
            for _ in range(self.rounds):
                start = time.monotonic()
                trials = self.run(systems)
                walls.append(time.monotonic() - start)
                load = sum(float(trial["window_s"]) + float(trial["warm_up_ns"] or 0) / 1e9 for trial in trials)
                rests.append(walls[-1] - load)
            show(f"`run {systems}`: seconds", walls)
            show("of those, outside warm-up and window", rests)
        show("the main thread in a comparison: % of a core", [self.main_thread() for _ in range(self.rounds)])

    def main_thread(self) -> float:
        words = [str(self.program), "compare", "echo.yaml", "echo.yaml", "--output", "comparison"]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            used = []
            for seconds in 2, 6:
                time.sleep(seconds)
                used.append(int(Path(f"/proc/{process.pid}/schedstat").read_text().split()[0]))
            if process.poll() is not None:
                sys.exit("error: the comparison has ended early")
            process.terminate()
        return 100 * (used[1] - used[0]) / 6e9

    def healthy(self) -> None:
        for system in [*FAMILIES, "raft --durability synced"]:
            print(f"| `{system}`: valid | {valid_trials(self.repeat(system))} |", flush=True)

    def drift(self) -> None:
        loads = {"30 % slower": "paced.yaml[factor=1.43]", "doubled latency": "paced.yaml[factor=2.0] --rate 100"}
        for name, load in loads.items():
            count(f"{name}: not steady", ["not steady" in trial["notes"] for trial in self.repeat(load, self.jobs)])

    def noise(self) -> None:
        with ExitStack() as loops:
            for _ in os.sched_getaffinity(0):
                loops.enter_context(server("sh -c 'while :; do :; done'", "true"))
            for system in FAMILIES:
                trials = self.repeat(f"{system} --duration 500ms" + ("" if system == "ring" else " --warm-up 100ms"))
                count(f"`{system}` beside busy loops: noisy host", ["noisy host" in trial["notes"] for trial in trials])

    def coverage(self) -> None:
        trials = self.repeat("paced.yaml --precision 2% --duration 500ms --warm-up 100ms --key-count 16", self.jobs)
        figures = [(float(trial["throughput_per_s"]), float(trial["throughput_margin"])) for trial in trials]
        count("the ± covers the true rate", [abs(rate - PACED_RATE) <= margin * rate for rate, margin in figures])
        show("the rate over the true one", [rate / PACED_RATE for rate, _ in figures])


def show(name: str, values: list[float]) -> None:
    print(f"| {name} | {statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f}) |", flush=True)


def count(name: str, outcomes: list[bool]) -> None:
    print(f"| {name} | {sum(outcomes)} of {len(outcomes)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("parts", nargs="*", metavar="PART", default=[])
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--jobs", type=int, default=1, help="the runs at a time in drift and coverage")
    arguments = parser.parse_intermixed_args()
    if unknown := set(arguments.parts) - set(PARTS):
        parser.error(f"no part '{min(unknown)}'; there are {', '.join(PARTS)}")
    if min(arguments.rounds, arguments.jobs) < 1:
        parser.error("--rounds and --jobs must be at least 1")
    instrument = Instrument(arguments.program.resolve(), arguments.rounds, arguments.jobs)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        subprocess.run(["clang", "-O2", "-o", "echo_store", HERE / "echo_store.c"], check=True)
        for name, text in FILES.items():
            Path(name).write_text(text)
        print("| figure | median and range, or count |\n|---|--:|")
        for part in arguments.parts or PARTS:
            getattr(instrument, part)()


if __name__ == "__main__":
    main()
