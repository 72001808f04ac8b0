import ByteCoding
import ProtocolKit

/// The client of ``LeanService``. It has no session, so it repeats only reads that may have arrived.
@usableFromInline
package struct LeanClient: RetryingClient {
    /// A server that isn't ours. The type only names its requests and responses, and has no values.
    @usableFromInline
    package enum Node: ProtocolNode {
        @usableFromInline package typealias Message = NoPeerMessage
        @usableFromInline package typealias Request = LeanCommand
        @usableFromInline package typealias Response = KeyValueResponse

        @usableFromInline package var status: NodeStatus { switch self {} }

        @usableFromInline
        package mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {}
    }

    @usableFromInline package typealias Operation = LeanCommand
    @usableFromInline package typealias Result = KeyValueResponse

    @usableFromInline package var requests: RequestTable<LeanCommand>

    package init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
    }

    @usableFromInline package func content(for operation: LeanCommand) -> LeanCommand { operation }
    @usableFromInline package func isRepeatable(_ command: LeanCommand) -> Bool { command.isRead }

    @inlinable @inline(__always)
    package mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        let server = requests.server
        effects.request(requests[slot], id: requests.sent(slot, to: server), to: server)
    }

    @inlinable @inline(__always)
    package mutating func receive(
        _ response: consuming KeyValueResponse, to slot: Int, from server: NodeID, _ now: Now,
        _ effects: inout ClientEffects<Self>
    ) {
        if let refusal = response.refusal { return refused(refusal, slot, by: server, now, &effects) }
        requests.end(slot, .answered(consume response), &effects)
    }
}
