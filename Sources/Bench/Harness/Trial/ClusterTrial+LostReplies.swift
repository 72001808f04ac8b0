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
        let gaps = [sweepSends(with: .endOfConnection), sweepSends(with: .silence)]
        let gapOfRivals = failRivals()
        setHolders(.sparesStarted)
        if let gap = gaps.compactMap(\.self).first { return "a grant whose reply is lost, because \(gap)" }
        return gapOfRivals.map { "a failing request for a held lock, because \($0)" }
    }

    /// Lets the spares ask for locks that others hold, while their replies are lost or their sends fail.
    ///
    /// - Returns: why one of these has met no request; nil if both have.
    private func failRivals() -> String? {
        let spares = HolderShifts(plan).spares
        let faults: [HolderState] = [
            .repliesLost(after: (0..<spares).map { $0 / 2 }, .endOfConnection),
            .requestsFailing(counts: (0..<spares).map { 1 + $0 / 2 }),
        ]
        var gap: String?
        for fault in faults {
            guard prepareRound(before: .max) else { return failureOfHolders ?? "no further adapter ran" }
            let earlier = failingRivals
            load.awaitTest(.testFailingRivals(.hold(count: spares)), environment.interruption)
            let isArmed = setHolders(fault)
            load.awaitTest(.testFailingRivals(.ask), environment.interruption)
            let isStruck = isArmed && setHolders(.requestsStruck)
            setHolders(.requestsFreed)
            load.awaitTest(.testFailingRivals(.release), environment.interruption)
            if failingRivals == earlier {
                gap = "no holder got a lock in time"
            } else if !isStruck {
                gap = failureOfHolders
            }
        }
        return gap
    }

    private var failingRivals: Int { load.status().abandonedLocks?.failingRivals ?? 0 }

    /// Returns why it hasn't reached each send; nil if it has.
    private func sweepSends(with loss: ReplyLoss) -> String? {
        let spares = HolderShifts(plan).spares
        for round in 0..<Self.roundsOfLostReplies {
            guard prepareRound(before: .max) else { return failureOfHolders ?? "no further adapter ran" }
            let passes = Array(round * spares..<(round + 1) * spares)
            // A spare may still ask for the lock that it has taken unawares, so it gets another send this time.
            let losses = countLosses(after: loss == .silence ? passes.reversed() : passes, loss)
            if round == 0, losses == 0 { return "the library sent nothing after its failures" }
            // A spare that had no loss needed fewer sends.
            if losses < spares { return nil }
        }
        return "an acquisition takes over \(Self.roundsOfLostReplies * spares) sends"
    }

    /// Runs one round. Each spare has a single user, so that its sends come in a known order.
    private func countLosses(after passes: [Int], _ loss: ReplyLoss) -> Int {
        // A library's first sends may only set its connections up.
        load.awaitTest(.startPatientHolders(count: passes.count), environment.interruption)
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        setHolders(.repliesLost(after: passes, loss))
        load.awaitTest(.startPatientHolders(count: passes.count), environment.interruption)
        let losses = deployment.abilities.struckHolders?() ?? 0
        setHolders(.requestsFreed)
        load.awaitTest(.abandonIdleHolders, environment.interruption)
        return losses
    }
}
