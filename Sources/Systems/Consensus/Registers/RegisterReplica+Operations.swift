import ByteCoding
import KeyValue
import ProtocolKit
import Replication

/// A client's operation on its way through the two phases.
struct RegisterOperation: Sendable {
    let token: RequestToken
    /// The raw request, which contains the key and value.
    let request: Bytes
    let isRead: Bool
    private let keyEnd: UInt32
    private let keyHash: UInt64
    /// In the first phase the highest tag found so far; in the second the tag that is stored.
    var tag = RegisterTag.zero
    /// The value found with ``tag``.
    var value = Bytes()
    /// Whether ``value`` belongs to ``tag``; false if a reply omitted the value.
    var hasValue = true
    /// The votes of the replicas that hold ``tag`` durably.
    var agreeingVotes = 0

    init(token: RequestToken, request: Bytes, access: RegisterAccess) {
        self.token = token
        self.request = request
        isRead = access.isRead
        keyEnd = UInt32(truncatingIfNeeded: access.key.upperBound)
        keyHash = request.withUnsafeBytes { stableHash(UnsafeRawBufferPointer(rebasing: $0[access.key])) }
    }

    /// The connection and register, within which operations run in order.
    ///
    /// It is computed rather than stored, to keep the frequently allocated operation arrays small.
    var lane: KeyLane { KeyLane(connection: token.connection, keyHash: keyHash) }

    private static let keyStart = 5

    /// The key, sharing the request's storage.
    var key: Bytes { request[Self.keyStart..<Int(keyEnd)] }
    var keyCount: Int { Int(keyEnd) &- Self.keyStart }
    /// Bytes of the value that is to be stored.
    var storedCount: Int { isRead ? value.count : request.count &- Int(keyEnd) }

    /// Gives access to the key in place.
    func withKey<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        request.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[Self.keyStart..<Int(keyEnd)])) }
    }

    /// Gives access to the value that is to be stored.
    func withStored<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        guard !isRead else { return value.withUnsafeBytes(body) }
        return request.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[Int(keyEnd)...])) }
    }

    /// Discards the results of the first phase.
    mutating func restart() {
        tag = .zero
        value = Bytes()
        hasValue = true
        agreeingVotes = 0
    }
}

/// One phase of a batch of operations, waiting for a quorum.
struct RegisterRound: Sendable {
    enum Phase: Sendable {
        case query, store, done
    }

    var phase: Phase
    /// The number of votes that the round needs.
    let quorum: Int
    /// The votes collected so far.
    var votes = 0
    /// The positions of the replicas that have replied.
    var answered = NodeSet()
    var operations: ContiguousArray<RegisterOperation>
    /// The message body, kept for retransmission.
    var body: Bytes
    var resendAt: UInt64
    var resendInterval: UInt64
}

/// The active rounds, by number.
///
/// They may end in any order, but storage is reclaimed from the front.
struct RegisterRounds: Sendable {
    private var list = Fifo<RegisterRound>()
    /// The number of the first round in the list.
    private var firstNumber = UInt64(1)
    /// Rounds in progress in either phase.
    private(set) var queries = 0
    private(set) var stores = 0

    /// The number of the next round.
    var nextNumber: UInt64 { firstNumber &+ UInt64(list.count) }
    /// The numbers of the rounds that may be in progress.
    var numbers: Range<UInt64> { firstNumber..<nextNumber }
    var isEmpty: Bool { queries == 0 && stores == 0 }

    /// Adds a round under ``nextNumber``.
    mutating func begin(_ round: RegisterRound) {
        if round.phase == .query { queries += 1 } else { stores += 1 }
        list.append(round)
    }

    /// The round of a number, which must be in ``numbers``.
    subscript(number: UInt64) -> RegisterRound {
        get { list[Int(number &- firstNumber)] }
        _modify { yield &list[Int(number &- firstNumber)] }
    }

    /// The phase of a round; done for one that isn't known.
    func phase(of number: UInt64) -> RegisterRound.Phase {
        numbers.contains(number) ? list[Int(number &- firstNumber)].phase : .done
    }

    /// Ends a round and returns its operations.
    mutating func end(_ number: UInt64) -> ContiguousArray<RegisterOperation> {
        var operations: ContiguousArray<RegisterOperation> = []
        swap(&operations, &self[number].operations)
        if self[number].phase == .query { queries -= 1 } else { stores -= 1 }
        self[number].phase = .done
        self[number].body = Bytes()
        while let first = list.first, first.phase == .done {
            list.removeFirst()
            firstNumber &+= 1
        }
        return operations
    }
}

