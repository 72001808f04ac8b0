import UserText

/// The removals that a loss of power has met while some member lacked the latest writes.
///
/// A member that drops data too early does no harm for as long as all others have that data.
struct LaggedRemovals: Sendable {
    typealias Moment = SyncSeries.Moment

    /// A restart may give the members other roles, and so other work.
    private static let mostAttempts = 3
    /// Whether the other members all get to a removal may be chance.
    private static let mostLosses = 5

    /// By the member that lagged.
    private var tested: [Int: Set<Moment>] = [:]
    private var losses: [Int: [Moment: Int]] = [:]
    private var vainAttempts: [Int: Int] = [:]

    /// The next member to lag, and the removals to wait for.
    ///
    /// - Parameter removals: by each member that may lag, those of the other members.
    func due(among removals: [Int: Set<Moment>]) -> (member: Int, targets: Set<Moment>)? {
        let hopeful = open(among: removals).filter { vainAttempts[$0.member, default: 0] < Self.mostAttempts }
        return hopeful.min { vainAttempts[$0.member, default: 0] < vainAttempts[$1.member, default: 0] }
    }

    func gap(among removals: [Int: Set<Moment>]) -> String? {
        guard let (member, targets) = open(among: removals).first, let name = targets.map(\.next.name).min() else {
            return nil
        }
        return "no loss of power met the rare removal of \(Printable.line(name)) while node \(member) lagged; "
            + "let the nodes do that work more often"
    }

    private func open(among removals: [Int: Set<Moment>]) -> [(member: Int, targets: Set<Moment>)] {
        let all = removals.map { (member: $0.key, targets: $0.value.subtracting(tested[$0.key] ?? [])) }
        return all.filter { !$0.targets.isEmpty }.sorted { $0.member < $1.member }
    }

    /// Takes the turns at which the first member has stopped; none if the wait was in vain.
    mutating func note(_ met: [Moment], behind member: Int) {
        vainAttempts[member] = met.isEmpty ? vainAttempts[member, default: 0] + 1 : 0
        for moment in met { losses[member, default: [:]][moment, default: 0] += 1 }
        tested[member, default: []].formUnion(met.filter { losses[member]?[$0] == Self.mostLosses })
    }

    mutating func noteAllStopped(at met: Set<Moment>, behind member: Int) { tested[member, default: []].formUnion(met) }
}
