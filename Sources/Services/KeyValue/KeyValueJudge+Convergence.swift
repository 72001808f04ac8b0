import ProtocolKit
import Verification

extension KeyValueJudge: ConvergingJudge {
    package var awaitsConvergence: Bool { promise == .eventual }

    package func divergence(ofReadsSince start: UInt64, faults: FaultTimes, isReplicated: Bool) -> String? {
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
        let rule = Replacement(faults: faults, isReplicated: isReplicated)
        var stale: Set<UInt32> = []
        for write in history where write.outcome == .ok && write.valueLeft != nil && final[write.key] != nil {
            if rule.mustReplace(origins[write.key], by: write) { stale.insert(write.key) }
        }
        return stale.isEmpty ? nil : "\(stale.count) of \(final.count) keys lacked an acknowledged write"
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

/// Decides which of two writes an eventually consistent store must keep.
///
/// Replicas may order writes in any way if neither had spread when the other began. A crash may lose a write
/// that hasn't spread.
private struct Replacement {
    let faults: FaultTimes
    let isReplicated: Bool

    private static let spreadNanoseconds = ConvergenceTimes.spreadNanoseconds
    /// The time after which a key must have some value that outlasts a fault.
    private static let copyNanoseconds = UInt64.milliseconds(500)

    /// - Parameter origin: the write that left the final value; nil if the key has none.
    func mustReplace(_ origin: KeyValueOperation?, by write: KeyValueOperation) -> Bool {
        let kept = origin?.latestEffect ?? 0
        guard kept < write.invokedNanoseconds else { return false }
        guard isReplicated else { return true }
        guard let origin else { return outlastsCrashes(write, after: Self.copyNanoseconds) }
        guard outlastsCrashes(write, after: Self.spreadNanoseconds) else { return false }
        // Until the first fault, a client stays with its replica.
        let firstFault = faults.disturbances.first?.lowerBound ?? .max
        if origin.client == write.client, write.returnedNanoseconds < firstFault { return true }
        return faults.hasCalm(of: Self.spreadNanoseconds, from: kept, to: write.invokedNanoseconds)
    }

    /// Whether a write has had some calm time before the next crash, or no crash has followed.
    private func outlastsCrashes(_ write: KeyValueOperation, after nanoseconds: UInt64) -> Bool {
        guard let crash = faults.crashes.first(where: { $0.upperBound >= write.invokedNanoseconds }) else {
            return true
        }
        return faults.hasCalm(of: nanoseconds, from: write.returnedNanoseconds, to: crash.lowerBound)
    }
}

extension KeyValueOperation {
    /// The value that a register has after the operation; nil if the operation hasn't set it.
    fileprivate var valueLeft: UInt64? {
        guard outcome == .ok || outcome == .indeterminate else { return nil }
        switch kind {
        case .put, .compareAndSet: return argument
        case .delete: return ValueIdentity.absent
        default: return nil
        }
    }

    fileprivate var latestEffect: UInt64 { outcome == .ok ? returnedNanoseconds : .max }
}
