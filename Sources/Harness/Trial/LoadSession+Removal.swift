import Dispatch
import Measurement
import ProtocolKit

/// The deletion of all that a load has written to external servers.
struct Removal {
    /// The first operation ID for deletions, above those of users and scripts.
    static var firstID: UInt64 { 1 << 48 }
    private static var depth: Int { 512 }
    /// The number of failures after which the servers are assumed to forbid deletion.
    private static var mostFailures: Int { 1_000 }

    private let count: Int
    private let clients: Int
    /// The index of the next deletion: first one key per client, then all keys.
    private var next = 0
    private var again: [Int] = []
    private var underWay: [UInt64: Int] = [:]
    private var nextID = Removal.firstID
    private var failures = 0
    private(set) var answered = 0
    /// Clients that haven't deleted their first key.
    private var unheard: Int

    init(count: Int, clients: Int) {
        self.count = count
        self.clients = clients
        unheard = clients
    }

    var isDone: Bool { next == clients + count && underWay.isEmpty && again.isEmpty }

    var isOver: Bool { isDone || failures >= Self.mostFailures }

    /// The next deletion and the client to send it; nil while enough are in flight.
    ///
    /// Every client deletes one key first. A server answers a connection's commands in their order, so by then the
    /// client's unanswered writes have been applied and can't follow the other deletions.
    mutating func start() -> (client: Int, id: OperationID, place: Int)? {
        guard !isOver, underWay.count < Self.depth else { return nil }
        guard let place = again.popLast() ?? (next < clients || unheard == 0 ? take() : nil) else { return nil }
        defer { nextID += 1 }
        underWay[nextID] = place
        return (place % clients, OperationID(nextID), max(0, place - clients))
    }

    private mutating func take() -> Int? {
        guard next < clients + count else { return nil }
        defer { next += 1 }
        return next
    }

    mutating func ended(_ id: OperationID, isAnswered: Bool) {
        guard let place = underWay.removeValue(forKey: id.rawValue) else { return }
        guard isAnswered else {
            failures += 1
            again.append(place)
            return
        }
        answered += 1
        if place < clients { unheard -= 1 }
    }
}

extension LoadSession {
    /// Removes what the load has written to external servers. The load is over then, whatever state it was in. Waits on
    /// the calling thread.
    ///
    /// - Parameter isLate: decides whether to give up, given the nanoseconds elapsed in total and since the last
    ///   response.
    /// - Returns: shell commands that print the deletions left over, for `redis-cli`; empty if none remain.
    func removeWrites(isLate: (_ nanoseconds: UInt64, _ silence: UInt64) -> Bool) -> [String] {
        guard plan.subject == .external else { return [] }
        let (count, shellCommands) = prepareRemoval()
        guard count > 0 else { return [] }
        let isOver = DispatchSemaphore(value: 0)
        loop.perform { [self] in
            abandon()
            removal = Removal(count: count, clients: plan.clients)
            onRemoval = { isOver.signal() }
            advanceRemoval()
        }
        let started = MonotonicClock.now()
        var (lastAnswer, answered) = (started, 0)
        while isOver.wait(timeout: .now() + .milliseconds(50)) == .timedOut {
            let now = MonotonicClock.now()
            let count = loop.ask { [self] in removal?.answered ?? 0 }
            if count > answered { (lastAnswer, answered) = (now, count) }
            if isLate(now - started, now - lastAnswer) { break }
        }
        let isDone = loop.queue.sync { removal?.isDone == true }
        return isDone ? [] : shellCommands
    }

    /// Stops the load and any running script.
    private func abandon() {
        end(MonotonicClock.now())
        script = nil
        arrivals = nil
        delayed.removeAll()
        backlog = Backlog()
    }

    func removalEnded(_ id: OperationID, _ ending: Ending) {
        var isAnswered = false
        if case .answered = ending { isAnswered = true }
        removal?.ended(id, isAnswered: isAnswered)
        advanceRemoval()
    }

    private func advanceRemoval() {
        let now = MonotonicClock.now()
        while let (client, id, place) = removal?.start() { sendRemoval(place, client: client, id, at: now) }
        guard removal?.isOver == true else { return }
        onRemoval()
        onRemoval = {}
    }
}
