import Dispatch
import Measurement
import Synchronization

/// The answer to a question that has been sent.
package final class PendingAnswer: Sendable {
    /// How long an answer is waited for once the job is to stop.
    private static let graceNanoseconds: UInt64 = 3_000_000_000

    let rank: Int
    private let exchange: RankExchange
    private let outcome = Mutex<Result<RankMessage, RankError>?>(nil)
    private let arrived = DispatchSemaphore(value: 0)

    init(_ exchange: RankExchange, rank: Int) { (self.exchange, self.rank) = (exchange, rank) }

    func give(_ result: Result<RankMessage, RankError>) {
        outcome.withLock { $0 = $0 ?? result }
        arrived.signal()
    }

    /// Waits for the answer.
    ///
    /// - Throws: if the service has failed or its rank is lost. The error names the rank.
    @discardableResult
    package func wait() throws(RankError) -> RankMessage {
        var deadline = UInt64.max
        while true {
            if let result = outcome.withLock({ $0 }) { return try result.get() }
            let now = MonotonicClock.now()
            if exchange.isStopping { deadline = min(deadline, now + Self.graceNanoseconds) }
            guard now < deadline else { throw RankError("\(exchange.name(of: rank)) didn't answer before the stop") }
            _ = arrived.wait(timeout: .now() + .milliseconds(200))
        }
    }
}
