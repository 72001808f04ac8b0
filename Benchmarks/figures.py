"""Measures the project's figures on this machine, and rewrites their page, the README's table and results/example.

    python3 Benchmarks/figures.py .build/release/coordbench

It takes about a quarter of an hour on a quiet machine. It needs etcd, ZooKeeper, Consul, PostgreSQL and Redis, and the
tools of overhead.py. With Chromium, it also renews the README's picture.
"""

import argparse
import contextlib
import io
import os
import re
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import overhead
from against_tools import shell

ROOT = Path(__file__).resolve().parent.parent
REPETITIONS = 3
MOST_RUNS = 2
# Their clients go to the leader, as those of raft do.
ETCD, CONSUL = overhead.ETCD, "'consul[contact=leader]'"


@dataclass(frozen=True)
class Column:
    title: str
    metric: str
    # The metric is divided by this.
    scale: float = 1


@dataclass(frozen=True)
class Section:
    title: str
    remark: str
    # The arguments of `coordbench run`.
    arguments: str
    columns: tuple[Column, ...]


RATE = Column("operations a second", "throughput_per_s")
MEDIAN = Column("median, ms", "latency_p50_ns", 1e6)
TAIL = Column("p99, ms", "latency_p99_ns", 1e6)
OUTAGE = Column("without service, ms", "outage_max_ns", 1e6)

MANY = Section(
    "Many writes at a time",
    "256 writes are in flight. Nodes keep their logs in memory.",
    "unreplicated raft zab multi-paxos sharded-db --mix put --clients 16 --in-flight 16 --duration 2s",
    (RATE, TAIL),
)
ONE = Section(
    "One synced write at a time",
    "The disk decides most of this.",
    "unreplicated raft --durability synced --mix put --clients 1 --duration 2s",
    (MEDIAN, TAIL),
)
REAL = Section(
    "Real systems",
    "16 clients read and write at the leader. The products do more than `raft`.\n"
    "ZooKeeper has less to do than etcd and Consul, since its reads ask no quorum. PostgreSQL doesn't replicate.",
    f"{ETCD} 'zookeeper[contact=leader]' {CONSUL} postgresql raft --durability synced --duration 3s",
    (RATE, TAIL),
)
FAILOVER = Section(
    "A killed leader",
    "This mostly shows each system's default timeouts.",
    f"{ETCD} {CONSUL} raft --durability synced --timeout 500ms --duration 6s --fault '1s kill leader'",
    (OUTAGE,),
)
BYZANTINE = Section(
    "Byzantine agreement",
    "`raft` is the baseline, and tolerates only crashes. The others check signatures, all on the same processors.\n"
    "The load has fewer connections than in the first table.",
    "raft pbft hotstuff --nodes 4 --mix put --clients 4 --in-flight 64 --duration 2s",
    (RATE,),
)
ISOLATION = Section(
    "Isolation levels",
    "16 clients run transactions on 64 keys. The rate counts commits.\nPlain `mvcc` has snapshot isolation.",
    "'mvcc[level=read-committed]' mvcc 'mvcc[level=serializable]' --nodes 1 --duration 2s",
    (RATE,),
)
SECTIONS = (MANY, ONE, REAL, FAILOVER, BYZANTINE, ISOLATION)

# A section's trials, by their variant.
Trials = dict[str, list[dict[str, str]]]


def measure(program: str, section: Section) -> Trials:
    """It runs again if a system has no valid trial."""
    print(section.title, file=sys.stderr)
    trials: Trials = {}
    for _ in range(MOST_RUNS):
        for row in overhead.run_trials(f"{program} run {section.arguments} --repetitions {REPETITIONS}"):
            trials.setdefault(row["variant"], []).append(row)
        if all(map(overhead.valid, trials.values())):
            break
    return trials


