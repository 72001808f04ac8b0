import LoopbackRuntime
import LoadGeneration
import Measurement
import ProtocolKit
import Records

extension TrialLoad {
    /// How long the load may go on after its window, and how long each turn of that is.
    private static let overtime = (limit: UInt64.seconds(10), turn: UInt64.milliseconds(100))

    /// Lets the load go on unmeasured until some kinds of operation have succeeded. The figures must have been fetched.
    ///
    /// - Returns: the kinds that have succeeded meanwhile.
    func goOn(untilServed kinds: [String], _ interruption: Interruption) -> Set<String> {
        guard plan.isSteadyLoad, plan.requests == nil else { return [] }
        let patience = Patience(nanoseconds: plan.pace.timeout(Self.overtime.limit)) { interruption.isRequested }
        // A turn has at least one arrival.
        let gap = plan.offeredPerSecond.map { UInt64(min(1e10, 2e9 / $0)) } ?? 0
        var served: Set<String> = []
        while !served.isSuperset(of: kinds), !patience.isOver, failure == nil, waitForRest() {
            var turn = LoadTurn(warmUpNanoseconds: max(Self.overtime.turn, gap), windowNanoseconds: 0, seed: plan.seed)
            turn.isOvertime = true
            _ = begin(turn)
            _ = waitForWindowEnd()
            endTurn()
            served = status().servedInOvertime
        }
        return served
    }
}
