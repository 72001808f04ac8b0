import ProtocolKit

// The service that a trial must show after its faults. The load goes on after the window until it is there.
extension Observations {
    /// The most answers in a row that show a kind's service to be back.
    private static let mostNeededAnswers = 200.0

    /// The kinds of operation whose service hasn't come back since the faults ended. The verdict needs each of them.
    package var awaitedKinds: [String] {
        guard let load, !faults.isEmpty, mustRecover else { return [] }
        let record = draft
        guard let service = ServiceAfterFaults(self, record) else { return [] }
        let failing = service.hasLastingFailures ? record.operations.filter { $0.errorCount > 0 }.map(\.kind) : []
        return (service.kindsInOutage + failing).uniqued().filter { !load.servedInOvertime.contains($0) }
    }

    /// How many operations of each awaited kind must succeed after the window, without a failure between them.
    ///
    /// A single success doesn't show that all keys are served. So it takes as many as the window had in a second.
    package var neededAnswers: [String: UInt64] {
        // The users of long holds may give up waiting for each other.
        let hasLongHolds = measured.plan.longestHoldNanoseconds >= OutageRecord.noteworthyNanoseconds
        let seconds = Double(max(1, measured.windowNanoseconds)) / 1e9
        let awaited = awaitedKinds
        var needed: [String: UInt64] = [:]
        for operation in measured.operations where awaited.contains(operation.kind) {
            let perSecond = min(Double(operation.completed) / seconds, Self.mostNeededAnswers)
            needed[operation.kind] = hasLongHolds ? 1 : max(1, UInt64(perSecond))
        }
        return needed
    }

    /// The same before each further loss of power, for all kinds that are frequent. Its restart would free a stuck key.
    package var answersBetweenLosses: [String: UInt64] {
        // A lost holder keeps its lock for a lease.
        guard measured.plan.family != .locks else { return [:] }
        let seconds = Double(max(1, measured.windowNanoseconds)) / 1e9
        var needed: [String: UInt64] = [:]
        for operation in measured.operations {
            let perSecond = min(Double(operation.completed) / seconds, Self.mostNeededAnswers / 2)
            if perSecond >= 5 { needed[operation.kind] = UInt64(perSecond) }
        }
        return needed
    }

    /// Whether the verdict needs the service to be back. Otherwise a lasting outage only makes the trial invalid.
    ///
    /// A product or one of our algorithms may be meant to stay down without its nodes.
    var mustRecover: Bool {
        let plan = measured.plan
        if plan.isFromFile { return true }
        guard let load, !load.isShortOfNodes, let last = faults.last?.form, last.isEnding else { return false }
        if load.isForeign { return true }
        if case .client = last { return false }
        // A retry storm stays down by design. The simulator has no load after its window.
        return plan.capacity == nil && plan.retry == nil && !plan.runsInSimulator
    }

    /// Whether every client could be served every operation at the window's end.
    var expectsFullService: Bool {
        guard let load, load.isForeign || mustRecover else { return false }
        let lastCut = measured.plan.faults.last { $0.form?.isCut == true || $0.form == .heal }
        let separatesClients = measured.plan.faults.contains { $0.separatedClients?.isEmpty == false }
        if separatesClients, lastCut?.form != .heal { return false }
        return !load.pinsClients || (!load.isShortOfNodes && faults.last?.form?.isEnding == true)
    }
}
