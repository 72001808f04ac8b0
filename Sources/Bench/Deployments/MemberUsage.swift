import LoadGeneration
import LoopbackRuntime

/// The resources that a member has used since its start. A trial records the differences over its window.
public struct MemberUsage: Sendable, Codable {
    /// A counter, by its name in the `INFO` of coordbench's nodes.
    public enum Counter: String, Sendable, Codable, CaseIterable {
        case messages = "messages_sent"
        case messageBytes = "peer_bytes_sent"
        case requests
        case clientBytes = "client_bytes"
        case logWrites = "log_writes"
        case logBytes = "log_bytes"
        case syncs = "log_syncs"
        case diskBytes = "process_disk_bytes"
        case processorNanoseconds = "process_processor_ns"
        case userNanoseconds = "process_user_ns"
        case systemNanoseconds = "process_system_ns"
        case voluntarySwitches = "process_voluntary_switches"
        case involuntarySwitches = "process_involuntary_switches"
        case allocations = "process_allocations"
        case allocatedBytes = "process_allocated_bytes"
        case peakResidentBytes = "process_peak_bytes"
    }

    /// Tells the member's present start from others, as a process ID does.
    public var start: String?
    /// The counters that the member has.
    public var counts: [Counter: UInt64]
    /// The events of its protocol, by name.
    public var events: [String: UInt64] = [:]
    /// The name and version of an outside program, such as `redis 7.0.15`.
    public var version: String?

    /// The usage of a member.
    public init(start: String?, counts: [Counter: UInt64]) {
        self.start = start
        self.counts = counts
    }

    /// Reads the answer to `INFO`, of Redis or of coordbench's nodes.
    package init(facts: [String: String]) {
        self.init(start: facts["run_id"] ?? facts["process_id"], counts: [:])
        for counter in Counter.allCases { counts[counter] = facts[counter.rawValue].flatMap { UInt64($0) } }
        if facts["coordbench_wire_version"] != nil {
            for (name, text) in facts where name.hasPrefix("event_") {
                events[String(name.dropFirst(6))] = UInt64(text)
            }
        }
        // Redis reports user and system time, in seconds.
        let seconds = ["used_cpu_user", "used_cpu_sys"].reduce(0) { $0 + (facts[$1].flatMap(Double.init) ?? .nan) }
        if counts[.processorNanoseconds] == nil, (0..<1e9).contains(seconds) {
            counts[.processorNanoseconds] = UInt64(seconds * 1e9)
        }
    }
}

/// Connections on which servers are asked for `INFO`, all at once.
package struct InfoPoll {
    private let addresses: [SocketAddress]
    private let interruption: Interruption
    private var connections: [ControlConnection?]

    /// The time that all servers together may take to answer.
    private var patience: Patience { interruption.patience(nanoseconds: 2_000_000_000) }

    package init(_ addresses: [SocketAddress], _ interruption: Interruption) {
        (self.addresses, self.interruption, connections) = (addresses, interruption, [])
        connections = addresses.map { [patience] in try? ControlConnection(to: $0, patience: patience) }
    }

    /// Each server's facts; nil for one that doesn't answer.
    package mutating func facts() -> [[String: String]?] {
        let all = ControlConnection.infos(of: connections, patience: patience)
        // An answer that comes too late would be mistaken for the next one.
        for place in all.indices where all[place] == nil { connections[place] = nil }
        return all
    }

    /// Asks one server on a new connection.
    package mutating func reconnect(_ place: Int) throws(RuntimeError) -> [String: String] {
        let connection = try ControlConnection(to: addresses[place], patience: patience)
        let facts = try connection.info(patience: patience)
        connections[place] = connection
        return facts
    }
}
