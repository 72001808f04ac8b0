import ByteCoding
import ProtocolKit

/// A client's connection to a node: requests arrive in order and are answered in order, as in RESP.
struct SimulatedConnection {
    struct WaitingRequest {
        var request: Bytes
        var id: RequestID
        var cause: Cause
    }

    let client: Int
    let node: Int
    /// Whether the client is still connecting.
    var isConnecting = true
    var isOpenAtClient = false
    var isOpenAtNode = false
    /// Whether the connection is cut, so that messages in flight are lost.
    var isCut = false
    /// Requests that wait for the connection.
    var waiting: [WaitingRequest] = []
    var lastArrivalAtNode = UInt64(0)
    var lastArrivalAtClient = UInt64(0)
    /// The requests that the node has and that aren't answered, from the sequence number `firstUnanswered`.
    var unanswered: [(id: RequestID, response: Bytes?, cause: Cause)] = []
    var head = 0
    var firstUnanswered = UInt64(0)

    /// Notices, each with the sequence number of the first request whose answer may follow it.
    var notices: [(behind: UInt64, content: Bytes, cause: Cause)] = []

    init(client: Int, node: Int) {
        self.client = client
        self.node = node
    }

    mutating func wait(with request: consuming Bytes, id: RequestID, cause: Cause) {
        if waiting.isEmpty { waiting.reserveCapacity(4) }
        waiting.append(WaitingRequest(request: request, id: id, cause: cause))
    }

    /// Registers a received request and returns its sequence number.
    mutating func admit(_ id: RequestID) -> UInt64 {
        unanswered.append((id, nil, Cause()))
        return firstUnanswered + UInt64(unanswered.count - head - 1)
    }

    /// Ends the only request and returns its ID, if nothing has to be sent before or after its response.
    mutating func settleAtOnce(_ sequence: UInt64) -> RequestID? {
        guard sequence == firstUnanswered, unanswered.count == 1, head == 0, notices.isEmpty else { return nil }
        firstUnanswered += 1
        return unanswered.popLast()?.id
    }

    /// Stores a response. Returns false if the request is unknown or already answered.
    mutating func settle(_ sequence: UInt64, _ response: consuming Bytes, cause: Cause) -> Bool {
        guard sequence >= firstUnanswered else { return false }
        let place = head + Int(sequence - firstUnanswered)
        guard place < unanswered.count, unanswered[place].response == nil else { return false }
        unanswered[place].response = consume response
        unanswered[place].cause = cause
        return true
    }

    /// The number of requests from the first with an unsent response through the last whose response is ready.
    var answersWaiting: UInt64 {
        UInt64((unanswered[head...].lastIndex { $0.response != nil } ?? head - 1) - head + 1)
    }

    /// The next notice, once all earlier responses have been sent.
    mutating func nextNotice() -> (content: Bytes, cause: Cause)? {
        guard let next = notices.first, next.behind <= firstUnanswered else { return nil }
        notices.removeFirst()
        return (next.content, next.cause)
    }

    /// The next answer in order, if it is there.
    mutating func nextAnswer() -> (id: RequestID, response: Bytes, cause: Cause)? {
        guard head < unanswered.count, let response = unanswered[head].response.take() else { return nil }
        let (id, cause) = (unanswered[head].id, unanswered[head].cause)
        head += 1
        firstUnanswered += 1
        if head == unanswered.count {
            // `removeAll` destroys tuples through their type's metadata, which is slow.
            while unanswered.popLast() != nil {}
            head = 0
        } else if head > 64 {
            unanswered.removeFirst(head)
            head = 0
        }
        return (id, response, cause)
    }
}
