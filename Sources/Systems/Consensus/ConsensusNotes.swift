import KeyValue
import ProtocolKit

extension SystemNotes {
    /// The notes of a store that applies the commands of one log.
    private static let orderedStore: SystemNotes =
        keyValueStore
        + SystemNotes(
            behaviour: [
                "The commands of one connection take effect in the order in which they were sent, also when pipelined."
            ],
            leavesOut: [
                "There is no storage engine. All data is in memory, behind the log and its snapshots."
            ])

    private static let storeWithSessions: SystemNotes =
        orderedStore
        + SystemNotes(
            commands: [
                "SESSION.OPEN": "The ID of a new session.",
                "SESSION id sequence acknowledged-below command ...":
                    "The command's answer. A write that is repeated with the same sequence number is applied once.",
            ])

    private static let neverVotesAgain = SystemNotes(
        limits: [
            "A node that is replaced, or restarted with `--durability memory`, keeps a copy but never votes again.",
            """
            Replace only a minority of the nodes. With the default quorums, writes stop once half of them are \
            replaced.
            """,
        ])

    static let unreplicated: SystemNotes =
        orderedStore
        + SystemNotes(
            limits: [
                "The server can't be replaced, because no other node has its data."
            ])

    static let raft: SystemNotes =
        storeWithSessions
        + SystemNotes(
            behaviour: [
                "Node 0 wins the first election. A node that doesn't lead answers `MOVED`.",
                "A node that has lost its log votes again once the others have brought it up to date.",
            ],
            leavesOut: [
                "Followers serve no reads."
            ],
            commands: [
                "RAFT.ADD-LEARNER node": "`OK` once the node is a learner, which receives the log and has no vote.",
                "RAFT.PROMOTE node": "`OK` once the learner is a voter.",
                "RAFT.REMOVE node": "`OK` once the node has left the cluster.",
                "RAFT.VOTERS node ...": "`OK` once these nodes are the voters. The other voters leave.",
                "RAFT.TRANSFER node": "`OK` once the leadership is handed to this voter.",
            ])

    static let zab: SystemNotes =
        orderedStore
        + SystemNotes(
            behaviour: [
                "A node that has lost its log votes again once the others have brought it up to date."
            ],
            leavesOut: [
                "It stores plain keys, without ZooKeeper's tree of nodes and its watches.",
                "It has no observers, and the members are fixed.",
            ],
            commands: [
                "AFTER zxid command ...":
                    "The command's answer with a zxid. The given zxid names the latest state that the client has seen."
            ])

    static let multiPaxos: SystemNotes =
        storeWithSessions + neverVotesAgain
        + SystemNotes(
            behaviour: [
                "Node 0 wins the first election. A node that doesn't lead answers `MOVED`."
            ],
            leavesOut: [
                "The members are fixed.",
                "The roles don't run apart: each node is replica, acceptor and possible leader.",
            ])

    static let paxos: SystemNotes =
        storeWithSessions + neverVotesAgain
        + SystemNotes(
            behaviour: [
                "Every node proposes for its own clients. Competing proposers back off for a random time."
            ],
            leavesOut: [
                "There is no stable leader, so each slot takes both phases. `multi-paxos` has one.",
                "The members are fixed.",
            ])

    static let primaryBackup: SystemNotes =
        storeWithSessions + neverVotesAgain
        + SystemNotes(
            behaviour: [
                "Node 0 is the first primary. A backup answers `MOVED`."
            ],
            leavesOut: [
                """
                It has no separate configuration manager, as PacificA has. A majority of the nodes agrees on each \
                view, so two nodes can't fail over.
                """
            ])

    private static let registers: SystemNotes =
        keyValueRegisters
        + SystemNotes(
            behaviour: [
                "The commands of one connection keep their order only for each key.",
                "A node that has lost its log counts for reads again once it has copied the state of enough others.",
            ],
            leavesOut: [
                "There is no atomic read-modify-write, so no `CAS`, `INCRBY`, `APPEND` or `DEL`."
            ])

    static let abd: SystemNotes =
        registers
        + SystemNotes(
            leavesOut: [
                "The members are fixed."
            ])

    static let voting: SystemNotes =
        registers
        + SystemNotes(
            leavesOut: [
                """
                It lacks Gifford's transactions and locks. Without `write-back`, a read during a write may return the \
                old value after another read has returned the new one.
                """,
                "The members and their weights are fixed.",
            ])

    static let dynamo: SystemNotes =
        keyValueRegisters
        + SystemNotes(
            behaviour: [
                "The commands of one connection keep their order only for each key."
            ],
            verdict: [
                "Even with R + W > N it isn't linearizable, because a read doesn't write back before it answers."
            ],
            leavesOut: [
                "The members are fixed, so there is no gossip of membership and no range moves to a new node."
            ],
            commands: [
                "DEL key": "1 if the coordinating node's copy had the key, otherwise 0.",
                "DYNAMO.GET key": "A context and the current values, latest first.",
                "DYNAMO.PUT key context value": """
                The new context and the other values that remain. The write replaces the versions that the \
                context names.
                """,
                "DYNAMO.DEL key context": "As `DYNAMO.PUT`, for a deletion.",
            ])
}
