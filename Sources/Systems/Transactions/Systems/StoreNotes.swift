import ProtocolKit

extension SystemNotes {
    /// The load and the verdict of all stores with interactive transactions.
    static let transactionLoad = SystemNotes(
        behaviour: [
            """
            `list-append` reads lists and appends to them, and `long` does so in 16 steps. `write-skew` reads two \
            lists and appends to one.
            """,
            """
            `ycsb` reads and updates registers. `bank` moves money within a branch of eight accounts, and `bank-audit` \
            reads a branch.
            """,
            """
            An operation is a transaction with all its attempts. Latency runs from the first attempt to the commit, \
            and throughput counts commits.
            """,
            """
            A client retries after a random pause, whose bound doubles from 200 µs to 12.8 ms. Emulated delays \
            lengthen it.
            """,
            "The counts of aborts and wrong sums include the warm-up.",
        ],
        verdict: [
            "No load reads by a predicate, so no verdict covers phantoms. Reads of aborted attempts aren't judged.",
            """
            The verdict is `unknown` if no transaction read another's write. Below strict serializability, it is also \
            `unknown` if the final reads miss a committed write.
            """,
            """
            An anomaly that is not seen may still be possible. For example, `bank` writes all that it reads, and so \
            shows no write skew.
            """,
        ])

    static let twoPhaseLocking =
        transactionLoad
        + SystemNotes(
            behaviour: [
                """
                Node 0 issues timestamps and coordinates commits. The other nodes are shards, and with `--nodes 1` one \
                node does everything.
                """,
                "A key's remainder by 8 is its partition, so 1, 2, 4 or 8 shards get equal shares.",
                """
                With several nodes, a transaction of S steps that writes on N shards takes 2S + 6 message delays, 3N \
                messages and N + 1 syncs.
                """,
                """
                In a command, a shard is a node number. The transaction 0 is the one that the connection began or \
                joined last.
                """,
                "A step or a commit may get `ABORTED` and a cause. To type commands by hand, raise `lifetime`.",
                """
                A step that waits for a lock gets `WAIT` when its connection sends another command. Send the step \
                again.
                """,
                "When a connection ends, its transactions abort unless they are prepared.",
            ],
            leavesOut: [
                "No node is replicated. A prepared shard keeps its locks while the deciding node is down.",
                "There are no range reads, indexes or SQL, and no search for deadlocks.",
            ],
            limits: [
                """
                Keys and elements are 64-bit integers, and keys aren't negative. A list keeps only its length and its \
                last 8 elements.
                """,
                """
                A shard takes 1,024 steps of a transaction, and 16,777,216 keys. Beyond that it answers `ABORTED \
                too-large`.
                """,
                "A node with 262,144 open transactions answers `BUSY`.",
            ],
            commands: [
                "BEGIN [age]": "At node 0: the new transaction. A retry gives its first attempt as `age`.",
                "JOIN transaction [age]":
                    "`OK`. With several nodes, send it to each shard before the first step there.",
                "READ transaction key":
                    "The list's length and its last elements.",
                "APPEND transaction key element":
                    "The same, after the append.",
                "WRITE transaction key element ...":
                    "`OK`. It replaces the list with 1 to 8 elements.",
                "COMMIT transaction [READONLY] [shard ...]":
                    "At node 0: `COMMITTED`. Name all shards that were joined.",
                "ABORT transaction":
                    "`OK` or `NOT-OPEN`. Send it to node 0 and to each shard that was joined.",
            ])

    static let optimisticValidation = SystemNotes(
        behaviour: [
            "The nodes, load, verdict, commands and limits are those of `2pl`, whose notes on them apply.",
            "Reads are validated at the commit, and then stay locked until its outcome.",
        ],
        leavesOut: [
            "The paper validates all transactions in one place. Here each shard validates its own keys."
        ])

    static let multiVersion = SystemNotes(
        behaviour: [
            "The nodes, load, verdict, commands and limits are those of `2pl`, whose notes on them apply.",
            """
            At `read-committed`, each read sees the latest commit. At the other levels, reads see a snapshot and the \
            first updater of a key wins.
            """,
            "At `serializable`, the coordinator also refuses commits that might close a cycle of dependencies.",
            "Below `serializable`, a transaction without writes ends with its last read.",
        ],
        leavesOut: [
            "There are no predicate locks. At `serializable`, dependencies are checked only at the commit."
        ])

    static let percolator = SystemNotes(
        behaviour: [
            "The nodes, load, verdict, commands and limits are those of `2pl`, whose notes on them apply.",
            """
            The client commits with the three commands here, in place of `COMMIT`. The nodes trust it to keep their \
            order.
            """,
            """
            With several nodes, a transaction of S steps that writes on N shards takes 2S + 8 message delays and N + 1 \
            syncs. The nodes send each other messages only in the background.
            """,
        ],
        leavesOut: [
            "The paper's observers, and the replicated Bigtable that holds its data and locks."
        ],
        commands: [
            "PREWRITE transaction primary":
                "At each shard with writes: locks them durably. The primary is one of these shards.",
            "STAMP transaction":
                "At node 0, after all prewrites: the commit timestamp.",
            "COMMITAT transaction timestamp [shard ...]":
                "At the primary, naming the other written shards: `COMMITTED`. Then send it to those shards.",
        ])
}