// Coordinator logic that is common to both phases.
extension RegisterReplica {
    /// Queues a client's request until the end of the pass.
    mutating func accept(_ request: Request, _ token: RequestToken, effects: inout Effects<Self>) {
        guard let access = request.registerAccess else {
            return effects.reply(.refusal(.rejected("registers serve GET and SET, without sessions")), to: token)
        }
        guard operationCount < options.maximumOperations, operationBytes < options.maximumBytes else {
            effects.count(.refused)
            return effects.reply(.refusal(.overloaded), to: token)
        }
        operationCount &+= 1
        operationBytes &+= request.payload.count
        let operation = RegisterOperation(token: token, request: request.payload, access: access)
        if !keepsOrder || order.admit(operation, in: operation.lane) { gather(operation) }
    }

    private mutating func gather(_ operation: RegisterOperation) {
        let queue = !operation.isRead && separatesWrites ? 1 : 0
        gathered[queue].append(operation)
        observed.begun[queue] &+= 1
    }

    /// Answers a client, and lets the next operation of its connection on the same register begin.
    mutating func finish(
        _ operation: RegisterOperation, _ response: KeyValueResponse, effects: inout Effects<Self>
    ) {
        effects.reply(response, to: operation.token)
        operationCount &-= 1
        operationBytes &-= operation.request.count
        observed.ended.append(operation)
        if let next = order.end(operation.lane) { gather(next) }
    }

    /// Takes as many operations off a list's front as a message may carry.
    func batch(
        from list: inout ContiguousArray<RegisterOperation>, size: (RegisterOperation) -> Int
    ) -> (operations: ContiguousArray<RegisterOperation>, bytes: Int) {
        var count = 0
        var bytes = 0
        while count < list.count, count < options.batchOperations {
            let next = size(list[count])
            if count > 0, bytes + next > options.batchBytes { break }
            bytes += next
            count += 1
        }
        var operations: ContiguousArray<RegisterOperation> = []
        if count == list.count {
            swap(&operations, &list)
        } else {
            operations = ContiguousArray(list[..<count])
            list.removeFirst(count)
        }
        return (operations, bytes)
    }

    /// Starts a round and sends it to the other replicas; the caller handles the local one.
    ///
    /// - Returns: the round's number.
    mutating func begin(
        _ phase: RegisterRound.Phase, _ operations: ContiguousArray<RegisterOperation>, quorum: Int, body: Bytes,
        at now: Now, effects: inout Effects<Self>
    ) -> UInt64 {
        let number = rounds.nextNumber
        rounds.begin(
            RegisterRound(
                phase: phase, quorum: quorum, operations: operations, body: body,
                resendAt: now.monotonic + options.resendInterval, resendInterval: options.resendInterval))
        if number >> RegisterLimits.roundBits != 0 {
            halt("the round numbers of an incarnation are used up; restart the node", effects: &effects)
        }
        for other in others { send(number, to: other, effects: &effects) }
        return number
    }

    /// Sends a round's message to a replica.
    private func send(_ number: UInt64, to other: Int, effects: inout Effects<Self>) {
        let round = rounds[number]
        let items = RegisterItems(count: round.operations.count, body: round.body)
        switch round.phase {
        case .query: effects.send(.query(round: roundID(number), items), to: members[other])
        case .store: effects.send(.store(round: roundID(number), items), to: members[other])
        case .done: break
        }
    }

    /// Resends the rounds whose replies are overdue.
    mutating func resendDue(at now: Now, effects: inout Effects<Self>) {
        isResendSet = false
        var next = UInt64.max
        for number in rounds.numbers where rounds.phase(of: number) != .done {
            if rounds[number].resendAt <= now.monotonic {
                rounds[number].resendInterval = min(2 * rounds[number].resendInterval, 20 * options.resendInterval)
                rounds[number].resendAt = now.monotonic + rounds[number].resendInterval
                resend(number, to: others, effects: &effects)
            }
            next = min(next, rounds[number].resendAt)
        }
        guard next < .max else { return }
        isResendSet = true
        effects.setTimer(RegisterTimer.resend, at: next)
    }

    /// Resends a round to each of the given replicas that hasn't replied.
    func resend(_ number: UInt64, to some: ContiguousArray<Int>, effects: inout Effects<Self>) {
        for other in some where !rounds[number].answered.contains(other) { send(number, to: other, effects: &effects) }
    }

    /// Resends the unanswered messages to a peer that has reconnected.
    mutating func linkUp(_ peer: NodeID, effects: inout Effects<Self>) {
        guard let place = place(of: peer) else { return }
        linked.insert(place)
        for number in rounds.numbers where rounds.phase(of: number) != .done {
            resend(number, to: others.filter { $0 == place }, effects: &effects)
        }
        if recovery != nil { askForTransfer(place, effects: &effects) }
    }
}
