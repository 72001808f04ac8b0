"""Measures what the harness adds to its rows, and prints the table of Documentation/figures.md.

    python3 Benchmarks/overhead.py .build/release/coordbench [--rounds N] [--earlier REVISION] [PART ...]

It needs etcd, redis-server, redis-benchmark and clang. Each ratio is the median over the rounds, with its range. Where
two programs are compared, they take turns. The parts are floor, check, etcd, server, generator and simulator; the last
needs --earlier. That revision is built once, in about ten minutes, and kept in .build/overhead. A program's path will
do too, if it was built with the same optimisations.
"""

import argparse
import csv
import json
import os
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from against_tools import free_port, server, shell

HERE = Path(__file__).resolve().parent
WRITES = "--mix put --value-size 256 --nodes 3 --durability synced"
CONNECTIONS = 50
# Its clients go to the leader, as raft's do.
ETCD = "'etcd[contact=leader]'"
REDIS = ["redis-server", "redis-cli", "redis-benchmark"]
# Each part, which ratios are better in it, and the programs that it needs.
PARTS = {
    "floor": ("lower", ["clang"]),
    "check": ("lower", []),
    "etcd": ("higher", ["etcd"]),
    "server": ("higher", REDIS),
    "generator": ("higher", REDIS),
    "simulator": ("higher", []),
}
# Early revisions don't have these in their manifest, and simulate five times slower without them.
OPTIMISATIONS = "-Xswiftc -cross-module-optimization -Xswiftc -enforce-exclusivity=unchecked"

# What is compared, and the ratio in each round.
Row = tuple[str, list[float]]


@dataclass
class Bench:
    """The measurements, each of which yields rows."""

    # Both programs are quoted for the shell.
    program: str
    earlier: str | None
    rounds: int
    # Whether each trial of the current row was valid.
    validity: list[bool] = field(default_factory=list)

    def run(self, arguments: str, column: str = "throughput_per_s") -> dict[str, float]:
        """A column of one run, by system. A verdict other than `correct` ends the script."""
        flags = "--duration 2s --warm-up 500ms --allow-invalid --format csv --output results"
        lines = shell(f"{self.program} run {arguments} {flags}").splitlines()
        rows = [row for row in csv.DictReader(lines) if row["operation"] == "all"]
        self.validity += [row["valid"] == "true" for row in rows]
        return {row["system"]: float(row[column]) for row in reversed(rows)}

    def in_turn(self, own: Callable[[], float], other: Callable[[], float]) -> list[float]:
        ratios = []
        for number in range(self.rounds):
            before = other() if number % 2 else None
            ratios.append(own() / (before or other()))
        return ratios

    def floor(self) -> Iterator[Row]:
        for system, kind, load in ("raft", "put", WRITES), ("2pc", "transfer", "--mix transfer --durability synced"):
            runs = [self.run(f"{system} {load} --clients 1", "floor_multiple_p50") for _ in range(self.rounds)]
            yield f"`{system}`'s median {kind}, one client, synced, over its floor", [run[system] for run in runs]
        shell(f"clang -O2 -Wall -Werror -pthread -o bare_relay {quoted(HERE / 'bare_relay.c')}")
        yield (
            "`raft`'s median over that of a bare relay in C, with the same messages and syncs",
            self.in_turn(
                lambda: self.run(f"raft {WRITES} --clients 1", "latency_p50_ns")["raft"],
                lambda: float(shell("./bare_relay 2")),
            ),
        )

    def etcd(self) -> Iterator[Row]:
        for depth in 256, 1024:
            load = f"{WRITES} --clients 16 --in-flight {depth // 16}"
            runs = [self.run(f"raft {ETCD} {load}") for _ in range(self.rounds)]
            yield f"`raft` against etcd, {depth:,} synced writes in flight", [run["raft"] / run["etcd"] for run in runs]
        # A grant and its release are two writes.
        users = "--clients 8 --in-flight 8"
        locks = f"raft-lock --durability synced --mix acquire=1,release=1 --key-count 65 --keys conflict:1 {users}"
        yield (
            "`raft-lock`'s grants, 64 users, 1 % on a shared lock, against half of etcd's writes",
            self.in_turn(
                lambda: self.run(f"{locks} --hold 100us")["raft-lock"],
                lambda: self.run(f"{ETCD} {WRITES} {users}")["etcd"] / 2,
            ),
        )

    def server(self) -> Iterator[Row]:
        own, other = free_port(), free_port()
        command = f"{self.program} serve unreplicated --durability memory --client-port {own}"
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
                yield f"the generator, recording a history, against `redis-benchmark -P {depth}` on one Redis", ratios

    def check(self) -> Iterator[Row]:
        shell(f"{quoted(sys.executable)} {quoted(HERE / 'register_history.py')} 1000000 > history.edn")
        command = f"{self.program} check history.edn --model register --format json"
        runs = [json.loads(shell(command)) for _ in range(self.rounds)]
        ratios = [run["readNanoseconds"] / run["judgeNanoseconds"] for run in runs]
        yield "`check` of 1,000,000 plain operations: time to read over time to judge", ratios

    def simulator(self) -> Iterator[Row]:
        def rate(program: str) -> float:
            start = time.monotonic()
            result = json.loads(shell(f"{program} simulate raft --seeds 1..500 --format json"))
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


