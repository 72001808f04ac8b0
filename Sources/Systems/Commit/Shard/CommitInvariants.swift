import ProtocolKit

/// AC1 and AC2: all participants that decide reach the same decision, and none reverses one (Bernstein, Hadzilacos &
/// Goodman 1987, section 7.2).
struct OneOutcome<Node: ProtocolNode>: Invariant {
    let name = "one outcome"
    let shard: StoredField<Node, Shard>
    private var outcomes: [UInt64: (committed: Bool, node: Int)] = [:]

    init(_ shard: StoredField<Node, Shard>) { self.shard = shard }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        for decision in nodes[changed, shard].decidedNow {
            if let former = outcomes[decision.id.rawValue] {
                guard former.committed != decision.committed else { continue }
                let words = decision.committed ? ("commits", "aborted") : ("aborts", "committed")
                return "node \(changed) \(words.0) transaction \(decision.id), which node \(former.node) \(words.1)"
            }
            outcomes[decision.id.rawValue] = (decision.committed, changed)
        }
        return nil
    }
}

/// AC3: a transaction commits only if all its participants have voted yes.
struct AllHaveVotedYes<Node: ProtocolNode>: Invariant {
    let name = "all have voted yes"
    let shard: StoredField<Node, Shard>
    private var votes: [UInt64: NodeSet] = [:]

    init(_ shard: StoredField<Node, Shard>) { self.shard = shard }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let number = nodes[changed, shard].number
        for id in nodes[changed, shard].promisedNow { votes[id.rawValue, default: []].insert(number) }
        for decision in nodes[changed, shard].decidedNow where decision.committed {
            let missing = decision.participants.subtracting(votes[decision.id.rawValue] ?? [])
            guard let silent = (0..<16).first(where: { missing.contains($0) }) else { continue }
            return "node \(changed) commits transaction \(decision.id) without a yes of participant \(silent)"
        }
        return nil
    }
}

extension Array {
    /// The invariants of every commit protocol, given where its nodes keep their shard.
    static func ofCommitProtocols<Node: ProtocolNode>(
        _ path: KeyPath<Node, Shard>
    ) -> [InvariantCheck<Node>] where Element == InvariantCheck<Node> {
        let shard = StoredField(path)
        return [
            InvariantCheck(OneOutcome(shard)), InvariantCheck(AllHaveVotedYes(shard)),
            InvariantCheck(NoOverdraft(accounts: StoredField(path.appending(path: \Shard.accounts)))),
        ]
    }
}
