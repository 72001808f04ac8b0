import Measurement
import ProtocolKit
import Statistics
import Verification

/// Collects the blocks of one trial, and joins them into the trial's record.
package struct TrialBlocks: Sendable {
    /// The period that the operations in a block's record cover.
    package enum Coverage: Sendable {
        case ownBlock
        /// The block and all before it, because one recorder has served them all.
        case allBlocks
    }

    private let coverage: Coverage
    /// The sum of the blocks so far, without verdicts, extras and validity.
    private var sum: TrialRecord?
    private var throughputs: [Double] = []
    private var verdicts: [[JudgedProperty]] = []
    private var extras: [NamedValue] = []
    /// The operations of each block's least served client, of its second least served, and so on, added up.
    private var completedByRank: [UInt64] = []

    package init(_ coverage: Coverage) { self.coverage = coverage }

    /// The 99.9th percentile of latency so far, in nanoseconds.
    package var slowNanoseconds: UInt64 {
        sum?.operations.compactMap { $0.latency.value(atPercentile: 99.9) }.max() ?? 0
    }

    /// Whether the machine disturbed a block that hasn't been added.
    package func isDisturbed(_ block: TrialRecord) -> Bool {
        var own = block
        if coverage == .allBlocks { own.windowNanoseconds -= min(own.windowNanoseconds, sum?.windowNanoseconds ?? 0) }
        let stops = [own.generator.stoppedNanoseconds ?? 0] + (own.incidents ?? []).map(\.stoppedNanoseconds)
        return TrialValidity.hostNoise(own) != nil
            || stops.contains { Double($0) > TrialValidity.standstillBound * Double(own.windowNanoseconds) }
    }

    /// Whether something went wrong in a block that hasn't been added. Such a block must never be discarded.
    package func showsFailure(_ block: TrialRecord) -> Bool {
        func lost(_ account: ArrivalAccount) -> UInt64 { account.offered &- account.completed }
        let before = coverage == .allBlocks ? sum.map { lost($0.arrivals) } ?? 0 : 0
        return block.verdict.isViolated || lost(block.arrivals) != before
            || (block.incidents ?? []).contains { $0.end != nil } || block.disruptions?.leaders.isEmpty == false
    }

    package mutating func add(_ block: TrialRecord) {
        var next = block
        if let sum {
            if coverage == .ownBlock { next.addOperations(of: sum) }
            next.addSurroundings(of: sum)
        }
        let seconds = Double(next.windowNanoseconds &- (sum?.windowNanoseconds ?? 0)) / 1e9
        let work = next.usefulOperations - (sum?.usefulOperations ?? 0)
        throughputs.append(seconds > 0 ? max(0, work) / seconds : 0)
        let before = sum?.completedPerClient ?? next.completedPerClient.map { _ in 0 }
        let ranked = zip(next.completedPerClient, before).map { $0 &- $1 }.sorted()
        completedByRank = completedByRank.isEmpty ? ranked : zip(completedByRank, ranked).map { $0 &+ $1 }
        verdicts.append(block.verdicts)
        extras += block.extras
        sum = next
    }

    /// The record of the whole trial; nil if no block was added.
    package func record(of plan: PlannedTrial, firstTrial: Int, discarded: Int, isInterrupted: Bool) -> TrialRecord? {
        guard var record = sum else { return nil }
        record.plan = plan
        record.blocks = BlockRecord(firstTrial: firstTrial, throughputs: throughputs, discarded: discarded)
        // Each block may favour other clients. Adding up by client would hide that.
        record.fairness = Fairness(completedByRank.map { Double($0) })
        record.verdicts = joinedVerdicts
        for (name, values) in extras.orderedGroups(by: \.name) {
            let declared = plan.profile.figures.first { $0.name == name }?.joining
            let values = values.map(\.value)
            record.setExtra(name, declared?.join(values) ?? joined(values, named: name))
        }
        if record.extra("lookup_ns") != nil, record.usefulOperations > 0 {
            record.setExtra("lookup_ns", Double(record.windowNanoseconds) / record.usefulOperations)
        }
        record.isInterrupted = isInterrupted
        record.validity = Validity()
        TrialValidity.judgeBuild(&record)
        TrialValidity.judge(&record)
        return record
    }

    /// Each property with its worst verdict, and the evidence of the block that got it.
    private var joinedVerdicts: [JudgedProperty] {
        let all = verdicts.enumerated().flatMap { block, judged in judged.map { (block: block + 1, judged: $0) } }
        return all.orderedGroups { $0.judged.property }.map { _, own in
            let worst = Verdict.combined(own.map(\.judged.verdict))
            var (block, judged) = own.first { $0.judged.verdict == worst } ?? own[0]
            if verdicts.count > 1 {
                judged.basis = "judged in \(own.count) of \(verdicts.count) blocks; block \(block): \(judged.basis)"
            }
            return judged
        }
    }

    /// The extra that counts aborts, and the prefix of those that count them by cause.
    private static let aborts = "aborts_per_commit"

    /// The extras that count events or add up times.
    private static let totals: Set<String> = [
        "contended_acquisitions", "contended_pops", "failed_attempts", "lock_idle_ns", "lock_overlaps", "overtakes",
        "stale_writes_accepted", "stale_writes_refused", "elections", "leader_step_downs",
    ]

    /// Joins a figure that its service doesn't declare.
    private func joined(_ values: [Double], named name: String) -> Double? {
        if Self.totals.contains(name) { return values.reduce(0, +) }
        if name.hasPrefix("longest_") { return values.max() }
        // One block shows an anomaly, and it takes all to show that there was none.
        if name.hasPrefix("anomaly_") { return values.contains(1) ? 1 : values.count == verdicts.count ? 0 : nil }
        // A block lists only the causes that it had.
        if name.hasPrefix(Self.aborts) {
            return values.reduce(0, +) / Double(max(values.count, extras.count { $0.name == Self.aborts }))
        }
        // A median would hide a share that is zero in most blocks.
        return name.hasSuffix("_share") ? mean(values) : median(values)
    }
}

