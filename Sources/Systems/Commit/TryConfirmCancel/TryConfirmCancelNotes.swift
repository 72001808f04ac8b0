import ProtocolKit

extension SystemNotes {
    static let tryConfirmCancel =
        longLivedBank
        + SystemNotes(
            behaviour: [
                "The client gets `COMMITTED` once all participants have reserved. The payees get the money afterwards.",
                "A commit on N ≥ 2 participants takes 4N messages and 2N + 1 syncs.",
            ],
            leavesOut: [
                """
                Reservations don't expire as in the paper. The coordinator asks until every participant has confirmed \
                or cancelled.
                """
            ])
}
