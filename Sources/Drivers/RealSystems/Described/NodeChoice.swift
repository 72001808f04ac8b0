import Measurement
import ProtocolKit

/// Chooses the node for a client's next request. A client stays with a node until that fails or names another.
///
/// Reads and writes move apart. So a client goes on reading from a node that is cut off while it writes to the others,
/// which is how stale reads show.
final class NodeChoice {
    static let cutOff = Failure.notDone(.unreachable, "a partition cuts the client off from its servers")

    /// Whether a node has carried out a write of the client.
    private var hasWritten = false
    private let seat: Seat
    private let count: Int
    private let home: Int
    private let isPinned: Bool
    private let returnsHome: Bool
    private var (reader, writer): (Int, Int)
    /// When reads go to the first node again.
    private var homecoming = UInt64.max
    /// When reads last left a node.
    private var departure: UInt64 = 0
    private let recallTime: () -> UInt64

    /// - Parameters:
    ///   - isPinned: whether the promise holds only for a client that stays with one node.
    ///   - returnsHome: whether reads try the first node again, which may have been restarted without its data.
    ///   - recallTime: gives a time at which such reads are sent back early; 0 without one.
    init(
        _ seat: Seat, home: Int, of count: Int, isPinned: Bool = false, returnsHome: Bool = false,
        recallTime: @escaping () -> UInt64 = { 0 }
    ) {
        self.recallTime = recallTime
        (self.seat, self.count, self.home, self.isPinned, self.returnsHome) = (seat, count, home, isPinned, returnsHome)
        (reader, writer) = (home, home)
    }

    /// Nil if a partition leaves the client no node.
    func node(forRead isRead: Bool) -> Int? {
        if isRead, homecoming != .max, MonotonicClock.now() >= homecoming || departure < recallTime() {
            reader = home
            homecoming = .max
        }
        let first = isRead ? reader : writer
        for step in 0..<(isPinned && hasWritten ? 1 : count) where !seat.isCut(from: (first + step) % count) {
            seat.hub.use((first + step) % count)
            return (first + step) % count
        }
        return nil
    }

    func noteReply(toRead isRead: Bool) { hasWritten = hasWritten || !isRead }

    /// Begins with another node for writes than for reads.
    func write(to node: Int) { move(to: node, forRead: false, for: 0) }

    /// Moves on after a failure, unless another request has done so.
    func leave(_ node: Int, forRead isRead: Bool, wasSilent: Bool) {
        guard node == self.node(forRead: isRead), !(isPinned && hasWritten) else { return }
        move(to: (node + 1) % count, forRead: isRead, for: wasSilent ? 10 * seat.hub.timeout : .milliseconds(500))
    }

    /// A pinned client takes each redirect anew, or else no client would read from a follower.
    func follow(redirectTo node: Int, forRead isRead: Bool) {
        if !isPinned { move(to: node, forRead: isRead, for: .milliseconds(500)) }
    }

    private func move(to node: Int, forRead isRead: Bool, for time: UInt64) {
        if isRead || isPinned { reader = node }
        if !isRead || isPinned { writer = node }
        guard isRead, returnsHome, !isPinned else { return }
        departure = MonotonicClock.now()
        homecoming = min(homecoming, departure + time)
    }
}
