import ByteCoding
import ProtocolKit

/// An absolute path in its only spelling: names with one slash before each, or a slash alone for the root.
struct FilePath: Hashable, Sendable {
    private static let slash = UInt8(ascii: "/")

    let bytes: Bytes

    init(_ bytes: Bytes) throws(CommandError) {
        guard bytes.count <= FileLimits.pathBytes else { throw .tooLong(what: "the path", limit: FileLimits.pathBytes) }
        guard !bytes.isEmpty, bytes[0] == Self.slash else { throw .unsupported("a path begins with /") }
        self.bytes = bytes
        guard bytes.withUnsafeBytes({ $0.allSatisfy { $0 >= 0x20 && $0 != 0x7F } }) else {
            throw .unsupported("a path has no control characters")
        }
        var (depth, start) = (0, 0)
        while let name = name(after: &start) {
            depth += 1
            let isDots = name.count <= 2 && name.withUnsafeBytes { $0.allSatisfy { $0 == UInt8(ascii: ".") } }
            guard !isDots else { throw .unsupported("a path has no empty name, no . or .., and no / at its end") }
            guard name.count <= FileLimits.nameBytes else {
                throw .tooLong(what: "a name", limit: FileLimits.nameBytes)
            }
        }
        guard depth <= FileLimits.depth else { throw .unsupported("the path is too deep: it may have 32 names") }
    }

    /// A path that the program has made itself.
    init(unchecked text: String) { bytes = Bytes(text) }

    var isRoot: Bool { bytes.count == 1 }

    /// The name behind the slash at `start`, which moves to the next slash; nil after the last.
    func name(after start: inout Int) -> Bytes? {
        guard start < bytes.count, !isRoot else { return nil }
        let first = start + 1
        start = bytes.withUnsafeBytes { $0[first...].firstIndex(of: Self.slash) ?? $0.count }
        return bytes[first..<start]
    }

    /// Whether this path lies below another.
    func isBelow(_ other: FilePath) -> Bool {
        let count = other.bytes.count
        return bytes.count > count && (other.isRoot || bytes[count] == Self.slash && bytes[0..<count] == other.bytes)
    }
}

extension FilePath: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(bytes) }

    init(from reader: inout ByteReader) throws(WireError) {
        let bytes = try reader.readBytes(limit: FileLimits.pathBytes)
        do { try self.init(bytes) } catch { throw .invalid(what: "path") }
    }
}
