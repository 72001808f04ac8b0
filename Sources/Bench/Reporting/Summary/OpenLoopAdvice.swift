import Foundation
import Records

/// The flag that shows a stall which a closed loop hides from these rows' percentiles.
enum OpenLoopAdvice {
    /// An open loop gives its operations to free users, so it hides the stall of clients that are cut off too.
    static func helps(_ plan: PlannedTrial) -> Bool {
        plan.faults.allSatisfy { $0.separatedClients?.isEmpty != false }
    }

    /// The rate is round, and at most half of the lowest throughput, so that each system can work off its backlog.
    static func flag(for rows: [ResultRow]) -> String? {
        guard rows.allSatisfy({ helps($0.plan) }) else { return nil }
        let lowest = rows.compactMap(Figure.throughput.value).min() ?? 0
        let half = min(max(1, lowest / 2), 1e6)
        let unit = pow(10, log10(half).rounded(.down))
        let rate = Int((half / unit).rounded(.down) * unit)
        guard rows.allSatisfy({ $0.plan.population == nil }) else { return "--rate \(rate) in place of --population" }
        return "--rate \(rate)" + (rows.allSatisfy(\.plan.think.isNone) ? "" : " in place of --think")
    }
}
