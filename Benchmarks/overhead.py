"""Measures what the harness adds to its rows, and prints a table of ratios.

    python3 Benchmarks/overhead.py .build/release/coordbench [--rounds N] [--earlier REVISION] [PART ...]

It needs etcd, h2load, redis-server, redis-benchmark and clang. Each ratio is the median over the rounds, with its
range. Where two programs are compared, they take turns. With three rounds, all parts take about six minutes:

    floor      raft's and 2pc's latency, against their messages and syncs alone
    check      the time to read a history, against the time to judge it
    processor  the generator's processor time, against redis-benchmark's
    relay      raft's synced writes under load, against their messages and syncs alone
    etcd       raft against etcd
    server     unreplicated against Redis
    generator  the generator's rate, against redis-benchmark's
    simulator  its steps a second, against an earlier build's

It starts its own servers. For a run on yours, see the column generator_cpu_us_per_op of results.csv.

--earlier adds a column for another revision, and the part simulator needs it. That revision is built once, in about ten
minutes, and kept in .build/overhead. A program's path will do too, if it was built with the same optimisations.
"""

import argparse
import csv
import json
import os
import re
import resource
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from against_tools import KEY, PUT_MESSAGE, VALUE, free_port, h2load, server, shell
from against_tools import redis as redis_cluster

HERE = Path(__file__).resolve().parent
WRITES = "--mix put --value-size 256 --nodes 3 --durability synced"
CONNECTIONS = 50
# The requests of redis-benchmark, by the depth of its pipeline.
REQUESTS = {1: 150_000, 16: 1_200_000}
# Its clients go to the leader, as raft's do.
ETCD = "'etcd[contact=leader]'"
REDIS = ["redis-server", "redis-cli", "redis-benchmark"]
# Each part, which ratios are better in it, and the programs that it needs.
PARTS = {
    "floor": ("lower", ["clang"]),
    "check": ("lower", []),
    "processor": ("lower", REDIS),
    "relay": ("higher", ["clang"]),
    "etcd": ("higher", ["etcd", "etcdctl", "h2load"]),
    "server": ("higher", REDIS),
    "generator": ("higher", REDIS),
    "simulator": ("higher", []),
}
# Early revisions don't have these in their manifest, and simulate five times slower without them.
OPTIMISATIONS = "-Xswiftc -cross-module-optimization -Xswiftc -enforce-exclusivity=unchecked"

# One measurement of a build of coordbench, which is quoted for the shell.
Measure = Callable[[str], float]
# What is compared, and how one ratio is measured.
Row = tuple[str, Measure]


