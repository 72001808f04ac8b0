import ByteCoding
import ProtocolKit

/// Maekawa's algorithm. A node enters with the votes of its quorum, and any two quorums intersect.
///
///     the node that wants to enter       each other node of its quorum
///       ├── REQUEST ──────────────────────▶│ gives its vote, if it has it
///       │◀── LOCKED ───────────────────────┤
///       │ enters with all votes
///       ├── RELEASE ──────────────────────▶│ gives its vote to the earliest request that waits
///
/// Two nodes could each have votes that the other needs. So a node that has given its vote to a request, and then gets
/// an earlier one, asks for the vote back (INQUIRE). The requester returns it (RELINQUISH) if it has received a FAILED,
/// which means that another node of its quorum prefers an earlier request.
///
/// Source: Maekawa, "A √N Algorithm for Mutual Exclusion in Decentralized Systems", ACM TOCS 3(2), 1985, with the fix
/// by Sanders, "The Information Structure of Distributed Mutual Exclusion Algorithms", ACM TOCS 5(3), 1987: FAILED is
/// also sent to a request that was the earliest to wait and no longer is. Without it nodes can deadlock.
///
/// An entry with a quorum of K nodes, itself included, costs 3(K − 1) messages and two message delays without
/// contention. The next node enters two delays after a release, or one if no third node votes for both.
///
/// With contention a request causes up to three more messages at each node: INQUIRE, RELINQUISH, and a second LOCKED
/// for the vote that was returned; or one FAILED. So entries cost at most 6(K − 1) on average.
public struct Maekawa: MutualExclusion {
    /// Messages between nodes.
    public enum Message: UInt8, WireCase, Sendable {
        /// The sender wants to enter.
        case request
        /// The receiver has the sender's vote.
        case locked
        /// The sender prefers an earlier request to the receiver's.
        case failed
        /// The sender wants its vote back for an earlier request.
        case inquire
        /// The sender returns the receiver's vote and waits for it.
        case relinquish
        /// The sender has left.
        case release
    }

    private let quorum: [Int]
    private let fault: MaekawaFault?
    /// Messages from the node to itself, as a member of its own quorum.
    private var own: [(message: Message, sender: Timestamp)] = []

    // The node as a requester.
    private var isWaiting = false
    /// The nodes whose votes it has.
    private var votes = NodeSet()
    /// The nodes that prefer an earlier request.
    private var failures = NodeSet()
    /// The nodes that have asked for their votes back. These votes are returned if a FAILED arrives.
    private var inquiries = NodeSet()

    // The node as a voter.
    /// The request that holds this node's vote.
    private var elected: Timestamp?
    private var hasInquired = false
    /// The other requests, earliest first.
    private var queue: [Timestamp] = []

    init(quorum: [Int], fault: MaekawaFault?) {
        self.quorum = quorum
        self.fault = fault
    }

    /// Asks the quorum.
    public mutating func request(_ moves: inout Moves<Message>) {
        isWaiting = true
        (votes, failures, inquiries) = (NodeSet(), NodeSet(), NodeSet())
        for site in quorum { send(.request, to: site, &moves) }
        receiveOwn(&moves)
    }

    /// Returns the votes.
    public mutating func release(_ moves: inout Moves<Message>) {
        votes = NodeSet()
        for site in quorum { send(.release, to: site, &moves) }
        receiveOwn(&moves)
    }

    /// Handles a message, and then any messages that the node has sent to itself.
    public mutating func receive(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>) {
        take(message, from: sender, &moves)
        receiveOwn(&moves)
    }

    private mutating func take(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>) {
        switch message {
        case .locked: addVote(of: sender.site, &moves)
        case .failed:
            failures.insert(sender.site)
            for site in quorum where inquiries.contains(site) { returnVote(of: site, &moves) }
        case .inquire:
            // A vote that isn't here any more was returned with the release.
            guard votes.contains(sender.site), isWaiting || fault == .yieldInside else { return }
            guard !failures.isEmpty || !isWaiting else { return inquiries.insert(sender.site) }
            returnVote(of: sender.site, &moves)
        case .request: consider(sender, &moves)
        case .relinquish:
            guard let elected, elected.site == sender.site else { return }
            enqueue(elected)
            electNext(&moves)
        case .release:
            guard elected?.site == sender.site else { return }
            electNext(&moves)
        }
    }

    // MARK: Requesting

    private mutating func addVote(of site: Int, _ moves: inout Moves<Message>) {
        votes.insert(site)
        failures.remove(site)
        guard isWaiting, votes.count == quorum.count else { return }
        isWaiting = false
        inquiries = NodeSet()
        moves.enter()
    }

    private mutating func returnVote(of site: Int, _ moves: inout Moves<Message>) {
        inquiries.remove(site)
        votes.remove(site)
        failures.insert(site)
        send(.relinquish, to: site, &moves)
    }

    // MARK: Voting

    /// Votes for a request or queues it. Every queued requester, except possibly the earliest, has been sent FAILED or
    /// has returned this node's vote.
    private mutating func consider(_ request: Timestamp, _ moves: inout Moves<Message>) {
        guard let elected, fault != .voteTwice else { return elect(request, &moves) }
        let first = queue.first
        enqueue(request)
        guard request < elected, first.map({ request < $0 }) ?? true else {
            return send(.failed, to: request.site, &moves)
        }
        if let first, first < elected { send(.failed, to: first.site, &moves) }
        guard !hasInquired, fault != .neverInquire else { return }
        hasInquired = true
        send(.inquire, to: elected.site, &moves)
    }

    private mutating func enqueue(_ request: Timestamp) {
        queue.insert(request, at: queue.firstIndex { request < $0 } ?? queue.count)
    }

    private mutating func electNext(_ moves: inout Moves<Message>) {
        elected = nil
        if !queue.isEmpty { elect(queue.removeFirst(), &moves) }
    }

    private mutating func elect(_ request: Timestamp, _ moves: inout Moves<Message>) {
        elected = request
        hasInquired = false
        send(.locked, to: request.site, &moves)
    }

    // MARK: The node as a member of its own quorum

    private mutating func send(_ message: Message, to site: Int, _ moves: inout Moves<Message>) {
        if site == moves.now.site { own.append((message, moves.now)) } else { moves.send(message, to: site) }
    }

    private mutating func receiveOwn(_ moves: inout Moves<Message>) {
        while !own.isEmpty {
            let (message, sender) = own.removeFirst()
            take(message, from: sender, &moves)
        }
    }
}

/// Planted faults, for tests of the checkers.
enum MaekawaFault: String, PlantedFault {
    case voteTwice = "vote-twice: a node that has given its vote queues other requests"
    case neverInquire = "never-inquire: a node asks for its vote back when an earlier request comes"
    case yieldInside = "yield-inside: a node in the critical section keeps its votes"
}
