import Measurement
import ProtocolKit

/// Keeps one connection to any of several servers. When it ends, the next one goes to the next server.
///
/// Work waits here until a connection is ready, so work that ends here was never sent.
final class Route<Link: Connection> {
    private static var longestHandshake: UInt64 { .seconds(3) }

    private let seat: Seat
    private let servers: [Int]
    private let make: (_ server: Int) -> Link
    /// Whether waiting work fails after every server has been tried once.
    var givesUp: Bool
    /// Whether the search begins at the first server again when a connection that was ready has ended.
    var prefersFirst = false
    /// Whether a handshake costs the server so much that the clients should take turns; see ``FailedHandshakes``.
    var sharesFailures = false
    private(set) var current: Link?
    private var turn = 0
    private var failedAttempts = 0
    private var isPausing = false
    private var waiting: [(work: Pending, body: (Link) -> Void)] = []

    /// - Parameter servers: their positions, in the order in which they are tried.
    init(_ seat: Seat, servers: [Int], make: @escaping (_ server: Int) -> Link) {
        self.seat = seat
        self.servers = servers
        self.make = make
        givesUp = seat.givesUp
    }

    /// Calls `body` with a ready connection, unless the work ends first.
    func use(_ work: Pending, _ body: @escaping (Link) -> Void) {
        guard !work.isOver else { return }
        if let current, current.isReady { return body(current) }
        (work.connection, work.mayHaveEffect) = (nil, false)
        while waiting.first?.work.isOver == true { waiting.removeFirst() }
        waiting.append((work, body))
        if current == nil, !isPausing { connect() }
    }

    private func connect() {
        isPausing = false
        waiting.removeAll { $0.work.isOver }
        guard !waiting.isEmpty, !seat.hasLeft else { return }
        guard let skipped = servers.indices.first(where: { !seat.isCut(from: server(at: turn + $0)) }) else {
            return missed(.notDone(.unreachable, "a partition cuts the client off from its servers"))
        }
        turn += skipped
        let target = server(at: turn)
        let start = MonotonicClock.now()
        if sharesFailures, !givesUp, let failure = seat.hub.failedHandshakes.failure(of: target, at: start) {
            turn += 1
            return missed(failure)
        }
        let link = make(target)
        current = link
        seat.add(link)
        seat.hub.use(link.server)
        var wasReady = false
        var isSilent = false
        link.onReady = { [self] in
            (wasReady, failedAttempts) = (true, 0)
            seat.hub.failedHandshakes.noteSuccess(of: target)
            let ready = waiting
            waiting = []
            for (work, body) in ready { use(work, body) }
        }
        link.onEnd = { [self] failure in
            (current, turn) = (nil, wasReady && prefersFirst ? 0 : turn + 1)
            // Work may wait for a connection that was suspended.
            guard !wasReady else { return waiting.isEmpty ? () : connect() }
            // Other failures may be this client's own.
            if sharesFailures, !isSilent, failure.error != .sessionExpired {
                seat.hub.failedHandshakes.note(failure, of: target, from: start, to: MonotonicClock.now())
            }
            missed(failure)
        }
        let hasNoChoice = servers.count == 1 && !givesUp
        seat.hub.after(min(Self.longestHandshake, seat.hub.timeout)) {
            isSilent = true
            guard !wasReady else { return }
            let failure = Failure.notDone(.unreachable, "it takes the connection and doesn't answer")
            if hasNoChoice { link.giveUp(failure) } else { link.end(failure) }
        }
        do {
            try link.open()
        } catch {
            link.end(error)
        }
    }

    private func server(at turn: Int) -> Int { servers[turn % servers.count] }

    private func missed(_ cause: Failure) {
        let failure = Failure.notDone(cause.error == .sessionExpired ? cause.error : .unreachable, cause.text)
            .asRefusal(if: cause.isRefusal)
        failedAttempts += 1
        for (work, _) in waiting { work.setback = failure }
        let isRoundOver = failedAttempts.isMultiple(of: servers.count)
        let failed = givesUp && (isRoundOver || failure.error == .sessionExpired) ? waiting : []
        waiting.removeFirst(failed.count)
        isPausing = true
        seat.hub.after(isRoundOver ? Pending.pause : 0) { self.connect() }
        for (work, _) in failed { work.fail(failure) }
    }
}
