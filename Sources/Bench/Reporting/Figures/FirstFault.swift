import Measurement
import ProtocolKit
import Records

/// The first fault of a trial, and what followed until the next one. It exists only if the fault happened.
struct FirstFault {
    private let record: TrialRecord
    private let fault: FaultRecord

    init?(_ record: TrialRecord) {
        guard let first = record.faults.first, first.failure == nil else { return nil }
        if first.crashPoint != nil {
            // Records that don't say show it by the restart, which fails while the node still runs.
            guard first.wasReached ?? (Self.restart(in: record) != nil) else { return nil }
        }
        self.record = record
        fault = first
    }

    private static func restart(in record: TrialRecord) -> FaultRecord? {
        record.faults.dropFirst().first.flatMap { $0.form?.isRestart == true && $0.failure == nil ? $0 : nil }
    }

    /// The faults that were planned for the same time as the first and have happened. They are one event with it.
    private var together: [FaultRecord] {
        let first = record.plan.faults.first?.afterNanoseconds
        return zip(record.plan.faults, record.faults).dropFirst().prefix { $0.0.afterNanoseconds == first }.map(\.1)
            .filter { $0.failure == nil }
    }

    /// Each side's periods: those that the event's faults began, and those of the next faults that only end it.
    private var periods: [(event: [AvailabilityRecord], ending: [AvailabilityRecord])] {
        func isStruck(_ period: AvailabilityRecord) -> Bool {
            !period.since.isEmpty && period.toNanoseconds > period.fromNanoseconds
        }
        // Each fault that happened has begun one period. Those of one event lie too close to be told apart by time.
        let last = record.sides.first?.filter { !$0.since.isEmpty }.dropFirst(together.count).first(where: isStruck)?
            .fromNanoseconds
        return record.sides.compactMap { periods in
            periods.firstIndex { isStruck($0) && $0.fromNanoseconds == last }.map { end in
                (periods[...end].filter(isStruck), Array(periods[(end + 1)...].prefix { $0.cause?.isEnding == true }))
            }
        }
    }

    private var sides: [[AvailabilityRecord]] { periods.map { $0.event + $0.ending } }

    /// Whether the fault has separated the clients. Before a later partition, its sides are only groups of clients.
    private var hasSides: Bool { ([fault] + together).contains { $0.form?.isPartition == true } }

    /// The longest outage; after a partition, on the side with most nodes that has clients.
    ///
    /// A bad server behind a balancer has none, since the other servers go on.
    var outage: Outage? {
        if case .order(let order)? = fault.form, !order.changesMembers { return nil }
        // Without sides, there is service as soon as any group has it.
        return periods.prefix(hasSides ? 1 : 2)
            .compactMap { event, ending in
                record.listsOutages
                    ? (event + ending).longestOutage(isCutOff: false)
                    : event.map(outage(fromSilenceOf:)).max { $0.nanoseconds < $1.nanoseconds }
            }
            .min { $0.nanoseconds < $1.nanoseconds }
    }

    /// The longest outage after later faults, if it is longer than ``outage`` and than the load explains; otherwise nil.
    var laterOutage: Outage? {
        guard let end = sides.first?.last?.toNanoseconds,
            let later = record.sides.first?.filter({ $0.fromNanoseconds >= end }).longestOutage(isCutOff: false)
        else { return nil }
        let least = max(outage?.nanoseconds ?? 0, record.usualOutageNanoseconds, OutageRecord.noteworthyNanoseconds)
        return later.nanoseconds > least ? later : nil
    }

    /// The longest outage after any fault, also one that hit only some operations.
    var worstOutage: Outage? {
        guard let whole = laterOutage ?? outage else { return nil }
        return record.partialOutage == nil ? whole : record.longestOutage ?? whole
    }

    /// The only kind of operation that waited through all of ``worstOutage``; nil if all kinds did.
    var kindOfWorstOutage: String? {
        let outages = (record.sides.first ?? []).filter { !$0.since.isEmpty }.flatMap { $0.outages ?? [] }
        guard let longest = outages.max(by: { $0.nanoseconds < $1.nanoseconds }), let worst = worstOutage else {
            return nil
        }
        return worst.nanoseconds <= longest.nanoseconds ? longest.kind : nil
    }

    /// The longest time after any fault in which no operation of the main side was served.
    var longestWholeOutage: OutageRecord? {
        let all = (record.sides.first ?? []).filter { !$0.since.isEmpty }.flatMap { $0.outages ?? [] }
        return all.filter { $0.kind == nil }.max { $0.nanoseconds < $1.nanoseconds }
    }

