import ProtocolKit

extension SystemNotes {
    static let shardedStore =
        placedData
        + SystemNotes(
            behaviour: [
                """
                Node 0 is the authority: it issues epochs and holds no keys. Any node coordinates reads and writes, \
                also while data moves.
                """,
                """
                Changes run one at a time. A change ends only while the authority and all members of the new epoch are \
                up.
                """,
                """
                `waits_for` in the authority's `INFO` names the members that a change still needs. `LEAVE` removes one \
                that doesn't come back.
                """,
                """
                A node that starts without its data is repaired from the other replicas. That needs three or more \
                replicas.
                """,
                "`moved` counts the keys and values that were copied to new replicas. Only written keys move.",
                """
                `÷ due` is `moved` over what the placement gave to new replicas. It can be below 1, because a key that \
                a client overwrites first isn't copied.
                """,
                "`÷ ideal` is what the placement gave to new replicas, over one member's even share of all copies.",
                """
                `÷ implied` is the time of a change, over the time that `transfer-kbps` implies for the member that \
                gains most.
                """,
                "The p99 before, during and after a change needs 368 operations in that period, and no other fault.",
            ],
            leavesOut: [
                """
                A replicated authority. Without its log, reads and writes go on, but no member can join, leave or be \
                repaired.
                """
            ],
            limits: [
                "A cluster takes 10,000 changes.",
                "`jump` and `jumpback` can remove only the member that joined last.",
                "A node refuses to start with other `placement`, `replicas` or `spares` than its log records.",
            ],
            commands: [
                "JOIN node": "Makes a spare a member. Send it to node 0.",
                "LEAVE node": "Removes a member. Send it to node 0.",
            ])
}
