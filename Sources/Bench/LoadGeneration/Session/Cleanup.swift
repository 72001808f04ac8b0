import Dispatch
import LoopbackRuntime
import Measurement
import ProtocolKit

/// Deletes all that a load has written to servers that others use too.
///
/// Every client deletes one key first. A server answers a connection's commands in their order, so by then the client's
/// unanswered writes have been applied and can't follow the other deletions.
final class Cleanup: @unchecked Sendable {  // everything mutable is confined to the loop
    /// The first operation ID for deletions, above those of users and scripts.
    static var firstID: UInt64 { 1 << 48 }
    private static let usualDepth = 512
    /// The number of failures after which the servers are assumed to forbid deletion.
    private static let mostFailures = 1_000

    private let clients: Int
    private let depth: Int
    private let send: (_ place: Int, _ client: Int, OperationID) -> Void
    /// The deletions that haven't been sent: first one for each client, then all.
    private var unsent: Range<Int>
    private var again: [Int] = []
    private var underWay: [UInt64: Int] = [:]
    private var nextID = Cleanup.firstID
    private var failures = 0
    private var answered = 0
    private let isOver = DispatchSemaphore(value: 0)

    /// - Parameter depth: the most deletions at once; nil for the usual number.
    init(count: Int, clients: Int, depth: Int?, send: @escaping (_ place: Int, _ client: Int, OperationID) -> Void) {
        self.clients = clients
        self.depth = min(Self.usualDepth, depth ?? .max)
        self.send = send
        unsent = 0..<clients + count
    }

    func advance() {
        while failures < Self.mostFailures, underWay.count < depth,
            let place = again.popLast()
                ?? (unsent.lowerBound < clients || answered >= clients ? unsent.popFirst() : nil)
        {
            nextID += 1
            underWay[nextID] = place
            send(max(0, place - clients), place % clients, OperationID(nextID))
        }
        if underWay.isEmpty || failures >= Self.mostFailures { isOver.signal() }
    }

    func ended(_ id: OperationID, _ ending: Ending) {
        guard let place = underWay.removeValue(forKey: id.rawValue) else { return }
        switch ending {
        case .answered, .declined: answered += 1
        case .failed, .indeterminate:
            failures += 1
            again.append(place)
        }
        advance()
    }

    /// The place in the list of a deletion in flight.
    func place(of id: OperationID) -> Int? { underWay[id.rawValue] }

    /// Waits on the calling thread, and returns whether everything was deleted.
    ///
    /// It goes on for as long as the servers answer, also after a request to stop.
    ///
    /// - Parameter silence: how long the servers may answer nothing, in nanoseconds.
    func wait(on loop: EventLoop, silence: UInt64, _ progress: RemovalProgress) -> Bool {
        var (lastAnswer, seen) = (MonotonicClock.now(), 0)
        while isOver.wait(timeout: .now() + .milliseconds(50)) == .timedOut {
            let (count, total) = loop.ask { (self.answered, self.unsent.upperBound) }
            let now = MonotonicClock.now()
            if count > seen {
                progress.advance(by: count - seen, of: total)
                (lastAnswer, seen) = (now, count)
            }
            if now >= lastAnswer + silence { break }
        }
        return loop.queue.sync { unsent.isEmpty && underWay.isEmpty && again.isEmpty }
    }
}

extension LoadSession {
    /// The most operations at once outside the load; nil if more than its own do no harm.
    ///
    /// An adapter or an HTTP client may open a connection for each, which the servers' application needs too.
    var harmlessDepth: Int? {
        plan.isFromFile && plan.subject.sharesServers ? max(4, share.clients.count * plan.inFlight) : nil
    }

    /// Ends the load, whatever state it is in, and removes what it has written. Waits on the calling thread.
    ///
    /// - Parameter ownOnly: whether each generator removes what its users have written. Otherwise the first removes all
    ///   that the load may have written, after each client of the others has deleted one key.
    /// - Returns: shell commands that print the deletions left over; empty if none remain.
    package func removeWrites(ownOnly: Bool, _ progress: RemovalProgress) -> [String] {
        let started: (cleanup: Cleanup, shellCommands: [String])? = loop.ask { [self] in
            // No user may draw a write between the list and the end of the load.
            let (count, shellCommands) = service.prepareRemoval(ofOwnWrites: ownOnly)
            guard count > 0 else { return nil }
            let own = ownOnly || share.generator == 0 ? count : 0
            let cleanup = Cleanup(count: own, clients: share.clients.count, depth: harmlessDepth) {
                [unowned self] in service.sendRemoval($0, client: $1, $2, at: MonotonicClock.now())
            }
            abandon()
            self.cleanup = cleanup
            cleanup.advance()
            return (cleanup, shellCommands)
        }
        guard let (cleanup, shellCommands) = started else { return [] }
        let silence = min(max(plan.timeoutNanoseconds, .seconds(1)), .seconds(5))
        return cleanup.wait(on: loop, silence: silence, progress) ? [] : shellCommands
    }
}
