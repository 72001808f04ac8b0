import SystemFiles
import Deployments
import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import UserText

/// The members of a private cluster that run on this host.
final class ManagedCluster: MemberProcesses {
    struct Member {
        /// Its processes; empty while a fault keeps it down.
        var groups: [ProcessGroup] = []
        var launch: Launch?
        /// Whether its folder is new, and awaits the set-up.
        var isNew = true
        var isPaused = false
    }

    /// The members, behind a lock because other threads ask for incidents and for the owners of sockets.
    final class Members: @unchecked Sendable {  // `lock` guards `all`
        private let lock = DispatchSemaphore(value: 1)
        private var all: [Member]

        init(count: Int) { all = Array(repeating: Member(), count: count) }

        func with<Value>(_ body: (inout [Member]) throws -> Value) rethrows -> Value {
            lock.wait()
            defer { lock.signal() }
            return try body(&all)
        }

        /// The processes of each member.
        func processes() -> [[pid_t]] { with { $0.map { $0.groups.flatMap(\.processes) } } }

        func processes(of member: Int) -> [pid_t] { with { $0[member].groups.flatMap(\.processes) } }
    }

    private static let clusters = Atomic(0)

    let layout: Layout
    let name: String
    let folder: String
    let isOnRank: Bool
    let members: Members
    let links: (any LinkKeeper)?
    /// The network of members that speak Maelstrom's protocol, in place of sockets.
    let network: MessageNetwork?
    /// Whether a fault is meant only for the links between members.
    let cutsMembers: Bool
    /// Whether any cut has members on both of its sides.
    let separatesMembers: Bool
    /// Whether the plan cuts or slows any link between members.
    let impairsMembers: Bool
    private let outputBound: OutputBound
    private let isStopped = Atomic(false)
    let brake: SyncBrake?
    let power: PowerSupply?
    let crashAim: CrashAim?
    let filter: CallFilter?
    /// Shows the relay where adapters dial; nil unless a cut is meant for them.
    let filterOfAdapters: CallFilter?
    /// Nil if the members have hosts of their own.
    let ports: ReservedPorts?
    let hosts: NamespaceNetwork?
    let steps: StartSteps
    /// The time that the steps of a start have together.
    let startNanoseconds: UInt64
    let isCancelled: @Sendable () -> Bool

    /// Starts all members on this machine. They may not serve yet.
    convenience init(_ product: some Deployable, _ request: DeploymentRequest) throws {
        if let ports = product.portsOnHosts {
            let own = try NamespaceNetwork(
                nodes: request.plan.nodes, adapters: product.adapters, in: Self.newFolder(request))
            let layout = Layout(
                request.plan, hosts: own.nodes.map(own.address), ports: own.nodes.map { _ in ports },
                adapters: product.adapters)
            try self.init(product, request, starting: layout.members, of: layout, nil, hosts: own)
            return
        }
        let hosts = Array(repeating: Layout.host, count: request.plan.nodes)
        let ports = try ReservedPorts(at: hosts, each: product.ports.count)
        var layout = Layout(request.plan, hosts: hosts, ports: ports.all, adapters: product.adapters)
        if product.asksForCertificate {
            layout.certificate = try ClusterCertificate(for: [Layout.host, Layout.relayHost], in: request.folder)
        }
        try self.init(product, request, starting: layout.members, of: layout, ports)
    }

    /// Starts some of a cluster's members, at ports that are reserved for them.
    init(
        _ product: some Deployable, _ request: DeploymentRequest, starting own: Range<Int>, of planned: Layout,
        _ ports: ReservedPorts?, hosts: NamespaceNetwork? = nil
    ) throws {
        let plan = request.plan
        var located = planned
        located.program = try product.program(for: plan)
        (layout, self.ports) = (located, ports)
        (name, isOnRank) = (product.title, plan.ranks != nil)
        network = product.network
        separatesMembers = plan.separatesNodes
        impairsMembers = product.hasLinks(among: plan.nodes) && (separatesMembers || plan.surroundings.hasSlowLinks)
        self.hosts = hosts
        steps = product.steps
        startNanoseconds = product.startNanoseconds
        isCancelled = { request.isCancelled }
        folder = hosts?.folder ?? Self.newFolder(request)
        outputBound = OutputBound(own.flatMap { [folder] in ["\(folder)/\($0).log", "\(folder)/\($0).step.log"] })
        members = Members(count: plan.nodes)
        brake = plan.hasSlowSyncs ? try SyncBrake(usualNanoseconds: request.syncNanoseconds, seed: plan.seed) : nil
        cutsMembers = plan.faults.contains { $0.form?.isCut == true && $0.separatedClients?.isEmpty != false }
        let relay =
            network == nil && (layout.isRelayed || layout.relaysClients)
            ? try PeerRelay(layout, uses: product.ports, seesDials: product.watchesConnections) { [members] in
                members.processes()
            } : nil
        if let hosts, plan.hasCuts || plan.surroundings.hasSlowLinks {
            links = try HostRouter(hosts, seed: plan.seed)
        } else {
            links = network ?? relay
        }
        power = plan.losesPower ? try PowerSupply(plan) : nil
        crashAim = product.watchesConnections ? CrashAim(plan, in: layout, isCancelled: isCancelled) : nil
        let watchers: [(any CallWatcher)?] = [
            power, brake, crashAim, product.watchesConnections && layout.isRelayed ? relay : nil,
        ]
        filter = try CallFilter(watchers.compactMap(\.self), loop: brake?.loop)
        let watchesAdapters = product.watchesConnections && layout.cutsAdapters
        filterOfAdapters = try CallFilter([watchesAdapters ? relay : nil].compactMap(\.self), loop: nil)
        // From here on a throw runs `deinit`.
        for member in own { try install(try product.launch(member, in: layout), of: member) }
        try startCluster(own)
    }

