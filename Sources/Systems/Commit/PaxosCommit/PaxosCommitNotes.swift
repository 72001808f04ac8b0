import ProtocolKit

extension SystemNotes {
    static let paxosCommit = SystemNotes(
        behaviour: [
            "The bank's load, verdict, commands and limits are those of `2pc`, whose notes on them apply.",
            "Every acceptor takes requests. If one fails, another ends its transactions and serves its clients.",
            """
            With F as `faults`, a commit on N participants takes NF + F + 3N messages and N + F + 1 syncs. \
            `learn=direct` adds NF messages.
            """,
        ],
        leavesOut: [
            """
            The paper's registrar, with which participants join a running transaction. Here the request determines \
            them.
            """,
            "Only the decision is replicated. Each participant has the only copy of its accounts.",
        ])
}
