import Measurement
import ProtocolKit
import Synchronization

/// A cluster whose nodes are processes of their own: `coordbench node`, started by this one.
public final class ProcessCluster: RunningCluster {
    /// How the processes are started.
    public struct Launch: Sendable {
        /// The program.
        public var executable: String
        /// Returns a node's arguments, given its number, its previous addresses and its number of earlier starts.
        public var arguments: @Sendable (_ node: Int, _ former: MemberAddress?, _ earlierStarts: Int) -> [String]
        /// Whether the program was asked to stop, which ends the wait for a starting node.
        public var isCancelled: @Sendable () -> Bool = { false }

        /// The file to which the nodes' messages are appended; nil for this process's standard error.
        package var messages: String?

        /// The secret that the nodes read from their input, and that clients need.
        package var secret: ClusterSecret?
        /// Starts a node on another host, in place of a child process.
        package var elsewhere:
            (
                @Sendable (_ node: Int, _ former: MemberAddress?, _ earlierStarts: Int) throws(RuntimeError) ->
                    any ControlledNode
            )?

        /// Creates a launch configuration.
        public init(executable: String, arguments: @escaping @Sendable (Int, MemberAddress?, Int) -> [String]) {
            self.executable = executable
            self.arguments = arguments
        }

        package func start(
            _ node: Int, former: MemberAddress?, earlierStarts: Int
        ) throws(RuntimeError) -> any ControlledNode {
            if let elsewhere { return try elsewhere(node, former, earlierStarts) }
            return try NodeProcess(
                node: node, executable: executable, arguments: arguments(node, former, earlierStarts),
                messages: messages, secret: secret,
                patience: Patience(nanoseconds: NodeProcess.startNanoseconds, isCancelled: isCancelled))
        }
    }

    private struct Members {
        var running: [(any ControlledNode)?]
        var addresses: [MemberAddress]
        var starts: [Int]
        var held: [Int: HeldPorts] = [:]
        var cuts: [Int: PeerCut] = [:]
        var clockOffsets: [Int: Int64] = [:]
        var strains: [Int: NodeStrain] = [:]
        /// The incidents of processes that have been replaced.
        var incidents: [NodeIncident] = []

        /// Forgets a member's process, and keeps its incident.
        mutating func drop(_ node: Int) throws(RuntimeError) {
            guard let process = running[node] else { return }
            let incident = process.incident(at: MonotonicClock.now())
            try process.kill()
            if var incident {
                incident.isReplaced = true
                incidents.append(incident)
            }
            running[node] = nil
            held[node] = HeldPorts(of: addresses[node])
        }

        mutating func dropIfEnded(_ node: Int) throws(RuntimeError) {
            _ = running[node]?.incident(at: MonotonicClock.now())
            if running[node]?.isRunning == false { try drop(node) }
        }
    }

    private let launch: Launch
    private let members: Mutex<Members>

    /// Starts `count` processes and makes them known to each other.
    public init(count: Int, launch: Launch) throws(RuntimeError) {
        self.launch = launch
        var started: [any ControlledNode] = []
        do throws(RuntimeError) {
            for node in 0..<count {
                started.append(try launch.start(node, former: nil, earlierStarts: 0))
            }
        } catch {
            for process in started { try? process.kill() }
            throw error
        }
        let addresses = started.map { $0.address.knowing(launch.secret) }
        members = Mutex(
            Members(running: started, addresses: addresses, starts: Array(repeating: 1, count: count)))
        for process in started { process.tell(addresses) }
    }

    deinit {
        members.withLock { for process in $0.running { try? process?.kill() } }
    }

    /// The members' addresses.
    public var addresses: [MemberAddress] { members.withLock { $0.addresses } }

    /// The members' processes; 0 for one that was ended.
    public var processes: [Int32] {
        members.withLock { $0.running.map { process in process.map { $0.isRunning ? $0.process : 0 } ?? 0 } }
    }

    /// Ends a member with SIGKILL.
    public func kill(_ node: Int) throws(RuntimeError) {
        try members.withLock { (members) throws(RuntimeError) in try members.drop(node) }
    }

    /// Kills a member with SIGKILL when it next reaches a crash point; nil cancels this.
    public func kill(_ node: Int, at point: String?) throws(RuntimeError) {
        members.withLock { $0.running[node]?.kill(at: point) }
    }

    /// Whether a member has died at a crash point since its last start.
    public func hasDiedAtPoint(_ node: Int) -> Bool? {
        members.withLock { members in
            _ = members.running[node]?.incident(at: MonotonicClock.now())
            return members.running[node]?.hasDiedAtPoint ?? false
        }
    }

    /// Restarts a member from its folder, at its previous addresses.
    public func restart(_ node: Int) throws(RuntimeError) {
        let (former, starts) = try members.withLock { (members) throws(RuntimeError) in
            try members.dropIfEnded(node)
            guard members.running[node] == nil else { throw .stillRuns(node: node) }
            members.starts[node] += 1
            return (members.addresses[node], members.starts[node] - 1)
        }
        let process = try launch.start(node, former: former, earlierStarts: starts)
        members.withLock { members in
            members.running[node] = process
            members.held[node] = nil
            members.addresses[node] = process.address.knowing(launch.secret)
            if let cut = members.cuts[node] { process.cut(cut) }
            if let offset = members.clockOffsets[node] { process.moveClock(byNanoseconds: offset) }
            if let strain = members.strains[node] { (process as? NodeProcess)?.setStrain(strain) }
            for running in members.running { running?.tell(members.addresses) }
        }
    }

    /// Changes which peers a member is cut off from. The cut outlasts a restart of the member.
    public func changeCut(of node: Int, _ change: (inout PeerCut) -> Void) {
        members.withLock { members in
            change(&members.cuts[node, default: .none])
            members.running[node]?.cut(members.cuts[node, default: .none])
        }
    }

    /// Moves a member's wall clock forwards or back. The offset outlasts a restart of the member.
    public func moveClock(of node: Int, byNanoseconds jump: Int64) {
        members.withLock { members in
            members.clockOffsets[node, default: 0] &+= jump
            members.running[node]?.moveClock(byNanoseconds: jump)
        }
    }

    /// Slows a member on this host down. The strain outlasts a restart of the member.
    package func setStrain(_ strain: NodeStrain, of node: Int) {
        members.withLock { members in
            guard strain != members.strains[node, default: NodeStrain()] else { return }
            members.strains[node] = strain
            (members.running[node] as? NodeProcess)?.setStrain(strain)
        }
    }

    /// Pauses or resumes a member's process, keeping its connections open.
    public func setPaused(_ node: Int, _ isPaused: Bool) throws(RuntimeError) {
        try members.withLock { (members) throws(RuntimeError) in try members.running[node]?.setPaused(isPaused) }
    }

    /// Unplanned events of members.
    public func incidents() -> [NodeIncident] {
        members.withLock { members in
            let now = MonotonicClock.now()
            return members.incidents + members.running.compactMap { $0?.incident(at: now) }
        }
    }

    /// Stops all members gracefully, and kills those that exceed the time limit.
    public func stop(withinNanoseconds limit: UInt64) {
        members.withLock { members in
            for process in members.running { process?.askToStop() }
            let deadline = MonotonicClock.now() + limit
            for process in members.running { process?.awaitEnd(by: deadline) }
            members.running = members.running.map { _ in nil }
        }
    }
}