    /// It has the form of a trial's folder, so that a later run removes it if this process is killed.
    private static func newFolder(_ request: DeploymentRequest) -> String {
        let number = clusters.add(1, ordering: .relaxed).newValue
        let parent = request.folder[..<(request.folder.lastIndex(of: "/") ?? request.folder.startIndex)]
        return ServerProgram.expanded("\(parent)/trial-servers\(number)-\(getpid())")
    }

    deinit { stop() }

    /// Ends the members and removes their files, even if another thread still refers to the cluster.
    func stop() {
        guard !isStopped.exchange(true, ordering: .relaxed) else { return }
        letMembersEnd()
        for member in layout.members { kill(member) }
        filter?.stop()
        filterOfAdapters?.stop()
        links?.stop()
        FileTree.remove(folder)
    }

    /// Gives the members a moment to end by themselves. One that is killed may leave shared memory behind.
    private func letMembersEnd() {
        let patience = Patience(nanoseconds: .seconds(isUsersOwn ? 1 : 2))
        var stopping: [ProcessGroup] = []
        members.with { all in
            for member in all {
                for group in member.groups {
                    if member.launch?.place != nil {
                        group.send(SIGTERM)
                        stopping.append(group)
                    } else if let leader = group.leader, let signal = member.launch?.stopSignal {
                        Glibc.kill(leader, signal)
                        stopping.append(group)
                    }
                }
            }
        }
        while !patience.isOver, members.with({ _ in !stopping.allSatisfy(\.isEmpty) }) { Pause.milliseconds(5) }
    }

    func surround(with surroundings: Surroundings) {
        links?.change { ($0.surroundings, $0.delays) = (surroundings, [:]) }
        brake?.reset(to: surroundings.disk)
    }

    func output(of member: Int) -> String { "\(folder)/\(member).log" }

    var files: [MemberFiles] {
        members.with { $0.map { $0.launch?.commands.joined(separator: "; ") ?? "" } }.enumerated().map {
            MemberFiles(data: "\(folder)/\($0)", output: output(of: $0), command: $1)
        }
    }

    /// Returns whether all of the member's processes got the signal.
    @discardableResult
    func send(_ signal: Int32, to member: Int) -> Bool {
        members.with { all in !all[member].groups.map { $0.send(signal) }.contains(false) }
    }

    func kill(_ member: Int) {
        members.with { all in
            for group in all[member].groups { group.end(withinNanoseconds: 0) }
            all[member].groups = []
            all[member].isPaused = false
        }
    }

    var missesSlowSyncs: Bool { brake?.hasHeldSync == false }

    var isUsersOwn: Bool { members.with { $0.contains { $0.launch?.place != nil } } }

    func usage() -> [MemberUsage?] {
        let (leaders, sent) = (members.with { $0.map { $0.groups.first?.leader } }, network?.sent)
        let all = members.with { $0.map { $0.groups.flatMap(\.recentProcesses) } }
        return all.enumerated().map { member, processes in
            var counts = ProcessUsage.counts(of: processes)
            counts[.messages] = sent?[member]
            return leaders[member].map { MemberUsage(start: "\($0)", counts: counts) }
        }
    }

    func incidents() -> [NodeIncident] {
        members.with { $0.map { $0.groups.lazy.compactMap(\.status).first } }.enumerated().compactMap {
            member, status in
            status.map { NodeIncident(node: member, end: "it ended \(ProcessGroup.words(of: $0))") }
        }
    }

}
