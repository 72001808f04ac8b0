import Harness
import LoopbackRuntime
import Measurement
import Ranks
import Records
import Synchronization

/// The nodes of one of our algorithms on ranks, from rank 0's side.
final class RankNodes: RemoteNodes {
    /// The latest news about a node.
    final class Latest: Sendable {
        let news = Mutex<RankNode.News?>(nil)
    }

    private let launch: NodeLaunch
    private let nodes: [(service: RemoteService, latest: Latest)]

    init(_ local: NodeLaunch, on ranks: RankPlacement, in job: RankJob) throws {
        var launch = local
        launch.secret = job.secret
        self.launch = launch
        let opened = try ranks.nodes.enumerated().map { node, rank in
            launch.executable = try job.program(local.executable, on: rank) ?? ""
            let latest = Latest()
            let (service, answer) = job.exchange.open(RankMessage(RankTask.node(node, launch)), on: rank) { message in
                latest.news.withLock { $0 = (try? message.value()) ?? $0 }
            }
            return (service: service, latest: latest, answer: answer)
        }
        nodes = opened.map { ($0.service, $0.latest) }
        for node in opened { try node.answer.wait() }
    }

    func start() throws(RuntimeError) -> any RunningCluster {
        var processes = launch.processes
        processes.elsewhere = { [nodes] node, former, starts throws(RuntimeError) in
            do {
                return try RemoteNode(
                    node, nodes[node].service, nodes[node].latest, former: former, earlierStarts: starts)
            } catch {
                throw .nodeFailed(node: UInt32(node), reason: "\(error)")
            }
        }
        return try ProcessCluster(count: nodes.count, launch: processes)
    }

    func close() { for answer in nodes.map({ $0.service.close() }) { _ = try? answer?.wait() } }
}

/// One start of a node on a rank.
final class RemoteNode: ControlledNode {
    let address: MemberAddress
    let process: Int32
    private let service: RemoteService
    private let latest: RankNodes.Latest
    private let earlierStarts: Int

    init(_ node: Int, _ service: RemoteService, _ latest: RankNodes.Latest, former: MemberAddress?, earlierStarts: Int)
        throws
    {
        let command = RankNode.Command.start(former: former.map(RankNode.Addresses.init), earlierStarts: earlierStarts)
        let started: RankNode.Started = try service.ask(RankMessage(command)).wait().value()
        (address, process) = (try started.addresses.member(node), started.process)
        (self.service, self.latest, self.earlierStarts) = (service, latest, earlierStarts)
    }

    private var news: RankNode.News? { latest.news.withLock { $0?.earlierStarts == earlierStarts ? $0 : nil } }

    var isRunning: Bool { news?.isRunning ?? true }
    var hasDiedAtPoint: Bool { news?.hasDiedAtPoint ?? false }

    func incident(at now: UInt64) -> NodeIncident? { news?.incident }

    func tell(_ members: [MemberAddress]) { order(.members(members.map(RankNode.Addresses.init))) }
    func cut(_ cut: PeerCut) { order(.cut(cut)) }
    func moveClock(byNanoseconds jump: Int64) { order(.moveClock(jump)) }
    func kill(at point: String?) { order(.crash(point: point)) }
    func setPaused(_ isPaused: Bool) throws(RuntimeError) { try wait(for: .pause(isPaused)) }
    func kill() throws(RuntimeError) { try wait(for: .kill) }
    func askToStop() { order(.askToStop) }
    func awaitEnd(by deadline: UInt64) {
        // The rank kills the node when its service is closed.
        try? wait(for: .awaitEnd(nanoseconds: deadline - min(deadline, MonotonicClock.now())))
    }

    private func order(_ command: RankNode.Command) { service.tell(RankMessage(command)) }

    private func wait(for command: RankNode.Command) throws(RuntimeError) {
        do {
            _ = try service.ask(RankMessage(command)).wait()
        } catch {
            throw .nodeFailed(node: address.id.rawValue, reason: "\(error)")
        }
    }
}
