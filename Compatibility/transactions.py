"""Loads and reads of the systems with transactions, whose commands depend on the answers before."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from loads import Load, Question
from program import PATIENCE_SECONDS, Cluster

# Runs a transaction that appends an element to lists, which are given with what they hold afterwards.
Append = Callable[[Cluster, dict[int, list[int]]], None]


def shard(key: int) -> int:
    """The node of a key in a store of three nodes."""
    return 1 + key % 2


def words(*parts: Any) -> str:
    return " ".join(words(*part) if isinstance(part, list) else str(part) for part in parts)


def answer(elements: list[int]) -> list[int]:
    """A list as stores give it: its length and its last elements."""
    return [len(elements), *elements[-8:]]


def work(cluster: Cluster, lists: dict[int, list[int]]) -> tuple[int, list[int]]:
    """Begins a transaction in a store and appends. Returns the transaction and its shards."""
    start, shards = cluster.ask_node(0, "BEGIN"), sorted({shard(key) for key in lists})
    for node in shards:
        assert cluster.ask_node(node, f"JOIN {start}") == "+OK"
    for key, elements in lists.items():
        assert cluster.ask_node(shard(key), f"APPEND {start} {key} {elements[-1]}") == answer(elements)
    return start, shards


def by_coordinator(cluster: Cluster, lists: dict[int, list[int]]) -> None:
    start, shards = work(cluster, lists)
    assert cluster.ask_node(0, words("COMMIT", start, shards)) == "+COMMITTED"


def at_primary_shard(cluster: Cluster, lists: dict[int, list[int]]) -> None:
    start, (primary, *others) = work(cluster, lists)
    for node in (primary, *others):
        assert cluster.ask_node(node, f"PREWRITE {start} {primary}") == "+OK"
    stamp = cluster.ask_node(0, f"STAMP {start}")
    assert cluster.ask_node(primary, words("COMMITAT", start, stamp, others)) == "+COMMITTED"
    for node in others:
        cluster.ask_node(node, f"COMMITAT {start} {stamp}")


def at_primary_key(cluster: Cluster, lists: dict[int, list[int]]) -> None:
    start, keys = cluster.ask("TIMESTAMP"), list(lists)
    for key, elements in lists.items():
        assert cluster.ask(words("PREWRITE", start, keys[0], key, answer(elements))) == "+OK"
    assert cluster.ask(words("COMMIT", start, cluster.ask("TIMESTAMP"), keys)) == "+COMMITTED"


def read_store(cluster: Cluster, key: int) -> Any:
    start = cluster.ask_node(0, "BEGIN")
    cluster.ask_node(shard(key), f"JOIN {start}")
    found = cluster.ask_node(shard(key), f"READ {start} {key}")
    for node in (shard(key), 0):
        cluster.ask_node(node, f"ABORT {start}")
    return found


def read_database(cluster: Cluster, key: int) -> Any:
    return cluster.ask(f"READ {cluster.ask('TIMESTAMP')} {key}")


# Questions that stand for a transaction that reads one key.
READS: dict[str, Callable[[Cluster, int], Any]] = {"read-store": read_store, "read-database": read_database}


def lists(append: Append, read: str) -> Load:
    """Transactions within and across shards, several checkpoints, and one transaction that never commits."""

    def load(cluster: Cluster) -> list[Question]:
        held: dict[int, list[int]] = {key: [] for key in range(12)}
        for number in range(1, 61):
            keys = [number % 11, (number + 1 + number % 2) % 11]
            for key in keys:
                # The outcome of the last transaction reaches a second shard after the client has it.
                deadline = time.monotonic() + PATIENCE_SECONDS
                while READS[read](cluster, key) != answer(held[key]):
                    assert time.monotonic() < deadline
                held[key].append(number)
            append(cluster, {key: held[key] for key in keys})
        if append is at_primary_key:
            assert cluster.ask(f"PREWRITE {cluster.ask('TIMESTAMP')} 11 11 1 99") == "+OK"
        else:
            start, (node,) = work(cluster, {11: [99]})
            if append is at_primary_shard:
                assert cluster.ask_node(node, f"PREWRITE {start} {node}") == "+OK"
        return [(f"{read} {key}", answer(elements)) for key, elements in held.items()]

    return load
