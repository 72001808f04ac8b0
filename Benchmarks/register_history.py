#!/usr/bin/env python3
"""Writes a history of Jepsen's test of registers to standard output, to measure `coordbench check`.

    Benchmarks/register_history.py 1000000 > history.edn

Ten processes read and write 1,000 keys. Each operation takes effect at its answer, so the history is linearizable.
"""

import argparse
import random
import sys

PROCESSES = 10
KEYS = 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("operations", type=int)
    operations = parser.parse_args().operations
    draws = random.Random(1)
    values = ["nil"] * KEYS
    under_way: dict[int, tuple[str, int, str]] = {}
    begun = index = 0
    while begun < operations or under_way:
        process = draws.randrange(PROCESSES)
        if process in under_way:
            kind, (function, key, value) = "ok", under_way.pop(process)
            value = values[key] = value if function == "write" else values[key]
        elif begun < operations:
            begun += 1
            kind, key = "invoke", draws.randrange(KEYS)
            function, value = ("write", str(begun)) if draws.getrandbits(1) else ("read", "nil")
            under_way[process] = (function, key, value)
        else:
            continue
        event = f":index {index}, :time {index * 5_000}, :type :{kind}, :process {process}, :f :{function}"
        sys.stdout.write(f"{{{event}, :value [{key} {value}]}}\n")
        index += 1


if __name__ == "__main__":
    main()
