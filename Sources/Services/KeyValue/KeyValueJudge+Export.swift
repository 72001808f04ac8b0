import ProtocolKit
import Verification

extension KeyValueJudge: ExportingJudge {
    /// A list or a counter is recorded as a digest, from which a checker can't rebuild it.
    package static func objection(toExporting options: WorkloadOptions) -> String? {
        options.mix.kinds.first { $0 == "append" || $0 == "increment" }.map { "a history with \($0) can't be written" }
    }

    /// Values are their identities. A compare-and-set that was refused is left out, so that `fail` means a mismatch.
    package func jepsenHistory() -> JepsenHistory {
        let all = history
        var operations: [JepsenHistory.Operation] = []
        for (place, one) in all.enumerated() where one.kind != .compareAndSet || one.outcome != .failed {
            operations.append(
                JepsenHistory.Operation(
                    place, session: Int(one.client), one.outcome == .ok ? .ok : one.hasReturned ? .fail : .info,
                    invoked: one.invokedNanoseconds, returned: one.returnedNanoseconds))
        }
        let flags = ["--model", "kv", "--consistency", promise.rawValue, "--failed-cas", "mismatch"]
        var exported = JepsenHistory(operations, checkFlags: flags) { Self.fields(of: all[$0], isCompletion: $1) }
        exported.keepsSessions = promise != .linearizable
        return exported
    }

    private static func fields(of operation: KeyValueOperation, isCompletion: Bool) -> String {
        func value(_ identity: UInt64) -> String {
            identity == ValueIdentity.absent ? "nil" : identity < 1 << 60 ? "\(identity)" : "\"foreign \(identity)\""
        }
        let (key, isAnswered) = (operation.key, isCompletion && operation.outcome == .ok)
        switch operation.kind {
        case .get: return ":f :get, :value [\(key) \(isAnswered ? value(operation.result) : "nil")]"
        case .delete where isAnswered && operation.result > 1: return ":f :delete, :value [\(key) :impossible-count]"
        case .delete: return ":f :delete, :value [\(key) \(isAnswered ? "\(operation.result)" : "nil")]"
        case .compareAndSet:
            return ":f :cas, :value [\(key) [\(value(operation.result)) \(value(operation.argument))]]"
        default: return ":f :put, :value [\(key) \(value(operation.argument))]"
        }
    }
}

extension KeyValueJudge: ListingJudge {
    package var events: [Counterexample.Event] {
        history.map { operation in
            var shown = operation
            // A failed operation has no result to show.
            if operation.outcome == .failed { shown.returnedNanoseconds = KeyValueOperation.never }
            return Counterexample.Event(
                actor: "client \(operation.client)", label: shown.description,
                startNanoseconds: operation.invokedNanoseconds,
                endNanoseconds: operation.hasReturned ? operation.returnedNanoseconds : nil)
        }
    }
}
