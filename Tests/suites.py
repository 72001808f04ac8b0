"""Runs the built tests, in several processes, and lists the failed and the slowest suites.

In one process all tests start at once, and starve those that talk to servers. Here a suite runs one test at a time.
More suites start when a processor has time, so those that mostly wait still overlap.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

PROCESSORS = len(os.sched_getaffinity(0))
MOST_AT_ONCE = 4 * PROCESSORS
LOOK_SECONDS = 0.25
LIMIT_SECONDS = 3600
# Any other module counts as one suite, since a start takes 0.3 s.
SPLIT_MODULE = "CommandTests."
# The long suites start first.
FIRST_MODULES = (
    "CommandTests.PowerLossTests",
    "CommandTests.UnfinishedWriteTests",
    "CommandTests.ReplicaRecoveryTests",
    "HarnessTests",
    "LoopbackRuntimeTests",
    SPLIT_MODULE,
)
# Beside other suites, its large servers and their `leader:` commands miss their time limits.
LONE_SUITE = "CommandTests.ExampleSystemTests"


@dataclass
class Suite:
    name: str
    command: list[str]
    log: Path
    status: int = 0
    started: float = 0
    seconds: float = 0
    processor_seconds: float = 0

    def start(self) -> int:
        """Returns the ID of its process, which leads a session."""
        self.started = time.monotonic()
        with self.log.open("w") as log, open(os.devnull) as nothing:
            streams = [(os.POSIX_SPAWN_DUP2, file.fileno(), number) for number, file in enumerate([nothing, log, log])]
            return os.posix_spawn(
                self.command[0],
                self.command,
                os.environ,
                file_actions=streams,
                setsid=True,
                setsigdef=[signal.SIGHUP, signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ],
            )

    @property
    def output(self) -> str:
        return self.log.read_text(errors="replace")

    @property
    def has_passed(self) -> bool:
        """A process that ends early, or whose filter matches no test, may exit with 0 too."""
        return self.status == 0 and re.search(r"Test run with [1-9]\d* tests? .*passed", self.output) is not None


def find_suites(program: Path, logs: Path, pattern: str) -> list[Suite]:
    command = [str(program), "--testing-library", "swift-testing"]
    tests = subprocess.check_output([*command, "--list-tests"], text=True).splitlines()
    names = {test.split("/" if test.startswith(SPLIT_MODULE) else ".")[0] for test in tests}
    return [
        Suite(name, [*command, "--no-parallel", "--filter", f"^{re.escape(name)}[./]"], logs / f"{name}.log")
        for name in sorted(names, key=lambda name: ([not name.startswith(first) for first in FIRST_MODULES], name))
        if re.search(pattern, name)
    ]


class Idleness:
    """Tells whether the processors have had time to spare."""

    def __init__(self) -> None:
        self.since, self.idle = time.monotonic(), self.idle_seconds()

    @staticmethod
    def idle_seconds() -> float:
        own = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        rows = [line.split() for line in Path("/proc/stat").read_text().splitlines()]
        # Idle, waiting for a disk, and niced work, which gives way unless the tests are niced too.
        columns = [4, 5] if os.nice(0) > 0 else [4, 5, 2]
        return sum(int(row[column]) for row in rows if row[0] in own for column in columns) / os.sysconf("SC_CLK_TCK")

    def has_room(self) -> bool:
        """Whether a third of a processor was idle since the last look. Between two looks the answer is no."""
        now = time.monotonic()
        if now - self.since < LOOK_SECONDS:
            return False
        idle = self.idle_seconds()
        share = (idle - self.idle) / (now - self.since)
        self.since, self.idle = now, idle
        return share > 1 / 3


def kill_session(leader: int) -> None:
    """Ends a suite and the servers that it has started, which have process groups of their own."""
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(ProcessLookupError):
            if os.getsid(int(name)) == leader:
                os.kill(int(name), signal.SIGKILL)


def run(suites: list[Suite]) -> None:
    waiting, idleness = suites[::-1], Idleness()
    running: dict[int, Suite] = {}
    try:
        while waiting or running:
            if waiting and len(running) < (MOST_AT_ONCE if idleness.has_room() else PROCESSORS + 1):
                suite = waiting.pop()
                running[suite.start()] = suite
            time.sleep(0.02)
            for process, suite in list(running.items()):
                suite.seconds = time.monotonic() - suite.started
                if suite.seconds > LIMIT_SECONDS:
                    kill_session(process)
                ended, status, usage = os.wait4(process, os.WNOHANG)
                if ended:
                    del running[process]
                    kill_session(process)
                    suite.status = os.waitstatus_to_exitcode(status)
                    suite.processor_seconds = usage.ru_utime + usage.ru_stime
                    print(f"{'passed' if suite.has_passed else 'FAILED'} {times(suite)}", flush=True)
    finally:
        for process in running:
            kill_session(process)


def times(suite: Suite) -> str:
    return f"{suite.seconds:6.1f} s, {suite.processor_seconds:5.1f} s busy  {suite.name}"


def report(suites: list[Suite]) -> bool:
    """Prints the summary, and returns whether all suites have passed."""
    print("\nThe slowest suites:")
    for suite in sorted(suites, key=lambda suite: -suite.seconds)[:10]:
        print(times(suite))
    # Only the long sweeps are skipped without a reason.
    skips = Counter(reason for suite in suites for reason in re.findall(r'(?m)^➜ .* skipped: "(.*)"$', suite.output))
    for reason, count in skips.most_common():
        print(f"skipped {count}: {reason}")
    failed = [suite for suite in suites if not suite.has_passed]
    for suite in failed:
        lines = [line for line in suite.output.splitlines() if not line.startswith(("◇", "✔", "➜"))]
        first = next((place for place, line in enumerate(lines) if line.startswith("✘")), 0)
        end = f"took over {LIMIT_SECONDS} s" if suite.seconds > LIMIT_SECONDS else f"ended with status {suite.status}"
        print(f"\n{suite.name} {end}. All its output is in {suite.log}")
        print("\n".join(line[:1000] for line in lines[first : first + 60]))
    if failed:
        tier = " --all" if os.environ.get("COORDBENCH_ALL_TESTS") == "1" else ""
        strict = "COORDBENCH_STRICT=1 " if os.environ.get("COORDBENCH_STRICT") == "1" else ""
        sample = f"COORDBENCH_SAMPLE={os.environ.get('COORDBENCH_SAMPLE', '0')} "
        names = shlex.quote("|".join(suite.name for suite in failed))
        print(f"\nTo repeat them: {strict}{sample}Tests/run{tier} --filter {names}")
    print(f"suites: {len(suites) - len(failed)} passed, {len(failed)} failed")
    return bool(suites) and not failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder of the tests' build, such as .build/debug")
    parser.add_argument("pattern", nargs="?", default="", help="run only the suites whose names match")
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    logs = arguments.build / "test-logs"
    logs.mkdir(exist_ok=True)
    suites = find_suites(arguments.build.absolute() / "coordbenchPackageTests.xctest", logs, arguments.pattern)
    try:
        run([suite for suite in suites if suite.name != LONE_SUITE])
        run([suite for suite in suites if suite.name == LONE_SUITE])
    except KeyboardInterrupt:
        return 130
    return 0 if report(suites) else 1


if __name__ == "__main__":
    sys.exit(main())
