import Measurement
import ProtocolKit

/// Chooses the node for a client's next request. A client stays with a node until that fails or names another.
///
/// Reads and writes move apart. So a client goes on reading from a node that is cut off while it writes to the others,
/// which is how stale reads show.
final class NodeChoice {
    static let cutOff = Failure.notDone(.unreachable, "a partition cuts the client off from its servers")
    /// How long reads stay away from a node that has refused one.
    private static let shortAbsence = UInt64.milliseconds(500)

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
    private let recoveryTime: () -> UInt64
    /// The latest recovery that writes have followed, when they try the first node next, and the pause after that.
    private var writeReturn = (recovery: UInt64(0), time: UInt64.max, pause: UInt64(0))
    private var hasDeputy = false
    private let infersRecovery: Bool
    /// Whether the first node has failed its latest read, and when it last answered one after such a failure.
    private var isHomeDown = false
    private var seenRecovery: UInt64 = 0

    /// - Parameters:
    ///   - isPinned: whether the promise holds only for a client that stays with one node.
    ///   - returnsHome: whether reads try the first node again, which may have been restarted without its data.
    ///   - infersRecovery: whether a fault may end without notice, as a user's command does.
    ///   - recallTime: gives a time at which such reads are sent back early; 0 without one.
    ///   - recoveryTime: gives the time at which the latest fault of the first node has ended; 0 without one.
    init(
        _ seat: Seat, home: Int, of count: Int, isPinned: Bool = false, returnsHome: Bool = false,
        infersRecovery: Bool = false,
        recallTime: @escaping () -> UInt64 = { 0 }, recoveryTime: @escaping () -> UInt64 = { 0 }
    ) {
        self.infersRecovery = infersRecovery
        self.recoveryTime = recoveryTime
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
        if !isRead, writer != home, returnsHome, !isPinned, !hasDeputy { sendWritesHomeIfDue() }
        let first = isRead ? reader : writer
        for step in 0..<(isPinned && hasWritten ? 1 : count) where !seat.isCut(from: (first + step) % count) {
            seat.hub.use((first + step) % count)
            return (first + step) % count
        }
        return nil
    }

    /// A node that is back must take writes, or no judge would see what it does with them. One that only follows refuses
    /// them for good, so the tries become rare.
    private func sendWritesHomeIfDue() {
        var recovery = recoveryTime()
        // A node may serve long after its restart.
        if infersRecovery || recovery > 0 { recovery = max(recovery, seenRecovery, recallTime()) }
        if recovery > writeReturn.recovery {
            writeReturn = (recovery, 0, .milliseconds(100))
        }
        guard MonotonicClock.now() >= writeReturn.time else { return }
        writer = home
        writeReturn.time = .max
    }

    func noteReply(of node: Int, toRead isRead: Bool) {
        hasWritten = hasWritten || !isRead
        guard isHomeDown, isRead, node == home else { return }
        isHomeDown = false
        seenRecovery = MonotonicClock.now()
    }

    /// Begins with another node for writes than for reads.
    func write(to node: Int) {
        hasDeputy = true
        move(to: node, forRead: false, for: 0)
    }

    /// Sends later writes to a node that a redirect has named. Reads stay where they are.
    func sendWrites(to node: Int) {
        if isPinned { writer = node } else { move(to: node, forRead: false, for: Self.shortAbsence) }
    }

    /// Moves on after a failure, unless another request has done so.
    func leave(_ node: Int, forRead isRead: Bool, wasSilent: Bool) {
        if isRead, node == home { isHomeDown = true }
        // A silent node that breaks a connection may have died. Only a further request would show that.
        if node == home, !wasSilent, homecoming != .max, homecoming > MonotonicClock.now() + Self.shortAbsence {
            homecoming = 0
        }
        if isPinned, !isRead, node == writer, writer != reader {
            writer = reader
            return
        }
        guard node == self.node(forRead: isRead), !(isPinned && hasWritten) else { return }
        move(to: (node + 1) % count, forRead: isRead, for: wasSilent ? 10 * seat.hub.timeout : Self.shortAbsence)
    }

    /// A pinned client takes each redirect anew, or else no client would read from a follower.
    func follow(redirectTo node: Int, forRead isRead: Bool) {
        if !isPinned { move(to: node, forRead: isRead, for: Self.shortAbsence) }
    }

    private func move(to node: Int, forRead isRead: Bool, for time: UInt64) {
        if !isRead, writer == home, writeReturn.recovery > 0 {
            writeReturn.time = MonotonicClock.now() + (time > Self.shortAbsence ? time : writeReturn.pause)
            writeReturn.pause = min(writeReturn.pause / 2 * 3, .seconds(60))
        }
        if isRead || isPinned { reader = node }
        if !isRead || isPinned { writer = node }
        guard isRead, returnsHome, !isPinned else { return }
        departure = MonotonicClock.now()
        homecoming = min(homecoming, departure + time)
    }
}
