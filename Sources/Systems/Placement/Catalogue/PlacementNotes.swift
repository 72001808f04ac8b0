import ProtocolKit

extension SystemNotes {
    static let placementFunction = SystemNotes(
        behaviour: [
            """
            Compare `balance_max_over_mean` with `balance_max_over_mean_by_chance`, and `lookup_memory_bytes` with the \
            processor's cache.
            """
        ],
        verdict: [
            """
            `correct` means that the function met its own guarantees on the trial's keys, such as balance, few moves \
            and distinct copies.
            """
        ],
        leavesOut: [
            "Servers and data. A trial only computes places, in one process."
        ],
        limits: [
            "A trial has 1,000 to 67,108,864 keys."
        ])

    static let hashSlots = SystemNotes(
        behaviour: [
            """
            A key's slot is that of Redis Cluster. The first nodes get their slots as from `redis-cli --cluster \
            create`.
            """,
            "Placement depends on the order of changes, so all programs must see the same order.",
        ])

    static let ketama = SystemNotes(
        behaviour: [
            """
            Keys are placed as by libmemcached with `KETAMA_WEIGHTED`. `naming=libmemcached-spy` matches its \
            `CONSISTENT_KETAMA_SPY`.
            """,
            """
            `naming=spymemcached` matches spymemcached. That library hashes a host name with its address, so names are \
            resolved.
            """,
        ])

    static let jumpHash = SystemNotes(
        behaviour: [
            "Keys are placed as by the code in the paper, and by the libraries that copy it."
        ])

    static let jumpBackHash = SystemNotes(
        behaviour: [
            "Keys are placed as by hash4j's `jumpBackHash` with SplitMix64."
        ])

    static let maglev = SystemNotes(
        behaviour: [
            "Keys are placed as by Envoy, if a node's name is its address."
        ],
        leavesOut: [
            "The paper's connection tracking, which keeps open connections in place when the table changes."
        ])

    static let removedBuckets = SystemNotes(
        behaviour: [
            "Placement depends on the order of changes, so all programs must see the same order."
        ])

    static let boundedLoads = SystemNotes(
        behaviour: [
            "A key's node depends on the keys that were placed before it."
        ],
        leavesOut: [
            "The paper's moves of keys that are already placed. A key stays on its node until it is released."
        ])
}
