"""What a program can rely on when it runs coordbench, as a set of lines."""

from __future__ import annotations

import csv
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from program import Program

# Commands that print JSON. They run in a folder of `result_files`.
JSON_COMMANDS = [
    "list",
    "run raft --rate 100 --dry-run",
    "report run",
    "report fault",
    "compare comparison",
    "history run later",
    "gate gate.yaml --baseline baseline --results run --output gated",
    "simulate unreplicated --seeds 1 --operations 20",
    "simulate --audit unreplicated",
    "check stale-read.edn --model register",
]
# One command for each exit code that needs no server.
ENDINGS = [
    "list raft",
    "list no-such-system",
    "run raft --clients 0",
    "check stale-read.edn --model register",
    "check gate.yaml --model register",
    "report no-such-folder",
    "run jump --output /dev/null/results",
    "run jump --output jumped --fail-if lookup_ns>0ns",
    "gate gate.yaml --baseline no-such-folder --results run --output gated",
]
EVERY_NODE = [
    "PING",
    "ECHO a",
    "HELLO 2",
    "INFO",
    "COMMAND",
    "CONFIG GET a",
    "CLIENT SETNAME a",
    "SELECT 0",
    "READONLY",
]
KEY_VALUE = ["SET a 1", "GET a", "GET none", "DEL a"]
REPLICATED = [
    *KEY_VALUE,
    *[
        "SETNX a 1",
        "CAS a 1 2",
        "INCR a",
        "INCRBY a 2",
        "DECR a",
        "APPEND a 0",
        "SESSION.OPEN",
        "SESSION 9999 1 1 DEL a",
    ],
]
LOCKS = ["TRYLOCK a me 9000", "RENEW a me 1 9000", "UNLOCK a me 1", "LOCK b me 9000", "RLOCK c me 9000", "CANCEL d me"]
BANK = ["OPEN 0 9 100", "TRANSFER 1 0 1 5", "BALANCE 0", "BALANCES 0 2", "AUDIT"]
STORE = ["SESSION.OPEN 9000", "SESSION 9999 0 SESSION.RENEW 9000", "FENCEDSET a 1", "WATCH /a", "GET /a"]
TRANSACTION = ["BEGIN", "JOIN 9999", "BEGIN", "WRITE 0 1 7", "APPEND 0 1 8", "READ 0 1"]
NEVER_ISSUED = 2**62
# One node takes all commands of a transaction, and no timeout decides an answer.
SERVED_AS = {
    "mvcc": ["mvcc[lifetime=600000]", "--nodes", "1"],
    "percolator": ["percolator[lifetime=600000,lock-ttl=60000]", "--nodes", "1"],
    "chord": ["chord[timeout-ms=60000]"],
}
# One system for each set of commands.
CLIENT_PORTS = {
    "unreplicated": EVERY_NODE + REPLICATED,
    "raft": [
        *REPLICATED,
        "RAFT.VOTERS 0 1 2",
        "RAFT.PROMOTE 9",
        "RAFT.ADD-LEARNER 9",
        "RAFT.REMOVE 9",
        "RAFT.TRANSFER 9",
    ],
    "zab": [*REPLICATED, "AFTER 0 GET a"],
    "abd": KEY_VALUE,
    "dynamo": [*KEY_VALUE, "DYNAMO.GET a", "DYNAMO.PUT a x 1", "DYNAMO.DEL a x"],
    "lock-server": [*LOCKS, "FENCEDSET a 1"],
    "raft-lock": [*LOCKS, "SESSION.OPEN 9000", "SESSION.ALIVE 9999", "SESSION 9999 1 CANCEL"],
    "zookeeper-recipe": ["CREATE /a 1 0", "SET /a 2 -1", "EXISTS /a", "CHILDREN /", *STORE, "DELETE /a -1"],
    "etcd-recipe": ["PUT /a 1", "CREATE /b 1", "PLACE /a", *STORE, "DELETE /a 0"],
    "redis-lock": [
        "SET a 1 NX PX 9000",
        "GET a",
        "PTTL a",
        "PEXPIRE a 9000",
        "EVALSHA 0 1 a 1",
        "EVAL 0 1 a 1",
        "DEL a",
    ],
    "2pc": [*BANK, "OUTCOME 1 0", "INDOUBT", "RESOLVE 1 ABORT", "FORGET 1"],
    "saga": [*BANK, "PARKED", "RETRY 1"],
    "mvcc": [*TRANSACTION, "COMMIT 0", "BEGIN", "ABORT 0"],
    "percolator": [*TRANSACTION, "PREWRITE 0 0", "STAMP 0", "COMMITAT 0 9000000000"],
    "sharded-db-scan": [
        *KEY_VALUE,
        *["SETNX a 1", "CAS a 1 2", "INCRBY a 2", "APPEND a 0", "RANGE a z 9", "PARTITIONS", "TIMESTAMP", "READ 1 1"],
        *[f"COMMITONE {NEVER_ISSUED} 1 1 7", "PREWRITE 2 2 2 1 7", f"COMMIT 2 {NEVER_ISSUED} 2", "ROLLBACK 4 4"],
        *["PARTITION.SPLIT m", "PARTITION.MOVE n 1 2"],
    ],
    "sharded-store": ["SET a 1", "GET a", "JOIN 5", "LEAVE 1"],
    "chord": ["SET a 1", "GET a", "LEAVE 0", "JOIN 0"],
    "round-robin": ["SLOW 0 2", "FAILFAST 0"],
    "proof-of-work": ["PAY 1 2"],
    "file-system": [
        *["FS.MKDIR /d", "FS.CREATE /d/a 1", "FS.RENAME /d/a /d/b", "FS.STAT /d/b", "FS.LIST /d", "FS.WRITE /d/b x"],
        *["FS.READ /d/b 0 1", "FS.OPEN /d/b", "FS.APPEND 9999 x", "FS.SYNC 9999", "FS.CLOSE 9999", "FS.DELETE /d/b"],
    ],
}


