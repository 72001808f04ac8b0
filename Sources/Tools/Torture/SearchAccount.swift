import Analysis
import Records

/// Adds up what the rounds of one system have tried, and says whether that is enough for a pass.
struct SearchAccount {
    private static let least = (rounds: 5, operations: UInt64(1_000))

    private(set) var rounds = 0
    private(set) var starvedRounds = 0
    /// All other counts are those of the rounds that were proved correct.
    private(set) var provedRounds = 0
    private(set) var operations: UInt64 = 0
    private(set) var landed: [FaultKind: Int] = [:]
    /// The longest time from a fault until the next step.
    private(set) var longestFaultNanoseconds: UInt64 = 0
    private(set) var leaderChanges = 0
    private(set) var leaders: Set<Int> = []
    private(set) var answeredKinds: Set<String> = []
    /// For each property, why each verdict that left it out did so. Each text begins with its name.
    private(set) var untested: [String: [String]] = [:]
    private(set) var tally = CommandTally()
    /// For each kind, why it has missed in each round in which it did.
    private var misses: [FaultKind: [String]] = [:]
    /// Why the last such round wasn't proved.
    private(set) var latestGap: String?

    mutating func add(_ outcome: RoundOutcome) {
        rounds += 1
        if outcome.wasStarved { starvedRounds += 1 }
        guard outcome.isProved else {
            latestGap = outcome.record?.verdict.reason ?? latestGap
            guard outcome.defect == nil, let missed = outcome.faults.first(where: { $0.failure != nil }),
                let kind = missed.form.flatMap(FaultKind.init), let reason = missed.failure
            else { return }
            return misses[kind, default: []].append(reason)
        }
        provedRounds += 1
        if let property = outcome.record?.untestedProperty, let text = outcome.record?.untested {
            untested[property, default: []].append(text)
        }
        tally += outcome.tally
        operations += outcome.record?.arrivals.completed ?? UInt64(outcome.tally[.command])
        answeredKinds.formUnion((outcome.record?.operations ?? []).filter { $0.completed > 0 }.map(\.kind))
        for kind in outcome.faults.compactMap({ $0.form.flatMap(FaultKind.init) }) { landed[kind, default: 0] += 1 }
        landed.merge(outcome.tally.faults, uniquingKeysWith: +)
        for (fault, next) in zip(outcome.faults, outcome.faults.dropFirst()) where fault.form?.isEnding == false {
            let lasted = next.afterNanoseconds - min(next.afterNanoseconds, fault.afterNanoseconds)
            longestFaultNanoseconds = max(longestFaultNanoseconds, lasted)
        }
        let nodes = outcome.leaders.map(\.node)
        leaders.formUnion(nodes)
        leaderChanges += zip(nodes, nodes.dropFirst()).count { $0 != $1 }
    }

    /// Why a kind keeps missing, and would only spoil more rounds; nil unless it does.
    func obstacle(to kind: FaultKind) -> String? {
        landed[kind] == nil && misses[kind, default: []].count >= 3 ? misses[kind]?.last : nil
    }

    /// The first thing that a pass lacks; nil if it lacks nothing.
    func gap(needing kinds: [FaultKind], changeOfLeader: Bool) -> String? {
        guard !kinds.isEmpty else { return "no kind of fault was possible" }
        for kind in kinds where landed[kind] == nil {
            if let reason = misses[kind]?.last { return "\(kind.rawValue) never landed: \(reason)" }
        }
        if 2 * provedRounds < rounds {
            return "only \(provedRounds) of \(rounds) rounds were proved correct"
                + (latestGap.map { "; in another, \($0)" } ?? "")
        }
        let advice = "; give it more time"
        if provedRounds < Self.least.rounds { return "a pass needs \(Self.least.rounds) correct rounds" + advice }
        if operations < Self.least.operations { return "a pass needs \(Self.least.operations) operations" + advice }
        if let kind = kinds.first(where: { landed[$0] == nil }) {
            return "no correct round had the fault \(kind.rawValue)" + advice
        }
        return changeOfLeader && leaderChanges == 0 ? "the leader never changed" + advice : nil
    }
}
