import ByteCoding
import RESP

/// Converts the snapshots of the key-value systems from log format 2. A chunk is a length of 32 bits and its bytes.
enum Format2Snapshots {
    private static let mostBytes = 1 << 30

    /// A key-value store with its sessions, whose stored answers become RESP.
    ///
    /// - Parameter hasConfiguration: whether the first chunk is Raft's configuration.
    static func keyValue(_ data: Bytes, hasConfiguration: Bool) throws(WireError) -> Bytes {
        var writer = ByteWriter(capacity: data.count + 4096)
        try data.readWhole { (reader) throws(WireError) in
            if hasConfiguration { writer.write(try reader.readBytes()) }
            // The store begins with its time.
            var isFirst = true
            repeat {
                let chunk = try reader.readBytes()
                if isFirst, chunk.count < 9 || chunk[0] != 0 { throw .invalid(what: "first chunk") }
                isFirst = false
                try withLength(&writer) { (writer) throws(WireError) in
                    try chunk.readWhole { (items) throws(WireError) in
                        while items.remaining > 0 { try convertItem(&items, into: &writer) }
                    }
                }
            } while reader.remaining > 0
        }
        return writer.bytes()
    }

    private static func convertItem(_ reader: inout ByteReader, into writer: inout ByteWriter) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        writer.write(tag)
        switch tag {
        case 0: writer.write(raw: try reader.readRegion(count: 8))
        case 1:
            writer.write(try reader.readBytes())
            writer.write(try reader.readBytes())
        case 2:
            // The session's number, its first unacknowledged request and the time of its last one.
            writer.write(raw: try reader.readRegion(count: 24))
            let answers = try reader.readCount(limit: mostBytes, of: "answers")
            writer.write(UInt32(answers))
            for _ in 0..<answers {
                writer.write(try reader.read(UInt64.self))
                try withLength(&writer) { (writer) throws(WireError) in try convertAnswer(&reader, into: &writer) }
            }
        default: throw .unknownTag(what: "snapshot item", value: UInt64(tag))
        }
    }

    private static func convertAnswer(_ reader: inout ByteReader, into writer: inout ByteWriter) throws(WireError) {
        switch try reader.read(UInt8.self) {
        case 0: writer.write(literal: "+OK\r\n")
        case 1: writer.writeNull()
        case 2: writer.writeBulk(try reader.readBytes())
        case 3: writer.write(raw: Bytes(":\(try reader.read(Int64.self))\r\n"))
        case 4: writer.writeError("ERR \(try reader.readBytes().text)")
        case let tag: throw .unknownTag(what: "answer", value: UInt64(tag))
        }
    }

    /// Dynamo's records, each a kind and its bytes, which are put into chunks.
    static func dynamo(_ data: Bytes) throws(WireError) -> Bytes {
        var writer = ByteWriter(capacity: data.count + 4096)
        try data.readWhole { (reader) throws(WireError) in
            while reader.remaining > 0 {
                let end = writer.count + 1 << 20
                try withLength(&writer) { (writer) throws(WireError) in
                    while reader.remaining > 0, writer.count < end {
                        let kind = try reader.read(UInt8.self)
                        guard (1...4).contains(kind) else { throw .unknownTag(what: "record", value: UInt64(kind)) }
                        writer.write(kind)
                        writer.write(try reader.readBytes())
                    }
                }
            }
        }
        return writer.bytes()
    }

    /// Checks that a snapshot holds chunks of registers, which are the same in both formats.
    static func checkRegisters(_ data: Bytes) throws(WireError) {
        try data.readWhole { (reader) throws(WireError) in
            while reader.remaining > 0 {
                try reader.readBytes().readWhole { (entries) throws(WireError) in
                    while entries.remaining > 0 { try skipRegister(&entries) }
                }
            }
        }
    }

    static func isRegisterEntry(_ payload: Bytes) -> Bool { (try? payload.readWhole(skipRegister)) != nil }

    /// Passes a tag of 16 bytes, the lengths of key and value, and these two.
    private static func skipRegister(_ reader: inout ByteReader) throws(WireError) {
        _ = try reader.readRegion(count: 16)
        let key = try reader.readCount(limit: mostBytes, of: "key")
        _ = try reader.readRegion(count: key + reader.readCount(limit: mostBytes, of: "value"))
    }

    /// Writes the length of what `body` writes in front of it.
    private static func withLength(
        _ writer: inout ByteWriter, _ body: (inout ByteWriter) throws(WireError) -> Void
    ) throws(WireError) {
        writer.write(UInt32(0))
        let start = writer.count
        try body(&writer)
        writer.patch(UInt32(writer.count - start), at: start - 4)
    }
}
