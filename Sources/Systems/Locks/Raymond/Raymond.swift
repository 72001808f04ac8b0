import ByteCoding
import ProtocolKit

/// Raymond's algorithm. The nodes form a tree, and each knows in which direction the token is.
///
///     the node that wants to enter      nodes on the way       the node that has the token
///       ├── REQUEST ─────────────────────▶├── REQUEST ───────────▶│ once it has left:
///       │◀── PRIVILEGE ───────────────────┤◀── PRIVILEGE ─────────┤
///
/// A node queues its own and its neighbours' requests in order of arrival. It sends a single request towards the token
/// on behalf of all of them.
///
/// Source: Raymond, "A Tree-Based Algorithm for Distributed Mutual Exclusion", ACM TOCS 7(1), 1989, section 2.
///
/// An entry without contention costs 2d messages and as many message delays, where the token is d links away. The next
/// node enters d delays after a release.
public struct Raymond: MutualExclusion {
    /// Messages between neighbours.
    public enum Message: UInt8, WireCase, Sendable {
        /// The sender, or a node behind it, wants to enter.
        case request
        /// The receiver has the token now.
        case privilege
    }

    private let site: Int
    private let fault: RaymondFault?
    /// The neighbour in whose direction the token is (HOLDER); the node itself if it has the token.
    private var holder: Int
    /// The neighbours that have asked, and the node itself, in the order of arrival (REQUEST_Q).
    private var queue: [Int] = []
    private var isInside = false
    /// Whether the holder was asked and hasn't sent the token yet.
    private var hasAsked = false

    init(site: Int, tree: RaymondTree, fault: RaymondFault?) {
        self.site = site
        self.fault = fault
        holder = tree.parent(of: site)
    }

    /// Queues this node's own request.
    public mutating func request(_ moves: inout Moves<Message>) {
        queue.append(site)
        goOn(&moves)
    }

    /// Frees the token for the next request in the queue.
    public mutating func release(_ moves: inout Moves<Message>) {
        isInside = false
        goOn(&moves)
    }

    /// Queues a neighbour's request, or takes the token.
    public mutating func receive(_ message: Message, from sender: Timestamp, _ moves: inout Moves<Message>) {
        switch message {
        case .request: queue.append(sender.site)
        case .privilege:
            holder = site
            hasAsked = false
        }
        goOn(&moves)
    }

    /// The paper's ASSIGN_PRIVILEGE, then its MAKE_REQUEST. They follow every event.
    private mutating func goOn(_ moves: inout Moves<Message>) {
        var hasPassed = false
        if holder == site, !isInside, !queue.isEmpty {
            let next = queue.removeFirst()
            if next == site {
                isInside = true
                moves.enter()
            } else {
                moves.send(.privilege, to: next)
                hasPassed = true
                if fault != .keepToken { holder = next }
            }
        }
        if holder != site, !queue.isEmpty, !hasAsked {
            hasAsked = true
            if !hasPassed || fault != .neverAskBack { moves.send(.request, to: holder) }
        }
    }
}

/// A complete tree with up to `children` children per node, numbered breadth-first.
struct RaymondTree: Sendable {
    let children: Int

    /// The parent of a node; the root's is the root.
    func parent(of site: Int) -> Int { site == 0 ? 0 : (site - 1) / children }

    /// Number of links between two nodes.
    func distance(_ one: Int, _ other: Int) -> Int {
        // In breadth-first order, the node with the higher number is never closer to the root.
        one == other ? 0 : 1 + distance(parent(of: max(one, other)), min(one, other))
    }
}

/// Planted faults, for tests of the checkers.
enum RaymondFault: String, PlantedFault {
    case keepToken = "keep-token: a node that has sent the token no longer has it, so the token is unique"
    case neverAskBack = "never-ask-back: a node that sends the token on while others wait asks for it back"
}
