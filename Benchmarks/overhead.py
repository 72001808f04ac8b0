"""Measures what the harness adds to its rows, and prints the table of Documentation/figures.md.

    python3 Benchmarks/overhead.py .build/release/coordbench [--rounds N] [--earlier REVISION] [PART ...]

It needs etcd, redis-server, redis-benchmark and clang. Each ratio is the median over the rounds, with its range. The
two sides of a ratio take turns. The parts are floor, etcd, server, generator, check and simulator; the last needs
--earlier. That revision is built once, in about ten minutes, and kept in .build/overhead. A program's path will do too,
if it was built with the same optimisations.
"""

import argparse
import csv
import json
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from against_tools import free_port, server, shell

HERE = Path(__file__).resolve().parent
WRITES = "--mix put --value-size 256 --nodes 3 --durability synced"
CONNECTIONS = 50
# Early revisions don't have these in their manifest, and simulate five times slower without them.
OPTIMISATIONS = "-Xswiftc -cross-module-optimization -Xswiftc -enforce-exclusivity=unchecked"

# What is compared, and the ratio in each round.
Row = tuple[str, list[float]]


@dataclass
class Bench:
    """The measurements, each of which yields rows."""

    program: Path
    earlier: Path | None
    rounds: int

    def run(self, arguments: str, column: str = "throughput_per_s") -> dict[str, float]:
        """A column of one run, by system. A verdict other than `correct` ends the script."""
        flags = "--duration 2s --warm-up 500ms --allow-invalid --format csv --output results"
        rows = csv.DictReader(shell(f"'{self.program}' run {arguments} {flags}").splitlines())
        return {row["system"]: float(row[column]) for row in reversed(list(rows)) if row["operation"] == "all"}

    def in_turn(self, own: Callable[[], float], other: Callable[[], float]) -> list[float]:
        ratios = []
        for number in range(self.rounds):
            before = other() if number % 2 else None
            ratios.append(own() / (before or other()))
        return ratios

    def floor(self) -> Iterator[Row]:
        for system, load in ("raft", WRITES), ("2pc", "--mix transfer --durability synced"):
            runs = [self.run(f"{system} {load} --clients 1", "floor_multiple_p50") for _ in range(self.rounds)]
            yield f"`{system}`'s median with one client, synced, over its floor", [run[system] for run in runs]
        shell(f"clang -O2 -Wall -Werror -pthread -o bare_relay '{HERE}/bare_relay.c'")
        yield (
            "`raft`'s median over that of a bare relay in C, with the same messages and syncs",
            self.in_turn(
                lambda: self.run(f"raft {WRITES} --clients 1", "latency_p50_ns")["raft"],
                lambda: float(shell("./bare_relay 2")),
            ),
        )

    def etcd(self) -> Iterator[Row]:
        for depth in 256, 1024:
            runs = [self.run(f"raft etcd {WRITES} --clients 16 --in-flight {depth // 16}") for _ in range(self.rounds)]
            yield f"`raft` against etcd, {depth:,} synced writes in flight", [run["raft"] / run["etcd"] for run in runs]
        # A grant and its release are two writes.
        users = "--clients 8 --in-flight 8"
        locks = f"raft-lock --durability synced --mix acquire=1,release=1 --key-count 65 --keys conflict:1 {users}"
        yield (
            "`raft-lock`'s grants against half of etcd's writes, 64 users",
            self.in_turn(
                lambda: self.run(f"{locks} --hold 100us")["raft-lock"],
                lambda: self.run(f"etcd {WRITES} {users}")["etcd"] / 2,
            ),
        )

    def server(self) -> Iterator[Row]:
        own, other = free_port(), free_port()
        command = f"'{self.program}' serve unreplicated --durability memory --client-port {own}"
        with server(command, f"redis-cli -p {own} ping"), redis(other):
            for depth in 1, 16:
                ratios = self.in_turn(partial(redis_benchmark, own, depth), partial(redis_benchmark, other, depth))
                yield f"`unreplicated` in memory against Redis, under `redis-benchmark -P {depth}`", ratios

    def generator(self) -> Iterator[Row]:
        port = free_port()

        def rate(depth: int) -> float:
            load = f"--mix put --value-size 256 --clients {CONNECTIONS} --in-flight {depth}"
            return next(iter(self.run(f"--connect 127.0.0.1:{port} {load}").values()))

        with redis(port):
            for depth in 1, 16:
                ratios = self.in_turn(partial(rate, depth), partial(redis_benchmark, port, depth))
                yield f"the generator, with judging, against `redis-benchmark -P {depth}` on one Redis", ratios

    def check(self) -> Iterator[Row]:
        shell(f"'{sys.executable}' '{HERE}/register_history.py' 1000000 > history.edn")
        command = f"'{self.program}' check history.edn --model register --format json"
        runs = [json.loads(shell(command)) for _ in range(self.rounds)]
        ratios = [run["readNanoseconds"] / run["judgeNanoseconds"] for run in runs]
        yield "`check` of 1,000,000 operations: time to read over time to judge", ratios

    def simulator(self) -> Iterator[Row]:
        def rate(program: Path) -> float:
            start = time.monotonic()
            result = json.loads(shell(f"'{program}' simulate raft --seeds 1..500 --format json"))
            return float(result["steps"]) / (time.monotonic() - start)

        if not self.earlier:
            print("The simulator's row is left out: it needs --earlier.", file=sys.stderr)
            return
        ratios = self.in_turn(partial(rate, self.program), partial(rate, self.earlier))
        yield "checked steps a second of `simulate raft`, over the earlier build's", ratios


