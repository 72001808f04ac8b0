import ProtocolKit

extension SystemNotes {
    static let threePhaseCommit = SystemNotes(
        behaviour: [
            "The bank's load, verdict, commands and limits are those of `2pc`, whose notes on them apply.",
            """
            While the coordinator is down, the participants end its transactions themselves. No new transaction \
            begins.
            """,
            """
            In a partition or after a long pause, two sides may decide differently. The simulator shows that with \
            `timing=any`.
            """,
            "A commit on N participants takes 5N messages and N + 2 syncs.",
        ],
        leavesOut: [
            "Termination asks for no quorum. The later variants that ask for one stay safe in a partition."
        ])
}
