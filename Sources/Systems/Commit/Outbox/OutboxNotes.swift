import ProtocolKit

extension SystemNotes {
    static let outbox =
        longLivedBank + parking
        + SystemNotes(
            behaviour: [
                """
                The client gets `COMMITTED` before the payee has the money, even while the payee's participant is \
                down.
                """,
                """
                A payment to a missing account is parked at the payer's participant. Send `PARKED` and `RETRY` to that \
                node.
                """,
                """
                A record counts repeated messages as `duplicateIgnored`. `delivery_us` is the mean time until a \
                message is answered.
                """,
                "A transfer on N participants takes 2N messages and N syncs. The client waits for one sync.",
            ],
            leavesOut: [
                "There is no message broker. A payment that can't be delivered is never refunded."
            ])
}
