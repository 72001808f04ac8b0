import Deployments
import ProtocolKit
import Records

// A library that gets no reply may count a lock twice, or never learn that its session has it.
extension ClusterTrial {
    /// Each reaches as many further sends of an acquisition as there are spares.
    private static let roundsOfLostReplies = 4

    /// Loses the reply to each send of an acquisition in turn, and leaves those locks to the rivals.
    ///
    /// - Returns: what has stayed untested, and why; nil if nothing has.
    func loseReplies() -> String? {
        let losses = loseReplies(to: .endOfConnection) + loseReplies(to: .silence)
        setHolders(.sparesStarted)
        return losses > 0 ? nil : "a grant whose reply is lost, because the library sent nothing after its failures"
    }

    /// Returns how many were lost.
    private func loseReplies(to loss: ReplyLoss) -> Int {
        let spares = HolderShifts(plan).spares
        var losses = 0
        for round in 0..<Self.roundsOfLostReplies {
            // A spare that had no loss needed fewer sends.
            guard losses == round * spares, prepareRound(before: .max) else { break }
            let passes = Array(losses..<losses + spares)
            // A spare may still ask for the lock that it has taken unawares, so it gets another send this time.
            losses += loseReplies(after: loss == .silence ? passes.reversed() : passes, to: loss)
        }
        return losses
    }

    /// Each spare has a single user, so that its sends come in a known order.
    private func loseReplies(after passes: [Int], to loss: ReplyLoss) -> Int {
        // A library's first sends may only set its connections up.
        load.awaitTest(.startLastingHolders(count: passes.count), environment.interruption)
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        setHolders(.repliesLost(after: passes, loss))
        load.awaitTest(.startLastingHolders(count: passes.count), environment.interruption)
        let losses = deployment.abilities.struckHolders?() ?? 0
        setHolders(.requestsFreed)
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        return losses
    }
}
