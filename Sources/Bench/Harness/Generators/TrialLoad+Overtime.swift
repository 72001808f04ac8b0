import LoopbackRuntime
import LoadGeneration
import Measurement
import ProtocolKit
import Records

extension TrialLoad {
    private static let overtimeTurnNanoseconds = UInt64.milliseconds(100)

    /// How long the load may go on after its window. After a crash, a lock server may wait for all leases to end.
    private var overtimeNanoseconds: UInt64 {
        let leases = plan.family == .locks ? 3 * min(plan.workload.leaseNanoseconds, .seconds(15)) : 0
        return plan.pace.timeout(.seconds(10)) + min(plan.timeoutNanoseconds, .seconds(5)) + leases
    }

    /// Lets the load go on unmeasured until some kinds of operation are served again. The figures must have been fetched.
    ///
    /// - Parameter needed: the answers in a row that each kind needs.
    /// - Returns: the kinds that have had them.
    func goOn(untilServed needed: [String: UInt64], _ interruption: Interruption) -> Set<String> {
        guard plan.isSteadyLoad, plan.requests == nil else { return [] }
        let patience = Patience(nanoseconds: overtimeNanoseconds) { interruption.isRequested }
        // A turn has at least one arrival.
        let gap = plan.offeredPerSecond.map { UInt64(min(1e10, 2e9 / $0)) } ?? 0
        let length = max(Self.overtimeTurnNanoseconds, gap)
        var watch = RecoveryWatch(needing: needed, after: needed.isEmpty ? [:] : status().overtime)
        while !watch.isOver, !patience.isOver, failure == nil, waitForRest() {
            var turn = LoadTurn(warmUpNanoseconds: length, windowNanoseconds: 0, seed: plan.seed)
            turn.isOvertime = true
            _ = begin(turn)
            _ = waitForWindowEnd()
            endTurn()
            let status = status()
            watch.note(status.overtime, isIdle: status.isIdle)
        }
        return watch.served
    }
}
