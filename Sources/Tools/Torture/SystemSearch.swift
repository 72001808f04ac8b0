import ProtocolKit
import Analysis
import Measurement
import Records

/// The search of one system.
struct SystemSearch {
    let subject: TortureSubject
    private let options: TortureOptions
    private let began = MonotonicClock.now()
    private var draw: RoundDraw
    private(set) var account = SearchAccount()
    private(set) var suspicions: Suspicions
    /// The time until its last round ended.
    private var nanoseconds: UInt64 = 0
    private var hasNodeData = false
    private var madeUp: Set<FaultKind> = []

    init(_ subject: TortureSubject, _ options: TortureOptions) {
        self.subject = subject
        self.options = options
        draw = RoundDraw(subject, options)
        suspicions = Suspicions(assumesBoundedDelays: subject.tolerance.model?.delays == .bounded)
    }

    /// Why its rounds run one at a time; nil if they needn't. Clusters that share a file or a port spoil each other.
    private var reasonToRunAlone: String? {
        guard options.jobs == nil, account.rounds > 0 else { return nil }
        if suspicions.mayClash { return "one couldn't be run beside another" }
        guard subject.plain.isUsersOwn else { return nil }
        return !hasNodeData && subject.tolerance.exclusions[.kill] == nil
            ? "the nodes keep nothing in $DATA, and may share files" : nil
    }

    var runsAlone: Bool { account.rounds == 0 || reasonToRunAlone != nil }

    private var exclusions: [FaultKind: String] {
        var all = subject.exclusions
        for kind in subject.kinds {
            if draw.hasIndependentNodes, kind == .oneWay || kind == .delay {
                all[kind] = ServerObservation.independentNodes
            }
            if isPresumed(kind), let reason = account.obstacle(to: kind) { all[kind] = reason }
        }
        return all
    }

    /// Many sound systems never sync, and their files don't say so.
    private func isPresumed(_ kind: FaultKind) -> Bool {
        kind == .powerOff && options.faults == nil && subject.tolerance.presumed.contains(kind)
    }

    private var kinds: [FaultKind] { subject.kinds.filter { exclusions[$0] == nil } }

    /// Nil if there is none to begin now.
    mutating func nextRound() throws -> Round? {
        guard suspicions.finding == nil else { return nil }
        if let round = suspicions.repeats.popLast() { return round }
        let elapsed = MonotonicClock.now() - began
        // Each system gets a round, however short the time is.
        guard elapsed < options.nanoseconds || draw.count == 0 else { return try makeUpRound() }
        let possible = kinds.filter { account.obstacle(to: $0) == nil }
        // A finding that the user may not care about must not hide the others.
        let early = possible.filter { !isPresumed($0) }
        guard !possible.isEmpty else { return nil }
        if let round = draw.slowFailover(with: early, within: options.nanoseconds - min(elapsed, options.nanoseconds)) {
            return round
        }
        return try draw.next(with: elapsed < options.nanoseconds / 2 && !early.isEmpty ? early : possible)
    }

    /// A short round for a kind of fault that long rounds have left no time for. Each kind gets one.
    private mutating func makeUpRound() throws -> Round? {
        guard account.provedRounds >= 3, !options.systems.isEmpty, !options.isUniform,
            let kind = kinds.first(where: { account.landed[$0] == nil && !madeUp.contains($0) })
        else { return nil }
        madeUp.insert(kind)
        return try draw.shortRound(of: kind)
    }

    /// - Throws: the error of the first round, since the system then doesn't run at all.
    mutating func note(_ outcome: RoundOutcome) throws {
        guard suspicions.finding == nil, !outcome.isCancelled || outcome.record?.verdict.isViolated == true else {
            return
        }
        if let error = outcome.error, account.rounds == 0 { throw error }
        nanoseconds = MonotonicClock.now() - began
        if outcome.hasNodeData { hasNodeData = true }

        account.add(outcome)
        draw.learn(from: outcome)
        suspicions.note(outcome)
    }

    /// All but the finding.
    var summary: TortureSummary {
        var summary = TortureSummary(system: subject.plain.variant, nodes: subject.plain.nodes)
        summary.nanoseconds = nanoseconds
        summary.rounds = account.rounds
        summary.provedRounds = account.provedRounds
        summary.operations = account.operations
        summary.operationKinds = subject.entry.service.kinds.filter(account.answeredKinds.contains)
        summary.landed = account.landed
        summary.exclusions = exclusions.filter { account.landed[$0.key] == nil }
        if draw.showsLeader { summary.leadership = (account.leaderChanges, account.leaders.count) }
        summary.commands = account.tally.words
        summary.notes = reasonToRunAlone.map { ["Rounds ran one at a time: \($0). --jobs overrides that."] } ?? []
        for (property, texts) in account.untested.sorted(by: { $0.key < $1.key }) {
            summary.notes.append(
                "Not confirmed: \(property), in \(texts.count) of \(account.provedRounds) correct rounds.")
            summary.notes += texts.prefix(1).map { "The first of them left out \($0)." }
        }
        if account.longestFaultNanoseconds > 0 {
            let milliseconds = account.longestFaultNanoseconds / .milliseconds(1)
            let length = milliseconds < 1_000 ? "\(milliseconds) ms" : "about \(milliseconds / 1_000) s"
            summary.notes.append("The longest fault lasted \(length).")
        }
        if let reason = account.latestGap, suspicions.doubt == nil, 2 * account.provedRounds >= account.rounds {
            summary.notes.append("In the last round that wasn't proved, \(reason).")
        }
        if account.starvedRounds > 0 {
            summary.notes.append(
                "The machine was starved in \(account.starvedRounds) of the rounds. A quiet one tries more, and aims better."
            )
        }
        if subject.plain.isUsersOwn, subject.plain.nodes >= 3, !subject.hasLeader {
            summary.notes.append("No fault could aim at an election. If it has a leader, add leader: to its file.")
        }
        if draw.recoveries.seemsToLackFailover {
            let time = draw.recoveries.longestWaitNanoseconds / .seconds(1)
            summary.notes.append(
                "No other node took over while \(draw.showsLeader ? "the leader" : "a node") was out; the longest wait was \(time) s."
            )
        }
        summary.doubt = suspicions.doubt?.reason
        let mayFailOver =
            draw.recoveries.toleratesOutages && subject.plain.nodes >= 3 && kinds.contains(where: \.takesNodeOut)
        let hasWaitedInVain = draw.recoveries.longestWaitNanoseconds > 0 && !draw.recoveries.hasFailedOver
        summary.gap = account.gap(needing: kinds, changeOfLeader: draw.showsLeader && mayFailOver && !hasWaitedInVain)
        return summary
    }
}
