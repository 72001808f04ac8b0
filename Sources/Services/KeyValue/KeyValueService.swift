import ProtocolKit
import Workload

/// A client of a replicated key-value store.
public typealias KeyValueClient<Node: ProtocolNode> = LeaderClient<Node>
where Node.Request: RequestEnvelope, Node.Request.Content == KeyValueRequest, Node.Response == KeyValueResponse

/// The key-value service: what `raft`, `unreplicated` and any Redis offer.
public enum KeyValueService: Service {
    public typealias Operation = KeyValueCommand
    public typealias Result = KeyValueResponse
    /// The data retained while an operation is in flight.
    public typealias Note = KeyValueNote
    public typealias Source = KeyValueSource
    public typealias Judge = KeyValueJudge

    /// `key-value`.
    public static var name: String { "key-value" }
    public static var holdsLocks: Bool { false }
    public static var kinds: [String] { ["get", "put", "delete", "cas", "increment", "append"] }
    /// Half reads, half writes, as YCSB's workload A.
    public static var defaultMix: String { "get=50,put=50" }
    /// The longest value that a store takes.
    public static var largestValueBytes: Int? { KeyValueLimits.valueBytes }

    /// Returns the data to retain while an operation is in flight.
    public static func note(of operation: KeyValueCommand) -> KeyValueNote { KeyValueNote(operation) }

    /// Whether the response has the type that the command is answered with.
    @inline(__always)
    public static func fits(_ response: KeyValueResponse, _ note: KeyValueNote) -> Bool {
        switch response {
        case .done: note.kind == .put
        case .value, .absent: note.kind == .get
        case .integer(let number) where note.kind == .compareAndSet: number == 0 || number == 1
        case .integer: note.kind != .get && note.kind != .put
        case .refused: false
        }
    }

    public static func kind(of operation: KeyValueCommand) -> Int {
        switch operation {
        case .get: 0
        case .put: 1
        case .delete: 2
        case .compareAndSet: 3
        case .increment: 4
        case .append: 5
        }
    }
}