    /// The heal, resume or restart that came last before ``longestWholeOutage``; nil if a fault of another kind did.
    var endingBeforeWholeOutage: FaultRecord? {
        let least = max(record.usualOutageNanoseconds, OutageRecord.noteworthyNanoseconds)
        guard let outage = longestWholeOutage, outage.nanoseconds > least else { return nil }
        let latest = record.faults.last { $0.happenedAfterNanoseconds ?? .max <= outage.fromNanoseconds }
        return latest?.form?.isEnding == true ? latest : nil
    }

    /// Whether a further fault struck during ``outage``, and so may have prolonged it.
    var isOutageProlonged: Bool {
        guard let longest = sides.first?.flatMap({ $0.outages ?? [] }).max(by: { $0.nanoseconds < $1.nanoseconds }),
            longest.nanoseconds > OutageRecord.noteworthyNanoseconds
        else { return false }
        return record.faults.dropFirst(1 + together.count).contains {
            $0.failure == nil && $0.form?.isEnding != true
                && longest.fromNanoseconds < $0.afterNanoseconds && $0.afterNanoseconds < longest.toNanoseconds
        }
    }

    /// Whether a further fault had struck before the longest outage of only some operations ended.
    private var isPartialOutageLater: Bool {
        guard let partial = record.partialOutage else { return false }
        return record.faults.dropFirst(1 + together.count).contains {
            $0.failure == nil && $0.form?.isEnding != true && $0.afterNanoseconds < partial.toNanoseconds
        }
    }

    /// The words that follow the first fault's, if later faults explain some of these rows' outages; otherwise empty.
    static func sequel(in rows: [ResultRow]) -> String {
        let faults = rows.flatMap(\.records).compactMap(FirstFault.init)
        let isProlonged = faults.contains { $0.isOutageProlonged || $0.isPartialOutageLater }
        guard isProlonged || Figure.laterOutage.isShown(for: rows) else { return "" }
        // A command's words have no verb.
        let areCommands = faults.allSatisfy { TimedFault.command(in: $0.fault.fault) != nil }
        return areCommands ? " and later faults" : " and more faults followed"
    }

    /// The hold of a lock, if it makes up most of ``outage``; otherwise nil.
    var explainingHold: UInt64? {
        let hold = record.plan.longestHoldNanoseconds
        guard let length = outage?.nanoseconds, length > OutageRecord.noteworthyNanoseconds else { return nil }
        return (length / 2...length).contains(hold) ? hold : nil
    }

    /// The longest outage before the fault, if ``outage`` is no more than the load explains by itself; otherwise nil.
    var usualOutage: Outage? {
        guard explainingHold == nil, let outage,
            outage.nanoseconds > OutageRecord.noteworthyNanoseconds,
            outage.nanoseconds <= record.usualOutageNanoseconds
        else { return nil }
        return record.sides.first?.filter(\.since.isEmpty).longestOutage(isCutOff: false)
    }

    /// Estimates the outage in a record that doesn't list them.
    private func outage(fromSilenceOf period: AvailabilityRecord) -> Outage {
        // The next fault ends the period but not the outage: a server may wait for a while after its restart.
        let steps = TrialTimeline.steps(of: record, most: Timeline.largestIntervalCount)
        let windowEnd = steps.last?.range.upperBound ?? 0
        let end = min(windowEnd, Double(period.toNanoseconds) / 1e9)
        let empty = TrialTimeline.emptySpans(in: steps, of: record).first {
            $0.lowerBound + Double(OutageRecord.noteworthyNanoseconds) / 1e9 < end && end <= $0.upperBound
        }
        let length = empty.flatMap { UInt64(exactly: (($0.upperBound - $0.lowerBound) * 1e9).rounded()) } ?? 0
        return Outage(
            nanoseconds: max(period.longestSilenceNanoseconds, length), isUnended: empty?.upperBound == windowEnd)
    }

    /// The longest outage on the minority side of a partition, if both sides have clients.
    var minorityOutage: Outage? {
        guard hasSides, let (event, ending) = periods.dropFirst().first else { return nil }
        guard !record.listsOutages else { return (event + ending).longestOutage(isCutOff: false) }
        return Outage(nanoseconds: event.map(\.longestSilenceNanoseconds).max() ?? 0, isUnended: false)
    }

    /// The share of the demand in the period that was met in time, on the same side as ``outage``.
    var servedShare: Double? {
        let events = periods.map(\.event)
        let groups = events.compactMap { event in
            AvailabilityRecord.timelyShare(of: event).map { (share: $0, clients: Double(event[0].clients)) }
        }
        guard !hasSides, groups.count > 1 else { return events.first.flatMap(AvailabilityRecord.timelyShare(of:)) }
        return groups.reduce(0) { $0 + $1.share * $1.clients } / groups.reduce(0) { $0 + $1.clients }
    }

