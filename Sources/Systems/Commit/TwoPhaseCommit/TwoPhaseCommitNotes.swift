import ProtocolKit

extension SystemNotes {
    static let twoPhaseCommit =
        bankLoad + lockingBank
        + SystemNotes(
            behaviour: [
                """
                While the coordinator is down, a participant in doubt goes on only if another one knows the outcome or \
                hasn't voted.
                """,
                """
                By default, a commit on N participants takes 3N messages and N + 1 syncs. A single participant decides \
                alone, with 2 messages and 1 sync.
                """,
            ],
            leavesOut: [
                "The coordinator has no standby, and participants don't form a tree as in R*."
            ])
}
