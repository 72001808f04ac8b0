import ProtocolKit

extension SystemNotes {
    static let saga =
        longLivedBank + parking
        + SystemNotes(
            behaviour: [
                """
                A refused or overdue step undoes the earlier steps in reverse order. The last step is awaited even if \
                it is overdue.
                """,
                """
                A saga is parked if a payee has spent the money that a compensation needs. Until `RETRY` succeeds, \
                `BALANCES` of its accounts answers `ABORTED parked`.
                """,
                "A saga on N ≥ 2 participants takes 2N + 2 message delays, 2N messages and N + 1 syncs in sequence.",
            ],
            leavesOut: [
                "The paper's save-points and parallel sagas."
            ])
}
