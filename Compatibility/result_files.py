"""Results, baselines, scenarios and gates of a release, and what any later revision must make of them."""

from __future__ import annotations

import csv
import io
import shutil
from pathlib import Path

from program import Program

SYSTEMS = ["raft", "lock-server", "2pc", "ttas", "ring"]
GATE = """
checks:
  - {name: costs, kind: exact, systems: raft, nodes: 3, require: [messages_per_op == audit, bytes_per_op == baseline]}
  - {name: old, kind: stored, require: [verdict == correct]}
"""
# The columns whose meaning no correction has changed.
STABLE_COLUMNS = ["system", "operation", "nodes", "clients", "completed", "latency_p50_ns", "latency_max_ns", "verdict"]


def write(program: Program, folder: Path) -> None:
    """Lets a release write results into a folder, and adds the files that it shipped."""
    for pattern in (
        "Benchmarks/Scenarios/*.yaml",
        "Benchmarks/Gates/*.yaml",
        "results/baseline/*",
        "results/*-rates/*",
    ):
        for file in program.checkout.glob(pattern):
            place = folder / ("rates" if "rates" in file.parent.name else file.parent.name.lower())
            place.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, place)
    (folder / "gate.yaml").write_text(GATE)
    (folder / "stale-read.edn").write_text((program.checkout / "Documentation/examples/stale-read.edn").read_text())
    for words in (
        ["run", *SYSTEMS, "--output", "run"],
        ["run", *SYSTEMS, "--output", "later"],
        ["run", "raft", "--rate", "500", "--fault", "2s kill leader", "--output", "fault"],
        ["compare", "raft", "unreplicated", "--output", "comparison"],
    ):
        ended = program.run(*words, folder=folder)
        assert ended.returncode in (0, 5), ended.stderr
    # Everything else is made from the records.
    for results in ("run", "later", "fault", "comparison"):
        for entry in (folder / results).iterdir():
            if entry.name not in ("run.json", "trials", "results.csv"):
                shutil.rmtree(entry) if entry.is_dir() else entry.unlink()


def check(program: Program, folder: Path) -> list[str]:
    """Reads a release's files and returns what went wrong."""
    faults = []
    commands = [["run", str(file), "--dry-run"] for file in sorted(folder.glob("scenarios/*"))]
    commands += [["baseline", "show", "--baseline", "baseline"], ["calibrate", "--report", "rates", "--runs", "1"]]
    for words in commands:
        ended = program.run(*words, folder=folder)
        if ended.returncode != 0:
            faults.append(f"{' '.join(words)} ends with {ended.returncode}: {ended.stderr}")
    for gate in sorted(folder.glob("gates/*")):
        # The results are looked for after the gate has been read, and before anything is simulated.
        ended = program.run("gate", str(gate), "--baseline", "baseline", "--output", "/dev/null/gate", folder=folder)
        if ended.returncode != 73:
            faults.append(f"{gate.name} isn't read: {ended.stderr}")
    for results in ("run", "fault"):
        now = rows(program.run("report", results, "--format", "csv", folder=folder).stdout)
        if now != rows((folder / results / "results.csv").read_text()):
            faults.append(f"the rows of {results} have changed: {now}")
    return faults


def rows(text: str) -> list[list[str]]:
    """The stable cells of the rows that stand for one kind of operation."""
    table = [[row[name] for name in STABLE_COLUMNS] for row in csv.DictReader(io.StringIO(text))]
    return [row for row in table if row[1] != "all"]
