import Verification

/// Judges a history at one ``NamedLevel``, starting from the findings about the chain of levels.
package struct LevelCheck {
    private let history: TransactionHistory
    private let findings: IsolationFindings
    private let isOver: (_ isDecisive: Bool, _ work: Int) -> Bool

    /// - Parameter isOver: says whether a search, which has taken some steps, has to end. A search that isn't decisive
    ///   is only a shortcut.
    package init(
        _ history: TransactionHistory, _ findings: IsolationFindings,
        until isOver: @escaping (_ isDecisive: Bool, _ work: Int) -> Bool
    ) {
        (self.history, self.findings, self.isOver) = (history, findings, isOver)
    }

    package func verdict(at level: NamedLevel) throws(RepeatedWrite) -> Verdict {
        if level.order == .realTime, !history.hasInvocations {
            // Real time includes the order of each process, which such a history still shows.
            let weaker = try verdict(at: NamedLevel(name: level.name, base: level.base, order: .process))
            return weaker.isViolated ? weaker : .unknown(reason: IsolationFindings.withoutRealTime)
        }
        if let equivalent = level.equivalent { return findings.verdict(at: equivalent) }
        if findings.verdict(at: .strictSerializable).isCorrect { return .correct }
        guard let base = level.base else { return uncommitted(try Versions(history), keeping: level.order) }
        let unordered = findings.verdict(at: base)
        return unordered.isViolated ? unordered : ordered(try Versions(history), at: level, base)
    }

    private func ordered(_ versions: Versions, at level: NamedLevel, _ base: IsolationLevel) -> Verdict {
        let inferred = Dependencies(versions, order: level.order)
        let (graph, explanation) = (inferred.graph, Explanation(versions, order: level.order))
        if let cycle = CycleSearch.shortest(in: graph, forbiddenAt: base) {
            return .violated(explanation.example(of: cycle))
        }
        if let obstacle = findings.obstacle { return .unknown(reason: obstacle) }
        guard inferred.openLevels.contains(base) else { return .correct }
        // An execution in real time keeps each process's order too, and is much easier to find.
        if level.order == .process, history.hasInvocations {
            var search = OrderSearch(versions, Dependencies(versions).graph, level: base, heedsTime: true)
            if case .found = search.run(until: { isOver(false, $0) }) { return .correct }
        }
        var search = OrderSearch(versions, graph, level: base, heedsTime: true)
        switch search.run(until: { isOver(true, $0) }) {
        case .found: return .correct
        case .refuted(let members): return .violated(explanation.example(refuting: level.name, members))
        case .gaveUp: return .unknown(reason: IsolationFindings.unfinishedSearch)
        }
    }

    /// Read uncommitted allows dirty reads. So a read proves no commit, and only the order of writes counts.
    private func uncommitted(_ versions: Versions, keeping order: NamedLevel.Order?) -> Verdict {
        if let example = findings.examples[.garbageRead] ?? findings.examples[.duplicateElement] {
            return .violated(example)
        }
        if findings.examples[.incompatibleOrder] != nil {
            return .unknown(reason: "reads of a list contradict each other, so they show no order of its appends")
        }
        let graph = Dependencies(versions, order: order, bridgesLists: true).graph
        func isCertain(_ node: Int32) -> Bool {
            node >= graph.transactions || history.transactions[Int(node)].outcome == .committed
        }
        let certain = graph.keeping {
            $0.dependency != .writeRead && $0.dependency != .readWrite && isCertain($0.source) && isCertain($0.target)
        }
        if let cycle = CycleSearch.shortest(in: certain, forbiddenAt: .readCommitted) {
            return .violated(Explanation(versions, order: order).example(of: cycle))
        }
        if let obstacle = findings.obstacle { return .unknown(reason: obstacle) }
        if findings.examples[.internalRead] != nil {
            return .unknown(reason: "a read contradicts its own transaction, which a dirty read may or may not explain")
        }
        // An update of a register probably follows the write that it has read.
        let likely = graph.keeping { edge in
            guard edge.dependency == .writeRead else { return true }
            return history.steps[Int(edge.step)].kind == .readValue && versions.isFollowedByWrite[Int(edge.step)]
        }
        return Components(of: likely, under: .forbidden(at: .readCommitted, withOrder: true)).hasCycle
            ? .unknown(reason: "writes may form a cycle, but dirty reads don't prove their order or their commits")
            : .correct
    }
}