def redis(port: int) -> AbstractContextManager[None]:
    return server(f"redis-server --bind 127.0.0.1 --port {port} --save ''", f"redis-cli -p {port} ping")


def redis_benchmark(port: int, depth: int) -> float:
    load = f"-c {CONNECTIONS} -P {depth} -n {150_000 if depth == 1 else 1_200_000} -r 1000 -d 256 -t set"
    return float(next(csv.reader(shell(f"redis-benchmark -p {port} {load} --csv").splitlines()[-1:]))[1])


def built(revision: str) -> Path:
    """The release build of a revision of this repository."""
    git = f"git -C '{HERE.parent}'"
    commit = shell(f"{git} rev-parse --verify --end-of-options {shlex.quote(revision + '^{commit}')}").strip()
    program = HERE.parent / ".build" / "overhead" / commit
    if not program.exists():
        print(f"building {revision}", file=sys.stderr)
        program.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=program.parent) as tree:
            shell(f"{git} archive {commit} | tar -x -C '{tree}'")
            shell(f"swift build --package-path '{tree}' -c release --product coordbench {OPTIMISATIONS}")
            Path(tree, ".build/release/coordbench").rename(program)
    return program


def main() -> None:
    names = ["floor", "etcd", "server", "generator", "check", "simulator"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("parts", nargs="*", metavar="part")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--earlier", metavar="REVISION")
    arguments = parser.parse_intermixed_args()
    if unknown := set(arguments.parts) - set(names):
        parser.error(f"no part '{min(unknown)}'; there are {', '.join(names)}")
    if arguments.rounds < 1:
        parser.error("--rounds must be at least 1")
    if "simulator" in arguments.parts and not arguments.earlier:
        parser.error("the part 'simulator' needs --earlier")
    if not arguments.program.is_file():
        parser.error(f"no program '{arguments.program}'")
    earlier = None
    if arguments.earlier:
        earlier = Path(arguments.earlier).resolve() if Path(arguments.earlier).is_file() else built(arguments.earlier)
    bench = Bench(arguments.program.resolve(), earlier, arguments.rounds)
    print("| | ratio | range |\n|---|--:|--:|")
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        for name in arguments.parts or names:
            for title, ratios in getattr(bench, name)():
                cells = f"{statistics.median(ratios):.2f} | {min(ratios):.2f} to {max(ratios):.2f}"
                print(f"| {title} | {cells} |", flush=True)


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"error: exit code {error.returncode} from {error.cmd}\n{error.stderr}")
