import Harness
import Foundation
import LoopbackRuntime
import Measurement
import ProtocolKit
import Ranks
import Records

/// One of our nodes on this rank, over all its starts in a trial. It tells rank 0 whenever the process has changed.
final class RankNode: RankService, @unchecked Sendable {  // `lock` guards all that changes
    enum Command: Codable {
        /// The answer is the node's ``Started``.
        case start(former: Addresses?, earlierStarts: Int)
        case members([Addresses])
        case cut(PeerCut)
        case moveClock(Int64)
        case crash(point: String?)
        case pause(Bool)
        case kill
        case askToStop
        case awaitEnd(nanoseconds: UInt64)
    }

    struct Addresses: Codable {
        var peer: String
        var client: String

        init(_ member: MemberAddress) { (peer, client) = (member.peer.description, member.client.description) }

        func member(_ node: Int) throws(RuntimeError) -> MemberAddress {
            MemberAddress(
                id: NodeID(UInt32(node)), peer: try SocketAddress(parsing: peer),
                client: try SocketAddress(parsing: client))
        }
    }

    struct Started: Codable {
        var addresses: Addresses
        var process: Int32
    }

    /// The state of one start's process.
    struct News: Codable, Equatable {
        var earlierStarts: Int
        var isRunning = true
        var hasDiedAtPoint = false
        var incident: NodeIncident?
    }

    private let node: Int
    private let launch: NodeLaunch
    private let tell: RankExchange.News
    private let lock = NSLock()
    private var process: (any ControlledNode)?
    private var held: HeldPorts?
    private var told = News(earlierStarts: 0)
    private var isArmed = false
    private var isClosed = false

    init(_ node: Int, _ launch: NodeLaunch, on host: RankHost, tell: @escaping RankExchange.News) throws {
        var launch = launch
        (launch.host, launch.dataFolder) = (try host.address, try host.newFolder())
        if launch.executable.isEmpty { launch.executable = host.executable }
        try AtomicFile.makeFolder(launch.dataFolder)
        (self.node, self.launch, self.tell) = (node, launch, tell)
        Thread.detachNewThread { [self] in
            while let isArmed = lock.withLock({ isClosed ? nil : look() }) { Pause.milliseconds(isArmed ? 2 : 40) }
        }
    }

    /// Sends news if there are any, and returns whether the node is to die at a crash point.
    @discardableResult
    private func look() -> Bool {
        guard let process else { return false }
        let incident = process.incident(at: MonotonicClock.now())
        let news = News(
            earlierStarts: told.earlierStarts, isRunning: process.isRunning, hasDiedAtPoint: process.hasDiedAtPoint,
            incident: incident)
        if !news.isRunning, held == nil { held = HeldPorts(of: process.address) }
        if news != told { tell(RankMessage(news)) }
        told = news
        return isArmed && news.isRunning
    }

    func answer(_ message: RankMessage) throws -> RankMessage {
        let command: Command = try message.value()
        return try lock.withLock {
            defer { look() }
            switch command {
            case .start(let former, let starts):
                guard !isClosed else { throw RankError("the trial has ended") }
                try process?.kill()
                let started = try launch.processes.start(node, former: former?.member(node), earlierStarts: starts)
                (process, held, told, isArmed) = (started, nil, News(earlierStarts: starts), false)
                return RankMessage(Started(addresses: Addresses(started.address), process: started.process))
            case .members(let all): process?.tell(try all.enumerated().map { try $1.member($0) })
            case .cut(let cut): process?.cut(cut)
            case .moveClock(let jump): process?.moveClock(byNanoseconds: jump)
            case .crash(let point):
                isArmed = point != nil
                process?.kill(at: point)
            case .pause(let isPaused): try process?.setPaused(isPaused)
            case .kill: try process?.kill()
            case .askToStop: process?.askToStop()
            case .awaitEnd(let limit): process?.awaitEnd(by: MonotonicClock.now() + limit)
            }
            return .empty
        }
    }

    func close() {
        lock.withLock {
            isClosed = true
            try? process?.kill()
            held = nil
        }
        FileTree.remove(launch.dataFolder)
    }
}