def of_commands(program: Program, folder: Path) -> set[str]:
    """Commands, flags, systems, options, metrics, columns, JSON fields and exit codes."""
    lines = set(flags(json.loads(program.run("--experimental-dump-help", folder=folder).stdout)["command"], ""))
    for command in JSON_COMMANDS:
        output = json.loads(program.run(*command.split(), "--format", "json", folder=folder).stdout)
        lines |= {f"json {command.split()[0]} {field}" for field in fields(output, "")}
        for system in output["systems"] if command == "list" else []:
            lines.add(f"system {system['name']}")
            lines |= {f"option {system['name']} {option['name']}" for option in system["options"]}
    lines |= {f"exit {program.run(*words.split(), folder=folder).returncode} {words}" for words in ENDINGS}
    header = next(csv.reader([program.run("report", "run", "--format", "csv", folder=folder).stdout.splitlines()[0]]))
    lines |= {f"column {name}" for name in header}
    lines |= {f"column-number {number} {name}" for number, name in enumerate(header, 1)}
    # A test keeps this page equal to the registry of metrics.
    page = next((program.checkout / "Documentation").rglob("metrics.md")).read_text()
    for cell in re.findall(r"^\| (`.*?) \|", page, re.MULTILINE):
        lines |= {f"metric {name}" for name in re.findall(r"`(.*?)`", cell)}
    return lines


def flags(command: dict[str, Any], parent: str) -> Iterator[str]:
    name = f"{parent} {command['commandName']}".strip()
    yield f"command {name}"
    positions = 0
    for argument in command.get("arguments", []):
        names = [("--" if each["kind"] == "long" else "-") + each["name"] for each in argument.get("names", [])]
        positions += not names
        for flag in names or [f"#{positions}"]:
            yield f"{argument['kind']} {name} {flag}"
            yield from (f"{way} {name} {flag}" for way in ("isOptional", "isRepeating") if argument[way])
            yield from (f"value {name} {flag} {value}" for value in argument.get("allValues") or [])
    for subcommand in command.get("subcommands", []):
        yield from flags(subcommand, name)


def fields(value: Any, path: str) -> Iterator[str]:
    """The path and type of every value. A null says nothing about either."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields(inner, f"{path}.{key}")
    elif isinstance(value, list):
        for inner in value:
            yield from fields(inner, f"{path}[]")
    elif value is not None:
        yield f"{path} {'boolean' if isinstance(value, bool) else 'text' if isinstance(value, str) else 'number'}"


def of_client_port(program: Program, system: str) -> set[str]:
    """The commands that a system knows, with the form of their answers."""
    lines = set()
    with program.serve(*SERVED_AS.get(system, [system]), "--durability", "memory", "--isolation", "shared") as cluster:
        for command in CLIENT_PORTS[system]:
            answer = cluster.ask(command)
            if not (isinstance(answer, str) and "unknown command" in answer):
                form = answer.split()[0] if isinstance(answer, str) and answer[:1] in "+-" else type(answer).__name__
                lines.add(f"port {system} {command} -> {form}")
    return lines
