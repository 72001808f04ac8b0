"""The public Swift declarations of the library products, as a set of lines `Module<TAB>path<TAB>declaration`."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from program import Program

REQUIREMENT = "required "
Graph = dict[str, Any]


def products(program: Program) -> dict[str, list[str]]:
    """The modules of each library product."""
    with tempfile.TemporaryDirectory() as scratch:
        words = ["swift", "package", "--scratch-path", scratch, "dump-package"]
        manifest = json.loads(subprocess.check_output(words, cwd=program.checkout))
    return {each["name"]: each["targets"] for each in manifest["products"] if "library" in each["type"]}


def of(program: Program) -> set[str]:
    offered = products(program)
    lines = {f"{module}\t\tproduct {product}" for product, modules in offered.items() for module in modules}
    for module in {module for modules in offered.values() for module in modules}:
        # A build of only the program lacks `FuzzTargets`. `record` then keeps its lines, and `check` fails.
        if not (program.build / "Modules" / f"{module}.swiftmodule").exists():
            print(f"warning: {module} isn't built, so its declarations aren't read", file=sys.stderr)
            continue
        sources = "".join(file.read_text() for file in program.checkout.glob(f"Sources/**/{module}/**/*.swift"))
        for source in [module, *re.findall(r"^@_exported import (\w+)", sources, re.MULTILINE)]:
            lines |= {f"{module}\t{line}" for line in declarations(program, source)}
    return lines


@cache
def symbol_graphs(program: Program, module: str) -> list[Graph]:
    """The compiler's graphs of a module, which leave out what is marked `@_documentation(visibility: internal)`."""
    maps = [*program.build.glob("*.build/module.modulemap"), *program.checkout.glob("Sources/**/module.modulemap")]
    maps = [file for file in maps if re.match(r"C[A-Z]", file.parent.name)]
    maps += program.checkout.glob(".build/checkouts/*/Sources/*/include/module.modulemap")
    triple = program.build.resolve().parent.name
    # The build's own cache breaks if it is reached by a second path, such as the link `.build/debug`.
    modules = program.build.resolve() / "SymbolGraphCache"
    with tempfile.TemporaryDirectory() as scratch:
        subprocess.run(
            ["swift", "symbolgraph-extract", "-module-name", module, "-target", triple, "-output-dir", scratch]
            + ["-I", f"{program.build}/Modules", "-module-cache-path", str(modules)]
            + ["-skip-synthesized-members", "-skip-inherited-docs"]
            + [word for file in maps for word in ("-Xcc", f"-fmodule-map-file={file}")],
            check=True,
        )
        return [json.loads(file.read_text()) for file in Path(scratch).glob("*.json")]


def undocumented(program: Program) -> list[str]:
    """The public declarations of all modules that need a comment and have none."""
    modules = {
        file.relative_to(program.checkout).parts[2]
        for file in program.checkout.glob("Sources/**/*.swift")
        if re.search(r"^\s*public ", file.read_text(), re.MULTILINE)
    }
    return sorted(
        f"{module}.{name} has no comment" for module in modules for name in uncommented(symbol_graphs(program, module))
    )


def uncommented(graphs: list[Graph]) -> Iterator[str]:
    """A member that meets a protocol's requirement inherits its comment. Cases and associated types need none."""
    inheriting = {each["source"] for graph in graphs for each in graph["relationships"] if "sourceOrigin" in each}
    for symbol in (each for graph in graphs for each in graph["symbols"]):
        is_exempt = symbol["kind"]["identifier"] in ("swift.enum.case", "swift.associatedtype")
        if not is_exempt and "docComment" not in symbol and symbol["identifier"]["precise"] not in inheriting:
            yield ".".join(symbol["pathComponents"])


