import LoopbackRuntime
import Measurement
import ProtocolKit

/// The state that the clients on one event loop share: timers, deadlines, the flush after each pass, and errors.
final class ClientHub: @unchecked Sendable {  // confined to the loop
    private struct Timer: Comparable {
        let due: UInt64
        let body: () -> Void

        static func < (left: Timer, right: Timer) -> Bool { left.due < right.due }
        static func == (left: Timer, right: Timer) -> Bool { left.due == right.due }
    }

    let loop: EventLoop
    let timeout: UInt64
    let answerSource = AnswerSource()
    private(set) var errors = ServerErrors()
    /// For each server, whether a client has turned to it.
    private(set) var usedServers: [Bool] = []
    /// Gets each connection whose TLS handshake has ended, with its session of OpenSSL.
    var onHandshake: ((Connection, OpaquePointer?) -> Void)?
    var failedHandshakes = FailedHandshakes()
    private var timers = Heap<Timer>()
    /// Work in the order of its deadlines, from `firstWatched` on. All have the same timeout.
    private var watched: [Pending?] = []
    private var firstWatched = 0
    private var unflushed: [Connection] = []
    private var seats: [Seat] = []

    /// Call only on the loop's queue.
    init(_ loop: EventLoop, timeoutNanoseconds: UInt64) {
        self.loop = loop
        timeout = timeoutNanoseconds
        // The loop releases these closures when it stops.
        loop.onPassEnd { self.flush() }
        loop.onTimer(next: { self.nextDeadline() }) { self.fire(at: $0) }
    }

    func makeSeat(_ number: Int) -> Seat {
        seats.append(Seat(self, number: number))
        return seats[seats.count - 1]
    }

    func use(_ server: Int) {
        while usedServers.count <= server { usedServers.append(false) }
        usedServers[server] = true
    }

    func note(_ text: String, of server: Int) { errors.note(text, of: server) }

    func after(_ nanoseconds: UInt64, _ body: @escaping () -> Void) {
        timers.insert(Timer(due: MonotonicClock.now() + nanoseconds, body: body))
    }

    /// Ends the work with a timeout unless it is over by then.
    func watch(_ work: Pending) { watched.append(work) }

    /// Starts the deadline of work that no user waits for.
    func background(onFailure: @escaping (Failure) -> Void = { _ in }) -> Pending {
        let work = Pending(self, started: MonotonicClock.now())
        work.onFailure = onFailure
        watch(work)
        return work
    }

    /// Repeats work that no user waits for until it is finished, or until a time.
    func insist(until end: UInt64 = .max, _ attempt: @escaping (Pending) -> Void) {
        attempt(
            background { [self] _ in
                if MonotonicClock.now() < end { after(5 * Pending.pause) { self.insist(until: end, attempt) } }
            })
    }

    func flushLater(_ connection: Connection) { unflushed.append(connection) }

    private func flush() {
        // A flush that fails ends operations, whose users may write to other connections.
        var place = 0
        while place < unflushed.count {
            unflushed[place].flushNow()
            place += 1
        }
        unflushed.removeAll(keepingCapacity: true)
    }

    private func oldest() -> Pending? {
        while firstWatched < watched.count, watched[firstWatched]?.isOver != false {
            watched[firstWatched] = nil
            firstWatched += 1
        }
        if firstWatched > 1_024, 2 * firstWatched > watched.count {
            watched.removeFirst(firstWatched)
            firstWatched = 0
        }
        return firstWatched < watched.count ? watched[firstWatched] : nil
    }

    private func nextDeadline() -> UInt64 {
        min(timers.elements.first?.due ?? .max, oldest().map { $0.watchedSince + timeout } ?? .max)
    }

    private func fire(at now: UInt64) {
        while timers.elements.first?.due ?? .max <= now { timers.popFirst()?.body() }
        while let work = oldest(), work.watchedSince + timeout <= now {
            guard now < work.patientUntil else {
                work.expire()
                continue
            }
            watched[firstWatched] = nil
            work.watchedSince = now
            watch(work)
        }
    }

    /// Closes all connections. No work completes afterwards.
    func stop() {
        for work in watched {
            work?.giveBack = nil
            work?.finish()
        }
        for seat in seats { seat.leave() }
        (timers, watched, firstWatched, unflushed, seats) = (Heap(), [], 0, [], [])
    }
}
