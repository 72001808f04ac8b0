import ProtocolKit
import Records

/// A section of the report: which trials it has, and which claims and figures answer its readers' questions.
///
/// A topic only chooses claims. ``Claim`` words them, and takes its numbers from the same ``Figure`` as the tables.
struct Topic: Sendable {
    var name: String
    /// The topic's claims about its contests, which come by weight. The most important claim comes first.
    var claims: @Sendable ([Contest]) -> [Claim]
    /// The figures that the claims cite, beyond ``Figure/usual``. The topic's tables show them.
    var figures: [Figure] = []
    /// The figures that its charts show besides throughput and latency, each with its title.
    var charted: [(title: String, figure: Figure)] = []
    /// The figures that a sentence about an operator's order cites, in place of the outage.
    var faultFigures: [Figure] = []
    /// The figures that answer the topic's question in a summary, if speed doesn't, and those that stand beside speed.
    var answers: [Figure] = []
    var sideFigures: [Figure] = []
    /// The figures without which speed would mislead. A summary shows them at any width.
    var ownFigures: [Figure] = []
    /// The blocks shown before the topic's groups of trials.
    var overview: @Sendable ([Contest]) -> [Block] = { _ in [] }

    /// The claims that the records back, in words.
    func sentences(for records: [TrialRecord]) -> [String] {
        claims(Contest.all(of: records, under: name).byWeight).compactMap(\.sentence).uniqued()
    }
}

extension Topic {
    static let replication = Topic(
        name: "Replication", claims: replicationClaims, figures: Figure.reshapes)

    @Sendable private static func replicationClaims(_ contests: [Contest]) -> [Claim] {
        let replicates = Condition("replicate") { $0.records[0].isReplicated }
        // A single server is the upper bound of the others, so they are also ranked without it.
        let claims = contests.map { contest -> [Claim] in
            let count = contest.rows(meeting: replicates).count
            let hasBound = (2..<max(2, contest.rows.count)).contains(count) && !contest.isOpenLoop
            return hasBound && contest.hasSeveralSystems
                ? [.ranking(contest, among: replicates), .ranking(contest)] : [.ranking(contest)]
        }
        return (claims.first ?? []) + claims.dropFirst().compactMap(\.first)
    }

    static let threadLocks = Topic(
        name: "Locks among threads",
        claims: { contests in
            let ordered = Condition.all(
                .proved("first-come-first-served", "served the audited requests in the order of arrival"),
                .zero(.overtakes))
            return contests.leading { contest in
                contest.hasSeveralSystems ? [.figures([.leastShare], contest), .kept(ordered, contest)] : []
            }
        }, figures: [.leastShare, .longestWait], ownFigures: [.fairness, .longestWait], overview: crowding)

    /// A warning if threads had to share processors.
    private static func crowding(_ contests: [Contest]) -> [Block] {
        let crowded = contests.flatMap(\.rows).flatMap(\.records).filter { record in
            record.host.map { record.plan.clients > $0.processorCount } ?? false
        }
        guard let processors = crowded.first?.host?.processorCount else { return [] }
        let counts = Set(crowded.map(\.plan.clients)).sorted().map { "\($0)" }
        return [
            .paragraph(
                "\(counts.listed()) threads are more than the \(processors) processors of this machine. These figures show "
                    + "how well a lock tolerates preemption of its holder or the next waiter; they differ with more "
                    + "processors.")
        ]
    }

    static let distributedLocks = Topic(
        name: "Distributed locks",
        claims: { contests in
            // An overlap is excused only if the check of exclusion has excused it.
            let late = Condition.all(.proved("mutual-exclusion"), .positive(.overlaps))
            let fenced = Condition.all(.proved("fencing"), .positive(.staleWritesRefused), .zero(.staleWritesAccepted))
            let unfenced = Condition("gave no fencing tokens, so nothing stops the writes of such a user") { row in
                late.holds(row) && !row.records.contains { $0.verdicts.contains { $0.property == "fencing" } }
            }
            return contests.leading { $0.hasSeveralSystems ? [.figures([.handOver, .messages], $0)] : [] }
                + contests.flatMap { contest -> [Claim] in
                    [
                        .figures([.overlaps], contest, among: late),
                        .figures([.staleWritesRefused], contest, among: fenced),
                        .figures([.staleWritesAccepted], contest, among: .positive(.staleWritesAccepted)),
                        .kept(unfenced, contest),
                    ]
                }
        }, figures: [.handOver, .overlaps, .staleWritesRefused, .staleWritesAccepted, .requests, .longestWait],
        sideFigures: [.staleWritesAccepted, .staleWritesRefused, .overlaps], ownFigures: [.fairness, .longestWait])
}

extension Contest {
    var hasSeveralSystems: Bool { Set(rows.map(\.name)).count > 1 }
}

extension [Contest] {
    /// The ranking of each contest, with further claims about each group's first contest after those of the groups.
    fileprivate func leading(_ details: (Contest) -> [Claim]) -> [Claim] {
        let groups = Set(map { $0.rows[0].plan.group }).count
        return prefix(groups).map { .ranking($0) } + prefix(groups).flatMap(details)
            + dropFirst(groups).map { .ranking($0) }
    }
}