def quoted(path: Path | str) -> str:
    return shlex.quote(str(path))


def built(revision: str) -> Path:
    """The release build of a revision of this repository."""
    git = f"git -C {quoted(HERE.parent)}"
    commit = shell(f"{git} rev-parse -q --verify --end-of-options {quoted(revision + '^{commit}')} || true").strip()
    if not commit:
        sys.exit(f"error: '{revision}' is neither a program nor a revision")
    program = HERE.parent / ".build" / "overhead" / commit
    if not program.exists():
        print(f"building {revision}", file=sys.stderr)
        program.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=program.parent) as tree:
            shell(f"{git} archive {commit} | tar -x -C {quoted(tree)}")
            shell(f"swift build --package-path {quoted(tree)} -c release --product coordbench {OPTIMISATIONS}")
            Path(tree, ".build/release/coordbench").rename(program)
    return program


def print_tables(bench: Bench, parts: list[str]) -> None:
    heading = None
    for name in parts:
        better = PARTS[name][0]
        for title, ratios in getattr(bench, name)():
            if better != heading:
                print(f"\n| {better} is better | ratio | range | valid trials |\n|---|--:|--:|--:|")
                heading = better
            valid = f"{sum(bench.validity)} of {len(bench.validity)}" if bench.validity else "–"
            bench.validity.clear()
            cells = f"{statistics.median(ratios):.2f} | {min(ratios):.2f} to {max(ratios):.2f} | {valid}"
            print(f"| {title} | {cells} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("parts", nargs="*", metavar="part", default=[])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--earlier", metavar="REVISION")
    arguments = parser.parse_intermixed_args()
    if unknown := set(arguments.parts) - set(PARTS):
        parser.error(f"no part '{min(unknown)}'; there are {', '.join(PARTS)}")
    if arguments.rounds < 1:
        parser.error("--rounds must be at least 1")
    if "simulator" in arguments.parts and not arguments.earlier:
        parser.error("the part 'simulator' needs --earlier")
    parts = [name for name in PARTS if name in (arguments.parts or PARTS)]
    for needed in [arguments.program] + [tool for name in parts for tool in PARTS[name][1]]:
        if not shutil.which(needed):
            parser.error(f"no program '{needed}'")
    earlier = None
    if arguments.earlier and "simulator" in parts:
        given = Path(arguments.earlier)
        earlier = quoted(given.resolve() if given.is_file() else built(arguments.earlier))
    bench = Bench(quoted(Path(shutil.which(arguments.program) or "").resolve()), earlier, arguments.rounds)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        print_tables(bench, parts)


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"error: exit code {error.returncode} from {error.cmd}\n{error.stderr}")
    except KeyboardInterrupt:
        sys.exit(130)
