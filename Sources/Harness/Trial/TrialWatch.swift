import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// Samples the resource usage of servers, generator and machine at the start and end of each window.
final class TrialWatch {
    private struct Reading {
        var time: UInt64
        var nodes: [[String: String]?]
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

    private let addresses: [SocketAddress]
    private let isShared: Bool
    private let interruption: Interruption
    /// The cluster that the servers belong to; nil if they run elsewhere.
    private let cluster: (any RunningCluster)?
    private let standstill: StandstillWatch?
    /// External servers that were found to have exited or restarted.
    private var lost: [IncidentRecord] = []
    private var connections: [ControlConnection?]
    /// The reading at the start of the current turn.
    private var begun: Reading?
    private var turns: [(first: Reading, last: Reading)] = []

    /// The total time that servers may take to answer `INFO`.
    private static let answerNanoseconds: UInt64 = 2_000_000_000

    init(
        addresses: [SocketAddress], isShared: Bool, cluster: (any RunningCluster)?, interruption: Interruption
    ) {
        self.cluster = cluster
        // Poll the nodes often, to measure how long they were stopped.
        standstill = try? StandstillWatch { _ = cluster?.incidents() }
        self.interruption = interruption
        self.addresses = addresses
        self.isShared = isShared
        let patience = interruption.patience(nanoseconds: Self.answerNanoseconds)
        connections = addresses.map { try? ControlConnection(to: $0, patience: patience) }
    }

    func begin(_ loop: EventLoop) {
        // Read this before querying the servers, which takes long if one is stopped.
        let stops = stops()
        begun = read(loop)
        begun?.stops = stops
    }

    func end(_ loop: EventLoop) {
        guard let first = begun.take() else { return }
        let last = read(loop)
        if cluster == nil {
            // A server may also have ended between two turns.
            if let former = turns.last?.last { lookForOthers(former, first) }
            lookForOthers(first, last)
        }
        turns.append((first, last))
    }

    /// Finds external servers that have exited or restarted between two readings.
    private func lookForOthers(_ first: Reading, _ last: Reading) {
        for (place, before) in first.nodes.enumerated() {
            guard let before, !interruption.isRequested else { continue }
            if let now = last.nodes[place] {
                if Self.identity(now) != Self.identity(before) { lose(place, "it was restarted") }
                continue
            }
            // Either the connection is gone, or the server is merely slow, which isn't an incident.
            do throws(RuntimeError) {
                let patience = interruption.patience(nanoseconds: Self.answerNanoseconds)
                let now = try ControlConnection(to: addresses[place], patience: patience).info(patience: patience)
                if Self.identity(now) != Self.identity(before) { lose(place, "it was restarted") }
            } catch {
                if case .socket(_, let reason) = error { lose(place, "it can't be reached any longer (\(reason))") }
            }
        }
    }

    private func lose(_ place: Int, _ end: String) {
        if !lost.contains(where: { $0.node == place }) { lost.append(IncidentRecord(node: place, end: end)) }
    }

    /// The identity of a server's start, in Redis and in our own nodes.
    private static func identity(_ facts: [String: String]) -> String? { facts["run_id"] ?? facts["process_id"] }

    private func read(_ loop: EventLoop) -> Reading {
        let time = MonotonicClock.now()
        let nodes = ControlConnection.infos(
            of: connections, patience: interruption.patience(nanoseconds: Self.answerNanoseconds))
        // An answer that comes too late would be mistaken for the next one.
        for place in nodes.indices where nodes[place] == nil { connections[place] = nil }
        return Reading(
            time: time, nodes: withRestarted(nodes), own: ResourceUsage.ofThisProcess(), loop: loop.ask { loop.usage },
            host: try? HostActivity.now(), stops: stops())
    }

    /// Adds the responses of nodes that were killed by a fault and have restarted.
    private func withRestarted(_ answers: [[String: String]?]) -> [[String: String]?] {
        guard let cluster, answers.contains(where: { $0 == nil }) else { return answers }
        let processes = cluster.processes
        let patience = interruption.patience(nanoseconds: Self.answerNanoseconds)
        var answers = answers
        for place in answers.indices where answers[place] == nil && processes[place] != 0 {
            connections[place] = try? ControlConnection(to: addresses[place], patience: patience)
            answers[place] = try? connections[place]?.info(patience: patience)
        }
        return answers
    }

