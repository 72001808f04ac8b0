"""The outputs of a release's `doctor`, and the parts of them that any later revision must still give to monitors."""

from __future__ import annotations

import contextlib
import json
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypedDict

from program import PATIENCE_SECONDS, Connection, Program
from surface import fields

# Redis without a log always has a warning on `sync`. A busy machine adds others, so the state `ok` accepts them all.
STATES = {
    "ok": "--connect redis://{primary} --connect redis://{replica} --accept {subjects}",
    "warning": "--connect redis://{primary} --connect redis://{replica}",
    "failure": "--connect redis://{down}",
    "unknown": "--connect redis://{locked}",
    "mistyped": "--connect redis://{down} --accept no-such-subject",
}
MACHINE = "--format json"


class Output(TypedDict):
    status: int
    text: str


def write(program: Program, file: Path) -> None:
    """Stores the output of each command, and checks that the release itself gives the same again."""
    with reserved_address() as down:
        refusal = program.run("doctor", *STATES["mistyped"].format(down=down).split(), folder=file.parent).stderr
    subjects = "".join(refusal.split("there are ")[1].split())
    commands = [
        f"{words.replace('{subjects}', subjects)} --read-only --format {form}"
        for words in STATES.values()
        for form in ("json", "nagios", "prometheus")
    ]
    sample = outputs(program, [*commands, MACHINE])
    assert {0, 1, 2, 3} <= {sample[command]["status"] for command in commands}, sample
    # These texts are for people, and describe the machine.
    for output in sample.values():
        output["text"] = re.sub(r'("found" ?: ?)"(\\.|[^"\\])*"', r'\1"..."', output["text"])
    file.write_text(json.dumps(sample, indent=1))
    faults = check(program, file)
    assert not faults, faults


def check(program: Program, file: Path) -> list[str]:
    """Runs the commands of a sample again, and returns what their outputs lack."""
    released = json.loads(file.read_text())
    return broken(released, outputs(program, list(released)))


def broken(released: dict[str, Output], current: dict[str, Output]) -> list[str]:
    faults = []
    for command, output in released.items():
        if gone := promises(command, output) - promises(command, current[command]):
            faults.append(f"{command}: gone or changed: {sorted(gone)}; it gives {current[command]}")
    return faults


def promises(command: str, output: Output) -> set[str]:
    """The parts of an output that depend neither on wording nor on the machine's speed."""
    if command == MACHINE:
        return set(of_machine(output))
    read = {"json": of_json, "nagios": of_nagios, "prometheus": of_prometheus}[command.split()[-1]]
    return {f"exit {output['status']}", *read(output["text"])}


def of_machine(output: Output) -> Iterator[str]:
    findings = json.loads(output["text"] or "[]")
    yield from fields(findings, "")
    yield from (f"subject {finding.get('subject')}" for finding in findings)
    levels = {finding.get("level") for finding in findings}
    if levels <= {"fine", "doubtful", "bad"}:
        yield "levels fine, doubtful or bad"
    if output["status"] == (5 if "bad" in levels else 0):
        yield "exit 5 with a bad finding, and 0 without"


def of_json(text: str) -> Iterator[str]:
    report = json.loads(text or "{}")
    yield from fields(report, "")
    yield from (f"{key} {report[key]}" for key in ("schema", "level") if key in report)
    yield from (f"role {member.get('role')}" for member in report.get("members", []))
    for finding in report.get("findings", []):
        yield f"subject {finding.get('subject')}"
        if finding.get("subject") == "sync":
            yield f"sync {finding.get('level')}"


def of_nagios(text: str) -> Iterator[str]:
    yield f"lines {len(text.splitlines())}"
    yield f"state {text.partition(' - ')[0]}"
    for figure in text.partition("|")[2].split():
        yield "figure " + re.sub(r"\d[\d.]*(e[-+]?\d+)?", "N", figure)


def of_prometheus(text: str) -> Iterator[str]:
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            yield line
        elif series := re.fullmatch(r"(\w+)(\{.*\})? ([-+.\de]+)", line):
            name, labels, value = series.groups("")
            yield f"{name} {value}" if name == "coordbench_health_state" else name
            yield from (f"{name} {label}" for label in re.findall(r'\w+="[^"]*"', labels))


def outputs(program: Program, commands: list[str]) -> dict[str, Output]:
    """Runs the commands side by side, because each watches for five seconds. Names stand for the servers' addresses."""
    with tempfile.TemporaryDirectory() as folder, servers() as addresses, ThreadPoolExecutor(len(commands)) as pool:

        def run(command: str) -> Output:
            # With no program in `PATH`, every machine has a finding with advice.
            ended = program.run("doctor", *command.format_map(addresses).split(), folder=Path(folder), PATH=folder)
            text = ended.stdout
            for name, address in addresses.items():
                text = re.sub(rf"{re.escape(address)}\b", name, text)
            return {"status": ended.returncode, "text": text}

        return dict(zip(commands, pool.map(run, commands), strict=True))


@contextlib.contextmanager
def servers() -> Iterator[dict[str, str]]:
    """The addresses that the commands name."""
    with (
        redis("--repl-diskless-sync", "no") as primary,
        redis("--replicaof", *primary.split(":")) as replica,
        redis("--requirepass", "never-given") as locked,
        reserved_address() as down,
    ):
        await_info(primary, "state=online")
        await_info(replica, "master_link_status:up")
        await_info(locked, "NOAUTH")
        yield {"primary": primary, "replica": replica, "locked": locked, "down": down}


@contextlib.contextmanager
def reserved_address() -> Iterator[str]:
    """An address that refuses connections until a server listens on it. The kernel gives its port to no other test."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{holder.getsockname()[1]}"


@contextlib.contextmanager
def redis(*options: str) -> Iterator[str]:
    with reserved_address() as address, tempfile.TemporaryDirectory() as folder:
        host, port = address.split(":")
        words = ["redis-server", "--bind", host, "--port", port, "--dir", folder, "--save", "", *options]
        with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as process:
            try:
                yield address
            finally:
                process.kill()


def await_info(address: str, text: str) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(ConnectionError):
            connection = Connection(address)
            with connection.stream:
                connection.send("INFO replication")
                if text in connection.receive():
                    return
        time.sleep(0.05)
    raise TimeoutError(f"redis-server at {address} never answered with {text}")
