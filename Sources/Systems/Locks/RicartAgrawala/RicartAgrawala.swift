import ByteCoding
import ProtocolKit

/// The algorithm of Ricart and Agrawala. A node enters once every other one has given permission.
///
///     the node that wants to enter       each other node
///       ├── REQUEST ──────────────────────▶│ answers at once, unless its own request is earlier
///       │◀── REPLY ────────────────────────┤ or, if it is: once it has left the critical section
///
/// Source: Ricart & Agrawala, "An Optimal Algorithm for Mutual Exclusion in Computer Networks", CACM 24(1), 1981.
///
/// An entry costs 2(N − 1) messages and, without contention, two message delays. The next node enters one delay after a
/// release. The order of entries is that of the requests' timestamps.
public struct RicartAgrawala: MutualExclusion {
    /// Messages between nodes.
    public enum Message: UInt8, WireCase, Sendable {
        /// The sender wants to enter.
        case request
        /// The receiver may enter, as far as the sender is concerned.
        case reply
    }

    private let fault: RicartAgrawalaFault?
    /// This node's request, until the node has left the critical section.
    private var own: Timestamp?
    /// The number of replies still missing.
    private var missing = 0
    /// The nodes whose requests are answered on leaving.
    private var deferred = NodeSet()

    init(fault: RicartAgrawalaFault?) { self.fault = fault }

    /// Asks all others.
    public mutating func request(_ moves: inout Moves<Message>) {
        own = moves.now
        missing = moves.sites - 1
        moves.sendToOthers(.request)
        if missing == 0 { moves.enter() }
    }

    /// Sends the deferred replies.
    public mutating func release(_ moves: inout Moves<Message>) {
        own = nil
        guard fault != .forgetDeferred else { return }
        for site in 0..<moves.sites where deferred.contains(site) { moves.send(.reply, to: site) }
        deferred = NodeSet()
    }

    /// Answers or defers a request, or counts a reply.
    public mutating func receive(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>) {
        switch message {
        case .request:
            if isBefore(sender) { deferred.insert(sender.site) } else { moves.send(.reply, to: sender.site) }
        case .reply:
            guard missing > 0 else { return }
            missing -= 1
            if missing == 0 { moves.enter() }
        }
    }

    private func isBefore(_ other: Timestamp) -> Bool {
        guard let own else { return false }
        return switch fault {
        case .replyToLater: missing == 0
        case .ignoreNodeNumbers: own.time < other.time
        default: own < other
        }
    }
}

/// Planted faults, for tests of the checkers.
enum RicartAgrawalaFault: String, PlantedFault {
    case replyToLater = "reply-to-later: a waiting node defers its reply to a later request"
    case ignoreNodeNumbers = "ignore-node-numbers: the lower node number wins a tie between timestamps"
    case forgetDeferred = "forget-deferred: a node that leaves sends its deferred replies"
    case frozenClock = "frozen-clock: a node's clock advances to the timestamp of each message"
}
