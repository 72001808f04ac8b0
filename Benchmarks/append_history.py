#!/usr/bin/env python3
"""Writes a history of Elle's test list-append to standard output, to measure `coordbench check`.

    Benchmarks/append_history.py 1000000 > history.edn

Ten processes run transactions of 1 to 4 steps on 100 active keys. A key is retired after 32 appends. Each transaction
takes effect at its answer, so the history is strictly serializable. With --stale, reads show the lists as they were at
the invocation, and the history is only read committed.
"""

import argparse
import random
import sys

PROCESSES = 10
ACTIVE_KEYS = 100
APPENDS_PER_KEY = 32

# A key, the element to append or 0 for a read, and the list at the invocation.
Step = tuple[int, int, str]


class Store:
    """The lists, as the text of their elements."""

    def __init__(self, *, is_stale: bool) -> None:
        self.is_stale = is_stale
        self.random = random.Random(1)
        self.active = list(range(ACTIVE_KEYS))
        self.appends = [0] * ACTIVE_KEYS
        self.lists = [""] * ACTIVE_KEYS

    def draw(self) -> Step:
        slot = self.random.randrange(ACTIVE_KEYS)
        key = self.active[slot]
        if self.random.getrandbits(1):
            return key, 0, self.lists[key]
        self.appends[key] += 1
        if self.appends[key] == APPENDS_PER_KEY:
            self.active[slot] = len(self.lists)
            self.appends.append(0)
            self.lists.append("")
        return key, self.appends[key], ""

    def perform(self, steps: list[Step]) -> str:
        answers = []
        written = set()
        for key, element, earlier in steps:
            if element:
                self.lists[key] += f" {element}"
                written.add(key)
                answers.append(f"[:append {key} {element}]")
            else:
                seen = earlier if self.is_stale and key not in written else self.lists[key]
                answers.append(f"[:r {key} [{seen[1:]}]]")
        return " ".join(answers)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("transactions", type=int)
    parser.add_argument("--stale", action="store_true")
    arguments = parser.parse_args()
    store = Store(is_stale=arguments.stale)
    under_way: dict[int, list[Step]] = {}
    begun = index = 0
    while begun < arguments.transactions or under_way:
        process = store.random.randrange(PROCESSES)
        if process in under_way:
            kind, value = "ok", store.perform(under_way.pop(process))
        elif begun < arguments.transactions:
            begun += 1
            steps = under_way[process] = [store.draw() for _ in range(store.random.randint(1, 4))]
            kind = "invoke"
            value = " ".join(
                f"[:append {key} {element}]" if element else f"[:r {key} nil]" for key, element, _ in steps
            )
        else:
            continue
        event = f":index {index}, :time {index * 50_000}, :type :{kind}, :process {process}, :f :txn"
        sys.stdout.write(f"{{{event}, :value [{value}]}}\n")
        index += 1


if __name__ == "__main__":
    main()
