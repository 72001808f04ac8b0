"""Data folders that a release wrote, and the answers that any later revision must give from them."""

from __future__ import annotations

import json
import os
import shutil
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from program import Cluster, Connection, Program

# A command and its answer. The answer `{"above": n}` stands for a fencing token that is higher than n.
Question = tuple[str, Any]
Load = Callable[[Cluster], list[Question]]


def key_value(cluster: Cluster) -> list[Question]:
    """Overwritten and deleted keys, and a session's answers, with enough writes for several snapshots."""
    questions: list[Question] = []
    cluster.ask("SET word text")
    # The first tick of revision 9730b2a, five seconds after the start, ends all sessions.
    time.sleep(6)
    cluster.ask("SET word text")
    session = cluster.ask("SESSION.OPEN")
    if isinstance(session, int):
        for number, command in enumerate(["SET a 1", "INCR count", "INCR word"], 1):
            stamped = f"SESSION {session} {number} 1 {command}"
            questions.append((stamped, cluster.ask(stamped)))
        questions.append(("GET count", "1"))
    values: dict[str, str | None] = {}
    for number in range(200):
        key = f"key{number % 40}"
        values[key] = f"{number}-" + "v" * 100
        assert cluster.ask(f"SET {key} {values[key]}") == "+OK"
    for key in ("key3", "key39"):
        if isinstance(cluster.ask(f"DEL {key}"), int):
            values[key] = None
    return questions + [(f"GET {key}", value) for key, value in values.items()]


def locks(cluster: Cluster) -> list[Question]:
    token = 0
    for _ in range(100):
        token = cluster.ask("LOCK door ann 200")[0]
        cluster.ask(f"UNLOCK door ann {token}")
    return [("LOCK door bob 200", {"above": token})]


def redis_locks(cluster: Cluster) -> list[Question]:
    assert cluster.ask("SET door ann NX PX 100") == "+OK"
    cluster.ask("DEL door")
    return [("GET door", None), ("SET door bob NX PX 100", "+OK")]


def store(write: str) -> Load:
    def load(cluster: Cluster) -> list[Question]:
        for number in range(100):
            cluster.ask(write.format(f"/key{number}", "v" * 100))
        reads = [f"GET /key{number}" for number in range(0, 100, 9)]
        assert all("v" * 100 in cluster.ask(read) for read in reads)
        return [(read, cluster.ask(read)) for read in reads]

    return load


def bank(cluster: Cluster) -> list[Question]:
    """Transfers within and between participants, one that is refused, and several checkpoints."""
    assert cluster.ask("OPEN 0 30 100") == "+COMMITTED"
    balances = [100] * 30
    for number in range(1, 48):
        payer, payee = number % 30, (number + 1 + number % 5) % 30
        amount = 1000 if number == 45 else number % 7 + 1
        if cluster.ask(f"TRANSFER {number} {payer} {payee} {amount}") == "+COMMITTED":
            balances[payer] -= amount
            balances[payee] += amount
    assert balances != [100] * 30
    return [("BALANCES 0 30", balances), ("TRANSFER 1000 0 1 1", "+COMMITTED")]


def bank_in_doubt(cluster: Cluster) -> list[Question]:
    """Node 1 has voted on two committed transfers and misses their outcome. Node 3 misses a third, which aborts."""
    assert cluster.ask("OPEN 0 30 100") == "+COMMITTED"
    nodes = cluster.nodes()
    for node in (2, 3):
        os.kill(nodes[node], signal.SIGSTOP)
    waiting = [Connection(cluster.address) for _ in range(3)]
    for connection, transfer in zip(waiting, ["1 0 1 5", "2 4 3 7", "3 6 2 9"], strict=True):
        connection.send(f"TRANSFER {transfer}")
    time.sleep(0.3)
    # These put the votes into a checkpoint of node 1.
    for number in range(10, 22):
        assert cluster.ask(f"TRANSFER {number} 9 12 1") == "+COMMITTED"
    os.kill(nodes[1], signal.SIGSTOP)
    os.kill(nodes[2], signal.SIGCONT)
    assert [connection.receive() for connection in waiting[:2]] == ["+COMMITTED"] * 2
    return [("BALANCES 0 13", [95, 105, 100, 107, 93, 100, 100, 100, 100, 88, 100, 100, 112])]


SPECIAL_LOADS: dict[str, Load] = {
    "zookeeper-recipe": store("CREATE {} {} 0"),
    "etcd-recipe": store("PUT {} {}"),
    "redis-lock": redis_locks,
    "redlock": redis_locks,
}
LOADS: dict[str, Load] = {"key-value": key_value, "lock": locks, "bank": bank}


def samples(systems: list[dict[str, Any]]) -> dict[str, tuple[str, Load]]:
    """The variant and the load of each sample, by name."""
    found: dict[str, tuple[str, Load]] = {"2pc-in-doubt": ("2pc[checkpoint=10,vote-timeout=60000]", bank_in_doubt)}
    for system in systems:
        if system["subject"] == "cluster":
            name, known = system["name"], [option["name"] for option in system["options"]]
            options = "".join(f"[{o}]" for o in ("snapshot-bytes=4096", "checkpoint=10") if o.split("=")[0] in known)
            found[name] = (name + options, SPECIAL_LOADS.get(name) or LOADS[system["service"]])
    return found


def write(program: Program, variant: str, load: Load, folder: Path) -> None:
    """Lets a release write a sample, and checks that the release itself gives the answers from it."""
    data = folder / "data"
    with program.serve(variant, "--data", str(data)) as cluster:
        questions = load(cluster)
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
            while not matches(answer := cluster.ask(command), expected) and time.monotonic() < deadline:
                if not command.startswith(("GET", "BALANCES")) and answer != "+ABORTED unavailable":
                    break
                time.sleep(0.05)
            if not matches(answer, expected):
                faults.append(f"{command} gives {answer!r}, not {expected!r}")
    return faults


def matches(answer: Any, expected: Any) -> bool:
    if isinstance(expected, dict):
        return isinstance(answer, list) and bool(answer[0] > expected["above"])
    return bool(answer == expected)
