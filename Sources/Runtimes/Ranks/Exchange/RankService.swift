import Synchronization

/// Something that a rank does for rank 0, such as running a node.
package protocol RankService: AnyObject, Sendable {
    /// Handles a message. Each question has a thread of its own; an order must not block.
    func answer(_ message: RankMessage) throws -> RankMessage
    /// Frees all that it has. This is also called when the job ends early.
    func close()
}

/// A service on some rank, from the side of a rank that uses it. Releasing the opener's handle closes the service.
package final class RemoteService: Sendable {
    package let rank: Int
    private let number: UInt64
    private let exchange: RankExchange
    private let isOpen: Atomic<Bool>

    init(_ exchange: RankExchange, rank: Int, number: UInt64, isOwn: Bool) {
        (self.exchange, self.rank, self.number) = (exchange, rank, number)
        isOpen = Atomic(isOwn)
    }

    deinit { _ = close() }

    /// Whether its rank has died or stalled.
    package var isLost: Bool { exchange.isLost(rank) }

    /// Sends a question.
    package func ask(_ message: RankMessage) -> PendingAnswer {
        exchange.call(Envelope(kind: .question, service: number, message: message), on: rank)
    }

    /// Sends an order, which has no answer. Orders arrive in their order.
    package func tell(_ message: RankMessage) {
        exchange.send(Envelope(kind: .order, service: number, message: message), to: rank)
    }

    /// Closes the service; nil if that has been done.
    package func close() -> PendingAnswer? {
        guard isOpen.exchange(false, ordering: .relaxed) else { return nil }
        exchange.stopListening(to: number, on: rank)
        return exchange.call(Envelope(kind: .close, service: number), on: rank)
    }
}
