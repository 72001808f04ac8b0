import LoadGeneration
import LoopbackRuntime
import Records

/// Samples the resource usage of servers around each window.
final class TrialWatch {
    private struct Reading {
        /// The time for which each node was stopped other than by injected faults, in nanoseconds.
        var stops: [Int: UInt64]
        var nodes: [MemberUsage?]
    }

    private let deployment: any Deployment
    /// The reading at the start of the current turn.
    private var begun: Reading?
    private var turns: [(first: Reading, last: Reading)] = []

    /// The operations between readings that were taken at rest, and those among them that belong to windows.
    private var operations = (all: UInt64(0), inWindows: UInt64(0))

    /// The length of the windows between those readings.
    private var windowNanoseconds: UInt64 = 0
    private var turnsAtRest = 0

    /// What one reading costs each member.
    private var ownCosts: [MemberUsage.Counter: [UInt64]] = [:]

    init(_ deployment: any Deployment) { self.deployment = deployment }

    // At the start, stops are read before the servers are queried, which takes long if one is stopped.

    func begin() { begun = Reading(stops: stops(), nodes: deployment.usage()) }

    func end() {
        guard let first = begun.take() else { return }
        let nodes = deployment.usage()
        turns.append((first, Reading(stops: stops(), nodes: nodes)))
    }

    /// Measures what a reading costs idle nodes, so that the many readings of turns don't count as the load's work.
    func measureOwnCosts() {
        let readings = (0..<3).map { _ in deployment.usage() }
        for counter: MemberUsage.Counter in [
            .requests, .clientBytes, .allocations, .allocatedBytes, .processorNanoseconds,
        ] {
            ownCosts[counter] = readings[0].indices.map { member in
                let counts = readings.compactMap { $0[member]?.counts[counter] }
                return zip(counts, counts.dropFirst()).map { $1 - min($0, $1) }.min() ?? 0
            }
        }
    }

    /// Ends a reading that began at rest, before the turn's ramp-up.
    func end(from before: LoadStatus, to after: LoadStatus, windowNanoseconds: UInt64) {
        self.windowNanoseconds += windowNanoseconds
        turnsAtRest += 1
        end()
        operations.all += after.begun - min(before.begun, after.begun)
        operations.inWindows += after.offered - min(before.offered, after.offered)
    }

    /// The part of an amount between the readings that the operations of the windows have used.
    func inWindows(_ amount: UInt64) -> UInt64 {
        guard operations.inWindows < operations.all else { return amount }
        return UInt64((Double(amount) * Double(operations.inWindows) / Double(operations.all)).rounded(.up))
    }

    /// A generator's report without what the ramp-ups have used.
    func inWindows(_ report: LoadReport) -> LoadReport {
        guard windowNanoseconds > 0 else { return report }
        var own = report
        own.use.scale(by: inWindows)
        // The rests at the edges of turns must not make a saturated generator look idle.
        if isAlwaysAtRest { own.use.elapsedNanoseconds = min(own.use.elapsedNanoseconds, windowNanoseconds) }
        return own
    }

    private var isAlwaysAtRest: Bool { turnsAtRest == turns.count }

    private func stops() -> [Int: UInt64] {
        deployment.incidents().reduce(into: [:]) { $0[$1.node, default: 0] += $1.stoppedNanoseconds }
    }

    /// Unplanned server incidents: exits at any time, and how long servers were stopped within the turns.
    private func incidents() -> [IncidentRecord] {
        var incidents = deployment.incidents().filter { $0.end != nil }.map {
            IncidentRecord(node: $0.node, end: $0.end)
        }
        for node in Set(turns.flatMap { $0.last.stops.keys }).sorted() {
            let stopped = turns.reduce(0) {
                $0 + ($1.last.stops[node] ?? 0) - ($1.first.stops[node] ?? 0)
            }
            if stopped > 0 { incidents.append(IncidentRecord(node: node, stoppedNanoseconds: stopped)) }
        }
        return incidents
    }