    /// The operations that began in the period and got no answer; nil if a later fault may have caused that.
    var failedOperations: Double? {
        let isAlone = record.faults.dropFirst().allSatisfy { $0.form?.isEnding == true }
        return periods.isEmpty || !isAlone
            ? nil
            : periods.flatMap(\.event).flatMap(\.kinds).reduce(0) { $0 + Double($1.refused) + Double($1.indeterminate) }
    }

    /// The time from the node's death to its restart; nil if the next fault isn't one.
    var absenceNanoseconds: Double? {
        Self.restart(in: record).map {
            max(0, Double($0.afterNanoseconds) - Double(fault.reachedAfterNanoseconds ?? fault.afterNanoseconds))
        }
    }

    /// The fault in the past tense, with the role that it really hit: `the leader was killed`.
    var words: String {
        guard let last = together.last else { return ownWords }
        let more = together.count == 1 ? "one more fault" : "\(together.count) more faults"
        // A fault that names a role waits for an election.
        let lateness = last.afterNanoseconds - min(last.afterNanoseconds, fault.afterNanoseconds)
        if let verb = fault.pluralVerb, together.allSatisfy({ $0.pluralVerb == verb }) {
            if together.count + 1 == record.plan.nodes { return "all nodes \(verb)" }
            // These are the nodes of one phrase, such as `kill 0,1`.
            let texts = record.plan.faults.prefix(together.count + 1).map(\.text)
            if texts.allSatisfy({ FaultResolver.roles(in: $0).isEmpty }) {
                return "\(Self.numbered(([fault] + together).flatMap { $0.form?.nodes ?? [] })) \(verb)"
            }
        }
        return ownWords
            + (lateness > OutageRecord.noteworthyNanoseconds ? " and \(more) followed" : " together with \(more)")
    }

    private var ownWords: String {
        if TimedFault.command(in: fault.fault) != nil { return "'\(fault.label)'" }
        switch fault.form {
        case .kill(let node): return "\(subject(node)) was killed"
        case .killAt(let node, _) where fault.form?.powerLoss != nil: return "\(subject(node)) lost power"
        case .killAt(let node, let point): return "\(subject(node)) was killed at '\(point)'"
        case .pause(let node): return "\(subject(node)) was paused"
        case .client(let client, .kill): return "client c\(client) was killed"
        case .client(let client, .pause): return "client c\(client) was paused"
        case .order(.join(let node)): return "\(subject(node)) joined"
        case .order(.leave(let node)): return "\(subject(node)) left"
        case .order(.slow(let node, let factor)): return "server \(node) became \(factor) times slower"
        case .order(.failFast(let node)): return "server \(node) began to fail fast"
        case .wipe(let node): return "\(subject(node)) lost its disk"
        case .partition(let nodes, let clients): return "\(cutOff(nodes, clients: clients.count)) cut off from the rest"
        case .oneWay(let from, let to):
            let senders = from.count == 1 ? subject(from[0]) : Self.numbered(from)
            return "messages from \(senders) to \(Self.numbered(to)) were dropped"
        default: return "'\(fault.fault)'" + (fault.role.map { " (\($0))" } ?? "")
        }
    }

    private static func numbered(_ nodes: [NodeID]) -> String {
        (nodes.count == 1 ? "node " : "nodes ") + nodes.map { "\($0)" }.listed()
    }

    private func subject(_ node: NodeID) -> String {
        guard let role = fault.role else { return "node \(node)" }
        if ["leader", "coordinator", "primary"].contains(role) { return "the \(role)" }
        return "\("aeiou".contains(role.prefix(1)) ? "an" : "a") \(role)"
    }

    private func cutOff(_ nodes: [NodeID], clients: Int) -> String {
        let all =
            (clients == 0 ? [] : [clients == 1 ? "a client" : "\(clients) clients"])
            + (nodes.count == 1 ? [subject(nodes[0])] : nodes.map { "node \($0)" })
        return all.listed() + (all.count == 1 && clients < 2 ? " was" : " were")
    }
}

extension PlannedTrial {
    /// Whether its first fault is an operator's order.
    var beginsWithOrder: Bool { if case .order? = faults.first?.form { true } else { false } }

    /// Whether a node is to be killed at a named point of its algorithm.
    var hasCrashPoint: Bool {
        faults.contains { if case .killAt? = $0.form { $0.form?.powerLoss == nil } else { false } }
    }
}

extension FaultRecord {
    /// The point of `kill N at POINT`; nil for other faults.
    fileprivate var crashPoint: String? {
        guard case .killAt(_, let point)? = form else { return nil }
        return point
    }

    /// What happened to several nodes that this kind of fault has struck; nil if it strikes no node alone.
    fileprivate var pluralVerb: String? {
        switch form {
        case .kill: "were killed"
        case .pause: "were paused"
        case .killAt where form?.powerLoss != nil: "lost power"
        default: nil
        }
    }
}
