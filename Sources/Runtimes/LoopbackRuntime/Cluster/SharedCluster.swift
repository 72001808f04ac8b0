import Glibc
import ProtocolKit
import Synchronization

/// A cluster whose nodes share this process, each with a loop of its own.
public final class SharedCluster: RunningCluster {
    private struct Member {
        var address: MemberAddress
        /// Nil once the member has been killed.
        var host: NodeHost?
        var starts: UInt64 = 1
        var held: HeldPorts?
        var cut = PeerCut.none
        var clockOffset: Int64 = 0
    }

    private let makeHost:
        @Sendable (_ node: Int, _ former: MemberAddress?, _ start: UInt64) throws(RuntimeError) -> NodeHost
    private let members: Mutex<[Member]>
    private let ended = EndedNodes()

    /// Starts all nodes.
    ///
    /// - Parameters:
    ///   - configuration: node 0's configuration. The others are derived from it, with consecutive ports if its ports
    ///     are fixed.
    ///   - dataFolder: the folder under which each node's folder lies; nil in memory.
    ///   - replacing: the nodes that start as replacements of themselves.
    @inlinable
    public convenience init<System: ClusterSystem>(
        _ system: System, configuration: NodeConfiguration, dataFolder: String?, replacing: [Int] = []
    ) throws(RuntimeError) {
        try self.init(configuration, dataFolder, replacing) { (configuration) throws(RuntimeError) in
            try NodeHost(system, configuration: configuration)
        }
    }

    @usableFromInline
    package init(
        _ configuration: NodeConfiguration, _ dataFolder: String?, _ replacing: [Int],
        makeHost: @escaping @Sendable (NodeConfiguration) throws(RuntimeError) -> NodeHost
    ) throws(RuntimeError) {
        let makeHost = { @Sendable (node, former, start) throws(RuntimeError) in
            var own = try configuration.ofMember(node, at: former, under: dataFolder)
            own.memoryIncarnation = start
            own.isReplacement = former == nil && replacing.contains(node)
            return try makeHost(own)
        }
        var started: [NodeHost] = []
        do throws(RuntimeError) {
            for node in configuration.members.indices { started.append(try makeHost(node, nil, 1)) }
        } catch {
            for host in started { host.stop() }
            throw error
        }
        self.makeHost = makeHost
        members = Mutex(started.map { Member(address: $0.memberAddress, host: $0) })
        for (node, host) in started.enumerated() { start(host, node) }
    }

    /// The members' addresses.
    public var addresses: [MemberAddress] { members.withLock { $0.map(\.address) } }

    /// The current process's ID, once per member.
    public var processes: [Int32] { addresses.map { _ in getpid() } }

    /// Kills a member by closing its sockets without notice. Its thread first finishes the work in progress.
    public func kill(_ node: Int) throws(RuntimeError) {
        guard let host = members.withLock({ $0[node].host.take() }) else { return }
        host.stop()
        members.withLock { $0[node].held = HeldPorts(of: $0[node].address) }
    }

    /// Kills a member when it next reaches a crash point; nil cancels this.
    public func kill(_ node: Int, at point: String?) throws(RuntimeError) {
        members.withLock { $0[node].host }?.crash(at: point)
    }

    /// Whether a member has died at a crash point since its last start.
    public func hasDiedAtPoint(_ node: Int) -> Bool? { ended.hasCrashed(node) }

    /// Restarts a member at its former addresses.
    public func restart(_ node: Int) throws(RuntimeError) {
        // A member that halted by itself still holds its folder.
        if ended.contains(node) { try kill(node) }
        let (former, start) = try members.withLock { (members) throws(RuntimeError) in
            guard members[node].host == nil else { throw .stillRuns(node: node) }
            members[node].starts += 1
            return (members[node].address, members[node].starts)
        }
        for address in [former.peer, former.client] { Socket.waitUntilFree(address) }
        let host = try makeHost(node, former, start)
        members.withLock {
            $0[node].host = host
            $0[node].held = nil
            host.cut($0[node].cut)
            host.moveClock(byNanoseconds: $0[node].clockOffset)
        }
        ended.replace(node)
        self.start(host, node)
    }

    private func start(_ host: NodeHost, _ node: Int) {
        host.onHalt = { [ended] reason in ended.add(node, reason) }
        host.onCrash = { [ended] in ended.add(node, nil) }
        host.start(addresses: addresses)
    }

    /// The members that have halted, for example after a disk failure.
    public func incidents() -> [NodeIncident] { ended.incidents }

    /// Changes which peers a member is cut off from. The cut outlasts a restart of the member.
    public func changeCut(of node: Int, _ change: (inout PeerCut) -> Void) {
        members.withLock { members in
            change(&members[node].cut)
            members[node].host?.cut(members[node].cut)
        }
    }

    /// Moves a member's wall clock forwards or back. The offset outlasts a restart of the member.
    public func moveClock(of node: Int, byNanoseconds jump: Int64) {
        members.withLock { members in
            members[node].clockOffset &+= jump
            members[node].host?.moveClock(byNanoseconds: jump)
        }
    }

    /// Not possible when members share a process.
    ///
    /// - Throws: ``RuntimeError/unsupportedFault(fault:reason:)``, always.
    public func setPaused(_ node: Int, _ isPaused: Bool) throws(RuntimeError) {
        throw .unsupportedFault(
            fault: isPaused ? "pause \(node)" : "resume \(node)",
            reason: "its nodes share a process; run each in one of its own")
    }

    /// Ends all members; each finishes the work in progress, which nothing can cut short within a process.
    public func stop(withinNanoseconds limit: UInt64) {
        for node in addresses.indices { members.withLock { $0[node].host.take() }?.stop() }
    }
}

/// The nodes of a process that have ended by themselves, and why.
private final class EndedNodes: Sendable {
    /// An incident's `end` is nil if an injected fault caused it.
    private let all = Mutex<[NodeIncident]>([])

    var incidents: [NodeIncident] { all.withLock { $0.filter { $0.end != nil } } }

    func contains(_ node: Int) -> Bool { all.withLock { $0.contains { $0.node == node && !$0.isReplaced } } }

    func hasCrashed(_ node: Int) -> Bool {
        all.withLock { $0.contains { $0.node == node && !$0.isReplaced && $0.end == nil } }
    }

    func add(_ node: Int, _ reason: String?) {
        all.withLock { $0.append(NodeIncident(node: node, end: reason)) }
    }

    func replace(_ node: Int) {
        all.withLock { incidents in
            for place in incidents.indices where incidents[place].node == node { incidents[place].isReplaced = true }
        }
    }
}

extension NodeConfiguration {
    /// Derives another member's configuration, reusing its previous addresses if it has any.
    func ofMember(
        _ node: Int, at former: MemberAddress?, under dataFolder: String?
    ) throws(RuntimeError) -> NodeConfiguration {
        var own = self
        own.id = members[node]
        own.seed = seed &+ UInt64(node) &* 0x1000_0000_01B3
        own.dataFolder = dataFolder.map { "\($0)/node-\(node)" }
        if let former {
            (own.peerAddress, own.clientAddress) = (former.peer, former.client)
        } else {
            own.peerAddress = try peerAddress.followed(by: node)
            own.clientAddress = try clientAddress.followed(by: node)
        }
        return own
    }
}