    /// Stores the differences between the readings.
    ///
    /// - Parameter generators: what the processes that made the load have used.
    func fill(_ measured: inout Measurements, generators: [ProcessUse]) {
        guard let last = turns.last?.last else { return }
        let incidents = incidents()
        if !incidents.isEmpty { measured.incidents = incidents }
        measured.generator.stoppedNanoseconds = generators.compactMap(\.stoppedNanoseconds).max()
        measured.generator.busiestLoopShare = generators.filter { $0.elapsedNanoseconds > 0 }.map {
            Double($0.loops.max() ?? 0) / Double($0.elapsedNanoseconds)
        }.max()
        let own = generators.compactMap(\.own).joined { $0.add($1) }
        let (isShared, loopNanoseconds) = (measured.plan.isolation == .shared, generators.first?.loopNanoseconds ?? 0)
        if isShared {
            measured.generatorCost.processorNanoseconds = loopNanoseconds
        } else if let own {
            measured.generatorCost = own
        }
        measured.hostActivity = generators.first?.activity
        measured.hostSpeeds = generators.first?.speeds
        measured.counters = counters()
        measured.counters.diskBytes = difference(.diskBytes)
        measured.server = isShared ? sharedServer(own, loopNanoseconds) : servers(last)
        measured.events = events()
        measured.subjectVersion = nodes().lazy.compactMap { ($0.after ?? $0.before)?.version }.first
    }

    /// The usage of some members at the beginning and at the end of each turn.
    private func nodes(_ members: [Int]? = nil) -> [(before: MemberUsage?, after: MemberUsage?)] {
        turns.flatMap { turn in
            (members ?? Array(turn.last.nodes.indices)).map {
                (before: turn.first.nodes[$0], after: turn.last.nodes[$0])
            }
        }
    }

    /// The amount that members have used in the windows, by default all; nil if that isn't known.
    func difference(_ counter: MemberUsage.Counter, of members: [Int]? = nil) -> UInt64? {
        var sum: UInt64 = 0
        for (before, after) in nodes(members) {
            guard before?.start == after?.start, let start = before?.counts[counter], let end = after?.counts[counter]
            else { return nil }
            sum &+= end - min(start, end)
        }
        let costs = ownCosts[counter].map { all in members?.map { all[$0] } ?? all } ?? []
        let readings = costs.reduce(0, +) * UInt64(turns.count)
        return inWindows(sum - min(sum, readings))
    }

    private func counters() -> TrafficCounters {
        TrafficCounters(
            messages: difference(.messages),
            messageBytes: difference(.messageBytes), requests: difference(.requests),
            clientBytes: difference(.clientBytes), logWrites: difference(.logWrites),
            logBytes: difference(.logBytes), syncs: difference(.syncs))
    }

    private func servers(_ last: Reading) -> ProcessCost {
        var cost = ProcessCost()
        cost.processorNanoseconds = difference(.processorNanoseconds)
        cost.userNanoseconds = difference(.userNanoseconds)
        cost.systemNanoseconds = difference(.systemNanoseconds)
        cost.voluntarySwitches = difference(.voluntarySwitches)
        cost.involuntarySwitches = difference(.involuntarySwitches)
        cost.allocations = difference(.allocations)
        cost.allocatedBytes = difference(.allocatedBytes)
        cost.peakResidentBytes = last.nodes.compactMap { $0?.counts[.peakResidentBytes] }.max()
        return cost
    }

    /// The processor time of nodes in this process: the process's total minus that of the generator's loop.
    private func sharedServer(_ own: ProcessCost?, _ generator: UInt64) -> ProcessCost {
        var cost = ProcessCost()
        cost.processorNanoseconds = own?.processorNanoseconds.map { $0 &- min(generator, $0) }
        return cost
    }

    /// How often the protocol's events occurred. A node's counts are lost when a fault kills it.
    private func events() -> [NamedCount] {
        var sums: [String: UInt64] = [:]
        for (before, after) in nodes() {
            let earlier = before?.start == after?.start ? before?.events : nil
            for (name, count) in after?.events ?? [:] { sums[name, default: 0] &+= count &- (earlier?[name] ?? 0) }
        }
        return NamedCount.sorted(sums.filter { $0.value > 0 })
    }
}
