import Dispatch
import Glibc
import Harness
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import UserText

/// The members of a private cluster that run on this host.
final class ManagedCluster: MemberProcesses {
    private struct Member {
        /// Its processes; empty while a fault keeps it down.
        var groups: [ProcessGroup] = []
        var launch: Launch?
    }

    /// The members, behind a lock because other threads ask for incidents and for the owners of sockets.
    private final class Members: @unchecked Sendable {  // `lock` guards `all`; only the relay uses `recent`
        private let lock = DispatchSemaphore(value: 1)
        private var all: [Member]
        private var recent = (time: UInt64(0), table: ProcessTable())

        init(count: Int) { all = Array(repeating: Member(), count: count) }

        func with<Value>(_ body: (inout [Member]) throws -> Value) rethrows -> Value {
            lock.wait()
            defer { lock.signal() }
            return try body(&all)
        }

        /// The same from a table that is at most a second old, since reading one takes milliseconds.
        func recentProcesses() -> [[pid_t]] {
            if MonotonicClock.now() > recent.time + .seconds(1) { recent = (MonotonicClock.now(), ProcessTable()) }
            return processes(in: recent.table)
        }

        /// The processes of each member.
        func processes(in table: ProcessTable = ProcessTable()) -> [[pid_t]] {
            with { $0.map { $0.groups.filter { $0.status == nil }.flatMap { table.tree(of: $0.leader) } } }
        }
    }

    private static let clusters = Atomic(0)

    let layout: Layout
    private let name: String
    private let folder: String
    private let isOnRank: Bool
    private let members: Members
    private let relay: PeerRelay?
    private let brake: SyncBrake?
    private let ports: ReservedPorts

    /// Starts all members on loopback, and doesn't wait for them.
    convenience init(_ product: some Product, _ request: DeploymentRequest) throws {
        let hosts = Array(repeating: Layout.host, count: request.plan.nodes)
        let ports = try ReservedPorts(at: hosts, each: product.ports.count)
        var layout = Layout(request.plan, hosts: hosts, ports: ports.all)
        if product.asksForCertificate {
            layout.certificate = try ClusterCertificate(for: [Layout.host, Layout.relayHost], in: request.folder)
        }
        try self.init(product, request, starting: layout.members, of: layout, ports)
    }

    /// Starts some of a cluster's members, at ports that are reserved for them.
    init<Program: Product>(
        _ product: Program, _ request: DeploymentRequest, starting own: Range<Int>, of planned: Layout,
        _ ports: ReservedPorts
    ) throws {
        let plan = request.plan
        var located = planned
        located.program = try product.program(for: plan)
        (layout, self.ports) = (located, ports)
        (name, isOnRank) = (Program.name, plan.ranks != nil)
        // The form of a trial's folder, so that a later run removes it if this process is killed.
        let number = Self.clusters.add(1, ordering: .relaxed).newValue
        let parent = request.folder[..<(request.folder.lastIndex(of: "/") ?? request.folder.startIndex)]
        folder = ServerProgram.expanded("\(parent)/trial-servers\(number)-\(getpid())")
        members = Members(count: plan.nodes)
        brake = plan.hasSlowSyncs ? try SyncBrake(usualNanoseconds: request.syncNanoseconds, seed: plan.seed) : nil
        relay =
            layout.isRelayed || layout.relaysClients
            ? try PeerRelay(layout, uses: product.ports) { [members] in members.recentProcesses() } : nil
        // From here on a throw runs `deinit`.
        for member in own {
            try install(try product.launch(member, in: layout), of: member)
            try start(member)
        }
    }

    deinit {
        let stopping = members.with { $0 }.flatMap { member in
            member.groups.filter { group in
                group.status == nil && member.launch?.stopSignal.map { Glibc.kill(group.leader, $0) } == 0
            }
        }
        let patience = Patience(nanoseconds: .seconds(2))
        while !patience.isOver, stopping.contains(where: { $0.status == nil }) { Pause.milliseconds(5) }
        for member in layout.members { kill(member) }
        relay?.stop()
        brake?.stop()
        FileTree.remove(folder)
    }

    private func install(_ launch: Launch, of member: Int) throws {
        let own = "\(folder)/\(member)"
        try AtomicFile.makeFolder(own)
        chmod(own, 0o700)
        for (name, text) in launch.files.merging(layout.certificate?.files ?? [:], uniquingKeysWith: { $1 }) {
            if let slash = name.lastIndex(of: "/") { try AtomicFile.makeFolder("\(own)/\(name[..<slash])") }
            try AtomicFile.write(text, to: "\(own)/\(name)")
        }
        if let (user, group) = launch.owner {
            for path in [own] + launch.files.keys.map({ "\(own)/\($0)" }) { chown(path, user, group) }
        }
        members.with { $0[member].launch = launch }
    }