extension ServiceFigure.Joining {
    fileprivate func join(_ values: [Double]) -> Double? {
        switch self {
        case .sum: values.reduce(0, +)
        case .maximum: values.max()
        case .mean: Statistics.mean(values)
        case .median: Statistics.median(values)
        }
    }
}

extension TrialRecord {
    /// The operations that count as throughput.
    fileprivate var usefulOperations: Double {
        operations.reduce(0) { $0 + ($1.addsToThroughput ? Double($1.usefulCount) : 0) }
    }

    /// Adds the operations of earlier blocks, for subjects in this process. Their operations never fail.
    fileprivate mutating func addOperations(of earlier: TrialRecord) {
        windowNanoseconds &+= earlier.windowNanoseconds
        arrivals.offered &+= earlier.arrivals.offered
        arrivals.completed &+= earlier.arrivals.completed
        for (place, former) in zip(operations.indices, earlier.operations) {
            operations[place].completed &+= former.completed
            operations[place].latency.add(former.latency)
        }
        completedPerClient = zip(completedPerClient, earlier.completedPerClient).map { $0 &+ $1 }
    }

    /// Adds what servers, generator and machine did in earlier blocks.
    fileprivate mutating func addSurroundings(of earlier: TrialRecord) {
        started = earlier.started
        messages = earlier.messages ?? messages
        server.add(earlier.server)
        generatorCost.add(earlier.generatorCost)
        if let activity = earlier.hostActivity { hostActivity?.add(activity) } else { hostActivity = nil }
        for (place, former) in zip((ranks ?? []).indices, earlier.ranks ?? []) { ranks?[place].add(former) }
        let fields: [WritableKeyPath<TrafficCounters, UInt64?>] = [
            \.messages, \.messageBytes, \.requests, \.clientBytes, \.logWrites, \.logBytes, \.syncs, \.diskBytes,
        ]
        for field in fields {
            counters[keyPath: field] = both(counters[keyPath: field], earlier.counters[keyPath: field])
        }
        generator.stoppedNanoseconds = both(generator.stoppedNanoseconds, earlier.generator.stoppedNanoseconds)
        if let own = generator.busiestLoopShare, let former = earlier.generator.busiestLoopShare {
            let weight = Double(earlier.windowNanoseconds) / Double(max(1, windowNanoseconds))
            generator.busiestLoopShare = weight * former + (1 - weight) * own
        }
        events = NamedCount.sorted(Dictionary((earlier.events + events).map { ($0.name, $0.count) }) { $0 &+ $1 })
        let all = (earlier.incidents ?? []) + (incidents ?? [])
        incidents =
            all.isEmpty
            ? nil
            : all.orderedGroups(by: \.node).map { node, own in
                IncidentRecord(
                    node: node, end: own.lazy.compactMap(\.end).first,
                    stoppedNanoseconds: own.reduce(0) { $0 &+ $1.stoppedNanoseconds })
            }
        let errors = ServerErrorRecord.joined((earlier.serverErrors ?? []) + (serverErrors ?? []))
        serverErrors = errors.isEmpty ? nil : errors
        if let former = earlier.disruptions { disruptions?.add(earlier: former) }
        warnings = (earlier.warnings + warnings).uniqued()
    }

    private func both(_ first: UInt64?, _ second: UInt64?) -> UInt64? {
        first.flatMap { first in second.map { first &+ $0 } }
    }
}

extension TrialValidity {
    /// Marks a trial of a debug build as not valid.
    package static func judgeBuild(_ record: inout TrialRecord) {
        guard record.host?.isOptimizedBuild == false else { return }
        record.validity.refuse(.debugBuild, "build with -c release for figures")
    }
}
