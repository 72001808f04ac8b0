"""System files and gate files that a release accepted, and that any later revision must accept.

The files in `inputs` have every key. `record` copies them into a release's samples, and `check` reads only the copies.
"""

from __future__ import annotations

import re
import shutil
import tempfile
from collections import defaultdict
from pathlib import Path

from program import Program

INPUTS = Path(__file__).resolve().parent / "inputs"
CANNOT_CREATE = 73


def write(program: Program, folder: Path) -> None:
    """Copies the inputs and the release's examples. A key of the release that none of them has is an error."""
    shutil.copytree(INPUTS, folder)
    examples = program.checkout / "Documentation/examples"
    for file in files(examples):
        copy = folder / "examples" / file.relative_to(examples)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    faults = check(program, folder) or unused_keys(program, folder)
    assert not faults, faults


def check(program: Program, folder: Path) -> list[str]:
    """Reads a release's files and returns what went wrong."""
    faults = [f"{file.relative_to(folder)} {text}" for file in files(folder) if (text := refusal(program, file))]
    return faults + unset_variables(program, folder / "systems/variables.yaml")


def files(folder: Path) -> list[Path]:
    """The system files and gate files below a folder."""
    return [file for file in sorted(folder.rglob("*.yaml")) if has_line(file, "service") or has_line(file, "checks")]


def has_line(file: Path, start: str) -> bool:
    return any(line.startswith(start) for line in file.read_text().splitlines())


def refusal(program: Program, file: Path) -> str | None:
    """The exit code and the message if the program refuses a file. Nothing is started or measured."""
    if has_line(file, "checks"):
        # A gate has no dry run. It creates its folder after it has read the file and planned the trials.
        words = ["gate", file.name, "--base", "path:none", "--results", "none", "--output", "/dev/null/gate"]
        expected = CANNOT_CREATE
    else:
        words = ["run", file.name, "--dry-run"]
        expected = 0
    ended = program.run(*words, folder=file.parent)
    return None if ended.returncode == expected else f"ends with {ended.returncode}: {ended.stderr}"


def unset_variables(program: Program, file: Path) -> list[str]:
    """Starts a node that needs every variable, because a dry run doesn't look into `start`."""
    with tempfile.TemporaryDirectory() as name:
        shutil.copy(file, name)
        ended = program.run("run", file.name, folder=Path(name))
        return [] if Path(name, "variables.txt").exists() else [f"{file.name} didn't get its variables: {ended.stderr}"]


def unused_keys(program: Program, folder: Path) -> list[str]:
    """The keys that no file has. Each key is misspelled in turn, and the refusal lists the valid keys of its place."""
    used: dict[str, set[str]] = defaultdict(set)
    for file in files(folder):
        text = file.read_text()
        for key in re.finditer(r"[\w-]+(?=:\s)", text):
            file.write_text(f"{text[: key.end()]}-x{text[key.end() :]}")
            if valid := re.search(r"Valid keys: (.*)", refusal(program, file) or ""):
                used[valid[1]].add(key[0])
        file.write_text(text)
    assert used, "no refusal lists the valid keys"
    return [
        f"no file in {INPUTS.name} has '{key}' among {valid}"
        for valid, keys in used.items()
        # A check without `kind` is refused before its keys are looked at.
        for key in sorted(set(valid.split(", ")) - keys - {"kind"})
    ]
