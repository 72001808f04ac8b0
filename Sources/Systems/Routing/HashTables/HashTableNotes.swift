import ProtocolKit

extension SystemNotes {
    static let hashTable =
        placedData
        + SystemNotes(
            behaviour: [
                """
                The first members start with ideal tables. Later ones join through any node that answers, under a new \
                identifier.
                """,
                "A write goes to all `replicas`, and a read asks them all. The write with the latest wall clock wins.",
                "`right` is the share of all reads that were answered and missed no acknowledged write.",
                """
                `upkeep` is a member's rate of maintenance messages. It includes republishing only if `--warm-up` is \
                longer than `republish-ms`.
                """,
                "`chord` and `kademlia` count hops differently, so compare their lookup times.",
                """
                A node that isn't a member answers `CLUSTERDOWN`. Give `--connect` every node's address, because \
                messages are counted only at those.
                """,
            ],
            verdict: [
                "On sockets, `correct` says only that each value read was written.",
                """
                The simulator also checks that, at rest, each key's newest version is on all its replicas. With \
                `session-ms` there is no rest, so `simulate` says `unknown`.
                """,
            ],
            leavesOut: [
                "Storage on disk, and a hand-over on leaving. A member's values are gone when it leaves."
            ],
            limits: [
                "Up to 256 nodes run on sockets. More need `--runtime simulator`."
            ],
            commands: [
                "JOIN node": "Makes the node a member. Send it to that node.",
                "LEAVE node": "Removes the node. Send it to that node, which refuses unless another member answers.",
            ])

    fileprivate static let chordOverlay = SystemNotes(
        behaviour: [
            "Hops lead to the key's predecessor, by fingers alone."
        ],
        verdict: [
            "The simulator checks Zave's invariants of the ring after every change. Above 256 nodes it samples them.",
            """
            A ring that breaks outside the assumptions of Zave's proof makes the run `unknown`. One of them is that no \
            live member is taken for dead.
            """,
        ],
        leavesOut: [
            "Virtual nodes, recursive lookups, and the merging of two rings that have formed apart."
        ])

    fileprivate static let kademliaOverlay = SystemNotes(
        behaviour: [
            """
            Hops are the answers that led to the nearest member. The lookup then goes on until the k nearest have \
            answered.
            """
        ],
        verdict: [
            "The simulator checks that, at rest, each bucket has a live contact if its range has a member."
        ],
        leavesOut: [
            "Caching along a lookup's path, and reads that stop at the first value. Values can be overwritten here."
        ])
}

extension Chord: NotedMember {
    static var ownNotes: SystemNotes { .chordOverlay }
}

extension Kademlia: NotedMember {
    static var ownNotes: SystemNotes { .kademliaOverlay }
}
