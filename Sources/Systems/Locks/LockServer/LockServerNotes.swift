import ProtocolKit

extension SystemNotes {
    static let lockServer = judgedLock + fencedQueue + singleLockServer + heldLockCommands

    private static let singleLockServer = SystemNotes(
        behaviour: [
            """
            A `LOCK` that waits holds back later answers on its connection. So users that share a connection \
            (`--in-flight` above 1) ask one at a time.
            """,
            """
            After a restart the server grants nothing until the longest lease that it issued has expired. Tokens \
            continue to grow.
            """,
            """
            With `--durability memory` a restarted server grants locks that are still held, and its tokens start over.
            """,
        ],
        leavesOut: [
            "Replication. No lock is granted while the server is down.",
            "Reentrant locks. An owner that asks again waits behind itself.",
        ],
        limits: [
            "Names and owners have 1 to 23 bytes. A lease lasts at most one hour.",
            "At most 1,048,576 requests hold or await locks.",
        ],
        commands: [
            "LOCK name owner lease-ms": "Token, arrival number and microseconds waited, once the lock is granted.",
            "RLOCK name owner lease-ms": "The same for a shared lock.",
            "TRYLOCK name owner lease-ms": "The same at once, or null if the lock isn't free.",
            "CANCEL name owner": "1 if this connection's wait or grant was cancelled.",
        ])
}
