import ProtocolKit
import Verification

extension KeyValueJudge: ConvergingJudge {
    package var awaitsConvergence: Bool { promise == .eventual || promise == .session }

    package func divergence(
        ofReadsSince start: UInt64, faults: FaultTimes, receipts: [StakeReceipt], isReplicated: Bool
    ) -> String? {
        let history = history
        var final: [UInt32: UInt64] = [:]
        var disputed: Set<UInt32> = []
        for read in history where read.kind == .get && read.outcome == .ok && read.invokedNanoseconds >= start {
            if let other = final.updateValue(read.result, forKey: read.key), other != read.result {
                disputed.insert(read.key)
            }
        }
        guard disputed.isEmpty else { return "the nodes disagreed on \(disputed.count) of \(final.count) keys" }
        // The last write that may have left each final value.
        var origins: [UInt32: KeyValueOperation] = [:]
        for write in history where write.valueLeft != nil && write.valueLeft == final[write.key] {
            if write.latestEffect >= origins[write.key]?.latestEffect ?? 0 { origins[write.key] = write }
        }
        let rules = ReplicaRules(faults: faults, receipts: receipts, clients: clientsOfSessions)
        let lost = history.filter { write in
            guard write.outcome == .ok, write.valueLeft != nil, final[write.key] != nil else { return false }
            guard let origin = origins[write.key] else { return true }
            return origin.latestEffect < write.invokedNanoseconds && (!isReplicated || rules.follows(write, origin))
        }
        let sightings = Sightings(of: lost, in: history, crashes: faults.crashes, node: rules.node)
        let unexplained = lost.filter { write in
            let sighting = sightings.latest(of: write)
            return !isReplicated
                || !rules.crashExplains(lossOf: write, leavesValue: origins[write.key] != nil, sighting: sighting)
        }
        let count = Set(unexplained.map(\.key)).count
        guard count == 0 else { return "\(count) of \(final.count) keys lacked an acknowledged write" }
        guard rules.failsWholeTest(lost) else { return nil }
        return "each node had lost writes that it took during a fault; "
            + "a later crash may be the cause, so leave more than 2 s between faults"
    }

    /// Whether the load's users have written values, and no read has found one of them.
    static func showsNoWrite(_ history: [KeyValueOperation]) -> Bool {
        history.contains { $0.kind == .put && $0.outcome == .ok && !LoadValues.isPreloaded($0.argument) }
            && !history.contains {
                $0.kind == .get && $0.outcome == .ok && $0.result != ValueIdentity.absent
                    && !LoadValues.isPreloaded($0.result)
            }
    }
}

extension KeyValueOperation {
    /// The value that a register has after the operation; nil if the operation hasn't set it.
    var valueLeft: UInt64? {
        guard outcome == .ok || outcome == .indeterminate else { return nil }
        switch kind {
        case .put, .compareAndSet: return argument
        case .delete: return ValueIdentity.absent
        default: return nil
        }
    }

    fileprivate var latestEffect: UInt64 { outcome == .ok ? returnedNanoseconds : .max }
}
