import ProtocolKit
import Verification

extension LockJudge: ExportingJudge {
    package static func objection(toExporting options: WorkloadOptions) -> String? {
        options.mix.kinds.contains("acquire-shared") ? "a history with acquire-shared can't be written" : nil
    }

    /// Each hold is an acquisition, and a release at the moment at which its user could no longer rely on it. Jepsen's
    /// mutex has no tokens and no order of arrival.
    ///
    /// A release that was denied within the lease has failed, and its hold lasts until the lease ends.
    package func jepsenHistory() throws(JepsenHistory.TooLarge) -> JepsenHistory {
        let judged = verdicts(budgetNanoseconds: .seconds(60))
        if !judged[0].verdict.isViolated, let hidden = judged.first(where: \.verdict.isViolated) {
            throw .init(
                "Jepsen's mutex has no tokens and no order, so the file would hide that \(hidden.property) broke")
        }
        let holds = certainHolds.sorted { ($0.lock, $0.granted, $0.released) < ($1.lock, $1.granted, $1.released) }
        let denied = Dictionary(grouping: denials.denials) { $0.hold.granted }
        var operations: [JepsenHistory.Operation] = []
        var heldUntil: [UInt32: UInt64] = [:]
        for (place, hold) in holds.enumerated() {
            let (user, release) = (Int(hold.user), 2 * place + 1)
            operations.append(.init(2 * place, session: user, .ok, invoked: hold.requested, returned: hold.granted))
            var end = hold.released
            if let denial = denied[hold.granted]?.first(where: { $0.hold.user == hold.user }) {
                operations.append(.init(release, session: user, .fail, invoked: denial.sent, returned: denial.received))
                end = denial.hold.released
            }
            // Any process may release Jepsen's mutex. Within another hold, a release at the very time of its grant
            // could be ordered first, and would hide the overlap.
            let earlierEnd = heldUntil[hold.lock] ?? 0
            if end == hold.granted, end < earlierEnd { end += 1 }
            heldUntil[hold.lock] = max(earlierEnd, end)
            if end != .max { operations.append(.init(release, session: user, .ok, invoked: end, returned: end)) }
        }
        return JepsenHistory(operations, checkFlags: ["--model", "mutex"]) { place, _ in
            ":f :\(place.isMultiple(of: 2) ? "acquire" : "release"), :key \(holds[place / 2].lock), :value nil"
        }
    }
}
