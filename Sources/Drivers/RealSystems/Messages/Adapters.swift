import ProtocolKit
import Glibc
import Deployments
import LoopbackRuntime
import Measurement
import Records

/// The processes that carry requests to a system through its own client library, one for each node.
///
/// If faults strike clients, each client has a further one for its own node. So a fault also stops what the library does
/// in the background, such as renewing a lease, and a partition can cut the library off from all nodes.
final class Adapters: @unchecked Sendable {  // only the trial's thread uses the processes
    static let mostOfClients = 64

    let network: MessageNetwork
    /// Nil unless the servers are the user's running ones.
    let backlog: Guarded<AdapterBacklog>?
    private let nodes: Int
    /// They have the last places.
    private(set) var holders: HolderAdapters?
    private let required: Range<Int>
    /// Nil for one that a fault has killed.
    private var groups: [ProcessGroup?] = []
    private let outputs: [String]
    private let bound: OutputBound
    private let start: (_ place: Int) throws -> ProcessGroup

    /// - Parameters:
    ///   - environments: the variables of each node's adapter.
    ///   - clients: how many have adapters of their own. These have the places after the nodes'.
    ///   - shifts: those for abandoned locks; nil if there are none.
    ///   - holdsRequests: whether their spares get a ``RequestHold``.
    init(
        _ command: String, in folder: String, environments: [[String: String]], clients: Int,
        holders shifts: HolderShifts?, holdsRequests: Bool, hosts: NamespaceNetwork?,
        filter: CallFilter?, _ request: DeploymentRequest, isOneSocket: Bool
    ) throws {
        let logs = hosts?.folder ?? request.folder
        try AtomicFile.makeFolder(logs)
        backlog =
            request.plan.connect.isEmpty ? nil : Guarded(AdapterBacklog(countConnections: AdapterConnections.count))
        nodes = environments.count
        required = 0..<nodes + clients
        let count = required.count + (shifts?.allAdapters ?? 0)
        outputs = (0..<count).map { ServerProgram.expanded("\(logs)/adapter\($0).log") }
        bound = OutputBound(outputs)
        network = try MessageNetwork(
            nodes: count, seed: request.plan.seed, isTraced: false, optional: required.count..<count)
        let startUnderFilter = { [network, outputs] (place: Int, filter: CallFilter?) throws -> ProcessGroup in
            var environment = environments[place % environments.count]
            environment[Self.marker] = "\(place)"
            let host = hosts?.entry(to: Links.adapter(at: place), naming: [command, folder] + environment.values) ?? []
            return try network.attach(place, isOneSocket: isOneSocket) { [environment] streams in
                let start = {
                    try ProcessGroup(
                        command, in: folder, output: outputs[place], environment: environment, host: host,
                        streams: streams)
                }
                return try filter?.start(Links.adapter(at: place), start) ?? start()
            }
        }
        start = { try startUnderFilter($0, filter) }
        holders = try shifts.map {
            try HolderAdapters(
                $0, firstPlace: required.count, on: network, filter: filter, holdsRequests: holdsRequests,
                start: startUnderFilter)
        }
        for place in required { groups.append(try start(place)) }
    }

    deinit {
        for group in groups { group?.end(withinNanoseconds: 0) }
        holders?.end()
        network.stop()
    }

    /// The first adapter that hasn't answered `init`.
    var firstSilent: Int? { required.first { !network.isReady($0) } }

    /// The place of a client's own adapter; nil if it has none.
    func place(ofClient client: Int) -> Int? { required.contains(nodes + client) ? nodes + client : nil }

    func apply(_ fault: ClientFault, toClient client: Int) throws {
        guard let place = place(ofClient: client) else { return }
        switch fault {
        case .pause: groups[place]?.send(SIGSTOP)
        case .resume: groups[place]?.send(SIGCONT)
        case .kill: groups[place] = nil
        case .restart: groups[place] = try groups[place] ?? start(place)
        case .clockSkew, .clockJump: throw DeploymentError("the clock of an adapter can't be moved")
        }
    }

    /// The variable with an adapter's place.
    static let marker = "COORDBENCH_ADAPTER"

    /// The place of the adapter to which a process belongs; nil for other processes.
    static func place(of process: pid_t) -> Int? {
        let variables = ((try? AtomicFile.read("/proc/\(process)/environ")) ?? []).split(separator: 0)
        let own = variables.first { $0.starts(with: "\(marker)=".utf8) }
        return own.flatMap { Int(String(decoding: $0.dropFirst(marker.count + 1), as: UTF8.self)) }
    }

    var hasEnded: Bool { groups.contains { $0?.status != nil } }

    /// Says that an adapter has ended or broken the protocol; nil if none has.
    var trouble: String? {
        if let (node, text) = network.trouble.value { return describe(min(node, outputs.count - 1), text) }
        return required.lazy.compactMap { node in
            self.groups[node]?.status.map { self.describe(node, "ended \(ProcessGroup.words(of: $0))") }
        }.first
    }

    /// A sentence about an adapter, and the end of its output.
    func describe(_ node: Int, _ trouble: String) -> String {
        let lines = ProcessGroup.lastLines(of: outputs[node])
        return "the adapter of node \(node % nodes) \(trouble)\n  "
            + (lines.isEmpty ? "it printed nothing on standard error" : "its last output:\n\(lines)")
    }

    /// The processor time of each adapter so far.
    var processorNanoseconds: [UInt64] {
        groups.map { ProcessUsage.counts(of: $0?.recentProcesses ?? [])[.processorNanoseconds] ?? 0 }
    }
}
