"""Data folders that a release wrote, and the answers that any later revision must give from them."""

from __future__ import annotations

import json
import shutil
import tempfile
import time
from pathlib import Path
from typing import Any

import loads
import transactions
from loads import Load
from program import Cluster, Program

SPECIAL_LOADS: dict[str, Load] = {
    "zookeeper-recipe": loads.store("CREATE {} {} 0"),
    "etcd-recipe": loads.store("PUT {} {}"),
    "redis-lock": loads.redis_locks,
    "redlock": loads.redis_locks,
    "pbft": loads.ledger,
    "hotstuff": loads.ledger,
    "sharded-store": loads.members,
    "sharded-db": loads.partitions,
    "sharded-db-scan": loads.ranges,
    "sharded-db-txn": transactions.lists(transactions.at_primary_key, "read-database"),
    "percolator": transactions.lists(transactions.at_primary_shard, "read-store"),
}
LOADS: dict[str, Load] = {
    "key-value": loads.key_value,
    "lock": loads.locks,
    "bank": loads.bank,
    "payments": loads.payments,
    "files": loads.files,
    "transactions": transactions.lists(transactions.by_coordinator, "read-store"),
}
# Each system gets those of these options that it has, so that a small load leaves snapshots and several blocks,
# and is rarely interrupted.
OPTIONS = ("snapshot-bytes=4096", "checkpoint=10", "block-bytes=256", "election-ms=1000", "lifetime=60000")
# Questions that have no effect, or the same one each time.
REPEATABLE = ("GET", "BALANCES", "RANGE", "INFO", "FS.", *transactions.READS)


def samples(program: Program, systems: list[dict[str, Any]]) -> dict[str, tuple[str, Load]]:
    """The variant and the load of each sample, by name. A system that stores data and has no load is an error."""
    found: dict[str, tuple[str, Load]] = {
        "2pc-in-doubt": ("2pc[checkpoint=10,vote-timeout=60000]", loads.bank_in_doubt)
    }
    for system in systems:
        name, known = system["name"], [option["name"] for option in system["options"]]
        if system["subject"] == "cluster" and stores(program, name):
            options = ",".join(option for option in OPTIONS if option.split("=")[0] in known)
            found[name] = (
                f"{name}[{options}]" if options else name,
                SPECIAL_LOADS.get(name) or LOADS[system["service"]],
            )
    return found


def stores(program: Program, system: str) -> bool:
    """Whether a system has nodes of its own with logs. No node starts, because the last flag is always refused."""
    with tempfile.TemporaryDirectory() as name:
        refusal = program.run("serve", system, "--data", "data", "--replace", "9999", folder=Path(name)).stderr
    return "has no nodes to start" not in refusal and "keeps nothing on disk" not in refusal


def write(program: Program, variant: str, load: Load, folder: Path) -> None:
    """Lets a release write a sample, and checks that the release itself gives the answers from it."""
    data = folder / "data"
    for attempts_left in reversed(range(5)):
        try:
            with program.serve(variant, "--data", str(data)) as cluster:
                questions = load(cluster)
            break
        except ConnectionError:
            # On a busy machine a leader may change, and leave the outcome of a write unknown.
            if not attempts_left:
                raise
            shutil.rmtree(data)
    for spare in data.glob("node-*/spare*"):
        spare.unlink()
    (folder / "answers.json").write_text(json.dumps({"system": variant.split("[")[0], "answers": questions}))
    copy = shutil.copytree(folder, folder.with_name(f"{folder.name}.copy"))
    try:
        faults = check(program, copy)
    finally:
        shutil.rmtree(copy)
    assert not faults, faults


def check(program: Program, folder: Path) -> list[str]:
    """Serves a sample and returns the answers that are wrong."""
    sample = json.loads((folder / "answers.json").read_text())
    faults = []
    with program.serve(sample["system"], "--data", str(folder / "data"), "--durability", "buffered") as cluster:
        # Transactions in doubt are decided, and replicas catch up, some time after the start.
        deadline = time.monotonic() + 30
        for command, expected in sample["answers"]:
            while not matches(answer := ask(cluster, command), expected) and time.monotonic() < deadline:
                if not command.startswith(REPEATABLE) and answer != "+ABORTED unavailable":
                    break
                time.sleep(0.05)
            if not matches(answer, expected):
                faults.append(f"{command} gives {answer!r}, not {expected!r}")
    return faults


def ask(cluster: Cluster, question: str) -> Any:
    name, _, key = question.partition(" ")
    return transactions.READS[name](cluster, int(key)) if name in transactions.READS else cluster.ask(question)


def matches(answer: Any, expected: Any) -> bool:
    if not isinstance(expected, dict):
        return bool(answer == expected)
    if "word" in expected:
        return isinstance(answer, str) and expected["word"] in answer.split()
    if not isinstance(answer, list):
        return False
    return bool(answer[0] > expected["above"] if "above" in expected else answer[0] == expected["first"])
