"""What a release is given to store. Each load returns the questions that read it back, with their answers."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from typing import Any

from program import PATIENCE_SECONDS, Cluster, Connection

# A command and its answer. The answer `{"above": n}` stands for a fencing token that is higher than n,
# `{"first": n}` for an array that begins with n, and `{"word": w}` for a text that has the word w.
Question = tuple[str, Any]
Load = Callable[[Cluster], list[Question]]


def key_value(cluster: Cluster, writes: int = 200) -> list[Question]:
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
    for number in range(writes):
        key = f"key{number % 40}"
        values[key] = f"{number}-" + "v" * 100
        assert cluster.ask(f"SET {key} {values[key]}") == "+OK"
    for key in ("key3", "key39"):
        if isinstance(cluster.ask(f"DEL {key}"), int):
            values[key] = None
    return questions + [(f"GET {key}", value) for key, value in values.items()]


def ledger(cluster: Cluster) -> list[Question]:
    """Few writes, because the signatures of their blocks can't be compressed."""
    return key_value(cluster, writes=44)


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
    for node in (2, 3):
        cluster.pause(node)
    waiting = [Connection(cluster.address) for _ in range(3)]
    for connection, transfer in zip(waiting, ["1 0 1 5", "2 4 3 7", "3 6 2 9"], strict=True):
        connection.send(f"TRANSFER {transfer}")
    time.sleep(0.3)
    # These put the votes into a checkpoint of node 1.
    for number in range(10, 22):
        assert cluster.ask(f"TRANSFER {number} 9 12 1") == "+COMMITTED"
    cluster.pause(1)
    os.kill(cluster.nodes()[2], signal.SIGCONT)
    assert [connection.receive() for connection in waiting[:2]] == ["+COMMITTED"] * 2
    return [("BALANCES 0 13", [95, 105, 100, 107, 93, 100, 100, 100, 100, 88, 100, 100, 112])]


def members(cluster: Cluster) -> list[Question]:
    """One change of the members has ended, one is moving its keys, and one waits."""
    assert cluster.ask("JOIN 5") == "+OK"
    deadline = time.monotonic() + PATIENCE_SECONDS
    while "epoch:2" not in cluster.ask("INFO"):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    questions = key_value(cluster)
    cluster.pause(3)
    assert [cluster.ask("LEAVE 1"), cluster.ask("LEAVE 2")] == ["+OK", "+OK"]
    return [("INFO", {"word": "epoch:6"}), ("INFO", {"word": "members:3,4,5"}), *questions]


def partitions(cluster: Cluster) -> list[Question]:
    """Keys whose partitions were split and moved."""
    questions = key_value(cluster)
    for order in ("PARTITION.SPLIT key2", "PARTITION.MOVE key7 2 1"):
        assert cluster.ask(order) == "+OK"
    assert all(cluster.ask(command) == answer for command, answer in questions)
    return questions


def ranges(cluster: Cluster) -> list[Question]:
    questions = partitions(cluster)
    page = cluster.ask("RANGE key2 key9 5")
    assert len(page) == 12
    return [*questions, ("RANGE key2 key9 5", page)]


def payments(cluster: Cluster) -> list[Question]:
    """A coin keeps its first payee."""
    for coin in range(1, 6):
        assert cluster.ask(f"PAY {coin} {10 + coin}")[0] == 10 + coin
    return [(f"PAY {coin} 99", {"first": 10 + coin}) for coin in range(1, 6)]


def files(cluster: Cluster) -> list[Question]:
    """Files of several blocks, and names that were renamed and deleted."""
    reads = []
    for number in range(20):
        path = f"/home/{number % 3}/file{number}"
        assert cluster.ask(f"FS.CREATE {path} {number}")[0] == "+OK"
        for part in range(3):
            assert cluster.ask(f"FS.WRITE {path} {number:02}{part}{'v' * 97}") == 100 * (part + 1)
        reads += [f"FS.STAT {path}", f"FS.READ {path} 100 100", f"FS.READ {path} 200 100"]
    assert cluster.ask("FS.RENAME /home/0/file0 /home/moved")[0] == cluster.ask("FS.DELETE /home/1/file1")[0] == "+OK"
    assert cluster.ask("FS.READ /home/moved 0 100") == [300, "000" + "v" * 97]
    return [(read, cluster.ask(read)) for read in [*reads, "FS.READ /home/moved 0 100"]]
