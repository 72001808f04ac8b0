import KeyValue
import ProtocolKit
import Replication
import Workload

/// A response with its position in the total order of writes.
public struct OrderedAnswer: Sendable, Hashable {
    /// The answer.
    public var response: KeyValueResponse
    /// The zxid of a write or, for a read, of the last write that it saw.
    public var zxid: Zxid

    /// Creates an answer.
    @inlinable
    public init(_ response: KeyValueResponse, at zxid: Zxid) {
        self.response = response
        self.zxid = zxid
    }
}

/// A key-value service that reports the order of writes to its clients.
///
/// It has the operations and load of ``KeyValueService``, and uses that order to prove sequential consistency.
public enum OrderedKeyValueService: Service {
    public typealias Operation = KeyValueCommand
    public typealias Result = OrderedAnswer
    /// The data kept about a pending operation.
    public typealias Note = KeyValueNote
    public typealias Source = OrderedKeyValueSource
    /// Checks the history.
    public typealias Judge = OrderedKeyValueJudge

    /// `key-value`: for scenarios it is the same service.
    public static var name: String { KeyValueService.name }
    public static var holdsLocks: Bool { false }
    public static var kinds: [String] { KeyValueService.kinds }
    /// Half reads, half writes.
    public static var defaultMix: String { KeyValueService.defaultMix }
    /// Returns the data to keep about a pending operation.
    public static func note(of operation: KeyValueCommand) -> KeyValueNote { KeyValueNote(operation) }

    public static func kind(of operation: KeyValueCommand) -> Int { KeyValueService.kind(of: operation) }

    public static func fits(_ answer: OrderedAnswer, _ note: KeyValueNote) -> Bool {
        KeyValueService.fits(answer.response, note)
    }
}

extension Completion<OrderedAnswer> {
    /// The completion without the identifier.
    var unordered: Completion<KeyValueResponse> {
        switch self {
        case .answered(let answer): .answered(answer.response)
        case .failed(let error): .failed(error)
        case .indeterminate(let error): .indeterminate(error)
        }
    }
}

/// The load of ``KeyValueService``.
public struct OrderedKeyValueSource: OperationSource {
    public typealias Operation = KeyValueCommand
    public typealias Result = OrderedAnswer

    private var source: KeyValueSource

    public init(user: Int, users: Int, options: WorkloadOptions) {
        source = KeyValueSource(user: user, users: users, options: options)
    }

    public mutating func next() -> KeyValueCommand { source.next() }

    /// The user's next operation and its note.
    public mutating func nextNoted() -> (operation: KeyValueCommand, note: KeyValueNote) { source.nextNoted() }

    /// Key-value operations need no follow-up.
    public mutating func followUp(
        _ note: KeyValueNote, _ completion: Completion<OrderedAnswer>
    ) -> (operation: KeyValueCommand, delayNanoseconds: UInt64)? {
        source.followUp(note, completion.unordered)
    }

    /// Reads of some keys that the user has written.
    public var finalReads: [KeyValueCommand] { source.finalReads }

    /// Every key that the load may have written is deleted.
    public static func removals(options: WorkloadOptions) -> Removals<KeyValueCommand>? {
        KeyValueSource.removals(options: options)
    }

    /// Registers that will be read are loaded first.
    public static func prologue(options: WorkloadOptions) -> [KeyValueCommand] {
        KeyValueSource.prologue(options: options)
    }

    /// The final values are read.
    public static func epilogue(options: WorkloadOptions) -> [KeyValueCommand] {
        KeyValueSource.epilogue(options: options)
    }
}

/// A client that stays with one server as long as possible and carries its last seen zxid to the next.
///
/// A write that may have arrived is never sent again: its outcome is reported as indeterminate.
public struct OrderedKeyValueClient<Node: ProtocolNode>: RetryingClient
where Node.Request == OrderedRequest<KeyValueRequest>, Node.Response == OrderedResponse<KeyValueResponse> {
    public typealias Operation = KeyValueCommand
    public typealias Result = OrderedAnswer

    private static var patience: Int { 10 }

    /// The operations in progress.
    public var requests: RequestTable<KeyValueRequest>
    /// Consecutive refusals by the current server; a few are tolerated so that the client stays through an election.
    private var refusals = 0
    /// The latest state that was seen, over all servers.
    private var lastSeen = Zxid.zero

    /// A client of `members` that asks `preferred` first and times operations out after `timeoutNanoseconds`.
    public init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// The request of a command.
    public func content(for command: KeyValueCommand) -> KeyValueRequest { KeyValueRequest(command) }

    /// Only reads can be retried safely.
    public func isRepeatable(_ request: KeyValueRequest) -> Bool { request.isRead }

    /// Sends a request with the last seen zxid.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        let server = requests.server
        effects.request(
            OrderedRequest(requests[slot], after: lastSeen), id: requests.sent(slot, to: server), to: server)
    }

    /// Ends the operation, or has its request sent again.
    public mutating func receive(
        _ response: OrderedResponse<KeyValueResponse>, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        switch response {
        case .ordered(let content, let zxid):
            refusals = 0
            if zxid > lastSeen { lastSeen = zxid }
            requests.end(slot, .answered(OrderedAnswer(content, at: zxid)), &effects)
        case .behind:
            turnAway(from: server, because: .rejected, now)
            requests.hold(slot, now, &effects)
        case .plain(.refused(let refusal)): refused(refusal, slot, by: server, now, &effects)
        case .plain: requests.end(slot, .indeterminate(.malformedAnswer), &effects)
        }
    }

    /// Switches to the next server, but only after several refusals if the current one merely has no leader.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        refusals += 1
        guard error != .noLeader || refusals >= Self.patience else { return }
        refusals = 0
        requests.turnAway(from: server)
    }
}