def declarations(program: Program, module: str) -> Iterator[str]:
    graphs = symbol_graphs(program, module)
    symbols = {each["identifier"]["precise"]: each for graph in graphs for each in graph["symbols"]}
    relations = [relation for graph in graphs for relation in graph["relationships"]]
    required = {each["source"] for each in relations if each["kind"] == "requirementOf"}
    required -= {each["target"] for each in relations if each["kind"] == "defaultImplementationOf"}
    for key, symbol in symbols.items():
        if "SYNTHESIZED" in key:
            continue
        path = ".".join(symbol["pathComponents"]).split("(")[0]
        text = "".join(part["spelling"] for part in symbol["declarationFragments"] if part["kind"] != "internalParam")
        # Attributes, ownership and the values of defaults don't change what callers write.
        text = re.sub(
            r"@(?!Sendable|escaping|autoclosure)\w+(\(\w*\))? |\b(final|borrowing|consuming|__\w+) ", "", text
        )
        yield f"{path}\t{re.sub(r' +:', ':', text)}"
        if key in required and not (text.startswith("associatedtype") and "=" in text):
            yield f"{path.rsplit('.', 1)[0]}\t{REQUIREMENT}{symbol['pathComponents'][-1]}"
    for each in relations:
        if each["kind"] == "conformsTo" and each["source"] in symbols:
            name = each.get("targetFallback") or ".".join(symbols[each["target"]]["pathComponents"])
            if name.split(".")[-1] not in ("Copyable", "Escapable", "BitwiseCopyable", "SendableMetatype"):
                yield f"{'.'.join(symbols[each['source']]['pathComponents'])}\tconforms to {name.split('.')[-1]}"


def broken(released: set[str], current: set[str]) -> list[str]:
    """The released lines that no current one serves, and new requirements of released protocols."""
    by_name = defaultdict(list)
    for line in current:
        name, text = line.rsplit("\t", 1)
        by_name[name].append(text)
    faults = []
    for line in released - current:
        name, text = line.rsplit("\t", 1)
        if not text.startswith(REQUIREMENT) and not any(serves(new, text) for new in by_name[name]):
            faults.append(line)
    protocols = {line.rsplit("\t", 1)[0] for line in released if "\tprotocol " in line}
    faults += [
        f"{line} (new, and without a default)"
        for line in current - released
        if f"\t{REQUIREMENT}" in line and line.rsplit("\t", 1)[0] in protocols
    ]
    return sorted(faults)


def serves(new: str, old: str) -> bool:
    """Whether code that uses the old declaration compiles with the new one."""
    if old.startswith("case "):
        return new == old
    if re.match(r"(static )?(var|let) ", old):
        return reading(new) == reading(old) and (is_settable(new) or not is_settable(old))
    was, now = signature(old), signature(new)
    if was is None or now is None or (was.head, was.tail) != (now.head, now.tail):
        return False
    # Parameters may be added if they have defaults.
    wanted = list(was.parameters)
    for parameter, has_default in now.parameters:
        if wanted and wanted[0][0] == parameter and (has_default or not wanted[0][1]):
            wanted.pop(0)
        elif not has_default:
            return False
    return not wanted


def reading(variable: str) -> str:
    return re.sub(r" \{ get( set)? \}$", "", re.sub(r"\blet ", "var ", variable))


def is_settable(variable: str) -> bool:
    return "let " not in variable and not variable.endswith("{ get }")


class Signature(NamedTuple):
    head: str
    # The label and type of each, and whether it has a default.
    parameters: list[tuple[str, bool]]
    tail: str


def signature(function: str) -> Signature | None:
    head, _, rest = function.partition("(")
    parameters, start, depth = [], 0, 0
    # Text and operators may hold anything.
    for token in re.finditer(r'"[^"]*"|->|\.\.<| <<? | >>? |[][()<>,]', rest):
        depth += (token[0] in ("(", "[", "<")) - (token[0] in (")", "]", ">"))
        if depth < 0 or (depth == 0 and token[0] == ","):
            parameter, default, _ = rest[start : token.start()].strip().partition(" = ")
            if parameter:
                parameters.append((parameter, bool(default)))
            start = token.end()
        if depth < 0:
            return Signature(head, parameters, rest[start:])
    return None
