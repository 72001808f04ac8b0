import ByteCoding
import ProtocolKit

/// The storage of messages that have arrived, for those that are sent next.
///
/// Storage that is still in use is copied before it is written, so keeping it too early only costs time.
@usableFromInline
struct SpareBuffers: ~Copyable {
    private static var bufferBytes: Int { 480 }
    private static var mostKept: Int { 64 }

    private var spare = OwnedArray<Bytes>()

    @usableFromInline
    mutating func copy(_ region: UnsafeRawBufferPointer) -> Bytes {
        guard region.count <= Self.bufferBytes else { return Bytes(copying: region) }
        var bytes = spare.popLast() ?? Bytes(Array(repeatElement(0, count: Self.bufferBytes)))
        bytes.overwrite(with: region)
        return bytes
    }

    @inline(__always)
    mutating func keep(_ bytes: consuming Bytes) {
        if bytes.storageBytes == Self.bufferBytes, spare.count < Self.mostKept { spare.append(consume bytes) }
    }
}
