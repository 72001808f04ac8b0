import ByteCoding
import ProtocolKit
import RESP

@testable import Consensus

/// A lock that is held for a lease and then passed on in the order of arrival: about the smallest state machine with
/// deadlines and notices.
struct LeaseLock: StateMachine {
    typealias Request = LeaseLockRequest
    typealias Response = LeaseLockAnswer

    /// How long it is held, in replicated milliseconds.
    static let lease = UInt64(40)
    static var hasDeadlines: Bool { true }
    static var givesNotices: Bool { true }

    private(set) var replicatedMilliseconds = UInt64(0)
    private(set) var holder = SessionID.none
    private(set) var leaseEnd = UInt64.max
    private var waiting: [SessionID] = []
    private var notices: [SessionNotice<LeaseLockAnswer>] = []

    var nextChange: UInt64 { leaseEnd }
    var digest: UInt64 { waiting.reduce(holder.rawValue &+ leaseEnd) { $0 &* 31 &+ $1.rawValue } }

    /// A session wants the lock.
    mutating func apply(_ payload: Bytes, at index: LogIndex) -> LeaseLockAnswer {
        let session = LeaseLockRequest(payload: payload).session
        if holder == .none { give(to: session) }
        if holder == session { return .held(by: session) }
        if !waiting.contains(session) { waiting.append(session) }
        return .queued
    }

    mutating func advance(toReplicatedMilliseconds time: UInt64) {
        while leaseEnd <= time {
            replicatedMilliseconds = leaseEnd
            (holder, leaseEnd) = (.none, .max)
            guard !waiting.isEmpty else { break }
            give(to: waiting.removeFirst())
            notices.append(SessionNotice(to: holder, .held(by: holder)))
        }
        replicatedMilliseconds = max(replicatedMilliseconds, time)
    }

    private mutating func give(to session: SessionID) {
        holder = session
        leaseEnd = replicatedMilliseconds + Self.lease
    }

    mutating func takeNotices() -> [SessionNotice<LeaseLockAnswer>] {
        defer { notices = [] }
        return notices
    }

    /// Returns the current holder.
    func query(_ payload: Bytes) -> LeaseLockAnswer { holder == .none ? .queued : .held(by: holder) }

    struct Snapshot: StateSnapshot {
        var content: Bytes?
        mutating func nextChunk(bytes: Int) -> Bytes? {
            defer { content = nil }
            return content
        }
    }

    func snapshot() -> Snapshot {
        var writer = ByteWriter()
        for number in [replicatedMilliseconds, leaseEnd, holder.rawValue] + waiting.map(\.rawValue) {
            writer.write(number)
        }
        return Snapshot(content: writer.bytes())
    }

    mutating func restore(chunk: Bytes) throws(WireError) {
        let numbers = try chunk.withUnsafeBytes { (region) throws(WireError) -> [UInt64] in
            var reader = ByteReader(region)
            var numbers: [UInt64] = []
            while reader.remaining > 0 { numbers.append(try reader.read()) }
            return numbers
        }
        guard numbers.count >= 3 else { throw .truncated }
        (replicatedMilliseconds, leaseEnd, holder) = (numbers[0], numbers[1], SessionID(numbers[2]))
        waiting = numbers.dropFirst(3).map { SessionID($0) }
    }
}

/// `LOCK session` or `HOLDER session`.
struct LeaseLockRequest: ReplicatedRequest, RequestEnvelope {
    let payload: Bytes

    init(payload: Bytes) { self.payload = payload }
    init(carrying content: LeaseLockRequest) { self = content }
    init(_ session: SessionID, isRead: Bool = false) {
        var writer = ByteWriter()
        writer.write(isRead)
        writer.write(session)
        payload = writer.bytes()
    }
    init(_ command: RESPCommand) throws(CommandError) {
        guard command.count == 2, let number = command.integer(1), number > 0 else {
            throw .unknownCommand(command.text(0))
        }
        self.init(SessionID(UInt64(number)), isRead: command.matches("HOLDER"))
    }

    var isRead: Bool { payload[0] == 1 }
    var session: SessionID {
        payload.withUnsafeBytes { region in
            var reader = ByteReader(UnsafeRawBufferPointer(rebasing: region.dropFirst()))
            return (try? reader.read()) ?? .none
        }
    }

    func encode(into writer: inout ByteWriter) {
        writer.writeArrayHeader(2)
        writer.writeBulk(literal: isRead ? "HOLDER" : "LOCK")
        writer.writeBulk(decimal: Int(session.rawValue))
    }
}

enum LeaseLockAnswer: ClientResponse, Equatable {
    case queued
    case held(by: SessionID)
    case refused(Refusal)

    static func refusal(_ refusal: Refusal) -> LeaseLockAnswer { .refused(refusal) }
    var refusal: Refusal? { if case .refused(let refusal) = self { refusal } else { nil } }

    init?(_ value: RESPValue) {
        guard case .integer(let number) = value else { return nil }
        self = number == 0 ? .queued : .held(by: SessionID(UInt64(number)))
    }
    func encode(into writer: inout ByteWriter) {
        if case .held(let session) = self {
            writer.writeInteger(Int64(session.rawValue))
        } else {
            writer.writeInteger(0)
        }
    }
}
