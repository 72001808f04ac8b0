import KeyValue
import ProtocolKit

extension SystemNotes {
    static let shardedDatabase: SystemNotes =
        keyValueStore
        + SystemNotes(
            behaviour: [
                """
                A catalogue lists the partitions. It is a Raft group of all nodes, and a fault that names `leader` \
                means its leader.
                """,
                """
                A split or a move hands keys to a new Raft group. These keys get no answer until that group has \
                elected a leader.
                """,
                "Answers on a connection keep their order, so a slow partition delays the answers of others.",
                """
                `redis-cli -c` follows the redirects. They aren't those of Redis Cluster, so `redis-benchmark` and \
                `--pipe` need a single partition.
                """,
                "`partitions` and `replicas` say how a cluster begins. Leave them out to open an existing data folder.",
            ],
            leavesOut: [
                """
                There is no storage engine, no index and no SQL. All data is in memory, behind the log and its \
                checkpoints.
                """,
                "Partitions never merge. They don't move by themselves for balance, or away from a dead node.",
                "There are no sessions and no lease reads.",
                "The nodes are fixed, and a node that has lost its log can't be replaced.",
            ],
            limits: [
                "Splits stop at 4,096 partitions.",
                """
                With `by=range`, keys that share their first eight bytes stay in one partition. So do all keys of a \
                run with `--connect`.
                """,
                "A partition answers `BUSY` while it has 65,536 entries or 64 MiB that aren't committed.",
            ],
            commands: [
                "PARTITIONS": "This node's copy of the catalogue.",
                "PARTITION.SPLIT key": "`OK` once the split is applied.",
                "PARTITION.MOVE key node ...": "`OK` once the move is applied. Name all new members, the leader first.",
            ])

    static let scanningDatabase = SystemNotes(
        behaviour: [
            "The nodes are those of `sharded-db`, whose notes apply.",
            "A scan of the load covers 1 to 100 neighbouring keys.",
        ],
        verdict: [
            "Each key is checked by itself. A scan counts as a read of every key in its range, present or not."
        ],
        leavesOut: [
            "A scan across partitions isn't one snapshot.",
            "Scans don't see the keys of transactions.",
        ],
        limits: [
            "`RANGE` returns at most 500 keys, and ends its page after 1 MiB."
        ],
        commands: [
            "RANGE from to count": """
            `PAGE`, the key to go on from or null, and up to `count` keys with values from one partition. An \
            empty `to` means no end.
            """
        ])

    static let transactionalDatabase = SystemNotes(
        behaviour: [
            "The nodes are those of `sharded-db`, whose notes apply.",
            "A transaction reads the snapshot of its start timestamp. Its client keeps the writes until the commit.",
            """
            A commit in one partition takes one round of Raft. A commit in several takes three rounds, two of them \
            with a sync.
            """,
            """
            With the default of 8 partitions, `--transaction cross=0%` keeps each `list-append`, `long` or `ycsb` in \
            one partition, and `cross=100%` in two.
            """,
            "The locks of a dead client last for about two times `lock-ttl`, if their partitions keep their leaders.",
            """
            Keys and list elements are integers, separate from the keys of `GET` and `SET`. A request that is \
            answered `WAIT` or `SCATTERED` had no effect.
            """,
        ],
        leavesOut: [
            "Transactions aren't serializable.",
            """
            The nodes trust clients to follow the commit protocol. A timestamp that was never issued can hide later \
            commits or block writes.
            """,
        ],
        limits: [
            "A transaction writes at most 64 keys.",
            "A key keeps its last 16 versions. A read in an older snapshot gets `ABORTED too-old`.",
        ],
        commands: [
            "TIMESTAMP": "A new timestamp.",
            "READ start key": "The list's length and last elements, or `WAIT`.",
            "COMMITONE start write ...": """
            `COMMITTED`, `ABORTED` with a cause, or `WAIT`. A write is a key, its list's length and up to 8 last \
            elements, such as `5 2 10 11`.
            """,
            "PREWRITE start primary write ...":
                "`OK` or `ABORTED`. Like `COMMITONE`, it answers `SCATTERED` if the keys are in several partitions.",
            "COMMIT start timestamp primary key ...":
                "`COMMITTED` or `ABORTED`. Name every prewritten key, because the others are rolled back.",
            "ROLLBACK start key": "`OK`.",
        ])
}
