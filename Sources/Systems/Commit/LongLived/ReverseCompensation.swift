import ProtocolKit

/// Checks that steps T1 to Tj are compensated in the order Cj to C1 (Garcia-Molina & Salem 1987, section 2).
///
/// A step that is lost in a crash and executed again counts once. If it is refused then, it never happened.
struct ReverseCompensation<Node: ProtocolNode>: Invariant {
    let name = "reverse compensation"
    let ledger: StoredField<Node, Ledger>
    /// The nodes whose steps aren't compensated, by saga, in the order of their execution.
    private var standing: [UInt64: [Int]] = [:]

    init(_ ledger: StoredField<Node, Ledger>) { self.ledger = ledger }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if let refused = nodes[changed, ledger].refusedNow, refused.kind == .transaction {
            standing[refused.number.rawValue]?.removeAll { $0 == changed }
        }
        for transaction in nodes[changed, ledger].executedNow {
            guard case .pay = transaction.work else { continue }
            let number = transaction.number.rawValue
            let steps = standing[number] ?? []
            switch transaction.kind {
            case .transaction where !steps.contains(changed): standing[number] = steps + [changed]
            case .compensation where steps.contains(changed):
                if let last = steps.last, last != changed {
                    return "node \(changed) compensates its step of saga \(number) before the later one of node \(last)"
                }
                standing[number] = steps.dropLast()
            default: break
            }
        }
        return nil
    }
}
