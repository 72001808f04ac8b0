import Locks
import ProtocolKit

extension SystemNotes {
    static let raftLock = judgedLock + fencedQueue + replicatedLocks + heldLockCommands

    private static let replicatedLocks = SystemNotes(
        behaviour: [
            """
            Every operation goes through the log, and costs 2(N − 1) messages. A hand-over takes 4 delays, from client \
            to client.
            """,
            "After `QUEUED` the grant is pushed to the session's connection, which must speak RESP3 (`HELLO 3`).",
            """
            After a lost connection or a change of the leader, send the same request again. It finds its place or its \
            grant.
            """,
            "Leases don't run while there is no leader. A new leader restarts every lease.",
            "Tokens are positions in the log.",
        ],
        leavesOut: [
            "Chubby's files, directories, access control and client caches."
        ],
        limits: [
            "Names and owners have 1 to 23 bytes. A lease lasts at most one hour.",
            """
            There are at most 65,536 sessions. At most 262,144 requests hold or await locks, and 4,096 in one session.
            """,
        ],
        commands: [
            "SESSION.OPEN timeout-ms": "The session's number.",
            "SESSION.ALIVE session": "1.",
            "SESSION session request LOCK name owner lease-ms":
                "Token, request and microseconds waited, or `QUEUED`. `RLOCK` asks for a shared lock.",
            "SESSION session request TRYLOCK name owner lease-ms": "The same at once, or null if the lock isn't free.",
            "SESSION session request CANCEL": "1 if the request's wait or grant was cancelled.",
            "LOCK name owner lease-ms": "Without a session: the lock at once, or null.",
        ])
}
