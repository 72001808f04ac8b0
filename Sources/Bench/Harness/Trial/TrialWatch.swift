import LoopbackRuntime
import Measurement
import Records

/// Samples the resource usage of servers, generator and machine at the start and end of each window.
final class TrialWatch {
    private struct Reading {
        var time: UInt64
        var nodes: [MemberUsage?]
        var own: ResourceUsage
        var loop: LoopUsage
        var host: HostActivity?
        var stops: Stops
    }

    /// The total time for which processes were stopped other than by injected faults, in nanoseconds.
    private struct Stops {
        /// The generator; nil if that isn't known.
        var generator: UInt64?
        /// The nodes, by their number.
        var nodes: [Int: UInt64]
    }

    private let deployment: any Deployment
    /// Whether the members run in this process.
    private let isShared: Bool
    private let standstill: StandstillWatch?
    /// The reading at the start of the current turn.
    private var begun: Reading?
    private var turns: [(first: Reading, last: Reading)] = []

    init(_ deployment: any Deployment, isShared: Bool) {
        self.deployment = deployment
        self.isShared = isShared
        // Poll the nodes often, to measure how long they were stopped.
        standstill = try? StandstillWatch { _ = deployment.incidents() }
    }

    func begin(_ loop: EventLoop) {
        // Read this before querying the servers, which takes long if one is stopped.
        let stops = stops()
        begun = read(loop)
        begun?.stops = stops
    }

    func end(_ loop: EventLoop) {
        guard let first = begun.take() else { return }
        turns.append((first, read(loop)))
    }

    private func read(_ loop: EventLoop) -> Reading {
        Reading(
            time: MonotonicClock.now(), nodes: deployment.usage(), own: ResourceUsage.ofThisProcess(),
            loop: loop.ask { loop.usage }, host: try? HostActivity.now(), stops: stops())
    }

    private func stops() -> Stops {
        Stops(
            generator: standstill?.stoppedNanoseconds,
            nodes: deployment.incidents().reduce(into: [:]) { $0[$1.node, default: 0] += $1.stoppedNanoseconds })
    }

    /// Unplanned server incidents: exits at any time, and how long servers were stopped within the turns.
    private func incidents() -> [IncidentRecord] {
        var incidents = deployment.incidents().filter { $0.end != nil }.map {
            IncidentRecord(node: $0.node, end: $0.end)
        }
        for node in Set(turns.flatMap { $0.last.stops.nodes.keys }).sorted() {
            let stopped = turns.reduce(0) {
                $0 + ($1.last.stops.nodes[node] ?? 0) - ($1.first.stops.nodes[node] ?? 0)
            }
            if stopped > 0 { incidents.append(IncidentRecord(node: node, stoppedNanoseconds: stopped)) }
        }
        return incidents
    }

    /// Stores the differences between the readings in the record, without scaling them to the window.
    func fill(_ record: inout TrialRecord) {
        guard let last = turns.last?.last else { return }
        let elapsed = turns.reduce(0) { $0 + Double($1.last.time &- $1.first.time) }
        let loopNanoseconds = turns.reduce(0) {
            $0 &+ ($1.last.loop.processorNanoseconds &- $1.first.loop.processorNanoseconds)
        }
        let incidents = incidents()
        if !incidents.isEmpty { record.incidents = incidents }
        for turn in turns {
            guard let first = turn.first.stops.generator, let last = turn.last.stops.generator else { continue }
            record.generator.stoppedNanoseconds = (record.generator.stoppedNanoseconds ?? 0) + last - first
        }
        let own = turns.map { ProcessCost($0.last.own.since($0.first.own)) }.joined { $0.add($1) }
        record.generator.busiestLoopShare = elapsed > 0 ? Double(loopNanoseconds) / elapsed : nil
        if isShared {
            record.generatorCost.processorNanoseconds = loopNanoseconds
        } else if let own {
            record.generatorCost = own
        }
        let activity = turns.compactMap { turn in
            turn.first.host.flatMap { before in turn.last.host.map { $0.since(before) } }
        }
        record.hostActivity = activity.count == turns.count ? activity.joined { $0.add($1) } : nil
        record.counters = counters()
        record.counters.diskBytes = difference(.diskBytes)
        record.server = isShared ? sharedServer(own, loopNanoseconds) : servers(last)
        record.events = events()
        record.subjectVersion = nodes.lazy.compactMap { ($0.after ?? $0.before)?.version }.first
    }

    /// Each member's usage at the beginning and at the end of each turn.
    private var nodes: [(before: MemberUsage?, after: MemberUsage?)] {
        turns.flatMap { zip($0.first.nodes, $0.last.nodes).map { (before: $0, after: $1) } }
    }

    private func difference(_ counter: MemberUsage.Counter) -> UInt64? {
        var sum: UInt64 = 0
        for (before, after) in nodes {
            guard before?.start == after?.start, let start = before?.counts[counter], let end = after?.counts[counter]
            else { return nil }
            sum &+= end - min(start, end)
        }
        return sum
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
        for (before, after) in nodes {
            let earlier = before?.start == after?.start ? before?.events : nil
            for (name, count) in after?.events ?? [:] { sums[name, default: 0] &+= count &- (earlier?[name] ?? 0) }
        }
        return NamedCount.sorted(sums.filter { $0.value > 0 })
    }
}

extension Array {
    /// Folds all elements into the first; nil if the array is empty.
    fileprivate func joined(_ add: (inout Element, Element) -> Void) -> Element? {
        guard let first else { return nil }
        return dropFirst().reduce(into: first, add)
    }
}
