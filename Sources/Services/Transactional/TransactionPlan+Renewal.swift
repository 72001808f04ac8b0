import ProtocolKit

extension TransactionPlan: RenewableOperation {
    package static func writesToFirstKeys(options: WorkloadOptions) -> [TransactionPlan] {
        TransactionSource.readsBack(options: options).indices.map {
            TransactionSource.rewrite(at: $0, serial: 0, users: 0, options: options)
        }
    }

    /// Below serializability only a scan shows a lost write.
    package var readsBeforeRenewal: [TransactionPlan] {
        steps.filter { $0.action != .read }.map { step in
            var read = TransactionSource.read(of: step.key, in: KeySpace(kind))
            read.isScan = true
            return read
        }
    }

    package func renewal(serial: Int, users: Int, options: WorkloadOptions) -> TransactionPlan? {
        guard writes else { return nil }
        // The final rewrites have the user after those of the load. A transfer of nothing needs no funds.
        return TransactionPlan(kind: kind, steps: steps, origin: (users + 1, serial), isLastCheck: true)
    }
}
