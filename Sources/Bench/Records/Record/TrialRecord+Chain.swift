import Statistics

// What the first miner of proof of work has seen in the window, and what its attacker has achieved.
extension TrialRecord {
    private static let reorganisation = "reorganisationOfDepth"

    private var isMined: Bool { count(named: "blockAdopted") > 0 }

    /// The most blocks that one change of the chain has abandoned; nil for a system without mining.
    var deepestReorganisation: Double? {
        guard isMined else { return nil }
        let depths = events.filter { $0.name.hasPrefix(Self.reorganisation) }
        return depths.compactMap { Double($0.name.dropFirst(Self.reorganisation.count)) }.max() ?? 0
    }

    /// The blocks that were abandoned after they had been confirmed; nil for a system without mining.
    package var undoneBlocks: UInt64? { isMined ? count(named: "confirmedBlockAbandoned") : nil }

    /// The attacker's double spends that ended, those that succeeded, and how many of them the formula expects.
    package var doubleSpends: (tried: UInt64, won: UInt64, expected: Double) {
        (
            count(named: "doubleSpendTried"), count(named: "doubleSpendSucceeded"),
            Double(count(named: "doubleSpendsByFormulaInBillionths")) / 1e9
        )
    }

    /// The 95 % interval of the chance of a double spend.
    var doubleSpendInterval: ConfidenceInterval? {
        let (tried, won, _) = doubleSpends
        guard (1...1 << 32).contains(tried), won <= tried else { return nil }
        return binomialInterval(successes: Int(won), trials: Int(tried))
    }

    /// A selfish miner's share of the blocks by which the chain has grown.
    var selfishRevenue: Double? {
        func net(_ adopted: String, _ abandoned: String) -> Double {
            Double(count(named: adopted)) - Double(count(named: abandoned))
        }
        let all = net("blockAdopted", "blockAbandoned")
        guard count(named: "secretBlockMined") > 0, all > 0 else { return nil }
        return max(0, net("attackerBlockAdopted", "attackerBlockAbandoned")) / all
    }
}