def number(value: float) -> str:
    """Three digits."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def values(rows: list[dict[str, str]], column: Column) -> list[float]:
    return [float(row[column.metric]) / column.scale for row in overhead.valid(rows) if row[column.metric]]


def cell(rows: list[dict[str, str]], column: Column) -> str:
    found = values(rows, column)
    if len(found) < 2:
        return number(found[0]) if found else "–"
    return f"{number(statistics.median(found))} ({number(min(found))} to {number(max(found))})"


def table(section: Section, trials: Trials) -> str:
    lines = [f"## {section.title}", "", section.remark, "", "```sh", f"coordbench run {section.arguments}", "```", ""]
    lines.append("| system | nodes | " + " | ".join(column.title for column in section.columns) + " | valid trials |")
    lines.append("|---|" + "--:|" * (len(section.columns) + 2))
    for variant, rows in trials.items():
        cells = [cell(rows, column) for column in section.columns]
        lines.append(f"| `{variant}` | {rows[0]['nodes']} | {' | '.join(cells)} | {overhead.valid_trials(rows)} |")
    return "\n".join(lines)


def harness(program: str) -> str:
    parts = ["floor", "processor", "generator"]
    with contextlib.redirect_stdout(io.StringIO()) as tables:
        overhead.print_tables(overhead.Bench(earlier=None), program, parts, REPETITIONS)
    return (
        "## What the harness adds\n\n"
        "Each figure is a ratio, and two programs take turns. The *floor* is the time of an operation's "
        "messages and syncs alone.\nWhere a range includes 1, neither side was shown to be faster.\n"
        "The generator records a history, which `redis-benchmark` doesn't.\n\n"
        f"```sh\npython3 Benchmarks/overhead.py .build/release/coordbench {' '.join(parts)}\n```\n"
        + tables.getvalue().rstrip()
    )


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    name = re.sub(r"\((R|TM)\)| CPU| Processor", "", model[1]) if model else "unknown"
    return f"{len(os.sched_getaffinity(0))} processors ({name})"


def versions() -> str:
    commands = {
        "etcd": "etcd --version",
        "ZooKeeper": "dpkg-query -W -f '${Version}' libzookeeper-java",
        "Consul": "consul version",
        "PostgreSQL": "psql --version",
        "Redis": "redis-server --version",
    }
    found = {name: re.search(r"\d+\.\d+", shell(f"{command} || true")) for name, command in commands.items()}
    return ", ".join(f"{name} {version[0]}" for name, version in found.items() if version)


def headlines(results: dict[Section, Trials]) -> str:
    def median(section: Section, system: str, column: Column) -> str:
        rows = next(rows for rows in results[section].values() if rows[0]["system"] == system)
        if not values(rows, column):
            sys.exit(f"error: {system} had no valid trial in '{section.title}'; try on a quieter machine")
        return number(statistics.median(values(rows, column)))

    def pair(section: Section, column: Column) -> str:
        return f"{median(section, 'raft', column)} and {median(section, 'etcd', column)}"

    return f"""These are from [one run](Documentation/figures.md) on {machine()}, with three nodes.

| measurement | result |
|---|---|
| Raft in memory, 256 writes in flight | {median(MANY, "raft", RATE)} writes a second |
| Raft, one synced write at a time | {median(ONE, "raft", MEDIAN)} ms |
| Raft and etcd, synced, 16 clients | {pair(REAL, RATE)} operations a second |
| Raft and etcd, after the leader is killed | {pair(FAILOVER, OUTAGE)} ms without service |

Raft is this project's bare algorithm, and etcd does more. The last row mostly shows their default election timeouts.
"""


def write_example(program: str) -> None:
    example = ROOT / "results/example"
    example.mkdir(exist_ok=True)
    # Its summary shows any mark.
    shell(f"{program} run tour --output tour || [ $? -eq 5 ]")
    origin = f"`coordbench run tour` measured this on {time.strftime('%Y-%m-%d')}, on {machine()}."
    summary = Path("tour/summary.md").read_text()
    (example / "summary.md").write_text(f"<!-- Generated by Benchmarks/figures.py. -->\n{summary}\n{origin}\n")
    shutil.copyfile("tour/tables/trials.csv", example / "trials.csv")
    if shutil.which("chromium"):
        picture = shlex.quote(str(ROOT / "Documentation/images/report.png"))
        flags = "--headless --no-sandbox --disable-background-networking --hide-scrollbars --user-data-dir=profile"
        shell(f"chromium {flags} --window-size=1160,1170 --screenshot={picture} tour/report.html")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--example", action="store_true", help="write only results/example and the picture")
    arguments = parser.parse_args()
    program = shlex.quote(str(arguments.program.resolve()))
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        os.chdir(folder)
        write_example(program)
        if arguments.example:
            return
        version = shell(f"{program} --version").strip()
        head = f"""<!-- Generated by Benchmarks/figures.py. -->
# Figures

`Benchmarks/figures.py` measured these on {time.strftime("%Y-%m-%d")}, with coordbench {version}.
All servers and the load shared {machine()}, and a disk with {shell("findmnt -no FSTYPE -T .").split()[0]}.
The servers were {versions()}.

Each figure is the median of the [valid](trust.md#validity) trials, with their range. Every verdict was `correct`.
Your machine will give other figures, so compare within a table.
The script adds `--repetitions {REPETITIONS}` to each `run`."""
        results = {section: measure(program, section) for section in SECTIONS}
        blocks = [head, *(table(section, trials) for section, trials in results.items()), harness(program)]
    (ROOT / "Documentation/figures.md").write_text("\n\n".join(blocks) + "\n")
    readme = ROOT / "README.md"
    marked = r"(?s)(?<=<!-- figures -->\n).*(?=<!-- end of figures -->)"
    readme.write_text(re.sub(marked, lambda _: headlines(results), readme.read_text()))


if __name__ == "__main__":
    try:
        main()
    except subprocess.CalledProcessError as error:
        sys.exit(f"error: exit code {error.returncode} from {error.cmd}\n{error.stderr}")
    except KeyboardInterrupt:
        sys.exit(130)
