import ByteCoding
import RESP

/// A command's position in its session. The session applies a command once, however often it is sent (Ongaro's thesis,
/// section 6.3).
public struct SessionStamp: Hashable, Sendable, BitwiseCopyable {
    /// The session.
    public let session: SessionID
    /// The command's number in the session, from 1; a retry has the same.
    public let sequence: UInt64
    /// The client has the answers to all commands below this number and won't ask for them again.
    public let acknowledgedBelow: UInt64

    /// Creates a stamp.
    @inlinable
    public init(session: SessionID, sequence: UInt64, acknowledgedBelow: UInt64) {
        self.session = session
        self.sequence = sequence
        self.acknowledgedBelow = acknowledgedBelow
    }
}

extension SessionStamp {
    /// Number of words that ``encode(into:)`` puts before a command.
    public static let words = 4

    /// Reads the stamp of `SESSION id sequence acknowledged-below command ...`.
    public init(_ command: RESPCommand) throws(CommandError) {
        guard command.count > Self.words else {
            throw .wrongArguments(usage: "SESSION id sequence acknowledged-below command ...")
        }
        guard let session = command.integer(1), let sequence = command.integer(2), let below = command.integer(3),
            session > 0, sequence > 0, below >= 0
        else { throw .notAnInteger(argument: "session, sequence or acknowledged-below") }
        self.init(session: SessionID(UInt64(session)), sequence: UInt64(sequence), acknowledgedBelow: UInt64(below))
    }

    /// Appends the words that stand before a stamped command.
    public func encode(into writer: inout ByteWriter) {
        writer.writeBulk(literal: "SESSION")
        writer.writeBulk(decimal: Int(truncatingIfNeeded: session.rawValue))
        writer.writeBulk(decimal: Int(truncatingIfNeeded: sequence))
        writer.writeBulk(decimal: Int(truncatingIfNeeded: acknowledgedBelow))
    }
}

/// A command of a replicated service in its binary form: a byte for the operation, whose top bit says that a
/// ``SessionStamp`` follows, and the arguments.
public struct StampedCommand {
    /// The operation, below 128.
    public let operation: UInt8
    /// The command's session stamp, if any.
    public let stamp: SessionStamp?
    /// The remaining bytes, not copied.
    public let arguments: UnsafeRawBufferPointer

    /// Finds the parts of a command; nil if a part is missing.
    @inlinable
    public init?(_ region: UnsafeRawBufferPointer) {
        guard let first = region.first else { return nil }
        operation = first & 0x7F
        guard first & 0x80 != 0 else {
            stamp = nil
            arguments = UnsafeRawBufferPointer(rebasing: region[1...])
            return
        }
        guard region.count >= 25 else { return nil }
        func number(_ index: Int) -> UInt64 {
            UInt64(littleEndian: region.loadUnaligned(fromByteOffset: 1 + 8 * index, as: UInt64.self))
        }
        stamp = SessionStamp(session: SessionID(number(0)), sequence: number(1), acknowledgedBelow: number(2))
        arguments = UnsafeRawBufferPointer(rebasing: region[25...])
    }

    /// The same command with this stamp.
    func coded(with stamp: SessionStamp) -> Bytes {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(25 + arguments.count)
        bytes.append(operation | 0x80)
        let numbers = (
            stamp.session.rawValue.littleEndian, stamp.sequence.littleEndian, stamp.acknowledgedBelow.littleEndian
        )
        withUnsafeBytes(of: numbers) { bytes.append(contentsOf: $0) }
        bytes.append(contentsOf: arguments)
        return Bytes(bytes)
    }
}
