import ProtocolKit

extension SystemNotes {
    private static let messageLock =
        judgedLock
        + SystemNotes(
            behaviour: [
                """
                Each client talks to one node. The node queues its clients, and asks the other nodes on behalf of one \
                at a time.
                """,
                "A hold ends with its release, its lease or its client's connection.",
            ],
            verdict: [
                "An overlap is excused only if the client saw the lease or the connection end.",
                "The simulator also checks after every step that no two nodes are in the critical section.",
            ],
            leavesOut: [
                """
                Recovery from a crash. A restarted node has forgotten its permissions, so it is excluded until all \
                nodes have restarted.
                """,
                "Shared locks, renewals, `TRYLOCK` and a guarded resource.",
            ],
            limits: [
                "Names and owners have 1 to 23 bytes. A lease lasts at most one hour.",
                "A node keeps at most 65,536 locks, and 10,000 waiters for each.",
            ],
            commands: [
                "LOCK name owner lease-ms": "Token, arrival number and microseconds waited, once the lock is granted.",
                "UNLOCK name owner token": "1 if the lock was still the owner's.",
                "CANCEL name owner": "1 if this connection's wait or grant was cancelled.",
            ])

    static let lamportLock =
        messageLock
        + SystemNotes(
            behaviour: [
                "An entry with its release costs 3(N − 1) messages, with contention too. A hand-over takes 1 delay.",
                "After a crash of one node no lock is granted, because every entry needs all nodes.",
            ])

    static let ricartAgrawalaLock =
        messageLock
        + SystemNotes(
            behaviour: [
                "An entry with its release costs 2(N − 1) messages, with contention too. A hand-over takes 1 delay.",
                "After a crash of one node no lock is granted, because every entry needs all nodes.",
            ])

    static let maekawaLock =
        messageLock
        + SystemNotes(
            behaviour: [
                """
                A quorum has K = 2√N − 1 nodes. An entry with its release costs 3(K − 1) messages, and up to 6(K − 1) \
                with contention.
                """,
                "A hand-over takes up to 2 delays.",
                """
                After a crash, nodes whose quorums lack the dead node continue until they need a vote that can't be \
                given.
                """,
            ],
            leavesOut: [
                "The paper's quorums of about √N nodes, from finite projective planes. N must be a square here."
            ])

    static let tokenRingLock =
        messageLock
        + SystemNotes(
            behaviour: [
                """
                An entry costs N messages and N delays between nodes, or none if the node has the token. A hand-over \
                takes the distance on the ring.
                """,
                "After a crash the other nodes continue until a request or the token must pass the dead node.",
            ],
            leavesOut: [
                "A token that circulates all the time. Here it rests until a request reaches it."
            ])

    static let suzukiKasamiLock =
        messageLock
        + SystemNotes(
            behaviour: [
                "An entry costs N messages, or none if the node has the token. A hand-over takes 1 delay.",
                "After a crash the other nodes continue, unless the dead node had the token or is sent it.",
            ])

    static let raymondLock =
        messageLock
        + SystemNotes(
            behaviour: [
                """
                An entry costs 2d messages and 2d delays between nodes, where the token is d links away. A hand-over \
                takes d delays.
                """,
                "After a crash only the part of the tree that has the token can continue.",
            ])
}
