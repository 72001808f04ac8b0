import Verification

/// The anomalies in a history of transactions, and the verdict at each isolation level.
///
/// A level is `correct` only if an execution at that level explains all reads, and some read depended on another
/// transaction. For lists that were read to their ends this takes linear time. Otherwise it needs an ``OrderSearch``.
package struct IsolationFindings: Sendable {
    static let withoutRealTime = "the history has no invocations, so it doesn't show the order of real time"
    static let unfinishedSearch =
        "no forbidden anomaly was found, but the search for an order of the writes ended without one"

    /// A counter-example for each anomaly that was found.
    package private(set) var examples: [Anomaly: Counterexample] = [:]
    /// The anomalies that the history may have, although none was found.
    package private(set) var unsettled: Set<Anomaly> = []
    package let committed: Int
    /// The number of dependencies by reads and writes.
    package let dependencies: Int
    /// The number of reads that found another transaction's write.
    package let observedWrites: Int
    /// Whether no read depended on another transaction, and nothing else keeps the history from proving a level.
    package let isVacuous: Bool
    /// Why the history can't prove any level; nil if it can.
    private(set) var obstacle: String?
    private let hasRealTime: Bool
    private var verdicts: [IsolationLevel: Verdict] = [:]

    /// Checks a history.
    ///
    /// - Parameter levels: the levels for which a search may be run, the most important first.
    /// - Parameter isOver: says whether the search for a level, which has taken some steps, has to end.
    package init(
        of history: TransactionHistory, searching levels: [IsolationLevel],
        until isOver: (IsolationLevel, _ work: Int) -> Bool
    ) throws(RepeatedWrite) {
        let versions = try Versions(history)
        let (graph, counts, openLevels) = {
            let inferred = Dependencies(versions)
            return (
                inferred.graph,
                (all: inferred.count, byReads: inferred.countByReads, observed: inferred.observedWrites),
                inferred.openLevels
            )
        }()
        (committed, dependencies) = (versions.hasCommitted.count { $0 }, counts.all)
        (observedWrites, hasRealTime) = (counts.observed, history.hasInvocations)
        isVacuous = counts.byReads == 0 && history.obstacle == nil && history.gaps == 0
        let (search, explanation) = (CycleSearch(graph), Explanation(versions))
        for (anomaly, evidence) in versions.evidence { examples[anomaly] = explanation.example(of: anomaly, evidence) }
        for (anomaly, cycle) in search.cycles { examples[anomaly] = explanation.example(of: cycle) }
        if !history.hasInvocations, examples.removeValue(forKey: .garbageRead) != nil {
            obstacle = "a value was read that no completion has; its transaction may never have ended"
        }
        if examples.count > 1 { examples[.realTime] = nil }
        unsettled = search.unsettled
        // Two updates of one version miss each other while their order is unknown, but that is no write skew.
        if examples[.lostUpdate] != nil, let cycle = search.cycles[.writeSkew],
            cycle.edges.allSatisfy({ $0.dependency != .readWrite || versions.isFollowedByWrite[Int($0.step)] })
        {
            examples[.writeSkew] = nil
            unsettled.insert(.writeSkew)
        }
        if examples.keys.contains(where: { $0 != .realTime }) { unsettled.insert(.realTime) }

        obstacle =
            history.obstacle ?? obstacle
            ?? (history.gaps > 0 ? "\(history.gaps) elements of lists were never shown" : nil)
            ?? (counts.byReads == 0 ? "no committed transaction read a key that another one wrote" : nil)
        for level in IsolationLevel.allCases {
            let proof: Verdict? = obstacle.map { .unknown(reason: $0) } ?? (openLevels.contains(level) ? nil : .correct)
            verdicts[level] = shortestExample(against: level).map { .violated($0) } ?? proof
        }
        // Most stores keep the order of real time unasked, and heeding it keeps the search from going astray.
        for level in levels {
            for heedsTime in [true, false] where known(at: level) == nil {
                let isConclusive = heedsTime == (level == .strictSerializable)
                guard heedsTime || isConclusive else { continue }
                var order = OrderSearch(versions, graph, level: level, heedsTime: heedsTime)
                switch order.run(until: { isOver(level, $0) }) {
                case .found: verdicts[level] = .correct
                case .refuted(let members) where isConclusive:
                    verdicts[level] = .violated(explanation.example(refuting: level.rawValue, members))
                case .refuted, .gaveUp: break
                }
            }
        }
    }

    /// The anomalies that were found, the gravest first.
    package var anomalies: [Anomaly] { Anomaly.allCases.filter { examples[$0] != nil } }

    package func verdict(at level: IsolationLevel) -> Verdict {
        let verdict = known(at: level) ?? .unknown(reason: Self.unfinishedSearch)
        let needsTimes = level == .strictSerializable && !hasRealTime && verdict.isCorrect
        return needsTimes ? .unknown(reason: Self.withoutRealTime) : verdict
    }

    /// The strongest level that the history is proved to meet.
    package var strongestLevel: IsolationLevel? { IsolationLevel.allCases.last { verdict(at: $0).isCorrect } }

    /// The verdict at a level, also where it follows from another level's.
    private func known(at level: IsolationLevel) -> Verdict? {
        verdicts[level]
            ?? IsolationLevel.allCases.lazy.compactMap { other in
                verdicts[other].flatMap { (other > level ? $0.isCorrect : $0.isViolated) ? $0 : nil }
            }.first
    }

    /// The example with the fewest transactions in its cycle; of equal ones the gravest.
    private func shortestExample(against level: IsolationLevel) -> Counterexample? {
        anomalies.filter { $0.forbiddenFrom <= level }.compactMap { examples[$0] }
            .min { $0.cycle?.count ?? 0 < $1.cycle?.count ?? 0 }
    }
}
