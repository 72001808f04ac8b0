import Locks
import ProtocolKit

extension SystemNotes {
    private static let lockRecipe =
        judgedLock + fencedQueue
        + SystemNotes(
            behaviour: [
                """
                A client has one session, and all its locks end with it. So a lock is held for at least its lease, and \
                longer while the client is healthy.
                """,
                "Tokens grow from one grant of a lock to the next. Grants of different locks aren't in token order.",
                """
                A waiting client sets a watch, which is one more write. A hand-over takes the deletion, the notice and \
                one read.
                """,
            ],
            leavesOut: [
                """
                Watches and keep-alives that bypass the log. Both are writes here, so a watch survives the failure of \
                its server.
                """,
                "The original's wire protocol. The service speaks RESP, and has only what the lock needs.",
            ],
            limits: [
                "At most 1,024 clients hold or await one lock.",
                """
                The service keeps at most 65,536 keys and 65,536 sessions. A key has up to 255 bytes, and a value up \
                to 1,024.
                """,
            ],
            commands: [
                "SESSION.OPEN milliseconds": "The number of a new session with this timeout.",
                "SESSION id connection command ...":
                    "Runs the command in the session. The first connection has the number 0.",
                "SESSION id connection SESSION.RENEW milliseconds":
                    "Keeps the session alive, and announces its connection.",
                "FENCEDSET name token": "Writes to the guarded resource, which refuses a stale token.",
            ])

    static let zooKeeperRecipe =
        lockRecipe
        + SystemNotes(
            behaviour: [
                "An acquisition is a write of 3(N − 1) messages and a local read.",
                """
                The token is the log position of the node's creation. With real ZooKeeper use the `czxid`, because its \
                sequence numbers can start over.
                """,
                "A node exists as long as it has children, like ZooKeeper's containers.",
            ],
            leavesOut: [
                "Watches on children, and on nodes that don't exist."
            ],
            commands: [
                "CREATE path value flags":
                    "The new node's path. The flags are 1 for ephemeral, 2 for sequential, 3 for both.",
                "DELETE path version": "1 if the node was deleted. Version -1 matches any.",
                "EXISTS path": "1 or 0.",
                "CHILDREN path": "The names of the children, oldest first.",
                "GET path": "The value and its version.",
                "SET path value version": "The new version, if the given one matched.",
                "WATCH path": "Whether the node exists. The session gets a notice when it changes or is deleted.",
            ])

    static let etcdRecipe =
        lockRecipe
        + SystemNotes(
            behaviour: [
                "Each operation is a write of 2(N − 1) messages. The token is the key's create revision."
            ],
            leavesOut: [
                "etcd's ranges, general transactions and reads of earlier revisions."
            ],
            commands: [
                "CREATE key value": "Creates a key that the session owns, unless it exists. Answers like `PLACE`.",
                "PLACE key": "The key's create revision, and the key of the same prefix that is before it.",
                "DELETE key revision": "1 if the key was deleted. Revision 0 matches any.",
                "GET key": "The value, and the revision of its last change.",
                "PUT key value": "The revision of the write.",
                "WATCH key": "Whether the key exists. The session gets a notice when it is deleted.",
            ])
}
