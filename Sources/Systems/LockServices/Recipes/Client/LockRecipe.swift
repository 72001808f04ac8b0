import ByteCoding
import ProtocolKit

/// A way to build locks on a service that has none. A recipe creates the requests and interprets the answers, and
/// ``RecipeClient`` does the rest.
public protocol LockRecipe: Sendable {
    /// The service's commands.
    associatedtype Operation: StoreOperation
    associatedtype Node: ProtocolNode
    where Node.Request: RequestEnvelope, Node.Request.Content == StoreRequest<Operation>

    /// The service's part of a server's answer.
    static func answer(in response: Node.Response) -> StoreAnswer

    /// Creates a claim's node.
    static func enter(_ claim: ClaimName) -> StoreCall
    /// Asks for a claim's position in the queue.
    static func look(at claim: ClaimName) -> StoreCall
    /// Watches for a node's deletion. The answer is 0 if the node is already gone.
    static func watch(_ key: Bytes) -> StoreCall
    /// Deletes a claim's node.
    static func leave(_ entry: ClaimEntry) -> StoreCall

    /// The claim's position according to the answer to `enter` or `look`; nil if the answer is malformed.
    static func place(of claim: ClaimName, in answer: StoreAnswer) -> ClaimPlace?
}

/// The unique name of a claim in the store.
///
/// The name includes the session, so a leftover node from the client's previous session can't be mistaken for the new
/// one (Curator's issue 498).
public struct ClaimName: Hashable, Sendable {
    var lock: UInt32
    var owner: UInt32
    var session: SessionID
    var number: UInt64

    /// `17-4`: the fourth claim of session 17.
    var unique: String { "\(session)-\(number)" }
}

/// The node or key that represents a claim in the store.
public struct ClaimEntry: Hashable, Sendable {
    var key: Bytes
    /// The log index of the command that created it: the order of arrival, and the fencing token.
    var token: UInt64
}

/// A claim's position in the queue, as reported by the store.
public enum ClaimPlace: Hashable, Sendable {
    /// The claim has no node: none was created, or it has ended with its session.
    case missing
    /// The claim has a node, but its position is still unknown.
    case entered(ClaimEntry)
    /// The claim holds the lock.
    case first(ClaimEntry)
    /// The claim waits for its predecessor to be deleted.
    case behind(Bytes, ClaimEntry)
}
