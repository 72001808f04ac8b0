import ProtocolKit
import Verification

/// A client of any bank whose nodes take ``BankRequest`` and answer ``BankResponse``. A transfer that may have happened
/// is never sent again.
///
/// If the nodes can be asked for the outcome of a transfer, the client does so after it has lost the answer.
///
/// A transaction counts as failed if it aborted because a participant is unavailable, or if it never reached the
/// coordinator. The client reports the failure after a short pause, so that users don't retry in a tight loop.
///
/// Answers come in the order of the requests, so a transaction that waits for a dead participant holds up all later
/// answers on its connection. The client closes a connection that has been silent for half a timeout when an operation
/// on it times out.
public struct BankClient<Node: ProtocolNode>: RetryingClient
where Node.Request: RequestEnvelope, Node.Request.Content == BankRequest, Node.Response == BankResponse {
    public typealias Operation = BankOperation
    public typealias Result = BankResult
    /// Makes the request that asks for the outcome of a transfer, given its id and the account that pays.
    public typealias Question = @Sendable (_ transfer: UInt64, _ payer: UInt32) -> Node.Request

    /// A transaction under way.
    public struct Transaction: Sendable {
        enum Stage: Sendable {
            /// No request for the transaction can have had an effect so far.
            case new
            /// Its request may have reached a coordinator.
            case sent
            /// The answer was lost, and the client asks for the outcome.
            case lost
        }

        let request: BankRequest
        var stage = Stage.new
        /// Whether the transaction was aborted because a participant is unavailable, or never sent.
        var hasFailed = false

        /// False for the reading of balances, which the judge needs: it is repeated after lock conflicts.
        var isInLoad: Bool { if case .balances = request.operation { false } else { true } }
    }

    public var requests: RequestTable<Transaction>
    private let question: Question?
    /// When each of the members last answered, in their order.
    private var heardAt: ContiguousArray<UInt64>
    /// The servers whose connections were found blocked in this step.
    private var blocked: [NodeID] = []

    /// A client of `members` that asks `preferred` first and times operations out after `timeoutNanoseconds`.
    ///
    /// - Parameter question: asks for the outcome of a transfer; nil if the nodes can't be asked.
    public init(members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64, question: Question? = nil) {
        requests = RequestTable(members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds)
        self.question = question
        heardAt = ContiguousArray(repeating: 0, count: members.count)
    }

    public mutating func step(_ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .response(let response, let request, let server):
            if let place = requests.members.firstIndex(of: server) { heardAt[place] = now.monotonic }
            serve(.response(response, to: request, from: server), at: now, effects: &effects)
        default: serve(input, at: now, effects: &effects)
        }
        while let server = blocked.popLast() {
            effects.disconnect(from: server)
            serve(.disconnected(server), at: now, effects: &effects)
        }
    }

    /// Switches to the next server, and notes a blocked connection.
    public mutating func turnAway(from server: NodeID, because error: OperationError, _ now: Now) {
        requests.turnAway(from: server)
        guard error == .timedOut, !blocked.contains(server), let place = requests.members.firstIndex(of: server),
            heardAt[place] &+ requests.timeout / 2 <= now.monotonic
        else { return }
        blocked.append(server)
    }

    public func content(for operation: BankOperation) -> Transaction { Transaction(request: BankRequest(operation)) }

    /// Whether the client can ask for the outcome instead of sending the request again.
    public func isRepeatable(_ transaction: Transaction) -> Bool {
        guard question != nil, case .transfer(let id, _, _, _, _) = transaction.request.operation else { return false }
        return id != 0
    }

    /// Sends a request, or tells the user that it has failed.
    public mutating func send(_ slot: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        guard !requests[slot].hasFailed else { return requests.fail(slot, .unreachable, &effects) }
        let server = requests.server
        let request: Node.Request
        if requests[slot].stage != .new, let question,
            case .transfer(let id, let payer, _, _, _) = requests[slot].request.operation
        {
            requests[slot].stage = .lost
            request = question(id, payer)
        } else {
            requests[slot].stage = .sent
            request = Node.Request(carrying: requests[slot].request)
        }
        effects.request(request, id: requests.sent(slot, to: server), to: server)
    }

    /// Handles a request that couldn't be sent. With a single coordinator the transaction fails. Otherwise the client
    /// tries the next coordinator.
    public mutating func noteUnsent(_ slot: Int) {
        guard requests[slot].stage == .sent else { return }
        requests[slot].stage = .new
        requests[slot].hasFailed = requests.members.count == 1
    }

    /// Completes the operation, immediately or after a pause, or schedules a resend.
    public mutating func receive(
        _ response: BankResponse, to slot: Int, from server: NodeID, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        switch response {
        case .result(.aborted(.unavailable)):
            requests[slot].hasFailed = true
            requests.hold(slot, now, &effects)
        case .result(.aborted(let reason))
        where reason.event == .abortedForConflict && !requests[slot].isInLoad:
            requests.hold(slot, now, &effects)
        case .result(let result): requests.end(slot, .answered(result), &effects)
        case .pending: requests.hold(slot, now, &effects)
        case .refused(let refusal):
            // A refused request had no effect.
            if requests[slot].stage == .sent { requests[slot].stage = .new }
            refused(refusal, slot, by: server, now, &effects)
        case .doubts: requests.fail(slot, .rejected, &effects)
        }
    }
}

extension BankRequest: RequestEnvelope {
    /// The request itself.
    public typealias Content = BankRequest
}
