import ByteCoding
import ProtocolKit
import Workload

// A hold lasts from the end of its acquisition to the start of its release. So moving each operation's times apart moves
// those of a hold together, and an uncertain clock can't make two holds overlap.

extension LockJudge {
    public static var canPack: Bool { true }

    /// Writes the operation and its result whole.
    public static func pack(
        _ note: LockOperation, _ completion: Completion<LockResult>, options: WorkloadOptions,
        into writer: inout ByteWriter
    ) -> UInt32 {
        let (lock, owner, token, lease): (UInt32, UInt32, UInt64, UInt32) =
            switch note {
            case .acquire(let lock, let owner, let lease), .tryAcquire(let lock, let owner, let lease),
                .acquireShared(let lock, let owner, let lease):
                (lock, owner, 0, lease)
            case .release(let lock, let owner, let token), .fencedWrite(let lock, let owner, let token):
                (lock, owner, token, 0)
            case .renew(let lock, let owner, let token, let lease): (lock, owner, token, lease)
            }
        writer.write(UInt8(LockService.kind(of: note)), lock, owner, token, lease)
        completion.pack(into: &writer) { result, writer in
            switch result {
            case .granted(let grant): writer.write(UInt8(0), grant.token, grant.arrival, grant.waitedMicroseconds)
            case .withdrawn: writer.write(UInt8(1))
            case .released(let wasHeld): writer.write(UInt8(2), wasHeld)
            case .written(let wasAccepted, let decision): writer.write(UInt8(3), wasAccepted, decision)
            case .renewed(let wasHeld): writer.write(UInt8(4), wasHeld)
            }
        }
        return lock
    }

    public mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64
    ) throws(WireError) {
        let operation = try Self.operation(&packed)
        let completion = try Completion<LockResult>(packed: &packed, result: Self.result)
        record(client: client, user: user, note: operation, completion: completion, sent: sent, received: received)
    }

    private static func operation(_ reader: inout ByteReader) throws(WireError) -> LockOperation {
        let (kind, lock, owner) = (
            try reader.read(UInt8.self), try reader.read(UInt32.self), try reader.read(UInt32.self)
        )
        let (token, lease) = (try reader.read(UInt64.self), try reader.read(UInt32.self))
        switch kind {
        case 0: return .acquire(lock: lock, owner: owner, leaseMilliseconds: lease)
        case 1: return .release(lock: lock, owner: owner, token: token)
        case 2: return .fencedWrite(lock: lock, owner: owner, token: token)
        case 3: return .tryAcquire(lock: lock, owner: owner, leaseMilliseconds: lease)
        case 4: return .acquireShared(lock: lock, owner: owner, leaseMilliseconds: lease)
        case 5: return .renew(lock: lock, owner: owner, token: token, leaseMilliseconds: lease)
        default: throw .invalid(what: "packed operation")
        }
    }

    private static func result(_ reader: inout ByteReader) throws(WireError) -> LockResult {
        switch try reader.read(UInt8.self) {
        case 0:
            return .granted(
                LockGrant(token: try reader.read(), arrival: try reader.read(), waitedMicroseconds: try reader.read()))
        case 1: return .withdrawn
        case 2: return .released(try reader.readBool())
        case 3: return .written(try reader.readBool(), decision: try reader.read())
        case 4: return .renewed(try reader.readBool())
        default: throw .invalid(what: "packed result")
        }
    }
}
