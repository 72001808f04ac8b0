import ProtocolKit
import ByteCoding

/// A view of an encoded command's parts. Initialisation fails if the bytes aren't a command.
struct KeyValueView {
    let tag: UInt8
    let stamp: SessionStamp?
    let key: UnsafeRawBufferPointer
    /// The bytes after the key.
    let tail: UnsafeRawBufferPointer

    init?(_ region: UnsafeRawBufferPointer) {
        guard let command = StampedCommand(region), command.arguments.count >= 4 else { return nil }
        let arguments = command.arguments
        let keyEnd = 4 + Int(UInt32(littleEndian: arguments.loadUnaligned(as: UInt32.self)))
        guard keyEnd <= arguments.count else { return nil }
        tag = command.operation
        stamp = command.stamp
        key = UnsafeRawBufferPointer(rebasing: arguments[4..<keyEnd])
        tail = UnsafeRawBufferPointer(rebasing: arguments[keyEnd...])
    }

    /// The two values of a compare-and-set.
    var pair: (expected: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer)? {
        guard tail.count >= 4 else { return nil }
        let count = Int(UInt32(littleEndian: tail.loadUnaligned(as: UInt32.self)))
        guard count <= tail.count - 4 else { return nil }
        return (
            UnsafeRawBufferPointer(rebasing: tail[4..<(4 + count)]),
            UnsafeRawBufferPointer(rebasing: tail[(4 + count)...])
        )
    }

    /// The addend of an increment.
    var delta: Int64? {
        tail.count == 8 ? Int64(littleEndian: tail.loadUnaligned(as: Int64.self)) : nil
    }
}