    private func start(_ member: Int) throws {
        try members.with { all in
            guard all[member].groups.isEmpty else {
                throw RuntimeError.unsupportedFault(fault: "restart \(member)", reason: "the node still runs")
            }
            let own = "\(folder)/\(member)"
            // Variables such as ETCD_DATA_DIR or PGPORT are meant for the user's own servers.
            let shell = ["env", "-i", "PATH=\(variable("PATH") ?? "/usr/bin:/bin")", "HOME=\(own)", "/bin/sh", "-c"]
            let (commands, output) = (all[member].launch?.commands ?? [], output(of: member))
            let start = {
                try commands.map {
                    try ProcessGroup(
                        "exec " + ShellText.text(of: shell + [$0]), in: own, output: output, environment: [:])
                }
            }
            all[member].groups = try brake?.start(member, start) ?? start()
        }
    }

    func surround(with surroundings: Surroundings) {
        relay?.changeLags { ($0, $1) = (surroundings, [:]) }
        brake?.reset(to: surroundings.disk)
    }

    private func output(of member: Int) -> String { "\(folder)/\(member).log" }

    private func send(_ signal: Int32, to member: Int) {
        for process in members.processes()[member] { Glibc.kill(process, signal) }
    }

    private func kill(_ member: Int) {
        let table = ProcessTable()
        members.with { all in
            for group in all[member].groups where group.status == nil {
                for process in table.tree(of: group.leader) { Glibc.kill(process, SIGKILL) }
            }
            all[member].groups = []
        }
    }

    func apply(_ fault: Fault) throws {
        let all = layout.members
        let numbers = { (nodes: [NodeID]) in nodes.map { Int($0.rawValue) } }
        let directions = { (from: [Int], to: [Int]) in
            Set(from.flatMap { sender in to.filter { $0 != sender }.map { PeerRelay.Direction(from: sender, to: $0) } })
        }
        if fault.isCut, let leak { throw RuntimeError.unsupportedFault(fault: "\(fault)", reason: leak) }
        switch fault {
        case .kill(let node): kill(Int(node.rawValue))
        case .restart(let node): try start(Int(node.rawValue))
        case .pause(let node): send(SIGSTOP, to: Int(node.rawValue))
        case .resume(let node): send(SIGCONT, to: Int(node.rawValue))
        case .partition(let nodes, _):
            let (inside, outside) = (numbers(nodes), all.filter { !numbers(nodes).contains($0) })
            let cuts = directions(inside, outside).union(directions(outside, inside))
            relay?.changeCuts { $0 = cuts }
        case .oneWay(let from, let to):
            let cuts = directions(numbers(from), numbers(to))
            relay?.changeCuts { $0.formUnion(cuts) }
        case .heal:
            relay?.changeCuts { $0 = [] }
            relay?.changeLags { $1 = [:] }
        case .delay(let from, let to, let nanoseconds):
            let direction = PeerRelay.Direction(from: Int(from.rawValue), to: Int(to.rawValue))
            relay?.changeLags { $1[direction] = nanoseconds }
        case .slowDisk(let node, let factor): brake?.setFactor(factor, of: Int(node.rawValue))
        default: throw RuntimeError.unsupportedFault(fault: "\(fault)", reason: "\(name) takes no such fault")
        }
    }

    var leak: String? {
        guard relay != nil, let (first, second) = MemberSockets(of: members.processes()).directPair else { return nil }
        return "nodes \(first) and \(second) are connected past the relay, so a cut doesn't hold"
    }

    func usage() -> [MemberUsage?] {
        let table = ProcessTable()
        return members.processes(in: table).map { processes in
            processes.first.map { MemberUsage(start: "\($0)", counts: table.usage(of: processes)) }
        }
    }

    func incidents() -> [NodeIncident] {
        members.with { $0.map { $0.groups.lazy.compactMap(\.status).first } }.enumerated().compactMap {
            member, status in
            status.map { NodeIncident(node: member, end: "it ended \(ProcessGroup.words(of: $0))") }
        }
    }

    func describe(_ member: Int, _ trouble: String) -> String {
        let lines = ProcessGroup.lastLines(of: output(of: member))
        // A program that refuses a flag names it first, and then prints its usage.
        let start = ((try? AtomicFile.read(output(of: member))) ?? []).prefix(200).prefix { $0 != 0x0A }
        let first = Printable.line(String(decoding: start, as: UTF8.self))
        let full = FullDisk.words(about: folder, onRank: isOnRank).map { "\n  \($0)" } ?? ""
        return "\(name) node \(member) \(trouble)\(full)\n  its program: \(layout.program)\n  "
            + (first.isEmpty || lines.contains(first) ? "" : "its first output: \(first)\n  ")
            + (lines.isEmpty ? "it printed nothing" : "its last output:\n\(lines)")
    }
}

extension Fault {
    /// Whether it cuts or delays links between nodes.
    var isCut: Bool {
        switch self {
        case .partition, .oneWay, .delay: true
        default: false
        }
    }
}
