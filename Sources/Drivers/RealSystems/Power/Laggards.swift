/// The members without whose sync a write was answered. Recovery may trust any one disk too much, so each of them should
/// lack such a write in some loss of power.
struct Laggards: Sendable {
    /// How an attempt to leave a member behind has ended.
    enum Outcome: Equatable {
        /// These members, the chosen one among them, lack the last write.
        case behind(Set<Int>)
        /// Each answer has waited for its sync, as for a leader's.
        case needed
        case unanswered
    }

    private static let mostUnanswered = 3
    /// A restart may make it the leader again.
    private static let mostNeeded = 8

    var seen: Set<Int> = []
    private var tested: Set<Int> = []
    private var needed: [Int: Int] = [:]
    private var unanswered: [Int: Int] = [:]

    private var open: [Int] { seen.subtracting(tested).sorted() }

    /// The member for the next attempt. They take turns, since each restart may choose another leader.
    var due: Int? {
        let hopeful = open.filter {
            unanswered[$0, default: 0] < Self.mostUnanswered && needed[$0, default: 0] < Self.mostNeeded
        }
        return hopeful.min { needed[$0, default: 0] < needed[$1, default: 0] }
    }

    /// Names a member that no further attempt will test.
    var gap: String? {
        guard due == nil, let member = open.first else { return nil }
        return "no write was answered while node \(member) lagged, so no recovery without its last write was tested"
    }

    mutating func note(_ outcome: Outcome, of member: Int) {
        switch outcome {
        case .behind(let members): tested.formUnion(members)
        case .needed: needed[member, default: 0] += 1
        case .unanswered: unanswered[member, default: 0] += 1
        }
    }
}
