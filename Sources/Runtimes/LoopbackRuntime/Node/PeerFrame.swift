import ByteCoding
import ProtocolKit

/// The first message between nodes on a connection, which identifies the peer.
package struct PeerHello: WireCodable, Equatable {
    static let magic: UInt32 = 0x4842_4F43
    static let version: UInt32 = 1

    var cluster: UInt64
    var node: NodeID
    var incarnation: UInt64
    /// The cluster's secret, which fills the rest of the frame; empty without one.
    var secret = Bytes()

    package init(cluster: UInt64, node: NodeID, incarnation: UInt64) {
        self.cluster = cluster
        self.node = node
        self.incarnation = incarnation
    }

    package func encode(into writer: inout ByteWriter) {
        writer.write(Self.magic, Self.version, cluster, node.rawValue, incarnation)
        writer.write(raw: secret)
    }

    package init(from reader: inout ByteReader) throws(WireError) {
        guard try reader.read(UInt32.self) == Self.magic else { throw .invalid(what: "greeting") }
        let version = try reader.read(UInt32.self)
        guard version == Self.version else { throw .unknownTag(what: "wire version", value: UInt64(version)) }
        cluster = try reader.read()
        node = NodeID(try reader.read())
        incarnation = try reader.read()
        secret = Bytes(Array(try reader.readRegion(count: reader.remaining)))
    }
}

/// Frames between nodes: a length in 32 bits, then that many bytes.
package enum PeerFrame {
    package static let bound = 64 << 20
    package static let headerBytes = 4
    /// The longest greeting, which bounds the memory that an unidentified connection can use.
    static let greetingBound = 64 + ClusterSecret.lengths.upperBound

    @inline(__always)
    @discardableResult
    static func append<Value: WireCodable>(_ value: Value, to outbound: inout ByteWriter) -> Int {
        let start = outbound.count
        let before = outbound.totalCount
        outbound.write(UInt32(0))
        value.encode(into: &outbound)
        let count = outbound.totalCount - before
        outbound.patch(UInt32(count - headerBytes), at: start)
        return count
    }

    /// The body of the first frame in `region`, nil while it is incomplete.
    @inline(__always)
    package static func next(
        _ region: UnsafeRawBufferPointer, bound: Int = PeerFrame.bound
    ) throws(WireError) -> UnsafeRawBufferPointer? {
        guard region.count >= headerBytes else { return nil }
        let length = Int(UInt32(littleEndian: region.loadUnaligned(as: UInt32.self)))
        guard length <= bound else { throw .tooLarge(what: "frame", value: UInt64(length), limit: UInt64(bound)) }
        guard region.count >= headerBytes + length else { return nil }
        return UnsafeRawBufferPointer(rebasing: region[headerBytes..<(headerBytes + length)])
    }
}