@dataclass
class Bench:
    """The measurements, each of which yields rows. A row's servers run until the next row is asked for."""

    earlier: str | None
    # The rows of the current measurement's trials.
    trials: list[dict[str, str]] = field(default_factory=list)
    is_other_first: bool = False

    def run(self, program: str, arguments: str, column: str = "throughput_per_s") -> float:
        """A column of one trial. A verdict other than `correct` ends the script."""
        row = run_trials(f"{program} run {arguments} --duration 2s --warm-up 500ms")[0]
        self.trials.append(row)
        return float(row[column])

    def trial(self, arguments: str, column: str = "throughput_per_s") -> Measure:
        return partial(self.run, arguments=arguments, column=column)

    def over(self, own: Measure, other: Measure) -> Measure:
        def ratio(program: str) -> float:
            before = other(program) if self.is_other_first else None
            return own(program) / (before or other(program))

        return ratio

    def floor(self) -> Iterator[Row]:
        for system, kind, load in ("raft", "put", WRITES), ("2pc", "transfer", "--mix transfer --durability synced"):
            multiple = self.trial(f"{system} {load} --clients 1", "floor_multiple_p50")
            yield f"`{system}`'s median {kind}, one client, synced, over its floor", multiple
        build_relay()
        median = self.trial(f"raft {WRITES} --clients 1", "latency_p50_ns")
        yield (
            "`raft`'s median over that of a bare relay in C, with the same messages and syncs",
            self.over(median, lambda _: float(shell("./bare_relay 2"))),
        )

    def check(self) -> Iterator[Row]:
        def ratio(program: str) -> float:
            run = json.loads(shell(f"{program} check history.edn --model register --format json"))
            return float(run["readNanoseconds"] / run["judgeNanoseconds"])

        shell(f"{quoted(sys.executable)} {quoted(HERE / 'register_history.py')} 1000000 > history.edn")
        yield "`check` of 1,000,000 operations: time to read over time to judge", ratio
        shell("""sed -i 's/}$/, :node "n1", :error :none}/' history.edn""")
        yield "the same with `:node` and `:error` in each event", ratio

    def processor(self) -> Iterator[Row]:
        port = free_port()

        def tool(_: str) -> float:
            before = children_seconds()
            redis_benchmark(port, 16)
            return (children_seconds() - before) / REQUESTS[16] * 1e6

        with redis(port):
            own = self.trial(redis_load(port, 16), "generator_cpu_us_per_op")
            yield (
                "the generator's processor time for a write over that of `redis-benchmark -P 16`",
                self.over(own, tool),
            )

    def relay(self) -> Iterator[Row]:
        build_relay()
        for depth in 256, 1024:
            own = self.trial(f"raft {WRITES} --clients 16 --in-flight {depth // 16}")
            other = partial(relay_rate, depth=depth)
            yield f"`raft` against the bare relay, {depth:,} synced writes in flight", self.over(own, other)

    def etcd(self) -> Iterator[Row]:
        for depth in 256, 1024:
            own = self.trial(f"raft {WRITES} --clients 16 --in-flight {depth // 16}")
            other = partial(etcd_rate, streams=depth // 16)
            yield f"`raft` against etcd under `h2load`, {depth:,} synced writes in flight", self.over(own, other)
        # A grant and its release are two writes.
        users = "--clients 8 --in-flight 8"
        locks = f"raft-lock --durability synced --mix acquire=1,release=1 --key-count 65 --keys conflict:1 {users}"
        yield (
            "`raft-lock`'s grants, 64 users, 1 % on a shared lock, against half of etcd's writes",
            self.over(self.trial(f"{locks} --hold 100us"), lambda own: self.run(own, f"{ETCD} {WRITES} {users}") / 2),
        )

    def server(self) -> Iterator[Row]:
        port = free_port()

        def served(program: str, depth: int) -> float:
            own = free_port()
            command = f"{program} serve unreplicated --durability memory --client-port {own}"
            with server(command, f"redis-cli -p {own} ping"):
                return redis_benchmark(own, depth)

        with redis(port):
            for depth in 1, 16:
                yield (
                    f"`unreplicated` in memory against Redis, under `redis-benchmark -P {depth}`",
                    self.over(partial(served, depth=depth), ignoring(partial(redis_benchmark, port, depth))),
                )

    def generator(self) -> Iterator[Row]:
        port = free_port()
        with redis(port):
            for depth in 1, 16:
                yield (
                    f"the generator's rate over that of `redis-benchmark -P {depth}`, on one Redis",
                    self.over(self.trial(redis_load(port, depth)), ignoring(partial(redis_benchmark, port, depth))),
                )
        with ExitStack() as servers:
            case = redis_cluster(servers)[0]
            own = self.trial(f"{case.arguments} --clients 16")
            yield (
                "the generator's rate over that of `redis-benchmark`, on a Redis Cluster with 16 clients",
                self.over(own, lambda _: case.tool(16)[0]),
            )

    def simulator(self) -> Iterator[Row]:
        def rate(program: str) -> float:
            start = time.monotonic()
            result = json.loads(shell(f"{program} simulate raft --seeds 1..300 --format json"))
            return float(result["steps"]) / (time.monotonic() - start)

        if not self.earlier:
            print("The simulator's row is left out: it needs --earlier.", file=sys.stderr)
            return
        earlier = ignoring(partial(rate, self.earlier))
        yield "checked steps a second of `simulate raft`, over the earlier build's", self.over(rate, earlier)


def ignoring(measure: Callable[[], float]) -> Measure:
    """A measurement in which the build has no part."""
    return lambda _: measure()


def build_relay() -> None:
    shell(f"clang -O2 -Wall -Werror -pthread -o bare_relay {quoted(HERE / 'bare_relay.c')}")


def relay_rate(_: str, depth: int) -> float:
    return float(shell(f"./bare_relay 2 {depth}"))


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def etcd_rate(_: str, streams: int) -> float:
    """The writes a second of three new members. All of h2load's 16 connections go to the leader."""
    members = [(f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}") for _ in range(3)]
    cluster = ",".join(f"m{number}={peer}" for number, (_, peer) in enumerate(members))
    status = f"etcdctl --endpoints {','.join(url for url, _ in members)} endpoint status -w json"
    with tempfile.TemporaryDirectory(dir=".") as folder, ExitStack() as servers:
        for number, (url, peer) in enumerate(members):
            flags = f"--name m{number} --data-dir {folder}/{number} --initial-cluster {cluster}"
            flags += f" --listen-client-urls {url} --advertise-client-urls {url}"
            flags += f" --listen-peer-urls {peer} --initial-advertise-peer-urls {peer}"
            servers.enter_context(server(f"etcd {flags}", status if number == 2 else "true"))
        answers = json.loads(shell(status))
        leader = next(one for one in answers if one["Status"]["leader"] == one["Status"]["header"]["member_id"])
        return h2load(leader["Endpoint"], "Put", PUT_MESSAGE, f"-m {streams} --warm-up-time 500ms")(16)[0]


def redis(port: int) -> AbstractContextManager[None]:
    return server(f"redis-server --bind 127.0.0.1 --port {port} --save ''", f"redis-cli -p {port} ping")


def redis_load(port: int, depth: int) -> str:
    return f"--connect 127.0.0.1:{port} --mix put --value-size 256 --clients {CONNECTIONS} --in-flight {depth}"


def redis_benchmark(port: int, depth: int) -> float:
    """Its keys are as long as the generator's."""
    command = f"SET {KEY[:12]}__rand_int__ {VALUE}"
    load = f"-c {CONNECTIONS} -P {depth} -n {REQUESTS[depth]} -r 1000 --csv {command}"
    return float(next(csv.reader(shell(f"redis-benchmark -p {port} {load}").splitlines()[-1:]))[1])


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


def marks(row: dict[str, str]) -> set[str]:
    """The marks that make a trial invalid."""
    found = set(re.findall(r"(?:^|; )([a-z][a-z -]+): ", row["notes"]))
    return set() if row["valid"] == "true" else found - {"too few samples", "noise unchecked"}


def run_trials(command: str, output: str = "results") -> list[dict[str, str]]:
    """The trials of a run. They must be correct, and may only have the marks that a busy machine gives."""
    lines = shell(f"{command} --format csv --output {output} || [ $? -eq 5 ]").splitlines()
    rows = [row for row in csv.DictReader(lines) if row["operation"] == "all"]
    for row in rows:
        if row["verdict"] != "correct" or marks(row) - {"noisy host", "not steady", "generator-limited"}:
            sys.exit(f"error: {row['variant']} is {row['verdict']} ({row['notes']}) in: {command}")
    return rows


def valid(rows: list[dict[str, str]]) -> list[dict[str, str]]:
    return [row for row in rows if row["valid"] == "true"]


def valid_trials(rows: list[dict[str, str]]) -> str:
    """How many trials were valid, and the marks of the others."""
    words = ", ".join(sorted({mark for row in rows for mark in marks(row)}))
    return f"{len(valid(rows))} of {len(rows)}" + (f" ({words})" if words else "")


def cells(bench: Bench, measure: Measure, programs: list[str], rounds: int) -> list[str]:
    """For each program the median and range of its valid rounds, and the valid trials. The programs take turns."""
    ratios: list[list[float]] = [[] for _ in programs]
    trials: list[list[dict[str, str]]] = [[] for _ in programs]
    for number in range(rounds):
        for place, program in enumerate(programs):
            bench.trials, bench.is_other_first = trials[place], number % 2 == 1
            earlier = len(bench.trials)
            ratio = measure(program)
            if valid(bench.trials[earlier:]) == bench.trials[earlier:]:
                ratios[place].append(ratio)
    return [*map(median_and_range, ratios), valid_trials(trials[0]) if trials[0] else "–"]


def median_and_range(ratios: list[float]) -> str:
    if not ratios:
        return "–"
    spread = f" ({min(ratios):.2f} to {max(ratios):.2f})" if len(ratios) > 1 else ""
    return f"{statistics.median(ratios):.2f}{spread}"


def print_tables(bench: Bench, program: str, parts: list[str], rounds: int) -> None:
    programs = [program, *filter(None, [bench.earlier])]
    columns = [*(["this build", "earlier"] if bench.earlier else ["ratio"]), "valid trials"]
    heading = None
    for name in parts:
        for title, measure in getattr(bench, name)():
            if PARTS[name][0] != heading:
                heading = PARTS[name][0]
                print(f"\n| {heading} is better | {' | '.join(columns)} |\n|---|{'--:|' * len(columns)}")
            print(f"| {title} | {' | '.join(cells(bench, measure, programs, rounds))} |", flush=True)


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
    if arguments.earlier:
        given = Path(arguments.earlier)
        earlier = quoted(given.resolve() if given.is_file() else built(arguments.earlier))
    program = quoted(Path(shutil.which(arguments.program) or "").resolve())
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        print_tables(Bench(earlier), program, parts, arguments.rounds)


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"error: exit code {error.returncode} from {error.cmd}\n{error.stderr}")
    except KeyboardInterrupt:
        sys.exit(130)