    private func stops() -> Stops {
        Stops(
            generator: standstill?.stoppedNanoseconds,
            nodes: (cluster?.incidents() ?? []).reduce(into: [:]) { $0[$1.node, default: 0] += $1.stoppedNanoseconds })
    }

    /// Unplanned server incidents: exits at any time, and how long servers were stopped within the turns.
    private func incidents() -> [IncidentRecord] {
        var incidents = lost
        for incident in cluster?.incidents() ?? [] {
            if let end = incident.end { incidents.append(IncidentRecord(node: incident.node, end: end)) }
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
        record.server = isShared ? sharedServer(own, loopNanoseconds) : servers(last)
        record.events = events()
        if cluster == nil {
            record.subjectVersion = last.nodes.lazy.compactMap { $0.flatMap(ServerIdentity.init) }.first?.title
        }
    }

    /// Each server's facts at the beginning and at the end of each turn.
    private var nodes: [(before: [String: String]?, after: [String: String]?)] {
        turns.flatMap { zip($0.first.nodes, $0.last.nodes).map { (before: $0, after: $1) } }
    }

    private func difference(_ name: String) -> UInt64? {
        var sum: UInt64 = 0
        for (before, after) in nodes {
            guard let before, let after, Self.identity(before) == Self.identity(after),
                let start = before[name].flatMap({ UInt64($0) }), let end = after[name].flatMap({ UInt64($0) })
            else { return nil }
            sum &+= end &- start
        }
        return sum
    }

    /// How often a protocol's event occurred. A node's counts are lost when a fault kills it.
    private func count(of event: ProtocolEvent) -> UInt64 {
        let name = "event_\(event)"
        return nodes.reduce(0) { sum, node in
            guard let end = node.after?[name].flatMap({ UInt64($0) }) else { return sum }
            let isSame = node.before.flatMap(Self.identity) == node.after.flatMap(Self.identity)
            return sum &+ end &- (isSame ? node.before?[name].flatMap { UInt64($0) } ?? 0 : 0)
        }
    }

    /// Redis reports user and system processor time separately, in seconds.
    private var redisProcessorNanoseconds: UInt64? {
        var seconds = 0.0
        for name in ["used_cpu_user", "used_cpu_sys"] {
            for (before, after) in nodes {
                guard let start = before?[name].flatMap(Double.init), let end = after?[name].flatMap(Double.init)
                else { return nil }
                seconds += max(0, end - start)
            }
        }
        return seconds.isFinite && seconds < 1e9 ? UInt64(seconds * 1e9) : nil
    }

    private func counters() -> TrafficCounters {
        TrafficCounters(
            messages: difference("messages_sent"),
            messageBytes: difference("peer_bytes_sent"), requests: difference("requests"),
            clientBytes: difference("client_bytes"), logWrites: difference("log_writes"),
            logBytes: difference("log_bytes"), syncs: difference("log_syncs"))
    }

    private func servers(_ last: Reading) -> ProcessCost {
        var cost = ProcessCost()
        cost.processorNanoseconds = difference("process_processor_ns") ?? redisProcessorNanoseconds
        cost.userNanoseconds = difference("process_user_ns")
        cost.systemNanoseconds = difference("process_system_ns")
        cost.voluntarySwitches = difference("process_voluntary_switches")
        cost.involuntarySwitches = difference("process_involuntary_switches")
        cost.allocations = difference("process_allocations")
        cost.allocatedBytes = difference("process_allocated_bytes")
        cost.peakResidentBytes = last.nodes.compactMap { $0?["process_peak_bytes"].flatMap { UInt64($0) } }.max()
        return cost
    }

    /// The processor time of nodes in this process: the process's total minus that of the generator's loop.
    private func sharedServer(_ own: ProcessCost?, _ generator: UInt64) -> ProcessCost {
        var cost = ProcessCost()
        cost.processorNanoseconds = own?.processorNanoseconds.map { $0 &- min(generator, $0) }
        return cost
    }

    private func events() -> [NamedCount] {
        ProtocolEvent.allCases.compactMap { event in
            let count = count(of: event)
            return count > 0 ? NamedCount(name: "\(event)", count: count) : nil
        }.sorted { $0.name < $1.name }
    }
}

extension Array {
    /// Folds all elements into the first; nil if the array is empty.
    fileprivate func joined(_ add: (inout Element, Element) -> Void) -> Element? {
        guard let first else { return nil }
        return dropFirst().reduce(into: first, add)
    }
}
